# shellcheck shell=bash
# shellcheck disable=SC2034,SC2153 # the tests read what is set here
# told_sentinel.bash: a primary with a replica, and a Sentinel that says what the test tells it to.

# The Sentinel is an imitation, so the server of `r` accepts writes even after a failover.  NEW is the
# port of its replica.
start_sentinel() {
  r config set repl-diskless-sync-delay 0
  node new --replicaof 127.0.0.1 "$REDIS_PORT"
  NEW=$PORT PRIMARY=$REDIS_PORT
  wait_until 15 _replicas 1
  mkdir "$T/sentinel"
  echo "$REDIS_PORT 0" >"$T/sentinel/primary"
  echo >"$T/sentinel/others"
  echo 0 >"$T/sentinel/delay"
  bg python3 -I -S "$RLOCK_TESTS/progs/sentinel.py" "$T/sentinel" "$(reserve_port)" >"$T/sentinel/log"
  wait_line "$T/sentinel/log" '^[0-9]+$'
  export RLOCK_URL
  RLOCK_URL=sentinel://127.0.0.1:$(head -1 "$T/sentinel/log")/prim
}

# promote: the replica gets all changes so far, and no later ones.
promote() {
  wait_until 15 _replicas 1
  r_at "$NEW" replicaof no one
}

announce() {
  echo "$NEW 1" >"$T/sentinel/next"
  mv "$T/sentinel/next" "$T/sentinel/primary"
}
