# shellcheck shell=bash
# shellcheck disable=SC2016,SC2154 # the shells within expand for themselves
# hosts.bash: hosts with a real cron, for a bats file that has loaded rlock.bash and docs.bash, and
# has started its server with --tcp.  A host is a mount namespace with its own /etc, /usr/local/bin,
# /opt, /mnt and crontabs.  All users of all hosts can write to /run/shared, which is $T/shared.
#
# CRON names another daemon that reads /etc/cron.d, such as cronie's crond.  The README's jobs
# need Debian's, for its spool directory and for pam_env, which sets their clock.

hosts_setup() { # HOST...
  local host
  needs_root
  needs_faketime
  [[ -x /usr/sbin/cron ]] || skip 'no cron: make deps-dev'
  "${UNSHARE[@]}" -m true || skip 'no mounts can be made here'

  HOSTS=("$@")
  umask 022
  install -d -m 1777 "$T/shared"
  install "$RLOCK" "$T/shared/rlock"
  for host; do
    mkdir -p "$T/$host"/{bin,opt,mnt,spool/crontabs}
    cp -a /etc "$T/$host"
    rm -rf "$T/$host"/etc/{crontab,cron.d/*,localtime,rlock.conf,environment}
    echo "url = redis://127.0.0.1:$REDIS_PORT" >"$T/$host/etc/rlock.conf"
    program_on "$host" bin/rlock 'case $1 in --crontab) exec /run/shared/rlock "$@" ;; esac
      /run/shared/rlock "$@"; status=$?; echo $status >>/run/shared/ended; exit $status'
  done
  install -m 666 /dev/null "$T/shared/ended"
  install -m 666 /dev/null "$T/shared/ran"
}

program_on() { # HOST PATH TEXT
  printf '#!/bin/sh\n%s\n' "$3" | install -D /dev/stdin "$T/$1/$2"
}

# libfaketime names files in /dev/shm after process IDs, which repeat in each namespace.  A program
# fails to start if it finds such a file of another process.  Cron would find the rlock of the machine's
# own package before that of the host.
ENTER='
  mount -t tmpfs -o mode=755 none /run
  mount -t tmpfs -o mode=1777 none /dev/shm
  mkdir /run/shared
  mount --bind "$T/shared" /run/shared
  for pair in bin:/usr/local/bin spool:/var/spool/cron etc:/etc mnt:/mnt opt:/opt; do
    mount --no-canonicalize --bind "$0/${pair%:*}" "${pair#*:}"
  done
  [ ! -e /usr/bin/rlock ] || mount --bind /dev/null /usr/bin/rlock
  cd /run/shared
  exec env -i PATH=/usr/local/bin:/usr/bin:/bin HOME=/run/shared LC_ALL=C.UTF-8 "$@"'

# run_on HOST COMMAND...: as root, in /run/shared.
run_on() { "${UNSHARE[@]}" -m sh -ec "$ENTER" "$T/$1" "${@:2}"; }

have_ended() { (($(lines "$T/shared/ended") >= $1)); }

# cron_starts MINUTE COUNT [DAEMON...]: lets the cron of each host pass the end of this minute, in
# UTC, and waits until so many lines are in $T/shared/ended.  Each process begins with the same time,
# so load cannot make a job late.  The array ENVIRONMENT has more lines for /etc/environment.
cron_starts() {
  local host pids=() count=$2 minute=$1
  shift 2
  (($#)) || set -- "${CRON:-/usr/sbin/cron}" -f
  : >"$T/shared/ended"
  for host in "${HOSTS[@]}"; do
    clock_shows "@$minute:59"
    printf '%s\n' "${CLOCK[@]}" "${ENVIRONMENT[@]}" >"$T/$host/etc/environment"
    clock_shows "@$minute:56"
    bg "${UNSHARE[@]}" -m --pid --mount-proc --kill-child sh -ec "$ENTER" "$T/$host" "${CLOCK[@]}" "$@"
    pids+=("$PID")
  done
  wait_until 120 have_ended "$count"
  for PID in "${pids[@]}"; do
    kill -KILL "$PID"
    ended "$PID"
  done
}

needs_busybox() { # HOST
  local program=$RLOCK_TESTS/../build/tools/busybox
  [[ -x $program ]] || skip 'no BusyBox with crond: make deps-dev'
  install "$program" "$T/$1/bin"
}

# busybox_starts COUNT [NAME=VALUE...]: as cron_starts.  BusyBox is static, and so waits for the next
# minute of the real clock.  Its jobs inherit its variables, and it ignores a PATH line.
busybox_starts() {
  cron_starts '2024-03-04 01:59' "$1" env -u LD_PRELOAD SHELL=/bin/sh "${@:2}" \
    /usr/local/bin/busybox crond -f -c /var/spool/cron/crontabs
}

# --- the README's crontab ------------------------------------------------------------------------

# readme_jobs [USER]: puts the README's file into $T/shared/jobs, and its programs on each host.  They
# log their starts, and fail while the file `failing` exists.
readme_jobs() {
  local host name
  readme_crontab | sed -E "s/\((rlock|every) /${1:+$1 }&/" >"$T/shared/jobs"
  for host in "${HOSTS[@]}"; do
    mkdir "$T/$host/mnt/backups"
    for name in opt/jobs/reconcile bin/pg_dump; do
      program_on "$host" $name 'echo "$(id -un) ${0##*/} $*" >>/run/shared/ran; [ ! -e /run/shared/failing ]'
    done
    program_on "$host" bin/find 'echo "$(id -un) find $*" >>/run/shared/ran; echo 0 >>/run/shared/ended'
  done
}

# starts_were TEXT: what the programs have logged since the last call, with a count for each line.
starts_were() {
  is "$(sort "$T/shared/ran" | uniq -c | xargs)" "$1"
  : >"$T/shared/ran"
}

# runs_readme_jobs USER: on three hosts, the installed jobs run as the README says.
runs_readme_jobs() {
  cron_starts '2024-03-04 01:59' 6
  starts_were "1 $1 pg_dump -f shop-2024-03-04.sql shop 1 $1 reconcile"
  is "$(xargs <"$T/shared/ended")" '0 0 0 0 0 0'

  cron_starts '2024-03-04 04:29' 6
  starts_were "3 $1 find /var/log/shop -mtime +7 -delete 1 $1 reconcile"

  touch "$T/shared/failing"
  cron_starts '2024-03-05 01:59' 6
  starts_were "1 $1 pg_dump -f shop-2024-03-05.sql shop 3 $1 reconcile"
  is "$(sort "$T/shared/ended" | xargs)" '1 1 1 1 75 75'
}
