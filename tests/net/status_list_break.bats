#!/usr/bin/env bats
# --status, --list and --break over connections that break, or are slow.

load ../lib/net

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

@test "break: when the answer is lost, the next holder is not broken as well" {
  local mode
  proxy_start
  for mode in swallow lose lose-reset; do
    hold_as a -t 60
    bg rl -t 60 -w 20 -- sh -c "echo \$\$ >$T/b.pid; exec sleep 30"
    PID_b=$PID
    wait_waiters 1
    proxy "$mode"
    try to_files "$RLOCK" --break "$K" -u "$PROXY_URL" --command-timeout 0.4
    is "$status" 69
    said "$T/err" 'cannot tell whether the lock was broken'
    # The first one was broken, and the next one has it.
    wait_pidfile "$T/b.pid" >/dev/null
    r get "$L" | grep -q ":$PID_b:"
    alive "$PID_b"
    kill -TERM "$PID_a" "$PID_b"
    ended "$PID_b"
    is "$status" 143
    ended "$PID_a"
    rm -f "$T"/*.pid "$T"/*.go
  done
}

@test "status: an answer that is lost is asked for again" {
  local mode
  proxy_start
  hold_as a -t 60
  for mode in lose lose-reset; do
    proxy "$mode"
    try to_files "$RLOCK" --status "$K" -u "$PROXY_URL"
    is "$status" 0
    said "$T/out" "pid $PID_a)"
  done
  finish a
  ended "$PID_a"
}

@test "list: the connection breaks in the middle: each lock once, in order" {
  r eval 'for i = 1, 3000 do redis.call("SET", "lock:n:" .. i,
    string.format("rlock:1:%032x:h:u:%d:0:", i, i), "PX", 600000) end' 0 >/dev/null
  proxy_start
  proxy delay 5
  bg "$RLOCK" --list 'n:*' -u "$PROXY_URL" >"$T/a.out"
  PID_a=$PID
  for _ in 1 2 3 4 5; do
    wait_until 10 connected
    pass_ms 30
    proxy reset
  done
  ended "$PID_a"
  is "$status" 0
  between 6 "$(proxy_count)" 6
  tail -n +2 "$T/a.out" | cut -d ' ' -f 1 >"$T/names"
  is "$(wc -l <"$T/names")" 3000
  LC_ALL=C sort -c -u "$T/names"
}

connected() { _proxy open && [[ $REPLY == 1 ]]; }

@test "--list reads many locks in one round trip to a distant server" {
  r eval 'for i = 1, 1000 do redis.call("SET", "lock:f:" .. i, "x", "PX", 600000) end' 0 >/dev/null
  proxy_start
  proxy delay 50
  try to_files "$RLOCK" --list 'f:*' -u "$PROXY_URL"
  is "$status" 0
  is "$(wc -l <"$T/out")" 1001
  between 0 "$TOOK" 20000 # one after the other: above 50 s
}
