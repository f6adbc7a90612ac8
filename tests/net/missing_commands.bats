#!/usr/bin/env bats
# Servers that lack a command, as some services and proxies do.

load ../lib/net
load ../lib/doctor

setup() { rlock_setup; }
teardown() {
  rlock_teardown
  redis_stop
}

# lacks COMMAND: a server without it.
lacks() { redis_start --rename-command "$1" ''; }

# served [MESSAGE]: who waits for a lock gets it, one after the other.  The first one prints MESSAGE.
served() {
  hold_as h
  bg rl -- sh -c "echo a >>$T/ran" 2>"$T/a.err"
  PID_a=$PID
  bg rl -- sh -c "echo b >>$T/ran"
  PID_b=$PID
  wait_until 10 _have_asked
  [[ ! ${1:-} ]] || wait_line "$T/a.err" "$1"
  finish h
  ended "$PID_h"
  is "$status" 0
  ended "$PID_a"
  is "$status" 0
  ended "$PID_b"
  is "$status" 0
  is "$(wc -l <"$T/ran")" 2
  no_trace_but_note
}
_have_asked() { (($(evals) >= 5)); }

@test "no SUBSCRIBE: waits by polling, and says why" {
  lacks SUBSCRIBE
  served "^rlock: $K: polling for the lock, since the server cannot notify rlock: .*unknown command 'SUBSCRIBE'"
  is "$(wc -l <"$T/a.err")" 1
}

@test "without SUBSCRIBE and UNSUBSCRIBE, a waiter polls and says why" {
  redis_start --rename-command SUBSCRIBE '' --rename-command UNSUBSCRIBE ''
  served "^rlock: $K: polling for the lock, .*unknown command 'SUBSCRIBE'"
}

@test "without SUBSCRIBE, UNSUBSCRIBE and MULTI, a waiter polls and says why" {
  redis_start --rename-command SUBSCRIBE '' --rename-command UNSUBSCRIBE '' --rename-command MULTI ''
  served "^rlock: $K: polling for the lock, .*unknown command 'MULTI'"
}

@test "without MULTI, a waiter polls and says why" {
  lacks MULTI
  served "^rlock: $K: polling for the lock, since the server cannot notify rlock: .*unknown command 'MULTI'"
  is "$(wc -l <"$T/a.err")" 1
}

# polls_once OPTIONS...: a waiter is dropped from the queue by a release, and has one poll left.
polls_once() {
  lacks SUBSCRIBE
  hold
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -v --retry-delay 10m --retry-max 10m "$@" \
    --report "$T/report" -c 'exit 3' 2>"$T/a.err"
  wait_line "$T/a.err" waiting:
  let_go
  no_key "$Q"
  clock_ahead 600
  ended "$PID"
  is "$status" 3
}

@test "a polling waiter takes a free lock with its last retry" {
  polls_once -r 1
  is "$(fact "$T/report" retries)" 1
}

@test "a polling waiter takes a free lock with its last try before -w expires" {
  polls_once -w 1m
}

@test "no PUBSUB: served at once, in order, and a dead waiter is passed over" {
  record_timers
  lacks PUBSUB
  hold_as h -t 60
  bg rl -- true
  PID_dead=$PID
  wait_waiters 1
  bg rl -t 60 -- sh -c "echo a >>$T/order" 2>"$T/a.err"
  PID_a=$PID
  wait_waiters 2
  bg rl -t 60 -- sh -c "echo b >>$T/order" 2>"$T/b.err"
  PID_b=$PID
  wait_waiters 3
  kill -KILL "$PID_dead"
  finish h
  for pid in "$PID_h" "$PID_a" "$PID_b"; do
    takes 0 4000 ended "$pid" # not by a look
    is "$status" 0
  done
  is_empty "$T"/{h,a,b}.err
  is "$(tr '\n' ' ' <"$T/order")" 'a b '
  no_trace
}

@test "no PUBLISH: released, and it says why the next one was not notified" {
  lacks PUBLISH
  hold_as h
  bg rl -- true
  PID_a=$PID
  wait_waiters 1
  finish h
  ended "$PID_h"
  is "$status" 0
  said "$T/h.err" "^rlock: $K: released, but the next waiter was not notified: .*[Uu]nknown"
  ended "$PID_a"
  is "$status" 0
  no_trace
}

@test "no PUBLISH, and no place for the history: it says that the run is not recorded, and why" {
  lacks PUBLISH
  r set "rlock:runs:{$L}" theirs >/dev/null
  hold_as h --history 3
  bg rl -- true
  PID_a=$PID
  wait_waiters 1
  finish h
  ended "$PID_h"
  is "$status" 0
  said "$T/h.err" "^rlock: $K: could not record how the run ended: .*WRONGTYPE"
  ended "$PID_a"
  is "$status" 0
}

@test "the doctor names what the server lacks" {
  lacks SUBSCRIBE
  try to_files "$RLOCK" --doctor
  is "$status" 0
  tr -s ' \n' '  ' <"$T/out" | grep -q 'warn commands waiters may have to poll, because the server does not have these commands: subscribe'
  redis_stop
  lacks MULTI
  try to_files "$RLOCK" --doctor
  is "$status" 0
  tr -s ' \n' '  ' <"$T/out" | grep -q 'warn commands waiters may have to poll, because the server does not have these commands: multi'
  redis_stop
  lacks ZRANGE
  try to_files "$RLOCK" --doctor
  is "$status" 1
  tr -s ' \n' '  ' <"$T/out" | grep -q 'fail commands the server does not have these commands: zrange'
}

@test "without PUBSUB, PUBLISH and SUBSCRIBE, the lock is released and a polling waiter gets it" {
  redis_start --rename-command PUBSUB '' --rename-command PUBLISH '' --rename-command SUBSCRIBE ''
  served
}

@test "the doctor does not blame SELECT or CLIENT SETNAME for polling" {
  redis_start --rename-command SELECT '' --rename-command CLIENT ''
  rl -- true
  try to_files "$RLOCK" --doctor
  is "$status" 0
  tr -s ' \n' '  ' <"$T/out" | grep -q 'warn commands the server does not have these optional commands: client|setname select'
}

@test "a server without EVALSHA passes --doctor, and no finding mentions the command" {
  lacks EVALSHA
  doctor
  is "$status" 0
  finds ok lock
  not finds '[a-z]*' '[a-z]*' evalsha
}

@test "no TIME in scripts: the message names it" {
  lacks TIME
  try to_files rl -s -- touch "$T/ran"
  refused 78 'a script cannot call TIME: .*rlock needs TIME in scripts'
}

@test "a server with too many clients is not unreachable" {
  local action
  redis_start --maxclients 1
  wait_until 10 rl -n -- true
  hold
  for action in run skip local; do
    try to_files rl -n --on-unreachable "$action" -- touch "$T/ran"
    refused 69 'max number of clients reached'
  done
}

@test "no TIME in scripts: a free exclusive lock is still taken and released" {
  lacks TIME
  try rl -- true
  is "$status $output" '0 '
  no_key
}
