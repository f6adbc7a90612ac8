#!/usr/bin/env bats
# shellcheck disable=SC2016,SC2030,SC2031
# Failovers and restarts over TLS behind HAProxy.  It acknowledges all data, even for a frozen server,
# and by default it keeps the connections to a server that it has marked as down.

load ../lib/rlock
load ../lib/tls

setup_file() {
  certificates
  cat good.crt good.key >good.pem
}

teardown_file() { rm -rf "$CERTS"; }

setup() {
  rlock_setup
  PATH=$PATH:/usr/sbin
  HOST=127.2.$((RANDOM % 256)).$((RANDOM % 256)) # so that any port is free
  WAITS=(-u "rediss://$HOST:9379" --tls-cacert "$CERTS/ca.crt" --tls-servername localhost -v -w 1m)
  redis_start --tls
  start_successor
}

teardown() {
  rlock_teardown
  redis_stop
}

# haproxy_start passes|terminates [SERVER OPTIONS]: what it does with TLS.  Its checks are rare, so
# that the test decides when the failover happens.
haproxy_start() {
  local tls='' old=127.0.0.1:$REDIS_TLS_PORT new=127.0.0.1:$TLS_PORT
  [[ $1 == passes ]] || tls="ssl crt $CERTS/good.pem" old=127.0.0.1:$REDIS_PORT new=$SUCCESSOR
  cat >"$T/conf" <<CONF
global
  stats socket ipv4@$HOST:9380 level admin
listen redis
  mode tcp
  bind $HOST:9379 $tls
  retries ${RETRIES:-3}
  timeout connect 10s
  timeout client 5m
  timeout server 5m
  server old $old check inter 1h ${2:-}
  server new $new backup
CONF
  bg haproxy -db -n 200 -f "$T/conf" 2>"$T/haproxy.err"
  wait_until 30 haproxy_do 'show info'
}

haproxy_do() { { echo "$1" >&0 && cat; } <>"/dev/tcp/$HOST/9380"; }

# survives FAULT: the new primary is empty, and the first waiter dies during the outage.  The second
# has to protect the forgotten holder.  A run of another lock starts during the outage, and has to
# wait for the holder on the new primary, even if the old one comes back.
survives() {
  local first second late token
  end_suspicion lock:other
  on_successor end_suspicion lock:other
  token=$(on_successor "$RLOCK" -k other --acquire -t 1h)
  rl "${WAITS[@]}" --acquire -t 1h
  bg rl "${WAITS[@]}" true
  first=$PID
  wait_waiters 1
  bg rl "${WAITS[@]}" -c 'exit 3' 2>"$T/second.err"
  second=$PID
  wait_line "$T/second.err" 'waiting: held by'

  "$1"
  vanish "$first"
  bg "$RLOCK" -k other "${WAITS[@]}" -c 'exit 4' 2>"$T/late.err"
  late=$PID
  wait_line "$T/late.err" 'keeping the connection|trying again'
  haproxy_do 'set server redis/old health down'

  # A run that just stayed for a third of its wait would need 18 seconds or more.
  on_successor wait_key "rlock:outage:{$L}" 14
  try on_successor rl -n true
  is "$status" 75

  [[ $1 != redis_freeze ]] || redis_thaw
  wait_line "$T/late.err" 'waiting: held by|acquired'
  unsaid acquired "$T/late.err"
  on_successor "$RLOCK" -k other --release --token "$token"
  ended "$late"
  is "$status" 4
  ended "$second" 20
  is "$status" 3
}

@test "HAProxy passes TLS on, and the primary freezes: no overlap, and no job is lost" {
  haproxy_start passes
  survives redis_freeze
}

@test "HAProxy terminates TLS, and the primary freezes: no overlap, and no job is lost" {
  haproxy_start terminates
  survives redis_freeze
}

@test "HAProxy passes TLS on, and the primary is killed: no overlap, and no job is lost" {
  haproxy_start passes
  survives redis_down
}

@test "HAProxy closes the connections to a frozen primary: no overlap, and no job is lost" {
  haproxy_start terminates 'on-marked-down shutdown-sessions'
  survives redis_freeze
}

# restarts_after MS: the server loses the lock of a holder that needs two seconds to clean up.  A run
# starts in the outage, which lasts for so long after that run's timeout.
restarts_after() {
  haproxy_start passes
  cd "$T" || return
  bg rl "${WAITS[@]}" -t 2m -c 'trap "sleep 2; rm inside; exit" TERM; echo >inside; sleep 99 & wait'
  wait_file inside

  redis_down
  bg rl "${WAITS[@]}" test ! -e inside 2>run.err
  wait_line run.err 'keeping the connection|trying again'
  pass_ms "$1"
  redis_up
  ended "$PID" 30
  is "$status" 0
}

@test "a run that starts while HAProxy retries a restarting server does not overlap the holder" {
  restarts_after 100
}

@test "the same holds for a long restart, if HAProxy has many retries" {
  RETRIES=30 restarts_after 6200
}
