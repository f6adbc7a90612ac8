#!/usr/bin/env bats
# The files of a release, and the same once more from its source archive.

load packages

@test "release: eight files, and SHA256SUMS has the other seven" {
  cd "$RELEASE"
  sha256sum --check --strict SHA256SUMS
  [[ $(cut -c67- SHA256SUMS | xargs) == "LIBRARIES.txt \
rlock-$VERSION-1.aarch64.rpm rlock-$VERSION-1.x86_64.rpm rlock-$VERSION-linux-amd64 \
rlock-$VERSION-linux-arm64 rlock-$VERSION.tar.gz rlock_$VERSION-1_$(dpkg --print-architecture).deb" ]]
  [[ $(find . -type f | wc -l) == 8 ]]
}

@test "release: the list has the versions that the program names, and their licenses" {
  local said list=$RELEASE/LIBRARIES.txt
  said=$("$RELEASE/rlock-$VERSION-linux-$(dpkg --print-architecture)" --version)
  [[ $said =~ hiredis:\ ([0-9.]+).TLS:\ OpenSSL\ ([0-9.]+) ]]
  [[ $(grep -c "hiredis .* ${BASH_REMATCH[1]}-.* BSD-3-Clause" "$list") == 2 ]]
  [[ $(grep -c "OpenSSL .* ${BASH_REMATCH[2]}-.* Apache-2.0" "$list") == 2 ]]
  [[ $(grep -c 'glibc .* LGPL-2.1' "$list") == 2 ]]
  grep -q 'GNU LESSER GENERAL PUBLIC LICENSE' "$list"
}

@test "release: the static binary has OpenSSL 3.5 or later, even if Debian 12 builds it" {
  try "$RELEASE/rlock-$VERSION-linux-$(dpkg --print-architecture)" --version
  echo "$output"
  echo 'To update the libraries: make clean deps-packages'
  [[ $output =~ OpenSSL\ ([0-9.]+) ]]
  dpkg --compare-versions "${BASH_REMATCH[1]}" ge 3.5
}

@test "release: the same bytes from the archive, elsewhere, without git or a network; its package works alone" {
  needs_root
  local tree=$T/elsewhere/rlock-$VERSION
  mkdir "$T/elsewhere" "$T/bin"
  ln -s "$(type -P false)" "$T/bin/git"
  umask 077
  tar --no-same-permissions -xzf "$RELEASE/rlock-$VERSION.tar.gz" -C "$T/elsewhere"
  mkdir "$tree/build"
  ln -s "$ROOT/build/tools" "$tree/build/tools"
  export -f mk
  echo '%vendor elsewhere' >"$T/.rpmmacros"
  HOME=$T PATH=$T/bin:$PATH TZ=Asia/Tokyo DEB_BUILD_OPTIONS=nocheck \
    "${UNSHARE[@]}" -n bash -c 'mk "$@"' - -C "$tree" release >"$T/log" 2>&1 ||
    { tail -30 "$T/log"; false; }
  diff -r "$RELEASE" "$tree/build/release"
  diff -r "$ROOT/build/image" "$tree/build/image"
  dpkg-deb -x "$tree"/build/release/*.deb "$T/package"
  rm -rf "$T/elsewhere"
  main_job "$T/package/usr/bin/rlock"
}
