#!/usr/bin/env bats
# The command's first process makes a process group of its own, as timeout(1) and shells do.
# shellcheck disable=SC2016

load ../lib/rlock
load ../lib/pty
load ../lib/prompt

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  prompt_setup
  # Runs its arguments once its group has the terminal.
  stand_in in-front dash 'until [ "$(place)" = FORE ]; do sleep 0.02; done; exec "$@"'
}

teardown() {
  pty_stop
  rlock_teardown
}

@test "a program under timeout gets the terminal, even if it catches SIGTTOU" {
  local program
  asks 'lock timeout 30 ask'
  for program in ask like-docker like-top like-ssh; do
    asks "lock timeout 30 $program | cat"
  done
}

@test "a program under timeout gets the terminal without reading it, and again after Ctrl-Z and fg" {
  local pipe
  for pipe in '' '| cat'; do
    types "lock timeout 30 in-front sh -c 'echo \$\$ >pid; exec ask' $pipe"
    sees ready
    presses '\x1a'
    prompts 148
    wait_stopped "$(<pid)"
    types fg
    handed_over
    answers
  done
}

@test "a pager gets the terminal back from timeout" {
  types "lock timeout 30 in-front sh -c 'echo; await go' | (read -r; seq 99 | LESS= less; touch go)"
  sees '\b23\b'
  presses ' '
  sees '\b46\b'
  presses q
  prompts 0
  unsaid Stopped "$PTY_DIR/raw"
}

@test "Ctrl-C under timeout also ends the pipeline, so half a dump does not replace the backup" {
  stand_in dump dash 'trap "exit 1" INT; echo half; echo ready >&2; while :; do sleep 0.02; done'
  types 'lock timeout 30 in-front dump | cat >new && mv new backup'
  sees ready
  presses '\x03'
  prompts 130
  not test -e backup
  wait_no_key "$L"
}

@test "a SIGINT that rlock itself sends to timeout spares the pipeline" {
  types 'lock --signal INT timeout 30 in-front ask | (cat; await go; echo neighbor lives)'
  sees ready
  rl --break
  sees 'lock lost'
  pass_ms 500
  touch go
  sees 'neighbor lives\n'
  prompts 0
}

@test "a run that has survived Ctrl-C under timeout does not count for --once" {
  touch end
  types 'lock --once 1h timeout 30 in-front count'
  sees ready
  presses '\x03'
  sees 'command got'
  prompts 0
  is "$(rl --once 1h echo again)" again
}

@test "in a script, timeout does not take the terminal from the caller" {
  shows "dash -c 'lock timeout 30 sh -c \"sleep 0.3; place\"; place'" 'BACK\nFORE'
}

@test "a script gets the terminal back from an interactive shell that rlock has killed" {
  types "dash -c 'lock --kill-after 0 env PS1=inner: bash --norc --noediting -i; playbook'"
  sees inner:
  rl --stop -w 10
  sees ready
  answers
}

@test "a background job whose first process is not suspended runs to its end" {
  # Like GNU timeout, this ignores SIGTTIN, and kills a child that the signal has suspended.
  stand_in limits perl 'use POSIX; $SIG{TTIN} = "IGNORE";
    $pid = fork or $SIG{TTIN} = "DEFAULT", exec @ARGV;
    waitpid $pid, WUNTRACED; select undef, undef, undef, 0.5; kill KILL => $pid; wait; exit 124'
  shows 'lock limits cat & wait $!; echo "status $?"' 'status 124'
}
