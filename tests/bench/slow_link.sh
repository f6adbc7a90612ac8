#!/bin/bash
# slow_link.sh: prints how the top of the hour goes if all hosts share one slow link, and fails
# unless every run exits with 0, and every job runs once and is recorded.  Each row has a network
# namespace, a link and a server of its own.  top_of_the_hour.py starts the runs.
#
# Environment: RLOCK, RLOCK_BUILD, SERVER, and SLOW_LINK, a regex that selects rows.
set -u -o pipefail
unset RLOCK_TTL RLOCK_PREFIX RLOCK_TOKENS RLOCK_HISTORY REDISCLI_AUTH VALKEYCLI_AUTH
export RLOCK_CONFIG=/dev/null
RLOCK_TESTS=$(cd "${BASH_SOURCE[0]%/*}/.." && pwd)
# shellcheck source=tests/lib/redis.bash
source "$RLOCK_TESTS/lib/redis.bash"
# shellcheck source=tests/bench/manuals_user.bash
source "$RLOCK_TESTS/bench/manuals_user.bash"
# shellcheck source=tests/bench/link.bash
source "$RLOCK_TESTS/bench/link.bash"

# --- in a namespace -----------------------------------------------------------

# trial TEXT HOSTS JOBS MBIT_PER_S ROUND_TRIP_MS CACHE EVALSHA
trial() {
  local link status
  redis_start --tcp --bind "$LINK_OWN_ADDRESS" --protected-mode no || return 69
  trap redis_stop EXIT
  add_manuals_user "$7" || return 1

  setpriv --pdeathsig KILL "$RLOCK_BUILD/bench/link" \
    "$LINK_DEVICE" "$REDIS_PORT" "$REDIS_PORT" "$4" "$5" &
  link=$!
  wait_past_recovery_time &&
    RLOCK_URL=redis://jobs:secret@$LINK_PEER_ADDRESS:$REDIS_PORT \
      python3 -E -S -B "$RLOCK_TESTS/bench/top_of_the_hour.py" "$1" "$2" "$3" "$6"
  status=$?

  kill "$link"
  return "$status"
}

if [[ ${1:-} == --trial ]]; then
  trial "${@:2}"
  exit
fi

# --- outside ------------------------------------------------------------------

# row HOSTS JOBS MBIT_PER_S ROUND_TRIP_MS CACHE EVALSHA
row() {
  local text="$1 hosts, $2 jobs, $3 Mbit/s, $4 ms" why
  [[ $5 == warm ]] || text+=', empty script cache'
  [[ $6 == +evalsha ]] || text+=', without +evalsha'
  [[ $text =~ ${SLOW_LINK:-.} ]] || return 0
  matches=$((matches + 1))

  why=$(why_no_link)
  if [[ -z $why ]]; then
    in_namespace bash "${BASH_SOURCE[0]}" --trial "$text" "$@" || status=1
  else
    echo "| $text | skipped: $why | | | | |"
  fi
}

rows() {
  row "$@" warm +evalsha
  row "$@" empty +evalsha
  row "$@" warm -evalsha
}

matches=0 status=0
echo '| the top of the hour on one link | exit with 0 | jobs that ran once and are recorded' \
  '| until the last run ends | sent | most connections |'
echo '|---|---|---|---|---|---|'
rows 50 20 20 50
rows 10 20 4 50
row 15 40 10 100 warm +evalsha
row 5 10 20 50 warm +evalsha

((matches > 0)) || { echo "slow_link: no row matches $SLOW_LINK" >&2; exit 1; }
exit "$status"
