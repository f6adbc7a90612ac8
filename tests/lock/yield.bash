# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2154 # the tests read what is set here; try sets status
# yield.bash: for the tests of the yield.  Load it after rlock.bash, and call yield_setup in setup.
# The job runs every hour, so a yield takes ten seconds.

yield_setup() {
  JOB=(--every 1h --history 9)
  WORK='echo "$SAMPLE_HOST" >>"$T/ran"'
  YIELDS='the job has last failed on this host; giving other hosts [0-9.]+ s to start it first'
  : >"$T/ran"
  clock_ahead 0
}

# as_host NAME: sets ON_HOST to the start of a command that runs on this host.
as_host() {
  ON_HOST=(env SAMPLE_HOST="$1" LD_PRELOAD="${LD_PRELOAD:-}:$RLOCK_PROGS/sample_host"
    ASAN_OPTIONS="${ASAN_OPTIONS:-}:verify_asan_link_order=0")
}

# rl_on HOST OPTIONS...: PROGRAM, or else this rlock, on the lock K.
rl_on() {
  as_host "$1"
  "${ON_HOST[@]}" "${PROGRAM:-$RLOCK}" -k "$K" "${@:2}"
}

# has_failed_on HOST [OTHER...]: the job has failed there, and the other hosts have found its attempt
# used up.  That was under another schedule, so the next run is due.
has_failed_on() {
  local host
  try rl_on "$1" --every 2h --history 9 false
  is "$status" 1
  for host in "${@:2}"; do
    try rl_on "$host" --every 2h --history 9 false
    is "$status" 75
  done
}

# yields OPTIONS...: starts the job on the host bad, and waits until it yields.  Sets YIELDER.
# shellcheck disable=SC2120 # the tests pass OPTIONS
yields() {
  LD_PRELOAD=${LD_PRELOAD:-}:$RLOCK_PROGS/clock_ahead as_host bad
  bg "${ON_HOST[@]}" CLOCK_AHEAD="$T/clock_ahead" "$RLOCK" -k "$K" -v "${JOB[@]}" "$@" -c "$WORK" 2>"$T/err"
  YIELDER=$PID
  wait_line "$T/err" "$YIELDS"
}

# skip_seconds N: so many seconds have passed for that run since its start.  The signal wakes it,
# unless it has already found that another host has done the job.
skip_seconds() {
  local worker
  clock_ahead "$1"
  if worker=$(worker_of "$YIELDER" 2>/dev/null); then kill_if_ours CHLD "$worker"; fi
}

# yield_ends STATUS: lets the ten seconds pass, after which that run exits.
yield_ends() {
  skip_seconds 10
  ended "$YIELDER"
  is "$status" "$1"
}

# starts_at_once COMMAND...: COMMAND gets the job's options, and runs the job without a yield.
starts_at_once() {
  local before
  before=$(lines "$T/ran")
  takes 0 2000 try to_files "$@" -v "${JOB[@]}" -c "$WORK"
  is "$status $(lines "$T/ran")" "0 $((before + 1))"
  unsaid "$YIELDS" "$T/err"
}

ran_on() { is "$(paste -sd ' ' "$T/ran")" "$1"; }

# goes_last: the host good starts the job during a yield, and the host bad then skips it.
goes_last() {
  yields
  rl_on good "${JOB[@]}" -c "$WORK"
  yield_ends 0
  ran_on good
  said "$T/err" "^rlock: $K: skipped"
}
