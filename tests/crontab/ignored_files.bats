#!/usr/bin/env bats
# What --register and --run-now say about a file that cron ignores.  ignored_files_cron.bats compares
# that with the real cron.
# shellcheck disable=SC2016 # for the shells within

load ../lock/schedule
load ../docs/docs
load own_host

FILE=/etc/cron.d/mail
DOUBT=', but cron may not start it'

# write LINE...: converts a crontab with a job of ann's and these lines, for a host whose files are root's.
write() {
  become ann 0
  add_users postman
  rm -f etc/cron.d/*
  convert "$DAILY ann $(mark) echo ran" "$@" >jobs.out
}

put() { install -m "${2:-644}" jobs.out "etc/cron.d/${1:-mail}"; }

register() {
  r flushall >/dev/null
  try to_files "${ON[@]}" rlock --register "$1"
}

# reports STATUS TEXT: the last call has said only this, and has registered the job with a doubt.
reports() {
  is "$status $(<err)" "$1 rlock: $2"
  said out "^$K: due at .*$DOUBT\$"
  is "$(state)" 'new 0'
}

is_silent() {
  is "$status $(<err)" '0 '
  said out "^$K: due at .* UTC\$"
}

# warns TEXT: both commands warn about the installed file, and still do their work.
warns() {
  register $FILE
  reports 0 "warning: Debian's cron ignores $FILE, because $1"
  try to_files "${ON[@]}" rlock --run-now "$K"
  is "$status $(<out) $(<err)" "0 ran rlock: $K: warning: Debian's cron ignores $FILE, because $1"
}

@test "a good file gets no message, even as a link, or if only a comment lacks its newline" {
  write '@reboot postman (every host) true'
  put mail_2-B 600
  register /etc/cron.d/mail_2-B
  is_silent
  register jobs.out
  is_silent

  rm etc/cron.d/*
  printf '# the end' >>jobs.out
  chmod 644 jobs.out
  ln -s "$T/jobs.out" "$T$FILE"
  register $FILE
  is_silent
  try "${ON[@]}" rlock --run-now "$K"
  is "$status $output" '0 ran'
}

@test "a file that every cron ignores is 1, whether --register gets it, its copy or its text" {
  local name
  write
  put mail 646
  for name in $FILE etc/cron.d/../cron.d/mail jobs.out -; do
    register "$name" <jobs.out
    reports 1 "cron ignores $FILE, because its group or others may write to it"
  done

  rm "$T$FILE"
  install -m 666 jobs.out etc/crontab
  register jobs.out
  reports 1 'cron ignores /etc/crontab, because its group or others may write to it'
}

@test "a file of the job's own user is 1 for --register, and a warning for --run-now" {
  write
  put
  become ann
  ((USER_ID != 0)) || skip 'no user namespaces here'
  register jobs.out
  reports 1 "cron ignores $FILE, because root is not its owner"
  try "${ON[@]}" rlock --run-now "$K"
  is "$status $output" "0 rlock: $K: warning: cron ignores $FILE, because root is not its owner"$'\nran'
}

@test "what only Debian's cron is known to ignore is a warning" {
  write
  put
  ln "$T$FILE" second-name
  warns 'it has more than one hard link'
  rm second-name

  truncate -s -1 "$T$FILE"
  warns 'its last line does not end with a newline'
  put
  echo MAILTO= >>"$T$FILE"
  warns 'the value of a setting is empty, or only partly in quotes'
  put
  sed -i '1s/^/\xef\xbb\xbf/' "$T$FILE"
  warns 'it begins with a byte order mark'

  write "$(seq -f '@yearly ann (every host) echo %g' 10100)"
  put
  warns 'it has more than 10,000 lines'
}

@test "a name that Debian's cron skips is a warning, unless a good copy is installed, too" {
  write
  put 'mail~'
  register jobs.out
  reports 0 "warning: Debian's cron ignores $FILE~, because its name has other characters than letters, digits, '_' and '-'"
  put new-mail
  register jobs.out
  is_silent
}

@test "the flaws of other files do not count" {
  write
  put mail 666
  sed -i 's/echo ran/echo new/' jobs.out
  register jobs.out
  is_silent
}

@test "an unknown user is a warning until the file is installed, and then it is 1" {
  local why="names the user 'courier', who does not exist on this host (without that user, Debian's cron ignores the whole file)"
  write '@hourly postman (every host) true' '@hourly courier test -e x && (every host) true'
  register jobs.out
  reports 0 "warning: line 5 of jobs.out $why"
  put
  register jobs.out
  reports 1 "line 5 of $FILE $why"
  try "${ON[@]}" rlock --run-now "$K"
  is "$status $output" "0 rlock: $K: warning: line 5 of $FILE $why"$'\nran'

  add_users courier
  register jobs.out
  is_silent
}

@test "--run-now does not advise sudo for a user who does not exist" {
  write "$DAILY courier (rlock -k parcels --max-run 1h) true"
  put
  try "${ON[@]}" rlock --run-now parcels
  is "$status ${output% (*}" "64 rlock: parcels: not started: line 4 of $FILE names the user 'courier', who does not exist on this host"
}

@test "a user's crontab in /etc/cron.d is 1, and no word of its command is shown" {
  local line why="cron cannot start line 4 of $FILE, because it has no user name (in this file, one follows the time fields)"
  become ann 0
  for line in "$(mark) true" "(/opt/rlock -k $K --max-run 1h) true" "(every host) rlock -k $K --every @daily true" \
    "(every host) TOKEN=hunter2 rlock -k $K --every @daily true"; do
    convert TOKEN=hunter2 "$DAILY $line" >jobs.out
    put
    register jobs.out
    reports 1 "$why"
    try "${ON[@]}" rlock --run-now "$K"
    is "$status $output" "64 rlock: $K: not started: $why"
  done
}

@test "the first word of a user's crontab is not taken for a user" {
  local line
  for line in "is-primary now && $(mark) true" "cd /srv && $(mark) true" "$(mark) true"; do
    convert "$DAILY $line" "$DAILY (every host) tidy-up" \
      "$DAILY (every host) nice rlock -k other --every '$DAILY' true" >jobs.out
    register jobs.out
    is_silent
  done

  convert "$DAILY (every host) not-installed rlock -k other --every '$DAILY' true" "$DAILY $(mark) true" >jobs.out
  register jobs.out
  is_silent
}
