#!/bin/bash
# machine.sh: runs in the guest as `machine`, for procedures that need several hosts.  A machine is
# a container with its own systemd, host name, address and copy of the guest's files.  The machines
# share the guest's clock, and a bridge that leads nowhere else.
#
#   machine create NAME ADDRESS       boots a new machine, with an address such as 10.0.0.5
#   machine run NAME LINE             runs a line of bash there, as root in /root
#   machine copy FROM FILE TO [FILE]  copies a file with its mode, as scp -p does
#   machine reboot NAME
#   machine remove-all
set -euo pipefail
shopt -s nullglob
MACHINES=/run/machines

create() {
  local name=$1 address=$2 dir=$MACHINES/$1

  [[ -e /sys/class/net/machines ]] || ip link add machines up type bridge
  ip netns add "$name"
  ip link add "to-$name" up master machines type veth peer name eth0 netns "$name"
  printf '%s\n' 'link set lo up' 'link set eth0 up' "address add $address/24 dev eth0" |
    ip -n "$name" -batch -

  mkdir -p "$dir"/{changes,work,root}
  mount -t overlay -o "lowerdir=/,upperdir=$dir/changes,workdir=$dir/work" overlay "$dir/root"
  rm -rf "$dir"/root/{etc/systemd/system/*.wants,etc/rlock.*,root/*,var/log/journal}
  echo "$name" >"$dir/root/etc/hostname"
  mcookie >"$dir/root/etc/machine-id"
  # Logins, D-Bus and the like would only slow a boot down on the emulated CPU.
  rm -rf "$dir"/root/usr/lib/systemd/{system-generators,system/{multi-user,sysinit}.target.wants}

  boot "$name"
}

boot() {
  systemd-run -q --collect --unit "machine-$1" -p Type=notify -p Delegate=yes -p KillMode=mixed \
    systemd-nspawn -q --boot --console=passive --notify-ready=yes --keep-unit --register=no \
    --link-journal=no --resolv-conf=off --machine "$1" --directory "$MACHINES/$1/root" \
    --network-namespace-path "/run/netns/$1"
  pgrep -P "$(systemctl show -P MainPID "machine-$1")" >"$MACHINES/$1/pid"
}

run() { nsenter -a -t "$(<"$MACHINES/$1/pid")" bash -c "cd; $2"; }

copy() { cp --preserve=mode "$MACHINES/$1/root$2" "$MACHINES/$3/root${4:-$2}"; }

reboot() {
  systemctl stop "machine-$1"
  boot "$1"
}

remove_all() {
  local dir
  systemctl stop 'machine-*.service'
  for dir in "$MACHINES"/*; do
    ip link delete "to-${dir##*/}"
    ip netns delete "${dir##*/}"
    umount "$dir/root"
    rm -r "$dir"
  done
}

case ${1:-} in
create | run | copy | reboot) "$@" ;;
remove-all) remove_all ;;
*)
  sed -n 's/^#   /usage: /p' "$0" >&2
  exit 64
  ;;
esac
