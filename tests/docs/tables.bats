#!/usr/bin/env bats
# What the manual lists, against what the program does.
# What the shells within are to expand stands in single quotes.
# shellcheck disable=SC2016,SC2034,SC2153,SC2317

load ../lib/rlock
load docs

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() {
  rlock_setup
  cd "$T" || return
}
teardown() { rlock_teardown; }

status_64() { try "$RLOCK" -k "$K"; }
status_69() { try "$RLOCK" -n -k "$K" -u "unix://$T/none" true; }
status_71() { # with few enough descriptors, but enough to be loaded
  local n
  for n in 4 5 6 7 8 9; do
    try bash -c 'for fd in /proc/self/fd/*; do
        fd=${fd##*/}
        ((fd > 2)) && eval "exec $fd>&-"
      done
      exec prlimit --nofile="$0" "$@"' "$n" "$RLOCK" -n -k "$K" true
    [[ $status == 71 ]] && return
  done
}
status_75() { hold && try "$RLOCK" -n -k "$K" true; }
status_76() { try "$RLOCK" -k "$K" -- "$REDIS_CLI" -s "$REDIS_SOCK" del "$L"; }
status_77() { try "$RLOCK" -n -k "$K" -u "unix://nobody:x@$REDIS_SOCK" true; }
status_78() { r rpush "$L" x && try "$RLOCK" -n -k "$K" true; }
status_124() { try "$RLOCK" -k "$K" --max-run 0.1 sleep 20; }
status_126() { try "$RLOCK" -k "$K" /etc; }
status_127() { try "$RLOCK" -k "$K" no-such-command-anywhere; }

@test "EXIT STATUS: each status that can be provoked" {
  local n seen=0
  for n in $(manual_statuses); do
    [[ $n == 70 ]] && continue # a bug
    K=k.$n L=lock:k.$n
    "status_$n"
    is "$status" "$n"
    seen=$((seen + 1))
  done
  is "$seen" "$(declare -F | grep -c ' status_[0-9]')"
}

@test "EXIT STATUS: the command's status passes, and a signal to it or to a waiter gives 128+N" {
  try "$RLOCK" -k "$K" -- sh -c 'exit 5'
  is "$status" 5
  try "$RLOCK" -k "$K" -- sh -c 'kill -KILL $$'
  is "$status" 137
  hold
  bg "$RLOCK" -k "$K" true
  wait_waiters 1
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 143
}

@test "EXIT STATUS: the manual and the program know the same ones" {
  is "$(sed -n 's/^#define STATUS_[A-Z]* \([0-9]*\)$/\1/p' \
    "$RLOCK_TESTS/../src/output/exit_status.c" | grep -v 128 | sort -n | line)" \
    "$(manual_statuses | line)"
}

line() { tr '\n' ' ' | sed 's/ $//'; }

@test "KEYS ON THE SERVER: the hash of --shard, as other programs are told to find it" {
  local count=0 line
  while IFS= read -r line; do
    count=$((count + 1))
    is "$(sh -c "$line")" 8
  done < <(manual_section 'KEYS ON THE SERVER' | sed -n 's/\\e/\\/g; /^p[a-z0-9]* -[ce] /p')
  is "$count" 2
  try "$RLOCK" -k stock --shard user42/10 -- sh -c 'echo "$RLOCK_KEY $RLOCK_SHARD $("$@")"' x \
    "$REDIS_CLI" -s "$REDIS_SOCK" keys 'lock:stock*'
  is "$status $output" '0 stock 8 lock:stock:8'
}

@test "KEYS ON THE SERVER: they are those that are listed" {
  local run
  run='"$RLOCK" -n -k deploy:prod -- sh -c "\"$REDIS_CLI\" -s \"$REDIS_SOCK\" keys \"*\""'
  r flushall >/dev/null
  K=deploy:prod L=lock:deploy:prod Q='rlock:queue:{lock:deploy:prod}'
  "$RLOCK" -k "$K" --once 1m --fence true
  "$RLOCK" -k "$K" --every 1h --history 1 true
  "$RLOCK" --pause "$K"
  bg "$RLOCK" -k "$K" --on-lost retake -- sh -c "echo \$\$ >pid; $run >keys; exec sleep 30"
  wait_pidfile pid
  wait_key 'rlock:outage:{lock:deploy:prod}'
  bg "$RLOCK" -k "$K" true
  wait_waiters 1
  bg "$RLOCK" -k "$K" --supersede true
  wait_key 'rlock:newest:{lock:deploy:prod}'
  K=deploy:prod.b hold
  "$RLOCK" --stop deploy:prod.b
  K=deploy:prod.c hold --token "$("$RLOCK" --acquire -k deploy:prod.c -t 1m)"
  try "$RLOCK" -k deploy:prod.d sh -c 'sleep 30 >/dev/null 2>&1 & echo $! >step; kill $$'
  wait_until "$WAIT_BOUND" eval '[[ $(r keys "rlock:kept:*") ]]'
  kill "$(<step)"
  wait_no_key lock:deploy:prod.d
  # The nested run is over: its holds are gone, who waits is there.
  is "$(r keys '*' | sed 's/\.[bd]}:[0-9a-f]\{32\}$/}:DIGITS/; s/prod\.c/prod/' | cat - keys | sort -u)" "$(manual_section 'KEYS ON THE SERVER' |
    sed -n 's/^\.It \(r*lock:[^ ]*\) Ta .*/\1/p' | sort)"
  # The source knows no key that these runs have not created.
  is "$(manual_section 'KEYS ON THE SERVER' | grep -c '^\.It r*lock:')" \
    "$(grep -c '^.KEY_[A-Z]*,' "$RLOCK_TESTS/../src/protocol/keys.h")"
}

@test "ENVIRONMENT: the command gets the variables that are listed, no others" {
  local given url
  given=$(manual_section 'ENVIRONMENT VARIABLES' |
    awk '/^sets these variables/ { on = 1 } on && /^\.El/ { exit } on && /^\.It Ev/ { print $3 }' | sort | line)
  # Compared with the environment of rlock itself: what is not rlock's is in both.
  url=$RLOCK_URL
  unset RLOCK_URL
  export RLOCK_OF_OTHERS=1
  env | sed 's/=.*//' | sort >before
  "$RLOCK" -u "$url" -k "$K" -j 2 --fence --shard a/1 env | sed 's/=.*//' | sort >after
  is "$(comm -13 before after | line)" "$given"
  export RLOCK_URL=$url
  is "$(RLOCK_FENCE=1 RLOCK_SLOT=1 RLOCK_SHARD=1 "$RLOCK" -k "$K" env |
    grep -cE '^RLOCK_(FENCE|SLOT|SHARD)=')" 0
}

@test "FORMATS: the outcomes that are listed are those that the program knows" {
  is "$(manual_section 'THE REPORT' | sed -n 's/^\.It Cm \([a-z]*\) Ta .*/\1/p' | sort | line)" \
    "$(sed -n '/^exit_status_outcome_word/,$s/.*return "\([a-z]*\)";.*/\1/p' \
      "$RLOCK_TESTS/../src/output/exit_status.c" | sort -u | line)"
}

# listed_in SECTION: the words of its first list.
listed_in() {
  manual_section "$1" | awk '/^\.El/ { exit } sub(/^\.It Cm /, "")' | tr -d ',' | tr -s ' ' '\n' | line
}

@test "FORMATS: the metrics that are listed are those that are written, in that order" {
  "$RLOCK" -k "$K" --metrics "$T/metrics" true
  is "$(sed -n 's/^# TYPE \([a-z_]*\) .*/\1/p' "$T/metrics" | line)" "$(listed_in METRICS)"
}

@test "FORMATS: the report has the members that are listed, in that order" {
  local listed
  listed=$(listed_in 'THE REPORT')
  "$RLOCK" -k "$K" --report "$T/report" true
  is "$(python3 -c 'import json, sys; print(*json.load(sys.stdin))' <"$T/report")" "$listed"
  is "$(grep -o ': null' "$T/report" | grep -c .)" 8
  # They are: signal stopped_by fence slot gap_ms holder failed_key message.
}

# printed OPTIONS...: the names in the JSON object that rlock prints, in order.
printed() { "$RLOCK" "$@" --json | python3 -c 'import json, sys; print(*json.load(sys.stdin))'; }

# object OPTION: the names that OTHER OBJECTS lists for it.
object() {
  manual_section 'OTHER OBJECTS' | awk -v name="$1" '/^\.It/ { on = index($0 " ", " Fl " name " ") }
    on && sub(/^\.Cm /, "") { print; exit }' | tr -d ',' | tr -s ' ' '\n' | line
}

@test "FORMATS: the objects of --json have the members that are listed, in that order" {
  hold
  is "$(printed --status "$K")" "$(object status)"
  is "$(printed --list "$K")" "$(object list)"
  is "$(printed --acquire -t 1 "$K.b")" "$(object acquire)"
  "$RLOCK" -k "$K.c" --every 1h --history 1 true
  is "$(printed --runs "$K.c")" "$(object runs)"
  r set "rlock:job:{lock:$K.c}" '1000 1000 0 1 0 ' >/dev/null
  is "$(printed --overdue "$K.c")" "$(object overdue)"
  is "$(printed --doctor)" "$(object doctor)"
}

@test "FORMATS: the events of the log are those that the program knows" {
  is "$(listed_in 'THE LOG' | tr ' ' '\n' | sort | line)" \
    "$( (grep -rhoE 'LOG_EVENT\("[a-z_]+"\)|event\.name = .*' "$RLOCK_TESTS/../src" |
      grep -oE '"[a-z_]+"' | tr -d '"'; echo note) | sort -u | line)"
}

@test "the times in CAVEATS AND LIMITS follow from the formulas of THE LEASE" {
  local ttl=30000 end last first
  end=$((ttl - ttl / 100 - 2))
  last=$((end - 500))
  first=$((last - ttl / 8))
  is "$(manual_section 'CAVEATS AND LIMITS' | awk '$2 == "s" { print $1 * 10 }' | line)" \
    "0 $((ttl / 300)) $(((first + 50) / 100)) $(((last + 50) / 100)) $((ttl / 100))"
}

@test "MESSAGES: the program has the messages that are explained" {
  local text count=0 said
  said=$(cat "$RLOCK_TESTS"/../src/{,*/}*.c | tr -d '\n\t' | sed 's/" *"//g')
  while IFS= read -r text; do
    count=$((count + 1))
    grep -qF -- "$text" <<<"$said" || { echo "no such message: $text"; return 1; }
  done < <(manual_section MESSAGES | sed -n 's/^\.Ss //p')
  is "$count" 7
}

@test "FORMATS: the checks of --doctor are those that the program makes" {
  is "$(manual_section 'OTHER OBJECTS' | sed -n 's/^\.Cm url /url /p' | tr -d ',.' | tr -s ' ' '\n' | sort | line)" \
    "$(cat "$RLOCK_TESTS"/../src/{,*/}*.c | tr -d '\n\t' | grep -oE 'findings_add\([^"]*"[a-z-]+"' |
      grep -oE '"[a-z-]+"' | tr -d '"' | sort -u | line)"
}
