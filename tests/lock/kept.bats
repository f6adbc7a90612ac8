#!/usr/bin/env bats
# --status and --list for a lock that the step of a killed command keeps (kept.bash).
# shellcheck disable=SC2016,SC2034,SC2153

load ../lib/rlock
load kept

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }

teardown() {
  [[ -z ${STEP:-} ]] || kill_if_ours KILL "$STEP"
  rlock_teardown
}

@test "no action shows the pid of a run whose step keeps the lock, whatever the kind of lock" {
  each_kind_hides_pid
  hides_pid -t 10m --on-lost retake
}

@test "no action shows the pid of a run whose step keeps a local lock" {
  RLOCK_URL=local:$T/locks
  each_kind_hides_pid
}

@test "the other holders of a kept lock keep their pids" {
  local option
  for RLOCK_URL in "$RLOCK_URL" "local:$T/locks"; do
    for option in -s -j2; do
      hold_with_step "$option"
      kill_command
      hold "$option"
      wait_until "$WAIT_BOUND" has_pids "$K" "[null,$HOLDER]"
      kill "$STEP"
      wait_until "$WAIT_BOUND" has_pids "$K" "[$HOLDER]"
      let_go
    done
  done
}

@test "each renewal sets the mark of a kept lock for one lease, and the next holder is not affected" {
  local mark
  hold_with_step -t 3
  mark="rlock:kept:{$L}:$(r get "$L" | cut -d: -f3)"
  no_key "$mark"
  kill_command
  wait_key "$mark"
  r del "$mark" >/dev/null
  wait_key "$mark"
  between 1 "$(r pttl "$mark")" 3000
  kill "$STEP"
  hold
  has_pids "$K" "[$HOLDER]"
}

@test "a kept lock that --on-lost retake has taken back still shows no pid" {
  hold_with_step -t 4 --on-lost retake
  kill_command
  shows_no_pid "$K"
  redis_restart
  wait_key "$L"
  shows_no_pid "$K"
  alive "$STEP"
}

@test "a killed run shows no pid while a nested run below it, which shows its own, keeps the lock" {
  bg rl -t 10m -c 'echo $$ >"$T/cmd.pid"; "$RLOCK" -k "$K" sh -c "$SH_HOLD" "$T/step.pid"; :' 2>"$T/err"
  HOLDER=$PID STEP=$(wait_pidfile "$T/step.pid") CMD=$(<"$T/cmd.pid")
  kill_command
  wait_until "$WAIT_BOUND" has_pids "$K" "[null,$(front_of "$STEP")]"
  kill "$STEP"
  wait_no_key "$L"
}

# kill_job_and_wait: kills a job with retries, whose step keeps the lock, while RETRY waits for that.
kill_job_and_wait() {
  hold_with_step --every 100h --attempts 3
  kill_command
  said "$T/err" '\(--stop ends what is left, but also cancels the retries, while ending the processes yourself does not;'
  bg rl --every 100h --attempts 3 -c 'exit 7' 2>"$T/retry.err"
  RETRY=$PID
  wait_waiters 1
}

@test "as the advice after a kill says, --stop cancels the retries of a job" {
  kill_job_and_wait
  rl --stop
  ended "$RETRY"
  is "$status" 75
  said "$T/retry.err" 'stopped with --stop'
}

@test "as the advice after a kill says, a job is retried once its processes have been ended by hand" {
  kill_job_and_wait
  kill "$STEP"
  ended "$RETRY"
  is "$status" 7
}

@test "the advice after a kill names no retries for a job that has none" {
  hold_with_step --every 100h
  kill_command
  said "$T/err" '\(--stop ends what is left; start daemons'
}
