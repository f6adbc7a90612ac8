#!/bin/sh
# offline.sh COMMAND...: run it in a network namespace that has only a loopback interface.
set -eu
as_root=
[ "$(id -u)" -eq 0 ] || as_root=--map-root-user
PATH=$PATH:/usr/sbin:/sbin exec unshare --net $as_root sh -ec 'ip link set lo up; exec "$@"' - "$@"
