#!/usr/bin/env bats
# The cases of docs/alerts.yml, in the system's Prometheus.  They take minutes of processor time, so each
# version of Prometheus has a file, and thus a time limit, of its own.
# bats file_tags=long

load ../lib/rlock
load ../lib/promtool

@test "the rules alert as their cases say, with the real durations" {
  needs_promtool
  promtool test rules "$RLOCK_TESTS/docs/alerts.yml"
}
