#!/usr/bin/env bats
# shellcheck disable=SC2016,SC2153
# A waiter that cannot keep a slow TLS connection (see fleet.bats and spares.bats) pauses ever longer
# instead, so that an overloaded server can recover.

load ../lib/net
load ../lib/tls

setup_file() {
  certificates
  redis_start
}

teardown_file() {
  redis_stop
  rm -rf "$CERTS"
}

teardown() { rlock_teardown; }

setup() {
  rlock_setup
  WAIT_BOUND=25 # less than the long pause, which lasts at least 30 s
  export SSL_CERT_FILE=$CERTS/ca.crt
  PROXIES=()
  clock_ahead 0
}

# add_proxy: for the latest server.  PORT is its port.
add_proxy() {
  T=$(mktemp -d -p "$T") PROXY_TO=127.0.0.1:$TLS_PORT proxy_start --tcp
  PROXIES+=("$PROXY_DIR")
  PORT=${PROXY_URL##*:}
}

proxies() { for PROXY_DIR in "${PROXIES[@]}"; do proxy "$@"; done; }

cli() { "$REDIS_CLI" --tls --cacert "$CERTS/ca.crt" -p "$TLS_PORT" "$@"; }

use_cluster() {
  tls_server good --cluster-enabled yes --tls-cluster yes
  wait_until "$WAIT_BOUND" cli cluster addslotsrange 0 16383
  add_proxy
  export RLOCK_URL=clusters://127.0.0.1:$PORT
}

use_sentinel() {
  tls_server good
  add_proxy
  echo "sentinel monitor primary 127.0.0.1 $PORT 1" >"$T/sentinel"
  SENTINEL_CONF=$T/sentinel tls_server good --tls-replication yes
  export RLOCK_URL=sentinels://127.0.0.1:$TLS_PORT/primary
}

use_servers() { # COUNT
  export RLOCK_URL=
  while ((${#PROXIES[@]} < $1)); do
    tls_server good
    add_proxy
    RLOCK_URL+=" rediss://127.0.0.1:$PORT"
  done
}

start_run() {
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -v -w 1h "$@" -c 'exit 3' 2>"$T/err"
  RUN=$PID
}

# fail_for_long MODE: a try fails, the proxies switch to MODE, and another try fails 100 s later.
fail_for_long() {
  wait_line "$T/err" 'trying again'
  proxies "$1"
  [[ $1 != refuse ]] || pass_ms 3000 # for the first refusal
  clock_ahead 100
  wait_line "$T/err" 'still trying after a minute'
}

gets_lock() {
  ended "$RUN"
  is "$status" 3
}

pauses_long_if_frozen() { # OPTIONS...
  proxies freeze
  start_run "$@"
  fail_for_long freeze
  pass_ms 3000 # for one more try, in case the clock jumped before the run had connected
  proxies pass
  pass_ms 3000
  unsaid 'answering again' "$T/err"
}

wakes_after_a_minute() {
  clock_ahead 160
  # Each signal makes the run look at its clock.
  wait_until "$WAIT_BOUND" eval 'kill_if_ours WINCH "$RUN"; not alive "$RUN"'
  gets_lock
}

# The tries share a connection, so they cost the server nothing.
retries_soon_if_frozen() {
  proxies freeze
  start_run
  fail_for_long freeze
  pass_ms 3000
  proxies pass
  gets_lock
}

retries_soon_if_refused() {
  proxies freeze
  start_run
  fail_for_long refuse
  proxies pass
  gets_lock
}

@test "a waiter retries soon if a TLS cluster is frozen" {
  use_cluster
  retries_soon_if_frozen
}

@test "a waiter retries soon if it times out before it has given up on all of a cluster's frozen hosts" {
  use_cluster
  add_proxy
  RLOCK_URL+=,127.0.0.1:$PORT
  retries_soon_if_frozen
}

@test "a waiter retries soon if a TLS cluster refuses connections" {
  use_cluster
  retries_soon_if_refused
}

@test "a waiter retries soon if the primary of TLS Sentinels is frozen" {
  use_sentinel
  retries_soon_if_frozen
}

@test "a waiter retries soon if its TLS Sentinel is frozen" {
  use_sentinel
  PROXIES=()
  add_proxy
  RLOCK_URL=sentinels://127.0.0.1:$PORT/primary
  retries_soon_if_frozen
}

@test "a waiter retries soon if the primary of TLS Sentinels refuses connections" {
  use_sentinel
  retries_soon_if_refused
}

@test "a waiter pauses longer if several TLS servers are frozen, and then allows for slow handshakes" {
  use_servers 3
  pauses_long_if_frozen -t 2m
  proxies delay 150
  wakes_after_a_minute
}

@test "a waiter retries soon if several TLS servers refuse connections" {
  use_servers 3
  retries_soon_if_refused
}

@test "a waiter with --connect-timeout pauses longer if its one TLS server is frozen" {
  use_servers 1
  pauses_long_if_frozen --connect-timeout 2
  wakes_after_a_minute
}

@test "a waiter retries soon if a TLS server freezes only briefly before and after a long outage" {
  local before
  use_servers 1
  proxies freeze
  start_run --connect-timeout 2
  fail_for_long refuse
  freeze_run "$RUN"
  proxies pass
  proxies freeze
  before=$(proxy_count)
  thaw_run "$RUN"
  wait_until "$WAIT_BOUND" eval '(($(proxy_count) > before + 2))'
  proxies pass
  gets_lock
}

@test "the first waiter retries soon even if a TLS server is frozen" {
  use_servers 1
  hold -u "rediss://127.0.0.1:$TLS_PORT"
  start_run --connect-timeout 2
  wait_line "$T/err" 'waiting: held by'
  proxies freeze
  fail_for_long freeze
  let_go
  proxies pass
  gets_lock
}

@test "a job with --attempts releases an unanswered request within half of its lease" {
  use_servers 1
  cli client pause 600000 write
  start_run --connect-timeout 2 --every 1d --attempts 1 -t 10
  fail_for_long pass
  cli client unpause
  gets_lock
}

@test "with several servers, a run probes one that is down only once it holds the lock" {
  local before token
  use_servers 3
  token=$(rl --acquire -t 1h)
  proxy freeze
  before=$(proxy_count)
  bg rl -v -t 1h --retry-delay 1h --retry-max 1h true 2>"$T/err"
  wait_line "$T/err" 'waiting: held by'
  pass_ms 5000
  between 1 $(($(proxy_count) - before)) 2 # the vote, and a PING to see whether the port speaks TLS

  rl --release --token "$token"
  hold -t 1h
  before=$(proxy_count)
  wait_until "$WAIT_BOUND" eval '(($(proxy_count) > before + 2))'
}
