# shellcheck shell=bash
# shellcheck disable=SC2016
# github.bash: workflows under act or runner.py, for a bats file that has loaded pipelines.bash.
# ACTION_SOURCE=DIRECTORY tests the Action of another checkout.

# copy_action: for setup_file.  act would copy the build directory for each job.
copy_action() {
  export ACTION=$BATS_FILE_TMPDIR/action
  mkdir -p "$ACTION"
  cp -r "${ACTION_SOURCE:-$RLOCK_TESTS/..}"/{action.yml,VERSION,src} "$ACTION"
}

# runs NAME: starts the workflow from stdin, with its output in $T/NAME.log.  The server is known
# only as a secret.  RUNNER is `act`, the default, or `host` or `container` for runner.py.
runs() {
  cat >"$T/$1.yml"
  if [[ ${RUNNER:-act} == act ]]; then runs_under_act "$1"; else runs_under_imitation "$1"; fi
}

runs_under_imitation() {
  local python=python3 # that in the PATH may not be the system's
  python3 -c 'import yaml' 2>/dev/null || python=/usr/bin/python3
  bg env -u RLOCK_URL "SECRET_RLOCK_URL=$RLOCK_URL" "${RUN_AS[@]}" \
    "$python" -B "$RLOCK_TESTS/pipelines/runner.py" "$RUNNER" "$T/$1.yml" "$ACTION" >"$T/$1.log" 2>&1
}

runs_under_act() {
  bg env -u RLOCK_URL ACT_DISABLE_VERSION_CHECK=1 XDG_CACHE_HOME="$T/cache-$1" act -W "$T/$1.yml" \
    -P ubuntu-latest=-self-hosted --no-cache-server --container-daemon-socket - \
    --cache-server-addr 127.0.0.1 --artifact-server-addr 127.0.0.1 \
    --local-repository "OWNER/rlock@v3=$ACTION" -s "RLOCK_URL=$RLOCK_URL" >"$T/$1.log" 2>&1
}

# job NAME STEP...: the same for one job with these steps.
job() {
  runs "$1" < <(printf '%s\n' 'on: push' 'jobs:' '  job:' '    runs-on: ubuntu-latest' '    steps:' &&
    printf '      - %s\n' "${@:2}")
}

# lock [INPUTS]: prints the step that takes deploy:prod.
lock() { echo "{id: lock, uses: OWNER/rlock@v3, with: {key: 'deploy:prod', url: '\${{ secrets.RLOCK_URL }}', ${1:-}}}"; }

# Steps: `work NAME` writes its process ID to $T/NAME and stays, `await NAME` waits for that file,
# and `note NAME` writes the name to $T/ran.
work() { echo "run: echo \$\$ >\$T/$1; sleep 60 & wait"; }
await() { echo "run: echo \$\$ >\$T/$1.awaited; until [ -e \$T/$1 ]; do sleep 0.02; done"; }
note() { echo "run: echo $1 >>\$T/ran"; }
