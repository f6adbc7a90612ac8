# shellcheck shell=bash
# A network namespace with a tun device for link.c.  A server listens on LINK_OWN_ADDRESS, and its
# clients reach it through the link if they connect to LINK_PEER_ADDRESS.
export LINK_DEVICE=slow0 LINK_OWN_ADDRESS=192.0.2.1 LINK_PEER_ADDRESS=192.0.2.2
PATH=$PATH:/usr/sbin # for ip

# The device's queue is so long that only link.c drops packets.  The route names Linux's usual
# congestion control, because the host may have another one.
add_device() {
  ip link set lo up &&
    ip tuntap add "$LINK_DEVICE" mode tun &&
    ip address add "$LINK_OWN_ADDRESS/32" dev "$LINK_DEVICE" &&
    ip link set "$LINK_DEVICE" up txqueuelen 20000 &&
    ip route add "$LINK_PEER_ADDRESS" dev "$LINK_DEVICE" congctl cubic
}

# in_namespace COMMAND...: runs COMMAND in a new namespace that has the device.  The runs stand for
# many hosts, so they are not kept on the one processor of bench.sh.
in_namespace() {
  # shellcheck disable=SC2016 # the inner shell expands them
  taskset -c "$(</sys/devices/system/cpu/online)" \
    unshare -rn bash -c 'source "$0" && add_device && exec "$@"' "${BASH_SOURCE[0]}" "$@"
}

# why_no_link: prints one line if this host cannot make the link, and otherwise nothing.
why_no_link() {
  local errors
  errors=$(in_namespace true 2>&1) ||
    echo "no tun device in a network namespace: ${errors//$'\n'/; }"
}
