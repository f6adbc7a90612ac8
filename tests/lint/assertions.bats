#!/usr/bin/env bats
# The assertions of lib/rlock.bash can fail, and fail if there is nothing to look at.

load ../lib/rlock

setup() {
  rlock_setup
  cd "$T" || return
  echo text >file
  : >empty
}

# gives STATUS COMMAND...
gives() {
  try "${@:2}"
  is "$* $status" "$* $1"
}

@test "not: a command has to run, and to answer no" {
  gives 0 not false
  gives 0 not sh -c 'exit 75'
  gives 0 not grep -q other file
  gives 1 not true
  gives 1 not no-such-command
  gives 1 not ./file
  gives 1 not env no-such-command
  gives 1 not grep -q other missing
  gives 1 not cmp file missing
  gives 1 not
}

@test "said, unsaid and is_empty: each file has to be there" {
  gives 0 said file '^te.t$'
  gives 1 said file other
  gives 1 said missing .
  gives 0 unsaid other file empty
  gives 1 unsaid 'other|text' empty file
  gives 1 unsaid other file missing
  gives 1 unsaid other
  gives 0 is_empty empty
  gives 1 is_empty missing
  echo >empty
  gives 1 is_empty empty
}

@test "between and alive: an empty text is not a number" {
  gives 0 between -1 0 0
  gives 1 between 0 1 0
  gives 1 between 0 '' 9
  gives 0 alive $$
  gives 1 not alive ''
}

@test "the helpers 'ran' and 'refused' check the file that records whether the command ran" {
  gives 0 ran 0
  gives 1 ran 1
  try to_files sh -c 'echo no >&2; exit 64'
  refused 64 '^no$'
  not refused 65 '^no$'
  not refused 64 other
  echo >ran
  not refused 64 '^no$'
  gives 0 ran 1
  gives 1 ran 0
}

@test "takes counts the timers of rlock, and not the time that others take" {
  local slow_command=(rl -u "local:$T" -- sleep 0.4) timeout=(try rl -u "unix://$T/none" -w 2 -- true)
  gives 1 takes 0 1000 true # rlock has not run
  gives 0 takes 400 100 "${slow_command[@]}"
  gives 1 takes 60000 70000 "${slow_command[@]}"
  gives 0 takes 2000 2400 "${timeout[@]}"
  gives 1 took 0 500
}

@test "left_of allows for the time that the test has taken, and no more" {
  pass_ms 100
  gives 0 left_of 600000 599900
  gives 1 left_of 600000 600001
  gives 1 left_of 600000 300000
  gives 1 left_of 50 -2
}

@test "r prints what redis-cli prints" {
  local reply
  redis_start
  for reply in 7 '"a\nb"' nil '{}' '{1, {"a", false, {}}, "b"}' '{ok="OK"}' '{err="NO way"}'; do
    is "$(r eval "return $reply" 0)" "$("$REDIS_CLI" -s "$REDIS_SOCK" eval "return $reply" 0)"
  done
  redis_stop
}

@test "the teardown kills the test's children and orphans, but not a stranger that has reused an ID" {
  local stranger orphan
  stranger=$(env -i -C / sh -c 'sleep 60 >&- 2>&- & echo $!' 3>&-)
  orphan=$(sh -c 'sleep 60 >&- 2>&- & echo $!' 3>&-)
  wait_line "/proc/$orphan/cmdline" '^sleep.?(60.)?$'
  bg env -i sleep 60
  STARTED+=("$stranger" "$orphan")
  rlock_teardown
  wait_gone "$PID"
  wait_gone "$orphan"
  kill -STOP "$stranger"
  wait_stopped "$stranger"
  kill -KILL "$stranger"
}
