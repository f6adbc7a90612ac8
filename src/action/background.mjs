// SPDX-License-Identifier: MIT
// background: stays from the Action's step to its post step, and runs rlock.
//
// The later steps are not rlock's command, so a small script stands in for them.  If rlock sends it
// SIGTERM, this process does the same to the steps, and lets the script end when they have.  If
// rlock kills it, since the lease is about to expire, this process kills the steps.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { findSteps, isAlive, readProcess, signalIfAlive } from './processes.mjs';

/**
 * @typedef {import('./processes.mjs').Process} Process
 * @typedef {{program: string, args: string[], directory: string, runner?: Process}} Order
 * @typedef {{tokens: string, slot: string, fence: string}} Grant
 * @typedef {{status: number | string, messages: string[]}} Result the status is a signal's name if
 *   rlock was killed
 * @typedef {{line?: string, grant?: Grant, result?: Result}} Report
 */

const STAND_IN = `trap 'echo stop; status=143 again=1' TERM
echo "$$,$RLOCK_SLOT,$RLOCK_FENCE,$RLOCK_TOKEN,$RLOCK_TOKENS"
until again=; read -r line || [ -z "$again" ]; do :; done
exit "\${status:-0}"`;
const LOOK_MS = 10;
const RUNNER_LOOK_MS = 250;
const MESSAGES_MAX = 20;

const job = {
  /** The step has stored the token, so the job relies on the lock. */
  hasLock: false,
  /** No further step will come. */
  hasEnded: false,
  /** Nor will the post step. */
  isOrphaned: false,
  token: '',
  /** @type {Process | undefined} */
  standIn: undefined,
};

/** @param {Report} report */
function tellStep(report) {
  // The callback takes the error if the step has ended.
  if (process.connected) process.send?.(report, () => {});
}

/**
 * Stops the step that runs, or else the next one, and whatever else carries the token.
 * @param {Order} order
 * @param {() => void} release lets the stand-in end
 */
async function stopSteps(order, release) {
  /** @type {Map<number, Process>} */
  const known = new Map();
  const since = readProcess(process.pid)?.started ?? 0;
  /** @type {Process | undefined} */
  let step;
  for (let isFirst = true; ; isFirst = false) {
    const found = findSteps(known, job.token, since);
    // After the step has failed, those that the workflow runs in that case go on.
    for (const p of found) {
      if (step && (p.parent === step.parent || !known.has(p.parent))) known.delete(p.pid);
      else if (p.parent === (order.runner?.pid ?? 0)) step = p;
    }
    if (!isAlive(job.standIn)) known.forEach((p) => signalIfAlive(p, 'SIGKILL'));
    else if (isFirst) known.forEach((p) => signalIfAlive(p, 'SIGTERM'));
    if (known.size === 0) release();
    if ((known.size === 0 || !isAlive(job.standIn)) && (step || job.hasEnded)) return;
    await sleep(LOOK_MS);
  }
}

/** @param {Order} order */
async function hold(order) {
  const rlock = spawn(order.program, [...order.args, '--', '/bin/sh', '-c', STAND_IN]);
  const release = () => void rlock.stdin.end();
  /** @type {string[]} */
  const messages = [];
  /** @type {Promise<void> | undefined} */
  let stopping;
  const stop = () => {
    if (job.hasLock) stopping ??= stopSteps(order, release);
    else release();
  };
  const abandon = () => {
    job.hasEnded = job.isOrphaned = true;
    rlock.kill('SIGTERM');
  };

  rlock.stdin.on('error', () => {}); // rlock has ended first
  createInterface(rlock.stderr).on('line', (line) => {
    if (messages.push(line) > MESSAGES_MAX) messages.shift();
    tellStep({ line });
  });
  createInterface(rlock.stdout).on('line', (line) => {
    if (line === 'stop') return stop();
    const [pid, slot, fence, token, tokens] = line.split(',');
    Object.assign(job, { token, standIn: readProcess(Number(pid)) });
    messages.length = 0;
    tellStep({ grant: { tokens, slot, fence } });
  });
  // The step answers a grant before it stores the token.  Without that answer, it was canceled.
  process.on('message', () => {
    job.hasLock = !rlock.stdin.writableEnded && rlock.exitCode === null && rlock.signalCode === null;
    if (job.hasLock) process.disconnect();
  });
  process.on('disconnect', () => job.hasLock || abandon());
  process.on('SIGTERM', abandon);
  process.on('SIGUSR2', () => {
    job.hasEnded = true;
    if (!job.hasLock) abandon();
    else if (!stopping) release();
  });
  const watch = setInterval(() => {
    if (order.runner && !job.isOrphaned && !isAlive(order.runner)) abandon();
  }, RUNNER_LOOK_MS);
  rlock.on('exit', () => (job.hasEnded && !job.isOrphaned) || stop());
  if (!process.connected) abandon();

  /** @type {Result} */
  const result = await once(rlock, 'close').then(
    ([code, signal]) => ({ status: code ?? signal, messages }),
    (error) => ({ status: 'no start', messages: [`cannot run rlock: ${error.code}`] }));
  writeFileSync(join(order.directory, 'result'), JSON.stringify(result));
  tellStep({ result });
  await stopping;
  while (!job.hasEnded) await sleep(LOOK_MS * 5);
  clearInterval(watch);
  if (job.isOrphaned) rmSync(order.directory, { recursive: true, force: true });
}

process.once('message', (order) => hold(/** @type {Order} */ (order)).finally(() => process.exit()));
