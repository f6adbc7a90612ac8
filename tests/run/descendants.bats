#!/usr/bin/env bats
# Once the command has to be stopped, everything that descends from it ends,
# whatever its process group or session; and nothing else does.
# What the shells within are to expand stands in single quotes.
# shellcheck disable=SC2016,SC2089,SC2090,SC2153

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  # A leaf of the tree of processes: a sleep that has said its pid.
  export LEAF='echo $$ >>"$T/pids"; exec sleep 40'
  # The command: leaves in its own group and, by several ways, in others.
  export TREE='
    timeout 60 sh -c "$LEAF" &
    bash -c "set -m; sh -c \"\$LEAF\" & sh -c \"\$LEAF\" & wait" &
    perl -e "for (1 .. 3) { fork and next; setpgrp 0, 0; exec qw(sh -c), \$ENV{LEAF} }
      1 while wait > 0" &
    "$RLOCK" -k "$K.in" -- sh -c "$LEAF" &
    (sh -c "$LEAF" &)
    bash -c "set -m; (sh -c \"\$LEAF\" &); exit" &
    setsid sh -c "$LEAF" &
    (env -i T="$T" setsid sh -c "$LEAF" &)
    echo $$ >"$T/cmd.pid"
    wait; wait; wait; wait; wait'
  LEAVES=11
}

teardown() {
  local pid
  redis_thaw
  rlock_teardown
  rm -rf "${OPENED:-}"
  [[ ! -e $T/pids ]] || while read -r pid; do
    kill_if_ours KILL "$pid"
  done <"$T/pids"
}

# tree [RLOCK OPTIONS...]: start it; returns when all of it is there.
tree() {
  bg "$RLOCK" -k "$K" "$@" -- sh -c "$TREE"
  HOLDER=$PID
  CMD=$(wait_pidfile "$T/cmd.pid")
  wait_until 10 all_there "$LEAVES"
}

all_there() { [[ $(lines "$T/pids") == "$1" ]]; }

# none_left: no leaf runs any more.
none_left() {
  local pid
  while read -r pid; do
    _wait_ended "$pid" || return 1
  done <"$T/pids"
}

# locked_to_the_end SECONDS: until there is no lock; by then none is left.
# locked_to_the_end SECONDS PID: the same for that process.
locked_to_the_end() {
  until [[ $(r exists "$L") == 0 ]]; do
    ((SECONDS < $1)) || return 1
  done
  if (($# > 1)); then not alive "$2"; else none_left; fi
}

@test "after SIGTERM and --kill-after, all descendants are gone before the lock is released" {
  tree -t 20 --kill-after 0.5
  kill -TERM "$HOLDER"
  locked_to_the_end $((SECONDS + 10))
  ended "$HOLDER"
  is "$status" 143
  wait_no_key "$L.in"
}

@test "descendants that all ignore SIGTERM are killed before the lock is released" {
  bg "$RLOCK" -k "$K" -t 20 --kill-after 0.4 -- env --ignore-signal=TERM sh -c "$TREE"
  HOLDER=$PID
  wait_until 10 all_there "$LEAVES"
  kill -TERM "$HOLDER"
  locked_to_the_end $((SECONDS + 10))
  ended "$HOLDER"
  is "$status" 137
}

@test "a second SIGTERM kills all descendants at once" {
  bg "$RLOCK" -k "$K" -t 20 --kill-after 30 -- env --ignore-signal=TERM sh -c "$TREE"
  HOLDER=$PID
  wait_until 10 all_there "$LEAVES"
  kill -TERM "$HOLDER"
  pass_ms 300
  not none_left
  is_key
  kill -TERM "$HOLDER"
  ended "$HOLDER"
  none_left
  no_key
}

@test "a lost lock stops all descendants" {
  tree -t 1.5 --kill-after 0.3
  r del "$L" >/dev/null
  ended "$HOLDER"
  is "$status" 76
  none_left
}

@test "a lock in doubt stops all descendants before the lease expires" {
  local from left
  export LEAF='echo $$ >>"$T/pids"; exec "$RLOCK_PROGS/stamp" "$T/log" beat 5 ignore'
  tree -t 6
  wait_until 10 renewed # so that no renewal comes before the server is frozen
  left=$(r pttl "$L")
  from=$(boot_ms) # the lease ends at from + left, or before
  redis_freeze
  ended "$HOLDER"
  none_left
  redis_thaw
  is "$status" 76
  (($(sort -k2n "$T/log" | tail -n 1 | cut -d' ' -f2) / 1000 < from + left))
}

renewed() { (($(r pttl "$L") > 5700)); }

@test "--max-run stops all descendants, and rlock exits with 124" {
  tree -t 20 --max-run 2 --kill-after 0.3
  ended "$HOLDER" 10
  is "$status" 124
  none_left
  no_key
}

@test "with --on-lost pause, a lost lock stops all descendants" {
  tree -t 1.5 --on-lost pause --kill-after 0.5
  r set "$L" another >/dev/null
  ended "$HOLDER"
  is "$status" 76
  none_left
}

@test "SIGKILL to rlock: the whole tree is gone at once" {
  tree -t 60 --kill-after 60
  kill -KILL "$HOLDER"
  wait_until 10 none_left
}

@test "if the worker hangs, all descendants are killed before the lease expires" {
  tree -t 20 # the front has less than 3 % of the lease for this
  hang "$(worker_of "$HOLDER")" "$T/hangs"
  wait_no_key "$L" 30
  none_left
  ended "$HOLDER"
  is "$status" 76
}

# One that is a new process, in a new group, after each nap of some seconds, and
# writes a byte each time.
export NAP=0.002
RUNNER='
  open my $f, ">>", "$ENV{T}/runs";
  my $end = time + 15;
  while (time < $end) {
    syswrite $f, "."; fork and exit; setpgrp 0, 0 if @ARGV; select undef, undef, undef, $ENV{NAP} }'

runs() { stat -c %s "$T/runs"; }
more_runs() { (($(runs) > $1)); }
running() { wait_until 10 test -s "$T/runs" && wait_until 10 more_runs "$(($(runs) + 5))"; }
caught() {
  local n
  n=$(runs)
  pass_ms 100
  is "$(runs)" "$n"
}

@test "SIGTERM to rlock stops a descendant that keeps forking and exiting" {
  export RUNNER
  bg "$RLOCK" -k "$K" --kill-after 0.2 -- sh -c 'perl -e "$RUNNER" away & sleep 40'
  local rlock=$PID
  running
  kill -TERM "$rlock"
  ended "$rlock"
  caught
  no_key
}

@test "SIGKILL to rlock stops a descendant that keeps forking and exiting" {
  export RUNNER
  bg "$RLOCK" -k "$K" --kill-after 60 -- sh -c 'perl -e "$RUNNER" away & sleep 40'
  local rlock=$PID
  running
  kill -KILL "$rlock"
  wait_until 10 caught
}

@test "a descendant that keeps forking and exiting is caught among a thousand other processes" {
  export RUNNER NAP=0.0002
  bg perl -e 'setpgrp; for (1 .. 1000) { fork or do { sleep 55; exit } }
    open my $f, ">", "$ENV{T}/all"; syswrite $f, "."; 1 while wait > 0'
  local others=$PID
  wait_file "$T/all" 40
  bg "$RLOCK" -k "$K" --kill-after 60 -- sh -c 'perl -e "$RUNNER" away & sleep 40'
  local rlock=$PID
  running
  kill -KILL "$rlock"
  wait_until 10 caught
  alive "$others"
  kill -KILL -- "-$others"
}

@test "SIGKILL to rlock stops a descendant that keeps forking within the process group" {
  export RUNNER
  bg "$RLOCK" -k "$K" --kill-after 60 -- sh -c 'perl -e "$RUNNER" & sleep 40'
  local rlock=$PID
  running
  kill -KILL "$rlock"
  wait_until 10 caught
}

# --- what commands do -------------------------------------------------------------

@test "a command that makes a session of its own: rlock waits for it, as flock does" {
  try "$RLOCK" -k "$K" -- setsid sh -c 'sleep 0.2; exit 5'
  is "$status $output" '5 '
  no_key
  try "$RLOCK" -k "$K" -- python3 -I -S -c 'import os; os.setsid(); os._exit(6)'
  is "$status $output" '6 '
  bg "$RLOCK" -k "$K" -- setsid sh -c "$SH_HOLD" "$T/pid"
  CMD=$(wait_pidfile "$T/pid")
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 143
  not alive "$CMD"
}

# by_su HOW: rlock, as root, whose command runs under su(1), in a session of its own.
by_su() {
  rm -f "$T/cmd.pid"
  bg "$RLOCK" -k "$K" -t 2 --kill-after 0.3 -- su nobody -s /bin/sh -c \
    "echo \$\$ >$T/cmd.pid; trap '' TERM; while :; do sleep 1; done"
  CMD=$(wait_pidfile "$T/cmd.pid")
}

@test "su USER -c: ends by SIGTERM, a lost lock, and SIGKILL to rlock" {
  needs_root
  open_to_all
  local rlock
  by_su
  rlock=$PID
  kill -TERM "$rlock"
  locked_to_the_end $((SECONDS + 10)) "$CMD"
  ended "$rlock"
  by_su
  rlock=$PID
  r del "$L" >/dev/null
  ended "$rlock"
  is "$status" 76
  not alive "$CMD"
  by_su
  rlock=$PID
  kill -KILL "$rlock"
  locked_to_the_end $((SECONDS + 10)) "$CMD"
}

# stop_during SCRIPT LEAVES: stops the script once it has so many leaves.  In it, `leaves N` waits for that.
stop_during() {
  : >"$T/pids"
  chmod 666 "$T/pids"
  bg rl --kill-after 30 -- dash -c 'leaves() { until [ "$(grep -c . "$T/pids")" = $1 ]; do sleep 0.02; done; }
    echo $$ >"$T/cmd.pid"; '"$1" 2>"$T/err"
  HOLDER=$PID
  wait_until 10 all_there "$2"
  CMD=$(<"$T/cmd.pid")
  kill -TERM "$HOLDER"
}

@test "a background step of a rollback keeps the lock, although it ignores SIGHUP as under nohup" {
  stop_during 'undo() { trap "" INT TERM HUP PIPE; sh -c "$LEAF" & leaves 2; exit 2; }
    trap undo TERM; sh -c "$LEAF"' 1
  wait_gone "$CMD"
  pass_ms 500
  is_key
  kill -KILL "$(tail -n 1 "$T/pids")"
  ended "$HOLDER"
  no_key
}

@test "a step that a script under su starts during the rollback is stopped before the lock is released" {
  needs_root
  open_to_all
  # xargs goes on only after a step that has exited by itself.
  export STEP='echo $$ >>"$T/pids"; until [ -e "$T/$0" ]; do sleep 0.02; done'
  stop_during 'undo() { trap "" INT TERM HUP PIPE; touch "$T/first"; leaves 2; exit 1; }; trap undo TERM
    su nobody -s /bin/sh -c "echo first second | xargs -n 1 sh -c \"\$STEP\""' 1
  wait_gone "$CMD" 20
  pass_ms 300
  kill_if_ours TERM "$HOLDER" # the step may get only SIGKILL, since it is not rlock's child yet
  locked_to_the_end $((SECONDS + 10))
  all_there 2
  ended "$HOLDER"
}

@test "a worker that a pool starts in a new session during its shutdown is stopped before the lock is released" {
  local caller
  export POOL='sub start { fork or do { setsid; exec qw(sh -c), $ENV{LEAF} } }
    sub pause { select undef, undef, undef, 0.02 }
    $SIG{TERM} = sub { $end = 1 };
    start; pause until $end;
    $size = -s "$ENV{T}/pids"; start; pause until -s "$ENV{T}/pids" > $size; exit 1'
  for caller in exec 'trap "exit 1" TERM;' 'trap "exit 1" TERM; "$RLOCK" -k "$K" --kill-after 30'; do
    stop_during "$caller"' perl -MPOSIX -e "$POOL"' 1
    locked_to_the_end $((SECONDS + 10))
    all_there 2
    ended "$HOLDER"
  done
}

@test "a process whose first thread has ended is alive" {
  cat >"$T/threads.c" <<'END'
    #include <pthread.h>
    #include <stdio.h>
    #include <unistd.h>
    static void *work(void *arg) { sleep(40); return arg; }
    int main(int argc, char **argv) {
      pthread_t t;
      FILE *f = fopen(argv[argc - 1], "a");
      fprintf(f, "%d\n", (int)getpid());
      fclose(f);
      pthread_create(&t, NULL, work, NULL);
      pthread_exit(NULL);
    }
END
  ${CC:-cc} -pthread -o "$T/threads" "$T/threads.c"
  bg "$RLOCK" -k "$K" -t 20 --kill-after 0.5 -- sh -c \
    '(trap "" TERM; exec setsid "$T/threads" "$T/pids") & echo $$ >"$T/cmd.pid"; sleep 40'
  local rlock=$PID
  wait_until 10 all_there 1
  wait_pidfile "$T/cmd.pid"
  kill -TERM "$rlock"
  wait_no_key "$L"
  [ ! -e "/proc/$(cat "$T/pids")" ]
  ended "$rlock"
}

@test "SIGKILL to rlock stops 300 descendants that each have their own session" {
  bg "$RLOCK" -k "$K" -t 60 -- perl -MPOSIX -e '
    for (1 .. 300) { fork and next; setsid; open F, ">>", "$ENV{T}/pids"; syswrite F, "$$\n"; close F; sleep 40; exit }; sleep 40'
  local rlock=$PID
  wait_until 20 all_there 300
  kill -KILL "$rlock"
  wait_no_key "$L"
  none_left
}

@test "nothing starts after the lease has ended" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers do not like strace'
  strace -o /dev/null true 2>/dev/null || skip 'strace does not work here'
  # The worker is held up for 5.5 s right before it starts the command.  The front,
  # which would kill it, is stopped.
  bg strace -f -qq -o "$T/trace" -e trace=vfork -e inject=vfork:delay_enter=5500000:when=1 \
    "$RLOCK" -k "$K" -t 5 --history 3 -- touch "$T/ran" 2>"$T/err"
  local tracer=$PID front
  wait_key "$L"
  front=$(pgrep -P "$tracer" -x rlock)
  kill -STOP "$front"
  wait_gone "$(worker_of "$front")"
  kill -CONT "$front"
  ended "$tracer"
  is "$status" 76
  is "$(cat "$T/err")" "rlock: $K: lock lost: the lease expired before the command could start"
  [ ! -e "$T/ran" ]
  [[ $("$RLOCK" --runs --json "$K") == *'"exit_status": 76, "outcome": "lost"'* ]]
  "$RLOCK" --forget "$K"
  no_key
}

@test "a worker that hangs before it starts the command: killed, and nothing starts" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers do not like strace'
  strace -o /dev/null true 2>/dev/null || skip 'strace does not work here'
  try strace -f -qq -o /dev/null -e trace=vfork -e inject=vfork:delay_enter=4000000:when=1 \
    "$RLOCK" -k "$K" -t 2 -- touch "$T/ran"
  is "$status" 76
  [ ! -e "$T/ran" ]
}

# --- who is spared ----------------------------------------------------------------

@test "others of the session are spared: by TERM, loss, and SIGKILL to rlock" {
  local bystander
  bg sleep 40
  bystander=$PID
  hold --kill-after 0.1
  kill -TERM "$HOLDER"
  ended "$HOLDER"
  hold -t 2
  r del "$L" >/dev/null
  ended "$HOLDER"
  hold -t 2
  kill -KILL "$HOLDER"
  wait_gone "$CMD"
  alive "$bystander"
  ended "$HOLDER"
}

@test "a child that rlock was started with is spared, and delays nothing" {
  local elder how
  for how in TERM loss max-run KILL; do
    rm -f "$T/hold.pid" "$T/elder"
    r del "$L" >/dev/null
    bg bash -c 'set -m; sleep 40 & echo $! >"$T/elder"; set +m; exec "$@"' - \
      "$RLOCK" -t 2 --kill-after 0.2 --max-run "$([[ $how == max-run ]] && echo 1 || echo 0)" \
      -k "$K" -- sh -c "$SH_HOLD" "$T/hold.pid"
    HOLDER=$PID
    elder=$(wait_pidfile "$T/elder")
    echo "$elder" >>"$T/pids"
    CMD=$(wait_pidfile "$T/hold.pid")
    case $how in
    TERM) kill -TERM "$HOLDER" ;;
    loss) r del "$L" >/dev/null ;;
    KILL) kill -KILL "$HOLDER" ;;
    esac
    ended "$HOLDER"
    wait_gone "$CMD"
    alive "$elder" || { echo "$how: not spared"; false; }
  done
}

@test "descendants outside the process group are spared when the command ends normally" {
  try "$RLOCK" -k "$K" -- bash -c 'set -m; sh -c "$LEAF" >/dev/null 2>&1 3>&- &
    until [ -s "$T/pids" ]; do sleep 0.01; done; exit 3'
  is "$status" 3
  not none_left
  no_key
}

# --- other views of /proc ---------------------------------------------------------

# open_to_all: T is a directory that every user may use, and so is the server.
open_to_all() {
  T=$(mktemp -d)
  chmod 777 "$T"
  chmod 755 "$REDIS_DIR"
  chmod 777 "$REDIS_SOCK"
  OPENED=$T
}

@test "processes that /proc hides are seen to end" {
  needs_root
  "${UNSHARE[@]}" -m true 2>/dev/null || skip 'no mount namespaces here'
  open_to_all
  # A program that the user may run, but not read: /proc/PID belongs to root then.
  install -m 711 "$(command -v sleep)" "$T/sleep"
  local how rlock
  for how in 1 2; do
    bg "${UNSHARE[@]}" -m sh -c 'mount -t proc -o "hidepid=$0" proc /proc && exec setpriv --reuid nobody --regid nogroup --clear-groups "$@"' \
      "$how" "$RLOCK" -k "$K" -t 20 --kill-after 0.5 -- sh -c \
      'trap "" TERM; setsid "$T/sleep" 40 & echo $! >"$T/cmd.pid"; wait; exit'
    rlock=$PID
    CMD=$(wait_pidfile "$T/cmd.pid")
    kill -TERM "$rlock"
    locked_to_the_end $((SECONDS + 10)) "$CMD"
    ended "$rlock"
    rm "$T/cmd.pid"
  done
}

@test "a PID namespace with the /proc of another: no stranger is killed" {
  unshare -pf true 2>/dev/null || skip 'no PID namespaces here'
  # Strangers with low numbers would be hit most likely; here they have any.
  local strangers=() stranger
  for stranger in 1 2 3 4 5 6 7 8; do
    bg sleep 40
    strangers+=("$PID")
  done
  bg unshare -pf --kill-child "$RLOCK" -k "$K" -t 20 --kill-after 0.3 -- sh -c '
    trap "" TERM; setsid sleep 41 & setsid sleep 42 & echo >"$T/there"; wait; exit'
  wait_file "$T/there"
  kill -TERM "$(pgrep -P "$PID")"
  ended "$PID"
  no_key
  for stranger in "${strangers[@]}"; do
    alive "$stranger"
  done
}

# The command has a child in another session.  A debugger then delays the command's exit, as the
# kernel does while it frees gigabytes of memory.
holds_with_slow_death() {
  needs_lists_of_children
  bg rl --kill-after 0.1 -c 'trap "" TERM; echo $$ >"$T/cmd.pid"; setsid sh -c "$LEAF" & wait'
  HOLDER=$PID CHILD=$(wait_pidfile "$T/pids")
  bg python3 -I -S -c '
import ctypes, sys, time
SEIZE, TRACEEXIT = 0x4206, 0x40
print(ctypes.CDLL(None).ptrace(*map(ctypes.c_long, (SEIZE, int(sys.argv[1]), 0, TRACEEXIT))), flush=True)
time.sleep(60)' "$(<"$T/cmd.pid")" >"$T/traced"
  wait_file "$T/traced"
  [[ $(<"$T/traced") == 0 ]] || skip 'a debugger may not attach to a process'
}

@test "the worker's SIGKILL reaches a child whose parent is slow to die" {
  holds_with_slow_death
  kill -TERM "$HOLDER"
  wait_gone "$CHILD"
}

@test "the front's SIGKILL reaches a child whose parent is slow to die" {
  holds_with_slow_death
  kill -KILL "$(worker_of "$HOLDER")"
  wait_gone "$CHILD"
}

# --- without /proc ----------------------------------------------------------------

without_proc() {
  "${UNSHARE[@]}" -m sh -c 'mount -t tmpfs none /proc && exec "$@"' - "$@"
}

@test "without /proc, all descendants are stopped before the lock is released" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers need /proc'
  without_proc true 2>/dev/null || skip 'no mount namespaces here'
  bg "${UNSHARE[@]}" -m sh -c 'mount -t tmpfs none /proc && exec "$@"' - \
    "$RLOCK" -k "$K" --kill-after 1.2 -- sh -c '
    setsid sh -c "$LEAF" & env --ignore-signal=TERM sh -c "$LEAF" & echo $$ >"$T/cmd.pid"; wait; wait'
  local rlock=$PID
  wait_until 10 all_there 2
  kill -TERM "$rlock"
  pass_ms 150
  is_key
  not none_left
  ended "$rlock"
  is "$status" 143
  none_left
  no_key
}

@test "without /proc, a plain run works, and a loss or SIGKILL to rlock stops all descendants" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers need /proc'
  without_proc true 2>/dev/null || skip 'no mount namespaces here'
  try without_proc "$RLOCK" -k "$K" -- sh -c 'exit 4'
  is "$status $output" '4 '
  bg "${UNSHARE[@]}" -m sh -c 'mount -t tmpfs none /proc && exec "$@"' - \
    "$RLOCK" -k "$K" -t 2 -- sh -c 'sh -c "$LEAF" & sh -c "$LEAF"; wait'
  wait_until 10 all_there 2
  r del "$L" >/dev/null
  ended "$PID"
  is "$status" 76
  none_left
  rm "$T/pids"
  bg "${UNSHARE[@]}" -m sh -c 'mount -t tmpfs none /proc && exec "$@"' - \
    "$RLOCK" -k "$K" -t 2 -- sh -c 'sh -c "$LEAF" & sh -c "$LEAF"; wait'
  wait_until 10 all_there 2
  kill -KILL "$PID"
  wait_until 10 none_left
}
