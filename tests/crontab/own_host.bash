# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2154 # the shells within expand for themselves
# own_host.bash: a host without a cron daemon, which an ordinary user can make.  Its /etc is $T/etc,
# its time zone is UTC, and its user is ann, who owns the test's files, and has $T as her home
# directory.  Her crontab is $T/crontab.  Load this after lock/schedule.bash.

setup_file() { redis_start; }
teardown_file() { redis_stop; }
teardown() { rlock_teardown; }

setup() {
  schedule_setup
  cd "$T" || return
  r flushall >/dev/null

  mkdir -p bin etc/cron.d
  cp /etc/ld.so.cache etc 2>/dev/null || true
  echo "url = $RLOCK_URL" >etc/rlock.conf
  echo "T=$T" >etc/environment
  ln -s "$RLOCK" bin/rlock
  here bin/crontab '[ "$* $(id -un)" = "-l ann" ] && exec cat "$T/crontab"'

  LATER=$(daily 4) # a schedule whose next time is nine hours after that of DAILY
  JOB_PATH=$T/bin:/usr/bin:/bin
  become ann
  "${ON[@]}" true || skip 'no mounts can be made here'
}

# become USER [ID]: "${ON[@]}" COMMAND runs the command on the host, as this user, whose ID is then in
# USER_ID.  With the ID 0, the test's files are root's, as cron wants it in /etc.  A chroot allows no
# user namespaces, so root takes that name, and drops its capabilities.
become() {
  local enter=(sh -c 'mount --no-canonicalize --bind "$T/etc" /etc && exec "$@"' sh)
  local without_capabilities=(setpriv --bounding-set=-all --inh-caps=-all)
  if ! "${UNSHARE[@]}" -rm true 2>/dev/null; then
    USER_ID=0
    ON=("${UNSHARE[@]}" -m "${enter[@]}" "${without_capabilities[@]}")
  elif [[ ${2:-} == 0 ]]; then
    USER_ID=0
    ON=("${UNSHARE[@]}" -rm "${enter[@]}" "${without_capabilities[@]}")
  else
    USER_ID=1001
    ON=("${UNSHARE[@]}" -rm "${enter[@]}" unshare --map-user=1001 --map-group=1001)
  fi
  ON+=(env -u SUDO_USER -u LD_PRELOAD PATH="$JOB_PATH")
  echo "$1:x:$USER_ID:$USER_ID::$T:/bin/sh" >"$T/etc/passwd"
}

# add_users NAME...: the host has these users, too, until the next `become`.
add_users() { printf '%s:x:2002:2002::/:/bin/sh\n' "$@" >>"$T/etc/passwd"; }

# convert LINE...: prints a converted crontab, whose first two lines are the header and a PATH.
convert() { printf '%s\n' "PATH=$JOB_PATH" "$@" | "$RLOCK" -q --crontab -; }

# mark [OPTIONS...]: prints the mark of the job K.
mark() { echo "(rlock -k $K --max-run 1h $*)"; }
