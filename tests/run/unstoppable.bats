#!/usr/bin/env bats
# If the system keeps rlock from stopping the command's processes, rlock says so.
# shellcheck disable=SC2016,SC2153 # for the shells within

load ../lib/rlock
load ../lib/pty

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  SERVER_URL=$RLOCK_URL
  export RLOCK_URL=local:$T/locks
}

teardown() {
  redis_thaw
  [[ ! -s $T/pid ]] || kill_if_ours KILL "$(<"$T/pid")"
  pty_stop
  rlock_teardown
}

# prctl(2) fails, as in qemu-user.  rlock then reads all of /proc, which is slow on a machine with
# many processes unless strace leaves the other calls alone.
NO_SUBREAPER=(strace -D -f --seccomp-bpf -qq -o /dev/null -e trace=prctl -e inject=prctl:error=EINVAL)

# without_subreaper ARGUMENTS...: start rlock in this way.
without_subreaper() {
  bg "${NO_SUBREAPER[@]}" "$RLOCK" -k "$K" "$@" 2>"$T/err"
}

@test "no subreaper: rlock warns when it stops the command, and is quiet otherwise" {
  without_subreaper -- true
  ended "$PID"
  is "$status $(<"$T/err")" '0 '
  without_subreaper -- sh -c 'setsid sh -c "$SH_HOLD" "$T/pid" & wait'
  wait_pidfile "$T/pid"
  kill -TERM "$PID"
  ended "$PID"
  is "$(grep -c 'may outlive the lock.*PR_SET_CHILD_SUBREAPER' "$T/err")" 1
}

@test "no subreaper: an orphan in the command's group is killed before the lock is released" {
  without_subreaper --kill-after 0.2 -- sh -c '(trap "" TERM; sh -c "$SH_HOLD" "$T/pid" &); exec sleep 30'
  wait_pidfile "$T/pid"
  kill -TERM "$PID"
  ended "$PID"
  wait_gone "$(<"$T/pid")"
  grep -q 'sending SIGKILL' "$T/err"
}

@test "no subreaper: a child under timeout gets SIGTERM, and keeps the lock until it has ended" {
  export WORK='trap "echo >$T/term" TERM; echo $$ >"$T/pid"; until [ -e "$T/go" ]; do sleep 0.02; done'
  without_subreaper --kill-after 60 -c 'timeout 30 sh -c "$WORK"; exit'
  wait_pidfile "$T/pid"
  kill -TERM "$PID"
  wait_file "$T/term"
  try rl -w 0.7 true
  is "$status" 75
  touch "$T/go"
  ended "$PID"
  is "$status" 143
}

@test "no subreaper: a child in another session is killed after --kill-after, or with either rlock process" {
  local how child
  for how in '-TERM $PID' '-KILL $PID' '-KILL $(pgrep -P $PID)'; do
    rm -f "$T/pid"
    without_subreaper --kill-after 0.2 -c '(trap "" TERM; exec setsid sh -c "$SH_HOLD" "$T/pid"); exit'
    child=$(wait_pidfile "$T/pid")
    eval "kill $how"
    ended "$PID"
    wait_gone "$child"
  done
}

@test "no subreaper: at a terminal, rlock ends with the stopped command, not after --kill-after" {
  pty_open "${NO_SUBREAPER[@]}" "$RLOCK" -k "$K" --max-run 0.5 --kill-after 1h -- sleep 30
  ends 124
}

@test "no subreaper: rlock warns that a pause may miss processes" {
  without_subreaper -u "$SERVER_URL" -t 2 --on-lost pause -- sh -c "$SH_HOLD" "$T/pid"
  wait_pidfile "$T/pid"
  redis_freeze
  wait_line "$T/err" 'may not be paused: this system has no child subreaper'
}

@test "SIGKILL reaches the command's group even if vfork does not wait, as in qemu-user" {
  local child
  bg "${NO_SUBREAPER[@]}" -E LD_PRELOAD="$RLOCK_PROGS/late_vfork" -E ASAN_OPTIONS=verify_asan_link_order=0 \
    "$RLOCK" -q -k "$K" -c 'sh -c "$SH_HOLD" "$T/pid"; exit'
  child=$(wait_pidfile "$T/pid")
  kill -KILL "$PID"
  wait_gone "$child"
}

# as_other SCRIPT [OPTIONS...]: start rlock without the right to signal other users, like a user who
# may use sudo.  In the script, $SUDO runs a process as another user.
as_other() {
  needs_root
  rm -f "$T/pid"
  export SUDO='setpriv --reuid 65534 sh -c'
  bg setpriv --bounding-set -kill "$RLOCK" -k "$K" --kill-after 0.1 "${@:2}" -- \
    sh -c "$1" 'echo $$; exec sleep 30' >"$T/pid" 2>"$T/err"
  wait_pidfile "$T/pid"
}

@test "the command runs as another user: rlock does not claim to kill it, and keeps the lock" {
  local script
  for script in 'exec $SUDO "$0"' '$SUDO "$0"; exit'; do
    as_other "$script"
    kill -TERM "$PID"
    wait_line "$T/err" 'cannot kill the command.*another user'
    try "$RLOCK" -k "$K" -n -- true
    is "$status" 75
    kill -KILL "$(<"$T/pid")"
    ended "$PID"
    not grep 'sending SIGKILL' "$T/err"
  done
}

@test "rlock says at once that it cannot signal another user's command, also with --signal-to main" {
  local target
  for target in group main; do
    as_other 'exec $SUDO "$0"' --signal-to "$target"
    kill -USR1 "$PID"
    wait_line "$T/err" 'another user'
    kill -KILL "$(<"$T/pid")"
    ended "$PID"
  done
}

@test "if the worker is killed, rlock does not claim to have killed another user's command" {
  as_other '$SUDO "$0"; exit'
  kill -KILL "$(worker_of "$PID")"
  ended "$PID"
  is "$status" 76
  grep -q 'cannot kill the command.*another user' "$T/err"
  not grep 'killed the command' "$T/err"
}

# stops_program NAME COMMAND...: the command runs $CLIENT, a program of that name, and is then stopped.
stops_program() {
  needs_lists_of_children
  export CLIENT="echo \$\$ >$T/pid; exec $T/$1 -e 'sleep 30'"
  ln -sf "$(command -v perl)" "$T/$1"
  rm -f "$T/pid"
  bg "${@:2}" 2>"$T/err"
  wait_line "/proc/$(wait_pidfile "$T/pid")/comm" "^$1$"
  [[ $* == *--max-run* ]] || kill -TERM "$PID"
  ended "$PID"
}

container_warnings() { is "$(grep -c 'its container, which may still be running' "$T/err")" "$1"; }

@test "rlock warns once when it stops a Docker client, even in a script or a section" {
  stops_program docker rl -c 'eval "$CLIENT"'
  container_warnings 1
  stops_program docker-compose rl --max-run 2 -c 'timeout 30 sh -c "$CLIENT"; exit'
  container_warnings 1
  stops_program docker sh -c 'exec 9>/dev/null; "$RLOCK" -k "$K" --max-run 2 9; sh -c "$CLIENT"; exit'
  container_warnings 1
}

@test "rlock warns about a Docker client that a thread has started" {
  stops_program docker rl python3 -I -S -c 'import os, threading
threading.Thread(target=os.system, args=[os.environ["CLIENT"]]).start()'
  container_warnings 1
}

@test "rlock does not warn about a Docker client that ends by itself, or that it has not started" {
  ln -s "$(command -v perl)" "$T/docker"
  try rl "$T/docker" -e 1
  is "$status $output" '0 '
  bg "$T/docker" -e 'sleep 30'
  stops_program dockerize rl -c 'eval "$CLIENT"'
  is_empty "$T/err"
}

@test "no subreaper: a child that a stray starts during its cleanup keeps the lock" {
  export WORK='trap "sleep 0.3; sh -c \"\$SH_HOLD\" $T/pid & sleep 2; exit" TERM
    echo $$ >"$T/stray"; while :; do sleep 0.02; done'
  without_subreaper --kill-after 60 -c 'setsid sh -c "$WORK"; exit'
  wait_pidfile "$T/stray"
  kill -TERM "$PID"
  wait_pidfile "$T/pid"
  wait_gone "$(<"$T/stray")"
  try rl -w 3 true
  is "$status" 75
}
