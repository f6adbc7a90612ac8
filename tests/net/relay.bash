# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2153
# relay.bash: for each test, a TLS server behind progs/tls_relay.py.

load ../lib/rlock
load ../lib/tls

KEEPS='keeping the connection'

setup_file() { certificates; }
teardown_file() { rm -rf "$CERTS"; }

setup() {
  rlock_setup
  WAIT_BOUND=20 # less than the 30 s for which a run with -w 10m keeps a connection
  redis_start --tls
  route "$REDIS_TLS_PORT"
  bg python3 -I -S "$RLOCK_TESTS/progs/tls_relay.py" "$T"
  RELAY=$PID
  wait_file "$T/port"
  ADDRESS=127.0.0.1:$(<"$T/port")
  export RLOCK_URL=rediss://$ADDRESS SSL_CERT_FILE=$CERTS/ca.crt
}

teardown() {
  rlock_teardown
  redis_stop
}

route() { # see progs/tls_relay.py
  echo "$*" >"$T/route.new"
  mv "$T/route.new" "$T/route"
}

delay_connections() { touch "$T/delay"; }
pass_connections() { rm "$T/delay"; }

count() { grep -c "$1" "$T/log" || true; }
has_seen() { (($(count "$2") >= $1)); }
wait_for() { wait_until "$WAIT_BOUND" has_seen "$@"; } # N handshake|probe

# start NAME OPTIONS...: a run that waits for long, and logs to $T/NAME.err.  It obeys clock_ahead.
start() { bg "${WITH_CLOCK[@]}" "$RLOCK" -k "$K" -v -w 10m "${@:2}" -c 'echo >>"$T/ran"' 2>"$T/$1.err"; }

start_busy_successor() {
  start_successor
  on_successor end_suspicion
  on_successor rl --acquire -t 1h
}

waits_on_successor() {
  on_successor wait_waiters 1
  unsaid acquired "$T/run.err"
}

# directly OPTIONS...: rlock on the lock K, without the relay.
directly() { rl -u "unix://$REDIS_SOCK" "$@"; }
