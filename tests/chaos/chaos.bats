#!/usr/bin/env bats
# Short forms of make chaos and make replies, and a test of their checks.

# one SCRIPT ARGUMENTS...: what it says goes to the test's output.
one() { python3 -I -S -B "$RLOCK_TESTS/chaos/$1" "${@:2}" 2>&1 3>&-; }

@test "the checks of make chaos report each broken promise, and nothing else" { one selftest.py; }

@test "the rules for combinations of options report each broken promise, and nothing else" {
  one combinations_selftest.py
}

@test "two storms of random faults break no promise" { one chaos.py 2 100 storm; }

@test "a sample of damaged replies causes no crash and no hang" { one replies.py 1/30; }
