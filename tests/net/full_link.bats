#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# Requests that are late or incomplete, as on a full link: they must neither pile up, nor leave a lock.

load ../lib/net

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  redis_thaw
  rlock_teardown
}

# A job whose wait is shorter than --command-timeout sends its whole script.
WHOLE=(--every 1d --connect-timeout 0.3 --command-timeout 1h)

full_link_start() {
  bg python3 -I -S "$RLOCK_TESTS/progs/full_link.py" >"$T/link"
  LINK=$PID
  wait_file "$T/link"
  URL=redis://127.0.0.1:$(head -1 "$T/link")
}

accepted() { grep -c accepted "$T/link"; }

@test "a request that has not left the host at its timeout never arrives" {
  full_link_start
  bg "$RLOCK" -k "$K" -u "$URL" -w 30m "${WHOLE[@]}" true
  wait_until "$WAIT_BOUND" eval '(($(accepted) >= 2))'
  kill -KILL "$(worker_of "$PID")"
  kill -USR1 "$LINK"

  wait_line "$T/link" '^(reset|closed)'
  read -r how count < <(grep -E '^(reset|closed)' "$T/link")
  is "$how" reset
  between 0 "$count" 20000
}

@test "after two such requests, a run pauses for seconds" {
  full_link_start
  bg "$RLOCK" -k "$K" -u "$URL" -w 30m -t 2m "${WHOLE[@]}" true
  wait_until "$WAIT_BOUND" eval '(($(accepted) >= 2))'
  local from
  from=$(now_ms)
  pass_ms 2500
  # The pause lasts at least 7.5 s, and a busy machine may have let that pass.
  between 2 "$(accepted)" $((2 + ($(now_ms) - from) / 5000))
  alive "$PID"
}

@test "a frozen server on a Unix socket causes no long pause" {
  redis_freeze
  bg "$RLOCK" -v -k "$K" -w 30m "${WHOLE[@]}" --report "$T/report" true
  pass_ms 3000
  redis_thaw
  ended "$PID"
  is "$status" 0
  between 3 "$(fact "$T/report" retries)" 1000
}

# Redis drops a connection when it cannot write an answer, so it never reads the long release.
@test "a run that gives up on a frozen server leaves nothing, although its request is short" {
  local options url n=0
  for options in '--every 1d --history 9' '--every 1d --force --history 9' '--history 9' \
    '--history 9 -j 2' '--history 9 -s' '-j 2'; do
    # shellcheck disable=SC2086
    "$RLOCK" -k "$K-warm$((n += 1))" $options true
    for url in "$RLOCK_URL" "redis://127.0.0.1:$REDIS_PORT"; do
      K+=x L=lock:$K
      r config resetstat
      redis_freeze
      # shellcheck disable=SC2086
      bg "$RLOCK" -k "$K" -u "$url" -t 1h --connect-timeout 1h $options touch "$T/ran"
      wait_until "$WAIT_BOUND" has_sent "$PID"
      kill "$PID"
      ended "$PID"
      redis_thaw
      wait_until "$WAIT_BOUND" eval '! r client list | grep -q " name=rlock"'

      is "$options: $(r info commandstats | grep -c 'cmdstat_evalsha:calls=1,')" "$options: 1"
      no_key "$L"
      unsaid 'vanished|running' <(rl --runs 2>&1)
      # shellcheck disable=SC2086
      is "$(rl -n $options echo next)" next
    done
  done
  [ ! -e "$T/ran" ]
}

# has_sent PID: the worker sleeps, and has a socket to the server beside the one to its front.
has_sent() {
  local worker
  worker=$(worker_of "$1") || return 1
  (($(find "/proc/$worker/fd" -lname 'socket:*' | wc -l) >= 2)) && grep -q '^State:.S' "/proc/$worker/status"
}
