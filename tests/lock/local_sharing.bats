#!/usr/bin/env bats
# local:DIR with several users, and in sandboxes.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/local_queue

ANN=61001 BEN=61002 STRANGER=61003 TEAM=61000

setup() {
  rlock_setup
  local_queue_setup
}
teardown() { rlock_teardown; }

# owned_by OWNER:GROUP MODE: the directory of the locks is empty, and other users can reach it.
owned_by() {
  needs_root
  chmod 755 "$T" "$BATS_RUN_TMPDIR" "$BATS_RUN_TMPDIR"/* 2>/dev/null || true
  install "$RLOCK" "$T/rlock"
  rm -r "$D"
  mkdir "$D"
  chown "$1" "$D"
  chmod "$2" "$D"
}

# as USER OPTIONS...: each user has a group of their own, and all but the stranger are in the team.
as() { as_user "$1" "$T/rlock" -k "$K" "${@:2}"; }
as_user() { setpriv --reuid "$1" --regid "$1" --groups $(($1 == STRANGER ? $1 : TEAM)) "${@:2}"; }

only_team_gets_in() {
  as "$BEN" true
  try as "$STRANGER" --once 1h true
  is "$status" 77
}

@test "a directory that its group can write to is accepted" {
  chmod 0775 "$D"
  rl true
  is "$(stat -c %a "$F")" 660
}

@test "a team shares its locks whatever the umask, and a stranger stays out" {
  local mode mask
  for mode in 775 2775 1775; do
    for mask in 077 000; do
      owned_by "0:$TEAM" "$mode"
      (umask "$mask" && as "$ANN" true)
      is "$(ls -A "$D") $(stat -c '%a %g' "$F")" "lock:$K 660 $TEAM"
      only_team_gets_in
    done
  done
}

@test "a team shares its locks through a default ACL" {
  owned_by 0:0 755
  setfacl -m "g:$TEAM:rwx,d:g:$TEAM:rw" "$D" || skip 'this file system has no ACLs'
  as "$ANN" true
  only_team_gets_in
}

@test "a run in a rootless container does not lock the team out" {
  owned_by "0:$TEAM" 2775
  as_user "$ANN" unshare -r true || skip 'no user namespaces here'
  as_user "$ANN" unshare -r "$T/rlock" -k "$K" true
  only_team_gets_in
}

@test "a run that is killed while it sets up the lock file does not lock the team out" {
  owned_by "0:$TEAM" 775
  try strace -f -e trace=fchown -e inject=fchown:signal=KILL "$RLOCK" -k "$K" true
  [[ $output == *'killed by SIGKILL'* ]]
  as "$BEN" -n true
}

@test "a team also shares its locks on a file system without renameat2" {
  owned_by "0:$TEAM" 775
  to_files strace -f -e trace=renameat2 -e inject=renameat2:error=EINVAL "$RLOCK" -k "$K" true
  said "$T/err" INJECTED
  is "$(ls -A "$D") $(stat -c '%a %g' "$F")" "lock:$K 660 $TEAM"
}

@test "a run as root does not lock the directory's owner out" {
  owned_by "$ANN:$TEAM" 755
  rl true
  is "$(stat -c '%a %u %g' "$F")" "600 $ANN $TEAM"
  as "$ANN" true
}

@test "an owner outside the directory's group does not open the file to their own group" {
  owned_by "$STRANGER:$TEAM" 775
  as "$STRANGER" true
  is "$(stat -c %a "$F")" 600
}

@test "for an older file that is private, the message names chmod" {
  owned_by "0:$TEAM" 3775
  as "$ANN" true
  chmod 600 "$F"
  try as "$BEN" true
  [[ "$status $output" == "77 "*"Permission denied ("*'chmod g+rw'* ]]
  chmod g+rw "$F"
  as "$BEN" true
}

@test "--list warns a stranger that it cannot show the team's locks" {
  owned_by "0:$TEAM" 2775
  hold
  try setpriv --reuid "$STRANGER" "$T/rlock" --list
  is "$status $output" "0 rlock: the list may be incomplete: this user is not allowed to read 1 of the directory's files"
}

read_only() { "${UNSHARE[@]}" -m sh -c 'mount --bind -o ro "$0" "$0" && exec "$@"' "$D" "$RLOCK" "$@"; }

@test "in a read-only directory, a run says what to do, and --status and --list work" {
  local key
  read_only --version || skip 'no mounts can be made here'
  hold
  queues next
  for key in "$K" new; do
    try read_only -k "$key" true
    [[ "$status $output" == '77 '*'Read-only file system ('*ReadWritePaths=*local:DIR* ]]
  done
  to_files read_only --status "$K"
  said "$T/out" "holder .*pid $HOLDER"
  said "$T/out" 'waiting  1'
  to_files read_only --list
  said "$T/out" "^$K .*:$HOLDER\$"
  try read_only --status new
  is "$status $output" '1 new: free'
}

@test "a process ID from another namespace is left out, but shown within that namespace" {
  local sandbox=("${UNSHARE[@]}" -pf --kill-child --mount-proc "$RLOCK" -k "$K" --note agent)
  "${sandbox[@]}" true || skip 'no PID namespaces here'
  to_files unwrapped "${sandbox[@]}" "$RLOCK" --status "$K"
  said "$T/out" '\(pid 1, agent\)'
  bg "${sandbox[@]}" sh -c "$SH_HOLD" "$T/held"
  wait_file "$T/held"
  bg "${sandbox[@]}" true
  wait_queue 1
  to_files rl --status
  is "$(grep -c 'in another PID namespace' "$T/out")" 2
  unsaid 'pid [0-9]' "$T/out"
  is "$(rl --status --json | jq -c '[.holders[].pid, .waiters[].pid]')" '[null,null]'
  to_files "$RLOCK" --list
  said "$T/out" '@[^:]*, agent$'
  try to_files rl -v -n true
  refused 75 'busy, held by [^ ]* \(agent\)'
}
