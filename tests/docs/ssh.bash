# shellcheck shell=bash
# shellcheck disable=SC2016,SC2153
# ssh.bash: a real ssh server for the recipes, for a bats file that has $T/bin in its PATH.

# ssh_start: every host name leads to this server, where the home directory is $T/home.
ssh_start() {
  needs_root
  [[ -x /usr/sbin/dropbear ]] || skip 'no dropbear'
  local port
  mkdir -m 700 "$T/home" "$T/home/.ssh"
  ssh-keygen -q -t ed25519 -N '' -f "$T/id"
  cp "$T/id.pub" "$T/home/.ssh/authorized_keys"
  dropbearkey -t ed25519 -f "$T/host" &>/dev/null
  install "$RLOCK" "$T/home/rlock"
  printf '%s\n' 'PATH=$HOME:$PATH' "export T=$T RLOCK_URL=$RLOCK_URL RLOCK_CONFIG=/dev/null" >"$T/home/.bashrc"

  port=$(reserve_port)
  bg "${UNSHARE[@]}" -m sh -c 'mount --bind "$T/home" ~root &&
    exec /usr/sbin/dropbear -FEs -r "$T/host" -P "$T/pid" -p "127.0.0.1:$0"' "$port" 2>"$T/sshd.err"
  wait_line "$T/sshd.err" 'Not backgrounding'

  printf '%s\n' '#!/bin/sh' "exec $(type -P ssh) -F none -i '$T/id' -p $port -o HostName=127.0.0.1 \
    -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \"\$@\"" | install /dev/stdin "$T/bin/ssh"
  mkfifo "$T/stdin"
}

# ssh_bg LINE: runs the line in bash.  Its stdin stays open, because since 2024.85, Dropbear
# closes the terminal at the end of stdin, as the manual says.
ssh_bg() { bg bash -c "exec <>'$T/stdin'; $1" >"$T/ssh.out" 2>&1; }
