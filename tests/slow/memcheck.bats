#!/usr/bin/env bats
# rlock under valgrind: no error, and nothing lost, on its usual ways and some
# others.  (The sanitizers go all ways: make sanitize.)

load ../lib/rlock

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  unset MALLOC_PERTURB_ MALLOC_CHECK_
}

teardown() { rlock_teardown; }

# checked STATUS ARGUMENTS...: rlock ends with it, and valgrind has no complaint.
# Time goes slowly there: leases and limits are long.
checked() {
  local want=$1 status=0
  shift
  valgrind -q --error-exitcode=99 --leak-check=full --errors-for-leak-kinds=definite,indirect \
    --child-silent-after-fork=yes --log-file="$T/valgrind.%p" \
    "$RLOCK" --connect-timeout 20s --command-timeout 20s "$@" >"$T/out" 2>"$T/err" ||
    status=$?
  cat "$T"/valgrind.* "$T/err"
  [[ $status == "$want" && ! $(cat "$T"/valgrind.*) ]]
}

@test "memcheck finds no errors with free and busy locks, reports, metrics and logs" {
  checked 7 -u "unix://$REDIS_SOCK" -k "$K" --report "$T/report" --metrics "$T/metrics" \
    --log json -v -- sh -c 'exit 7'
  checked 0 -u "redis://127.0.0.1:$REDIS_PORT" -k "$K" --fence --once 1m --note x -- true
  checked 0 -u "redis://127.0.0.1:$REDIS_PORT" -k "$K" --once 1m -- true
  r set "lock:$K" foreign px 60000 >/dev/null
  checked 75 -n -k "$K" -- true
  checked 75 -w 700ms -k "$K" -- true
  checked 75 -n -s -k "$K" -- true
}

@test "memcheck finds no errors in a wait, a renewal, a loss, a timeout or a missing command" {
  r set "lock:$K" foreign px 1500 >/dev/null
  checked 0 -w 30 -t 3 -k "$K" -- sleep 1.5
  checked 76 -t 3 -k "$K" -c "'$REDIS_CLI' -s '$REDIS_SOCK' del 'lock:$K' >/dev/null; sleep 5"
  checked 124 --max-run 200ms -k "$K" -- sleep 5
  checked 127 -k "$K" -- /nowhere
}

@test "memcheck finds no errors with shared locks, slots, nested runs and local locks" {
  checked 0 -s -k "$K" -- true
  checked 0 -j 3 -k "$K" -- true
  checked 0 -k "$K" -- "$RLOCK" -k "$K" -- true
  checked 0 -u "local:$T" -k "$K" --once 1m -- true
}

@test "memcheck finds no errors in --acquire, --status, --doctor and the other actions" {
  local token
  checked 0 --acquire -t 60 "$K"
  token=$(cat "$T/out")
  checked 0 --status "$K"
  checked 0 --status --json "$K"
  checked 0 --list
  checked 0 --renew -t 60 --token "$token" "$K"
  checked 0 --release --token "$token" "$K"
  checked 1 --release --token "$token" "$K"
  checked 1 --break "$K"
  checked 0 --doctor
}

@test "memcheck finds no errors with bad usage, an unreachable server, --help and --version" {
  checked 64 -k ''
  checked 64 -u nonsense:// -k "$K" -- true
  checked 69 -n --connect-timeout 1 -u unix:///nowhere -k "$K" -- true
  checked 0 --help
  checked 0 --version
}
