#!/usr/bin/env bats
# How the tools in JavaScript are installed.

load ../lib/rlock
load ../docs/docs
load pipelines

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() {
  project_setup
  export npm_config_offline=true npm_config_update_notifier=false
}
teardown() { project_teardown; }

install_tools() { try sh "$RLOCK_TESTS/lib/npm-install.sh" package.json "$T/tools"; }

# requires DIRECTORY: package.json gets the requirement of that directory, but none of its packages.
requires() { jq '{engines}' "$RLOCK_TESTS/$1/package.json" >package.json; }

@test "the tools of the Action and of the benchmark are refused with Node.js 24, also at a second try" {
  local directory
  for directory in pipelines bench; do
    requires "$directory"
    PATH=$PIPELINE_TOOLS/node24/bin:$PATH install_tools
    [[ $status == 1 && $output == *EBADENGINE*'>=26'* ]]
  done
}

@test "with Node.js 26, the tools are installed once, and again if their list changes" {
  requires pipelines
  install_tools
  is "$status ${lines[0]}" '0 + npm install, for package.json'
  install_tools
  is "$status $output" '0 '

  echo >>package.json
  install_tools
  is "$status ${lines[0]}" '0 + npm install, for package.json'
}
