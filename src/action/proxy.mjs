// SPDX-License-Identifier: MIT
// proxy: chooses the proxy for a URL by the rules of GitHub's runner.  Unlike the runner, it also
// accepts IP addresses and *.DOMAIN in no_proxy, as Node.js does.

const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/** @param {string} name */
function variable(name) {
  return (process.env[name] || process.env[name.toUpperCase()] || '').trim();
}

/** @param {URL} url */
export function hostAndPort(url) {
  return { host: url.hostname.replace(/[[\]]/g, ''), port: Number(url.port || (url.protocol === 'https:' ? 443 : 80)) };
}

/**
 * A name covers itself and its subdomains.  With a leading dot, it covers only the subdomains.
 * @param {string} entry of no_proxy, with or without a port
 * @param {URL} url
 */
function covers(entry, url) {
  const { host, port } = hostAndPort(url);
  const suffix = entry.replace(/^(\*?\.)?/, '.');
  return entry === '*' || [host, `${host}:${port}`].some((name) => name === entry || name.endsWith(suffix));
}

/**
 * Returns undefined for a direct connection.
 * @param {URL} url
 */
export function proxyFor(url) {
  const exceptions = variable('no_proxy').toLowerCase().split(/\s*,\s*/).filter(Boolean);
  if (LOOPBACK.test(url.hostname) || exceptions.some((entry) => covers(entry, url))) return undefined;

  const value = variable(url.protocol === 'https:' ? 'https_proxy' : 'http_proxy');
  const proxy = URL.parse(value.includes('://') ? value : `http://${value}`);
  return proxy && /^https?:$/.test(proxy.protocol) ? proxy : undefined;
}
