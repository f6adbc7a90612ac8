# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2153,SC2154
# deploy.bash: the scripts of rlock-deploys(7), on a server that keeps its data.  It is for a
# bats file that has loaded rlock.bash and docs.bash.

setup() {
  redis_start --appendonly yes --appendfsync always
  rlock_setup
  K=deploy:prod L=lock:deploy:prod Q='rlock:queue:{lock:deploy:prod}'
  mkdir "$T/bin" "$T/work"
  cd "$T/work" || return
  export PATH=$T/bin:$PATH HOME=$T T
  write_programs
  install_deploy unfinished
}

teardown() {
  if has_failed; then tail -v "$T/log" "$T"/*.out || true; fi
  pty_stop
  rlock_teardown
  redis_stop
}

# The rollout and the rollback begin as the manual says.  They log their start, wait for `allow`, and
# log their end.  The kernel drops the lock on `busy` exactly when one ends, so an overlap shows.
#
# While the file `pause` has a pattern for rlock's arguments, that call waits before it starts.  It
# does not wait in the shell, because bash survives a SIGINT that comes just as its sleep ends.
write_programs() {
  local body
  body=$(
    cat <<'END'
set -e
step=$(basename "$0" .sh)
exec 8>"$T/busy"
flock -n 8 || echo overlap >>"$T/log"
echo "$step $1" | tee -a "$T/log"
until [ -s "$T/$step.$1" ]; do sleep 0.02 8>&-; done
echo end >>"$T/log"
exit "$(cat "$T/$step.$1")"
END
  )
  here rollout.sh "$(quoted 'SETTING UP' trap)" "$body"
  here rollback.sh "$(quoted 'SETTING UP' 'exec >>')" "$body"

  install /dev/stdin "$T/bin/rlock" <<'END'
#!/bin/sh
if [ -s "$T/pause" ] && case $* in $(cat "$T/pause")) ;; *) false ;; esac; then
  exec perl -e 'open F, ">", "$ENV{T}/paused"; print F "\n"; close F;
    select undef, undef, undef, 0.02 while -e "$ENV{T}/pause"; exec @ARGV' "$RLOCK" "$@"
fi
exec "$RLOCK" "$@"
END
  : >"$T/log"
}

allow() { echo "${3:-0}" >"$T/$1.$2"; } # rollout|rollback VERSION [STATUS]

# deploys VERSION [hotfix]: starts a deploy, with its output in $T/VERSION.out.
deploys() { bg ./deploy "$@" >"$T/$1.out" 2>&1; }

# rolls_out VERSION [hotfix]: the same, and waits until its rollout has started.
rolls_out() {
  deploys "$@"
  has_started "rollout $1"
}

has_started() { wait_until "$WAIT_BOUND" grep -qxF -e "$1" "$T/log"; }

has_holders() { [[ $(rlock --status --json "$K" | jq '.holders | length') == "$1" ]]; }

exits_with() { # STATUS PID
  ended "$2" 30
  is "$status" "$1"
}

log_is() { is "$(paste -sd, "$T/log")" "$1"; }

# incident N [SED_SCRIPT]: prints that line of the incident.
incident() { recipe deploy-incident | sed -n "${2:-}; $1p"; }

next_deploy_runs() {
  allow rollout next
  try ./deploy next
  is "$status $(tail -n 2 "$T/log" | xargs)" '0 rollout next end'
  unsaid overlap "$T/log"
}

# next_deploy_is_refused VERSION: even a hotfix, until that version's unfinished:prod is released.
next_deploy_is_refused() {
  allow rollout next
  try ./deploy next hotfix
  [[ "$status $output" == '75 unfinished:prod: held'*" $1)"* ]]
  unsaid next "$T/log"
  sh -c "$(recipe repaired | sed "s/v42/$1/")"
  next_deploy_runs
}
