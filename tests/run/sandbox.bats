#!/usr/bin/env bats
# Sandboxes that lack system calls: those of coding agents forbid sockets, and gVisor has no SEEK_DATA.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/local_queue
load ../lib/section

setup() {
  rlock_setup
  local_queue_setup
}
teardown() { rlock_teardown; }

# in_sandbox CALLS COMMAND...: starts it in the background.  progs/forbid.c explains CALLS.
in_sandbox() { bg "$RLOCK_PROGS/forbid" "$@" 2>"$T/err"; }

# holder_gets_sigterm CALLS, waiter_gets_sigterm CALLS: set status.
holder_gets_sigterm() {
  local command
  rm -f "$T/pid"
  in_sandbox "$1" "$RLOCK" -k "$K" -- sh -c "$SH_HOLD" "$T/pid"
  command=$(wait_pidfile "$T/pid")
  kill -TERM "$PID"
  ended "$PID"
  wait_gone "$command"
}

waiter_gets_sigterm() {
  local waiter result
  hold
  in_sandbox "$1" "$RLOCK" -k "$K" -- touch "$T/ran"
  waiter=$PID
  wait_queue 1
  kill -TERM "$waiter"
  ended "$waiter"
  result=$status
  wait_queue 0
  let_go
  rl -w 10 -- true
  [ ! -e "$T/ran" ]
  status=$result
}

@test "without send(2), SIGTERM stops the command, and takes a waiter out of the queue" {
  local calls
  for calls in s sm; do
    holder_gets_sigterm "$calls"
    is "$calls $status" "$calls 143"
    waiter_gets_sigterm "$calls"
    is "$calls $status" "$calls 143"
  done
}

@test "without send(2), a section begins, and --max-run finds and stops its orphan" {
  local calls
  script a "$OPEN; ${TAKE/9/--max-run 1 --kill-after 30 9}; (work orphan &); await orphan"
  for calls in s sm; do
    rm -f "$T/orphan"
    in_sandbox "$calls" dash "$T/a"
    wait_line "$T/err" 'time limit'
    wait_until "$WAIT_BOUND" _no_process
  done
}

@test "if the front cannot reach the worker at all, SIGTERM ends the run with the reason" {
  holder_gets_sigterm smw
  is "$status" 76
  said "$T/err" 'cannot pass a signal on to the worker process: Operation not permitted; killed the command'
  waiter_gets_sigterm smw
  is "$status" 71
  said "$T/err" 'cannot pass a signal on to the worker process'
}

@test "if the worker cannot reach the front, a section fails instead of hanging" {
  script a "$OPEN; $TAKE; reach next"
  in_sandbox smw dash "$T/a"
  ended "$PID"
  is "$status" 71
  said "$T/err" 'the two processes of rlock cannot reach each other'
  rl -w 10 -- true
}

# failing FILE CALL:error=E OPTIONS...: tries a run in which that call fails on the file.  $T/calls
# gets all calls on it.
failing() { try strace -f -qq -o "$T/calls" -P "$1" -e "inject=$2" "$RLOCK" -k "$K" "${@:3}"; }

@test "without SEEK_DATA, local: obeys --once and --min-hold, and does not read entry by entry" {
  rl --once 1h true
  failing "$F" lseek:error=EINVAL --once 1h --once-exit-code 9 true
  is "$status" 9

  failing "$F" lseek:error=EINVAL --min-hold 1h true
  is "$status" 0
  between 1 "$(grep -c INJECTED "$T/calls")" 200
  between 1 "$(grep -c pread "$T/calls")" 200

  failing "$F" lseek:error=EINVAL -n true
  is "$status" 75
  failing "$F" lseek:error=EINVAL --status
  is "$status" 0
}

@test "a record that cannot be read is an error, and not a reason to run the job again" {
  rl --once 1h true
  failing "$F" pread64:error=EIO:when=2+ --once 1h touch "$T/ran"
  [[ "$status $output" == '71 '*'cannot read the holders and records of '*'Input/output error' ]]
  not test -e "$T/ran"
}

@test "--status does not call a lock free if the kernel cannot name its holders" {
  hold
  failing "$F" fcntl:error=EINVAL --status
  [[ "$status $output" == '71 '*'cannot read the holders and records of '*'Invalid argument' ]]
}

@test "if the kernel cannot lock a section's file, as in gVisor, rlock says what to do" {
  exec 9>>"$T/file"
  failing "$T/file" fcntl:error=ENOLCK 9
  [[ "$status $output" == '64 '*'as in gVisor'*'give rlock the script as its command'* ]]
}

@test "if a security policy forbids a new lock file, rlock does not advise chmod for that file" {
  try strace -f -qq -o /dev/null -P "$L" -e inject=openat:error=EACCES "$RLOCK" -u "local:$T/locks" -k "$K" true
  is "$status" 77
  [[ $output == *"the lock file "*"/$L: Permission denied"* && $output != *chmod* ]]
}

@test "without random numbers for a token, rlock exits with 71 and does not run the command" {
  in_sandbox r "$RLOCK" -k "$K" -- touch "$T/ran"
  ended "$PID"
  refused 71 'cannot get random numbers from the system'
}
