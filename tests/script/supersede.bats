#!/usr/bin/env bats
# acquire, for --supersede: the newest waiter sends the others away.

load ../lib/script

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() { fresh; }
teardown() { rlock_teardown; }

# ticket TEXT: the ticket in a reply, which is the last element.
ticket() { echo "${1##* }"; }

# supersede TOKEN: both requests; sets T_NEW, the ticket, and prints the last reply.
supersede() {
  local first
  first=$(SUPERSEDE=1 join "$1")
  like "$first" '11 [1-9]*' >&2 || return 1
  T_NEW=$(ticket "$first")
  SUPERSEDE=1 join "$1" 10000 "$T_NEW"
}

@test "the first request only gets a ticket, and supersedes nobody, even if the lock is free" {
  hear "$B"
  acquire_fast "$A"
  join "$B"
  like "$(SUPERSEDE=1 join "$C")" '11 [1-9]*'
  is "$(queue)" '2 3'
  is "$(r exists "$N")" 0
  r del "$L" "$Q"
  like "$(SUPERSEDE=1 join "$C")" '11 [1-9]*'
  is "$(r exists "$L" "$N")" 0
  is "$(queue)" 3
}

@test "a run's second request supersedes earlier waiters, but not the holder or later waiters" {
  local later
  later=$(token 4)
  hear "$B"
  hear "$later"
  acquire_fast "$A"
  old=$(ticket "$(join "$B")")
  new=$(ticket "$(SUPERSEDE=1 join "$C")")
  join "$later"
  like "$(SUPERSEDE=1 join "$C" 10000 "$new")" "1 $A * 0 $new"
  is "$(queue)" '3 4'
  hears "$B" look
  is "$(r get "$L")" "$A"
  is "$(r get "$N")" "$new $C"
  between 2591000000 "$(r pttl "$N")" 2592000000
  is "$(join "$B" 10000 "$old")" "4 $C"
  is "$(ONCE=1 acquire_as 2 "$B" 10000 "$old")" "4 $C"
  is "$(queue)" '3 4'
  # However often it asks, those after it stay.
  SUPERSEDE=1 acquire_as 2 "$C" 10000 "$new"
  is "$(queue)" '3 4'
  is "$(heard "$later")" ''
  ttls
}

@test "a free lock is taken, and waiters that were away are superseded all the same" {
  acquire_fast "$A"
  old=$(ticket "$(join "$B")")
  r del "$L" "$Q"
  is "$(supersede "$C")" '0 0 -1 '
  release "$C"
  is "$(join "$B" 10000 "$old")" "4 $C"
  is "$(r exists "$L" "$Q")" 0
}

@test "a run that is granted the lock between its two requests still supersedes other waiters" {
  hear "$C"
  acquire_fast "$A"
  old=$(ticket "$(join "$B")") # dead at once
  new=$(ticket "$(SUPERSEDE=1 join "$C")")
  release "$A"
  is "$(r get "$L")" "$C"
  is "$(SUPERSEDE=1 ask "$C" 10000 "$new")" '0 0 -1 '
  is "$(join "$B" 10000 "$old")" "4 $C"
}

@test "a waiter that has been granted the lock is told to release it" {
  hear "$B"
  hear "$C"
  acquire_fast "$A"
  old=$(ticket "$(join "$B")")
  release "$A"
  is "$(r get "$L")" "$B"
  like "$(supersede "$C")" "1 $B * 0 *"
  is "$(ask "$B" 10000 "$old")" "4 $C"
  # Not by this script: it may have been asked before the command started.
  is "$(r get "$L")" "$B"
  is "$(release "$B")" '0 0'
  is "$(r get "$L")" "$C"
}

@test "of two runs with --supersede, the later one supersedes the earlier one" {
  local last
  last=$(token 4)
  hear "$C"
  acquire_fast "$A"
  new=$(ticket "$(SUPERSEDE=1 join "$C")")
  supersede "$last"
  hears "$C" look
  is "$(SUPERSEDE=1 join "$C" 10000 "$new")" "4 $last"
  is "$(queue)" 4
  # With both tickets given out before either has come back, too.
  again 2
  acquire_fast "$A"
  old=$(ticket "$(SUPERSEDE=1 join "$B")")
  new=$(ticket "$(SUPERSEDE=1 join "$C")")
  like "$(SUPERSEDE=1 join "$B" 10000 "$old")" "1 $A *"
  like "$(SUPERSEDE=1 join "$C" 10000 "$new")" "1 $A *"
  is "$(SUPERSEDE=1 join "$B" 10000 "$old")" "4 $C"
}

@test "a first request that arrives late does no harm" {
  hear "$B"
  hear "$C"
  acquire_fast "$A"
  supersede "$B"
  join "$C"
  like "$(SUPERSEDE=1 join "$(token 4)")" '11 *' # B's old token
  is "$(queue)" '2 3 4'
  like "$(SUPERSEDE=1 join "$B" 10000 "$T_NEW")" "1 $A *"
}

@test "a run that returns with a new token supersedes neither itself nor later waiters" {
  local renamed
  renamed=$(token 4)
  hear "$C"
  acquire_fast "$A"
  supersede "$B"
  join "$C"
  release "$B"
  like "$(SUPERSEDE=1 join "$renamed" 10000 "$T_NEW")" "1 $A * 0 $T_NEW"
  is "$(queue)" '4 3'
}

@test "the clock has gone back: new tickets follow the newest one" {
  r set "$N" "9000000000000000 $A" PX 10000
  acquire_fast "$A"
  got=$(join "$B")
  is "$(ticket "$got")" 9000000000000001
  like "$(join "$B" 10000 9000000000000001)" "1 $A *"
}

@test "the remembered ticket is lost: the newest waiter restores it" {
  acquire_fast "$A"
  old=$(ticket "$(join "$B")")
  supersede "$C"
  r del "$N" "$Q"
  SUPERSEDE=1 acquire_as 2 "$C" 10000 "$T_NEW"
  is "$(join "$B" 10000 "$old")" "4 $C"
}

@test "a run that is nested in the holder supersedes nobody" {
  hear "$B"
  acquire_fast "$A"
  join "$B"
  is "$(ABOVE=$A SUPERSEDE=1 join "$C")" "0 1 -1  $A"
  is "$(queue) $(r exists "$N")" '2 0'
}

@test "slots: all that wait for one are superseded" {
  export KIND=j2
  ask "$A"
  ask "$(token 4)"
  old=$(ticket "$(join "$B")")
  like "$(supersede "$C")" '1 * * 0 *'
  is "$(queue)" 3
  is "$(join "$B" 10000 "$old")" "4 $C"
  is "$(r zcard "$L")" 2
}

@test "superseded waiters beyond the limit of one call find out at their next request" {
  local left
  printf -v left 'rlock:1:%032x:h:u:%d:0:' 1001 1001
  hear "$left"
  acquire_fast "$A"
  r eval "for i = 1, 1500 do
    redis.call('ZADD', KEYS[1], i, string.format('x0:10000:0:rlock:1:%032x:h:u:%d:0:', i, i))
  end" 1 "$Q"
  supersede "$C"
  is "$(r zcard "$Q")" 501
  is "$(join "$left" 10000 1001)" "4 $C"
  is "$(r zcard "$Q")" 500
}

@test "the key has another type: it is left alone" {
  r rpush "$N" x
  is "$(ask "$A")" "78 $N"
  is "$(r lrange "$N" 0 -1)" x
}
