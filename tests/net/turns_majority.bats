#!/usr/bin/env bats
# Runs that join a lock take turns on three servers.
# shellcheck disable=SC2016,SC2153

load ../lib/net
load ../lib/quorum
load turns

setup_file() { quorum_start 3; }
teardown_file() { quorum_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; quorum_restore; }

@test "nested runs and steps take turns on three servers" { all_take_turns; }

@test "nested runs and steps take turns if one of three servers goes down" {
  local scenario
  for scenario in siblings_take_turns steps_take_turns step_outlasts_release; do
    scenarios "$scenario with_server 1 redis_down"
    with_server 1 redis_up
  done
}

@test "eight nested runs or steps that start at once never overlap, although they split the votes" {
  export WORK='mkdir "$T/inside" && sleep 0.02 && rmdir "$T/inside" && echo >>"$T/ran"'
  export EIGHT='seq 8 | xargs -P 8 -I NUMBER "$RLOCK" -k "$K" -w 60 --retry-max 100ms "$@" -c "$WORK"'
  rl -- sh -c "$EIGHT"
  ran 8
  sh -c "$EIGHT" sh --token "$(rl --acquire -t 1h)"
  ran 16
}

@test "on three servers, a run that waits for its turn exits with 76 after --stop" {
  scenarios stop_cancels_waiting_runs stop_cancels_waiting_steps
}

@test "a rollback that waits after --stop gets its turn, even if one server lacks its outer run" {
  local outer
  outer=$(rl --acquire -t 1h -u "unix://$T/down $(url 2) $(url 3)")
  RLOCK_TOKENS=$outer timeless hold_as a -t 1h -u "unix://$T/down $(url 2) $(url 3)"
  each_server set "rlock:stop:{$L}:${outer:8:32}" operator px 600000
  RLOCK_TOKENS=$outer await_turn rollback
  with_server 1 r config resetstat
  wait_until 20 _has_scripts 1 4
  succeeds a rollback
}

@test "--stop cancels a run that has polled only once, and whose nearest outer run had ended before" {
  local token ended
  token=$(rl --acquire -t 1h)
  ended=$(RLOCK_TOKENS=$token rl printenv RLOCK_TOKENS)
  RLOCK_TOKENS=$token hold_as a
  RLOCK_TOKENS=$ended await_turn b
  freeze_run "$PID_b"
  each_server set "rlock:stop:{$L}:${token:8:32}" operator px 600000
  thaw_run "$PID_b"
  is_canceled b
}

each_server() {
  local i
  for i in 1 2 3; do with_server "$i" r "$@"; done
}

_has_scripts() { (($(with_server "$1" evals) >= $2)); }

@test "on three servers, a run that waits for its turn exits with 76 after --break" {
  scenarios loss_cancels_waiting_{runs,steps}' rl --break'
}

# restart_empty NUMBER...: all at once, so that no holder can restore its lock in between.
restart_empty() {
  local i
  for i; do with_server "$i" redis_down; done
  for i; do with_server "$i" redis_up; done
}

@test "a run that waits for its turn exits with 76 if all three servers lose their data" {
  scenarios loss_cancels_waiting_{runs,steps}' restart_empty 1 2 3'
}

@test "a run that waits for its turn exits with 76 if two of three servers lose their data" {
  scenarios loss_cancels_waiting_{runs,steps}' restart_empty 1 2'
}

@test "on three servers, a run that waits for its turn exits with 76 if its outer run is killed" {
  death_cancels_waiting_runs
}

@test "on three servers, a run that waits for its turn still starts if its outer run has ended" {
  orphan_still_runs
}

# readers_overlap OPTIONS...: these make a run join the lock.
readers_overlap() {
  hold_as a -s "$@"
  hold_as b -s "$@"
  below a asking_gives 0 # shared, because a is
  RLOCK_TOKENS='' asking_gives 75
  await_turn writer "$@"
  succeeds a
  asking_gives 75 "$@"
  succeeds b writer
}

@test "on three servers, nested runs with -s overlap, and all others stay out" {
  hold_as outer
  below outer readers_overlap
  succeeds outer
  is "$(holders)" 0
}

@test "on three servers, steps with -s overlap, and all others stay out" {
  local token
  token=$(rl --acquire -t 1h)
  readers_overlap --token "$token"
  rl --release --token "$token"
  is "$(holders)" 0
}

@test "on three servers, sections and runs with -s overlap inside a section, and all others stay out" {
  bg dash -c 'exec 9>"$T/outer"
    "$RLOCK" -k "$K" 9 || exit
    ( "$RLOCK" -k "$K" -s 8 || exit
      echo >"$T/inside"
      until [ -e "$T/go" ]; do sleep 0.05; done ) 8>"$T/inner" &
    until [ -e "$T/inside" ]; do sleep 0.05; done
    "$RLOCK" -k "$K" -n -s true; echo "shared run: $?"
    ( "$RLOCK" -k "$K" -n -s 7; echo "shared section: $?" ) 7>"$T/other"
    "$RLOCK" -k "$K" -n true; echo "exclusive run: $?"
    wait' >"$T/out" 2>"$T/err"
  wait_line "$T/out" '^exclusive'
  is "$(paste -sd, "$T/out")" 'shared run: 0,shared section: 0,exclusive run: 75'
  asking_gives 75
  : >"$T/go"
  ended "$PID"
  is "$status" 0
}

@test "on three servers, -s exits with 64 if the run has no lock to join" {
  local message='-s cannot be used with several servers, except in a run that joins'
  try to_files rl -s touch "$T/ran"
  refused 64 "$message"
  try to_files "$RLOCK" -k "$K.other" -- "$RLOCK" -k "$K" -s touch "$T/ran"
  refused 64 "$message"
  try to_files rl -s --acquire -t 1h
  refused 64 "$message"
  try to_files dash -c '"$RLOCK" -k "$K" -s 9 9>"$T/file"'
  refused 64 "$message"
  is "$(holders)" 0
}

@test "on three servers, a run with -s takes the lock exclusively if its outer run has ended" {
  local -x RLOCK_TOKENS
  RLOCK_TOKENS=$(rl printenv RLOCK_TOKENS)
  hold_as a -s
  asking_gives 75 -s
  succeeds a
}

@test "a step exits with 69 if one of three servers is down and another lacks its token" {
  local token options
  token=$(rl --acquire -t 1h)
  with_server 1 redis_down
  with_server 2 r del "$L"
  for options in '' -n '-w 1'; do
    # shellcheck disable=SC2086
    bg rl --token "$token" $options touch "$T/ran" 2>"$T/err"
    ended "$PID"
    is "$options: $status" "$options: 69"
  done
  not test -e "$T/ran"
  is "$(with_server 2 r exists "$L") $(with_server 3 r get "$L")" "0 $token"
}

# _has_restored NUMBER NAME: that server has this run and its parent again.  Counting is not enough,
# since a waiting run may have the turn there for the moment of a vote.
_has_restored() {
  rl -u "$(url "$1")" --status --json |
    jq -e --arg token "$(token_of "$2")" '.holders | length == 2 and any(.token == $token)'
}

rolling_restart() {
  local i
  for i in 1 2 3; do
    restart_empty "$i"
    wait_until 20 _has_restored "$i" a
  done
}

@test "a step and its token survive a rolling restart without data" {
  local token
  token=$(rl --acquire -t 1h)
  hold_as a -t 6 --token "$token"
  rolling_restart
  asking_gives 75 --token "$token"
  succeeds a
  asking_gives 75
  asking_gives 0 --token "$token"
  rl --release --token "$token"
  is "$(holders)" 0
}

@test "steps that end before their first renewal restore the token on an empty server" {
  local token i
  token=$(rl --acquire -t 1h)
  for i in 1 2 3; do
    restart_empty "$i"
    hold_as "step$i" -t 1h --token "$token"
    wait_until 5 _has_restored "$i" "step$i"
    succeeds "step$i"
  done
  asking_gives 0 --token "$token"
}

@test "a nested run and its outer run survive a rolling restart without data" {
  hold_as outer -t 6
  below outer hold_as a -t 6
  rolling_restart
  below outer asking_gives 75
  succeeds a outer
  is "$(holders)" 0
}

@test "nested runs and steps keep waiting for their turn through a rolling restart without data" {
  scenarios {siblings,steps}'_take_turns rolling_restart'
}
