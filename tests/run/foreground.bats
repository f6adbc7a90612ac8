#!/usr/bin/env bats
# The command shares the terminal with its caller and its neighbors, as it would without rlock.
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

@test "the command is in the foreground at a prompt, even with its streams redirected" {
  shows 'lock place' FORE
  shows 'lock place </dev/null >out 2>&1; cat out' FORE
  shows 'stty tostop; lock place' FORE
}

@test "a playbook asks for confirmation, in a pipeline, a command substitution or a nested run" {
  asks 'lock playbook'
  asks 'lock playbook 2>&1 | tee log'
  asks 'lock playbook | cat | cat'
  asks 'lock -c "playbook | cat"'
  asks 'out=$(lock playbook | tee /dev/tty)'
  asks 'lock lock2 playbook | cat'
}

@test "the command is in the foreground in scripts, and the script gets the terminal back" {
  local shell
  for shell in dash bash zsh 'busybox sh'; do
    shows "$shell -c 'lock place; place; lock place | tee; :'" 'FORE\nFORE\nFORE'
  done
  shows "dash -c 'trap \"\" INT; lock place; :'" FORE
}

@test "the command is in the foreground under make, timeout and another rlock" {
  echo 'a:;@lock place' >Makefile
  shows make FORE
  printf '%s\n' 'all: a b' 'a:;@lock place; touch go' 'b:;@await go' >Makefile
  shows 'make -j2' FORE
  shows 'timeout 30 lock place' FORE
  shows "dash -c 'lock lock2 place | tee; :'" FORE
  shows "lock -c 'lock2 place; place'" 'FORE\nFORE'
}

@test "the command is in the foreground under a caller that polls for it, or waits in a thread" {
  stand_in polls python3 'import subprocess, sys; subprocess.run(sys.argv[1:], timeout=30)'
  stand_in threads python3 'import subprocess, sys, threading
threading.Thread(target=subprocess.call, args=[sys.argv[1:]]).start()'
  shows 'polls lock place' FORE
  shows 'threads lock place | cat' FORE
}

@test "a program that catches SIGTTOU can set the terminal's modes in a pipeline" {
  local program
  for program in like-docker like-top like-ssh; do
    asks "lock $program | cat"
  done
}

@test "input, Ctrl-Z and fg work under sudo's own terminal, and with sudo as the command" {
  local line
  for line in 'like-sudo lock playbook' 'lock like-sudo ask'; do
    types "$line"
    sees ready
    suspends_and_resumes
    answers
  done
}

@test "Ctrl-Z and fg work with programs that suspend themselves, as top and vim do" {
  local program
  for program in like-top like-vim; do
    types "lock $program"
    sees ready
    suspends_and_resumes
    answers
  done
}

@test "a prompt works under timeout --foreground and strace" {
  asks 'lock timeout --foreground 30 playbook'
  asks 'lock strace -fo /dev/null ask'
}

@test "after Ctrl-Z and fg, the command is in the foreground again before it runs" {
  types "dash -c 'lock perl -le \"print q(ready); 1 until -e q(go); exec q(place)\"; :'"
  sees ready
  presses '\x1a'
  prompts 148
  shows 'touch go; fg' FORE
}

@test "a run that started in the background gets the terminal after fg" {
  types "lock -c 'place; until place | grep FORE; do sleep 0.05; done' &"
  sees BACK
  shows fg FORE
}

@test "as PID 1, rlock gives the command the terminal, and Ctrl-Z hangs nothing" {
  needs_root
  pty_open "${UNSHARE[@]}" -pf --mount-proc setsid -c lock -c 'place; exec ask stay'
  sees 'FORE\nready'
  presses '\x1a'
  types yes
  sees 'got yes'
  presses '\x03'
  ends 1
}

@test "the command shares the terminal with a caller outside rlock's PID namespace" {
  needs_root
  types "dash -c '${UNSHARE[*]} -pf --mount-proc lock ask; place'"
  sees ready
  types yes
  sees 'got yes\nFORE'
  prompts 0
}

@test "Ctrl-Z suspends the command if its job and its session are outside rlock's PID namespace" {
  needs_root
  stand_in stays dash 'echo ready; exec await go'
  types "${UNSHARE[*]} -pf --mount-proc dash -c 'lock stays; :'"
  sees ready
  presses '\x1a'
  prompts 148
  touch go
  pass_ms 500
  is_key
  types fg
  prompts 0
  wait_no_key "$L"
}

@test "with the /proc of another PID namespace, a failure at a terminal does not count as a hangup" {
  needs_root
  types "${UNSHARE[*]} -pf lock --history 1 false"
  prompts 1
  is "$(rl --runs --json | jq -r .outcome)" ran
}

@test "in a pipeline, both the command and its neighbors are in the foreground" {
  shows 'yes | lock place' FORE
  shows "lock -c 'place; await go' | (head -n 1; place; touch go)" 'FORE\nFORE'
  shows "dash -c 'lock place | cat; :'" FORE
  shows 'stty tostop; lock place | tee' FORE
}

@test "less works while the command runs, at a prompt and in a script" {
  local line
  echo 'lock -c "seq 99; await go" | LESS= less; :' >paged
  for line in '. ./paged' 'dash paged'; do
    rm -f go
    types "$line"
    sees '\b23\b'
    presses ' '
    sees '\b46\b'
    touch go
    presses q
    prompts 0
  done
  unsaid Stopped "$PTY_DIR/raw"
}

@test "a caller that goes on while rlock runs can read from the terminal" {
  stand_in job dash 'touch runs; await go; rm runs go'
  asks "dash -c 'lock job & await runs; playbook; touch go; wait'"
  stand_in busy perl 'fork or exec @ARGV; select undef, undef, undef, 0.02 until -e "runs";
    system "playbook; touch go"; wait'
  asks 'busy lock job'
}

@test "if the caller dies, its shell keeps the terminal" {
  types "dash -c 'lock -c \"kill \$\$; await go\"; :'"
  prompts 143
  touch go
  wait_no_key "$L"
  in_front "$PTY_PID"
  shows place FORE
}

@test "the terminal is given back if the command cannot start" {
  shows "dash -c 'lock /nonexistent; place'" FORE
}

@test "only a run at a terminal has a listener, which ends with the run" {
  local front listener
  hold
  is "$(ps -o comm= --ppid "$HOLDER")" lock-worker
  let_go
  types 'lock sh -c "$SH_HOLD" pid'
  front=$(front_of "$(wait_pidfile pid)")
  listener=$(pgrep -P "$front" -x lock-listener)
  presses '\x03'
  prompts 130
  not test -e "/proc/$listener"
}

@test "a pager works after the command has prompted" {
  types "lock -c 'ask >&2; echo; await go' | (read -r; seq 99 | LESS= less; touch go)"
  sees ready
  types yes
  sees '\b23\b'
  presses q
  prompts 0
  unsaid Stopped "$PTY_DIR/raw"
}

@test "if no shell can bring the job to the foreground, a read fails, and the lock is released" {
  types "(lock -c 'await go; head -n 1 /dev/tty; echo \$? >status' 2>err &)"
  prompts 0
  touch go
  wait_file status
  is "$(<status)" 1
  said err 'Input/output error|I/O error'
  wait_no_key "$L"
}

@test "a script without a shell above it goes on after its command has tried to read the terminal" {
  types "(dash -c 'await go; lock head -n 1 /dev/tty; echo \$? >status' 2>err &)"
  prompts 0
  touch go
  wait_file status
  is "$(<status)" 1
}

@test "as session leader, as under ssh -t, rlock does not hang up a server that the command has started" {
  local server
  pty_open lock -c 'sh -c "$SH_HOLD" pid & await pid'
  server=$(wait_pidfile pid)
  ends 0
  # A SIGHUP would be pending by now, and has the lower number.
  kill -STOP "$server"
  wait_stopped "$server"
}
