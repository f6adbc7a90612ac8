#!/usr/bin/env bats
# A job that rlock stops gets to clean up: the rows of stops.bash, and what a further signal does.
# shellcheck disable=SC2016,SC2034,SC2153

load ../lib/rlock
load ../lib/section
load stops

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  touch "$T/go"
  rlock_teardown
}

RUN='"$RLOCK" -k "$K" $LIMITS'
JOB='bash "$T/job"'
SECTION="exec 9>/dev/null; $RUN 9 || exit"

in_own_group() { bg setsid "${WITH_CLOCK[@]}" bash -c "$1" 2>"$T/err"; }

one() { in_own_group "exec $RUN $JOB"; }
several() { in_own_group "exec $RUN -k other $JOB"; }
section() { in_own_group "$SECTION"'; . "$T/job"'; }
token() { in_own_group "exec $RUN --token '$(rl --acquire -t 1h)' $JOB"; }

nested() {
  in_own_group "exec $RUN $RUN -q $JOB"
  OUTER="echo $PID"
}

# The section signals the job, too, so only a script that ignores further signals is safe.
run_in_section() {
  sed -i "1i trap 'trap \"\" TERM; exit 143' TERM" "$T/job"
  in_own_group "$SECTION; $RUN -q $JOB; exit"
  OUTER="fronts_of $LIMITS 9"
}

@test "a job under one lock cleans up after each stop" { cleans_up_after_each_stop one; }
@test "a job under several locks cleans up after each stop" { cleans_up_after_each_stop several; }
@test "a job under a nested run cleans up after each stop" { cleans_up_after_each_stop nested; }
@test "a section cleans up after each stop" { cleans_up_after_each_stop section; }
@test "a run in a section cleans up after each stop" { cleans_up_after_each_stop run_in_section; }
@test "a job under --token cleans up after each stop" { cleans_up_after_each_stop token; }

@test "after its own stop, a nested run still forwards SIGTERM from anybody but the outer run" {
  local inner
  bg "$RLOCK" -k outer "$RLOCK" -k "$K" --kill-after 1m perl -e '$| = 1; print "$$\n";
    $SIG{TERM} = sub { print "term ", ++$n, "\n" }; sleep 1 for 1 .. 60' >"$T/out" 2>"$T/err"
  inner=$(front_of "$(wait_pidfile "$T/out")")
  stop_by_request
  wait_line "$T/out" 'term 1'
  kill -TERM "$inner"
  wait_line "$T/out" 'term 2'
}
