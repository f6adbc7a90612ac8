# shellcheck shell=bash
# shellcheck disable=SC2016,SC2154 # the shells within expand for themselves; `ended` sets status
# uses.bash: each kind of run and each action, on the lock K.  It needs rlock.bash.

# each_use FUNCTION: calls FUNCTION STATUS COMMAND... for each of them.  STATUS is the command's exit
# status on a server that permits everything.
each_use() {
  local options
  for options in '' -n -s '-j 2' --fence --supersede "-k $K.2" '--shard a/2' '--min-hold 100ms' \
    '--once 1s' '--history 3' '--every @daily --history 3' '--on-lost retake' \
    "--every @daily --force -k $K.2"; do
    # shellcheck disable=SC2086
    "$1" 0 rl $options -- true
  done
  "$1" 0 rl -- "$RLOCK" -k "$K" -- true
  "$1" 0 sh -c 'exec 9>/dev/null; "$0" -k "$K" 9 && "$0" --unlock 9' "$RLOCK"

  "$1" 0 _with_token -- true
  "$1" 0 _with_token --renew -t 1m
  "$1" 0 _renew_and_release_by_note
  "$1" 0 _release_by_id
  "$1" 0 _hand_over
  "$1" 75 _while_held rl -w 700ms -- true
  for options in --status --break --stop; do
    "$1" 0 _while_held "$RLOCK" "$options" "$K"
  done
  "$1" 0 _while_held _with_id --stop
  "$1" 0 _while_held _with_id --break
  "$1" 0 _break_one_slot

  "$1" 0 _register

  for options in --list "--overdue $K*" "--runs $K" "--pause $K*" "--resume $K*" "--forget $K" --doctor; do
    # shellcheck disable=SC2086
    "$1" 0 "$RLOCK" $options
  done
}

_with_token() {
  local token code=0
  token=$(rl --acquire -t 1m) || return
  rl --token "$token" "$@" || code=$?
  rl --release --token "$token" || return
  return "$code"
}

_renew_and_release_by_note() {
  rl --acquire -t 1m --note paused || return
  rl --renew -t 2m --note paused || return
  rl --release --note paused
}

_register() {
  printf '%s\n' "RLOCK_URL=$RLOCK_URL" RLOCK_CONFIG=/dev/null "0 2 * * * (rlock -k $K.new --max-run 1h) true" |
    "$RLOCK" --crontab - >"$T/jobs" || return
  "$RLOCK" --register "$T/jobs" && "$RLOCK" --forget "$K.new"
}

_with_id() {
  local id
  id=$(id_of) || return
  rl "$1" --id "$id"
}

_release_by_id() { rl --acquire -t 1m && _with_id --release; }
_break_one_slot() { rl --acquire -t 1m -j 2 && _with_id --break; }

_start_holder() {
  rm -f "$T/held"
  bg rl -t 6 -- sh -c "$SH_HOLD" "$T/held"
  HOLDER=$PID
  wait_file "$T/held"
}

_while_held() {
  local code=0
  _start_holder || return
  "$@" || code=$?
  kill_if_ours TERM "$HOLDER"
  ended "$HOLDER" || return
  return "$code"
}

_hand_over() {
  _start_holder || return
  : >"$T/waiter"
  bg rl -v -w 30 -- true 2>>"$T/waiter"
  wait_line "$T/waiter" waiting || return
  let_go
  ended "$PID" || return
  return "$status"
}
