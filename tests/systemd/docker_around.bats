#!/usr/bin/env bats
# rlock around a Docker client: the manual's recipes, and what happens without them.
# shellcheck disable=SC2016 # the guest expands these

load systemd
load docker

setup_file() { start_docker; }

WARNING='job: stopping docker does not always stop its container'

@test "rlock around docker run --init: --stop ends the job" {
  start "$(recipe docker-init)"
  next_holder_meets 0
}

@test "rlock around docker.sh: --stop ends a job that ignores SIGTERM" {
  recipe docker.sh | put docker.sh 755
  start 'rlock -k job --kill-after 1m ./docker.sh'
  next_holder_meets 0
  ends_with 143
}

@test "rlock around docker run: without --init, the job outlives the lock, and rlock warns" {
  start "$(recipe docker-init | sed 's/ --init//')"
  next_holder_meets 1
  eventually logged "$WARNING"
  eventually logged 'job: still running 5.00 s after SIGTERM \(--kill-after\); sending SIGKILL'
}

@test "rlock around docker exec: the job outlives the lock, and rlock warns" {
  start_app
  start 'rlock -k job docker exec app job'
  next_holder_meets 1
  eventually logged "$WARNING"
}

@test "rlock around Compose: the job outlives the lock, and rlock warns" {
  echo 'services: {job: {image: "shop.example/job:1", stop_grace_period: 5m}}' | put compose.yaml
  # In an emulator on a busy host, Docker can take longer than Compose's own timeout.
  start 'env COMPOSE_HTTP_TIMEOUT=600 rlock -k job docker-compose up'
  next_holder_meets 1
  eventually logged "$WARNING"
}

types() { guest eval "echo $(printf %q "$1") >keys"; }

@test "rlock around docker run -it: the container reads from the terminal, and its status passes" {
  script ask 'echo "which status?"; read -r status; exit "$status"'
  guest mkfifo keys
  start_job sh -c 'exec script -qfc "bash --norc" screen <>keys'
  types 'rlock -k job docker run -it --rm -v /root/ask:/ask shop.example/job:1 /ask; echo "status=$?"'
  eventually guest grep 'which status' screen
  is_held job
  types 7
  eventually guest grep status=7 screen
  is_free job
  types exit
  ends_with 0
}
