#!/usr/bin/env bats
# The GitHub Action under act: its inputs, and the ways to get the program.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../docs/docs
load pipelines
load github

setup_file() { redis_start && copy_action; }
teardown_file() { redis_stop; }
setup() { project_setup; }
teardown() { project_teardown; }

@test "the recipe: it waits and shows for whom, and the steps run under the lock" {
  hold --note 'build 4711'
  runs a < <(recipe github-action)
  wait_line "$T/a.log" 'waiting: held by .*build 4711'
  wait_waiters 1
  "$RLOCK" --status "$K" >"$T/status"
  said "$T/status" 'shop/web[^ ]* run [0-9]+'
  let_go
  ends_with 0
  is "$(<"$T/ran")" $'migrate.sh 0\ndeploy.sh 0'
  nothing_is_left
}

@test "two jobs take turns, and a step outlasts the lease" {
  local first
  job a "$(lock 'ttl: 2')" "$(await go)" "$(note a)"
  first=$PID
  wait_file "$T/go.awaited"
  job b "$(lock)" "$(note b)"
  wait_waiters 1
  pass_ms 2500
  touch "$T/go"
  ends_with 0 "$first"
  ends_with 0
  is "$(<"$T/ran")" $'a\nb'
  nothing_is_left
}

@test "later steps join, two uses work, and the outputs tell the key, the slot and the fencing token" {
  job a "$(lock 'options: --prefix "my app:" --fence')" \
    "{id: pool, uses: OWNER/rlock@v1, with: {key: pool, options: -j3}}" \
    '{uses: OWNER/rlock@v1, with: {key: "one\ntwo\ndeploy:prod", wait: 1}}' \
    'run: rlock -n -k deploy:prod -- rlock --list >$T/list; stat -c %a "$RLOCK_CONFIG" >$T/mode' \
    'run: echo "${{ steps.lock.outputs.key }} ${{ steps.lock.outputs.fence }} ${{ steps.pool.outputs.slot }}" >$T/outputs'
  ends_with 0
  is "$(awk '{ print $1 }' "$T/list" | xargs) $(<"$T/mode")" 'KEY deploy:prod one pool two 600'
  said "$T/outputs" '^deploy:prod [1-9][0-9]* 0$'
  is "$(r keys 'my app:*')" ''
  nothing_is_left
}

@test "the host's file counts, with its relative paths, and its password stays with its URL" {
  r acl setuser u on '>secret' '~*' '&*' +@all >/dev/null
  echo secret >"$T/password"
  printf '%s\n' '# ours' "URL = unix://u@$REDIS_SOCK" 'password_file = password # a comment' \
    "prefix = 'host:'" >"$T/host.conf"
  export RLOCK_CONFIG=$T/host.conf
  job a '{uses: OWNER/rlock@v1, with: {key: a, options: --command-timeout 3}}' 'run: rlock --status a'
  ends_with 0
  job b "$(lock)" 'run: cp "$RLOCK_CONFIG" $T/copy'
  ends_with 0
  said "$T/copy" '^prefix = "host:"$'
  unsaid password "$T/copy"
}

@test "the URL is in no argument, variable or log, and a note is no workflow command" {
  r acl setuser u on '>s3cret' '~*' '&*' +@all >/dev/null
  hold --note $'##[error]forged\n::error::forged'
  RLOCK_URL=unix://u:s3cret@$REDIS_SOCK job a "$(lock 'note: "$(touch $T/expanded)"')" \
    'run: env >$T/env' "$(await go)"
  wait_line "$T/a.log" 'waiting: held by .*## \[error\]forged'
  let_go
  wait_file "$T/go.awaited"
  pgrep -af 'background.mjs|--key=deploy' >"$T/arguments"
  touch "$T/go"
  ends_with 0
  unsaid "s3cret|unix://" "$T/env" "$T/arguments" "$T/a.log"
  unsaid '❗|^[^|]*::error::forged' "$T/a.log"
  [ ! -e "$T/expanded" ]
  RLOCK_URL=redis://:s3cret@127.0.0.1:1 job b "$(lock 'wait: 0')"
  ends_with 1
  said "$T/b.log" 'the server: Connection refused'
  unsaid 's3cret|127\.0\.0\.1:1' "$T/b.log"
}

# fails PATTERN VARIABLE=VALUE...: the step fails with these inputs, and its post step cleans up.
fails() {
  local main=$ACTION/src/action/main.mjs state
  : >"$T/state"
  try env RUNNER_TEMP="$T" GITHUB_STATE="$T/state" GITHUB_ENV="$T/env" GITHUB_OUTPUT="$T/output" \
    GITHUB_PATH="$T/path" INPUT_KEY=a "${@:2}" node ${PRELOAD:+--import "$PRELOAD"} "$main"
  is "$status" 1
  said <(echo "$output") "^::error::.*$1"
  mapfile -t state < <(sed 's/^/STATE_/' "$T/state")
  env "${state[@]}" node "${main/main/post}"
  [ ! -e "$T/env" ]
}

@test "a wrong input, a busy lock or a runner that is not Linux fails the step with the cause" {
  local option
  for option in '-E 0' -E0 '--once 1h' --every=1h '--on-lost warn' '--on-unreachable run'; do
    fails 'is refused, since the job could then go on without the lock' "INPUT_OPTIONS=$option"
  done
  fails 'key: the name of the lock is missing' INPUT_KEY=' '
  fails '--on-l is not one of --shared' 'INPUT_OPTIONS=--on-l warn'
  fails 'neither an option nor its value' 'INPUT_OPTIONS=--fence true'
  fails 'instead of -n, use the input wait: 0' INPUT_OPTIONS=-n
  fails 'url: it is empty' INPUT_URL=
  fails 'RLOCK_URL is empty' INPUT_URL=default RLOCK_URL=
  fails '-j needs a value' 'INPUT_OPTIONS=-j --fence'
  fails '-s takes no value' INPUT_OPTIONS=-sE0
  fails 'a quote is not closed' "INPUT_OPTIONS=--prefix 'a"
  fails "'soon' is not a duration.*exited with 64" INPUT_WAIT=soon
  fails 'download and sha256 go together' INPUT_DOWNLOAD=http://127.0.0.1/rlock
  PRELOAD='data:text/javascript,Object.defineProperty(process,"platform",{value:"darwin"})' \
    fails 'needs a Linux runner, and this one is darwin'
  K=a hold
  fails 'busy, held by .*exited with 75' INPUT_WAIT=0.1
  let_go
  nothing_is_left
}

@test "a secret that is missing fails the job, although RLOCK_URL names a server" {
  job a '{uses: OWNER/rlock@v1, env: {RLOCK_URL: "local:${{ env.T }}"}, with: {key: a, url: "${{ secrets.MISSPELLED }}"}}' "$(note a)"
  ends_with 1
  said "$T/a.log" 'url: it is empty'
  [ ! -e "$T/ran" ]
}

# Takes rlock out of the PATH, even one that is installed.
hide_program() {
  local entry entries
  IFS=: read -ra entries <<<"$PATH"
  rm "$T/bin/rlock"
  for entry in "${entries[@]}"; do
    [[ ! -e $entry/rlock ]] || skip "rlock is installed in $entry"
  done
}

@test "it downloads the program, if its sum is right" {
  local port server
  hide_program
  mkdir "$T/files"
  cp "$RLOCK" "$T/files/static"
  bg env -u T python3 -I -S -u -m http.server -b 127.0.0.1 -d "$T/files" 0 >"$T/http" 2>&1
  server=$PID
  wait_line "$T/http" 'port [0-9]+'
  port=$(sed -n 's/.* port \([0-9]*\) .*/\1/p' "$T/http")
  job a "$(lock "download: 'http://127.0.0.1:$port/static', sha256: $(sha256sum <"$RLOCK" | cut -c-64)")" \
    'run: cmp "$(command -v rlock)" $T/files/static && rlock --status deploy:prod'
  ends_with 0
  fails 'the download has another sum' "INPUT_DOWNLOAD=http://127.0.0.1:$port/static" "INPUT_SHA256=$(printf 'a%.0s' {1..64})"
  fails 'download: failed: HTTP status 404' "INPUT_DOWNLOAD=http://127.0.0.1:$port/none" "INPUT_SHA256=$(printf 'a%.0s' {1..64})"
  kill "$server"
  nothing_is_left
}

@test "it builds the program from its own source" {
  hide_program
  CFLAGS=-O0 job a "$(lock)" 'run: rlock --status deploy:prod'
  ends_with 0
  said "$T/a.log" 'the Action builds it'
  CC=false fails 'cannot build rlock'
  nothing_is_left
}
