#!/bin/sh
# deps.sh: installs what `make check-systemd` needs besides `make deps-packages`, on Debian: the tools that
# build the guest's image, and qemu.
set -eu
PATH=$PATH:/usr/sbin

if ! command -v apt-get >/dev/null; then
  echo "deps-systemd: needs apt-get" >&2
  exit 69
fi
as_root=
[ "$(id -u)" -eq 0 ] || as_root=sudo

set --
for pair in mmdebstrap:mmdebstrap debugfs:e2fsprogs qemu-system-x86_64:qemu-system-x86 mount:mount; do
  command -v "${pair%:*}" >/dev/null || set -- "$@" "${pair#*:}"
done

# Even if nothing is missing: image.sh finds the mirror in apt's lists.
$as_root apt-get update -q
if [ $# -gt 0 ]; then
  echo "+ apt-get install $*"
  $as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -q --no-install-recommends "$@"
fi
