# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2119,SC2154
# values.bash: named runs whose times are known, for the tests of what rlock reports about them.
# It loads schedule.bash.
#
# The time of an event is a range, LOW..HIGH: the test reads the clock before it causes the event,
# and again when it has seen the effect.  Load only makes a range wider.

# shellcheck source=tests/lock/schedule.bash
source "${BASH_SOURCE[0]%/*}/schedule.bash"

teardown() {
  rlock_teardown
  redis_stop
}

# Each test has its own server, so that --list shows only its locks.
setup() {
  rlock_setup
  redis_start
  cd "$T" || return
  # No lease expires or is due for renewal during a test, and local time differs from UTC.
  export RLOCK_TTL=1h TZ=Asia/Kolkata LOGNAME=ann
  ((UID != 0)) || LOGNAME=root
  HOST=$(uname -n) WAIT_BOUND=60
  PATIENT=(--connect-timeout 1m --command-timeout 1m)
  # By the name of a run: its front, and when it asked for the lock, got it, and ended.
  declare -gA FRONT ASKED GOT ENDED
}

use_local() { RLOCK_URL=local:$T/locks; }

# has_values FILE [LINE]: the file has the values on stdin, and no others; see values.py.
has_values() { python3 -I -S -B "$RLOCK_TESTS/lock/values.py" "$@"; }

# documented FROM TO: prints the words that rlock-formats(5) marks with Cm between these two
# patterns, sorted.  With ONLY, it reads only the lines that match that pattern.
documented() {
  sed -n "/$1/,/$2/{/${ONLY:-^}/s/^\.\(It \)\?Cm //p}" "$RLOCK_TESTS/../man/rlock-formats.5" |
    tr -s ' ,.' '\n' | sort -u | xargs
}

# since MS: prints the range from this now_ms until now.  Clocks round to a millisecond.
since() { echo "$(($1 - 1))..$(($(now_ms) + 1))"; }

# minus A B, plus A MS: print a range.  A and B are ranges or numbers.
minus() { echo "$((${1%..*} - ${2#*..}))..$((${1#*..} - ${2%..*}))"; }
plus() { minus "$1" $((-$2)); }

waited() { minus "${GOT[$1]}" "${ASKED[$1]}"; }
held() { minus "${ENDED[$1]}" "${GOT[$1]}"; }

# left MS FROM [AT]: what is left at the time AT, or at the last `look`, of MS that began at FROM.
left() { minus "$(plus "$2" "$1")" "${3:-$LOOKED}"; }

# outlast RANGE: let more time pass than that, so that two durations differ under any load.
outlast() { pass_ms $((${1#*..} + 20)); }

# look OPTIONS...: run rlock with its output in the file `out`.  Sets status, and LOOKED to the time.
look() {
  local from
  from=$(now_ms)
  try to_files "$RLOCK" "${PATIENT[@]}" "$@"
  LOOKED=$(since "$from")
}

# The note of a run is its name.  It writes its report to NAME.json, and its log to NAME.err.
_launch() { # NAME OPTIONS...
  mkfifo "$1.end"
  BEGAN=$(now_ms)
  bg rl "${PATIENT[@]}" --note "$1" --report "$1.json" --log json "${@:2}" -- bash -c '
    exec 8<>"$0.end"
    echo "$RLOCK_FENCE" >"$0.fence"
    echo "$RLOCK_TOKEN" >"$0.token"
    read -rt 300 -u 8 status && exit "$status"' "$1" 2>"$1.err"
  FRONT[$1]=$PID
}

# starts NAME OPTIONS...: a run gets the lock K without waiting, and holds it until `ends NAME`.
starts() {
  _launch "$@"
  gets "$1"
  ASKED[$1]=${GOT[$1]}
}

# queues NAME OPTIONS...: a run joins the queue.
queues() {
  _launch "$@"
  wait_line "$1.err" '"event": "waiting"'
  wait_until "$WAIT_BOUND" _is_queued "$1"
  ASKED[$1]=$(since "$BEGAN")
}

_is_queued() { [[ $(rl --status --json) == *"\"$1\", \"listens\": true"* ]]; }

# gets NAME: the run gets the lock as a result of the last `ends`.
gets() {
  wait_file "$1.token"
  GOT[$1]=$(since "$BEGAN")
}

# ends NAME [STATUS]: its command exits, by default with 0.
ends() {
  BEGAN=$(now_ms)
  echo "${2:-0}" 1<>"$1.end"
  has_ended "$1"
}

has_ended() {
  ended "${FRONT[$1]}" "$WAIT_BOUND"
  ENDED[$1]=$(since "$BEGAN")
}

# gives_up NAME OPTIONS...: a run ends without getting the lock.
gives_up() {
  _launch "$@"
  has_ended "$1"
}

# waits_and_holds OPTIONS...: the run b waits for the run a, and then holds the lock for longer.
waits_and_holds() {
  starts a
  queues b "$@"
  pass_ms 120
  ends a
  gets b
  outlast "$(waited b)"
}

# renews NAME N: the run, which needs -v, renews for the Nth time because its connection breaks.
# Sets RENEWED to the time.
renews() {
  local from
  from=$(now_ms)
  r client kill type normal >/dev/null
  wait_until "$WAIT_BOUND" _has_renewed "$@"
  RENEWED=$(since "$from")
}

_has_renewed() { (($(grep -c '"event": "renewed"' "$1.err") == $2)); }

# rlock deducts 1% and 2 ms from a lease, in case the server's clock is faster.
TRUSTED_MS=$((HOUR - HOUR / 100 - 2))

# daily_job: sets EVERY to a schedule, and SCHEDULED to its last time, about 13 hours ago.
daily_job() {
  SCHEDULED=$(($(now_ms) - 13 * HOUR))
  SCHEDULED=$((SCHEDULED - SCHEDULED % 60000))
  EVERY="CRON_TZ=$TZ $(date -d "@$((SCHEDULED / 1000))" '+%-M %-H * * *')"
}
