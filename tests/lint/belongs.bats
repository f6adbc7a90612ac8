#!/usr/bin/env bats
# How `make quick` picks tests, and how `make lint` keeps its table complete, in a small tree.

load ../lib/rlock

setup() {
  rlock_setup
  cd "$T" || return
  mkdir -p src/{a,b} tests/{x,lib,slow}
  touch src/a/{one,two}.c src/b/three.c tests/x/{all,two}.bats tests/lib/inner.bash tests/slow/long.bats
  echo 'load ../lib/outer' >tests/x/b.bats
  # shellcheck disable=SC2016
  echo 'source "${BASH_SOURCE[0]%/*}/inner.bash"' >tests/lib/outer.bash
  printf '%s\n' '# a comment' 'src/a/*: x/all' 'src/a/two*:' '  x/two' '' 'src/b/*: x/b*' >tests/belongs.txt
}
teardown() { show_last_result; }

belongs() { try to_files python3 -I -B "$RLOCK_TESTS/lint/belongs.py" x "$@"; }

picks() { # TESTS FILE...
  belongs "${@:2}"
  is "$status $(<out)" "0 $1"
}

@test "a source picks the tests of each row that it matches, and quick says which" {
  picks ''
  picks x/all.bats src/a/one.c
  picks 'x/all.bats x/b.bats x/two.bats' src/a/two.h src/b/new.c
  said err '^quick: src/a/two.h: x/all.bats x/two.bats$'
}

@test "a test file picks itself, and a library the files that load it" {
  picks x/two.bats tests/x/two.bats
  picks x/b.bats tests/lib/inner.bash
  picks '' tests/slow/long.bats
  said err '^quick: tests/slow/long.bats: no quick test$'
}

@test "quick names each release step of the changed files once, and such a step does not count as a test" {
  printf '%s\n' 'src/a/one*: @packages @fuzz' 'src/a/*: @fuzz' >>tests/belongs.txt
  picks x/all.bats src/a/one.c
  picks 'quick: this change also needs these release steps: .ci/run fuzz packages' --release src/a/{one,two}.c
  picks '' --release src/b/three.c

  sed -i 's,x/b\*,@chaos,' tests/belongs.txt
  belongs --check
  said out 'src/b/three.c belongs to no test'
}

# edit_picks WANTED FILE SED-SCRIPT: changed.sh prints this after the edit.
edit_picks() {
  sed -i "$3" "$2"
  is "$(bash "$RLOCK_TESTS/lint/changed.sh" HEAD | xargs)" "$1"
  git checkout -q "$2"
}

@test "a page counts as having new blocks after an edit of an example, but not after one of its prose" {
  local word
  mkdir man
  printf '%s\n' prose '.Dl one' '.\" recipe two' .Bd three .Ed '.Ql four' prose >man/a.7
  printf '%s\n' prose '    one' '```sh' two '```' prose >README.md
  export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
  git init -q
  git add .
  git -c user.name=t -c user.email=t@localhost commit -qm first

  edit_picks man/a.7 man/a.7 s/prose/text/
  edit_picks README.md README.md s/prose/text/
  for word in one two three four; do edit_picks 'man/a.7 blocks/man/a.7' man/a.7 "s/$word/new/"; done
  for word in one two; do edit_picks 'README.md blocks/README.md' README.md "s/$word/new/"; done
}

@test "a new directory, a new test file, and a pattern that matches nothing fail the check" {
  belongs --check
  is "$status $(<out)" '0 '
  mkdir src/c
  mv src/a/two.c src/c
  mv tests/x/{all,new}.bats
  belongs --check
  is "$status" 1
  said out 'src/c/two.c belongs to no test'
  said out 'no file matches src/a/two\*'
  said out 'make quick has no tests/x/all.bats'
  said out 'tests/x/new.bats is in no row'
}
