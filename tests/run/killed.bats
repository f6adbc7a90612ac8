#!/usr/bin/env bats
# A command is killed, and rlock exits.  Do the command's other processes keep the lock, or are they
# stopped?  survivors.bats has the interruptions, after which rlock waits.
# shellcheck disable=SC2016,SC2034,SC2153

load ../lib/rlock
load ../lib/pty
load killed

setup_file() { redis_start; }
teardown_file() { redis_stop; }
teardown() { killed_teardown; }

setup() {
  killed_setup
  write job 'perl step step & up step' 'kill $$'
  write waiting 'perl step step & echo $$ >cmd.pid; wait'
  write with_daemon 'setsid perl step daemon & perl step step "$@" & up daemon; up step' 'kill $$'
  export LOCK="$RLOCK -k $K" OTHER="$RLOCK -k $K.other"
}

# kept [KEY...]: the step has these locks, or else K, until it ends.
kept() {
  local key step
  step=$(<step.pid)
  said err "the command was killed; keeping the lock while perl \\(pid $step\\) still runs"
  for key in "${@:-$K}"; do
    try "$RLOCK" -k "$key" -n true
    is "$status" 75
  done
  kill "$step"
  for key in "${@:-$K}"; do "$RLOCK" -k "$key" -w "$WAIT_BOUND" true; done
}

free() {
  unsaid rlock: err
  rl -n true
  kill "$(<step.pid)"
}

stopped() {
  not alive "$(<step.pid)"
  rl -n true
}

ends_with() { # kept|free|stopped STATUS LAST-LINE [PREFIX OF THE STEP]
  write job "${4:-} perl step step & up step" "$3"
  launch 'exec $LOCK dash job'
  exits "$2"
  "$1"
}

# --- which processes keep the lock ---------------------------------------------------------------

@test "a step keeps the lock if the command dies of a signal, or exits with 137 or 143" {
  both_ways ends_with kept 143 'kill $$'
  both_ways ends_with kept 139 'kill -SEGV $$'
  both_ways ends_with kept 137 'exit 137'
  both_ways ends_with kept 143 'exit 143'
}

@test "a step does not keep the lock after any other exit, or if it has detached itself" {
  local code
  for code in 0 1 124 129 139 141 255; do both_ways ends_with free "$code" "exit $code"; done
  both_ways ends_with free 143 'kill $$' setsid
  both_ways ends_with free 143 'kill $$' nohup
}

@test "SIGKILL to the command's first process kills its steps, too" {
  both_ways ends_with stopped 137 'kill -KILL $$'
}

@test "the step of a killed command keeps a local lock, and each of several locks" {
  launch 'exec $LOCK -k $K.2 -k $K.3 dash job'
  exits 143
  kept "$K" "$K.2" "$K.3"
  RLOCK_URL=local:$T/locks
  ends_with kept 143 'kill $$'
  said err '\(end what is left to release it;'
}

@test "a script that ends with kill 0 causes no message about processes that are about to exit" {
  freeze_clock
  write job 'perl step step & up step' 'kill 0'
  launch 'exec $LOCK dash job'
  exits 143
  unsaid rlock: err
  stopped
}

@test "as process 1, rlock stops the step of a killed command, and releases the lock" {
  needs_root
  sed -i 's/\["pids", ">>"\], //' step # those IDs mean nothing outside of the namespace
  launch "exec ${UNSHARE[*]} -pf --mount-proc \$LOCK dash job"
  exits 143
  said err 'sending SIGTERM to the remaining processes'
  no_key
}

# --- while the lock is kept ----------------------------------------------------------------------

@test "the worker that stays for a step closes the caller's pipes, and exits with the step" {
  write job 'perl step step >/dev/null 2>&1 4>&- & up step' 'kill $$'
  launch '$LOCK dash job 2>&1 4>&1 | cat >&2'
  exits 0
  kept
  wait_until "$WAIT_BOUND" _no_process
}

@test "--report is written when rlock exits, and the run is recorded when its step has ended" {
  launch 'exec $LOCK --history 5 --report report dash job'
  exits 143
  is "$(jq -c '[.outcome, .exit_status, .signal]' report)" '["ran",143,15]'
  is "$(rl --status --json | jq -r .last_run.outcome)" running
  kept
  is "$(rl --runs --json | jq -c '[.outcome, .exit_status]')" '["ran",143]'
}

@test "the retry of a killed job starts only after the step of the first attempt" {
  launch 'exec $LOCK --every 1d --attempts 2 dash job'
  exits 143
  bg rl --every 1d --attempts 2 -w 30 touch ran
  wait_waiters 1
  not test -e ran
  kill "$(<step.pid)"
  ended "$PID"
  is "$status" 0
  test -e ran
}

@test "--min-hold goes on after the step of a killed command has ended" {
  launch 'exec $LOCK --min-hold 1m dash job'
  exits 143
  is "$(rl --status --json | jq -r .state)" held
  kill "$(<step.pid)"
  wait_until "$WAIT_BOUND" _no_process
  left_of 60000 "$(r pttl "$L")"
  is "$(rl --status --json | jq -r .state)" cooling
}

only_daemon_lives() {
  wait_gone "$(<step.pid)"
  wait_no_key "$L"
  kill "$(<daemon.pid)"
}

@test "after rlock has exited, --max-run kills a step that ignores SIGTERM, and spares a daemon" {
  launch 'exec $LOCK --max-run 3 --kill-after 0.2 --history 1 dash with_daemon TERM'
  exits 143
  only_daemon_lives
  is "$(rl --runs --json | jq -c '[.outcome, .exit_status]')" '["timeout",143]'
}

@test "after rlock has exited, a stop ends a step that a survivor waits for in another session" {
  write job 'setsid -f -w perl step step TERM & up step' 'kill $$'
  launch 'exec $LOCK --kill-after 0.5 dash job'
  exits 143
  rl --stop
  stopped
}

@test "after rlock has exited, a stop gives the command of a nested run only one signal" {
  cat >count <<'END'
use POSIX;
sub note { push @from, $_[1]{pid} == getppid ? "parent" : "other" }
sigaction SIGTERM, POSIX::SigAction->new(\&note, POSIX::SigSet->new, SA_SIGINFO);
open F, ">", "step.pid"; print F "$$\n"; close F;
select undef, undef, undef, 0.02 until @from;
select undef, undef, undef, 0.02 for 1 .. 20;
open F, ">", "log"; print F "@from\n";
END
  write job '$OTHER perl count & up step' 'kill $$'
  launch 'exec $LOCK dash job'
  exits 143
  rl --stop
  is "$(<log)" parent
}

# Starts with_daemon as a user whose scripts the test can then refuse.
launch_before_outage() { # OPTIONS
  r acl setuser "$K" on '>secret' '~*' '&*' +@all >/dev/null
  launch "exec \$LOCK -u unix://$K:secret@$REDIS_SOCK $1 dash with_daemon"
  exits 143
  r acl setuser "$K" -eval -evalsha >/dev/null
}

@test "after rlock has exited, an outage stops the step before the lease expires" {
  launch_before_outage '-t 6'
  wait_gone "$(<step.pid)"
  is_key
  kill "$(<daemon.pid)"
}

@test "after rlock has exited, --on-lost pause pauses the step during an outage, but not a daemon" {
  launch_before_outage '-t 6 --on-lost pause'
  # rlock pauses the step just before the lease expires, so the server has to keep the lock longer.
  is "$(r pexpire "$L" 60000)" 1
  wait_stopped "$(<step.pid)"
  r acl setuser "$K" +@all >/dev/null
  not _wait_state "$(<daemon.pid)" T
  wait_until "$WAIT_BOUND" _wait_state "$(<step.pid)" S
  kept
}

# --- a run that has joined a holder --------------------------------------------------------------

rolls_back() { # WHAT HOLDS THE LOCK
  launch "$1"
  exits 0
  is "$(xargs <log)" '143 rollback'
  said err 'sending SIGTERM to the remaining processes'
  stopped
}

@test "a killed run that has joined a holder stops its step, so that the rollback gets its turn" {
  write deploy '$LOCK "$@" dash job; echo $? >>log' 'exec $LOCK "$@" -c "echo rollback >>log"'
  both_ways rolls_back 'exec $LOCK dash deploy'
  both_ways rolls_back 'exec 9>/dev/zero; $LOCK 9 && dash deploy && $RLOCK --unlock 9'
  both_ways rolls_back 't=$($LOCK --acquire -t 1m) && dash deploy --token "$t" && $LOCK --release --token "$t"'
  RLOCK_URL=local:$T/locks rolls_back 'exec $LOCK dash deploy'
}

@test "a killed run in a nested slot stops its step, so that the rollback gets that slot" {
  write deploy '$LOCK -j 2 dash job; echo $? >>log' 'exec $LOCK -j 2 -c "echo rollback >>log"'
  rolls_back 'exec $LOCK -j 2 dash deploy'
  RLOCK_URL=local:$T/locks rolls_back 'exec $LOCK -j 2 dash deploy'
}

@test "a rollback gets its turn at once after SIGKILL to the nested run before it" {
  write deploy '$LOCK --kill-after 1m dash waiting & up step; kill -KILL $!; wait' \
    'exec $LOCK -c "! kill -0 $(cat step.pid) && echo rollback >>log"'
  launch 'exec $LOCK dash deploy'
  exits 0
  is "$(<log)" rollback
  stopped
}

# --- a nested run with another key ---------------------------------------------------------------

keeps_both_locks() {
  launch 'exec $LOCK -c "$OTHER dash job; exit"'
  exits 143
  kept "$K" "$K.other"
}

@test "the step of a killed run keeps the outer lock, too, if the script passes the status on" {
  both_ways keeps_both_locks
}

stop_frees_both_locks() {
  launch 'exec $LOCK -c "$OTHER dash job; exit"'
  exits 143
  rl --stop -w "$WAIT_BOUND"
  stopped
  no_key "$L.other"
}

@test "--stop of the outer lock ends that step, and both locks are released" {
  both_ways stop_frees_both_locks
}

rolls_back_in_trap() { # OUTER-RUN STATUS STOP
  launch "exec $1 --kill-after 30 dash deploy"
  wait_file idle.pid
  eval "$3"
  exits "$2"
  is "$(<log)" rollback
  stopped
  no_key "$L.other"
}

@test "the stop of an outer run ends the step of a killed inner run, whose lock a trap then gets" {
  write deploy 'undo() { $LOCK -c "echo rollback >>log"; exit 1; }; trap undo TERM INT' '$LOCK dash job' idle
  both_ways rolls_back_in_trap '$OTHER' 1 'kill $TOP'
  both_ways rolls_back_in_trap '$OTHER' 1 '$OTHER --stop'
  both_ways rolls_back_in_trap '$LOCK' 1 'kill $TOP'
  WHERE=terminal rolls_back_in_trap '$LOCK' 1 'presses "\x03"'
}

@test "if a script exits with the 143 of a stopped inner run, its own step keeps the outer lock" {
  write inner 'trap "exit 0" TERM' idle
  write job 'perl step step & up step' '$OTHER dash inner'
  launch 'exec $LOCK dash job'
  wait_file idle.pid
  $OTHER --stop
  exits 143
  kept
}

# --- at a terminal -------------------------------------------------------------------------------

at_prompt() { # LINE
  WHERE=terminal
  [[ ${PTY_PID:-} ]] || pty_start
  launch "$1"
}

@test "the script that has called rlock goes on, and the step keeps the lock after the terminal has closed" {
  write job 'perl step step HUP & up step' 'kill $$'
  at_prompt '$LOCK dash job; sleep 0.2; exit 7'
  exits 7
  hangs_up
  wait_gone "$PTY_PID"
  pass_ms 300
  kept
}

@test "a step that reads the terminal after rlock has exited is not suspended with the lock" {
  local prefix
  write reader 'echo $$ >step.pid; while read -r line; do :; done'
  write job 'echo $$ >cmd.pid; dash reader; echo next'
  for prefix in '' 'timeout 1h'; do
    at_prompt "exec \$LOCK $prefix dash job"
    wait_file step.pid
    kill "$(<cmd.pid)"
    exits 143
    wait_until "$WAIT_BOUND" reader_has_ended
    wait_no_key "$L"
  done
}

# A read that began in the foreground lasts until it gets a line.
reader_has_ended() {
  types :
  not alive "$(<step.pid)"
}

@test "SIGSTOP and SIGKILL to the calling job miss the worker that has stayed for a step" {
  at_prompt '$LOCK -t 2 --history 1 dash job; idle'
  wait_file idle.pid
  kill -STOP -- "-$TOP"
  pass_ms 2200
  is_key
  kill -KILL -- "-$TOP"
  wait_until "$WAIT_BOUND" is_recorded
  stopped
}

# A worker that is killed records nothing.
is_recorded() { is "$(rl --runs --json | jq .exit_status)" 143; }

@test "after Ctrl-Z and fg, the step of a killed inner run still keeps both locks" {
  at_prompt 'exec $LOCK -c "$OTHER dash waiting; exit"'
  wait_file step.pid
  wait_file cmd.pid
  presses '\x1a'
  prompts 148
  wait_stopped "$(<step.pid)"
  types fg
  wait_until "$WAIT_BOUND" _wait_state "$(<step.pid)" S
  kill "$(<cmd.pid)"
  exits 143
  kept "$K" "$K.other"
}
