#!/bin/bash
# joined.sh: prints what a crowd of runs that join one lock costs the server, with the default timeouts.
# All runs of a crowd have asked before the first may end, and a run for another key starts five times
# a second.  Environment: RLOCK, MANY (1000), and POLLERS (25 250 500), the crowds on three servers.
# shellcheck disable=SC2016,SC2317 # the shells within expand for themselves; rows calls functions
set -u -o pipefail
unset RLOCK_TTL RLOCK_PREFIX RLOCK_TOKENS RLOCK_HISTORY REDISCLI_AUTH VALKEYCLI_AUTH
export RLOCK_CONFIG=/dev/null RLOCK
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
# shellcheck source=tests/lib/redis.bash
source "$here/../lib/redis.bash"
# shellcheck source=tests/lib/quorum.bash
source "$here/../lib/quorum.bash"

few=25
work=$(mktemp -d)
quorum_start 3 || exit 69
trap 'quorum_stop; rm -rf "$work"' EXIT
cd "$work" || exit
several=$RLOCK_URL

# A command that ends only when the gate opens.
GATED=(flock -s gate true)

# crowd COUNT ARGUMENTS...: each run that exits with 0 leaves a line in `ran`.
crowd() {
  for _ in $(seq "$1"); do
    { "$RLOCK" -q -k k -w 3m "${@:2}" && echo >>ran; } &
  done
  wait
}
export -f crowd

in_turns() { "$RLOCK" -q -k k bash -c 'crowd "$@"' - "$1" "${GATED[@]}"; }
below_shared() { "$RLOCK" -q -k k "$RLOCK" -q -k k -s bash -c 'crowd "$@"' - "$1" "${GATED[@]}"; }
under_token() {
  local token
  token=$("$RLOCK" --acquire -k k -t 10m)
  crowd "$1" --token "$token" "${GATED[@]}"
  "$RLOCK" --release -k k --token "$token"
}

# Each run has a link, or waits.
has_arrived() { (($(with_server 1 r zcount 'rlock:steps:{lock:k}' 0 +inf) >= $1)); }

# Prints the first server's microseconds of processor time, and its number of scripts.
read_server() {
  with_server 1 r info all | awk -F '[:=,]' '/^used_cpu_(sys|user):/ { us += $2 * 1e6 }
    /^cmdstat_eval(sha)?:/ { n += $3 } END { printf "%.0f %d\n", us, n }'
}

start_others() {
  until [[ -e over ]]; do
    "$RLOCK" -q -k other -n true
    echo $? >>others
    sleep 0.2
  done
}

# play FUNCTION COUNT
play() {
  local others runs
  rm -f over
  each r flushall >/dev/null
  exec 9>gate
  flock 9
  start_others &
  others=$!
  "$@" &
  runs=$!

  until has_arrived "$2" || [[ ! -d /proc/$runs ]]; do sleep 0.1; done
  flock -u 9
  wait "$runs"
  touch over
  wait "$others"
}

# row TEXT FUNCTION COUNT REPEATS: the first row after `unset first_us` is the base of the ratio.
row() {
  local us scripts us_after scripts_after from=${EPOCHREALTIME/[.,]/} each_us
  : >ran
  : >others
  read -r us scripts < <(read_server)
  for _ in $(seq "$4"); do play "$2" "$3" 2>>errors; done
  read -r us_after scripts_after < <(read_server)

  each_us=$(((us_after - us) / (scripts_after - scripts)))
  first_us=${first_us:-$each_us}
  printf '| %s, %d runs | %d of %d | %d of %d | %.2f s | %d µs | %.2f |\n' "$1" "$3" \
    "$(wc -l <ran)" $(($3 * $4)) "$(grep -cx 0 others)" "$(wc -l <others)" \
    "$(((${EPOCHREALTIME/[.,]/} - from) / $4))e-6" "$each_us" "$((1000 * each_us / first_us))e-3"
}

# rows TEXT FUNCTION: a first crowd makes the server compile the scripts.
rows() {
  unset first_us
  play "$2" "$few"
  row "$1" "$2" "$few" 8
  row "$1" "$2" "${MANY:-1000}" 1
}

echo "| runs that join one lock | exit with 0 | runs for another key | time | server per script | / $few runs |"
echo '|---|---|---|---|---|---|'
RLOCK_URL=$(url 1)
rows 'in turns' in_turns
rows 'below -s' below_shared
rows 'under one token' under_token

RLOCK_URL=$several
unset first_us
for count in ${POLLERS:-$few 250 500}; do row 'in turns on three servers' in_turns "$count" 1; done
