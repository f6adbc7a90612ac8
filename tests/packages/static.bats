#!/usr/bin/env bats
# The static programs, in a root that has only what a test puts there.

load packages
load ../lib/dns

# alone ARCH: a new root R with that program.  INSIDE is the command that starts it in there.
alone() {
  local qemu loader
  needs_root
  R=$(mktemp -d "$T/root.XXXXXX")
  cp "$RELEASE/rlock-$VERSION-linux-$1" "$R/rlock"
  INSIDE=(/rlock)
  [[ $1 != "$(dpkg --print-architecture)" ]] || return 0
  # qemu and its libraries are in a directory in which rlock would not look.
  qemu=$(type -P "qemu-$(sed 's/arm64/aarch64/; s/amd64/x86_64/' <<<"$1")")
  install -D "$qemu" "$R/qemu/qemu"
  INSIDE=(/qemu/qemu /rlock)
  ldd "$qemu" 2>/dev/null | grep -o '/[^ ]*' | xargs -r cp -t "$R/qemu"
  for loader in "$R"/qemu/ld-*; do
    [[ ! -e $loader ]] || INSIDE=("${loader#"$R"}" --library-path /qemu "${INSIDE[@]}")
  done
}

# put PATH: stdin becomes this file of the root.
put() { install -D -m 644 /dev/stdin "$R$1"; }

# job HOST [VARIABLE=VALUE...]: take a lock over TLS.  The command asks for the lock's status.
job() {
  run env -i "RLOCK_URL=rediss://$1:$TLS_PORT" "${@:2}" "$(type -P chroot)" "$R" "${INSIDE[@]}" \
    -k job -n --connect-timeout 30s --command-timeout 30s -- "${INSIDE[@]}" --status job
  echo "$output"
}

worked() {
  [[ $status == 0 && $output == *held* ]]
  [[ $("$REDIS_CLI" --tls --insecure -p "$TLS_PORT" exists lock:job) == 0 ]]
}

@test "static: stripped, and for the right processor" {
  [[ $(file -b "$RELEASE"/*-amd64) == *x86-64*'statically linked'*', stripped' ]]
  [[ $(file -b "$RELEASE"/*-arm64) == *aarch64*'statically linked'*', stripped' ]]
}

@test "static: a job over TLS in an empty root, but only if it trusts the server" {
  for arch in amd64 arm64; do
    alone "$arch"
    job localhost
    [[ $status != 0 && $output == *certificate* && $output != *held* ]]
    put /ca.crt <"$CERTS/ca.crt"
    job localhost SSL_CERT_FILE=/ca.crt
    worked
  done
}

@test "static: finds the authorities of Debian, Alpine, Red Hat and SUSE" {
  for arch in amd64 arm64; do
    alone "$arch"
    for path in ssl/certs/ca-certificates.crt ssl/cert.pem pki/tls/certs/ca-bundle.crt \
      pki/ca-trust/extracted/pem/tls-ca-bundle.pem ssl/ca-bundle.pem \
      "ssl/certs/$(openssl x509 -in "$CERTS/ca.crt" -noout -hash).0"; do
      echo "$arch: /etc/$path"
      rm -rf "${R:?}/etc"
      put "/etc/$path" <"$CERTS/ca.crt"
      job localhost
      worked
    done
  done
}

@test "static: SSL_CERT_FILE and SSL_CERT_DIR take the place of the system's authorities" {
  alone amd64
  authorities "$R/etc/ssl" "$CERTS/ca.crt"
  put /etc/ssl/certs/ca-certificates.crt <"$CERTS/ca.crt"
  job localhost SSL_CERT_FILE=/none SSL_CERT_DIR=/none
  [[ $status != 0 && $output == *certificate* && $output != *held* ]]
  mv "$R/etc/ssl/certs" "$R/mine"
  job localhost SSL_CERT_DIR=/mine
  worked
}

@test "static: resolves names by /etc/hosts and DNS, whatever modules the system's files name" {
  needs_root
  tls_server other
  dns_start
  for arch in amd64 arm64; do
    alone "$arch"
    put /etc/ssl/cert.pem <"$CERTS/ca.crt"
    put /etc/nsswitch.conf <<<'hosts: mdns4_minimal resolve myhostname'
    printf '%s\n' 'config_diagnostics = 1' 'openssl_conf = a' '[a]' 'providers = b' '[b]' \
      'fips = c' '[c]' 'activate = 1' | put /usr/lib/ssl/openssl.cnf
    put /etc/resolv.conf <<<"nameserver $NET.1"
    job other.example
    worked
    # No name server listens at this address.
    put /etc/resolv.conf <<<"nameserver $NET.54"
    put /etc/hosts <<<'127.0.0.1 other.example'
    job other.example
    worked
  done
}

@test "static: finds the user in /etc/passwd, whatever modules the system's files name" {
  alone "$(dpkg --print-architecture)"
  put /etc/nsswitch.conf <<<'passwd: sss systemd'
  put /etc/passwd <<<'admin:x:0:0::/:/bin/sh'
  put /etc/crontab </dev/null
  run env -i "$(type -P chroot)" "$R" /rlock --run-now job /etc/crontab
  [[ $status == 64 && $output == *'no job with --every in the crontab /etc/crontab'* ]]
}

@test "static: does not wait for a dead first name server as long as the resolver would" {
  alone "$(dpkg --print-architecture)"
  tls_server other
  dns_start
  dns 1
  put /etc/ssl/cert.pem <"$CERTS/ca.crt"
  echo 'options timeout:30' | cat "$T/resolv.conf" - | put /etc/resolv.conf
  run env -i "$(type -P chroot)" "$R" /rlock -u "rediss://other.example:$TLS_PORT" \
    --connect-timeout 20 --acquire -t 1m -n job
  echo "$output"
  is "$status" 0
}
