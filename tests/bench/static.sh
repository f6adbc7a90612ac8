#!/bin/bash
# static.sh: prints how long a run of the static program takes next to flock(1), plain and over
# TLS.  Environment: RLOCK_BUILD, ROUNDS (300).
# shellcheck source=tests/bench/with_tls.bash
source "${BASH_SOURCE[0]%/*}/with_tls.bash"

rounds=${ROUNDS:-300}
taskset -pc 0 $$ >/dev/null && taskset -pc 0 "$(redis_pid)" >/dev/null || exit 1
tls_server good >&2 || exit 1
install "$RLOCK_BUILD/static/rlock" "$T/static" &&
  install "$RLOCK_BUILD/static-small/rlock" "$T/small" || exit 1
rlock=("$T/static" -k "$K")

# row NAME TEXT FLOCK
row() {
  echo "$(get time "$1") $(get ratio "$1" "$3")" | awk -v text="$2" '{
    printf "| %s | %.1f ms | %s |\n", text, $1 / 1000, $4 ? sprintf("%.1f", $4) : "" }'
}

# TLS has rounds of its own, since it leaves cold caches to whatever runs next.
{
  "$RLOCK_BUILD/bench/paired" "$rounds" \
    unix "${rlock[@]}" -u "unix://$REDIS_SOCK" -- "$true" + \
    tcp "${rlock[@]}" -u "redis://127.0.0.1:$REDIS_PORT" -- "$true" + \
    small "$T/small" -k "$K" -u "redis://127.0.0.1:$REDIS_PORT" -- "$true" + \
    flock flock "$T/flock" "$true" &&
    "$RLOCK_BUILD/bench/paired" "$rounds" \
      tls "${rlock[@]}" -u "rediss://localhost:$TLS_PORT" -- "$true" + \
      flock-b flock "$T/flock" "$true"
} >"$T/paired" || exit 1

echo "| static binary, measured separately: uncontended run of \`true\`, $rounds rounds | time | / flock |"
echo '|---|---|---|'
row flock 'flock, no locale' none
row unix 'static rlock, Unix socket' flock
row tcp 'static rlock, TCP' flock
row flock-b 'flock, in the rounds with TLS' none
row tls 'static rlock, TLS' flock-b
row small 'static rlock of TLS=0, TCP' flock
