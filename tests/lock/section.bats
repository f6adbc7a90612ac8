#!/usr/bin/env bats
# A section with the options that a command has, and on each kind of server.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/section
load ../lib/quorum
load ../lib/cluster

setup_file() { redis_start_and_age; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  rlock_teardown
  [[ -z ${QUORUM:-} ]] || quorum_stop
  [[ -z ${CLUSTER:-} ]] || cluster_stop
}

# enter NAME OPTIONS: starts a script that has a section until the file NAME.end is there.
enter() {
  script "$1.sh" "exec 9>\"\$T/file\"; \"\$RLOCK\" -k \"\$K\" ${2:-} 9 >\"\$T/$1.out\" || exit
    reach $1; await $1.end"
  start "$1.sh"
}

leave() { touch "$T/$1.end"; }

gives() { # STATUS OPTIONS
  try dash -c "exec 9>\"\$T/file\"; \"\$RLOCK\" -k \"\$K\" $2 9"
  is "$status" "$1"
}

@test "-n and -w give up with 75, or with -E, and an absent server gives 69" {
  hold
  gives 75 -n
  gives 75 '-w 0.7'
  gives 1 '-n -E 1'
  gives 69 '-n -u unix://$T/none'
  let_go
  nothing_is_left
}

@test "it returns only when it has the lock" {
  hold
  enter a
  wait_waiters 1
  [ ! -e "$T/a" ]
  let_go
  wait_file "$T/a"
  leave a
  nothing_is_left
}

@test "rlock notices the end of a section without polling: at a close, an exit and --unlock" {
  local end
  freeze_clock
  for end in 'exec 9>&-' exit '"$RLOCK" --unlock 9'; do
    rm -f "$T"/{held,end,released}
    script a "$OPEN; $TAKE; reach held; await end; $end; await released"
    start a
    wait_file "$T/held"
    is_key
    touch "$T/end"
    wait_no_key "$L"
    touch "$T/released"
    nothing_is_left
  done
}

@test "if the waiting rlock is killed, nothing takes the lock later" {
  hold
  enter a
  wait_waiters 1
  pkill -KILL -P "$PID"
  wait_waiters 0
  let_go
  nothing_is_left
}

@test "-s: readers share, and keep a writer out" {
  enter a -s
  enter b -s
  wait_file "$T/a"
  wait_file "$T/b"
  gives 75 -n
  leave a
  leave b
  nothing_is_left
}

@test "-j: --json tells the slot and the fencing token" {
  enter a '-j 2 --fence --json'
  wait_file "$T/a"
  enter b '-j 2 --fence --json'
  wait_file "$T/b"
  gives 75 '-n -j 2'
  is "$(fact "$T/a.out" slot) $(fact "$T/b.out" slot)" '0 1'
  (($(fact "$T/a.out" fence) < $(fact "$T/b.out" fence)))
  leave a
  leave b
  wait_no_key "$L"
}

@test "several -k are held and released together" {
  enter a '-k other:$K'
  wait_file "$T/a"
  is_key
  is_key "lock:other:$K"
  leave a
  nothing_is_left
}

@test "--supersede: a newer section cancels the one that waits" {
  hold
  enter a --supersede
  local old=$PID
  wait_waiters 1
  enter b --supersede
  ended "$old"
  is "$status" 75
  let_go
  wait_file "$T/b"
  leave b
  wait_no_key "$L"
}

@test "the holder is the script, even if rlock runs under timeout" {
  script a "$OPEN; timeout 60 $TAKE; reach held; await end"
  start a
  wait_file "$T/held"
  is "$(rl --status --json | jq '.holders[].pid')" "$PID"
}

@test "--note is shown, and --max-run stops the section" {
  enter a '--note "build 4711"'
  wait_file "$T/a"
  try unwrapped rl --status
  [[ $output == *"(pid $PID, build 4711)"* ]]
  leave a
  enter b '--max-run 0.2'
  ended "$PID"
  is "$status" 143
  nothing_is_left
}

@test "--on-lost warn lets the script go on" {
  enter a '--on-lost warn'
  wait_file "$T/a"
  "$RLOCK" --break -k "$K" 2>/dev/null
  wait_line "$T/err" 'lock lost'
  leave a
  ended "$PID"
  is "$status" 0
  nothing_is_left
}

@test "--report is written when the section ends" {
  enter a '--report $T/report'
  wait_file "$T/a"
  leave a
  wait_file "$T/report"
  is "$(fact "$T/report" key) $(fact "$T/report" outcome)" "$K ran"
}

@test "a section has no status: the history, the report and the metrics never call it a success" {
  local options='--history 5 --metrics $T/m.prom --report $T/report'
  hold
  gives 75 "-n $options"
  said "$T/m.prom" '^rlock_last_exit_status.* 75$'
  let_go
  try dash -c "$OPEN; ${TAKE/9/$options 9}; exit 3"
  wait_until "$WAIT_BOUND" _no_process
  is "$(fact "$T/report" outcome) [$(fact "$T/report" exit_status)]" 'ran []'
  said "$T/m.prom" '^rlock_runs_total.*outcome="ran".* 1$'
  said "$T/m.prom" '^rlock_command_failures_total.* 0$'
  unsaid '^rlock_last_(success|exit)' "$T/m.prom"
  enter a "--max-run 0.1 $options"
  ended "$PID"
  wait_until "$WAIT_BOUND" _no_process
  "$RLOCK" --runs "$K" >"$T/runs"
  said "$T/runs" ' - +ran '
  said "$T/runs" ' - +timeout '
  is "$("$RLOCK" --runs "$K" --json | grep -o '"exit_status":[^,]*' | sort -u)" '"exit_status": null'
}

joins() {
  script a 'exec 9>"$T/file"; "$RLOCK" -k "$K" 9 || exit
    "$RLOCK" -k "$K" -n -- echo nested
    "$RLOCK" -k "$K" -n 9 && echo again
    python3 -c "import subprocess, sys; subprocess.run(sys.argv[1:])" "$RLOCK" -k "$K" -n -- echo deep
    "$RLOCK" -k "$K" -n -- true 9>&-; echo "outside $?"'
  try dash "$T/a"
  is "${lines[*]}" 'nested again deep outside 75'
}

@test "a run inside the section joins it, unless the script closes the descriptor for it" {
  joins
  nothing_is_left
}

@test "a section inside a run joins it" {
  try "$RLOCK" -k "$K" -- dash -c 'exec 9>"$T/file"; "$RLOCK" -k "$K" -n 9 && echo joined'
  is "$status $output" '0 joined'
  nothing_is_left
}

excludes_and_hands_over() {
  enter a
  wait_file "$T/a"
  gives 75 -n
  enter b
  leave a
  wait_file "$T/b"
  leave b
  wait_until "$WAIT_BOUND" _no_process
  gives 0 -n
  wait_until "$WAIT_BOUND" _no_process
  joins
}

@test "a section on a local lock keeps others out, and hands the lock over" {
  RLOCK_URL=local:$T excludes_and_hands_over
}

@test "a section on a majority of servers keeps others out, and hands the lock over" {
  quorum_start 3
  T=$(mktemp -d "$T/XXXXXX") excludes_and_hands_over
}

@test "a section on Redis Cluster keeps others out, and hands the lock over" {
  cluster_start
  T=$(mktemp -d "$T/XXXXXX") excludes_and_hands_over
}
