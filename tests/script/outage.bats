#!/usr/bin/env bats
# The scripts around an outage: look, and the hold-back.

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

HOUR=3600000

look() { s look entry "$(entry "$1")"; }

# returns TOKEN NAME VALUE...: a waiter with the ticket 7 asks again.
returns() { WITH_OUTAGE=1 acquire_as 1 "$1" 10000 7 "${@:2}"; }

# ends TOKEN: the release by a holder whose command has ended during an outage.
ends() { named release entry "$(entry "$1")" slot -1 after_outage 1 run_is_over 1; }

@test "look: while nothing changes, it names the holder and the server, and keeps the queue" {
  acquire_fast "$A" 60000
  hear "$B"
  join "$B"
  join "$C"
  r pexpire "$Q" 5000
  like "$(look "$B")" "1 $A 5???? 0 0 0 $ID"
  like "$(look "$C")" "1 $A 5???? 1 0 0 $ID"
  between 100000 "$(r pttl "$Q")" 120000
}

@test "look: it leaves a free lock and a dead first waiter to acquire, and says if the entry is gone" {
  acquire_fast "$A"
  r zadd "$Q" 1 "$(entry "$B")" 2 "$(entry "$C")"
  is "$(look "$C")" 9
  r del "$L"
  is "$(look "$B")" 9
  is "$(look "$A") $(queue)" '5 2 3'
  r replicaof 127.0.0.1 0
  like "$(look "$B")" '*READONLY*'
}

@test "a waiter holds back only on another server, or if its entry is gone" {
  like "$(returns "$B" hold_back 8000 server_id "$ID")" "1  50 0 7 0 $ID"
  no_key "$O"
  again 1
  like "$(returns "$B" hold_back 8000 server_id other)" "1  [78]??? 0 7 1 $ID"
  again 2
  like "$(returns "$B" hold_back 8000 server_id "$ID" entry_gone 1)" "1  [78]??? 0 7 1 $ID"
  ttls
}

@test "a waiter does not hold back if the holder that it knows still has the lock" {
  acquire_fast "$A"
  returns "$B" hold_back "$HOUR" entry_gone 1 holder "$A"
  no_key "$O"
  returns "$C" hold_back "$HOUR" entry_gone 1 holder "$B"
  is "$(r get "$O")" wait
}

@test "no script grants a lock that is held back" {
  r set "$O" wait px 60000
  is "$(acquire_fast "$A")" 9
  like "$(ask "$A")" '1  5???? 0 0 1*'
  no_key
  r set "$L" "$A" px 60000
  hear "$B"
  join "$B"
  is "$(s hand_over "$A")" 9
  release "$A"
  no_key
  is "$(queue)" 2
}

@test "a run that suspects a young server stays out of the queue, unless the server knows more" {
  like "$(WITH_OUTAGE=1 acquire_as 1 "$A" 10000 0 suspicion "$HOUR")" '1  3?????? 0 0 2'
  is "$(r exists "$L" "$Q" "$O")" 0
  r set "$O" over px 10000
  like "$(acquire_as 1 "$A" 10000 0 suspicion "$HOUR")" '0 *'
}

@test "a grant is told to the next eight waiters and to the last one" {
  local n
  acquire_fast "$A" 300000
  for n in {11..22}; do
    hear "$(token "$n")"
    join "$(token "$n")"
  done
  release "$A"
  hears_like "$(token 12)" 'first:*'
  hears_like "$(token 19)" 'next:7:*'
  hears_like "$(token 22)" 'next:10:*'
  is "$(heard "$(token 20)")" ''
}

@test "break: with a token, it spares another holder" {
  acquire_fast "$B"
  is "$(s break only "$A")" 2
  is "$(s break only "$B")" "0 0 $B"
}

@test "hold-back: if runs had joined the holder, its release does not end the hold-back" {
  returns "$B" hold_back 8000 server_id old holder "$A" was_nested 1
  is "$(r get "$O")" wait
  left_of 8000 "$(r pttl "$H")"
  is "$(ends "$A")" '2  0'
  is "$(r get "$O")" wait
  left_of 8000 "$(r pttl "$O")"
  is "$(s break)" '0 0'
  is "$(ask "$C")" '0 0 -1 '
  no_key "$H"

  again 1
  returns "$B" hold_back 8000 server_id old holder "$A"
  is "$(ends "$A")" '2  0'
  is "$(r get "$O")" "over:$ID"
}

@test "hold-back: if runs had joined the holder, its earlier release does not prevent one" {
  ends "$A"
  is "$(r get "$O")" "over:$ID"
  returns "$B" hold_back 8000 server_id old holder "$A"
  is "$(r get "$O")" "over:$ID"
  returns "$B" hold_back 8000 server_id old holder "$A" was_nested 1
  is "$(r get "$O")" wait
  ttls
}
