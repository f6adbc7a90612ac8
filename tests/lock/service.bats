#!/usr/bin/env bats
# What rlock does for a service manager or a container engine, without one.  tests/systemd has both.
# shellcheck disable=SC2016,SC2153

load outage
load ../lib/section

# "${OWN_PID[@]}" NAME... -- COMMAND...: these variables have the command's process ID.
OWN_PID=(bash -c 'while [[ $1 != -- ]]; do export "$1=$$"; shift; done; exec "${@:2}"' -)

# holds [VARIABLE]: a run with a long lease and a clock that the test can move.  Its server is down.
holds() { holds_as "${OWN_PID[@]}" "$@" -- "$RLOCK"; }

holds_as() { # COMMAND...
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" "$@" -k "$K" -t 1h --command-timeout 1 \
    -- sh -c 'echo $$ >"$T/pid"; until [ -e "$T/go" ]; do sleep 0.02; done; exit 7' 2>"$T/a.err"
  wait_file "$T/pid"
  redis_down
}

# The clock moves until rlock has ended, but not as far as the ten minutes of the usual repeats.
gives_up_soon() {
  local seconds
  not _no_process
  for seconds in 11 22 33 44 55 66 77 88; do
    clock_ahead "$seconds"
    ! wait_until 2 _no_process 2>/dev/null || return 0
  done
  _no_process
}

@test "after SIGTERM, lock-release tries for ten seconds, and rlock says how long the lock may stay" {
  holds
  kill -TERM "$PID"
  ended "$PID"
  says a 'could not release the lock: .*; trying again in the background for up to \(10\|[1-9]\).00 s (it expires within 3600.00 s)'
  gives_up_soon
}

section_gets_sigterm() { # OPTIONS...
  clock_ahead 0
  script a "$OPEN; ${TAKE/9/$* 9}; reach held; exec sleep 30"
  bg "${WITH_CLOCK[@]}" dash "$T/a" 2>"$T/a.err"
  wait_file "$T/held"
  background_of "$@" 9
  redis_down
  kill -TERM "$FRONT" "$WORKER" "$PID"
  ended "$PID"
}

@test "after SIGTERM to a whole unit, a section repeats its release for ten seconds" {
  section_gets_sigterm -t 1h
  says a 'trying again in the background for up to \(10\|[1-9]\).00 s'
  gives_up_soon
}

@test "after SIGTERM to a whole unit, a section with --history does not wait any longer" {
  section_gets_sigterm -t 1h --history 1
  gives_up_soon
  says a 'could not release the lock: .*(it expires within 3600.00 s)'
}

@test "a unit's main process repeats the release itself, and then exits with the command's status" {
  holds SYSTEMD_EXEC_PID
  touch "$T/go"
  says a 'could not release the lock: .*; trying again for up to [0-9.]* s'
  clock_ahead 60
  pass_ms 300
  alive "$PID"
  redis_up
  ended "$PID"
  is "$status" 7
  no_key
}

@test "after SIGTERM, a unit's main process repeats the release for ten seconds" {
  holds SYSTEMD_EXEC_PID
  kill -TERM "$PID"
  says a 'trying again for up to \(10\|[1-9]\).00 s'
  gives_up_soon
}

@test "SIGTERM also shortens the repeats of a unit's main process that are under way" {
  holds SYSTEMD_EXEC_PID
  touch "$T/go"
  says a 'trying again for up to'
  kill -TERM "$PID"
  pass_ms 300
  gives_up_soon
  ended "$PID"
  is "$status" 7
  said <(tail -1 "$T/a.err") 'could not release the lock: [^;]*\(it expires within 3600.00 s\)'
}

holds_in_container() { # COMMAND...
  needs_root
  holds_as "${UNSHARE[@]}" -pf --mount-proc --kill-child "$@"
}

releases_once_server_is_up() {
  redis_up
  ended "$PID"
  is "$status" 7
  no_key
}

gives_up_with() { # STATUS
  ended "$PID"
  is "$status" "$1"
  said <(tail -1 "$T/a.err") 'could not release the lock: [^;]*\(it expires within 3600.00 s\)'
}

@test "SIGINT ends the repeats of a unit's main process at once" {
  holds SYSTEMD_EXEC_PID
  touch "$T/go"
  says a 'trying again for up to'
  wait_until "$WAIT_BOUND" _wait_state "$(worker_of "$PID")" S
  pass_ms 300 # the message comes just before the repeats begin
  kill -INT "$PID"
  gives_up_with 7
}

repeats_in_foreground() {
  touch "$T/go"
  says a 'could not release the lock: .*; trying again for up to [1-9].00 s'
}

@test "as PID 1, rlock repeats the release itself" {
  holds_in_container "$RLOCK"
  repeats_in_foreground
  releases_once_server_is_up
}

@test "as the child of a container's init, rlock repeats the release itself" {
  ln -s "$(command -v dash)" "$T/docker-init"
  holds_in_container "$T/docker-init" -c '"$@"; exit' - "$RLOCK"
  repeats_in_foreground
  releases_once_server_is_up
}

@test "as PID 1, rlock gives up the release after ten seconds, and keeps the command's status" {
  holds_in_container "$RLOCK"
  repeats_in_foreground
  clock_ahead 10
  gives_up_with 7
}

@test "as PID 1, rlock does not repeat the release after SIGTERM" {
  holds_in_container "$RLOCK"
  kill -TERM "$(pgrep -P "$PID")"
  gives_up_with 143
  unsaid 'trying again' "$T/a.err"
}

@test "as PID 1, rlock waits for more than ten seconds to record a run" {
  holds_in_container "$RLOCK" -v --history 1
  touch "$T/go"
  says a 'could not record the end of the run yet'
  clock_ahead 60
  pass_ms 1500
  releases_once_server_is_up
}

@test "a run below a unit's main process leaves the release to the background" {
  SYSTEMD_EXEC_PID=$$ holds
  touch "$T/go"
  ended "$PID"
  says a 'trying again in the background'
  redis_up
  wait_no_key "$L"
}

@test "LISTEN_PID and WATCHDOG_PID name the command if they named rlock, even through a nested run" {
  local show='echo "$LISTEN_PID $WATCHDOG_PID ${LISTEN_PIDFDID-none} $LISTEN_FDS" | sed "s/\b$$\b/own/g"'
  export LISTEN_FDS=3x LISTEN_PIDFDID=5x
  echo "$show" >"$T/plain"
  chmod +x "$T/plain"
  try "${OWN_PID[@]}" LISTEN_PID WATCHDOG_PID -- "$RLOCK" -k "$K" -- sh -c "$show"
  is "$output" 'own own none 3x'
  try "${OWN_PID[@]}" LISTEN_PID WATCHDOG_PID -- "$RLOCK" -k "$K" -- "$RLOCK" -k other -- "$T/plain"
  is "$output" 'own own none 3x'
  LISTEN_PID=1 try "${OWN_PID[@]}" WATCHDOG_PID -- "$RLOCK" -k "$K" -- sh -c "$show"
  is "$output" '1 own 5x 3x'
}

@test "-w infinity waits for a server that is down, and so does --release" {
  local token run
  token=$("$RLOCK" --acquire -k "$K" -t 1h)
  redis_down
  bg rl -w infinity --connect-timeout 0.1 -- touch "$T/ran"
  run=$PID
  bg rl --release -w infinity --connect-timeout 0.1 --token "$token"
  pass_ms 1000
  alive "$run"
  redis_up
  ended "$PID"
  is "$status" 0
  ended "$run" 30
  is "$status" 0
  [ -e "$T/ran" ]
}

@test "-w infinity does not keep --on-unreachable from falling back" {
  redis_down
  bg rl -w infinity --connect-timeout 0.1 --on-unreachable run -- touch "$T/ran" 2>"$T/a.err"
  ended "$PID"
  is "$status" 0
  [ -e "$T/ran" ]
}
