#!/bin/bash
# busy_host.sh: prints how long it takes to stop a section on a host with many processes and open
# files; see busy_host.py.  Environment: RLOCK.
set -u
export RLOCK_CONFIG=/dev/null
# shellcheck source=tests/lib/redis.bash
source "${BASH_SOURCE[0]%/*}/../lib/redis.bash"

# shellcheck disable=SC2119 # it needs no options
redis_start || exit 69
trap redis_stop EXIT
RLOCK_URL=unix://$REDIS_SOCK python3 -I -S -B "${BASH_SOURCE[0]%/*}/busy_host.py" "$RLOCK" "$REDIS_DIR" 5
