#!/usr/bin/env bats
# The manual's section in a unit.

load systemd

start_section() {
  recipe unit-section.sh | put unit-section.sh 755
  script sync.sh 'echo syncing; exec sleep 600'
  start_job ./unit-section.sh
  eventually logged '^syncing'
  is_held sync
}

@test "unit-section.sh: if the lock is lost, the unit fails with 76" {
  start_section
  guest redis-cli del lock:sync
  eventually has_ended job
  has job Result exit-code
  has job ExecMainStatus 76
}

@test "unit-section.sh: systemctl stop releases the lock, and the unit does not fail" {
  start_section
  guest systemctl stop job
  has job ActiveState inactive
  is_free sync
}
