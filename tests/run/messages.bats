#!/usr/bin/env bats
# A message is never lost for good, and a full stdout does not make rlock deaf.
# shellcheck disable=SC2016,SC2153 # for the shells within

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# full_pipe: descriptor 8 writes to a pipe that is full, and 7 reads from it.
full_pipe() {
  mkfifo "$T/pipe"
  # shellcheck disable=SC2094
  exec 6<>"$T/pipe" 7<"$T/pipe" 8>"$T/pipe" 6<&-
  dd if=/dev/zero of="$T/pipe" bs=4096 count=1000 oflag=nonblock 2>/dev/null || true
}

# drain: sets output to the text in the pipe, when all writers have closed it.
drain() {
  exec 8>&-
  output=$(timeout 20 tr -d '\0' <&7)
}

@test "stderr is full when --max-run strikes: rlock exits, and the reason follows" {
  full_pipe
  status=0
  "$RLOCK" -k "$K" --max-run 0.1 -- sleep 30 2>&8 || status=$?
  is "$status" 124
  no_key
  drain
  is "$output" "rlock: $K: time limit of 0.10 s reached (--max-run); stopping the command"
}

@test "stderr is full: every kind of reason arrives, once and in order" {
  full_pipe
  "$RLOCK" --log json -k "$K" -t 2 -- sh -c '"$REDIS_CLI" -s "$REDIS_SOCK" del "$L" >/dev/null
    exec sleep 30' 2>&8 || is $? 76
  "$RLOCK" --nonsense 2>&8 || is $? 64
  "$RLOCK" -k "$K" -- /nonexistent 2>&8 || is $? 127
  drain
  is "$(grep -c "\"event\": \"lost\"" <<<"$output")" 1
  [[ $output == *'"event": "acquired"'*'"event": "lost"'* ]]
  [[ $output == *--nonsense* && $output == *"cannot run /nonexistent"* ]]
}

# Sets pid.  Other tests have such processes, too.
_find_message_process() {
  for pid in $(pgrep -x lock-message); do
    [[ ! /proc/$pid/fd/2 -ef $T/pipe ]] || return 0
  done
  return 1
}

@test "the process that waits for stderr holds nothing else, and ends with the reader" {
  local pid
  full_pipe
  # The substitution ends only when nobody has its pipe open.
  is "$("$RLOCK" -u "local:$T/locks" -k "$K" -v -- echo ran 2>&8 7<&-)" ran
  "$RLOCK" -u "local:$T/locks" -k "$K" -n -- true
  wait_until 10 _find_message_process
  is "$(fds "$pid" | grep -v signalfd)" "2 $T/pipe"
  exec 7<&-
  wait_gone "$pid"
}

@test "as process 1, rlock itself waits for stderr" {
  needs_root
  "${UNSHARE[@]}" -pf true || skip 'no PID namespace can be made here'
  full_pipe
  bg "${UNSHARE[@]}" -pf "$RLOCK" -k "$K" --report "$T/report" -- /nonexistent 2>&8
  wait_file "$T/report"
  pass_ms 600
  drain
  [[ $output == *"cannot run /nonexistent"* ]]
}

@test "without timers (ulimit -i 0), messages are printed" {
  try prlimit --sigpending=0 "$RLOCK" --nonsense
  [[ $status == 64 && $output == *--nonsense* ]]
  try prlimit --sigpending=0 "$RLOCK" -k "$K" --max-run 0.1 -- sleep 30
  [[ $status == 124 && $output == *'time limit'* ]]
}

@test "a slow tracer does not trap rlock in the handler of its write timer" {
  local timers
  [[ -z ${RLOCK_SANITIZE:-} ]] || skip 'the sanitizers do not work under strace'
  for timers in "$(ulimit -i)" 0; do
    bg prlimit --sigpending="$timers" strace -D -qq -o /dev/null \
      -e inject=write,rt_sigreturn:delay_enter=25000 "$RLOCK" --nonsense 2>"$T/err"
    ended "$PID"
    refused 64 --nonsense
  done
}

@test "on a slow host, all messages of a stop appear while the command still cleans up" {
  [[ -z ${RLOCK_SANITIZE:-} ]] || skip 'the sanitizers do not work under strace'
  trap '' USR1
  bg strace -D -f -b execve -qq -o /dev/null -e inject=write:delay_exit=25000 \
    "$RLOCK" -v -k "$K" -t 1h --max-run 0.1 --signal USR1 --kill-after 1h sleep 60 2>"$T/err"
  wait_line "$T/err" 'time limit of'
  wait_line "$T/err" SIGUSR1
}

@test "a signal ends rlock while stdout is full, and --acquire releases the lock" {
  local verb signal
  "$RLOCK" --acquire "$K.other" -t 60 >/dev/null
  full_pipe
  for verb in --list "--status $K" --doctor "--acquire $K -t 60"; do
    for signal in TERM HUP; do
      rm -f "$T/trace"
      # shellcheck disable=SC2086
      bg strace -D -qq -o "$T/trace" -e trace=write "$RLOCK" $verb >&8
      wait_line "$T/trace" '^write\(1,'
      kill "-$signal" "$PID"
      ended "$PID"
      is "$verb $status" "$verb $((128 + $(kill -l "$signal")))"
      no_key
    done
  done
}

@test "a reader that is late gets all of stdout, even if it does not block" {
  "$RLOCK" --help all >"$T/want"
  full_pipe
  bg strace -D -qq -o "$T/trace" -e trace=write \
    perl -MFcntl -e 'fcntl STDOUT, F_SETFL, O_NONBLOCK; exec @ARGV' "$RLOCK" --help all >&8
  wait_line "$T/trace" '^write\(1,'
  drain
  is "$output" "$(<"$T/want")"
}
