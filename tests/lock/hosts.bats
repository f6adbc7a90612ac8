#!/usr/bin/env bats
# The hosts that start a job, what --forget leaves, and the count of failures.
# shellcheck disable=SC2016,SC2317 # for the shells within, and for what `days` calls

load ../lib/rlock
load ../lib/clock
load ../lib/pty
load hosts

setup() {
  rlock_setup
  clock_setup
  at_day 0
  redis_start
}
teardown() {
  pty_stop
  rlock_teardown
  redis_stop
}

HOSTS='rlock:hosts:{lock:job}'

# days FIRST LAST COMMAND...: calls the command at 02:00 on each of these days, with DAY set.
days() {
  for DAY in $(seq "$1" "$2"); do
    at_day "$DAY"
    "${@:3}"
  done
}

# shown KEY: the lines of --status about --forget and the hosts, without the seconds.
shown() { "$RLOCK" --status "$1" | sed -nE '/^  (forgot|hosts) /,$ { s/(..:..):../\1/; p; }' || true; }

# --- which hosts count ---

@test "--status lists each host with its last start, the newest first, and says which has another line" {
  days 0 1 start job ': new' web4
  mixed() {
    start job ': new' web1 web2
    start job ': old' web3
  }
  days 2 4 mixed
  is "$(shown job)" '  hosts    3, differ
           2026-03-06 02:00  web3, not the same line as web2
           2026-03-06 02:00  web2
           2026-03-06 02:00  web1
           2026-03-03 02:00  web4, and not since'
  is "$(metric hosts job) $(metric hosts_differ job)" '3 1'

  "$RLOCK" --list --json >"$T/list"
  is "$(jq -r '.hosts[] | "\(.host) \(.current) \(.started_ms / 60000 | floor * 60 | todate)"' "$T/list" | tail -n 2 | xargs)" \
    'web1 true 2026-03-06T02:00:00Z web4 false 2026-03-03T02:00:00Z'
  is "$(jq '[.hosts[].line] | .[0] != .[1] and .[1] == .[2] and .[2] == .[3]' "$T/list")" true
}

@test "in a tie, --status singles out neither side" {
  start job ': new' web1
  start job ': old' web2
  is "$(shown job | cut -c 30- | sed 1d)" $'web2, not the same line as web1\nweb1, not the same line as web2'
}

@test "a host that has repeated its line may miss one period, and no host is missed while none starts" {
  days 0 1 start job true web1 web2
  days 2 2 start job true web1
  is "$(hosts_of job)" 'web1 web2'
  days 3 3 start job true web1
  is "$(hosts_of job)" web1

  days 4 4 start job true web1 web2
  at_day 20
  is "$(hosts_of job)" 'web1 web2'
}

@test "pods count only in their period, even if one is restarted, and five earlier ones are shown" {
  pod() {
    start job true "pod$DAY"
    at_day "$DAY" 02:03
    start job true "pod$DAY"
  }
  days 0 8 pod
  is "$(hosts_of job)" pod8
  is "$(shown job | awk '/not since/ { print $3 }' | xargs)" 'pod7, pod6, pod5, pod4, pod3,'
}

@test "pods count one at a time, even if the periods differ in length" {
  local day
  for day in {0..8}; do
    at_day "$day"
    ((day == 5 || day == 6)) || WHEN='0 2 * * 1-5' start job true "pod$day"
    is "$day: $(metric hosts job)" "$day: 1"
  done
}

@test "a long --grace does not keep a host that has missed two starts" {
  MORE='--grace 20h' days 0 1 start job true web1 web2
  MORE='--grace 20h' days 2 3 start job true web1
  is "$(hosts_of job)" web1
}

@test "a host whose clock is slow counts like the others, and so does its line" {
  local minute
  for minute in 10 11 12; do
    at_day 0 "02:$minute:01"
    WHEN='* * * * *' start job ': new' web1 web2
    cp "$T/clock" "$T/slow"
    perl -e 'open F, "+<", shift; read F, $_, 8; seek F, 0, 0; print F pack "q", unpack("q") - 180e6' "$T/slow"
    JUMP_FILE=$T/slow WHEN='* * * * *' start job ': old' web3
  done
  is "$(hosts_of job)" 'web1 web2 web3 differ'
}

@test "a start from before the clock was set back hides no host" {
  at_day 9
  start job true pod
  days 0 1 start job true web1 web2
  is "$(hosts_of job)" 'web1 web2'
}

@test "a duration has hosts, too" {
  WHEN=1d days 0 1 start job true web1 web2
  WHEN=1d days 2 2 start job true web1
  is "$(hosts_of job)" 'web1 web2'
  WHEN=1d days 3 3 start job true web1
  is "$(hosts_of job)" web1
}

# A timer of systemd does not start a unit that is still running.
@test "the host that runs the job counts, however long ago it has started" {
  local command='echo >>"$T/up"; until [ -e "$T/go" ]; do sleep 0.02; done' day
  bg env SAMPLE_HOST=web1 LD_PRELOAD="$LD_PRELOAD $RLOCK_PROGS/sample_host" \
    "$RLOCK" -k job --every '0 2 * * *' -t 30d -c "$command"
  wait_file "$T/up"
  for day in {1..8}; do
    at_day "$day"
    MORE=-n try start job "$command" "pod$day"
    is "$status" 75
  done
  is "$(hosts_of job)" 'pod8 web1'
  touch "$T/go"
  ended "$PID"
  is "$(hosts_of job)" pod8
}

@test "a start counts if it is paused or out of attempts, but not if it is forced or nested" {
  try start job false web1
  try start job false closed
  is "$status" 75
  MORE=--force start job true forced
  rlock_on outer -k job "$RLOCK" -q -k job --every '0 2 * * *' true
  "$RLOCK" --pause job
  try start job false paused
  is "$status $(hosts_of job)" '75 closed paused web1'
}

@test "a waiter is recorded with the time of its start, and not that of its turn" {
  local token started
  token=$("$RLOCK" --acquire job -t 30d)
  bg env SAMPLE_HOST=web1 LD_PRELOAD="$LD_PRELOAD $RLOCK_PROGS/sample_host" "$RLOCK" -k job --every '0 2 * * *' true
  Q='rlock:queue:{lock:job}' wait_waiters 1
  is "$(hosts_of job)" web1
  started=$("$RLOCK" --status job --json | jq '.hosts[0].started_ms')
  pass_ms 20
  "$RLOCK" --release job --token "$token"
  ended "$PID"
  is "$status $("$RLOCK" --status job --json | jq '.hosts[0].started_ms')" "0 $started"
}

@test "an odd name stays text" {
  start job true $'a:b c%\e[2J'
  is "$(shown job | tail -n 1 | cut -c 30-)" 'a:b c%\x1b[2J'
  is "$(hosts_of job)" $'a:b c%\e[2J'
}

# --- when lines differ ---

@test "another command, further key, number of attempts or schedule differs from its second start on" {
  local key
  fleets() {
    start command ': new' web1
    start command ': old' web2
    MORE='-k db' start key true web1
    start key true web2
    start attempts true web1
    MORE='--attempts 3' start attempts true web2
    start schedule true web2
    MORE='-k a -k b --attempts 1 --history 3' start same true web1
    MORE='-k b -k a -t 1h' start same true web2
    at_day "$DAY" 03:00:01
    WHEN='0 3 * * *' start schedule true web1 web3
  }
  days 0 0 fleets
  for key in command key attempts same; do is "$key: $(hosts_of $key)" "$key: web1 web2"; done

  days 1 2 fleets
  for key in command key attempts; do is "$key: $(hosts_of $key)" "$key: web1 web2 differ"; done
  said <(shown schedule) '  web2, not the same schedule as web3$'
  is "$(metric hosts_differ schedule) $(metric hosts_differ same)" '1 0'
}

@test "a stale schedule with a longer or a shorter period differs all day" {
  local hour
  for DAY in 0 1; do
    at_day "$DAY"
    start slow true stale
    start fast true web1 web2
    for hour in 03 04 14; do
      at_day "$DAY" "$hour:00:01"
      WHEN='0 * * * *' start slow true web1 web2
      WHEN='0 * * * *' start fast true stale
    done
  done
  is "$(hosts_of slow), $(hosts_of fast)" 'stale web1 web2 differ, stale web1 web2 differ'
}

@test "a deploy or a rollback that straddles a scheduled time does not differ, nor does a date in the line" {
  local day
  days 0 1 start job ': 1' web1 web2 web3
  for day in '2 2 1 1' '3 2 2 2' '4 2 2 2' '5 1 2 2' '6 1 1 1'; do
    read -ra day <<<"$day"
    at_day "${day[0]}"
    start job ": ${day[1]}" web1
    is "${day[0]}: $(metric hosts_differ job)" "${day[0]}: 0"
    start job ": ${day[2]}" web2
    start job ": ${day[3]}" web3
    start dated ": ${day[0]}" web1 web2
    is "${day[0]}: $(metric hosts_differ job) $(metric hosts_differ dated)" "${day[0]}: 0 0"
  done
}

@test "a stale host differs at its first start after a long absence, and until it is repaired" {
  days 0 1 start job ': old' web1 web2
  days 2 9 start job ': new' web1
  start job ': old' web2
  is "$(hosts_of job)" 'web1 web2 differ'
  days 10 10 start job ': new' web2 web1
  is "$(hosts_of job)" 'web1 web2'
}

@test "neither new names nor pods hide a line that differs" {
  fleets() {
    start churn ': new' "spot$DAY" web1
    start churn ': old' web2
    start clusters ': new' "a$DAY"
    start clusters ': old' "b$DAY"
  }
  days 0 3 fleets
  is "$(hosts_of churn), $(hosts_of clusters)" 'spot3 web1 web2 differ, a3 b3 differ'
}

@test "the lines of a monthly job differ for 25 hours after each start" {
  local day
  for day in 30 60; do
    at_day "$day"
    WHEN='0 2 1 * *' start job ': new' web1
    WHEN='0 2 1 * *' start job ': old' web2
  done
  at_day 61 02:50
  is "$(hosts_of job)" 'web1 web2 differ'
  at_day 61 03:10
  is "$(hosts_of job)" 'web1 web2'
}

@test "--list marks only the job whose hosts differ, and keeps its last success at 80 columns" {
  fleets() {
    MORE='--history 3' start nightly-dump ': new' web1 web2
    MORE='--history 3' start nightly-dump ': old' web3
    start report true web1 web2
  }
  days 0 0 fleets
  pty_open --size 24x80 env NO_COLOR=1 "$RLOCK" --list
  sees '^KEY +JOB +LAST SUCCESS '
  ends 0

  days 1 1 fleets
  pty_open --size 24x80 env NO_COLOR=1 "$RLOCK" --list
  sees '^KEY +JOB +HOSTS +LAST SUCCESS '
  sees '^nightly-dump +ok +3, differ +2026-03-03 02:00 UTC '
  sees '^report +ok +2026-03-03 02:00 UTC '
  ends 0
  is "$("$RLOCK" --list | grep -F ' (hosts differ)' | cut -d' ' -f1)" nightly-dump
}

@test "among 200 hosts, all count, and --status names the stale one" {
  fleet() {
    start job ': new' web{1..99}
    start job ': old' web100
    start job ': new' web{101..200}
  }
  days 0 1 fleet
  shown job >"$T/shown"
  is "$(sed -n '1p; 12,$p' "$T/shown" | xargs)" \
    'hosts 200, differ 2026-03-03 02:00 web100, not the same line as web200 and 189 more (see --json)'
  is "$(hosts_of job | wc -w)" 201
}

# --- the record ---

@test "the record has no text of the command, is bounded, and forgets a host after five weeks" {
  start job ': hunter2' web1
  not grep -a hunter2 <(r --no-raw zrange "$HOSTS" 0 -1; r get 'rlock:schedules:{lock:job}')

  at_day 1
  r eval 'for i = 1, 2000 do redis.call("ZADD", KEYS[1], ARGV[1] - i, "h 0000:0000 pod" .. i) end' 1 "$HOSTS" "$(date +%s%3N)"
  start job true web2
  is "$(r zcard "$HOSTS")" 1024
  at_day 30
  start job true web3
  at_day 39
  start job true web4
  is "$(r zrange "$HOSTS" 0 -1 | awk '$1 == "h" { print $3 }' | xargs)" 'web3 web4'
  at_day 77
  is "$(r exists "$HOSTS")" 0
}

@test "other data in the record's key changes no run, and stays as it is" {
  r set "$HOSTS" theirs
  start job 'echo >>"$T/ran"' web1 web2
  ran 1
  "$RLOCK" --overdue job
  is "$(hosts_of job)$(metric hosts job)" 0
  "$RLOCK" --forget job
  is "$(r get "$HOSTS") $(r ttl "$HOSTS")" 'theirs -1'
}

@test "a full server still skips a job, and forgets it" {
  start job true web1
  r config set maxmemory 1
  start job true web2
  "$RLOCK" --forget job
  is "$(r keys '*')" "$HOSTS"
}

# --- --forget ---

@test "--forget leaves only its time, which the metrics have for 25 hours" {
  start job true web1 web2
  at_day 0 09:00
  "$RLOCK" --forget job
  is "$(shown job)" '  forgot   2026-03-02 09:00'
  is "$(r keys '*') $(r zrange "$HOSTS" 0 -1)" "$HOSTS forgotten"
  is "$("$RLOCK" --list)$("$RLOCK" --list --json job)" ''

  at_day 1 09:50
  is "$(($(metric forgotten_timestamp_seconds job) / 60))" $(($(date -d '2026-03-02 09:00' +%s) / 60))
  said <("$RLOCK" --list job --metrics -) '^rlock_job_forgotten_timestamp_seconds'
  try "$RLOCK" --forget job
  is "$status" 1
  at_day 1 10:10
  unsaid 'key=' <("$RLOCK" --list --metrics -)
  is "$(shown job)" ''
}

@test "a job that returns after --forget runs, and shows the host that has started it, even a month later" {
  WHEN='0 2 2 * *' start job true web1 web2
  "$RLOCK" --forget job
  at_day 31
  WHEN='0 2 2 * *' start job 'echo >>"$T/ran"' web2
  ran 1
  is "$(shown job)" '  forgot   2026-03-02 02:00, but started again since
  hosts    1
           2026-04-02 02:00  web2'
}

@test "a start of a job that is paused and forgotten shows its host, but does not bring the job back" {
  start job true web1 web2
  "$RLOCK" --pause job -t 365d --note retired
  "$RLOCK" --forget job
  at_day 3
  try start job true web2
  is "$status $(hosts_of job) $(metric overdue job)" '75 web2 '
  said <(shown job) 'but started again since$'

  "$RLOCK" --forget job
  is "$(shown job | grep -e forgot -e hosts)" '  forgot   2026-03-05 02:00'
}

@test "what --forget leaves expires, even if the job's record is damaged" {
  local every record='rlock:schedules:{lock:job}'
  for every in nan 1e300 -1e300; do
    start job true web1
    r set "$record" "$(r get "$record" | sed "s/every=[0-9]*/every=$every/")" KEEPTTL
    "$RLOCK" --forget job
    between $((34 * 86400)) "$(r ttl "$HOSTS")" $((35 * 86400))
  done
}

@test "--forget of a lock that was no job leaves nothing" {
  "$RLOCK" -k job --history 3 --once 1h true
  "$RLOCK" --forget job
  is "$(r dbsize)" 0
}

# --- failures ---

@test "each unsuccessful attempt counts once, on any host, and a success keeps the count" {
  local counts=() host
  for host in web1 web2 web3; do
    MORE='--attempts 2' try start job false $host
    counts+=("$(metric failures_total job)")
  done
  at_day 1
  MORE='--max-run 10ms' try start job 'exec sleep 30' web2
  counts+=("$(metric failures_total job)")
  at_day 2
  start job true web3
  is "${counts[*]} $(metric failures_total job)" '1 2 2 3 3'
}

@test "an attempt that has vanished counts when the next start notices it" {
  K=job hold --every '0 2 * * *' -t 1h
  kill -STOP "$HOLDER" "$(pgrep -P "$HOLDER")"
  r del lock:job
  is "$(metric failures_total job)" 0
  at_day 1
  start job true web2
  is "$(metric failures_total job)" 1

  kill -CONT "$(pgrep -P "$HOLDER")" "$HOLDER"
  kill "$HOLDER"
  ended "$HOLDER"
  is "$(metric failures_total job)" 1
}
