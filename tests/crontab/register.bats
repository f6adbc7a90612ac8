#!/usr/bin/env bats
# --register.  `age` moves a job's record into the past, so it stands for the time that passes.
# shellcheck disable=SC2016 # for the shells within

load ../lock/schedule
load ../docs/docs
load ../lib/cluster
load own_host

teardown() {
  rlock_teardown
  [[ ! ${CLUSTER:-} ]] || cluster_stop
}

write() { convert "$@" >jobs.out; }
register() { try "${ON[@]}" rlock --register jobs.out "$@"; }

# as_cron: runs the last line of the file, which has no '%'.
as_cron() { "${ON[@]}" sh -c "$(tail -n 1 jobs.out | cut -d' ' -f6-)"; }

# due SCHEDULE: prints what --register says about the next time of a daily schedule, in $TZ.
due() {
  local minute hour at
  read -r minute hour _ <<<"$1"
  at=$(date -d "$hour:$minute" +%s)
  ((at > EPOCHSECONDS)) || at=$((at + 86400))
  date -d "@$at" '+due at %F %H:%M %Z'
}

# known [OPTIONS...]: prints the jobs that the server knows.
known() { "$RLOCK" --list --json "$@" | jq -r .key | sort | xargs; }

# --- what it stores ------------------------------------------------------------------------------

@test "--register prints an unknown job, which is new until its next time, and then overdue" {
  write "$DAILY $(mark -k db) $NOTE" "$DAILY (every host) $NOTE"
  try to_files "${ON[@]}" rlock --register jobs.out
  is "$status $(<out)$(<err)" "0 $K: $(due "$DAILY")"
  is "$(known) $(state)" "$K new 0"
  age 10
  is "$(state)" 'new 0'
  age 2
  is "$(state)" 'overdue 1'
  ran 0
}

@test "a registered job runs as usual, and then it is no longer new" {
  write "$DAILY $(mark) $NOTE"
  register
  age 24
  as_cron
  as_cron
  ran 1
  is "$(state)" 'ok 0'
}

@test "--overdue-after delays the alarm for a job that has never started" {
  write "$DAILY $(mark --overdue-after 3d) true"
  register
  age 71
  is "$(state)" 'new 0'
  age 24
  is "$(state)" 'overdue 1'
}

@test "a repeated call prints only what is new, and leaves the record of a known job as it is" {
  local record
  write "$DAILY $(mark) true"
  register
  age 1
  record=$(r get "rlock:schedules:{$L}")
  register
  is "$status $output" '0 '
  write "$DAILY (rlock -k other --max-run 1h) true" "$DAILY $(mark) true"
  register
  is "$status $output" "0 other: $(due "$DAILY")"
  is "$(r get "rlock:schedules:{$L}")" "$record"

  as_cron
  register
  is "$status $output $(state)" '0  ok 0'
}

@test "the recipe installs and registers a crontab, and --run-now finds the job" {
  here bin/crontab 'case $1 in -l) cat "$T/crontab" ;; *) cp "$1" "$T/crontab" ;; esac'
  printf '%s\n' "PATH=$JOB_PATH" "$DAILY $(mark) $NOTE" >./jobs
  try "${ON[@]}" sh -c 'rlock --crontab jobs >jobs.out && crontab jobs.out && rlock --register jobs.out'
  is "$status $output" "0 $K: $(due "$DAILY")"
  "${ON[@]}" rlock --run-now "$K"
  ran 1
  is "$(state)" 'ok 0'
}

# --- the alarms that it must not silence ---------------------------------------------------------

@test "a job whose line is lost stays known, and becomes overdue" {
  write "$DAILY $(mark) true"
  register
  as_cron
  write "$DAILY (rlock -k other --max-run 1h) true"
  register
  is "$status $(known) $(state)" "0 $K other ok 0"
  age 24
  register
  is "$status $(state)" '0 overdue 1'
}

@test "the job of a new file that cron ignores becomes overdue, however often it is registered" {
  write "$DAILY ann $(mark) true"
  install -m 664 jobs.out etc/cron.d/shop
  try "${ON[@]}" rlock --register /etc/cron.d/shop
  is "$status ${lines[1]}" "1 $K: $(due "$DAILY"), but cron may not start it"
  age 24
  register
  is "$status ${#lines[@]} $(state)" '1 1 overdue 1'
}

@test "after the server has lost its data, --overdue reports the named job, and --register prints it again" {
  write "$DAILY $(mark) true"
  register
  as_cron
  r flushall
  try "$RLOCK" --overdue "$K"
  is "$status" 1
  [[ $output == *"$K"* ]]
  register
  is "$status $output" "0 $K: $(due "$DAILY")"
}

# --- a changed schedule --------------------------------------------------------------------------

@test "a changed schedule is printed once, and the job is due at its new time instead of the old one" {
  write "$DAILY $(mark) true"
  as_cron
  write "$LATER $(mark) true"
  register
  is "$status $output" "0 $K: $(due "$LATER")"
  register
  is "$status $output" '0 '
  age 19
  is "$(state)" 'ok 0'
  age 2
  is "$(state)" 'overdue 1'
}

@test "a schedule that changes before the job's first start, or changes back, raises no false alarm" {
  write "$DAILY $(mark) true"
  register
  write "$LATER $(mark) true"
  register
  age 12
  is "$(state)" 'new 0'

  r flushall
  write "$LATER $(mark) true"
  as_cron
  cp jobs.out first
  write "$DAILY $(mark) true"
  register
  cp first jobs.out
  register
  age 19
  is "$status $(state)" '0 ok 0'
  age 2
  is "$(state)" 'overdue 1'
}

@test "a changed schedule does not clear the alarm of a job that has missed its time, failed or never started" {
  local before alarm
  for before in 'FAILS=0 as_cron; age 24' 'not as_cron' 'register; age 24'; do
    r flushall
    write "$DAILY $(mark) exit \${FAILS:-1}"
    eval "$before"
    alarm=$(state)
    is "$before: ${alarm#* }" "$before: 1"
    write "$LATER $(mark --overdue-after 30d) true"
    register
    register
    is "$before: $status $(state)" "$before: 0 $alarm"
  done
}

@test "a failed or refused run by hand does not clear the alarm of a job whose schedule has changed" {
  local before
  for before in : '"$RLOCK" --pause "$K"'; do
    r flushall
    write "$DAILY $(mark) true"
    as_cron
    age 24
    write "$LATER $(mark --attempts 3) false"
    register
    cp jobs.out ./crontab
    eval "$before"
    not "${ON[@]}" rlock --run-now "$K"
    try "$RLOCK" --resume "$K"
    is "$before: $(state)" "$before: overdue 1"
  done
}

@test "a changed schedule with a shorter --overdue-after is not overdue before its first time" {
  write "$DAILY $(mark) true"
  as_cron
  age 4
  write "$LATER $(mark --overdue-after 2h) true"
  register
  is "$(state)" 'ok 0'
  age 19
  is "$(state)" 'ok 0'
  age 2
  is "$(state)" 'overdue 1'
}

@test "a run by hand that a pause refuses is not a missed run, and does not hide one" {
  write "$DAILY $(mark) true"
  register
  cp jobs.out ./crontab
  "$RLOCK" --pause "$K"
  not "${ON[@]}" rlock --run-now "$K"
  is "$("$RLOCK" --resume "$K") $(state)" "$K: resumed new 0"

  "$RLOCK" --pause "$K"
  not as_cron
  "$RLOCK" --resume "$K" >out
  said out "^$K: a run was skipped at "
}

@test "--register does not end a pause" {
  write "$DAILY $(mark) $NOTE"
  register
  "$RLOCK" --pause "$K" -t 1d
  write "$LATER $(mark) $NOTE"
  register
  try as_cron
  is "$status $(state)" '75 paused 0'
  ran 0
}

# --- time zones ----------------------------------------------------------------------------------

# In Etc/GMT-5, the job's time comes five hours earlier than in UTC.
@test "the job is due in the host's time zone, whatever TZ the caller or the crontab has" {
  write TZ=Etc/GMT-5 "$DAILY $(mark) true"
  try "${ON[@]}" TZ=Etc/GMT-8 CRON_TZ=Etc/GMT+8 rlock --register jobs.out
  is "$status $output" "0 $K: $(due "$DAILY")"
  age 10
  is "$(state)" 'new 0'
  age 2
  is "$(state)" 'overdue 1'

  r flushall
  ln -s /usr/share/zoneinfo/Etc/GMT+3 etc/localtime
  register
  is "$status $output" "0 $K: $(TZ=Etc/GMT+3 due "$DAILY")"
}

@test "with CRON_TZ, which Debian's cron ignores, the job is due at the later of its two times" {
  write CRON_TZ=Etc/GMT-5 "$DAILY $(mark) true"
  register
  is "$status $output" "0 $K: $(due "$DAILY")"
  age 10
  is "$(state)" 'new 0'

  r flushall
  write CRON_TZ=Etc/GMT+5 "$DAILY $(mark) true"
  register
  is "$status $output" "0 $K: $(TZ=Etc/GMT+5 due "$DAILY")"
  age 15
  is "$(state)" 'new 0'
  age 2
  is "$(state)" 'overdue 1'
}

@test "a first run in the host's time zone corrects the time that CRON_TZ has suggested" {
  needs_faketime
  write CRON_TZ=Etc/GMT+5 "$(daily 0) $(mark) $NOTE"
  clock_shows -1h
  printf '%s\n' "${CLOCK[@]}" >>etc/environment
  try "${ON[@]}" "${CLOCK[@]}" rlock --register jobs.out
  is "$status $output" "0 $K: $(TZ=Etc/GMT+5 due "$(tail -n 1 jobs.out)")"
  CRON_TZ=Etc/GMT+5 as_cron
  ran 1
  age 23
  is "$(state)" 'ok 0'
  age 2
  is "$(state)" 'overdue 1'
}

@test "an unknown CRON_TZ is ignored, and a time zone in the schedule wins" {
  write CRON_TZ=Nowhere/Land "$DAILY $(mark) true" \
    "$DAILY (every host) rlock -k own --every 'CRON_TZ=Etc/GMT-5 $DAILY' true"
  try to_files "${ON[@]}" rlock --register jobs.out
  is "$status $(<out)" "0 $K: $(due "$DAILY")"$'\n'"own: $(TZ=Etc/GMT-5 due "$DAILY")"
}

# --- the file ------------------------------------------------------------------------------------

@test "it reads standard input, a user's crontab and one for /etc/cron.d, with and without tests" {
  local user
  add_users www-data rlock
  for user in '' www-data rlock; do
    r flushall
    write "$DAILY $user (rlock -k a --max-run 1h) true" "$DAILY $user false && (rlock -k b --max-run 1h) true" \
      SHELL=/bin/bash "@daily $user test -e x || exit 0; (/opt/rlock -k c --max-run 1h) echo \$HOME 5\\%"
    try "${ON[@]}" rlock --register - <jobs.out
    is "$user $status ${#lines[@]} $(known)" "$user 0 3 a b c"
  done
}

@test "a byte order mark, CRLF or a missing last newline changes nothing" {
  local change
  convert RLOCK_PREFIX=shop: "RLOCK_URL=$RLOCK_URL" "$DAILY $(mark) true" >plain
  for change in 's/^/\xef\xbb\xbf/' 's/\n/\r\n/g' 's/\n$//' 's/^/# gr\xfc\xdfe\n/'; do
    r flushall
    perl -0pe "$change" plain >jobs.out
    register
    is "$change $status $output $(known --prefix shop:)" "$change 0 $K: $(due "$DAILY") $K"
  done
}

# A long prefix makes the shortest lines grow the most.
@test "--register and --run-now read a converted file of more than 1 MiB, from a file or a pipe" {
  local prefix
  prefix=$(printf 'p%0500d:' 0)
  convert "RLOCK_PREFIX=$prefix" "$(seq -f "$DAILY (rlock -k job%g --max-run 1h) echo done" 2000)" >jobs.out
  between $((1024 * 1024 + 1)) "$(wc -c <jobs.out)" 2000000
  register
  is "$status ${#lines[@]} ${lines[1999]}" "0 2000 job2000: $(due "$DAILY")"
  try "${ON[@]}" sh -c 'cat jobs.out | rlock --register -'
  is "$status $output" '0 '

  cp jobs.out ./crontab
  try "${ON[@]}" rlock --run-now job2000
  is "$status $output" '0 done'
  rm ./crontab
  become ann 0
  sed 's/ PATH=/ ann&/' jobs.out >etc/cron.d/large
  try "${ON[@]}" rlock --run-now job1999
  is "$status $output" '0 done'
}

@test "a setting whose name no variable can have is skipped" {
  write '"A=B"=1' "''=2" "$DAILY $(mark) true"
  register
  is "$status $output" "0 $K: $(due "$DAILY")"
}

@test "endless input is 64" {
  try "${ON[@]}" sh -c 'yes "# a comment" 2>/dev/null | rlock --register -'
  is "$status $output" '64 rlock: cannot read standard input: it is longer than 64 MiB'
}

@test "a file that is unreadable or not converted is 64" {
  register
  is "$status $output" '64 rlock: cannot read jobs.out: No such file or directory'
  install -m 0 /dev/null jobs.out
  register
  is "$status $output" '64 rlock: cannot read jobs.out: Permission denied'
  rm -f jobs.out

  for text in '' "$DAILY $(mark) true" "$DAILY rlock -k a --every @daily true" 'error: rlock --crontab has failed'; do
    echo "$text" >jobs.out
    register
    is "$status $output" '64 rlock: jobs.out is not a converted crontab (give --register the output of rlock --crontab)'
  done
  is "$(r dbsize)" 0
}

@test "a mistake in a later line is 64, and changes nothing" {
  write "$DAILY $(mark) true" MAILTO=ops "$DAILY (every host) rlock -k b --every @daily -t soon true"
  register
  is "$status ${#lines[@]} $(r dbsize)" '64 1 0'
  [[ $output == "rlock: jobs.out:5: option -t: 'soon' "* ]]
}

@test "a line by hand with a variable or a duration gets a warning, and the other jobs are registered" {
  local warning='is watched only from its first start, because'
  write "$DAILY (every host) rlock -k shard-\$N --every @daily true" \
    "$DAILY (every host) RLOCK_PREFIX=other: rlock -k assigned --every @daily true" \
    "$DAILY (every host) rlock -k duration --every 1d true" \
    "$DAILY (every host) rlock -k plain true" \
    "$DAILY (every host) rlock -k hand --every '$DAILY' echo \$N >log 2>&1"
  try to_files "${ON[@]}" rlock --register jobs.out
  is "$status $(<out) $(known)" "0 hand: $(due "$DAILY") hand"
  diff - err <<END
rlock: jobs.out:3: warning: the job 'shard-\$N' $warning its line may set or use a variable
rlock: jobs.out:4: warning: the job 'assigned' $warning its line may set or use a variable
rlock: jobs.out:5: warning: the job 'duration' $warning a duration has no scheduled times
END
}

@test "a line by hand is registered despite a short flag, but not after a step that may set the prefix" {
  write "$DAILY (every host) rlock -n -k $K -q --every '$DAILY' true" \
    "$DAILY (every host) . ./env; rlock -k sourced --every '$DAILY' true" \
    "$DAILY (every host) rlock -k late --every '$DAILY' -q --prefix \$P true"
  register
  is "$status $(r keys '*job*')" "0 rlock:job:{$L}"
  is "$(grep -o "'[a-z]*' is watched only from its first start" <<<"$output" | cut -d"'" -f2 | xargs)" 'sourced late'
}

@test "a file without such jobs is 0, and needs no server" {
  write "RLOCK_URL=unix://$T/none" "$DAILY (every host) true"
  register
  is "$status $output" '0 '
  register more
  is "$status $output" "64 rlock: unexpected argument 'more': --register takes one file"
}

# --- the server ----------------------------------------------------------------------------------

@test "each job goes to the server and the prefix of its line, and not to the caller's" {
  local job="--max-run 1h) true"
  echo "url = $RLOCK_URL?db=2" >other.conf
  write "$DAILY (rlock -k a $job" RLOCK_PREFIX=shop: "$DAILY (rlock -k b $job" \
    "RLOCK_CONFIG=$T/other.conf" "$DAILY (rlock -k c $job" "RLOCK_URL=$RLOCK_URL?db=3" "$DAILY (rlock -k d $job" \
    "$DAILY (every host) rlock -k e --prefix hand: --every @daily true" \
    "$DAILY (every host) rlock -k f --prefix hand: -u '$RLOCK_URL?db=4' --every @daily true"
  try "${ON[@]}" RLOCK_URL="$RLOCK_URL?db=5" RLOCK_PREFIX=caller: RLOCK_CONFIG=/nonexistent RLOCK_TTL=x \
    rlock --register jobs.out
  is "$status ${#lines[@]} $(grep -c 'warning: --register ignores your' <<<"$output")" '0 9 3'
  is "$(for db in 0 2 3 4 5; do r -n $db keys 'rlock:schedules:*' | sed -n "s/.*{\(.*\)}/$db:\1/p" | sort; done | xargs)" \
    '0:lock:a 0:shop:b 2:shop:c 3:hand:e 3:shop:d 4:hand:f'

  register -u "$RLOCK_URL"
  is "$status" 64
  [[ $output == *"(the crontab has the job's options and its server)" ]]
}

@test "the settings of /etc/environment count, as they do for the job" {
  echo 'export RLOCK_PREFIX="host:"' >>etc/environment
  write "$DAILY $(mark) true"
  register
  is "$status $(known --prefix host:)" "0 $K"
}

@test "an unreachable server is 69, after the jobs of an earlier server, and a wrong password 77" {
  write "$DAILY $(mark) true" "RLOCK_URL=unix://$T/none" "$DAILY (rlock -k b --max-run 1h) true"
  try to_files "${ON[@]}" rlock --register jobs.out
  is "$status $(<out)" "69 $K: $(due "$DAILY")"
  said err "$T/none.*No such file"

  write "RLOCK_URL=unix://nobody:hunter2@$REDIS_SOCK" "$DAILY $(mark) true"
  register
  is "$status" 77
  [[ $output == *WRONGPASS* && $output != *hunter2* ]]
}

@test "the manual's user may register, and the server sees nothing of a command or a setting" {
  eval "$(manual_section 'USERS AND PERMISSIONS' | setuser_command)"
  r acl log reset
  bg "$REDIS_CLI" -s "$REDIS_SOCK" monitor >seen
  wait_line seen OK
  for schedule in "$DAILY" "$LATER"; do
    write "RLOCK_URL=unix://jobs:secret@$REDIS_SOCK" PRIVATE=private "$schedule private && $(mark) private"
    register
    is "$status $output" "0 $K: $(due "$schedule")"
  done
  r echo end
  wait_line seen '"end"'

  is "$(r acl log)" ''
  said seen "lua.*\"SET\" \"rlock:schedules:\{$L\}\""
  unsaid "private|PRIVATE|$T/bin" seen
}

@test "1,000 jobs need one connection, and fewer than 50 round trips" {
  convert "$(seq -f "$DAILY (rlock -k job%g --max-run 1h) true" 1000)" >jobs.out
  load_scripts
  r config resetstat
  try "${ON[@]}" env ASAN_OPTIONS=detect_leaks=0 strace -qq -o calls -e trace=connect,sendto,recvfrom rlock --register jobs.out
  is "$status ${#lines[@]} ${lines[999]}" "0 1000 job1000: $(due "$DAILY")"
  is "$(evals)" 1000
  is "$(grep -c "^connect.*$REDIS_SOCK" calls)" 1
  between 1 "$(grep -oE '^(sendto|recvfrom)' calls | uniq | grep -c sendto)" 49
}

@test "in a cluster, each job goes to its primary" {
  local node
  cluster_start
  convert "RLOCK_URL=$RLOCK_URL" "$(seq -f "$DAILY (rlock -k job%g --max-run 1h) true" 100)" >jobs.out
  register
  is "$status ${#lines[@]} ${lines[0]}" "0 100 job1: $(due "$DAILY")"
  is "$("$RLOCK" --list --json | jq -r .job_state | uniq -c | xargs)" '100 new'
  for node in 1 2 3; do between 1 "$(r_node $node dbsize)" 300; done
  register
  is "$status $output" '0 '
}
