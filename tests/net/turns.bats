#!/usr/bin/env bats
# Runs that join a lock take turns over TLS, as a restricted user, with Sentinel, and in a cluster,
# and if they have to poll.  turns_majority.bats covers several servers, and servers/servers.bats
# covers twemproxy.
# shellcheck disable=SC2016,SC2153

load ../lib/net
load ../lib/cluster
load ../lib/sentinel
load ../lib/tls
load ../docs/docs
load turns

setup_file() {
  certificates
  redis_start --tls
}
teardown_file() {
  redis_stop
  rm -rf "$CERTS"
}
setup() { rlock_setup; }
teardown() {
  rlock_teardown
  [[ -z ${CLUSTER:-} ]] || cluster_stop
}

@test "nested runs and steps take turns over TLS" {
  export SSL_CERT_FILE=$CERTS/ca.crt
  RLOCK_URL=rediss://127.0.0.1:$REDIS_TLS_PORT all_take_turns
}

# use_manuals_user [RULES...]: with these changes to its permissions.
use_manuals_user() {
  r acl deluser jobs
  eval "$(setuser_command <"$MANUAL/rlock-admin.7")"
  is "$(r acl setuser jobs "$@")" OK
  export RLOCK_URL=unix://jobs:secret@$REDIS_SOCK
}

@test "the manual's user has all permissions that nested runs and steps need to take turns" {
  use_manuals_user
  r acl log reset
  all_take_turns
  is "$(r acl log)" ''
}

@test "with the manual's user, --stop and --break cancel the runs that wait for their turn" {
  use_manuals_user
  scenarios stop_cancels_waiting_runs 'loss_cancels_waiting_steps rl --break'
}

# polling SCENARIO...: its runs cannot subscribe.
polling() {
  local scenario
  use_manuals_user -subscribe
  for scenario; do
    scenarios "$scenario"
    said "$T/b.err" polling
  done
}

@test "nested runs and steps take turns if they have to poll" {
  polling siblings_take_turns steps_take_turns step_outlasts_release
}

@test "a run that polls for its turn exits with 76 after --stop" {
  polling stop_cancels_waiting_runs stop_cancels_waiting_steps
}

@test "a run that polls for its turn exits with 76 after --break" {
  polling loss_cancels_waiting_{runs,steps}' rl --break'
}

@test "a run that polls for its turn exits with 76 if the server loses its data" {
  polling loss_cancels_waiting_{runs,steps}' r flushall'
}

@test "a run that polls for its turn exits with 76 if its outer run is killed, but starts if that has ended" {
  polling death_cancels_waiting_runs orphan_still_runs
}

@test "nested runs and steps take turns with Sentinel" {
  deploy
  RLOCK_URL=$URL all_take_turns
}

# The replicas have all that the runs have written so far.
kill_primary() {
  wait_until 15 _replicas 2
  kill -KILL "$PRIMARY_PID"
  wait_until 30 _moved
  wait_until 30 rl --status
}

through_failover() {
  deploy
  RLOCK_URL=$URL "$1" kill_primary
}

@test "nested runs take turns through a failover" { through_failover siblings_take_turns; }
@test "steps take turns through a failover" { through_failover steps_take_turns; }
@test "a step keeps a released lock through a failover" { through_failover step_outlasts_release; }

@test "nested runs and steps take turns in a cluster" {
  cluster_start --cluster-node-timeout 5000
  all_take_turns
}

begin_move() {
  local from
  from=$(owner "$(slot "$L")")
  MOVE=("$(slot "$L")" "$from" $((from % 3 + 1)))
  migrate_begin "${MOVE[@]}"
}

move_lock() {
  begin_move
  migrate_keys "${MOVE[@]}"
  migrate_end "${MOVE[@]}"
}

@test "nested runs and steps take turns after their lock has moved to another primary" {
  cluster_start --cluster-node-timeout 5000
  scenarios {siblings_take_turns,steps_take_turns,step_outlasts_release}' move_lock'
}

# keeps_turn_during_move OPTIONS...: of two runs that join the lock.
keeps_turn_during_move() {
  hold_as a -t 3 "$@"
  await_turn b "$@"
  begin_move
  pass_ms 3200 # longer than the lease
  migrate_keys "${MOVE[@]}"
  pass_ms 3200
  migrate_end "${MOVE[@]}"

  asking_gives 75 "$@"
  not test -e "$T/b.pid"
  succeeds a b
}

@test "a nested run keeps its turn while its lock moves for longer than its lease" {
  cluster_start --cluster-node-timeout 5000
  hold_as outer -t 3
  below outer keeps_turn_during_move
  succeeds outer
}

@test "a step keeps its turn and its token while its lock moves for longer than their leases" {
  local token
  cluster_start --cluster-node-timeout 5000
  token=$(rl --acquire -t 3)
  keeps_turn_during_move --token "$token"
  rl --release --token "$token"
}

_is_held_back() { [[ $(r get "rlock:outage:{$L}") == wait ]]; }

# waiter_outlasts_cleanup before|after: when the waiter comes, compared to the nested run.  The outer
# command stops at once, but the nested one needs time to clean up.
waiter_outlasts_cleanup() {
  hold_as outer -t 30
  [[ $1 != before ]] || await_lock rival --connect-timeout 100
  below outer bg rl -t 30 --kill-after 20 -c 'trap "echo >\"$T/cleans\"" TERM; echo $$ >"$T/inner.pid"
    until [ -e "$T/inner.go" ]; do sleep 0.05; done' 2>"$T/inner.err"
  wait_file "$T/inner.pid"
  [[ $1 != after ]] || await_lock rival --connect-timeout 100
  wait_until "$WAIT_BOUND" _wait_state "$(worker_of "$PID_rival")" S

  redis_restart
  ends_with 76 outer
  wait_file "$T/cleans"
  wait_until "$WAIT_BOUND" _is_held_back
  pass_ms 500
  not test -e "$T/rival.pid"
  asking_gives 75

  finish inner
  rl --break
  succeeds rival
}

@test "after a restart without data, no waiter starts while a remote nested run cleans up" {
  scenarios 'waiter_outlasts_cleanup after' 'waiter_outlasts_cleanup before'
}
