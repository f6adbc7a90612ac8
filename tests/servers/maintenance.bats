#!/usr/bin/env bats
# One round of each kind of maintenance; maintenance.py and outages.py say what happens in it.

export BATS_TEST_TIMEOUT=200

@test "two failovers, a change of roles and a restart: no overlap, no repeated job, no stopped command" {
  python3 -I -S -B "$RLOCK_TESTS/servers/maintenance.py" 1 3>&-
}

@test "restarts, a stall and FLUSHALL: no overlap with a waiter, and no lock idle for long" {
  python3 -I -S -B "$RLOCK_TESTS/servers/outages.py" 1 3>&-
}
