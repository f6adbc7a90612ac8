// SPDX-License-Identifier: MIT
// download: fetches a file over HTTP or HTTPS.  fetch() will not do: it ignores the proxy
// variables, and refuses a URL with a password.
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { buffer } from 'node:stream/consumers';

const TOTAL_MS = 120_000;
/** A firewall that drops packets should not delay the build for long. */
const SILENCE_MS = 20_000;
const REDIRECTS_MAX = 20;

/** @param {string} code */
function failure(code) {
  return Object.assign(new Error(), { code });
}

/**
 * @param {URL} url
 * @param {AbortSignal} signal
 * @returns {Promise<http.IncomingMessage>}
 */
async function get(url, signal) {
  const client = url.protocol === 'http:' ? http : https;
  const agent = new client.Agent({ proxyEnv: process.env, timeout: SILENCE_MS });
  const request = client.get(url, { agent, signal, headers: { 'user-agent': 'rlock' } });
  request.on('timeout', () => request.destroy(failure('ETIMEDOUT')));
  request.on('error', () => {}); // after the response has begun, its stream reports the error
  return (await once(request, 'response'))[0];
}

/** @param {URL} url */
async function followRedirects(url) {
  const signal = AbortSignal.timeout(TOTAL_MS);
  for (let left = REDIRECTS_MAX; left > 0; left--) {
    const response = await get(url, signal);
    const { statusCode = 0, headers: { location } } = response;
    if (statusCode === 200) return buffer(response);
    response.destroy();
    if (statusCode < 300 || statusCode > 399 || !location) throw failure(`HTTP status ${statusCode}`);
    // A redirect that names a host does not inherit the URL's password.
    url = new URL(location, url);
  }
  throw failure('too many redirects');
}

/**
 * The URL or the proxy's URL may contain a password, so the message of an error has only its code.
 * @param {string} url
 */
export async function download(url) {
  try {
    return await followRedirects(new URL(url));
  } catch (error) {
    const { code, name } = /** @type {NodeJS.ErrnoException} */ (error);
    throw new Error(code ?? name, { cause: error });
  }
}
