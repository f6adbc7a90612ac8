#!/usr/bin/env bats
# What a run that was started from a terminal prints while it waits, and when it gives up.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/local_queue
load ../lib/pty

setup() {
  rlock_setup
  local_queue_setup
  hold_as holder --note 'INC-42'
  # shellcheck disable=SC2119 # the default size
  pty_start
}
teardown() {
  pty_stop
  rlock_teardown
}

@test "a run that gives up prints one line with the holder's note, even into a pipe or a file" {
  local run
  for run in '-n true' '-w 0.7 true' '-w 0.7 9 9>/dev/null'; do
    types "\$RLOCK -k \$K $run 2>\$T/file"
    prompts 75
    types "\$RLOCK -k \$K $run 2>&1 | cat >\$T/pipe"
    prompts 0
    cmp "$T/file" "$T/pipe"
    is "$(lines "$T/file")" 1
    said "$T/file" "^rlock: $K: busy, held by .*INC-42"
  done
}

@test "a run without a controlling terminal, as under cron, gives up in silence" {
  types 'setsid -w $RLOCK -k $K -w 0.7 true 2>$T/file'
  prompts 75
  is_empty "$T/file"
}

@test "under make -j, each waiter prints whole lines, and erases nothing" {
  printf '%s\n' 'all: a b' 'a b:' $'\t@$$RLOCK -k $$K -w 2.2 true' >"$T/Makefile"
  types 'make -skj2 -C $T'
  prompts 2
  pty count '^rlock: \w+: waiting: held by .*INC-42.*\d$'
  is "$REPLY" 2
  unsaid $'\e|\r.' "$PTY_DIR/raw"
}

@test "a section that is typed at a prompt redraws its waiting line" {
  types '$RLOCK -k $K 9 9>/dev/null'
  sees '\r[^\n]*waiting \(\d+ s, place 1'
}

@test "the place in a local queue counts only live waiters, and is 'over 32' beyond that" {
  local n pids=()
  queues first
  for ((n = 0; n < 34; n++)); do
    bg rl true
    pids+=("$PID")
  done
  wait_queue 35
  types '$RLOCK -k $K true'
  sees 'place over 32\b'
  kill "${pids[@]}"
  sees 'place 2\b' 30
}
