#!/usr/bin/env bats
# Where the server is: URLs that must be refused, names, IPv6, sockets.

load ../lib/net

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() {
  rlock_setup
  AT=127.0.0.1:$REDIS_PORT
}
teardown() { rlock_teardown; }

# bad_url URL [PATTERN]: 64 before any connection is tried, and said so.
bad_url() {
  echo "URL: $1"
  try to_files traced "$T/strace" connect,sendto "$RLOCK" -k "$K" -n -u "$1" -- touch "$T/ran"
  refused 64 "${2:-.}"
  is "$(wc -l <"$T/err")" 1
  is_empty "$T/out" "$T/strace"
}

@test "text after the database is named as the mistake" {
  local end
  for end in /0/cache '/0&ssl=true' '/0;x' '?db=0/cache'; do
    bad_url "redis://$AT$end" 'text after the number of the database \(remove that text'
  done
  bad_url "sentinel://$AT/main/0/cache" 'text after the number of the database'
  for end in '/0#main' '/#main' '/0 main'; do
    bad_url "redis://$AT$end" 'otherwise remove it and the text after it\)'
  done
  bad_url "rediss://$AT/#insecure" 'remove it and the text after it'
  bad_url "redis://:a#b@$AT/0" '\(write %23\)'
  bad_url "redis://$AT/cache" 'the database in the URL is not a number'
}

@test "URLs that are refused: 64 and why, and no connection to a guessed host" {
  bad_url "redis://:57#x@$AT/0" '%23'
  bad_url "redis://:5%7x@$AT/0" '%25'
  bad_url "redis://:5%zz@$AT" '%25'
  bad_url "redis://:a b@$AT" '%20'
  bad_url $'redis://:a\tb@'"$AT"
  bad_url "redis://h:port/" port
  bad_url "redis://h:70000" port
  bad_url "redis://h:0" port
  bad_url "redis://h:-1" port
  bad_url "redis://h:+1" port
  bad_url "redis://h: 1"
  bad_url "redis://h:7001/abc" database
  bad_url "redis://h:7001/-1" database
  bad_url "redis://h:7001/0/1" database
  bad_url "redis://h:7001/99999999999" database
  bad_url "redis://" host
  bad_url "redis://:7001" host
  bad_url "redis:///0" host
  bad_url "redis:h"
  bad_url "http://h" http
  bad_url "h:7001"
  bad_url "127.0.0.1"
  bad_url ""
  bad_url "redis://$AT/0?db=1" twice
  bad_url "redis://$AT?db=1&db=2" twice
  bad_url "redis://$AT?dbb=1" 'unknown parameter'
  bad_url "redis://$AT?timeouts=1" "unknown parameter 'timeouts'"
  bad_url "redis://$AT?db=1&auth=hunter2" "'auth' \(write password= instead"
  bad_url "redis://$AT?auth[pass]=hunter2" 'write password= instead'
  bad_url "redis://$AT?author=ann" 'see URL PARAMETERS'
  bad_url "redis://u:p?q@h" '%3F'
  bad_url "redis://$AT?ssl_cert_reqs=required" "'ssl_cert_reqs' needs TLS"
  bad_url "redis://::1:7001" bracket
  bad_url "redis://[::1" ']'
  bad_url "redis://[::1]7001" port
  bad_url "redis://[nonsense]:7001" IPv6
  bad_url "redis://[127.0.0.1]:7001" IPv6
  bad_url "redis://h_%00:1"
  bad_url "unix://relative/path"
  bad_url "unix://"
  bad_url "unix:///p?db=x" database
  bad_url "sentinel://$AT" 'lacks the name of the primary'
}

@test "the same URL twice gives 64 without connecting, and two URLs of one server give 78" {
  try to_files traced "$T/strace" connect "$RLOCK" -k "$K" -n -u "redis://$AT" -u "redis://$AT" -- touch "$T/ran"
  is "$status" 64
  is "$(wc -l <"$T/err")" 1
  is_empty "$T/strace"
  RLOCK_URL="redis://$AT unix://$REDIS_SOCK" try rl -n -- touch "$T/ran"
  is "$status" 78
  [ ! -e "$T/ran" ]
}

@test "a wrong RLOCK_URL is refused as -u is, and -u wins over it" {
  RLOCK_URL="redis://h:port" try rl -n -- true
  is "$status" 64
  RLOCK_URL="redis://127.0.0.1:1" try rl -n -u "redis://$AT" -- true
  is "$status" 0
}

@test "all supported spellings of a URL reach the server" {
  local url
  ln -s "$REDIS_SOCK" "$T/so ck+x"
  for url in "redis://$AT" "redis://$AT/" "redis://$AT/0" "REDIS://$AT" \
    "redis://$AT?db=3" "redis://@$AT" "redis://127.0.0.1:0$REDIS_PORT" "$REDIS_SOCK" \
    "unix://$REDIS_SOCK" "redis+unix://$REDIS_SOCK?db=2" "unix://$T/so%20ck+x" \
    "valkey://$AT/1/" "redis://$AT?socket_timeout=5&decode_responses=True" \
    "redis-socket://$REDIS_SOCK?database=1" "redis://localhost:$REDIS_PORT"; do
    try rl -n -u "$url" -- sh -c 'exit 7'
    is "$url $status" "$url 7"
  done
}

@test "a long URL is whole in messages" {
  local url=unix://$T/a-socket-with-a-name-that-is-longer-than-most
  ln -s "$REDIS_SOCK" "${url#unix://}"
  redis_freeze
  try to_files rl -w 0.2 -u "$url" -- true
  redis_thaw
  is "$status" 69
  grep -F "$url: " "$T/err"
}

@test "a server on 127.0.0.1 only: localhost finds it; [::1] is refused or unreachable, 69" {
  takes 0 800 try to_files rl -n -u "redis://localhost:$REDIS_PORT" -- true
  is "$status" 0
  takes 0 800 try to_files rl -n -u "redis://[::1]:$REDIS_PORT" -- true
  is "$status" 69
  said "$T/err" "\[::1\]:$REDIS_PORT"
}

@test "a server on ::1 only: [::1] and localhost find it, with all that a lock does" {
  [ -e /proc/net/if_inet6 ] && grep -q ' lo$' /proc/net/if_inet6 || skip 'this system has no ::1'
  # A relay on ::1, since the file's server is on 127.0.0.1.
  PROXY_DIR=$T/proxy
  mkdir "$PROXY_DIR"
  port=$(reserve_port) # also on 127.0.0.1, which localhost tries first
  bg python3 -I -S "$RLOCK_TESTS/progs/proxy.py" --listen "[::1]:$port" \
    --to "$REDIS_SOCK" --dir "$PROXY_DIR" --owner $$
  wait_file "$PROXY_DIR/port"
  try rl -n -u "redis://[::1]:$port" -- true
  is "$status" 0
  try rl -n -u "redis://[0:0:0:0:0:0:0:1]:$port/2" -- true
  is "$status" 0
  try rl -n -u "redis://[::1%25lo]:$port" -- true
  is "$status" 0
  takes 0 800 try rl -n -u "redis://localhost:$port" -- true
  is "$status" 0
  hold_as a -u "redis://localhost:$port" -t 2
  bg rl -u "redis://[::1]:$port" -- touch "$T/ran"
  PID_b=$PID
  wait_waiters 1
  proxy cut
  listening 1
  finish a
  ended "$PID_a"
  is "$status" 0
  ended "$PID_b"
  is "$status" 0
  no_trace
}

# with_hosts LINES COMMAND...: with an /etc/hosts of its own, and a resolver
# that nobody answers at.  DNS is the server's address there.
with_hosts() {
  printf '%s\n' "127.0.0.1 localhost" "$1" >"$T/hosts"
  printf 'nameserver %s\noptions timeout:30 attempts:5\n' "${DNS:-127.0.0.1}" >"$T/resolv.conf"
  printf 'hosts: files dns\n' >"$T/nsswitch.conf"
  shift
  [[ $1 != rl ]] || set -- "$RLOCK" -k "$K" "${@:2}"
  # shellcheck disable=SC2016
  set -- "${UNSHARE[@]}" -m${NOROOT:+r} sh -c '
    for file in hosts resolv.conf nsswitch.conf; do
      mount --bind "$1/$file" "/etc/$file" || exit 99
    done
    shift; exec "$@"' sh "$T" "$@"
  "${WITH[@]}" "$@"
}

private_hosts_or_skip() {
  WITH=(try to_files)
  [[ $(id -u) -eq 0 ]] || NOROOT=1
  with_hosts "" true
  [[ $status -eq 0 ]] || skip "no private mounts here: $(cat "$T/err")"
}

@test "rlock tries the next address of a host name if the first ones refuse the connection" {
  record_timers
  private_hosts_or_skip
  with_hosts "127.0.0.2 lockhost
127.0.0.3 lockhost
::1 lockhost
127.0.0.1 lockhost" rl -n -u "redis://lockhost:$REDIS_PORT" -- sh -c 'exit 7'
  is "$status" 7
  took 0 1500
  no_trace
}

@test "a name with several addresses that all refuse: 69" {
  record_timers
  private_hosts_or_skip
  with_hosts "127.0.0.2 lockhost
127.0.0.3 lockhost" rl -n -u "redis://lockhost:$REDIS_PORT" -- true
  is "$status" 69
  took 0 1500
  said "$T/err" 'lockhost.*refused'
}

@test "a holder reconnects to the last good address when the host name no longer resolves" {
  private_hosts_or_skip
  WITH=(bg)
  with_hosts "127.0.0.1 lockhost" rl -u "redis://lockhost:$REDIS_PORT" -t 2 -- \
    sh -c "echo x >$T/up; exec sleep 3" 2>"$T/a.err"
  PID_a=$PID
  wait_file "$T/up"
  # The name is gone; the addresses that were good are kept.
  echo >"$T/hosts"
  for _ in 1 2 3 4 5; do
    r client kill type normal skipme yes >/dev/null
    pass_ms 300
  done
  ended "$PID_a"
  is "$status" 0
  is_empty "$T/a.err"
  no_trace
}

@test "an unknown host name gives 69 within the connect timeout, and the message names it" {
  private_hosts_or_skip
  takes 0 2000 with_hosts "" rl --connect-timeout 0.8 -u "redis://no.such.host.invalid:$REDIS_PORT" -- true
  is "$status" 69
  said "$T/err" 'no\.such\.host\.invalid'
  takes 0 2600 with_hosts "" rl -n -u "redis://no.such.host.invalid:$REDIS_PORT" -- true
  is "$status" 69
}

@test "a resolver that never answers: --connect-timeout, -w and TERM end it" {
  record_timers
  private_hosts_or_skip
  bg python3 -I -S -c 'import socket, time
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.bind(("127.0.53.7", 53))
print("up", flush=True); time.sleep(60)' >"$T/dns.out"
  # shellcheck disable=SC2016
  wait_until 10 eval '[[ -s $T/dns.out ]] || ! alive "$PID"'
  [[ -s $T/dns.out ]] || skip 'port 53 can not be had'
  DNS=127.0.53.7
  takes 500 1800 with_hosts "" rl --connect-timeout 0.6 -u "redis://no.such.host.invalid:$REDIS_PORT" -- true
  is "$status" 69
  takes 600 1800 with_hosts "" rl --connect-timeout 20 -w 0.7 -u "redis://no.such.host.invalid:$REDIS_PORT" -- true
  is "$status" 69
  WITH=(bg)
  with_hosts "" rl -w 60 --connect-timeout 60 -u "redis://no.such.host.invalid:$REDIS_PORT" -- true
  PID_a=$PID
  pass_ms 400
  kill -TERM "$PID_a"
  takes 0 700 ended "$PID_a"
  is "$status" 143
}

# A path of N bytes that leads to the server's socket.
path_of() {
  local path=$T/
  while ((${#path} < $1 - 1)); do
    path+=x
  done
  path+=y
  ((${#path} == $1)) || { echo "$T is too long for this test"; return 1; }
  ln -s "$REDIS_SOCK" "$path"
  printf '%s\n' "$path"
}

@test "a socket's path of 107 bytes works, of 108 is refused, not cut" {
  local path
  path=$(path_of 107)
  try to_files rl -n -u "unix://$path" -- true
  is "$status" 0
  try to_files rl -n -u "$path" -- true
  is "$status" 0
  path=$(path_of 108)
  bad_url "unix://$path" '108 bytes.*107'
  bad_url "$path" '108 bytes.*107'
  path=$(path_of 200)
  bad_url "unix://$path" 200
  no_trace
}

@test "no socket, a stale socket, a file, a folder: 69 and one line" {
  local path
  python3 -I -S -c 'import socket, sys
socket.socket(socket.AF_UNIX).bind(sys.argv[1])' "$T/stale"
  touch "$T/file"
  for path in "$T/stale" "$T/file" "$T" "$T/none" "$T/none/none"; do
    takes 0 600 try to_files rl -n -u "unix://$path" -- touch "$T/ran"
    is "$path $status" "$path 69"
    is "$(wc -l <"$T/err")" 1
    said "$T/err" "^rlock: $K: unix://$path: "
  done
  [ ! -e "$T/ran" ]
}

@test "a socket that may not be opened, as another user: 69 and why" {
  [[ $(id -u) -eq 0 ]] || skip 'becoming another user takes root'
  local dir
  dir=$(mktemp -d /tmp/rlock.XXXXXX)
  chmod 755 "$dir"
  install "$RLOCK" "$dir/rlock"
  chmod 755 "$dir/rlock"
  chmod 700 "$REDIS_DIR"
  status=0
  (cd / && timeout 20 setpriv --reuid=65534 --regid=65534 --clear-groups \
    "$dir/rlock" -k "$K" -n -u "unix://$REDIS_SOCK" -- true) 2>"$T/err" || status=$?
  rm -rf "$dir"
  is "$status" 69
  is "$(wc -l <"$T/err")" 1
  said "$T/err" 'Permission denied'
}

@test "a server that is not Redis gives 69 and a guess at what it is, and rlock does not hang" {
  bg python3 -I -S -c 'import socket, time
s = socket.socket(); s.bind(("127.0.0.1", 0)); s.listen(9)
print(s.getsockname()[1], flush=True)
while True:
    c = s.accept()[0]; c.recv(4096); c.send(b"HTTP/1.1 400 Bad Request\r\n\r\n"); c.close()' >"$T/web.out"
  wait_file "$T/web.out"
  takes 0 2500 try to_files rl -n -u "redis://127.0.0.1:$(cat "$T/web.out")" -- true
  is "$status" 69
  said "$T/err" 'does not come from a Redis server'
}
