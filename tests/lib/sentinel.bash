# shellcheck shell=bash
# shellcheck disable=SC2034 # what is set here is used by the tests
# sentinel.bash: servers and Sentinels that end with their test.  It needs rlock.bash, and SERVER
# from redis_start.

# node NAME ARGUMENTS...: a server on a port of its own; sets PORT.
node() {
  local name=$1
  shift
  PORT=$(reserve_port) || return 1
  mkdir -p "$T/$name"
  bg "$SERVER" --port "$PORT" --dir "$T/$name" --save '' \
    --repl-diskless-sync-delay 0 "$@" >"$T/$name.out" 2>"$T/$name.err"
  printf -v "PID_$name" %s "$PID"
  wait_until 10 _up "$name" "$PID"
  kill -0 "$PID"
}

_up() { ! kill -0 "$2" 2>/dev/null || grep -q 'Ready to accept\|Server initialized' "$T/$1.out"; }

# sentinel NAME PRIMARY_PORT [LINES...]: sets PORT.
sentinel() {
  local name=$1 primary=$2
  shift 2
  PORT=$(reserve_port) || return 1
  printf '%s\n' "port $PORT" "dir $T" "sentinel monitor prim 127.0.0.1 $primary 2" \
    'sentinel down-after-milliseconds prim 400' \
    'sentinel failover-timeout prim 2000' "$@" >"$T/$name.conf"
  bg "$SERVER" "$T/$name.conf" --sentinel >"$T/$name.out" 2>"$T/$name.err"
  printf -v "PID_$name" %s "$PID"
  wait_until 10 _watches "$name" "$PID"
  kill -0 "$PID"
}

_watches() { ! kill -0 "$2" 2>/dev/null || grep -q '+monitor' "$T/$1.out"; }

# The whole set; sets PRIMARY and REPLICAS (ports), SENTINELS, URL.
deploy() {
  local i
  node primary
  PRIMARY=$PORT PRIMARY_PID=$PID REPLICAS=() SENTINELS=()
  for i in 1 2; do
    node "replica$i" --replicaof 127.0.0.1 "$PRIMARY"
    REPLICAS+=("$PORT")
  done
  wait_until 15 _replicas 2
  for i in 1 2 3; do
    sentinel "sentinel$i" "$PRIMARY"
    SENTINELS+=("$PORT")
  done
  wait_until 15 _know_all
  URL=sentinel://127.0.0.1:${SENTINELS[0]},127.0.0.1:${SENTINELS[1]},127.0.0.1:${SENTINELS[2]}/prim
}

# A replica that is online gets no writes before its first report, which can take a second.
_replicas() {
  [[ $(printf '%s\n' 'set ready 1' 'del ready' "wait $1 100" | r_at "$PRIMARY" | tail -1) == "$1" ]] &&
    [[ $(r_at "$PRIMARY" info replication | grep -c 'state=online') == "$1" ]]
}

_know_all() {
  local s
  for s in "${SENTINELS[@]}"; do
    [[ $(r_at "$s" sentinel replicas prim | grep -c '^runid$') == 2 &&
      $(r_at "$s" sentinel sentinels prim | grep -c '^runid$') == 2 ]] || return 1
  done
}

# renews_at PORT: the holder renews its lock on this server, and so undoes a longer expiry.
renews_at() {
  is "$(r_at "$1" pexpire "$L" 3600000)" 1
  wait_until 30 _has_own_expiry "$1"
}
_has_own_expiry() { between 1 "$(r_at "$1" pttl "$L")" 30000 2>/dev/null; }

_waits() { [[ $(r_at "$1" zcard "$Q") == 1 ]]; }

_moved() { # a replica has become the primary
  for NEW in "${REPLICAS[@]}"; do
    [[ $(r_at "$NEW" role | head -1) == master ]] && return 0
  done
  return 1
}

# fail_over: as an operator does it.  Returns when a replica is promoted, and sets NEW.  No
# Sentinel names it yet, and the old primary accepts writes for ten seconds more.
fail_over() {
  wait_until 20 _fails_over
  wait_until 20 _moved
}
_fails_over() { [[ $(r_at "${SENTINELS[2]}" sentinel failover prim) == OK ]]; }
