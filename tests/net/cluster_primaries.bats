#!/usr/bin/env bats
# The commands that talk to several primaries of a cluster: --list, --overdue and --doctor.

load ../lib/rlock
load ../lib/cluster
load ../lib/doctor

# No failover may happen while a primary is frozen.
setup_file() { redis_start; cluster_start --cluster-node-timeout 120000; }
teardown_file() { cluster_stop; redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

at() { echo "127.0.0.1:$(port "$1")"; }

on_primaries() {
  local i
  for i in 1 2 3; do n "$i" "$@"; done
}

@test "plain names are found on their primaries without a scan, in the order of a scan" {
  local name url names=(a b c d e '{x}f')
  for name in "${names[@]}"; do "$RLOCK" -k "$name" --every 1h true; done
  is "$(on_primaries dbsize | grep -cvx 0)" 3

  for url in "cluster://$(at 1)" "redis://$(at 4)"; do
    "$RLOCK" -u "$url" --list >"$T/scanned"
    is "$(lines "$T/scanned")" 7
    on_primaries config resetstat >/dev/null
    is "$("$RLOCK" -u "$url" --list "${names[@]}" missing 'a}b')" "$(cat "$T/scanned")"
    "$RLOCK" -u "$url" --overdue "${names[@]}"
    is "$(on_primaries info commandstats | grep -c cmdstat_scan)" 0
  done
}
