#!/usr/bin/env bats
# --unlock: the end of a section, whoever has a copy of its descriptor.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/section

setup_file() { redis_start_and_age; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  redis_thaw
  rlock_teardown
}

# The script writes the status of --unlock to $T/status.
UNLOCK='"$RLOCK" --unlock 9; echo $? >"$T/status"'

unlocks_with() { # STATUS
  wait_file "$T/status"
  is "$(<"$T/status")" "$1"
}

frees_despite_a_daemon() {
  local daemon
  : >"$T/file"
  script a "exec 9$1\"\$T/file\"; ${TAKE/9/--report \"\$T/report\" 9}; work daemon & await daemon
    $UNLOCK; cp \"\$T/report\" \"\$T/seen\"; \"\$RLOCK\" -k \"\$K\" -n -- true 9>&-"
  start a
  ended "$PID"
  is "$status $(<"$T/status") $(fact "$T/seen" outcome)" '0 0 ran'
  daemon=$(<"$T/daemon")
  alive "$daemon"
  kill "$daemon"
}

@test "it returns when the lock is free and the report is written, although a daemon has a copy" {
  in_each_shell frees_despite_a_daemon '>'
  in_each_shell frees_despite_a_daemon '<'
}

@test "a descriptor can be locked and unlocked again and again" {
  script a "$OPEN"'; for i in $(seq 80); do "$RLOCK" -k "$K" -n 9 && "$RLOCK" --unlock 9 || exit; done
    ! grep lock: /proc/$$/fdinfo/9'
  try dash "$T/a"
  is "$status $output" '0 '
  no_key
}

@test "it ends all sections on the descriptor, however many, and no others" {
  script a "$OPEN"' 8>"$T/file"; "$RLOCK" -k "eight:$K" 8 && "$RLOCK" -k "other:$K" 9 || exit
    for i in $(seq 70); do "$RLOCK" -k "$K" -n 9 || exit; done; '"$UNLOCK; await end"
  start a
  wait_file "$T/status" 120
  unlocks_with 0
  no_key
  no_key "lock:other:$K"
  is_key "lock:eight:$K"
  touch "$T/end"
  nothing_is_left
}

@test "a run that has joined keeps its hold" {
  script a "$OPEN; $TAKE; \"\$RLOCK\" -k \"\$K\" -- sh -c \"\$SH_HOLD\" \"\$T/child\" & await child; $UNLOCK"
  start a
  unlocks_with 0
  try rl -n -- true
  is "$status" 75
  kill "$(<"$T/child")"
  nothing_is_left
}

@test "a run that still waits on the descriptor is not a section, and goes on waiting" {
  hold
  script a "$OPEN; ( $TAKE; reach held; await end ) & await queued; $UNLOCK; wait"
  start a
  wait_waiters 1
  touch "$T/queued"
  unlocks_with 0
  let_go
  wait_file "$T/held"
  is_key
  touch "$T/end"
  nothing_is_left
}

@test "without a section it exits with 0, and needs neither a server nor a valid setting" {
  RLOCK_URL=nonsense RLOCK_CONFIG=$T/none try "$RLOCK" --unlock 9 9>"$T/file"
  is "$status $output" '0 '
}

bad_unlock() { # PATTERN ARGUMENTS...
  try to_files "$RLOCK" --unlock "${@:2}" 9>"$T/file" 8>&-
  refused 64 "$1"
}

@test "anything but one open descriptor is a usage error" {
  bad_unlock 'needs the number'
  bad_unlock 'descriptor 8 is not open' 8
  bad_unlock "'deploy'.*--release" deploy
  bad_unlock "'9': --unlock takes one descriptor number" 9 9
  bad_unlock '--key cannot be used with --unlock' -k "$K" 9
}

@test "76 after a loss that the script has survived, or that nobody has noticed" {
  local options
  for options in '--on-lost warn' '-t 1h'; do
    rm -f "$T"/{held,lost,status}
    script a "$OPEN; ${TAKE/9/$options 9}; reach held; await lost; $UNLOCK"
    start a
    wait_file "$T/held"
    if [[ $options == -t* ]]; then r del "$L" >/dev/null; else break_lock; fi
    touch "$T/lost"
    unlocks_with 76
    nothing_is_left
  done
  said "$T/err" 'descriptor 9 had lost its lock before --unlock'
}

@test "76 if both background processes were killed" {
  script a "$OPEN; $TAKE; reach held; await killed; $UNLOCK"
  start a
  wait_file "$T/held"
  background_of 9
  vanish "$FRONT"
  wait_gone "$WORKER"
  wait_gone "$FRONT"
  touch "$T/killed"
  unlocks_with 76
}

in_the_trap() { # STATUS OUTCOME VERB
  script b 'trap "reach told; await cleaned; exit" TERM; reach child; await never'
  script a "$OPEN; ${TAKE/9/--kill-after 30 --report \"\$T/report\" 9}
    trap '\"\$RLOCK\" --unlock 9; cp \"\$T/report\" \"\$T/seen\"; $UNLOCK; exit' TERM; dash \"\$T/b\" & wait"
  start a
  wait_file "$T/child"
  "$RLOCK" "${@:3}" -k "$K" 2>/dev/null || true
  unlocks_with "$1"
  is "$(fact "$T/seen" outcome)" "$2"
  between 0 "$(fact "$T/seen" hold_ms)" 60000
  ended "$PID"
  wait_file "$T/told"
  [[ $1 == 76 ]] || is_key
  touch "$T/cleaned"
  wait_no_key "$L"
  forget_stop_request
}

@test "in the trap of a script that rlock stops, it has the report written, returns, and releases nothing" {
  in_each_shell in_the_trap 76 lost --break
  in_each_shell in_the_trap 0 ran --stop -n
}

survives_its_trap() { # VERB
  script a "$OPEN; ${TAKE/9/--kill-after 0.5 9}; trap '\"\$RLOCK\" --unlock 9' EXIT INT TERM
    work migrate; await never"
  start a
  wait_file "$T/migrate"
  "$RLOCK" "$1" -k "$K" 2>/dev/null
  [[ $1 == --break ]] || not alive "$PID"
  ended "$PID"
  is "$status" 137
  forget_stop_request
}

@test "a trap that calls it and does not exit gets SIGKILL, and --stop waits for that" {
  in_each_shell survives_its_trap --break
  in_each_shell survives_its_trap --stop
}

# That search runs at the same time as the trap, so one round shows little.
@test "a script that calls --unlock in its trap during a stop gets no second signal" {
  local round
  script b 'trap "await cleaned; exit" TERM; reach child; await never'
  script a "$OPEN; ${TAKE/9/--kill-after 30 9}
    trap 'echo signal >>\"\$T/signals\"; $UNLOCK; exit' TERM; dash \"\$T/b\" & wait"
  for round in {1..50}; do
    rm -f "$T"/{child,cleaned,signals,status}
    start a
    wait_file "$T/child"
    break_lock
    pass_ms 30
    touch "$T/cleaned"
    ended "$PID"
    is "$round: $(<"$T/signals") $(<"$T/status")" "$round: signal 76"
  done
}

@test "after --unlock in a trap during a stop, a process that ignores the signal is still killed" {
  script a "$OPEN; ${TAKE/9/--kill-after 3 9}; trap '$UNLOCK; exit' TERM
    (trap '' TERM; work deaf) & wait"
  start a
  wait_file "$T/deaf"
  break_lock
  unlocks_with 76
  wait_gone "$(<"$T/deaf")"
}

@test "if the server does not answer, it warns, and the release is repeated" {
  script a "$OPEN; ${TAKE/9/-t 1h --command-timeout 0.2 9}; reach held; await frozen; $UNLOCK"
  start a
  wait_file "$T/held"
  redis_freeze
  touch "$T/frozen"
  unlocks_with 0
  said "$T/err" 'could not release the lock.*trying again in the background'
  redis_thaw
  nothing_is_left
}

@test "it does not wait forever for a background that somebody has suspended" {
  script a "$OPEN; $TAKE; reach held; await frozen; $UNLOCK"
  start a
  wait_file "$T/held"
  background_of 9
  freeze_run "$FRONT"
  touch "$T/frozen"
  unlocks_with 0
  said "$T/err" "process $FRONT is suspended"
  thaw_run "$FRONT"
  nothing_is_left
}
