#!/usr/bin/env bats
# Work that changes a cluster for good, so each test has its own.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/cluster

setup() {
  redis_start
  cluster_start --cluster-node-timeout 5000
  rlock_setup
  OLD=$(owner "$(slot "$L")")
}

teardown() {
  rlock_teardown
  cluster_stop
  redis_stop
}

# A primary ignores a failover by a node that it does not know as a replica yet.
all_know_replicas() {
  local i
  for i in 1 2 3; do (($(n "$i" cluster nodes | grep -c slave) == 3)) || return 1; done
}

@test "after del-node, a holder, a release and a waiter follow the lock, and a job runs once" {
  local job=(-v -t 1h --every 1d -w 1h) new=$((OLD + 3)) first second other
  hold_as first "${job[@]}"
  first=$PID
  bg rl "${job[@]}" touch "$T/ran" 2>"$T/second.err"
  second=$PID
  wait_line "$T/second.err" 'waiting: held by'
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "{$L}other" -t 1h -v --log json sleep 100 2>"$T/other.err"
  other=$PID
  wait_line "$T/other.err" acquired
  freeze_run "$second"

  wait_until 20 all_know_replicas
  n "$new" cluster failover
  wait_until 20 eval '[[ $(n "$OLD" role) == slave* ]]'
  "$REDIS_CLI" --cluster del-node "127.0.0.1:$(port "$new")" "$(n "$OLD" cluster myid)"
  [[ $(n "$OLD" get "$L" 2>&1) == *CLUSTERDOWN* ]]

  clock_ahead 1300
  # Each signal makes it look at its clock.
  wait_until 20 eval "kill -WINCH $other; grep -q renewed \"\$T/other.err\""
  finish first
  ended "$first"
  is "$status" 0
  thaw_run "$second"
  ended "$second" 20
  is "$status" 0
  said "$T/second.err" 'already done'
  not test -e "$T/ran"
}
