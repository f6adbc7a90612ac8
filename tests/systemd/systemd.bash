# shellcheck shell=bash
# systemd.bash: what the tests of this directory share.  They run on the host, and take turns on one
# guest, which guest.sh has booted.  A test calls its own units job.service and job.socket.

: "${RLOCK_TESTS:=${BASH_SOURCE[0]%/*}/..}"
source "${BASH_SOURCE[0]%/*}/../lib/rlock.bash"
source "${BASH_SOURCE[0]%/*}/../docs/docs.bash"
source "${BASH_SOURCE[0]%/*}/channel.bash"

# shellcheck disable=SC2034 # the tests read it
UNITS=/etc/systemd/system

setup() {
  trace_failures_only
  : "${GUEST:?run make check-systemd, or make systemd-shell}"
  guest eval 'systemctl start redis@6379 && redis-cli flushall && rm -f /root/* &&
    journalctl -q --rotate --vacuum-files=1' >/dev/null
}

teardown() { stop_units; }

# stop_units: ends what a test has started.  After a failure, it prints the journal first.
stop_units() {
  show_last_result
  if has_failed; then
    guest journalctl -q --no-hostname -o short-monotonic -n 30
    guest systemctl restart redis@6379 # the test may have left a password
  fi
  # With the server up, no rlock has a reason to delay the stop.
  guest eval 'systemctl start redis@6379
    systemctl stop "job.*" "mailer*" "recon*"; systemctl reset-failed'
}

# put FILE [MODE]: writes stdin to this file of the guest.  A recipe that the manual does not have is
# empty, so it fails here.
put() {
  local text
  text=$(grep '') || { echo "no text for $1" >&2; return 1; }
  guest eval "install -Dm ${2:-644} /dev/stdin $1 <<<$(printf %q "$text")"
}

# script FILE LINE: writes a program that stands in for one which a recipe calls.
script() { printf '#!/bin/sh\n%s\n' "$2" | put "$1" 755; }

# start_registry: a registry in the guest has rlock's container image.  from_registry is a filter
# that makes a recipe take it from there.
start_registry() {
  guest systemctl start docker-registry
  eventually guest skopeo copy -q --all --dest-tls-verify=false oci-archive:/rlock.oci \
    docker://localhost:5000/rlock:3
}
from_registry() { sed 's,ghcr\.io/[^/]*/,localhost:5000/,'; }

# start_job [OPTIONS OF SYSTEMD-RUN...] COMMAND...: starts job.service in /root.
start_job() { guest systemd-run -q --unit job --service-type exec --same-dir "$@"; }

# eventually COMMAND...: like wait_until, but it leaves the emulated CPU some time for its work, and
# shows the output of the last attempt.  It gives up after LIMIT_S seconds.
eventually() {
  local said until=$((SECONDS + ${LIMIT_S:-90}))
  until said=$("$@" 2>&1); do
    ((SECONDS < until)) || { printf 'waited in vain for: %s\n%s\n' "$*" "$said" >&2; return 1; }
    pass_ms 500
  done
}

# property UNIT NAME: prints what systemd says about the unit.
property() { guest systemctl show -P "$2" "$1"; }

# has UNIT NAME VALUE: the unit has this property, now.
has() { is "$(property "$1" "$2")" "$3"; }

# has_ended UNIT: the unit is inactive or has failed, now.
has_ended() { [[ $(property "$1" ActiveState) =~ ^(inactive|failed)$ ]]; }

# logged PATTERN [OPTIONS OF JOURNALCTL...]: a message of this test matches (grep -E), now.
logged() {
  guest journalctl -q -o cat "${@:2}" >"$BATS_TEST_TMPDIR/journal" &&
    said "$BATS_TEST_TMPDIR/journal" "$1"
}

is_held() { is "$(guest redis-cli exists "lock:$1")" 1; }
is_free() { is "$(guest redis-cli exists "lock:$1")" 0; }
