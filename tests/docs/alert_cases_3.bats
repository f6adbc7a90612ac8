#!/usr/bin/env bats
# The cases of alerts.yml, in Prometheus 3.  See alert_cases.bats.

load ../lib/rlock

@test "the rules alert as their cases say, in Prometheus 3 as well" {
  PATH=$PATH:$RLOCK_TESTS/../build/tools
  type -P promtool3 >/dev/null || skip 'no promtool3 (make deps-dev)'
  said <(promtool3 --version 2>&1) 'version 3\.'
  promtool3 test rules "$RLOCK_TESTS/docs/alerts.yml"
}
