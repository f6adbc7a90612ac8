#!/usr/bin/env bats
# rlock shares a server with an application, and leaves its connections, data and settings alone.

load ../lib/rlock
load ../lib/uses
load programs

setup() { rlock_setup; }
teardown() {
  rlock_teardown
  redis_stop
}

# The application has keys, some with rlock's prefix, a cached script, a blocked client, a subscriber
# and a replica.
start_application() {
  local db
  EXPIRY=$((EPOCHSECONDS + 9999))
  for db in 0 9; do
    printf '%s\n' "set $K 1" 'set lock:app theirs' 'rpush lock:list a' 'hset app a 1' 'set cache 1' \
      "expireat cache $EXPIRY" "expireat lock:app $EXPIRY" | r -n "$db" >/dev/null
  done
  SCRIPT=$(r script load 'return 7')

  bg "$SERVER" --port 0 --unixsocket "$REDIS_DIR/replica" --dir "$T" --save '' \
    --replicaof 127.0.0.1 "$REDIS_PORT" >"$T/replica"
  bg "$REDIS_CLI" -s "$REDIS_SOCK" blpop work 0 >"$T/blocked" 2>&1
  bg "$REDIS_CLI" -s "$REDIS_SOCK" subscribe news >"$T/heard" 2>&1
  wait_line "$T/heard" '^1$'
  wait_until 30 _is_connected
}

_is_connected() {
  [[ $(printf '%s\n' 'set ready 1' 'del ready' 'wait 1 100' | r | tail -1) == 1 ]] || return 1
  CLIENTS=$(r client list | awk '/flags=[bPS]/ { print $1 }')
  [[ $(wc -l <<<"$CLIENTS") == 3 ]]
}

# Prints the name, checksum and expiry of each key but rlock's own.  Redis 6 lacks EXPIRETIME.
OTHER_KEYS='local rows = {}
for _, key in ipairs(redis.call("keys", "*")) do
  if not key:find("lock:" .. ARGV[1], 1, true) and not key:find("^rlock:") then
    local ttl, now = redis.call("pttl", key), redis.call("time")
    local expiry = ttl < 0 and ttl or math.floor(now[1] + now[2] / 1e6 + ttl / 1e3 + 0.5)
    rows[#rows + 1] = key .. " " .. redis.sha1hex(redis.call("dump", key)) .. " " .. expiry
  end
end
return rows'

application_state() {
  local db
  r client list | cut -d' ' -f1 | grep -Fx "$CLIENTS" | sort
  cat "$T/blocked" "$T/heard"
  for db in 0 9; do
    r -n "$db" eval "$OTHER_KEYS" 0 "$K" | sort
  done
  r --raw config get '*' | paste - - | sort
  r acl list
  r script exists "$SCRIPT"
  r info stats | grep '^sync_'
}

# is_harmless STATUS COMMAND...
is_harmless() {
  local code=0
  "${@:2}" >"$T/err" 2>&1 || code=$?
  is "${*:2}: $code" "${*:2}: $1"
  application_state | diff -U0 --label before --label "after ${*:2}" "$T/before" -
}

nobody_is_disturbed() {
  local db
  redis_start --tcp --repl-diskless-sync-delay 0
  start_application
  application_state >"$T/before"
  is "$(grep -c " $EXPIRY\$" "$T/before") $(grep -c '^id=' "$T/before")" '4 3'

  for db in 0 9; do
    export RLOCK_URL=redis://127.0.0.1:$REDIS_PORT/$db
    each_use is_harmless
    is_harmless 0 rl --replicas 1 -- true
    is_harmless 0 "$RLOCK" --list --prefix ''
    is_harmless 0 "$RLOCK" --status app
    is_harmless 75 "$RLOCK" -k app -w 700ms -- true
    is_harmless 78 "$RLOCK" -k list -- true
    is_harmless 78 "$RLOCK" --break list
  done
}

@test "the oldest Redis: no run or action disturbs an application" {
  use redis-old redis-server
  nobody_is_disturbed
}

@test "the system's Redis: no run or action disturbs an application" { nobody_is_disturbed; }

@test "the newest Redis: no run or action disturbs an application" {
  use redis-new redis-server
  nobody_is_disturbed
}

@test "the newest Valkey: no run or action disturbs an application" {
  use valkey valkey-server
  nobody_is_disturbed
}
