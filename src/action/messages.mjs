// SPDX-License-Identifier: MIT
// messages: prepares rlock's messages for the job's log.
import { input } from './workflow.mjs';

/**
 * The whole URL is often a secret.  The runner masks only exact matches, so it would miss the URL
 * as rlock prints it, without the password.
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
  const end = typeof status === 'number' ? `rlock exited with ${status}` : `rlock has ended (${status})`;
  return [...messages.map(hideServer), end].join('\n');
}
