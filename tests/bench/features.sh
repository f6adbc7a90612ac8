#!/bin/bash
# features.sh: prints what each feature costs next to a plain run.  This script starts the servers,
# feature_rows.py has the rows, and features.py measures them.
#
# Environment: RLOCK, RLOCK_BUILD, SERVER, and FEATURES, a regex that selects rows.
# shellcheck disable=SC2153 # node sets PORT
# shellcheck source=tests/bench/with_tls.bash
source "${BASH_SOURCE[0]%/*}/with_tls.bash"
# shellcheck source=tests/lib/sentinel.bash
source "$RLOCK_TESTS/lib/sentinel.bash"
# shellcheck source=tests/lib/cluster.bash
source "$RLOCK_TESTS/lib/cluster.bash"
# shellcheck source=tests/bench/manuals_user.bash
source "$RLOCK_TESTS/bench/manuals_user.bash"

unset RLOCK_HISTORY
trap '[[ ! ${CLUSTER:-} ]] || cluster_stop; rlock_teardown; redis_stop; rm -rf "$CERTS"' EXIT
taskset -pc 0 $$ >/dev/null || exit 1

# The tests' timeouts are so short that a heavy row could cause a failover.
failover_ms=60000

# target NAME RLOCK_URL SERVERS...: tells features.py of these servers, each a port or a socket.
target() { printf '%s\t%s\t%s\n' "$1" "$2" "${*:3}" >>"$T/targets"; }

# start_single NAME: one server, for the manual's user.
start_single() {
  node "$1" --bind 127.0.0.1 && REDIS_SOCK=$PORT add_manuals_user +evalsha &&
    target "$1" "redis://jobs:secret@127.0.0.1:$PORT" "$PORT"
}

start_unrestricted() {
  node unrestricted --bind 127.0.0.1 && target 'default user' "redis://127.0.0.1:$PORT" "$PORT"
}

start_several() {
  local i ports=() urls=()
  for i in {1..9}; do
    node "several$i" --bind 127.0.0.1 || return 1
    ports+=("$PORT") urls+=("redis://127.0.0.1:$PORT")
  done
  target '3 servers' "${urls[*]:0:3}" "${ports[@]:0:3}"
  target '9 servers' "${urls[*]}" "${ports[@]}"
}

start_sentinel() {
  local port
  deploy || return 1
  for port in "${SENTINELS[@]}"; do
    r_at "$port" sentinel set prim down-after-milliseconds "$failover_ms" >/dev/null
  done
  target Sentinel "$URL" "$PRIMARY" "${REPLICAS[@]}"
}

start_cluster() {
  local i ports=()
  cluster_start --bind 127.0.0.1 || return 1
  for i in {1..6}; do
    r_node "$i" config set cluster-node-timeout "$failover_ms" >/dev/null
    ports+=("$(port "$i")")
  done
  target cluster "$RLOCK_URL" "${ports[@]}"
}

start_tls() {
  tls_server good --bind 127.0.0.1 --unixsocket "$T/tls" && wait_until 10 r_at "$T/tls" ping &&
    target TLS "rediss://127.0.0.1:$TLS_PORT" "$T/tls"
}

# Plain runs have a server of their own, which no row changes.
{ start_single plain && start_single single && start_unrestricted && start_several &&
  start_sentinel && start_cluster && start_tls; } >&2 || exit 69
target local: "local:$T/locks"

read_from_disk "$RLOCK" && mkdir "$T/bin" && ln -s "$(realpath "$RLOCK")" "$T/bin/rlock" || exit 1
printf '#!/bin/sh\ncat installed\n' | install /dev/stdin "$T/bin/crontab" # for --run-now
cd "$T" || exit 1
PATH=$T/bin:$PATH PYTHONPATH=$RLOCK_TESTS/progs python3 -S -B "$RLOCK_TESTS/bench/features.py" "${FEATURES:-}"
