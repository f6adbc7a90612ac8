#!/usr/bin/env bats
# The scripts of rlock-deploys(7) in CI: cancellations, pipelines with several jobs, and ssh.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/pty
load docs
load deploy
load ssh

# --- cancellations ---------------------------------------------------------------------------------

# job VERSION: starts a deploy as a runner does, in a process group of its own.  Sets JOB.
job() {
  local line
  line=$(quoted 'CONTINUOUS INTEGRATION' 'exec ..deploy' | sed 's/\\(dq/"/g')
  VERSION=$1 bg perl -e 'setpgrp; exec @ARGV' bash -ec "$line" >"$T/$1.out" 2>&1
  JOB=$PID
}

# GitHub signals the step's process, and GitLab its process group.
github_cancels() { kill -INT "$JOB"; }
gitlab_cancels() { kill -TERM -- "-$JOB"; }
github_loses_patience() { kill -TERM "$JOB"; }
gitlab_loses_patience() { kill -KILL -- "-$JOB"; }

# reach PHASE: starts a job with the version v1, and waits until it stays in this phase.
reach() {
  rm -f "$T"/{paused,rollout.*,rollback.*}
  : >"$T/log"
  case $1 in
  queue) hold ;;
  check) echo '--status freeze:prod' >"$T/pause" ;;
  begin) echo '--acquire *' >"$T/pause" ;;
  rollback) allow rollout v1 7 ;;
  finish) echo '--release *' >"$T/pause"; allow rollout v1 ;;
  esac

  job v1
  case $1 in
  queue) wait_waiters 1 ;;
  rollout | rollback) has_started "$1 v1" ;;
  *) wait_file "$T/paused" ;;
  esac
}

canceled_in_each_phase() { # SYSTEM
  local phase
  for phase in queue check begin; do
    reach "$phase"
    "$1_cancels"
    ended "$JOB"
    not is "$status" 0
    [[ $phase != queue ]] || let_go
    rm -f "$T/pause"
    log_is ''
    next_deploy_runs
  done

  for phase in rollout rollback; do
    echo "a quick rollback, canceled in the $phase"
    reach "$phase"
    "$1_cancels"
    has_started 'rollback v1'
    pass_ms 300
    allow rollback v1
    exits_with 1 "$JOB"
    is "$(tail -n 2 "$T/log" | xargs)" 'rollback v1 end'
    next_deploy_runs

    echo "a slow rollback, canceled in the $phase"
    reach "$phase"
    "$1_cancels"
    has_started 'rollback v1'
    pass_ms 300 # rlock takes two signals within 0.2 seconds for one
    "$1_loses_patience"
    exits_with 137 "$JOB"
    is "$(tail -n 1 "$T/log")" 'rollback v1'
    next_deploy_is_refused v1
  done

  reach finish
  "$1_cancels"
  pass_ms 300
  rm "$T/pause"
  ended "$JOB"
  log_is 'rollout v1,end'
  next_deploy_runs
}

@test "GitHub cancels a deploy in each phase: the next one is refused only after a cut rollback" {
  canceled_in_each_phase github
}

@test "GitLab cancels a deploy in each phase: the next one is refused only after a cut rollback" {
  canceled_in_each_phase gitlab
}

@test "without unfinished:prod, a queued deploy starts once a cut rollback is dead" {
  local system
  install_deploy
  for system in github gitlab; do
    reach rollout
    allow rollout queued
    deploys queued
    wait_waiters 1
    "${system}_cancels"
    has_started 'rollback v1'
    pass_ms 300
    "${system}_loses_patience"
    exits_with 0 "$PID"
    log_is 'rollout v1,rollback v1,rollout queued,end'
  done
}

@test "after a runner is killed, the lock stays until it expires, and the next deploy is refused" {
  local phase worker
  for phase in rollout rollback; do
    reach "$phase"
    worker=$(worker_of "$JOB")
    kill -STOP -- "$JOB" "$worker" "-$worker"
    # The worker comes first: once its front is dead, the kernel continues it, and it releases the lock.
    kill -KILL -- "-$worker" "$worker" "$JOB"
    exits_with 137 "$JOB"
    left_of 180000 "$(r pttl "$L")"
    r pexpire "$L" 1
    next_deploy_is_refused v1
  done
}

# --- pipelines -------------------------------------------------------------------------------------

# take github|gitlab: runs the first job of that pipeline, and sets STEP and RELEASE_STEP to the others.
take() {
  recipe "$1-jobs" >jobs.yml
  rm -f lock.env "$T"/roll{out,back}.*
  : >"$T/log"
  export CI=true GITHUB_OUTPUT=lock.env GITHUB_SHA=v1 CI_COMMIT_SHA=v1 TOKEN LOCK_TOKEN

  if [[ $1 == github ]]; then
    bash -ec "$(yaml jobs.yml jobs.take.steps.1.run)"
    STEP=$(yaml jobs.yml jobs.deploy.steps.2.run) RELEASE_STEP=$(yaml jobs.yml jobs.release.steps.1.run)
  else
    bash -ec "$(yaml jobs.yml take.script)"
    STEP=$(yaml jobs.yml deploy.script) RELEASE_STEP=$(yaml jobs.yml release.script)
  fi
  TOKEN=$(cut -d= -f2- lock.env)
  LOCK_TOKEN=$TOKEN
}

step() {
  bg perl -e 'setpgrp; exec @ARGV' bash -ec "$STEP" >"$T/step.out" 2>&1
  JOB=$PID
}

@test "if a pipeline's last job comes early, the deploy runs to its end under the lock" {
  local system
  for system in github gitlab; do
    take "$system"
    step
    has_started 'rollout v1'
    allow rollout queued
    deploys queued
    wait_waiters 1

    try bash -ec "$RELEASE_STEP"
    is "$status $output" '0 '
    try bash -ec "$STEP"
    is "$status" 76
    wait_waiters 1
    allow rollout v1
    exits_with 0 "$PID"
    exits_with 0 "$JOB"
    log_is 'rollout v1,end,rollout queued,end'
  done
}

@test "a pipeline's deploy that fails or is canceled rolls back, and the last job frees the lock" {
  local system ending
  for system in github gitlab; do
    for ending in fails "${system}_cancels"; do
      take "$system"
      step
      has_started 'rollout v1'
      if [[ $ending == fails ]]; then allow rollout v1 7; else "$ending"; fi
      has_started 'rollback v1'
      allow rollback v1
      ended "$JOB"
      not is "$status" 0
      wait_until "$WAIT_BOUND" has_holders 1
      bash -ec "$RELEASE_STEP"
      no_key
      is "$(tail -n 2 "$T/log" | xargs)" 'rollback v1 end'
      next_deploy_runs
    done
  done
}

# runner_dies: suspends all processes of the job, and then kills them.  Children come first, because
# the kernel resumes a process group that has lost its parent.
runner_dies() {
  local pids=("$JOB") i
  for ((i = 0; i < ${#pids[@]}; i++)); do
    kill -STOP "${pids[i]}" || continue
    mapfile -t -O "${#pids[@]}" pids < <(pgrep -P "${pids[i]}")
  done
  for ((i--; i >= 0; i--)); do kill -KILL "${pids[i]}" || true; done
  exits_with 137 "$JOB"
}

@test "the retry of a pipeline's killed job waits for its lease, and then deploys" {
  local system quicker='s/-w 5m -t 3m/-w 10 -t 6/; s/-t 3m/-t 6/'
  install_deploy
  sed -i "$quicker" deploy
  for system in github gitlab; do
    take "$system"
    STEP=$(sed "$quicker" <<<"$STEP")
    step
    has_started 'rollout v1'
    runner_dies

    allow rollout v1
    try bash -ec "$STEP"
    [[ "$status $output" == '0 '*'waiting for its turn'* ]]
    bash -ec "$RELEASE_STEP"
    log_is 'rollout v1,rollout v1,end'
    no_key
  done
}

@test "one dead host: breaking a killed job's ID lets the retry start, and the pipeline keeps its lock" {
  local id
  install_deploy
  take github
  step
  has_started 'rollout v1'
  id=$(rlock --status --json "$K" | jq -r ".holders[] | select(.pid == $JOB).id")
  runner_dies

  sh -c "$(recipe dead-command | sed "s/reboot/$K/; s/5c1e07ab/$id/")"
  is "$(rlock --status --json "$K" | jq -r '.holders[].token')" "$TOKEN"
  allow rollout v1
  step
  exits_with 0 "$JOB"
  log_is 'rollout v1,rollout v1,end'
}

@test "a pipeline's parallel jobs take turns, and --stop keeps the waiting one from starting" {
  local first
  take github
  step
  first=$JOB
  has_started 'rollout v1'
  GITHUB_SHA=v2 step
  wait_line "$T/step.out" 'waiting for its turn'
  allow rollout v2
  allow rollback v1
  sh -c "$(incident 2)"
  exits_with 76 "$JOB"
  exits_with 1 "$first"
  log_is 'rollout v1,rollback v1,end'
}

@test "with -s, a pipeline's matrix deploys at the same time, and other deploys stay out" {
  local system first
  install_deploy
  for system in github gitlab; do
    take "$system"
    STEP=${STEP/--token/-s --token}
    step
    first=$JOB
    has_started 'rollout v1'
    GITHUB_SHA=v2 CI_COMMIT_SHA=v2 step
    has_started 'rollout v2'
    try rlock -n -s -k "$K" true
    is "$status" 75

    allow rollout v1
    allow rollout v2
    exits_with 0 "$first"
    exits_with 0 "$JOB"
    bash -ec "$RELEASE_STEP"
    no_key
  done
}

@test "a pipeline outlasts a restart of the server between its jobs, and the history has its deploy" {
  local system
  for system in github gitlab; do
    take "$system"
    allow rollout v1
    redis_down
    step
    pass_ms 2500 # longer than a step without -w would try
    redis_up
    exits_with 0 "$JOB"
    try bash -ec "$RELEASE_STEP"
    is "$status $output" '0 '
    log_is 'rollout v1,end'
    is "$(rlock --runs --json "$K" | jq -r .note | head -n 1)" v1
    no_key
  done
}

@test "a pipeline obeys a freeze, and its last job does not lift it" {
  take github
  sh -c "$(incident 1)"
  step
  exits_with 75 "$JOB"
  bash -ec "$RELEASE_STEP"
  try ./deploy v2
  [[ "$status $output" == '75 '*INC-42* ]]
  log_is ''
}

@test "--stop gives a pipeline's rollback more than five seconds, and a hotfix follows the last job" {
  take gitlab
  step
  has_started 'rollout v1'
  bg sh -c "$(incident 2)"
  has_started 'rollback v1'
  pass_ms 5500
  allow rollback v1
  ended "$JOB"
  not is "$status" 0
  ended "$PID"

  allow rollout v2
  deploys v2 hotfix
  wait_waiters 1
  bash -ec "$RELEASE_STEP"
  exits_with 0 "$PID"
  log_is 'rollout v1,rollback v1,end,rollout v2,end'
}

@test "every command under --token in the manual has a -w above its -t" {
  cat "$MANUAL"/*.[1-9] | grep -E 'rlock -k .* --token' >printed
  is "$(lines printed)" 3
  is "$(perl -ne 'print unless / -w (\d+)m -t (\d+)m\b/ && $1 > $2' printed)" ''
}

# --- ssh -------------------------------------------------------------------------------------------

ODD_VERSION="v1 \"it's\" \$(id)"

@test "through a deploy host, a killed CI job's rollback runs to its end under the lock" {
  ssh_start
  cp deploy under-lock.sh roll*.sh "$T/home"
  VERSION=$ODD_VERSION ssh_bg "$(recipe deploy-host)"
  has_started "rollout $ODD_VERSION"
  kill -KILL "$PID"

  has_started "rollback $ODD_VERSION"
  allow rollout queued
  deploys queued
  wait_waiters 1
  allow rollback "$ODD_VERSION"
  exits_with 0 "$PID"
  log_is "rollout $ODD_VERSION,rollback $ODD_VERSION,end,rollout queued,end"
  is "$(<"$T/home/rollback.log")" "rollback $ODD_VERSION"
}

@test "with RLOCK_TOKENS, a command behind ssh joins its caller's lock, and keeps it to its end" {
  local caller
  ssh_start
  cp rollout.sh "$T/home/activate.sh"
  sed -i "2c trap '' HUP" "$T/home/activate.sh"
  printf '%s\n' '#!/bin/bash' 'VERSION=$1' "$(recipe ssh-nested)" >rollout.sh
  VERSION=$ODD_VERSION ssh_bg './deploy "$VERSION"'
  caller=$PID
  has_started "activate $ODD_VERSION"
  allow activate "$ODD_VERSION"
  exits_with 0 "$caller"
  no_key

  # The caller is killed, and the remote command goes on.
  ssh_bg 'exec ./deploy v2'
  has_started 'activate v2'
  kill -KILL "$PID"
  ended "$PID"
  bg rlock -k "$K" flock -n "$T/busy" true
  wait_waiters 1
  pass_ms 300
  allow activate v2
  exits_with 0 "$PID"
}
