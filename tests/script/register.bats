#!/usr/bin/env bats
# register, and which schedule status watches after it.  Lines 1, 2 and 3 are hourly, and their
# current periods have begun 10, 20 and 30 minutes ago.

load ../lib/script

MINUTE=60000
HOUR=3600000

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() {
  fresh
  export ASKED=$((5 * MINUTE)) # so runs come before any registration
}
teardown() {
  r config set maxmemory 0 >/dev/null
  rlock_teardown
}

# watched: the job's state, the watched line, and the minute at which it is due.
watched() {
  "$RLOCK" --status "${L#lock:}" --json | jq -r --argjson began $((TEST_BEGAN / 1000)) \
    '"\(.job_state) \(.schedule // "-" | .[:1]) \(if .due_ms then (.due_ms - $began) / 60000 else "-" end)"'
}

registers() { is "$(on_line "$1" "$2" register_job)" '0 1'; }
knows() { is "$(on_line "$1" "$2" register_job)" '0 0'; }

begins() { like "$(ask_job "$1")" '0 *'; }

# ends STATUS TOKEN
ends() { is "$(release_job "$2" $(($1 == 0)) "$1" ran)" '0 0'; }

succeeds() { begins "$1" && ends 0 "$1"; }
fails() { begins "$1" && ends 3 "$1"; }

is_stopped() {
  begins "$1" || return
  is "$(stop "$1" somebody)" 0 || return
  r del "$L"
}

# registered_ago MINUTES: as if the last registration had been then.
registered_ago() {
  r set "$S" "$(r get "$S" | sed -E "s/registered_at=[0-9]+/registered_at=$(($(now_ms) - $1 * MINUTE))/")" KEEPTTL
}

# --- an unknown job ---

@test "a registered job is new until its first time, and then overdue" {
  registers 1 -10
  is "$(watched)" 'new 1 50'
  is "$(r exists "$L" "$R") $(r exists "$J" "$P" "$S")" '0 3'

  again 2
  registers 1 -70
  is "$(watched)" 'overdue 1 -10'
}

@test "a registration that arrives twice, or in a later period, changes nothing" {
  local record
  registers 1 -70
  record=$(r get "$S")
  knows 1 -70
  knows 1 -10
  is "$(r get "$S")" "$record"
}

@test "the first run of a registered job is not skipped, even before its first time" {
  registers 1 -10
  on_line 1 -10 succeeds "$A"
  is "$(watched)" 'ok 1 50'
}

@test "a manual run that fails does not make a registered job due before its first time" {
  registers 1 -10
  FORCE=1 on_line 1 -10 fails "$A"
  like "$(watched)" '* 1 50'
  "$RLOCK" --overdue "$K"

  on_line 1 -10 fails "$B"
  is "$(watched)" 'overdue 1 -10'
}

@test "the history says when a registered job has not started" {
  registers 1 -130
  HISTORY=9 on_line 1 -10 succeeds "$A"
  is "$("$RLOCK" --runs "$K" --json | jq -r .outcome | line)" 'ran unstarted'
}

@test "the keys of a registered job expire, and a registration does not shorten their life" {
  local key
  KEPT=$((9 * HOUR)) registers 1 -10
  KEPT=$HOUR registers 2 -20
  for key in "$J" "$P" "$S"; do
    left_of $((9 * HOUR)) "$(r pttl "$key")"
  done
}

@test "a key of another type is named and kept" {
  local key
  for key in "$J" "$P" "$S"; do
    r rpush "$key" other
    is "$(on_line 1 -10 register_job)" "78 $key"
    is "$(r exists "$J" "$P" "$S") $(r lpop "$key")" '1 other'
  done
}

@test "a server whose memory is full registers a job" {
  r config set maxmemory 1
  registers 1 -10
  is "$(watched)" 'new 1 50'
  ttls
}

# --- a known job ---

@test "the registration of a known schedule keeps its success" {
  local record
  on_line 1 -10 succeeds "$A"
  record=$(r get "$S")
  knows 1 -10
  is "$(r get "$S")" "$record"
}

@test "a new schedule replaces one that owes no success, and is due at its first time" {
  local record
  on_line 1 -10 succeeds "$A"
  registers 2 -20
  is "$(watched)" 'ok 2 40'
  knows 2 40
  is "$(watched)" 'ok 2 40'

  again 2
  EVERY=$((5 * HOUR)) succeeds "$A"
  registers 2 -20
  is "$(watched)" 'ok 2 40'
}

@test "the old schedule's next time does not count after the change, but the new one's does" {
  ASKED=$((70 * MINUTE)) on_line 1 -70 succeeds "$A"
  registers 2 -20
  registered_ago 15
  is "$(watched)" 'ok 2 40'

  again 2
  on_line 1 -10 succeeds "$A"
  registers 2 -80
  is "$(watched)" 'overdue 2 -20'
}

# stays WATCHED: whichever lines are registered, in whichever order.
stays() {
  local id
  is "$(watched)" "$1" || return
  for id in 1 2 2 3 1 2; do
    like "$(on_line "$id" $((-10 * id)) register_job)" '0 [01]' || return
    is "$id: $(watched)" "$id: $1" || return
  done
}

@test "no registration clears overdue" {
  on_line 1 -130 succeeds "$A"
  stays 'overdue 1 -70'

  again 2
  registers 1 -70
  stays 'overdue 1 -10'

  again 3
  EVERY=1 succeeds "$A"
  wait_until 10 not "$RLOCK" --overdue "$K-3"
  stays 'overdue - -'
}

@test "no registration clears a failure or a stop" {
  ATTEMPTS=1 on_line 1 -10 fails "$A"
  stays 'failed 1 -10'
  like "$(ATTEMPTS=1 on_line 1 -10 ask_job "$B")" "23 $A 1 *"

  again 2
  on_line 1 -10 is_stopped "$A"
  stays 'failed 1 -10'
  like "$(on_line 1 -10 ask_job "$B")" "22 $A *"
}

@test "no registration clears the failure of a job with a duration that is not due yet" {
  ASKED=$((3 * HOUR)) EVERY=$((5 * HOUR)) succeeds "$A"
  ATTEMPTS=1 EVERY=$((5 * HOUR)) fails "$B"
  stays 'failed - -'
}

@test "a success of the new schedule ends overdue" {
  on_line 1 -130 succeeds "$A"
  registers 2 -20
  ASKED=0 on_line 2 -20 succeeds "$B"
  is "$(watched)" 'ok 2 40'
}

@test "a manual run of the new schedule that fails does not end overdue" {
  on_line 1 -130 succeeds "$A"
  registers 2 -20
  ASKED=0 FORCE=1 ATTEMPTS=3 on_line 2 -20 fails "$B"
  not "$RLOCK" --overdue "$K"
}

@test "a manual run of the new schedule that finds the lock busy does not end overdue" {
  on_line 1 -130 succeeds "$A"
  registers 2 -20
  acquire_fast "$C"
  like "$(ASKED=0 FORCE=1 on_line 2 -20 ask_job "$B")" '1 *'
  like "$(watched)" 'overdue *'
}

@test "of two changes without a run in between, the last counts, even if it leads back" {
  on_line 1 -10 succeeds "$A"
  registers 2 -20
  registers 3 -30
  is "$(watched)" 'ok 3 30'

  registers 1 -10
  is "$(watched)" 'ok 1 50'
  like "$(on_line 1 -10 ask_job "$B")" "3 * $A"
}

@test "a schedule that comes back owes nothing for the time in which another one has replaced it" {
  ASKED=$((70 * MINUTE)) on_line 1 -70 succeeds "$A"
  registers 2 -20
  registered_ago 15
  registers 1 -10
  is "$(watched)" 'ok 1 50'
}

@test "a second change does not clear the missed first time of the first" {
  on_line 1 -10 succeeds "$A"
  registers 2 -80
  stays 'overdue 2 -20'
}

@test "an attempt that runs during the registration gives way to the new schedule only if it succeeds" {
  on_line 1 -10 begins "$A"
  registers 2 -20
  is "$(watched)" 'running 1 -10'
  on_line 1 -10 ends 0 "$A"
  is "$(watched)" 'ok 2 40'

  again 2
  on_line 1 -10 begins "$A"
  registers 2 -20
  on_line 1 -10 ends 3 "$A"
  is "$(watched)" 'overdue 1 -10'
}

@test "a run of the old line after the registration makes that line the watched one again" {
  on_line 1 -10 succeeds "$A"
  registers 2 -20
  like "$(ASKED=0 on_line 1 -10 ask_job "$B")" '3 *'
  is "$(watched)" 'ok 1 50'

  ASKED=0 on_line 2 -20 succeeds "$C"
  is "$(watched)" 'ok 2 40'
}
