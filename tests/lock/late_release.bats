#!/usr/bin/env bats
# An outage outlasts the lease of a job.  A background process then records how the attempt ended.
# shellcheck disable=SC2016

load outage

JOB=(--every 1d --history 5)

# results: prints the history as OUTCOME:STATUS, and then the job's last failure.
results() {
  {
    rl --runs --json | jq -r '"\(.outcome):\(.exit_status // "-")"'
    "$RLOCK" --list --json "$K" | jq -r '"failure=\(.failure.outcome // "-"):\(.failure.exit_status // "-")"'
  } 2>/dev/null | paste -sd ' '
}

record() { r get "rlock:schedules:{$L}"; }

# attempt OPTIONS...: starts an attempt whose command ends at SIGTERM, or at `finish a STATUS`.
attempt() {
  let_in a
  hold_as a -u "unix://$T/a.sock" "${JOB[@]}" -t 2 --command-timeout 0.5 "$@"
}

# gives_up STATUS: the run ends while the server is down.  Then the server returns, but LATE, the
# background process, cannot reach it before `arrives`.
gives_up() {
  ended "$PID"
  is "$status" "$1"
  LATE=$(left_behind)
  alive "$LATE"
  cut_off a
  redis_up
  wait_no_key "$L"
}

stopped_in_outage() {
  attempt
  redis_down
  gives_up 76
}

arrives() {
  let_in a
  wait_gone "$LATE"
}

@test "a job that an outage has stopped is 'lost' once the server is back, and the process then ends" {
  stopped_in_outage
  is "$(results)" 'vanished:- failure=vanished:-'
  arrives
  is "$(results)" 'lost:143 failure=lost:143'
  try rl "${JOB[@]}" true
  [[ "$status $output" == "75 "*"1 attempt in this period did not succeed; "*" with status 143, as 'lost' "* ]]
}

@test "a job without a history, and with a second lock, is 'lost' too" {
  JOB=(--every 1d -k "$K-db")
  stopped_in_outage
  arrives
  is "$(results)" 'failure=lost:143'
}

@test "a job that fails by itself in a long outage gets its own status" {
  attempt -t 4
  redis_down
  finish a 7
  gives_up 7
  arrives
  is "$(results)" 'ran:7 failure=ran:7'
}

@test "a job that is interrupted in a long outage is recorded after its lease, too" {
  attempt -t 4
  redis_down
  kill -INT "$PID"
  gives_up 130
  arrives
  is "$(results)" 'interrupted:130 failure=interrupted:130'
}

@test "a success is not recorded late" {
  attempt -t 4
  redis_down
  finish a 0
  ended "$PID"
  is "$status $(left_behind)" '0 '
  redis_up
  wait_no_key "$L"
  is "$(results)" 'vanished:- failure=vanished:-'
}

@test "a late release leaves a later success alone" {
  stopped_in_outage
  rl "${JOB[@]}" --force true
  arrives
  is "$(results)" 'ran:0 lost:143 failure=lost:143'
  is "$("$RLOCK" --list --json "$K" | jq -r .job_state)" ok
  "$RLOCK" --overdue "$K"
}

@test "a late release leaves a later failure alone" {
  local before
  stopped_in_outage
  try rl "${JOB[@]}" --force -c 'exit 7'
  before=$(record)
  arrives
  is "$(results)" 'ran:7 lost:143 failure=ran:7'
  is "$(record)" "$before"
}

@test "a late release leaves a running successor its lock and its attempt" {
  stopped_in_outage
  hold_as b "${JOB[@]}" --force
  arrives
  is "$(results)" 'running:- lost:143 failure=lost:143'
  finish b 5
  ended "$PID"
  is "$status $(results)" '5 ran:5 lost:143 failure=ran:5'
}

@test "a late release does not undo --forget" {
  local before
  attempt -t 4
  redis_down
  finish a 7
  gives_up 7
  "$RLOCK" --forget "$K"
  before=$(r keys '*' | sort)
  arrives
  is "$(r keys '*' | sort)" "$before"
}

@test "a late release stores nothing on a server that has lost its data" {
  attempt -t 4
  down_and_empty
  finish a 7
  gives_up 7
  arrives
  is "$(r dbsize)" 0
  between 1 "$(evals)" 9
}

@test "a late release does not end or shorten a hold-back" {
  attempt -t 4
  redis_down
  finish a 7
  gives_up 7
  r set "rlock:outage:{$L}" wait PX 600000
  arrives
  is "$(outage_key)" wait
  left_of 600000 "$(r pttl "rlock:outage:{$L}")"
  is "$(results)" 'ran:7 failure=ran:7'
}

@test "a late release keeps no pipe to cron open, and gives up after ten minutes" {
  clock_ahead 0
  bg "${WITH_CLOCK[@]}" bash -c '"$@" 2>&1 | cat >"$T/mail"' - \
    "$RLOCK" -k "$K" "${JOB[@]}" -t 2 --command-timeout 0.5 -- sh -c "$SH_HOLD" "$T/pid"
  wait_file "$T/pid"
  redis_down
  ended "$PID"
  said "$T/mail" 'failed on .* with status 76'
  LATE=$(left_behind)

  clock_ahead 500
  pass_ms 1200 # longer than the pause between two tries
  alive "$LATE"
  clock_ahead 600
  wait_gone "$LATE"
}

@test "there is no late release after SIGTERM, in a unit's main process, or without --every" {
  local pid pids=()
  hold_as term "${JOB[@]}" -t 2 --command-timeout 0.5
  pids+=("$PID")
  K=$K-plain hold_as plain -t 2 --command-timeout 0.5
  pids+=("$PID")
  bg bash -c 'SYSTEMD_EXEC_PID=$$ exec "$@"' - \
    "$RLOCK" -k "$K-unit" "${JOB[@]}" -t 2 --command-timeout 0.5 -- sh -c "$SH_HOLD" "$T/pid"
  pids+=("$PID")
  wait_file "$T/pid"

  redis_down
  kill -TERM "${pids[0]}"
  for pid in "${pids[@]}"; do
    ended "$pid"
    between 76 "$status" 143
  done
  wait_until "$WAIT_BOUND" _no_process
}
