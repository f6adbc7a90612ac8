// SPDX-License-Identifier: MIT
// messages: what the Action passes on of rlock's messages.
import { input } from './workflow.mjs';

/**
 * rlock names its server without the password.  But the whole URL is often a secret, and the runner
 * hides it only as it was written.
 * @param {string} line
 */
export function hideServer(line) {
  for (const url of `${input('url')} ${process.env.RLOCK_URL ?? ''}`.split(/\s+/)) {
    if (!['', 'local:', 'default'].includes(url)) line = line.replaceAll(url, '***');
  }
  return line.replace(/\b(?:rediss?|sentinels?|clusters?|unix):\/\/(?!HOST|[\s,)]|$)\S*?(?=[:,)]?(?:\s|$))/g, 'the server');
}

/** @param {import('./background.mjs').Result} result */
export function explain({ status, messages }) {
  const end = typeof status === 'number' ? `rlock has exited with ${status}` : `rlock has ended (${status})`;
  return [...messages.map(hideServer), end].join('\n');
}
