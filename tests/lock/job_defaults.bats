#!/usr/bin/env bats
# shellcheck disable=SC2016,SC2154 # for the shells within; waits sets PID_NAME
# What --every does without further options: its attempts, its wait and its lease.

load schedule

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { schedule_setup; }
teardown() { rlock_teardown; }

# job ARGUMENTS...: prints the exit status of a run with EVERY, or else with the daily schedule.
job() {
  try rl --every "${EVERY:-$DAILY}" "$@"
  echo "$status"
}

# --- attempts ---

@test "a job that has failed is not started again in its period, unless --force repairs it" {
  local EVERY
  for EVERY in "$DAILY" 1d; do
    : >"$T/ran"
    is "$(job -c "$NOTE; exit 3") $(job -c "$NOTE") $(job -c "$NOTE") $(state)" '3 75 75 failed 1'
    ran 1
    is "$(job --force -c "$NOTE") $(state)" '0 ok 0'
    age 24
    is "$(job -c "$NOTE; exit 3")" 3
    age 24
    is "$(job -c "$NOTE")" 0
    ran 4
    rl --forget
  done
}

@test "a waiter does not take over the job of a dead host, and it and --overdue say so" {
  hold --every "$DAILY" -t 2
  vanish "$HOLDER"
  try to_files rl --every "$DAILY" -c "$NOTE"
  is "$status $(state)" '75 failed 1'
  said "$T/err" 'not started: 1 attempt in this period did not report a success; .* the job may have succeeded'
  ran 0
}

@test "a command that cannot start uses the attempt" {
  is "$(job /nonexistent) $(job -c "$NOTE") $(state)" '127 75 failed 1'
  ran 0
}

@test "with a high --attempts, a failing job starts each time, and is not reported at once" {
  local EVERY=1d
  is "$(job --attempts 1000 false) $(job --attempts 1000 false) $(job --attempts 1000 false)" '1 1 1'
  is "$(state)" 'failed 0'
}

@test "with --overdue-after, a job has one attempt, and only an explicit --attempts reports it at once" {
  is "$(job --overdue-after 3d false) $(job --overdue-after 3d true) $(state)" '1 75 failed 0'
  "$RLOCK" --list --metrics - "$K" >"$T/metrics"
  said "$T/metrics" '^rlock_job_overdue\{.*\} 0$'
  age 73
  is "$(state)" 'overdue 1'

  rl --forget
  is "$(job --overdue-after 3d --attempts 1 false) $(state)" '1 failed 1'
}

@test "a job keeps no history by default" {
  is "$(job true) $(state)" '0 ok 0'
  no_key "rlock:runs:{$L}"
}

# --- the wait ---

# waits NAME OPTIONS...: starts a run whose clock follows clock_ahead, and sets PID_NAME once it waits.
waits() {
  bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -v "${@:2}" -c "$NOTE" 2>"$T/$1.err"
  printf -v "PID_$1" %s "$PID"
  wait_line "$T/$1.err" 'waiting|trying again'
}

# outlast SECONDS PID...: these runs still wait so long after their start.
outlast() {
  local pid
  clock_ahead "$1"
  pass_ms 3000 # longer than the time between two requests
  for pid in "${@:2}"; do alive "$pid"; done
}

# gives_up SECONDS PID STATUS: this run has ended so long after its start.
gives_up() {
  clock_ahead "$1"
  ended "$2"
  is "$status" "$3"
}

@test "a job with a duration waits for the lock for one period" {
  rl --acquire -t 1d >/dev/null
  clock_ahead 0
  waits job --every 1h
  outlast 3540 "$PID"
  gives_up 3600 "$PID" 75
  ran 0
}

@test "a job with an expression waits for the lock until its next scheduled time" {
  rl --acquire -t 1d >/dev/null
  clock_ahead 0
  waits job --every "$DAILY" # in eleven hours, less the seconds of this minute
  outlast $((11 * 3600 - 180)) "$PID"
  gives_up $((11 * 3600)) "$PID" 75
  ran 0
}

@test "a second host skips a job that succeeds just before its period ends" {
  local first
  NOTE+='; until [ -e "$T/go" ]; do sleep 0.05; done'
  bg rl --every 10m -c "$NOTE"
  first=$PID
  wait_line "$T/ran" ''
  clock_ahead 0
  waits job --every 10m --once-exit-code 9
  outlast 570 "$PID"
  : >"$T/go"
  ended "$first"
  ended "$PID"
  is "$status" 9
  ran 1
}

@test "a job waits for two minutes for a server that has not answered" {
  clock_ahead 0
  waits job -u "unix://$T/none" --every "$DAILY"
  outlast 90 "$PID"
  gives_up 120 "$PID" 69
}

@test "a job waits for such a server only until its period ends, but for all of --connect-timeout" {
  clock_ahead 0
  waits short -u "unix://$T/none" --every 1m
  waits long -u "unix://$T/none" --every 1m --connect-timeout 10m
  outlast 30 "$PID_short"
  gives_up 60 "$PID_short" 69
  outlast 540 "$PID_long"
  gives_up 600 "$PID_long" 69
}

@test "a job that has seen the holder outlasts an outage of more than two minutes" {
  local token
  token=$(rl --acquire -t 1d)
  r save >/dev/null
  clock_ahead 0
  waits job --every "$DAILY"
  redis_down
  wait_line "$T/job.err" 'trying again'
  outlast 600 "$PID"
  redis_up
  rl --release --token "$token"
  ended "$PID" 30
  is "$status" 0
  ran 1
}

@test "a job that starts during a restart of three seconds runs" {
  redis_down
  bg rl --every "$DAILY" -v -c "$NOTE" 2>"$T/err"
  wait_line "$T/err" 'trying again'
  pass_ms 3000
  redis_up
  ended "$PID" 30
  is "$status" 0
  ran 1
}

@test "with -w, -r, --force or --on-unreachable, a job waits for the lock beyond its period" {
  rl --acquire -t 1d >/dev/null
  clock_ahead 0
  waits w --every 1m -w infinity
  waits r --every 1m -r 100000
  waits force --every 1m --force
  waits skip --every 1m --on-unreachable skip
  outlast 120 "$PID_w" "$PID_r" "$PID_force" "$PID_skip"
}

@test "with -r, --force or --on-unreachable, a job waits for a server only for --connect-timeout" {
  local job=(-u "unix://$T/none" --every 1d --connect-timeout 0.5)
  takes 0 1000 try rl "${job[@]}" -r 100000 true
  is "$status" 69
  takes 0 1000 try rl "${job[@]}" --force true
  is "$status" 69
  takes 0 1000 try rl "${job[@]}" --on-unreachable run -c "$NOTE"
  ran 1
}

# --- the lease ---

# has_lease SECONDS OPTIONS...: a run with these options has this lease.
has_lease() {
  left_of $(($1 * 1000)) "$(rl "${@:2}" "$REDIS_CLI" -s "$REDIS_SOCK" pttl "$L")"
  rl --forget -q || true
}

@test "the lease is 30s, or 2m with --every, even for a shorter period" {
  has_lease 30
  has_lease 30 --once 1s
  has_lease 120 --every "$DAILY"
  has_lease 120 --every '* * * * *'
}

@test "the lease is 2m with any --kill-after above 5s" {
  local time
  has_lease 30 --kill-after 5s
  for time in 5001ms 20s 1h; do has_lease 120 --kill-after "$time"; done
}

@test "a lease from -t, the environment or the configuration file replaces the longer default" {
  local option
  printf 'url = %s\nttl = 40s\n' "$RLOCK_URL" >"$T/conf"
  for option in --every=1d --kill-after=1h; do
    has_lease 30 -t 30 "$option"
    RLOCK_TTL=50 has_lease 50 "$option"
    RLOCK_CONFIG=$T/conf has_lease 40 "$option"
  done
}

@test "a step without -t leaves its token a lease of 2m" {
  rl --token "$(rl --acquire -t 20s)" true
  left_of 120000 "$(r pttl "$L")"
}

@test "a step with a long --kill-after leaves its token's lease as it is" {
  local token
  token=$(rl --acquire -t 15m)
  rl --token "$token" --kill-after 1h true
  left_of 900000 "$(r pttl "$L")"
}

# --- --crontab ---

# marked TIMES COMMAND: prints the command line that --crontab writes for this job.
marked() {
  local line
  line=$(echo "$1 ($RLOCK -k $K --max-run 1h) $2" | "$RLOCK" -q --crontab - | tail -n 1)
  echo "${line#"$1"}"
}

@test "--crontab writes out the lease and the attempts that a job has by default" {
  local minutes
  try to_files rl --every "$DAILY" --log json -v false
  minutes=$(jq 'select(.event == "acquired").ttl_ms / 60000' "$T/err")
  is "$(job true)" 75
  [[ $(marked "$DAILY" false) == *" -t ${minutes}m --attempts $(listed attempts) "* ]]
}

@test "a ttl in the configuration file does not shorten the lease of a line from --crontab" {
  printf 'url = %s\nttl = 10s\n' "$RLOCK_URL" >"$T/conf"
  local -x RLOCK_CONFIG=$T/conf
  left_of 120000 "$(sh -c "$(marked "$DAILY" "$REDIS_CLI -s $REDIS_SOCK pttl $L")")"
}

# A pause may expire after the job has been retired, and no run must be left to start it then.
@test "a line from --crontab waits for its shortest period, even if the current one is longer" {
  local times
  times="$(date -d '2 minutes ago' +%-M),$(date -d '7 minutes ago' +%-M) * * * *"
  rl --acquire -t 1d >/dev/null
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" sh -c "exec $(marked "$times" true)"
  wait_waiters 1
  gives_up 300 "$PID" 75
}
