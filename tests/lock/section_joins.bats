#!/usr/bin/env bats
# Runs under a section: which of them join it, which take turns, and which wait.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/section
load ../lib/quorum

setup_file() { redis_start_and_age; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  rlock_teardown
  [[ -z ${QUORUM:-} ]] || quorum_stop
}

COUNT='read -r n <"$T/n"; sleep 0.05; echo $((n + 1)) >"$T/n"'

counts_to() { # NUMBER SCRIPT
  echo 0 >"$T/n"
  : >"$T/file"
  script a "$2"
  SH=bash start a
  ended "$PID" 60
  is "$status $(<"$T/n") $(<"$T/err")" "0 $1 "
  wait_until "$WAIT_BOUND" _no_process
}

# "flock -u" does nothing to the first section, so the workers start under it.
workers_take_turns() {
  counts_to 8 'lock() { exec {fd}'"$1"'"$T/file"; "$RLOCK" -k "$K" $fd || exit; }
    lock; flock -u $fd
    for i in 1 2 3 4 5 6 7 8; do ( lock; '"$COUNT"'; flock -u $fd ) & done; wait'
}

@test "workers on the same file take turns, also if it is open for reading" {
  workers_take_turns '>'
  workers_take_turns '<'
  nothing_is_left
}

@test "workers take turns with local:, and with a majority of servers" {
  RLOCK_URL=local:$T workers_take_turns '>'
  quorum_start 3
  T=$(mktemp -d "$T/XXXXXX") workers_take_turns '>'
}

@test "workers take turns if xargs has the copy, and after the outer section has ended" {
  local end
  script worker "$OPEN; $TAKE; $COUNT"
  for end in 'exec 9>&-' '"$RLOCK" --unlock 9'; do
    counts_to 8 "$OPEN; $TAKE; seq 8 | xargs -P8 -n1 dash \"\$T/worker\" &
      until [ \"\$(cat \"\$T/n\")\" != 0 ]; do sleep 0.01; done; $end; wait"
  done
  nothing_is_left
}

# The script has an outer section on 9.  A subshell of it has one on 8, and so has the turn.
with_turn_taken() {
  script a "$OPEN; $TAKE; ( ${TAKE/9/8}; reach first; await end ) 8>\"\$T/file\" & await first
    $1
    reach end; wait"
  try dash "$T/a"
}

@test "-n and -w give up with 75 while another has the turn, and leave nothing" {
  with_turn_taken 'for o in -n -w0.1; do "$RLOCK" -k "$K" $o 7 7>"$T/file"; echo $?; done'
  is "${lines[*]}" '75 75'
  nothing_is_left
}

@test "other files, /dev/null, readers and commands do not wait for the turn" {
  with_turn_taken '"$RLOCK" -k "$K" -n 7 7>"$T/other" && echo other
    exec 6>/dev/null; "$RLOCK" -k "$K" -n 6 && ( exec 6>/dev/null; "$RLOCK" -k "$K" -n 6 ) && echo null
    "$RLOCK" -k "$K" -n -s 7 7>"$T/file" && echo reader
    "$RLOCK" -k "$K" -n -- sh -c "\"\$RLOCK\" -k \"\$K\" -n 7 7>\"\$T/file\"" && echo command'
  is "${lines[*]}" 'other null reader command'
  nothing_is_left
}

@test "sections for another lock on the same file have turns of their own" {
  with_turn_taken '( "$RLOCK" -k "b:$K" 7 && "$RLOCK" -k "b:$K" -n 6 6>"$T/file" && echo own ) 7>"$T/file"'
  is "$output" own
  nothing_is_left
}

@test "a section does not wait for the turn of one that it descends from, but its workers take turns" {
  counts_to 4 "$OPEN; $TAKE; ( ${TAKE/9/-n 8}; ( ${TAKE/9/-n 7}
    for i in 1 2 3 4; do ( ${TAKE/9/6}; $COUNT ) 6>\"\$T/file\" & done; wait
    ) 7>\"\$T/file\" ) 8>\"\$T/file\""
  nothing_is_left
}

# It starts rlock without a copy of the descriptor, as tmux or sudo do.
CLOSER='import subprocess, sys; sys.exit(subprocess.run(sys.argv[1:]).returncode)'

@test "below a daemon with a copy, a run joins only while it descends from the script" {
  export CLOSER
  script daemon 'join() { python3 -I -S -c "$CLOSER" "$RLOCK" -k "$K" -w 1 -- true; echo $? >"$T/$1"; }
    join before; await ended; join after'
  script a "$OPEN; $TAKE; dash \"\$T/daemon\" & await before"
  start a
  ended "$PID"
  touch "$T/ended"
  wait_file "$T/after"
  is "$(<"$T/before") $(<"$T/after")" '0 75'
  said "$T/err" 'ancestor of this run'
  nothing_is_left
}

@test "a run joins below a program that closes the copy, also if a helper has taken the lock" {
  export CLOSER
  script helper "$TAKE"
  script a "$OPEN"'; dash "$T/helper" && python3 -I -S -c "$CLOSER" "$RLOCK" -k "$K" -n -- echo joined; :'
  try dash "$T/a"
  is "$output" joined
  nothing_is_left
}

@test "a run that waits for a section of its ancestor says so at once" {
  local script
  script inner "exec 9>\"\$T/inner.lock\"; $TAKE; reach inner.held"
  script a "$OPEN; $TAKE; dash \"\$T/inner\" & await told; \"\$RLOCK\" --unlock 9; wait"
  start a
  script=$PID
  wait_line "$T/err" "waiting for a section of process $script, .*ancestor.*reuse its descriptor.*--unlock"
  touch "$T/told"
  wait_file "$T/inner.held"
  nothing_is_left
}

@test "a run that waits for somebody else says nothing about its ancestor's section" {
  hold
  try dash -c "$OPEN"'; "$RLOCK" -k "other:$K" 9 && "$RLOCK" -k "$K" -w 0.7 -- true 9>&-; echo $?'
  is "$output" 75
  let_go
  nothing_is_left
}
