#!/usr/bin/env bats
# A lock that lasts over several steps of a pipeline: --acquire, --token, --release.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

@test "--token runs the command under that lock, and neither releases nor shortens it" {
  local kind token
  for kind in -x -s -j2; do
    token=$("$RLOCK" --acquire -k "$K" -t 1h "$kind")
    try "$RLOCK" -k "$K" "$kind" --token "$token" -- sh -c '"$RLOCK" -k "$K" -n $0 -- true && exit 3' "$kind"
    is "$status $output" '3 '
    between 3500000 "$(r pttl "$L")" 3600000
    "$RLOCK" --release -k "$K" --token "$token"
    no_key
  done
}

@test "--token gives 76 without running the command if the lock is gone, or is another's" {
  local token
  token=$("$RLOCK" --acquire -k "$K" -t 1h)
  "$RLOCK" --break -k "$K" 2>/dev/null
  try "$RLOCK" -k "$K" --token "$token" -- touch "$T/ran"
  is "$status" 76
  no_key
  hold
  try "$RLOCK" -k "$K" --token "$token" -- touch "$T/ran"
  [[ $status -eq 76 && $output == *'held by'* && ! -e $T/ran ]]
}

@test "--token renews a lease that runs short, and stops the command if the lock is lost" {
  local token
  token=$("$RLOCK" --acquire -k "$K" -t 3)
  hold --token "$token" -t 9 2>"$T/err"
  left_of 9000 "$(r pttl "$L")"
  "$RLOCK" --break -k "$K" 2>/dev/null
  ended "$HOLDER" # its next renewal is due within 3 s
  is "$status" 76
  not alive "$CMD"
}

@test "--token tells the command its slot" {
  local token
  "$RLOCK" --acquire -k "$K" -j 3 -t 1m >/dev/null
  token=$("$RLOCK" --acquire -k "$K" -j 3 -t 1m)
  is "$("$RLOCK" -k "$K" --token "$token" -- sh -c 'echo $RLOCK_SLOT')" 1
}

@test "--token refuses an empty token, and options that would take or release a lock" {
  local token option
  token=$("$RLOCK" --acquire -k "$K" -t 1m)
  try "$RLOCK" -k "$K" --token '' -- touch "$T/ran"
  is "$status" 64
  for option in --once=1h --supersede --fence --min-hold=5; do
    try "$RLOCK" -k "$K" --token "$token" "$option" -- touch "$T/ran"
    [[ $status -eq 64 && $output == *"--token and ${option%=*} cannot be combined"* ]]
  done
  [ ! -e "$T/ran" ]
}

@test "--acquire takes several locks, and the other steps take its line as their token" {
  local token keys=(-k "$K" -k "b$K")
  token=$("$RLOCK" --acquire "${keys[@]}" -t 1m)
  is_key
  is_key "lock:b$K"
  "$RLOCK" --renew "${keys[@]}" --token "$token" -t 1h
  between 3500000 "$(r pttl "lock:b$K")" 3600000
  is "$("$RLOCK" "${keys[@]}" --token "$token" -- echo ran)" ran
  "$RLOCK" --break -k "b$K" 2>/dev/null
  try "$RLOCK" "${keys[@]}" --token "$token" -- touch "$T/ran"
  [[ $status -eq 76 && ! -e $T/ran ]]
  try "$RLOCK" --release "${keys[@]}" --token "$token"
  is "$status" 1
  no_key
}

@test "--acquire of several locks keeps none if one is busy" {
  hold
  try "$RLOCK" --acquire -k "a$K" -k "$K" -n -t 1m
  is "$status" 75
  no_key "lock:a$K"
}

@test "a step that is canceled while --acquire waits leaves no lock" {
  hold
  bg sh -c '"$RLOCK" --acquire -k "$K" -t 1h >"$T/token"; :'
  wait_waiters 1
  local orphan
  orphan=$(pgrep -P "$PID")
  kill -KILL "$PID"
  ended "$PID" # until then, it is still the parent
  let_go
  wait_gone "$orphan"
  no_key
  [ ! -s "$T/token" ]
}
