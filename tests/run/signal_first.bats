#!/usr/bin/env bats
# What rlock does before a stop signal, as strace sees it.  Under a CPU quota, each system call is
# slow, and on a hung file system, a write never returns.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  [[ -z ${RLOCK_SANITIZE:-} ]] || skip 'the sanitizers do not work under strace'
}

teardown() {
  redis_thaw
  rlock_teardown
}

# crowd CHILDREN OPTIONS...: starts a traced rlock, whose command has so many children.  The calls of
# each process of rlock go to $T/trace.PID.
crowd() {
  rm -f "$T/pid"
  bg strace -D -ff -b execve -q -s 200 -o "$T/trace" "$RLOCK" -k "$K" "${@:2}" -- perl -e '
    fork or sleep 60, exit for 1 .. shift; exec "sh", "-c", $ENV{SH_HOLD}, "$ENV{T}/pid"' "$1" 2>"$T/err"
  CMD=$(wait_pidfile "$T/pid")
  WORKER=$(parent_of "$CMD")
}

# calls_before SIGNAL: $T/calls gets the worker's calls from its last wait until it sent this signal.
calls_before() {
  wait_line "$T/trace.$WORKER" "^kill.-$WORKER, $1"
  awk -v kill="^kill.-$WORKER, $1" '$0 ~ kill { printf "%s", calls; exit }
    { calls = calls $0 "\n" }
    /^p?poll.*, (-1|NULL)[,)]/ { calls = "" }' "$T/trace.$WORKER" >"$T/calls"
}

# comes_first SIGNAL MESSAGE: no search and no write precedes the signal, and the message follows it.
comes_first() {
  calls_before "$1"
  unsaid '"/proc|^write\(2,' "$T/calls"
  wait_line "$T/err" "$2"
}

@test "a loss takes as many system calls until SIGTERM with 200 children as with one" {
  local children counts=()
  for children in 1 200; do
    crowd $children -v -t 1h --command-timeout 60
    wait_line "$T/trace.$WORKER" '^setpgid\(0, [1-9]'
    rl --break
    calls_before SIGTERM
    counts+=("$(sed -n '/^recv/,$p' "$T/calls" | grep -c '')")
    ended "$PID"
    is "$status" 76
  done
  is "${counts[1]}" "${counts[0]}"
  comes_first SIGTERM 'lock lost'
}

@test "a command whose lock is in doubt gets SIGTERM before rlock searches or writes" {
  crowd 1 -t 6
  redis_freeze
  comes_first SIGTERM 'could not renew the lock in time'
}

@test "a command is paused, and later killed, before rlock searches or writes" {
  crowd 1 -t 6 --on-lost pause --kill-after 60
  redis_freeze
  comes_first SIGSTOP 'pausing the command'
  pass_ms 1100 # the lease expires
  redis_thaw
  comes_first SIGKILL 'lock lost'
}

@test "--on-lost retake signals the command before it says why it gives the lock up" {
  crowd 1 --on-lost retake
  r del "$L"
  comes_first SIGTERM 'not taking the lock again'
}

@test "--max-run signals before it writes, and with --kill-after 0 also before it searches" {
  crowd 1 --max-run 2
  calls_before SIGTERM
  unsaid '^write\(2,' "$T/calls"
  ended "$PID"
  said "$T/err" 'time limit'
  crowd 1 --max-run 2 --kill-after 0
  comes_first SIGKILL 'time limit'
}

@test "--stop signals before it writes, and searches only 16 processes for a Docker client" {
  needs_lists_of_children
  crowd 50
  rl --stop
  calls_before SIGTERM
  is "$(grep -c '"/proc/[0-9]*/stat"' "$T/calls")" 16
  unsaid '^write\(2,' "$T/calls"
  ended "$PID"
  said "$T/err" 'as requested'
}

@test "rlock still warns about a Docker client that the signal for a lost lock has killed" {
  needs_lists_of_children
  ln -s "$(command -v perl)" "$T/docker"
  try to_files rl --kill-after 0 "$T/docker" -e 'system @ARGV; sleep 30' "$RLOCK" -q --break "$K"
  refused 76 'its container, which may still be running'
}

@test "rlock warns about a Docker client that it first sees after SIGKILL" {
  needs_lists_of_children
  ln -s "$(command -v perl)" "$T/docker"
  try to_files rl --kill-after 2 perl -e '$SIG{TERM} = sub { exec "$ENV{T}/docker", "-e", "sleep 30" };
    fork or exec @ARGV; select undef, undef, undef, 0.02 until time > $^T + 30' "$RLOCK" -q --stop -n "$K"
  refused 137 'its container, which may still be running'
}

@test "a section writes why it is stopped before the signal, which may kill its tee" {
  try strace -f -qq -s 200 -o "$T/trace" -e signal=none -e trace=kill,pidfd_send_signal,write \
    sh -c 'exec 9>/dev/null; "$RLOCK" -k "$K" --max-run 0.2 9; sleep 30; exit'
  is "$(grep -oE 'time limit|SIGTERM' "$T/trace" | uniq | xargs)" 'time limit SIGTERM'
}

@test "if the worker is killed, the front does not read /proc once for each child" {
  crowd 200
  kill -KILL "$WORKER"
  ended "$PID" 60
  is "$status" 76
  wait_line "$T/trace.$PID" 'exited with 76'
  between 1 "$(grep -c '"/proc",' "$T/trace.$PID")" 100
  group_gone "$WORKER"
}
