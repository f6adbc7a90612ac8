#!/usr/bin/env bats
# The caller of --register and --run-now has variables and a terminal, which a scheduled job lacks.
# shellcheck disable=SC2016 # for the shells within

load ../lock/schedule
load ../docs/docs
load ../lib/pty
load own_host

teardown() {
  pty_stop
  rlock_teardown
}

# write SETTING...: installs a crontab with two jobs.
write() { convert "$@" "$DAILY $(mark) true" MAILTO=ops "$DAILY (rlock -k second --max-run 1h) true" >./crontab; }

# call ACTION VARIABLE...: the caller has only these of rlock's variables.
call() {
  local words=(--register crontab)
  [[ $1 == --register ]] || words=(--run-now "$K" --force)
  try to_files "${ON[@]}" env -u RLOCK_URL -u RLOCK_CONFIG "${@:2}" rlock "${words[@]}"
  sed -i "s/^rlock: \($K: \)\?//" err
}

# both_say TEXT VARIABLE...: both actions succeed, and say only this, in which ACTION is their name.
both_say() {
  local action
  for action in --register --run-now; do
    call $action "${@:2}"
    is "$status $(<err)" "0 ${1/ACTION/$action}"
  done
}

ignores() { echo "warning: ACTION ignores your $1, and uses $RLOCK_URL with the prefix '$2' ($3)"; }
ADD='if the job needs it, add it to the crontab'

# --- variables -----------------------------------------------------------------------------------

@test "a variable that leads to another server or prefix gets one warning, without any password" {
  write
  both_say "$(ignores RLOCK_PREFIX lock: "$ADD")" RLOCK_PREFIX=test:
  both_say "$(ignores RLOCK_URL lock: "$ADD")" "RLOCK_URL=unix://ann:hunter2@$T/other"
  both_say "$(ignores RLOCK_URL lock: "$ADD")" "RLOCK_URL=$RLOCK_URL?db=1"
  both_say "$(ignores RLOCK_URL lock: "$ADD")" RLOCK_URL=hunter2

  echo "url = unix://$T/other" >other.conf
  both_say "$(ignores RLOCK_CONFIG lock: "$ADD")" RLOCK_CONFIG=other.conf
  printf '%s\n' "url = $RLOCK_URL" 'prefix = test:' >other.conf
  both_say "$(ignores RLOCK_CONFIG lock: "$ADD")" RLOCK_CONFIG=other.conf

  r acl setuser shop on '>hunter2' '~*' '&*' +@all
  write RLOCK_PREFIX=shop: "RLOCK_URL=unix://shop:hunter2@$REDIS_SOCK"
  both_say "$(ignores RLOCK_PREFIX shop: 'the job has another value')" RLOCK_PREFIX=lock:
}

@test "a variable that agrees with the job, or that the crontab overrides in any case, gets no warning" {
  write
  cp etc/rlock.conf same.conf
  both_say '' RLOCK_PREFIX=lock: "RLOCK_URL=$RLOCK_URL?db=0" RLOCK_TTL=5m
  both_say '' "RLOCK_URL=unix://admin:secret@$REDIS_SOCK"
  both_say '' RLOCK_CONFIG=same.conf
  both_say '' RLOCK_CONFIG=/dev/null "RLOCK_URL=$RLOCK_URL"

  write RLOCK_PREFIX=shop:
  both_say ''
  both_say '' RLOCK_PREFIX=shop:
  both_say '' RLOCK_CONFIG=same.conf
}

@test "if only the caller has a URL, the message says where the job needs it" {
  local action
  rm etc/rlock.conf
  write
  for action in --register --run-now; do
    call $action "RLOCK_URL=$RLOCK_URL"
    is "$status" 64
    said err "^warning: $action ignores your RLOCK_URL \($ADD\)\$"
    said err 'the job has no URL, and gets none of your variables .* the line RLOCK_URL=redis://HOST to the crontab\)$'
    unsaid 'set RLOCK_URL' err
  done

  write "RLOCK_URL=$RLOCK_URL"
  both_say '' "RLOCK_URL=$RLOCK_URL"
}

@test "a password that only the caller has gets a warning" {
  write
  both_say 'warning: the job has no password, because it does not get your REDISCLI_AUTH (if it needs one, add password-file to /etc/rlock.conf)' \
    REDISCLI_AUTH=hunter2
  r acl setuser shop on '>hunter2' '~*' '&*' +@all
  write "RLOCK_URL=unix://shop:hunter2@$REDIS_SOCK"
  both_say '' REDISCLI_AUTH=hunter2
}

@test "--register warns once that it does not read BASH_ENV, but only if the job's shell does" {
  echo 'export RLOCK_PREFIX=profile:' >profile
  write SHELL=/bin/bash "BASH_ENV=$T/profile"
  call --register
  is "$status $(lines out) $(<err)" '0 2 crontab:5: warning: --register does not read the file in BASH_ENV (if that sets RLOCK_URL, RLOCK_PREFIX or RLOCK_CONFIG, the crontab needs the same settings)'

  # --run-now cannot know the prefix either, and so does not name one.
  call --run-now RLOCK_PREFIX=test:
  is "$status $(<err)" "0 warning: --run-now ignores your RLOCK_PREFIX ($ADD)"
  is "$(r exists "rlock:schedules:{profile:$K}")" 1

  write "BASH_ENV=$T/profile"
  both_say ''
  write SHELL=/bin/bash 'BASH_ENV=""'
  both_say ''
}

# --- the terminal --------------------------------------------------------------------------------

# add_pager: `report` pages its output as psql and others do.  The pager never gets its key.
add_pager() {
  here bin/pager 'echo "press a key"' 'read -r key </dev/tty'
  here bin/report 'if [ -t 1 ]; then echo rows | ${PSQL_PAGER:-${PAGER:-pager}}; else echo "rows$PAGER"; fi'
}

# ends_at_terminal PATTERN LINE...: the job of this crontab prints the pattern, and ends.
ends_at_terminal() {
  convert "${@:2}" >./crontab
  pty_open "${ON[@]}" rlock --run-now "$K" --force
  sees "$1"
  ends 0
}

@test "at a terminal, a job starts no pager, whichever its variables name" {
  add_pager
  ends_at_terminal '^rows$' "$DAILY $(mark) report"
  ends_at_terminal '^rows$' PAGER=pager "$DAILY $(mark) report"
  ends_at_terminal '^rows$' PSQL_PAGER=pager "$DAILY $(mark) report"
}

@test "at a terminal, git does not start the pager of its own settings" {
  command -v git >/dev/null || skip 'no git'
  add_pager
  printf '%s\n' '[core]' 'pager = pager' >.gitconfig
  ends_at_terminal '^core.pager=pager$' "$DAILY $(mark) git config --global --list"
}

@test "without a terminal, a job keeps the PAGER of its crontab" {
  add_pager
  convert PAGER=-kept "$DAILY $(mark) report" >./crontab
  try "${ON[@]}" rlock --run-now "$K"
  is "$status $output" '0 rows-kept'
}
