#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# --acquire, --renew, --release: a lock over several steps.

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

acquire() { "$RLOCK" --acquire -k "$K" -t 20 "$@"; }
verb() { # VERB TOKEN [OPTIONS...]
  try "$RLOCK" "--$1" "$K" --token "$2" "${@:3}"
}

@test "--acquire, --renew and --release work on exclusive locks, shared locks and slots" {
  local kind token
  for kind in -x -s '-j 2'; do
    # shellcheck disable=SC2086
    token=$(acquire $kind)
    left_of 20000 "$(r pttl "$L")"
    verb renew "$token" -t 60
    is "$status$output" 0
    between 50000 "$(r pttl "$L")" 60000
    verb release "$token"
    is "$status$output" 0
    no_key
    verb release "$token"
    is "$status" 1
    verb renew "$token" -t 5
    is "$status" 1
  done
}

@test "--release and --renew with an old token exit with 76 and leave the new holder's lock alone" {
  local old
  old=$(acquire)
  verb release "$old"
  hold -t 30
  before=$(r get "$L")
  verb release "$old"
  is "$status" 76
  [[ $output == *"not held under this token: it is held by "*"pid $HOLDER"*"; nothing was changed" ]]
  verb renew "$old" -t 100
  is "$status" 76
  is "$(r get "$L")" "$before"
  between 1 "$(r pttl "$L")" 30000
}

@test "--release grants the lock to the next waiter" {
  local token
  record_timers
  token=$(acquire)
  bg "$RLOCK" -k "$K" -w 20 -- true
  wait_waiters 1
  verb release "$token"
  takes 0 3000 ended "$PID"
  is "$status" 0
}

# dead_waiters N: so many wait in the queue whose processes are gone.  A script
# deals with 1000 of them, and then answers that it has to be called again.
dead_waiters() {
  r eval 'for i=1,ARGV[1] do
    local token=string.format("rlock:1:%032x:h:u:1:1:",i)
    redis.call("ZADD",KEYS[1],i,"x0:30000:0:"..token) end' 1 "$Q" "$1"
}

@test "release behind 2500 dead waiters: the status says what happened to the lock" {
  local token old
  old=$(acquire)
  verb release "$old"
  token=$(acquire)
  dead_waiters 2500
  verb release "$old"
  is "$status" 76
  is "$(r get "$L")" "$token"
  no_key "$Q"
  dead_waiters 2500
  verb release "$token"
  is "$status$output" 0
  no_key
  no_key "$Q"
  dead_waiters 2500
  verb release "$token"
  is "$status" 1
  no_key "$Q"
}

@test "--acquire --json prints one line with the key, token, slot and fencing token" {
  acquire -j 3 --fence --json >"$T/out"
  is "$(lines "$T/out")" 1
  is "$(fact "$T/out" slot)" 0
  is "$(fact "$T/out" key)" "$K"
  is "$(fact "$T/out" fence)" "$(r get "rlock:fence:{$L}")"
  verb release "$(fact "$T/out" token)"
  is "$status" 0
}

@test "--acquire on a busy lock exits with 75 or the status of -E, and prints nothing on stdout" {
  hold
  try acquire -n
  is "$status$output" 75
  try acquire -w 700ms -E 9
  is "$status$output" 9
}

@test "a signal ends a waiting --acquire with that signal's status, and nothing is left" {
  local signal
  hold
  for signal in TERM INT HUP; do
    bg "$RLOCK" --acquire -k "$K" -t 20
    wait_waiters 1
    kill -s "$signal" "$PID"
    ended "$PID"
    is "$status" $((128 + $(kill -l "$signal")))
    wait_waiters 0
  done
  let_go
  no_key
}

# now_us, spin_us US: pass_ms is too coarse for the moments meant here.
now_us() { echo "${EPOCHREALTIME/[.,]/}"; }
spin_us() {
  local end=$((${EPOCHREALTIME/[.,]/} + $1))
  while ((${EPOCHREALTIME/[.,]/} < end)); do :; done
}

# start_taking: as a job, to $T/token.
start_taking() {
  rm -f "$T/token"
  bg sh -c 'exec "$RLOCK" --acquire -k "$K" -t 20 $KIND >"$T/token"'
}

@test "--acquire interrupted at any moment either prints a token or leaves no lock" {
  local i kind=(-x -s '-j 1') from took rounds=48
  export KIND=-x
  start_taking
  from=$(now_us)
  ended "$PID"
  took=$(($(now_us) - from))
  given_or_nothing
  for i in $(seq $rounds); do
    KIND=${kind[i % 3]}
    start_taking
    spin_us $((took * i / rounds))
    kill -s $((i % 2 ? 2 : 15)) "$PID" 2>/dev/null || true
    ended "$PID"
    given_or_nothing
  done
}

@test "--acquire interrupted just as the lock is granted either prints a token or leaves no lock" {
  local i kind=(-x -s '-j 1') first from took=0 rounds=48
  export KIND
  for i in $(seq 0 $rounds); do
    KIND=${kind[i % 3]}
    # shellcheck disable=SC2086
    first=$("$RLOCK" --acquire -k "$K" -t 20 ${KIND/-s/-x})
    start_taking
    wait_waiters 1
    from=$(now_us)
    "$RLOCK" --release -k "$K" --token "$first" 3>&- &
    if ((i == 0)); then # how long it takes, without a signal
      wait_until 10 test -s "$T/token"
      took=$(($(now_us) - from))
    fi
    spin_us $((took * i / rounds))
    kill -s $((i % 2 ? 2 : 15)) "$PID" 2>/dev/null || true
    wait $!
    ended "$PID"
    given_or_nothing
  done
}

# given_or_nothing: what is in $T/token is the lock's; else there is none.
given_or_nothing() {
  local token
  token=$(cat "$T/token" 2>/dev/null || true)
  if [[ $token ]]; then
    is "$status" 0
    verb release "$token"
    is "$status" 0
  else
    ((status > 128)) || { echo "no token, status $status"; return 1; }
  fi
  no_key
  is "$(r exists "$Q")" 0
}

@test "--acquire releases the lock if stdout is closed, full or has no reader for the token" {
  local kind out
  export KIND OUT
  for KIND in -x -s '-j 2' '--fence --json'; do
    for out in '>&-' '>/dev/full' '>&6'; do
      # Descriptor 6: a pipe whose reader has ended.
      try bash -c 'exec 6> >(:); wait $!
        eval "\"\$RLOCK\" --acquire -k \"\$K\" -t 20 $KIND $1"' sh "$out"
      is "$status" 71
      [[ $output == "rlock: $K: cannot write to stdout: "* ]]
      no_key
    done
  done
}

@test "--release grants every kind of lock to the next waiter" {
  local kind token
  record_timers
  for kind in -s '-j 1'; do
    # shellcheck disable=SC2086
    token=$(acquire $kind)
    # shellcheck disable=SC2086
    bg "$RLOCK" -k "$K" -w 20 ${kind/-s/-x} -- true
    wait_waiters 1
    verb release "$token"
    is "$status" 0
    takes 0 3000 ended "$PID"
    is "$status" 0
    no_key
  done
}

@test "an old token cannot release or renew another holder's shared lock or slot, and gives 76" {
  local kind old before
  for kind in -s '-j 1'; do
    # shellcheck disable=SC2086
    old=$(acquire $kind)
    verb release "$old"
    # shellcheck disable=SC2086
    hold $kind -t 30
    before=$(r zrange "$L" 0 -1)
    verb release "$old"
    is "$status" 76
    verb renew "$old" -t 100
    is "$status" 76
    is "$(r zrange "$L" 0 -1)" "$before"
    between 1 "$(r pttl "$L")" 30000
    let_go
  done
}

@test "an acquired lock expires unless it is renewed, and its token then stops working" {
  local token
  token=$("$RLOCK" --acquire -k "$K" -t 300ms)
  wait_no_key "$L"
  verb renew "$token" -t 20
  is "$status" 1
  no_key
  hold
  verb release "$token"
  is "$status" 76
  is_key
}

@test "after --release, a nested run keeps the lock until it ends" {
  local token
  token=$(acquire)
  bg env RLOCK_TOKENS="$token" "$RLOCK" -k "$K" -t 5 -- sh -c "$SH_HOLD" "$T/pid"
  wait_pidfile "$T/pid" >/dev/null
  verb renew "$token" -t 60
  is "$status$output" 0
  between 50000 "$(r pttl "$L")" 60000
  verb release "$token"
  is "$status$output" 0
  between 1 "$(r pttl "$L")" 5000
  verb release "$token"
  is "$status" 76
  try "$RLOCK" -k "$K" -n -- true
  is "$status" 75
  kill -TERM "$PID"
  ended "$PID"
  no_key
}

@test "an outer and a nested --acquire are each released with their own token" {
  local outer inner
  outer=$(acquire)
  inner=$(RLOCK_TOKENS=$outer acquire -n)
  verb release "$outer"
  is "$status" 0
  try "$RLOCK" -k "$K" -n -- true
  is "$status" 75
  verb renew "$inner" -t 60
  is "$status" 0
  verb release "$inner"
  is "$status" 0
  no_key
}

@test "on a key with other data, --acquire gives 78, --renew and --release 76, and the data stays" {
  local token
  token=$(acquire)
  verb release "$token"
  r zadd "$L" 5 anna >/dev/null
  try acquire
  is "$status" 78
  verb renew "$token" -t 9
  is "$status" 76
  verb release "$token"
  is "$status" 76
  is "$(r zrange "$L" 0 -1 withscores | tr '\n' ' ')" 'anna 5 '
  is "$(r pttl "$L")" -1
}

@test "--renew and --release exit with 69 if the server is unreachable" {
  local token with
  token=$(acquire)
  for verb in renew release; do
    with=()
    [[ $verb == release ]] || with=(-t 5)
    verb $verb "$token" -u redis://127.0.0.1:1 --connect-timeout 0.3 "${with[@]}"
    is "$status" 69
  done
  verb release "$token"
}
