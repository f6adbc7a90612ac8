#!/bin/bash
# record.sh FORMAT: builds the first commit that stored this format, and records in the directory
# FORMAT what it stores.  ../formats.bats opens the recordings.  It needs root, the git history, and
# the programs that `make check T=releases/formats.bats` builds.  Environment: RLOCK_BUILD.
#
#   time                 when the recording ended
#   server.json          the server's keys, and the channels of its waiters
#   directory.json       the files of local:DIR, and their kernel locks
#   *.shown              after each line "# ARGUMENTS", what that version printed about the data
#   host-KIND.json       the files of plain local: on that kind of host
#   section.json         a section that is open
#   metrics.prom         a file of --metrics
# shellcheck disable=SC2016,SC2154 # for the shells within; try sets status and output
set -eE
trap 'echo "record.sh: line $LINENO failed" >&2' ERR

COMMITS=([1]=ffedea8 [2]=1053dab [3]=f4e7003 [4]=4374054 [5]=bda4ce5 [6]=b08b598 [7]=64e913ae [8]=2de59c62)

# The namespaces keep the machine's names out of the recording, and end all runs with the script.
if (($$ != 1)); then
  exec unshare --mount --uts --net --pid --fork --mount-proc \
    env -i PATH="$PATH" LANG=C.UTF-8 RLOCK_BUILD="${RLOCK_BUILD:-}" bash "$0" "$@"
fi

FORMAT=${1:?usage: record.sh FORMAT}
RLOCK_TESTS=$(realpath "${0%/*}/../..")
RLOCK_BUILD=$(realpath "${RLOCK_BUILD:-$RLOCK_TESTS/../build}")
export RLOCK_PROGS=$RLOCK_BUILD/progs BATS_TEST_DIRNAME=$RLOCK_TESTS/releases RLOCK_CONFIG=/dev/null
export RLOCK=$RLOCK_BUILD/releases/${COMMITS[FORMAT]:?no such format}/build/rlock
OUT=$RLOCK_TESTS/releases/formats/$FORMAT
# shellcheck source=tests/releases/formats/formats.bash
source "${0%/*}/formats.bash"

# exits STATUS ARGUMENTS...: a call of rlock.
exits() {
  try "$RLOCK" "${@:2}"
  is "$status" "$1" || { echo "${*:2}: $output" >&2; return 1; }
}

# job STATUS KEY OPTIONS...: a run with a history.
job() { exits "$1" -k "$2" --history 9 --note "$NOTE" "${@:3}"; }

# holds KEY OPTIONS...: a run that lasts until the recording ends.
holds() {
  rm -f pid
  bg "$RLOCK" -t 1h -k "$@" sh -c 'echo $$ >pid; exec sleep 600' 2>>err
  wait_file pid
}

# waits KEY NOTE OPTIONS...
waits() {
  bg "$RLOCK" -v -t 1h -k "$1" --note "${@:2}" true 2>"$1-$2.err"
  wait_line "$1-$2.err" waiting
}

# shows ARGUMENTS...
shows() {
  echo "# $*"
  "$RLOCK" "$@" --json || is $? 1
}

record_past_jobs() {
  local retry=()
  ! since 7 || retry=(--attempts 2) # earlier versions have no limit by default

  set_clock '2026-03-07 02:00:01'
  job 0 late --every 1d true
  ! since 3 || exits 0 -k late-daily --every "$DAILY" true

  set_clock '2026-03-09 02:00:01'
  job 3 duration --every 1d sh -c 'exit 3'
  job 124 duration --every 1d "${retry[@]}" --max-run 10ms sleep 30
  job 0 missed --every 1d true
  ! since 3 || job 0 daily --every "$DAILY" true
  ! since 3 || job 0 closed --every "$DAILY" true
  ! since 7 || job 0 paused --every "$DAILY" true
  ! since 8 || record_fleet
}

# Two hosts have different commands.
record_fleet() {
  hostname web2
  exits 0 -k fleet --every "$DAILY" -c ': old'
  hostname web1
  exits 0 -k fleet --every "$DAILY" -c ': new'
}

record_jobs() {
  job 0 duration --every 1d --overdue-after 30h true
  job 3 failed --every 1d sh -c 'exit 3'
  job 0 history true
  exits 0 --acquire missed -t 1h
  job 75 missed --every 1d -n true
  exits 0 --break missed
  holds running --every 1d --history 9
  since 3 || return 0

  job 0 daily --every "$DAILY" true
  job 1 tried --every 1d --attempts 2 false
  job 1 closed --every "$DAILY" --attempts 1 false
  holds stopped --every "$DAILY" --history 9
  exits 0 --stop stopped
  ended "$PID"
  dash -c 'exec 9>file; "$RLOCK" -k section --history 9 9'
  wait_no_key lock:section
  since 4 || return 0

  exits 0 --acquire blocked -t 2d --note paused
  job 75 blocked --every 1d -n true
  job 0 two --every 1d true
  job 0 two --every 1h true
  job 0 tokyo --every "$IN_TOKYO" --grace 10m true
  since 7 || return 0

  record_pauses
  job 0 changed --every "$DAILY" true
  printf '%s\n' RLOCK_CONFIG=/dev/null "RLOCK_URL=$RLOCK_URL" \
    "$DAILY (rlock -k registered --max-run 1h) true" "$LATER (rlock -k changed --max-run 1h) true" |
    "$RLOCK" -q --crontab - >jobs.out
  exits 0 --register jobs.out
  since 8 || return 0

  record_fleet
  exits 0 -k forgotten --every "$DAILY" true
  exits 0 --forget forgotten
}

record_pauses() {
  exits 0 --pause paused --note "$NOTE" -t 3d
  job 75 paused --every "$DAILY" true
  exits 0 --pause paused
  exits 0 --pause paused --note ended
  exits 0 --resume paused --note ended

  job 0 retired --every 1d true
  exits 0 --pause retired --note retired
  exits 0 --forget retired
}

# The command is killed, and its child keeps the lock.
record_kept_lock() {
  rm pid
  bg "$RLOCK" -t 1h -k kept sh -c 'sh -c "echo \$PPID >pid; exec sleep 600"; :' 2>>err
  kill "$(wait_pidfile pid)"
  ended "$PID"
  wait_key "rlock:kept:{lock:kept}:$(r get lock:kept | cut -d: -f3)"
}

# The server restarts from a snapshot that lacks two locks, so their waiters begin a hold-back.
# The holder of the second one, FORGOTTEN, is frozen.
record_hold_backs() {
  local key waiters=()
  r save >/dev/null
  exits 0 --acquire held-back -t 1h
  holds over
  FORGOTTEN=$PID
  kill -STOP "$FORGOTTEN" "$(pgrep -P "$FORGOTTEN")"
  for key in held-back over; do
    waits "$key" waiter --connect-timeout 100
    waiters+=("$PID")
  done

  redis_down
  redis_up
  for key in held-back over; do
    wait_key "rlock:outage:{lock:$key}" 30
  done
  kill "${waiters[@]}"
  wait "${waiters[@]}" || true
}

# What both a server and a directory have.
record_locks() {
  exits 0 -k once --once 1d --note "$NOTE" true
  exits 0 -k cooling --min-hold 1d --note "$NOTE" true
  exits 0 -k cooling-slot -j 2 --min-hold 1d true
  holds exclusive --note "$NOTE"
  holds shared -s --note one
  holds shared -s --note two
  holds slots -j 3
  holds slots -j 3
  holds nested --note outer "$RLOCK" -k nested -t 2h --note inner
  ! since 7 || holds outer-once --once 1d
}

record_waiters() {
  waits queue first
  waits queue second -s
  waits queue third
}

record_server() {
  local key token
  # shellcheck disable=SC2119 # its options are optional
  redis_start
  ! since 2 || record_past_jobs
  set_clock '2026-03-10 02:00:01'
  ! since 3 || record_hold_backs
  ! since 2 || record_jobs

  record_locks
  exits 0 --acquire acquired -t 1d --fence --note "$NOTE"
  exits 0 --acquire acquired-slot -t 1d -j 2
  exits 0 --acquire queue -t 1d
  record_waiters
  if since 2; then
    exits 0 --acquire newest -t 1d
    waits newest older --supersede
  fi
  ! since 7 || record_kept_lock
  if since 3; then
    token=$("$RLOCK" --acquire step -t 1d --note deploy)
    holds step --token "$token"
    holds retake --on-lost retake
    rm pid
    bg dash -c 'exec 9>file; "$RLOCK" -k section -t 1h --history 9 9 && echo $$ >pid; sleep 600'
    "${SNAPSHOT[@]}" save-section "$(wait_pidfile pid)" >"$OUT/section.json"
    # Last, because the note that ends a hold-back expires after 10 seconds.
    kill -TERM "$FORGOTTEN"
    kill -CONT "$(pgrep -P "$FORGOTTEN")" "$FORGOTTEN"
    ended "$FORGOTTEN"
  fi

  "${SNAPSHOT[@]}" save-server "$REDIS_SOCK" >"$OUT/server.json"
  date '+%F %T.%3N' >"$OUT/time"
  for key in $(r keys '*' | grep -oP '\block:\K[\w-]+' | sort -u); do
    shows --status "$key"
    [[ $(r exists "rlock:runs:{lock:$key}") == 0 ]] || shows --runs "$key"
  done >"$OUT/server.shown"
  ! since 2 || shows --overdue >>"$OUT/server.shown"
}

record_directory() {
  local key
  export RLOCK_URL=local:$T/directory/locks
  mkdir directory
  record_locks
  holds queue
  record_waiters

  "${SNAPSHOT[@]}" save-files directory >"$OUT/directory.json"
  for key in directory/locks/*; do
    shows --status "${key##*:}"
  done >"$OUT/directory.shown"
}

record_hosts() {
  local kind
  export RLOCK_URL=local:
  for kind in "${!HOSTS[@]}"; do
    mkdir "$kind"
    on_host_of "$kind" 'set -e
      $as_user $rlock -k once --once 1d true
      $as_user $rlock -k cooling --min-hold 1d true
      $as_root $rlock -k cooling-slot -j 2 --min-hold 1d true
      cp -a /run /var /tmp '"$kind"
    is "$status $output" '0 '
    rm -r "$kind/run/test"
    "${SNAPSHOT[@]}" save-files "$kind" >"$OUT/host-$kind.json"
  done
}

record_metrics() {
  local run=(-u "local:$T/other" --metrics "$OUT/metrics.prom")
  exits 0 "${run[@]}" -k good true
  exits 3 "${run[@]}" -k 'a"b\cé' sh -c 'exit 3'
}

build_commit "${COMMITS[FORMAT]}"
rm -rf "$OUT"
mkdir "$OUT"

T=$(mktemp -d)
trap 'unset LD_PRELOAD; redis_stop; cd /; umount -l "$T"; rmdir "$T"' EXIT
# On a file system of its own, the inode in /proc/locks is the one that stat(2) reports.
mount -t tmpfs tmpfs "$T"
cd "$T"
hostname web1
echo 00000000-0000-4000-8000-000000000000 >boot_id
mount --bind boot_id /proc/sys/kernel/random/boot_id
clock_setup

set_clock '2026-03-10 02:00:00'
record_metrics
record_hosts
record_directory
record_server
