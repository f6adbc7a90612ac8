# shellcheck shell=bash
# What the shells within are to expand stands in single quotes.
# shellcheck disable=SC2016,SC2154
# features.bash: the main features, on the server of RLOCK_URL.  They look at the server
# only through rlock, since a proxy may not pass other commands on.

# shellcheck source=tests/net/turns.bash
source "${BASH_SOURCE[0]%/*}/../net/turns.bash"

# queue NAME [OPTIONS...]: start a waiter for K, whose command appends NAME to $T/order.
queue() {
  bg "$RLOCK" -v -k "$K" -w 30 --retry-max 200ms "${@:2}" -- sh -c 'echo "$0" >>"$T/order"' "$1" 2>"$T/$1"
  wait_line "$T/$1" 'waiting: held by'
}

# exits STATUS OPTIONS...: rlock exits with STATUS.
exits() {
  try "$RLOCK" "${@:2}"
  is "$status" "$1" || { echo "rlock ${*:2}: $output"; return 1; }
}

exclusive_lock() {
  exits 7 -k "$K" -- sh -c 'exit 7'
  exits 0 -k "$K" -- "$RLOCK" -k "$K" -n -- true
  hold -t 2
  pass_ms 2200 # longer than the lease
  exits 75 -k "$K" -n -- true
  exits 75 -k "$K" -w 700ms -- true
  exits 0 --status "$K"
  let_go
  is "$status" 143
  exits 1 --status "$K"
}

three_waiters() {
  local name pids=()
  hold
  for name in a b c; do
    queue "$name"
    pids+=("$PID")
  done
  let_go
  for PID in "${pids[@]}"; do
    ended "$PID" 20
    is "$status" 0
  done
  is "$(sort "$T/order" | xargs)" 'a b c'
}

waiters_in_order() {
  three_waiters
  is "$(xargs <"$T/order")" 'a b c'
}

newest_waiter_wins() {
  local older
  hold
  queue older
  older=$PID
  queue newer --supersede
  ended "$older" 20
  let_go
  ended "$PID" 20
  is "$(xargs <"$T/order")" newer
}

shared_and_slots() {
  hold -s
  exits 0 -k "$K" -s -n -- true
  exits 75 -k "$K" -n -- true
  let_go
  hold -j 2
  exits 75 -k "$K" -j 2 -n -- env -u RLOCK_TOKENS "$RLOCK" -k "$K" -j 2 -n -- true
  exits 0 -k "$K" -j 2 -n -- true
  let_go
}

jobs_run_once() {
  local job=(-k "$K" --every 1h --attempts 3 --history 5)
  exits 3 "${job[@]}" -- sh -c 'exit 3'
  exits 0 "${job[@]}" -- sh -c 'echo every >>"$T/order"'
  exits 0 "${job[@]}" -- sh -c 'echo every >>"$T/order"'
  exits 0 -k "$K.2" --once 1h -- sh -c 'echo once >>"$T/order"'
  exits 0 -k "$K.2" --once 1h -- sh -c 'echo again >>"$T/order"'
  is "$(xargs <"$T/order")" 'every once'
  exits 0 --runs "$K" --json
  is "$(grep -o '"outcome"' <<<"$output" | wc -l)" 2
}

paused_job() {
  local job=(-k "$K" -k "$K.2" --every 1h --attempts 3 --history 5)
  exits 3 "${job[@]}" -- sh -c 'exit 3'
  exits 0 --pause "$K" --note mine
  exits 75 --pause "$K" --note mine
  exits 75 "${job[@]}" -- sh -c 'exit 3'
  exits 0 --resume "$K" --note mine
  exits 3 "${job[@]}" -- sh -c 'exit 3'
}

tokens() {
  local first token
  first=$("$RLOCK" -k "$K" --fence -- printenv RLOCK_FENCE)
  (($("$RLOCK" -k "$K" --fence -- printenv RLOCK_FENCE) > first))
  token=$("$RLOCK" --acquire "$K" -t 30)
  exits 0 --renew "$K" --token "$token" -t 30
  exits 0 --release "$K" --token "$token"
  exits 1 --release "$K" --token "$token"
}

notes() {
  hold --token "$("$RLOCK" --acquire "$K" -t 1h --note ci)"
  exits 75 --release "$K" --note ci
  let_go
  exits 0 --renew "$K" --note ci -t 30
  exits 0 --release "$K" --note ci
  exits 1 --status "$K"
}

broken_lock() {
  hold -t 3
  exits 0 --break "$K"
  ended "$HOLDER"
  is "$status" 76
}

listed() {
  hold
  exits 0 --list
  [[ $output == *"$K "* ]]
  let_go
}

# features FEATURE...: each on a lock of its own.
features() {
  for K; do
    echo "feature: $K"
    rm -f "$T"/{order,a,b,c}
    "$K"
  done
}

# The caller goes on with its own directory and lock.
joined_runs() {
  local T=$T K=$K L=$L Q=$Q
  all_take_turns
}

# What works on every server and through every proxy.
basic_features() {
  features exclusive_lock three_waiters newest_waiter_wins shared_and_slots jobs_run_once paused_job \
    tokens notes broken_lock
  joined_runs
}
