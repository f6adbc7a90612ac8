#!/usr/bin/env bats
# Compares what a job finds under --run-now with what it finds under Debian's cron.
# shellcheck disable=SC2016,SC2034 # for the shells within, and for hosts.bash

load ../lib/rlock
load ../docs/docs
load hosts

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

# ann has a group of her own.  bob has neither that, nor a home directory.
add_users() {
  printf '%s\n' ann:x:61001:61001::/opt/ann:/bin/bash bob:x:61002:61001::/opt/bob:/bin/bash >>"$T/a/etc/passwd"
  printf '%s:*:19000::::::\n' ann bob >>"$T/a/etc/shadow"
  echo ann:x:61001: >>"$T/a/etc/group"
  mkdir "$T"/a/opt/{ann,other}
}

# write_jobs NAME [USER]: a plain job, one after a test, and one by hand, whose command has no shell.
write_jobs() {
  local start="0 2 * * * ${2:+$2 }" show=/usr/local/bin/show
  echo "$start(rlock -k $1.plain --max-run 1h) $show $1.plain \$0"
  echo "${start}true && (rlock -k $1.test --max-run 1h) $show $1.test \$0 && true"
  echo "$start(every host) /usr/local/bin/rlock -k $1.hand --every '0 2 * * *' $show $1.hand \$0"
}

write_crontab() { # NAME [USER]
  write_jobs "$1.sh" "${2:-}"
  printf '%s\n' SHELL=/bin/bash PATH=/usr/local/bin:/usr/bin:/bin HOME=/opt/other LOGNAME=other \
    USER=other ' SPACED = " a b " ' 'PLAIN=$HOME #1' 'EMPTY=""' OVERRIDDEN=crontab
  write_jobs "$1.bash" "${2:-}"
  echo BELOW=1
}

@test "a job has the same variables, shell, directory and umask under --run-now as under cron" {
  local user
  hosts_setup a
  add_users
  install "$RLOCK" "$T/a/bin/rlock"
  mkdir -m 777 "$T/shared/results"
  program_on a bin/show '{ echo "shell $2, directory $(pwd -P), umask $(umask)"
      tr "\0" "\n" </proc/$$/environ | sed -E "s/^(RLOCK_TOKENS?)=.*/\1/; /^FAKETIME_SHARED=/d" | sort
    } >/run/shared/results/$1
    echo 0 >>/run/shared/ended'
  ENVIRONMENT=('export EXPORTED=1' 'DOUBLE="a b"' "  SINGLE='a b'" 'CUT=a#b' '# COMMENT=1' "JOINED=a\\" b
    'DOLLAR=$HOME' OVERRIDDEN=environment PATH=/opt:/usr/local/bin:/usr/bin:/bin HOME=/mnt LANG=C)
  rm -f "$T/a/etc/default/locale"
  echo 'LANG="C.UTF-8"' >"$T/a/etc/default/locale"

  for user in root ann bob; do
    write_crontab "$user.own" | run_on a sh -c "rlock -q --crontab - | crontab -u $user -"
    write_crontab "$user.system" $user | "$RLOCK" -q --crontab - >"$T/a/etc/cron.d/$user"
  done
  cron_starts '2024-03-04 01:59' 36
  mv "$T/shared/results" "$T/cron"
  mkdir -m 777 "$T/shared/results"
  r flushall

  for user in root ann bob; do
    run_on a setpriv --reuid $user --regid "$(run_on a id -g $user)" --init-groups env CALLER=1 \
      sh -ec 'umask 077; for job; do rlock --run-now $job; done' sh \
      $user.{own,system}.{sh,bash}.{plain,test,hand}
  done
  # bash, even as sh, sets no _ for a program that replaces it.  In a generated line, a second shell sets it.
  sed -i '\|^_=/usr/local/bin/rlock$|d' "$T"/cron/*.hand
  diff -r "$T/cron" "$T/shared/results"

  said "$T/cron/ann.own.sh.plain" '^shell /bin/sh, directory /opt/ann, '
  said "$T/cron/bob.system.bash.plain" '^shell /bin/bash, directory /opt/other, '
  said "$T/cron/root.system.sh.hand" '^EXPORTED=1$'
}
