#!/usr/bin/env bats
# A short form of `make sim`: 25 seconds of CPU.  A failure prints its seed, and
# tests/sim/README.md tells how to go on from there.

# sim SEED [OPTIONS...]
sim() {
  "$RLOCK_BUILD/sim/sim" -s "$1" -t "$RLOCK_BUILD/sim/trace" "${@:2}" 3>&-
}

@test "rounds without faults keep all rules" { sim 1 -c 1 -f none; }
@test "rounds with random faults keep all rules (1)" { sim 10000 -c 2; }
@test "rounds with random faults keep all rules (2)" { sim 20000 -c 2; }
@test "rounds with random faults keep all rules (3)" { sim 30000 -c 2; }

@test "several servers grant a lock by majority, and a minority can fail (1)" { sim 1 -q -c 1.5; }
@test "several servers grant a lock by majority, and a minority can fail (2)" { sim 10000 -q -c 1.5; }
@test "Sentinel finds the new primary after a failover" { sim 1 -r -c 2; }
@test "holders and waiters follow a lock that moves in a cluster" { sim 1 -C -c 2; }

@test "planned failovers and restarts make no two holders, repeat no job and stop no command" {
  sim 1 -p -c 3
}

@test "each job of a crontab runs once in each period, whatever happens (1)" { sim 1 -j -c 2; }
@test "each job of a crontab runs once in each period, whatever happens (2)" { sim 1000 -j -c 2; }

@test "each scheduled time has one success or is reported, and there is no false alarm" {
  sim 1 -S -n 12
}

@test "no run that is due is dropped in silence, whatever the scheduler and the crontab" {
  sim 1 -T -n 55
}

@test "all ways to use a lock go together, whatever happens" { sim 1 -m -c 2; }

@test "the same seed is the same round" {
  sim 5 -n 3 | grep -v 'of CPU' >"$BATS_TEST_TMPDIR/first"
  sim 5 -n 3 | grep -v 'of CPU' >"$BATS_TEST_TMPDIR/second"
  cmp "$BATS_TEST_TMPDIR/first" "$BATS_TEST_TMPDIR/second"
}
