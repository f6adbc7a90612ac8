# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034 # for the shells within, and for those who load this file
# formats.bash: what record.sh and the tests of the recordings share.  Set FORMAT and T first.

# shellcheck source=tests/releases/releases.bash
source "${BASH_SOURCE[0]%/*}/../releases.bash"
# shellcheck source=tests/lib/host.bash
source "${BASH_SOURCE[0]%/*}/../../lib/host.bash"
# shellcheck source=tests/lib/clock.bash
source "${BASH_SOURCE[0]%/*}/../../lib/clock.bash"

SNAPSHOT=(python3 -I -S -B "$RLOCK_TESTS/releases/formats/snapshot.py")
NOTE='Zoë: 100% "sure"'
DAILY='0 2 * * *'
LATER='0 3 * * *'
IN_TOKYO='CRON_TZ=Asia/Tokyo 0 11 * * *'

# What a host can look like, for the default directories of local:.  Each has /var/lock as a
# directory, because snapshot.py saves no links.
declare -gA HOSTS=(
  [installed]='chmod 1777 /run/lock; create_place'
  [debian]='chmod 1777 /run/lock'
  [only-var]='rmdir /run/lock; chmod 1777 /var/lock'
  [container]='rmdir /run/lock /var/lock'
)

# since N: the format is N or a later one.
since() { ((FORMAT >= $1)); }

# on_host_of KIND SCRIPT: as on_host, with the same clock.  T is hidden there, but it is the working
# directory.
on_host_of() {
  cd "$T" || return
  LD_PRELOAD='' on_host 'cp jump.so utc_host clock /run/test
    export LD_PRELOAD="/run/test/jump.so /run/test/utc_host" JUMP_FILE=/run/test/clock
    rm /var/lock; mkdir /var/lock
    '"${HOSTS[$1]}; $2"
}
