#!/usr/bin/env bats
# The servers and proxies that rlock-admin(7) lists as tested.  `make deps-servers`
# installs them.
# shellcheck disable=SC2153

load ../lib/rlock
load ../lib/cluster
load ../lib/doctor
load features
load programs

setup() {
  rlock_setup
  PATH=$PATH:/usr/sbin
  HOST=127.1.$((RANDOM % 256)).$((RANDOM % 256)) # so that any port is free
}

teardown() {
  rlock_teardown
  [[ -z ${CLUSTER:-} ]] || cluster_stop
  redis_stop
}

_answers() { [[ $(redis-cli -h "$HOST" -p 9379 ping) == PONG ]]; }

# listen COMMAND...: start a server or a proxy on port 9379 of HOST, and use it.
listen() {
  bg "$@" >"$T/log" 2>&1
  wait_until 30 _answers || { cat "$T/log"; return 1; }
  export RLOCK_URL=redis://$HOST:9379
}

everything_works() {
  basic_features
  features waiters_in_order listed
  doctor
  is "$status" 0
  finds ok waiting
  finds ok shared
}

# A user with the permissions that the doctor advises can do everything.
use_advised_user() {
  eval "r acl setuser $("$RLOCK" --doctor -v | sed -n 's/^ *redis-cli ACL SETUSER //p') '>p'"
  RLOCK_URL=redis://rlock:p@127.0.0.1:$REDIS_PORT
}

@test "the oldest Redis: everything works, and the doctor knows what it ignores" {
  use redis-old redis-server
  redis_start --tcp --min-replicas-to-write 1
  doctor
  finds ok lock
  finds warn min-replicas 'ignores min-replicas-to-write in scripts'
  use_advised_user
  everything_works
}

@test "the newest Redis: everything works" {
  use redis-new redis-server
  redis_start --tcp
  use_advised_user
  everything_works
}

@test "the newest Valkey: everything works" {
  use valkey valkey-server
  redis_start --tcp
  use_advised_user
  everything_works
  finds ok version Valkey
}

@test "the newest Valkey: the doctor tells a forbidden database from forbidden keys" {
  use valkey valkey-server
  redis_start --tcp
  use_advised_user
  is "$(r acl setuser rlock db=9)" OK

  doctor
  is "$status" 1
  finds fail permissions 'user rlock lacks access to database 0 '
  is "$(grep -c '^[a-z]* permissions' <<<"$FOUND")" 1
  try to_files rl touch "$T/ran"
  refused 77 'check the database number in the URL'

  doctor -u "$RLOCK_URL/8"
  finds fail reached 'check the database number in the URL'
  doctor -u "$RLOCK_URL/9"
  is "$status" 0
  doctor -u "$RLOCK_URL/9" --prefix other:
  finds fail permissions "lacks access to the keys 'other:"
  not finds fail permissions database
}

@test "runs survive failovers and a restart on the oldest and newest Redis, and on Valkey" {
  local name
  for name in redis-old redis-new valkey; do
    use "$name" redis-server
    SERVER=$SERVER bg python3 -I -S -B "$RLOCK_TESTS/chaos/chaos.py" 1 0 maintenance
  done
  for PID in "${STARTED[@]}"; do
    ended "$PID" 180
    is "$status" 0
  done
}

@test "Kvrocks: waiters poll, and everything else works" {
  use kvrocks kvrocks
  listen "$SERVER" --bind "$HOST" --port 9379 --dir "$T/data" --workers 2
  basic_features
  features listed
  doctor
  is "$status" 0
  finds ok version Kvrocks
  finds warn waiting 'have to poll'
  finds ok shared
}

@test "through HAProxy: everything works, although it closes idle connections" {
  redis_start --tcp
  cat >"$T/conf" <<CONF
listen redis
  mode tcp
  maxconn 100
  bind $HOST:9379
  timeout connect 10s
  timeout client 2s
  timeout server 2s
  server one 127.0.0.1:$REDIS_PORT
CONF
  listen haproxy -db -n 100 -f "$T/conf"
  everything_works
}

# twemproxy [SETTING [SERVER ARGUMENTS...]]: start a server behind it.
twemproxy() {
  redis_start --tcp "${@:2}"
  cat >"$T/conf" <<CONF
redis:
  listen: $HOST:9379
  redis: true
  hash_tag: "{}"
  ${1:-}
  servers:
    - 127.0.0.1:$REDIS_PORT:1
CONF
  listen nutcracker -c "$T/conf" -a "$HOST" -s 9380 -o "$T/twemproxy.err"
}

@test "through twemproxy: a stalled server never causes a run without the lock, and -w outlasts it" {
  twemproxy 'timeout: 400'
  redis_freeze
  try to_files rl -n --on-unreachable run touch "$T/ran"
  refused 69 'Connection timed out.*got no answer from its server'
  bg "$RLOCK" -k other -t 1h -v -w 1m -c 'exit 3' 2>"$T/a.err"
  wait_line "$T/a.err" 'Connection timed out'
  redis_thaw
  ended "$PID" 20
  is "$status" 3
}

@test "through twemproxy: a server that is down is an outage" {
  local token
  twemproxy
  token=$(rl --acquire -t 1h)
  r save
  redis_down
  try rl --on-unreachable run -c 'exit 3'
  is "$status" 3
  bg rl --release --token "$token" -w 1m
  bg rl -v -w 1m -c 'exit 4' 2>"$T/a.err"
  wait_line "$T/a.err" 'Connection refused.*cannot reach its server'
  redis_up
  ended "$PID" 20
  is "$status" 4
}

@test "through twemproxy: a full server is not an outage, and -w outlasts it" {
  local options
  twemproxy
  redis_refuse OOM
  for options in '' -n '--on-unreachable run' '--on-unreachable skip' '-w 1 -E 0'; do
    # shellcheck disable=SC2086
    try to_files rl $options touch "$T/ran"
    refused 78 'Invalid argument'
  done

  bg rl -v -w 1m -c 'exit 3' 2>"$T/a.err"
  wait_line "$T/a.err" 'Invalid argument'
  redis_accept
  ended "$PID" 20
  is "$status" 3
}

@test "through twemproxy: -w outlasts a server that loads its data, for a run and for --release" {
  local token release
  twemproxy '' --enable-debug-command yes
  token=$(rl --acquire -t 1h)
  r debug populate 1000 filler 2000
  r config set rdbcompression no key-load-delay 50000 loading-process-events-interval-bytes 1024
  bg "$REDIS_CLI" -s "$REDIS_SOCK" debug reload
  wait_until 10 eval 'r info persistence | grep ^loading:1'

  bg rl --release --token "$token" -w 1m
  release=$PID
  wait_errors LOADING 1
  bg rl -v -w 1m -c 'exit 3' 2>"$T/a.err"
  wait_line "$T/a.err" 'Invalid argument'
  r config set key-load-delay 0
  ended "$release" 20
  is "$status" 0
  ended "$PID" 20
  is "$status" 3
}

@test "through twemproxy: waiters poll, and --list is refused" {
  twemproxy
  basic_features
  exits 78 --list
  doctor
  is "$status" 0
  finds warn waiting 'have to poll'
  finds ok shared
}

@test "through twemproxy: a run gives up its turn with 76, unless its outer run has ended by itself" {
  twemproxy
  scenarios stop_cancels_waiting_{runs,steps} loss_cancels_waiting_{runs,steps}' '{'rl --break','r flushall'} \
    death_cancels_waiting_runs orphan_still_runs
}

@test "a Valkey cluster: a waiter does not begin to poll while its hash slot migrates" {
  local from move
  use valkey valkey-server
  redis_start
  cluster_start --cluster-node-timeout 5000
  from=$(owner "$(slot "$L")")
  move=("$(slot "$L")" "$from" $((from % 3 + 1)))
  hold -t 1h
  bg rl -v true 2>"$T/err"
  wait_line "$T/err" 'waiting: held by'

  migrate_begin "${move[@]}"
  migrate_keys "${move[@]}"
  wait_line "$T/err" 'moving this slot' 20
  migrate_end "${move[@]}"
  let_go
  ended "$PID" 30
  is "$status" 0
  unsaid polling "$T/err"
}

@test "the newest Valkey: a named user's job uses digests, but whole scripts if a module is loaded" {
  use valkey valkey-server
  cc -shared -fPIC -x c -o "$T/idle.so" - <<'EOF'
int ValkeyModule_OnLoad(int (**context)(const char *, void *), void *arguments, int count)
{
	void (*set_name)(void *, const char *, int, int);

	(*context)("ValkeyModule_SetModuleAttribs", &set_name);
	set_name(context, "lua-idle", 1, 1);
	return 0;
}
EOF
  redis_start --tcp --enable-module-command yes
  use_advised_user
  rl --every 1d --force true
  between 1 "$(calls evalsha)" 9

  is "$(r module load "$T/idle.so")" OK
  r config resetstat
  is "$(rl --every 1d --force echo ran) $(calls evalsha)" 'ran 0'
  is "$(r acl log)" ''
}
