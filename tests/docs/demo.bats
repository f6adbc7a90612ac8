#!/usr/bin/env bats
# `make demo`, and its recording in the README.
# shellcheck disable=SC2016

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
teardown() { rlock_teardown; }

setup() {
  rlock_setup
  DEMO=$RLOCK_TESTS/demo
}

# demo_with OPTIONS: runs the demo with an rlock that adds these options to each job.
demo_with() {
  printf '#!/bin/sh\n[ "$1" != -k ] || set -- %s "$@"\nexec "%s" "$@"\n' "$1" "$RLOCK" >"$T/rlock"
  chmod +x "$T/rlock"
  try env RLOCK="$T/rlock" bash "$DEMO/demo.sh"
}

# The headings and commands of a recording.  Times and the cause of an error differ between runs.
story() { sed -nE 's/.*(#f2cc60">|>\$)//p'; }

@test "the demo passes its checks, and the README's picture tells the same story" {
  try bash "$DEMO/demo.sh"
  is "$status ${lines[-1]}" '0 Checked: the two jobs never overlapped.'
  is "$(story <"$DEMO/demo.svg" | wc -l)" 7
  is "$(awk -f "$DEMO/svg.awk" <<<"$output" | story)" "$(story <"$DEMO/demo.svg")"
}

@test "the demo needs neither Python nor procps, which make deps does not install" {
  local tool
  mkdir "$T/path"
  for tool in python3 pgrep pkill ps; do
    printf '#!/bin/sh\necho %s >>"%s"\nexit 127\n' "$tool" "$T/used" | install /dev/stdin "$T/path/$tool"
  done
  : >"$T/used"
  try env PATH="$T/path:$PATH" bash "$DEMO/demo.sh"
  is "$status $(<"$T/used")" '0 '
}

@test "the demo fails if the lock lets both hosts in" {
  demo_with --shared
  is "$status ${lines[-1]}" '1 demo: host-b did not join the queue'
}

@test "the demo fails if the job goes on without the server" {
  demo_with '--on-lost warn'
  is "$status ${lines[-1]}" '1 demo: the job on host-b was not stopped'
}

@test "Ctrl-C ends the demo, and leaves no job and no directory" {
  local job
  mkdir "$T/tmp"
  bg env --default-signal TMPDIR="$T/tmp" setsid bash "$DEMO/demo.sh" >"$T/out"
  wait_line "$T/out" outlasts
  job=$(cat "$T"/tmp/*/host-a.pid)
  wait_until 20 not kill -INT -- "-$PID"
  ended "$PID"
  is "$status" 130
  wait_gone "$job"
  is "$(ls "$T/tmp")" ''
}

@test "without a server, the demo says how to install one" {
  local tool
  mkdir "$T/path"
  for tool in readlink mktemp mkdir ln rm; do ln -s "$(type -P "$tool")" "$T/path"; done
  try env PATH="$T/path" "$BASH" "$DEMO/demo.sh"
  is "$status $output" '69 demo: neither Redis nor Valkey is installed (run: make deps)'
}
