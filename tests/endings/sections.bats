#!/usr/bin/env bats
# The table of endings (endings.bash) for the other sections of the manual, and in the other shell.
# Without LARGE, it has only the columns that show whether a section has all its traps.

load endings

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }

rows() {
  local row
  for row; do
    if [[ ${LARGE:-} ]]; then on_server "$row"; else cells "$row" daemon term_group ctrl_c; fi
  done
}

@test "the basic sections keep their lock until the work has ended, in either shell" {
  rows readme_dash recipe_bash manual_bash manual_dash
}

@test "a test run keeps its environment until its work has ended" { rows pool_bash pool_dash; }

@test "a rolling restart keeps its slot until its work has ended" { rows restart_bash restart_dash; }

@test "the table has a row for each section that the README and the manual print" {
  is "$(cat "$README" "$MANUAL"/*.[1-9] | grep -cE '^[ -]*exec .*9>/dev/null$')" 6
}
