#!/usr/bin/env bats
# A unit whose main process is rlock, and whose server is down when the lock is to be released.

load systemd

# The command exits with 0 when the file `go` exists.  The lease outlasts the test.
start_job_and_stop_server() {
  script work 'until [ -e go ]; do sleep 1; done'
  start_job rlock -k job -t 5m ./work
  eventually guest pgrep -x work
  guest systemctl stop redis@6379
}

end_command() {
  guest touch go
  eventually not guest pgrep -x work
}

# If rlock did not give up, systemd would kill it after 90 seconds, and the unit would fail.
stop_takes_ten_seconds() {
  try guest systemctl stop job
  is "$status" 0
  has job ActiveState inactive
  between 9000 "$TOOK" 60000
  logged 'could not release the lock'
  guest systemctl start redis@6379
  is_held job
}

@test "the unit stays until the server is back, and then releases the lock" {
  start_job_and_stop_server
  end_command
  pass_ms 15000 # longer than it tries after SIGTERM
  has job ActiveState active
  guest systemctl start redis@6379
  eventually has_ended job
  has job ActiveState inactive
  is_free job
}

@test "after systemctl stop during the command, rlock tries the release for ten seconds" {
  start_job_and_stop_server
  stop_takes_ten_seconds
}

@test "after systemctl stop during the release, rlock tries for ten more seconds" {
  start_job_and_stop_server
  end_command
  stop_takes_ten_seconds
}
