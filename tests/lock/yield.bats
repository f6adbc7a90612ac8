#!/usr/bin/env bats
# The host on which a job has last failed lets the other hosts go first.
# shellcheck disable=SC2016

load schedule
load yield
load ../lib/pty

setup_file() { redis_start && load_scripts; }
teardown_file() { redis_stop; }

setup() {
  schedule_setup
  yield_setup
}

teardown() {
  pty_stop
  rlock_teardown
}

record() { r get "rlock:schedules:{$L}"; }
start_of() { r zrange "rlock:hosts:{$L}" 0 -1 withscores | grep -A1 "^h .* $1\$" | tail -1; }

# fails_anew: the same situation as after `has_failed_on bad good`, on a new key.
fails_anew() {
  K+=x L+=x
  has_failed_on bad good
}

@test "a broken host that is always first costs a daily job one period, and no more" {
  JOB=(--every "$DAILY" --history 9 -w 1h)
  try rl_on bad "${JOB[@]}" false
  try rl_on good "${JOB[@]}" -c "$WORK"
  is "$status" 75

  for _ in 1 2; do
    age 24
    : >"$T/ran"
    clock_ahead 0
    goes_last
  done
  is "$(outcomes)" 'ran ran ran'
}

@test "a yield lasts a twentieth of the period, after which the host runs the job without a word" {
  has_failed_on bad good
  takes 1000 1100 try rl_on bad --every 20s -c "$WORK"
  is "$status $output" '0 '
  ran_on bad
}

@test "a yield lasts at most ten seconds" {
  has_failed_on bad good
  JOB=(--every 1d)
  yields
  between 1 "$(sed -n 's/.*giving other hosts \([0-9]*\).*/\1/p' "$T/err")" 10
  yield_ends 0
  ran_on bad
}

@test "a yield leaves half of a short --grace, so that the job does not become overdue" {
  has_failed_on bad good
  takes 1000 1100 try rl_on bad --every "$DAILY" --grace 2s -w 1h -c "$WORK"
  is "$status" 0
  ran_on bad
}

@test "a yield records the host, and leaves the lock, the job's record and the history as they are" {
  local before started
  has_failed_on bad good
  before=$(record) started=$(start_of bad)
  yields
  is "$(record)" "$before"
  (($(start_of bad) > started))
  is "$(r exists "$L" "$Q" "rlock:outage:{$L}")" 0
  is "$(outcomes)" ran
  rl -n true
}

@test "a yield costs at most five scripts a second, and a run without one costs none" {
  local before
  has_failed_on bad good
  before=$(evals)
  rl_on bad --every 20s -c "$WORK"
  between 3 $(($(evals) - before)) 8

  fails_anew
  before=$(evals)
  starts_at_once rl_on good
  is $(($(evals) - before)) 2
}

@test "a job's only host does not yield" {
  has_failed_on bad
  starts_at_once rl_on bad
}

@test "a success on the host ends its yields" {
  has_failed_on bad good
  rl_on bad --every 3h -n true
  starts_at_once rl_on bad
}

@test "the record has only the last success, so a host yields again once another has succeeded" {
  has_failed_on bad good
  rl_on bad --every 3h -n true
  rl_on good --every 4h true
  goes_last
}

@test "a failure on another host ends the yields of the first" {
  has_failed_on bad good
  try rl_on good --every 3h false
  starts_at_once rl_on bad
}

@test "a host yields after a failure even if it has succeeded before" {
  rl_on bad --every 3h true
  has_failed_on bad good
  goes_last
}

@test "only a period's first attempt is left to the others" {
  JOB+=(--attempts 2)
  rl_on good --every 2h true
  try rl_on bad "${JOB[@]}" false
  starts_at_once rl_on bad
}

@test "a yielding host waits for the host that went first, and retries after its failure" {
  has_failed_on bad good
  JOB+=(--attempts 2)
  yields
  hold_as first "${JOB[@]}"
  wait_waiters 1
  finish first 1
  ended "$YIELDER"
  is "$status" 0
  ran_on bad
}

@test "a yielding host finds the only attempt used up if the host that went first fails" {
  has_failed_on bad good
  yields
  try rl_on good "${JOB[@]}" false
  yield_ends 75
  said "$T/err" 'not started: 1 attempt .* ended on good with status 1'
  ran_on ''
}

@test "a run that finds the lock taken enters the queue, and does not yield once it is free" {
  has_failed_on bad good
  hold
  as_host bad
  timeless bg "${ON_HOST[@]}" "$RLOCK" -k "$K" -v "${JOB[@]}" -c "$WORK" 2>"$T/err"
  wait_waiters 1
  let_go
  ended "$PID"
  ran_on bad
  unsaid "$YIELDS" "$T/err"
}

@test "a run that finds the lock held back enters the queue" {
  has_failed_on bad good
  r set "rlock:outage:{$L}" wait px 60000
  as_host bad
  bg "${ON_HOST[@]}" "$RLOCK" -k "$K" -v "${JOB[@]}" true 2>"$T/err"
  wait_line "$T/err" 'the lock is free after an outage'
  wait_waiters 1
  unsaid "$YIELDS" "$T/err"
}

@test "a run does not yield with --force or --on-unreachable, or if it waits for less than three times as long" {
  local options
  for options in --force '--force -w 1h' -n '-w 29' '-r 5' '-w 1h --on-unreachable run' '-w 1h --on-unreachable skip'; do
    fails_anew
    # shellcheck disable=SC2086 # several words
    starts_at_once rl_on bad $options
  done

  fails_anew
  yields -w 30
}

@test "a run with -r yields if its retries take long enough, and then starts" {
  has_failed_on bad good
  yields -w 1m -r 1000
  yield_ends 0
  ran_on bad
}

@test "--run-now does not yield" {
  has_failed_on bad good
  as_host bad
  printf '%s\n' "RLOCK_URL=$RLOCK_URL" "${ON_HOST[@]:1}" \
    "$DAILY $RLOCK -v -k $K --every '$DAILY' -w 1h --history 9 true" >"$T/crontab"
  install -D /dev/stdin "$T/bin/crontab" <<<$'#!/bin/sh\ncat "$T/crontab"'
  PATH=$T/bin:$PATH try to_files "$RLOCK" --run-now "$K"
  is "$status $(rl --runs --json | jq -rs '.[0].host')" '0 bad'
  said "$T/err" acquired
  unsaid "$YIELDS" "$T/err"
}

@test "a run at a terminal does not yield" {
  has_failed_on bad good
  as_host bad
  pty_start
  types "${ON_HOST[*]} \"\$RLOCK\" -k $K -v --every 1h true 2>\"\$T/err\""
  wait_line "$T/err" acquired
  prompts 0
  unsaid "$YIELDS" "$T/err"
}

@test "a run does not yield if that would keep another lock taken" {
  has_failed_on bad good
  starts_at_once rl_on bad -k "a$K"
  fails_anew
  starts_at_once rl_on bad -k "z$K"

  fails_anew
  as_host bad
  starts_at_once "$RLOCK" -k "outer$K" "${ON_HOST[@]}" "$RLOCK" -k "$K"

  # The outer run is on another host, as with ssh.
  fails_anew
  RLOCK_TOKENS=$("$RLOCK" --acquire -t 1m "remote$K") starts_at_once rl_on bad
}

@test "it finds that other lock even without a token: in a section, or after env -u" {
  has_failed_on bad good
  as_host bad
  starts_at_once bash -ec 'exec 9>/dev/zero; "$RLOCK" -k "section$K" 9; "$@" 9>&-; :' - \
    "${ON_HOST[@]}" "$RLOCK" -k "$K"

  fails_anew
  as_host bad
  starts_at_once "$RLOCK" -k "outer$K" env -u RLOCK_TOKENS -u RLOCK_TOKEN "${ON_HOST[@]}" "$RLOCK" -k "$K"
}

@test "a pause does not wait for a yielding host, which then skips the job" {
  has_failed_on bad good
  yields
  timeless "$RLOCK" --pause "$K" --note repair
  yield_ends 75
  said "$T/err" 'paused'
  ran_on ''
}

@test "SIGTERM ends a yield at once, and leaves the attempt to the other hosts" {
  has_failed_on bad good
  freeze_clock
  as_host bad
  bg "${ON_HOST[@]}" "$RLOCK" -k "$K" -v "${JOB[@]}" -c "$WORK" 2>"$T/err"
  wait_line "$T/err" "$YIELDS"
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 143
  is "$(outcomes)" ran
  rl_on good "${JOB[@]}" -c "$WORK"
  ran_on good
}

@test "a job starts without a yield if the record of its hosts is not usable" {
  has_failed_on bad good
  r set "rlock:hosts:{$L}" other
  starts_at_once rl_on bad
}
