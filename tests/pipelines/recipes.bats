#!/usr/bin/env bats
# The recipes for CI that do without the Action, under act and gitlab-ci-local.  The runner has
# no rlock, so each recipe has to download it.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../docs/docs
load pipelines
load github

setup_file() { redis_start && copy_action; }
teardown_file() { redis_stop; }
setup() {
  project_setup
  hide_program
  serve_releases
  cp "$RLOCK" "$RELEASE_FILES/rlock-$(<"$ACTION/VERSION")-linux-amd64"
  mkdir "$T/tmp"
  export TMPDIR=$T/tmp
}
teardown() { project_teardown; }

# pipeline NAME: starts gitlab-ci-local on the file from stdin, in a copy of the project.
pipeline() {
  cp -r "$T/project" "$T/$1"
  cat >"$T/$1/.gitlab-ci.yml"
  git -C "$T/$1" add .
  bg env -C "$T/$1" gitlab-ci-local --shell-isolation --no-json-schema-validation >"$T/$1.log" 2>&1
}

# starts RECIPE [NAME]
starts() {
  if [[ $1 == github* ]]; then
    runs "${2:-$1}" < <(local_recipe "$1")
  else
    pipeline "${2:-$1}" < <(local_recipe gitlab-install && recipe "$1" | sed "s/-t 2m/-t ${LEASE:-2m}/")
  fi
}

# A former recipe names an earlier version, but has to work with this one.
local_recipe() {
  recipe "$1" | sed -E "s,https://github.com,$GITHUB_SERVER_URL,
    s,(download/v|rlock-)[0-9]+(\.[0-9]+){2},\1$(<"$ACTION/VERSION"),"
}

waits_and_runs() { # RECIPE WHAT_RUNS
  hold --note first
  starts "$1"
  wait_waiters 1
  wait_line "$T/$1.log" 'waiting: held by .*first'
  let_go
  ends_with 0
  is "$(<"$T/ran")" "$2"
  nothing_is_left
}

@test "GitHub, one command: it waits, and runs under the lock" { waits_and_runs github 'deploy.sh 0'; }
@test "GitHub, several jobs: the same" { waits_and_runs github-jobs 'deploy.sh 0'; }
@test "GitLab, a section: the same" { waits_and_runs gitlab $'migrate.sh 0\ndeploy.sh 0'; }
@test "GitLab, several stages: the same" { waits_and_runs gitlab-jobs 'deploy.sh 0'; }

@test "a deploy that fails releases the lock" {
  local name
  program deploy.sh 'exit 7'
  for name in github-jobs gitlab gitlab-jobs; do
    starts "$name"
    ends_with 1
    nothing_is_left
  done
}

# GitHub signals only the step's first process, which act does not imitate.
@test "GitHub, several jobs: a cancel while it waits leaves the lock free" {
  local runner
  hold
  starts github-jobs
  runner=$PID
  wait_waiters 1
  kill -INT "$(pgrep -P "$runner")"
  wait_waiters 0
  let_go
  ends_with 1 "$runner"
  [ ! -e "$T/ran" ]
  nothing_is_left
}

@test "GitLab, a section: two jobs take turns, a step outlasts the lease, and a loss stops the job" {
  local first
  program migrate.sh 'echo $$ >>"$T/migrating"; exec sleep 60'
  LEASE=2
  starts gitlab a
  first=$PID
  wait_file "$T/migrating"
  program migrate.sh :
  starts gitlab b
  wait_waiters 1
  pass_ms 2500
  [ ! -e "$T/ran" ]
  "$RLOCK" --break "$K" 2>/dev/null
  ends_with 1 "$first"
  ends_with 0
  is "$(<"$T/ran")" 'deploy.sh 0'
  nothing_is_left
}
