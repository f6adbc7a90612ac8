#!/usr/bin/env bats
# A command that starts in the background, here because of `| cat`, gets the terminal on demand.
# shellcheck disable=SC2016

load ../lib/rlock
load ../lib/pty
load ../lib/prompt

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  prompt_setup
}

teardown() {
  pty_stop
  rlock_teardown
}

@test "a program that catches SIGTTOU gets the terminal" {
  asks 'lock like-docker | cat'
  asks 'lock like-top | cat'
  asks 'lock like-ssh | cat'
}

@test "a program that is not the first process gets the terminal" {
  local program
  for program in ask like-docker like-top like-ssh; do
    asks "lock timeout --foreground 30 $program | cat"
    asks "lock -c '$program && :' | cat"
  done
  asks 'lock strace -fo /dev/null ask | cat'
}

@test "a program gets the terminal after the first process has made a group of its own" {
  local program
  for program in ask like-docker like-top like-ssh; do
    asks "lock timeout 30 $program | cat"
  done
}

@test "a program gets the terminal through a nested run" {
  local program
  for program in ask like-docker like-top like-ssh; do
    asks "lock lock2 $program | cat"
    asks "lock lock2 timeout --foreground 30 $program | cat"
    asks "lock -c 'lock2 $program && :' | cat"
  done
}

@test "a program that has asked for the terminal in a background job gets it after fg" {
  local program
  types 'set -b'
  prompts 0
  for program in like-docker like-top 'timeout --foreground 30 ask'; do
    types "lock $program | cat &"
    wait_key "$L"
    # bash's fg does not resume a job that suspends itself at that very moment.
    if [[ $program == like-top ]]; then sees Stopped; else pass_ms 400; fi
    in_front "$PTY_PID"
    types fg
    handed_over
    answers
  done
}

@test "a background job whose first process is not suspended runs to its end" {
  # Like GNU timeout, this ignores SIGTTIN, and kills a child that the signal has suspended.
  stand_in limits perl 'use POSIX; $SIG{TTIN} = "IGNORE";
    $pid = fork or $SIG{TTIN} = "DEFAULT", exec @ARGV;
    waitpid $pid, WUNTRACED; select undef, undef, undef, 0.5; kill KILL => $pid; wait; exit 124'
  shows 'lock limits cat & wait $!; echo "status $?"' 'status 124'
}

@test "a pager gets the terminal back after the command has prompted" {
  types "lock -c 'ask >&2; echo; await go' | (read -r; seq 99 | LESS= less; touch go)"
  sees ready
  types yes
  sees '\b23\b'
  presses q
  prompts 0
  unsaid Stopped "$PTY_DIR/raw"
}

@test "the survivor of a Ctrl-C can read from the terminal" {
  local pipe
  echo '(echo runs; await go; rm go; ask </dev/tty) & wait' >job
  for pipe in '' '| reader'; do
    types "lock dash job $pipe"
    sees runs
    presses '\x03'
    sees 'keeping the lock'
    touch go
    sees ready
    types yes
    sees 'got yes'
    prompts '(0|130)'
    no_key
  done
}

@test "if no shell can bring the job to the foreground, rlock says that the command needs the terminal" {
  types "(lock -t 2 -c 'echo \$\$ >pid; await go; read a </dev/tty' 2>err &)"
  prompts 0
  touch go
  wait_line err 'waiting for the terminal, which rlock cannot give it'
  pass_ms 2200
  is_key
  kill "$(front_of "$(<pid)")"
  wait_no_key "$L"
  unsaid lost err
}
