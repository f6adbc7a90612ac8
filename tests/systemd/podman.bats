#!/usr/bin/env bats
# Containers of podman.  They descend from the process that starts them, and inherit its descriptors.

load systemd

setup_file() {
  guest eval 'tar -C /usr -c bin/busybox | podman import -q - app'
}

teardown_file() {
  guest podman rm -af -t 0
  guest systemctl stop docker-registry
}

# As the first process of a container, sleep ignores SIGTERM.
container() { echo "podman run -d --replace --name $1 localhost/app /bin/busybox sleep $2"; }

# podman itself does not notice that a container has died together with its monitor.
is_running() { guest pgrep -xf "/bin/busybox sleep $1"; }

@test "section.sh: after a deploy, the lock is free and the container lives on" {
  recipe section.sh | put section.sh 755
  script build.sh true
  script migrate.sh 'redis-cli exists lock:deploy:prod >held'
  script deploy.sh "$(container section 601)"
  guest ./section.sh
  is "$(guest cat held)" 1
  is_free deploy:prod
  eventually not guest pgrep -x lock-worker
  is_running 601
}

# start_deploy LINE: starts a wrapped command that runs this line, and then goes on running.
start_deploy() {
  script deploy.sh "$1 && touch deployed && exec sleep 600"
  guest eval 'rlock -k deploy:prod --kill-after 1s ./deploy.sh &'
  eventually guest test -e deployed
}

stop_deploy() {
  guest rlock --stop deploy:prod
  eventually is_free deploy:prod
}

@test "stopping a wrapped command stops its container, and --replace gets the name in two attempts" {
  start_deploy "$(container wrapped 602)"
  is_running 602
  stop_deploy
  not is_running 602
  try guest podman run --name wrapped localhost/app /bin/busybox true
  [[ $output == *'already in use'* ]]
  # SIGKILL has also ended the container's monitor.  Podman 5 fails once when it notices that.
  guest eval "$(container wrapped 602) || $(container wrapped 602)"
  is_running 602
}

@test "a container that the command starts with systemctl restart outlives the lock" {
  printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes "ExecStart=$(container unit 603)" |
    put "$UNITS/app.service"
  start_deploy 'systemctl restart app'
  stop_deploy
  is_running 603
}

@test "podman pulls rlock's image, and runs it for --status" {
  start_registry
  guest rlock --acquire -k job -t 10m --note 'for podman'
  try guest podman run -q --rm --tls-verify=false --network host localhost:5000/rlock:3 --status job
  is "$status ${lines[0]}" '0 job: held, exclusive'
  [[ $output == *'for podman'* ]]
}
