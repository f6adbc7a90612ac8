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

@test "after an hour, -v repeats the line hourly and in larger units, but CI and JSON keep their rate" {
  "$RLOCK" --acquire -k "$K" -t 5m >/dev/null
  clock_ahead 0
  CI='' bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -v -- true 2>"$T/err"
  CI='' bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -v --log json -- true 2>"$T/json"
  CI=true bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -- true 2>"$T/ci"
  wait_waiters 3
  clock_ahead 10800
  wait_line "$T/err" 'waiting \(3\.0 h'
  wait_line "$T/json" '"wait_ms": *108'
  wait_line "$T/ci" 'waiting \(180 min'
  clock_ahead 12000
  wait_line "$T/json" '"wait_ms": *120'
  wait_line "$T/ci" 'waiting \(200 min'
  pass_ms 1200
  clock_ahead 14500
  wait_line "$T/err" 'waiting \(4\.0 h'
  is "$(grep -c 'waiting (' "$T/err")" 2
}

@test "a terminal shows the time waited and the place in the queue, cut between words if narrow" {
  LOGNAME=ann hold --note 'a long note about the deployment of the whole shop'
  pty_start --size 24x60
  types '$RLOCK -k $K -- true'
  sees 'rlock: waiting \([0-9] s, place 1\) for a long note about\.\.\.'
  unseen 'shop'
}
