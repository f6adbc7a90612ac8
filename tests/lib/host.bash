# shellcheck shell=bash
# shellcheck disable=SC2016 # the shells within expand for themselves
# host.bash: a host of its own for a test of local:, with a /run, a /var and a /tmp that nobody
# else sees.  Load it after rlock.bash, and call host_setup in setup.

host_setup() {
  needs_root
  "${UNSHARE[@]}" -m true || skip 'no mounts can be made here'
  export RLOCK_URL=local: BATS_TEST_DIRNAME
}

# The functions that the scripts of on_host find.
PRELUDE='
set -u
source "$BATS_TEST_DIRNAME/../lib/wait.bash"
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/lock /run/test && chmod 1777 /run/test && install "$RLOCK" /run/test/rlock
[ ! "${OLD:-}" ] || install "$OLD" /run/test/old
# As on Debian, whatever the machine has.
mount -t tmpfs -o mode=755 tmpfs /var && ln -s /run/lock /var/lock
# The program itself may be below /tmp.
mount -t tmpfs -o mode=1777 tmpfs /tmp
# Reports of the sanitizers go to stderr, since their folder may be below /tmp, too.
export ASAN_OPTIONS=detect_leaks=0 UBSAN_OPTIONS=
rlock=/run/test/rlock
as_root=env
as_user="setpriv --reuid 65534 --regid 65534 --clear-groups"
as_other="setpriv --reuid 65533 --regid 65533 --clear-groups"
# hold_by WHO...: holds K until let_go, or until the end.
hold_by() {
  "$@" "$rlock" -k "$K" -- sh -c "echo \$\$ >/run/test/cmd; exec sleep 30" &
  holder=$!
  wait_pidfile /run/test/cmd >/dev/null
}
let_go() { kill -TERM "$holder"; wait "$holder"; rm -f /run/test/cmd; holder=; }
holder=
trap "[ ! \"\$holder\" ] || let_go" EXIT
# Create /run/rlock in one step, as systemd-tmpfiles does.
create_place() { mkdir -m 1777 /run/new && mv -T /run/new /run/rlock; }
# status_of COMMAND...: prints its exit status.
status_of() { "$@" 2>>/run/test/err; echo "$?"; }
'

# on_host SCRIPT: run it with bash on a host of its own.
on_host() { try "${UNSHARE[@]}" -m bash -c "$PRELUDE $1"; }
