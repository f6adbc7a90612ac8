#!/usr/bin/env bats
# revoke: undoes a request for the lock that got no answer, without the release that follows.

load ../lib/script

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() { fresh; }
teardown() {
  r config set maxmemory 0 >/dev/null
  rlock_teardown
}

# revoke TOKEN [1]: with 1, the run may have joined a holder.
revoke() { is "$(r eval "$(<"$SCRIPTS/revoke")" 3 "$L" "$Q" "$H" "$(entry "$1")" "${@:2}")" ''; }

members() { r zrange "$1" 0 -1 | line; }

@test "revoke frees an exclusive lock even if others wait, and the first of them gets it" {
  ask "$A"
  hear "$B"
  join "$B"
  revoke "$A"
  no_key "$L"
  like "$(ask "$C")" "1 $B *"
}

@test "revoke leaves another holder's lock alone" {
  local KIND before n=0
  for KIND in x0 s0 j2; do
    again $((n += 1))
    like "$(ask "$A" 60000)" '0 *'
    before=$(r dump "$L" | cksum)
    revoke "$B" 1
    is "$(r dump "$L" | cksum)" "$before"
    left_of 60000 "$(r pttl "$L")"
  done
}

@test "revoke removes a reader, and the lock then expires with the other one" {
  export KIND=s0
  ask "$A" 600000
  ask "$B" 20000
  revoke "$A"
  is "$(members "$L")" "s0:$B"
  left_of 20000 "$(r pttl "$L")"
  revoke "$B"
  no_key "$L"
}

@test "revoke finds the slot, even on a full server, and the next run gets that slot" {
  export KIND=j2
  ask "$A" 60000
  ask "$B" 20000
  r config set maxmemory 1 >/dev/null
  revoke "$A"
  r config set maxmemory 0 >/dev/null
  is "$(members "$L")" "j2:0: j2:1:$B"
  left_of 20000 "$(r pttl "$L")"
  like "$(ask "$C")" '0 0 0*'

  revoke "$B"
  revoke "$C"
  no_key "$L"
}

@test "revoke removes the caller from the queue only if nobody else could" {
  ask "$A"
  hear "$B"
  hear "$C"
  join "$B"
  revoke "$B"
  no_key "$Q"

  join "$B"
  join "$C"
  revoke "$B"
  is "$(r zcard "$Q")" 2
  is "$(r get "$L")" "$A"
}

@test "revoke ends the turn of a run that has joined, and its outer run keeps the lock" {
  ask "$A" 60000
  ABOVE=$A ask "$B" 60000
  revoke "$B"
  like "$(ABOVE=$A ask "$C")" "1 $B *"

  revoke "$B" 1
  like "$(ABOVE=$A ask "$C")" "0 * $A"
}
