#!/usr/bin/env bats
# The manual's script in a unit.

load systemd

setup_file() {
  recipe sync.service | put "$UNITS/job.sync.service"
  script /usr/bin/syncer 'echo syncing; sleep 600'
  guest systemctl daemon-reload
}

start_script() {
  guest systemctl start job.sync.service
  eventually logged '^syncing'
  is_held sync
}

@test "sync.service: if the lock is lost, the unit fails with 76" {
  start_script
  guest redis-cli del lock:sync
  eventually has_ended job.sync.service
  has job.sync.service Result exit-code
  has job.sync.service ExecMainStatus 76
}

@test "sync.service: systemctl stop releases the lock, and the unit does not fail" {
  start_script
  guest systemctl stop job.sync.service
  has job.sync.service ActiveState inactive
  is_free sync
}
