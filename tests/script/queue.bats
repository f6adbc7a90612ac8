#!/usr/bin/env bats
# acquire and release: who waits, who is next, who is dropped.

load ../lib/script

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() { fresh; }
teardown() { rlock_teardown; }

@test "acquire: a free lock is taken, and nothing else is left" {
  is "$(ask "$A")" '0 0 -1 '
  is "$(r get "$L")" "$A"
  left_of 10000 "$(r pttl "$L")"
  is "$(join "$A")" '0 0 -1 '
  is "$(r exists "$Q" "$H")" 0
}

@test "acquire: takes a lock that nobody renewed" {
  acquire_fast "$A" 20
  wait_no_key "$L"
  is "$(join "$B")" '0 0 -1 '
  is "$(r get "$L")" "$B"
  is "$(r exists "$Q")" 0
}

@test "acquire: taking a free lock removes leftover records of nested runs" {
  r zadd "$H" 1 "$B"
  is "$(ask "$A")" '0 0 -1 '
  is "$(r exists "$H")" 0
}

@test "acquire: each repeated request by the holder gives it a full lease" {
  acquire_fast "$A" 1000
  is "$(ask "$A")" '0 0 -1 '
  left_of 10000 "$(r pttl "$L")"
  is "$(join "$A")" '0 0 -1 '
  is "$(r exists "$Q")" 0
}

@test "acquire: the holder learns how many wait, and is itself out of the queue" {
  acquire_fast "$A"
  hear "$B"
  join "$B"
  r zadd "$Q" 1 "$(entry "$A")" # of a join whose answer was lost
  is "$(ask "$A")" '0 1 -1 '
  is "$(queue)" 2
}

@test "acquire: a waiter that finds the queue lost notifies the others, and the first gets the lock" {
  hear "$B"
  hear "$C"
  is "$(acquire_as 2 "$C" 10000 7)" '1  50 0 7'
  hears "$B" look
  hears "$C" look
  is "$(join "$B" 10000 5)" '1  50 0 5'
  like "$(join "$C" 10000 7)" "1 $B * 0 7"
  like "$(join "$B" 10000 5)" '0 *'
  is "$(r get "$L")" "$B"
}

@test "acquire: without join a held lock is named, and no entry stays" {
  acquire_fast "$A" 10000
  got=$(ask "$B")
  like "$got" "1 $A * 0 *"
  left_of 10000 "$(reply 3 "$got")"
  is "$(r exists "$Q")" 0
  is "$(r get "$L")" "$A"
}

@test "acquire: with join the entry has kind, N, ttl, once and token, and a ticket" {
  acquire_fast "$A" 10000
  got=$(join "$B" 12345)
  like "$got" "1 $A * 0 *"
  is "$(r zrange "$Q" 0 -1 withscores | line)" "x0:12345:0:$B $(reply 5 "$got")"
  left_of 120000 "$(r pttl "$Q")"
  ttls
}

@test "acquire: the ticket is the server's microseconds, in digits" {
  acquire_fast "$A"
  before=$(r time | tr -d '\n')
  got=$(reply 5 "$(join "$B")")
  after=$(r time | tr -d '\n')
  # TIME has no leading zeros in its second line.
  like "$got" '[1-9]*'
  is "${got//[0-9]/}" ''
  ((${#got} == 16))
  ((${before:0:10} <= ${got:0:10} && ${got:0:10} <= ${after:0:10}))
}

@test "acquire: a later one gets a later ticket, also when the clock has gone back" {
  acquire_fast "$A"
  hear "$B"
  r zadd "$Q" 9000000000000000 "$(entry "$B")"
  got=$(join "$C")
  is "$(reply 4 "$got")" 1
  is "$(reply 5 "$got")" 9000000000000001
  is "$(queue)" '2 3'
}

@test "acquire: no two waiters get the same ticket when the clock has gone back" {
  local D4
  D4=$(token 4)
  acquire_fast "$A"
  hear "$B"
  r zadd "$Q" 9000000000000000 "$(entry "$B")"
  # C asks without joining, D4 joins, and C joins after it.
  got=$(reply 5 "$(ask "$C")")
  is "$(reply 5 "$(join "$D4")")" 9000000000000001
  is "$(reply 5 "$(join "$C" 10000 "$got")")" 9000000000000002
  is "$(queue)" '2 4 3'
}

@test "acquire: a late copy extends the holder's lease, but never shortens it" {
  local kind
  for kind in x0 s0 j2; do
    r del "$L"
    KIND=$kind ask "$A" 60000
    KIND=$kind ask "$A" 600000
    left_of 600000 "$(r pttl "$L")"
    is "$(reply 1 "$(KIND=$kind ask "$A" 60000)")" 0
    left_of 600000 "$(r pttl "$L")"
  done
}

@test "acquire: sent twice has one entry, and keeps its ticket" {
  acquire_fast "$A"
  got=$(reply 5 "$(join "$B")")
  is "$(reply 5 "$(join "$B" 10000 "$got")")" "$got"
  is "$(r zcard "$Q")" 1
  # Not heard of the first answer: the place is the first one all the same.
  hear "$C"
  hear "$B"
  join "$C"
  join "$B" 10000 0
  is "$(queue)" '2 3'
  is "$(r zscore "$Q" "$(entry "$B")")" "$got"
}

@test "acquire: a waiter that returns with its ticket gets its old place" {
  acquire_fast "$A"
  hear "$B"
  hear "$C"
  got=$(reply 5 "$(join "$B")")
  join "$C"
  r zrem "$Q" "$(entry "$B")"
  got2=$(join "$B" 10000 "$got")
  is "$(reply 4 "$got2")" 0
  is "$(reply 5 "$got2")" "$got"
  is "$(queue)" '2 3'
}

@test "acquire: ranks go up from the head" {
  acquire_fast "$A"
  for n in 2 3 4; do
    hear "$(token $n)"
    is "$(reply 4 "$(join "$(token $n)")")" $((n - 2))
  done
  is "$(queue)" '2 3 4'
  ttls
}

@test "acquire: a newcomer never overtakes: a living head gets the free lock" {
  acquire_fast "$A"
  hear "$B"
  join "$B"
  r del "$L"
  like "$(ask "$C")" "1 $B * 0 *"
  is "$(r get "$L")" "$B"
  hears "$B" grant
  is "$(r exists "$Q")" 0
}

@test "acquire: beside a living head the newcomer that joins is told its new rank" {
  acquire_fast "$A"
  hear "$B"
  join "$B"
  r del "$L"
  like "$(join "$C")" "1 $B * 0 *"
  is "$(queue)" 3
}

@test "acquire: the head itself is granted its whole ttl, without a message" {
  acquire_fast "$A"
  hear "$B"
  got=$(reply 5 "$(join "$B")")
  r del "$L"
  is "$(join "$B" 10000 "$got")" '0 0 -1 '
  is "$(r get "$L")" "$B"
  left_of 10000 "$(r pttl "$L")"
  is "$(heard "$B")" ''
  is "$(r exists "$Q")" 0
}

@test "acquire: the head is alive though it is not subscribed while it asks" {
  acquire_fast "$A"
  got=$(reply 5 "$(join "$B")")
  like "$(join "$B" 10000 "$got")" "1 $A * 0 $got"
  is "$(queue)" 2
  r del "$L"
  is "$(join "$B" 10000 "$got")" '0 0 -1 '
}

@test "acquire: the head that takes the lock tells the next one when to look" {
  acquire_fast "$A"
  hear "$C"
  got=$(reply 5 "$(join "$B")")
  join "$C"
  # C was second, and B is not heard of: C becomes the head by that look.
  is "$(queue)" 3
  hear "$B"
  join "$B" 10000 "$got"
  is "$(queue)" '2 3'
  r del "$L"
  is "$(join "$B" 10000 "$got")" '0 1 -1 '
  hears_like "$C" '*first:*'
  got=$(heard "$C")
  between 9000 "${got##*first:}" 10000
}

@test "acquire: a lock of another type is 78, and nothing is touched" {
  r zadd "$L" 1 leader 2 board
  is "$(join "$A")" "78 $L"
  is "$(ask "$A")" "78 $L"
  is "$(r zrange "$L" 0 -1 | line)" 'leader board'
  is "$(r pttl "$L")" -1
  is "$(r exists "$Q" "$H")" 0
}

@test "acquire: a queue of another type is 78, and nothing is touched" {
  r set "$Q" mine
  is "$(join "$A")" "78 $Q"
  is "$(ask "$A")" "78 $Q"
  is "$(r get "$Q")" mine
  is "$(r exists "$L")" 0
  acquire_fast "$A" # also when the lock is held, and by whom
  r set "$L" "$A" PX 10000
  is "$(ask "$A")" "78 $Q"
}

@test "acquire: a foreign lock without an expiry is reported with -1, and gets no expiry" {
  r set "$L" forever
  like "$(join "$B")" '1 forever -1 0 *'
  is "$(r pttl "$L")" -1
  r del "$L"
  ttls
}

@test "acquire: dead waiters ahead are removed, and notified to check again" {
  bg "$REDIS_CLI" -s "$REDIS_SOCK" psubscribe "$(channel "$B")" >"$T/heard"
  wait_line "$T/heard" psubscribe
  acquire_fast "$A"
  join "$B" # a subscription to a pattern does not count
  got=$(join "$C")
  is "$(reply 4 "$got")" 0
  is "$(queue)" 3
  wait_line "$T/heard" '^look$'
}

@test "acquire: an entry of no form that is known is dropped" {
  acquire_fast "$A"
  r zadd "$Q" 1 garbage 2 x0:nottl:0:a 3 x0:1
  is "$(reply 4 "$(join "$B")")" 0
  is "$(queue)" 2
}

@test "release: the caller's lock is deleted, and no other key is left" {
  acquire_fast "$A"
  is "$(release "$A")" '0 0'
  is "$(r exists "$L" "$Q" "$H")" 0
}

@test "release: nested runs go with the lock" {
  acquire_fast "$A"
  r zadd "$H" 1 "$A" 2 "$B"
  is "$(release "$A")" '0 0'
  is "$(r exists "$L" "$H")" 0
}

@test "release: another holder's lock stays, and a missing lock is reported as gone" {
  is "$(release "$B")" '2  0'
  acquire_fast "$A" 10000
  is "$(release "$B")" "1 $A 0"
  is "$(r get "$L")" "$A"
  left_of 10000 "$(r pttl "$L")"
}

@test "release: a repeated release reports a missing lock or the next holder, and changes nothing" {
  acquire_fast "$A"
  is "$(release "$A")" '0 0'
  is "$(release "$A")" '2  0'
  acquire_fast "$A"
  hear "$B"
  join "$B"
  is "$(release "$A")" '0 0'
  is "$(release "$A")" "1 $B 0"
  is "$(r get "$L")" "$B"
}

@test "release: the first in line has the lock by the same step, for two seconds" {
  acquire_fast "$A"
  hear "$B"
  hear "$C"
  join "$B" 60000
  join "$C"
  is "$(release "$A")" '0 0'
  is "$(r get "$L")" "$B"
  left_of 2000 "$(r pttl "$L")"
  is "$(queue)" 3
  hears "$B" grant
  ttls
}

@test "release: a ttl below two seconds is the lease of the grant" {
  acquire_fast "$A"
  hear "$B"
  join "$B" 500
  release "$A"
  between 1 "$(r pttl "$L")" 500
}

@test "release: the new head is told when to look: when the grant is over" {
  acquire_fast "$A"
  hear "$B"
  hear "$C"
  join "$B"
  join "$C"
  release "$A"
  hears_like "$C" 'first:*'
  got=$(heard "$C")
  between 1500 "${got#first:}" 2000
  # And the proof by the one granted tells nobody anything more.
  is "$(ask "$B")" '0 1 -1 '
  is "$(heard "$C")" "$got"
}

@test "release: the order is that of the tickets" {
  acquire_fast "$A"
  for n in 2 3 4 5; do
    hear "$(token $n)"
    join "$(token $n)"
  done
  for n in 2 3 4 5; do
    release "$(r get "$L")"
    is "$(r get "$L")" "$(token $n)"
  done
  release "$(token 5)"
  is "$(r exists "$L" "$Q" "$H")" 0
}

@test "release: leaving takes the entry out, and leaves the lock" {
  acquire_fast "$A"
  hear "$B"
  hear "$C"
  join "$B"
  join "$C"
  is "$(release "$B")" "1 $A 0"
  is "$(queue)" 3
  is "$(r get "$L")" "$A"
  hears_like "$C" 'first:*'
  got=$(heard "$C")
  between 8000 "${got#first:}" 10000
}

@test "release: a waiter that leaves after it was granted the lock passes it to the next waiter" {
  acquire_fast "$A"
  hear "$B"
  hear "$C"
  join "$B"
  join "$C"
  release "$A"
  is "$(r get "$L")" "$B"
  is "$(release "$B")" '0 0'
  is "$(r get "$L")" "$C"
  hears_like "$C" 'first:* grant'
}

@test "release: a live waiter's entry is removed only if the request has the same TTL" {
  acquire_fast "$A"
  join "$B" 4321
  release "$B" 1234
  is "$(queue)" ''
  # The dead one was dropped anyhow; a living one stays:
  hear "$B"
  join "$B" 4321
  release "$B" 1234
  is "$(queue)" 2
  release "$B" 4321
  is "$(queue)" ''
}

@test "release: a dead head is dropped, the living one behind it is served" {
  acquire_fast "$A"
  join "$B" # not subscribed
  hear "$C"
  r zadd "$Q" 9000000000000000 "$(entry "$C")"
  is "$(release "$A")" '0 0'
  is "$(r get "$L")" "$C"
  is "$(r exists "$Q")" 0
  hears "$C" grant
}

@test "release: a subscriber to all channels does not make dead waiters look alive" {
  bg "$REDIS_CLI" -s "$REDIS_SOCK" psubscribe '*' >"$REDIS_DIR/all" 2>&1
  wait_until 10 grep -q psubscribe "$REDIS_DIR/all"
  acquire_fast "$A"
  join "$B"
  hear "$C"
  r zadd "$Q" 9000000000000000 "$(entry "$C")"
  release "$A"
  is "$(r get "$L")" "$C"
  # A dropped one is sent "look" all the same: it may listen at another node.
  wait_line "$REDIS_DIR/all" '^grant'
  is "$(grep -A1 -x "$(channel "$B")" "$REDIS_DIR/all" | tail -1)" look
}

@test "release: if all waiters are dead, the lock becomes free and the queue empty" {
  acquire_fast "$A"
  r zadd "$Q" 1 "$(entry "$B")" 2 "$(entry "$C")"
  is "$(release "$A")" '0 0'
  is "$(r exists "$L" "$Q")" 0
}

@test "release: a dead head does not hide the next one while the lock is held" {
  acquire_fast "$A"
  join "$B"
  hear "$C"
  r zadd "$Q" 9000000000000000 "$(entry "$C")"
  is "$(release "$(token 9)")" "1 $A 0"
  is "$(queue)" 3
  hears_like "$C" 'first:*'
}

@test "release: another type of lock or queue is left alone" {
  r hset "$L" f v
  is "$(release "$A")" '1  0'
  is "$(r hget "$L" f)" v
  is "$(r pttl "$L")" -1
  r del "$L"
  r set "$Q" mine
  acquire_fast "$A"
  r set "$L" "$A" PX 10000
  is "$(release "$A")" '0 0'
  is "$(r exists "$L")" 0
  is "$(r get "$Q")" mine
}

# many N: so many dead ones at the front of the queue.
many() {
  r eval "for i = 1, ARGV[1] do
    redis.call('ZADD', KEYS[1], i, string.format('x0:10000:0:rlock:1:%032x:h:u:%d:0:', 77000000 + i, i))
  end" 1 "$Q" "$1"
}

@test "a release frees the lock, but removes at most 1000 dead waiters in one call" {
  acquire_fast "$A"
  many 1500
  hear "$B"
  r zadd "$Q" 9000000000000000 "$(entry "$B")"
  # Released, and to be asked again: the head is one of the dead.
  is "$(release "$A")" 12
  is "$(r zcard "$Q")" 501
  is "$(r exists "$L")" 0
  is "$(release "$A")" '2  0'
  is "$(r get "$L")" "$B"
  is "$(r exists "$Q")" 0
}

@test "a request behind more than 1000 dead waiters is told to retry at once" {
  many 1500
  got=$(join "$B")
  like "$got" '1  0 0 *'
  is "$(r zcard "$Q")" 501
  is "$(join "$B" 10000 "$(reply 5 "$got")")" '0 0 -1 '
  is "$(r get "$L")" "$B"
  is "$(r exists "$Q")" 0
}

@test "a request behind more than 1000 dead waiters retries at once even if the lock is held" {
  acquire_fast "$A"
  many 1001
  got=$(join "$B")
  like "$got" "1 $A 0 0 *"
  got=$(join "$B" 10000 "$(reply 5 "$got")")
  left_of 10000 "$(reply 3 "$got")"
  is "$(queue)" 2
}

@test "a request that does not join the queue leaves no entry behind more than 1000 dead waiters" {
  many 1500
  like "$(ask "$B")" '1  0 0 *'
  is "$(r zscore "$Q" "$(entry "$B")")" ''
}

@test "a live waiter behind exactly 1000 dead ones gets the lock within two release calls" {
  acquire_fast "$A"
  many 1000
  hear "$B"
  r zadd "$Q" 9000000000000000 "$(entry "$B")"
  release "$A"
  release "$C"
  is "$(r get "$L")" "$B"
}

@test "asked again after a lost answer: the ticket is the one in the queue" {
  acquire_fast "$A"
  got=$(join "$B")
  is "$(reply 5 "$(join "$B")")" "$(reply 5 "$got")"
  is "$(reply 5 "$(join "$B" 10000 99)")" "$(reply 5 "$got")"
}

@test "behind 1000 dead waiters, one live waiter gets the lock and the next learns when to check" {
  acquire_fast "$A"
  many 1000
  hear "$B"
  hear "$C"
  r zadd "$Q" 9000000000000000 "$(entry "$B")" 9000000000000001 "$(entry "$C")"
  is "$(release "$A")" 12
  is "$(release "$A")" '2  0'
  is "$(r get "$L")" "$B"
  is "$(queue)" 3
}

@test "no entry survives those who wait: the queue lasts two minutes from the last look" {
  acquire_fast "$A"
  got=$(reply 5 "$(join "$B")")
  r pexpire "$Q" 5000
  join "$B" 10000 "$got"
  left_of 120000 "$(r pttl "$Q")"
}

@test "a queue without an expiry gets one at the next look" {
  acquire_fast "$A"
  r zadd "$Q" 1 "$(entry "$B")"
  join "$C"
  ttls
}

@test "names with blanks, quotes, braces and bytes are as good as others" {
  local key
  for key in 'a b' "it's \"x\"" 'br{ac}e' '{}' $'\xff\n' '*?[x]'; do
    L="lock:$key" Q="rlock:queue:{$L}" H="rlock:holds:{$L}"
    is "$(acquire_fast "$A")" 0
    is "$(r --no-raw exists "$L")" '(integer) 1'
    is "$(release "$A")" '0 0'
  done
}
