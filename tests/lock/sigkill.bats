#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# A SIGKILL that costs a command its cleanup is reported once, with its reason, even under cron.

load outage

# start OPTIONS...: without a terminal or -v, runs a command of two processes whose cleanup never ends.
start() {
  let_in a
  bg setsid "$RLOCK" -u "unix://$T/a.sock" -k "$K" --kill-after 1h "$@" -c '
    exec 2>/dev/null
    trap "" TERM; sleep 300 &
    trap "echo >$T/cleaning" TERM
    echo $$ >$T/pid
    while :; do sleep 0.05; done' 2>"$T/err"
  CMD=$(wait_pidfile "$T/pid")
  WORKER=$(worker_of "$PID")
}

begin_cleanup() {
  kill -TERM "$PID"
  wait_file "$T/cleaning"
}

ends_with() {
  ended "$PID"
  is "$status" "$1"
  wait_gone "$WORKER"
}

reports() { said "$T/err" "$1; sending SIGKILL" && is "$(grep -c SIGKILL "$T/err")" 1; }

# lose_in_doubt REDIS_COMMAND...: the run learns of this change only during its cleanup.
lose_in_doubt() {
  start -t 60
  cut_off a
  r client kill type normal
  wait_until 90 test -s "$T/cleaning"
  r "$@"
  let_in a
  ends_with 76
}

@test "a lock in doubt turns out to be deleted" {
  lose_in_doubt del "$L"
  reports 'lock lost during the cleanup: it was deleted or has expired'
}

@test "a lock in doubt turns out to have another holder" {
  lose_in_doubt set "$L" theirs
  reports 'lock lost during the cleanup: now held by another program \(theirs\)'
}

@test "the lease ends during a cleanup" {
  start -t 8
  begin_cleanup
  redis_down
  wait_gone "$CMD" 30
  redis_up
  ends_with 76
  reports 'the lease is about to expire; a longer -t leaves more time\)'
}

@test "a second SIGTERM ends the cleanup" {
  start
  begin_cleanup
  pass_ms 1000 # an earlier signal counts as a copy of the first
  kill -TERM "$PID"
  ends_with 137
  reports 'got a second SIGTERM or SIGINT during the cleanup'
}

@test "rlock is killed during the cleanup" {
  start
  begin_cleanup
  kill -KILL "$PID"
  ends_with 137
  reports 'rlock was killed, and the command may still be cleaning up'
}

@test "the command's main process is killed during the cleanup" {
  start
  begin_cleanup
  kill -KILL "$CMD"
  ends_with 137
  reports 'main process was killed, and the others may still be cleaning up'
}

@test "a paused command loses its lock" {
  start -t 4 --on-lost pause
  down_and_empty
  wait_line "$T/err" 'pausing the command'
  redis_up
  ends_with 76
  reports 'the command is paused, so it cannot clean up'
}

@test "a paused command reaches --max-run" {
  start -t 2 --on-lost pause --max-run 6
  redis_down
  wait_gone "$CMD" 30
  redis_up
  ends_with 124
  reports 'the command is paused, so it cannot clean up'
}

@test "a paused command cannot react to SIGTERM" {
  start -t 4 --on-lost retake --kill-after 0.5
  redis_down
  wait_line "$T/err" 'pausing the command'
  kill -TERM "$PID"
  wait_line "$T/err" SIGKILL
  redis_up
  ended "$PID"
  reports 'the command is paused, so it cannot clean up'
}

@test "--kill-after 0 asks for no cleanup, so its SIGKILL is silent" {
  start --kill-after 0
  kill -TERM "$PID"
  ends_with 137
  is_empty "$T/err"
}

@test "killing rlock outside of a cleanup is as silent as killing the command" {
  start
  kill -KILL "$PID"
  ends_with 137
  is_empty "$T/err"
}
