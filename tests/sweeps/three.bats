#!/usr/bin/env bats
# What holds for the first of its kind holds in each position among three.

load sweep

@test "each of three locks is taken, watched and released like the first" {
  sweep locks
}

@test "each of three holders of a lock can be acted on without the others" {
  sweep holders
}

@test "a period stays closed, whichever of three schedules of a key has closed it" {
  sweep schedules
}

@test "a run follows a failover, whichever of three Sentinels knows of it" {
  sweep sentinels
}

@test "the majority decides, whichever of three servers disagrees" {
  sweep servers
}
