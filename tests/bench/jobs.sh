#!/bin/bash
# jobs.sh: prints how long --list and --overdue take with many jobs.  Environment: RLOCK.
set -u -o pipefail
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
# shellcheck source=tests/lib/redis.bash
source "$here/../lib/redis.bash"

# shellcheck disable=SC2119 # it needs no options
redis_start || exit 69
trap redis_stop EXIT

# least OPTIONS...: the shortest of five times, in seconds.
least() {
  local from
  for _ in {1..5}; do
    from=${EPOCHREALTIME/[.,]/}
    "$RLOCK" "$@" >/dev/null || return 1
    echo $(((${EPOCHREALTIME/[.,]/} - from) / 1000))
  done | sort -n | sed -n '1s/$/e-3/p'
}

# The other jobs are copies of a real one.
"$RLOCK" -k job0 --every @yearly --history 30 true || exit 1
printf '%s\n' '| jobs on the server, best of 5 runs | --list | --overdue | --list --metrics |' '|---|---|---|---|'
for count in 1000 10000 20000; do
  r eval 'for i = 1, ARGV[1] - 1 do for _, kind in ipairs({"job", "period", "schedules", "runs"}) do
    redis.call("COPY", "rlock:" .. kind .. ":{lock:job0}", "rlock:" .. kind .. ":{lock:job" .. i .. "}")
    end end' 0 "$count" >/dev/null
  [[ $("$RLOCK" --list | grep -c ' ok ') == "$count" ]] || { echo 'jobs are missing' >&2; exit 1; }
  printf '| %d | %.2f s | %.2f s | %.2f s |\n' "$count" "$(least --list)" "$(least --overdue)" \
    "$(least --list --metrics -)"
done
