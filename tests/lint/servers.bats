#!/usr/bin/env bats
# The servers and proxies of lib keep their ports, so that tests do not disturb each other.
# shellcheck disable=SC2153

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
  keeper=$(pgrep -xf "tail --pid=$PID -f /dev/null")
  wait_until "$WAIT_BOUND" _no_process
  kill_last
  wait_gone "$keeper"
}
