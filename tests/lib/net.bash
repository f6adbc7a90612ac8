# shellcheck shell=bash
# shellcheck disable=SC2034 # what is set here is used by the tests
# net.bash: a faulty proxy, and what tests of connections ask the server.  It loads rlock.bash.
#
#   load ../lib/net

# shellcheck source=tests/lib/rlock.bash
source "${BASH_SOURCE[0]%/*}/rlock.bash"

# traced FILE CALLS COMMAND...: write the calls of COMMAND and its children to FILE.  Signals
# are left out: rlock gets one from a timer whenever a write to stderr is slow.
traced() {
  strace -f -qq -e signal=none -o "$1" -e "trace=$2" "${@:3}"
}

# no_trace [DB]: the database has no key of this test.
# shellcheck disable=SC2120 # the tests pass DB
no_trace() {
  local keys
  keys=$(r -n "${1:-0}" --scan --pattern "*$K*") || return 1
  [[ -z $keys ]] || { echo "left behind in db ${1:-0}: $keys"; return 1; }
}

# no_trace_but_note [DB]: the same, but for the note that tells waiters, for ten seconds, that the
# holder has stopped.  A release leaves it after an outage, or if it drops a waiter that does not listen.
no_trace_but_note() {
  local key="rlock:outage:{$L}" db=${1:-0}
  if [[ $(r -n "$db" get "$key") == over:* ]]; then
    between 1 "$(r -n "$db" pttl "$key")" 10000 || return 1
    r -n "$db" del "$key" >/dev/null
  fi
  no_trace "$db"
}

# listening N [SECONDS]: until so many waiters listen to their channels.
listening() { wait_until "${2:-$WAIT_BOUND}" _listening "$1"; }

_listening() { [[ $(r pubsub channels 'rlock:*' | grep -c .) == "$1" ]]; }

# become_busy: another client's script makes the server answer BUSY, until `r script kill`.
become_busy() {
  r config set lua-time-limit 10
  bg "$REDIS_CLI" -s "$REDIS_SOCK" eval 'while true do end' 0
  wait_until "$WAIT_BOUND" eval 'r ping | grep BUSY'
}

# Names that have a meaning as a shell pattern, as a pattern of SCAN, or in a cluster.
ODD_NAMES=('purge[7]' 'a\b' "end\\" '[' '[!x]' '[^x]*' 'a*[b' 'x?[1-9]' '{tag}[1]' '[[:alpha:]]' 'é[è]' '-a [b]')

# is_found_by_name NAME: --list and --overdue find this healthy job, also next to another pattern.
is_found_by_name() {
  "$RLOCK" --overdue -- "$1"
  is "$("$RLOCK" --list --json -- "$1" | jq -r .key)" "$1"
  is "$("$RLOCK" --list --json -- 'none*' "$1" | jq -r .key)" "$1"
}

# pttl_above MS: the lease of K lasts longer than that.
pttl_above() { (($(r pttl "$L") > $1)); }

# bytes: prints how many bytes the server has received.
bytes() { r info stats | sed -n 's/^total_net_input_bytes:\([0-9]*\).*/\1/p'; }

# goes_on: wait until progs/stamp has added three lines to $T/log.
goes_on() { wait_until 10 _more_stamps $(($(lines "$T/log") + 2)); }

_more_stamps() { (($(lines "$T/log") > $1)); }

# proxy_start [--tcp]: a proxy before the server: PROXY_URL.  `proxy MODE...`
# switches it (tests/progs/proxy.py tells the modes) and fails unless it
# says "ok"; proxy_count prints how many connections there have been.
proxy_start() {
  local listen=$T/psock
  [[ ${1:-} != --tcp ]] || listen=127.0.0.1:$(reserve_port)
  PROXY_DIR=$T/proxy
  mkdir "$PROXY_DIR"
  bg python3 -I -S "$RLOCK_TESTS/progs/proxy.py" --listen "$listen" \
    --to "${PROXY_TO:-$REDIS_SOCK}" --dir "$PROXY_DIR" --owner $$ >"$T/proxy.out" 2>"$T/proxy.err"
  wait_file "$PROXY_DIR/port" || { cat "$T/proxy.err"; return 1; }
  PROXY_URL=unix://$T/psock
  [[ ${1:-} != --tcp ]] || PROXY_URL=redis://127.0.0.1:$(<"$PROXY_DIR/port")
}

_proxy() {
  echo "$*" >"$PROXY_DIR/ctl"
  read -rt 30 REPLY <"$PROXY_DIR/ack"
}

proxy() {
  _proxy "$@" || REPLY='no answer from the proxy'
  [[ $REPLY == ok ]] || { echo "$REPLY"; return 1; }
}

proxy_count() { _proxy count && echo "$REPLY"; }

# slow_proxy PORT MS: a proxy that delays the replies of that port.  SLOW is its address.
slow_proxy() {
  PROXY_TO=127.0.0.1:$1 proxy_start --tcp
  proxy delay "$2"
  SLOW=${PROXY_URL#redis://}
}
