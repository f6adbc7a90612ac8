#!/usr/bin/env bats
# The cases of alerts.yml, in the system's Prometheus.  They take minutes of processor time, so each
# version of Prometheus has a file, and thus a time limit, of its own.

load ../lib/rlock

@test "the rules alert as their cases say, with the real durations" {
  PATH=$PATH:$RLOCK_TESTS/../build/tools
  type -P promtool >/dev/null || skip 'no promtool'
  promtool test rules "$RLOCK_TESTS/docs/alerts.yml"
}
