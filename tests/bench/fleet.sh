#!/bin/bash
# fleet.sh: compares the server's time for a start of a daily job on 200 hosts with that under the previous
# release, and fails if the median ratio is above 1.3.  One host runs the job, and the others skip it.
# Each round is a day, on which both versions have a job of their own.  It needs the git history.
#
# Environment: RLOCK, RLOCK_BUILD, SERVER.
set -eu -o pipefail
export LC_ALL=C RLOCK_CONFIG=/dev/null
unset RLOCK_TTL RLOCK_PREFIX RLOCK_TOKENS RLOCK_HISTORY REDISCLI_AUTH VALKEYCLI_AUTH
RLOCK_TESTS=$(cd "${BASH_SOURCE[0]%/*}/.." && pwd)
RLOCK_PROGS=$RLOCK_BUILD/progs
# shellcheck source=tests/releases/releases.bash
source "$RLOCK_TESTS/releases/releases.bash"
# shellcheck source=tests/lib/clock.bash
source "$RLOCK_TESTS/lib/clock.bash"
# shellcheck source=tests/lock/hosts.bash
source "$RLOCK_TESTS/lock/hosts.bash"

build_commit "$PREVIOUS"
T=$(mktemp -d)
trap 'redis_stop; rm -rf "$T"' EXIT
clock_setup
at_day 0
# shellcheck disable=SC2119 # its options are optional
redis_start

# server_us KEY PROGRAM: lets the fleet start the job, and prints the time of the scripts for one start.
server_us() {
  r config resetstat >/dev/null
  PROGRAM=$2 MORE='--history 100' start "$1" true web{1..200}
  r info commandstats | awk -F '[=,]' '/^cmdstat_eval(sha)?:/ { us += $4 } END { print us / 200 }'
}

median() { sort -g | awk '{ values[NR] = $1 } END { print values[int((NR + 1) / 2)] }'; }

# The first two days fill the record.
for day in {0..16}; do
  at_day "$day"
  ((day % 2)) || old=$(server_us old "$BUILT/$PREVIOUS/build/rlock")
  new=$(server_us new "$RLOCK")
  ((day % 2 == 0)) || old=$(server_us old "$BUILT/$PREVIOUS/build/rlock")
  ((day < 2)) || awk -v old="$old" -v new="$new" 'BEGIN { print old, new, new / old }' >>"$T/rounds"
done
[[ $(metric hosts new) == 200 ]]

for column in 1 2 3; do cut -d ' ' -f "$column" "$T/rounds" | median; done | xargs | awk '{
  print "| the server'\''s time | previous release | this version | ratio |\n|---|---|---|---|"
  printf "| a start of a job with 200 hosts | %.0f µs | %.0f µs | %.2f |\n", $1, $2, $3
  exit $3 > 1.3 }'
