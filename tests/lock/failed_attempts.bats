#!/usr/bin/env bats
# The line that each failed attempt of a job prints, so that cron sends mail, and what a host says
# that finds the attempts used up.
# shellcheck disable=SC2016

load schedule

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  schedule_setup
  JOB=(--every "$DAILY" --history 5)
  HOST=$(uname -n)
}

teardown() { rlock_teardown; }

failure_line() { echo "rlock: $K: failed on $HOST with status $1 (see rlock --runs $K)"; }

# finds_them_used_up HOW: the next run says this about the last attempt.
finds_them_used_up() {
  try rl "${JOB[@]}" -c "$NOTE"
  is "$status $output" "75 rlock: $K: not started: 1 attempt in this period did not succeed; the last one ended on $1 (--attempts allows retries; see rlock --runs $K)"
  ran 0
}

@test "each failed attempt prints its host and status on stderr, even if the command is silent" {
  local code
  for code in 1 2 75; do
    try to_files rl "${JOB[@]}" --attempts 3 -c "exec >/dev/null 2>&1; exit $code"
    is "$status $(<"$T/err")" "$code $(failure_line "$code")"
    is_empty "$T/out"
  done
  try rl "${JOB[@]}" --attempts 3 true
  is "$status $output" "75 rlock: $K: not started: 3 attempts in this period did not succeed; the last one ended on $HOST with status 75 (see rlock --runs $K)"
}

@test "an attempt that a signal ends has failed" {
  try rl "${JOB[@]}" -c 'kill -USR1 $$'
  is "$status ${lines[0]}" "138 $(failure_line 138)"
  finds_them_used_up "$HOST with status 138"
}

@test "an attempt that reaches --max-run has failed, even if its command then exits with 0" {
  try rl "${JOB[@]}" --max-run 0.1 -- sleep 30
  is "$status ${lines[-1]}" "124 $(failure_line 124)"
  finds_them_used_up "$HOST with status 143, as 'timeout'"

  clock_ahead 0
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" "${JOB[@]}" --force -t 1h --max-run 1m \
    -c 'trap "exit 0" TERM; echo >"$T/up"; while :; do sleep 0.05; done' 2>"$T/err"
  wait_file "$T/up"
  clock_ahead 61
  r client kill type normal # this wakes rlock
  ended "$PID"
  is "$status $(tail -1 "$T/err")" "124 $(failure_line 124)"
}

@test "an attempt that loses its lock has failed" {
  hold_as a "${JOB[@]}"
  r del "$L"
  r client kill type normal
  ended "$PID"
  is "$status $(tail -1 "$T/a.err")" "76 $(failure_line 76)"
}

@test "an attempt whose command is not found has failed" {
  try rl "${JOB[@]}" -- "$T/missing"
  is "$status ${#lines[@]} ${lines[1]}" "127 2 $(failure_line 127)"
  finds_them_used_up "$HOST with status 127, as 'error'"
}

@test "a host that finds the attempts used up names the host of the last one, not its own" {
  try rl "${JOB[@]}" -c 'exit 2'
  r set "rlock:schedules:{$L}" "$(r get "rlock:schedules:{$L}" | sed "s/:$HOST:/:web7:/g")" KEEPTTL
  finds_them_used_up 'web7 with status 2'
}

@test "after an attempt has vanished, the next host, --overdue and --status say that it may have succeeded" {
  local doubt='no result was recorded, and the job may have succeeded'
  hold_as a "${JOB[@]}"
  vanish "$PID"
  finish a
  r del "$L"
  try rl "${JOB[@]}" -c "$NOTE"
  is "$status $output" "75 rlock: $K: not started: 1 attempt in this period did not report a success; the last one, on $HOST, is 'vanished': $doubt (--attempts allows retries; see rlock --runs $K)"
  ran 0

  try to_files "$RLOCK" --overdue "$K"
  is "$status" 1
  said "$T/out" "; last attempt .*, vanished, .*@$HOST \\($doubt\\)\$"
  unwrapped rl --status >"$T/out" || true
  said "$T/out" "last run .*, vanished, .*@$HOST \\($doubt\\)\$"
  said "$T/out" "failure .*, vanished, .*@$HOST \\($doubt\\)\$"
}

@test "-q hides the failure line, and --log json makes it an event" {
  try rl "${JOB[@]}" -q false
  is "$status $output" '1 '
  try rl "${JOB[@]}" --force --log json -c 'exit 2'
  is "$(jq -r 'select(.event == "failed") | "rlock: \(.key): \(.message)"' <<<"$output")" "$(failure_line 2)"
}

@test "with several -k, there is one failure line, which names the job" {
  try rl -k a -k z "${JOB[@]}" false
  is "$status $output" "1 $(failure_line 1)"
}

@test "without a history, the failure line points to --status" {
  try rl --every "$DAILY" false
  is "$output" "rlock: $K: failed on $HOST with status 1 (see rlock --status $K)"
}

@test "the failure line does not show the password of -u" {
  r acl setuser ann on '>s3cret' '~*' '&*' +@all
  try rl -u "unix://ann:s3cret@$REDIS_SOCK" "${JOB[@]}" false
  is "$output" "rlock: $K: failed on $HOST with status 1 (see rlock -u URL --runs $K)"
}

@test "there is no failure line without --every, after a success, or if the command has not started" {
  try rl --history 5 --once 1h false
  is "$status $output" '1 '
  hold
  try rl "${JOB[@]}" -n false
  is "$status $output" '75 '
  let_go
  try rl "${JOB[@]}" true
  is "$status $output" '0 '
  try rl "${JOB[@]}" --grace 20h --once-exit-code 9 true
  is "$status $output" '9 '
}
