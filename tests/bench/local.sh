#!/bin/bash
# local.sh: prints what the queue of local: costs: a hand-over with few and with many waiters, and an
# uncontended run next to flock(1).  Environment: RLOCK, RLOCK_BUILD, ROUNDS (300).
set -u -o pipefail
unset LANG LANGUAGE "${!LC_@}"
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
# shellcheck source=tests/lib/redis.bash
source "$here/../lib/redis.bash"
# shellcheck source=tests/bench/from_disk.bash
source "$here/from_disk.bash"

# contend needs a server, although local: does not.
# shellcheck disable=SC2119 # it needs no options
redis_start || exit 69
trap redis_stop EXIT
export RLOCK_CONFIG=/dev/null BENCH_SERVER=unix:$REDIS_SOCK BENCH_MARK=$RLOCK_BUILD/bench/mark
export BENCH_DIR=$REDIS_DIR/local
mkdir "$BENCH_DIR"
true=$(type -P true)
read_from_disk "$RLOCK" "$BENCH_MARK" flock "$true" || exit 1

{
  taskset -c 0 "$RLOCK_BUILD/bench/contend" local 3 10 1000 &&
    taskset -c 0 "$RLOCK_BUILD/bench/paired" "$((${ROUNDS:-300} * 3))" \
      rlock "$RLOCK" -u "local:$BENCH_DIR" -k u -- "$true" + \
      flock flock "$REDIS_DIR/flock" "$true"
} >"$REDIS_DIR/results" || exit 1

# get WORDS...: the figure that follows them in a line of the results.
get() { sed -n "s/^$* \([^ ]*\).*/\1/p" "$REDIS_DIR/results"; }

cat <<END
| local: | measured |
|---|---|
| hand-over, 10 wait | $(printf %.2f "$(get handover local.10)e-3") ms |
| hand-over, 1000 wait / 10 wait | $(get ratio local.1000 local.10) |
| hand-over, 10 wait / flock | $(get ratio local.10 flock.10) |
| uncontended run / flock | $(get ratio rlock flock) |
END
