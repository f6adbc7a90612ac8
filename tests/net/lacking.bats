#!/usr/bin/env bats
# Servers that lack a command, as some services and proxies do.

load ../lib/net

setup() { net_setup; }
teardown() {
  net_teardown
  redis_stop
}

# lacks COMMAND: a server without it.
lacks() { redis_start --rename-command "$1" ''; }

# served [MESSAGE]: who waits for a lock gets it, one after the other.  The first one prints MESSAGE.
served() {
  hold h
  begin a rl -- sh -c "echo a >>$T/ran"
  begin b rl -- sh -c "echo b >>$T/ran"
  wait_until 5 _have_asked
  [[ ! ${1:-} ]] || wait_line "$T/a.err" "$1"
  finish h
  status "$PID_h"
  is 0 "$GOT"
  status "$PID_a"
  is 0 "$GOT"
  status "$PID_b"
  is 0 "$GOT"
  is 2 "$(wc -l <"$T/ran")"
  no_trace
}
_have_asked() { (($(r info commandstats | sed -n 's/^cmdstat_eval:calls=\([0-9]*\).*/\1/p') >= 5)); }

@test "no SUBSCRIBE: waits by polling, and says why" {
  lacks SUBSCRIBE
  served "^rlock: $K: asking for the lock again and again, since the server cannot notify rlock: .*unknown command 'SUBSCRIBE'"
  is 1 "$(wc -l <"$T/a.err")"
}

@test "neither SUBSCRIBE nor UNSUBSCRIBE: the same" {
  redis_start --rename-command SUBSCRIBE '' --rename-command UNSUBSCRIBE ''
  served "^rlock: $K: asking for the lock again and again, .*unknown command 'SUBSCRIBE'"
}

@test "neither SUBSCRIBE nor UNSUBSCRIBE nor MULTI: the same" {
  redis_start --rename-command SUBSCRIBE '' --rename-command UNSUBSCRIBE '' --rename-command MULTI ''
  served "^rlock: $K: asking for the lock again and again, .*unknown command 'MULTI'"
}

@test "no MULTI: the same" {
  lacks MULTI
  served "^rlock: $K: asking for the lock again and again, since the server cannot notify rlock: .*unknown command 'MULTI'"
  is 1 "$(wc -l <"$T/a.err")"
}

@test "no PUBSUB: served at once, in order, and a dead waiter is passed over" {
  lacks PUBSUB
  hold h -t 60
  begin dead rl -- true
  queued 1
  begin a rl -t 60 -- sh -c "echo a >>$T/order"
  queued 2
  begin b rl -t 60 -- sh -c "echo b >>$T/order"
  queued 3
  kill -KILL "$PID_dead"
  finish h
  for name in h a b; do
    local pid=PID_$name
    status "${!pid}" 5 # not by a look
    is 0 "$GOT"
    is '' "$(cat "$T/$name.err")"
  done
  is 'a b ' "$(tr '\n' ' ' <"$T/order")"
  no_trace
}

@test "no PUBLISH: released, and it says why the next one was not notified" {
  lacks PUBLISH
  hold h
  begin a rl -- true
  queued 1
  finish h
  status "$PID_h"
  is 0 "$GOT"
  said h.err "^rlock: $K: released, but the next waiter was not notified: .*[Uu]nknown"
  status "$PID_a"
  is 0 "$GOT"
  no_trace
}

@test "no PUBLISH, and no place for the history: it says that the run is not recorded, and why" {
  lacks PUBLISH
  r set "rlock:runs:{$L}" theirs >/dev/null
  hold h --history 3
  begin a rl -- true
  queued 1
  finish h
  status "$PID_h"
  is 0 "$GOT"
  said h.err "^rlock: $K: could not record how the run ended: .*WRONGTYPE"
  status "$PID_a"
  is 0 "$GOT"
}

@test "the doctor names what the server lacks" {
  lacks SUBSCRIBE
  timed "$RLOCK" --doctor
  is 0 "$GOT"
  tr -s ' \n' '  ' <"$T/out" | grep -q 'warn commands waiters may have to poll, because the server does not have these commands: subscribe'
  redis_stop
  lacks MULTI
  timed "$RLOCK" --doctor
  is 0 "$GOT"
  tr -s ' \n' '  ' <"$T/out" | grep -q 'warn commands waiters may have to poll, because the server does not have these commands: multi'
  redis_stop
  lacks ZRANGE
  timed "$RLOCK" --doctor
  is 1 "$GOT"
  tr -s ' \n' '  ' <"$T/out" | grep -q 'fail commands the server does not have these commands: zrange'
}

@test "neither PUBSUB nor PUBLISH nor SUBSCRIBE: the lock is released, and who polls gets it" {
  redis_start --rename-command PUBSUB '' --rename-command PUBLISH '' --rename-command SUBSCRIBE ''
  served
}

@test "the doctor does not blame SELECT or CLIENT SETNAME for polling" {
  redis_start --rename-command SELECT '' --rename-command CLIENT ''
  rl -- true
  timed "$RLOCK" --doctor
  is 0 "$GOT"
  tr -s ' \n' '  ' <"$T/out" | grep -q 'warn commands the server does not have these optional commands: client|setname select'
}
