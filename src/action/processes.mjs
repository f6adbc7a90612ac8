// SPDX-License-Identifier: MIT
// processes: what /proc says about the runner and the steps of a job.
import { readdirSync, readFileSync } from 'node:fs';

/** A variable that marks the Action's background processes, which a loss must not stop. */
export const BACKGROUND = 'RLOCK_ACTION_BACKGROUND';

/**
 * `started` tells apart two processes with one ID.
 * @typedef {{pid: number, parent: number, started: number}} Process
 */

/**
 * @param {number} pid
 * @param {string} name
 */
function readOrEmpty(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return ''; // it has ended, or belongs to another user
  }
}

/**
 * @param {number} pid
 * @returns {Process | undefined} nothing if it has ended
 */
export function readProcess(pid) {
  const text = readOrEmpty(pid, 'stat');
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  if (!text || fields[0] === 'Z') return undefined;
  return { pid, parent: Number(fields[1]), started: Number(fields[19]) };
}

/** @param {Process | undefined} p */
export function isAlive(p) {
  return p !== undefined && readProcess(p.pid)?.started === p.started;
}

/**
 * @param {Process | undefined} p
 * @param {NodeJS.Signals} signal
 */
export function signalIfAlive(p, signal) {
  try {
    if (p && isAlive(p)) process.kill(p.pid, signal);
  } catch {
    // It has just ended, or belongs to root.
  }
}

/**
 * The runner is the first ancestor that was not started for this step.  In a job's container, there
 * is none.
 * @param {string} mark a value that only this step has in its environment
 */
export function findRunner(mark) {
  let p = readProcess(process.ppid);
  while (p && readOrEmpty(p.pid, 'environ').includes(mark)) p = readProcess(p.parent);
  return p?.parent ? p : undefined;
}

/**
 * Adds the processes that carry the token, and their descendants, to `known`, and removes those that
 * have ended.  Returns the new ones, the oldest first.
 * @param {Map<number, Process>} known
 * @param {string} token
 * @param {number} since no process that started before this is looked at
 */
export function findSteps(known, token, since) {
  const all = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
    .flatMap((name) => readProcess(Number(name)) ?? [])
    .filter((p) => p.started >= since)
    .sort((a, b) => a.started - b.started || a.pid - b.pid);
  for (const [pid, p] of known) {
    if (!isAlive(p)) known.delete(pid);
  }
  return all.filter((p) => {
    if (known.has(p.pid)) return false;
    const environment = readOrEmpty(p.pid, 'environ');
    if (!environment.includes(token) && !known.has(p.parent)) return false;
    // While a process starts a program, its command line is empty for a moment.
    const command = readOrEmpty(p.pid, 'cmdline');
    if (!command || command.includes('src/action/post.mjs') || environment.includes(`${BACKGROUND}=`)) return false;
    known.set(p.pid, p);
    return true;
  });
}
