// SPDX-License-Identifier: MIT
// program: finds, downloads or builds rlock.
import { spawnSync } from 'node:child_process';
import { accessSync, constants, mkdirSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { addToPath, input, say } from './workflow.mjs';

const DOWNLOAD_MS = 120_000;

/** @param {string} path */
function isProgram(path) {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * The address may contain a password, so no message has it.
 * @param {string} path
 */
async function download(path) {
  let bytes;
  try {
    const response = await fetch(input('download'), { signal: AbortSignal.timeout(DOWNLOAD_MS) });
    if (!response.ok) throw Object.assign(new Error(), { code: `HTTP status ${response.status}` });
    bytes = Buffer.from(await response.arrayBuffer());
  } catch (error) {
    const { code, name, cause } = /** @type {Error & {code?: unknown, cause?: {code?: string}}} */ (error);
    throw new Error(`download: failed: ${cause?.code ?? (typeof code === 'string' ? code : name)}`, { cause: error });
  }
  const { createHash } = await import('node:crypto');
  const sum = createHash('sha256').update(bytes).digest('hex');
  if (sum !== input('sha256').toLowerCase()) throw new Error(`sha256: the download has another sum, ${sum}`);
  writeFileSync(path, bytes, { mode: 0o755 });
}

/**
 * @param {string} path
 * @param {string} directory for the files of the build
 */
function build(path, directory) {
  /** @param {string[]} args */
  const make = (...args) => spawnSync('make', ['-s', '-C', join(import.meta.dirname, '../..'), `B=${directory}`, ...args],
    { stdio: ['ignore', 'inherit', 'inherit'] }).status === 0;
  say('rlock is not in the PATH, so the Action builds it; the inputs download and sha256 are faster');
  // Only GitHub's own runners are thrown away after the job, with whatever was installed.
  if (process.env.RUNNER_ENVIRONMENT === 'github-hosted') make('deps');
  if (!make(`-j${availableParallelism()}`, 'all')) {
    throw new Error('cannot build rlock, which needs make, a C compiler, and the headers of hiredis and OpenSSL (install rlock on the runner, or give download and sha256)');
  }
  renameSync(join(directory, 'rlock'), path);
}

/**
 * Returns the path of rlock, which later steps then have in their PATH.
 * @param {string} directory the Action's own
 */
export async function provideProgram(directory) {
  if ((input('download') || input('sha256')) && !(input('download') && /^[0-9a-f]{64}$/i.test(input('sha256')))) {
    throw new Error('download and sha256 go together, and the sum has 64 hexadecimal digits');
  }
  const found = (process.env.PATH ?? '').split(':').filter(Boolean).map((entry) => resolve(entry, 'rlock')).find(isProgram);
  if (found) return found;
  const bin = join(directory, 'bin');
  const path = join(bin, 'rlock');
  mkdirSync(bin);
  if (input('download')) await download(path);
  else build(path, join(directory, 'build'));
  addToPath(bin);
  return path;
}
