#!/bin/bash
# guest.sh IMAGE PACKAGE BINARY OCI COMMAND...: boots a copy of the image that image.sh has built, with
# the static binary as /rlock.static and the container image in the directory OCI as /rlock.oci, and
# installs the package and machine.sh in it.  Then it runs COMMAND on the host, and discards the guest.
# COMMAND finds the guest through the variable GUEST, as channel.bash does.
set -eu
PATH=$PATH:/usr/sbin
source "${BASH_SOURCE[0]%/*}/channel.bash"
image=$1 package=$2 binary=$3 oci=$4
shift 4

if ! command -v qemu-system-x86_64 >/dev/null; then
  echo 'check-systemd: no qemu-system-x86_64 (run make deps-systemd)' >&2
  exit 69
fi

finish() {
  [[ ! $qemu ]] || { kill -KILL "$qemu" && wait "$qemu"; } 2>/dev/null || true
  rm -rf "$GUEST"
}

qemu=
GUEST=$(mktemp -d)
trap finish EXIT
mkfifo "$GUEST"/agent.{in,out}
cp --sparse=always "$image/disk" "$GUEST/disk"
cp "$package" "$GUEST/rlock.deb"
cp "$binary" "$GUEST/rlock.static"
cp "${BASH_SOURCE[0]%/*}/machine.sh" "$GUEST"
tar -cf "$GUEST/rlock.oci" -C "$oci" .
for file in rlock.deb rlock.static rlock.oci machine.sh; do
  (cd "$GUEST" && debugfs -w -R "write $file $file" disk &>console)
done

# NVMe and ext4 are built into Debian's cloud kernel, so it needs no initrd.  With --pdeathsig, qemu
# ends even if this script is killed.
setpriv --pdeathsig KILL qemu-system-x86_64 -accel tcg -smp 1 -m 1024 -nodefaults -display none \
  -kernel "$image/kernel" -append 'root=/dev/nvme0n1 rw console=ttyS0 quiet mitigations=off' \
  -drive "file=$GUEST/disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=1 \
  -serial "file:$GUEST/console" -serial "pipe:$GUEST/agent" &
qemu=$!

guest_reply boot
guest install /machine.sh /usr/local/sbin/machine
guest dpkg -i /rlock.deb >"$GUEST/dpkg" || { cat "$GUEST/dpkg" >&2; exit 1; }
echo "check-systemd: the guest is ready after $SECONDS s, with $(guest rlock --version | head -1)"
export GUEST
"$@"
