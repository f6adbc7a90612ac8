# shellcheck shell=bash
# What is set here is read by the tests; the shells within expand for themselves.
# shellcheck disable=SC2016,SC2034
# rlock.bash: what all tests share.
#
#   load ../lib/rlock       (it loads redis.bash, wait.bash and timers.bash)
#   setup_file()    { redis_start; }
#   teardown_file() { redis_stop; }
#   setup()         { rlock_setup; }
#   teardown()      { rlock_teardown; }
#
# A test finds K (a key of its own), L (the key on the server), Q (its queue)
# and T (a folder of its own).

# shellcheck source=tests/lib/redis.bash
source "${BASH_SOURCE[0]%/*}/redis.bash"
# shellcheck source=tests/lib/timers.bash
source "${BASH_SOURCE[0]%/*}/timers.bash"

rlock_setup() {
  trace_failures_only
  # An earlier test may have failed while the file's server was down or frozen.
  [[ ! -d ${REDIS_DIR:-} ]] || redis_revive
  K=k$BATS_TEST_NUMBER
  L=lock:$K
  Q="rlock:queue:{$L}"
  T=$BATS_TEST_TMPDIR
  STARTED=() TEST_BEGAN=${EPOCHREALTIME/[.,]/}
  export K L Q T
  export SH_HOLD='echo $$ >"$0"; exec sleep 30'
}

# What bg has started, and is still there, ends; of rlock also the command.  After a failure,
# it prints the last result, and the end of the files in T that have collected stderr.
rlock_teardown() {
  local pid
  show_last_result
  if has_failed && [[ -d ${T:-} ]]; then
    find "$T" -maxdepth 1 -type f -name '*err' ! -empty -exec tail -v -n 20 {} + || true
  fi
  for pid in ${STARTED[@]+"${STARTED[@]}"}; do
    kill_if_ours KILL "$pid"
    wait "$pid" 2>/dev/null || true # so that the shell does not tell of it
  done
}

# kill_if_ours SIGNAL PID: for a process that may have ended long ago.  On many cores, the tests use
# all process IDs within seconds, so the ID may belong to a stranger by now.
kill_if_ours() { _is_over "$2" || kill "-$1" "$2" 2>/dev/null || true; }

# A process of this test is a child of its shell, or has its directory in the environment.
_is_over() {
  local state parent
  _wait_look "$1" || return 0
  [[ $state != [ZX] ]] || return 0
  ((parent != BASHPID)) || return 1
  ! grep -qsz "=${BATS_TEST_TMPDIR:-/nonexistent}\$" "/proc/$1/environ"
}

# rl OPTIONS...: rlock on the lock K.
rl() { "$RLOCK" -k "$K" "$@"; }

# bg COMMAND...: in the background, with PID set to its process.  bats and the
# shell give a background process INT and QUIT ignored: not here.  Descriptor 3
# is bats' own, which would wait for its end.  COMMAND is a program, or rl.
bg() {
  [[ $1 != rl ]] || set -- "$RLOCK" -k "$K" "${@:2}"
  env --default-signal=INT,QUIT "$@" 3>&- &
  PID=$!
  STARTED+=("$PID")
}

# hold [RLOCK OPTIONS...]: hold the lock K; sets HOLDER (the front, the process
# that the caller starts), CMD (the command, a sleep of 30 s), which is running when
# hold returns, and WORKER, whose number is that of the command's process group.
hold() {
  rm -f "$T/hold.pid"
  bg "$RLOCK" -k "$K" "$@" -- sh -c "$SH_HOLD" "$T/hold.pid"
  HOLDER=$PID
  CMD=$(wait_pidfile "$T/hold.pid")
  WORKER=$(worker_of "$HOLDER")
}

# hold_as NAME [RLOCK OPTIONS...]: for a test with several holders, or one that chooses the exit
# status.  It holds the lock K with a command that runs until `finish NAME`, or for 300 s.  It sets
# PID and PID_NAME to the front.  The command's process ID is in $T/NAME.pid, and what rlock prints
# is in $T/NAME.out and $T/NAME.err.
hold_as() {
  local name=$1
  shift
  mkdir -p "$T/.bells" # hidden from tests that read all files in T
  [[ -p $T/.bells/$name ]] || mkfifo "$T/.bells/$name"
  # The command opens the pipe before it looks at the file, so it cannot miss a finish.
  bg rl "$@" -- bash -c 'exec 8<>"${1%/*}/.bells/${1##*/}"; echo $$ >"$1.pid"
    [ -s "$1.go" ] || read -rt 300 -u 8
    read -r status <"$1.go" && exit "$status"' hold "$T/$name" >"$T/$name.out" 2>"$T/$name.err"
  printf -v "PID_$name" %s "$PID"
  wait_pidfile "$T/$name.pid" >/dev/null
}

# finish NAME [STATUS]: make that command exit, by default with 0.  It does not wait for that.
finish() {
  echo "${2:-0}" >"$T/$1.go.new"
  mv "$T/$1.go.new" "$T/$1.go"
  [[ ! -p $T/.bells/$1 ]] || echo 1<>"$T/.bells/$1"
}

# id_of [NOTE]: prints the ID of the holder of K that has this note, or none.
id_of() {
  "$RLOCK" --status --json -- "$K" | jq -er --arg note "${1:-}" '.holders[] | select((.note // "") == $note).id'
}

# hang PID FILE: stop it as a debugger does, which nobody can undo, until it is
# killed; say so in FILE.
hang() {
  local PID
  bg python3 -I -S -c '
import ctypes, os, sys
libc = ctypes.CDLL(None, use_errno=True)
libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]
pid = int(sys.argv[1])
if libc.ptrace(16, pid, None, None) == -1: # PTRACE_ATTACH
    sys.exit(os.strerror(ctypes.get_errno()))
os.waitpid(pid, 0x40000000)
open(sys.argv[2], "w").write("hangs\n")
os.waitpid(pid, 0x40000000)' "$1" "$2"
}

# let_go: end what hold has started, and wait for its end.
let_go() {
  kill -TERM "$HOLDER"
  ended "$HOLDER"
}

# ended PID [SECONDS]: wait for its end; sets status.
ended() {
  wait_until "${2:-$WAIT_BOUND}" _is_over "$1" || return 1
  status=0
  wait "$1" || status=$?
}

# times_out timeout ARGUMENTS...: its time runs out once the command has written $T/cmd.pid.
times_out() {
  rm -f "$T/cmd.pid"
  bg "$@"
  wait_file "$T/cmd.pid"
  # Until timeout has returned from fork(2), it would exit without signaling its child.
  wait_until "$WAIT_BOUND" _wait_state "$PID" S
  kill -ALRM "$PID"
  ended "$PID"
}

# try COMMAND...: as bats' run, without its warnings about a 127; sets status,
# output and lines, and TOOK, the milliseconds that it took.
try() {
  local from=${EPOCHREALTIME/[.,]/}
  status=0
  output=$("$@" 2>&1) || status=$?
  measured $((from / 1000))
  lines=()
  [[ -z $output ]] || mapfile -t lines <<<"$output"
}

# to_files COMMAND...: with its stdout in $T/out and its stderr in $T/err.  `try to_files COMMAND`
# is for a test that tells the two apart.
to_files() { "$@" >"$T/out" 2>"$T/err"; }

# unwrapped COMMAND...: joins the lines that --status wraps after a comma.  Where it wraps them depends
# on the names of the user and the host.
unwrapped() {
  "$@" | unwrap
  return "${PIPESTATUS[0]}"
}

unwrap() { sed -z 's/,\n \{11\}/, /g'; }

# bare COMMAND...: with an empty environment, except for what keeps the machine's /etc/rlock.conf out.
bare() {
  if [[ -e /etc/rlock.conf ]]; then
    env -i RLOCK_CONFIG=/dev/null "$@"
  else
    env -i "$@"
  fi
}

# is GOT WANTED: compare, and say so when they differ.
is() {
  [[ $1 == "$2" ]] || { printf 'got %q, wanted %q\n' "$1" "$2" >&2; return 1; }
}

# between LOW NUMBER HIGH
between() {
  if [[ ! $2 =~ ^-?[0-9]+$ ]] || (($2 < $1 || $2 > $3)); then
    echo "got '$2', wanted $1 to $3" >&2
    return 1
  fi
}

# test_age_ms: prints how long this test has been running, rounded up.
test_age_ms() { echo $(((${EPOCHREALTIME/[.,]/} - TEST_BEGAN) / 1000 + 2)); }

# left_of MS NUMBER: NUMBER is what is left of MS milliseconds that began during this test.
left_of() {
  local least=$(($1 - $(test_age_ms)))
  between $((least > 1 ? least : 1)) "$2" "$1"
}

# said FILE PATTERN: a line of the file matches (grep -E), now.
said() {
  has_line "$1" "$2" || { echo "$1 does not say '$2':"; cat "$1"; return 1; } >&2
}

# unsaid PATTERN FILE...: the files are there, and none of their lines matches.
unsaid() {
  (($# >= 2)) || { echo "unsaid: no file" >&2; return 1; }
  not grep -HE -e "$1" -- "${@:2}" >&2
}

# is_empty FILE...: the files are there, and empty.
is_empty() { [[ $# == 1 && -f $1 && ! -s $1 ]] || unsaid '' "$@"; }

# ran N: so many commands have added a line to $T/ran.
ran() {
  [[ -e $T/ran ]] || { is 0 "$1"; return; }
  is "$(lines "$T/ran")" "$1"
}

# refused STATUS PATTERN: the last `try to_files` has ended with this status and this message, and
# its command has not created $T/ran.
refused() {
  is "$status" "$1" && said "$T/err" "$2" && not test -e "$T/ran"
}

# no_key [KEY]: not there, now.
no_key() { is "$(r exists "${1:-$L}")" 0; }

# is_key [KEY]: there, now.
is_key() { is "$(r exists "${1:-$L}")" 1; }

# wait_waiters N: until so many stand in the queue of K.
wait_waiters() { wait_until "$WAIT_BOUND" _waiters "$1"; }

_waiters() { [[ $(r zcard "$Q") == "$1" ]]; }

# pass_ms MS: let so much time pass, where the fact is that nothing happens.
pass_ms() {
  local left until_us=$((${EPOCHREALTIME/[.,]/} + $1 * 1000))
  while left=$((until_us - ${EPOCHREALTIME/[.,]/})) && ((left > 0)); do
    printf -v left %d.%06d $((left / 1000000)) $((left % 1000000))
    _wait_pause "$left"
  done
}

# clock_ahead SECONDS: an rlock that was started with "${WITH_CLOCK[@]}" in front finds its clock
# so far ahead from now on.  Call it with 0 first.  It spares a test the wait for a long timer.
clock_ahead() {
  WITH_CLOCK=(env LD_PRELOAD="$RLOCK_PROGS/clock_ahead" CLOCK_AHEAD="$T/clock_ahead"
    ASAN_OPTIONS="${ASAN_OPTIONS:-}:verify_asan_link_order=0")
  truncate -s "$1" "$T/clock_ahead"
}

# alive PID: it has not ended.  Without a number, `not alive` fails, too.
alive() {
  [[ $1 =~ ^[0-9]+$ ]] || { echo "not a process ID: '$1'" >&2; return 126; }
  ! _wait_ended "$1"
}

# _no_process: the test has no process but its own shells, whose T is not in /proc.  One scan is not
# enough: if a process forks and exits during it, the parent is gone and the child is not listed.
_no_process() { ! _finds_process && ! _finds_process; }

_finds_process() { env -u T grep -qxzF "T=$T" /proc/[0-9]*/environ 2>/dev/null; }

# not COMMAND...: COMMAND answers no (a bare "!" fails no test).  A command that cannot be started
# has given no answer, and neither has a grep or cmp that cannot read its file.
not() {
  local code=0
  "$@" || code=$?
  case $code:${1:-} in
  0:*) echo "this should have failed: $*" >&2 ;;
  12[67]:* | 2:grep | 2:cmp | 2:test | [23]:pgrep) echo "no answer, but status $code: $*" >&2 ;;
  *) return 0 ;;
  esac
  return 1
}

# fds PID: what its descriptors are, one a line.
fds() { find "/proc/$1/fd" -type l -printf '%f %l\n' | sort -n; }

# group_gone PGID: no process of the group is left (a zombie is none).
group_gone() {
  ! ps -eo pgid=,stat= | awk -v g="$1" '$1 == g && $2 !~ /^[ZX]/ { n = 1 }
    END { exit !n }'
}

# fact FILE NAME: a member of the report, null as an empty text.
fact() {
  perl -MJSON::PP -e '
    local $/; open my $f, "<", $ARGV[0] or die "$ARGV[0]: $!\n";
    my $v = decode_json(<$f>)->{$ARGV[1]}; binmode STDOUT, ":utf8";
    print $v if defined $v; print "\n"' "$1" "$2"
}

# lines FILE: how many lines it has.
lines() { grep -c '' "$1" || true; }
