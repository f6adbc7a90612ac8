# shellcheck shell=bash
# shellcheck disable=SC2034 # the tests read what is set here
# job_why.bash: for the tests of why a job has not run.  It loads schedule.bash.

# shellcheck source=tests/lock/schedule.bash
source "${BASH_SOURCE[0]%/*}/schedule.bash"

MINUTE='[0-9-]{10} [0-9:]{5} UTC'

# pause [NOTE]
pause() { rl --acquire -t 2d --note "${1:-paused}" >/dev/null; }

# yesterday ARGUMENTS...: the job has had this run in the period before.
yesterday() {
  try rl --every "$DAILY" "$@"
  age 24
}

# finds_it_busy OPTIONS...: a start gets no lock.
finds_it_busy() {
  try rl -n --every "$DAILY" "$@" true
  is "$status" 75
}

# explains WORD PATTERN: the reason in JSON, and in the text of --status and --overdue.
explains() {
  is "$(listed why) $("$RLOCK" --overdue --json "$K" | jq -r .why)" "$1 $1"
  try to_files unwrapped rl --status
  said "$T/out" " why +$2"
  try to_files "$RLOCK" --overdue "$K"
  said "$T/out" "; $2$"
}
