# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034 # the tests read what is set here
# schedule.bash: for the tests of jobs with a schedule.  It loads ../lib/rlock.bash.

# shellcheck source=tests/lib/rlock.bash
source "${BASH_SOURCE[0]%/*}/../lib/rlock.bash"

schedule_setup() {
  rlock_setup
  export TZ=UTC LD_PRELOAD=$RLOCK_PROGS/utc_host ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0
  NOTE='echo >>"$T/ran"'
  : >"$T/ran"
  # A daily job whose time was 13 hours ago, so that no period ends during a test.
  DAILY=$(daily 13)
}

HOUR=3600000

# daily HOURS: a daily schedule whose last time was so long ago.
daily() { date -d "$1 hours ago" '+%-M %-H * * *'; }

# age HOURS [TOKEN]: as if all runs had been so much earlier.  The time within TOKEN stays.
age() {
  local key text
  for key in "rlock:job:{$L}" "rlock:period:{$L}" "rlock:schedules:{$L}"; do
    text=$(r get "$key" | TOKEN=${2:-none} perl -pe 's/\Q$ENV{TOKEN}\E(*SKIP)(*FAIL)|\b\d{13}\b/$& - '$(($1 * HOUR))'/ge')
    r set "$key" "$text" KEEPTTL >/dev/null
  done
  r eval 'for _, row in ipairs(redis.call("ZRANGE", KEYS[1], 0, -1)) do
    redis.call("ZINCRBY", KEYS[1], ARGV[1], row) end' 1 "rlock:runs:{$L}" $((-$1 * HOUR)) >/dev/null
}

# listed NAME: a member of what --list says about the job.
listed() { "$RLOCK" --list --json "$K" >"$T/list" && fact "$T/list" "$1"; }

# state: that of --list, and the exit status of --overdue.
state() {
  local status=0
  "$RLOCK" --overdue "$K" >/dev/null || status=$?
  echo "$(listed job_state) $status"
}

outcomes() { rl --runs --json | perl -MJSON::PP -ne 'print $n++ ? " " : "", decode_json($_)->{outcome}'; }
