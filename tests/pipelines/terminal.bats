#!/usr/bin/env bats
# Ansible skips a confirmation if it is not in the foreground of its terminal.
# shellcheck disable=SC2016

load ../lib/rlock
load ../docs/docs
load ../lib/pty
load pipelines

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  project_setup
  export LC_ALL=C.UTF-8 ANSIBLE_REMOTE_TEMP=$T/tmp
  export PLAY='ansible-playbook -c local -i web1, play.yml'
  cat >play.yml <<'END'
- hosts: all
  gather_facts: false
  tasks:
  - pause: {prompt: Sure}
    register: answer
  - debug: {msg: 'got [{{ answer.user_input }}]'}
END
  pty_start
}

teardown() {
  pty_stop
  project_teardown
}

# confirms LINE: the play gets its answer from the terminal.
confirms() {
  types "$1"
  sees Sure
  wait_until "$WAIT_BOUND" answer
  prompts 0
  no_key
}

# Ansible discards the input that comes before it is ready.
answer() {
  pty modes
  [[ $REPLY != *-icanon* ]] || presses 'yes\r'
  sees 'got \[yes\]' 1
}

@test "Ansible waits for its confirmation in a pipeline, in a command substitution and under timeout" {
  confirms 'rlock -k $K $PLAY | sed -u "s/^/log: /"'
  confirms 'log=$(rlock -k $K $PLAY | tee /dev/tty)'
  confirms 'rlock -k $K timeout 100 $PLAY'
}

@test "Ansible waits for its confirmation under Node.js, Python and make -j" {
  echo 'require("child_process").spawn("rlock", process.argv.slice(2), { stdio: "inherit" })' >call.js
  echo 'import subprocess, sys; subprocess.run(["rlock"] + sys.argv[1:], timeout=100)' >call.py
  printf '%s\n' 'all: a b' 'a:;@rlock -k $$K $$PLAY; touch played' \
    'b:;@until [ -e played ]; do sleep 0.1; done' >Makefile
  confirms 'node call.js -k $K $PLAY'
  confirms 'python3 call.py -k $K $PLAY'
  confirms 'make -j2'
}
