// SPDX-License-Identifier: MIT
// post: the Action's post step.  It lets rlock release the lock, and goes by its exit status.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { explain, hideServer } from './messages.mjs';
import { isAlive, signalIfAlive } from './processes.mjs';
import { runStep, say, store } from './workflow.mjs';

const END_MS = 60_000;

/** @param {import('./processes.mjs').Process | undefined} background */
async function endBackground(background) {
  const until = performance.now() + END_MS;
  signalIfAlive(background, 'SIGUSR2');
  while (isAlive(background) && performance.now() < until) await sleep(2);
  // Its end makes rlock release the lock, if that can still do anything.
  signalIfAlive(background, 'SIGKILL');
}

/** @param {string} path */
function judge(path) {
  if (!existsSync(path)) {
    throw new Error("the Action's background process was killed or hangs, so the job may have run without the lock");
  }
  /** @type {import('./background.mjs').Result} */
  const result = JSON.parse(readFileSync(path, 'utf8'));
  if (result.status !== 0) throw new Error(`the job has not held its lock to the end:\n${explain(result)}`);
  result.messages.forEach((line) => say(hideServer(line)));
}

runStep(async () => {
  const { STATE_directory: directory, STATE_background: background, STATE_held: held, STATE_config: config } = process.env;
  if (!directory) return;
  try {
    await endBackground(JSON.parse(background || 'null') ?? undefined);
    if (held) judge(join(directory, 'result'));
  } finally {
    rmSync(directory, { recursive: true, force: true });
    // For the post steps that follow.
    if (config) store('ENV', 'RLOCK_CONFIG', config);
  }
});
