#!/usr/bin/env bats
# Compares what --register says about a file in /etc/cron.d with what Debian's cron does.

load ../lib/rlock
load ../docs/docs
load hosts

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# add NAME [LINE...]: installs a file with these lines, and a job that logs the name.
add() {
  printf '%s\n' "0 2 * * * root (rlock -k $1 --max-run 1h) echo $1 >>/run/shared/ran" "${@:2}" |
    "$RLOCK" -q --crontab - >"./$1"
}

@test "--register reports exactly the files in /etc/cron.d that Debian's cron ignores" {
  local name good=(Good_1-a comment executable group lines-10003 link private)
  hosts_setup a
  cd "$T/a/etc/cron.d"
  for name in "${good[@]}" a.b a:b writable owner hard-link link-owner newline setting bom; do add "$name"; done
  add user '@weekly nobody-at-all (every host) true'
  add lines-10003 "$(seq -f '# %g' 3 10002)" LAST=1 '# more'
  add lines-10004 "$(seq -f '# %g' 3 10003)" LAST=1
  add no-user
  sed -i 's/ root / /' no-user

  printf '# the end' >>comment
  chmod 755 executable
  chgrp 61001 group
  chmod 600 private
  chmod 664 writable
  chown 61001 owner
  ln hard-link link link-owner ..
  ln -sf ../link ../link-owner .
  chown -h 61001 link-owner
  truncate -s -1 newline
  echo MAILTO= >>setting
  sed -i '1s/^/\xef\xbb\xbf/' bom

  cron_starts '2024-03-04 01:59' ${#good[@]}
  is "$(LC_ALL=C sort "$T/shared/ran" | xargs)" "${good[*]}"

  r flushall
  for name in *; do
    try to_files run_on a rlock --register "/etc/cron.d/$name"
    said "$T/out" "^$name: due at "
    if [[ " ${good[*]} " == *" $name "* ]]; then
      is "$name $status $(<"$T/err")" "$name 0 "
    else
      said "$T/err" "/etc/cron.d/$name"
    fi
  done
}
