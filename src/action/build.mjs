// SPDX-License-Identifier: MIT
// build: builds rlock from the source that comes with the Action.
import { spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';

export const SOURCE = join(import.meta.dirname, '../..');

const BASICS = /^(PATH|HOME|TMPDIR)$/;
const TOOLCHAIN = /^(CC|CPATH|C_INCLUDE_PATH|(LD_)?LIBRARY_PATH|LD_RUN_PATH|PKG_CONFIG\w*)$/;
const SEARCH_PATH_FLAG = /(?<!\S)(-I|-L|-isystem|-Wl,-rpath[,=])\s*\S+/g;

/**
 * Hides the job's own build variables, such as LDFLAGS for Go, which could break rlock's build.
 * A self-hosted runner keeps its compiler and search paths, which the build may need.
 * @param {boolean} isHosted
 */
function environmentOfMake(isHosted) {
  const kept = Object.entries(process.env).filter(([name]) => BASICS.test(name) || (!isHosted && TOOLCHAIN.test(name)));
  const { CPPFLAGS = '', CFLAGS = '', LDFLAGS = '' } = isHosted ? {} : process.env;
  const paths = `${CPPFLAGS} ${CFLAGS} ${LDFLAGS}`.match(SEARCH_PATH_FLAG) ?? [];
  // Without optimization, the build takes half as long.
  return { ...Object.fromEntries(kept), CFLAGS: ['-O0', ...paths].join(' ') };
}

/**
 * Returns the path of the binary.
 * @param {string} directory for the files of the build
 */
export function build(directory) {
  // Install packages only on GitHub-hosted runners, which are discarded after the job.
  const isHosted = process.env.RUNNER_ENVIRONMENT === 'github-hosted';
  if (isHosted) spawnSync('sh', ['tests/deps.sh'], { cwd: SOURCE, stdio: ['ignore', 'inherit', 'inherit'] });
  const { status } = spawnSync('make', ['-s', `-j${availableParallelism()}`, `B=${directory}`, 'all'],
    { cwd: SOURCE, env: environmentOfMake(isHosted), stdio: ['ignore', 'ignore', 'inherit'] });
  if (status !== 0) {
    throw new Error('cannot build rlock, which needs make, a C compiler, and the headers of hiredis and OpenSSL (install rlock on the runner, or set the download and sha256 inputs)');
  }
  return join(directory, 'rlock');
}
