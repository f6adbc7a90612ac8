#!/usr/bin/env bats
# Where CI is set, people read the log: rlock says what it waits for, and why it
# gave up.  Without it, as under cron, it says neither.
# shellcheck disable=SC2153

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

@test "CI: one line for the wait, one for giving up" {
  hold --note 'build 4711'
  CI=true try "$RLOCK" -k "$K" -w 1 -- touch "$T/ran"
  is "$status ${#lines[@]}" '75 2'
  [[ ${lines[0]} == "rlock: $K: waiting: held by "*"@"*", build 4711), asked at "* ]]
  [[ ${lines[1]} == "rlock: $K: busy, held by "*"@"*", build 4711), asked at "* ]]
  CI=1 try "$RLOCK" -k "$K" -n -- touch "$T/ran"
  is "$status ${#lines[@]}" '75 1'
  [[ $output == "rlock: $K: busy, held by "*'; use -w to wait' ]]
  [ ! -e "$T/ran" ]
}

@test "CI: a job that gets its turn has said what it waited for, and no more" {
  record_timers
  hold
  CI=true bg "$RLOCK" -k "$K" -- true 2>"$T/err"
  local waiter=$PID
  wait_line "$T/err" 'waiting: held by'
  let_go
  takes 0 2000 ended "$waiter"
  is "$status $(lines "$T/err")" '0 1'
  CI=true try "$RLOCK" -k "$K" -- true
  is "$status $output" '0 '
}

@test "CI: --acquire reports its wait, and prints only the token on stdout" {
  record_timers
  hold
  CI=true bg "$RLOCK" --acquire -k "$K" -t 9 2>"$T/err" >"$T/out"
  local waiter=$PID
  wait_line "$T/err" 'waiting: held by'
  let_go
  takes 0 2000 ended "$waiter"
  is "$status $(lines "$T/err") $(lines "$T/out")" '0 1 1'
}

@test "CI: a job that --once skips says so" {
  "$RLOCK" -k "$K" --once 1m -- true
  CI=true try "$RLOCK" -k "$K" --once 1m -- touch "$T/ran"
  [[ $status -eq 0 && $output == "rlock: $K: skipped (--once): "* && ! -e $T/ran ]]
}

@test "-q is silent in CI, and so is CI=false, CI=0 or an empty CI" {
  hold
  CI=true try "$RLOCK" -q -k "$K" -w 0.7 -- true
  is "$status $output" '75 '
  local value
  for value in false 0 ''; do
    CI=$value try "$RLOCK" -k "$K" -w 0.7 -- true
    is "$value $status $output" "$value 75 "
  done
}
