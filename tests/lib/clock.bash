# shellcheck shell=bash
# clock.bash: one wall clock for a test's servers and programs, which the test can set.

# clock_setup: the servers and programs that start from now on are in UTC, and obey set_clock.
# Unlike under libfaketime, their timers work.  Such a test needs chaos/jump.so (tests.mk).
clock_setup() {
  install "$RLOCK_BUILD/chaos/jump.so" "$RLOCK_PROGS/utc_host" "$T"
  truncate -s 8 "$T/clock"
  export TZ=UTC LD_PRELOAD="$T/jump.so $T/utc_host" JUMP_FILE=$T/clock
  export ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0
}

# set_clock DATE: the wall clock goes on from there.
set_clock() {
  local us=$(($(date -d "$1" +%s%6N) - ${EPOCHREALTIME/[.,]/}))
  perl -e 'print pack "q", shift' -- "$us" 1<>"$T/clock"
}
