// SPDX-License-Identifier: MIT
// post: the Action's post step.  It has the background process stop what is left of the job and
// release the lock, and fails unless rlock exits with 0.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { explain, hideServer } from './messages.mjs';
import { isAlive, signalIfAlive } from './processes.mjs';
import { annotate, runStep, say, store } from './workflow.mjs';

const RELEASE_MS = 60_000;
const NAMES_MAX = 10;
/** The engine runs a client's container, so the Action cannot find or signal its processes. */
const DOCKER_CLIENT = /^docker(-compose)? \(pid /;

/**
 * @param {import('./processes.mjs').Process | undefined} background
 * @param {number} killAfterMs
 */
async function endBackground(background, killAfterMs) {
  const until = performance.now() + killAfterMs + RELEASE_MS;
  signalIfAlive(background, 'SIGUSR2');
  while (isAlive(background) && performance.now() < until) await sleep(2);
  // If the background process hangs, killing it ends the stand-in, so rlock can release the lock.
  signalIfAlive(background, 'SIGKILL');
}

/** @param {import('./job_processes.mjs').Names} names */
function tellOfProcesses({ stopped, spared, refused }) {
  if (stopped.length > 0) say(`rlock: stopped ${list(stopped)}`);
  if (spared.length > 0) say(`rlock: spared because of RUNNER_TRACKING_ID: ${list(spared)}`);
  if (stopped.some((name) => DOCKER_CLIENT.test(name))) {
    annotate('warning', 'rlock: stopping docker does not always stop its container, which may still be running (see CONTAINERS in rlock-recipes(7))');
  }
  if (refused.length > 0) {
    annotate('warning', `rlock is not permitted to stop ${list(refused)}, which may keep running without the lock`);
  }
}

/** @param {string[]} names */
function list(names) {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : '';
  return names.slice(0, NAMES_MAX).join(', ') + more;
}

/** @param {string} path */
function judge(path) {
  if (!existsSync(path)) {
    throw new Error("the Action's background process was killed or is not responding, so the job may have run without the lock");
  }
  /** @type {import('./background.mjs').Result} */
  const result = JSON.parse(readFileSync(path, 'utf8'));
  if (result.names) tellOfProcesses(result.names);
  if (result.ranOutOfTime) say('rlock: some processes were still running at the end of --kill-after, and got SIGKILL');
  if (result.status !== 0) throw new Error(`the job did not hold its lock until the end:\n${explain(result)}`);
  result.messages.forEach((line) => say(hideServer(line)));
}

runStep(async () => {
  const { STATE_directory: directory, STATE_background: background, STATE_held: held, STATE_config: config } = process.env;
  if (!directory) return;
  try {
    await endBackground(JSON.parse(background || 'null') ?? undefined, Number(process.env.STATE_killAfterMs));
    if (held) judge(join(directory, 'result'));
  } finally {
    rmSync(directory, { recursive: true, force: true });
    // Later post steps must not use the configuration file that was just deleted.
    if (config) store('ENV', 'RLOCK_CONFIG', config);
  }
});
