#!/usr/bin/env bats
# Short forms of make chaos and make replies, and a test of their checks.

# one SCRIPT ARGUMENTS...: what it says goes to the test's output.
one() { python3 -I -S -B "$RLOCK_TESTS/chaos/$1" "${@:2}" 2>&1 3>&-; }

@test "the checks of make chaos report each broken promise, and nothing else" { one selftest.py; }

@test "the rules for combinations of options report each broken promise, and nothing else" {
  one combinations_selftest.py
}

@test "two storms of random faults break no promise" { one chaos.py 2 100 storm; }

@test "a seed of make replies picks the same cases, even if there are more of them in another run" {
  python3 -I -S -B - "$RLOCK_TESTS/chaos" <<'END'
import sys
sys.path.insert(0, sys.argv[1])
from replies import choose
cases = [("list", n, ("move", "cut")) for n in range(1000)]
parts = [choose(cases, "1", part, 5) for part in range(1, 6)]
assert sorted(sum(parts, [])) == cases and min(map(len, parts)) > 150
assert choose(cases[9:], "1", 1, 5) == [case for case in parts[0] if case[1] >= 9]
assert set(choose(cases, "2", 1, 5)) != set(parts[0])
END
}

# .ci/run has the first fifth of this seed.
@test "a sample of damaged replies causes no crash and no hang" { one replies.py 30/30 1; }
