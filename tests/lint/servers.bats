#!/usr/bin/env bats
# The servers and proxies of lib keep their ports, and come back after a failure, so that tests do
# not disturb each other.
# shellcheck disable=SC2016,SC2153

load ../lib/net
load ../lib/cluster
load ../lib/sentinel
load ../lib/tls

setup() {
  rlock_setup
  redis_start --tcp
}

teardown() {
  rlock_teardown
  [[ -z ${CLUSTER:-} ]] || cluster_stop
  [[ -z ${CERTS:-} ]] || rm -rf "$CERTS"
  redis_stop
}

# is_free PORT: the kernel would give it to another program.
is_free() {
  python3 -I -S -c 'import socket, sys; socket.socket().bind(("127.0.0.1", int(sys.argv[1])))' "$1"
}

# is_reserved PORT: it refuses connections, but is not free.
is_reserved() {
  try r_at "$1" ping
  [[ $output == *'Connection refused'* ]]
  try is_free "$1"
  [[ $output == *'Address already in use'* ]]
}

kill_last() {
  kill -KILL "$PID"
  ended "$PID"
}

@test "a proxy keeps its port while it refuses connections" {
  proxy_start --tcp
  proxy refuse
  is_reserved "${PROXY_URL##*:}"
  proxy pass
  is "$(r_at "${PROXY_URL##*:}" ping)" PONG
}

@test "a relay of the benchmark listens on the port that it announces" {
  try env PYTHONPATH="$RLOCK_TESTS/progs:$RLOCK_TESTS/bench" python3 -S -B -c 'if True:
    import socket, sys, proxy, relays
    counted = relays.Relays(proxy.Hub(), [int(sys.argv[1])])
    client = socket.create_connection(("127.0.0.1", counted.environment["REDIRECT_" + sys.argv[1]]))
    client.sendall(b"PING\r\n")
    print(client.makefile().readline().strip())' "$REDIS_PORT"
  is "$status $output" '0 +PONG'
}

@test "a server keeps its port while it is down" {
  redis_down
  is_reserved "$REDIS_PORT"
  redis_up
  is "$(r_at "$REDIS_PORT" ping)" PONG
}

@test "the port of a killed node, Sentinel or TLS server stays reserved" {
  node primary
  kill_last
  is_reserved "$PORT"
  sentinel sentinel 1
  kill_last
  is_reserved "$PORT"
  certificates
  tls_server good
  kill_last
  is_reserved "$TLS_PORT"
}

@test "a node of a cluster keeps its port and that of its bus while it is down" {
  CLUSTER=$T/cluster
  _cluster_node 1
  cluster_down 1
  is_reserved "$(port 1)"
  is_reserved $(($(port 1) + 10000))
  cluster_up 1
}

@test "a reservation ends with its owner, and is not among the processes of the test" {
  local port keeper
  bg env -u T sleep 60
  redis_stop
  port=$(BATS_ROOT_PID=$PID reserve_port)
  is_reserved "$port"
  keeper=$(pgrep -xf "$RLOCK_BUILD/progs/hold_port $PID")
  wait_until "$WAIT_BOUND" _no_process
  kill_last
  wait_gone "$keeper"
}

# passes_after_failure SETUP_FILE TEARDOWN DAMAGE CHECK: in a file with these commands, the first test
# fails after the damage, and the second one passes.
passes_after_failure() {
  {
    printf "load $RLOCK_TESTS/lib/%s\n" rlock quorum cluster
    printf '%s\n' "setup_file() { $1; }" 'setup() { rlock_setup; }' "teardown() { rlock_teardown; $2; }" \
      'teardown_file() { [[ ! $CLUSTER ]] || cluster_stop; quorum_stop; redis_stop; }' \
      '@test "first" {' "$3" 'touch "$T/../damaged"; false' '}' '@test "second" {' '[ -e "$T/../damaged" ]' "$4" '}'
  } >"$T/shared.bats"
  try env -i PATH="${PATH#"$BATS_LIBEXEC":}" RLOCK="$RLOCK" RLOCK_CONFIG=/dev/null RLOCK_PROGS="$RLOCK_PROGS" \
    RLOCK_BUILD="$RLOCK_BUILD" timeout 120 bats --tap "$T/shared.bats" 3>&-
  is "$(grep -E '^(not )?ok' <<<"$output" | xargs)" 'not ok 1 first ok 2 second'
}

@test "a shared server is back after a test has failed while it was down or frozen" {
  passes_after_failure redis_start : redis_down 'is "$(r ping)" PONG'
  passes_after_failure redis_start : redis_freeze 'is "$(r ping)" PONG'
}

@test "a shared majority is back after a test has failed with servers down, frozen and reconfigured" {
  passes_after_failure 'quorum_start 3' quorum_restore \
    'with_server 1 redis_down; with_server 2 redis_freeze; with_server 3 r config set requirepass other' \
    'is "$(each r ping | xargs)" "PONG PONG PONG"'
}

@test "a shared cluster is back after a test has failed with nodes dead, frozen and failed over" {
  passes_after_failure 'redis_start; cluster_start' cluster_restore \
    'cluster_down 1; is "$(r_node 4 cluster failover takeover)" OK; kill -STOP "$(<"$CLUSTER/2/pid")"' \
    'is "$(owner 0)" 1; cluster_ready; is "$(r_node 2 ping)" PONG; rl -n true'
}
