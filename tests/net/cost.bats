#!/usr/bin/env bats
# What a run costs the server and the network, as MONITOR and strace see it.

load ../lib/net

setup_file() {
  redis_start --tcp
  load_scripts
  r acl setuser jobs on '>pw' '~*' '&*' +@all >/dev/null
}
teardown_file() { redis_stop; }
setup() {
  rlock_setup
  AT=127.0.0.1:$REDIS_PORT
}
teardown() {
  REDISCLI_AUTH=s3cret r config set requirepass '' >/dev/null 2>&1
  rlock_teardown
}

# What clients send from now on, without what scripts do, to $T/monitor.out.
monitor_start() {
  bg "$REDIS_CLI" -s "$REDIS_SOCK" monitor >"$T/monitor.out"
  wait_line "$T/monitor.out" OK
}

# commands: the names of the commands since then, a line for each.
commands() {
  r echo end.of.it >/dev/null
  wait_line "$T/monitor.out" end.of.it
  grep -E '^[0-9]+\.[0-9]+ \[' "$T/monitor.out" | grep -v '^[0-9.]* \[[0-9]* lua\]' |
    grep -v '"echo"\|"COMMAND"' | sed -E 's/^[0-9.]+ \[[^]]*\] "([A-Za-z]+)".*/\1/'
}

# sends OPTIONS...: how often a run has written to its socket.
sends() {
  traced "$T/strace" network "$RLOCK" -k "$K" "$@" -- true || return 1
  # Not to the end of the line: strace splits a call that others overtake.
  # What begins with *N is for the server, the rest for the other process of rlock.
  grep -cE 'send(to|msg)\([0-9]+, "\*[0-9]+\\r' "$T/strace"
}

@test "an uncontended run is two scripts, a name for the connection, and nothing else" {
  monitor_start
  try rl -- true
  is "$status" 0
  is "$(commands | sed 's/^CLIENT$/client/' | tr '\n' ' ')" 'client EVAL EVAL '
  no_trace
}

@test "a user, password and database add only AUTH and SELECT to an uncontended run" {
  monitor_start
  try rl -u "redis://jobs:pw@$AT/3" -- true
  is "$status" 0
  # MONITOR leaves AUTH out.
  is "$(commands | grep -vi '^auth$' | tr '\n' ' ')" 'SELECT CLIENT EVAL EVAL '
  no_trace 3
  no_trace 0
}

@test "an uncontended run is two writes, so two round trips beside connecting" {
  local url
  for url in "unix://$REDIS_SOCK" "redis://$AT" "redis://jobs:pw@$AT" "redis://jobs:pw@$AT/3" \
    "unix://$REDIS_SOCK?db=3" "redis://$AT/5" "redis://localhost:$REDIS_PORT"; do
    is "$url $(sends -u "$url")" "$url 2"
    is "$url $(grep -cE 'connect(\(| resumed).*(= 0|EINPROGRESS)' "$T/strace")" "$url 1"
  done
  r config set requirepass s3cret >/dev/null
  is "$(REDISCLI_AUTH=s3cret sends -u "redis://$AT/2")" 2
  REDISCLI_AUTH=s3cret r config set requirepass '' >/dev/null
  no_trace
}

@test "the scripts of an uncontended run are short" {
  local lengths
  monitor_start
  try rl -- true
  commands >/dev/null
  mapfile -t lengths < <(sed -En 's/.*"EVAL" "(.*)" "4" "lock:.*/\1/p' "$T/monitor.out" |
    sed 's/\\n/n/g' | awk '{ print length }')
  is "${#lengths[@]}" 2
  between 50 "${lengths[0]}" 450
  between 50 "${lengths[1]}" 1200 # with keys and token, one packet
}

# two_round_trips HOLDER WAITER: the options of both.  The holder's first request and the
# message to the waiter are one round trip: the holder gets no answer here, so it sends
# no second request.  The other round trip is the only script that follows the message.
two_round_trips() {
  proxy_start
  hold_as h -u "$PROXY_URL" -t 600 --command-timeout 100 "$1"
  bg rl "$2" -- "$REDIS_CLI" -s "$REDIS_SOCK" get started
  PID_w=$PID
  wait_waiters 1
  monitor_start
  proxy mute
  finish h
  ended "$PID_w"
  is "$status" 0
  commands >/dev/null
  is "$(sed -n '/"PUBLISH" "[^"]*" "grant/,/"get" "started"/p' "$T/monitor.out" | grep -c '"EVAL')" 1
  proxy pass
  ended "$PID_h"
  is "$status" 0
  no_trace
}

@test "a hand-over takes two round trips" { two_round_trips -x -x; }
@test "a hand-over to a reader takes two round trips" { two_round_trips -x -s; }
@test "a hand-over from a reader takes two round trips" { two_round_trips -s -x; }
@test "a hand-over of a slot takes two round trips" { two_round_trips -j1 -j1; }

@test "a renewal is one write and one script" {
  local from passed n
  hold_as a -t 2
  from=$(now_ms)
  monitor_start
  pass_ms 3000
  r del nothing >/dev/null
  n=$(commands | grep -ciE '^eval$')
  # Three in two seconds, and one if the time begins just before it.
  passed=$(($(now_ms) - from))
  between 3 "$n" $((passed * 3 / 1990 + 1))
  is "$(commands | grep -vi '^del$' | sort -u | tr '\n' ' ')" 'EVAL '
  finish a
  ended "$PID_a"
}

# hand_over N [OPTIONS...]: so many wait; the hand-overs are counted.
hand_over() {
  local n from passed pid waiters=()
  hold_as h -t 60 "${@:2}"
  for n in $(seq "$1"); do
    bg rl -t 60 "${@:2}" -- true
    waiters+=("$PID")
    # In order, a few at a time.
    ((n % 10)) || WAIT_BOUND=20 wait_waiters "$n"
  done
  WAIT_BOUND=20 wait_waiters "$1"
  monitor_start
  from=$(now_ms)
  finish h
  for pid in "${waiters[@]}"; do
    ended "$pid" 30
    is "$status" 0
  done
  passed=$(($(now_ms) - from))
  ended "$PID_h"
  no_trace
  # SCAN is ours, of no_trace.
  commands | grep -viE '^scan$' >"$T/commands"
  echo "# $1 hand-overs: $(wc -l <"$T/commands") commands: $(
    sort "$T/commands" | uniq -c | tr -s ' \n' ' ')" >&3
  # Each waiter may also look, by five commands, but less often than every four seconds.
  between "$1" "$(wc -l <"$T/commands")" $(($1 * 4 + $1 * passed * 5 / 4000))
}

@test "a hand-over takes at most 4 commands when 10 wait" { hand_over 10; }
@test "a hand-over takes at most 4 commands when 100 wait" { hand_over 100; }

@test "a hand-over of a slot takes at most 4 commands when 10 wait" { hand_over 10 -j 1; }
@test "a hand-over of a slot takes at most 4 commands when 100 wait" { hand_over 100 -j 1; }

# start_readers N: they renew so rarely that only a notification ends them in time.  Sets READERS.
start_readers() {
  local i
  READERS=()
  for ((i = 0; i < $1; i++)); do
    timeless bg "$RLOCK" -k "$K" -s -t 1h -- sh -c "$SH_HOLD" "$T/reader$i" 2>/dev/null
    READERS+=("$PID")
    wait_pidfile "$T/reader$i" >/dev/null
  done
}

# readers_ended STATUS
readers_ended() {
  local pid
  for pid in "${READERS[@]}"; do
    ended "$pid" 30
    is "$status" "$1"
  done
}

# round_trips: how often the traced process has received something after it had sent something.
# If the socket takes only a part of a batch, the rest does not count as a new request.
round_trips() {
  awk '/send(to|msg)\(/ && !is_partial { waits = 1 }
    /send(to|msg)\(/ { is_partial = $(NF - 5) + 0 != $NF }
    /recv(from|msg)\(.* = [1-9][0-9]*$/ { count += waits; waits = 0 }
    END { print count }' "$T/strace"
}

@test "--stop asks and notifies 40 holders in two batches each" {
  start_readers 40
  try traced "$T/strace" network "$RLOCK" -u "redis://$AT" -v -w 0 --stop "$K"
  is "$(grep -c 'was asked to stop, and has been notified' <<<"$output")" 40
  # The other three are CLIENT LIST, and the status before and after.
  is "$(round_trips)" 7
  readers_ended 143
}

@test "--break notifies 40 holders in two batches" {
  start_readers 40
  try traced "$T/strace" network "$RLOCK" -u "redis://$AT" --break "$K"
  is "$status $(round_trips)" '0 4'
  readers_ended 76
}

@test "if the connection breaks at one CLIENT KILL, --break still tries the rest of the batch" {
  start_readers 3
  bg python3 -I -S "$RLOCK_TESTS/progs/closes_at.py" "$T/sock" "$REDIS_SOCK" KILL >"$T/relay"
  wait_line "$T/relay" up
  try "$RLOCK" -u "unix://$T/sock" --break "$K"
  is "$status $(grep -c closed "$T/relay")" '0 3'
}
