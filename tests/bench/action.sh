#!/bin/bash
# action.sh: prints how long the two steps of the GitHub Action take, with rlock in the PATH and a
# free lock.  Environment: RLOCK, PIPELINE_TOOLS (for Node.js; see make deps-pipelines).
set -u
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
# shellcheck source=tests/lib/redis.bash
source "$here/../lib/redis.bash"

node=${PIPELINE_TOOLS:-}/bin/node
[[ -x $node ]] || { echo 'the Action is not measured: make deps-pipelines'; exit 0; }
# shellcheck disable=SC2119 # it needs no options
redis_start || exit 69
trap redis_stop EXIT
mkdir "$REDIS_DIR/bin"
ln -s "$RLOCK" "$REDIS_DIR/bin/rlock"
export PATH=$REDIS_DIR/bin:$PATH RLOCK_CONFIG=/dev/null RUNNER_TEMP=$REDIS_DIR
export GITHUB_STATE=$REDIS_DIR/state GITHUB_ENV=/dev/null GITHUB_OUTPUT=/dev/null
export INPUT_KEY=a INPUT_URL=unix://$REDIS_SOCK

from=${EPOCHREALTIME/[.,]/}
for _ in {1..10}; do "$node" -e ''; done
empty=$(((${EPOCHREALTIME/[.,]/} - from) / 10000))

times=()
for _ in {1..21}; do
  : >"$GITHUB_STATE"
  from=${EPOCHREALTIME/[.,]/}
  "$node" "$here/../../src/action/main.mjs" >/dev/null || exit 1
  mapfile -t state <"$GITHUB_STATE"
  env "${state[@]/#/STATE_}" "$node" "$here/../../src/action/post.mjs" || exit 1
  times+=($(((${EPOCHREALTIME/[.,]/} - from) / 1000)))
done
mapfile -t times < <(printf '%s\n' "${times[@]}" | sort -n)
printf '%s\n' '| the GitHub Action, 21 rounds | median | longest |' '|---|---|---|' \
  "| its step and its post step | ${times[10]} ms | ${times[20]} ms |" \
  "| of that, three starts of Node.js $("$node" --version), on average | $((3 * empty)) ms | |"
