#!/usr/bin/env bats
# Busy: when to give up, how, and what is said.
# What the shells within are to expand stands in single quotes.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# busy LOW HIGH OPTIONS...: it gives up within so many ms: 75, nothing said, the
# command not run, no place kept in the queue.
busy() { takes "$1" "$2" gives_up "${@:3}"; }

gives_up() {
  try "$RLOCK" -k "$K" "$@" -- touch "$T/ran"
  is "$* $status $output" "$* 75 "
  [ ! -e "$T/ran" ]
  no_key "$Q"
}

@test "-n and its spellings give up at once, silently" {
  hold
  local n
  for n in -n --nb --nonblock --nonblocking '-w 0' '-w 0s' '--wait 0' '--timeout 0ms' '-r 0' '--retries 0'; do
    # shellcheck disable=SC2086
    busy 0 500 $n
  done
  alive "$CMD"
}

@test "-w gives up at its end, not before, not later" {
  hold
  busy 700 1000 -w 0.7
  busy 700 1000 -w 700ms
  busy 1000 1400 --wait 1s
  busy 700 1000 --timeout 0.7 --retry-delay 1m --retry-max 1m
}

@test "-w gives up on time behind a foreign holder, even with a long --retry-delay" {
  r set "$L" foreign px 20000 >/dev/null
  busy 700 1000 -w 0.7
  busy 700 1000 -w 0.7 --retry-delay 1m --retry-max 1m
}

@test "a waiter with -w gets the lock soon after its release, not at the end of the wait" {
  record_timers
  hold
  "$RLOCK" -k "$K" -w 5 -- touch "$T/ran" 3>&- &
  local waiter=$!
  STARTED+=("$waiter")
  wait_waiters 1
  let_go
  takes 0 2000 ended "$waiter"
  is "$status" 0
  [ -e "$T/ran" ]
}

@test "-r limits the number of retries, and the shorter of -r and -w wins" {
  hold
  busy 50 900 -r 2 --retry-delay 100ms     # 100 + 200, jittered by half
  busy 700 1000 -w 0.7 -r 1000
  busy 0 500 -n -r 3 --retry-delay 1s
  busy 0 500 -w 0 -r 3 --retry-delay 1s
  busy 20 500 -w 20 -r 1 --retry-delay 50ms
  r set "$L" foreign px 20000 >/dev/null
  busy 100 900 -r 2 --retry-delay 100ms
}

@test "-r waits even if its pauses add up to more than a clock can count" {
  hold
  bg "$RLOCK" -k "$K" -r 2147483647 --retry-max 300d -- true
  wait_waiters 1
  let_go
  ended "$PID"
  is "$status" 0
}

@test "-E changes the status of busy" {
  hold
  local n
  for n in 0 7 255 75; do
    try "$RLOCK" -n -E "$n" -k "$K" -- touch "$T/ran"
    is "$status $output" "$n "
    try "$RLOCK" -w 700ms --conflict-exit-code "$n" -k "$K" -- touch "$T/ran"
    is "$status $output" "$n "
  done
  [ ! -e "$T/ran" ]
}

@test "an invalid status for -E is a usage error, before rlock contacts the server" {
  local n
  for n in 256 600 -1 7x '' 1.5 '7 7' 0x7 99999999999999999999; do
    try "$RLOCK" -u unix:///nonexistent -n -E "$n" -k "$K" -- true
    is "$n $status" "$n 64"
    is "${#lines[@]}" 1
  done
}

@test "-E does not touch 69, the command's status, 127" {
  try "$RLOCK" -u unix:///nonexistent -n -E 0 -k "$K" -- true
  is "$status" 69
  try "$RLOCK" -u unix:///nonexistent --connect-timeout 0.1 -E 0 -k "$K" -- true
  is "$status" 69
  try "$RLOCK" -E 0 -k "$K" -- sh -c 'exit 75'
  is "$status" 75
  try "$RLOCK" -E 0 -k "$K" -- /nonexistent
  is "$status" 127
}

@test "without a server, rlock gives up at once with -n, or else after -w or --connect-timeout" {
  takes 0 500 unreachable -n
  takes 500 900 unreachable --connect-timeout 0.5
  takes 400 800 unreachable -w 0.4
}

unreachable() {
  try "$RLOCK" -u unix:///nonexistent "$@" -k "$K" -- true
  is "$status ${#lines[@]}" '69 1'
}

@test "rlock names the holder of a busy lock with -v, and prints nothing without -v" {
  hold --note 'a note'
  try "$RLOCK" -n -v -k "$K" -- true
  is "$status" 75
  is "${#lines[@]}" 2
  [[ $output == "rlock: $K: "*"$HOLDER"* ]]
  [[ $output == *'a note'* ]]
  try "$RLOCK" -n -v -q -k "$K" -- true
  is "$status $output" '75 '
}

@test "on a terminal one line says who holds it" {
  command -v script >/dev/null || skip "no script(1)"
  hold
  script -qec "$RLOCK -n -k $K -- true" /dev/null </dev/null >"$T/out" || status=$?
  is "$status" 75
  is "$(lines "$T/out")" 1
  grep -q "^rlock: $K: .*$HOLDER" "$T/out"
}

@test "the holder's note and key are printed with control bytes escaped" {
  hold --note $'x\e[31my\nz'
  try "$RLOCK" -n -v -k "$K" -- true
  is "${#lines[@]}" 2
  [[ $output != *$'\e'* ]]
}

@test "a free lock is taken at once, with or without -n, -w or -r" {
  local n
  for n in -n '-w 5' '-r 3' ''; do
    # shellcheck disable=SC2086
    takes 0 800 runs $n
  done
}

runs() {
  try "$RLOCK" "$@" -k "$K" -- sh -c 'exit 3'
  is "$* $status $output" "$* 3 "
}

@test "-n and -w: the last one wins" {
  hold
  busy 700 1000 -n -w 0.7
  busy 0 200 -w 5 -n
}

@test "60 starts with -n against one job: never two commands" {
  local i
  for i in $(seq 60); do
    "$RLOCK" -n -k "$K" -- sh -c 'echo start >>"$0"; sleep 0.05; echo end >>"$0"' "$T/log" 3>&- &
    STARTED+=("$!")
  done
  for i in "${STARTED[@]}"; do
    ended "$i"
    [[ $status == 0 || $status == 75 ]]
  done
  [ -s "$T/log" ]
  awk 'NR % 2 == 1 && $1 != "start" || NR % 2 == 0 && $1 != "end" { exit 1 }' "$T/log"
  no_key
}

@test "flock's options are known: -x -e -o --exclusive --close" {
  try "$RLOCK" -x -e -o --exclusive --close -k "$K" -- sh -c 'exit 3'
  is "$status $output" '3 '
}

@test "an invalid duration is a usage error that names the option and the value" {
  local d o
  for o in -t -w --kill-after --max-run --retry-delay --retry-max --connect-timeout --command-timeout; do
    for d in '' x 1x -1 ++1 1e3 0x10 '1 1' 1s2 . .s 1,5 99999999999999999999 9999999999999d inf nan; do
      try "$RLOCK" -u unix:///nonexistent -k "$K" "$o" "$d" -- true
      is "$o $d $status" "$o $d 64"
      is "${#lines[@]}" 1
    done
  done
  for d in 0 0s 50ms 99ms 367d; do
    try "$RLOCK" -u unix:///nonexistent -k "$K" -t "$d" -- true
    is "$d $status" "$d 64"
    [[ $output == *"$d"* ]]
  done
  LC_ALL=de_DE.UTF-8 try "$RLOCK" -k "$K" -t 2.5 -- true
  is "$status" 0
}
