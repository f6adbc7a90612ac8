#!/usr/bin/env bats
# The rows of docs/failures.txt for GitHub, under act.

load ../lib/rlock
load ../docs/docs
load ../docs/failures
load pipelines
load github

setup_file() { failures_setup_file && copy_action; }
teardown_file() { redis_stop; }
setup() {
  project_setup
  export TMPDIR=$T
}
teardown() { rlock_teardown; }

# as_workflow: completes a recipe that has only steps.  Terraform is a stand-in, and needs no setup.
as_workflow() {
  local text
  text=$(sed '/setup-terraform/,+1d')
  git init -q # act takes GITHUB_SHA from a commit
  git -c user.name=test -c user.email=test@shop.example commit -qm start --allow-empty
  if [[ $text == on:* ]]; then
    echo "$text"
  else
    [[ $text == *run:* ]] || text+=$'\n- run: deploy.sh'
    recipe github-action | sed '/steps:/q'
    echo "      ${text//$'\n'/$'\n      '}"
  fi
}

@test "if a step fails, so does each workflow" { column STEPS step_fails github; }
@test "if the server is down, each workflow fails, and runs nothing" { column DOWN server_is_down github; }
@test "a second use of each workflow, also from another project, does its work" { column AGAIN second_use github; }
