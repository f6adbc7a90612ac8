#!/usr/bin/env bats
# How --list and --overdue find locks on a server that has many other keys, or is far away.
# shellcheck disable=SC2016

load ../lib/net
load ../lib/pty

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() {
  rlock_setup
  r flushall >/dev/null
}
teardown() {
  pty_stop
  rlock_teardown
}

scans() { r info commandstats | awk -F '[=,]' '/^cmdstat_scan:/ { n = $2 } END { print n + 0 }'; }

# listed ARGUMENTS...: prints the exit status and the output, without the durations, which change.
listed() {
  try to_files "$RLOCK" "$@"
  echo "$status"
  sed -E 's/ +[0-9.]+ (s|min|h|d)\b/ TIME/g' "$T/out"
}

# finds_like_a_scan LINES VERB NAME [OPTIONS...]: a bracket makes the name a pattern.
finds_like_a_scan() {
  local by_name
  r config resetstat >/dev/null
  by_name=$(listed "${@:2}")
  is "$(scans)" 0
  is "$(lines "$T/out")" "$1"
  is "$by_name" "$(listed "$2" "[${3:0:1}]${3:1}" "${@:4}")"
  is "$(scans)" 1
}

@test "a name without a wildcard needs no scan, and gives the list that a scan gives" {
  local name
  "$RLOCK" --acquire -k held -t 1h >/dev/null
  "$RLOCK" --acquire -k held2 -t 1h >/dev/null
  "$RLOCK" -k history --history 3 true
  "$RLOCK" -k 'a{tag}' --every 1h true
  "$RLOCK" -k schedules --every 1h true
  "$RLOCK" -k schedules --every "$(date -d '13 hours ago' '+%-M %-H * * *')" --force true
  r set 'rlock:job:{lock:old}' '3600000 3600000 0 1 0 ' >/dev/null # as version 0.1.0 stores a job
  r rpush lock:foreign x >/dev/null
  for name in held history 'a{tag}' schedules foreign; do finds_like_a_scan 2 --list "$name"; done
  finds_like_a_scan 2 --list lock:held --prefix ''
  finds_like_a_scan 2 --overdue old

  "$RLOCK" -k once --once 1h --fence true
  r zadd 'rlock:queue:{lock:queue}' 1 x >/dev/null
  for name in hel once queue; do finds_like_a_scan 0 --list "$name"; done
  for name in held history schedules missing; do finds_like_a_scan 0 --overdue "$name"; done
}

@test "several names are listed once each, in order, and need no permission to scan" {
  local name url=unix://monitor:pw@$REDIS_SOCK
  r acl setuser monitor on '>pw' '~lock:*' '~rlock:*' +@all -scan >/dev/null
  for name in a b c; do "$RLOCK" -k "$name" --every 1h true; done
  is "$("$RLOCK" -u "$url" --list c a missing c | cut -d ' ' -f 1 | xargs)" 'KEY a c'

  try "$RLOCK" -u "$url" --overdue a missing
  is "$status ${#lines[@]}" '1 1'
  [[ $output == *"matches the pattern 'missing'"* ]]
}

# names_like_a_scan LINES VERB ARGUMENTS...: one of the names has to be 'a', so that the pattern '[a]'
# forces a scan, but adds no lock.
names_like_a_scan() {
  local by_name
  r config resetstat >/dev/null
  by_name=$(listed "${@:2}"; cat "$T/err")
  is "$(calls 'exists|scan') $(lines "$T/out")" "0 $1"
  is "$by_name" "$(listed "${@:2}" '[a]'; cat "$T/err")"
}

@test "each name costs one script and no other command, whether its lock exists or not" {
  local name verb
  for name in n{1..40}; do "$RLOCK" -k "$name" --every 1h true; done
  "$RLOCK" --list n1 >/dev/null # the server knows the script from now on
  for verb in --list --overdue; do
    r config resetstat >/dev/null
    try "$RLOCK" "$verb" n{1..70} n{1..5}
    is "$(evals) $(calls 'exists|scan')" '70 0'
  done
  is "$status ${#lines[@]}" '1 30'
}

@test "only the names that a scan would find decide on the columns and their width" {
  local absent=(a-long-name-that-is-missing a-long-name-with-only-a-waiter a-long-name-with-only-a-success '')
  r zadd "rlock:queue:{lock:${absent[1]}}" 1 x >/dev/null
  "$RLOCK" -k "${absent[2]}" --once 1h --fence true
  r set lock: x >/dev/null
  "$RLOCK" --acquire -k a -t 1h >/dev/null
  names_like_a_scan 2 --list "${absent[@]}" a
  unsaid 'JOB|LAST RUN' "$T/out"

  # The lock that needs a column comes in a later batch than the first row.
  "$RLOCK" -k with-history --history 3 true
  names_like_a_scan 3 --list "${absent[@]}" m{1..40} with-history a
  said "$T/out" '^KEY +MODE .* LAST RUN'
  "$RLOCK" -k with-a-schedule --every 1h true
  names_like_a_scan 3 --list "${absent[@]}" m{1..40} with-a-schedule a
  said "$T/out" '^KEY +JOB '
}

@test "--overdue with names is as wide as the longest job, and ignores other locks" {
  r set 'rlock:job:{lock:a}' '3600000 3600000 0 1 0 ' >/dev/null
  "$RLOCK" -k a-healthy-job --every 1h true
  "$RLOCK" --acquire -k a-held-lock-with-a-longer-name -t 1h >/dev/null
  names_like_a_scan 2 --overdue a-held-lock-with-a-longer-name a a-healthy-job a-missing-job a
  is "$(lines "$T/err")" 2
}

@test "names find a hold-back, foreign keys and very long names like a scan, but no extra key of a lock" {
  local long
  printf -v long '%05000d' 0
  "$RLOCK" -k a --every 1h true
  r set 'rlock:outage:{lock:held-back}' wait px 3600000 >/dev/null
  r set lock:string x >/dev/null
  r hset lock:hash x y >/dev/null
  r set "lock:$long" x >/dev/null
  names_like_a_scan 6 --list a held-back string hash "$long" "1$long"

  r set a x >/dev/null
  names_like_a_scan 3 --list --prefix '' a lock:string lock:hash 'rlock:period:{lock:a}'
}

@test "a name that the user may not access makes --list and --overdue exit with 77" {
  local verb
  r acl setuser narrow on '>pw' '~lock:a' '~rlock:*:{lock:a}' +@all >/dev/null
  "$RLOCK" -k a --every 1h true
  for verb in --list --overdue; do
    "$RLOCK" -u "unix://narrow:pw@$REDIS_SOCK" "$verb" a
    try to_files "$RLOCK" -u "unix://narrow:pw@$REDIS_SOCK" "$verb" a b
    is "$status $(lines "$T/out")" '77 0'
    said "$T/err" NOPERM
  done
}

@test "each kind of wildcard still matches next to a plain name" {
  local name
  for name in a bc; do "$RLOCK" -k "$name" --every 1h true; done
  for name in 'b*' 'b?' 'b[c]' 'b\c'; do
    is "$("$RLOCK" --list a "$name" | cut -d ' ' -f 1 | xargs)" 'KEY a bc'
  done
}

# compared ARGUMENTS...: runs rlock, and writes the pattern of each call of fnmatch to $T/compared.
compared() {
  : >"$T/compared"
  try to_files env LD_PRELOAD="$RLOCK_PROGS/count_fnmatch" FNMATCH_LOG="$T/compared" \
    ASAN_OPTIONS="${ASAN_OPTIONS:-}:verify_asan_link_order=0" "$RLOCK" "$@"
}

@test "only a pattern with a wildcard is tried on each lock, on a server and with local:" {
  local name names=(n{1..20})
  for name in "${names[@]}" other; do "$RLOCK" -k "$name" --every 1h true; done

  compared --list "${names[@]}"
  is "$status $(lines "$T/out") $(lines "$T/compared")" '0 21 0'
  compared --overdue "${names[@]}" 'o*' 'o*'
  is "$status $(sort -u "$T/compared")" '0 o*'
  between 1 "$(lines "$T/compared")" 42

  for name in n1 n2 other; do K=$name hold_as "$name" -u "local:$T/locks"; done
  compared -u "local:$T/locks" --list "${names[@]}" 'o*'
  is "$status $(cut -d ' ' -f 1 "$T/out" | xargs)" '0 KEY n1 n2 other'
  unsaid '^n' "$T/compared"
}

@test "--overdue reports each operand without a job, in the given order, and as often as it is given" {
  "$RLOCK" -k a --every 1h true
  try "$RLOCK" --overdue z a 'a*' 'y*' a z '[a]' 'a*' b
  is "$status $(cut -d "'" -f 2 <<<"$output" | tr '\n' ' ')" '1 z y* z b '
}

# far_among_many MS: one job next to 100,000 other keys, behind a proxy with this delay.
far_among_many() {
  r eval 'for i = 1, 100000 do redis.call("SET", "other:" .. i, "") end' 0 >/dev/null
  "$RLOCK" -k nightly --every 1h true
  proxy_start
  proxy delay "$1"
  export RLOCK_URL=$PROXY_URL
}

@test "a scan of a distant server asks for more than a thousand keys at a time" {
  far_among_many 20
  r config set slowlog-log-slower-than 0 >/dev/null
  r config set slowlog-max-len 1000 >/dev/null
  "$RLOCK" --list >"$T/out"
  r config set slowlog-log-slower-than 10000 >/dev/null
  said "$T/out" '^nightly '
  between 1001 "$(r slowlog get 1000 | sed -n '/^COUNT$/{n;p}' | sort -n | tail -1)" 10000
}

@test "at a terminal, a long scan shows its progress, and erases it before the list or after Ctrl-C" {
  far_among_many 1000
  pty_start
  types '"$RLOCK" --list --connect-timeout 60 --command-timeout 60'
  sees 'rlock: searching for locks: about [1-9]\d*000 keys scanned'
  presses '\x03'
  sees '\^C.*\x1b\[K'
  prompts 130

  types '"$RLOCK" --list --connect-timeout 60 --command-timeout 60'
  sees 'keys scanned'
  proxy delay 0
  sees '\x1b\[K\r?\x1b\[KKEY .*\nnightly '
  prompts 0
}

@test "a long scan shows no progress in the background, in a script or in a file" {
  far_among_many 80
  pty_start
  types '"$RLOCK" --list >"$T/a" & sh -c "\"\$RLOCK\" --list; :" >"$T/b"; "$RLOCK" --list &>"$T/c"; wait; echo >"$T/end"'
  wait_file "$T/end" 60
  unseen searching
  is "$(cat "$T"/[abc] | cut -d ' ' -f 1 | xargs)" 'KEY nightly KEY nightly KEY nightly'
}

@test "a lock is found by its exact name, on a server and with local:, and a pattern matches as before" {
  local name
  for name in "${ODD_NAMES[@]}"; do
    "$RLOCK" -k "$name" --every 1h true
    is_found_by_name "$name"
    is "$("$RLOCK" -u "local:$T/locks" -k "$name" "$RLOCK" -u "local:$T/locks" --list --json -- "$name" |
      jq -r .key)" "$name"
    "$RLOCK" --forget -- "$name"
  done

  for name in 'purge[7]' purge7 purge8; do "$RLOCK" -k "$name" --every 1h true; done
  is "$("$RLOCK" --list --json 'purge[7]' | jq -r .key | xargs)" 'purge7 purge[7]'
  is "$("$RLOCK" --list --json 'purge\[7]' 'purge[8-9]' | jq -r .key | xargs)" 'purge8 purge[7]'
}
