#!/usr/bin/env bats
# A job's hosts and its --forget in a cluster, under Sentinel, and for a restricted user.
# shellcheck disable=SC2034 # hosts.bash reads WHEN

load ../lib/net
load ../lib/cluster
load ../lib/sentinel
load ../docs/docs
load ../lock/hosts
load told_sentinel

setup() {
  rlock_setup
  redis_start --tcp
  WHEN=100h
}

teardown() {
  rlock_teardown
  [[ ! ${CLUSTER:-} ]] || cluster_stop
  redis_stop
}

# has_hosts_until_forgotten KEY
has_hosts_until_forgotten() {
  start "$1" true web1 web2
  is "$(hosts_of "$1") $(metric hosts "$1")" 'web1 web2 2'
  "$RLOCK" --forget "$1"
  is "$(hosts_of "$1")$(metric hosts "$1")" ''
  between $((TEST_BEGAN / 1000000)) "$(metric forgotten_timestamp_seconds "$1")" "$EPOCHSECONDS"
  start "$1" true web2
  is "$(hosts_of "$1")" web2
}

@test "in a cluster, the jobs of all primaries have their hosts, even with a hash tag" {
  local key i
  cluster_start --cluster-node-timeout 120000
  for key in a b c d 'e{x}'; do has_hosts_until_forgotten "$key"; done
  for i in 1 2 3; do said <(r_node "$i" keys '*') '^rlock:hosts[:=]'; done
}

@test "Sentinel: the hosts and the time of --forget outlast a failover" {
  start_sentinel
  has_hosts_until_forgotten job
  promote
  announce
  start job true web3
  is "$(hosts_of job)" 'web2 web3'
  said <("$RLOCK" --status job) '^  forgot .*, but started again since$'
  is "$(r_at "$NEW" zrange 'rlock:hosts:{lock:job}' 0 -1 | grep -c '^h ')" 2
}

@test "the manual's user needs no further permission, even if it is restricted to one prefix" {
  eval "$(setuser_command <"$MANUAL/rlock-admin.7")"
  export RLOCK_URL=redis://jobs:secret@127.0.0.1:$REDIS_PORT
  has_hosts_until_forgotten job

  r acl setuser jobs resetkeys '~a:*' '~rlock:*:{a:*' '~rlock:*=a:*'
  RLOCK_PREFIX=a: has_hosts_until_forgotten job
  RLOCK_PREFIX=a: has_hosts_until_forgotten 'tag{x}'
  is "$(r acl log)" ''
}
