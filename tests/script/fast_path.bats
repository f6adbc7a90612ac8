#!/usr/bin/env bats
# acquire_fast, release_fast, renew_fast: the lock when nobody waits.

load ../lib/script

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() { fresh; }
teardown() { rlock_teardown; }

@test "acquire_fast: a free lock is taken, as SET NX PX would" {
  is "$(acquire_fast "$A" 10000)" 0
  is "$(r get "$L")" "$A"
  left_of 10000 "$(r pttl "$L")"
  is "$(r exists "$Q" "$H")" 0
}

@test "acquire_fast: held by somebody, ours or not, names the holder and changes nothing" {
  acquire_fast "$A" 10000
  is "$(acquire_fast "$B" 20000)" "1 $A"
  r set "$L" another PX 10000
  is "$(acquire_fast "$B" 20000)" '1 another'
  is "$(r get "$L")" another
  left_of 10000 "$(r pttl "$L")"
}

@test "acquire_fast sent twice names the caller as the holder, and does not renew the lease" {
  is "$(acquire_fast "$A" 10000)" 0
  is "$(acquire_fast "$A" 20000)" "1 $A"
  left_of 10000 "$(r pttl "$L")"
}

@test "acquire_fast takes a lock whose lease has expired" {
  acquire_fast "$A" 20
  wait_no_key "$L"
  is "$(acquire_fast "$B")" 0
  is "$(r get "$L")" "$B"
}

@test "acquire_fast: beside a queue or nested runs nothing is touched" {
  r zadd "$Q" 1 "$(entry "$B")"
  is "$(acquire_fast "$A")" 9
  r del "$Q"
  r zadd "$H" 1 "$B"
  is "$(acquire_fast "$A")" 9
  is "$(r exists "$L")" 0
}

@test "acquire_fast: a lock or queue of another type is left alone" {
  r rpush "$L" x y
  is "$(acquire_fast "$A")" 9
  is "$(r lrange "$L" 0 -1 | line)" 'x y'
  is "$(r pttl "$L")" -1
  r del "$L"
  r set "$Q" x
  is "$(acquire_fast "$A")" 9
  is "$(r get "$Q")" x
}

@test "acquire_fast: a foreign holder without a lease is named, and gets none" {
  r set "$L" forever
  is "$(acquire_fast "$A")" '1 forever -1'
  is "$(r pttl "$L")" -1
}

@test "release_fast deletes the caller's lock" {
  acquire_fast "$A"
  is "$(release_fast "$A")" 0
  is "$(r exists "$L" "$Q" "$H")" 0
}

@test "release_fast leaves another holder's lock and lease alone" {
  acquire_fast "$A" 10000
  is "$(release_fast "$B")" "1 $A"
  is "$(r get "$L")" "$A"
  left_of 10000 "$(r pttl "$L")"
}

@test "release_fast: a part of the token is not the token" {
  acquire_fast "$A"
  is "$(release_fast "${A:0:40}")" "1 $A"
  is "$(release_fast "${A}x")" "1 $A"
  is "$(r get "$L")" "$A"
}

@test "release_fast sent twice reports the lock as gone, and spares a new holder" {
  acquire_fast "$A"
  is "$(release_fast "$A")" 0
  is "$(release_fast "$A")" '2 '
  acquire_fast "$B"
  is "$(release_fast "$A")" "1 $B"
  is "$(r get "$L")" "$B"
}

@test "release_fast: beside a queue or nested runs nothing is touched" {
  acquire_fast "$A"
  r zadd "$Q" 1 "$(entry "$B")"
  is "$(release_fast "$A")" 9
  r del "$Q"
  r zadd "$H" 1 "$B"
  is "$(release_fast "$A")" 9
  is "$(r get "$L")" "$A"
}

@test "release_fast: another type is somebody else's, and is left alone" {
  r hset "$L" f v
  is "$(release_fast "$A")" '1 '
  is "$(r hget "$L" f)" v
  is "$(r pttl "$L")" -1
}

@test "hand_over: the first waiter gets a short lease, and the others are left to release" {
  acquire_fast "$A"
  hear "$B"
  join "$B"
  join "$C"
  is "$(s hand_over "$C")" 9
  is "$(s hand_over "$A")" 12
  hears "$B" grant
  is "$(s hand_over "$A")" 9
  is "$(r get "$L")" "$B"
  between 1 "$(r pttl "$L")" 2000
  is "$(queue)" 3
  # The next one does not listen.
  is "$(s hand_over "$B")" 9
  is "$(r get "$L")" "$B"
  is "$(queue)" 3
}

@test "hand_over grants nothing while there are nested runs, or to a waiter of another kind" {
  acquire_fast "$A"
  hear "$B"
  r zadd "$Q" 1 "$(KIND=j2 entry "$B")"
  is "$(s hand_over "$A")" 9
  r zadd "$Q" 0 "$(entry "$B")"
  r zadd "$H" 1 "$C"
  is "$(s hand_over "$A")" 9
  is "$(r get "$L")" "$A"
}

@test "hand_over_shared_or_slot: only the last reader lets a writer in" {
  KIND=s0 ask "$A"
  KIND=s0 ask "$C"
  hear "$B"
  join "$B"
  is "$(s hand_over_shared_or_slot "s0:$A" '')" 9
  KIND=s0 release "$C"
  is "$(s hand_over_shared_or_slot "s0:$C" '')" 9
  is "$(s hand_over_shared_or_slot "s0:$A" '')" 0
  is "$(r get "$L")" "$B"
  between 1 "$(r pttl "$L")" 2000
}

@test "hand_over_shared_or_slot: the waiter gets this slot, and the other holder keeps its lease" {
  KIND=j2 ask "$C"
  KIND=j2 ask "$A"
  hear "$B"
  KIND=j2 join "$B"
  is "$(s hand_over_shared_or_slot "j2:1:$A" j2:1:)" 0
  hears "$B" grant:1
  is "$(r zrange "$L" 0 -1 | line)" "j2:1:$B j2:0:$C"
  between 2001 "$(r pttl "$L")" 10000
}

@test "hand_over_shared_or_slot: not while the waiters are held back after an outage" {
  KIND=j1 ask "$A"
  hear "$B"
  KIND=j1 join "$B"
  r set "rlock:outage:{$L}" wait px 10000
  is "$(s hand_over_shared_or_slot "j1:0:$A" j1:0:)" 9
  is "$(queue)" 2
}

@test "renew_fast gives the caller's lock a full lease" {
  acquire_fast "$A" 1000
  is "$(renew_fast "$A" 10000)" 0
  left_of 10000 "$(r pttl "$L")"
  is "$(renew_fast "$A" 10000)" 0
  is "$(r get "$L")" "$A"
}

@test "renew_fast does not change another holder's lease" {
  acquire_fast "$A" 10000
  is "$(renew_fast "$B" 50000)" "1 $A"
  left_of 10000 "$(r pttl "$L")"
}

@test "renew_fast: a foreign lock without a lease gets none, a missing one is gone" {
  r set "$L" forever
  is "$(renew_fast "$A")" '1 forever'
  is "$(r pttl "$L")" -1
  r del "$L"
  is "$(renew_fast "$A")" '2 '
  is "$(r exists "$L")" 0
}

@test "renew_fast: another type keeps data and lease" {
  r rpush "$L" x
  is "$(renew_fast "$A")" '1 '
  is "$(r pttl "$L")" -1
  r pexpire "$L" 10000
  is "$(renew_fast "$A" 50000)" '1 '
  left_of 10000 "$(r pttl "$L")"
  is "$(r lrange "$L" 0 -1)" x
}

@test "renew_fast reports an expired lock as gone, and does not take it again" {
  acquire_fast "$A" 20
  wait_no_key "$L"
  is "$(renew_fast "$A")" '2 '
  is "$(r exists "$L")" 0
}

@test "renew_fast refused in the last millisecond of another's lease never makes that lock permanent" {
  local n text
  IFS= read -r -d '' text <"$SCRIPTS/renew_fast" || true
  text=$(tr '\n' ' ' <<<"$text")
  # The renewals come on one connection, while each lease of 1 or 2 ms runs out.  One in the
  # last millisecond adds a millisecond, so whether any of them finds the lock free depends on
  # the speed of the machine.
  for n in {1..60}; do
    echo "set $L$n x px $((n % 2 + 1))"
    for _ in {1..40}; do
      echo "eval \"${text//\"/\\\"}\" 1 $L$n $A 10000"
    done
  done | r >"$REDIS_DIR/out"
  is "$(grep -vx -e '' -e 2 "$REDIS_DIR/out" | sort -u | line)" '1 OK x'
  wait_until 10 _nothing_left
  is "$(L=${L}60 renew_fast "$A")" '2 '
}

_nothing_left() { # nor any that lasts
  [[ -z $(r --scan --pattern "$L*") ]]
}

@test "renew_fast: declares the lock alone, and the fast scripts are small" {
  local name
  run grep -c 'KEYS\[[2-9]\]' "$SCRIPTS/renew_fast"
  is "$output" 0
  for name in acquire_fast release_fast renew_fast; do
    (($(wc -c <"$SCRIPTS/$name") < 512))
  done
}

# as_on_kvrocks NAME...: for this test, these scripts meet a SET NX that overwrites other
# types, and WRONGTYPE behind other words.
as_on_kvrocks() {
  local name prelude="local real = redis
    local function kvrocks(run) return function(command, key, ...)
      if not key then return run(command) end
      if command == 'SET' and real.call('TYPE', key).ok ~= 'string' then real.call('DEL', key) end
      local reply = run(command, key, ...)
      if type(reply) == 'table' and reply.err then reply.err = 'Invalid argument: ' .. reply.err end
      return reply
    end end
    local redis = {pcall = kvrocks(real.pcall), call = kvrocks(real.call)} "
  for name; do
    quote "$prelude$(cat "$SCRIPTS/$name")"
    printf '%s\n' "$QUOTED" >"$BATS_TEST_TMPDIR/$name.quoted"
  done
  SCRIPTS=$BATS_TEST_TMPDIR
}

@test "as on Kvrocks: readers keep a writer out, and foreign data stays" {
  as_on_kvrocks acquire acquire_fast
  like "$(KIND=s0 ask "$A")" '0 *'
  is "$(acquire_fast "$B")" 9
  like "$(ask "$B")" "1 $A *"
  like "$(KIND=s0 ask "$C")" '0 *'
  r del "$L"
  r rpush "$L" x
  is "$(ask "$B")" "78 $L"
  is "$(r lrange "$L" 0 -1)" x
}
