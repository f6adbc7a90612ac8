# shellcheck shell=bash
# channel.bash: the host's side of the protocol of agent.sh.  GUEST is the directory in which qemu
# has the two pipes of the serial port.

# guest COMMAND...: runs it as root in the guest, prints its stdout and stderr, and returns its
# status.  For a line of shell, write `guest eval LINE`.  Calls must not overlap, because they
# read from the same pipe.
guest() {
  local id=${EPOCHREALTIME/[.,]/}
  echo "$id $(printf '%q ' "$@")" 1<>"$GUEST/agent.in"
  guest_reply "$id"
}

# guest_reply ID: reads the reply with this ID, and skips those that an earlier test has left.
guest_reply() {
  local line
  while IFS= read -rt 240 line; do
    case $line in
    "$1 out "*) printf '%s\n' "${line#"$1 out "}" ;;
    *"$1 exit "*) return "${line##* }" ;;
    esac
  done <>"$GUEST/agent.out"
  echo 'the guest does not answer; its console ends with:' >&2
  tail -20 "$GUEST/console" >&2
  return 126
}
