#!/usr/bin/env bats
# The scripts of rlock-deploys(7), as people use them.  recipes_deploy_ci.bats has what CI does to them.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/pty
load docs
load deploy

@test "a deploy exits with 0, 1 or 2, and the history has its version, with or without unfinished:prod" {
  local form
  for form in plain unfinished; do
    install_deploy "$form"
    allow rollout "it's good"
    allow rollout bad 7
    allow rollback bad
    allow rollout worse 7
    allow rollback worse 7
    env -C / "$PWD/deploy" "it's good"
    not ./deploy bad
    not ./deploy worse
    log_is "rollout it's good,end,rollout bad,end,rollback bad,end,rollout worse,end,rollback worse,end"
    is "$(rlock --runs --json "$K" | jq -r '"\(.exit_status) \(.note)"' | head -n 3 | paste -sd,)" \
      "2 worse,1 bad,0 it's good"
    : >"$T/log"
  done
  next_deploy_is_refused worse
}

@test "nothing is deployed without a version, or by the inner script without the lock" {
  allow rollout v1
  try ./deploy ''
  [[ $status != 0 && $output == *'usage: deploy VERSION [hotfix]' ]]
  try ./under-lock.sh v1
  is "$status $output" '64 use ./deploy'
  try rlock -k other ./under-lock.sh v1
  is "$status" 64
  log_is ''
}

@test "without a URL, a deploy needs /etc/rlock.conf" {
  allow rollout v1
  sed -i "s,/etc/,$T/," deploy
  try env -u RLOCK_URL -u RLOCK_CONFIG ./deploy v1
  [[ "$status $output" == '64 '*rlock.conf*'No such file'* ]]
  log_is ''

  echo "url = $RLOCK_URL" >"$T/rlock.conf"
  env -u RLOCK_URL -u RLOCK_CONFIG ./deploy v1
  log_is 'rollout v1,end'
}

@test "a freeze lets the running deploy finish, and refuses two queued ones with its note" {
  local running first
  rolls_out v1
  running=$PID
  deploys v2
  first=$PID
  deploys v3
  wait_waiters 2

  sh -c "$(incident 1)"
  allow rollout v1
  exits_with 0 "$running"
  exits_with 75 "$first"
  exits_with 75 "$PID"
  said "$T/v2.out" INC-42
  said "$T/v3.out" INC-42
  log_is 'rollout v1,end'

  sh -c "$(incident 4)"
  next_deploy_runs
}

@test "two freezes stand at once, and each has to be lifted" {
  sh -c "$(incident 1)"
  sh -c "$(incident 1 s/INC-42/INC-43/)"
  try ./deploy v1
  [[ "$status $output" == '75 '*INC-42*INC-43* || "$status $output" == '75 '*INC-43*INC-42* ]]

  sh -c "$(incident 4)"
  try ./deploy v1
  [[ "$status $output" == '75 '*INC-43* && $output != *INC-42* ]]
  log_is ''

  sh -c "$(incident 4 s/INC-42/INC-43/)"
  next_deploy_runs
}

@test "two hotfixes take turns, and leave the freeze in place" {
  local first
  sh -c "$(incident 1)"
  rolls_out v1 hotfix
  first=$PID
  deploys v2 hotfix
  wait_waiters 1
  allow rollout v2
  allow rollout v1
  exits_with 0 "$first"
  exits_with 0 "$PID"

  HOTFIX=true hotfix=true try ./deploy v3
  is "$status" 75
  log_is 'rollout v1,end,rollout v2,end'
}

@test "an incident: --stop waits for the rollback, and then only the hotfix is deployed" {
  local form running queued
  for form in plain unfinished; do
    install_deploy "$form"
    rolls_out "$form"
    running=$PID
    deploys queued
    queued=$PID
    wait_waiters 1

    sh -c "$(incident 1)"
    bg sh -c "$(incident 2)"
    has_started "rollback $form"
    pass_ms 300
    alive "$PID"
    allow rollback "$form"
    exits_with 0 "$PID"
    exits_with 1 "$running"
    exits_with 75 "$queued"

    allow rollout v41.1
    sh -c "$(incident 3)"
    sh -c "$(incident 4)"
    log_is "rollout $form,rollback $form,end,rollout v41.1,end"
    next_deploy_runs
    : >"$T/log"
  done
}

@test "the rollback waits for a step of the rollout that is slow to stop" {
  here tool 'trap "" TERM' 'echo tool >>"$T/log"' 'until [ -e "$T/go" ]; do sleep 0.02; done' 'echo end >>"$T/log"'
  here rollout.sh "$(quoted 'SETTING UP' trap)" ./tool 'echo switched >>"$T/log"'
  allow rollback v1
  deploys v1
  has_started tool
  kill "$PID"
  pass_ms 500
  touch "$T/go"
  exits_with 1 "$PID"
  log_is 'tool,end,rollback v1,end'
}

@test "the step of a killed rollout keeps the lock, and unfinished:prod stays held" {
  local form signal
  here rollout.sh 'sh -c "$SH_HOLD" step.pid &' 'echo $$ >rollout.pid' wait
  allow rollback v1
  ulimit -c 0
  for form in plain:KILL unfinished:SEGV; do
    signal=${form#*:}
    install_deploy "${form%:*}"
    rm -f ./*.pid
    deploys v1
    wait_file step.pid
    kill "-$signal" "$(wait_pidfile rollout.pid)"
    exits_with 137 "$PID"
    is "$(tail -n 2 "$T/log" | xargs)" 'rollback v1 end'
    is_key
    kill "$(<step.pid)"
    wait_no_key "$L"
  done
  rlock --status unfinished:prod
}

@test "a rollback that outlasts --kill-after blocks the next deploy" {
  sed -i 's/--kill-after 1m/--kill-after 2/' deploy
  rolls_out v1
  sh -c "$(incident 2)"
  exits_with 137 "$PID"
  log_is 'rollout v1,rollback v1'
  next_deploy_is_refused v1
}

# interrupted_by COMMAND: a deploy at a terminal rolls back while another one is queued.
interrupted_by() {
  local form
  for form in plain unfinished; do
    install_deploy "$form"
    pty_start
    types "./deploy $form"
    has_started "rollout $form"
    allow rollout queued
    deploys queued
    wait_waiters 1

    "$1" "$form"
    pass_ms 300
    allow rollback "$form"
    exits_with 0 "$PID"
    log_is "rollout $form,rollback $form,end,rollout queued,end"
    pty_stop
    : >"$T/log"
  done
}

@test "after Ctrl-C, even a second one, the rollback ends before the next deploy starts" {
  presses_twice() {
    presses '\x03'
    has_started "rollback $1"
    pass_ms 300
    presses '\x03'
  }
  interrupted_by presses_twice
}

@test "after a hangup, the rollback ends before the next deploy starts" {
  closes_terminal() {
    hangs_up
    has_started "rollback $1"
  }
  interrupted_by closes_terminal
}

@test "at a terminal, a deploy waits neither in a pager nor at a prompt" {
  git init -q .
  git -c user.name=a -c user.email=a@example.com commit -q --allow-empty -m first
  here pager 'read -r key </dev/tty'
  git config core.pager ./pager
  here rollout.sh 'git log -1' 'read -r answer || echo no answer >>"$T/log"' \
    'echo url=https://example.com | git credential fill || echo no password >>"$T/log"' \
    'ssh-keygen -q -t ed25519 -N secret -f key' 'ssh-keygen -y -f key || echo no passphrase >>"$T/log"'
  pty_open ./deploy v1
  ends 0
  log_is 'no answer,no password,no passphrase'
}

@test "if a stop ends the app that the rollback has started, the deploy does not exit with 1" {
  here rollback.sh "setsid -f env --default-signal sh -c 'echo \$\$ >app.pid; exec sleep 30'" 'until [ -s app.pid ]; do sleep 0.02; done'
  rolls_out v1
  rlock --stop "$K"
  exits_with 143 "$PID"
  said "$T/v1.out" "exited with 1, but counts as killed: SIGTERM has ended [a-z]+ \\(pid $(<app.pid)\\)"
  is "$(rlock --runs --json "$K" | jq .exit_status)" 143
}

# The shell reports the rollout's death on stderr, and gets SIGPIPE for that.
@test "a stopped deploy rolls back even if nobody reads its output any more" {
  local form reader
  sed -i '/^trap/d' rollout.sh # as for a program that dies of the signal
  mkfifo "$T/pipe"
  for form in plain unfinished; do
    install_deploy "$form"
    bg cat "$T/pipe" >/dev/null
    reader=$PID
    bg env --default-signal=PIPE ./deploy "$form" >"$T/pipe" 2>&1
    has_started "rollout $form"
    kill "$reader"
    wait_gone "$reader"
    allow rollback "$form"
    kill "$PID"
    exits_with 1 "$PID"
    log_is "rollout $form,rollback $form,end"
    next_deploy_runs
    : >"$T/log"
  done
}

@test "a deploy is refused if the server is down at the freeze check, but not after a restart just before it" {
  allow rollout v1
  echo '--status freeze:prod' >"$T/pause"
  deploys v1
  wait_file "$T/paused"
  redis_down
  rm "$T/pause"
  wait_line "$T/v1.out" 'freeze:prod: .*(No such file|refused)'
  redis_up
  exits_with 75 "$PID"
  log_is ''

  wait_no_key "$L"
  rm "$T/paused"
  echo '--status freeze:prod' >"$T/pause"
  deploys v1
  wait_file "$T/paused"
  redis_down
  redis_up
  rm "$T/pause"
  exits_with 0 "$PID"
  log_is 'rollout v1,end'
}

@test "a freeze and unfinished:prod survive a restart of the server" {
  allow rollout v1 7
  allow rollback v1 7
  not ./deploy v1
  sh -c "$(incident 1)"
  redis_down
  redis_up
  try ./deploy v2
  [[ "$status $output" == '75 '*INC-42* ]]
  sh -c "$(incident 4)"
  next_deploy_is_refused v1
}

@test "a deploy that ends during an outage still releases unfinished:prod" {
  rolls_out v1
  redis_down
  allow rollout v1
  has_started end
  pass_ms 2500 # longer than a release without -w would try
  redis_up
  exits_with 0 "$PID"
  next_deploy_runs
}
