#!/usr/bin/env bats
# --pause and --resume in a cluster, under Sentinel and with lost answers.  Also the last request of a
# job with further locks, which starts it unless it is paused.
# shellcheck disable=SC2016,SC2034,SC2153

load ../lib/net
load ../lib/cluster
load ../lib/sentinel
load told_sentinel

setup() {
  rlock_setup
  redis_start --tcp
  JOB=(--every 100h --attempts 9 --history 9)
  NOTE='echo >>"$T/ran"'
}

teardown() {
  rlock_teardown
  [[ ! ${CLUSTER:-} ]] || cluster_stop
  redis_stop
}

add_jobs() {
  local name
  for name; do
    try "$RLOCK" -k "$name" "${JOB[@]}" false
    is "$status" 1
  done
}

# paused [OPTIONS...]: prints the job of each pause.
paused() { "$RLOCK" --list --json "$@" | jq -r '.key as $key | .pauses[] | $key' | sort | xargs; }

is_skipped() {
  try "$RLOCK" -k "$1" "${JOB[@]}" -c "$NOTE"
  is "$status $output" '75 '
  ran 0
}

# pause_and_wait ARGUMENTS...: a --pause that waits for a run.  Sets PAUSER.
pause_and_wait() {
  bg "$RLOCK" --pause -v "$@" >"$T/out" 2>"$T/err"
  PAUSER=$PID
  wait_line "$T/err" 'waiting for the run by'
}

# --- a cluster ---

@test "in a cluster, --pause and --resume reach the jobs of all primaries, and follow a job that moves" {
  local name i from
  cluster_start --cluster-node-timeout 120000
  add_jobs a b c d
  hold_as a "${JOB[@]}"
  pause_and_wait '*' -w 5m # on a busy machine, the move can outlast --connect-timeout
  for i in 1 2 3; do
    said <(r_node "$i" keys '*') '^rlock:pause:'
  done
  is "$(paused)" "a b c d $K"
  for name in a b c d; do is_skipped "$name"; done

  from=$(owner "$(slot "$L")")
  migrate "$(slot "$L")" "$from" $((from % 3 + 1))
  pass_ms 600
  alive "$PAUSER"
  finish a 3
  ended "$PAUSER"
  is "$status" 0

  try "$RLOCK" --resume a b c
  is "$status $(paused)" "0 d $K"
  try "$RLOCK" --pause a b c d
  is "$status $(paused)" "75 d $K"
  try "$RLOCK" --resume -u "redis://127.0.0.1:$(port 4)" '*'
  is "$status $(paused)" '0 '
  add_jobs a b c d "$K"
}

@test "a move that outlasts --connect-timeout ends --pause with 69 and keeps the pause, unless -w outlasts the move" {
  local patient move
  cluster_start --cluster-node-timeout 120000
  hold_as a "${JOB[@]}" -t 1h
  pause_and_wait "$K" --note patient -w 5m --connect-timeout 1
  patient=$PAUSER
  mv "$T/err" "$T/patient.err"
  pause_and_wait "$K"

  move=("$(slot "$L")" "$(owner "$(slot "$L")")")
  move+=($((move[1] % 3 + 1)))
  migrate_begin "${move[@]}"
  migrate_keys "${move[@]}"
  ended "$PAUSER"
  is "$status" 69
  said "$T/err" TRYAGAIN
  said "$T/err" '^rlock: the jobs stay paused, but a run may not have ended yet$'

  migrate_end "${move[@]}"
  alive "$patient"
  finish a
  ended "$patient"
  is "$status $(paused)" "0 $K $K"
}

@test "in a cluster, --pause names a run by hand on any primary, but not its own outer run" {
  local name
  cluster_start --cluster-node-timeout 120000
  add_jobs a b c d
  for name in a b c; do K=$name hold_as "$name"; done
  try "$RLOCK" -k d "$RLOCK" --pause '*' -n
  is "$status $(paused)" '75 a b c d'
  is "$(sed -n 's/^rlock: \(.\): paused, but another command .*/\1/p' <<<"$output" | sort | xargs)" 'a b c'
}

# --- Sentinel ---

@test "Sentinel: a pause outlasts a failover" {
  start_sentinel
  add_jobs "$K"
  "$RLOCK" --pause "$K"
  promote
  announce
  is_skipped "$K"
  "$RLOCK" --resume "$K"
  add_jobs "$K"
}

@test "Sentinel: if a former primary answers --pause, all jobs are paused on the new one" {
  start_sentinel
  add_jobs a b c
  disturb_on_port pause mute pass
  promote
  bg "$RLOCK" --pause '*' --command-timeout 1m
  wait_line "$T/relay/log" mute
  announce
  touch "$T/relay/go"
  ended "$PID"
  is "$status $(paused -u "unix://$REDIS_SOCK")" '0 a b c'
  is "$(paused)" 'a b c'
}

@test "Sentinel: if a former primary answers --resume, all jobs are resumed on the new one" {
  start_sentinel
  add_jobs a b c
  "$RLOCK" --pause '*'
  disturb_on_port pause mute pass
  promote
  bg "$RLOCK" --resume '*' --command-timeout 1m
  wait_line "$T/relay/log" mute
  announce
  touch "$T/relay/go"
  ended "$PID"
  is "$status $(paused -u "unix://$REDIS_SOCK")" '0 '
  is "$(paused)" ''
}

@test "Sentinel: after a failover, --pause waits for the attempt that runs on the new primary" {
  start_sentinel
  hold_as a "${JOB[@]}" -t 1h
  pause_and_wait "$K"
  promote
  announce
  r del "$L" # the former primary would say that nothing runs
  wait_until "$WAIT_BOUND" eval '(($(r_at "$NEW" info all | count_evals) >= 2))'
  alive "$PAUSER"
  finish a
  ended "$PAUSER"
  is "$status $(paused)" "0 $K"
}

@test "Sentinel: --pause names a run by hand that holds the lock only on the new primary" {
  start_sentinel
  add_jobs "$K"
  hold_as a -t 1h
  disturb_on_port pause mute pass
  promote
  r del "$L"
  bg "$RLOCK" --pause "$K" --command-timeout 1m 2>"$T/err"
  wait_line "$T/relay/log" mute
  announce
  touch "$T/relay/go"
  ended "$PID"
  is "$status $(paused)" "75 $K"
  said "$T/err" "^rlock: $K: paused, but another command is using the lock: .*pid $PID_a"
}

@test "Sentinel: --pause exits with 75 if a failover loses the pause while it waits" {
  start_sentinel
  hold_as a "${JOB[@]}" -t 1h
  promote
  pause_and_wait "$K"
  announce
  ended "$PAUSER"
  is "$status $(paused)" '75 '
  said "$T/err" "^rlock: $K: the pause has already ended, so the job may be running .*the server has lost the pause"
}

# --- lost answers ---

# disturb pause|start FAULT...: the requests for that script meet these faults at the URL RELAY; see
# one_script.py.
disturb() {
  local script
  script=$("$RLOCK_PROGS/print_scripts" | "only_$1" | tr -d '\0'; echo .)
  load_scripts

  mkdir "$T/relay"
  printf '%s\n' "${@:2}" >"$T/relay/faults"
  bg python3 -I -S "$RLOCK_TESTS/net/one_script.py" "$T/relay" "$REDIS_SOCK" "$(r script load "${script%.}")" \
    >"$T/relay/log" 2>"$T/relay.err"
  wait_line "$T/relay/log" '^[0-9]+$'
  RELAY=redis://127.0.0.1:$(head -1 "$T/relay/log")
}

# The scripts have no names, so these filters know them by an argument and by the answer in a pause.
only_pause() { grep -zF .checks; }
only_start() { grep -zF 'return{21,' | grep -zvF .runs_once; }

# disturb_on_port ARGUMENTS...: the same, and the Sentinel names the relay as the primary.
disturb_on_port() {
  disturb "$@"
  echo "${RELAY##*:} 0" >"$T/sentinel/primary"
}

# met: prints the faults that the requests have met.
met() { tail -n +2 "$T/relay/log" | xargs; }

@test "if an answer is lost, --pause does not take its own pause for another one, and --resume exits with 0" {
  add_jobs a b
  disturb pause pass lose swallow pass lose pass
  try "$RLOCK" -u "$RELAY" --pause '*' --command-timeout 1 -w 30
  is "$status $(paused)" '0 a b'
  try "$RLOCK" -u "$RELAY" --resume '*'
  is "$status $(paused)" '0 '
  [[ $(met) == *swallow*lose* ]]
}

@test "a request of --pause that arrives after --resume does not pause the job again" {
  add_jobs a
  disturb pause hold pass
  "$RLOCK" -u "$RELAY" --pause a --command-timeout 0.3 -w 30
  "$RLOCK" --resume a
  touch "$T/relay/go"
  wait_line "$T/relay/log" 'carried out'
  is "$(paused)" ''
}

@test "a request of --resume that arrives late does not end a later pause with the same note" {
  add_jobs a
  "$RLOCK" --pause a
  disturb pause hold pass
  "$RLOCK" -u "$RELAY" --resume a --command-timeout 0.5 --connect-timeout 30
  "$RLOCK" --pause a
  touch "$T/relay/go"
  wait_line "$T/relay/log" 'carried out'
  is "$(paused)" a
}

@test "a --pause that another one overtakes for one job takes its other pauses back" {
  local late
  add_jobs a b c
  disturb pause pass hold pass
  bg "$RLOCK" -u "$RELAY" --pause '*' --note same --command-timeout 1m >"$T/out" 2>"$T/err"
  late=$PID
  wait_line "$T/relay/log" hold
  is "$(paused)" a
  "$RLOCK" --pause b --note same
  touch "$T/relay/go"
  ended "$late"
  is "$status $(paused)" '75 b'
  said "$T/err" '^rlock: b: already paused \(same\) by .*, so nothing has changed'
  is_empty "$T/out"
}

# --- an unreachable server ---

@test "without a server, --pause and --resume exit with 69, and claim no change" {
  local action
  redis_down
  for action in --pause --resume; do
    try "$RLOCK" "$action" "$K" --connect-timeout 0.1
    is "$status ${#lines[@]}" '69 1'
    [[ $output == "rlock: $RLOCK_URL: Connection refused"* ]]
  done
}

@test "if the server becomes unreachable halfway, --pause and --resume exit with 69, and say what is unknown" {
  add_jobs a b
  disturb pause pass close
  try to_files "$RLOCK" -u "$RELAY" --pause '*' --connect-timeout 1
  is "$status $(paused)" '69 a'
  said "$T/err" '^rlock: some of the jobs may be paused \(before you try again, use --resume '
  is_empty "$T/out"
  try to_files "$RLOCK" -u "$RELAY" --resume '*' --connect-timeout 1
  is "$status $(paused)" '69 a'
  said "$T/err" '^rlock: some of the jobs may still be paused: '
  is_empty "$T/out"
}

@test "if the server becomes unreachable during the wait, --pause exits with 69, unless -w outlasts that" {
  local patient
  hold_as a "${JOB[@]}" -t 1h
  pause_and_wait "$K" --note patient -w 1m --connect-timeout 0.5
  patient=$PAUSER
  mv "$T/err" "$T/patient.err"
  pause_and_wait "$K" --connect-timeout 1
  r save
  redis_down
  ended "$PAUSER"
  is "$status" 69
  said "$T/err" '^rlock: the jobs stay paused, but a run may not have ended yet$'

  redis_up
  finish a
  ended "$patient"
  is "$status $(paused)" "0 $K $K"
}

# --- the start of a job with a later lock ---

# start OPTIONS...: such a job, with one attempt, through the relay.  Its command fails, and writes
# down how many attempts the server has counted.
start() {
  bg rl -k z -u "$RELAY" --every 100h --history 9 "$@" -c '
    "$RLOCK" --status --json "$K" | jq .attempts >>"$T/ran"; exit 7' 2>"$T/err"
}

outcomes() { rl --runs --json | jq -r .outcome | xargs; }

has_run_once() {
  ended "$PID"
  is "$status $(<"$T/ran") $(outcomes)" '7 1 ran'
  no_key
  no_key lock:z
}

# has_given_up STATUS: the one attempt is left for the next run.
has_given_up() {
  ended "$PID"
  is "$status" "$1"
  ran 0
  unsaid 'failed on' "$T/err"
  no_key
  no_key lock:z
  try rl -k z -n --every 100h --history 9 -c 'exit 7'
  is "$status" 7
}

@test "a job with a later lock starts only after the server has answered its start" {
  disturb start mute
  start --command-timeout 1m -t 1h
  wait_until "$WAIT_BOUND" eval '[[ $(rl --status --json | jq .attempts) == 1 ]]'
  pass_ms 200
  ran 0
  touch "$T/relay/go"
  has_run_once
  is "$(met)" mute
}

@test "a job starts once, and uses one attempt, after errors, broken connections and lost answers to its start" {
  disturb start '-LOADING Redis is loading the dataset in memory' close drop lose swallow pass
  start --command-timeout 0.5 -t 6 -w 1m
  ended "$PID" 30
  is "$status $(<"$T/ran") $(outcomes)" '7 1 ran'
  [[ $(met) == *'close drop lose swallow pass'* ]]
}

@test "a job does not start if it is paused before its start arrives" {
  disturb start hold
  start --command-timeout 1m -t 1h
  wait_line "$T/relay/log" hold
  "$RLOCK" --pause "$K" -n
  touch "$T/relay/go"
  wait_gone "$PID"
  "$RLOCK" --resume "$K"
  has_given_up 75
}

@test "if the answer to a start is lost, a pause that has come in between waits for that attempt" {
  local run
  disturb start lose hold
  start --command-timeout 1m -t 1h
  run=$PID
  wait_line "$T/relay/log" hold
  pause_and_wait "$K"
  touch "$T/relay/go"
  PID=$run has_run_once
  ended "$PAUSER"
  is "$status" 0
}

@test "a job whose lock is lost before its start arrives takes the lock again, and starts once" {
  disturb start hold pass
  start --command-timeout 1m -t 1h
  wait_line "$T/relay/log" hold
  r del "$L"
  touch "$T/relay/go"
  has_run_once
}

# On a busy machine, the wait for the replica may time out before the pause arrives, with 69.
@test "a job ends if its start is refused while a replica has to confirm another of its locks" {
  local replica run
  r config set repl-diskless-sync-delay 0
  PRIMARY=$REDIS_PORT
  node replica --replicaof 127.0.0.1 "$REDIS_PORT"
  replica=$PID
  wait_until 15 _replicas 1
  disturb start hold
  start --replicas 1 --command-timeout 1m -t 12 -w 1m
  run=$PID
  wait_line "$T/relay/log" hold

  kill -STOP "$replica"
  r del lock:z
  wait_until "$WAIT_BOUND" eval 'r info clients | grep -q "^blocked_clients:1"'
  "$RLOCK" --pause "$K" -n
  touch "$T/relay/go"
  wait_until "$WAIT_BOUND" eval '[[ $(outcomes) == *paused* ]] || ! kill -0 "$run"'
  kill -CONT "$replica"
  ended "$run"

  [[ $status == @(75|69) ]]
  ran 0
  no_key
  no_key lock:z
}

@test "a job gives up at once if the server denies its start" {
  disturb start "-NOPERM this user has no permissions to run the 'eval' command"
  start -w 1h
  has_given_up 77
  is "$(grep -c NOPERM "$T/relay/log")" 1
}

# gives_up_in_time FAULT HIGH OPTIONS...
gives_up_in_time() {
  disturb start "$1"
  record_timers
  start --connect-timeout 1 --command-timeout 0.5 "${@:3}"
  takes 0 "$2" wait_gone "$PID"
  has_given_up 69
}

@test "-n limits the wait for a start that gets only errors" {
  gives_up_in_time '-LOADING Redis is loading the dataset in memory' 3000 -n
}

@test "-n limits the wait for a start that never arrives" { gives_up_in_time drop 3000 -n; }

@test "-w limits the wait for a start whose answers are lost, and the attempt is not used up" {
  gives_up_in_time swallow 4000 -w 2
}

@test "-w limits the wait for a start whose connection always breaks" { gives_up_in_time lose 4000 -w 2; }

@test "a signal ends the wait for a start, and a start that arrives after that uses no attempt" {
  disturb start hold
  start --command-timeout 1 -t 1h
  wait_line "$T/relay/log" hold
  kill -TERM "$PID"
  wait_gone "$PID"
  wait_no_key "$L"
  touch "$T/relay/go"
  wait_line "$T/relay/log" 'carried out'
  has_given_up 143
}
