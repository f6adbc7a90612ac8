#!/usr/bin/env bats
# One host rejects rlock, and the time runs out while others do not answer.  That is not an outage,
# so --on-unreachable does not apply.

load ../lib/net
load ../lib/sentinel

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() {
  rlock_setup
  # With these options, -w ends the search or the vote.
  CUT_SHORT=(-w 2 -t 1h --connect-timeout 1m --command-timeout 1m)
}
teardown() { rlock_teardown; }

# frozen NAME: sets that variable to an address that accepts connections, and never answers.
frozen() {
  node "$1"
  kill -STOP "$PID"
  printf -v "$1" %s "127.0.0.1:$PORT"
}

# full: sets FULL to the address of a server that has too many clients.
full() {
  node full --maxclients 1
  FULL=127.0.0.1:$PORT
  bg "$REDIS_CLI" -p "$PORT" -r -1 -i 60 ping >"$T/client"
  wait_line "$T/client" PONG
}

# start ACTION OPTIONS...
start() { try to_files rl --on-unreachable "$@" -- touch "$T/ran"; }

has_fallen_back() {
  is "$status" 0
  said "$T/err" 'server unreachable'
  rm "$T/ran"
}

@test "a cluster with a full host and two frozen ones is not unreachable" {
  local action
  full
  frozen ONE
  frozen TWO
  for action in run skip local; do
    start "$action" -n --connect-timeout 2 -u "cluster://$FULL,$ONE,$TWO"
    refused 69 'max number of clients'
  done
  start run "${CUT_SHORT[@]}" -u "cluster://$ONE,$TWO,$FULL"
  refused 69 'max number of clients'
}

@test "a wrong password gives 77, even if another host of the cluster is frozen" {
  local action
  frozen ONE
  node guarded --requirepass right
  for action in run fail; do
    start "$action" "${CUT_SHORT[@]}" -u "cluster://:wrong@127.0.0.1:$PORT,$ONE"
    refused 77 WRONGPASS
  done
}

@test "a Sentinel's rejection counts, even if another Sentinel is frozen" {
  frozen ONE
  sentinel guarded "${ONE#*:}" 'requirepass right'
  start run "${CUT_SHORT[@]}" -u "sentinel://127.0.0.1:$PORT,$ONE/prim"
  refused 77 NOAUTH
  full
  start run "${CUT_SHORT[@]}" -u "sentinel://$FULL,$ONE/prim"
  refused 69 'max number of clients'
}

@test "a full server counts if -w ends a vote that waits for a frozen one" {
  full
  frozen ONE
  start run "${CUT_SHORT[@]}" -w 0.5 -u "redis://$FULL redis://$ONE $RLOCK_URL"
  refused 69 'max number of clients'
}

@test "hosts that are all frozen are an outage" {
  local url
  frozen ONE
  frozen TWO
  for url in "cluster://$ONE,$TWO" "sentinel://$ONE,$TWO/prim" "redis://$ONE redis://$TWO $RLOCK_URL"; do
    start run "${CUT_SHORT[@]}" -w 0.5 -u "$url"
    has_fallen_back
  done
}

@test "a full Sentinel does not hide the outage of a primary that another Sentinel names" {
  local primary healthy
  full
  frozen ONE
  node primary
  primary=$PID
  sentinel healthy "$PORT"
  healthy=$PID
  kill -KILL "$primary"
  ended "$primary"

  bg rl -v --on-unreachable run "${CUT_SHORT[@]}" -w 5 -u "sentinel://$FULL,$ONE,127.0.0.1:$PORT/prim" \
    -- touch "$T/ran" 2>"$T/err"
  wait_line "$T/err" 'Connection refused'
  kill -STOP "$healthy" # the last search gets only the rejection
  ended "$PID" 30
  has_fallen_back
}
