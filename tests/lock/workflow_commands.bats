#!/usr/bin/env bats
# A CI runner finds no workflow command in the names and notes that rlock prints.

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# shows PATTERN ARGUMENTS...: rlock prints the pattern, and no command.
shows() {
  try env CI=true "$RLOCK" "${@:2}"
  echo "$output" >"$T/out"
  said "$T/out" "$1"
  unsaid '##(vso)?\[|^ *::' "$T/out"
}

@test "a key or a note is not a workflow command in messages, --status or tables" {
  local key='::error::##[a]' note='##vso[b]'
  "$RLOCK" -k "$key" --history 1 --note "$note" -- true
  "$RLOCK" -q --acquire "$key" -t 10m --note "$note" >/dev/null
  shows '^rlock: ::error::##\\x5ba]: .*##vso\\x5bb]' -n -k "$key" -- true
  shows '^\\x3a:error::##\\x5ba]: held' --status "$key"
  shows '^\\x3a:error::##\\x5ba] .*##vso\\x5bb]' --list
  shows '##vso\\x5bb]' --runs "$key"
}

@test "wrapping a line of --status or --doctor forms no workflow command" {
  local long
  long=::error::$(printf 'x%.0s' {1..60})
  hold --note "a, $long"
  shows '^ +\\x3a:error::x' --status "$K"
  r acl setuser "$long" on nopass '~*' '&*' +@all >/dev/null
  shows '^ +\\x3a:error::x' --doctor -u "unix://${long//:/%3A}:any@$REDIS_SOCK"
}

@test "JSON has no workflow command, and JSON and metrics keep their values" {
  local key='::a##[b]'
  "$RLOCK" -q --acquire "$key" -t 10m --note '##vso[c]' >/dev/null
  shows '"note": "##vso\\u005bc]"' --status "$key" --json
  is "$(fact "$T/out" key)" "$key"
  shows '"holder": "[^"]*##vso\\u005bc]' --log json -w 1 -k "$key" -- true
  "$RLOCK" --list --metrics - | grep -F "key=\"$key\""
}

@test "ordinary keys with colons or brackets are printed unchanged" {
  local key
  for key in a::b::c ::1 'a#[1]'; do
    try "$RLOCK" --status "$key"
    is "$output" "$key: free"
  done
}
