// timers: a module to be preloaded, so that a test need not wait for a long timer.  SIGUSR2 fires
// the timers that were set to TIMER_MS.  Each restart of such a timer prints a line.
const { setTimeout } = globalThis;

globalThis.setTimeout = (/** @type {() => void} */ callback, /** @type {number} */ ms) => {
  const timer = setTimeout(callback, ms);
  if (ms === Number(process.env.TIMER_MS)) {
    process.once('SIGUSR2', callback);
    timer.refresh = () => console.log('timer restarted');
  }
  return timer;
};
