#!/bin/bash
# rounds.sh: plays the rounds of rounds.txt, JOBS lines at a time.  Environment: RLOCK_BUILD, JOBS.
set -u

# play OPTION...: runs the simulator with a trace file of its own, and prints its output in one piece.
play() {
  local output status=0 sim=$RLOCK_BUILD/sim/sim
  output=$("$sim" "$@" -t "$RLOCK_BUILD/sim/trace$1$2" 2>&1) || status=1
  printf '%s\n' "$sim $*" "$output"
  return "$status"
}

export -f play
xargs -L1 -P"$JOBS" bash -c 'play "$@"' play < <(grep '^-' "${BASH_SOURCE[0]%/*}/rounds.txt")
