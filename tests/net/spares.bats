#!/usr/bin/env bats
# shellcheck disable=SC2016,SC2153
# With Sentinel or a cluster, a waiter's tries share their TLS connections, so that an overloaded
# server need not repeat handshakes.  `make bench PART=storms` shows the gain.  Since an address may
# lead to another server by then, a grant counts only on connections that have never timed out.

load relay

declare -gA PORT SERVER_PID

# with_own_server NAME COMMAND...: for r, rl and the waits.
with_own_server() {
  local socket=$REDIS_DIR/$1
  REDIS_SOCK=$socket RLOCK_URL=unix://$socket REDIS_DIR=$T "${@:2}"
}

start_server() { # NAME OPTIONS...
  tls_server good --unixsocket "$REDIS_DIR/$1" "${@:2}"
  PORT[$1]=$TLS_PORT SERVER_PID[$1]=$PID
  wait_until "$WAIT_BOUND" with_own_server "$1" r ping
}

freeze() { kill -STOP "${SERVER_PID[$1]}" && wait_stopped "${SERVER_PID[$1]}"; }
thaw() { kill -CONT "${SERVER_PID[$1]}"; }

is_ready() { [[ $(r cluster info) == *cluster_state:ok* ]]; }

# start_clusters NAME...: each is a cluster of one server, which announces the relay.
start_clusters() {
  local name
  for name; do
    start_server "$name" --cluster-enabled yes --tls-cluster yes --cluster-config-file "$name.nodes" \
      --cluster-announce-tls-port "${ADDRESS#*:}"
    with_own_server "$name" r cluster addslotsrange 0 16383
  done
  for name; do
    wait_until "$WAIT_BOUND" with_own_server "$name" is_ready
    with_own_server "$name" end_suspicion
  done
  route "${PORT[$1]}"
  RLOCK_URL=clusters://$ADDRESS
}

start_primary() { # NAME
  start_server "$1"
  with_own_server "$1" end_suspicion
}

# start_sentinel NAME PORT [EPOCH]: it names the server at that port, which it does not replace.
start_sentinel() {
  printf 'sentinel %s\n' "monitor primary 127.0.0.1 $2 2" "config-epoch primary ${3:-0}" >"$T/$1.conf"
  SENTINEL_CONF=$T/$1.conf start_server "$1" --tls-replication yes
}

# The Sentinel connects to the primary without TLS, so the relay takes its connections for probes.
relay_primary() { # NAME
  route "${PORT[$1]}"
  echo "sentinel monitor primary 127.0.0.1 ${ADDRESS#*:} 2" >"$T/sentinel.conf"
  SENTINEL_CONF=$T/sentinel.conf start_server sentinel
  RLOCK_URL=sentinels://127.0.0.1:${PORT[sentinel]}/primary
}

relay_sentinel() { # NAME
  route "${PORT[$1]}"
  RLOCK_URL=sentinels://$ADDRESS/primary
}

ignore_probes() { route "${PORT[$1]}" 0; } # NAME

# start_run OPTIONS...: its acknowledgments take time, as on a real network.
start_run() {
  clock_ahead 0
  WITH_CLOCK+=("LD_PRELOAD=$RLOCK_PROGS/clock_ahead $RLOCK_PROGS/late_ack")
  start run "$@"
  RUN=$PID
}

has_timed_out() { wait_line "$T/run.err" 'trying again'; }

# The tries after the first one have no message, and each takes at most 2.2 seconds at first.
has_tried_three_times() {
  has_timed_out
  pass_ms 3000
}

# A new connection has one probe, and each try that takes it over has another.
takes_connection_over() { wait_for $(($(count probe) + 2)) probe; }

succeeds() {
  ended "$RUN"
  is "$status" 0
  ran 1
}

has_one_run_in_history() { is "$(with_own_server one rl --runs --json | grep -o '"outcome": "[a-z]*"')" '"outcome": "ran"'; }

# queue_behind N OPTIONS...: the run joins the queue behind so many others, which do not use the relay.
queue_behind() {
  local i name=${SERVER_NAME:-one}
  with_own_server "$name" rl --acquire -t 1h
  for ((i = 1; i <= $1; i++)); do
    RLOCK_URL=unix://$REDIS_DIR/$name start "other$i"
    with_own_server "$name" wait_waiters "$i"
  done
  start_run "${@:2}"
  wait_line "$T/run.err" 'waiting: held by'
}

# --- one handshake for many tries ----------------------------------------------------------------

costs_one_handshake() { # NAME OPTIONS...
  freeze "$1"
  start_run "${@:2}"
  has_tried_three_times
  is "$(count handshake)" 1
  thaw "$1"
  succeeds
  has_seen 2 handshake # for the check
}

@test "a frozen cluster costs a waiter one handshake" {
  start_clusters one
  costs_one_handshake one
}

@test "a frozen cluster costs one handshake even if the timeouts are given" {
  start_clusters one
  costs_one_handshake one --connect-timeout 1 --command-timeout 1
}

@test "a frozen primary of Sentinels costs a waiter one handshake" {
  start_primary one
  relay_primary one
  costs_one_handshake one
}

@test "a frozen Sentinel costs a waiter one handshake" {
  start_primary one
  start_sentinel sentinel "${PORT[one]}"
  relay_sentinel sentinel
  costs_one_handshake sentinel
}

# The server carries out no script until `client unpause`.
stalls_after_request() { # OPTIONS...
  ignore_probes one
  with_own_server one r client pause 600000 write
  start_run "$@"
  has_tried_three_times
}

@test "a connection is kept after an unanswered request, whose late grant is released" {
  start_clusters one
  stalls_after_request -t 1h --every 1d --attempts 1 --history 5
  is "$(count handshake)" 1
  with_own_server one r client unpause
  succeeds
  with_own_server one no_key
  has_one_run_in_history
}

@test "a late grant does not count for the next try" {
  local token
  start_clusters one
  with_own_server one rl true
  stalls_after_request -t 1h
  freeze_run "$RUN"
  with_own_server one r client unpause
  token=$(with_own_server one rl --acquire -w 10 -t 1h)
  thaw_run "$RUN"
  with_own_server one wait_waiters 1
  ran 0
  with_own_server one rl --release --token "$token"
  succeeds
}

@test "a connection that is taken over logs in again, with the newest password" {
  start_clusters one
  with_own_server one r acl setuser jobs on '>old' '~*' '&*' +@all
  echo old >"$T/password"
  stalls_after_request -u "clusters://jobs@$ADDRESS" --password-file "$T/password"
  with_own_server one r acl setuser jobs resetpass '>new'
  echo new >"$T/password"
  takes_connection_over
  is "$(count handshake)" 1
  with_own_server one r client unpause
  succeeds
}

@test "a connection that is taken over keeps its database" {
  start_primary one
  relay_primary one
  with_own_server one r -n 3 set "rlock:outage:{$L}" "$(with_own_server one over_note)"
  stalls_after_request -u "$RLOCK_URL/3" --once 1h
  is "$(count handshake)" 1
  with_own_server one r client unpause
  succeeds
  is "$(with_own_server one r -n 3 exists "rlock:done:{$L}") $(with_own_server one r exists "rlock:done:{$L}")" '1 0'
  is "$(with_own_server one r -n 3 exists "$L") $(with_own_server one r exists "$L")" '0 0'
}

@test "a connection on which the server refuses UNSUBSCRIBE is not taken over" {
  start_clusters one
  with_own_server one r acl setuser jobs on '>secret' '~*' '&*' +@all -unsubscribe
  queue_behind 5 -u "clusters://jobs:secret@$ADDRESS"
  freeze one
  has_timed_out
  thaw one
  wait_line "$T/run.err" 'answering again'
}

@test "a healthy cluster costs a waiter one handshake, and a run with -n two" {
  start_clusters one
  rl true
  is "$(count handshake)" 1
  rl -n true
  is "$(count handshake)" 3
}

has_no_rlock_client() { [[ $(r client list) != *name=rlock* ]]; }

@test "a waiter needs only one connection if the URL has another address for the primary" {
  start_clusters one
  delay_connections
  start_run -u "clusters://127.0.0.1:${PORT[one]}" --connect-timeout 1m
  wait_for 1 handshake
  wait_until "$WAIT_BOUND" with_own_server one has_no_rlock_client
  pass_connections
  succeeds

  with_own_server one r config set maxclients 1
  rl -u "clusters://127.0.0.1:${PORT[one]}" -w 1m true
}

@test "no spare is left when the command starts" {
  start_clusters one
  freeze one
  bg rl -u "clusters://localhost:${ADDRESS#*:},$ADDRESS" -v -w 10m \
    -c 'ls -l /proc/$$/fd >"$T/fds"; echo $$ >"$T/cmd.pid"; exec sleep 30' 2>"$T/run.err"
  has_tried_three_times
  is "$(count handshake)" 2
  thaw one
  wait_pidfile "$T/cmd.pid"
  is "$(find "/proc/$(worker_of "$PID")/fd" -lname 'socket:*' -printf '%l\n' |
    grep -cFf <(awk '{ print "[" $10 "]" }' /proc/net/tcp))" 1
  unsaid socket "$T/fds"
}

@test "a holder keeps no connection for its next try" {
  start_clusters one
  hold -w 1m -t 20 --connect-timeout 0.5 --command-timeout 0.5
  freeze one
  : >"$T/log"
  wait_for 2 handshake
}

@test "the first waiter keeps no connection for its next try" {
  start_clusters one
  queue_behind 0
  freeze one
  wait_for 3 handshake
}

@test "the fifth waiter reaches a new server in time to hold it back, even if probes are ignored" {
  start_clusters old new
  with_own_server new r del "rlock:outage:{$L}"
  ignore_probes old
  SERVER_NAME=old queue_behind 4
  freeze old
  has_tried_three_times
  ignore_probes new
  with_own_server new wait_waiters 1
  try with_own_server new rl -n true
  is "$status" 75
}

@test "the sixth waiter keeps its connection, and its place" {
  start_clusters one
  queue_behind 5
  freeze one
  has_tried_three_times
  thaw one
  wait_line "$T/run.err" 'answering again'
  with_own_server one wait_waiters 6
  is "$(count handshake)" 1
}

# --- another server ------------------------------------------------------------------------------

@test "a waiter leaves a frozen primary as soon as the Sentinel names another" {
  start_primary old
  start_primary new
  start_sentinel sentinel "${PORT[old]}"
  RLOCK_URL=sentinels://127.0.0.1:${PORT[sentinel]}/primary
  freeze old
  start_run
  has_tried_three_times
  with_own_server sentinel r sentinel remove primary
  with_own_server sentinel r sentinel monitor primary 127.0.0.1 "${PORT[new]}" 2
  succeeds
}

@test "a waiter leaves a frozen server if its address moves to one that reacts to probes" {
  start_clusters old new
  freeze old
  start_run
  has_tried_three_times
  route "${PORT[new]}"
  succeeds
}

@test "behind a proxy that ignores probes, a waiter leaves a frozen server after at most a minute" {
  start_clusters old new
  freeze old
  ignore_probes old
  start_run
  has_timed_out
  ignore_probes new
  clock_ahead 60
  succeeds
}

@test "behind a proxy that closes all probes, a waiter keeps no connection, and pauses longer instead" {
  start_clusters one
  freeze one
  route "${PORT[one]}" 1000000
  start_run -w 1h
  wait_for 4 handshake
  clock_ahead 100
  wait_line "$T/run.err" 'still trying after a minute'
  pass_ms 3000 # for one more try, in case the clock jumped before the run had connected
  thaw one
  pass_ms 3000
  ran 0
}

# The server `new` has a holder, and `old` would grant the lock.
waits_on_new_server() {
  with_own_server new wait_waiters 1
  ran 0
}

# is_replaced_while_frozen OLD NEW: the relay leads to the server OLD until the run has timed out.
is_replaced_while_frozen() {
  with_own_server new rl --acquire -t 1h
  freeze "$1"
  ignore_probes "$1"
  start_run
  has_tried_three_times
  ignore_probes "$2"
}

replaces() { # OLD NEW
  is_replaced_while_frozen "$@"
  thaw "$1"
  waits_on_new_server
}

@test "a replaced server of a cluster cannot grant the lock on a spare" {
  start_clusters old new
  replaces old new
}

@test "a replaced primary of Sentinels cannot grant the lock on a spare" {
  start_primary old
  start_primary new
  relay_primary old
  replaces old new
}

@test "a replaced host of a cluster cannot lead to a former primary on a spare" {
  start_clusters old new
  with_own_server old r config set cluster-announce-tls-port 0
  replaces old new
}

@test "a replaced host of a cluster cannot confirm its grant at the address that it has announced" {
  start_clusters old new
  with_own_server old r config set cluster-announce-tls-port 0
  is_replaced_while_frozen old new
  delay_connections
  thaw old
  wait_for 2 handshake
  pass_ms 1000 # after 300 ms, the run would ask the next host
  pass_connections
  waits_on_new_server
}

# start_sentinels EPOCH: `stale` names the server `old` with this epoch, and `fresh` names `new`.
start_sentinels() {
  start_primary old
  start_primary new
  start_sentinel stale "${PORT[old]}" "$1"
  start_sentinel fresh "${PORT[new]}"
  relay_sentinel stale
}

@test "a replaced Sentinel cannot lead to a former primary on a spare" {
  start_sentinels 0
  replaces stale fresh
}

@test "a replaced Sentinel does not outweigh its successor with a higher epoch" {
  start_sentinels 1
  replaces stale fresh
}

@test "the primary that a replaced Sentinel has named does not count while its successor is down" {
  start_sentinels 0
  is_replaced_while_frozen stale fresh
  route 0 0
  thaw stale
  wait_for 3 handshake
  ran 0
  ignore_probes fresh
  waits_on_new_server
}

@test "the connection of a search in the background does not outlast its try" {
  start_clusters old new
  ignore_probes old
  with_own_server new rl --acquire -t 1h
  with_own_server old r cluster delslots 0
  wait_until "$WAIT_BOUND" not with_own_server old is_ready
  start_run
  wait_for 2 handshake
  pass_ms 2000
  freeze_run "$RUN"

  # The connection for the lock ends, but not that of the search.
  ignore_probes new
  with_own_server old r cluster addslots 0
  wait_until "$WAIT_BOUND" with_own_server old is_ready
  with_own_server old r client kill id "$(with_own_server old r client list | sed -n '/name=rlock/ { s/^id=\([0-9]*\).*/\1/p; q; }')"
  thaw_run "$RUN"
  waits_on_new_server
}

@test "a server that is replaced while the check of its grant is slow cannot grant the lock" {
  start_clusters old new
  with_own_server new rl --acquire -t 1h
  freeze old
  ignore_probes old
  start_run -t 6
  has_timed_out
  delay_connections
  thaw old
  wait_for 2 handshake
  takes_connection_over
  ignore_probes new
  pass_connections
  waits_on_new_server
}

# --- between a grant and its check ---------------------------------------------------------------

# The run has the lock, and waits for the handshake of its check.
reaches_check() { # OPTIONS...
  start_clusters one
  freeze one
  ignore_probes one
  start_run "$@"
  has_timed_out
  delay_connections
  thaw one
  wait_for 2 handshake
}

@test "a run that receives SIGTERM while it checks a grant releases the lock, and uses no attempt" {
  reaches_check -t 1h --every 1d --attempts 1
  kill -TERM "$RUN"
  ended "$RUN"
  is "$status" 143
  with_own_server one wait_no_key "$L"
  with_own_server one rl --every 1d --attempts 1 -c 'echo >>"$T/ran"'
  ran 1
}

@test "a run whose check has timed out runs its job once, and has one run in its history" {
  reaches_check -t 10 --every 1d --attempts 1 --history 5
  takes_connection_over
  pass_connections
  succeeds
  has_one_run_in_history
}

@test "a run that receives SIGTERM before it repeats a check releases the lock, and uses no attempt" {
  reaches_check -t 1h --every 1d --attempts 1
  takes_connection_over
  # Only the connection of the first check gets through, so the run cannot end by itself.
  route 0 0
  pass_connections
  wait_line "$T/run.err" 'checking that on a new connection in [0-9.]+ s'
  kill -TERM "$RUN"
  ended "$RUN"
  is "$status" 143
  with_own_server one wait_no_key "$L"
  with_own_server one rl --every 1d --attempts 1 -c 'echo >>"$T/ran"'
  ran 1
}
