#!/usr/bin/env bats
# --signal-to: which processes of the command get a signal, and when.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/pty

setup_file() { redis_start --tcp; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  cd "$T" || return
  # A main process and its child.  Each logs its signals, and exits once NAME.go exists.
  cat >pool <<'END'
my $name = fork ? "main" : "child";
sub note { open my $f, ">>", $_[0]; print $f $_[1] }
$SIG{$_} = sub { note $name, "$_[0] " } for qw(HUP INT TERM USR1 SYS);
note "$name.pid", "$$\n";
select undef, undef, undef, 0.02 until -e "$name.go" or time > $^T + 60;
END
}

teardown() {
  touch main.go child.go
  pty_stop
  rlock_teardown
}

started() { MAIN=$(wait_pidfile main.pid) CHILD=$(wait_pidfile child.pid); }

pool() { # OPTIONS...
  rm -f main* child*
  bg rl --signal-to main --kill-after 60 "$@" perl pool 2>err
  HOLDER=$PID
  started
}

# The child would handle an earlier signal before SIGSYS, which has a higher number.
only_main_got() {
  wait_line main "^$1 $"
  kill -SYS "$CHILD"
  wait_line child SYS
  is "$(<child)" 'SYS '
}

child_follows_main() { # SIGNAL STATUS
  local status
  only_main_got "$1"
  touch main.go
  wait_line child "$1"
  is_key
  touch child.go
  ended "$HOLDER"
  is "$status: $(<main)/ $(<child)" "$2: $1 / SYS $1 "
}

both_are_killed() { # STATUS
  local status
  ended "$HOLDER"
  is "$status" "$1"
  not alive "$MAIN"
  not alive "$CHILD"
}

refuse_renewals() { r acl setuser "$K" -eval -evalsha >/dev/null; }

pool_with_short_lease() {
  r acl setuser "$K" on '>secret' '~*' '&*' +@all >/dev/null
  pool -t 5 -u "redis://$K:secret@127.0.0.1:$REDIS_PORT" "$@"
}

@test "main: SIGTERM and SIGINT reach the child only after the main process has exited" {
  local signal
  for signal in TERM INT; do
    pool
    kill -s "$signal" "$HOLDER"
    child_follows_main "$signal" $((128 + $(kill -l "$signal")))
  done
}

@test "main: --stop and --max-run signal the main process first" {
  pool
  bg rl --stop
  child_follows_main TERM 143
  pool --max-run 2 --signal USR1
  child_follows_main USR1 124
}

@test "group: the child gets SIGTERM while the main process runs" {
  pool --signal-to group
  kill -TERM "$HOLDER"
  wait_line child TERM
  alive "$MAIN"
}

@test "main: a reload does not reach the child" {
  pool
  kill -HUP "$HOLDER"
  only_main_got HUP
}

@test "main: a signal that kills the main process is passed on to the child" {
  pool
  kill -USR2 "$HOLDER"
  both_are_killed $((128 + $(kill -l USR2)))
}

@test "main: SIGKILL reaches both processes after --kill-after" {
  pool --kill-after 0.3
  kill -TERM "$HOLDER"
  both_are_killed 137
}

@test "main: a lost lock signals the group, even during a stop" {
  pool
  rl --break
  wait_line child TERM
  touch main.go child.go
  ended "$HOLDER"

  pool
  kill -TERM "$HOLDER"
  only_main_got TERM
  rl --break
  wait_line child TERM
  alive "$MAIN"
}

@test "main: a lock in doubt signals the group during a stop" {
  pool_with_short_lease
  kill -TERM "$HOLDER"
  only_main_got TERM
  refuse_renewals
  both_are_killed 76
  is "$(<child)" 'SYS TERM '
}

@test "a SIGKILL that the lease brings forward is not blamed on --kill-after" {
  pool_with_short_lease
  rl --break
  both_are_killed 76
  said err 'still running [0-4]\.[0-9]+ s after SIGTERM \(the lease is about to expire; a longer -t leaves more time\); sending SIGKILL'
}

@test "main: --on-lost pause pauses both processes" {
  pool_with_short_lease -t 2 --on-lost pause
  refuse_renewals
  wait_stopped "$MAIN"
  wait_stopped "$CHILD"
}

@test "main: at a terminal, Ctrl-C and a hangup reach the child, but a reload does not" {
  pty_start
  types '$RLOCK -k $K --signal-to main perl pool | cat'
  started
  kill -HUP "$(front_of "$MAIN")"
  only_main_got HUP
  presses '\x03'
  wait_line child INT
  hangs_up
  wait_line child HUP
}

@test "main: the hangup that a shell sends to a background job reaches the child" {
  pty_start
  types '$RLOCK -k $K --signal-to main perl pool &'
  started
  hangs_up
  wait_line child HUP
}

@test "a section refuses main" {
  try rl --signal-to main 9 9>/dev/null
  [[ "$status $output" == '64 '*'--signal-to main cannot be used with a section'* ]]
}
