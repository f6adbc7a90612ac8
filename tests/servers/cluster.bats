#!/usr/bin/env bats
# A former primary of a cluster restarts.  While it loads its data, it answers CLUSTER SLOTS with its
# old slot map, which Redis 7.0 does not do.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/cluster
load programs

setup() {
  redis_start
  rlock_setup
}

teardown() {
  rlock_teardown
  [[ -z ${CLUSTER:-} ]] || cluster_stop
  redis_stop
}

is_loading() { [[ $(r_node 1 ping 2>&1) == *LOADING* ]]; }

all_name_new_primary() {
  local i
  for i in {2..6}; do [[ $(NODE=$i owner 0) == 4 ]] || return 1; done
}

# Server 4 takes over from server 1, which then loads its data for several minutes.
replace_and_restart_first() {
  r_node 1 eval "for i = 1, 20000 do redis.call('SET', KEYS[1] .. i, string.rep('x', 1100)) end" 1 '{b}'
  is "$(r_node 1 save)" OK
  cluster_down 1
  is "$(r_node 4 cluster failover takeover)" OK
  wait_until 30 all_name_new_primary

  cluster_spawn 1 --key-load-delay 10000 --loading-process-events-interval-bytes 1024
  wait_until 30 is_loading
  is "$(owner 0)" 1
}

runs_pass_loading_server() {
  local url
  K='{b}job' # in a slot of server 1
  cluster_start --cluster-node-timeout 5000 --rdbcompression no
  replace_and_restart_first

  hold -u "cluster://127.0.0.1:$(port 4)"
  for url in "$RLOCK_URL" "cluster://127.0.0.1:$(port 1)"; do
    try "$RLOCK" -u "$url" -k "$K.free" -n -c 'exit 3'
    is "$status" 3
    try rl -u "$url" -n --on-unreachable run true
    is "$status" 75
  done
  is_loading
}

@test "Redis: -n finds the new primary while the first host of the URL loads its data" {
  use redis-new redis-server
  runs_pass_loading_server
}

@test "Valkey: -n finds the new primary while the first host of the URL loads its data" {
  use valkey valkey-server
  runs_pass_loading_server
}
