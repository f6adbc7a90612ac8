# shellcheck shell=bash
# shellcheck disable=SC2016 # the guest expands these
# docker.bash: Debian's Docker engine, for a bats file that has loaded systemd.bash.

# start_docker: for setup_file.  It makes an image of BusyBox, whose command `job` has no handler for
# SIGTERM.  The static binary is in /usr/local/bin until the file ends.
start_docker() {
  guest install /rlock.static /usr/local/bin/rlock
  guest systemctl start docker
  script /srv/base/bin/job 'exec sleep 700'
  guest eval 'cp /usr/bin/busybox /srv/base/bin && chroot /srv/base /bin/busybox --install -s /bin &&
    tar -C /srv/base -c . | docker import -c "CMD [\"job\"]" - shop.example/job:1'
  guest docker run --rm shop.example/job:1 true
}

teardown_file() {
  guest rm /usr/local/bin/rlock
  guest systemctl stop docker.socket docker containerd docker-registry
}

teardown() {
  guest eval 'docker ps -aq | xargs -r docker rm -f'
  stop_units
}

URL=RLOCK_URL=redis://172.17.0.1

jobs_running() { is "$(guest pgrep -cxf 'sleep 700')" "$1"; }
start_app() { guest docker run -d --name app -v /usr/local/bin/rlock:/bin/rlock shop.example/job:1 sleep 900; }

# start LINE: runs this line of shell as job.service, and waits for the job in its container.
start() {
  script line "exec $1"
  start_job -E "$URL" ./line
  LIMIT_S=300 eventually jobs_running 1 # on a busy host, a container can take minutes to start
  is_held job
}

ends_with() { # STATUS
  eventually has_ended job
  has job ExecMainStatus "$1"
}

# next_holder_meets N: after --stop, the next holder of the lock finds this many jobs running.
next_holder_meets() {
  guest eval 'rlock -k job pgrep -cxf "sleep 700" >met &'
  eventually guest eval '[[ $(redis-cli zcard "rlock:queue:{lock:job}") == 1 ]]'
  guest rlock --stop job
  eventually guest test -s met
  is "$(guest cat met)" "$1"
}
