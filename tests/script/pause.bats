#!/usr/bin/env bats
# pause, and what acquire_job and start_job do during a pause.

load ../lib/script

HOUR=3600000
REMEMBERED=600000 # for so long, the server knows a pause that has ended

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() {
  fresh
  export EVERY=$HOUR HISTORY=9
  ACQUIRED=$(token 5) A=$(of_run "$A") B=$(of_run "$B") C=$(of_run "$C")
  DEPLOY=$(token 7)deploy TWIN=$(token 8)deploy PLAIN=$(token 9)
}
teardown() {
  r config set maxmemory 0 >/dev/null
  rlock_teardown
}

# of_run TOKEN: with the digits that tell a run from --acquire.
of_run() { echo "${1:0:8}${1:14:26}570b01${1:40}"; }

# checked [NAME VALUE...]: what the pause DEPLOY is told now.
checked() { pause_job "$DEPLOY" "$HOUR" checks 1 "$@"; }

# shown FILTER: what jq finds in --status.
shown() { "$RLOCK" --status "$K" --json | jq -r "$1" | line; }
pauses() { shown '.pauses[].token'; }
stored_pauses() { r zrange "$PAUSE" 0 -1 withscores | line; }
outcomes() { r zrange "$R" 0 -1 | cut -d ' ' -f 4 | line; }
skips() { r get "$S" | grep -o 'skips=[0-9]*' || echo none; }

# set_score TOKEN MS: sets when the pause ends.
set_score() { is "$(r zadd "$PAUSE" xx ch "$2" "$(r zrange "$PAUSE" 0 -1 | grep -F "$1")")" 1; }

# is_skipped TOKEN [JOIN]: by the pause DEPLOY.
is_skipped() { is "$(ask_job "$@")" "21 $DEPLOY"; }

# --- beginning and ending ---

@test "a pause skips every run, even a forced one, until it is ended" {
  is "$(pause_job "$DEPLOY")" '0 '
  is_skipped "$A"
  is_skipped "$A" 1
  FORCE=1 is_skipped "$A"
  is "$(r exists "$L" "$Q")" 0

  is "$(resume_job "$DEPLOY")" '2 '
  is "$(pauses)" ''
  like "$(ask_job "$A")" '0 *'
  ttls
}

@test "a pause does not skip a run without --every" {
  pause_job "$DEPLOY"
  like "$(EVERY=0 ask_job "$A")" '0 *'
}

@test "status says when a pause has begun, and when it ends only if it has -t" {
  pause_job "$DEPLOY" 5000000 timed 1
  pause_job "$PLAIN" 5000000
  is "$(shown '.pauses[] | select(.note == "deploy") | .until_ms - .since_ms')" 5000000
  is "$(shown '.pauses[] | select(.note != "deploy") | .until_ms')" null
  between $((TEST_BEGAN / 1000)) "$(shown '.pauses[0].since_ms')" "$(now_ms)"
}

@test "a request for a pause that arrives twice does not move its end" {
  local stored
  pause_job "$DEPLOY"
  stored=$(stored_pauses)
  is "$(pause_job "$DEPLOY" $((2 * HOUR)))" '0 '
  is "$(pause_job "$DEPLOY" $((2 * HOUR)) checks 1)" '0 '
  is "$(stored_pauses)" "$stored"
}

@test "a request that arrives after the end of its pause does not begin it again" {
  pause_job "$DEPLOY"
  resume_job "$DEPLOY"
  is "$(pause_job "$DEPLOY")" '2 '

  # The request to end it has overtaken the one to begin it.
  resume_job "$TWIN"
  is "$(pause_job "$TWIN")" '2 '

  pause_job "$PLAIN" "$HOUR" timed 1
  set_score "$PLAIN" $(($(now_ms) - 1))
  is "$(pause_job "$PLAIN" "$HOUR" timed 1)" '2 '
  like "$(ask_job "$A")" '0 *'
}

@test "a check does not bring back a pause that the server has lost" {
  is "$(pause_job "$DEPLOY" "$HOUR" checks 1)" '2 '
  is "$(r exists "$PAUSE")" 0
}

@test "a second pause with the same note, or also without one, changes nothing" {
  local stored
  pause_job "$DEPLOY"
  is "$(pause_job "$PLAIN")" '0 '
  stored=$(stored_pauses)
  is "$(pause_job "$TWIN" 1000 timed 1)" "1 $DEPLOY"
  is "$(pause_job "$(token 6)" 1000 timed 1)" "1 $PLAIN"
  is "$(stored_pauses)" "$stored"

  # The refused caller takes its own pauses back.
  resume_job "$TWIN"
  is "$(shown '.pauses | length')" 2
}

@test "a note is free again after its pause, and a late request to end that pause spares the new one" {
  pause_job "$TWIN"
  resume_job "$TWIN"
  is "$(pause_job "$DEPLOY")" '0 '
  is "$(resume_job "$TWIN")" '2 '
  is_skipped "$A"

  set_score "$DEPLOY" $(($(now_ms) - 1))
  is "$(pause_job "$(token 6)deploy")" '0 '
  is "$(pauses)" "$(token 6)deploy"
}

@test "a pause that has expired is marked as ended, so a clock that is set back cannot give it a twin" {
  pause_job "$DEPLOY"
  local end=$(($(date +%s) * 1000 - 5000))
  set_score "$DEPLOY" "$end"
  is "$(pause_job "$TWIN")" '0 '
  like "$(stored_pauses)" "* $DEPLOY -$end * $TWIN *"
}

@test "a job stays paused until its last pause has ended, and a run is told of the oldest" {
  r zadd "$PAUSE" $(($(now_ms) + 2 * HOUR)) "1000 0 $PLAIN"
  pause_job "$DEPLOY"
  is "$(pauses)" "$PLAIN $DEPLOY"
  is "$(ask_job "$A")" "21 $PLAIN"
  resume_job "$PLAIN"
  is_skipped "$A"
}

@test "the key outlives its longest pause by ten minutes" {
  pause_job "$DEPLOY" $((9 * HOUR))
  pause_job "$PLAIN" "$HOUR"
  left_of $((9 * HOUR + REMEMBERED)) "$(r pttl "$PAUSE")"
  resume_job "$DEPLOY"
  left_of $((HOUR + REMEMBERED)) "$(r pttl "$PAUSE")"
  resume_job "$PLAIN"
  left_of "$REMEMBERED" "$(r pttl "$PAUSE")"
}

@test "pauses that have ended more than ten minutes ago are removed" {
  local old=$(($(now_ms) - REMEMBERED - 1)) recent=$(($(now_ms) - REMEMBERED / 2))
  r zadd "$PAUSE" "$old" "1 1 ${A}a" "-$old" "1 0 ${A}b" "$recent" "1 1 ${A}c" "-$recent" "1 0 ${A}d"
  pause_job "$DEPLOY"
  is "$(r zrange "$PAUSE" 0 -1 | sed 's/.*://' | line)" 'd c deploy'
}

@test "a key of another type is named and kept, and pauses nothing" {
  r set "$PAUSE" other
  is "$(pause_job "$DEPLOY")" "78 $PAUSE"
  is "$(resume_job "$DEPLOY")" "78 $PAUSE"
  like "$(ask_job "$A")" '0 *'
  is "$(shown '.pauses | length') $(r get "$PAUSE")" '0 other'
}

@test "a member that is not a pause is ignored" {
  r zadd "$PAUSE" inf other
  like "$(ask_job "$A")" '0 *'
  is "$(shown '.pauses | length')" 0
}

@test "a server whose memory is full begins a pause, obeys it, and ends it" {
  on_line 1 -10 register_job
  r config set maxmemory 1
  is "$(pause_job "$DEPLOY")" '0 '
  on_line 1 -10 is_skipped "$A"
  is "$(resume_job "$DEPLOY")" '2 '
  is "$(shown '.pauses | length')" 0
  ttls
}

# --- runs that have begun ---

@test "a pause names the attempt that runs, until that has ended" {
  like "$(ask_job "$A")" '0 *'
  is "$(pause_job "$DEPLOY")" "0 $A"
  is "$(pause_job "$DEPLOY" "$HOUR" checks 1)" "0 $A"
  is "$(release_job "$A" 1 0 ran)" '0 0'
  is "$(pause_job "$DEPLOY" "$HOUR" checks 1)" '0 '
  is "$(shown .success.token)" "$A"
}

@test "while the attempt runs, a pause reads none of the runs that have joined it" {
  like "$(ask_job "$A")" '0 *'
  like "$(ABOVE=$A ask "$B")" '0 *'
  like "$(ABOVE=$A join "$C")" '1 *'
  r set "$STEPS" 'any read of this key fails'
  is "$(pause_job "$DEPLOY")" "0 $A"
  r config resetstat
  is "$(checked)" "0 $A"
  is "$(r info errorstats | grep -c WRONGTYPE)" 0
}

@test "a pause names a holder of any kind that is not the job as outside it" {
  local kind
  on_line 1 -10 register_job
  pause_job "$DEPLOY"
  for kind in x0 s0 j2; do
    like "$(KIND=$kind ask "$A")" '0 *'
    is "$(checked)" "0 $A 1"
    KIND=$kind release "$A"
    is "$(checked)" '0 '
  done
  r set "$L" theirs
  is "$(checked)" '0 theirs 1'
}

@test "a pause ignores a token from --acquire and what --min-hold has left, but not a step" {
  on_line 1 -10 register_job
  acquire_fast "$ACQUIRED"
  is "$(pause_job "$DEPLOY")" '0 '
  like "$(under "$ACQUIRED" ask "$A")" '0 *'
  is "$(checked)" "0 $A 1"
  under "$ACQUIRED" release "$A"
  is "$(checked)" '0 '
  COOL=10000 release "$ACQUIRED"
  like "$(r get "$L")" 'rlock:1:cooling:*'
  is "$(checked)" '0 '
}

@test "a pause ignores the caller's outer runs, their ancestors and their waiters, but no other holder" {
  like "$(ask_job "$A")" '0 *'
  is "$(pause_job "$DEPLOY" "$HOUR" outer "$A")" '0 '
  like "$(ABOVE=$A ask "$B")" '0 *'
  like "$(ABOVE=$A join "$C")" '1 *'
  is "$(checked outer "$B")" '0 '
  # B may be waiting for the caller, as in a pipeline.
  is "$(checked outer "$A")" "0 $B 1"
}

# outlive_attempt: the attempt A has ended.  B has joined it, and C waits for its turn.
outlive_attempt() {
  like "$(ask_job "$A")" '0 *'
  like "$(ABOVE=$A ask "$B")" '0 *'
  like "$(ABOVE=$A join "$C")" '1 *'
  like "$(joined release_job "$A" 0 3 ran)" '0 *'
  is "$(pause_job "$DEPLOY")" "0 $B"
}

waiting_member() { r zrangebyscore "$STEPS" '(0' +inf | grep '^waits:'; }

@test "a pause names a run that has waited for its turn, before it asks again and while it holds the lock" {
  outlive_attempt
  ABOVE=$A release "$B"
  is "$(r exists "$L") $(checked)" "0 0 $C"
  like "$(ABOVE=$A PARENT=$A join "$C")" '0 *'
  is "$(checked)" "0 $C"
  ABOVE=$A release "$C"
  is "$(checked)" '0 '
}

@test "a run that has waited for its turn stays part of the job, however long it waits and runs" {
  local inner
  inner=$(of_run "$(token 4)")
  outlive_attempt
  is "$(r zadd "$STEPS" xx ch $(($(now_ms) + 20000)) "$(waiting_member)")" 1
  like "$(ABOVE=$A join "$C")" '1 *'
  left_of 120000 $(($(r zscore "$STEPS" "$(waiting_member)") - $(now_ms)))

  ABOVE=$A release "$B"
  like "$(ABOVE=$A join "$C")" '0 *'
  is "$(r zadd "$STEPS" xx ch 1 "$(waiting_member)")" 1
  like "$(ABOVE="$A $C" ask "$inner")" '0 *'
  ABOVE="$A $C" release "$inner"
  is "$(checked)" "0 $C"
  ABOVE=$A release "$C"
  is "$(r exists "$STEPS")" 0
}

@test "a run that has waited for its turn is outside the job behind a token from --acquire" {
  outlive_attempt
  ABOVE=$A release "$B"
  like "$(ask "$ACQUIRED")" '0 *'
  is "$(checked)" "0 $C 1"
}

@test "a pause does not name a job that it has skipped after waiting for its turn, and a repetition is skipped, too" {
  outlive_attempt
  ABOVE=$A PARENT=$A is_skipped "$C" 1
  ABOVE=$A PARENT=$A is_skipped "$C" 1
  ABOVE=$A release "$B"
  is "$(checked)" '0 '
}

@test "after --forget, a run is part of the job unless it started after the pause" {
  local late
  late=${B%0:}$(($(now_ms) + HOUR)):
  like "$(ask_job "$A")" '0 *'
  pause_job "$DEPLOY"
  s forget
  is "$(checked)" "0 $A"
  release "$A"
  acquire_fast "$late"
  is "$(checked)" "0 $late 1"
}

@test "a repeated request of the running attempt keeps the lock during a pause" {
  like "$(ask_job "$A")" '0 *'
  pause_job "$DEPLOY"
  like "$(ask_job "$A")" '0 *'
  is "$(start_job "$A")" 0
  is "$(r get "$L") $(shown .attempts) $(skips)" "$A 1 none"
}

@test "a job inside the running attempt starts during a pause" {
  like "$(ask_job "$A")" '0 *'
  pause_job "$DEPLOY"
  like "$(ABOVE=$A NO_START=1 ask_job "$B")" '0 *'
  is "$(start_job "$B")" 0
  is "$(skips)" none
}

@test "a job that would join another holder is skipped, but keeps the lock if it has joined before the pause" {
  acquire_fast "$A"
  like "$(ABOVE=$A ask_job "$B")" '0 *'
  is "$(pause_job "$DEPLOY")" "0 $B"
  like "$(ABOVE=$A ask_job "$B")" '0 *'
  is "$(shown '.holders[].token')" "$A $B"

  like "$(ABOVE=$A release_job "$B" 0 3 ran)" '0 *'
  ABOVE=$A is_skipped "$C"
  is "$(shown '.holders[].token')" "$A"
}

@test "a repeated request of an inner job keeps the lock, even after the outer attempt has ended" {
  like "$(ask_job "$A")" '0 *'
  like "$(ABOVE=$A ask_job "$B")" '0 *'
  pause_job "$DEPLOY"
  like "$(joined release_job "$A" 0 3 ran)" '0 *'
  like "$(ABOVE=$A ask_job "$B")" '0 *'
  is "$(shown '.holders[].token')" "$B"
}

@test "a pause names an inner job that has outlived the attempt" {
  like "$(ask_job "$A")" '0 *'
  like "$(ABOVE=$A ask_job "$B")" '0 *'
  like "$(joined release_job "$A" 0 3 ran)" '0 *'
  is "$(pause_job "$DEPLOY")" "0 $B"
}

@test "a repeated request of an inner job keeps the lock after the outer attempt has succeeded" {
  like "$(ask_job "$A")" '0 *'
  like "$(ABOVE=$A ask_job "$B")" '0 *'
  like "$(joined release_job "$A" 1 0 ran)" '0 *'
  like "$(ABOVE=$A ask_job "$B")" '0 *'
  is "$(shown '.holders[].token')" "$B"
}

@test "a pause notifies the waiters, and a skipped waiter leaves the queue" {
  acquire_fast "$A"
  hear "$B"
  like "$(ask_job "$B" 1)" '1 *'
  pause_job "$DEPLOY"
  hears "$B" look
  is_skipped "$B" 1
  is "$(queue)|$(r get "$L")|$(outcomes)" "|$A|paused"
}

@test "a waiter that was granted the lock before the pause is skipped, and passes the lock on" {
  acquire_fast "$A"
  hear "$B"
  hear "$C"
  like "$(ask_job "$B" 1)" '1 *'
  join "$C"
  release "$A"
  is "$(r get "$L")" "$B"

  is "$(pause_job "$DEPLOY")" "0 $B 1"
  is_skipped "$B" 1
  is "$(r get "$L") $(shown .attempts)" "$C 0"
}

@test "a job that still needs other locks is not awaited, and is skipped at its start" {
  like "$(NO_START=1 ask_job "$A")" '0 *'
  is "$(pause_job "$DEPLOY")" '0 '
  is "$(start_job "$A")" "21 $DEPLOY"
  is "$(start_job "$A")" "21 $DEPLOY"
  is "$(release_job "$A")" '0 0'
  is "$(shown '.state, .attempts, .failure') $(outcomes) $(skips)" 'free 0 null paused skips=1'
}

# --- what is recorded ---

@test "the history has one row for each skipped period, which names the pause" {
  on_line 1 -130 register_job
  pause_job "$DEPLOY"
  on_line 1 -70 is_skipped "$A"
  on_line 1 -70 is_skipped "$A"
  on_line 1 -70 is_skipped "$B"
  is "$(r zrange "$R" 0 -1) $(skips)" "0 0 75 paused ${A:0:40}${DEPLOY:40} skips=1"

  on_line 1 -10 is_skipped "$C"
  on_line 1 -70 is_skipped "$B"
  is "$(outcomes) $(skips) $(shown .attempts)" 'paused paused skips=2 0'
  ttls
}

@test "with a duration, too, the history has one row for each skipped period" {
  like "$(ASKED=$((3 * HOUR)) ask_job "$A")" '0 *'
  ASKED=$((3 * HOUR)) release_job "$A" 1 0 ran
  pause_job "$DEPLOY"
  ASKED=$HOUR is_skipped "$B"
  ASKED=$((HOUR - 1000)) is_skipped "$C"
  is_skipped "$(token 4)"
  is "$(outcomes | tr ' ' '\n' | sort | line) $(skips)" 'paused paused ran skips=2'
}

@test "a skipped run counts only if it was scheduled and due, and only until the next success" {
  on_line 1 -130 register_job
  pause_job "$DEPLOY"
  on_line 1 -70 is_skipped "$A"
  resume_job "$DEPLOY"
  is "$(skips)" skips=1

  like "$(on_line 1 -10 ask_job "$B")" '0 *'
  on_line 1 -10 release_job "$B" 1 0 ran
  is "$(skips)" none
  DEPLOY=$TWIN
  pause_job "$DEPLOY"
  on_line 1 -10 is_skipped "$C"
  is "$(skips)" none
}

@test "a manual run that is skipped does not hide the scheduled run of its period" {
  on_line 1 -70 register_job
  pause_job "$DEPLOY"
  FORCE=1 on_line 1 -10 is_skipped "$A"
  is "$(outcomes) $(skips)" 'paused none'
  on_line 1 -10 is_skipped "$B"
  is "$(outcomes) $(skips)" 'paused paused skips=1'
}

@test "a pause outlives --forget, and a skipped run does not bring the job's record back" {
  like "$(NO_START=1 ask_job "$A")" '0 *'
  pause_job "$DEPLOY"
  s forget
  is_skipped "$B"
  is "$(start_job "$A")" "21 $DEPLOY"
  is "$(release_job "$A")" '0 0'
  is "$(r keys "*$L}*" | sort | xargs) $(r zrange "rlock:hosts:{$L}" 0 -1)" "rlock:hosts:{$L} $PAUSE forgotten"
  is "$(shown .job_state)" paused
}
