#!/usr/bin/env bats
# Nested runs take turns with local:.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/local_queue

setup() {
  rlock_setup
  local_queue_setup
  export ALONE
}
teardown() { rlock_teardown; }

token_of() { # NAME
  "$RLOCK" --status --json -- "$K" | jq -er --arg name "$1" '.holders[] | select(.note == $name).token'
}

# holds NAME OPTIONS...: as hold_as, and $T/NAME.tokens is what its command gets as RLOCK_TOKENS.
holds() {
  hold_as "$1" --note "$@"
  echo "${RLOCK_TOKENS:-} $(token_of "$1")" >"$T/$1.tokens"
}

# below NAME COMMAND...: as if the command of that holder had called it.
below() { RLOCK_TOKENS=$(<"$T/$1.tokens") "${@:2}"; }

# ends NAME: lets that holder's command end, and waits for its rlock.
ends() {
  local pid=PID_$1
  finish "$1"
  ended "${!pid}"
}

# asks STATUS OPTIONS...: a run that does not wait exits with this status.
asks() {
  try rl -n "${@:2}" -- true
  is "$status" "$1"
}

# A script for `sh -c "$TREE" NAME MODE` that starts three runs below itself, down to the fourth level.
# The last digit of a name decides whether that run is shared, and whether it waits for its own.
export TREE='echo "+ $0 $1" >>"$T/log"
  [ ${#0} = 4 ] || for n in 1 2 3; do
    mode=$1
    [ $n != 3 ] || mode=-s
    { "$RLOCK" -k "$K" $mode sh -c "$TREE" "$0$n" $mode || echo "failed $0$n"; } &
  done
  case $0 in *2) ;; *) wait ;; esac
  echo "- $0" >>"$T/log"'

@test "128 siblings all run, and never two at once" {
  try rl -c 'seq 128 | xargs -P128 -n1 "$RLOCK" -k "$K" sh -c "$ALONE; sleep 0.01"'
  is "$status" 0
  is "$(sort -n <<<"$output")" "$(seq 128)"
}

@test "in trees of runs with orphans, only ancestors and shared runs overlap" {
  try sh -c 'for root in a b c; do "$RLOCK" -k "$K" sh -c "$TREE" $root -x & done'
  is "$output" ''
  is "$(grep -c '^+' "$T/log")" 120
  try awk '$1 == "-" { delete mode[$2] }
    $1 == "+" {
      for (other in mode)
        if (index($2, other) != 1 && mode[other] $3 != "-s-s") print $2, other
      mode[$2] = $3
    }' "$T/log"
  is "$status $output" '0 '
}

@test "siblings are notified in the order of their arrival, before an earlier outsider" {
  local n
  freeze_clock
  holds root
  queues outsider
  below root holds first
  for n in 1 2 3 4; do below root queues "$n"; done
  ends first
  log_is "$(seq 4)"
  ends root
  log_is "$(seq 4)"$'\noutsider'
}

@test "the end of a turn reaches the waiter below each holder" {
  freeze_clock
  holds root
  below root holds middle
  below root queues uncle
  below middle holds first
  below middle queues second
  ends first
  log_is second
  ends middle
  log_is $'second\nuncle'
}

@test "only the first of many waiting siblings checks often" {
  local n
  holds root
  below root holds first
  for n in 1 2 3; do below root queues "$n"; done
  record_timers
  below root queues last
  wait_until "$WAIT_BOUND" awk -v pid="$(worker_of "$PID")" \
    '$1 == pid && $3 - $2 >= 400 { found = 1 } END { exit !found }' "$TIMERS"
}

@test "a sibling starts although the holder of the turn and the first waiter were killed" {
  holds root
  below root holds first
  below root queues dead
  vanish "$PID"
  wait_queue 0
  below root queues alive
  vanish "$PID_first"
  log_is alive
}

@test "a sibling starts although an earlier one is suspended" {
  local frozen
  holds root
  below root holds first
  below root queues frozen
  frozen=$PID
  freeze_run "$frozen"
  below root queues second
  ends first
  log_is second
  thaw_run "$frozen"
  log_is $'second\nfrozen'
}

@test "-n and -w give up with 75, and only a run that waits for its turn says so" {
  holds root
  below root holds first
  below root asks 75 -v
  [[ $output == *'first'*'another run under the same lock'* ]]
  below root try rl -v -w 0.3 -- true
  is "$status" 75
  [[ $output == *'waiting for its turn: held by '*first* ]]
  try rl -v -w 0.3 -- true
  is "$status" 75
  [[ $output == *'waiting: held by '*root* && $output != *turn* && $output != *'same lock'* ]]
}

@test "shared siblings overlap each other, even while an exclusive one waits for them" {
  holds root
  below root holds reader -s
  below root queues waiter
  below root asks 0 -s
  ends reader
  log_is waiter
  below root holds writer
  below root asks 75 -s
}

@test "shared siblings start together, even if an exclusive one waits between them" {
  local n
  freeze_clock
  holds root
  below root holds first
  for n in 1 2 3; do
    below root bg rl -s -- sh -c 'echo reader >>"$T/readers"; exec sleep 30'
    wait_queue $((2 * n - 1))
    below root queues "$n"
  done
  ends first
  wait_until "$WAIT_BOUND" eval '[[ $(lines "$T/readers") == 3 ]]'
}

@test "below a nested run with -s, all runs are shared" {
  holds root
  below root holds reader -s
  below reader holds inner -x
  below reader asks 0 -x
  below inner asks 0 -x
  ends reader
  below root asks 0 -s
  below root asks 75
}

@test "an orphan keeps its turn, whether its outer run has ended or was killed" {
  holds root
  below root holds middle
  below middle holds orphan
  ends middle
  below root asks 75
  below middle asks 75
  below orphan holds inner
  vanish "$PID_orphan"
  below root asks 75
  below inner asks 0
  ends inner
  below root asks 0
}

@test "a run does not wait for an ancestor whose token was dropped, even if entries were reused" {
  holds root
  below root holds gone
  below gone holds middle
  ends gone
  below middle holds inner
  RLOCK_TOKENS=$(token_of inner) asks 0
  RLOCK_TOKENS=$(token_of middle) asks 75
}

@test "runs that each start the next one before they end do not use up the entries" {
  local n
  holds run0
  for n in {1..12}; do
    below "run$((n - 1))" holds "run$n"
    ends "run$((n - 1))"
  done
  below run12 asks 0
  below run11 asks 75
  between 1 "$(stat -c %s "$F")" $((4096 + (4096 + 2) * 1024))
}

@test "--min-hold of nested runs keeps out only the outsiders, for the longest of their times" {
  holds root
  below root rl -n -s -- "$RLOCK" -k "$K" -n --min-hold 1h -- true
  below root asks 0 --min-hold 1s
  below root asks 0 -s
  ends root
  pass_ms 1000
  asks 75
  asks 75 -s
}

@test "if its outer runs end by themselves, a waiter goes on, ahead of the queue" {
  local n
  holds root
  queues outsider
  below root holds middle
  below middle holds first
  for n in 1 2; do below middle queues "$n"; done
  ends middle
  ends root
  ends first
  wait_until "$WAIT_BOUND" _log_has 3
  is "$(sort "$T/log" | xargs) $(tail -n 1 "$T/log")" '1 2 outsider outsider'
}

# two_wait_below NAME: a run has the turn below that holder, and the runs WAITERS wait for it.
two_wait_below() {
  local n
  below "$1" holds first
  WAITERS=()
  for n in 1 2; do
    below "$1" queues "$n" 2>"$T/$n.err"
    WAITERS+=("$PID")
  done
}

both_are_canceled() {
  local n
  for n in 1 2; do
    ended "${WAITERS[n - 1]}"
    is "$status" 76
    said "$T/$n.err" 'not started: the outer run was stopped, or has lost the lock'
  done
  unsaid '^[12]$' "$T/log"
}

@test "waiters exit with 76 if their outer run is killed" {
  holds root
  two_wait_below root
  vanish "$PID_root"
  both_are_canceled
}

@test "waiters exit with 76 if their outer run is stopped, and its --min-hold still applies" {
  freeze_clock
  holds root --min-hold 1h
  two_wait_below root
  kill -TERM "$PID_root"
  both_are_canceled
  ends first
  asks 75
}

@test "a stop cancels only the runs that wait directly below the stopped one" {
  holds root
  below root holds middle
  below root queues uncle
  two_wait_below middle
  kill -TERM "$PID_middle"
  both_are_canceled
  ends first
  log_is uncle
}

@test "waiters exit with 76 if the lock file is removed" {
  holds root
  two_wait_below root
  rm "$F"
  both_are_canceled
}

@test "a suspended waiter does not start after the job that has followed its stopped outer run" {
  local pid
  holds root
  two_wait_below root
  for pid in "${WAITERS[@]}"; do freeze_run "$pid"; done
  kill -TERM "$PID_root"
  ended "$PID_root"
  ends first
  rl -w 30 -- "$RLOCK" -k "$K" -n -- true
  rl -w 30 -s -- true
  for pid in "${WAITERS[@]}"; do thaw_run "$pid"; done
  both_are_canceled
}

@test "of siblings with --once, only one runs" {
  try rl -c 'seq 4 | xargs -P4 -n1 "$RLOCK" -k "$K" --once 1h sh -c "echo ran; sleep 0.2"'
  is "$status $output" '0 ran'
}

@test "below a run with --once, only the outer run's success counts" {
  local kind
  for kind in -x -s; do
    K=once$kind
    try rl "$kind" --once 1h -c '"$RLOCK" -k "$K" -s --once 1h echo inner; exit 3'
    is "$status $output" '3 inner'
    try rl "$kind" --once 1h -- echo again
    is "$status $output" '0 again'
  done
}

# pauses NAME OPTIONS...: starts a run with -n, which has claimed an entry when this returns.  It
# writes its record only after `resumes NAME`, which also waits for its end.
pauses() {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers want to be first'
  [[ -e $T/shim.so ]] || cc -shared -fPIC -o "$T/shim.so" -x c - <<'END'
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
ssize_t pwrite64(int fd, const void *data, size_t len, off64_t at) {
  static int calls;
  if (calls++ == 0 && (unsetenv("LD_PRELOAD") || system(getenv("PAUSE")))) abort();
  return ((typeof(pwrite64) *)dlsym(RTLD_NEXT, "pwrite64"))(fd, data, len, at);
}
END
  bg env LD_PRELOAD="$T/shim.so" AT="$T/$1" \
    PAUSE='echo >"$AT.paused"; while [ -e "$AT.paused" ]; do sleep 0.02; done' \
    "$RLOCK" -k "$K" -n "${@:2}" -- true
  PAUSED=$PID
  wait_file "$T/$1.paused"
}

resumes() {
  rm "$T/$1.paused"
  ended "$PAUSED"
}

@test "a sibling that starts between another one's check and its record keeps the turn" {
  local kinds
  holds root
  for kinds in xx xs sx; do
    below root pauses slow "-${kinds:0:1}"
    below root holds "$kinds" -n "-${kinds:1}"
    resumes slow
    is "$status" 75
    ends "$kinds"
  done
}

@test "the record of a killed run lets nobody join the next job while its entry is being reused" {
  holds root
  below root holds killed
  vanish "$PID_killed"
  ends root
  holds next
  below next pauses slow
  below killed asks 75
  resumes slow
  is "$status" 0
}
