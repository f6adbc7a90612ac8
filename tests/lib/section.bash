# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034
# section.bash: scripts with a section, for a bats file that has loaded rlock.bash.

SHELLS=(dash bash zsh 'busybox sh')

# script NAME TEXT: writes a script.  In it, `reach STEP` writes the script's process ID to $T/STEP,
# `await STEP` waits until that file is there, and `work STEP` is a child that runs for 30 s.
script() {
  cat >"$T/$1" <<'EOF'
reach() { echo $$ >"$T/$1"; }
await() { until [ -e "$T/$1" ]; do sleep 0.05; done; }
work() { sh -c "$SH_HOLD" "$T/$1"; }
EOF
  printf '%s\n' "$2" >>"$T/$1"
}

# start NAME: runs that script with the shell SH.
# shellcheck disable=SC2086 # SH may be two words
start() { bg ${SH:-dash} "$T/$1" 2>>"$T/err"; }

# in_each_shell FUNCTION [ARGUMENT...]: calls it with SH and a new T, and checks what it leaves.
in_each_shell() {
  local SH top=$T
  for SH in "${SHELLS[@]}"; do
    command -v "${SH% *}" >/dev/null || skip "$SH is not installed"
    echo "in $SH: $*"
    T=$(mktemp -d "$top/XXXXXX")
    "$@"
    nothing_is_left
  done
  T=$top
}

# redis_start_and_age: for nothing_is_left after --break.  A server gives its uptime in seconds, so a
# run that begins in the first one cannot rule out a restart, and leaves the outage key.
redis_start_and_age() {
  redis_start
  pass_ms 1500
}

# nothing_is_left: waits until the test has no process but its own shells, and K has no key.
nothing_is_left() {
  wait_until "$WAIT_BOUND" _no_process || { _processes; return 1; }
  is "$(r keys "*$L" && r keys "*$L}*")" ''
}

_processes() {
  local environ
  # Exported variables reach /proc only with a new program, so the test's own shells lack K.
  for environ in $(env -u T grep -lxzF "T=$T" /proc/[0-9]*/environ 2>/dev/null); do
    if tr '\0' ' ' <"${environ%/*}/cmdline" 2>/dev/null; then echo; fi
  done
}

# A script's usual first lines, and what an operator does to its lock.
TAKE='"$RLOCK" -k "$K" 9 || exit'
OPEN='exec 9>"$T/file"'
break_lock() { "$RLOCK" --break -k "$K" 2>/dev/null; }

# forget_stop_request: rlock leaves the request of --stop to expire.
forget_stop_request() { r keys "rlock:stop:{$L}*" | xargs -r "$REDIS_CLI" -s "$REDIS_SOCK" del >/dev/null; }

# fronts_of OPTIONS...: prints the processes `rlock -k $K OPTIONS` of this test.  A test of another
# file can have the same command line at the same time.
fronts_of() {
  local pid status=1
  for pid in $(pgrep -fx "$RLOCK -k $K $*"); do
    grep -qsxzF "T=$T" "/proc/$pid/environ" || continue
    echo "$pid"
    status=0
  done
  return "$status"
}

# background_of OPTIONS...: sets FRONT and WORKER to the processes of `rlock -k $K OPTIONS`.
background_of() {
  FRONT=$(fronts_of "$@")
  WORKER=$(worker_of "$FRONT")
}
