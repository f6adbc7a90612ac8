#!/usr/bin/env bats
# The small static program, which has musl and no TLS.  It needs no release, so `make check-musl` can
# test it alone.

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# job URL: takes a lock in the root T.  The command asks for the lock's status.
job() { try env -i "RLOCK_URL=$1" "$(type -P chroot)" "$T" /rlock -k job -n -- /rlock --status job; }

@test "static TLS=0: small, works in an empty root, and says that it has no TLS" {
  local small=$RLOCK_BUILD/static-small/rlock
  needs_root
  said "${small%/*}/flags" musl
  (($(stat -c %s "$small") < 1000000))
  "$small" --version | grep '^TLS: none'

  cp "$small" "$T/rlock"
  ln "$REDIS_SOCK" "$T/s"
  job unix:///s
  [[ $status == 0 && $output == *held* ]]
  job rediss://localhost:1
  [[ $status != 0 && $output == *'without TLS'* ]]
}
