#!/usr/bin/env bats
# The manual's advice for runs that join a lock: over ssh, in a rollback, and where they would wait
# for each other.
# shellcheck disable=SC2016,SC2030,SC2031,SC2034,SC2153

load ../lib/rlock
load ../lib/pty
load docs
load deploy
load ssh

# --- ssh -------------------------------------------------------------------------------------------

# remote_setup: ./activate VERSION is the manual's ssh line.  Its remote script logs like a rollout.
remote_setup() {
  ssh_start
  install_deploy
  cp rollout.sh "$T/home/activate.sh"
  printf '%s\n' '#!/bin/bash' "exec <>'$T/stdin'" 'VERSION=$1' "exec $(recipe ssh-nested)" |
    install /dev/stdin activate
  here activate-all.sh "$(quoted 'REMOTE WORK' "trap 'kill")" \
    'for host in web1 web2; do ./activate "$1$host" & pids="$pids $!"; done' \
    'for pid in $pids; do wait "$pid" || failure=$?; done' 'exit "${failure:-0}"'
}

# holder N FIELD: that field of a holder.  The outermost one is number 0.
holder() { rlock --status --json "$K" | jq -r ".holders[$1].$2"; }

breaks() { sh -c "$(recipe dead-command | sed "s/reboot/$K/; s/5c1e07ab/$1/")"; } # ID

# The remote command of the version new* cleans up until `allow cleanup now`.
cleans_up_slowly() {
  local cleanup='trap "" HUP TERM; echo cleanup >>"$T/log"; until [ -e "$T/cleanup.now" ]; do sleep 0.02; done'
  sed -i "2c case \$1 in new*) trap '$cleanup; echo clean >>\"\$T/log\"; exit 1' HUP TERM; esac" \
    "$T/home/activate.sh"
  sed -i '/^set -e/d' "$T/home/activate.sh"
}

has_logged() { [[ $(grep -cx "$2" "$T/log") == "$1" ]]; } # COUNT PATTERN

rollout_is() { here rollout.sh "$(quoted 'SETTING UP' trap)" "$1"; }

# The rollback is a remote run, so it takes the lock.
rolls_back_remotely() {
  here rollback.sh "$(quoted 'SETTING UP' 'exec >>')" './activate old'
  allow activate old
}

@test "after --stop, a rollback that takes the lock follows a remote command that has to be killed" {
  remote_setup
  sed -i "2c trap '' HUP TERM" "$T/home/activate.sh"
  sed -i 's/--kill-after 1m/--kill-after 15s/' deploy
  sed -i 's/--kill-after 20s/--kill-after 5s/' activate
  said deploy 'after 15s'
  said activate 'after 5s'
  rollout_is './activate new'
  rolls_back_remotely

  deploys v1
  has_started 'activate new'
  sh -c "$(incident 2)"
  exits_with 1 "$PID"
  log_is 'activate new,activate old,end'
  no_key
}

@test "after a failure or a cancellation, a rollback that takes the lock follows the remote command" {
  local ending
  remote_setup
  rollout_is './activate new'
  rolls_back_remotely
  for ending in failure cancellation; do
    deploys v1
    has_started 'activate new'
    if [[ $ending == failure ]]; then allow activate new 7; else kill "$PID"; fi
    exits_with 1 "$PID"
    is "$(grep -vx end "$T/log" | paste -sd,)" 'activate new,activate old'
    no_key
    rm -f "$T/activate.new"
    : >"$T/log"
  done
}

@test "a rollback that takes the lock waits for the lease of a remote host that has died" {
  remote_setup
  sed -i 's/--kill-after/-t 4 &/' activate
  rollout_is './activate new'
  rolls_back_remotely
  deploys v1
  has_started 'activate new'
  vanish "$(holder 1 pid)"
  exits_with 1 "$PID"
  said "$T/rollback.log" 'waiting for its turn'
  is "$(tail -n 2 "$T/log" | xargs)" 'activate old end'
}

@test "one dead host: breaking a remote run's ID lets the rollback go on, ahead of the next deploy" {
  local first id
  remote_setup
  rollout_is './activate "$1"'
  rolls_back_remotely
  allow activate v2
  deploys v1
  first=$PID
  has_started 'activate v1'
  deploys v2
  wait_waiters 1
  id=$(holder 1 id)
  vanish "$(holder 1 pid)"
  wait_line "$T/rollback.log" 'waiting for its turn'

  breaks "$id"
  exits_with 1 "$first"
  exits_with 0 "$PID"
  is "$(tail -n 4 "$T/log" | xargs)" 'activate old end activate v2 end'
}

@test "one dead host: after --stop -n, a dead deploy's remote run cleans up before the next deploy" {
  local dead id
  remote_setup
  cleans_up_slowly
  rollout_is './activate "$1"'
  allow activate v2

  # The ssh client is not a child of the deploy, so its connection stays open, as after a power cut.
  bg rlock -k "$K" -t 3m -c 'echo "$RLOCK_TOKENS" >tokens; exec sleep 600'
  dead=$PID
  wait_line tokens .
  RLOCK_TOKENS=$(<tokens) bg ./activate new
  has_started 'activate new'
  id=$(holder 0 id)
  vanish "$dead"
  deploys v2
  wait_waiters 1

  try sh -c "$(quoted 'A BUSY LOCK' 'rlock --stop')"
  is "$status" 75
  has_started cleanup
  has_holders 2
  allow cleanup now
  wait_until "$WAIT_BOUND" has_holders 1
  breaks "$id"
  exits_with 0 "$PID"
  log_is 'activate new,cleanup,clean,activate v2,end'
}

@test "parallel ssh lines take turns, and after --stop, the waiting one does not start" {
  remote_setup
  rollout_is ./activate-all.sh
  allow rollback v1
  deploys v1
  wait_line "$T/log" '^activate web'
  wait_waiters 1
  sh -c "$(incident 2)"
  exits_with 1 "$PID"
  wait_no_key "$L"
  is "$(grep -c activate "$T/log")" 1
}

@test "under one rlock -s, parallel ssh lines overlap, and a rollback follows them however they end" {
  local ending
  remote_setup
  rollout_is "$(recipe ssh-parallel)"
  rolls_back_remotely
  for ending in success failure cancellation stop; do
    echo "$ending"
    deploys v1
    has_started 'activate web1'
    has_started 'activate web2'
    try rlock -n -s -k "$K" true
    is "$status" 75
    sed -i /overlap/d "$T/log"

    case $ending in
    success) allow activate web1; allow activate web2 ;;
    failure) allow activate web1 7; allow activate web2 ;;
    cancellation) kill "$PID" ;;
    stop) sh -c "$(incident 2)" ;;
    esac
    ended "$PID" 30
    if [[ $ending == success ]]; then
      is "$status $(grep -c old "$T/log")" '0 0'
    else
      is "$status $(tail -n 2 "$T/log" | xargs)" '1 activate old end'
    fi
    unsaid overlap "$T/log"
    no_key
    rm -f "$T"/activate.web?
    : >"$T/log"
  done
}

@test "a rollback with the parallel line waits for the cleanups of the rollout's remote commands" {
  local ending
  remote_setup
  cleans_up_slowly
  rollout_is "$(recipe ssh-parallel) new-"
  here rollback.sh "$(quoted 'SETTING UP' 'exec >>')" "$(recipe ssh-parallel) old-"
  allow activate old-web1
  allow activate old-web2
  for ending in INT TERM stop; do
    echo "$ending"
    CI=true deploys v1
    wait_until "$WAIT_BOUND" has_logged 2 'activate new-.*'
    if [[ $ending == stop ]]; then try rlock --stop -n "$K"; else kill "-$ending" "$PID"; fi
    wait_until "$WAIT_BOUND" has_logged 2 cleanup
    wait_until "$WAIT_BOUND" grep -q 'waiting for its turn\|activate old' "$T/rollback.log"
    unsaid old "$T/log"

    allow cleanup now
    exits_with 1 "$PID"
    is "$(grep -o '^clean$\|old' "$T/log" | xargs)" 'clean clean old old'
    no_key
    rm "$T/cleanup.now" "$T/rollback.log"
    : >"$T/log"
  done
}

@test "--stop also stops the remote run of a rollback that has begun" {
  remote_setup
  rollout_is 'exit 7'
  rolls_back_remotely
  rm "$T/activate.old"
  deploys v1
  has_started 'activate old'
  sh -c "$(incident 2)"
  exits_with 2 "$PID"
  log_is 'activate old'
}

@test "in a section, the ssh line waits for that section, unless a nested run starts it" {
  local line
  remote_setup
  allow activate web1
  allow activate web2
  in_section() { try rlock -k "$K" bash -ec "exec 9>/dev/zero; rlock -k $K 9; $1; rlock --unlock 9"; }

  sed 's/-w 10m/-w 1/' activate | install /dev/stdin impatient
  in_section './impatient web1'
  [[ "$status $output" == '75 '*'waiting for its turn'* ]]
  log_is ''

  line=$(recipe ssh-parallel)
  for line in "$line" "${line/ -s/}"; do
    in_section "$line"
    is "$status $(grep -c activate "$T/log")" '0 2'
    : >"$T/log"
  done
}

@test "a command under --token passes its own token over ssh, since the pipeline's makes the run wait" {
  local remote="exec <>'$T/stdin'; ssh -tt web1 rlock -k $K -w 1 --token"
  ssh_start
  TOKEN=$(rlock --acquire -k "$K" -t 1h)
  export TOKEN
  try rlock -k "$K" --token "$TOKEN" bash -c "$remote"' "${TOKEN@Q}" true'
  [[ "$status $output" == '75 '*'waiting for its turn'* ]]
  try rlock -k "$K" --token "$TOKEN" bash -c "$remote"' "${RLOCK_TOKEN@Q}" echo joined'
  [[ "$status $output" == '0 '*joined* ]]
}

# --- one host --------------------------------------------------------------------------------------

@test "the steps of make -j take turns, and overlap under the printed rlock -s" {
  local line
  K=site L=lock:site Q='rlock:queue:{lock:site}'
  printf '%s\n' 'all: a b' 'a b:; rlock -k site ./rollout.sh $@' >Makefile
  unset MAKEFLAGS
  line=$(recipe overlap)

  bg sh -c "exec ${line/rlock -s -k site/}"
  wait_line "$T/log" '^rollout'
  wait_waiters 1
  allow rollout a
  allow rollout b
  exits_with 0 "$PID"
  unsaid overlap "$T/log"

  rm "$T"/rollout.?
  : >"$T/log"
  bg sh -c "exec $line"
  has_started 'rollout a'
  has_started 'rollout b'
  try rlock -n -s -k site true
  is "$status" 75
  allow rollout a
  allow rollout b
  exits_with 0 "$PID"
  no_key
}

@test "both ends of a pipe can take the lock only under rlock -s" {
  local line pipe='until [ -e reading ]; do sleep 0.02; done; rlock -k site -w 1 echo data'
  line=$(recipe overlap)
  printf '%s\n' "all:; @($pipe) | rlock -k site -c 'touch reading; cat'" >Makefile
  unset MAKEFLAGS MAKELEVEL
  try sh -c "$line"
  is "$status $output" '0 data'
  rm reading
  CI=true try sh -c "${line/rlock -s -k site/}"
  [[ $output == *'waiting for its turn'* && $output != *data* ]]
}

@test "in a pipeline, a rollback that takes the lock runs after a failure, a cancellation or --stop" {
  local ending
  recipe gitlab-jobs >jobs.yml
  install_deploy
  mv rollback.sh restore.sh
  here rollback.sh "exec rlock -k $K -w 10m ./restore.sh \"\$1\""
  allow restore v1
  for ending in failure cancellation stop; do
    LOCK_TOKEN=$(rlock --acquire -k "$K" -t 1h) CI_COMMIT_SHA=v1 bg bash -ec "exec $(yaml jobs.yml deploy.script)"
    has_started 'rollout v1'
    case $ending in
    failure) allow rollout v1 7 ;;
    cancellation) kill "$PID" ;;
    stop) sh -c "$(incident 2)" ;;
    esac
    exits_with 1 "$PID"
    is "$ending $(tail -n 2 "$T/log" | xargs)" "$ending restore v1 end"
    rlock --break "$K"
    rm -f "$T/rollout.v1"
    : >"$T/log"
  done
}

@test "the example with a token releases its lock after a failure or --stop, but not after a cancellation" {
  local ending example
  example=$(manual_examples rlock-recipes.7 | grep -z '^TOKEN=' | tr -d '\0')
  here deploy.sh 'exec ./rollout.sh v1'
  for ending in failure stop cancellation; do
    bg perl -e 'setpgrp; exec @ARGV' sh -c "$example"
    has_started 'rollout v1'
    case $ending in
    failure) allow rollout v1 7 ;;
    stop) sh -c "$(incident 2)" ;;
    cancellation) kill -- "-$PID" ;;
    esac
    ended "$PID"
    not is "$status" 0
    if [[ $ending == cancellation ]]; then
      wait_until "$WAIT_BOUND" has_holders 1
      left_of 900000 "$(r pttl "$L")"
    else
      no_key
    fi
    rm -f "$T/rollout.v1"
    : >"$T/log"
  done
}

@test "a deploy that freezes its own key has to roll back first" {
  local rollback="rlock -k $K -w 1 ./rollback.sh v1"
  allow rollback v1
  try rlock -k "$K" -c "$(recipe freeze); $rollback"
  is "$status" 75
  log_is ''
  sh -c "$(recipe thaw)"

  rlock -k "$K" -c "$rollback; $(recipe freeze)"
  log_is 'rollback v1,end'
  try rlock -n -k "$K" true
  is "$status" 75
  sh -c "$(recipe thaw)"
  no_key
}

@test "Python: a child without the descriptor, or a second block, waits even under an outer run" {
  local outer
  here deploy.sh "exec rlock -k $K -w 1 true"
  recipe locked.py >printed.py
  sed '$s/ pass_fds=\[fd\],//' printed.py >without.py
  sed '$s/subprocess.*/with locked("deploy:prod", "1"): pass/' printed.py >twice.py
  for outer in '' "rlock -k $K"; do
    sh -c "$outer python3 printed.py"
    try sh -c "$outer python3 without.py"
    [[ "$status $output" == '1 '*'exit status 75'* ]]
    try sh -c "$outer python3 twice.py"
    [[ "$status $output" == '1 '*'exit status 75'* ]]
  done
}
