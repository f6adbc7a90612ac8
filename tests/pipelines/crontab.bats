#!/usr/bin/env bats
# The Ansible tasks that install a crontab, with the real Ansible and cron.

load ../lib/rlock
load ../docs/docs
load ../crontab/hosts

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() {
  [[ -x /usr/bin/ansible-playbook ]] || skip 'the tools are missing: make deps-pipelines'
  rlock_setup
  r flushall >/dev/null
}
teardown() { rlock_teardown; }

# play HOST OPTION...: Ansible finds rlock in $DIRECTORY, by default /usr/local/bin.
play() {
  { printf '%s\n' '- hosts: all' '  gather_facts: false' '  tasks:'; recipe install-ansible | sed 's/^/  /'; } \
    >"$T/shared/play.yml"
  try run_on "$1" PATH="${DIRECTORY:-/usr/local/bin}:/usr/bin:/bin" ANSIBLE_REMOTE_TEMP=/run/ansible \
    ansible-playbook -c local -i "$1," -e ansible_python_interpreter=/usr/bin/python3 "${@:2}" play.yml </dev/null
}

@test "Ansible installs the README's jobs on three hosts, where they run once or on each host" {
  local host
  hosts_setup a b c
  readme_jobs www-data
  for host in a b c; do
    play $host
    is "$status" 0
  done
  runs_readme_jobs www-data
}

@test "Ansible shows that the jobs would not find rlock" {
  local warning="standard input:1: warning: on this host, rlock is not in the job's PATH"
  hosts_setup a
  echo '@daily root (rlock -k a --max-run 1h) job' >"$T/shared/jobs"
  play a
  [[ $status == 0 && $output != *"$warning"* ]]

  mv "$T/a/bin/rlock" "$T/a/opt"
  DIRECTORY=/opt play a
  is "$status" 0
  [[ $output == *"$warning"* ]]
}

@test "Ansible installs exactly what rlock writes, changes it only once, and keeps it after a wrong line" {
  hosts_setup a
  printf '%s\n' "@daily root (rlock -k a --max-run 1h) docker ps --format '{{.ID}}' \\\\n é" >"$T/shared/jobs"
  "$RLOCK" -q --crontab "$T/shared/jobs" >"$T/wanted"

  play a --check
  [[ "$status $output" == '0 '*changed=1* && ! -e $T/a/etc/cron.d/shop ]]
  play a
  [[ "$status $output" == '0 '*changed=2* ]]
  play a
  [[ "$status $output" == '0 '*changed=0* ]]

  echo '@daily root job' >>"$T/shared/jobs"
  play a
  [[ "$status $output" == '2 '*'standard input:2: the job has no mark'* ]]
  cmp "$T/a/etc/cron.d/shop" "$T/wanted"
}

known_jobs() { run_on a rlock --list --json | jq -r '.key + " " + .job_state' | xargs; }

# plays_and_knows JOBS OPTION...
plays_and_knows() {
  play a "${@:2}"
  is "$status $(known_jobs)" "0 $1"
}

@test "Ansible registers the jobs only when it changes the file, and not in check mode" {
  hosts_setup a
  echo '@yearly root (rlock -k a --max-run 1h) job' >"$T/shared/jobs"
  plays_and_knows '' --check
  plays_and_knows 'a new'

  # Another registration would hide this loss of data.
  r flushall >/dev/null
  plays_and_knows ''

  echo '@yearly root (rlock -k b --max-run 1h) job' >>"$T/shared/jobs"
  plays_and_knows '' --check
  plays_and_knows 'a new b new'
}

@test "during an outage, Ansible installs the file and fails, and its last command works by hand afterward" {
  hosts_setup a
  echo '@yearly root (rlock -k a --max-run 1h) job' >"$T/shared/jobs"
  cp "$T/a/etc/rlock.conf" "$T"
  echo 'url = unix:///run/down' >"$T/a/etc/rlock.conf"
  play a
  [[ "$status $output" == '2 '*'"rc": 69'* && -e $T/a/etc/cron.d/shop ]]

  cp "$T/rlock.conf" "$T/a/etc"
  plays_and_knows ''
  run_on a sh -c "$(recipe install-ansible | grep -o 'rlock --register .*')"
  is "$(known_jobs)" 'a new'
}
