#!/usr/bin/env bats
# What a long wait looks like, in a log and at a terminal.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/pty

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { pty_stop; rlock_teardown; }

@test "CI: the line is repeated, with the time waited and the place in the queue" {
  "$RLOCK" --acquire -k "$K" -t 5m >/dev/null
  clock_ahead 0
  CI='' bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -- true 2>"$T/quiet"
  wait_waiters 1
  CI=true bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -- true 2>"$T/err"
  wait_waiters 2
  wait_line "$T/err" 'waiting: held by'
  clock_ahead 50
  pass_ms 1200 # rlock considers the message once a second
  is "$(lines "$T/err")" 1
  clock_ahead 60
  wait_line "$T/err" "^rlock: $K: waiting \\(1 min [0-9]+ s, place 2 in the queue\\) for .*@"
  pass_ms 1200
  is "$(lines "$T/err") $(lines "$T/quiet")" '2 0'
}

@test "a terminal shows the time waited and the place in the queue, cut between words if narrow" {
  LOGNAME=ann hold --note 'a long note about the deployment of the whole shop'
  pty_start --size 24x60
  types '$RLOCK -k $K -- true'
  sees 'rlock: waiting \([0-9] s, place 1\) for a long note about\.\.\.'
  unseen 'shop'
}
