#!/usr/bin/env bats
# -w outlasts a server that refuses writes: OOM, MISCONF or NOREPLICAS.
# shellcheck disable=SC2016

load ../lib/net
load ../lib/quorum

setup() { rlock_setup; }

teardown() {
  rlock_teardown
  quorum_stop
}

# old_servers N: without INFO, a run cannot see that they have just started, and does not wait.
old_servers() {
  quorum_start "$1" --user blind on '>pw' '~*' '&*' +@all -info
  RLOCK_URL=${RLOCK_URL//unix:\/\//unix://blind:pw@}
}

# take_address: $T/sock leads to this server from now on.
take_address() { ln -sf "$REDIS_SOCK" "$T/sock"; }

@test "with -w, a job runs once, and without a warning, when the server accepts writes again" {
  local error first
  old_servers 1
  for error in OOM MISCONF NOREPLICAS; do
    redis_refuse "$error"
    bg "$RLOCK" -k "$error" -w 1m --every 1d -c 'echo >>"$T/ran"' 2>"$T/a.err"
    first=$PID
    bg "$RLOCK" -k "$error" -w 1m --every 1d -c 'echo >>"$T/ran"' 2>"$T/b.err"
    wait_errors "$error" 6
    redis_accept
    ended "$first"
    is "$status" 0
    ended "$PID"
    is "$status" 0
    is_empty "$T/a.err" "$T/b.err"
  done
  ran 3
}

@test "when -w expires, a refused run exits with 78, despite -E 0 and --on-unreachable" {
  local options
  quorum_start 1
  hold
  end_suspicion
  redis_refuse OOM
  for options in '-E 0' '--on-unreachable run' '--on-unreachable skip' '-E 0 --every 1d'; do
    # shellcheck disable=SC2086
    takes 1000 2000 try to_files rl -w 1 $options touch "$T/ran"
    refused 78 'OOM .*its memory is full'
  done
}

@test "a refused run warns once, after a minute" {
  old_servers 1
  redis_refuse OOM
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -w 1h --connect-timeout 5m --command-timeout 5m true 2>"$T/a.err"
  wait_errors OOM 2
  is_empty "$T/a.err"
  clock_ahead 61
  wait_line "$T/a.err" 'OOM .*still trying after a minute'
  redis_accept
  ended "$PID"
  is "$status $(lines "$T/a.err")" '0 1'
}

@test "a refused run follows its address to a healthy server" {
  old_servers 2
  with_server 1 redis_refuse MISCONF
  with_server 1 take_address
  bg rl -u "unix://blind:pw@$T/sock" -w infinity -c 'exit 3'
  with_server 1 wait_errors MISCONF 3
  with_server 2 take_address
  ended "$PID"
  is "$status" 3
}

@test "a refused run waits for a forgotten holder, even if it has missed the restart" {
  quorum_start 2
  with_server 1 redis_refuse NOREPLICAS
  with_server 1 take_address
  bg rl -v -u "unix://$T/sock" -w 5m --connect-timeout 100 touch "$T/ran" 2>"$T/a.err"
  with_server 1 wait_errors NOREPLICAS 2
  with_server 2 take_address # to the run, this is a restart during which no connection fails
  wait_line "$T/a.err" 'the server has just started'
  not test -e "$T/ran"
}

@test "--release and --renew outlast a refusal with -w, and --release suggests it" {
  local count token verb
  for count in 1 3; do
    quorum_start "$count"
    token=$(rl --acquire -t 1h)
    for verb in '--renew -t 1h' --release; do
      each redis_refuse MISCONF
      takes 0 1000 try to_files rl --release --token "$token"
      refused 78 'MISCONF.*with -w 5m, --release keeps trying'
      r config resetstat
      # shellcheck disable=SC2086
      bg rl $verb --token "$token" -w 1m
      wait_errors MISCONF 3
      each redis_accept
      ended "$PID"
      is "$status" 0
    done
    rl -n true
    quorum_stop
  done
}

@test "--stop outlasts a refusal with -w, and exits with 78 without it" {
  quorum_start 1
  hold -t 1h
  redis_refuse OOM
  try to_files rl --stop
  refused 78 OOM
  r config resetstat
  bg rl --stop -w 1m --connect-timeout 1
  wait_errors OOM 1
  pass_ms 1200 # each server is retried for --connect-timeout anyway
  alive "$CMD"

  redis_accept
  ended "$PID"
  is "$status" 0
  ended "$HOLDER"
  is "$status" 143
}

@test "with several servers, -w outlasts a majority that refuses writes, or ends with 78" {
  quorum_start 3
  with_server 1 redis_refuse OOM
  with_server 2 redis_refuse NOREPLICAS
  takes 0 1000 try to_files rl touch "$T/ran"
  refused 78 'OOM|NOREPLICAS'
  takes 1000 2000 try to_files rl -w 1 -E 0 --on-unreachable run touch "$T/ran"
  refused 78 'OOM|NOREPLICAS'
  with_server 3 wait_no_key "$L"

  with_server 1 r config resetstat
  bg rl -w 1m -c 'exit 3'
  with_server 1 wait_errors OOM 3
  with_server 1 redis_accept
  ended "$PID"
  is "$status" 3
}

@test "with several servers, -w waits for a full server only if that can lead to a majority" {
  quorum_start 3
  with_server 1 redis_refuse OOM
  with_server 2 r config set requirepass secret
  bg rl -w 1m -c 'exit 3'
  with_server 1 wait_errors OOM 3
  with_server 1 redis_accept
  ended "$PID"
  is "$status" 3

  with_server 1 redis_refuse OOM
  with_server 3 r config set requirepass secret
  takes 0 1000 try to_files rl -w 1m touch "$T/ran"
  refused 77 NOAUTH
}
