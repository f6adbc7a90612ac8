# shellcheck shell=bash
# shellcheck disable=SC2016,SC2153,SC2154
# stops.bash: the table of stops.  A row is a way to hold the lock, and a column is a way to stop the
# job.  In each cell, a bash EXIT trap that needs a second has to finish.  The row of the GitHub
# Action is in pipelines/action_overlaps.bats, because it needs Node.js.
#
# A row is a function that starts $T/job with the options LIMITS, and sets PID.  If the job has two
# runs, the row sets OUTER to a command that prints the outer one's front, which logs to $T/err.

export LIMITS='--max-run 5m --kill-after 10m'

# The lease is long, so that a run notices nothing until its connection breaks.
wake_runs() { r client kill type normal; }

stop_by_loss() {
  r flushall
  wake_runs
}

stop_by_request() { "$RLOCK" --stop -n -k "$K" || is "$?" 75; }

stop_by_max_run() {
  clock_ahead 300
  wake_runs
}

stop_by_sigterm() { kill -TERM -- "-$PID"; }

# inner_notices_first COLUMN: the outer run sends its signal in the middle of the cleanup.
inner_notices_first() {
  local front
  front=$($OUTER)
  freeze_run "$front"
  "stop_by_$1"
  wait_file "$T/cleaning"
  thaw_run "$front"
  wait_line "$T/err" 'stopping|asked to stop'
}

stop_cell() { # ROW COLUMN
  local OUTER=''
  echo "in the cell $*"
  r flushall
  rm -f "$T"/{working,cleaning,go,cleaned}
  cat >"$T/job" <<'END'
trap 'echo >"$T/cleaning"; until [ -e "$T/go" ]; do sleep 0.05; done
  sleep 1 && echo >"$T/cleaned"' EXIT
sh -c 'echo >"$T/working"; exec sleep 100'
END
  clock_ahead 0
  RLOCK_TTL=1h "$1"
  wait_file "$T/working"

  if [[ $OUTER && $2 != sigterm ]]; then inner_notices_first "$2"; else "stop_by_$2"; fi
  wait_file "$T/cleaning"
  touch "$T/go"
  wait_file "$T/cleaned"
  ended "$PID"
  wait_until "$WAIT_BOUND" _no_process
}

cleans_up_after_each_stop() { # ROW
  local column
  for column in loss request max_run sigterm; do stop_cell "$1" "$column"; done
}
