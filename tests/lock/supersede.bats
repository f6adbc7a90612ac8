#!/usr/bin/env bats
# --supersede: the newest waiter wins.  The scripts' part is in script/supersede.bats.
# What the shells within are to expand stands in single quotes.
# shellcheck disable=SC2016,SC2034,SC2153

load ../lib/net

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# waiter NAME [RLOCK OPTIONS...]: it appends NAME to $T/order when its turn comes; PID
# is its process.  Its messages are in $T/NAME.  It is in the queue on return.
waiter() {
  bg "$RLOCK" -k "$K" -v --note "$1" "${@:2}" -- sh -c 'echo "$1" >>"$0"' "$T/order" "$1" \
    2>"$T/$1"
  wait_line "$T/$1" waiting:
}

# superseded PID NAME BY: it has been, and has said so.
superseded() {
  ended "$1"
  is "$status" 75
  grep -qE "superseded by [^ ]* \(pid [0-9]+, $3\)" "$T/$2" || { cat "$T/$2"; return 1; }
}

# ran_in_order TEXT: these have run, and nothing is left on the server but what is remembered.
ran_in_order() {
  is "$(paste -sd ' ' "$T/order")" "$1"
  no_key
  no_key "$Q"
}

@test "of three waiters the newest one runs, the others are notified, and the holder is left alone" {
  local first second
  freeze_clock
  hold
  waiter first -E 0
  first=$PID
  waiter second -w 1m --once 1m
  second=$PID
  waiter third --supersede
  superseded "$first" first third
  superseded "$second" second third
  wait_waiters 1
  alive "$CMD"
  let_go
  ended "$PID"
  is "$status" 0
  ran_in_order third
}

@test "a later waiter queues behind a --supersede run, and the next such run supersedes both" {
  local newest later
  hold
  waiter newest --supersede
  newest=$PID
  waiter later
  later=$PID
  waiter last --supersede
  superseded "$newest" newest last
  superseded "$later" later last
  waiter after
  let_go
  ended "$PID"
  ran_in_order 'last after'
}

@test "a free lock is taken at once" {
  try "$RLOCK" -k "$K" --supersede -- printenv RLOCK_KEY
  is "$status $output" "0 $K"
  no_key
  no_key "$Q"
}

@test "ten at once: one of them runs after the holder, the others are superseded" {
  local i pids=() ran=0
  hold
  for i in 1 2 3 4 5 6 7 8 9 10; do
    bg "$RLOCK" -k "$K" --supersede -- sh -c 'echo "$1" >>"$0"' "$T/order" "$i"
    pids+=("$PID")
  done
  wait_until 10 _left_of 1 "${pids[@]}"
  wait_waiters 1
  let_go
  for i in "${pids[@]}"; do
    ended "$i"
    ((status != 75)) || continue
    is "$status" 0
    ran=$((ran + 1))
  done
  is "$ran $(lines "$T/order")" '1 1'
  no_key "$Q"
}

_left_of() { # COUNT PID...
  local pid left=0
  for pid in "${@:2}"; do
    _wait_ended "$pid" || left=$((left + 1))
  done
  ((left == $1))
}

@test "the report, the metrics and the log call it superseded" {
  hold
  waiter old --report "$T/r.json" --metrics "$T/m.prom" --log json
  local old=$PID
  waiter new --supersede
  ended "$old"
  is "$(fact "$T/r.json" outcome) $(fact "$T/r.json" exit_status)" 'superseded 75'
  [[ $(fact "$T/r.json" holder) == *", new)"* ]]
  [[ $(fact "$T/r.json" message) == 'superseded by '*', new)'* ]]
  grep -qF 'outcome="superseded"} 1' "$T/m.prom"
  grep -qF "rlock_conflicts_total{key=\"$K\"} 0" "$T/m.prom"
  grep -q '"event": "superseded"' "$T/old"
}

@test "a waiter that is granted the lock while it is frozen never starts its command" {
  local old
  hold
  waiter old
  old=$PID
  freeze_run "$old"
  let_go
  [[ $(r get "$L") == *:old ]]
  waiter new --supersede -t 60
  thaw_run "$old"
  superseded "$old" old new
  ended "$PID"
  is "$status" 0
  ran_in_order new
}

@test "a waiter that was frozen, and has lost its connection and the queue, is superseded" {
  local old
  hold
  waiter old
  old=$PID
  freeze_run "$old"
  r client kill type pubsub skipme yes >/dev/null
  waiter new --supersede
  r del "$Q" >/dev/null
  wait_waiters 1 # otherwise it could not tell this from FLUSHALL
  let_go
  ended "$PID"
  is "$status" 0
  thaw_run "$old"
  superseded "$old" old new
  ran_in_order new
}

@test "a server that refuses PUBLISH: the waiter learns it when it looks" {
  local old
  hold
  waiter old
  old=$PID
  r acl setuser mute on '>pw' '~*' '&*' +@all -publish >/dev/null
  waiter new --supersede -u "unix://mute:pw@$REDIS_SOCK"
  superseded "$old" old new
  let_go
  ended "$PID"
  ran_in_order new
}

@test "a --supersede run that reconnects supersedes neither itself nor later waiters" {
  local new
  hold
  waiter new --supersede
  new=$PID
  waiter later
  r client kill type pubsub skipme yes >/dev/null
  wait_until 10 eval '[[ $(r pubsub channels | grep -c .) == 2 ]]'
  let_go
  ended "$new"
  is "$status" 0
  ended "$PID"
  is "$status" 0
  ran_in_order 'new later'
}

@test "the newest one gets no answer, and comes back with another token: it is the same run" {
  local new token
  hold -t 60
  waiter new --supersede --command-timeout 0.2
  new=$PID
  token=$(r get "rlock:newest:{$L}")
  waiter later
  redis_freeze
  wait_line "$T/new" 'does not answer|no answer'
  redis_thaw
  wait_until 10 _others_first "${token#* }"
  let_go
  ended "$new"
  is "$status" 0
  ended "$PID"
  is "$status" 0
  ran_in_order 'new later'
}

# The first of two waiters has another token than this one.
_others_first() {
  [[ $(r zcard "$Q") == 2 && $(r zrange "$Q" 0 0) == *:new && $(r zrange "$Q" 0 0) != *"$1" ]]
}

@test "superseded waiters do not run, even if the run that superseded them gives up" {
  local old
  hold
  waiter old
  old=$PID
  waiter new --supersede
  superseded "$old" old new
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 143
  wait_waiters 0
  let_go
  [ ! -e "$T/order" ]
}

@test "slots: N run, and one waits" {
  local first old
  hold -j 2
  bg "$RLOCK" -k "$K" -j 2 -- sh -c "$SH_HOLD" "$T/second.pid"
  first=$PID
  wait_pidfile "$T/second.pid"
  waiter old -j 2
  old=$PID
  waiter new -j 2 --supersede
  superseded "$old" old new
  alive "$first"
  let_go
  ended "$PID"
  is "$status $(cat "$T/order")" '0 new'
}

@test "a nested run supersedes no waiter, because the waiters came after the outer run" {
  bg "$RLOCK" -k "$K" -- sh -c 'echo $$ >"$0.pid"; until [ -e "$0" ]; do sleep 0.05; done
    exec "$RLOCK" -k "$K" --supersede -- true' "$T/go"
  local outer=$PID
  wait_pidfile "$T/go.pid"
  waiter newer
  touch "$T/go"
  ended "$outer"
  is "$status" 0
  ended "$PID"
  is "$status" 0
  ran_in_order newer
}

@test "--acquire supersedes, and is superseded" {
  local old token
  hold
  bg "$RLOCK" --acquire "$K" -t 60 -v 2>"$T/old" >"$T/none"
  old=$PID
  wait_waiters 1
  bg "$RLOCK" --acquire "$K" -t 60 -v --note new --supersede 2>"$T/new" >"$T/token"
  superseded "$old" old new
  let_go
  ended "$PID"
  is "$status $(lines "$T/none")" '0 0'
  is "$(r get "$L")" "$(cat "$T/token")"
  "$RLOCK" --release "$K" --token "$(cat "$T/token")"
}

# deploy NAME [RLOCK OPTIONS...]: like waiter, with --supersede, but it returns at once.
deploy() {
  bg rl -v -w 10m --supersede --note "$1" "${@:2}" -c "echo $1 >>\"\$T/order\"" 2>"$T/$1"
}

# returns_last CURE: two runs start during a trouble, and the older one is the last to ask again.
returns_last() {
  local old
  deploy old
  old=$PID
  wait_line "$T/old" 'trying again'
  freeze_run "$old"
  pass_ms 1000
  deploy new
  wait_line "$T/new" 'trying again'
  "$1"
  ended "$PID" 30
  thaw_run "$old"
  superseded "$old" old new
  ran_in_order new
}

@test "after refused writes, an older run does not deploy after the newest" {
  redis_refuse OOM
  returns_last redis_accept
}

hide_server() { mv "$REDIS_SOCK" "$REDIS_SOCK.hidden"; }
show_server() { mv "$REDIS_SOCK.hidden" "$REDIS_SOCK"; }

@test "after an outage, an older run does not deploy after the newest" {
  hide_server
  returns_last show_server
}

@test "a request that is delayed on its way does not make its run the newest" {
  local old proxy
  hold
  proxy_start
  proxy=$PID
  kill -STOP "$proxy"
  deploy old -u "$PROXY_URL" --connect-timeout 1m --command-timeout 5m
  old=$PID
  wait_until "$WAIT_BOUND" worker_of "$old"
  wait_until "$WAIT_BOUND" _wait_state "$(worker_of "$old")" S
  pass_ms 1000
  waiter new --supersede
  kill -CONT "$proxy"
  superseded "$old" old new
  let_go
  ended "$PID"
  ran_in_order new
}

@test "a ticket from the future does not supersede a run that had to wait for the server" {
  r set "rlock:newest:{$L}" "$(($(now_ms) + 600000))000 rlock:1:$(printf %032d 0)"
  redis_refuse OOM
  deploy only
  wait_line "$T/only" 'trying again'
  redis_accept
  ended "$PID" 30
  ran_in_order only
}

@test "a run that joins a section supersedes nobody" {
  local outer
  bg sh -c 'exec 9>/dev/null; "$RLOCK" -k "$K" 9 || exit; echo >"$T/held"
    until [ -e "$T/go" ]; do sleep 0.05; done
    "$RLOCK" -k "$K" --supersede echo older >>"$T/order" && "$RLOCK" --unlock 9'
  outer=$PID
  wait_file "$T/held"
  waiter newer --supersede
  touch "$T/go"
  ended "$outer"
  ended "$PID"
  is "$status" 0
  ran_in_order 'older newer'
}
