#!/bin/bash
# slow_link.sh: prints how the top of the hour goes if all hosts share one slow link, and fails
# unless every run exits with 0, and every job runs once and is recorded.  Each row has a network
# namespace, a link and a server of its own.  top_of_the_hour.py starts the runs.
#
# Environment: RLOCK, RLOCK_BUILD, SERVER, and SLOW_LINK, a regex that selects rows.
# shellcheck disable=SC2317 # in_namespace calls functions
set -u -o pipefail
unset RLOCK_TTL RLOCK_PREFIX RLOCK_TOKENS RLOCK_HISTORY REDISCLI_AUTH VALKEYCLI_AUTH
export RLOCK_CONFIG=/dev/null
PATH=$PATH:/usr/sbin # for ip
RLOCK_TESTS=$(cd "${BASH_SOURCE[0]%/*}/.." && pwd)
# shellcheck source=tests/lib/redis.bash
source "$RLOCK_TESTS/lib/redis.bash"
# shellcheck source=tests/bench/manuals_user.bash
source "$RLOCK_TESTS/bench/manuals_user.bash"

device=slow0
own_address=192.0.2.1
peer_address=192.0.2.2

# --- in a namespace -----------------------------------------------------------

# The device's queue is so long that only link.c drops packets.  The route names Linux's usual
# congestion control, because the host may have another one.
add_device() {
  ip link set lo up &&
    ip tuntap add "$device" mode tun &&
    ip address add "$own_address/32" dev "$device" &&
    ip link set "$device" up txqueuelen 20000 &&
    ip route add "$peer_address" dev "$device" congctl cubic
}

# trial TEXT HOSTS JOBS MBIT_PER_S ROUND_TRIP_MS CACHE EVALSHA
trial() {
  local link status
  add_device || return 1
  redis_start --tcp --bind "$own_address" --protected-mode no || return 69
  trap redis_stop EXIT
  add_manuals_user "$7" || return 1

  setpriv --pdeathsig KILL "$RLOCK_BUILD/bench/link" "$device" "$REDIS_PORT" "$4" "$5" &
  link=$!
  wait_past_recovery_time &&
    RLOCK_URL=redis://jobs:secret@$peer_address:$REDIS_PORT \
      python3 -E -S -B "$RLOCK_TESTS/bench/top_of_the_hour.py" "$1" "$2" "$3" "$6"
  status=$?

  kill "$link"
  return "$status"
}

if [[ ${1:-} == --call ]]; then
  "${@:2}"
  exit
fi

# --- outside ------------------------------------------------------------------

# in_namespace FUNCTION...: the runs stand for many hosts, so they are not kept on the one processor
# of bench.sh.
in_namespace() {
  taskset -c "$(</sys/devices/system/cpu/online)" unshare -rn bash "${BASH_SOURCE[0]}" --call "$@"
}

# row HOSTS JOBS MBIT_PER_S ROUND_TRIP_MS CACHE EVALSHA
row() {
  local text="$1 hosts, $2 jobs, $3 Mbit/s, $4 ms" why
  [[ $5 == warm ]] || text+=', empty script cache'
  [[ $6 == +evalsha ]] || text+=', without +evalsha'
  [[ $text =~ ${SLOW_LINK:-.} ]] || return 0
  matches=$((matches + 1))

  if why=$(in_namespace add_device 2>&1); then
    in_namespace trial "$text" "$@" || status=1
  else
    echo "| $text | skipped: no tun device in a network namespace: ${why//$'\n'/; } | | | | |"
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
