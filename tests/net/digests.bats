#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# rlock names long scripts by their digests (EVALSHA), and copes with everything that refuses one.

load ../lib/net

setup() {
  redis_start --tcp
  rlock_setup
  add_user new +@all
  add_user old +@all -evalsha
  NEW=redis://new:pw@127.0.0.1:$REDIS_PORT OLD=redis://old:pw@127.0.0.1:$REDIS_PORT
}
teardown() {
  redis_thaw
  rlock_teardown
  redis_stop
}

JOB=(--every 1d --history 9)

add_user() { r acl setuser "$1" on '>pw' '~*' '&*' "${@:2}" >/dev/null; }

# Redis 7 has added the function with which a script asks for a permission.
needs_redis_7() { [[ $(r eval 'return redis.acl_check_cmd ~= nil' 0) ]] || skip 'the server is older than Redis 7'; }

has_more_calls() { (($(calls "$1") > $2)); }

# sent COMMAND...: runs it, and prints how many bytes the server has received from it.
sent() {
  r config resetstat >/dev/null
  "$@" >"$T/out" || return 1
  bytes
}

make_jobs() {
  local i
  for ((i = 1; i <= $1; i++)); do "$RLOCK" -k "job$i" "${JOB[@]}" true; done
}

# all_kinds_work URL: a job, its skip, a reader and the status, each with an empty script cache.
all_kinds_work() {
  local words got=()
  r flushall >/dev/null
  for words in "${JOB[*]} -n echo ran" "${JOB[*]} -n echo ran" '-s -n echo read' '--runs --json'; do
    r script flush >/dev/null
    # shellcheck disable=SC2086
    got+=("$(rl -u "$1" $words | sed 's/.*"outcome": "\([a-z]*\)".*/row-\1/' && echo "${PIPESTATUS[0]}")")
  done
  is "$(echo "${got[@]}" | xargs)" 'ran 0 0 read 0 row-ran 0'
}

# waits_through URL COMMAND...: a waiter checks the lock after COMMAND, and later gets it by a message.
waits_through() {
  hold -t 1h
  clock_ahead 600
  bg "${WITH_CLOCK[@]}" "$RLOCK" -v -u "$1" -k "$K" -c "echo >$T/ran" 2>"$T/err"
  local waiter=$PID
  listening 1
  "${@:2}" >/dev/null

  wait_until "$WAIT_BOUND" has_more_calls zrank "$(calls zrank)"
  listening 1
  postpone_timers "$waiter"
  let_go
  wait_file "$T/ran"
  unsaid 'poll|could not' "$T/err"
  rm "$T/ran"
}

@test "a skipped job, a reader and the status send about a kilobyte each" {
  needs_redis_7
  local url
  rl "${JOB[@]}" true
  rl -s true
  rl --runs
  for url in "$RLOCK_URL" "$NEW"; do
    between 500 "$(sent rl -u "$url" "${JOB[@]}" true)" 1600
  done
  between 1500 "$(sent rl -s true)" 2600
  between 300 "$(sent rl --runs)" 900
}

@test "a user with only a password uses digests, too" {
  rl "${JOB[@]}" true
  r config set requirepass secret
  export REDISCLI_AUTH=secret
  between 500 "$(sent rl "${JOB[@]}" true)" 1700
  r config set requirepass ''
  unset REDISCLI_AUTH
}

@test "--list sends less than 600 bytes for each of 100 jobs; an empty cache adds one script and one batch" {
  needs_redis_7
  local url
  make_jobs 100
  for url in "$RLOCK_URL" "$NEW"; do
    r script flush
    between 50000 "$(sent "$RLOCK" -u "$url" --list --json)" $(((100 + 32) * 600 + 14000))
    is "$(jq -r .key "$T/out" | sort -u | wc -l)" 100
    between 30000 "$(sent "$RLOCK" -u "$url" --list --json)" $((100 * 600))
    is "$(jq -r .key "$T/out" | sort -u | wc -l)" 100
  done
}

@test "a waiter's check takes a few hundred bytes, whether it is queued or polls" {
  needs_redis_7
  local user waiter
  add_user polls +@all -subscribe
  r set "$L" 'a lock without a lease, which waiters check often'
  bg "$REDIS_CLI" -s "$REDIS_SOCK" monitor >"$T/monitor"
  wait_line "$T/monitor" OK
  for user in new polls; do
    bg "$RLOCK" -u "${NEW/new/$user}" -k "$K" --note "$user" -- true
    waiter=$PID
    wait_until "$WAIT_BOUND" eval '(($(requests_of "$user" | wc -l) >= 6))'
    requests_of "$user" | sed -n 6p >"$T/check"
    said "$T/check" '"EVALSHA"'
    between 200 "$(wc -c <"$T/check")" 600
    kill "$waiter"
    ended "$waiter"
  done
}

# requests_of NOTE: the scripts that a waiter has sent, from MONITOR.
requests_of() { grep "\"entry\" \"[^\"]*:$1\"" "$T/monitor"; }

@test "everything works with an empty script cache, and leaves nothing in the ACL LOG" {
  local url
  for url in "$RLOCK_URL" "$NEW" "$OLD"; do all_kinds_work "$url"; done
  is "$(r acl log)" ''
}

@test "a user without +evalsha never tries it" {
  make_jobs 3
  r config resetstat
  is "$("$RLOCK" -u "$OLD" --list --json | jq -r .key | xargs)" 'job1 job2 job3'
  waits_through "$OLD" true
  is "$(r acl log)" ''
}

@test "a waiter stays subscribed if the server forgets its scripts" {
  waits_through "$NEW" r script flush
}

@test "a waiter stays subscribed if it loses +evalsha, and tries it only once more" {
  needs_redis_7
  waits_through "$NEW" r acl setuser new -evalsha
  is "$(r acl log | grep -A1 -xE 'count|object' | grep -vE '^(count|object|--)$' | xargs)" '1 evalsha'
}

@test "a default user without +evalsha and without a password works" {
  r acl setuser default -evalsha
  all_kinds_work "$RLOCK_URL"
}

@test "a server without EVALSHA works" {
  redis_stop
  redis_start --rename-command EVALSHA ''
  RLOCK_URL=unix://$REDIS_SOCK
  all_kinds_work "$RLOCK_URL"
  waits_through "$RLOCK_URL" true
}

@test "a proxy that refuses EVALSHA without naming it works" {
  bg python3 -I -S "$RLOCK_TESTS/progs/rewrite.py" "$T/sock" "$REDIS_SOCK" EVALSHA UNKNOWN >"$T/up"
  wait_file "$T/up"
  all_kinds_work "unix://$T/sock"
  is "$(r info errorstats | grep -c '^errorstat_ERR')" 1
}

@test "a proxy that closes the connection at EVALSHA works, even with -n" {
  bg python3 -I -S "$RLOCK_TESTS/progs/closes_at.py" "$T/sock" "$REDIS_SOCK" EVALSHA >"$T/up"
  wait_file "$T/up"
  all_kinds_work "unix://$T/sock"
  is "$(rl -u "unix://$T/sock" -n --connect-timeout 60 "${JOB[@]}" --force echo ran)" ran
  waits_through "unix://$T/sock" true
  said "$T/up" closed
}

@test "a run with a short -w sends the whole script at once" {
  local url
  for url in "$RLOCK_URL" "$NEW"; do
    r script flush
    r config resetstat
    rl -u "$url" -w 30 --command-timeout 60 "${JOB[@]}" --force true
    is "$(calls evalsha)" 0
  done
}

@test "the release of a job works at the first try on a server that has forgotten its scripts" {
  rl "${JOB[@]}" -- sh -c '"$REDIS_CLI" -s "$REDIS_SOCK" script flush; "$REDIS_CLI" -s "$REDIS_SOCK" config resetstat'
  is "$(calls eval) $(calls evalsha)" '1 0'
  is "$(rl --runs --json | jq -r .outcome)" ran
}

@test "a refused digest is not repeated after the release that undoes it" {
  proxy_start
  proxy mute
  bg "$RLOCK" -u "$PROXY_URL" -k "$K" -s --connect-timeout 60 -- touch "$T/ran"
  wait_until "$WAIT_BOUND" eval '(($(calls evalsha) == 1))'
  kill "$PID"
  wait_until "$WAIT_BOUND" eval '(($(calls eval) >= 2))'
  proxy pass
  ended "$PID"
  is "$status" 143
  no_trace
  [ ! -e "$T/ran" ]
}
