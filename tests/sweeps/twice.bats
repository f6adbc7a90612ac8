#!/usr/bin/env bats
# A holder meets each ordered pair of the events that it is meant to survive, and then an ending.

load sweep

@test "on one server, a holder survives any two events, and still obeys a stop or a loss" {
  sweep server
}

@test "with Sentinel, a holder survives any two events, and still obeys a stop or a loss" {
  sweep sentinel
}

@test "in a cluster, a holder survives any two events, and still obeys a stop or a loss" {
  sweep cluster
}

@test "on three servers, a holder survives any two events, and still obeys a stop or a loss" {
  sweep majority
}
