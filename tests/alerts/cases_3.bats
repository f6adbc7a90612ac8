#!/usr/bin/env bats
# The cases of docs/alerts.yml, in Prometheus 3.  See cases.bats.
# bats file_tags=long

load ../lib/rlock
load ../lib/promtool

@test "the rules alert as their cases say, in Prometheus 3 as well" {
  needs_promtool promtool3
  said <(promtool3 --version 2>&1) 'version 3\.'
  promtool3 test rules "$RLOCK_TESTS/docs/alerts.yml"
}
