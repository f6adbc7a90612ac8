#!/usr/bin/env bats
# One real reboot, by the manual's script.  The tests look at what it has left.

load systemd

# A job in a login session has a server of its own, which is down at the reboot.
setup_file() {
  recipe reboot.sh | put /usr/local/sbin/reboot.sh 755
  recipe booted.sh | put /usr/local/sbin/booted.sh 755
  guest systemctl start redis@6379 redis@6380
  guest rm -f cgroup
  guest runuser -l root -c 'rlock -u redis://localhost:6380 -k night -t 10m \
    -c "cat /proc/self/cgroup >cgroup; exec sleep 600" 2>/var/log/night &'
  eventually guest grep 'session-.*\.scope' cgroup
  guest systemctl stop redis@6380
  guest eval 'reboot.sh &'
  guest_reply boot
  guest journalctl -q -o cat -b -1 -t systemd >"$BATS_FILE_TMPDIR/shutdown"
}

# The tests need the locks and the journal of the last boot.
setup() { guest systemctl start redis@6379; }

@test "reboot.sh holds the lock across the reboot, until booted.sh releases it" {
  try guest rlock -n -k reboot true
  is "$status" 75
  guest booted.sh
  is_free reboot
  not guest test -e /var/lib/reboot.token
}

@test "a job in a login session whose server is down does not hold up the shutdown" {
  guest grep 'could not release the lock' /var/log/night
  said "$BATS_FILE_TMPDIR/shutdown" '^Stopped session-.*\.scope'
  unsaid '^session-.*\.scope: .*(timed out|SIGKILL)' "$BATS_FILE_TMPDIR/shutdown"
}
