# shellcheck shell=bash disable=SC2034,SC2154
# packages.bash: what the tests of a release share.  Each test finds a server that speaks TLS, at
# TLS_PORT, with a certificate for localhost from the authority $CERTS/ca.crt.

load ../lib/rlock
load ../lib/tls

setup_file() { redis_start && certificates; }

teardown_file() {
  redis_stop
  rm -rf "$CERTS"
}

setup() {
  rlock_setup
  ROOT=$(cd "$RLOCK_TESTS/.." && pwd)
  VERSION=$(cat "$ROOT/VERSION")
  RELEASE=$ROOT/build/release
  tls_server good
}

teardown() { rlock_teardown; }

# make, as a user would call it.
mk() { env -u MAKEFLAGS -u MAKELEVEL -u MFLAGS -u WERROR -u RLOCK -u T make -s -j2 "$@"; }

# main_job PROGRAM: over TLS, the command has the lock to itself, its status is passed on, and the
# lock is free afterwards.
main_job() {
  local rlock=("$1" -u "rediss://localhost:$TLS_PORT" --tls-cacert "$CERTS/ca.crt" -k job -n)
  run "${rlock[@]}" -- env -i "${rlock[@]}" -E 7 -- true
  echo "$output"
  [[ $status == 7 ]]
  "${rlock[@]}" -- true
}
