#!/usr/bin/env bats
# Runs of this version and of the previous release that join a lock take turns with each other, and
# keep the other version's runs out.

load releases
load ../net/turns

setup_file() {
  releases_build
  redis_start
}
teardown_file() { redis_stop; }
setup() { releases_setup; }
teardown() { rlock_teardown; }

# with PROGRAM COMMAND...: rl and its like use this program.
with() { RLOCK=$1 "${@:2}"; }

# in_both_orders FUNCTION: as both, for functions that name their runs.
in_both_orders() {
  "$1" "$NEW" "$OLD"
  echo 'the other way round:'
  rm -f "$T"/*.{pid,go,err}
  with_lock "$K.b" "$1" "$OLD" "$NEW"
}

# keeps_out PROGRAM OPTIONS...: the run `a` is the only holder that is left.
keeps_out() {
  with "$1" asking_gives 75 "${@:2}"
  with "$1" await_lock waiter "${@:2}"
  succeeds a waiter
  no_key
}

# outlasts_release STEP OWNER OPTIONS...: the second program releases the token of the first one's step.
outlasts_release() {
  local token
  token=$("$2" --acquire -k "$K" -t 1h "${@:3}")
  with "$1" hold_as a --token "$token"
  "$2" --release -k "$K" --token "$token"
}

released_lock() {
  local owner
  for owner in "$@"; do
    rm -f "$T"/*.{pid,go,err}
    outlasts_release "$1" "$owner"
    keeps_out "$2"
  done
}
@test "old and new versions stay out while the other's step holds a released lock, whoever has released it" {
  in_both_orders released_lock
}

released_slot() {
  outlasts_release "$1" "$2" -j 1
  keeps_out "$2" -j 1
}
@test "old and new versions stay out while the other's step holds a released slot" { in_both_orders released_slot; }

released_reader() {
  outlasts_release "$1" "$2" -s
  with "$2" asking_gives 0 -s
  keeps_out "$2"
}
@test "writers of old and new versions stay out while the other's step holds a released shared lock" {
  in_both_orders released_reader
}

waits_for_nested_runs() {
  with "$1" hold_as outer
  with "$2" await_lock waiter
  below outer with "$1" hold_as a
  below outer with "$1" await_turn b
  succeeds outer a
  wait_file "$T/b.pid"
  not test -e "$T/waiter.pid"
  succeeds b waiter
}
@test "waiters of old and new versions come after the other's nested runs, even if their outer run has ended" {
  in_both_orders waits_for_nested_runs
}

take_turns() {
  with "$1" hold_as outer -t 2
  below outer with "$2" hold_as a
  below outer with "$1" asking_gives 75
  below outer with "$1" await_turn b
  below outer with "$2" await_turn c
  pass_ms 2200 # longer than the outer run's lease
  succeeds a
  run_in_turn b c
  succeeds outer
  no_key
}
@test "nested runs of old and new versions take turns with each other, while their outer run renews its lease" {
  in_both_orders take_turns
}

share_turn() {
  with "$1" hold_as outer
  below outer with "$1" hold_as a -s
  below outer with "$2" hold_as b -s
  below outer with "$2" await_turn c
  succeeds b
  below outer with "$2" asking_gives 75
  succeeds a
  wait_file "$T/c.pid"
  below outer with "$1" asking_gives 75 -s
  succeeds c outer
  no_key
}
@test "shared nested runs of old and new versions overlap each other, but no exclusive sibling" { in_both_orders share_turn; }

nests_in_step() {
  local token
  token=$("$2" --acquire -k "$K" -t 1h)
  try "$1" -k "$K" --token "$token" -- "$2" -k "$K" -n -- "$1" -k "$K" -n -c 'exit 3'
  is "$status" 3
  is "$(r get "$L")" "$token"
}
@test "nested runs of old and new versions join each other's steps" { both nests_in_step; }

spares_step() {
  held_by "$1" --token "$("$1" --acquire -k "$K" -t 1h --note ci)"
  try "$2" --release -k "$K" --note ci
  is "$status" 75
  [[ $output == *"pid $HOLDER"* ]]
  let_go
  "$2" --release -k "$K" --note ci
  no_key
}
@test "--release --note of old and new versions spares each other's steps" { both spares_step; }

stops_step() {
  local token
  token=$("$1" --acquire -k "$K" -t 1h)
  held_by "$1" --token "$token" -t 3
  "$2" --stop -w 20 "$K"
  ended "$HOLDER"
  is "$status" 143
  with "$1" asking_gives 75 --token "$token"
  "$2" --release -k "$K" --token "$token"
  no_key
}
@test "--stop of old and new versions ends each other's steps, and refuses later ones" { both stops_step; }
