# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2153
# endings.bash: the table of endings.  Its rows are the ways to lock a job that the README and the
# manual print, and its columns are the ways in which a job can end.
#
# In each cell, the job's script starts the work, which survives all signals but SIGKILL until the
# test lets it finish.  A second run waits for the lock.  The cell checks that this run starts after
# the work has ended and not before, and that a bystander gets no signal.

source "${BASH_SOURCE[0]%/*}/../lib/rlock.bash"
source "${BASH_SOURCE[0]%/*}/../lib/pty.bash"
source "${BASH_SOURCE[0]%/*}/../lib/section.bash"
source "${BASH_SOURCE[0]%/*}/../docs/docs.bash"

ENDINGS=(success failure daemon ctrl_c ctrl_backslash hangup term term_group kill max_run)
SERVER_ENDINGS=(stop outage loss)

# caveat ROW ENDING: for a cell in which the next run can start too early, prints the manual's warning.
caveat() {
  case $1:$2:$RLOCK_URL in
  nested:kill:local:*) echo 'is free a moment before the command has ended' ;;
  *:loss:*) echo 'A new run may then start before the first command is stopped' ;;
  esac
}

# --- the rows ------------------------------------------------------------------------------------

example() { manual_examples rlock.1 | grep -zF -m1 -e "$1" | tr '\0' '\n'; }

wrapped_example() { echo "exec $(readme_examples | grep -zF deploy.sh | tr -d '\0')"; }

# The runner evaluates a job's lines in a subshell, and turns SIGTERM into an exit.
gitlab_script() {
  echo "set -eo pipefail; trap 'exit 1' TERM"
  printf ': | eval %q\n' "$(recipe gitlab | sed -n 's/^    - //p')"
}

# form ROW: writes the file `job`.  Sets RUNNER to the program that runs it, and NEXT to the options
# of a run that has to wait for it.
form() {
  NEXT=(-k deploy:prod) RUNNER=(dash)
  [[ $1 != *_bash ]] || RUNNER=(bash)
  case $1 in
  wrapped) wrapped_example ;;
  main) wrapped_example | sed -n 's/rlock -k [^ ]*/& --signal-to main/p' ;;
  string) NEXT=(-k stats); echo "exec $(example collect.sh)" ;;
  nested) NEXT=(-k build); echo "exec $(recipe urgent | grep ordinary)" ;;
  readme_*) NEXT=(-k deploy); readme_session 'exec 9>' ;;
  manual_*) example 'exec 9>' ;;
  recipe_*) RUNNER+=(-e); recipe section.sh | grep -v build.sh ;;
  pool_*) NEXT=(-k testenv:red); recipe pool.sh ;;
  restart_*) NEXT=(-k restart -j 1); recipe restart.sh | sed 's/-j 2/-j 1/' ;;
  python) RUNNER=(python3 -I -S); recipe locked.py ;;
  gitlab) RUNNER=(bash); gitlab_script ;;
  esac >job
  sed -i 's/ -t 2m//' job # some columns set a short lease
  said job rlock
}

# The work holds a lock on the file `busy`, which the kernel drops exactly when it ends.
write_programs() {
  local name
  cat >work.pl <<'END'
sub note { open my $f, ">>", $_[0]; print $f "$_[1]\n" }
$SIG{$_} = sub { note "signals", $_[0] } for qw(HUP INT QUIT TERM);
open my $busy, ">", "busy";
flock $busy, 2;
note "work.pid", $$;
select undef, undef, undef, 0.02 until -s "status" or time > $^T + 60;
open my $status, "<", "status";
exit <$status>;
END
  cat >deploy.sh <<'END'
#!/bin/sh
[ "$ENDING" != daemon ] || setsid -f sh -c "$SH_HOLD" daemon.pid >/dev/null
perl work.pl &
wait $!
END
  cat >rlock <<'END'
#!/bin/sh
[ "$ENDING $1" != 'max_run -k' ] || set -- --max-run 2 "$@"
exec "$RLOCK" "$@"
END
  echo '#!/bin/sh' | tee migrate.sh >systemctl
  chmod +x deploy.sh migrate.sh rlock systemctl
  for name in build collect healthy test; do ln -s deploy.sh "$name.sh"; done
}

# --- the columns ---------------------------------------------------------------------------------

# Starts the job in a process group of its own, and the bystander in the same session.  Sets TOP,
# except at a terminal.
start_job() {
  case $ENDING in
  ctrl_* | hangup)
    pty_start
    types 'sh -c "$SH_HOLD" bystander.pid & disown'
    prompts 0
    types "for i in 1 2; do ${RUNNER[*]} job; touch went_on; break; done"
    return
    ;;
  outage)
    r acl setuser job on '>secret' '~*' '&*' +@all >/dev/null
    RUNNER=(env RLOCK_TTL=2 "RLOCK_URL=redis://job:secret@127.0.0.1:$REDIS_PORT" "${RUNNER[@]}")
    ;;
  kill) RUNNER=(env RLOCK_TTL=2 "${RUNNER[@]}") ;; # the lock of a killed nested run has to expire
  container) RUNNER=("${UNSHARE[@]}" -pf --mount-proc sh -c '"$@"; exit' - "${RUNNER[@]}") ;;
  esac
  bg sh -c "$SH_HOLD" bystander.pid
  bg perl -e 'setpgrp; exec @ARGV' "${RUNNER[@]}" job 2>job.err
  TOP=$PID
}

# SIGTERM to a script does not reach its children.
after_term() { [[ $ROW != @(wrapped|main|string|nested) ]] || wait_line signals TERM; }

interrupt_job() {
  case $ENDING in
  ctrl_c) presses '\x03'; wait_line signals INT ;;
  ctrl_backslash) presses '\x1c'; wait_line signals QUIT ;;
  hangup) hangs_up; wait_line signals HUP ;;
  term) kill -TERM "$TOP"; after_term ;;
  term_group) kill -TERM -- "-$TOP"; wait_line signals TERM ;;
  kill) kill -KILL "$TOP" ;;
  max_run) wait_line signals TERM ;;
  stop) bg "$RLOCK" -q --stop "${NEXT[1]}"; wait_line signals TERM ;;
  outage) r acl setuser job -eval -evalsha >/dev/null; wait_gone "$WORK" ;;
  loss) "$RLOCK" -q --break "${NEXT[1]}"; wait_line signals TERM ;;
  *) return 0 ;;
  esac
  pass_ms 300 # the time that the work takes to stop
}

# --- a cell --------------------------------------------------------------------------------------

untouched() { wait_until "$WAIT_BOUND" _wait_state "$(wait_pidfile "$1")" S; }

end_cell() {
  echo 1 >>status
  [[ ! -s daemon.pid ]] || kill_if_ours TERM "$(<daemon.pid)"
  pty_stop
  rlock_teardown
}

cell() { # ROW ENDING
  local next warning status
  export ROW=$1 ENDING=$2 T=$T/$1.$2 RLOCK_PREFIX=$1.$2:
  mkdir "$T"
  cd "$T" || return
  PATH=$T:$PATH
  ulimit -c 0
  trap end_cell EXIT
  form "$ROW"
  write_programs

  start_job
  WORK=$(wait_pidfile work.pid)
  bg "$RLOCK" -v "${NEXT[@]}" -c 'flock -n busy echo after || echo overlap' >next.out 2>next.err
  next=$PID
  wait_line next.err waiting

  interrupt_job
  if [[ $ENDING == failure ]]; then echo 7; else echo 0; fi >status
  ended "$next"
  is "$status" 0

  warning=$(caveat "$ROW" "$ENDING")
  if [[ $warning ]]; then
    said "$MANUAL/rlock.1.md" "$warning"
  else
    is "$(<next.out)" after
  fi
  untouched bystander.pid
  if [[ $ENDING == ctrl_c && $ROW != gitlab ]]; then # no loop runs a GitLab job
    sees '\]> '
    not test -e went_on
  fi
  [[ $ENDING != daemon ]] || untouched daemon.pid

  end_cell
  trap - EXIT
  wait_until "$WAIT_BOUND" _no_process || { _processes; return 1; }
}

# cells ROW ENDING...: tries all these cells, and names those that fail.
cells() {
  local ending failed=''
  for ending in "${@:2}"; do
    # In a condition, the cell would go on after a failed check.
    cell "$1" "$ending" >"$T/cell.log" 2>&1 3>&- &
    wait $! || { failed+=" $ending"; sed "s/^/$ending: /" "$T/cell.log"; }
  done
  [[ -z $failed ]] || { echo "failed cells of $1:$failed"; return 1; }
}

on_server() { cells "$1" "${ENDINGS[@]}" "${SERVER_ENDINGS[@]}"; }
on_this_host() { RLOCK_URL=local:$T cells "$1" "${ENDINGS[@]}"; }
