#!/usr/bin/env bats
# shellcheck disable=SC2016,SC2153 # for the shells within; the libraries set variables
# Several -k whose locks are on different servers of a cluster, one of which fails.

load ../lib/net
load ../lib/cluster

setup_file() { redis_start; cluster_start --cluster-node-timeout 60000; }
teardown_file() { cluster_stop; redis_stop; }

# The lock K is on the server K_AT.  FAR sorts after K, and is on another server, FAR_AT.
setup() {
  rlock_setup
  K_AT=$(owner "$(slot "$L")")
  FAR=$K FAR_AT=$K_AT
  while ((FAR_AT == K_AT)); do
    FAR+=x
    FAR_AT=$(owner "$(slot "lock:$FAR")")
  done
}
teardown() {
  signal_server CONT "$K_AT"
  signal_server CONT "$FAR_AT"
  rlock_teardown
  cluster_restore
}

signal_server() { kill "-$1" "$(<"$CLUSTER/$2/pid")"; }

# waits_for KEY OPTIONS...: a run needs both locks, and waits for that one.
waits_for() {
  K=$1 hold
  bg rl -v -k "$FAR" "${@:2}" -c 'echo >>"$T/ran"' 2>"$T/err"
  wait_line "$T/err" "^rlock: $1: waiting"
}

outlasts_stall() {
  waits_for "$K" --connect-timeout 1 "$@"
  signal_server STOP "$FAR_AT"
  let_go
  pass_ms 3000
  signal_server CONT "$FAR_AT"
  ended "$PID" 30
  is "$status" 0
  ran 1
}

@test "without -w, a run that has waited for one lock outlasts a stall of the next lock's server" {
  outlasts_stall
}

@test "a run outlasts a stall of its next lock's server if only a redirect has shown the cluster" {
  outlasts_stall -u "redis://127.0.0.1:$(port "$K_AT")"
}

@test "without -w, a run that has not waited gives up if its second lock's server stalls" {
  signal_server STOP "$FAR_AT"
  try rl -k "$FAR" true
  is "$status" 69
  is "$(r_node "$K_AT" exists "$L")" 0
}

@test "a job whose lock another run has taken is not a success, even if its other release hangs" {
  try rl -k "$FAR" -t 6 --command-timeout 10 --once 1h -- sh -c \
    '"$0" -p "$1" set "$2" other px 60000 && kill -STOP "$3"' \
    "$REDIS_CLI" "$(port "$K_AT")" "$L" "$(<"$CLUSTER/$FAR_AT/pid")"
  is "$status" 76
  is "$(r_node "$K_AT" exists "rlock:done:{$L}")" 0
}

# stalls_in_check SECONDS: the run has both locks, and waits that long for the renewal of the first.
stalls_in_check() {
  waits_for "$FAR" -t 10m --command-timeout "$1"
  signal_server STOP "$K_AT"
  let_go
  wait_line "$T/err" "$FAR: acquired"
}

@test "the command starts under a valid lease, even if the renewal before its start gets no answer" {
  stalls_in_check 2
  wait_file "$T/ran"
  signal_server CONT "$K_AT"
  ended "$PID"
  is "$status" 0
}

@test "SIGTSTP suspends a run during the renewal before its command starts" {
  set -m # the kernel does not suspend an orphaned process group
  stalls_in_check 60
  set +m
  kill -TSTP "$PID"
  wait_stopped "$PID"
  signal_server CONT "$K_AT"
  ran 0
  kill -CONT "$PID"
  ended "$PID"
  is "$status" 0
  ran 1
}

@test "SIGTERM during the renewal before the command starts releases both locks" {
  stalls_in_check 60
  kill -TERM "$PID"
  "$RLOCK" -u "redis://127.0.0.1:$(port "$FAR_AT")" -k "$FAR" -w 10 true
  signal_server CONT "$K_AT"
  ended "$PID"
  is "$status" 143
  ran 0
  is "$(r_node "$K_AT" exists "$L")" 0
}

# This test comes last, because the server accepts no client afterwards.
@test "without -w, a run gives up its first lock if the second lock's server is full" {
  waits_for "$K"
  r_node "$FAR_AT" config set maxclients 1
  let_go
  ended "$PID"
  is "$status" 69
  said "$T/err" 'raise maxclients'
  is "$(r_node "$K_AT" exists "$L")" 0
}
