# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034
# dns.bash: two name servers for one test, which has loaded rlock.bash.  They need root.

# dns_start: both say that every name is 127.0.0.1.  A program uses them, with the resolver's default
# timeouts, if it is started with "${WITH_DNS[@]}" in front.  NET.3 to NET.254 are unused addresses.
dns_start() {
  local n PID
  "${UNSHARE[@]}" -m true 2>/dev/null || skip 'no mount namespaces here'
  NET=127.$((SRANDOM % 200 + 20)).$((SRANDOM % 250))
  for n in 1 2; do
    dns "$n" 0 127.0.0.1
    bg python3 -I -S "$RLOCK_TESTS/progs/dns.py" "$NET.$n" "$T/dns$n"
    wait_file "$T/dns$n.log" || skip 'port 53 is not available'
  done

  printf '%s\n' "nameserver $NET."{1,2} 'search .' >"$T/resolv.conf"
  : >"$T/hosts"
  echo 'hosts: files dns' >"$T/nsswitch.conf"
  WITH_DNS=("${UNSHARE[@]}" -m sh -ec 'for file in resolv.conf nsswitch.conf hosts; do
    mount --bind "$0/$file" "/etc/$file"; done; exec "$@"' "$T")
}

# dns N [SECONDS [ADDRESS...]]: from now on, name server N answers so late, and with these addresses.
# Without SECONDS, it is dead.
dns() {
  echo "${@:2}" >"$T/dns.new"
  mv "$T/dns.new" "$T/dns$1"
}

# dns_is_idle N: it has answered all questions.
dns_is_idle() { [[ $(grep -c asked "$T/dns$1.log") == "$(grep -c answered "$T/dns$1.log")" ]]; }

# twin_start: start a replica of the server, on the same port of the address TWIN.  `twin COMMAND`
# talks to it.
twin_start() {
  local PID
  TWIN=$NET.3
  mkdir "$T/twin"
  r config set repl-diskless-sync-delay 0 >/dev/null
  # Linux can share the processors by session, and a crowd of clients would starve a server in theirs.
  bg setsid setpriv --pdeathsig KILL \
    "$SERVER" --bind "$TWIN" --port "$REDIS_PORT" --dir "$T/twin" --save '' \
    --unixsocket "$REDIS_DIR/twin" --replicaof 127.0.0.1 "$REDIS_PORT" \
    --replica-announce-ip "$TWIN" >"$T/twin.log"
  r set twin-is-ready yes >/dev/null
  twin_has twin-is-ready
}

twin() { r_at "$REDIS_DIR/twin" "$@"; }
twin_has() { REDIS_SOCK=$REDIS_DIR/twin wait_key "$1" 30; }

# twin_takes_over: the two servers change roles, without losing a write.
twin_takes_over() {
  is "$(r failover)" OK
  wait_until 30 eval '[[ $(twin role) == master* ]]'
}
