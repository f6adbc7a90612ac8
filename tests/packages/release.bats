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

# version_of ARCH: prints what --version of that static program says.
version_of() {
  local qemu=()
  [[ $1 == "$(dpkg --print-architecture)" ]] || qemu=("qemu-$(sed 's/arm64/aarch64/; s/amd64/x86_64/' <<<"$1")")
  "${qemu[@]}" "$RELEASE/rlock-$VERSION-linux-$1" --version
}

@test "release: for each static program, the list has the versions that it names, and their licenses" {
  local arch versions
  for arch in amd64 arm64; do
    sed -n "/^rlock-$VERSION-linux-$arch$/,/^$/p" "$RELEASE/LIBRARIES.txt" >"$T/list"
    [[ $(version_of "$arch") =~ hiredis:\ ([0-9.]+).TLS:\ OpenSSL\ ([0-9.]+) ]]
    versions=("${BASH_REMATCH[@]}")
    said "$T/list" "^  hiredis .* ${versions[1]}-.* BSD-3-Clause"
    said "$T/list" "^  OpenSSL .* ${versions[2]}-.* Apache-2.0"
    said "$T/list" '^  glibc .* LGPL-2.1'
  done
  grep -q 'GNU LESSER GENERAL PUBLIC LICENSE' "$RELEASE/LIBRARIES.txt"
}

@test "release: GCC 16 or later has built each static program, and the list names that version" {
  local arch gcc
  for arch in amd64 arm64; do
    gcc=$(sed -n "/^rlock-$VERSION-linux-$arch$/,/^$/s/^  libgcc  *gcc \([0-9.]*\) .*/\1/p" "$RELEASE/LIBRARIES.txt")
    dpkg --compare-versions "$gcc" ge 16
    said <(readelf -p .comment "$RELEASE/rlock-$VERSION-linux-$arch") "GCC: .* $gcc"
  done
}

# The package's program has no .comment, so this reads the program from which it was made.
@test "release: CC has built the package's program, and all of the small static one but musl" {
  local built=$ROOT/build/deb/rlock-$VERSION/build/rlock file
  dpkg-deb -x "$RELEASE"/*.deb "$T/package"
  is "$(readelf -n "$T/package/usr/bin/rlock" | grep 'Build ID')" "$(readelf -n "$built" | grep 'Build ID')"
  for file in "${built%/*}/src/main.o" "$RLOCK_BUILD"/static-small/{src/main.o,hiredis/read.o}; do
    said <(readelf -p .comment "$file") "GCC: .* $(${CC:-cc} -dumpfullversion)"
  done
}

@test "release: a static program has an index of its tables for unwinding, and does not register them" {
  local arch
  for arch in amd64 arm64; do
    said <(readelf -l "$RELEASE/rlock-$VERSION-linux-$arch") GNU_EH_FRAME
    said "$ROOT/build/static-$arch/map" '^ +0x0+ +__register_frame_info '
  done
}

# The RPMs and the image have the static programs.
@test "release: no program has a search path for libraries" {
  dpkg-deb -x "$RELEASE"/*.deb "$T/package"
  readelf -d "$T/package/usr/bin/rlock" "$RELEASE/rlock-$VERSION-linux-"{amd64,arm64} >"$T/dynamic"
  said "$T/dynamic" 'NEEDED.*libc\.so'
  unsaid 'RPATH|RUNPATH' "$T/dynamic"
}

@test "release: the static binary has OpenSSL 3.5 or later, even if Debian 12 builds it" {
  try version_of "$(dpkg --print-architecture)"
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
