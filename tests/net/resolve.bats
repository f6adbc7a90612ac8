#!/usr/bin/env bats
# Names: a resolver that hangs, and addresses that change behind a name.  Each
# run has files of its own for /etc/resolv.conf, hosts and nsswitch.conf.

load ../lib/net

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  "${UNSHARE[@]}" -m true 2>/dev/null || skip 'no mount namespaces here'
  # A name server of this test, where nobody else is.
  NS=127.$((RANDOM % 200 + 20)).$((RANDOM % 250)).$((RANDOM % 250 + 1))
  printf 'nameserver %s\noptions timeout:30 attempts:5\n' "$NS" >"$T/resolv.conf"
  printf 'hosts: files dns\n' >"$T/nsswitch.conf"
  echo '127.0.0.1 localhost' >"$T/hosts"
  # It takes questions and never answers.
  bg python3 -I -S -c 'import socket, sys, time
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind((sys.argv[1], 53))
open(sys.argv[2], "w").write("up\n")
while True: s.recv(999); open(sys.argv[2], "a").write("asked\n")' "$NS" "$T/ns"
  PID_ns=$PID
  wait_file "$T/ns" || skip 'no port 53 to be had'
  URL=redis://lock.test:$REDIS_PORT
  ONE=${NS%.*}.251 TWO=${NS%.*}.252
}

teardown() { rlock_teardown; }

# rlock with those files; a process id stays the same.
# shellcheck disable=SC2016
PRIVATE='for f in resolv.conf hosts nsswitch.conf; do
  mount --bind "$1/$f" "/etc/$f" || exit 99; done; shift; exec "$@"'
try_privately() { try to_files "${UNSHARE[@]}" -m sh -c "$PRIVATE" - "$T" "$RLOCK" -u "$URL" -k "$K" "$@"; }
bg_privately() {
  bg "${UNSHARE[@]}" -m sh -c "$PRIVATE" - "$T" "$RLOCK" -u "$URL" -k "$K" "$@" 2>"$T/a.err"
  PID_a=$PID
}

# hosts ADDRESS...: what lock.test is, from now on (in place: it is mounted).
hosts() {
  printf '%s lock.test\n' "$@" | cat - <(echo '127.0.0.1 localhost') >"$T/hosts.new"
  cat "$T/hosts.new" >"$T/hosts"
}

# Nobody knows the name any more: the resolver hangs.
no_hosts() { echo '127.0.0.1 localhost' >"$T/hosts"; }

asked() { wait_line "$T/ns" asked; }

# A proxy on an address of its own with the server's port: relay NAME ADDRESS.
relay() {
  mkdir "$T/$1.d"
  bg python3 -I -S "$RLOCK_TESTS/progs/proxy.py" --listen "$2:$REDIS_PORT" \
    --to "$REDIS_SOCK" --dir "$T/$1.d" --owner $$
  printf -v "PID_$1" %s "$PID"
  wait_file "$T/$1.d/port"
}
order() { # NAME ORDER
  echo "$2" >"$T/$1.d/ctl"
  read -rt 10 REPLY <"$T/$1.d/ack"
}
counted() { # NAME N: so many connections at least
  order "$1" count && ((REPLY >= $2))
}

stamp_run() { # OPTIONS: a command that stamps, under a lock by the name
  bg_privately "$@" -- "$RLOCK_PROGS/stamp" "$T/log" beat 5
  wait_file "$T/log"
}

@test "the name in the hosts file: it runs" {
  hosts 127.0.0.1
  bg_privately -- sh -c 'exit 3'
  ended "$PID"
  is "$status" 3
  no_trace
}

@test "a resolver that hangs gives 69 within the time that --connect-timeout, -n or -w allows" {
  takes 550 1600 try_privately --connect-timeout 0.6 -- touch "$T/ran"
  is "$status" 69
  grep -q asked "$T/ns"
  said "$T/err" 'lock.test'
  takes 350 1400 try_privately -n --connect-timeout 0.4 -- touch "$T/ran"
  is "$status" 69
  takes 900 2000 try_privately -w 1 --connect-timeout 0.3 -- touch "$T/ran"
  is "$status" 69
  [ ! -e "$T/ran" ]
}

@test "SIGTERM ends rlock at once while the resolver hangs" {
  record_timers
  bg_privately -w 60 --connect-timeout 50 -- touch "$T/ran"
  asked
  kill -TERM "$PID"
  takes 0 800 ended "$PID"
  is "$status" 143
  [ ! -e "$T/ran" ]
}

@test "SIGTERM ends a waiter at once while its server is gone and the resolver hangs" {
  record_timers
  relay one "$ONE"
  hosts "$ONE"
  hold_as h
  bg_privately -w 60 -- touch "$T/ran"
  wait_waiters 1
  no_hosts
  order one refuse
  asked
  pass_ms 400 # the address that was known is being tried by now
  kill -TERM "$PID"
  takes 0 800 ended "$PID"
  is "$status" 143
  finish h
  ended "$PID_h"
  [ ! -e "$T/ran" ]
}

@test "the connection is cut, the resolver hangs: the last good address serves, the lock is kept" {
  local ttl token
  for ttl in 3 1.2; do
    rm -rf "$T/log" "$T/one.d"
    relay one "$ONE"
    hosts "$ONE"
    stamp_run -t "$ttl"
    token=$(r get "$L")
    no_hosts
    order one cut
    asked
    pass_ms "$(awk "BEGIN { print $ttl * 1300 }")" # beyond the lease at the cut
    goes_on
    is "$(r get "$L")" "$token"
    is_empty "$T/a.err"
    kill -TERM "$PID_a"
    ended "$PID_a"
    is "$status" 143
    no_trace
    kill "$PID_one"
    ended "$PID_one"
  done
}

@test "the connection is cut, the resolver hangs, a short lease: the lock is kept" {
  # An attempt at a renewal, TTL/6, is shorter than the time that a resolver
  # usually has.
  relay one "$ONE"
  hosts "$ONE"
  stamp_run -t 1.4
  no_hosts
  order one cut
  asked
  pass_ms 1800
  goes_on
  kill -TERM "$PID_a"
  ended "$PID_a"
  is "$status" 143
  no_trace
}

@test "the server is gone, the resolver hangs: the command is ended before the lease ends" {
  local from left mode
  for mode in refuse freeze; do
    rm -rf "$T/log" "$T/one.d"
    relay one "$ONE"
    hosts "$ONE"
    stamp_run -t 2.5
    no_hosts
    left=$(r pttl "$L")
    from=$(boot_ms) # the lease ends at from + left, or before
    order one "$mode"
    ended "$PID_a"
    is "$status" 76
    grep -q asked "$T/ns"
    (($(tail -n 1 "$T/log" | cut -d' ' -f2) / 1000 < from + left))
    kill "$PID_one"
    ended "$PID_one"
    wait_no_key "$L"
  done
}

@test "the server is gone, the resolver hangs: TERM ends command and run" {
  record_timers
  relay one "$ONE"
  hosts "$ONE"
  stamp_run -t 30 --command-timeout 1
  no_hosts
  order one refuse
  kill -TERM "$PID_a"
  takes 0 2000 ended "$PID_a"
  is "$status" 143
  said "$T/a.err" 'could not release the lock'
}

@test "the address behind the name changes: the new one is used, the lock kept" {
  local mode token
  for mode in refuse reset freeze; do
    rm -rf "$T/log" "$T"/{one,two}.d
    relay one "$ONE"
    relay two "$TWO"
    hosts "$ONE"
    stamp_run -t 2
    token=$(r get "$L")
    hosts "$TWO"
    order one "$mode"
    wait_until 10 counted two 1
    pass_ms 2000
    goes_on
    is "$(r get "$L")" "$token"
    is_empty "$T/a.err"
    kill -TERM "$PID_a"
    ended "$PID_a"
    is "$status" 143
    no_trace
    kill "$PID_one" "$PID_two"
    ended "$PID_one"
    ended "$PID_two"
  done
}

@test "a waiter gets the lock through the new address when the host name's address changes" {
  relay one "$ONE"
  relay two "$TWO"
  hosts "$ONE"
  hold_as h
  bg_privately -w 60 -- sh -c 'exit 5'
  wait_waiters 1
  hosts "$TWO"
  order one refuse
  wait_until 10 counted two 1
  finish h
  ended "$PID_h"
  ended "$PID_a"
  is "$status" 5
  no_trace
}

@test "of two addresses the one that is up is used, whichever comes first" {
  relay one "$ONE"
  hosts "$TWO" "$ONE"
  bg_privately -- sh -c 'exit 4'
  ended "$PID"
  is "$status" 4
  hosts "$ONE" "$TWO"
  bg_privately -- sh -c 'exit 4'
  ended "$PID"
  is "$status" 4
  no_trace
}

# answers TYPE: the name server answers questions of that type (1: A, 28: AAAA),
# and no others.
answers() {
  kill "$PID_ns"
  ended "$PID_ns"
  rm "$T/ns"
  bg python3 -I -S -c 'import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind((sys.argv[1], 53))
open(sys.argv[2], "w").write("up\n")
address = {"1": bytes([127, 0, 0, 1]), "28": bytes(15) + bytes([1])}[sys.argv[3]]
while True:
    q, who = s.recvfrom(999)
    end = q.index(0, 12) + 5 # name, type, class
    if q[end - 3] != int(sys.argv[3]): continue
    s.sendto(q[:2] + bytes([0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]) +
        q[12:end] + bytes([0xc0, 12]) + q[end - 4:end] + bytes([0, 0, 0, 9, 0, len(address)]) + address, who)' \
    "$NS" "$T/ns" "$1"
  PID_ns=$PID
  wait_file "$T/ns"
}

@test "a name server that never answers questions for IPv6 addresses, or for IPv4: connected" {
  answers 1
  try_privately -n -- sh -c 'exit 6'
  is "$status" 6
  answers 28
  try_privately -n -- true
  # At [::1], where nobody listens.
  said "$T/err" 'Connection refused|Cannot assign requested address|Network is unreachable'
  no_trace
}

@test "a host name that is longer than DNS allows is called so, and is not retried" {
  local host why='the host name is too long: DNS allows 253 characters, and 63 between two dots$'
  printf 'hosts: files\n' >"$T/nsswitch.conf"
  record_timers
  for host in "$(printf %064d.test 7)" "$(printf 'abc.%.0s' {1..63})ab" "$(printf 'abc.%.0s' {1..200})a"; do
    URL=redis://$host
    takes 0 5000 try_privately -w 20 -- touch "$T/ran"
    refused 69 "$why"
  done

  URL=sentinel://$host/name try_privately -n true
  refused 69 "$why"
  URL=cluster://$host try_privately -n true
  refused 69 "$why"
  URL=rediss://$host try_privately -n --tls-insecure true
  refused 71 "$why"
  try_privately --on-unreachable run -- touch "$T/ran"
  is "$status" 0
  rm "$T/ran"

  URL=redis://$(printf 'abc.%.0s' {1..63})a. try_privately -n true
  refused 69 'cannot resolve the host name'
}

@test "a name in /etc/hosts may be longer than DNS allows" {
  local host
  host=$(printf a%064d.test 7)
  echo "127.0.0.1 $host" >"$T/hosts"
  URL=redis://$host:$REDIS_PORT try_privately -n echo ran
  is "$status $(<"$T/out")" '0 ran'
}
