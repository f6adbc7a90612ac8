#!/bin/bash
# listing.sh: prints how long it takes to find one job next to two million other keys, on this host
# and behind a delay, and how long each SCAN holds the server.  Environment: RLOCK.
set -u -o pipefail
unset RLOCK_PREFIX REDISCLI_AUTH VALKEYCLI_AUTH
export RLOCK_CONFIG=/dev/null
RLOCK_TESTS=$(cd "${BASH_SOURCE[0]%/*}/.." && pwd)
# shellcheck source=tests/lib/net.bash
source "$RLOCK_TESTS/lib/net.bash"

keys=2000000
delay_ms=20

redis_start --slowlog-max-len 10000 || exit 69
export T=$REDIS_DIR K=nightly
STARTED=()
trap 'rlock_teardown; redis_stop' EXIT

fill() {
  local from
  for ((from = 0; from < keys; from += 100000)); do
    r eval 'for i = 1, 100000 do redis.call("SET", "session:" .. ARGV[1] + i, "") end' 0 "$from" >/dev/null
  done
  [[ $(r dbsize) == "$keys" ]] && rl --every 1d true
}

# plain_scan SOCKET: the loop that one writes by hand, with a thousand keys per call.
plain_scan() {
  python3 -I -S -c '
import socket, sys
server = socket.socket(socket.AF_UNIX)
server.connect(sys.argv[1])
replies, cursor = server.makefile("rb"), None
while cursor != 0:
    server.sendall(b"SCAN %d MATCH *lock:* COUNT 1000\r\n" % (cursor or 0))
    head = [replies.readline() for _ in range(4)]
    cursor = int(head[2])
    for _ in range(2 * int(head[3][1:])):
        replies.readline()' "$1"
}

list() { "$RLOCK" --list "$@" | grep "^$K " >/dev/null; }

# Prints the microseconds of each SCAN, sorted.  In the slow log, they precede the command.
scan_times() { "$REDIS_CLI" -s "$REDIS_SOCK" slowlog get 10000 | awk '$0 == "SCAN" { print last } { last = $0 }' | sort -n; }

# row TEXT COMMAND...: the first row at a distance sets plain_us.
row() {
  local from us
  r slowlog reset >/dev/null
  from=${EPOCHREALTIME/[.,]/}
  "${@:2}" || exit 1
  us=$((${EPOCHREALTIME/[.,]/} - from))

  scan_times | awk -v text="$1" -v us="$us" -v plain="${plain_us:-$us}" '
    function at(part) { return NR ? sprintf("%.2f ms", took[int((NR - 1) * part) + 1] / 1000) : "" }
    { took[NR] = $1 }
    END { printf "| %s | %.3f s | %.3f | %d | %s | %s | %s |\n", text, us / 1e6, us / plain, NR, at(0.5), at(0.99), at(1) }'
  plain_us=${plain_us:-$us}
}

# rows TEXT SOCKET
rows() {
  local plain_us=''
  row "$1: plain scan" plain_scan "$2"
  row "$1: --list" list -u "unix://$2"
  row "$1: --list NAME" list "$K" -u "unix://$2"
  row "$1: --overdue NAME" "$RLOCK" --overdue "$K" -u "unix://$2"
}

fill || exit 1
r config set slowlog-log-slower-than 0 >/dev/null
# shellcheck disable=SC2119 # it needs no options
proxy_start || exit 1
proxy delay "$delay_ms" || exit 1

echo "| one job next to $keys other keys | time | / plain scan | calls of SCAN | server per call, p50 | p99 | worst |"
echo '|---|---|---|---|---|---|---|'
rows 'same host' "$REDIS_SOCK"
rows "$delay_ms ms away" "${PROXY_URL#unix://}"
