#!/usr/bin/env bats
# The Debian package and an installation from git.

load packages

deb() { echo "$RELEASE/rlock_$VERSION-1_"*.deb; }

# A Debian without anything, with the folders and the database dpkg wants.
bare_system() {
  mkdir -p "$T/root/var/lib/dpkg/updates" "$T/root/var/lib/dpkg/info"
  touch "$T/root/var/lib/dpkg/status"
}

# There is no shell in it: the scripts of the package run outside.
dpkg_root() {
  dpkg --root="$T/root" --log=/dev/null --force-depends --force-script-chrootless \
    "$@" >"$T/out" 2>&1
}

@test "the package: lintian finds nothing, in source and binary" {
  run lintian --allow-root --fail-on error,warning \
    "$ROOT"/build/deb/rlock_"$VERSION"-1_*.changes
  echo "$output"
  [[ $status == 0 && $output != *[EW]:\ rlock* ]]
}

@test "the package: needs only libc, and loads the system's OpenSSL under any of its names" {
  [[ $(dpkg-deb -f "$(deb)" Version) == "$VERSION-1" ]]
  [[ $(dpkg-deb -f "$(deb)" Depends) =~ ^libc6\ [^,]+$ ]]
  is "$(dpkg-deb -f "$(deb)" Recommends)" 'libssl3t64 | libssl3 | libssl4'
  dpkg-deb -x "$(deb)" "$T/root"
  is "$(readelf -d "$T/root/usr/bin/rlock" | grep -o '\[lib.*\]')" '[libc.so.6]'
  LD_DEBUG=files "$T/root/usr/bin/rlock" --version 2>"$T/loaded"
  said "$T/loaded" 'file=libssl\.so\.[34] .*dynamically loaded'
}

@test "the package: the release workflow uses Debian 12, where it comes out fit for Ubuntu 22.04" {
  said "$ROOT/.github/workflows/release.yml" 'image: buildpack-deps:bookworm '
  if grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    is "$(dpkg-deb -f "$(deb)" Depends)" 'libc6 (>= 2.34)'
    is "$(ar t "$(deb)" | xargs)" 'debian-binary control.tar.xz data.tar.xz'
  fi
}

@test "the package: names the version and the license of its hiredis" {
  local hiredis
  dpkg-deb -x "$(deb)" "$T/root"
  hiredis=$("$T/root/usr/bin/rlock" --version | sed -n 's/^hiredis: //p')
  said <(dpkg-deb -f "$(deb)" Built-Using) "^hiredis \(= $hiredis-[^ ]+\)$"
  said "$T/root/usr/share/doc/rlock/copyright" 'Salvatore Sanfilippo'
  said "$T/root/usr/share/doc/rlock/copyright" 'Redistributions in binary form must reproduce'
}

@test "the package: installed, run over TLS, removed without a trace" {
  (($(id -u) == 0)) || skip 'needs root, for dpkg'
  local before page
  bare_system
  before=$(cd "$T/root" && find . ! -path './var/lib/dpkg/*' | sort)
  dpkg_root -i "$(deb)"
  cmp "$ROOT/src/packaging/rlock-alerts.yml" "$T/root/usr/share/rlock/rlock-alerts.yml"
  cmp "$ROOT/completions/_rlock" "$T/root/usr/share/zsh/vendor-completions/_rlock"
  cmp "$ROOT/completions/rlock.bash" \
    "$T/root/usr/share/bash-completion/completions/rlock"
  for page in "$ROOT"/man/*.[1-9]; do
    zcat "$T/root/usr/share/man/man${page##*.}/${page##*/}.gz" | cmp - "$page"
  done
  if command -v systemd-tmpfiles >/dev/null; then
    # For local: locks; the next boot removes it, if the package is gone by then.
    [[ $(stat -c '%a %u' "$T/root/run/rlock") == '1777 0' ]]
    rm -r "$T/root/run"
  fi
  [[ $("$T/root/usr/bin/rlock" --version) == "rlock $VERSION"* ]]
  main_job "$T/root/usr/bin/rlock"
  dpkg_root --purge rlock
  [[ $(cd "$T/root" && find . ! -path './var/lib/dpkg/*' | sort) == "$before" ]]
}

@test "an installation from a git URL works with the checkout deleted, and names its commit" {
  git clone -q --depth 1 "file://$ROOT" "$T/clone"
  mk -C "$T/clone" install PREFIX="$T/prefix"
  rm -rf "$T/clone"
  main_job "$T/prefix/bin/rlock"
  "$T/prefix/bin/rlock" --version | grep -x "commit: $(git -C "$ROOT" rev-parse HEAD | cut -c1-12)"
}
