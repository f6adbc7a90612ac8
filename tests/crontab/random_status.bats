#!/usr/bin/env bats
# Random commands: none that --crontab accepts hides the failure of a step, unless it says so.

load ../lib/rlock
load crontab

# search PROGRAM SHELL COUNT
search() {
  type -P "$2" >/dev/null || skip "no $2"
  try python3 -I -S -B "$RLOCK_TESTS/crontab/random_status.py" "$1" "$(type -P "$2")" "${SEED:-1}" "$3"
  is "$status" 0
}

# A rule that refuses everything would find nothing, too.
finds_nothing() { # SHELL
  local count=$((LARGE ? 10000 : 1500))
  search "$RLOCK" "$1" "$count"
  is "$(sed '$d' <<<"$output")" ''
  ((${output% accepted} > count / 5))
}

# bats test_tags=large
@test "under dash, an accepted random command fails if one of its steps does" { finds_nothing dash; }

# bats test_tags=large
@test "under bash, an accepted random command fails if one of its steps does" { finds_nothing bash; }

@test "the search finds both kinds of mistake if every command is accepted" {
  search true dash 200
  [[ $output == *'hides step 1: '* ]]
  is "${output##*$'\n'}" '200 accepted'

  # Only a dash without pipefail fails some of the commands, so use a shell that fails them all.
  search true false 20
  is "$(grep -c '^fails a good run: ' <<<"$output")" 20
}
