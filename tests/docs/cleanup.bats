#!/usr/bin/env bats
# In an outage, the lease can leave a command less time than --kill-after.  The documents must not
# promise more than protocol/lease_times allows.
# shellcheck disable=SC2016

load ../lib/rlock
load docs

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
        my ($seconds) = $rest =~ /in a server outage only ([\d.]+) seconds/;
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

@test "rlock(1) gives the times of the cleanup, and three times --kill-after is enough for a longer one" {
  local seconds
  said "$MANUAL/rlock.1.md" \
    "at most $(gets '' 1h) seconds with the default lease, and $(gets 2m 1h) seconds with \`-t 2m\`"
  for seconds in 45 46 60 600 86400; do
    gets_all $((3 * seconds)) "$seconds"
  done
}
