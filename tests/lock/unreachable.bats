#!/usr/bin/env bats
# --on-unreachable: what is done when no server is to be had.
# What the shells within are to expand stands in single quotes.
# shellcheck disable=SC2016,SC2034,SC2153

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() {
  rlock_setup
  GONE=unix://$T/nobody
}
teardown() { rlock_teardown; }

# out ACTION [ARGUMENT...]: a run that finds no server.
out() { try "$RLOCK" -u "$GONE" --connect-timeout 100ms -k "$K" --on-unreachable "$@"; }

@test "--on-unreachable fail, the default, exits with 69 and does not run the command" {
  out fail -- touch "$T/ran"
  is "$status" 69
  try "$RLOCK" -u "$GONE" --connect-timeout 100ms -k "$K" -- touch "$T/ran"
  is "$status" 69
  [[ ! -e $T/ran ]]
}

@test "--on-unreachable skip prints one line, exits with 0 and does not run the command" {
  out skip --once-exit-code 9 --report "$T/report" -- touch "$T/ran"
  is "$status" 0
  is "${#lines[@]}" 1
  [[ $output == "rlock: $K: command skipped, server unreachable: $GONE: "* ]]
  [[ ! -e $T/ran ]]
  is "$(fact "$T/report" outcome)" skipped
  is "$(fact "$T/report" message)" "${output#rlock: "$K": }"
}

@test "--on-unreachable run warns each time, runs the command without a lock and passes its status" {
  out run --report "$T/report" -- sh -c 'env >"$T/env"; exit 3'
  is "$status" 3
  is "${#lines[@]}" 1
  [[ $output == *'WITHOUT THE LOCK'* ]]
  not grep -q '^RLOCK_TOKEN=' "$T/env"
  grep -q "^RLOCK_KEY=$K\$" "$T/env"
  is "$(fact "$T/report" outcome)" ran
  is "$(fact "$T/report" token)" ''
  out run -- sh -c 'kill -KILL $$'
  is "$status" 137
}

@test "--on-unreachable run does not keep other runs out" {
  bg "$RLOCK" -u "$GONE" --connect-timeout 100ms -k "$K" --on-unreachable run -- sh -c "$SH_HOLD" "$T/hold.pid"
  HOLDER=$PID
  CMD=$(wait_pidfile "$T/hold.pid")
  out run -- true
  is "$status" 0
  let_go
  is "$status" 143
  group_gone "$CMD"
}

@test "with --on-unreachable run, --max-run, signals and SIGKILL to rlock still stop the command" {
  out run --max-run 100ms -- sleep 30
  is "$status" 124
  bg "$RLOCK" -u "$GONE" --connect-timeout 100ms -k "$K" --on-unreachable run -t 200ms -- sh -c "$SH_HOLD" "$T/hold.pid"
  CMD=$(wait_pidfile "$T/hold.pid")
  pass_ms 500
  alive "$CMD"
  kill -KILL "$PID"
  wait_gone "$CMD"
}

@test "--on-unreachable local takes a local lock, and exits with 75 if that lock is busy" {
  needs_root
  "${UNSHARE[@]}" -m true || skip 'no mounts can be made here'
  try "${UNSHARE[@]}" -m sh -c '
    mount -t tmpfs tmpfs /run && mkdir -m 1777 /run/rlock /run/lock
    set -- "$RLOCK" -u "$1" --connect-timeout 100ms -k "$K" --on-unreachable local
    "$@" -- sh -c "exit 3"; echo "first $?"
    "$RLOCK" -u local: -k "$K" -- env -u RLOCK_TOKENS "$@" -n -- touch "$T/ran"; echo "second $?"' sh "$GONE"
  [[ $output == *'under a lock on this host only'*'first 3'*'second 75'* ]]
  [[ ! -e $T/ran ]]
}

@test "local: a job that has already succeeded is skipped, with --once-exit-code" {
  needs_root
  "${UNSHARE[@]}" -m true || skip 'no mounts can be made here'
  try "${UNSHARE[@]}" -m sh -c '
    mount -t tmpfs tmpfs /run && mkdir -m 1777 /run/rlock /run/lock
    set -- "$RLOCK" -v -u "$1" --connect-timeout 100ms -k "$K" --on-unreachable local \
      --once 1h --once-exit-code 9
    "$@" -- true; echo "first $?"
    "$@" --report "$T/report" -- touch "$T/ran"; echo "second $?"' sh "$GONE"
  [[ $output == *'first 0'*"rlock: $K: skipped (--once): already done at "*'second 9' ]]
  [[ ! -e $T/ran ]]
  is "$(fact "$T/report" outcome)" skipped
  [[ $(fact "$T/report" message) == 'skipped (--once): already done at '* ]]
}

@test "with --on-unreachable local, -w limits the total wait for the server and the local lock" {
  needs_root
  "${UNSHARE[@]}" -m true || skip 'no mounts can be made here'
  try "${UNSHARE[@]}" -m sh -c '
    mount -t tmpfs tmpfs /run && mkdir -m 1777 /run/rlock /run/lock
    "$RLOCK" -u local: -k "$K" -- env -u RLOCK_TOKENS \
      "$RLOCK" -v -u "$1" -k "$K" --on-unreachable local -w 300ms -- true' sh "$GONE"
  is "$status" 75
  # The search for the server has used the time up.
  [[ $output == *'on this host only'* && $output != *waiting:* ]]
}

@test "--on-unreachable does not apply if a majority refuses rlock, even with another server down" {
  r config set requirepass secret >/dev/null
  ln -s "$REDIS_SOCK" "$T/second"
  try "$RLOCK" -u "$GONE" -u "unix://$REDIS_SOCK" -u "unix://$T/second" -k "$K" -n \
    --on-unreachable run -- touch "$T/ran"
  r -a secret config set requirepass '' 2>/dev/null >&2
  is "$status" 77
  [[ ! -e $T/ran ]]
}

@test "the command gets the signal mask and the descriptors it would have got" {
  "$RLOCK" -k "$K" -- grep -E '^Sig(Blk|Ign)' /proc/self/status >"$T/want"
  is "$(lines "$T/want")" 2
  "$RLOCK" -u "$GONE" --connect-timeout 100ms -k "$K" --on-unreachable run -- \
    grep -E '^Sig(Blk|Ign)' /proc/self/status >"$T/got"
  cmp "$T/want" "$T/got"
  "$RLOCK" -k "$K" -- ls /proc/self/fd >"$T/want"
  said "$T/want" '^2$'
  "$RLOCK" -u "$GONE" --connect-timeout 100ms -k "$K" --on-unreachable run -- ls /proc/self/fd >"$T/got"
  cmp "$T/want" "$T/got"
}

@test "--on-unreachable does not apply to a busy lock, a key of another type or a refused login" {
  hold
  try "$RLOCK" -k "$K" -n --on-unreachable run -- touch "$T/ran"
  is "$status" 75
  let_go
  r lpush "$L" x >/dev/null
  try "$RLOCK" -k "$K" -n --on-unreachable run -- touch "$T/ran"
  is "$status" 78
  r config set requirepass secret >/dev/null
  try "$RLOCK" -k "$K" -n --on-unreachable run -- touch "$T/ran"
  r -a secret config set requirepass '' 2>/dev/null >&2
  is "$status" 77
  [[ ! -e $T/ran ]]
}

@test "a waiter that has seen a holder exits with 75 instead of falling back during an outage" {
  hold
  bg "$RLOCK" -v -k "$K" -w 2 --on-unreachable run -- touch "$T/ran" 2>"$T/err"
  wait_line "$T/err" 'waiting: held by'
  redis_freeze
  ended "$PID"
  redis_thaw
  is "$status" 75
  [[ ! -e $T/ran ]]
}

@test "a signal while there is no server yet: no fallback" {
  bg "$RLOCK" -v -u "$GONE" -k "$K" -w 30 --on-unreachable run -- touch "$T/ran" 2>"$T/err"
  wait_line "$T/err" 'could not request the lock: .*trying again'
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 143
  [[ ! -e $T/ran ]]
}

@test "--on-unreachable does not apply if too few replicas confirm the lock" {
  try "$RLOCK" -k "$K" -t 1 --replicas 1 --on-unreachable run -- touch "$T/ran"
  is "$status" 69
  [[ ! -e $T/ran ]]
}

@test "--fence with run or local is a usage error; other verbs know no such option" {
  out run --fence -- true
  is "$status" 64
  out local --fence -- true
  is "$status" 64
  try "$RLOCK" --status "$K" --on-unreachable skip
  is "$status" 64
  out perhaps -- true
  is "$status" 64
  [[ $output == *"'perhaps' is not fail, skip, run or local"* ]]
}

@test "a socket that the user may not open is not an outage, but -w outlasts it" {
  local action as=()
  ((EUID != 0)) || as=(setpriv --bounding-set -dac_override)
  chmod 0 "$REDIS_SOCK"
  for action in 'skip -n' 'run -n' 'run -w 700ms'; do
    # shellcheck disable=SC2086
    try to_files "${as[@]}" "$RLOCK" -k "$K" --on-unreachable $action -- touch "$T/ran"
    refused 69 'Permission denied .this user needs access to the socket and its directory.$'
  done

  bg "${as[@]}" "$RLOCK" -k "$K" -v -w 1m -c 'exit 3' 2>"$T/a.err"
  wait_line "$T/a.err" 'Permission denied'
  chmod 700 "$REDIS_SOCK"
  ended "$PID" 20
  is "$status" 3
}
