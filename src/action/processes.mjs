// SPDX-License-Identifier: MIT
// processes: what /proc says about the runner and the steps of a job.
import { readdirSync, readFileSync } from 'node:fs';

/** This variable identifies the Action's background processes, which must survive a lost lock. */
export const BACKGROUND = 'RLOCK_ACTION_BACKGROUND';

/**
 * `started` tells apart two processes with one ID.
 * @typedef {{pid: number, parent: number, group: number, started: number, name: string}} Process
 */

/**
 * Returns undefined if the process has ended, or if this user may not read the file.
 * @param {number} pid
 * @param {'stat' | 'environ' | 'cmdline'} name
 */
export function readFileOf(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return undefined;
  }
}

/**
 * @param {number} pid
 * @returns {Process | undefined} undefined if the process has ended
 */
export function readProcess(pid) {
  const [, name, rest] = /^\d+ \((.*)\) (.*)$/s.exec(readFileOf(pid, 'stat') ?? '') ?? [];
  const fields = rest?.split(' ');
  if (!fields || fields[0] === 'Z') return undefined;
  return { pid, parent: Number(fields[1]), group: Number(fields[2]), started: Number(fields[19]), name };
}

/** Lists the processes that are younger than this one, the oldest first. */
export function listNewerProcesses() {
  const since = readProcess(process.pid)?.started ?? 0;
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name))
    .flatMap((name) => readProcess(Number(name)) ?? [])
    .filter((p) => p.started >= since)
    .sort((a, b) => a.started - b.started || a.pid - b.pid);
}

/** @param {Process | undefined} p */
export function isAlive(p) {
  return p !== undefined && readProcess(p.pid)?.started === p.started;
}

/**
 * Returns false if the process has ended, or may not be signaled.
 * @param {Process | undefined} p
 * @param {NodeJS.Signals | 0} signal
 */
export function signalIfAlive(p, signal) {
  try {
    return p !== undefined && isAlive(p) && process.kill(p.pid, signal);
  } catch {
    return false;
  }
}

/**
 * The runner is the first ancestor that was not started for this step.  In a job's container, there
 * is none.
 * @param {string} value a value that only this step has in its environment
 */
export function findRunner(value) {
  let p = readProcess(process.ppid);
  while (p && readFileOf(p.pid, 'environ')?.includes(value)) p = readProcess(p.parent);
  return p?.parent ? p : undefined;
}
