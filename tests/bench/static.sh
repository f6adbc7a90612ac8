#!/bin/bash
# static.sh: prints how long a run of the static program takes next to flock(1) and floor.c,
# plain and over TLS.  Environment: RLOCK_BUILD, ROUNDS (300).
# shellcheck source=tests/bench/with_tls.bash
source "${BASH_SOURCE[0]%/*}/with_tls.bash"

rounds=${ROUNDS:-300}
taskset -pc 0 $$ >/dev/null && taskset -pc 0 "$(redis_pid)" >/dev/null || exit 1
tls_server good >&2 || exit 1
static=$RLOCK_BUILD/static/rlock small=$RLOCK_BUILD/static-small/rlock floor=$RLOCK_BUILD/bench/floor
read_from_disk "$static" "$small" "$floor" flock "$true" || exit 1
rlock=("$static" -k "$K")

# ratio A B: prints nothing unless both were in the same rounds.
ratio() { get ratio "$1" "$2" | awk '{ printf "%.2f", $1 }'; }

# row NAME TEXT [FLOCK [FLOOR]]: the last two name what it is compared with.
row() {
  local ms
  ms=$(get time "$1" | awk '{ printf "%.1f", $1 / 1000 }')
  echo "| $2 | $ms ms | $(ratio "$1" "${3:-none}") | $(ratio "$1" "${4:-none}") |"
}

# TLS has rounds of its own, since it leaves cold caches to whatever runs next.
{
  "$RLOCK_BUILD/bench/paired" "$rounds" \
    unix "${rlock[@]}" -u "unix://$REDIS_SOCK" -- "$true" + \
    tcp "${rlock[@]}" -u "redis://127.0.0.1:$REDIS_PORT" -- "$true" + \
    small "$small" -k "$K" -u "redis://127.0.0.1:$REDIS_PORT" -- "$true" + \
    floor "$floor" "127.0.0.1:$REDIS_PORT" floor "$true" + \
    flock flock "$T/flock" "$true" &&
    "$RLOCK_BUILD/bench/paired" "$rounds" \
      tls "${rlock[@]}" -u "rediss://localhost:$TLS_PORT" -- "$true" + \
      flock-b flock "$T/flock" "$true"
} >"$T/paired" || exit 1

echo "| static binary, measured separately: uncontended run of \`true\`, $rounds rounds | time | / flock | / floor.c |"
echo '|---|---|---|---|'
row flock 'flock, no locale'
row floor 'floor.c, TCP' flock
row unix 'static rlock, Unix socket' flock
row tcp 'static rlock, TCP' flock floor
row flock-b 'flock, in the rounds with TLS'
row tls 'static rlock, TLS' flock-b
row small 'static rlock of TLS=0, TCP' flock floor
