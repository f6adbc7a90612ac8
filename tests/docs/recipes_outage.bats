#!/usr/bin/env bats
# AN OUTAGE in rlock-troubleshooting(7), step by step.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/pty
load docs
load deploy

# step TEXT: prints the command in the running text that begins like this.
step() { quoted 'AN OUTAGE' "$1" | grep .; }

# cron_starts: the manual's marked line for nightly, in the background.  Its period has begun in this
# minute, and lasts a day.
cron_starts() {
  here "$T/bin/nightly" 'echo nightly >>"$T/ran"'
  [[ -e line ]] || {
    echo "PATH=$PATH"
    recipe crontab | sed "/-k nightly/!d; s/^0 2/$(date '+%-M %-H')/; s/--attempts/--grace 1h &/"
  } | rlock --crontab - | sed -n 's/^[0-9].* rlock -k/exec rlock -v -k/p' >line
  bg sh line 2>"$T/cron.err"
}

waits_for_server() { wait_line "$1" 'trying again'; }

@test "in an outage, --doctor tells whether a host reaches the server, and an empty one locks, but has no freeze" {
  sh -c "$(incident 1)"
  try sh -c "$(step 'rlock --doctor')"
  [[ $output == *"ok    url"* && $output != *'Connection refused'* ]]
  redis_down
  try sh -c "$(step 'rlock --doctor')"
  [[ $status != 0 && $output == *'Connection refused'* ]]

  rm -r "$REDIS_DIR"/appendonly*
  redis_up
  rolls_out v1
  try rlock -n -k "$K" true
  is "$status" 75
}

@test "in an outage, a marked line waits for the server, and then runs" {
  redis_down
  cron_starts
  waits_for_server "$T/cron.err"
  redis_up
  end_suspicion lock:nightly
  exits_with 0 "$PID"
  ran 1
}

@test "in an outage, a waiting job that is ended does not run, and no host repeats work that is then recorded" {
  local found
  redis_down
  cron_starts
  waits_for_server "$T/cron.err"
  found=$(sh -c "$(step pgrep)" | grep "^$PID ")
  [[ $found == *' -k nightly '* ]]
  kill "${found%% *}"
  exits_with 143 "$PID"
  nightly

  redis_up
  sh -c "$(sed 's/ -c .*//' line) --force true"
  cron_starts
  exits_with 0 "$PID"
  said "$T/cron.err" skipped
  ran 1
}

@test "in an outage, a hotfix follows the rollback of the running deploy, and a canceled one never starts" {
  local running
  install_deploy plain
  sed -i 's/-t 3m/-t 8/' deploy
  allow rollback v1
  rolls_out v1
  running=$PID
  deploys v2
  wait_waiters 1

  redis_down
  kill "$PID"
  exits_with 143 "$PID"
  pass_ms 8000
  log_is 'rollout v1,rollback v1,end'

  allow rollout v41.1
  sh -c "$(recipe hotfix-without-server)"
  exits_with 76 "$running"
  redis_up
  next_deploy_runs
  log_is 'rollout v1,rollback v1,end,rollout v41.1,end,rollout next,end'
  unsaid v41.1 <(rlock --runs "$K")
}

@test "in an outage, a script that takes unfinished:prod refuses, and only the rollout itself runs" {
  redis_down
  allow rollout v41.1
  try sh -c "$(recipe hotfix-without-server)"
  is "$status" 75
  log_is ''

  sh -c "$(step '.\/rollout.sh')"
  log_is 'rollout v41.1,end'
}
