#!/usr/bin/env bats
# At a terminal, rlock has to pick the processes of its command out of the shell job.
# shellcheck disable=SC2016

load ../lib/rlock
load ../lib/pty
load ../lib/prompt

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  export JOB='sh -c "$SH_HOLD" child.pid & echo $$ >cmd.pid; wait'
  prompt_setup
}

teardown() {
  pty_stop
  rlock_teardown
}

# hang_until_reaped PID: it hangs.  After a SIGKILL, its parent cannot reap it until `reap`.
hang_until_reaped() {
  hang "$1" hangs
  DEBUGGER=${STARTED[-1]}
  wait_file hangs
  kill -STOP "$DEBUGGER"
  wait_stopped "$DEBUGGER"
}

reap() { kill -CONT "$DEBUGGER"; }

# starts LINE: the line runs $JOB under rlock, and pipes it to a neighbor.  Sets CMD, CHILD and NEIGHBOR.
starts() {
  rm -f ./*.pid hangs status
  # It prints how often it was signaled, once rlock has exited.
  stand_in neighbor perl 'use POSIX; $n = 0;
    sigaction $_, POSIX::SigAction->new(sub { $n++ }, undef, SA_RESTART) for SIGTERM, SIGCONT;
    open P, ">neighbor.pid"; print P "$$\n"; close P; 1 while <STDIN>; print "neighbor got $n\n"'
  types "$1"
  CMD=$(wait_pidfile cmd.pid)
  CHILD=$(wait_pidfile child.pid)
  NEIGHBOR=$(wait_pidfile neighbor.pid)
}

# in_script OPTIONS: the same in a script, which prints rlock's exit status at its end.
in_script() {
  echo "lock $* sh -c \"\$JOB\" | neighbor; echo \"status \${PIPESTATUS[0]}\"" >script
  starts 'bash script'
}

# only_command_ends STATUS
only_command_ends() {
  sees "neighbor got 0\\nstatus $1\$"
  prompts 0
  not alive "$CMD"
  not alive "$CHILD"
}

@test "--stop, --max-run, a loss and a killed worker end the command, but spare the caller and the neighbors" {
  in_script
  rl --stop -w 10
  only_command_ends 143
  in_script --max-run 1
  only_command_ends 124
  in_script -t 2
  r del "$L" >/dev/null
  only_command_ends 76
  in_script
  kill -KILL "$(parent_of "$CMD")"
  only_command_ends 76
}

@test "a killed worker spares a process that the script has started before exec rlock" {
  starts "dash -c 'sh -c \"\$SH_HOLD\" neighbor.pid & exec lock sh -c \"\$JOB\"'"
  kill -KILL "$(parent_of "$CMD")"
  prompts 76
  wait_gone "$CHILD"
  alive "$NEIGHBOR"
}

@test "a stop spares another run and a section in the same script" {
  echo 'lock2 -c "await go; echo run" &
    ("$RLOCK" -k "$K.3" 9; await go; echo section) 9>/dev/zero &
    lock sh -c "$JOB" | neighbor; touch go; wait' >script
  starts 'dash script'
  wait_key "$L.2"
  wait_key "$L.3"
  rl --stop -w 10
  sees 'neighbor got 0'
  sees '^(run\nsection|section\nrun)$'
  prompts 0
}

@test "the stop signal reaches every process of a command that keeps forking" {
  local _
  echo 'for i in 1 2 3 4; do (for j in $(seq 200); do sleep 30 & sleep 0.002; done) & done; wait' >forks
  for _ in 1 2 3 4 5; do
    types 'lock --max-run 0.1 --kill-after 60 dash forks'
    prompts 124
  done
}

@test "if the worker hangs, the front suspends the job while it kills the command, and then resumes the rest" {
  local line
  # The front has to leave the job's group, which in the first case has the front's own ID.
  for line in 'lock -t 2 sh -c "$JOB" | neighbor' "dash -c 'lock -t 2 sh -c \"\$JOB\" | neighbor; :'"; do
    starts "$line"
    hang_until_reaped "$(parent_of "$CMD")"
    wait_gone "$CMD"
    wait_gone "$CHILD"
    wait_stopped "$NEIGHBOR"
    reap
    sees 'did not renew the lock in time; killed the command'
    sees 'neighbor got 1$'
  done
}

@test "the job is not suspended if all processes of the command already have SIGKILL" {
  local worker
  in_script -t 3 --kill-after 0
  worker=$(parent_of "$CMD")
  hang_until_reaped "$CMD"
  r del "$L" >/dev/null
  wait_gone "$worker"
  reap
  only_command_ends 76
}

@test "the job is not suspended if the host has slept through the end of the lease" {
  clock_ahead 0
  stand_in lock sh "exec ${WITH_CLOCK[*]@Q} \"\$RLOCK\" -k \"\$K\" \"\$@\""
  in_script -t 2
  hang "$(parent_of "$CMD")" hangs
  wait_file hangs
  clock_ahead 60
  only_command_ends 76
}
