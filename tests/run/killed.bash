# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2153,SC2154
# killed.bash: scripts that leave processes behind, for a bats file that has loaded rlock.bash and
# pty.bash.

# `perl step NAME [SIGNAL...]` writes NAME.pid, and survives these signals.  In a script, `up NAME`
# waits for that file, and `idle` for a signal.
killed_setup() {
  rlock_setup
  cd "$T" || return
  ulimit -c 0
  cat >step <<'END'
my $name = shift;
$SIG{$_} = sub {} for @ARGV;
for (["pids", ">>"], ["$name.pid", ">"]) { open my $f, $_->[1], $_->[0]; print $f "$$\n" }
select undef, undef, undef, 0.1 until time > $^T + 60;
END
}

killed_teardown() {
  local pid
  if has_failed && [[ ${PTY_PID:-} ]]; then ps -o pid,ppid,pgid,tpgid,stat,comm -s "$PTY_PID" || true; fi
  [[ ! -e $T/pids ]] || while read -r pid; do kill_if_ours KILL "$pid"; done <"$T/pids"
  pty_stop
  rlock_teardown
}

write() { # FILE LINE...
  printf '%s\n' 'up() { until [ -s "$1.pid" ]; do sleep 0.02; done; }' \
    'idle() { echo $$ >idle.pid; while :; do sleep 0.05; done; }' "${@:2}" >"$1"
}

# launch LINE: runs it in a script, at the prompt if WHERE is `terminal`, and sets TOP.
launch() {
  rm -f ./*.pid log
  write line 'echo $$ >top.pid' "$1"
  if [[ ${WHERE:-} == terminal ]]; then types 'dash line 2>err'; else bg dash line 2>err; fi
  TOP=$(wait_pidfile top.pid)
}

exits() { # STATUS
  if [[ ${WHERE:-} == terminal ]]; then
    prompts "$1"
  else
    ended "$TOP"
    is "$status" "$1"
  fi
}

# both_ways FUNCTION [ARGUMENT...]: calls it without a terminal, and then with one.
both_ways() {
  local WHERE
  [[ ${PTY_PID:-} ]] || pty_start
  for WHERE in unattended terminal; do
    echo "$WHERE: $*"
    "$@"
  done
}
