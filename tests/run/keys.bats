#!/usr/bin/env bats
# Who gets Ctrl-C and other signals at a terminal, and how often.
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

@test "Ctrl-C reaches the command and its caller once each" {
  counts_one_ctrl_c 'lock --kill-after 0.1 count'
  counts_one_ctrl_c 'lock --kill-after 0.1 count | reader'
}

@test "Ctrl-C passes a nested run once, and starts no SIGKILL timer" {
  local both='lock --kill-after 0.1 lock2 --kill-after 0.1'
  counts_one_ctrl_c "$both count"
  counts_one_ctrl_c "$both -c 'read a; exec count' | reader"
}

@test "Ctrl-C reaches a command that has made its own group or session once" {
  counts_one_ctrl_c "lock perl -e 'setpgrp; exec q(count)'"
  counts_one_ctrl_c 'lock setsid count'
}

@test "SIGINT from a process still starts the SIGKILL timer at a terminal" {
  types 'lock --kill-after 0.1 -c "echo \$\$ >pid; exec count"'
  sees ready
  kill -INT "$(front_of "$(<pid)")"
  prompts 137
}

# interrupts_under_relay: Ctrl-C under a caller that sends SIGINT to rlock once the file `relay` exists.
interrupts_under_relay() {
  stand_in relays perl '$SIG{INT} = sub {}; $pid = fork or exec @ARGV;
    select undef, undef, undef, 0.01 until -e "relay" or waitpid $pid, 1;
    kill INT => $pid; print "relayed\n"; wait'
  types 'relays lock --kill-after 0.1 -c "echo \$\$ >pid; exec count"'
  sees ready
  FRONT=$(front_of "$(<pid)")
  presses '\x03'
  sees signaled
  # The kernel would merge the next SIGINT with one that is still pending.
  wait_line "/proc/$FRONT/status" '^ShdPnd:\s0+$'
}

@test "a Ctrl-C that the caller sends on counts once, and starts no SIGKILL timer" {
  interrupts_under_relay
  : >relay
  sees relayed
  pass_ms 300
  touch end
  sees '^command got 1$'
}

@test "after Ctrl-C, a much later SIGINT from the caller starts the SIGKILL timer" {
  interrupts_under_relay
  pass_ms 1100
  : >relay
  sees 'sending SIGKILL'
}

@test "right after Ctrl-C, SIGINT from outside the job starts the SIGKILL timer" {
  interrupts_under_relay
  kill -INT "$FRONT"
  sees 'sending SIGKILL'
}

@test "a run at a terminal waits for its listener's answers, not for a timeout" {
  freeze_clock
  pty_start
  shows 'lock printenv RLOCK_KEY' "$K"
}

@test "a dash loop ends after a command that has caught Ctrl-C, even through a nested run" {
  local run
  for run in lock 'lock lock2'; do
    types "dash -c 'for i in 1 2; do $run ask stay; touch next; done'"
    sees ready
    types yes
    sees 'got yes'
    presses '\x03'
    prompts 130
    not test -e next
  done
}

@test "a bash script goes on after a command that has caught Ctrl-C, as it does without rlock" {
  local run
  touch end
  for run in '' lock; do
    types "bash -c '$run count; echo next'"
    sees ready
    presses '\x03'
    sees '^next$'
    prompts 0
  done
}

@test "a run that has survived Ctrl-C does not count for --once or --every" {
  local option words
  touch end
  for option in --once=1h '--every=1h --attempts=2'; do
    read -ra words <<<"$option"
    types "lock $option -c 'ask; exec count'"
    sees ready
    types yes
    sees ready
    presses '\x03'
    prompts 0
    is "$(rl "${words[@]}" echo again)" again
    rl --forget
  done
}

@test "Ctrl-C reaches the other jobs of make -j while the command cleans up" {
  local other
  printf '%s\n' 'all: a b' 'a:;@lock count' 'b:;@exec sh -c "$$SH_HOLD" pid' >Makefile
  types 'make -j2'
  sees ready
  other=$(wait_pidfile pid)
  presses '\x03'
  wait_gone "$other"
  touch end
  sees 'command got 1'
}

# both_get LINE ACTION FIRST CHILD: in this background job, ACTION causes so many signals to the command's
# first process and to its child.
both_get() {
  rm -f end ready signaled got
  stand_in pair perl 'use POSIX; $n = 0; sigaction SIGTERM, POSIX::SigAction->new(sub { $n++ });
    sub note { open my $f, ">>", $_[0]; print $f $_[1] }
    sub idle { select undef, undef, undef, 0.02 }
    unless (fork) { note "ready", 1; idle until -e "end"; note "got", "child $n, "; exit }
    idle until $n; note "signaled", 1; wait; note "got", "first $n\n"'
  types "$1 pair &"
  wait_file ready
  types "$2"
  wait_file signaled
  pass_ms 200
  touch end
  wait_line got first
  is "$1, $2: $(<got)" "$1, $2: child $4, first $3"
  types 'wait; echo over'
  sees 'over\n\[0\]> '
}

@test "a signal to the job, to rlock or from timeout reaches each process once, also in a nested run" {
  local run
  for run in lock 'lock lock2'; do
    both_get "$run" 'kill %+' 1 1
    both_get "$run" 'kill $!' 1 1
    both_get "timeout 30 $run" 'kill -ALRM $!' 1 1
  done
  both_get lock 'lock --stop' 1 1
}

@test "with --signal-to main, kill and --stop reach only the first process, but kill %1 reaches all" {
  both_get 'lock --signal-to main' 'kill $!' 1 0
  both_get 'lock --signal-to main' 'lock --stop' 1 0
  both_get 'lock --signal-to main' 'kill %+' 1 1
}

@test "Ctrl-C to a script's background run does not count for --once, unless the command ignores it" {
  touch end
  types "dash -c 'lock --once 1h count & wait'"
  sees ready
  presses '\x03'
  sees 'command got 1'
  is "$(rl --once 1h echo again)" again

  rl --forget
  types "dash -c 'lock --once 1h -c \"echo ready; await go\" & wait'"
  sees ready
  presses '\x03'
  prompts 130
  touch go
  try rl --once 1h --once-exit-code 9 true
  is "$status" 9
}

@test "if the caller kills rlock after Ctrl-C, as Python does, the cleanup keeps the lock until --kill-after" {
  stand_in calls python3 'import subprocess, sys; subprocess.run(sys.argv[1:])'
  types 'calls lock --kill-after 30 count'
  sees ready
  presses '\x03'
  prompts '(1|130)'
  pass_ms 200
  is_key
  touch end
  sees 'command got 1'
  wait_no_key "$L"

  rm end
  types 'calls lock --kill-after 0.1 count'
  sees ready
  presses '\x03'
  sees 'sending SIGKILL'
  wait_no_key "$L"
}

@test "a waiter does not start its command if one Ctrl-C ends the holder before the waiter notices it" {
  local waiter
  stand_in second sh 'await pid; echo $$ >waiter; exec lock touch ran'
  freeze_clock
  pty_start
  types 'lock sh -c "$SH_HOLD" pid | second'
  wait_waiters 1
  waiter=$(<waiter)
  kill -STOP "$waiter"
  wait_stopped "$waiter"
  presses '\x03'
  wait_gone "$(<pid)"
  wait_waiters 0
  pass_ms 200
  kill -CONT "$waiter"
  wait_gone "$waiter"
  not test -e ran
  no_key
}

@test "the command's signals to itself spare the caller" {
  local line
  for line in '1 kill -- -$$' '130 kill -INT $$' '124 exec timeout -s INT 0.3 sleep 30'; do
    echo "${line#* }" >job
    shows "dash -c 'lock bash job; lock -n echo status \$?; place'" "status ${line%% *}\\nFORE"
  done
}

@test "the command's kill 0 reaches the caller, except under setsid, but does not stop the run" {
  shows "count lock --kill-after 0.1 -c 'trap \"\" TERM; kill 0; sleep 0.5; echo done'" 'done\ncaller got 1'
  shows "count lock setsid sh -c 'kill 0'" 'caller got 0'
}

@test "SIGKILL to the job also kills a process in another session, and releases the lock" {
  local child
  types "lock -c 'setsid sh -c \"\$SH_HOLD\" pid & await go; kill -KILL 0'"
  child=$(wait_pidfile pid)
  touch go
  prompts 137
  wait_no_key "$L"
  wait_gone "$child"
}

@test "Ctrl-C at the prompt of an interactive shell under rlock does not reach the caller" {
  types "count lock env PS1='inner> ' bash --norc --noediting -i"
  sees 'inner> '
  pass_ms 300
  presses '\x03'
  sees 'inner> '
  shows 'exit 0' 'caller got 0'
}

@test "Ctrl-Z suspends the script even if the command ends instead of being suspended" {
  stand_in leaves perl '$SIG{TSTP} = sub { exit }; $| = 1; print "ready\n"; sleep 1 for 1 .. 30'
  types "dash -c 'lock leaves; echo next'"
  sees ready
  presses '\x1a'
  prompts 148
  wait_no_key "$L"
  shows fg next
}

@test "Ctrl-Z does not cut short the cleanup of a command that rlock is stopping" {
  types 'lock --kill-after 30 -c "echo \$\$ >pid; exec count"'
  sees ready
  kill "$(front_of "$(<pid)")"
  sees signaled
  presses '\x1a'
  sees '\^Z'
  touch end
  prompts 0
}

@test "a hangup that reaches only the command also ends the script around rlock" {
  local script
  echo 'echo $$ >script.pid; lock sh -c "$SH_HOLD" pid; touch next' >job
  pty_open dash -c 'dash job; :'
  wait_file pid
  script=$(<script.pid)
  hangs_up
  wait_gone "$script"
  not test -e next
}

@test "Ctrl-C still ends a script if the listener was killed, or hangs" {
  local how listener
  needs_root
  for how in kill hang; do
    types "dash -c 'lock sh -c \"\$SH_HOLD\" $how.pid; touch next'"
    listener=$(pgrep -P "$(front_of "$(wait_pidfile "$how.pid")")" -x lock-listener)
    if [[ $how == kill ]]; then
      kill -KILL "$listener"
    else
      hang "$listener" hangs
      wait_file hangs
    fi
    presses '\x03'
    prompts 130
    not test -e next
    no_key
  done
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
