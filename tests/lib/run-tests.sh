#!/bin/bash
# run-tests.sh TAPDIR PART...: run tests by prove and count them.
#
# A PART is a folder of tests (unit, run, tests/lock) or one test file
# (tests/lock/take.bats, tests/unit/test_parse.c).  What each file said stays
# in TAPDIR/NAME.tap; the last line is "N passed, N failed".
#
# Environment: RLOCK (the binary), RLOCK_BUILD (where the unit tests are), JOBS,
# SKIPS_AS_FAILS=1 (a skipped test is a failure; .ci/run sets it: what a test
# needs beyond packages, root above all, it has there), BATS_TEST_TIMEOUT,
# RLOCK_FILE_TIMEOUT (the seconds after which a file is stopped),
# RLOCK_TITLE (only the tests whose title matches this regular expression), and
# LARGE=1 (large inputs; if a file tags some tests as large, only those run).
set -u
[[ -d /usr/bin/core_perl ]] && PATH=$PATH:/usr/bin/core_perl # prove, on Arch

tap_dir=$1
shift
rm -rf "$tap_dir" && mkdir -p "$tap_dir" || exit 71
RLOCK_TAP_DIR=$(cd "$tap_dir" && pwd)
export RLOCK_TAP_DIR

here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
# prove, make, LD_PRELOAD and many tests would split a path at a space, a colon or a quote.  If a
# path has such a character, the tests reach the source and the build through symbolic links.
if [[ $here$RLOCK_BUILD == *[^A-Za-z0-9/._-]* ]]; then
  links=$(mktemp -d /tmp/rlock.XXXXXX) || exit 71
  trap 'rm -rf "$links"' EXIT
  chmod 755 "$links" && ln -s "${here%/tests/lib}" "$links/source" &&
    ln -s "$RLOCK_BUILD" "$links/build" && cd "$links/source" || exit 71
  RLOCK=${RLOCK/#"$RLOCK_BUILD"\//$links/build/}
  here=$PWD/tests/lib RLOCK_BUILD=$links/build
fi
export RLOCK_TESTS=${here%/*} RLOCK_PROGS=$RLOCK_BUILD/progs
# What the caller's environment says about servers is not for the tests.
unset RLOCK_URL RLOCK_PREFIX RLOCK_TTL RLOCK_TOKENS RLOCK_HISTORY REDISCLI_AUTH VALKEYCLI_AUTH
unset RLOCK_KEY RLOCK_TOKEN RLOCK_FENCE RLOCK_SLOT RLOCK_SHARD
export RLOCK_CONFIG=/dev/null
# Nor are the flags of a make that runs them: some run make themselves.
unset MAKEFLAGS MFLAGS MAKELEVEL MAKEOVERRIDES B SAN CFLAGS WERROR
# With these, a test of `make install` would write to the machine's own directories.
unset DESTDIR PREFIX BINDIR MANDIR DATADIR TMPFILESDIR BASHCOMPDIR ZSHCOMPDIR FISHCOMPDIR
# These change what rlock or a shell prints.  A test that is about one of them sets it.
unset CI NO_COLOR COLUMNS LINES TZ CRON_TZ CDPATH BASH_ENV ENV POSIXLY_CORRECT
export TERM=xterm
# The tests read the messages and numbers of other programs.
unset LANGUAGE LOCPATH "${!LC_@}"
export LANG=C.UTF-8
# Other users have to read the files that a test creates.
umask 022
# python3 may be a script that looks for the real one: a dozen processes each time.
python=$(python3 -I -S -c 'import sys; print(sys.executable)' 2>/dev/null) &&
  [[ $(type -P python3) != "$python" ]] && PATH=${python%/*}:$PATH
# In a chroot that is no mount point the propagation of mounts can't be changed.
# Go on without that only if no mount is shared: the tests mount over /dev and /etc.
unshare -m true 2>/dev/null || grep -q ' shared:' /proc/self/mountinfo ||
  export RLOCK_PROPAGATION=unchanged

files=()
add_part() {
  local part=${1%/} found
  part=${part#./}
  part=tests/${part#tests/}
  [[ -e $part || -e $part.c ]] || { echo "no such tests: $part" >&2; exit 64; }
  case $part in
  tests/unit)
    for found in "$part"/test_*.c; do
      [[ -e $found ]] && files+=("$RLOCK_BUILD/unit/$(basename "$found" .c)")
    done
    ;;
  tests/unit/*) files+=("$RLOCK_BUILD/unit/$(basename "$part" .c)") ;;
  *)
    while IFS= read -r found; do
      files+=("$found")
    done < <(find "$part" -name '*.bats' | LC_ALL=C sort)
    ;;
  esac
}
for part; do
  add_part "$part"
done

# what_failed TAP...: prove does not show what the failed tests printed.  A unit test prints its
# failed checks before its result, and bats after it.
what_failed() {
  awk 'FNR == 1 { show = shown = 0 }
    /^(not )?ok / { show = /^not/; if (show) { shown = 1; print "\n" FILENAME } }
    /^# exit [1-9]/ && !shown { print "\n" FILENAME "\n" $0 }
    /^# tests\/unit\// { checks = checks $0 "\n"; next }
    show && !/^# (exit [0-9]+$|took [0-9]+ s;)/ && !/^1\.\./
    /^(not ok |# exit )/ { printf "%s", checks; checks = "" }' "$@" /dev/null
  echo
}

status=0
shopt -s nullglob
if ((${#files[@]})); then
  tools=(prove)
  [[ ${files[*]} != *.bats* ]] || tools+=(bats)
  for tool in "${tools[@]}"; do
    command -v "$tool" >/dev/null || { echo "no $tool: make deps-check" >&2; exit 69; }
  done
  # Only the tests that start no rlock can run without this program.
  guard=("$RLOCK_BUILD/progs/no_system_log")
  [[ -x ${guard[0]} ]] || guard=()
  "${guard[@]}" prove -j"${JOBS:-2}" --exec "bash $here/run-one.sh" "${files[@]}" </dev/null || status=$?
else
  echo "no tests in: $*"
fi
((status == 0)) || what_failed "$RLOCK_TAP_DIR"/*.tap
awk -v strict="${SKIPS_AS_FAILS:-0}" \
  -v allowed="skip.*shallow clone|skip.*micromamba is not installed${RLOCK_SANITIZE:+|skip.*sanitizers}" -f "$here/count.awk" \
  "$RLOCK_TAP_DIR"/*.tap /dev/null >"$RLOCK_TAP_DIR/summary" || status=1
cat "$RLOCK_TAP_DIR/summary"
if [[ $(<"$RLOCK_TAP_DIR/summary") == '0 passed, 0 failed' ]]; then
  echo "no test ran${RLOCK_TITLE:+: no title matches $RLOCK_TITLE}" >&2
  exit 64
fi
exit "$status"
