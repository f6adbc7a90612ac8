#!/usr/bin/env bats
# Name servers that are slow or dead, and names that move in the meantime.
# shellcheck disable=SC2016

load ../lib/net
load ../lib/dns
load ../lib/quorum

setup() {
  rlock_setup
  dns_start
  redis_start --tcp --user blind on '>pw' '~*' '&*' +@all -info # so that no run waits for a new server
  export RLOCK_URL=redis://blind:pw@lock.test:$REDIS_PORT
  printf '#!/bin/bash\nexec %s "$@"\n' "${WITH_DNS[*]@Q} ${RLOCK@Q}" >"$T/rlock"
  chmod +x "$T/rlock"
  REAL=$RLOCK RLOCK=$T/rlock
}

teardown() {
  rlock_teardown
  [[ -z ${QUORUM:-} ]] || quorum_stop
  redis_stop
}

renewals() { grep -c '"renewed"' "$T/a.err"; }
_has_renewed() { (($(renewals) > $1)); }

# reconnects: cut the connection of holder a, and wait for the renewal on its next one.
reconnects() {
  local before
  before=$(renewals) || true
  r client kill user blind
  wait_until 20 _has_renewed "$before"
}

@test "a dead first name server defeats neither -n, a plain run nor --doctor" {
  dns 1
  dns 2 0 ::1 127.0.0.1 # the server listens on only one of them
  # Without a shorter resolver timeout, the lookup takes 5 s.
  try rl -n --connect-timeout 4.5 -c 'exit 3'
  is "$status" 3
  takes 1000 1900 try rl -t 30 --connect-timeout 4.5 -c 'exit 4'
  is "$status $output" '4 '
  try "$RLOCK" --doctor --connect-timeout 4.5
  is "$status" 0
}

@test "a dead first name server does not defeat -n with several servers" {
  local urls
  redis_stop
  quorum_start 3 --tcp
  urls=$(each r config get port | sed -n 's|^[0-9].*|redis://lock.test:&|p' | xargs)
  dns 1
  try rl -v -u "$urls" -n --connect-timeout 4.5 -c 'exit 3'
  is "$status" 3
  [[ $output != *'trying again'* ]]
}

# third_by_name: three servers, of which only the last needs DNS.
third_by_name() {
  redis_stop
  quorum_start 3 --tcp
  RLOCK_URL="$(url 1) $(url 2) redis://lock.test:$(with_server 3 r config get port | tail -1)"
}

@test "once a majority has answered, a name that hangs does not make a held lock look like an outage" {
  third_by_name
  echo 'options timeout:30' >>"$T/resolv.conf"
  dns 1
  dns 2
  with_server 1 r set "$L" theirs ex 600
  try rl -w 3 --connect-timeout 20 --on-unreachable run -c 'exit 3'
  is "$status" 75
  with_server 2 r set "$L" theirs ex 600
  takes 0 2500 try rl -n --connect-timeout 20 true
  is "$status" 75
}

@test "a vote still waits for a slow name if another server answers with an error" {
  third_by_name
  dns 1 1.7 127.0.0.1
  dns 2 1.7 127.0.0.1
  with_server 2 redis_refuse OOM
  try rl -v -n --connect-timeout 20 -c 'exit 3'
  is "$status" 3
  [[ $output != *'trying again'* ]]
}

@test "-w gets through with name servers that always take longer than --connect-timeout" {
  dns 1 2.5 127.0.0.1
  dns 2 2.5 127.0.0.1
  try rl -w 20 --connect-timeout 1 -c 'exit 3'
  is "$status $output" '3 '
}

@test "an unknown host fails at once" {
  dns 1 0
  takes 0 900 try to_files rl -n touch "$T/ran"
  refused 69 "resolve the host name lock.test"
}

@test "a timeout says that DNS was late, and names the option" {
  dns 1
  dns 2
  try to_files rl --connect-timeout 0.3 touch "$T/ran"
  refused 69 'DNS did not answer in time \(see --connect-timeout\)$'
  try to_files rl -w 0.3 --connect-timeout 1m touch "$T/ran"
  refused 69 'DNS did not answer in time \(see -w\)$'
}

@test "holder and waiter follow a failover behind a name, even if DNS is slow" {
  twin_start
  dns 1 0.5 127.0.0.1
  hold_as a -u "redis://lock.test:$REDIS_PORT" -t 1h -v --log json
  bg rl -u "redis://lock.test:$REDIS_PORT" -w 1m -c 'exit 3'
  wait_waiters 1
  twin_takes_over
  dns 1 0.5 "$TWIN"
  r client kill type normal
  wait_line "$T/a.err" '"renewed"' 20
  finish a
  ended "$PID" 30
  is "$status" 3
}

@test "a holder does not wait for an old lookup after the name servers have returned" {
  twin_start
  twin acl setuser blind on '>pw' '~*' +@all
  echo 'options timeout:30 attempts:1' >>"$T/resolv.conf"
  hold_as a -t 1h -v --log json --command-timeout 3
  twin_has "$L"
  dns 1
  dns 2
  twin replicaof no one
  redis_down
  wait_line "$T/a.err" 'in time'
  dns 1 0 "$TWIN"
  wait_line "$T/a.err" '"renewed"'
}

@test "a late answer does not lead a holder back to the old server after the name has moved" {
  twin_start
  twin acl setuser blind on '>pw' '~*' +@all
  hold_as a -t 1h -v --log json
  twin_has "$L"
  dns 1 0.5 127.0.0.1
  reconnects
  wait_until 10 dns_is_idle 1

  # The hosts file answers in time, even on a busy machine.
  echo "$TWIN lock.test" >"$T/hosts"
  twin replicaof no one
  reconnects
  [[ $(twin client list) == *user=blind* ]]
}

@test "a holder that cannot start a thread reconnects to the remembered address" {
  local as_user=(setpriv "--reuid=$((700000 + RANDOM))" --regid=65534 --clear-groups)
  [[ -z ${RLOCK_SANITIZE:-} ]] || skip 'the sanitizers need threads of their own'
  chmod 755 "$REDIS_DIR"
  install "$REAL" "$REDIS_DIR/rlock"
  bg "${WITH_DNS[@]}" "${as_user[@]}" "$REDIS_DIR/rlock" -k "$K" -t 1h -v --log json \
    -c 'echo up; exec sleep 60' >"$T/out" 2>"$T/a.err"
  wait_file "$T/out"
  "${as_user[@]}" prlimit --nproc=1 --pid "$(worker_of "$PID")"
  reconnects
}
