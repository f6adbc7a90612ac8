#!/usr/bin/env bats
# Connections that break, and answers that never come.

load ../lib/net

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

kill_clients() {
  local type
  for type in normal pubsub; do
    r client kill type "$type" skipme yes >/dev/null
  done
}

@test "a holder keeps the lock and its token if the server kills its connection twenty times" {
  local token
  hold_as a -t 2
  token=$(r get "$L")
  for _ in $(seq 20); do
    kill_clients
    pass_ms 120
    is "$(r get "$L")" "$token"
  done
  finish a 7
  ended "$PID_a"
  is "$status" 7
  is_empty "$T/a.err"
  no_trace
}

@test "waiters keep their order, and are queued only once, if the server keeps killing all connections" {
  local name n=0 pid waiters=()
  hold_as h -t 5
  for name in a b c; do
    bg rl -t 5 -- sh -c "echo $name >>$T/order"
    waiters+=("$PID")
    wait_waiters $((n += 1))
  done
  for _ in $(seq 10); do
    kill_clients
    # Back, each with the place it had.
    listening 3
    wait_waiters 3
  done
  finish h 2
  ended "$PID_h"
  is "$status" 2
  for pid in "${waiters[@]}"; do
    ended "$pid"
    is "$status" 0
  done
  is "$(tr '\n' ' ' <"$T/order")" 'a b c '
  no_trace
}

@test "a holder leaks neither memory nor descriptors if its connection is reset every 150 ms" {
  local worker fds rss
  # AddressSanitizer's copies of stack frames would count as growth.
  export ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_stack_use_after_return=0
  proxy_start
  hold_as a -u "$PROXY_URL" -t 2
  worker=$(worker_of "$PID_a") # it has the connection
  fds=$(fds "$worker" | wc -l)
  rss=$(awk '/^VmRSS/ { print $2 }' "/proc/$worker/status")
  for _ in $(seq 25); do
    proxy reset
    pass_ms 150
  done
  between 1 "$(fds "$worker" | wc -l)" $((fds + 1))
  between 1 "$(awk '/^VmRSS/ { print $2 }' "/proc/$worker/status")" $((rss + 500))
  finish a
  ended "$PID_a"
  is "$status" 0
  no_trace
}

@test "if the connection breaks just before the release, rlock releases at once and exits with the command's status" {
  local how n=0
  record_timers
  proxy_start
  for how in reset cut reset cut; do
    hold_as "a$((n += 1))" -u "$PROXY_URL" -t 60
    proxy "$how"
    finish "a$n" 5
    takes 0 1500 ended "$PID"
    is "$status" 5
    is_empty "$T/a$n.err"
    no_trace
  done
}

@test "if the connection is reset as the command ends, rlock releases the lock and exits with the command's status" {
  local n
  proxy_start --tcp
  for n in $(seq 20); do
    bg rl -u "$PROXY_URL" -t 60 -- sh -c "echo x >$T/x$n; exit 5" 2>"$T/a$n.err"
    wait_file "$T/x$n"
    proxy reset
    ended "$PID"
    is "$status" 5
    is_empty "$T/a$n.err"
    no_trace
  done
}

# take_lost MODE [--tcp]: the reply to the lock request is lost, first with -w and then with -n.
take_lost() {
  record_timers
  proxy_start "${2:-}"
  proxy "$1"
  try rl -u "$PROXY_URL" -w 20 --connect-timeout 1 -t 60 -- sh -c "echo ran >>$T/ran; exit 3"
  is "$status" 3
  took 0 2500
  is "$(wc -l <"$T/ran")" 1
  no_trace
  proxy "$1"
  try rl -u "$PROXY_URL" -n -t 60 -- touch "$T/ran2"
  if [[ $1 == swallow ]]; then
    is "$status" 69
    [ ! -e "$T/ran2" ]
  else # closed before any reply, as by a proxy that lacks CLIENT: it asks once more
    is "$status" 0
    [ -e "$T/ran2" ]
  fi
  # Done before it ended, or on its way then.
  wait_until 10 no_trace
}

# A run whose first request times out suspects a restart, and holds back until the server has been
# up for 8 seconds.
@test "no orphan lock is left if the reply to the lock request never arrives" {
  wait_past_recovery_time
  take_lost swallow
}

@test "no orphan lock is left if the connection closes before the reply to the lock request" { take_lost lose; }
@test "no orphan lock is left if the connection is reset before the reply to the lock request" { take_lost lose-reset --tcp; }

@test "a step whose first reply never arrives tries again, and leaves its token's lock held" {
  local token
  token=$(rl --acquire -t 1h)
  load_scripts
  proxy_start
  proxy swallow
  try rl -u "$PROXY_URL" --token "$token" -w 20 --connect-timeout 1 -c 'exit 3'
  is "$status $output" '3 '
  is "$(proxy_count)" 2
  is "$(r get "$L")" "$token"
}

_more_evals() { (($(evals) > $1)); }

@test "a lock request that arrives after rlock has given up leaves only a short-lived lock" {
  local before option
  proxy_start
  for option in -n '-w 0.5'; do
    proxy freeze
    before=$(evals)
    # shellcheck disable=SC2086
    try rl -u "$PROXY_URL" -t 1h --connect-timeout 0.3 $option -- touch "$T/ran"
    is "$status" 69
    is "$(evals)" "$before"
    proxy cut-late
    wait_until 10 _more_evals "$before"
    wait_no_key "$L"
    proxy pass
  done
  [ ! -e "$T/ran" ]
  no_trace
}

@test "no orphan lock is left if the reply to the lock request is lost and SIGTERM arrives" {
  local mode
  record_timers
  proxy_start
  for mode in swallow lose lose-reset; do
    proxy "$mode"
    # When the connection is lost, too, the next try may be faster than TERM.
    bg rl -u "$PROXY_URL" -w 20 -t 60 --connect-timeout 5 -- sleep 30
    proxy wait-lost
    kill -TERM "$PID"
    takes 0 700 ended "$PID"
    is "$status" 143
    wait_until 10 no_trace
  done
}

renew_lost() {
  local token
  proxy_start "${2:-}"
  hold_as a -u "$PROXY_URL" -t 1500ms
  token=$(r get "$L")
  for _ in 1 2; do
    proxy "$1"
    proxy wait-lost
    pass_ms 1000
    is "$(r get "$L")" "$token"
  done
  finish a 3
  ended "$PID_a"
  is "$status" 3
  is_empty "$T/a.err"
  no_trace
}

@test "a holder keeps the lock if the reply to a renewal never arrives" { renew_lost swallow; }
@test "a holder keeps the lock if the connection closes before the reply to a renewal" { renew_lost lose; }
@test "a holder keeps the lock if the connection is reset before the reply to a renewal" { renew_lost lose-reset --tcp; }

release_lost() {
  record_timers
  proxy_start "${2:-}"
  hold_as a -u "$PROXY_URL" -t 3
  proxy "$1"
  finish a 3
  takes 0 2000 ended "$PID_a"
  is "$status" 3
  is_empty "$T/a.err"
  no_trace
}

@test "rlock exits with the command's status if the reply to the release never arrives" { release_lost swallow; }
@test "rlock exits with the command's status if the connection closes before the reply to the release" { release_lost lose; }
@test "rlock exits with the command's status if the connection is reset before the reply to the release" { release_lost lose-reset --tcp; }

@test "if the reply to the release is lost, rlock exits with the command's status, and the next holder keeps the lock" {
  proxy_start
  hold_as a -u "$PROXY_URL" -t 3
  bg rl -t 30 -- sh -c "echo b >$T/b.ran; exec sleep 20"
  PID_b=$PID
  wait_waiters 1
  proxy lose
  finish a 3
  ended "$PID_a"
  is "$status" 3
  wait_file "$T/b.ran"
  is "$(r exists "$L")" 1
  kill -TERM "$PID_b"
  ended "$PID_b"
  no_trace
}

# The late command ignores SIGTERM: rlock can notice the loss before the command has printed.
# It runs until rlock has reported the loss.  If it ended before rlock sees that its connection
# is closed, the first release would get no answer, and might have been what removed the lock.
# shellcheck disable=SC2016,SC2094
@test "a run whose grant arrives after --break has a lower fencing token than the next holder, and exits with 76" {
  load_scripts
  proxy_start
  proxy mute
  timeless bg env --ignore-signal=TERM "$RLOCK" -k "$K" -u "$PROXY_URL" -t 120 --connect-timeout 30 \
    --command-timeout 30 --max-run 60 --fence -- sh -c 'echo $RLOCK_FENCE
      until grep -q "lock lost" "$1"; do sleep 0.01; done' sh "$T/late.err" >"$T/late.out" 2>"$T/late.err"
  PID_late=$PID
  wait_until "$WAIT_BOUND" pttl_above 0
  "$RLOCK" -q --break "$K"
  try to_files rl -n --fence -c 'echo $RLOCK_FENCE'
  is "$status" 0
  proxy pass
  ended "$PID_late"
  is "$status" 76
  between 1 "$(<"$T/late.out")" $(($(<"$T/out") - 1))
}

# term_at_release [WAITER]: the holder receives SIGTERM while the proxy delays the reply to its
# release.  With an argument, a waiter is in the queue, so the release needs a second request.
term_at_release() {
  proxy_start
  hold_as a -u "$PROXY_URL" -t 20
  if [[ ${1:-} ]]; then
    bg rl -t 20 -- touch "$T/b.ran"
    PID_b=$PID
    wait_waiters 1
  fi
  proxy mute
  finish a 3
  wait_until 10 test ! -e "/proc/$(cat "$T/a.pid")" # a zombie would get the signal
  pass_ms 100
  kill -TERM "$PID_a"
  pass_ms 50
  proxy pass
  ended "$PID_a"
  is "$status" 3
}

@test "the lock is released even if the holder receives SIGTERM before the reply to its release" {
  term_at_release
  wait_no_key "$L"
}

@test "a waiter gets the lock if the holder receives SIGTERM before the reply to its release" {
  record_timers
  term_at_release somebody
  takes 0 3000 ended "$PID_b"
  [ -e "$T/b.ran" ]
  is "$status" 0
  no_trace
}

@test "a waiter whose replies are lost still gets the lock, and leaves no key behind" {
  local mode
  proxy_start
  for mode in swallow lose lose-reset; do
    rm -f "$T"/h.*
    hold_as h
    bg rl -u "$PROXY_URL" -t 20 --command-timeout 0.3 -- touch "$T/$mode"
    PID_a=$PID
    wait_waiters 1
    proxy "$mode"
    # It asks again after five seconds.
    proxy wait-lost
    listening 1
    wait_waiters 1
    finish h
    ended "$PID_h"
    is "$status" 0
    ended "$PID_a" 15
    is "$status" 0
    [ -e "$T/$mode" ]
    no_trace
  done
}

@test "a waiter does not take the free lock at once if the server has restarted while a reply was missing" {
  proxy_start
  "$RLOCK" --acquire -k "$K" -t 5m >/dev/null
  bg rl -v -u "$PROXY_URL" -t 20 --command-timeout 1 -- touch "$T/ran" 2>"$T/a.err"
  wait_waiters 1
  proxy swallow
  r publish "$(r pubsub channels 'rlock:*')" look
  proxy wait-lost
  redis_restart
  wait_line "$T/a.err" 'free after an outage'
  [ ! -e "$T/ran" ]
}

@test "a waiter that misses the notification of its grant asks again, and gets the lock" {
  proxy_start
  hold_as h
  bg rl -u "$PROXY_URL" -t 20 --command-timeout 0.3 -- touch "$T/ran"
  PID_a=$PID
  wait_waiters 1
  proxy swallow
  finish h
  ended "$PID_h"
  # The answer to its look is lost, too, so it also holds back.
  ended "$PID_a" $((5 + 8))
  is "$status" 0
  [ -e "$T/ran" ]
  no_trace
}

@test "a lock is taken, renewed, handed over and released despite constant SCRIPT FLUSH" {
  hold_as a -t 2
  bg rl -t 2 -- touch "$T/ran"
  PID_b=$PID
  wait_waiters 1
  for _ in $(seq 60); do
    r script flush >/dev/null
    pass_ms 40
  done
  finish a 5
  r script flush >/dev/null
  ended "$PID_a"
  is "$status" 5
  ended "$PID_b"
  is "$status" 0
  [ -e "$T/ran" ]
  no_trace
}

@test "a holder keeps the lock through two outages of 1 s, and its lease never exceeds the TTL" {
  local n
  proxy_start
  hold_as a -u "$PROXY_URL" -t 4
  for _ in 1 2; do
    proxy refuse
    pass_ms 1000
    proxy pass
    wait_until 10 pttl_above 3700
    between 1 "$(r pttl "$L")" 4000
  done
  finish a
  ended "$PID_a"
  is "$status" 0
  no_trace
}

@test "a holder that cannot reach the server stops its command before the next holder starts, and leaves the new lock alone" {
  proxy_start
  bg rl -u "$PROXY_URL" -t 1500ms -- "$RLOCK_PROGS/stamp" "$T/log" beat 2
  PID_a=$PID
  wait_file "$T/log"
  proxy refuse
  bg rl -t 30 -- "$RLOCK_PROGS/stamp" "$T/log2" beat 2
  PID_b=$PID
  wait_file "$T/log2"
  token=$(r get "$L")
  proxy pass
  ended "$PID_a"
  is "$status" 76
  is "$(r get "$L")" "$token"
  # no overlap
  between 1 "$(awk 'NR == FNR { end = $2; next } { printf "%d", $2 - end; exit }' \
    "$T/log" "$T/log2")" 2000000
  kill -TERM "$PID_b"
  ended "$PID_b"
  no_trace
}

@test "holders and waiters continue without a message if the server closes idle connections" {
  local token
  r config set timeout 1 >/dev/null
  hold_as a -t 9
  token=$(r get "$L")
  bg rl -w 60 -- true 2>"$T/b.err"
  PID_b=$PID
  wait_waiters 1
  # Nothing is said for three seconds between two renewals.
  for _ in 1 2; do
    wait_until 10 _reconnected "$(_holder_id)"
  done
  is "$(r get "$L")" "$token"
  finish a 4
  ended "$PID_a"
  is "$status" 4
  ended "$PID_b"
  is "$status" 0
  is_empty "$T/a.err" "$T/b.err"
  r config set timeout 0 >/dev/null
}

_reconnected() { # ID: the holder has a connection, but not this one
  local id
  id=$(_holder_id)
  [[ $id && $id != "$1" ]]
}
_holder_id() { r client list | sed -n "s/^id=\([0-9]*\) .* name=rlock:[^ ]*:$PID_a .*/\1/p" | head -1; }

@test "--stop reaches a holder whose first connection closed during the login" {
  proxy_start
  proxy lose
  postponable hold -u "$PROXY_URL" -t 1h
  _has_name() { r client list | grep -q " name=rlock:[^ ]*:$HOLDER "; }
  wait_until 10 _has_name
  postpone_timers "$HOLDER"
  "$RLOCK" --stop -w 20 "$K"
  ended "$HOLDER"
  is "$status" 143
}
