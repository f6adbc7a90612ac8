#!/usr/bin/env bats
# The downloads of the GitHub Action: proxies, redirects and timeouts.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/tls
load ../docs/docs
load pipelines
load github

setup_file() { redis_start && copy_action && certificates; }
teardown_file() {
  redis_stop
  rm -rf "$CERTS"
}
teardown() { project_teardown; }

setup() {
  project_setup
  export RUNNER=host NODE_EXTRA_CA_CERTS=$CERTS/ca.crt
}

# site [CERTIFICATE]: serves $SITE/file.  LOGIN is SITE with the password.
site() {
  serve_releases ${1:+"$CERTS/$1.crt" "$CERTS/$1.key"}
  echo content >"$T/site/file"
  SITE=$GITHUB_SERVER_URL LOGIN=${GITHUB_SERVER_URL/\/\////ci:s3%2Fcret@}
}

# start URL, yields TEXT: downloads the URL, and compares its content or the error.
start() {
  : >"$T/download.log"
  bg node --import "$RLOCK_TESTS/pipelines/timers.mjs" --input-type=module -e '
    const { download } = await import(`${process.env.ACTION}/src/action/download.mjs`);
    console.log(String(await download(process.argv[1]).catch((error) => error.message)).trim());
  ' "$1" >"$T/download.log" 2>&1
}

yields() {
  ended "$PID" 15
  is "$status" 0
  is "$(grep -v '^timer' "$T/download.log")" "$1"
}

gets() {
  start "$1"
  yields "$2"
}

@test "https_proxy needs no scheme, gets its password, and cannot pose as the server" {
  SITE_HOST=other.example site other
  export https_proxy=ci:s3%2Fcret@${PROXY#*//}
  gets "$LOGIN/private/file" content
  is "$(grep -c '^proxy: CONNECT  True$' "$T/http")" 2
  unsaid 'reached another server' "$T/http"
  gets "${SITE/other/wrong}/file" ERR_TLS_CERT_ALTNAME_INVALID
}

@test "a download without TLS goes through HTTP_PROXY" {
  SITE_HOST=other.example site
  HTTP_PROXY=${PROXY/\/\////ci:s3%2Fcret@} gets "$LOGIN/private/file" content
  is "$(grep ^proxy: "$T/http")" $'proxy: GET /private/file True\nproxy: GET /file True'
}

@test "a download from the runner itself uses no proxy" {
  site good
  https_proxy=$PROXY gets "$SITE/file" content
  unsaid proxy: "$T/http"
}

@test "the proxy variables mean what they mean to the runner" {
  node --input-type=module <<'END'
import assert from 'node:assert/strict';
const { proxyFor } = await import(`${process.env.ACTION}/src/action/proxy.mjs`);
for (const [env, wanted, url = 'https://git.corp.test'] of [
  [{}, 'http://p'],
  [{}, 'direct', 'http://git.corp.test'],
  [{}, 'direct', 'https://localhost'],
  [{}, 'direct', 'https://[::1]:8443'],
  [{}, 'http://p', 'https://127.0.0.1.corp.test'],
  [{ https_proxy: '' }, 'http://p'],
  [{ https_proxy: ' q:3128\n' }, 'http://q:3128'],
  [{ https_proxy: 'HTTPS://q' }, 'https://q'],
  [{ https_proxy: 'socks5://q' }, 'direct'],
  [{ no_proxy: '*' }, 'direct'],
  [{ NO_PROXY: 'a,, Corp.Test ,b' }, 'direct'],
  [{ NO_PROXY: '*', no_proxy: 'orp.test' }, 'http://p'],
  [{ no_proxy: 'git.corp.test' }, 'direct'],
  [{ no_proxy: '.corp.test' }, 'direct'],
  [{ no_proxy: '*.corp.test' }, 'direct'],
  [{ no_proxy: '.git.corp.test' }, 'http://p'],
  [{ no_proxy: 'corp.test:443' }, 'direct'],
  [{ no_proxy: 'corp.test:8443' }, 'http://p'],
  [{ no_proxy: '192.0.2.1' }, 'direct', 'https://192.0.2.1'],
]) {
  process.env = { HTTPS_PROXY: 'http://p', ...env };
  assert.equal(proxyFor(new URL(url))?.origin ?? 'direct', wanted, JSON.stringify([env, url]));
}
END
}

@test "the step ends although the proxy keeps a refused connection open" {
  site
  https_proxy=$PROXY job a "$(lock "download: 'https://refused.example/', sha256: '$(printf 'a%.0s' {1..64})'")" "$(note a)"
  wait_file "$T/ran"
  ends_with 0
  said "$T/a.log" "^::warning::download: failed: HTTP status 403 from the proxy; using $T/bin/rlock"
}

@test "it gives up after 20 s without an answer to the TLS handshake, to CONNECT or to GET" {
  local url
  SITE_HOST=other.example site other
  for url in https://{handshake,connect}.example:443 "$SITE/silent/file"; do
    https_proxy=$PROXY TIMER_MS=20000 start "$url"
    wait_line "$T/http" "^stalled: .*${url##*/}"
    kill -USR2 "$PID"
    yields ETIMEDOUT
  done
}

restarted_twice() { [[ $(grep -c '^timer restarted' "$T/download.log") == 2 ]]; }

@test "an unfinished body fails 20 s after its last byte, or after 2 min in all" {
  site good
  TIMER_MS=20000 start "$SITE/unfinished/a"
  wait_until 15 restarted_twice # by the header and by the byte
  kill -USR2 "$PID"
  yields ETIMEDOUT
  TIMER_MS=120000 start "$SITE/unfinished/b"
  wait_line "$T/http" '^stalled: /unfinished/b'
  kill -USR2 "$PID"
  yields ETIMEDOUT
  unsaid restarted "$T/download.log"
}

@test "a redirect keeps the password only within the origin" {
  site good
  gets "$LOGIN/to?$SITE/private/file" content
  gets "$LOGIN/to?/private/file" content
  gets "$LOGIN/to?${SITE/127.0.0.1/localhost}/private/file" 'HTTP status 401'
  unsaid 'reached another server' "$T/http"
}

@test "a redirect from https to http is refused" {
  site good
  gets "$SITE/to?$PROXY/file" 'refused a redirect from https to http'
  unsaid proxy: "$T/http"
}
