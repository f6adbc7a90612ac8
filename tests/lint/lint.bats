#!/usr/bin/env bats
# The project's own linters find what they are there to find, in a small tree of sources.

load ../lib/rlock

setup() {
  rlock_setup
  mkdir -p "$T/src/x" "$T/tests" "$T/build/src/x"
  cp "$RLOCK_TESTS/../.clang-format" "$T"
  cd "$T" || return
}

# circles A B: look for circles in the two modules with this source.
circles() {
  echo "$1" >src/x/a.c
  echo "$2" >src/x/b.c
  echo 'void a(void);' >src/x/a.h
  echo 'void b(void);' >src/x/b.h
  cc -Isrc -c -o build/src/x/a.o src/x/a.c
  cc -Isrc -c -o build/src/x/b.o src/x/b.c
  echo build/src/x/?.o >build/objs
  try python3 -I -B "$RLOCK_TESTS/lint/circles.py" build
}

@test "circles: calls and includes that lead back are found, and a single direction passes" {
  local a=$'#include "x/b.h"\nvoid a(void) { b(); }'
  circles "$a" 'void b(void) {}'
  is "$status $output" '0 '
  circles "$a" 'void a(void); void b(void) { a(); }'
  is "$status $output" '1 x/a uses b; x/b uses a'
  circles "$a" $'#include "x/a.h"\nvoid b(void) {}'
  is "$status $output" '1 x/a uses b; x/b includes x/a.h'
}

format() { try bash "$RLOCK_TESTS/lint/format.sh" "$@"; }

@test "format: fails without clang-format" {
  CLANG_FORMAT=$T/none format --check
  [[ $status != 0 && $output == *'not installed'* ]]
}

@test "format: finds a fault and mends it, also with another version, which it names" {
  local version
  for version in 14 19; do
    printf '#!/bin/sh\n[ "$*" != --version ] || exec echo version %s.0\nexec %s "$@"\n' \
      "$version" "$(command -v clang-format-14 || command -v clang-format)" >tool
    chmod 755 tool
    echo 'int  a;' >src/x/a.c
    CLANG_FORMAT=$T/tool format --check
    [[ $status == 1 && $output == *src/x/a.c* ]]
    CLANG_FORMAT=$T/tool format -i
    CLANG_FORMAT=$T/tool format --check
    is "$status $(<src/x/a.c)" '0 int a;'
  done
  [[ $output == *'19 instead of 14'* ]]
}

# and_lists: prints the numbers of the lines that and_lists.py finds in the text on stdin.
and_lists() {
  sed 's/^TEST/@test/' >tests/x.bats
  python3 -I -B "$RLOCK_TESTS/lint/and_lists.py" tests/x.bats | cut -d: -f2 | xargs
}

@test "and_lists: a list whose status nothing uses is found, wherever it stands" {
  and_lists >found <<'END'
TEST "a && b" {
  a && b
  a &&
    b
  a || { b && c; }
  if a; then b && c; fi
  case $x in
  *) a && b ;;
  esac
  a || b && c
  a && b; c
  for x in 1 2; do a && b; done
}
helper() {
  [[ $a && $b ]] && c
  d
}
END
  is "$(<found)" '2 3 5 6 8 10 11 12 15'
  try python3 -I -B "$RLOCK_TESTS/lint/and_lists.py" tests/x.bats
  is "$status" 1
}

@test "and_lists: conditions, last commands, and text that is not a command pass" {
  and_lists >found <<'END'
TEST "one" {
  [[ $a && $b ]]
  ((a && b))
  a && b || skip
  a && return
  if a && b; then c; fi
  until a && b; do c; done
  (cd x && a)
  a 'b && c' "d && $(e "f" && g)" # h && i
  cat <<'TEXT'
a && b
TEXT
  if a; then b && c; else d && e; fi
}
helper() { a && b; }
END
  is "$(<found)" ''
  python3 -I -B "$RLOCK_TESTS/lint/and_lists.py" tests/x.bats
}

@test "and_lists: a file that it cannot parse does not pass" {
  printf 'helper() {\n  if a; then\n}\n' >tests/x.bats
  try python3 -I -B "$RLOCK_TESTS/lint/and_lists.py" tests/x.bats
  [[ $status == 1 && $output == *'cannot be parsed'* ]]
}

@test "lint reports trailing spaces and unfinished work, but not in binary files" {
  mkdir -p man
  printf 'good\nspace \nFIX%s\n' ME >README.md
  printf '\0 \n' >man/binary
  RLOCK_BUILD=build CHECK_PARTS=x try to_files bash "$RLOCK_TESTS/lint/lint.sh" --only none </dev/null
  is "$(grep -A1 'no trailing' "$T/out")" $'FAILED  no trailing blanks\n  README.md:2:space '
  said "$T/out" '^FAILED  no left-over words'
  said "$T/out" '^  README.md:3:FIX'
  unsaid man/binary "$T/out"
}
