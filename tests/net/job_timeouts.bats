#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# A job's request for the lock times out, and the server carries it out later.  The command has not
# started, so that is not an attempt.

load ../lib/net
load ../lock/schedule

setup_file() { redis_start && load_scripts; }
teardown_file() { redis_stop; }
setup() { schedule_setup; }
teardown() { rlock_teardown; }

has_record() { [[ $(r get "rlock:schedules:{$L}") ]]; }

# times_out OPTIONS...: a run gives up while its request is held up in the network.
times_out() {
  proxy freeze
  try rl -u "$PROXY_URL" --connect-timeout 0.3 --grace 1d "$@" -c "$NOTE"
  is "$status" 69
}

@test "another host runs the job if only the first packet after the request arrives" {
  local options n=0
  proxy_start
  for options in -n '-w 0.5' '-n --attempts 1' '-n --history 9'; do
    K=$K-$((n += 1)) L=lock:$K
    # shellcheck disable=SC2086
    times_out --every "$DAILY" -t 2 $options
    proxy mute-late
    wait_until "$WAIT_BOUND" has_record
    wait_no_key "$L"
    is "$options: $(listed job_state) $(listed attempts) $(listed why)" "$options: new 0 "
    not rl --runs

    try rl -n --every "$DAILY" --attempts 1 -c "$NOTE"
    is "$options: $status $(lines "$T/ran")" "$options: 0 $n"
    proxy cut
  done
}

@test "a nested run does not keep the turn if only the first packet after its request arrives" {
  local options
  proxy_start
  for options in '--every 1d' -x; do
    K+=x L=lock:$K
    RLOCK_TOKENS=$(rl --acquire -t 5m)
    export RLOCK_TOKENS
    proxy freeze
    # shellcheck disable=SC2086
    try rl -u "$PROXY_URL" --connect-timeout 0.3 -n -t 5m $options -c "$NOTE"
    is "$status" 69
    proxy mute-late
    wait_key "rlock:steps:{$L}"

    wait_until "$WAIT_BOUND" rl -n true
    proxy cut
  done
  is_empty "$T/ran"
}

@test "a timeout takes back only its own attempt, and not the failure before it" {
  local job=(--every "$DAILY" --attempts 2)
  try rl "${job[@]}" false
  proxy_start
  times_out -n -t 2 "${job[@]}"
  proxy mute-late
  wait_until "$WAIT_BOUND" eval 'r get "rlock:schedules:{$L}" | grep -q open=3'
  wait_no_key "$L"
  is "$(listed attempts)" 1

  try rl "${job[@]}" false
  is "$status" 1
  try rl "${job[@]}" false
  is "$status" 75
}

@test "if the whole release arrives, the history shows the period as missed" {
  proxy_start
  times_out -n --every "$DAILY" --history 9
  proxy mute
  wait_until "$WAIT_BOUND" eval 'is "$(outcomes)" missed'
  is "$(listed job_state) $(listed attempts) $(listed why)" 'new 0 '
}

@test "a request that timed out does not count as the first run with a smaller --history" {
  for _ in 1 2 3; do rl --every "$DAILY" --history 9 --force true; done
  age 24
  proxy_start
  times_out -n --every "$DAILY" --history 1
  proxy mute
  wait_until "$WAIT_BOUND" eval 'is "$(outcomes)" "missed ran ran ran"'

  rl --every "$DAILY" --history 1 true
  is "$(outcomes)" 'ran ran ran ran'
}

@test "a waiter with a partner schedule does not keep an attempt that is taken back" {
  proxy_start
  proxy mute
  bg rl -u "$PROXY_URL" -w 60 --command-timeout 60 --connect-timeout 60 --every 1d -c "$NOTE"
  wait_until "$WAIT_BOUND" has_record
  try rl -n --every "$DAILY" --attempts 1 -c "$NOTE"
  is "$status" 75

  kill "$PID"
  ended "$PID"
  wait_no_key "$L"
  try rl -n --every "$DAILY" --attempts 1 -c "$NOTE"
  is "$status $(lines "$T/ran")" '0 1'
}
