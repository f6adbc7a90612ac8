#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# A run that is due is not dropped in silence: several schedules on a key, the warning about a skip,
# --grace and --force.  docs/cron.bats has the cases that need other dates.

load schedule

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { schedule_setup; }
teardown() { rlock_teardown; }

WARNING='^rlock: .*skipped: the job has already succeeded for .* UTC, and this run started at .* UTC, not within'

@test "a skipped start just before a scheduled time names the clocks, and not --grace" {
  local soon left
  soon=$(date -d '2 minutes' '+%-M %-H * * *')
  rl --every "$soon" -c "$NOTE"
  try to_files rl --every "$soon" -c "$NOTE"
  is "$status" 0
  ran 1
  said "$T/err" "$WARNING 3m after that, but [0-9]+ s before a scheduled time \\(check the clocks"
  unsaid --grace "$T/err"
  left=$(sed -E 's/.* but ([0-9]+) s before.*/\1/' "$T/err")
  between 5 "$left" 120

  rl --every "$DAILY" true
  try to_files rl --every "$DAILY" true
  said "$T/err" "$WARNING 3m after that \\(--force runs it again; --grace allows later starts"
}

@test "a job nested in a job with another schedule runs only once, with the same key or its own" {
  local outer=(rl --every "$DAILY" --force) inner
  inner=$(daily 12)
  for _ in 1 2; do
    "${outer[@]}" "$RLOCK" -k "$K" --every "$inner" -q echo same
    "${outer[@]}" "$RLOCK" -k "$K.inner" --every "$inner" -q echo own
  done >"$T/out"
  is "$(xargs <"$T/out")" 'same own'
}

@test "two schedules on one key: each runs once in its own period" {
  local other every
  other=$(daily 0)
  for every in "$DAILY" "$other" "$DAILY" "$other"; do
    rl -q --every "$every" echo "$every" >>"$T/ran"
  done
  is "$(cat "$T/ran")" "$DAILY"$'\n'"$other"
}

@test "a duration shares no success with another duration, or with an expression of another period" {
  rl --every 1d -c "$NOTE"
  rl --every 7d -c "$NOTE"
  ran 2
  rl --every "$(date -d '1 hour ago' '+%-M %-H %-d %-m *')" -c "$NOTE"
  ran 3
}

@test "two schedules that take turns are named by --list, --status and --overdue, but one edit is not" {
  local other look
  other=$(daily 0)
  rl --every "$DAILY" true
  rl --every "$other" true
  is "$(listed job_state) $(listed other_schedule)" 'ok '
  rl -q --every "$DAILY" true
  is "$(listed schedule), $(listed other_schedule)" "$DAILY, $other"
  for look in --list --status --overdue; do
    try "$RLOCK" "$look" "$K"
    [[ $(tr -s " \n" " " <<<"$output") == *"two schedules alternate on this key, '$DAILY' and '$other'"*'an old crontab'*'-k JOB -k SHARED'* ]]
  done
}

@test "the warning about two schedules ends when one of them has stopped coming" {
  local every old new
  old=$(daily 1) new=$(daily 0)
  for every in "$new" "$old" "$new"; do rl -q --every "$every" true; done
  is "$(listed other_schedule)" "$old"
  age 24
  rl --every "$new" true
  is "$(listed other_schedule) $(state)" ' ok 0'
}

@test "a repair with another schedule causes no warning about two schedules" {
  rl --every "$DAILY" true
  rl --every "$(daily 0)" --force true
  rl -q --every "$DAILY" true
  is "$(listed schedule), $(listed other_schedule)" "$DAILY, "
}

@test "--force leaves the settings of a job alone, unless it has none" {
  local every first
  every=$(daily 2)
  for first in -q --force; do
    rl --forget -q || true
    rl --every "$every" --grace 3h --attempts 2 "$first" true
    rl --every "$every" --force true
    age 24
    is "$(state)" 'ok 0'
    r get "rlock:schedules:{$L}" | grep -w limit=2
  done
}

@test "a job that is moved to an earlier time runs at that time" {
  rl --every "$(daily 23)" -c "$NOTE"
  rl --every "$(daily 0)" -c "$NOTE"
  ran 2
  is "$(state)" 'ok 0'
}

@test "--attempts keeps counting if a job changes between a duration and an expression of that period" {
  local first second
  for first in 1d "$DAILY"; do
    if [[ $first == 1d ]]; then second=$DAILY; else second=1d; fi
    try rl --every "$first" --attempts 2 -c 'exit 3'
    is "$status" 3
    try rl --every "$second" --attempts 2 -c 'exit 3'
    is "$status" 3
    try rl --every "$second" --attempts 2 true
    is "$status" 75
    try rl --every "$first" --attempts 2 true
    is "$status" 75
    age 24
  done
}

@test "attempts and a stop belong to their schedule" {
  local stopped
  stopped=$(daily 1)
  try rl --every "$DAILY" --attempts 1 false
  rl --every "$(daily 0)" --attempts 1 -c "$NOTE"
  try rl --every "$DAILY" --attempts 1 -c "$NOTE"
  is "$status" 75
  hold --every "$stopped" --attempts 9
  "$RLOCK" --stop "$K"
  ended "$HOLDER"
  rl --every "$(daily 2)" -c "$NOTE"
  try rl --every "$stopped" --attempts 9 -c "$NOTE"
  is "$status" 75
  ran 2
}

@test "a run that is skipped on time says nothing" {
  local now
  now=$(daily 0)
  rl --every "$now" true
  try rl --every "$now" --once-exit-code 9 true
  is "$status $output" '9 '
}

@test "of the runs that are skipped at another time, one warns in each period" {
  local _
  for _ in first second; do
    rl --every "$DAILY" -c "$NOTE"
    try rl -q --every "$DAILY" --once-exit-code 9 -c "$NOTE"
    is "$status $output" '9 '
    try to_files rl --every "$DAILY" -c "$NOTE"
    is "$status" 0
    said "$T/err" "$WARNING 3m after that .--force .*--grace "
    try rl --every "$DAILY" --once-exit-code 9 -c "$NOTE"
    is "$status $output" '9 '
    age 24
  done
  ran 2
}

@test "--grace: a later start is on time, and the job is overdue only after it" {
  local every
  every=$(daily 2)
  rl --every "$every" --grace 3h true
  try rl --every "$every" --grace 3h --once-exit-code 9 true
  is "$status $output" '9 '
  try to_files rl --every "$every" --grace 1h true
  said "$T/err" "$WARNING 1h after"
  rl --every "$every" --grace 3h true
  # The next time was two hours ago, and then four.
  age 24
  is "$(state)" 'ok 0'
  age 2
  is "$(state)" 'overdue 1'
}

@test "--force runs a job that has succeeded, was stopped, or has used its attempts; its success counts" {
  local every
  for every in "$DAILY" 1d; do
    rl --forget -q || true
    : >"$T/ran"
    try rl --every "$every" --attempts 1 --history 9 false
    try to_files rl --every "$every" --attempts 1 -c "$NOTE"
    is "$status" 75
    said "$T/err" 'not started: 1 attempt in this period did not succeed'
    rl --every "$every" --attempts 1 --history 9 --force -c "$NOTE"
    is "$(state)" 'ok 0'
    rl --every "$every" --attempts 1 --history 9 --force -c "$NOTE"
    age 24
    hold --every "$every" --history 9
    "$RLOCK" --stop "$K"
    ended "$HOLDER"
    try to_files rl --every "$every" --attempts 9 -c "$NOTE"
    is "$status" 75
    said "$T/err" 'stopped with --stop in this period .add --force'
    rl --every "$every" --history 9 --force -c "$NOTE"
    try rl -q --every "$every" --once-exit-code 9 -c "$NOTE"
    is "$status $(state) $(outcomes)" '9 ok 0 ran stopped ran ran ran'
    ran 3
  done
}

@test "--force waits for the lock, and runs after the holder's success" {
  hold_as first --every "$DAILY"
  try rl -n --every "$DAILY" --force true
  is "$status" 75
  bg rl --every "$DAILY" --force -c "$NOTE"
  wait_waiters 1
  ran 0
  finish first
  ended "$PID"
  is "$status" 0
  ran 1
}

@test "a repair by hand, without the CRON_TZ of the crontab, leaves the next time of the job as it is" {
  local every next
  every=$(TZ=Asia/Tokyo daily 0)
  CRON_TZ=Asia/Tokyo try rl --every "$every" false
  next=$(listed next_ms)
  for _ in 'after a failure' 'after a success'; do
    rl --every "$every" --force true
    is "$(listed zone) $(listed next_ms) $(state)" "Asia/Tokyo $next ok 0"
  done
  for _ in 'one failed night' two; do
    age 24
    CRON_TZ=Asia/Tokyo try rl --every "$every" false
  done
  age 1
  rl --every "$every" --force true
  is "$(listed zone) $(listed due_ms)" "Asia/Tokyo $((next - HOUR))"
}

@test "a run that is on time is skipped in silence after a repair in its period, from whatever zone" {
  local every
  every=$(TZ=Asia/Tokyo daily 0)
  rl --every "$every" --force true
  CRON_TZ=Asia/Tokyo try rl --every "$every" --once-exit-code 9 true
  is "$status $output" '9 '
}

@test "a forced run that fails leaves the success of its period" {
  rl --every "$DAILY" true
  try rl --every "$DAILY" --force -c 'exit 3'
  is "$status" 3
  try rl -q --every "$DAILY" --once-exit-code 9 true
  is "$status" 9
  "$RLOCK" --overdue "$K"
}

@test "--force runs a job with --once again, on a server and on this host" {
  local url
  for url in "$RLOCK_URL" "local:$T/locks"; do
    rl -u "$url" --once 1h --force -c "$NOTE"
    rl -u "$url" --once 1h -c "$NOTE"
    rl -u "$url" --once 1h --force -c "$NOTE"
  done
  ran 4
}

@test "--force and --grace are refused where they would do nothing" {
  try rl --force true
  [[ "$status $output" == '64 '*'--force needs'*"add it to the job's usual command line"* ]]
  try rl --grace 1h true
  [[ "$status $output" == '64 '*'--grace needs'* ]]
  try rl --every 1d --grace 1h true
  [[ "$status $output" == '64 '*'--grace needs'*crontab* ]]
}

@test "a finished job with --once needs none of its other locks, whatever their names" {
  local other
  for RLOCK_URL in "$RLOCK_URL" "local:$T/locks"; do
    rl --once 1h true
    for other in "a$K" "z$K"; do
      K=$other hold
      try rl -k "$other" -n --once 1h --once-exit-code 9 true
      is "$status" 9
      try timeout 20 "$RLOCK" -k "$K" -k "$other" --once 1h --once-exit-code 9 true
      is "$status" 9
      let_go
    done
  done
}

@test "a second run that is on time in TZ, but not in the host's zone, skips silently" {
  local every
  every=$(TZ=Asia/Tokyo daily 0)
  TZ=Asia/Tokyo rl --every "$every" -c "$NOTE"
  TZ=Asia/Tokyo try rl --every "$every" -c "$NOTE"
  is "$status $output" '0 '
  ran 1
}
