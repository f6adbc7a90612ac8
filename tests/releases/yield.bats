#!/usr/bin/env bats
# The yield, next to hosts with the previous release.

load releases
load ../lock/yield

setup_file() { releases_build && redis_start; }
teardown_file() { redis_stop; }

setup() {
  releases_setup
  yield_setup
}

teardown() { rlock_teardown; }

@test "a host yields to one with the previous release, which then goes first" {
  has_failed_on bad
  PROGRAM=$OLD try rl_on old --every 2h false
  is "$status" 75
  yields
  PROGRAM=$OLD rl_on old "${JOB[@]}" -c "$WORK"
  yield_ends 0
  ran_on old
}

@test "a host with the previous release yields to one with this version" {
  has_failed_on bad good
  RLOCK=$OLD yields
  rl_on good "${JOB[@]}" -c "$WORK"
  yield_ends 0
  ran_on good
}

@test "a host yields for a failure from before its upgrade" {
  PROGRAM=$OLD has_failed_on bad
  try rl_on good --every 2h false
  goes_last
}
