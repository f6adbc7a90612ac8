#!/usr/bin/env bats
# Why a job has not run, in a cluster and after a failover.

load ../lock/job_why
load ../lib/cluster
load ../lib/sentinel

setup_file() {
  redis_start
  cluster_start --cluster-node-timeout 60000
}
teardown_file() {
  cluster_stop
  redis_stop
}
setup() { schedule_setup; }
teardown() { rlock_teardown; cluster_restore; }

@test "--overdue gives the reasons for jobs on all servers of a cluster" {
  is "$(for key in a b c d; do owner "$(slot "lock:$key")"; done | sort -u | wc -l)" 3
  not is "$(owner "$(slot lock:d)")" "$(owner "$(slot lock:e)")"
  K=a pause
  K=a finds_it_busy
  K=b finds_it_busy -k a
  K=d pause freeze
  K=d finds_it_busy
  K=c bg rl -k d --every "$DAILY" true
  wait_until "$WAIT_BOUND" _is_queued_for d
  K=e bg rl -k d --every "$DAILY" true # it takes d first
  K=e wait_until "$WAIT_BOUND" _is_waiting

  try to_files "$RLOCK" --overdue --json
  is "$(jq -r '.key + ":" + .why' "$T/out" | sort | xargs)" 'a:blocked b:missed c:waiting d:blocked e:waiting'
  K=d explains blocked 'blocked \(freeze\) .*'
}

_is_waiting() { [[ $(listed why) == waiting ]]; }
_is_queued_for() { [[ $(r_cluster zcard "rlock:queue:{lock:$1}") == 1 ]]; }

@test "the new primary gives the same reason after a failover" {
  local before
  deploy
  export RLOCK_URL=$URL
  pause
  finds_it_busy
  before=$(unwrapped rl --status | grep '^  why ')
  wait_until "$WAIT_BOUND" _replicas 2

  fail_over
  kill -KILL "$PRIMARY_PID"
  wait_until 30 rl --status
  explains blocked "blocked \(paused\) by [^ ]+, last start $MINUTE"
  is "$(unwrapped rl --status | grep '^  why ')" "$before"
}
