#!/usr/bin/env bats
# --on-lost pause: the command stands still while the lock is in doubt.
# What the shells within are to expand stands in single quotes.
# shellcheck disable=SC2016,SC2153

load ../lib/net

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  redis_thaw
  rlock_teardown
}

stands_still() {
  local n
  n=$(lines "$T/log")
  pass_ms "${1:-300}"
  is "$(lines "$T/log")" "$n"
}

# paused_run OPTIONS: rlock through the proxy, its command stamping; sets RL
# and CMD.
paused_run() {
  proxy_start
  bg "${WITH_CLOCK[@]}" "$RLOCK" -u "$PROXY_URL" -k "$K" --on-lost pause "$@" -- \
    "$RLOCK_PROGS/stamp" "$T/log" beat 2 2>"$T/a.err"
  RL=$PID
  wait_file "$T/log"
  CMD=$(pgrep -P "$(worker_of "$RL")" -x stamp)
}

# The server keeps the lock for as long as the test takes.
kept() {
  r pexpire "$L" 60000 >/dev/null
  r pexpire "$L.2" 60000 >/dev/null # if there is a second one
}

# in_doubt OPTIONS: such a run whose server does not answer, its command stopped.
in_doubt() {
  paused_run "$@"
  proxy freeze
  kept
  wait_stopped "$CMD"
}

@test "the command is paused before the lease expires, and resumed after a successful renewal" {
  local from left
  bg "$RLOCK" -k "$K" -t 5 --on-lost pause -- "$RLOCK_PROGS/stamp" "$T/log" beat 2 2>"$T/a.err"
  wait_file "$T/log"
  left=$(r pttl "$L")
  from=$(boot_ms)
  redis_freeze
  CMD=$(pgrep -P "$(worker_of "$PID")" -x stamp)
  wait_stopped "$CMD"
  between $((from + left - 1500)) "$(($(tail -n 1 "$T/log" | cut -d' ' -f2) / 1000))" $((from + left - 1))
  redis_thaw
  goes_on
  said "$T/a.err" "^rlock: $K: could not renew the lock in time: $RLOCK_URL: no answer in time \(see -t\); pausing the command until the lock is renewed\$"
  wait_line "$T/a.err" "^rlock: $K: lock renewed; resuming the command\$"
  is "$(wc -l <"$T/a.err")" 2
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 143
  no_trace
}

@test "the command is paused and resumed twice if the lock survives two outages" {
  in_doubt -t 2
  stands_still 1600 # beyond the lease; not beyond --kill-after
  proxy pass
  goes_on
  proxy freeze
  kept
  wait_stopped "$CMD"
  proxy pass
  goes_on
  kill -TERM "$RL"
  ended "$RL"
  is "$status" 143
  is "$(grep -c 'lock renewed' "$T/a.err")" 2
  no_trace
}

@test "the command is paused while connections are refused, and resumed when the server is back" {
  paused_run -t 2
  proxy refuse
  kept
  wait_stopped "$CMD"
  stands_still
  proxy pass
  goes_on
  kill -TERM "$RL"
  ended "$RL"
  is "$status" 143
  no_trace
}

@test "a paused command is killed without resuming if the lock is gone, and rlock exits with 76" {
  local n
  record_timers
  in_doubt -t 2
  n=$(lines "$T/log")
  r del "$L" >/dev/null
  proxy pass
  takes 0 3000 ended "$RL"
  is "$status" 76
  is "$(lines "$T/log")" "$n"
  no_trace_but_note
}

@test "pause: the lock somebody else's when the server is back: 76, and it stays theirs" {
  local n
  record_timers
  in_doubt -t 2
  n=$(lines "$T/log")
  r set "$L" another >/dev/null
  proxy pass
  takes 0 3000 ended "$RL"
  is "$status" 76
  is "$(lines "$T/log")" "$n"
  said "$T/a.err" 'lock lost: now held by'
  is "$(r get "$L")" another
}

@test "a paused command is killed without resuming if one of two locks is gone, with status 76" {
  local n
  record_timers
  in_doubt -k "$K.2" -t 2
  n=$(lines "$T/log")
  r del "$L.2" >/dev/null
  proxy pass
  takes 0 3000 ended "$RL"
  is "$status" 76
  is "$(lines "$T/log")" "$n"
  said "$T/a.err" "^rlock: $K.2: lock lost"
  is "$(grep -c resuming "$T/a.err")" 0
  L=$L.2 no_trace_but_note
}

@test "a paused command with two locks resumes when both are renewed" {
  in_doubt -k "$K.2" -t 2
  proxy pass
  goes_on
  kill -TERM "$RL"
  ended "$RL"
  is "$status" 143
  no_trace
}

# The server has renewed the lock, and rlock reads that only after the lease has expired.
@test "pause: an answer that is read too late does not resume the command" {
  local n
  record_timers
  in_doubt -t 2
  freeze_run "$RL"
  proxy pass
  pass_ms 2400
  n=$(lines "$T/log")
  r set "$L" another >/dev/null
  thaw_run "$RL"
  takes 0 3000 ended "$RL"
  is "$status" 76
  is "$(lines "$T/log")" "$n"
  is "$(grep -c resuming "$T/a.err")" 0
}

@test "with --on-lost pause, a definite loss stops a running command, and rlock exits with 76" {
  record_timers
  paused_run -t 2
  r del "$L" >/dev/null
  takes 0 3000 ended "$RL"
  is "$status" 76
  no_trace
}

@test "a paused command is killed --kill-after later than the lease expires, with status 76" {
  local from n
  record_timers
  paused_run -t 2 --kill-after 1.5
  from=$(now_ms)
  proxy freeze
  triggered
  wait_stopped "$CMD"
  n=$(lines "$T/log")
  wait_gone "$CMD"
  # The lease ended 2 s after a renewal of up to 0.67 s before.
  took 2500 4200 "$from"
  is "$(lines "$T/log")" "$n"
  ended "$RL"
  is "$status" 76
}

@test "pause: --kill-after 0: KILL at the end of the lease" {
  local from left
  paused_run -t 2 --kill-after 0
  proxy freeze
  left=$(r pttl "$L")
  from=$(boot_ms)
  ended "$RL"
  is "$status" 76
  ((($(tail -n 1 "$T/log" | cut -d' ' -f2) / 1000) < from + left))
}

@test "pause: the command is never stopped when all is well, or only slow" {
  paused_run -t 2
  proxy delay 100
  pass_ms 2400
  goes_on
  is_empty "$T/a.err"
  kill -TERM "$RL"
  ended "$RL"
  is "$status" 143
  no_trace
}

@test "SIGTERM during a pause reaches the command after a renewal, with time to clean up" {
  proxy_start
  bg "$RLOCK" -u "$PROXY_URL" -k "$K" -t 2 --kill-after 20 --on-lost pause -- bash -c \
    'trap "echo >$T/term; exit 3" TERM; echo $$ >"$T/cmd.pid"; while :; do sleep 0.05; done'
  CMD=$(wait_pidfile "$T/cmd.pid")
  proxy freeze
  kept
  wait_stopped "$CMD"
  kill -TERM "$PID"
  pass_ms 300
  [ ! -e "$T/term" ]
  _wait_is_stopped "$CMD"
  proxy pass
  ended "$PID"
  [ -e "$T/term" ]
  is "$status" 3
  no_trace
}

@test "pause: TERM while paused and the server stays silent: KILL after --kill-after" {
  record_timers
  in_doubt -t 2 --kill-after 2
  local from n
  n=$(lines "$T/log")
  from=$(now_ms)
  kill -TERM "$RL"
  wait_gone "$CMD"
  took 100 3000 "$from"
  is "$(lines "$T/log")" "$n"
  ended "$RL"
  [[ $status == 137 || $status == 76 ]] || { echo "status $status"; false; }
}

@test "a second SIGTERM kills a paused command at once" {
  in_doubt -t 2 --kill-after 30
  kill -TERM "$RL"
  # Two signals count as one for 200 ms, from the moment when rlock has handled the first.
  wait_line "/proc/$CMD/status" '^ShdPnd:.*[4-7c-f]...$'
  wait_until "$WAIT_BOUND" _wait_state "$(worker_of "$RL")" S
  pass_ms 300
  alive "$CMD"
  kill -TERM "$RL"
  wait_gone "$CMD"
  ended "$RL"
}

@test "pause: --max-run while paused: 124" {
  in_doubt -t 2 --max-run 4 --kill-after 30 --report "$T/report"
  wait_gone "$CMD"
  proxy pass
  ended "$RL"
  is "$status" 124
  said "$T/a.err" "^rlock: $K: time limit of 4.00 s reached \(--max-run\); stopping the command$"
  grep -q '"message": "time limit of 4.00 s reached' "$T/report"
  # The lease has ended, but nothing ran without it.
  not grep -q 'lock lost' "$T/a.err"
}

@test "SIGCONT, SIGUSR1 and SIGTSTP to rlock do not reach a paused command before a renewal" {
  proxy_start
  bg "$RLOCK" -u "$PROXY_URL" -k "$K" -t 2 --kill-after 20 --on-lost pause -- perl -e '
    $SIG{USR1} = sub { open my $f, ">", "$ENV{T}/usr1" };
    open my $f, ">", "$ENV{T}/p"; print $f "$$\n"; close $f; rename "$ENV{T}/p", "$ENV{T}/cmd.pid";
    select undef, undef, undef, 0.01 until -e "$ENV{T}/usr1"; exit 4'
  CMD=$(wait_pidfile "$T/cmd.pid")
  proxy freeze
  kept
  wait_stopped "$CMD"
  kill -USR1 "$PID"
  kill -TSTP "$PID"
  kill -CONT "$PID"
  pass_ms 200
  [ ! -e "$T/usr1" ]
  _wait_is_stopped "$CMD"
  not _wait_state "$PID" T
  proxy pass
  ended "$PID"
  is "$status" 4
  no_trace
}

@test "pause: KILL of rlock while paused: the command ends at once" {
  in_doubt -t 2 --kill-after 60
  kill -KILL "$RL"
  wait_gone "$CMD"
}

@test "pause: rlock stopped while paused: the worker kills the command after --kill-after" {
  local n
  record_timers
  in_doubt -t 2 --kill-after 2
  n=$(lines "$T/log")
  kill -STOP "$RL"
  wait_stopped "$RL"
  takes 0 4000 wait_gone "$CMD"
  is "$(lines "$T/log")" "$n"
  kill -CONT "$RL"
  ended "$RL"
  is "$status" 76
}

@test "descendants that have left the command's process group are paused, too" {
  proxy_start
  bg "$RLOCK" -u "$PROXY_URL" -k "$K" -t 2 --on-lost pause -- sh -c \
    'echo $$ >"$T/cmd.pid"; timeout 60 "$RLOCK_PROGS/stamp" "$T/log" beat 2; exit'
  CMD=$(wait_pidfile "$T/cmd.pid")
  wait_file "$T/log"
  proxy freeze
  kept
  wait_stopped "$CMD"
  pass_ms 400 # until the lease is over
  stands_still
  proxy pass
  goes_on
  kill -TERM "$PID"
  ended "$PID"
  no_trace
}

@test "while the command stays paused, rlock checks on it less and less often" {
  record_timers
  in_doubt -t 2 --kill-after 60
  : >"$TIMERS"
  wait_until "$WAIT_BOUND" awk -v worker="$(worker_of "$RL")" \
    '$1 == worker && $3 - $2 >= 100 { found = 1 } END { exit !found }' "$TIMERS"
}

@test "pause: continued from outside, it is paused again at once" {
  local worker
  clock_ahead 600
  in_doubt -t 2 --kill-after 20
  worker=$(worker_of "$RL")
  pass_ms 200
  postpone_timers "$RL"
  kill -CONT "$CMD"
  wait_stopped "$CMD"
  clock_ahead 600
  stands_still 100
  kill -CONT "$RL" "$worker" "$CMD" # as systemd does when it stops a unit
  wait_stopped "$CMD"
  stands_still 100
  proxy pass
  goes_on
}

@test "pause: a resumed child of the command is paused again at once if the worker gets SIGCONT, too" {
  local child worker
  clock_ahead 600
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -t 2 --on-lost pause --kill-after 20 \
    -c 'sh -c "$SH_HOLD" "$T/child"; true'
  child=$(wait_pidfile "$T/child")
  worker=$(worker_of "$PID")
  redis_freeze
  wait_stopped "$child"
  pass_ms 200
  postpone_timers "$PID"
  kill -CONT "$child" "$worker"
  wait_stopped "$child"
  clock_ahead 600
  kill -KILL "$PID"
  redis_thaw
  wait_gone "$worker"
}
