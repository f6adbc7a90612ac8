#!/usr/bin/env bats
# --release --note ends a pause without its token, and never takes the lock from a running job.
# shellcheck disable=SC2016

load ../lib/net
load ../lib/quorum

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() {
  rlock_teardown
  [[ -z ${QUORUM:-} ]] || quorum_stop
}

pause() { rl --acquire -t 1h --note paused "$@" >"$T/token"; }
resume() { try rl --release --note paused "$@"; }

# keeps_lock NAME PID: a run that had lost its lock would exit with 76.
keeps_lock() {
  finish "$1"
  ended "$2"
  is "$status" 0
}

@test "another user on another host ends a pause, and the waiting job starts" {
  r set "$L" "rlock:1:$(printf %032d 7):elsewhere:ann:42:1700000000000:paused" px 3600000
  bg rl -c 'exit 3'
  wait_waiters 1
  resume
  is "$status $output" '0 '
  ended "$PID"
  is "$status" 3
  no_trace
}

@test "after the pause has expired, a job keeps its lock, even if it has the same note" {
  pause -t 1
  hold_as job --note paused
  resume
  is "$status" 1
  said <(echo "$output") "not held by --acquire with the note 'paused': it is held by a running command of .*pid $PID, paused"
  keeps_lock job "$PID"
  resume
  is "$status $output" "1 rlock: $K: not held (--list shows all locks)"
}

@test "--min-hold and another program keep their locks" {
  rl --min-hold 1h --note paused true
  resume
  is "$status $(r exists "$L")" '1 1'
  r set "$L" paused
  resume
  is "$status $(r get "$L")" '1 paused'
}

@test "a pause stays while a command runs under its token" {
  pause
  hold_as step --token "$(<"$T/token")"
  resume
  is "$status" 75
  said <(echo "$output") "a command runs under its token: .*pid $PID"
  keeps_lock step "$PID"
  resume
  is "$status $(r exists "$L")" '0 0'
}

@test "a second pause that is still waiting causes a warning, and -v says what was released" {
  pause
  bg rl --acquire -t 1h --note paused >/dev/null
  wait_waiters 1
  resume
  is "$status" 0
  said <(echo "$output") "an --acquire with this note is still waiting, .*pid $PID, paused"
  ended "$PID"
  resume -v
  said <(echo "$output") "released the lock of .*pid $PID, paused"
  no_key
}

_has_evals() { (($(evals) > $1)); }

@test "if two people resume at once, the second does not stop the job that has started" {
  local second before
  pause
  load_scripts
  proxy_start
  proxy mute
  before=$(evals)
  bg rl -u "$PROXY_URL" --connect-timeout 1m --command-timeout 1m --release --note paused 2>"$T/err"
  second=$PID
  wait_until "$WAIT_BOUND" _has_evals "$before" # it will find the pause
  resume
  is "$status" 0
  hold_as job
  proxy pass
  ended "$second"
  is "$status" 1
  said "$T/err" "it is held by .*pid $PID"
  keeps_lock job "$PID"
}

@test "the note has to be the same, after it is cleaned and cut as for --acquire" {
  local note long
  pause
  for note in pause paused. Paused 'pause*'; do
    resume --note "$note"
    is "$status" 1
  done
  resume --note $'\xef\xbb\xbfpaused\r\n'
  is "$status" 0

  long="INC-42: 100% a/nested $(printf '很%.0s' {1..30})"
  pause --note "$long one"
  resume --note "$long two"
  is "$status $(r exists "$L")" '0 0'
}

@test "an empty note, or a note with a token, is a usage error" {
  pause --note ''
  try to_files rl --release --note $'\r\n'
  refused 64 'the note is empty'
  try to_files rl --release --note '' --token "$(<"$T/token")"
  refused 64 '--token and --note cannot be combined'
  is_key
}

@test "with slots or a shared lock, each holder with the note is released, and no other" {
  local kind
  for kind in -j4 -s; do
    pause "$kind"
    hold_as "job${kind#-}" "$kind" --note paused
    pause "$kind"
    pause "$kind" --note other
    resume
    is "$status" 0
    keeps_lock "job${kind#-}" "$PID"
    rl --release --token "$(<"$T/token")"
    not rl --status
  done
}

@test "with several -k, each lock is tried, and one without the note gives 1" {
  pause -k "$K.b"
  resume -k "$K.b"
  is "$status $(r exists "$L" "$L.b")" '0 0'
  hold_as job
  K=$K.b pause
  resume -k "$K.b"
  is "$status $(r exists "$L.b")" '1 0'
  keeps_lock job "$PID"
}

@test "with several servers, a majority is enough, and a job keeps its lock" {
  quorum_start 3
  with_server 3 redis_down
  pause
  is "$(with_server 1 r exists "$L") $(with_server 2 r exists "$L")" '1 1'
  resume
  is "$status $(with_server 1 r exists "$L") $(with_server 2 r exists "$L")" '0 0 0'
  with_server 3 redis_up
  hold_as job --note paused
  resume
  is "$status" 1
  keeps_lock job "$PID"
}

@test "-w outlasts an outage" {
  pause
  redis_restart --keep
  redis_down
  resume --connect-timeout 0.2
  is "$status" 69
  bg rl --release --note paused --connect-timeout 0.2 -w 1m
  pass_ms 600
  redis_up
  ended "$PID"
  is "$status $(r exists "$L")" '0 0'
}

@test "--renew --note renews each --acquire with the note, and no other holder" {
  rl --acquire -j 4 -t 1h --note n
  rl --acquire -j 4 -t 5h --note n
  rl --acquire -j 4 -t 1h --note other
  hold -j 4 -t 1h --note n
  rl --renew -t 3h --note n
  is "$(rl --status --json | jq -c '[.holders[].left_ms / 3600000 | round]')" '[3,3,1,1]'
  try rl --renew -t 3h --note missing
  [[ "$status $output" == '1 '*"with the note 'missing'"* ]]
  try to_files rl --renew -t 3h --note ''
  refused 64 'the note is empty'
}

@test "--renew --note extends the lease of a running step, but does not shorten it" {
  hold --token "$(rl --acquire -t 1h --note n)"
  rl --renew -t 2h --note n
  try rl --renew -t 1m --note n
  [[ "$status $output" == '75 '*'not shortened: a command runs under its token'* ]]
  left_of 7200000 "$(r pttl "$L")"
}
