#!/usr/bin/env bats
# A copied recipe never hides a failure.  failures.txt is the table.
# shellcheck disable=SC2153

load ../lib/rlock
load docs
load failures

setup_file() { failures_setup_file; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

@test "if a step fails, so does each recipe, and earlier results survive" {
  column STEPS step_fails '!(github)'
}

@test "if the server is down, each recipe fails, and runs nothing" {
  column DOWN server_is_down '!(github)'
}

@test "a second use of each recipe, with new input or from another project, does its work" {
  needs_faketime
  column AGAIN second_use '!(github)'
}

# rows_of: reads a list of blocks, and prints the pattern of each one's row.
rows_of() {
  local name
  while read -r _ name; do
    if find_row "$name"; then echo "$PATTERN"; else echo "no row: $name"; fi
  done
}

@test "each printed block has a row in the table of failures, and each row has a block" {
  diff <(cut -f1 "$BLOCKS/rows" | sort) <(rows_of <"$BLOCKS/names" | sort -u)
}

@test "a row of the table of failures has all its cells, or gives a reason" {
  is "$(awk -F'\t' '!(NF == 5 || NF == 2 && $2 ~ /^no: ./ || NF == 4 && $3 ~ /^no: ./) || /no:(\t|$)/' "$BLOCKS/rows")" ''
}

@test "the table of failures notices a new recipe in each printed form" {
  printf '%s\n' '.Dl rlock -k a x' '.\" recipe b' .Bd x .Ed '.\" not a command' .Bd 'rlock -k c x' .Ed \
    '.\" recipe crontab' .Bd '0 3 * * * rlock -k d x' .Ed >"$T/page.7"
  printf '%s\n' '    rlock -k e x' '```sh' 'rlock -k f x' '```' >"$T/page.md"
  is "$(list_blocks "$T" "$T"/page.* | rows_of | grep -c '^no row: ')" 6
}
