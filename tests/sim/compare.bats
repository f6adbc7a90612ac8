#!/usr/bin/env bats
# The simulated Redis answers as the real one does.  Whatever the simulator shows
# rests on this.

load ../lib/redis

setup_file() {
  # A server whose clock stands where the test says.
  export CLOCK_FILE=$BATS_FILE_TMPDIR/clock
  perl -e 'print pack("q", 1_800_000_000_000_000)' >"$CLOCK_FILE"
  local real
  real=$(command -v "${SERVER:-redis-server}" valkey-server | head -1)
  printf '#!/bin/sh\nLD_PRELOAD=%s exec %s "$@"\n' \
    "$RLOCK_BUILD/sim/stopped_clock.so" "$real" >"$BATS_FILE_TMPDIR/server"
  chmod +x "$BATS_FILE_TMPDIR/server"
  SERVER=$BATS_FILE_TMPDIR/server redis_start --enable-debug-command local
  # Ten times a second the server looks for expired keys by itself, and since
  # Redis 8 it removes them a millisecond before they have expired for a client.
  r debug set-active-expire 0
}
teardown_file() { redis_stop; }
teardown() { show_last_result; }

# compare COUNT [OPTIONS...]: so many random commands to both.  An answer that does
# not come ends it after 10 seconds.  SEED=N chooses other commands.
compare() {
  "$RLOCK_BUILD/sim/compare" "${@:2}" "$REDIS_SOCK" "$CLOCK_FILE" \
    $((${SEED:-0} * 100 + BATS_TEST_NUMBER)) "$1" 3>&-
}

@test "random commands and scripts have the same answers (1)" { compare 5000; }
@test "random commands and scripts have the same answers (2)" { compare 5000; }
@test "random commands and scripts have the same answers (3)" { compare 5000; }

@test "a simulated clock that is one millisecond wrong is noticed" {
  run compare 20000 -w
  [[ $status == 1 && $output == *'answered differently'* ]]
}
