#!/usr/bin/env bats
# A mistyped URL shows no password.

load ../lib/rlock
load ../lib/tls

setup_file() { redis_start && certificates; }
teardown_file() { redis_stop; rm -rf "$CERTS"; }
setup() { rlock_setup; }
teardown() { rlock_teardown; }

PW=Zq7secretXw
PUNCTUATION=':/@?&=;,.#-'

# A typo can lead to any host or socket.  The servers therefore get a network without DNS and a /run
# of their own, which a command shares if it has "${INSIDE[@]}" in front.
start_isolated_servers() {
  "${UNSHARE[@]}" -nm ip link set lo up 2>/dev/null || skip 'no network namespaces here'
  bg "${UNSHARE[@]}" -nm sh -ec 'ip link set lo up; mount -t tmpfs run /run; echo "hosts: files" >/run/nss
    mount --bind /run/nss /etc/nsswitch.conf; exec "$@"' - \
    "$SERVER" --dir "$T" --save '' --unixsocket /run/s --requirepass "$PW" --user jobs on ">$PW" '~*' '&*' +@all \
    --tls-port 6380 --tls-cert-file "$CERTS/good.crt" --tls-key-file "$CERTS/good.key" \
    --tls-auth-clients no >"$T/server.log"
  wait_line "$T/server.log" 'eady to accept'
  INSIDE=(nsenter -t "$PID" -n -m -r -w)

  printf '%s\n' "requirepass $PW" 'sentinel monitor main 127.0.0.1 6379 1' "sentinel auth-pass main $PW" >"$T/conf"
  bg "${INSIDE[@]}" "$SERVER" "$T/conf" --sentinel >"$T/sentinel.log"
  wait_line "$T/sentinel.log" '\+monitor'
  cp "$CERTS/ca.crt" "$T/ca"
  echo "$PW" >"$T/pw"
}

# typos URL...: deletes, doubles and replaces each punctuation character.  A separator is replaced by
# the other separators, and any other character by two that SEED chooses.
typos() {
  perl -le 'srand shift; @all = split //, shift;
    for $url (@ARGV) {
      while ($url =~ /[[:punct:]]/g) {
        @others = index("?&", $&) >= 0 ? qw(? & ; /) : map $all[rand @all], 1, 2;
        print $`, $_, substr $url, pos $url for "", $& x 2, @others;
      }
    }' "${SEED:-1}" "$PUNCTUATION" "$@" | sort -u
}

# use_each: prints the messages and reports for each URL on stdin.
use_each() {
  # shellcheck disable=SC2016 # for the shell within
  "${INSIDE[@]}" sh -c 'while read -r url; do
    "$RLOCK" -u "$url" -v -n -k "$K" --report - true
    status=$?
    echo "status $status"
    [ "$status" != 64 ] || continue
    # These two would retry an unreachable server until the timeout.
    [ "$status" = 0 ] || "$RLOCK" -u "$url" --connect-timeout 0.1 --doctor --json
    "$RLOCK" -u "$url" --connect-timeout 0.1 --log json --status "$K" || :
  done' 2>&1
}

@test "no message or report shows the password, whichever punctuation character is mistyped" {
  local urls=("redis://:$PW@localhost:6379/1" "redis://jobs:$PW@localhost" "redis://$PW@localhost"
    "redis://localhost?user=jobs&password=$PW" "rediss://localhost:6380?ssl_ca_certs=ca&password=$PW"
    "unix://:$PW@/run/s" "unix://$PW@/run/s" "unix://jobs:$PW@/run/s?db=1"
    "unix:///run/s?password=$PW" "/run/s?db=1&password=$PW"
    "sentinel://:$PW@localhost/main?sentinel-password=$PW"
    "sentinel://localhost?name=main&password=$PW&sentinel-user=default&sentinel-password=$PW"
    "sentinel://localhost/main?sentinel-password-file=./pw&password=$PW")
  start_isolated_servers
  printf '%s\n' "${urls[@]}" | use_each >"$T/valid"
  is "$(grep -c '^status 0' "$T/valid")" "${#urls[@]}"

  # Without its '@', a lone password cannot be told from a host name.
  typos "${urls[@]}" | grep -vx "redis://${PW}[.-]\?localhost" >"$T/typos"
  use_each <"$T/typos" >"$T/out"
  is "$(grep -c '^status ' "$T/out")" "$(wc -l <"$T/typos")"
  is "$(grep '^status ' "$T/out" | sort -u | cut -c8- | xargs)" '0 64 69 77'
  is "$(grep -i 7secret "$T/valid" "$T/out")" ''
}

@test "--on-unreachable run still runs the command if the URL is mistyped" {
  try to_files rl -u "unix://$T/s&password=$PW" -n --on-unreachable run echo ran
  is "$status $(<"$T/out")" '0 ran'
  said "$T/err" '/s&password=\*'
  unsaid "$PW" "$T/err"
}

@test "an encoded '&' does not end a password that has become part of a certificate's path" {
  try rl -n -u "rediss://127.0.0.1:1?ssl_ca_certs=ca?password=a%26$PW" true
  [[ $status == 64 && $output == *"'ca?password=*"* && $output != *$PW* ]]
}

@test "URLs that differ only in their hidden part are different servers" {
  try rl -n -u "$T/s&password=1" -u "$T/s&password=2" -u "$T/s&password=3" true
  is "$status" 69
}
