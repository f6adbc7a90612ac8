#!/usr/bin/env bats
# The RPMs.  Debian's rpm installs them into a root that has only BusyBox.

load packages

rpm_file() { echo "$RELEASE/rlock-$VERSION-1.$1.rpm"; }
query() { rpm --dbpath "$T/db" -qp "${@:2}" "$(rpm_file "$1")"; }
rpm_root() { rpm --root "$T/root" --dbpath /db --nodeps "$@"; }

# In this root, systemd-tmpfiles only notes its arguments.
bare_system() {
  needs_root
  local file busybox
  busybox=$(type -P busybox)
  install -D "$busybox" "$T/root/bin/sh"
  for file in $(ldd "$busybox" | grep -o '/[^ ]*'); do install -D "$file" "$T/root$file"; done
  install -D /dev/null "$T/root/dev/null"
  printf '%s\n' '#!/bin/sh' 'echo "$*" >/tmpfiles' | install -D /dev/stdin "$T/root/bin/systemd-tmpfiles"
}

@test "each RPM has its architecture's binary of the release, with the digests that FIPS mode needs" {
  local pair sum
  for pair in x86_64:amd64 aarch64:arm64; do
    is "$(query "${pair%:*}" --qf '%{NAME} %{EVR} %{ARCH}')" "rlock $VERSION-1 ${pair%:*}"
    sum=$(sha256sum <"$RELEASE/rlock-$VERSION-linux-${pair#*:}")
    said <(query "${pair%:*}" --dump) "^/usr/bin/rlock .* ${sum%% *} 0100755 root root "
    is "$(query "${pair%:*}" --requires | grep -v '^rpmlib(')" /bin/sh
  done
}

@test "the RPM has every file of make install, and owns only its own directories" {
  mk -C "$ROOT" -o all install B=build/static-amd64 DESTDIR="$T/staged" PREFIX=/usr
  find "$T/staged" -type f -printf '/%P\n' | sed '/\/man\//s/$/.gz/' >"$T/wanted"
  printf '/usr/share/%s\n' rlock doc/rlock{,/CHANGELOG.md} licenses/rlock{,/LICENSE,/LIBRARIES.txt} >>"$T/wanted"
  said "$T/wanted" '^/usr/share/man/man1/rlock.1.gz$'
  is "$(query x86_64 -l | sort)" "$(sort "$T/wanted")"
}

@test "the RPM names the license of each library, and keeps the texts even without documentation" {
  local named license
  named=" AND $(query x86_64 --qf '%{LICENSE}') AND "
  sed -n '/^rlock-.*-linux-/,/^$/s/^  [^ ]* *[^ ]* [^ ]* *//p' "$RELEASE/LIBRARIES.txt" >"$T/licenses"
  said "$T/licenses" '^Apache-2.0$'
  while read -r license; do
    [[ $named == *" AND $license AND "* ]]
  done <"$T/licenses"

  bare_system
  rpm_root -i --excludedocs "$(rpm_file "$(uname -m)")"
  [ ! -e "$T/root/usr/share/man/man1/rlock.1.gz" ]
  cmp "$RELEASE/LIBRARIES.txt" "$T/root/usr/share/licenses/rlock/LIBRARIES.txt"
}

@test "the RPM: installed, run over TLS, and removed" {
  bare_system
  rpm_root -i "$(rpm_file "$(uname -m)")"
  is "$(<"$T/root/tmpfiles")" '--create rlock.conf'
  rpm_root -V rlock
  main_job "$T/root/usr/bin/rlock"
  rpm_root -e rlock
  is "$(find "$T/root/usr" -name '*rlock*')" ''
}

@test "the RPM installs without systemd, and a job keeps its lock while the package is replaced" {
  local rpm
  rpm=$(rpm_file "$(uname -m)")
  bare_system
  rm "$T/root/bin/systemd-tmpfiles"
  is "$(rpm_root -i "$rpm" 2>&1 | grep -i script)" ''
  RLOCK=$T/root/usr/bin/rlock hold_as job -t 2
  rpm_root -U --replacepkgs "$rpm"
  pass_ms 2500
  try "$T/root/usr/bin/rlock" -k "$K" -n -- true
  is "$status" 75
  finish job 7
  ended "$PID"
  is "$status" 7
}
