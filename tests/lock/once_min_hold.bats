#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# --min-hold and --once.

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; D="rlock:done:{$L}"; }
teardown() { rlock_teardown; }

@test "--min-hold keeps the lock taken after rlock has exited" {
  try "$RLOCK" -k "$K" --min-hold 1h -t 5 -- sh -c 'exit 3'
  is "$status" 3
  between 3500000 "$(r pttl "$L")" 3600000
  try "$RLOCK" -k "$K" -n -- true
  is "$status" 75
}

@test "--min-hold counts from when the lock was taken, so a longer run leaves no key" {
  "$RLOCK" -k "$K" --min-hold 300ms -- sh -c 'exec sleep 0.4'
  no_key
  "$RLOCK" -k "$K" --min-hold 1 -- true
  between 1 "$(r pttl "$L")" 1000
}

@test "a waiter gets the lock when --min-hold expires" {
  local from
  record_timers
  from=$(now_ms)
  hold --min-hold 2500ms
  bg "$RLOCK" -k "$K" -w 20 -- true
  wait_waiters 1
  let_go
  ended "$PID"
  is "$status" 0
  took 2450 4000 "$from"
}

@test "--min-hold does not apply if the command cannot be started" {
  try "$RLOCK" -k "$K" --min-hold 1h -- /does/not/exist
  is "$status" 127
  no_key
}

@test "--min-hold does not apply to a run that is interrupted while it waits" {
  hold
  bg "$RLOCK" -k "$K" --min-hold 1h -- true
  wait_waiters 1
  kill -TERM "$PID"
  ended "$PID"
  let_go
  no_key
}

@test "--min-hold with -j keeps only the run's own slot taken" {
  "$RLOCK" -k "$K" -j 2 --min-hold 1h -- true
  "$RLOCK" -k "$K" -j 2 -n -- sh -c '[ "$RLOCK_SLOT" = 1 ]'
  hold -j 2
  try "$RLOCK" -k "$K" -j 2 -n -- true
  is "$status" 75
}

@test "a waiter gets a slot when the previous holder's --min-hold expires" {
  local from
  record_timers
  from=$(now_ms)
  hold -j 1 --min-hold 2500ms
  bg "$RLOCK" -k "$K" -j 1 -w 20 -- true
  wait_waiters 1
  let_go
  like_cooling
  ended "$PID"
  is "$status" 0
  took 2450 4000 "$from"
  no_key
}

like_cooling() { [[ $(r zrange "$L" 0 -1) == j1:0:rlock:1:cooling:* ]]; }

@test "--min-hold also applies if a signal or --max-run has stopped the command" {
  hold --min-hold 1h
  let_go
  is "$status" 143
  between 3500000 "$(r pttl "$L")" 3600000
  r del "$L" >/dev/null
  try "$RLOCK" -k "$K" --min-hold 1h --max-run 100ms -- sh -c "$SH_HOLD" "$T/pid"
  is "$status" 124
  between 3500000 "$(r pttl "$L")" 3600000
}

# Thirty hosts fire the same line, their clocks a minute apart.  No clock of a
# host is in the rule: how long it was held is counted by the boottime clock of
# the one that held it (no wall clock, and it goes on in a suspend), and how
# long it stays taken from then on by the server, in PX.  The wall clock is in
# the token alone, as START_MS, for --status to show.  So what is left to be
# shown here is that whoever comes before the time is over, comes too late.
@test "with --min-hold, hosts that start the same crontab line at different moments run it once" {
  local i
  for i in 1 2 3 4 5 6; do
    bg "$RLOCK" -n -E 0 -k "$K" -t 5 --min-hold 1h -- sh -c 'echo ran >>"$T/log"'
  done
  for i in "${STARTED[@]}"; do
    ended "$i"
    is "$status" 0
  done
  for i in 1 2 3; do
    "$RLOCK" -n -E 0 -k "$K" -t 5 --min-hold 1h -- sh -c 'echo ran >>"$T/log"'
  done
  is "$(lines "$T/log")" 1
  # Nobody who came too late has made it longer.
  between 3500000 "$(r pttl "$L")" 3600000
}

@test "a run with --min-hold that has lost its lock exits with 76, and does not replace the new holder" {
  hold -t 2 --min-hold 1h
  r set "$L" other px 60000 >/dev/null
  ended "$HOLDER"
  is "$status" 76
  is "$(r get "$L")" other
}

@test "--min-hold of a nested run keeps the lock taken after the outer run" {
  "$RLOCK" -k "$K" -- "$RLOCK" -k "$K" --min-hold 1h -- true
  try "$RLOCK" -k "$K" -n -- true
  is "$status" 75
  between 3500000 "$(r pttl "$L")" 3600000
  is "$(r exists "rlock:holds:{$L}")" 0
}

@test "--once skips a job that has succeeded, and -v says when and by whom it was done" {
  "$RLOCK" -k "$K" --once 1h -- sh -c 'echo ran >>"$T/log"'
  try "$RLOCK" -k "$K" --once 1h -v -- sh -c 'echo ran >>"$T/log"'
  is "$status" 0
  [[ $output == *"$K: skipped (--once): already done at 20"*" by "*"(pid "*")" ]]
  try "$RLOCK" -k "$K" --once 1h --once-exit-code 9 --report "$T/report" -- false
  is "$status" 9
  is "$output" ''
  is "$(fact "$T/report" outcome)" skipped
  is "$(lines "$T/log")" 1
  no_key
  between 3590000 "$(r pttl "$D")" 3600000
}

@test "--once records no success if the command fails, dies of a signal or does not exist" {
  local row
  for row in 1:false '143:kill -TERM $$' 127:/does/not/exist; do
    try "$RLOCK" -k "$K" --once 1h -c "${row#*:}"
    is "$status" "${row%%:*}"
    is "$(r exists "$D")" 0
  done
}

@test "--once records no success if the lock is lost" {
  hold -t 2 --once 1h
  r del "$L" >/dev/null
  ended "$HOLDER"
  is "$(r exists "$D")" 0
}

@test "--once records no success after a lost lock with --on-lost warn, after --max-run, or after SIGTERM" {
  bg "$RLOCK" -k "$K" --once 1h -t 2 --on-lost warn -- sh -c 'echo $$ >"$T/pid"
    until [ -e "$T/go" ]; do sleep 0.02; done'
  wait_pidfile "$T/pid" >/dev/null
  r set "$L" other px 60000 >/dev/null
  : >"$T/go"
  ended "$PID"
  is "$status" 0
  is "$(r exists "$D")" 0
  r del "$L" >/dev/null
  # These end with 0, but not of themselves.
  try "$RLOCK" -k "$K" --once 1h --max-run 100ms -- \
    sh -c 'trap "exit 0" TERM; while :; do sleep 0.02; done'
  is "$status" 124
  is "$(r exists "$D")" 0
  bg "$RLOCK" -k "$K" --once 1h -- sh -c 'echo $$ >"$T/stopped"; exec sleep 30'
  wait_pidfile "$T/stopped" >/dev/null
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 143
  is "$(r exists "$D" "$L")" 0
}

@test "a nested run with --once skips a job that has succeeded, and the outer run continues" {
  "$RLOCK" -k "$K" --once 1h -- true
  try "$RLOCK" -k "$K" -- sh -c '"$RLOCK" -k "$K" --once 1h --once-exit-code 9 -- false
    echo $?; "$RLOCK" -k "$K" -n -- echo in'
  is "$status" 0
  is "$output" '9
in'
  no_key
}

@test "of ten simultaneous runs with --once, one runs the command, and nine exit with --once-exit-code" {
  local i
  for i in $(seq 10); do
    bg "$RLOCK" -k "$K" --once 1h --once-exit-code 9 -w 20 -- \
      sh -c 'echo ran >>"$T/log"'
  done
  for i in "${STARTED[@]}"; do
    ended "$i"
    echo "$status" >>"$T/statuses"
  done
  is "$(sort "$T/statuses" | uniq -c | awk '{ print $1 "x" $2 }' | tr '\n' ' ')" '1x0 9x9 '
  is "$(lines "$T/log")" 1
  is "$(r exists "$L" "$Q")" 0
}

@test "a success under --once notifies the waiter that the job is done" {
  freeze_clock
  hold_as a --once 1h
  bg rl --once 1h --once-exit-code 9 -- true
  wait_waiters 1
  finish a
  ended "$PID"
  is "$status" 9
}

@test "if a command fails under --once, the next waiter runs it" {
  local i
  for i in $(seq 5); do
    bg "$RLOCK" -k "$K" --once 1h -w 20 -- \
      sh -c 'echo ran >>"$T/log"; [ "$(grep -c . "$T/log")" = 3 ]'
  done
  for i in "${STARTED[@]}"; do ended "$i"; done
  is "$(lines "$T/log")" 3
}

@test "--once works with --min-hold, shared locks, slots and nested runs" {
  local kind
  for kind in '' -s '-j 2' '--min-hold 200ms'; do
    r del "$D" >/dev/null
    # shellcheck disable=SC2086
    "$RLOCK" -k "$K" $kind --once 1h -- true
    is "$(r exists "$D")" 1
    # shellcheck disable=SC2086
    try "$RLOCK" -k "$K" $kind --once 1h --once-exit-code 9 -n -- true
    is "$status" 9
    wait_no_key "$L"
  done
  r del "$D" >/dev/null
  "$RLOCK" -k "$K" -- "$RLOCK" -k "$K" --once 1h -- true
  is "$(r exists "$D")" 1
}

@test "--forget succeeds for a job that has used only --once" {
  rl --once 1h true
  try "$RLOCK" --forget "$K"
  is "$status $output" '0 '
  is "$(rl --once 1h echo again)" again
}
