#!/usr/bin/env bats
# The server answers with an error: BUSY, LOADING, MISCONF, OOM, READONLY.  To
# acquire it is a status; while a lock is held every one of them means "the
# server is away".

load ../lib/net

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  rlock_teardown
  r script kill >/dev/null 2>&1
  r client unpause >/dev/null 2>&1
  r replicaof no one >/dev/null
  r config set maxmemory 0 >/dev/null
  r config set stop-writes-on-bgsave-error no >/dev/null
}

# The server blocked by a script that does not write.
busy_begin() {
  r config set busy-reply-threshold 50 >/dev/null
  bg "$REDIS_CLI" -s "$REDIS_SOCK" eval 'while true do end' 0
  wait_until 10 _is_busy
}
_is_busy() { r ping | grep -q BUSY; }
busy_end() {
  r script kill >/dev/null
  wait_until 10 _redis_up
}

# The server can't save, and refuses writes.
misconf_begin() {
  if [[ ! -e $REDIS_DIR/misconf ]]; then
    mkdir -p "$REDIS_DIR/data"
    printf '%s\0' --dir "$REDIS_DIR/data" --save '3600 100000' >"$REDIS_DIR/args"
    redis_down
    redis_up
    r config set stop-writes-on-bgsave-error no >/dev/null
    r set some thing >/dev/null
    rm -rf "$REDIS_DIR/data"
    r bgsave >/dev/null
    wait_until 10 _save_failed
    touch "$REDIS_DIR/misconf"
  fi
}
misconf() { r config set stop-writes-on-bgsave-error "$1" >/dev/null; }
_save_failed() { r info persistence | grep -q 'rdb_last_bgsave_status:err'; }

replica() { r replicaof 127.0.0.1 1 >/dev/null; }
primary() { r replicaof no one >/dev/null; }

# hold_and_stamp: hold the lock with a command that writes the time to $T/log.  rlock quotes only the
# last failure, and a renewal times out after a sixth of the lease, so the server gets a second to answer.
TTL_MS=6000
hold_and_stamp() {
  bg rl -t "${TTL_MS}ms" -- "$RLOCK_PROGS/stamp" "$T/log" beat 2 2>"$T/a.err"
  PID_a=$PID
  wait_file "$T/log"
}

# from_now: the fault has begun, so the lease expires on the server by EXPIRY, a time of boot_ms.
from_now() {
  local now
  read -r now _ </proc/uptime
  EXPIRY=$((${now/./}0 + TTL_MS))
}

# in_time: the command of $T/log was stopped before the lease expired.
in_time() {
  local last
  last=$(awk 'END { printf "%d", $2 / 1000 }' "$T/log")
  between $((EXPIRY - TTL_MS)) "$last" "$EXPIRY"
}

@test "BUSY: tried for the connect timeout, then 69 with the server's words; -n at once" {
  busy_begin
  takes 900 2100 try to_files rl --connect-timeout 1 -- touch "$T/ran"
  is "$status" 69
  said "$T/err" 'BUSY .*SCRIPT KILL'
  takes 0 600 try rl -n -- touch "$T/ran"
  is "$status" 69
  takes 400 1500 try rl -w 0.5 -- touch "$T/ran"
  is "$status" 69
  busy_end
  no_trace
  [ ! -e "$T/ran" ]
}

@test "a run that may wait gets the lock after a temporary BUSY error" {
  busy_begin
  bg rl -v -w 20 -- touch "$T/ran" 2>"$T/a.err"
  PID_a=$PID
  wait_line "$T/a.err" BUSY
  busy_end
  ended "$PID_a"
  is "$status" 0
  [ -e "$T/ran" ]
  no_trace
}

@test "a holder keeps the lock if the server is BUSY for less than half the TTL" {
  hold_as a -t 20
  busy_begin
  pass_ms 9000
  busy_end
  wait_until 10 pttl_above 17500
  finish a 5
  ended "$PID_a"
  is "$status" 5
  no_trace
}

@test "if the server stays BUSY, the holder stops the command in time and exits with 76" {
  hold_and_stamp
  busy_begin
  from_now
  ended "$PID_a"
  is "$status" 76
  said "$T/a.err" 'could not renew the lock in time: the server says ".*BUSY.*; stopping the command$'
  in_time
  busy_end
  # rlock could not release the lock, and gives up 1 % of the lease before the server lets it expire.
  pass_ms $((EXPIRY - $(boot_ms)))
  no_trace
}

@test "BUSY at the release: the command's status, within the command timeout" {
  record_timers
  hold_as a -t 30 --command-timeout 0.6
  busy_begin
  finish a 6
  takes 0 1800 ended "$PID_a"
  is "$status" 6
  said "$T/a.err" 'could not release the lock: .*BUSY'
  busy_end
}

@test "BUSY at the release, for less than the command timeout: released" {
  hold_as a -t 30 --command-timeout 20
  busy_begin
  finish a 6
  wait_gone "$(cat "$T/a.pid")"
  pass_ms 200
  busy_end
  ended "$PID_a"
  is "$status" 6
  is_empty "$T/a.err"
  no_trace
}

@test "BUSY while waiting: the place is kept, the lock comes" {
  hold_as h
  bg rl -v -- true 2>"$T/a.err"
  PID_a=$PID
  wait_waiters 1
  busy_begin
  wait_line "$T/a.err" 'keeping the place in the queue'
  busy_end
  listening 1
  finish h
  ended "$PID_a"
  is "$status" 0
  no_trace
}

# loading_begin [SECONDS]: the server restarts, and loads keys for that long, by default 3 s.
loading_begin() {
  local keys=$((${1:-3} * 2000 / 3)) # 1.5 ms each
  r eval 'for i=1,ARGV[1] do redis.call("SET","fill:"..i,i) end' 0 "$keys" >/dev/null
  r save >/dev/null
  cp "$REDIS_DIR/args" "$T/args"
  printf '%s\0' --key-load-delay 1500 --loading-process-events-interval-bytes 1024 \
    >"$REDIS_DIR/args"
  redis_down
  redis_up 2>"$T/up.err" & # waits until it is loaded
  STARTED+=("$!")
  wait_until 10 _is_loading
}

loading_end() {
  wait_until 20 _redis_up
  cp "$T/args" "$REDIS_DIR/args"
}

@test "LOADING while held, for less than the lease: kept, under the same token" {
  local token
  hold_as a -t 12
  token=$(r get "$L")
  loading_begin
  loading_end
  wait_until 10 pttl_above 8500
  is "$(r get "$L")" "$token"
  finish a 4
  ended "$PID"
  is "$status" 4
  redis_restart
}

@test "if the server stays LOADING, the holder stops the command in time and exits with 76" {
  hold_and_stamp
  loading_begin 30
  from_now
  ended "$PID_a"
  is "$status" 76
  said "$T/a.err" 'could not renew the lock in time: the server says ".*LOADING.*; stopping the command$'
  in_time
  r config set key-load-delay 0 >/dev/null
  loading_end
  redis_restart
}

@test "LOADING: waited for, or 69 with the server's words" {
  record_timers
  loading_begin
  try to_files rl --connect-timeout 1 -- touch "$T/ran"
  is "$status" 69
  took 900 2000
  said "$T/err" LOADING
  try to_files rl -n -- touch "$T/ran"
  is "$status" 69
  said "$T/err" LOADING
  [ ! -e "$T/ran" ]
  try rl -w 30 -- touch "$T/ran"
  is "$status" 0
  [ -e "$T/ran" ]
  loading_end
  no_trace
  redis_restart
}
_is_loading() { r ping 2>&1 | grep -q LOADING; }

@test "MISCONF: a run without -w exits with 78 at once" {
  misconf_begin
  misconf yes
  takes 0 1000 try to_files rl -- touch "$T/ran"
  is "$status" 78
  said "$T/err" MISCONF
  [ ! -e "$T/ran" ]
  no_trace
}

@test "a holder retries after MISCONF, and keeps the lock if the error is fixed in time" {
  misconf_begin
  hold_as a -t 3
  misconf yes
  pass_ms 1300
  misconf no
  wait_until 10 pttl_above 2500
  finish a
  ended "$PID_a"
  is "$status" 0
  no_trace
}

@test "MISCONF while held, for good: the command is stopped in time, 76" {
  misconf_begin
  hold_and_stamp
  misconf yes
  from_now
  ended "$PID_a"
  is "$status" 76
  said "$T/a.err" 'could not renew the lock in time: the server says ".*MISCONF.*; stopping the command$'
  in_time
  misconf no
}

@test "MISCONF at the release: the command's status, and a line that the lock stays" {
  record_timers
  misconf_begin
  hold_as a -t 30
  misconf yes
  finish a 6
  takes 0 3000 ended "$PID_a"
  is "$status" 6
  said "$T/a.err" 'could not release the lock: .*MISCONF'
  misconf no
}

@test "OOM: a run without -w exits with 78 at once" {
  r config set maxmemory 1 >/dev/null
  takes 0 1000 try to_files rl -- touch "$T/ran"
  is "$status" 78
  said "$T/err" 'OOM .*maxmemory'
  [ ! -e "$T/ran" ]
  r config set maxmemory 0 >/dev/null
  no_trace
}

# A server that has just started keeps the retry out of the queue, and may name the holder without
# a write that it would refuse.
@test "OOM: a run that tries to join the queue exits with 78" {
  wait_past_recovery_time
  hold_as h
  r config set maxmemory 1 >/dev/null
  try rl -w 1 -- touch "$T/ran"
  is "$status" 78
  finish h
  ended "$PID_h"
  is "$status" 0
  no_trace
}

@test "OOM: holding and releasing go on" {
  hold_as a -t 2
  r config set maxmemory 1 >/dev/null
  pass_ms 4400
  is "$(r exists "$L")" 1
  finish a 5
  ended "$PID_a"
  is "$status" 5
  is_empty "$T/a.err"
  no_trace
}

@test "OOM: a waiter still gets the lock, and a waiter that gives up leaves nothing" {
  hold_as h
  bg rl -- touch "$T/ran"
  PID_a=$PID
  wait_waiters 1
  bg rl -- true
  PID_b=$PID
  wait_waiters 2
  bg rl -w 1 -- true
  PID_c=$PID
  wait_waiters 3
  r config set maxmemory 1 >/dev/null
  kill -TERM "$PID_b"
  ended "$PID_b"
  is "$status" 143
  ended "$PID_c"
  is "$status" 75
  wait_waiters 1
  finish h
  ended "$PID_h"
  is "$status" 0
  ended "$PID_a"
  is "$status" 0
  [ -e "$T/ran" ]
  no_trace
}

@test "READONLY: 78 and the hint, at once with -n, and after the time of -w" {
  replica
  takes 0 1000 try to_files rl -n -- touch "$T/ran"
  is "$status" 78
  said "$T/err" 'READONLY .*use the URL of the primary'
  try to_files rl -w 0.7 -- touch "$T/ran"
  is "$status" 78
  said "$T/err" 'READONLY .*use the URL of the primary'
  [ ! -e "$T/ran" ]
}

@test "READONLY for the second lock: tried again, however long the first one took" {
  # A run that may ask for the age of this server would hold back.
  r acl setuser blind on '>pw' '~*' '&*' +@all -info
  proxy_start --tcp
  proxy mute
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -k "z$K" -u "redis://blind:pw@${PROXY_URL#redis://}" \
    -w 2m -t 5m --connect-timeout 50 --command-timeout 50 --report "$T/report" -- true
  PID_a=$PID
  wait_key "$L"
  replica
  clock_ahead 31 # rlock waits 30 s for a new primary
  r config resetstat >/dev/null
  proxy pass
  wait_until 10 eval 'r info errorstats | grep -q READONLY'
  primary
  ended "$PID_a"
  is "$status" 0
  between 31000 "$(fact "$T/report" wait_ms)" 60000
}

@test "READONLY for a lock that is held there: 78, never busy" {
  r set "$L" another px 20000 >/dev/null
  replica
  for option in -n '-w 2'; do
    # shellcheck disable=SC2086
    try rl $option -- touch "$T/ran"
    is "$status" 78
  done
  primary
  [ ! -e "$T/ran" ]
}

@test "READONLY while held: tried again, kept when it is a primary again in time" {
  hold_as a -t 3
  replica
  pass_ms 1300
  primary
  wait_until 10 pttl_above 2500
  finish a
  ended "$PID_a"
  is "$status" 0
  no_trace
}

@test "READONLY while held, for good: the command is stopped in time, 76" {
  hold_and_stamp
  replica
  from_now
  ended "$PID_a"
  is "$status" 76
  said "$T/a.err" 'could not renew the lock in time: the server says ".*READONLY.*; stopping the command$'
  in_time
}

@test "READONLY while waiting: the place is kept, at a calm pace, the lock comes" {
  local before
  hold_as h -t 20
  bg rl -w 30 -- touch "$T/ran"
  PID_a=$PID
  wait_waiters 1
  replica
  before=$(evals)
  r publish "$(r pubsub channels 'rlock:*')" look
  pass_ms 3000
  between 1 $(($(evals) - before)) 20
  primary
  listening 1
  finish h
  ended "$PID_a"
  is "$status" 0
  [ -e "$T/ran" ]
  no_trace
}
