#!/usr/bin/env bats
# Sentinels that are slow, disagree, or come and go.  They are imitations, so a failover stays in its
# first second, in which only the leader knows of it, and the old primary is never demoted.
# shellcheck disable=SC2153,SC2154

load ../lib/net
load ../lib/section
load ../lib/sentinel

# The server of `r` is the old primary, and NEW is the port of the new one.
setup() {
  rlock_setup
  redis_start --tcp
  node new
  NEW=$PORT
  r_at "$NEW" set "rlock:outage:{$L}" "$(REDIS_SOCK=$NEW over_note)" # it is young, but has lost nothing
  imitate follower
  export RLOCK_URL=sentinel://127.0.0.1:$PORT/prim
  imitate leader
  LEADER=$PORT LEADER_PID=$PID
  tell follower others "$LEADER 0"
}

teardown() {
  rlock_teardown
  redis_stop
}

# tell SENTINEL FILE TEXT: see progs/sentinel.py.
tell() {
  echo "$3" >"$T/$1/next"
  mv "$T/$1/next" "$T/$1/$2"
}

# imitate NAME [PORT [PRIMARY]]: sets PORT.
imitate() {
  mkdir "$T/$1"
  tell "$1" primary "${3:-$REDIS_PORT 0}"
  tell "$1" others ''
  tell "$1" delay 0
  bg python3 -I -S "$RLOCK_TESTS/progs/sentinel.py" "$T/$1" "${2:-$(reserve_port)}" >"$T/$1/log" 2>"$T/$1.err"
  wait_line "$T/$1/log" '^[0-9]+$'
  read -r PORT <"$T/$1/log"
}

replicate() { r_at "$NEW" set "$L" "$(r get "$L")" px 60000; }

slow_failover() {
  tell leader delay 0.7
  tell leader primary "$NEW 1"
}

# after_rounds N: wait until the follower has been asked so many more times.
after_rounds() { wait_until 30 _has_rounds $(($(grep -c ADDR "$T/follower/log") + $1)); }
_has_rounds() { (($(grep -c ADDR "$T/follower/log") >= $1)); }

@test "a grant waits for a slow leader, and -v names it" {
  local options
  slow_failover
  for options in '--connect-timeout 10' -n '-w 30'; do
    r del "$L"
    # shellcheck disable=SC2086
    hold -v $options 2>"$T/err"
    is "$(r_at "$NEW" exists "$L")" 1
    said "$T/err" "sentinel 127.0.0.1:$LEADER: no answer yet"
    let_go
  done
}

@test "a section waits for a slow leader" {
  slow_failover
  script a "$OPEN; ${TAKE/9/-w 30 9}; reach held; await end"
  start a
  wait_file "$T/held"
  is "$(r_at "$NEW" exists "$L")" 1
  touch "$T/end"
  ended "$PID"
}

@test "a success is recorded on the new primary, even if all Sentinels are slow" {
  hold_as h --once 1h -t 1h
  replicate
  slow_failover
  tell follower delay 1.5
  finish h
  ended "$PID_h"
  is "$status $(r_at "$NEW" exists "rlock:done:{$L}")" '0 1'
}

@test "--renew and --release wait for a slow leader" {
  local token
  token=$(rl --acquire -t 1m)
  replicate
  slow_failover
  rl --renew --token "$token" -t 1h
  left_of 3600000 "$(r_at "$NEW" pttl "$L")"
  rl --release --token "$token"
  is "$(r_at "$NEW" exists "$L")" 0
}

@test "a step does not believe a former primary that lacks its token" {
  local token
  token=$(rl --acquire -t 1m)
  replicate
  r del "$L"
  slow_failover
  is "$(rl --token "$token" echo ran)" ran
}

@test "if the leader never answers, the others are asked again" {
  tell leader delay 999
  bg rl -v -w 30 --command-timeout 10 -- sh -c "$SH_HOLD" "$T/pid" 2>"$T/err"
  wait_line "$T/err" 'no answer yet'
  tell follower primary "$NEW 1"
  wait_file "$T/pid" 30
  is "$(r_at "$NEW" exists "$L")" 1
}

@test "a promotion that the leader has reported still counts after the wait for the leader" {
  hold_as h -v --once 1h -t 1h --command-timeout 1
  replicate
  tell leader primary "$REDIS_PORT 0 wait_promotion"
  finish h
  after_rounds 2
  tell leader delay 999
  pass_ms 1500
  tell follower primary "$NEW 1"
  ended "$PID_h"
  is "$status $(r_at "$NEW" exists "rlock:done:{$L}")" '0 1'
}

@test "--command-timeout, a third of the lease and -w each limit the wait, and the command runs" {
  local options
  tell leader delay 999
  for options in '-n --command-timeout 1' '-n -t 3' '-w 1.5'; do
    # shellcheck disable=SC2086
    takes 1000 1900 try rl $options -c 'exit 3'
    is "$status" 3
  done
}

@test "after a wait in vain, other slow Sentinels do not make a run miss its deadline" {
  tell leader delay 999
  tell follower delay 0.65
  try rl -w 3 -c 'exit 3'
  is "$status" 3
}

@test "a run does not wait for a Sentinel that the others do not hear" {
  tell leader delay 999
  tell follower others "$LEADER 4000"
  takes 0 1000 try rl -w 30 --once 1h -c 'echo ran'
  is "$status $output" '0 ran'
}

@test "a holder's renewals do not wait for a slow Sentinel" {
  hold_as h -v -t 3
  : >"$T/h.err"
  tell leader delay 999
  after_rounds 3
  finish h 5
  ended "$PID_h"
  is "$status" 5
  unsaid 'no answer yet' "$T/h.err"
}

@test "a Sentinel that refuses to list the others is asked for them only once" {
  rm "$T/follower/others"
  rl true
  is "$(grep -c SENTINELS "$T/follower/log") $(grep -c ADDR "$T/follower/log")" '1 3'
}

# follows_after COMMAND...: which makes the old primary answer with errors.
follows_after() {
  hold_as h --once 1h -t 9
  bg rl -w 1m --once 1h --once-exit-code 9 true
  PID_w=$PID
  wait_waiters 1
  replicate
  "$@"
  tell leader primary "$NEW 1"
  renews_at "$NEW"
  wait_until 20 _waits "$NEW"
  finish h
  ended "$PID_h"
  is "$status" 0
  ended "$PID_w" 20
  is "$status" 9
}

@test "holder and waiter leave a replaced primary that says MISCONF" { follows_after redis_refuse MISCONF; }

@test "holder and waiter leave a replaced primary that says BUSY" { follows_after become_busy; }

@test "--release --note leaves a replaced primary that says BUSY" {
  rl --acquire -t 1m --note paused
  replicate
  become_busy
  : >"$T/leader/log"
  bg rl --release --note paused -w 1m
  wait_line "$T/leader/log" ADDR
  tell leader primary "$NEW 1"
  ended "$PID" 20
  is "$status $(r_at "$NEW" exists "$L")" '0 0'
}

@test "a run waits while the Sentinels name a replica, and says why" {
  r replicaof 127.0.0.1 "$NEW"
  r acl setuser default -role # otherwise the login would notice
  bg rl -v --connect-timeout 60 -c 'exit 3' 2>"$T/err"
  wait_line "$T/err" '/prim: no longer the primary; trying again'
  tell leader primary "$NEW 1"
  ended "$PID"
  is "$status" 3
}

@test "-n is not refused by its own lock, which has reached the new primary" {
  r_at "$NEW" replicaof 127.0.0.1 "$REDIS_PORT"
  r config set repl-diskless-sync-delay 0
  PRIMARY=$REDIS_PORT wait_until 20 _replicas 1
  PROXY_TO=127.0.0.1:$REDIS_PORT proxy_start --tcp
  proxy mute
  tell follower primary "${PROXY_URL##*:} 0"
  tell leader primary "${PROXY_URL##*:} 0"

  bg rl -n -t 1h --connect-timeout 60 -c 'exit 3'
  _has_lock() { [[ $(r_at "$NEW" exists "$L") == 1 ]]; }
  wait_until "$WAIT_BOUND" _has_lock
  r_at "$NEW" replicaof no one
  tell follower primary "$NEW 1"
  proxy pass
  ended "$PID"
  is "$status $(r_at "$NEW" exists "$L")" '3 0'
}

both_name() {
  tell follower primary "$1"
  tell leader primary "$1"
}

# answers_late PRIMARY: the Sentinels say this, and then a renewal that has timed out is answered.
# OLD stands for the port of the present primary.
answers_late() {
  PROXY_TO=127.0.0.1:$REDIS_PORT proxy_start --tcp
  both_name "${PROXY_URL##*:} 0"
  hold_as h -v --log json -w 1m -t 1h --command-timeout 1
  proxy mute
  proxy cut

  # After the sixth failure, the holder pauses for a second.
  _pauses() { (($(grep -c renew_failed "$T/h.err") >= 6)); }
  wait_until 30 _pauses
  both_name "${1/OLD/${PROXY_URL##*:}}"
  proxy pass
}

ends_without_renewal() {
  ended "$PID_h"
  is "$status" 76
  unsaid '"renewed"' "$T/h.err"
}

@test "a late renewal does not count if the primary has been replaced" {
  answers_late "$NEW 1"
  ends_without_renewal
}

@test "a late renewal does not count while a replica is being promoted" {
  answers_late 'OLD 0 wait_promotion'
  after_rounds 2
  both_name "$NEW 1"
  ends_without_renewal
}

@test "a holder follows a Sentinel that is added later" {
  tell follower others ''
  hold_as h -t 3
  replicate
  tell leader primary "$NEW 1"
  tell follower others "$LEADER 0"
  renews_at "$NEW"
}

@test "a holder ignores the address of a retired Sentinel, until it is listed again" {
  hold_as h -t 3
  kill -KILL "$LEADER_PID"
  wait_gone "$LEADER_PID"
  tell follower others ''
  after_rounds 3
  imitate stranger "$LEADER" "$NEW 5"
  after_rounds 2
  unsaid SENTINEL "$T/stranger/log"

  replicate
  tell follower others "$LEADER 0"
  renews_at "$NEW"
}

@test "a holder keeps a Sentinel that answers, even if nobody lists it" {
  hold_as h -t 3
  tell follower others ''
  after_rounds 3
  replicate
  tell leader primary "$NEW 1"
  renews_at "$NEW"
}
