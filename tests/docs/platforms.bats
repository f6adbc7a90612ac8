#!/usr/bin/env bats
# Building and running on other systems, which mocks of their commands imitate.
# shellcheck disable=SC2016

load ../lib/rlock

setup() {
  rlock_setup
  ROOT=$(cd "$RLOCK_TESTS/.." && pwd)
  mkdir "$T/bin" "$T/tree"
  cd "$T/tree" || return 1
}
teardown() { rlock_teardown; }

# mock NAME SCRIPT
mock() {
  printf '#!/bin/sh\n%s\n' "$2" >"$T/bin/$1"
  chmod +x "$T/bin/$1"
}

# mk ARGUMENTS...: make, with the mocks, and without the settings of the make that runs the tests.
mk() { env -i PATH="$T/bin:$PATH" CC="${CC:-cc}" make --no-print-directory -C "$ROOT" B="$T/build" "$@"; }

@test "on another system than Linux, make and make deps say so and do nothing else" {
  local target
  mock uname 'echo Darwin'
  for target in all deps; do
    try mk -n "$target"
    is "$status" 2
    is "${output#Makefile:*: }" '*** rlock needs Linux, and this system is Darwin.  Stop.'
    [ ! -e "$T/build" ]
  done
}

# deps SCRIPT [ARGUMENT]: tries this script of tests/ as root on a system that has little more than the mocks.
deps() {
  local name
  for name in cat env ls tr; do ln -sf "$(type -P "$name")" "$T/bin"; done
  mock id 'echo 0'
  try env PATH="$T/bin" /bin/sh "$RLOCK_TESTS/$1" "${@:2}"
}

@test "if dnf lacks a package, make deps names EPEL on RHEL, but not on Fedora" {
  mock dnf 'echo "Unable to find a match"; exit 1'
  mock rpm '[ "$*" = "--eval %{?rhel}" ] && echo 9'
  deps deps.sh demo
  is "$status" 1
  said <(echo "${lines[-1]}") '^deps: .* hiredis .* from EPEL; .*dnf install epel-release'

  mock rpm echo
  deps deps.sh demo
  is "$status" 1
  is "${lines[-1]}" 'Unable to find a match'
}

@test "on Alpine, make deps installs setpriv if the one that is there is BusyBox's" {
  mock apk 'exit 9'
  ln -s "$(type -P busybox)" "$T/bin/setpriv"
  "$T/bin/setpriv" --no-new-privs "$(type -P true)"
  deps deps.sh demo
  said <(echo "$output") '^\+ apk add .* setpriv$'

  ln -sf "$(type -P setpriv)" "$T/bin"
  deps deps.sh demo
  is "$status" 9
  unsaid setpriv <(echo "$output")
}

@test "make deps-check leaves out croniter on Alpine, and on Arch the mandoc that conflicts with man-db" {
  export PYTHONHOME=$T # hides this system's croniter
  mock pacman 'exit 9'
  deps deps.sh check
  said <(echo "$output") '^\+ pacman -S .* python-croniter '
  unsaid mandoc <(echo "$output")

  mock apk 'exit 9'
  deps deps.sh check
  said <(echo "$output") '^\+ apk add .* mandoc '
  unsaid croniter <(echo "$output")
}

@test "deps-servers installs exact versions, and replaces a server of another version" {
  local kept='kvrocks/conda-meta/kvrocks-2.14.0-0.json' replaced='valkey/conda-meta/valkey-server-1.0-0.json'
  mock haproxy :
  mock nutcracker :
  mock micromamba :
  install -D /dev/null "$kept"
  install -D /dev/null "$replaced"
  install -D /dev/null valkey/bin/valkey-server
  deps servers/deps.sh .
  is "$status" 0
  is "$(sed -nE 's/^\+ micromamba .* (.*)==[0-9]+\.[0-9]+\.[0-9]+$/\1/p' <<<"$output" | xargs)" \
    'redis-server redis-server valkey-server'
}

@test "a cluster's node gets the option that Redis 8.12 demands, but only if its server knows it" {
  mock old 'echo "Bad directive or wrong number of arguments" >&2; exit 1'
  mock new "echo \"argument must be 'yes' or 'no'\" >&2; exit 1"
  is "$(sh "$RLOCK_TESTS/lib/cluster-options.sh" "$T/bin/old")" '--cluster-enabled yes'
  is "$(sh "$RLOCK_TESTS/lib/cluster-options.sh" "$T/bin/new")" \
    '--cluster-enabled yes --cluster-bus-port-protected-mode no'
}

@test "deps-packages fetches the cross compiler without apt's lock, which only root could take" {
  local name
  mkdir -p build/tools/{hiredis,{x86_64,aarch64}-linux-gnu}
  for name in head mkdir mktemp rm; do ln -s "$(type -P "$name")" "$T/bin"; done
  mock dpkg-architecture 'echo x86_64-linux-gnu'
  mock apt-get 'case $* in
    indextargets*) echo file:/mirror ;;
    *--download-only*) echo "$*"; exit 9 ;;
    esac'
  deps packages/deps.sh
  is "$status" 9
  said <(echo "${lines[-1]}") ' -o Debug::NoLocking=1 .* gcc-16-aarch64-linux-gnu '
}

@test "deps-packages installs build-essential if it is missing, even if g++ is not" {
  mock g++ :
  mock apt-get '[ "$1" = update ] || exit 100'
  mock dpkg-query 'printf not-installed'
  deps packages/deps.sh
  said <(echo "$output") 'apt-get install.* build-essential debhelper '

  mock dpkg-query 'printf installed'
  deps packages/deps.sh
  is "$status" 100
  unsaid build-essential <(echo "$output")
}

# timers_fail ERROR: tries a run in which timerfd_create(2) fails.
timers_fail() {
  try strace -f -qq -o "$T/calls" -e "inject=timerfd_create:error=$1" \
    "$RLOCK" -u "local:$T/locks" -k job -- touch "$T/ran"
  is "$status" 71
  [ ! -e "$T/ran" ]
}

@test "if the kernel is too old for its timers, rlock names the version that it needs" {
  local message="rlock: job: cannot open the descriptors for signals and timers"
  timers_fail EINVAL
  is "$output" "$message: Invalid argument (rlock needs Linux 3.17 or later)"
  timers_fail ENFILE
  is "$output" "$message: Too many open files in system"
}

@test "the linters accept the longest name that GitHub allows for the repository's owner" {
  local owner=The-longest-name-that-GitHub-allows-039 files
  command -v flake8 >/dev/null || skip 'no flake8'
  command -v mandoc >/dev/null || skip 'no mandoc'
  is "${#owner}" 39
  mapfile -t files < <(cd "$ROOT" && grep -rlIF OWNER/rlock man tests)
  (cd "$ROOT" && cp --no-preserve=mode "${files[@]}" "$T/tree" --parents)
  sed -i "s,OWNER/rlock,$owner/rlock,g" "${files[@]}"
  said tests/pipelines/runner.py "$owner/rlock"
  flake8 --isolated --max-line-length 100 tests
  mandoc -Tlint -W warning man/*.[1-9]
}
