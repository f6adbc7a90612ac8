#!/usr/bin/env bats
# The steps of rlock-servers(7) for a new server, with Debian's own unit and redis.conf.  Each test
# reboots the guest, whose address then appears late, as with DHCP.

load systemd

CONF=/etc/redis/redis.conf
ADDRESS=10.0.0.5
SLOW_CPU=/usr/lib/systemd/system/redis-server.service.d/00-slow-cpu.conf

# systemd gives up after five starts in ten seconds.  The emulated CPU is too slow for that many, so
# here the limit is five starts in an hour.
setup() {
  trace_failures_only
  printf '%s\n' '[Unit]' StartLimitIntervalSec=1h | put $SLOW_CPU
  guest systemctl stop redis@6379
  guest systemctl -q enable redis-server
  guest cp -p $CONF $CONF.saved
  add_address

  recipe redis.conf | put lines
  guest eval "cat lines >>$CONF"
  guest eval "$(quoted 'ONE SERVER' 'systemctl restart')"
  on_server --acquire -t 1h kept
}

teardown() {
  show_last_result
  if has_failed; then
    guest journalctl -q --no-hostname -o short-monotonic -b -u redis-server -n 40
  fi
  guest eval "systemctl -q disable --now redis-server
    busybox ip address del $ADDRESS/32 dev lo
    mv $CONF.saved $CONF
    rm -rf $SLOW_CPU $UNITS/redis-server.service.d /var/lib/redis/* /var/log/redis/*
    systemctl daemon-reload; systemctl reset-failed"
}

add_address() { guest busybox ip address add $ADDRESS/32 dev lo; }
on_server() { guest env REDISCLI_AUTH=PASSWORD rlock -u redis://$ADDRESS "$@"; }
has_retried() { (($(property redis-server NRestarts) >= $1)); }

wait_retries() {
  local count
  for ((count = 1; count <= $1; count++)); do
    eventually has_retried "$count"
  done
}

reboot_without_address() {
  guest eval 'systemctl reboot &'
  guest_reply boot
  eventually guest grep 'Cannot assign requested address' /var/log/redis/redis-server.log
}

@test "without the step for a late address, the server stays down after a reboot" {
  reboot_without_address
  wait_retries 4
  eventually logged 'Start request repeated too quickly' -b -u redis-server

  add_address
  try on_server -w 15 -k job true
  is "$status" 69
  has redis-server ActiveState failed
}

@test "the step for a late address leaves the server running, and brings it back after a reboot" {
  local pid
  pid=$(property redis-server MainPID)
  guest sh -c "$(recipe late-address)"
  guest sh -c "$(recipe late-address)" # a second pass does no harm
  has redis-server RestartUSec 5s
  has redis-server MainPID "$pid"

  reboot_without_address
  wait_retries 6

  add_address
  try on_server -w 1m -k job -c 'exit 3'
  is "$status" 3
  try on_server -n -k kept true
  is "$status" 75
}
