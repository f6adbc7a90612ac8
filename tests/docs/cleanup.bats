#!/usr/bin/env bats
# In an outage, the lease can leave a command less time than --kill-after.  The documents must not
# promise more than protocol/lease_times allows.
# shellcheck disable=SC2016

load ../lib/rlock
load docs

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# For each block of code with --kill-after, prints "TTL|KILL_AFTER|SECONDS|HEADING".  SECONDS is what the
# rest of its section says that the command gets in an outage.
blocks_with_kill_after() {
  perl -0777 -ne '
    for my $section (split /^(?=##+ )/m) {
      my ($heading) = $section =~ /(.*)/;
      while ($section =~ /^```.*?^```|(?:^    [^\n]*\n)+/msg) {
        my ($block, $rest) = ($&, substr $section, pos $section);
        my ($kill_after) = $block =~ /--kill-after[", =]+(\d\w*)/ or next;
        my ($ttl) = $block =~ /(?:(?<![\w-])-t|\bttl)[", =:]+(\d\w*)/;
        my ($seconds) = $rest =~ /only ([\d.]+) seconds in a server outage/;
        print "$ttl|$kill_after|$seconds|$heading\n";
      }
    }' "$MANUAL"/*.md "$README"
}

# gets TTL KILL_AFTER: prints the seconds that the command gets, rounded down to a tenth.
gets() { "$RLOCK_PROGS/cleanup_ms" "$@" | awk '{ print int($2 / 100) / 10 }'; }

gets_all() { "$RLOCK_PROGS/cleanup_ms" "$@" | awk '{ ok = $1 == $2 } END { exit !ok }'; }

@test "each printed line with --kill-after gets that time in an outage, or says what it gets" {
  local blocks block ttl kill_after seconds
  mapfile -t blocks < <(blocks_with_kill_after)
  is "${#blocks[@]}" "$(cat "$MANUAL"/*.md "$README" | grep -cE -e '--kill-after[", =]+[0-9]')"
  between 8 "${#blocks[@]}" 100

  for block in "${blocks[@]}"; do
    echo "$block"
    IFS='|' read -r ttl kill_after seconds _ <<<"$block"
    if gets_all "$ttl" "$kill_after"; then
      is "$seconds" ''
    else
      is "$seconds" "$(gets "$ttl" "$kill_after")"
    fi
  done
}

# in_table ROW COLUMN: prints a cell of the tables of leases, without its unit.
in_table() {
  awk -F ' Ta ' -v row="$1" -v column="$2" \
    '/^\.It/ && index($1, row) { sub(/^Em -t | s$/, "", $(column + 1)); print $(column + 1) }' \
    "$MANUAL/rlock.1" "$MANUAL/rlock-scripts.7"
}

# rounds_down_to SECONDS FIELD TTL KILL_AFTER: this number of cleanup_ms is up to 5 % more than SECONDS.
rounds_down_to() {
  local ms
  ms=$(awk -v seconds="$1" 'BEGIN { print seconds * 1000 }')
  between "$ms" "$("$RLOCK_PROGS/cleanup_ms" "$3" "$4" | cut -d' ' -f"$2")" $((ms * 105 / 100))
}

# survives SECONDS TTL KILL_AFTER: a figure without "about" leaves a second for the next retry.
survives() {
  if [[ $1 == about* ]]; then
    rounds_down_to "${1#about }" 3 "$2" "$3"
  else
    rounds_down_to $(($1 + 1)) 3 "$2" "$3"
  fi
}

@test "the tables of leases in rlock(1) and rlock-scripts(7) have the times that rlock computes" {
  local column ttl
  is "$(in_table 'the cleanup in an outage' 1)" "$(gets 30s 1h)"
  is "$(in_table 'the cleanup in an outage' 2)" "$(gets '' 1h)"
  for column in 1 2 3; do
    ttl=$(in_table 'with this lease' "$column")
    rounds_down_to "$(in_table 'a dead host' "$column")" 1 "$ttl" "$ttl"
    survives "$(in_table 'the command survives' "$column")" "$ttl" 5s
    rounds_down_to "$(in_table 'the cleanup in an outage' "$column")" 2 "$ttl" 1h
    survives "$(in_table 'the command then survives' "$column")" "$ttl" 1h
  done
}

@test "a lease of two minutes or more allows a cleanup of a third of its length" {
  local seconds
  for seconds in 40 45 46 60 600 86400; do
    gets_all $((3 * seconds)) "$seconds"
  done
}
