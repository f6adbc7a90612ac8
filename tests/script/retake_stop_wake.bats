#!/usr/bin/env bats
# The scripts of --on-lost retake (renew_for_retake, retake), of --stop, and wake.
# To the scripts, a restart is a missing lock on a server with another ID than before.

load ../lib/script

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() {
  fresh
  ID=$(r info server | sed -n 's/^run_id:\([0-9a-f]*\).*/\1/p')
}
teardown() {
  r replicaof no one >/dev/null
  rlock_teardown
}

OLD_ID=0123456789012345678901234567890123456789
HOUR=3600000

@test "the tests load every script that the build embeds" {
  local name count=0
  while read -r name; do
    [[ -s $SCRIPTS/$name ]]
    count=$((count + 1))
  done < <(sed -n 's/^const char script_\([a-z_]*\)\[\].*/\1/p' "$RLOCK_BUILD/script_data.c")
  is "$count" "$(find "$SCRIPTS" -name '*.quoted' | wc -l)"
}

@test "renew_for_retake: renews, names the server, and leaves a note that expires before the lock" {
  acquire_fast "$A" 5000
  is "${#ID}" 40
  is "$(renew_for_retake "$A" 60000)" "0 $ID"
  between 50000 "$(r pttl "$L")" 60000
  is "$(r get "$O")" "$A"
  between 50000 "$(r pttl "$O")" 59980
}

@test "renew_for_retake: for a lost lock it says who holds it, and writes no note" {
  is "$(renew_for_retake "$A")" '2 '
  acquire_fast "$B" 5000
  is "$(renew_for_retake "$A" 60000)" "1 $B"
  between 1 "$(r pttl "$L")" 5000
  no_key "$O"
}

@test "renew_for_retake: with nested runs it defers to renew_joined, which names the server" {
  ask "$A" 5000
  ABOVE=$A ask "$B" 5000
  is "$(renew_for_retake "$A" 60000)" 10
  no_key "$O"
  is "$(joined renew_by renew "$A" 60000 retakes 1)" "0 $ID  0"
  is "$(r get "$O")" "$A"
  between 50000 "$(r pttl "$L")" 60000
  ttls
}

@test "retake: after a restart the holder gets the free lock, with a new lease and a new note" {
  is "$(retake "$A" "$OLD_ID" 60000)" "0 $ID"
  is "$(r get "$L") $(r get "$O")" "$A $A"
  between 50000 "$(r pttl "$L")" 60000
  ttls
}

@test "retake: a lock that the caller still holds is renewed, also on the same server" {
  acquire_fast "$A" 5000
  is "$(IN_WINDOW=0 retake "$A" "$ID" 60000)" "0 $ID"
  between 50000 "$(r pttl "$L")" 60000
}

@test "retake: another holder keeps the lock, of whatever kind" {
  local kind n=0
  for kind in x0 s0 j2; do
    again $((n += 1))
    KIND=$kind ask "$B" 5000
    is "$(retake "$A" "$OLD_ID" 60000)" "1 $B"
    is "$(renew "$B")" 0
    no_key "$O"
  done
}

@test "retake: it is refused on the same server, and if the earlier server is not known" {
  is "$(retake "$A" "$ID")" '2  same'
  is "$(retake "$A" '')" '2  unknown'
  no_key
}

@test "retake: it is refused if the server does not tell its ID" {
  r acl setuser no-info reset on nopass '~*' +@all -info
  connect AS no-info any
  is "$(AS=no-info retake "$A" "$OLD_ID")" '2  unknown'
  no_key
}

@test "retake: a lock that somebody has broken stays free, also after a failover" {
  acquire_fast "$A"
  renew_for_retake "$A"
  s break
  is "$(retake "$A" "$OLD_ID")" '2  broken'
  no_key
}

@test "retake: a caller that does not know when the server changed depends on its uptime" {
  is "$(IN_WINDOW=0 WINDOW=999 retake "$A" "$OLD_ID")" '2  late'
  no_key
  is "$(IN_WINDOW=0 WINDOW=$HOUR retake "$A" "$OLD_ID")" "0 $ID"
}

@test "retake: it is refused if another run has had the lock, but not if waiters are held back" {
  r set "$O" over PX 10000
  is "$(retake "$A" "$OLD_ID")" '2  used'
  r set "$O" "$B" PX 10000
  is "$(retake "$A" "$OLD_ID")" '2  used'
  no_key
  r set "$O" wait PX 10000
  is "$(retake "$A" "$OLD_ID")" "0 $ID"
}

@test "retake: with --once it is refused after the success of another run" {
  ask "$B"
  DONE=60000 release "$B"
  is "$(ONCE=1 retake "$A" "$OLD_ID")" '2  done'
  no_key
  is "$(retake "$A" "$OLD_ID")" "0 $ID"
}

@test "retake: with --every it is refused after the success of another run in the period" {
  EVERY=$HOUR ask_job "$B"
  EVERY=$HOUR release_job "$B" 1 0 ran
  is "$(EVERY=$HOUR HELD=60000 retake "$A" "$OLD_ID")" '2  done'
  no_key
}

@test "retake: a success from before the caller got the lock does not count" {
  EVERY=$HOUR ask_job "$B"
  EVERY=$HOUR release_job "$B" 1 0 ran
  pass_ms 20
  is "$(EVERY=$HOUR HELD=10 retake "$A" "$OLD_ID")" "0 $ID"
}

@test "retake: with --history the run is recorded again, with the time at which it began" {
  local before
  before=$(now_ms)
  is "$(HISTORY=3 HELD=$HOUR retake "$A" "$OLD_ID")" "0 $ID"
  between $((before - HOUR)) "$(r zscore "$R" "$A")" $(($(now_ms) - HOUR))
  ttls
}

@test "retake: a replica answers READONLY, whoever holds the lock" {
  acquire_fast "$B"
  r replicaof 127.0.0.1 0
  like "$(retake "$A" "$OLD_ID")" '*READONLY*'
  like "$(retake "$B" "$OLD_ID")" '*READONLY*'
}

@test "stop: each script that renews passes the request on, and the lock stays" {
  acquire_fast "$A"
  is "$(stop "$A" anna 60000)" 0
  between 50000 "$(r pttl "$(stop_key "$A")")" 60000
  is "$(renew_fast "$A")" '0  anna'
  is "$(renew "$A")" '0  anna'
  is "$(renew_for_retake "$A")" "0 $ID anna"
  is "$(r get "$L")" "$A"
}

@test "stop: of several holders, only the named one is asked" {
  KIND=s0 ask "$A"
  KIND=s0 ask "$B"
  is "$(stop "$B" anna)" 0
  is "$(renew "$A")" 0
  is "$(renew "$B")" '0  anna'
}

@test "stop: a request that arrives late, and twice, does not stop the next holder" {
  acquire_fast "$B"
  is "$(stop "$A" anna)" 0
  is "$(stop "$A" anna)" 0
  is "$(renew_fast "$B")" 0
  no_key "$P"
}

@test "stop: it closes the period of a run with --every, even if that run never releases" {
  export EVERY=$HOUR
  like "$(ask_job "$A")" '0 *'
  is "$(stop "$A" anna)" 0
  r del "$L"
  is "$(ask_job "$B")" "22 $A 1 1 0 vanished"
  # One run is told to say so, even if its answer gets lost.
  is "$(ask_job "$C")" "22 $A 1 0 0 vanished"
  is "$(ask_job "$B")" "22 $A 1 1 0 vanished"
  ttls
}

@test "stop: a request for a run that does not hold the lock leaves the period open" {
  export EVERY=$HOUR
  like "$(ask_job "$A")" '0 *'
  is "$(stop "$B" anna)" 0
  r del "$L"
  is "$(stop "$A" anna)" 0
  like "$(ask_job "$C")" '0 *'
}

@test "wake: all waiters of the lock are notified, also without a queue, and no others" {
  local other=rlock:1:ffffffff${C:16}
  hear "$B"
  hear "$C"
  hear "$other"
  is "$(wake "$A")" ''
  hears "$B" look
  hears "$C" look
  r publish "$(channel "$other")" last
  hears "$other" last
  is "$(r exists "$L" "$Q")" 0
}

@test "wake: it works on a replica, and changes neither the lock nor the queue" {
  acquire_fast "$A"
  hear "$B"
  join "$B"
  r replicaof 127.0.0.1 0
  is "$(wake "$A")" ''
  hears_like "$B" '*look'
  is "$(r get "$L") $(queue)" "$A 2"
}
