#!/usr/bin/env bats
# The server restarts, or is down for a while: records, the hold-back of waiters, and
# --on-lost retake.
# shellcheck disable=SC2016

load ../lib/rlock

setup() {
  redis_start --appendonly yes --appendfsync always
  rlock_setup
}

teardown() {
  rlock_teardown
  redis_stop
}

# job NAME OPTIONS...: run a command that notes its start and its end in $T/events.  It ends
# at `finish NAME`; SIGTERM only makes it write $T/NAME.stopping.  Sets PID.
job() {
  local name=$1
  shift
  let_in "$name"
  bg "$RLOCK" -u "unix://$T/$name.sock" -k "$K" -v "$@" -- sh -c '
    trap "echo >$0/$1.stopping" TERM
    echo "$1 starts" >>"$0/events"
    echo $$ >"$0/$1.pid"
    until [ -e "$0/$1.go" ]; do sleep 0.02; done
    echo "$1 ends" >>"$0/events"' "$T" "$name" 2>"$T/$name.err"
}

running() {
  job "$@"
  wait_pidfile "$T/$1.pid" >/dev/null
}

events() { paste -sd, "$T/events"; }
says() { wait_until 20 grep -q -e "$2" "$T/$1.err" || { cat "$T/$1.err"; false; }; }

down_and_empty() {
  redis_down
  rm -rf "$REDIS_DIR"/appendonly*
}

# cut_off NAME: that run cannot connect again until `let_in NAME`.  So the test decides who
# reaches the server first after a restart.
cut_off() { rm "$T/$1.sock"; }
let_in() { ln -s "$REDIS_SOCK" "$T/$1.sock"; }

@test "a job that ends while the server is down is recorded, and the next host skips it" {
  running a --every 1d --history 5 --command-timeout 0.3
  local a=$PID
  job b --every 1d -w 50
  wait_waiters 1
  redis_down
  finish a
  says a 'could not record the end of the run yet'
  pass_ms 700 # longer than --command-timeout
  redis_up
  ended "$a"
  is "$status" 0
  ended "$PID"
  is "$status" 0
  is "$(events)" 'a starts,a ends'
  "$RLOCK" --runs "$K" --json >"$T/runs"
  is "$(fact "$T/runs" outcome)" ran
}

@test "a success is recorded although the server has come back without the lock" {
  running a --once 1h --history 5
  down_and_empty
  finish a
  says a 'could not record the end of the run yet'
  redis_up
  ended "$PID"
  is "$status" 0
  try "$RLOCK" -k "$K" --once 1h -- echo again
  is "$status $output" '0 '
  "$RLOCK" --runs "$K" --json >"$T/runs"
  is "$(fact "$T/runs" outcome)" ran
}

@test "a signal ends the repeated release, and rlock says that the job may run again" {
  running a --every 1d -t 10m
  redis_down
  finish a
  says a 'could not record the end of the run yet'
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 0
  says a 'the job may run again'
}

@test "the release is repeated only until the lease expires" {
  running b --every 1d -t 3
  redis_down
  finish b
  ended "$PID"
  is "$status" 0
  says b 'the job may run again'
}

@test "a holder with a long lease asks for the server at least once a second" {
  running a -t 1h
  redis_down
  _failures() { (($(grep -c 'renewal failed' "$T/a.err") >= 11)); }
  wait_until 25 _failures # pauses that went on doubling would add up to 100 s
}

@test "after a restart without data, waiters start when the holder has stopped, in their order" {
  running a --kill-after 50
  local a=$PID
  # The hold-back time is longer than the test may take, so only the release can end it.
  job b --connect-timeout 100
  wait_waiters 1
  job c --connect-timeout 100
  wait_waiters 2
  down_and_empty
  redis_up
  wait_file "$T/a.stopping"
  says b 'free after an outage'
  says c 'free after an outage'
  try "$RLOCK" -k "$K" -n -- true
  is "$status" 75
  finish a
  finish b
  finish c
  ended "$a"
  is "$status" 76
  ended "$PID"
  is "$(events)" 'a starts,a ends,b starts,b ends,c starts,c ends'
}

@test "a waiter that comes back after the holder's release does not hold back" {
  running a
  local a=$PID
  job b --connect-timeout 100
  wait_waiters 1
  cut_off b
  down_and_empty
  says a 'Connection refused'
  redis_up
  wait_file "$T/a.stopping"
  finish a
  ended "$a"
  let_in b
  wait_pidfile "$T/b.pid"
  not grep -q 'free after an outage' "$T/b.err"
}

@test "if the holder never comes back, the waiter starts after the hold-back time" {
  running a -s
  cut_off a
  job b --connect-timeout 0.5
  wait_waiters 1
  down_and_empty
  local from
  from=$(now_ms)
  redis_up
  wait_until 30 test -e "$T/b.pid"
  (($(now_ms) - from >= 6500))
}

@test "retake: the command survives a restart without data, and report and history show the gap" {
  running a --on-lost retake -t 5m --every 1d --history 5 --report "$T/report"
  local a=$PID
  job b
  wait_waiters 1
  wait_until 10 is_key "rlock:outage:{$L}"
  cut_off a
  down_and_empty
  redis_up
  says b 'free after an outage'
  let_in a
  says a 'took the lock again'
  finish a
  finish b
  ended "$a"
  is "$status" 0
  ended "$PID"
  is "$(events)" 'a starts,a ends,b starts,b ends'
  (($(fact "$T/report" gap_ms) > 0))
  "$RLOCK" --runs "$K" --json >"$T/runs"
  is "$(fact "$T/runs" outcome) $(fact "$T/runs" gap_ms)" "ran $(fact "$T/report" gap_ms)"
  "$RLOCK" --runs "$K" | grep -q 'retaken after a gap of'
  no_key "rlock:outage:{$L}"
}

@test "retake: the command is paused for an outage that is longer than its lease, and goes on" {
  running a --on-lost retake -t 1 --kill-after 0.1
  wait_until 10 is_key "rlock:outage:{$L}"
  redis_down
  wait_stopped "$(cat "$T/a.pid")"
  pass_ms 1200 # --on-lost pause would give up
  redis_up
  says a 'took the lock again'
  finish a
  ended "$PID"
  is "$status" 0
}

@test "retake: --max-run ends a pause" {
  running a --on-lost retake -t 1 --max-run 3
  redis_down
  ended "$PID"
  is "$status" 124
}

# retaker OPTIONS...: a holder with --on-lost retake that knows its server, and is cut off.
retaker() {
  running a --on-lost retake --kill-after 0.1 --log json "$@"
  wait_until 10 grep -q '"renewed"' "$T/a.err"
  cut_off a
}

is_refused() {
  let_in a
  ended "$PID"
  is "$status" 76
  says a "$1"
}

@test "retake: a host that was merely cut off does not get its lock again" {
  running a --on-lost retake -t 1
  wait_until 10 is_key "rlock:outage:{$L}"
  redis_freeze
  wait_stopped "$(cat "$T/a.pid")"
  pass_ms 1000 # the lease expires
  redis_thaw
  ended "$PID"
  is "$status" 76
  says a 'neither restarted nor changed'
  no_key
}

@test "retake: a lock that was broken after a restart stays broken" {
  retaker
  redis_down
  redis_up
  "$RLOCK" --break "$K"
  is_refused 'it was broken'
  no_key
}

@test "retake: a lock that another run has taken after the restart is lost" {
  retaker
  down_and_empty
  redis_up
  r set "$L" other px 60000
  is_refused 'now held by'
  is "$(r get "$L")" other
}

@test "retake: a job that another host has done after the restart is not resumed" {
  retaker --every 1d
  down_and_empty
  redis_up
  "$RLOCK" -k "$K" --every 1d -- true
  is_refused 'has done the job'
}

@test "retake: nor is one whose scheduled period another host has done" {
  local daily
  daily=$(date -d '13 hours ago' '+%-M %-H * * *')
  retaker --every "$daily"
  down_and_empty
  redis_up
  "$RLOCK" -k "$K" --every "$daily" -- true
  is_refused 'has done the job'
}

@test "retake: a restart that is older than the hold-back time is too old" {
  retaker --connect-timeout 0.5
  down_and_empty
  redis_up
  pass_ms 7000
  is_refused 'perhaps so long ago'
}

@test "retake: without the permission for INFO, rlock warns at the start" {
  r acl setuser default -info
  running a --on-lost retake
  says a 'permission +info'
}

@test "retake is a usage error with --fence, -s, -j, several -k and several servers" {
  local more
  for more in --fence -s '-j 2' '-k other' "-u $RLOCK_URL -u /a -u /b"; do
    # shellcheck disable=SC2086
    try "$RLOCK" -k "$K" --on-lost retake $more -- true
    is "$status" 64
    [[ $output == *'--on-lost retake'*'cannot be '@('combined'|'used with several servers')* ]]
  done
}
