# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034
# local_queue.bash: waiters for a lock of local:, for a bats file that has loaded rlock.bash.

# local_queue_setup: D is a directory for locks, which all users share, and F the file of K.
local_queue_setup() {
  D=$T/locks
  F=$D/lock:$K
  mkdir -m 1777 "$D"
  : >"$T/log"
  install -m 644 /dev/null "$T/inside"
  export RLOCK_URL=local:$D
}

# waiting: prints the length of the queue.
waiting() {
  local status
  status=$("$RLOCK" --status -k "$K") || true
  if [[ $status =~ waiting\ \ ([0-9]+) ]]; then echo "${BASH_REMATCH[1]}"; else echo 0; fi
}

wait_queue() { wait_until "$WAIT_BOUND" _queue_is "$1"; }
_queue_is() { [[ $(waiting) == "$1" ]]; }

# A command that writes its argument to the log, and "overlap" if it does not run alone.
ALONE='exec 9<"$T/inside"; flock -n 9 || echo overlap; echo "$0"'

# queues NAME OPTIONS...: starts a run that writes NAME to $T/log, and waits until it is in the
# queue.  AS may be a command to put in front.
queues() {
  local before
  before=$(waiting)
  bg ${AS[@]+"${AS[@]}"} "$RLOCK" -k "$K" "${@:2}" -- sh -c "$ALONE" "$1" >>"$T/log"
  wait_queue $((before + 1))
}

# log_is TEXT [SECONDS]: waits until $T/log has as many lines, and compares them.
log_is() {
  wait_until "${2:-$WAIT_BOUND}" _log_has "$(grep -c '' <<<"$1")" || true
  is "$(<"$T/log")" "$1"
}
_log_has() { (($(lines "$T/log") >= $1)); }

# crowd N: a holder, and N waiters of two users.  Those whose number ends in 7 are killed, and the
# one in the middle is frozen; FROZEN is its process ID.
crowd() {
  local n AS pids=()
  chmod 755 "$T" "$BATS_RUN_TMPDIR" "$BATS_RUN_TMPDIR"/* 2>/dev/null || true
  install "$RLOCK" "$T/rlock"
  hold_as crowd
  HOLDER=$PID
  for ((n = 1; n <= $1; n++)); do
    AS=()
    ((n % 2)) || AS=(setpriv --reuid 65534 --regid 65534 --clear-groups)
    RLOCK=$T/rlock queues "$n"
    pids[n]=$PID
  done
  for ((n = 7; n <= $1; n += 10)); do vanish "${pids[n]}"; done
  FROZEN=${pids[$1 / 2]}
  freeze_run "$FROZEN"
}
