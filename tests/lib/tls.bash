# shellcheck shell=bash
# tls.bash: certificates, and servers that show them.
#
#   load ../lib/rlock; load ../lib/tls
#   setup_file() { certificates; }
#
# In $CERTS: ca.crt; NAME.crt and NAME.key of good (for localhost, lock.test, 127.0.0.1 and
# ::1), old (the same, expired), other (for another name), named (for localhost
# alone), client, and self (signed by itself).

_ossl() { openssl "$@" 2>/dev/null; }

_certificate() { # NAME SUBJECT_ALT_NAME[ and further lines of extensions] [END]
  _ossl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1.key" &&
    _ossl req -new -key "$1.key" -subj "/CN=$1" -out "$1.csr" &&
    _ossl ca -batch -notext -config ca.cnf -in "$1.csr" -out "$1.crt" \
      -extfile <(echo "subjectAltName=$2") -startdate 20200101000000Z \
      -enddate "${3:-20491231235959Z}"
}

certificates() {
  local here=DNS:localhost,DNS:lock.test,IP:127.0.0.1,IP:::1
  CERTS=$(mktemp -d /tmp/rlock.XXXXXX) || return 1
  export CERTS
  cd "$CERTS" || return 1
  : >index
  echo 01 >serial
  cat >ca.cnf <<'END'
[ca]
default_ca = test
[test]
database = index
serial = serial
new_certs_dir = .
certificate = ca.crt
private_key = ca.key
default_md = sha256
policy = any
[any]
commonName = supplied
END
  _ossl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ca.key &&
    _ossl req -x509 -new -key ca.key -subj /CN=test-ca -days 2 -out ca.crt &&
    _certificate good "$here" && _certificate old "$here" 20210101000000Z &&
    _certificate other DNS:other.example && _certificate client DNS:client &&
    _certificate named DNS:localhost &&
    _ossl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out self.key &&
    _ossl req -x509 -new -key self.key -subj /CN=localhost \
      -addext "subjectAltName=$here" -days 2 -out self.crt
}

# authorities DIRECTORY [CERTIFICATE...]: a system's store of its own, as DIRECTORY/bundle
# and the hashed DIRECTORY/certs.  Each of the two has the CERTIFICATEs.
authorities() {
  local dir=$1 file
  shift
  mkdir -p "$dir/certs"
  touch "$dir/bundle"
  for file; do
    cat "$file" >>"$dir/bundle"
    cp "$file" "$dir/certs/$(_ossl x509 -in "$file" -noout -hash).0"
  done
}

# tls_server NAME [SERVER ARGUMENTS...]: a server that shows NAME's certificate
# on a port of its own, ended with the test; sets TLS_PORT.  With SENTINEL_CONF, it
# is a Sentinel with that file.
tls_server() {
  local name=$1
  shift
  TLS_PORT=$(reserve_port) || return 1
  bg "$SERVER" ${SENTINEL_CONF:+"$SENTINEL_CONF" --sentinel} --port 0 --tls-port "$TLS_PORT" --save '' \
    --tls-cert-file "$CERTS/$name.crt" --tls-key-file "$CERTS/$name.key" \
    --tls-ca-cert-file "$CERTS/ca.crt" --tls-auth-clients no --dir "$T" "$@" \
    >"$T/server$TLS_PORT.out" 2>"$T/server$TLS_PORT.err"
  wait_until 10 _tls_up "$PID" && ! _wait_ended "$PID" && return 0
  echo "no server with TLS: $(tail -3 "$T/server$TLS_PORT.out")"
  return 1
}

_tls_up() { # it listens, or is gone
  _wait_ended "$1" || grep -q 'Ready to accept\|Server initialized\|+monitor' "$T/server$TLS_PORT.out"
}

# start_successor: an empty server that can replace the one of redis_start.  It listens on TLS_PORT,
# and on the socket SUCCESSOR.
start_successor() {
  SUCCESSOR=$REDIS_DIR/successor
  tls_server good --unixsocket "$SUCCESSOR"
  wait_until 10 on_successor r ping
}

# on_successor COMMAND...: for r, rl and the waits, even while the other server is frozen.
on_successor() { REDIS_SOCK=$SUCCESSOR RLOCK_URL=unix://$SUCCESSOR REDIS_DIR=$T "$@"; }

# never_runs PATTERN URL [OPTIONS...]: this is a mistake in the setup, so rlock does not try
# again until -w ends, and --on-unreachable does not apply.
never_runs() {
  local action
  for action in run skip; do
    try to_files rl -u "${@:2}" -w 1h --on-unreachable "$action" -- touch "$T/ran"
    refused 69 "$1"
  done
}

# works [VARIABLE=VALUE...] rl ARGUMENTS...: runs a command, and prints nothing.
works() {
  local settings=()
  while [[ $1 != rl ]]; do
    settings+=("$1")
    shift
  done
  try to_files env ${settings[@]+"${settings[@]}"} "$RLOCK" -k "$K" "${@:2}" -- sh -c 'exit 7'
  # shellcheck disable=SC2154 # try sets it
  is "$status" 7
  is_empty "$T/err"
}
