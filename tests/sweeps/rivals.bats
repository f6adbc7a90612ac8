#!/usr/bin/env bats
# Each way to hold each kind of lock meets each way to ask for each kind.

load sweep

@test "on a server, a rival gets in only if both may share the lock, however it is held" {
  sweep server
}

@test "with local:, a rival gets in only if both may share the lock, however it is held" {
  sweep local
}
