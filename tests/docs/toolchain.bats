#!/usr/bin/env bats
# Which compilers and libraries a build accepts and uses.  Each test has a copy of the source.
# shellcheck disable=SC2016

load ../lib/rlock

WAYS_OUT='(set CC, or see src/packaging/README.md for that compiler and for prebuilt packages)'

setup() {
  rlock_setup
  mkdir -p "$T/tree/tests"
  cp -R --no-preserve=mode "$RLOCK_TESTS"/../{Makefile,VERSION,src} "$T/tree"
  cd "$T/tree" || return
}
teardown() { rlock_teardown; }

# mk ARGUMENTS...: make, without the settings of the make that runs the tests.
mk() { env -i PATH="$PATH" CC="${CC:-cc}" make --no-print-directory "$@"; }

# pretend MACRO=VALUE...: ./cc becomes a compiler that has these macros instead of its version.
pretend() {
  printf '#!/bin/sh\nexec %s -w -U__GNUC__ -U__clang__ -U__clang_major__ %s "$@"\n' \
    "${CC:-cc}" "${*/#/-D}" >cc
  chmod +x cc
}

# refuses FOUND ARGUMENTS...: make prints one line, and compiles nothing.
refuses() {
  try mk CC=./cc "${@:2}"
  is "$status ${output#*:*: }" "2 *** rlock needs GCC 16 or later, but ./cc is $1 $WAYS_OUT.  Stop."
  is "$(find . -name '*.o' -newer VERSION)" ''
}

@test "make refuses GCC 15 in one line, before it compiles anything, even in parallel" {
  local target
  pretend __GNUC__=15
  for target in all install static 'static TLS=0' release; do
    # shellcheck disable=SC2086
    refuses 'GCC 15' -j4 $target DESTDIR="$T/root"
  done
}

@test "make also refuses an old Clang, another compiler and a missing one" {
  refuses 'missing or broken'
  pretend __GNUC__=4 __clang__=1 __clang_major__=21
  refuses 'Clang 21'
  pretend __TINYC__=1
  refuses 'another compiler'
}

@test "make accepts GCC 16 and later, and Clang 22 for the fuzzers" {
  local macros
  for macros in __GNUC__={16,100} '__GNUC__=4 __clang__=1 __clang_major__=22'; do
    # shellcheck disable=SC2086
    pretend $macros
    rm -rf build
    mk CC=./cc build/flags
    said build/flags '^\./cc .* -std=c23 '
  done
}

@test "make install needs no compiler, unless something has changed since the build" {
  local changed
  mkdir build
  (cd "$RLOCK_BUILD" && cp -a rlock flags objs commit src script_data.* "$T/tree/build")
  find build src -type f -exec touch -d 2020-01-01 {} +
  mk CC=./cc install DESTDIR="$T/root"
  cmp build/rlock "$T/root/usr/local/bin/rlock"

  pretend __GNUC__=14
  for changed in src/main.c build/script_data.c build/src/main.o; do
    touch -d 2021-01-01 "$changed"
    refuses 'GCC 14' install DESTDIR="$T/root"
    touch -d 2020-01-01 "$changed"
  done
}

@test "make deps checks the compiler after the installation, which may bring one" {
  pretend __GNUC__=12
  echo 'echo "installed for $1"' >tests/deps.sh
  try mk CC=./cc deps
  is "$status ${lines[0]}" '2 installed for demo'
  is "${lines[1]#*:*: }" "*** rlock needs GCC 16 or later, but ./cc is GCC 12 $WAYS_OUT.  Stop."
  is "${#lines[@]}" 2

  pretend __GNUC__=16
  mv cc offered
  echo 'mv offered cc' >tests/deps.sh
  try mk CC=./cc deps
  is "$status $output" '0 deps: everything is installed'
}

@test "a build with OpenSSL 1.1.1 names the version that it needs" {
  local header
  mkdir -p old/openssl
  for header in err pem ssl x509v3; do
    echo '#define OPENSSL_VERSION_NUMBER 0x1010117fL' >"old/openssl/$header.h"
  done
  try mk CPPFLAGS=-Iold build/src/net/tls_api.o
  is "$status" 2
  said <(grep -m 1 error <<<"$output") 'rlock needs OpenSSL 3 or later'
}

@test "make static takes the unpacked libraries, even if the compiler's triplet has a vendor" {
  local triplet libraries=build/tools/x86_64-linux-gnu/usr
  mkdir -p "$libraries"
  for triplet in x86_64-{,conda-,pc-}linux-gnu x86_64-redhat-linux; do
    printf '#!/bin/sh\necho %s\n' "$triplet" >cc
    chmod +x cc
    try mk .static-glibc CC=./cc MAKE=echo
    said <(echo "$output") "-isystem $libraries/include .* -B$libraries/lib/x86_64-linux-gnu "
  done
}

@test "make static TLS=0 builds hiredis once, and again with another CC" {
  local compiler
  mkdir -p build/tools/hiredis
  printf '%s\n' 'libhiredis.a: ; @echo "$(CC)" >>../../../compilers; touch $@' >build/tools/hiredis/Makefile
  for compiler in one one two; do
    mk .static-musl CC="$compiler" MUSL_GCC='echo -specs musl' MAKE='make -s -o all' >/dev/null
  done
  is "$(<compilers)" $'one -specs musl\ntwo -specs musl'
}

# linked_from DIRECTORY: tries libraries.sh for a program that has the OpenSSL in this directory.
linked_from() {
  printf '%s\n' "$1/libssl.a(ssl_lib.o)" '/opt/gcc/libgcc_eh.a(unwind.o)' >build/static-amd64/map
  try sh src/packaging/libraries.sh amd64 x86_64-linux-gnu
}

@test "LIBRARIES.txt is refused for a program that has the system's OpenSSL instead of the unpacked one" {
  local tools=build/tools/x86_64-linux-gnu
  [[ -d /usr/share/common-licenses ]] || skip 'a release needs Debian'
  mkdir -p build/static-amd64
  echo 16.2.0 >build/static-amd64/gcc.version
  install -D /dev/null "$tools/usr/share/doc/libssl-dev/copyright"
  echo 3.5.10-1 >"$tools/libssl-dev.version"

  linked_from "$tools/usr/lib"
  is "$status" 0
  said <(echo "$output") '^  OpenSSL +libssl-dev 3\.5\.10-1 '
  said <(echo "$output") '^  libgcc +gcc 16\.2\.0 '

  linked_from /usr/lib
  is "$status ${lines[-1]}" "1 libraries.sh: the program for amd64 has /usr/lib/libssl.a, not the archive in $tools"
}

# The stand-in for micromamba installs a compiler that prints its arguments.
@test "the line that gets GCC 16 makes it the cc, with the system's files, and an RPATH only for sanitizers" {
  mkdir "$T/bin" .ci
  install "$RLOCK_TESTS/../.ci/gcc" .ci
  install /dev/stdin "$T/bin/micromamba" <<'END'
#!/bin/sh
until [ "$1" = -p ]; do shift; done
mkdir -p "$2/lib/gcc/triplet/16.2.0" "$2/bin"
echo "%{!static:-rpath $2/lib}" >"$2/lib/gcc/triplet/16.2.0/specs"
printf '%s\n' '#!/bin/sh' 'echo GCC 16 "$@"' >"$2/bin/x86_64-conda-linux-gnu-gcc"
chmod +x "$2/bin/x86_64-conda-linux-gnu-gcc"
END
  try env HOME="$T" PATH="$T/bin:$PATH" bash -c "$(grep '^    \.ci/gcc ' src/packaging/README.md) && cc a.c"
  is "$status ${lines[-1]}" '0 GCC 16 --sysroot=/ a.c'
  is "$(cat "$T"/gcc-16/lib/gcc/*/*/specs)" "%{!static:%{fsanitize=*:-rpath $(realpath "$T")/gcc-16/lib}}"
}
