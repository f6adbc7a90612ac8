#!/bin/bash
# waiting.sh: prints what a holder and a waiter send in a day, next to release 1.0.0.  It counts
# for a minute, after they have waited for one.  Environment: RLOCK.
set -u -o pipefail
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
RLOCK_TESTS=$here/..
# shellcheck source=tests/releases/releases.bash
source "$here/../releases/releases.bash"

RELEASES=(f4e7003)
releases_build
old=$BUILT/f4e7003/build/rlock
[[ -x $old ]] || { echo "waiting.sh: release 1.0.0 is not in the history" >&2; exit 69; }
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

# count PROGRAM WAITERS OPTIONS...: prints the commands and the bytes that a server gets in a minute
# from one holder and so many waiters.  The commands within scripts are not among them.
count() {
  local pids=() i
  # shellcheck disable=SC2119 # it needs no options
  redis_start || return 1
  for ((i = 0; i <= $2; i++)); do
    "$1" -k k "${@:3}" -- sleep 300 &
    pids=("$!" "${pids[@]}")
    sleep 0.3
  done
  sleep 60
  r config resetstat >/dev/null
  sleep 60
  r info all | awk -F '[:=,]' '/^cmdstat_(eval|multi|exec|subscribe|unsubscribe):/ { n += $3 }
    /^total_net_input_bytes/ { bytes = $2 } END { print n, bytes + 0 }'
  kill "${pids[@]}"
  wait "${pids[@]}"
  redis_stop
}

for version in new old; do
  [[ $version == new ]] && program=$RLOCK || program=$old
  for n in 0 1 2; do count "$program" "$n" >"$results/$version.$n" 2>/dev/null & done
  count "$program" 1 --every 1d >"$results/$version.job" 2>/dev/null &
done
wait

# row TEXT CASE BASE: what the one has more than the other.
row() {
  cat "$results"/{new,old}.{"$2","$3"} | awk -v text="$1" '{ n[NR] = $1; b[NR] = $2 } END {
    if (NR != 4) exit 1
    printf "| %s | %d | %.1f MB | %.3f | %.3f |\n", text, (n[1] - n[2]) * 1440, (b[1] - b[2]) * 1440 / 1e6,
      (n[1] - n[2]) / (n[3] - n[4]), (b[1] - b[2]) / (b[3] - b[4]) }'
}

echo 0 0 | tee "$results/new.none" >"$results/old.none"
echo '| sent in a day, with -t 30 | commands | bytes | commands / 1.0.0 | bytes / 1.0.0 |'
echo '|---|---|---|---|---|'
row 'the holder' 0 none && row 'the first waiter' 1 0 && row 'the first waiter, with --every' job 0 &&
  row 'the second waiter' 2 1
