# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2153,SC2154
# kept.bash: how the actions show a lock that the step of a killed command keeps.  The pid of
# the run may be another process's by now, so no action may show it.

# hold_with_step OPTIONS...: like hold, and sets STEP to a child of the command.
hold_with_step() {
  rm -f "$T/cmd.pid" "$T/step.pid"
  bg rl "$@" -- sh -c 'echo $$ >"$T/cmd.pid"; sh -c "$SH_HOLD" "$T/step.pid"; :' 2>"$T/err"
  HOLDER=$PID STEP=$(wait_pidfile "$T/step.pid") CMD=$(<"$T/cmd.pid")
}

kill_command() {
  kill "$CMD"
  ended "$HOLDER"
  is "$status" 143
}

# has_pids KEY JSON: the pids of its holders, in ascending order.
has_pids() { is "$("$RLOCK" --status --json "$1" | jq -c '[.holders[].pid] | sort')" "$2"; }

shows_no_pid() { # KEY
  wait_until "$WAIT_BOUND" has_pids "$1" '[null]'
  unwrapped "$RLOCK" --status "$1" >"$T/status"
  said "$T/status" '^  holder +[^ :]+@[^ :]+, .*exited, but left processes that keep the lock'
  [[ -z ${QUORUM:-} ]] || return 0 # several servers have no --list
  is "$("$RLOCK" --list --json "$1" | jq -c '[.state, .holders[].pid]')" '["held",null]'
  "$RLOCK" --list "$1" >"$T/list"
  said "$T/list" "^$1 .* [^ :]+@[^ :]+( |\$)"
}

# hides_pid OPTIONS...: the pid goes when rlock exits, and the lock when the step does.
hides_pid() {
  echo "with: $*"
  hold_with_step "$@"
  has_pids "$K" "[$HOLDER]"
  kill_command
  shows_no_pid "$K"
  [[ $* != *-k* ]] || shows_no_pid "${*: -1}"
  kill "$STEP"
  wait_until "$WAIT_BOUND" has_pids "$K" '[]'
}

# The lease is so long that no regular renewal comes during the test.
each_kind_hides_pid() {
  hides_pid -t 10m
  hides_pid -t 10m -s
  hides_pid -t 10m -j 2
  hides_pid -t 10m -k "$K.2"
}
