#!/usr/bin/env bats
# The URL begins with server 7, whose slot map is wrong.  Servers 1 to 6 are a healthy cluster.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/cluster

setup_file() {
  redis_start
  cluster_start --cluster-node-timeout 15000
}

teardown_file() {
  cluster_stop
  redis_stop
}

setup() {
  rlock_setup
  K=k$BATS_TEST_NUMBER L=lock:k$BATS_TEST_NUMBER
  PRIMARY=$(owner "$(slot "$L")")
  REPLICA_PID=$(<"$CLUSTER/$((PRIMARY + 3))/pid")
}

teardown() {
  kill -CONT "$REPLICA_PID"
  rlock_teardown
  cluster_down 7
  rm -rf "$CLUSTER/7"
  cluster_restore
}

# first_names_itself [SERVER ARGUMENTS...]: server 7 answers CLUSTERDOWN, because it lacks one slot.
first_names_itself() {
  _cluster_node 7 "$@"
  is "$(r_node 7 cluster addslotsrange 1 16383)" OK
  FIRST=cluster://127.0.0.1:$(port 7)
  URL=$FIRST,127.0.0.1:$(port 1)
}

first_names_closed_port() { first_names_itself --cluster-announce-port 1; }

# A search needs over two seconds to get past the other hosts of the URL.
others_never_answer() {
  local i
  bg python3 -I -S -u -c 'import socket, time
s = socket.create_server(("127.0.0.1", 0)); print(s.getsockname()[1]); time.sleep(60)' >"$T/port"
  wait_file "$T/port"
  URL=$FIRST
  for i in {1..7}; do URL+=,127.0.0.1:$(<"$T/port"); done
}

# total FIELD SERVERS...: the sum of this counter of INFO.
total() {
  local i
  for i in "${@:2}"; do r_node "$i" info all; done |
    awk -F '[:=,]' -v field="$1" '$1 == field { sum += NF > 2 ? $3 : $2 } END { print sum + 0 }'
}

reset_counters() {
  local i
  for i in {1..6}; do is "$(r_node "$i" config resetstat) $(r_node "$i" acl log reset)" 'OK OK'; done
}

runs_find_the_primary() {
  local wait
  for wait in -n -w0 -r0 -w10; do
    try rl -u "$URL" "$wait" -k "$K.second" -c 'exit 3'
    is "$wait $status" "$wait 3"
  done

  hold
  try rl -u "$URL" -n --on-unreachable run true
  is "$status" 75
  let_go
}

@test "if the first host names a former address, a run asks the next host, even with -n" {
  first_names_closed_port
  runs_find_the_primary
}

@test "if the first host names itself and says CLUSTERDOWN, a run asks the next host, even with -n" {
  first_names_itself
  runs_find_the_primary
}

@test "--acquire, --renew, --status, a step and --release get past an outdated host" {
  local token
  first_names_closed_port
  token=$(rl -u "$URL" -n --acquire -t 1h)
  rl -u "$URL" --renew --token "$token" -t 1h
  try rl -u "$URL" --status
  [[ $output == *held* ]]
  try rl -u "$URL" -n --token "$token" -c 'exit 3'
  is "$status" 3

  rl -u "$URL" --release --token "$token"
  is "$(r_cluster exists "$L")" 0
}

@test "--break notifies the holder, although the first host names itself as the primary" {
  first_names_itself
  timeless hold -t 1h
  to_files rl -u "$URL" --break
  said "$T/err" 'who has been notified'
  ended "$HOLDER"
  is "$status" 76
}

@test "a holder whose connection breaks gets past an outdated host" {
  first_names_closed_port
  r_node 7 acl setuser default -cluster
  hold_as a -u "$URL" -t 1h -v --log json
  r_node 7 acl setuser default +cluster

  r_node "$PRIMARY" client kill type normal
  wait_line "$T/a.err" '"renewed"'
  finish a 3
  ended "$PID"
  is "$status $(r_cluster exists "$L")" '3 0'
}

@test "a job that is done is skipped while its other lock is busy, despite an outdated host" {
  first_names_itself
  rl --once 1h true
  K=a$K hold
  try to_files rl -u "$URL" -k "a$K" --once 1h -v -w 20 false
  is "$status" 0
  said "$T/err" 'already done'
}

@test "a run whose first lock has used up -w gets past an outdated host for its second lock" {
  first_names_itself
  r_node 7 acl setuser default -cluster
  kill -STOP "$REPLICA_PID"
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" "$RLOCK" -u "$URL" -k "$K" -k "$K.second" -v -w 20 -t 1d --replicas 1 \
    --command-timeout 1h -c 'exit 3' 2>"$T/err"
  wait_line "$T/err" acquired

  r_node 7 acl setuser default +cluster
  clock_ahead 30
  kill -CONT "$REPLICA_PID"
  ended "$PID"
  is "$status" 3
}

@test "-n keeps the first error, and sends no second request, if no host names another primary" {
  first_names_itself
  try to_files rl -u "$FIRST" -n true
  is "$status" 69
  said "$T/err" CLUSTERDOWN
  is "$(total 'cmdstat_cluster|slots' 7) $(total errorstat_CLUSTERDOWN 7)" '2 1'
}

@test "-n keeps the first error if the next hosts do not answer in time" {
  first_names_itself
  others_never_answer
  try to_files rl -u "$URL" -n --command-timeout 1 true
  is "$status" 69
  said "$T/err" CLUSTERDOWN
}

@test "after a search has timed out, the next one begins with the first host again" {
  first_names_closed_port
  others_never_answer
  bg rl -u "$URL" -v -w 1m --connect-timeout 1 -c 'exit 3' 2>"$T/err"
  wait_line "$T/err" 'trying again'

  r_node 7 config set cluster-announce-port "$(port "$PRIMARY")"
  ended "$PID" 30
  is "$status" 3
}

@test "a holder that reconnects begins with the URL, because other addresses may be out of date" {
  reset_counters
  hold_as a -u "cluster://127.0.0.1:$(port 1)" -t 1h -v --log json
  r_node "$PRIMARY" client kill type normal
  wait_line "$T/a.err" '"renewed"'
  is "$(total 'cmdstat_cluster|slots' 1) $(total 'cmdstat_cluster|slots' {2..6})" '2 0'
}

# The number of commands on the primaries, except for those of the replicas and of this test.
count_commands() {
  local i
  for i in 1 2 3; do r_node "$i" info commandstats; done |
    awk -F '[=,]' '!/^cmdstat_(replconf|info|config|acl)/ { sum += $2 } END { print sum }'
}

@test "on a healthy cluster, a search costs one connection and three commands, and causes no error" {
  local i wait direct
  K=team:$K
  for i in {1..6}; do r_node "$i" acl setuser team on '>pw' '~lock:team:*' '~rlock:*' '&*' +@all; done
  PRIMARY=$(owner "$(slot "lock:$K")")

  for wait in -n -w10; do
    reset_counters
    rl -u "redis://team:pw@127.0.0.1:$(port "$PRIMARY")" "$wait" true
    direct=$(count_commands)

    reset_counters
    for i in 1 2 3; do rl -u "cluster://team:pw@127.0.0.1:$(port "$i")" "$wait" true; done
    # The test itself has connected twice to each server.
    is "$(total total_connections_received {1..6})" $((3 * 2 + 6 * 2))
    is "$(count_commands)" $((3 * (direct + 3))) # AUTH, CLIENT SETNAME and CLUSTER SLOTS
    is "$(total total_error_replies {1..6})" 0
    for i in {1..6}; do is "$(r_node "$i" acl log)" ''; done
  done
}

@test "the tests do not take another cluster's server for their own, if its port is in use" {
  mkdir "$CLUSTER/7"
  port 1 >"$CLUSTER/7/port"
  : >"$CLUSTER/7/args"
  printf '#!/bin/sh\nsleep 1\n"%s" "$@"\n' "$SERVER" >"$T/slow-server"
  chmod +x "$T/slow-server"
  SERVER=$T/slow-server not cluster_up 7
}

@test "a job that first asks for the permission to use digests finds the primary, too" {
  local i url
  first_names_closed_port
  for i in {1..7}; do is "$(r_node "$i" acl setuser jobs on '>pw' '~*' '&*' +@all)" OK; done
  for url in "$URL" "redis://127.0.0.1:$(port $((PRIMARY % 3 + 1)))"; do
    try rl -u "${url/:\/\//://jobs:pw@}" -n --every 1d --force -c 'exit 3'
    is "$status" 3
  done
}
