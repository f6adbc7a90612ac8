# shellcheck shell=bash
# shellcheck disable=SC2016
# github.bash: workflows under act, for a bats file that has loaded pipelines.bash.

# copy_action: for setup_file.  act would copy the build directory for each job.
copy_action() {
  export ACTION=$BATS_FILE_TMPDIR/action
  mkdir "$ACTION"
  cp -r "$RLOCK_TESTS"/../{action.yml,Makefile,VERSION,src} "$ACTION"
}

# runs NAME: starts act on the workflow from stdin, with its output in $T/NAME.log.  The server is
# known only as a secret.
runs() {
  cat >"$T/$1.yml"
  bg env -u RLOCK_URL ACT_DISABLE_VERSION_CHECK=1 XDG_CACHE_HOME="$T/cache-$1" act -W "$T/$1.yml" \
    -P ubuntu-latest=-self-hosted --no-cache-server --container-daemon-socket - \
    --cache-server-addr 127.0.0.1 --artifact-server-addr 127.0.0.1 \
    --local-repository "OWNER/rlock@v1=$ACTION" -s "RLOCK_URL=$RLOCK_URL" >"$T/$1.log" 2>&1
}

# job NAME STEP...: the same for one job with these steps.
job() {
  runs "$1" < <(printf '%s\n' 'on: push' 'jobs:' '  job:' '    runs-on: ubuntu-latest' '    steps:' &&
    printf '      - %s\n' "${@:2}")
}

# lock [INPUTS]: prints the step that takes deploy:prod.
lock() { echo "{id: lock, uses: OWNER/rlock@v1, with: {key: 'deploy:prod', url: '\${{ secrets.RLOCK_URL }}', ${1:-}}}"; }

# Steps: `work NAME` writes its process ID to $T/NAME and stays, `await NAME` waits for that file,
# and `note NAME` writes the name to $T/ran.
work() { echo "run: echo \$\$ >\$T/$1; sleep 60 & wait"; }
await() { echo "run: echo \$\$ >\$T/$1.awaited; until [ -e \$T/$1 ]; do sleep 0.02; done"; }
note() { echo "run: echo $1 >>\$T/ran"; }
