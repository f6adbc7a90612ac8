#!/usr/bin/env bats
# The manual's procedures that span several machines, with Debian's own unit and redis.conf.  Each
# test begins with a server and two hosts that are set up as under ONE SERVER in rlock-servers(7).
# The administrator forgets web2 at first.  "Step N" is the number in the manual.
# shellcheck disable=SC2016 # the machines expand these

load systemd

CONF=/etc/redis/redis.conf
declare -gA ADDRESS=([server]=10.0.0.5 [new]=10.0.0.6 [web1]=10.0.0.11 [web2]=10.0.0.12)

setup() {
  local host
  trace_failures_only
  PASSWORD=the-first-password-is-longer-than-the-next-one

  create_server server
  recipe redis.conf | sed "s/PASSWORD/$PASSWORD/" | append server $CONF
  restart_server
  on_machine server "$(recipe late-address)"

  for host in web1 web2; do
    guest machine create $host "${ADDRESS[$host]}"
    on_machine $host "{ $(recipe password-file); } <<<$PASSWORD"
    recipe first-rlock.conf | append $host /etc/rlock.conf
  done
}

teardown() {
  local machine
  show_last_result
  if has_failed; then
    for machine in $(guest ls /run/machines); do
      on_machine "$machine" 'journalctl -q -n 12' || true
    done
  fi
  guest machine remove-all
}

# --- the machines --------------------------------------------------------------------------------

# on_machine MACHINE LINE: on a busy host, the emulated CPU can need more than the default two seconds for a
# TLS connection.  The runs in units keep the default, because they retry.
on_machine() { guest machine run "$1" 'rlock() { command rlock --connect-timeout 20 "$@"; }; '"$2"; }

copy() { guest machine copy "$@"; }

# append MACHINE FILE: adds stdin, which must not be empty.
append() {
  local text
  text=$(grep '')
  on_machine "$1" "cat >>$2 <<<${text@Q}"
}

# create_server NAME: as after `apt install redis-server`.
create_server() {
  guest machine create "$1" "${ADDRESS[$1]}"
  on_machine "$1" 'SYSTEMCTL_SKIP_SYSV=1 systemctl -q enable --no-reload --now redis-server'
}

restart_server() { on_machine server "$(quoted 'ONE SERVER' 'systemctl restart')"; }

# admin MACHINE LINE: after the manual's login.
admin() { on_machine "$1" "{ $(recipe log-in); } <<<$PASSWORD; $2"; }

# prints_ok COMMAND...: it succeeds, and its last line is OK.
prints_ok() {
  try "$@"
  is "$status ${output##*$'\n'}" '0 OK'
}

# exits_with STATUS COMMAND...
exits_with() {
  try "${@:2}"
  is "$status" "$1"
}

# matches TEXT PATTERN: `said <(on_machine ...)` would let two calls of the guest overlap.
matches() {
  echo "$1" >"$BATS_TEST_TMPDIR/text"
  said "$BATS_TEST_TMPDIR/text" "$2"
}

# unit_has MACHINE UNIT PROPERTY VALUE
unit_has() { is "$(on_machine "$1" "systemctl show -P $3 $2")" "$4"; }

# --- the jobs ------------------------------------------------------------------------------------

# can_run HOST [OPTIONS], cannot_run HOST STATUS MESSAGE [OPTIONS]: a new run starts its command, or fails.
can_run() { exits_with 3 on_machine "$1" "rlock -k probe -w 30 ${2:-} -c 'exit 3'"; }

cannot_run() {
  exits_with "$2" on_machine "$1" "rlock -k probe -w 15 ${4:-} -c 'exit 3'"
  matches "$output" "$3"
}

# start_long_job HOST [OPTIONS OF RLOCK] [OPTIONS OF SYSTEMD-RUN]: holds job:HOST until finish_long_job.
start_long_job() {
  on_machine "$1" "mkfifo end && systemd-run -q --unit job --remain-after-exit --same-dir ${3:-} \
    rlock -k job:$1 -t 2m ${2:-} -c 'touch started; cat end'"
  eventually on_machine "$1" 'rm started'
}

# The lock must be free afterward, which shows that the job could still reach the server.
finish_long_job() {
  unit_has "$1" job SubState running
  on_machine "$1" 'echo >end; rm end'
  eventually unit_has "$1" job SubState exited
  exits_with 1 on_machine "$1" "rlock --status job:$1"
  on_machine "$1" 'systemctl stop job'
}

# is_connected HOST PORT [USER]: a run of this host has logged in to the server.
is_connected() {
  matches "$(admin server 'redis-cli client list')" \
    " addr=${ADDRESS[$1]}:.* laddr=[0-9.]+:$2 .* name=rlock.* user=${3:-default} "
}

# yearly HOST KEY: starts a scheduled job, which prints "ran" unless it is skipped.
yearly() { on_machine "$1" "rlock -q -k $2 --every 365d --history 5 -w 30 echo ran" || echo "status $?"; }

# start_mailer HOST: the manual's service for a leader.
start_mailer() {
  recipe mailer.service | append "$1" "$UNITS/mailer.service"
  printf '%s\n' '#!/bin/sh' 'exec sleep 900' | append "$1" /usr/bin/mailer
  on_machine "$1" 'chmod +x /usr/bin/mailer && systemctl start mailer'
}

# leaders_are HOSTS: only these run the daemon.
leaders_are() {
  is "$(for host in web1 web2; do on_machine $host "! pgrep -x sleep >/dev/null || echo $host"; done)" "$1"
}

# --- steps that several procedures share ---------------------------------------------------------

create_user() {
  on_machine server "$(recipe password)"
  is "$(admin server "$(recipe create-user)")" $'OK\nOK'
  prints_ok admin server "$(recipe save-user)"
}

set_up_user() {
  local host
  create_user
  for host in web1 web2; do
    copy server /etc/rlock.jobs.pw $host
    on_machine $host 'chgrp rlock /etc/rlock.jobs.pw && rm /etc/rlock.conf'
    recipe rlock.conf | sed "s/HOST/${ADDRESS[server]}/" | append $host /etc/rlock.conf
  done
}

create_certificate() { on_machine "$1" "$(recipe tls-certificate | sed "s/10.0.0.5/${ADDRESS[$1]}/")"; }

rename_certificate() { on_machine "$1" "cd /etc/redis && mv $2.key $3.key && mv $2.crt $3.crt"; } # SERVER FROM TO

replace_certificate() {
  rename_certificate "$1" tls old
  prints_ok create_certificate "$1"
}

# trust SERVER HOST
trust() {
  copy "$1" /etc/redis/tls.crt "$2" /root/tls.crt
  on_machine "$2" 'cat tls.crt >>/etc/rlock.crt'
}

enable_tls() {
  recipe tls-redis.conf | append server $CONF
  on_machine server "$(quoted TLS 'systemctl restart' | sed 's/ :$//')"
}

close_plain_port() {
  on_machine server 'iptables -A INPUT ! -i lo -p tcp --dport 6379 -j REJECT --reject-with tcp-reset'
}

# switch_to_tls HOST [USER@]
switch_to_tls() {
  trust server "$1"
  on_machine "$1" 'sed -i /^url/d /etc/rlock.conf'
  recipe tls-rlock.conf | sed "s|//|&${2:-}|" | append "$1" /etc/rlock.conf
  on_machine "$1" "$(quoted TLS 'rlock --list')"
}

start_new_server() {
  on_machine new "sed -i '/^bind/s/${ADDRESS[server]}/${ADDRESS[new]}/' $CONF"
  on_machine new "$(quoted 'CHANGING SERVERS' 'systemctl start')"
}

# point_at SERVER HOST
point_at() { on_machine "$2" "sed -i 's/10\.0\.0\.[56]/${ADDRESS[$1]}/' /etc/rlock.conf"; }

# --- the procedures ------------------------------------------------------------------------------

@test "a move keeps users, successes, history and pauses, spares a server in use, and has a way back" {
  local history
  set_up_user
  prints_ok create_certificate server
  enable_tls
  switch_to_tls web1 jobs@
  switch_to_tls web2 jobs@
  is "$(yearly web1 before)" ran
  history=$(on_machine web1 'rlock --runs before --json')
  matches "$history" '"outcome": ?"ran"'
  is "$(yearly web1 nightly)" ran
  on_machine web1 'rlock --pause nightly'

  # Step 1.  The administrator also forgets a leader and its standby.
  create_server new
  start_mailer web2
  eventually leaders_are web2
  start_mailer web1

  # Step 3 refuses to run on the wrong server.
  on_machine server 'tar -cPf redis.tar /etc/redis'
  exits_with 1 admin server "$(recipe move-unpack)"
  on_machine server 'rm redis.tar'
  can_run web1

  # Step 2.
  prints_ok on_machine server "$(recipe move-pack)"
  is "$(on_machine server 'stat -c %a redis.tar')" 600
  unit_has server redis-server ActiveState inactive
  guest machine reboot server
  unit_has server redis-server ActiveState inactive
  eventually leaders_are ''

  # Step 3 fails with half an archive, and while the server has an application's data.
  copy server /root/redis.tar new
  on_machine new 'truncate -s 30000 redis.tar'
  exits_with 2 on_machine new "$(recipe move-unpack)"
  copy server /root/redis.tar new
  prints_ok on_machine new 'redis-cli -n 3 set application data'
  try on_machine new "$(recipe move-unpack)"
  is "$status $output" '1 '
  is "$(on_machine new 'redis-cli -n 3 getdel application')" data
  prints_ok on_machine new "$(recipe move-unpack)"

  # Step 4 fails until the address is right.
  on_machine new "$(recipe late-address)"
  replace_certificate new
  trust new web1
  trust new web2
  exits_with 1 on_machine new "$(quoted 'CHANGING SERVERS' 'systemctl start')"
  start_new_server

  # Step 5.
  point_at new web1
  matches "$(on_machine web1 "$(quoted 'CHANGING SERVERS' 'rlock --list')")" '^before +ok '
  on_machine web1 'systemctl restart mailer'
  eventually leaders_are web1
  cannot_run web2 69 'Connection refused'
  point_at new web2

  # The new server has everything, even after a reboot, and step 3 does not overwrite it again.
  is "$(yearly web2 after)" ran
  copy server /root/redis.tar new
  exits_with 1 admin new "$(recipe move-unpack)"
  guest machine reboot new
  is "$(yearly web2 before)" ''
  is "$(yearly web1 after)" ''
  is "$(on_machine web2 'rlock --runs before --json')" "$history"
  exits_with 75 on_machine web2 'rlock -k nightly --every 365d --force true'

  # The way back.
  on_machine new "$(quoted 'CHANGING SERVERS' 'systemctl mask')"
  on_machine web1 'systemctl stop mailer'
  on_machine web2 'systemctl stop mailer'
  on_machine server "$(recipe move-back)"
  point_at server web1
  on_machine web1 'systemctl restart mailer'
  eventually leaders_are web1
  cannot_run web2 69 'Connection refused'
  point_at server web2

  guest machine reboot server
  is "$(yearly web2 before)" ''
  is "$(yearly web2 after)" ran
  exits_with 75 on_machine web2 'rlock -k nightly --every 365d --force true'
}

@test "a running job survives a move that fails for lack of space, and the way back" {
  start_long_job web1
  on_machine server 'mount -t tmpfs -o size=4k tmpfs /root'
  exits_with 2 on_machine server "$(recipe move-pack)"
  cannot_run web2 69 'Connection refused'

  on_machine server "$(recipe move-back)"
  exits_with 75 on_machine web2 'rlock -n -k job:web1 true'
  eventually is_connected web1 6379
  finish_long_job web1
}

# bring_archive, finish_move: the steps of a move before and after the unpacking.
bring_archive() {
  is "$(on_machine new "$(quoted 'CHANGING SERVERS' 'redis-cli INFO') | tr -d '\r'")" '# Keyspace'
  prints_ok on_machine server "$(recipe move-pack)"
  copy server /root/redis.tar new
}

finish_move() {
  on_machine new "$(recipe late-address)"
  start_new_server
  point_at new web1
}

@test "a move leaves no lock of a leader, and the way back ends a run that waits for the old server" {
  local list
  list=$(quoted 'CHANGING SERVERS' pgrep)
  start_mailer web1
  eventually leaders_are web1
  create_server new
  on_machine web1 'systemctl stop mailer'
  bring_archive
  prints_ok on_machine new "$(recipe move-unpack)"
  finish_move
  exits_with 1 on_machine web1 'rlock --status leader:mailer'

  on_machine web2 'systemd-run -q --unit job --same-dir rlock -k report --every 365d -w 6h touch repeated'
  is "$(yearly web1 report)" ran

  on_machine new "$(quoted 'CHANGING SERVERS' 'systemctl mask')"
  try on_machine web2 "$list"
  matches "$output" '^[0-9]+ .*rlock -k report '
  on_machine web2 "kill ${output%% *}"
  eventually exits_with 1 on_machine web2 "$list"
  on_machine server "$(recipe move-back)"
  can_run web2
  on_machine web2 'test ! -e repeated'
}

reinstall_new_server() {
  on_machine new "$(recipe move-reset) <<<y"
  on_machine new 'dpkg -i /opt/redis-*.deb'
}

@test "a move can be repeated after a full disk on the new server, and after the way back" {
  is "$(yearly web1 first)" ran
  create_server new
  bring_archive
  on_machine new 'mount -t tmpfs -o size=4k tmpfs /etc/redis'
  exits_with 2 on_machine new "$(recipe move-unpack)"
  on_machine new 'umount /etc/redis'
  exits_with 1 on_machine new "$(recipe move-unpack)"

  reinstall_new_server
  bring_archive
  prints_ok on_machine new "$(recipe move-unpack)"
  finish_move
  is "$(yearly web1 first)" ''

  on_machine new "$(quoted 'CHANGING SERVERS' 'systemctl mask')"
  on_machine server "$(recipe move-back)"
  point_at server web1
  is "$(yearly web1 second)" ran

  reinstall_new_server
  bring_archive
  prints_ok on_machine new "$(recipe move-unpack)"
  finish_move
  guest machine reboot new
  is "$(yearly web1 first)" ''
  is "$(yearly web1 second)" ''
  is "$(yearly web1 third)" ran
}

@test "running jobs survive the switch to TLS and a new certificate, which also replaces an expired one" {
  local sums
  start_long_job web1

  # Without step 1, step 2 fails.
  exits_with 1 enable_tls
  on_machine server "sed -i /^tls-/d $CONF"
  restart_server
  on_machine server 'grep -r "Failed to load certificate" /var/log/redis'

  # Steps 1 and 2.  A second pass keeps the key.
  prints_ok create_certificate server
  is "$(on_machine server 'stat -c "%a %U" /etc/redis/tls.key')" '600 redis'
  sums=$(on_machine server 'cksum /etc/redis/tls.*')
  exits_with 1 create_certificate server
  is "$(on_machine server 'cksum /etc/redis/tls.*')" "$sums"
  enable_tls

  # Step 3.  Both ports have the same locks.
  switch_to_tls web1
  exits_with 75 on_machine web1 'rlock -n -k job:web1 true'
  exits_with 75 on_machine web2 'rlock -n -k job:web1 true'
  eventually is_connected web1 6379

  # Step 4.
  finish_long_job web1
  close_plain_port
  cannot_run web2 69 'Connection refused'
  switch_to_tls web2

  # The renewal.
  start_long_job web1
  start_long_job web2
  matches "$(on_machine server "$(quoted TLS 'openssl x509')")" "^notAfter=.* $(guest date -ud '3650 days' +%Y) GMT"
  replace_certificate server
  trust server web1
  can_run web1
  restart_server
  eventually is_connected web1 6380
  cannot_run web2 69 certificate
  trust server web2
  eventually is_connected web2 6380
  finish_long_job web1
  finish_long_job web2

  # A renewal with a mistyped address, and its way back.
  rename_certificate server tls old
  prints_ok on_machine server "$(recipe tls-certificate | sed s/10.0.0.5/10.0.0.55/)"
  trust server web1
  restart_server
  cannot_run web1 69 certificate
  rename_certificate server old tls
  restart_server
  can_run web1

  # The renewal of a certificate that has expired.
  on_machine server 'cd /etc/redis && openssl x509 -in tls.crt -key tls.key -days 0 -out short && cp short tls.crt'
  copy server /etc/redis/tls.crt web1 /etc/rlock.crt
  restart_server
  cannot_run web1 69 expired
  replace_certificate server
  trust server web1
  restart_server
  can_run web1
}

@test "a user can be added after the switch to TLS" {
  local tls check
  prints_ok create_certificate server
  enable_tls
  switch_to_tls web1
  close_plain_port

  create_user
  copy server /etc/rlock.jobs.pw web1
  on_machine web1 "sed -i 's|//|&jobs@|; s|/etc/rlock.password|/etc/rlock.jobs.pw|' /etc/rlock.conf"
  tls=$(quoted 'USERS AND PERMISSIONS' '-u rediss')
  check=$(recipe check-setup | sed "s|-u redis://HOST|$tls|; s/HOST/${ADDRESS[server]}/")
  matches "$(admin web1 "$check")" 'safe for locks'
  start_long_job web1
  is_connected web1 6380 jobs
  finish_long_job web1
}

# start_jobs_with FILE: web1's job mounts this password file, as a container does.  On web2, the file
# becomes a link, whose target the job reads.  web1 keeps a copy of the password in `first`.
start_jobs_with() {
  on_machine web1 "cp $1 first"
  start_long_job web1 '--password-file /run/mounted' "-p BindReadOnlyPaths=$1:/run/mounted"
  on_machine web2 "mv $1 /srv/target && ln -s /srv/target $1"
  start_long_job web2 '--password-file /srv/target'
}

# switch_password HOST RECIPE
switch_password() {
  copy server /etc/rlock.new "$1"
  on_machine "$1" "$(recipe "$2")"
}

# rotation_outlasts_reboot USER FILE
rotation_outlasts_reboot() {
  local host
  guest machine reboot server
  for host in web1 web2; do
    on_machine $host 'rm /etc/rlock.new'
    eventually is_connected $host 6379 "$1"
    finish_long_job $host
    is "$(on_machine $host "stat -Lc '%a %G %s' $2")" '640 rlock 33'
  done
  cannot_run web1 77 WRONGPASS '--password-file first'
}

@test "the server's new password reaches a mounted and a linked file, and outlasts a reboot" {
  local new
  start_jobs_with /etc/rlock.password

  # Steps 1 to 3.  After a restart, step 3 fails until step 2 is repeated.
  admin server "$(recipe new-password)"
  prints_ok admin server "$(recipe add-server-password)"
  restart_server
  exits_with 77 switch_password web1 switch-server-password
  can_run web1
  prints_ok admin server "$(recipe add-server-password)"
  switch_password web1 switch-server-password
  can_run web1
  can_run web2

  # Steps 4 and 5.
  new=$(on_machine server 'cat /etc/rlock.new')
  on_machine server "sed -i 's/^requirepass .*/requirepass $new/' $CONF"
  prints_ok admin server "$(recipe set-server-password)"
  PASSWORD=$new
  cannot_run web2 77 WRONGPASS
  switch_password web2 switch-server-password

  # Step 6.
  eventually is_connected web1 6379
  eventually is_connected web2 6379
  is "$(admin server "$(quoted PASSWORDS 'redis-cli CLIENT KILL USER default')")" 2
  rotation_outlasts_reboot default /etc/rlock.password
}

@test "a user's new password reaches a mounted and a linked file, and outlasts a reboot and a repeated setup" {
  set_up_user
  start_jobs_with /etc/rlock.jobs.pw

  # Steps 1 to 3.  Step 3 fails before step 2.
  admin server "$(recipe new-password)"
  exits_with 77 switch_password web1 switch-password
  prints_ok admin server "$(recipe add-password)"
  prints_ok admin server "$(recipe save-user)"
  switch_password web1 switch-password

  # Step 4.
  prints_ok admin server "$(recipe remove-password)"
  cannot_run web2 77 WRONGPASS
  switch_password web2 switch-password

  # Step 5.
  prints_ok admin server "$(recipe save-user)"
  on_machine server "$(quoted PASSWORDS 'cp ')"
  is "$(admin server "$(quoted PASSWORDS 'redis-cli CLIENT KILL USER jobs')")" 2
  rotation_outlasts_reboot jobs /etc/rlock.jobs.pw

  is "$(admin server "$(recipe password); $(recipe create-user)")" $'OK\nOK'
  cannot_run web1 77 WRONGPASS '--password-file first'
}

# install_backup HOST: the manual's service, with the command of "A job on every host".  The backup
# exits with the status that the test writes to the pipe `end`, and can be started a second time.
install_backup() {
  local command key
  command=$(recipe every-host | converted | cut -d' ' -f6- | sed 's/--max-run/--attempts 2 &/')
  key=$(quoted SYSTEMD backup:)
  recipe recon.service | sed "/^ExecStart/,+1c ExecStart=/usr/bin/${command/'backup:$(uname -n)'/$key}" |
    append "$1" "$UNITS/backup.service"
  printf '%s\n' '#!/bin/sh' 'echo "$RLOCK_KEY" >>/root/ran; exit "$(cat /root/end)"' |
    append "$1" /usr/bin/backup
  on_machine "$1" 'chmod +x /usr/bin/backup && touch ran && mkfifo end'
}

start_backup() { on_machine "$1" 'systemctl start --no-block backup'; }
backups_are() { is "$({ on_machine web1 'cat ran' && on_machine web2 'cat ran'; } | xargs)" "$1"; }

# end_backup HOST STATUS STATE
end_backup() {
  on_machine "$1" "echo $2 >end"
  eventually unit_has "$1" backup ActiveState "$3"
}

@test "with %H in its key, a unit runs once on each host, in turn, and --overdue names a missed host" {
  install_backup web1
  install_backup web2
  guest date -us 'tomorrow 02:00'

  start_backup web1
  eventually backups_are backup:web1
  start_backup web2
  eventually on_machine web1 'rlock --status repo | grep web2'
  backups_are backup:web1
  end_backup web1 0 inactive
  end_backup web2 4 failed

  # Only the host that has failed repeats the job.
  on_machine web1 'systemctl start backup'
  start_backup web2
  end_backup web2 0 inactive
  backups_are 'backup:web1 backup:web2 backup:web2'

  # In the next night, web2 does not start the job.
  guest date -us 'tomorrow 02:00'
  start_backup web1
  end_backup web1 0 inactive
  guest date -us 08:30
  exits_with 1 on_machine web1 'rlock --overdue'
  is "$(grep -o 'backup:web.' <<<"$output")" backup:web2
  on_machine web1 "$(recipe retire | sed s/nightly/backup:web2/g)"
  on_machine web1 'rlock --overdue'
}
