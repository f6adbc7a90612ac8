#!/usr/bin/env bats
# .ci/run, in a small tree in which make is a stand-in.
# shellcheck disable=SC2016

load ../lib/rlock
load ../docs/docs

# The stand-in logs each call.  Each of three targets has a test file, whose TAP is in `results`.
# A target fails if `failing` names it, and hangs if `hanging` does.
setup() {
  rlock_setup
  cd "$T" || return
  mkdir -p .ci bin tests/lib results
  cp "$RLOCK_TESTS/../.ci/run" .ci
  cp "$RLOCK_TESTS"/lib/{processors.sh,count.awk} tests/lib
  here .ci/unusual-host 'exec "$@"'
  here bin/make 'echo "$*" >>calls' \
    '! grep -qxF -e "$1" hanging || { echo $$ >>hanging.pid; exec sleep 60; }' \
    '[ ! -e "results/$1" ] || { mkdir build/tap && cp "results/$1" "build/tap/x-$1.bats.tap" &&
      awk -v strict=1 -f tests/lib/count.awk build/tap/*.tap >build/tap/summary; } || exit' \
    '! grep -qxF -e "$1" failing'
  printf '%s\n' 1..2 'ok 1' 'ok 2' | tee results/{check,check-rest,check-slow} >/dev/null
  touch failing hanging
  PATH=$T/bin:$PATH
}
teardown() { rlock_teardown; }

# parts_in JOB: prints the parts that this job of the workflow runs.
parts_in() { yaml "$RLOCK_TESTS/../.github/workflows/test.yml" "jobs.$1.strategy.matrix.part" | xargs; }

@test "a run installs first, runs each step once, and adds up the counts" {
  try .ci/run
  is "$status ${lines[-1]}" '0 6 passed, 0 failed'
  is "$(sort calls | uniq -d)" ''
  is "$(sed '1,/^test-programs$/d' calls | grep -c ^deps)" 0
  is "$(grep -cE '^ci: +[0-9]+ s  (\.ci/unusual-host )?make ' <<<"$output")" "$(lines calls)"
}

@test "a run goes on after a failure, repeats nothing, and lists each failed step and test at its end" {
  .ci/run >/dev/null
  mv calls all
  printf '%s\n' 1..2 'not ok 1 it locks' 'ok 2' >results/check
  printf '%s\n' 1..2 'ok 1' 'ok 2 it waits # skip no cron' >results/check-slow
  printf '%s\n' deps-musl lint >failing

  try .ci/run
  is "$status ${lines[-1]}" '1 4 passed, 2 failed'
  diff <(sort all) <(sort calls)
  diff <(sed '1,/ in all, /d; $d' <<<"$output" | LC_ALL=C sort) - <<'END'
ci:   failed: x/check.bats: 1 it locks
ci:   skipped: x/check-slow.bats: 2 it waits # skip no cron
ci: failed: make check
ci: failed: make check-slow
ci: failed: make deps-musl
ci: failed: make lint
END
}

@test "a failed step without tests counts as a failure" {
  echo sim-rounds >failing
  try .ci/run sim
  is "$status ${lines[-1]}" '1 0 passed, 1 failed'
}

@test "a step fails the run even if its failure cannot be written down" {
  local step
  for step in lint check-musl; do
    here bin/make "[ \"\$1\" != $step ] || { rm -r build/ci; exit 1; }"
    try .ci/run lint musl
    is "$step $status" "$step 1"
  done
}

@test "a run that is stopped fails, and ends the steps beside it" {
  echo lint >hanging
  bg .ci/run lint >out
  wait_pidfile hanging.pid
  kill -TERM "$PID"
  ended "$PID"
  not is "$status" 0
  said out '^ci: failed: the run was interrupted$'
  wait_gone "$(<hanging.pid)"
}

@test "the fuzzers get new inputs only for a release, which also runs every other step" {
  .ci/run >/dev/null
  mv calls usual
  .ci/run release >/dev/null
  is "$(grep ^fuzz usual)" 'fuzz FUZZ_RUNS=0'
  said calls '^fuzz$'
  is "$(comm -23 <(sort usual) <(sort calls))" ''
}

@test "the workflow runs each part, and any other name is refused" {
  try .ci/run lint chek
  is "$status $output" "64 ci: no such part: chek (the parts: $(parts_in bookworm); for a release: $(parts_in release))"
  not test -e calls
}

@test "make quick can name each part for a release, and no other" {
  is "$(sed 's/#.*//' "$RLOCK_TESTS/belongs.txt" | grep -o '@[a-z]*' | tr -d @ | sort -u | xargs)" "$(parts_in release)"
}
