#!/usr/bin/env bats
# The server refuses SELECT or UNSUBSCRIBE.  chaos/refusals.py refuses every command, but only once,
# and never late.
# shellcheck disable=SC2153,SC2154

load ../lib/net
load ../lib/quorum

# `r` asks the third server, and NINE is its database 9.
setup() {
  quorum_start 3
  rlock_setup
  export RLOCK_URL=unix://$REDIS_SOCK
  r acl setuser app on '>p' '~*' '&*' +@all
  NINE="unix://app:p@$REDIS_SOCK?db=9"
  OTHERS="$(url 1)?db=9 $(url 2)?db=9"
}

teardown() {
  rlock_teardown
  quorum_stop
}

refuse_select() { r acl setuser app -select; }
allow_select() { r acl setuser app +select; }
_is_in_nine() { [[ $(r -n 9 exists "$L") == 1 ]]; }

@test "if SELECT is refused, --break, --forget and runs leave database 0 alone" {
  local words before
  rl --once 1h true
  rl --acquire -t 1h
  before=$(r keys '*' | sort)
  refuse_select
  for words in --break --forget '--every 1d --history 3 true' '--supersede true'; do
    # shellcheck disable=SC2086
    try rl -u "$NINE" $words
    is "$words $status $(r keys '*' | sort)" "$words 77 $before"
  done
}

@test "a job that ends while SELECT is refused is recorded later, and only in its own database" {
  hold_as h -u "$NINE" -t 1h --once 1h
  refuse_select
  r client kill user app
  wait_errors NOPERM 1
  finish h
  wait_errors NOPERM 5
  allow_select
  ended "$PID_h"
  is "$status $(r dbsize) $(r -n 9 exists "rlock:done:{$L}")" '0 0 1'
}

@test "a release that has to wait for a slow login still records the job" {
  proxy_start
  hold_as h -u "unix://app:p@$T/psock?db=9" -t 1h --once 1h
  proxy delay 3200
  proxy cut
  finish h
  _is_recorded() { [[ $(r -n 9 exists "rlock:done:{$L}") == 1 ]]; }
  wait_until 30 _is_recorded
  proxy pass
  ended "$PID_h"
  is "$status" 0
}

@test "a refusal of SELECT that arrives after the timeout does not make the lock seem lost" {
  proxy_start
  hold_as h -v --log json -u "unix://app:p@$T/psock?db=9" -t 1h --command-timeout 1
  refuse_select
  proxy mute
  proxy cut
  wait_errors NOPERM 1
  allow_select
  wait_line "$T/h.err" 'no answer in time'
  proxy pass
  wait_line "$T/h.err" '"renewed"|lost'
  finish h 5
  ended "$PID_h"
  is "$status" 5
}

@test "a late refusal of SELECT on a replaced connection does not make the lock seem lost" {
  proxy_start
  hold_as h -v --log json -u "unix://app:p@$T/psock?db=9" -t 1h --command-timeout 1
  refuse_select
  proxy mute
  proxy cut
  wait_errors NOPERM 1
  allow_select
  r client pause 60000 write # so that the old connection answers first
  wait_until "$WAIT_BOUND" eval 'r info clients | grep ^blocked_clients:1'

  proxy pass
  _has_closed_one() { _proxy open && ((REPLY < 2)); }
  wait_until "$WAIT_BOUND" _has_closed_one
  r client unpause
  wait_line "$T/h.err" '"renewed"|lost'
  finish h 5
  ended "$PID_h"
  is "$status" 5
}

@test "several servers: a holder gets no vote from database 0, so one restart admits no second holder" {
  refuse_select
  hold_as h -u "$OTHERS $NINE" -t 6
  wait_errors NOPERM 2 # the second request is outside a round
  allow_select
  wait_until "$WAIT_BOUND" _is_in_nine
  no_key

  with_server 2 redis_restart
  try rl -u "$OTHERS $NINE" -n true
  is "$status" 75
}

@test "several servers: a vote whose SELECT is refused after the timeout is undone" {
  proxy_start
  proxy mute
  refuse_select
  hold_as h -u "$OTHERS unix://app:p@$T/psock?db=9" -t 1h
  wait_key "$L"
  wait_errors NOPERM 2 # after the timeout, rlock checks whether the server is back
  allow_select
  proxy pass
  wait_no_key "$L"
}

@test "several servers: a vote in database 0 on a replaced connection is undone, and the new vote stays" {
  proxy_start
  proxy mute
  refuse_select
  ln -s psock "$T/sock"
  hold_as h -u "$OTHERS unix://app:p@$T/sock?db=9" -t 1h
  wait_key "$L"
  allow_select
  ln -sf "$REDIS_SOCK" "$T/sock"
  wait_until "$WAIT_BOUND" _is_in_nine
  is_key

  proxy pass
  wait_no_key "$L"
  _is_in_nine
}

@test "a holder that is still subscribed survives BUSY at UNSUBSCRIBE" {
  r set "$L" foreign
  bg rl -v --log json -t 9 -- sh -c "$SH_HOLD" "$T/pid" 2>"$T/err"
  export HOLDER=$PID
  listening 1
  r del "$L"
  wait_file "$T/pid"
  become_busy
  wait_line "$T/err" BUSY
  r script kill
  wait_line "$T/err" '"renewed"'
  let_go
  is "$status" 143
}
