// SPDX-License-Identifier: MIT
// download: fetches a file over HTTP or HTTPS.  It opens the connections itself, because Node.js
// cannot abort a proxy tunnel that it is still setting up, and leaves a refused tunnel open.
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { unescape } from 'node:querystring';
import tls from 'node:tls';
import { hostAndPort, proxyFor } from './proxy.mjs';

const TOTAL_MS = 120_000;
/** A firewall that drops packets should not delay the job for long. */
const SILENCE_MS = 20_000;
const REDIRECTS_MAX = 20;

/** @param {string} code */
function failure(code) {
  return Object.assign(new Error(), { code });
}

/**
 * @param {string} header
 * @param {URL} url
 */
function credentials(header, { username, password }) {
  if (!username && !password) return {};
  return { [header]: `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString('base64')}` };
}

/**
 * @param {URL} url
 * @param {AbortSignal} signal closes the connection
 * @param {net.Socket} [tunnel]
 */
function connect(url, signal, tunnel) {
  const { host, port } = hostAndPort(url);
  const servername = net.isIP(host) ? undefined : host;
  const socket = url.protocol === 'https:' ? tls.connect({ host, port, servername, socket: tunnel }) : net.connect(port, host);
  signal.addEventListener('abort', () => socket.destroy());
  return socket.on('error', () => {}); // the request reports the error
}

/**
 * @param {net.Socket} socket
 * @param {'GET' | 'CONNECT'} method
 * @param {string} path
 * @param {http.OutgoingHttpHeaders} headers
 * @param {AbortSignal} signal
 * @returns {Promise<http.IncomingMessage>}
 */
async function send(socket, method, path, headers, signal) {
  const request = http.request({ createConnection: () => socket, method, path, headers: { ...headers, 'user-agent': 'rlock' } });
  request.on('error', () => {}); // after the response has begun, its stream reports the error
  return (await once(request.end(), method === 'GET' ? 'response' : 'connect', { signal }))[0];
}

/**
 * @param {URL} url
 * @param {AbortSignal} signal
 */
async function get(url, signal) {
  if (!/^https?:$/.test(url.protocol)) throw failure('ERR_INVALID_PROTOCOL');
  const path = url.pathname + url.search;
  const headers = { host: url.host, ...credentials('authorization', url) };
  const proxy = proxyFor(url);
  const socket = connect(proxy ?? url, signal);
  if (!proxy) return send(socket, 'GET', path, headers, signal);

  const login = credentials('proxy-authorization', proxy);
  if (url.protocol === 'http:') return send(socket, 'GET', url.origin + path, { ...headers, ...login }, signal);

  const host = `${url.hostname}:${hostAndPort(url).port}`;
  const { statusCode } = await send(socket, 'CONNECT', host, { host, connection: 'keep-alive', ...login }, signal);
  if (statusCode !== 200) throw failure(`HTTP status ${statusCode} from the proxy`);
  return send(connect(url, signal, socket), 'GET', path, headers, signal);
}

/**
 * @param {URL} from
 * @param {string} location
 */
function redirect(from, location) {
  const to = new URL(location, from);
  if (from.protocol === 'https:' && to.protocol === 'http:') throw failure('refused a redirect from https to http');
  if (to.origin === from.origin && !to.username && !to.password) {
    to.username = from.username;
    to.password = from.password;
  }
  return to;
}

/**
 * @param {URL} url
 * @param {AbortSignal} signal
 * @param {() => void} onResponse
 */
async function followRedirects(url, signal, onResponse) {
  for (let left = REDIRECTS_MAX; left > 0; left--) {
    const response = await get(url, signal);
    const { statusCode = 0, headers: { location } } = response;
    onResponse();
    if (statusCode === 200) return response;
    response.destroy();
    if (statusCode < 300 || statusCode > 399 || !location) throw failure(`HTTP status ${statusCode}`);
    url = redirect(url, location);
  }
  throw failure('too many redirects');
}

/**
 * The URL or the proxy's URL may contain a password, so the message of an error has only its code.
 * @param {string} url
 */
export async function download(url) {
  const connections = new AbortController();
  const { signal } = connections;
  const [total, silence] = [TOTAL_MS, SILENCE_MS].map((ms) => setTimeout(() => connections.abort(), ms));
  try {
    const chunks = [];
    for await (const chunk of await followRedirects(new URL(url), signal, () => silence.refresh())) {
      chunks.push(chunk);
      silence.refresh();
    }
    signal.throwIfAborted(); // a body without a length looks complete once its connection is closed
    return Buffer.concat(chunks);
  } catch (error) {
    const { code, name } = /** @type {NodeJS.ErrnoException} */ (error);
    throw new Error(signal.aborted ? 'ETIMEDOUT' : code ?? name, { cause: error });
  } finally {
    clearTimeout(total);
    clearTimeout(silence);
    connections.abort();
  }
}
