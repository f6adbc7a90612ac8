#!/usr/bin/env bats
# The manual's recipes that run rlock inside a Docker container.
# shellcheck disable=SC2016 # the guest expands these

load systemd
load docker

# After SIGTERM, `worker` lets its child finish the current task, which lasts until the file
# /dev/shm/done exists.
setup_file() {
  start_docker
  start_registry
  guest docker tag shop.example/job:1 "$(recipe Dockerfile | sed -n 's/^FROM //p')"

  recipe Dockerfile | from_registry | put /srv/shop/Dockerfile
  recipe compose.yaml | put /srv/shop/compose.yaml
  script /srv/shop/worker 'trap "echo draining" TERM
    (echo "working as $(id -u)"; until [ -e /dev/shm/done ]; do sleep 1; done; echo finished) &
    wait; wait'
  compose build
}

# On a busy host, the emulated engine can need more than Compose's default 60 seconds for an answer.
compose() { guest env -C /srv/shop "$URL" COMPOSE_HTTP_TIMEOUT=200 docker-compose "$@"; }

has_standby() { is "$(guest redis-cli zcard 'rlock:queue:{lock:worker}')" 1; }

# printed CONTAINER PATTERN: a line of its log matches (grep -E), now.
printed() {
  guest docker logs "$1" >"$BATS_TEST_TMPDIR/log" && said "$BATS_TEST_TMPDIR/log" "$2"
}

@test "compose.yaml: a stopped leader finishes its task, and then the standby takes over" {
  local leader standby
  compose up -d
  leader=$(guest docker ps -q)
  eventually printed "$leader" '^working as 10001$'
  compose up -d --no-recreate --scale worker=2
  standby=$(guest docker ps -ql)
  eventually printed "$standby" "worker: waiting.*$leader"

  guest eval "docker stop $leader &"
  eventually printed "$leader" '^draining'
  pass_ms 10000 # Docker's default grace period
  has_standby
  guest eval 'touch "/proc/$(pgrep -ox worker)/root/dev/shm/done"'
  is "$(guest docker wait "$leader")" 0
  printed "$leader" '^finished'
  eventually printed "$standby" '^working'
}

@test "compose.yaml: an outage stops the worker, and its container waits for the server" {
  local id
  compose up -d
  id=$(guest docker ps -q)
  eventually printed "$id" '^working'
  guest systemctl stop redis@6379
  eventually printed "$id" 'could not renew the lock in time'
  eventually guest eval "[[ \$(docker inspect -f '{{.RestartCount}} {{.State.Status}}' $id) == '1 running' ]]"
  pass_ms 8000 # longer than --connect-timeout
  is "$(guest pgrep -cx worker)" 0

  guest systemctl start redis@6379
  eventually guest pgrep -x worker
  is_held worker
  is "$(guest docker inspect -f '{{.RestartCount}}' "$id")" 1
}

@test "rlock inside docker run: the lock outlasts a killed client, and --stop ends the job" {
  start "$(recipe docker-run)"
  guest systemctl kill -s KILL job
  eventually has_ended job
  jobs_running 1
  next_holder_meets 0
}

@test "rlock inside docker exec: an outage stops the job, and the client exits with 76" {
  start_app
  start "$(recipe docker-exec)"
  guest systemctl stop redis@6379
  ends_with 76
  jobs_running 0
  logged 'could not renew the lock in time'
}

@test "rlock inside docker exec: it joins the caller's lock, and --stop ends the job" {
  start_app
  start "rlock -k job -- $(recipe docker-exec)"
  next_holder_meets 0
}
