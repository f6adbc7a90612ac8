#!/usr/bin/env bats
# The two tables of src/scripts/README.md, with a test for each row.

load ../lib/script

setup_file() { redis_start && scripts_get; }
teardown_file() { redis_stop; }
setup() {
  fresh
  # Today's scheduled time of a daily job.
  TODAY=$(($(now_ms) - 60000))
}
teardown() { rlock_teardown; }

HOUR=3600000
DAY=86400000

# --- does this success cover this run? -----------------------------------------------------------

# daily SCRIPT TOKEN SCHEDULED STARTED [NAME VALUE...]: a run of a daily crontab expression.
daily() {
  EVERY=$DAY job_script "$1" entry "$(entry "$2")" slot '?' id 7 text @daily shortest "$DAY" \
    start "$3" next $(($3 + DAY)) started "$4" tolerance 185000 quiet 1 \
    watch_start "$3" watch_next $(($3 + DAY)) watch_after $(($3 + 2 * DAY)) "${@:5}"
}

# succeeded SCHEDULED STARTED [NAME VALUE...]
succeeded() {
  like "$(daily acquire_job "$A" "$@")" '0 *'
  is "$(daily release_job "$A" "$@" succeeded 1 outcome ran)" '0 0'
}

# verdict SCHEDULED STARTED [NAME VALUE...]: prints whether the server lets such a run start.
verdict() {
  case $(daily acquire_job "$B" "$@") in
  '0 '*) daily release_job "$B" "$@" >/dev/null && echo runs ;;
  '3 '*) echo skipped ;;
  esac
}

# succeeded_with_duration STARTED
succeeded_with_duration() {
  local run=(entry "$(entry "$A")" slot '?' started "$1")
  like "$(EVERY=$DAY job_script acquire_job "${run[@]}")" '0 *'
  is "$(EVERY=$DAY job_script release_job "${run[@]}" succeeded 1 outcome ran)" '0 0'
}

@test "covers, row 1: a job without a success runs" {
  daily acquire_job "$A" "$TODAY" "$TODAY"
  daily release_job "$A" "$TODAY" "$TODAY" outcome ran status 1
  is "$(verdict "$TODAY" "$TODAY")" runs
}

@test "covers, row 2: a run with a duration is skipped if it asked within half of that" {
  export EVERY=$HOUR
  ASKED=$HOUR ask_job "$A"
  ASKED=$HOUR release_job "$A" 1 0 ran
  like "$(ASKED=$((HOUR * 3 / 5)) ask_job "$B")" '3 *'
  like "$(ASKED=$((HOUR * 2 / 5)) ask_job "$B")" '0 *'
}

@test "covers, row 3: a success in the future covers nothing" {
  succeeded "$TODAY" "$TODAY"
  is "$(verdict "$TODAY" "$TODAY")" skipped
  r set "$S" "$(r get "$S" | sed "s/done_start=[0-9]*/done_start=$((TODAY + HOUR))/")"
  is "$(verdict "$TODAY" "$TODAY")" runs
}

@test "covers, row 4: a success with a duration covers the period in which it started" {
  succeeded_with_duration $((TODAY - 1))
  is "$(verdict "$TODAY" "$TODAY")" runs
  again 2
  succeeded_with_duration "$TODAY"
  is "$(verdict "$TODAY" "$TODAY")" skipped
}

@test "covers, row 4: the job is next due after that period, even if an earlier period's run asks first" {
  succeeded_with_duration "$TODAY"
  is "$(verdict $((TODAY - DAY)) $((TODAY - 1)))" skipped
  is "$(verdict "$TODAY" "$TODAY")" skipped
  is "$(r get "$S" | grep -F @daily | grep -ow 'due=[0-9]*')" "due=$((TODAY + DAY))"
}

@test "covers, row 5: a success in a guessed zone covers no later time of a run that knows its zone" {
  succeeded $((TODAY - 6 * HOUR)) $((TODAY - HOUR)) guesses 1
  is "$(verdict "$TODAY" $((TODAY + 1)) guesses 1)" skipped
  is "$(verdict $((TODAY - HOUR)) "$TODAY")" skipped
  is "$(verdict "$TODAY" "$TODAY")" runs
}

@test "covers, row 6: any other success covers the runs that start before its next time" {
  succeeded $((TODAY - DAY)) $((TODAY - DAY))
  is "$(verdict $((TODAY - HOUR)) $((TODAY - 1)))" skipped
  is "$(verdict "$TODAY" "$TODAY")" runs
}

# --- does this release end a hold-back? ----------------------------------------------------------

# ends NAME...: A releases the lock with these flags.  Prints what the outage key says then, and puts
# the lock and that key back as they were.
ends() {
  local flag flags=() holder outage
  holder=$(r get "$L") outage=$(r get "$O")
  for flag; do flags+=("$flag" 1); done
  named release entry "$(entry "$A")" slot '?' "${flags[@]}" >/dev/null
  r get "$O"
  r del "$L" "$O" >/dev/null
  [[ ! $holder ]] || r set "$L" "$holder" PX "$HOUR" >/dev/null
  [[ ! $outage ]] || r set "$O" "$outage" PX "$HOUR" >/dev/null
}

@test "hold-back, row 1: it goes on if another command may still run" {
  r set "$O" wait PX "$HOUR"
  is "$(ends after_outage)" wait
  r set "$L" "$A" PX "$HOUR"
  is "$(ends after_outage)" wait
}

@test "hold-back, row 2: the holder from before the outage ends it, but a newcomer does not" {
  r set "$O" wait PX "$HOUR"
  is "$(ends run_is_over)" "$(over_note)"
  r set "$L" "$A" PX "$HOUR"
  is "$(ends run_is_over after_outage)" "$(over_note)"
  is "$(ends run_is_over)" wait
}

@test "hold-back, row 3: a forgotten holder spares nobody if another command may still run" {
  hear "$B"
  is "$(ends after_outage)" ''
  r set "$L" "$C" PX "$HOUR"
  is "$(ends run_is_over after_outage)" ''
}

@test "hold-back, row 4: a forgotten holder spares the runs that may still be on their way" {
  is "$(ends run_is_over)" ''
  is "$(ends run_is_over after_outage)" "$(over_note)"
  hear "$B"
  is "$(ends run_is_over)" "$(over_note)"
}

@test "hold-back, row 5: after an outage, a holder spares a run that waits outside the queue" {
  r set "$L" "$A" PX "$HOUR"
  is "$(ends after_outage)" ''
  hear "$B"
  is "$(ends after_outage)" "$(over_note)"
  is "$(ends)" ''
}

@test "hold-back, row 6: a holder spares a waiter that it drops from the queue" {
  r set "$L" "$A" PX "$HOUR"
  like "$(join "$B")" '1 *'
  is "$(ends) $(queue)" "$(over_note) "
}
