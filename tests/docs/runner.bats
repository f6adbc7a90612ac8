#!/usr/bin/env bats
# tests/lib/run-tests.sh: how it counts failures.  The test files here
# are shell scripts that print TAP, and run by a stand-in for bats.

load ../lib/wait

setup() {
  T=$BATS_TEST_TMPDIR
  mkdir -p "$T/bin" "$T/tests/lock"
  cd "$T" || return
  export -n BATS_TEST_TIMEOUT # see run-one.sh
  # shellcheck disable=SC2016
  printf '#!/bin/sh\nexec sh "$2"\n' >bin/bats
  chmod 755 bin/bats
  echo 'echo 1..1; echo ok 1' >tests/lock/good.bats
}
teardown() { show_last_result; }

FAILS='echo 1..1; echo not ok 1; echo "# at first"; exit 1'
UNSTEADY="if [ -e seen ]; then echo 1..1; echo ok 1; else touch seen; $FAILS; fi"

# tests EXPECTED: the exit status and the last line.
tests() {
  run env PATH="$T/bin:$PATH" RLOCK_BUILD="$T" \
    bash "$RLOCK_TESTS/lib/run-tests.sh" "$T/tap" lock
  echo "$output"
  [[ "$status ${lines[-1]}" == "$1" ]]
}

@test "a file that would pass at its second try is a failure, with what it said" {
  echo "$UNSTEADY" >tests/lock/shaky.bats
  tests '1 1 passed, 1 failed'
  [[ $output == *'shaky.bats'*'at first'* ]]
}

@test "the count names each failed test, and each file that has ended early" {
  echo "${FAILS/not ok 1/not ok 1 it works}" >tests/lock/bad-one.bats
  echo 'echo 1..3; echo ok 1' >tests/lock/short.bats
  echo 'exit 3' >tests/lock/silent.bats
  tests '1 2 passed, 4 failed'
  diff <(sort tap/summary) - <<'END'
2 passed, 4 failed
failed: lock/bad-one.bats: 1 it works
failed: lock/short.bats: 2 of its tests have no result
failed: lock/silent.bats: it has ended with status 3 after 0 tests
END
}

@test "the tests inherit no ignored signal" {
  echo 'echo 1..1; if grep -q "SigIgn.*[1-9a-f].\?.\?.\?$" /proc/self/status; then echo not ok 1; else echo ok 1; fi' >tests/lock/hup.bats
  trap '' HUP USR2
  tests '0 2 passed, 0 failed'
}

@test "the tests inherit none of the directories of make install" {
  local settings
  mapfile -t settings < <(sed -nE 's,^(PREFIX|[A-Z]+DIR) +\?=.*,\1=/elsewhere,p' "$RLOCK_TESTS/../Makefile")
  [[ ${settings[*]} == PREFIX=*' BINDIR='* ]]
  export DESTDIR=/elsewhere "${settings[@]}"
  echo 'echo 1..1; if env | grep =/elsewhere; then echo not ok 1; else echo ok 1; fi' >tests/lock/install.bats
  tests '0 2 passed, 0 failed'
}

@test "the tests have no controlling terminal, even if make check has one" {
  echo 'echo 1..1; if (: </dev/tty) 2>/dev/null; then echo not ok 1; else echo ok 1; fi' >tests/lock/tty.bats
  run env PATH="$T/bin:$PATH" RLOCK_BUILD="$T" python3 -I -S -c 'import pty, sys; pty.spawn(sys.argv[1:])' \
    bash "$RLOCK_TESTS/lib/run-tests.sh" "$T/tap" lock </dev/null
  [[ $output == *'2 passed, 0 failed'* ]]
}

@test "a failed test names its line, although bats does not trace each command" {
  printf '%s\n' "load $RLOCK_TESTS/lib/rlock" 'setup() { rlock_setup; }' \
    'inner() {' 'true' 'is 1 2' 'true' '}' \
    '@test function {' 'inner' 'true' '}' \
    '@test condition {' 'run true' '[[ a == b ]]' 'true' '}' >lines.bats
  run bats --tap lines.bats
  echo "$output"
  [[ $output == *'not ok 1'*'line 5,'*'line 9)'*'not ok 2'*'line 14)'* ]]
}

@test "a failure in setup_file names its line" {
  printf '%s\n' "load $RLOCK_TESTS/lib/rlock" 'setup_file() {' 'true' 'is 1 2' 'true' '}' \
    '@test any {' 'true' '}' >lines.bats
  run bats --tap lines.bats
  [[ $output == *'setup_file failed'*"lines.bats, line 4)"*"\`is 1 2' failed"* ]]
}

@test "a failed test shows the last status and output, even if its check does not" {
  # shellcheck disable=SC2016
  printf '%s\n' "load $RLOCK_TESTS/lib/rlock" 'setup() { rlock_setup; }' 'teardown() { rlock_teardown; }' \
    '@test bare {' 'try sh -c "echo $((6 * 7)); exit 3"' '[[ $status == 0 ]]' '}' >bare.bats
  run bats --tap bare.bats
  [[ $output == *$'\n# last status: 3\n# last output:\n# 42' ]]
}

@test "with LARGE, a file that tags some tests as large runs only those" {
  rm bin/bats
  printf '%s\n' '@test small {' true '}' '# bats test_tags=large' '@test large {' false '}' >tests/lock/tags.bats
  printf '%s\n' '@test untagged {' true '}' >tests/lock/good.bats
  LARGE='' tests '1 2 passed, 1 failed'
  LARGE=1 tests '1 1 passed, 1 failed'
}

@test "in a path with a space, a colon or a quote, the tests get paths without them" {
  local tree="$T/it's my: work"
  mkdir -p "$tree/tests/lock" "$tree/build"
  ln -s "$RLOCK_TESTS/lib" "$tree/tests"
  echo 'the program' >"$tree/build/rlock"
  cat >"$tree/tests/lock/paths.bats" <<END
echo 1..1
cat \$RLOCK >"$T/seen" && ls \$RLOCK_TESTS/lock \$PWD/tests/lock \$RLOCK_BUILD/rlock >&2 && echo ok 1
echo \$PWD >"$T/link"
END
  cd "$tree"
  run env PATH="$T/bin:$PATH" RLOCK_BUILD="$tree/build" RLOCK="$tree/build/rlock" \
    bash tests/lib/run-tests.sh build/tap lock
  [[ "$status ${lines[-1]} $(<"$T/seen")" == '0 1 passed, 0 failed the program' ]]
  [[ -s build/tap/lock-paths.bats.tap && ! -L $(<"$T/link") ]]
}

@test "TITLE picks a test by a title that begins with a dash, and a failure says what it took" {
  rm bin/bats
  printf '%s\n' '@test "-w waits" {' 'echo took 5 ms' false '}' '@test other {' true '}' >tests/lock/good.bats
  RLOCK_TITLE='-w wait' tests '1 0 passed, 1 failed'
  [[ $output == *'took 5 ms'* ]]
}

@test "TITLE may match nothing in some files, but not in all" {
  rm bin/bats
  printf '%s\n' '@test one {' true '}' >tests/lock/good.bats
  printf '%s\n' '@test two {' true '}' >tests/lock/other.bats
  RLOCK_TITLE=one tests '0 1 passed, 0 failed'
  RLOCK_TITLE=three tests '64 no test ran: no title matches three'
}

@test "a misspelled unit test is not a failed one" {
  RLOCK_BUILD=$T run bash "$RLOCK_TESTS/lib/run-tests.sh" "$T/tap" ./unit/test_bfu.c
  [[ "$status $output" == '64 no such tests: tests/unit/test_bfu.c' ]]
}

@test "a failed unit test shows its check, which it prints before its result" {
  echo 'echo "# tests/unit/test_a.c:7: n is 1, not 2"; echo not ok 1; echo 1..1' >tests/lock/unit.bats
  tests '1 1 passed, 1 failed'
  [[ $output == *$'not ok 1\n# tests/unit/test_a.c:7: n is 1, not 2'* ]]
}

@test "a file that hangs names its test" {
  printf '%s\n' 'echo 1..3; echo ok 1; exec sleep 60' '@test "first" {' '@test "it hangs" {' \
    '@test "third" {' >tests/lock/good.bats
  run env PATH="$T/bin:$PATH" RLOCK_BUILD="$T" RLOCK_FILE_TIMEOUT=3 \
    bash "$RLOCK_TESTS/lib/run-tests.sh" "$T/tap" lock
  [[ "$status $output" == '1 '*$'not ok 2 it hangs\n# no result: the file was stopped after 3 s'* ]]
}

@test "a file with the tag long has four times the time limit" {
  printf '%s\n' '# bats file_tags=long' 'echo 1..1; exec sleep 60' '@test "it hangs" {' >tests/lock/good.bats
  run env PATH="$T/bin:$PATH" RLOCK_BUILD="$T" RLOCK_FILE_TIMEOUT=1 \
    bash "$RLOCK_TESTS/lib/run-tests.sh" "$T/tap" lock
  [[ "$status $output" == '1 '*$'not ok 1 it hangs\n# no result: the file was stopped after 4 s'* ]]
}

# built_for PARTS: prints the programs that `make check T=PARTS` would build, on one line.
built_for() {
  make -n -C "$RLOCK_TESTS/.." B="$T/build" check T="$1" | grep -oE -e "-o $T/build/[^ ]*" |
    sed "/\.o$/d; s,.*/build/,," | sort | xargs
}

@test "make check T=FILE builds only the programs that this file needs" {
  local units=("$RLOCK_TESTS"/unit/test_*.c)
  [[ $(built_for tests/unit/test_buf.c) == unit/test_buf ]]
  [[ $(built_for ./tests/unit/test_buf.c) == unit/test_buf ]]
  [[ $(built_for unit/ | wc -w) == "${#units[@]}" ]]
  [[ $(built_for sim/sim.bats) == 'sim/bugs/no-renewal/sim sim/sim' ]]
  [[ $(built_for sim) == 'sim/bugs/no-renewal/sim sim/compare sim/sim sim/stopped_clock.so' ]]
  run built_for lock/display.bats
  [[ $output == 'progs/ask '*' rlock' && ! $output =~ unit/|sim/|chaos/|periods ]]
  [[ $(built_for 'lock docs') == *' progs/periods '* ]]
}

# files_of VARIABLE: prints the test files in this list of tests.mk, one a line.
files_of() {
  make -s -C "$RLOCK_TESTS/.." --eval "files: ; @printf '%s\\n' \$(call test-files,\$($1))" files | sort
}

@test "make sanitize and make check-rest run each file of make check-all once" {
  diff <(files_of ALL_PARTS) <({ files_of SANITIZED_PARTS; files_of REST_PARTS; } | grep -v ^chaos/ | sort)
  files_of ALL_PARTS | grep -x lock/queue.bats
}

@test "a file in which the sanitizers skip a test or a check also runs without them" {
  cd "$RLOCK_TESTS"
  grep -l 'RLOCK_SANITIZ[E]' -- */*.bats | sort >"$T/skipping"
  grep -x run/front.bats "$T/skipping"
  [[ ! $({ files_of CHECK_PARTS; files_of REST_PARTS; } | sort | comm -23 "$T/skipping" -) ]]
}

# files_at_a_time PROCESSORS [MAKE ARGUMENTS...]
files_at_a_time() {
  printf '#!/bin/sh\necho %s\n' "$1" >bin/nproc
  chmod 755 bin/nproc
  # shellcheck disable=SC2016
  env -u JOBS CGROUPS="$T/cgroups" PATH="$T/bin:$PATH" make -s -C "$RLOCK_TESTS/.." check CHECK_NEEDS= \
    RUN_TESTS='echo $(TEST_JOBS); :' "${@:2}"
}

@test "make check runs at most 16 files at a time, unless JOBS asks for more" {
  [[ $(files_at_a_time 2) == 12 ]]
  [[ $(files_at_a_time 96) == 16 ]]
  [[ $(files_at_a_time 96 JOBS=40) == 40 ]]
}

@test "make check runs fewer files at a time under a CPU quota, with cgroup v2 or v1" {
  mkdir -p cgroups/cpu
  echo max 100000 >cgroups/cpu.max
  echo -1 >cgroups/cpu/cpu.cfs_quota_us
  echo 100000 >cgroups/cpu/cpu.cfs_period_us
  [[ $(files_at_a_time 96) == 16 ]]
  echo 150000 100000 >cgroups/cpu.max
  [[ $(files_at_a_time 96) == 12 ]]
  [[ $(files_at_a_time 1) == 6 ]]
  echo 50000 >cgroups/cpu/cpu.cfs_quota_us
  [[ $(files_at_a_time 96) == 6 ]]
}

@test "make check-packages builds in parallel, and shares the jobs of a make -j" {
  local make=(make -s -C "$RLOCK_TESTS/.." check-packages BATS_NEEDS= RUN_TESTS=: MAKE=echo JOBS=5)
  run "${make[@]}"
  [[ $status == 0 && $output == *'-j5 release'*'-j5 static TLS=0' ]]
  run "${make[@]}" -j2
  [[ $status == 0 && $output == *' release'*' static TLS=0' && $output != *-j* ]]
}
