#!/usr/bin/env bats
# What a run costs rlock itself, in figures that no other load of the machine
# moves: instructions, system calls and page faults.  Each limit is 5 % above what was
# measured with glibc 2.36.  What is sent is in cost.bats; times are in `make bench`.
# The environment is empty but for what counts: its length is in the figures.

load ../lib/net

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }
setup() {
  net_setup
  AT=127.0.0.1:$REDIS_PORT
  unset MALLOC_PERTURB_ MALLOC_CHECK_
}
teardown() { net_teardown; }

# bare COMMAND...: with as little environment as it runs with.
bare() { env -i PATH=/usr/bin:/bin LC_ALL=C "$@"; }

# instructions URL: of a run of true, by both processes of rlock, from main on.  The
# dynamic loader runs before main, and what it needs differs from system to system.
instructions() {
  # A figure contains all that came before the fork.  So the front begins to count
  # after it.  The worker has the largest one; a short child of it may have one, too.
  rm -f "$T"/callgrind.*
  bare valgrind --tool=callgrind --callgrind-out-file="$T/callgrind.%p" \
    --toggle-collect=main --zero-before=front_guard_worker \
    "$RLOCK" -u "$1" -k "$K" -- /bin/true >"$T/out" 2>"$T/err" || return 1
  awk '/^summary:/ { if (!least || $2 < least) least = $2; if ($2 > most) most = $2 }
    END { print least + most }' "$T"/callgrind.*
}

# system_calls URL: the same, without those of the command, and without those by which
# some versions of libc block all signals while they fork.  On a busy machine two
# events that usually come together may take one call more each, so the least of
# ten runs counts.
system_calls() {
  for _ in 1 2 3 4 5 6 7 8 9 10; do
    bare strace -f -qq -o "$T/strace" "$RLOCK" -u "$1" -k "$K" -- /bin/true || return 1
    awk '/rt_sigprocmask\(SIG_(BLOCK, ~\[\]|SETMASK, ~)/ { next }
      !command[$1] && $2 ~ /^[a-z0-9_]+\(/ { n++ }
      $2 ~ /^execve\("\/bin\/true"/ { command[$1] = 1 }
      END { print n }' "$T/strace"
  done | sort -n | head -1
}

# page_faults COMMAND...: of all its processes.  Where the kernel puts the program and
# the libraries is worth a few, so the least of twenty runs counts.
page_faults() {
  # The kernel maps neighbouring pages of a file at once, but only if they are in its cache.
  ldd "$1" | grep -o '/[^ ]*' | xargs cat "$1" >/dev/null
  bare python3 -I -S -c '
import os, sys
least = sys.maxsize
for _ in range(20):
    pid = os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ)
    _, status, usage = os.wait4(pid, 0)
    if status:
        sys.exit(1)
    least = min(least, usage.ru_minflt)
print(least)' "$@"
}

_few_page_faults() {
  n=$(page_faults "$RLOCK" -u "unix://$REDIS_SOCK" -k "$K" -- /bin/true)
  n=$((n - $(page_faults /bin/true)))
  ((n <= 112))
}

@test "an uncontended run takes rlock at most 65,000 instructions" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers would be in the figure'
  local url n
  for url in "unix://$REDIS_SOCK" "redis://$AT"; do
    n=$(instructions "$url")
    echo "# ${url%%:*}: $n instructions" >&3
    within 30000 "$n" 65000
  done
  no_trace
}

# Most of the time that the dynamic loader takes is for these.
@test "the dynamic loader has at most 165 symbols of rlock to look up" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers would be in the figure'
  local n
  n=$(readelf -W --dyn-syms "$RLOCK" | grep -c ' UND [^ ]')
  echo "# $n symbols" >&3
  within 1 "$n" 165
}

@test "an uncontended run takes rlock at most 108 system calls" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers would be in the figure'
  local url n
  for url in "unix://$REDIS_SOCK" "redis://$AT"; do
    n=$(system_calls "$url")
    echo "# ${url%%:*}: $n system calls" >&3
    within 30 "$n" 108 || { cat "$T/strace"; false; }
  done
  no_trace
}

# Each takes as long as several system calls.  Many are for pages that the front or the
# worker writes to after the fork, and that are copied then.
@test "an uncontended run takes rlock at most 112 page faults" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers would be in the figure'
  local n
  # Other processes can only add to the figure, for example by taking memory.
  wait_until 30 _few_page_faults || true
  echo "# $n page faults" >&3
  within 50 "$n" 112
  no_trace
}
