#!/usr/bin/env bats
# When the command has the terminal from the start, and when the caller keeps it.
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

@test "a playbook asks for confirmation, alone, before tee, and in a pipeline inside -c" {
  asks 'lock playbook'
  asks 'lock playbook 2>&1 | tee log'
  asks 'lock -c "playbook | cat"'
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
  shows 'timeout 30 lock place' FORE
  shows "dash -c 'lock lock2 place | tee; :'" FORE
  shows "lock -c 'lock2 place; place'" 'FORE\nFORE'
}

@test "the command is in the foreground under a sudo that has no terminal of its own" {
  ln -s "$(type -P perl)" bin/sudo
  shows "sudo -e '\$SIG{CHLD} = sub { exit }; fork or exec qw(lock place); sleep 1 for 1 .. 30'" FORE
}

@test "the command is in the foreground under just, npm, uv and any timeout, but not under go-task" {
  local name
  stand_in runner python3 'import subprocess, sys, threading
with open("/proc/self/comm", "w") as comm: comm.write(sys.argv[1])
threading.Thread(target=subprocess.call, args=[sys.argv[2:]]).start()'
  for name in just 'npm run deploy' uv timeout; do
    shows "runner '$name' lock place" FORE
  done
  shows 'runner just lock place | cat' BACK
  shows 'runner uvicorn lock place' BACK
  shows 'runner task lock place' BACK
  asks 'lock runner task playbook'
  asks 'runner task lock -c "stty echo; playbook"'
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

@test "a prompt works under timeout and strace" {
  asks 'lock timeout --foreground 30 ask'
  asks 'lock timeout 30 ask'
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

@test "a caller outside rlock's PID namespace keeps the terminal" {
  needs_root
  shows "dash -c '${UNSHARE[*]} -pf --mount-proc lock place; place'" 'BACK\nFORE'
}

@test "in other pipelines, the neighbors keep the terminal" {
  shows 'lock place | cat' BACK
  shows 'lock place | tee | cat' BACK
  shows 'yes | lock place' BACK
  shows 'echo $(lock place)' BACK
  shows "lock -c 'echo; await go' | (read -r; place; touch go)" FORE
  shows 'stty tostop; lock place | tee' BACK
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

@test "without a usable wchan, a script lends the terminal on demand, and a prompt from the start" {
  local file
  echo -n 0 >zero
  echo -n new_name >renamed
  stand_in lock sh 'export ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0
    LD_PRELOAD=$RLOCK_PROGS/no_wchan exec "$RLOCK" -k "$K" "$@"'
  for file in missing zero renamed; do
    shows "export WCHAN=$file; dash -c 'lock place; :'" BACK
    asks "dash -c 'lock ask && :'"
    asks "dash -c 'lock like-docker && :'"
    shows 'lock place' FORE
  done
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

@test "in a script's pipeline, the neighbors keep the terminal" {
  shows "dash -c 'lock place | cat; :'" BACK
}
