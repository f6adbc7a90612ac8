#!/usr/bin/env bats
# Other ways to build rlock.  Each test compiles all of it.

load ../lib/rlock
load ../lib/tls

setup_file() { redis_start && certificates; }
teardown_file() { redis_stop; rm -rf "$CERTS"; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# build_with NAME SETTING...: sets BUILT to a program that is built with these settings.  The
# directory stays, so the next run compiles only what has changed.
build_with() {
  env -u MAKEFLAGS make -s -C "$RLOCK_TESTS/.." B="$RLOCK_BUILD/$1" CFLAGS=-O0 SAN= "${@:2}" >/dev/null
  BUILT=$RLOCK_BUILD/$1/rlock
}

@test "a build without TLS says so; the rest of it works" {
  build_with tls-none TLS=0
  RLOCK=$BUILT never_runs 'built without TLS' rediss://localhost:1
  "$BUILT" -k "$K" -- true
}

@test "TLS=link: a static program has TLS" {
  build_with tls-linked TLS=link LDFLAGS=-static-pie 2>"$T/build.err"
  readelf -d "$BUILT" >"$T/dynamic"
  unsaid NEEDED "$T/dynamic"
  tls_server good
  RLOCK=$BUILT works rl -u "rediss://localhost:$TLS_PORT" --tls-cacert "$CERTS/ca.crt"
  RLOCK=$BUILT never_runs 'cannot be trusted' "rediss://localhost:$TLS_PORT"
}

@test "with LTO, B=DIR and a space in the path, make check has no warning and leaves the source alone" {
  local tree="$T/my work" before
  mkdir "$tree"
  cp -R "$RLOCK_TESTS"/../{Makefile,VERSION,src,tests} "$tree"
  before=$(find "$tree" -printf '%p %T@\n')
  # The bats that comes first in a test's PATH cannot be started through make.
  try env -u LARGE PATH="${PATH//"$BATS_LIBEXEC":/}" make -C "$tree" -j2 B="$T/out" \
    CFLAGS='-O2 -flto=auto' all check T=sim/sim.bats TITLE='without faults'
  is "$status" 0
  [[ $output == *$'\n1 passed, 0 failed\n'* && $output != *warning:* ]]
  is "$(find "$tree" -printf '%p %T@\n')" "$before"
}

@test "make coverage lists the lines that the chosen tests leave out" {
  hash {clang,llvm-cov,llvm-profdata}"${LLVM--22}" 2>/dev/null || skip 'no clang or llvm'
  try env -u LARGE PATH="${PATH//"$BATS_LIBEXEC":/}" make -sC "$RLOCK_TESTS/.." B="$T/out" coverage \
    T=net/bad_replies.bats TITLE='a server that behaves'
  is "$status" 0
  [[ ${lines[-1]} == [1-9]*' lines never ran: '* ]]
  said "$T/out/cov/missed" '^src/lock/waiter.c:[0-9]+:.*message_format_superseded'
  unsaid '^src/lock/waiter.c:.*handlers->acquired' "$T/out/cov/missed"
}

@test "dist: the archive is reproducible, and builds on its own" {
  local first version
  # A clone, since only what is committed counts, and without the rest.
  git clone -q "$RLOCK_TESTS/.." "$T/clone" 2>/dev/null || skip 'no git checkout'
  make -C "$T/clone" dist >/dev/null
  first=$(sha256sum <"$T/clone/build/"rlock-*.tar.gz)
  find "$T/clone" -type f -exec touch {} +
  (umask 077 && make -C "$T/clone" dist >/dev/null)
  [[ $(sha256sum <"$T/clone/build/"rlock-*.tar.gz) == "$first" ]]
  tar -xzf "$T/clone/build/"rlock-*.tar.gz -C "$T"
  make -C "$T"/rlock-* CFLAGS=-O0 -j2 >/dev/null
  version=$(cat "$RLOCK_TESTS/../VERSION")
  run "$T/rlock-$version/build/rlock" --version
  [[ ${lines[0]} == "rlock $version" ]]
  [[ ${lines[1]} == "commit: $(git -C "$T/clone" rev-parse HEAD | cut -c1-12)" ]]
  [[ ${lines[2]} == 'hiredis: '[0-9]*.*.* && ${lines[3]} == 'TLS: OpenSSL '[0-9]* ]]
}
