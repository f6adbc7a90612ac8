#!/usr/bin/env bats
# Waiting is cheap: how often waiters ask, and what tells them in between.

load ../lib/net

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# waiters N: so many runs wait, and add their number to $T/ran when their turn comes.  Sets FRONTS.
waiters() {
  local i
  FRONTS=()
  for ((i = 1; i <= $1; i++)); do
    bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -- sh -c "echo $i >>$T/ran"
    FRONTS+=("$PID")
    wait_waiters "$i"
  done
  listening "$1"
}

@test "every waiter asks every five seconds, with a short script" {
  "$RLOCK" --acquire -k "$K" -t 1h >/dev/null
  waiters 20
  local from took
  from=$(now_ms)
  r config resetstat
  _all_have_asked() { (($(evals) >= 20)); }
  wait_until 15 _all_have_asked
  pass_ms 2000
  took=$(($(now_ms) - from))
  between 20 "$(evals)" $((20 * (took / 5000 + 1)))
  between 1 "$(bytes)" $((3500 * $(evals)))
}

@test "frozen waiters cost the time of their grants, not that of a pause" {
  local i
  hold -t 1h
  clock_ahead 600
  waiters 4
  postpone_timers "${FRONTS[@]}"
  for i in 0 1 2; do freeze_run "${FRONTS[i]}"; done
  let_go
  wait_file "$T/ran" 20
  is "$(<"$T/ran")" 4
}

@test "--renew with a shorter lease tells the waiters" {
  local token
  token=$("$RLOCK" --acquire -k "$K" -t 1h)
  clock_ahead 600
  waiters 2
  postpone_timers "${FRONTS[@]}"
  kill -KILL "$(worker_of "${FRONTS[0]}")"
  "$RLOCK" --renew -k "$K" -t 1 --token "$token"
  wait_file "$T/ran" 15
}

@test "a host that vanishes is noticed within seconds, whatever -t is" {
  "${UNSHARE[@]}" -n true 2>/dev/null || skip 'no network namespaces here'
  # shellcheck disable=SC2016
  bg "${UNSHARE[@]}" -n bash -c '
    loopback() { python3 -I -S -c "import fcntl, socket, struct, sys
fcntl.ioctl(socket.socket(), 0x8914, struct.pack(\"16sH14x\", b\"lo\", int(sys.argv[1])))" "$1"; }
    loopback 1
    setpriv --pdeathsig KILL "$SERVER" --port 6379 --bind 127.0.0.1 --save "" --dir "$T" >/dev/null &
    until "$REDIS_CLI" ping >/dev/null 2>&1; do sleep 0.02; done
    "$RLOCK" -v -u redis://127.0.0.1 -k "$K" -t 1h -- sh -c "$SH_HOLD" "$T/pid" 2>"$T/a.err" &
    until [ -s "$T/pid" ]; do sleep 0.02; done
    echo $! >"$T/front"
    loopback 0
    wait'
  STARTED+=("$(wait_pidfile "$T/front")")
  wait_line "$T/a.err" 'renewal failed' 20
}
