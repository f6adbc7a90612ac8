#!/usr/bin/env bats
# The yield of the host on which a job has last failed, with outages, failovers and a slow link.
# shellcheck disable=SC2016

load ../lib/net
load ../lib/sentinel
load ../lib/cluster
load ../lock/yield

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  yield_setup
}

teardown() {
  rlock_teardown
  [[ ! ${CLUSTER:-} ]] || cluster_stop
}

# yields_and_waits: the yield does not end before WORKER gets SIGCONT, however long the test takes.
# The front is stopped first, or it would continue its worker.
yields_and_waits() {
  yields
  WORKER=$(worker_of "$YIELDER")
  kill -STOP "$YIELDER"
  wait_stopped "$YIELDER"
  kill -STOP "$WORKER"
  wait_stopped "$WORKER"
}

goes_on_after_yield() {
  clock_ahead 10
  is "$(cut -d' ' -f3 "/proc/$WORKER/stat")" T
  kill -CONT "$WORKER" "$YIELDER"
  ended "$YIELDER"
  is "$status" 0
}

yielded_once() { is "$(grep -cE "$YIELDS" "$T/err")" 1; }

@test "a broken connection ends a yield, which does not begin again" {
  has_failed_on bad good
  end_suspicion
  proxy_start
  record_timers
  yields -u "$PROXY_URL"
  proxy cut
  takes 0 2000 ended "$YIELDER"
  is "$status" 0
  ran_on bad
  yielded_once
}

@test "a run that starts during an outage has a suspicion, and does not yield" {
  has_failed_on bad good
  r save
  redis_down
  as_host bad
  bg "${ON_HOST[@]}" "$RLOCK" -k "$K" -v "${JOB[@]}" -c "$WORK" 2>"$T/err"
  wait_line "$T/err" 'trying again'
  redis_up
  wait_line "$T/err" 'the server has just started'
  wait_line "$T/err" acquired
  between 6 "$(r info server | sed -n 's/^uptime_in_seconds:\([0-9]*\).*/\1/p')" 100
  unsaid "$YIELDS" "$T/err"
}

# lets_other_go_first: the host bad yields, and soon becomes a waiter.
lets_other_go_first() {
  has_failed_on bad good
  r save
  yields
  bg rl "${JOB[@]}" -c 'trap "sleep 2; echo stopped >>\"\$T/ran\"; exit 1" TERM
    echo $$ >"$T/first"; while :; do sleep 0.1; done' 2>"$T/first.err"
  wait_file "$T/first"
  wait_waiters 1
}

runs_after_other_has_stopped() {
  ended "$YIELDER" 30
  is "$status" 0
  ran_on 'stopped bad'
  yielded_once
}

@test "if the server restarts without the host that went first, the yielding host waits until that one has stopped" {
  JOB+=(-t 9)
  lets_other_go_first
  redis_down
  redis_up
  runs_after_other_has_stopped
}

@test "it also waits if the server loses its data without a restart" {
  JOB+=(-t 9)
  end_suspicion
  lets_other_go_first
  r flushall
  runs_after_other_has_stopped
}

@test "if the server dies during a yield, the run reports the server as unreachable, and not the lock as busy" {
  has_failed_on bad good
  proxy_start
  yields -u "$PROXY_URL" -w 30
  proxy refuse
  wait_line "$T/err" 'trying again'
  skip_seconds 30
  ended "$YIELDER"
  is "$status" 69
  ran_on ''
}

@test "a run stays in its period if the request after its yield is delayed" {
  has_failed_on bad good
  load_scripts
  proxy_start
  JOB=(--every 6s -w 1m --command-timeout 30)
  yields -u "$PROXY_URL"
  proxy freeze
  pass_ms 4000
  proxy pass
  ended "$YIELDER"
  is "$status" 0

  # A success that was dated by the delayed request would cover the next run.
  rl_on good "${JOB[@]}" -c "$WORK"
  ran_on 'bad good'
}

@test "on a slow link, the round trips count toward the yield" {
  has_failed_on bad good
  load_scripts
  proxy_start
  proxy delay 400
  takes 3400 2650 try to_files rl_on bad -v -u "$PROXY_URL" --every 1m -c "$WORK"
  is "$status" 0
  yielded_once
  ran_on bad
}

@test "with Sentinels, a yielding host goes last, even after a failover during its yield" {
  deploy
  export RLOCK_URL=$URL
  has_failed_on bad good
  goes_last

  K+=x L+=x
  yield_setup
  has_failed_on bad good
  wait_until 15 _replicas 2
  yields_and_waits
  fail_over
  rl_on good "${JOB[@]}" -c "$WORK"
  goes_on_after_yield
  ran_on good
  yielded_once
}

@test "in a cluster, a yielding host goes last, even if the lock moves during its yield" {
  local slot from
  cluster_start
  has_failed_on bad good
  slot=$(slot "$L")
  from=$(owner "$slot")
  yields_and_waits
  migrate "$slot" "$from" $((from % 3 + 1))
  rl_on good "${JOB[@]}" -c "$WORK"
  goes_on_after_yield
  ran_on good
  yielded_once
}
