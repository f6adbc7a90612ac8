# shellcheck shell=bash
# shellcheck disable=SC2034 # the tests read what is set here
# hosts.bash: hosts with names of their own, which start jobs.

# rlock_on HOST ARGUMENTS...: calls rlock there, or the program in PROGRAM.
rlock_on() {
  SAMPLE_HOST=$1 LD_PRELOAD="${LD_PRELOAD:-} $RLOCK_PROGS/sample_host" \
    ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 "${PROGRAM:-$RLOCK}" "${@:2}"
}

# start KEY COMMAND HOST...: each host starts the job in turn.  It has the schedule WHEN, and the
# further options MORE.
start() {
  local host more
  read -ra more <<<"${MORE:-}"
  for host in "${@:3}"; do
    rlock_on "$host" -q -k "$1" "${more[@]}" --every "${WHEN:-0 2 * * *}" -c "$2"
  done
}

# at_day DAY [TIME]: sets the clock of lib/clock.bash.  Day 0 is Monday, 2026-03-02.
at_day() { set_clock "2026-03-02 ${2:-02:00:01} UTC + $1 days"; }

# hosts_of KEY: prints the current hosts in alphabetical order, and "differ" if they do.
hosts_of() {
  "$RLOCK" --status --json "$1" |
    jq -r '([.hosts[] | select(.current) | .host] | sort) + [select(.hosts_differ) | "differ"] | join(" ")'
}

# metric NAME KEY
metric() { "$RLOCK" --list --metrics - | sed -n "s/^rlock_job_$1{key=\"$2\"} //p"; }
