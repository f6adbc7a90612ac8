#!/usr/bin/env bats
# --pause and --resume, and how the other actions show a pause.
# shellcheck disable=SC2016,SC2153

load schedule
load ../lib/pty
load ../bench/manuals_user

setup_file() { redis_start; }
teardown_file() { redis_stop; }

# The job K is known, and is due: its one attempt so far has failed.
setup() {
  schedule_setup
  r flushall >/dev/null
  JOB=(--every "$DAILY" --attempts 9 --history 9)
  PAUSES="rlock:pause:{$L}"
  MINUTE='[0-9-]{10} [0-9:]{5} UTC'
  export LOGNAME=ann
  ((UID != 0)) || LOGNAME=root
  ME=$LOGNAME@$(uname -n)
  add_jobs "$K"
}

teardown() { pty_stop; rlock_teardown; }

add_jobs() {
  local name
  for name; do
    try "$RLOCK" --key="$name" "${JOB[@]}" false
    is "$status" 1
  done
}

pause() { try "$RLOCK" --pause "$@"; }
resume() { try "$RLOCK" --resume "$@"; }

# starts [OPTIONS...]: the job runs, and fails again.
starts() {
  try rl "${JOB[@]}" "$@" -c 'exit 7'
  is "$status" 7
}

is_skipped() {
  try rl "${JOB[@]}" "$@" -c "$NOTE"
  is "$status $output" '75 '
  ran 0
}

# paused: prints JOB:NOTE for each pause on the server.
paused() { "$RLOCK" --list --json | jq -rs '[.[] | .key + ":" + (.pauses[] | .note // "")] | join(" ")'; }

# age_pauses MINUTES: as if the pauses of K had begun so much earlier.
age_pauses() {
  r eval 'local found = redis.call("ZRANGEBYSCORE", KEYS[1], 0, "+inf", "WITHSCORES")
    for i = 1, #found, 2 do
      local since, rest = found[i]:match("^(%d+)(.*)")
      redis.call("ZREM", KEYS[1], found[i])
      redis.call("ZADD", KEYS[1], found[i + 1] - ARGV[1], string.format("%.0f%s", since - ARGV[1], rest))
    end' 1 "$PAUSES" $(($1 * 60000)) >/dev/null
}

# ms_left: prints how long the one pause of K lasts from now on.
ms_left() { echo $(($(r zrangebyscore "$PAUSES" 0 +inf withscores | tail -1) - $(now_ms) - 1)); }

# pause_and_wait ARGUMENTS...: a --pause that waits for a run.  Sets PAUSER.
pause_and_wait() {
  bg "$RLOCK" --pause -v "$@" >"$T/out" 2>"$T/err"
  PAUSER=$PID
  wait_line "$T/err" 'waiting for the run by'
}

# pastes LEAD: runs the command that the output suggests after these words.
pastes() {
  local command
  command=$(sed -n "s/.*($1 rlock \(.*\))\$/\1/p" <<<"$output" | head -1)
  [[ $command ]]
  try sh -c "\"\$RLOCK\" $command"
}

# --- skipping runs ---

@test "--pause skips a job's runs silently with 75, and --resume lets it run again, but starts nothing" {
  starts
  pause "$K"
  is "$status $output" "0 $K: paused until --resume"
  is_skipped
  is_skipped -n -E 9 --once-exit-code 8
  no_key
  is "$(listed attempts)" 2

  resume "$K"
  is "$status ${lines[0]}" "0 $K: resumed"
  is "$(paused)$(listed attempts) $(listed running_since_ms)" '2 '
  starts
}

@test "a skipped run names the pause with -v and in its report" {
  pause "$K" --note INC-7
  try rl "${JOB[@]}" -v --report "$T/report" true
  is "$status ${lines[-1]}" "75 rlock: $K: not started: the job is paused (INC-7) by $ME"
  is "$(fact "$T/report" outcome) $(fact "$T/report" message)" "closed ${lines[-1]#"rlock: $K: "}"
}

@test "--force does not override a pause, and a pause also skips a job that has succeeded" {
  rl "${JOB[@]}" true
  pause "$K"
  is_skipped --force
  is_skipped
  resume "$K"
  is "$status $output" "0 $K: resumed" # no scheduled run was lost
}

@test "a pause affects neither other jobs, nor runs without --every, nor another prefix" {
  pause "$K"
  try "$RLOCK" -k other -k "$K" "${JOB[@]}" -c 'exit 7'
  is "$status" 7
  starts --prefix other:
  rl -n -c "$NOTE"
  ran 1
}

@test "--runs shows a skipped run once for each period, with the note of the pause" {
  pause "$K" --note INC-7
  is_skipped
  is_skipped
  is "$(outcomes)" 'paused ran'
  age 24
  is_skipped
  is "$(outcomes)" 'paused paused ran'
  is "$(rl --runs --json | head -1 | jq -c '[.note, .exit_status, .wait_ms, .run_ms]')" '["INC-7",null,null,null]'
  said <(rl --runs) ' paused .*INC-7'
}

# --- how long it lasts ---

@test "a pause ends after -t" {
  pause "$K" -t 90m
  is "$status $output" "0 $K: paused for 90m"
  left_of 5400000 "$(ms_left)"
  age_pauses 89
  is_skipped
  age_pauses 1
  is "$(paused)" ''
  starts
  resume "$K"
  is "$status" 1
  pause "$K"
  is "$status" 0
}

@test "without -t, a pause lasts 366 days, whatever RLOCK_TTL and the configuration file say" {
  local setting
  echo 'ttl = 5s' >"$T/conf"
  for setting in RLOCK_TTL= RLOCK_TTL=5s "RLOCK_CONFIG=$T/conf"; do
    try env "$setting" "$RLOCK" --pause "$K"
    is "$status $output" "0 $K: paused until --resume"
    left_of $((366 * 24 * HOUR)) "$(ms_left)"
    between "$(ms_left)" "$(r pttl "$PAUSES")" $((367 * 24 * HOUR))
    resume "$K"
  done
  pause "$K" -t 367d
  is "$status $(paused)" '64 '
}

@test "a short pause does not shorten the life of a long one, and an ended pause leaves no key for long" {
  pause "$K" --note long -t 30d
  pause "$K" --note short -t 1m
  resume "$K" --note short
  between $((29 * 24 * HOUR)) "$(r pttl "$PAUSES")" $((31 * 24 * HOUR))
  resume "$K" --note long
  left_of 600000 "$(r pttl "$PAUSES")"
}

# --- notes ---

@test "a second pause with the same note, or also without one, exits with 75 and changes nothing" {
  local note before
  add_jobs another
  for note in '' deploy; do
    pause "$K" ${note:+--note "$note"}
    before=$(r zrange "$PAUSES" 0 -1 withscores)
    pause '*' --note "$note" -t 2s
    is "$status $output" "75 rlock: $K: already paused ${note:+($note) }by $ME, so nothing has changed (if that pause is yours, check with --list that no run is left; otherwise use another --note)"
    is "$(r zrange "$PAUSES" 0 -1 withscores)" "$before"
    no_key 'rlock:pause:{lock:another}'
  done
}

@test "--resume ends only the pause with its note, and names the others" {
  pause "$K" --note migration
  pause "$K" --note deploy -t 1h
  resume "$K"
  is "$status ${lines[2]}" '1 rlock: no pause has ended, because these jobs have none without a note'
  said <(echo "${lines[1]}") "^$K: stays paused \(deploy\) by $ME, since $MINUTE, until $MINUTE \(to end that: rlock --resume $K --note deploy\)\$"
  resume "$K" --note Deploy
  is "$status ${lines[2]}" "1 rlock: no pause has ended, because these jobs have none with the note 'Deploy'"

  resume "$K" --note deploy
  is "$status ${#lines[@]} $(paused)" "0 1 $K:migration"
  said <(echo "$output") "^$K: stays paused \(migration\) by $ME, since $MINUTE \(to end that: rlock --resume $K --note migration\)\$"
  is_skipped
}

@test "an empty note is the same as none, and --resume --note does not end such a pause" {
  pause "$K" --note ''
  resume "$K" --note deploy
  is "$status $(paused)" "1 $K:"
  resume "$K"
  is "$status" 0
  pause "$K"
  resume "$K" --note ''
  is "$status $(paused)" '0 '
}

@test "notes with any bytes are told apart, and are shown escaped" {
  local note notes=(a:b b 'a%3Ab' 'a b' '*' -x $'a\nb' $'\e[31m' $'\xff' $'\xfe' é
    "$(printf ':%.0s' {1..79})"{a,b})
  for note in "${notes[@]}"; do
    pause "$K" --note="$note"
    is "$status" 0
  done
  is "$(rl --status --json | jq '.pauses | length')" "${#notes[@]}"
  try rl --status
  said <(echo "$output") 'paused \(\\x1b\[31m\) by'
  output+=$("$RLOCK" --list)
  [[ $output != *$'\e'* ]]

  for note in "${notes[@]}"; do
    resume "$K" --note="$note"
    is "$status" 0
    [[ $output != *$'\e'* ]]
  done
  starts
}

@test "a note of more than 80 bytes is refused, because two pauses could count as one" {
  local action
  for action in pause resume; do
    "$action" "$K" --note "$(printf 'é%.0s' {1..40})x"
    is "$status $output" '64 rlock: option --note: the note of a pause is 81 bytes long; at most 80 are allowed'
  done
  no_key "$PAUSES"
}

# Both have found the jobs without a pause when the server carries out the first change.
@test "of two --pause '*' with one note at the same time, only one succeeds, and the other leaves no pause" {
  local first second
  add_jobs a b
  load_scripts
  r client pause 60000 write
  bg "$RLOCK" --pause '*' --note same --command-timeout 1m
  first=$PID
  bg "$RLOCK" --pause '*' --note same --command-timeout 1m
  second=$PID
  wait_until "$WAIT_BOUND" eval 'r info clients | grep -q blocked_clients:2'
  r client unpause
  ended "$first"
  first=$first:$status
  ended "$second"
  second=$second:$status

  case ${first#*:},${second#*:} in
  0,75) is "$(pausers)" "${first%:*} ${first%:*} ${first%:*}" ;;
  75,0) is "$(pausers)" "${second%:*} ${second%:*} ${second%:*}" ;;
  *) is "${first#*:},${second#*:} $(pausers)" '75,75 ' ;;
  esac
}

pausers() { "$RLOCK" --list --json | jq '.pauses[].pid' | xargs; }

# --- patterns ---

@test "patterns select jobs as for --list, each job once, and never a lock that is not a job" {
  add_jobs db:a db:b 'db[1]' -x
  rl -k db:plain --history 3 true
  "$RLOCK" --acquire -k db:held -t 1h >/dev/null
  pause -- 'db:*' db:a 'db[1]' -x
  is "$status ${#lines[@]} $(paused)" '0 4 -x: db:a: db:b: db[1]:'
  resume 'db:[a]'
  is "$status $output" '0 db:a: resumed'
  resume '*'
  is "$status ${#lines[@]} $(paused)" '0 3 '
}

@test "if a pattern matches no job, --pause and --resume name the prefix, exit with 1 and change nothing" {
  local pattern
  for pattern in typo 'typo*' ''; do
    pause "$K" "$pattern"
    is "$status $output" "1 rlock: no job matches '$pattern' under the prefix 'lock:', so nothing has changed (see rlock --list)"
  done
  is "$(r keys 'rlock:pause:*')" ''
  pause "$K"
  RLOCK_PREFIX=staging: resume "$K"
  is "$status $output" "1 rlock: no job matches '$K' under the prefix 'staging:', so nothing has changed (see rlock --list)"
  resume "$K" typo
  is "$status" 1
  is_skipped
}

@test "for a lock that is not a job, --pause says how to freeze it, and --resume how to end a freeze" {
  local name
  "$RLOCK" --acquire -k held -t 1h >/dev/null
  "$RLOCK" -k deploy:prod --history 3 true
  for name in held deploy:prod; do
    pause "$K" "$name"
    [[ "$status $output" == "1 rlock: '$name' under the prefix 'lock:' is a lock, but not a job with --every, so nothing has changed (to freeze it, hold it with --acquire "* ]]
    resume "$name"
    [[ "$status $output" == "1 rlock: '$name' "*'(a freeze ends with --release;'* ]]
  done
  is "$(r keys 'rlock:pause:*')" ''
}

@test "--pause and --resume reach more jobs than fit into one batch" {
  r eval 'for i = 1, 300 do
    for _, kind in ipairs{"job", "period", "schedules"} do
      redis.call("COPY", "rlock:" .. kind .. ":{" .. ARGV[1] .. "}", "rlock:" .. kind .. ":{lock:many" .. i .. "}")
    end
  end' 0 "$L"
  pause 'many*'
  is "$status ${#lines[@]} $(paused | wc -w)" '0 300 300'
  resume '*'
  is "$status ${#lines[@]} $(paused)" '0 300 '
}

@test "--pause and --resume need a pattern, and one server" {
  local action
  for action in pause resume; do
    "$action"
    is "$status $output" "64 rlock: missing PATTERN, the name of a job (for all jobs, write '*')"
    "$action" "$K" -u "local:$T/locks"
    [[ "$status $output" == "64 rlock: --$action cannot be used with a local: URL,"* ]]
    "$action" "$K" -u "$RLOCK_URL unix://$T/2 unix://$T/3"
    [[ "$status $output" == "64 rlock: --$action cannot be used with several servers,"* ]]
  done
  no_key "$PAUSES"
}

@test "--pause exits with 78 if another program uses the key of the pauses, and the job still runs" {
  r set "$PAUSES" theirs
  pause "$K"
  is "$status $(r get "$PAUSES")" '78 theirs'
  starts
}

# --- runs that wait ---

# waits OPTIONS...: a run of the job that only a notification can wake.  Sets WAITER.
waits() {
  timeless bg rl "${JOB[@]}" -v "$@" -c "$NOTE" 2>"$T/waiter.err"
  WAITER=$PID
  wait_line "$T/waiter.err" 'waiting: '
}

waiter_is_skipped() {
  ended "$WAITER"
  is "$status" 75
  said "$T/waiter.err" "^rlock: $K: not started: the job is paused by "
  ran 0
  is "$(listed attempts)" 1
}

@test "a pause skips a waiter in the queue at once, even behind a holder that is not the job" {
  hold
  waits
  wait_waiters 1
  pause "$K" -n
  is "$status" 75
  waiter_is_skipped
  no_key "$Q"
  is "$(outcomes)" 'paused ran'
  alive "$CMD"
}

@test "a pause skips a polling waiter" {
  r acl setuser poller on '>pw' '~*' '&*' +@all -subscribe
  hold
  bg rl "${JOB[@]}" -v -u "unix://poller:pw@$REDIS_SOCK" --retry-max 100ms -c "$NOTE" 2>"$T/waiter.err"
  WAITER=$PID
  wait_line "$T/waiter.err" 'waiting: '
  is "$(r pubsub channels)" ''
  pause "$K" -n
  waiter_is_skipped
  no_key "$Q"
}

@test "a pause skips a job that waits for an earlier lock at once" {
  K=a hold
  waits -k a
  wait_until "$WAIT_BOUND" eval '[[ $(r pubsub channels | wc -l) == 2 ]]' # one is the job's
  pause "$K"
  is "$status" 0
  waiter_is_skipped
  no_key 'rlock:queue:{lock:a}'
}

@test "--pause does not wait for a job that has its own lock and waits for a later one, and the job does not start" {
  K=z hold
  waits -k z
  is_key
  pause "$K" -n
  is "$status $output" "0 $K: paused until --resume"
  let_go
  waiter_is_skipped
  no_key
  no_key lock:z
  is "$(outcomes)" 'paused ran'
}

@test "a job that waits for a later lock starts if the pause has ended by then" {
  K=z hold
  waits -k z
  pause "$K"
  resume "$K"
  let_go
  ended "$WAITER"
  is "$status $(outcomes)" '0 ran ran'
  ran 1
}

# --- runs that have started ---

@test "--pause waits for a running attempt, skips other runs in the meantime, and lets its success count" {
  hold_as a "${JOB[@]}"
  pause_and_wait "$K"
  is "$(<"$T/out")" "$K: paused until --resume"
  is_skipped
  alive "$PAUSER"
  finish a
  ended "$PAUSER"
  is "$status" 0
  no_key
  ended "$PID_a"
  is "$status $(rl --status --json | jq .success.pid)" "0 $PID_a"
}

@test "--pause waits for each running job, even one with a later lock, and says how to stop it" {
  K=b hold_as b "${JOB[@]}"
  hold_as a "${JOB[@]}" -k z
  pause_and_wait '*'
  wait_line "$T/err" "^rlock: $K: waiting for the run by .*pid $PID_a"
  output=$(grep '^rlock: b:' "$T/err")
  pastes 'to end it:'
  ended "$PID_b"
  is "$status" 143
  pass_ms 100
  alive "$PAUSER"
  finish a 3
  ended "$PAUSER"
  is "$status" 0
}

@test "--pause exits with 75 if -w expires or with -n, and the pause stays" {
  hold_as a "${JOB[@]}"
  takes 300 1000 pause "$K" -w 0.3 --note w
  is "$status" 75
  said <(echo "$output") "^rlock: $K: paused, but it is still being run by $ME \(pid $PID_a\)"
  takes 0 100 pause "$K" -n --note n
  is "$status $(paused)" "75 $K:w $K:n"
  alive "$(<"$T/a.pid")"
}

@test "--pause does not wait for an attempt whose lock has expired" {
  hold_as a "${JOB[@]}"
  pause_and_wait "$K"
  vanish "$PID_a"
  r del "$L"
  ended "$PAUSER"
  is "$status" 0
  finish a
}

@test "a signal ends the wait of --pause, and the pause stays" {
  local signal
  hold_as a "${JOB[@]}"
  for signal in INT TERM HUP; do
    pause_and_wait "$K" --note "$signal"
    kill "-$signal" "$PAUSER"
    ended "$PAUSER"
    is "$status" $((128 + $(kill -l "$signal")))
    said "$T/err" '^rlock: the jobs stay paused, but a run may not have ended yet$'
    rm "$T/err"
  done
  is "$(paused)" "$K:INT $K:TERM $K:HUP"
  alive "$(<"$T/a.pid")"
}

@test "--pause exits with 75 if its pause ends during the wait, and does not begin it again" {
  hold_as a "${JOB[@]}"
  pause_and_wait "$K"
  resume "$K"
  ended "$PAUSER"
  is "$status $(paused)" '75 '
  said "$T/err" "^rlock: $K: the pause has already ended, so the job may be running "
  pause "$K" -t 100ms
  is "$status $(paused)" '75 '
}

@test "--pause exits with 75 if the pause of an idle job ends while it waits for another job" {
  add_jobs idle
  hold_as a "${JOB[@]}"
  pause_and_wait '*'
  resume idle
  finish a
  ended "$PAUSER"
  is "$status $(paused)" "75 $K:"
  said "$T/err" '^rlock: idle: the pause has already ended'
}

@test "a job can pause itself, and does not wait for itself" {
  try timeout 20 "$RLOCK" -k "$K" "${JOB[@]}" -c '"$RLOCK" --pause "$K" --note self && exit 7'
  is "$status $(paused)" "7 $K:self"
  is_skipped
}

@test "a job that is nested in a running attempt goes on during a pause" {
  export DAILY
  try rl "${JOB[@]}" -c '"$RLOCK" --pause "$K" &&
    "$RLOCK" -k "$K" --every "$DAILY" --attempts 9 -c "exit 7"'
  is "$status" 7
}

@test "a job is skipped below a holder that is not an attempt" {
  pause "$K"
  try rl -- "$RLOCK" -k "$K" "${JOB[@]}" -c "$NOTE"
  is "$status $output" '75 '
  ran 0
}

@test "--pause waits for a nested run that has waited for its turn beyond the end of the job" {
  rl "${JOB[@]}" -c '"$RLOCK" -k "$K" sh -c "$SH_HOLD" "$T/first.pid" &
    until [ -s "$T/first.pid" ]; do sleep 0.02; done
    "$RLOCK" -v -k "$K" sh -c "$SH_HOLD" "$T/second.pid" 2>"$T/second.err" &
    until grep -qs waiting "$T/second.err"; do sleep 0.02; done' >/dev/null 2>&1 3>&-
  pause_and_wait "$K"
  kill "$(<"$T/first.pid")"
  CMD=$(wait_pidfile "$T/second.pid")
  pause "$K" -n --note second
  said <(echo "$output") "still being run by $ME \(pid $(front_of "$CMD")\)"
  alive "$PAUSER"
  kill "$CMD"
  ended "$PAUSER"
  is "$status" 0
  no_key
}

@test "--pause waits for the attempt of a job that was forgotten" {
  hold_as a "${JOB[@]}"
  pause "$K" -n --note retired
  rl --forget
  pause_and_wait '*'
  finish a 3
  ended "$PAUSER"
  is "$status" 0
  no_key
}

# --- other commands under the job's lock ---

# names_other PID: --pause has given up because of this run.
names_other() {
  is "$status" 75
  said <(echo "$output") "^rlock: $K: paused, but another command is using the lock: $ME \(pid $1[,)]"
}

@test "--pause names a run by hand, exits with 75, and leaves the pause" {
  hold
  takes 2000 3000 pause "$K"
  names_other "$HOLDER"
  [[ $output == *'(to wait next time, add -w; '* ]]
  pastes 'to wait next time, add -w; to see whether it has ended:'
  is "$status ${lines[0]}" "0 $K: held, exclusive"
  let_go
  is_skipped
}

@test "--pause names a reader, a holder of a slot and a step, but not an --acquire without a command" {
  local option token
  for option in -s -j2; do
    hold "$option"
    pause "$K" -n --note="$option"
    names_other "$HOLDER"
    let_go
  done

  token=$(rl --acquire -t 1h)
  pause "$K" -n --note acquired
  is "$status" 0
  hold --token "$token"
  pause "$K" -n --note step
  names_other "$HOLDER"
}

@test "with -w, --pause waits for another command, until -w expires" {
  hold
  bg "$RLOCK" --pause -v "$K" -w 1h 2>"$T/err"
  PAUSER=$PID
  wait_line "$T/err" "waiting for another command that is using the lock: $ME \(pid $HOLDER\)"
  takes 2500 3500 pause "$K" -w 2.5 --note short
  names_other "$HOLDER"
  alive "$PAUSER"
  let_go
  ended "$PAUSER"
  is "$status" 0
}

@test "--pause waits for a job that also holds the lock of another paused job" {
  add_jobs a
  hold_as a "${JOB[@]}" -k a
  pause_and_wait '*'
  pass_ms 2500
  finish a
  ended "$PAUSER"
  is "$status" 0
}

@test "--pause does not wait for the run, section or step that calls it" {
  rl -- "$RLOCK" --pause "$K" -n --note run
  rl -s -- "$RLOCK" -k "$K" -s -- "$RLOCK" --pause '*' -n --note nested
  bash -c 'exec 9>/dev/zero; "$RLOCK" -k "$K" 9 && "$RLOCK" --pause "$K" -n --note section'
  wait_no_key "$L"
  rl --token "$(rl --acquire -t 1h)" -- "$RLOCK" --pause "$K" -n --note step
  is "$(paused)" "$K:run $K:nested $K:section $K:step"
}

@test "--pause inside a section waits for another reader, but not for the section" {
  hold -s
  bg bash -c 'exec 9>/dev/zero; "$RLOCK" -k "$K" -s 9 && "$RLOCK" --pause -v "$K" -w 1h' 2>"$T/err"
  PAUSER=$PID
  wait_line "$T/err" "waiting for another command .*\(pid $HOLDER\)"
  let_go
  ended "$PAUSER"
  is "$status" 0
}

@test "--pause does not wait forever for an outer run whose token was dropped, as by ssh" {
  bg rl -- env -u RLOCK_TOKENS "$RLOCK" --pause "$K" 2>"$T/err"
  ended "$PID"
  output=$(<"$T/err")
  names_other '[0-9]+'
}

# --- what the other actions show ---

@test "--list and --status show each pause, also next to a holder" {
  pause "$K" --note INC-7
  pause "$K" -t 1h
  try "$RLOCK" --list
  said <(echo "$output") "^$K +paused +never +$MINUTE +free .* paused \(INC-7\) by $ME; paused by $ME\$"
  try unwrapped rl --status
  said <(echo "$output") '^  job      paused, attempt 1$'
  said <(echo "$output") "^  pause    paused \(INC-7\) by $ME, since $MINUTE\$"
  said <(echo "$output") "^  pause    paused by $ME, since $MINUTE, until $MINUTE\$"
  hold
  said <("$RLOCK" --list) " exclusive .* paused by $ME; held by $ME:$HOLDER"
}

@test "on a terminal, --list and --overdue show the note of a pause" {
  pause "$K" --note INC-7
  age_pauses 61
  pty_start --size 24x80
  types '"$RLOCK" --list'
  sees "$K +[^ ]*paused.* paused \\(INC-7\\) by "
  prompts 0
  types '"$RLOCK" --overdue'
  sees "$K .* paused \\(INC-7\\) by "
  prompts 1
}

@test "a pause without -t excuses an overdue job for an hour" {
  is "$(state)" 'overdue 1'
  pause "$K" --note INC-7
  age_pauses 59
  is "$(state)" 'paused 0'
  age_pauses 1
  is "$(state)" 'paused 1'
  try "$RLOCK" --overdue
  said <(echo "$output") "^$K .*; paused \(INC-7\) by $ME"
  "$RLOCK" --list --metrics "$T/m.prom"
  said "$T/m.prom" "^rlock_job_overdue_reason\{key=\"$K\",reason=\"paused\"\} 1\$"
}

@test "a pause with -t excuses an overdue job until its end, even next to an older pause" {
  pause "$K" --note old
  pause "$K" -t 3d
  age_pauses $((71 * 60))
  is "$(state)" 'paused 0'
  age_pauses 60
  is "$(state)" 'paused 1'
}

@test "an old pause does not make a job overdue that has missed nothing" {
  rl "${JOB[@]}" true
  pause "$K"
  age_pauses 120
  is "$(state)" 'paused 0'
}

@test "after --resume, --status and --overdue say that a pause has skipped the job" {
  rl "${JOB[@]}" true
  age 24
  pause "$K"
  is_skipped
  resume "$K"
  is "$(state) $(listed why)" 'overdue 1 paused'
  said <(unwrapped rl --status) "^  why +skipped during a pause, last start $MINUTE"
  said <("$RLOCK" --overdue) "; skipped during a pause, last start $MINUTE"
}

@test "after --forget, a pause is still listed, skips runs, is reported after an hour, and can be ended" {
  pause "$K" --note retired
  rl --forget
  is_skipped
  is "$(r keys '*' | sort | xargs)" "rlock:hosts:{$L} $PAUSES"
  said <("$RLOCK" --list) "^$K +paused +- +- +free .* paused \(retired\) by $ME\$"
  said <(rl --status) "^  pause    paused \(retired\) by "
  is "$(state) $(paused)" "paused 0 $K:retired"

  age_pauses $((24 * 60))
  try "$RLOCK" --overdue
  is "$status" 1
  said <(echo "$output") "^$K .*paused \(retired\) by $ME"
  resume '*' --note retired
  is "$status $output" "0 $K: resumed"
  is "$("$RLOCK" --list --json)" ''
  starts
}

@test "a job that is retired with --pause -t and --forget is never overdue, and then disappears" {
  pause "$K" -t 1d --note retired
  rl --forget
  age_pauses $((23 * 60))
  is "$(state)" 'paused 0'
  age_pauses 60
  is "$("$RLOCK" --list --json)$("$RLOCK" --overdue --json)" ''
}

# --- what --resume says ---

@test "--resume counts the skipped runs since the last success, one for each period" {
  pause "$K"
  is_skipped
  is_skipped
  resume "$K"
  said <(echo "${lines[1]}") "^$K: a run was skipped at $MINUTE \(to run it now: rlock --run-now $K\)\$"
  pause "$K"
  age 24
  is_skipped
  resume "$K"
  said <(echo "${lines[1]}") "^$K: 2 runs were skipped, the last at $MINUTE \(to run it now: rlock --run-now $K\)\$"

  rl "${JOB[@]}" true
  pause "$K"
  resume "$K"
  is "$output" "$K: resumed"
}

@test "--resume advises no run of a job that stays paused, and names no skip while its attempt runs" {
  pause "$K" --note one
  pause "$K" --note two
  is_skipped
  resume "$K" --note one
  said <(echo "${lines[1]}") "^$K: a run was skipped at $MINUTE\$"
  resume "$K" --note two

  hold_as job "${JOB[@]}"
  try "$RLOCK" --pause "$K" -n
  is_skipped
  resume "$K"
  is "$output" "$K: resumed"
}

@test "--resume names a holder by --acquire, and leaves its lock alone" {
  rl --acquire -t 1h --note deploy >/dev/null
  resume "$K" --note deploy
  is "$status" 1
  said <(echo "${lines[0]}") "^$K: its runs wait for the lock, which was taken with --acquire by $ME \(pid [0-9]+, deploy\)"
  pastes see
  is "$status ${lines[0]}" "0 $K: held, exclusive"
}

@test "the commands that --resume suggests can be pasted, with the server, the prefix and odd names" {
  local name note options=(-u "$RLOCK_URL" --prefix 'my app:')
  JOB+=("${options[@]}")
  unset RLOCK_URL
  for name in plain '-a b' 'x[1]'; do
    add_jobs "$name"
    for note in '' "it's \$HOME; -n" -x é; do
      pause "${options[@]}" --note="$note" -- "$name"
      resume "${options[@]}" --note other -- "$name"
      pastes 'to end that:'
      is "$status $output" "0 $name: resumed"
    done
  done
}

@test "the --run-now that --resume suggests can be pasted, even if --resume has -u" {
  mkdir "$T/bin"
  ln -s "$RLOCK" "$T/bin/rlock"
  printf '%s\n' "RLOCK_URL=$RLOCK_URL" RLOCK_CONFIG=/dev/null "PATH=$T/bin:/usr/bin:/bin" \
    "$DAILY (rlock -k $K --max-run 1h) touch $T/done" >"$T/jobs"
  "$RLOCK" --crontab "$T/jobs" >"$T/installed"
  printf '#!/bin/sh\ncat "%s"\n' "$T/installed" | install /dev/stdin "$T/bin/crontab"
  pause "$K"
  is_skipped
  resume "$K" -u "$RLOCK_URL"
  PATH=$T/bin:$PATH pastes 'to run it now:'
  is "$status" 0
  [[ -e $T/done ]]
}

@test "the manual's user can pause, wait, be skipped and resume, and ACL LOG stays empty" {
  add_manuals_user
  r acl log reset
  export RLOCK_URL=unix://jobs:secret@$REDIS_SOCK
  hold_as a "${JOB[@]}" -k z
  waits
  pause_and_wait '*' -t 1h
  ended "$WAITER"
  is "$status" 75
  finish a 3
  ended "$PAUSER"
  is "$status" 0
  is_skipped
  hold
  pause "$K" -n --note second
  names_other "$HOLDER"
  let_go
  resume "$K" --note second
  resume '*'
  is "$status $(paused)" '0 '
  starts
  is "$(r acl log)" ''
}
