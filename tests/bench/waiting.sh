#!/bin/bash
# waiting.sh: prints what holders and waiters send in a day, as the manual's user with and without
# +evalsha.  It counts for a minute, after they have waited for one.  Environment: RLOCK.
# shellcheck disable=SC2016,SC2317 # the shells within expand for themselves; measure calls functions
set -u -o pipefail
unset RLOCK_TTL RLOCK_PREFIX RLOCK_TOKENS RLOCK_HISTORY REDISCLI_AUTH VALKEYCLI_AUTH
export RLOCK_CONFIG=/dev/null
RLOCK_TESTS=$(cd "${BASH_SOURCE[0]%/*}/.." && pwd)
# shellcheck source=tests/lib/redis.bash
source "$RLOCK_TESTS/lib/redis.bash"
# shellcheck source=tests/bench/manuals_user.bash
source "$RLOCK_TESTS/bench/manuals_user.bash"

users=(+evalsha -evalsha)
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

# start ARGUMENTS...: starts a run, and adds it to the front of pids.
start() {
  "$RLOCK" -k k -t 30 "$@" &
  pids=("$!" "${pids[@]}")
  sleep 1
}

# runs COUNT OPTIONS...: the first run holds the lock, and the others wait.
runs() { for _ in $(seq "$1"); do start "${@:2}" -- sleep 300; done; }

# nested COUNT: below one outer run, the first run joins the lock, and the others wait for their turn.
nested() { start -- sh -c 'seq "$1" | xargs -P 0 -I{} "$0" -k k -t 30 -- sleep 300' "$RLOCK" "$1"; }

# Prints the commands and the bytes that the server has received.  The commands within scripts are
# not among them.
received() {
  r info all | awk -F '[:=,]' '
    /^cmdstat_(eval|evalsha|script\|load|multi|exec|subscribe|unsubscribe):/ { commands += $3 }
    /^total_net_input_bytes/ { bytes = $2 }
    END { print commands + 0, bytes + 0 }'
}

# count_minute EVALSHA SUBSCRIBE FUNCTION...: prints what a new server receives in a minute from the
# runs that FUNCTION starts.  The first two arguments are ACL rules.  If a run has ended early, it
# prints nothing.
count_minute() {
  local pids=()
  # shellcheck disable=SC2119 # it needs no options
  redis_start && add_manuals_user "$1" "$2" || return 1
  RLOCK_URL=unix://jobs:secret@$REDIS_SOCK "${@:3}"

  sleep 60
  r config resetstat >/dev/null
  sleep 60
  [[ $(jobs -rp | wc -l) != "${#pids[@]}" ]] || received

  kill "${pids[@]}"
  wait "${pids[@]}"
  redis_stop
}

# measure CASE SUBSCRIBE FUNCTION...: counts in the background, for each user.
measure() {
  local user
  for user in "${users[@]}"; do
    count_minute "$user" "${@:2}" >"$results/$1$user" 2>/dev/null &
  done
}

# row TEXT CASE [BASE]: what CASE sends more than BASE.
row() {
  local user commands bytes base_commands=0 base_bytes=0 line="| $1 |"
  for user in "${users[@]}"; do
    read -r commands bytes <"$results/$2$user" || return 1
    [[ ! ${3:-} ]] || read -r base_commands base_bytes <"$results/$3$user" || return 1
    line+=$(printf ' %d | %.1f MB |' $(((commands - base_commands) * 1440)) $(((bytes - base_bytes) * 1440))e-6)
  done
  echo "$line"
}

measure holder +subscribe runs 1
measure queued +subscribe runs 2
measure polling -subscribe runs 2
measure job +subscribe runs 1 --every 1d
measure queued_job +subscribe runs 2 --every 1d
measure polling_job -subscribe runs 2 --every 1d
measure joined +subscribe nested 1
measure turn +subscribe nested 2
measure polling_joined -subscribe nested 1
measure polling_turn -subscribe nested 2
wait

echo '| sent in a day, with -t 30 | commands | bytes | commands without +evalsha | bytes without +evalsha |'
echo '|---|---|---|---|---|'
row 'a holder' holder &&
  row 'a queued waiter' queued holder &&
  row 'a queued waiter, with --every' queued_job job &&
  row 'a polling waiter' polling holder &&
  row 'a polling waiter, with --every' polling_job job &&
  row 'a nested run and its outer run, together' joined &&
  row 'a nested run that waits for its turn' turn joined &&
  row 'a nested run that polls for its turn' polling_turn polling_joined && exit
echo 'waiting: a server did not start, or a run ended early' >&2
exit 1
