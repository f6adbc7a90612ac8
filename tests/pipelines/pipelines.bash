# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2154
# pipelines.bash: a project with workflows, for a bats file that has loaded rlock.bash and docs.bash.

WAIT_BOUND=30

# project_setup: the working directory is a repository, and rlock is in the PATH.  It has the scripts
# of rlock-deploys(7).  The steps write their name and the status of deploy:prod to $T/ran.
project_setup() {
  local name
  [[ -x ${PIPELINE_TOOLS:-}/bin/act ]] || skip 'the tools are missing: make deps-pipelines'
  rlock_setup
  K=deploy:prod L=lock:deploy:prod Q='rlock:queue:{lock:deploy:prod}'
  r flushall >/dev/null
  mkdir "$T/bin" "$T/home" "$T/project"
  ln -s "$RLOCK" "$T/bin/rlock"
  export HOME=$T/home PATH=$T/bin:$PIPELINE_TOOLS/bin:$PIPELINE_TOOLS/node_modules/.bin:$PATH
  unset XDG_CACHE_HOME XDG_CONFIG_HOME RUNNER_TRACKING_ID {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY
  unset GITHUB_SERVER_URL GITHUB_ACTION_REPOSITORY
  cd "$T/project" || return 1
  install_deploy unfinished
  for name in migrate deploy rollout rollback; do
    program "$name.sh" 'rlock --status deploy:prod >/dev/null; echo "${0##*/} $?" >>"$T/ran"'
  done
  git init -q
  git remote add origin https://git.example/shop/web.git
  git add .
  git -c user.name=test -c user.email=test@shop.example commit -qm start
}

program() { # FILE TEXT
  printf '#!/bin/sh\n%s\n' "$2" >"$1"
  chmod 755 "$1"
}

# hide_program: takes rlock out of the PATH.  A directory with an installed one is replaced by links to
# its other programs.
hide_program() {
  local entry entries links path=''
  IFS=: read -ra entries <<<"$PATH"
  rm "$T/bin/rlock"
  for entry in "${entries[@]}"; do
    if [[ -e $entry/rlock ]]; then
      links=$(mktemp -d "$T/path.XXXXXX")
      ln -s "$entry"/* "$links"
      rm "$links/rlock"
      entry=$links
    fi
    path+=:$entry
  done
  PATH=${path#:}
}

# serve_releases [CERTIFICATE KEY]: starts releases.py, and sets GITHUB_SERVER_URL to it, PROXY to
# its proxy, and RELEASE_FILES to the empty directory of this version's release.  Its log is $T/http.
serve_releases() {
  RELEASE_FILES=$T/site/OWNER/rlock/releases/download/v$(<"$RLOCK_TESTS/../VERSION")
  mkdir -p "$RELEASE_FILES"
  bg env -u T python3 -I -S -u "$RLOCK_TESTS/pipelines/releases.py" "$T/site" "$@" >"$T/http" 2>&1
  wait_line "$T/http" '^http'
  read -r GITHUB_SERVER_URL PROXY <"$T/http"
  export GITHUB_SERVER_URL
}

# project_teardown: after a failure, prints the end of the logs.
project_teardown() {
  if has_failed; then tail -v -n 40 "$T"/*.log || true; fi
  rlock_teardown
}

# ends_with STATUS [PID]: of the last program that was started.
ends_with() {
  ended "${2:-$PID}" 100
  is "$status" "$1"
}

# nothing_is_left: no key, no process of the job, and no file of the Action.
nothing_is_left() {
  wait_until "$WAIT_BOUND" _no_process
  is "$(r keys 'lock:*' && r keys 'rlock:queue*')" ''
  is "$(find "$T" -type d -name 'rlock-??????')" ''
}
