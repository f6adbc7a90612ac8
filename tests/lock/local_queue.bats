#!/usr/bin/env bats
# The queue of local:.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/local_queue

setup() {
  rlock_setup
  local_queue_setup
}
teardown() { rlock_teardown; }

@test "waiters start in the order of their arrival, whatever their kind" {
  local kind n
  for kind in -x -j1; do
    : >"$T/log"
    hold "$kind"
    for n in {1..8}; do queues "$n" "$kind"; done
    let_go
    log_is "$(seq 8)"
  done
}

@test "a writer gets its turn between readers, and the readers after it share the lock" {
  local writer
  freeze_clock
  hold -s
  queues writer -x
  writer=$PID
  LD_PRELOAD='' try rl -s -n -- true # with a frozen clock, it could wait forever for the writer
  is "$status" 75
  bg rl -s -- sh -c 'echo reader >>"$T/log"; exec sleep 30'
  wait_queue 2
  bg rl -s -- sh -c 'echo reader >>"$T/log"; exec sleep 30'
  wait_queue 3
  queues last -x
  is_empty "$T/log"
  let_go
  ended "$writer"
  log_is $'writer\nreader\nreader'
  wait_queue 1
}

@test "two slots that become free together go to the first two waiters" {
  local first n
  hold -j2
  first=$HOLDER
  hold -j2
  for n in 1 2 3; do
    bg rl -j2 -- sh -c "echo $n >>\"\$T/log\"; exec sleep 30"
    wait_queue "$n"
  done
  kill "$first" "$HOLDER"
  wait_queue 1
  wait_until "$WAIT_BOUND" eval '[[ $(sort "$T/log" | xargs) == "1 2" ]]'
}

@test "a reader that descends from a holder passes a writer, also without its environment" {
  bg rl -s -- sh -c 'echo $$ >"$T/held"; until [ -e "$T/go" ]; do sleep 0.02; done
    "$RLOCK" -k "$K" -s -- echo nested >>"$T/log"
    env -u RLOCK_TOKENS "$RLOCK" -k "$K" -s -- echo bare >>"$T/log"'
  wait_file "$T/held"
  queues writer -x
  touch "$T/go"
  log_is $'nested\nbare\nwriter'
}

# reader_in_section LINE: a script runs this line, in which `held FILE` takes the lock as a reader
# and waits for that file.  $READ writes the status of a reader that does not wait to $T/status.
reader_in_section() {
  export READ='"$RLOCK" -k "$K" -s -n -- true; echo $? >"$T/status"'
  rm -f "$T"/{held,go,status}
  : >"$T/log"
  bg bash -c 'held() { "$RLOCK" -k "$K" -s 9 && echo >"$T/held" && until [ -e "$T/$1" ]; do sleep 0.02; done; }
    '"$1"
  wait_file "$T/held"
  queues writer -x
  touch "$T/go"
  log_is writer
}

@test "the sibling of a section does not pass a writer" {
  reader_in_section '(held status) 9>"$T/file" & until [ -e "$T/go" ]; do sleep 0.02; done; eval "$READ"; wait'
  is "$(<"$T/status")" 75
}

@test "a reader inside a section passes a writer, even without its environment or the descriptor" {
  local line
  for line in 'env -i RLOCK="$RLOCK" RLOCK_CONFIG=/dev/null RLOCK_URL="$RLOCK_URL" K="$K" T="$T" sh -c "$READ"' \
    'sh -c "$READ" 9>&-'; do
    reader_in_section 'exec 9>"$T/file"; held go; '"$line; true"
    is "$(<"$T/status")" 0
  done
}

@test "a reader inside a section passes a writer as another user, who cannot see the descriptor" {
  needs_root
  chmod 755 "$BATS_RUN_TMPDIR" "$BATS_RUN_TMPDIR"/* 2>/dev/null || true
  chmod 777 "$T"
  install "$RLOCK" "$T/rlock"
  reader_in_section 'exec 9>"$T/file"; held go; RLOCK=$T/rlock setpriv --reuid 65534 sh -c "$READ" 9>&-; true'
  is "$(<"$T/status")" 0
}

@test "a reader that is process 1 of a container is no ancestor of the host's readers" {
  needs_root
  bg "${UNSHARE[@]}" -pf --kill-child --mount-proc "$RLOCK" -k "$K" -s -- sh -c "$SH_HOLD" "$T/held"
  wait_file "$T/held"
  queues writer -x
  try rl -s -n -- true
  is "$status" 75
}

@test "with waiters, a deadlock and another number of slots are still refused at once" {
  bg rl -j1 -- sh -c 'echo $$ >"$T/held"; until [ -e "$T/go" ]; do sleep 0.02; done
    "$RLOCK" -k "$K" -j1 -- true; echo $? >>"$T/log"' 2>"$T/err"
  wait_file "$T/held"
  queues next -j1
  try rl -j2 -- true
  is "$status" 78
  touch "$T/go"
  log_is $'64\nnext'
}

@test "--status, its JSON and --list show the waiters in their order" {
  local first
  hold
  queues a -s --note 'build 1'
  first=$PID
  queues b --note 'build 2'
  unwrapped rl --status >"$T/status"
  said "$T/status" '^  waiting  2$'
  said "$T/status" "^ +1\\. +shared, .*pid $first, build 1"
  said "$T/status" "^ +2\\. +exclusive, .*pid $PID, build 2"
  "$RLOCK" --status "$K" --json >"$T/json"
  said "$T/json" '"waiting": 2.*"build 1".*"build 2"'
  "$RLOCK" --list >"$T/list"
  said "$T/list" "^$K +exclusive +[0-9.]+ s +2  "
}

@test "a waiter that gives up, gets a signal or is killed leaves the queue" {
  local signal
  hold
  try rl -w 0.1 -- true
  is "$status $(waiting)" '75 0'
  for signal in TERM KILL; do
    queues gone
    kill "-$signal" "$PID"
    wait_queue 0
  done
  queues gone
  vanish "$PID"
  wait_queue 0
  queues next
  let_go
  log_is next
}

@test "a writer that leaves the queue wakes the reader after it" {
  local writer
  freeze_clock
  hold -s
  queues writer -x
  writer=$PID
  queues reader -s
  kill -TERM "$writer"
  log_is reader
}

@test "a new waiter that finds the holder dead wakes the first waiter" {
  freeze_clock
  hold
  queues first
  wait_until "$WAIT_BOUND" two_threads_sleep "$(worker_of "$PID")"
  vanish "$HOLDER"
  wait_gone "$HOLDER"
  wait_gone "$WORKER"
  pass_ms 300 # if its clock ran, the first waiter would poll several times
  is_empty "$T/log"
  bg rl -- echo second >>"$T/log"
  log_is $'first\nsecond'
}

@test "a release wakes the first waiter, and no other" {
  local first
  [[ -z ${RLOCK_SANITIZE:-} ]] || skip 'the sanitizers do not work under strace'
  bg strace -f -qq -o "$T/trace" -e trace=futex "$RLOCK" -k "$K" -- sh -c "$SH_HOLD" "$T/holder"
  wait_pidfile "$T/holder" >/dev/null
  queues 1
  first=$(worker_of "$PID")
  queues 2
  wait_until "$WAIT_BOUND" two_threads_sleep "$first"
  # This stops only the main thread, so the waiter cannot find the lock free by itself.
  hang "$first" "$T/hung"
  wait_file "$T/hung"
  kill "$(<"$T/holder")"
  wait_line "$T/trace" 'FUTEX_WAKE, [0-9]+\) += 1$'
  is "$(grep -c 'FUTEX_WAKE, ' "$T/trace")" 1
}

two_threads_sleep() { (($(cat "/proc/$1"/task/*/status | grep -c '^State:.S') == 2)); }

@test "a frozen waiter is passed over after two seconds, and by -n at once, but keeps its place" {
  local frozen from
  hold
  queues frozen
  frozen=$PID
  queues second
  freeze_run "$frozen"
  from=$(now_ms)
  let_go
  log_is second
  (($(now_ms) - from >= 1900))
  wait_gone "$PID" # it still held the lock when it wrote to the log
  rl -n -- true
  hold
  queues third
  thaw_run "$frozen"
  wait_until "$WAIT_BOUND" has_reacted
  let_go
  log_is $'second\nfrozen\nthird'
}

# The first waiter has set its bell, the last four bytes of its entry, to 0 again.
has_reacted() { [[ $(od -An -tu4 -j $((4096 + 8197 * 1024 - 4)) -N4 "$F") -eq 0 ]]; }

@test "-n waits only 0.2 s for a frozen waiter that nobody has noticed yet, and gets the lock" {
  hold -s
  queues writer -x
  freeze_run "$PID"
  takes 190 300 rl -s -n -- true
  thaw_run "$PID"
  let_go
  log_is writer
}

@test "a run that gives up behind a frozen waiter names that waiter" {
  local frozen
  hold -s
  queues writer -x --note 'the writer'
  frozen=$PID
  freeze_run "$frozen"
  let_go
  try rl -v -w 0.3 -- true
  is "$status" 75
  said <(echo "$output") 'busy, held by .*the writer'
  thaw_run "$frozen"
  log_is writer
}

@test "a waiter that Ctrl-Z has suspended does not block the others" {
  local suspended
  hold
  set -m
  queues suspended
  set +m
  suspended=$PID
  queues second
  kill -TSTP "$suspended"
  wait_stopped "$suspended"
  let_go
  log_is second
  kill -CONT "$suspended"
  log_is $'second\nsuspended'
}

@test "the waiters use no inotify instance and no file of their own, and give their space back" {
  local n before
  hold_as a
  before=$(stat -c %b "$F")
  for n in {1..70}; do queues "$n"; done
  not grep -q inotify <(fds "$(worker_of "$PID")")
  is "$(ls "$D")" "${F##*/}"
  finish a
  log_is "$(seq 70)" 120
  ended "$PID"
  is "$(stat -c %b "$F")" "$before"
}

@test "if the file is removed or cut short, the waiters queue again, and none crashes" {
  local n
  hold -t 1h
  for n in 1 2; do queues "$n"; done
  truncate -s 8192 "$F"
  wait_queue 2
  rm "$F"
  wait_until "$WAIT_BOUND" eval '[[ $(sort "$T/log" | xargs) == "1 2" ]]'
  kill -KILL "$HOLDER"
}

@test "a waiter that cannot write its entry, or cannot be notified, still gets the lock" {
  [[ -z ${RLOCK_SANITIZE:-} ]] || skip 'the sanitizers do not work under strace'
  hold
  bg bash -c 'ulimit -f 100; exec "$RLOCK" -v -k "$K" -- touch "$T/small"' 2>"$T/small.err"
  wait_line "$T/small.err" waiting
  bg strace -f -qq -o "$T/trace" -e trace=pipe2 -e inject=pipe2:error=EMFILE \
    "$RLOCK" -k "$K" -- touch "$T/deaf"
  wait_line "$T/trace" INJECTED
  let_go
  wait_until "$WAIT_BOUND" test -e "$T/small" -a -e "$T/deaf"
}

@test "only a lock of another run means busy: any other error exits with 71 and the reason" {
  local call
  [[ -z ${RLOCK_SANITIZE:-} ]] || skip 'the sanitizers do not work under strace'
  rl -- true
  for call in flock:error=ENOLCK fcntl:error=EINVAL; do
    try to_files strace -f -qq -o /dev/null -P "$F" -e "inject=$call" \
      "$RLOCK" -k "$K" -n -E 0 -- touch "$T/ran"
    refused 71 "cannot lock $F: (No locks available|Invalid argument)"
  done
}

@test "200 waiters of two users start in order, although some are killed and one is frozen" {
  needs_root
  crowd 200
  let_go
  log_is "$(seq 200 | grep -vxE '[0-9]*7|100')" 120
  thaw_run "$FROZEN"
  wait_line "$T/log" '^100$'
}

@test "--status and --list count the age of a lock from the end of its holder's wait" {
  local from age
  hold
  bg rl -- sh -c "$SH_HOLD" "$T/next"
  wait_queue 1
  pass_ms 1000
  from=$(now_ms)
  let_go
  wait_file "$T/next"
  pass_ms 400
  age=$(rl --status | awk '/^ +held for [0-9.]+ s$/ { print $3 * 1000 }')
  between 300 "$age" $(($(now_ms) - from + 100))
  to_files "$RLOCK" --list
  said "$T/out" '^KEY +MODE +HELD FOR +WAITERS +HOLDER$'
  between "$age" "$(awk 'NR == 2 { print $3 * 1000 }' "$T/out")" $(($(now_ms) - from + 100))
}

@test "--status and --list mark a suspended holder or waiter, even if the lock is free" {
  hold
  queues frozen
  rl --status >"$T/out"
  "$RLOCK" --list >>"$T/out"
  unsaid suspended "$T/out"
  freeze_run "$HOLDER"
  freeze_run "$PID"
  is "$(rl --status | grep -c 'suspended$')" 2
  to_files "$RLOCK" --list
  said "$T/out" " 1 \(1 suspended\) +suspended, .*:$HOLDER\$"
  thaw_run "$HOLDER"
  let_go
  to_files "$RLOCK" --list
  said "$T/out" "^$K +free +- +1 \(1 suspended\)"
}

@test "--report does not count the checks of a local lock as retries" {
  hold
  try rl -w 0.5 --report "$T/report" true
  is "$status $(fact "$T/report" retries)" '75 0'
}

@test "--list names the oldest of several holders" {
  hold_as a -s --note first
  hold_as b -s --note second
  finish a
  ended "$PID_a"
  hold_as c -s --note third # it gets the first entry of the file
  to_files "$RLOCK" --list
  said "$T/out" ":$PID_b and 1 more, second"
}

@test "a waiter that --min-hold turns away does not keep the file locked" {
  rl --min-hold 1h true
  bg rl -v true 2>"$T/err"
  wait_line "$T/err" waiting
  flock -w "$WAIT_BOUND" "$F" true
}
