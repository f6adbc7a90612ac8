#!/usr/bin/env bats
# The command exits during a stop, and leaves a process.  If the stop ends that process, too, the
# command counts as killed, because its status may rely on that process.
# shellcheck disable=SC2016,SC2034,SC2153

load ../lib/rlock
load ../lib/pty
load killed

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { killed_setup; }
teardown() { killed_teardown; }

DAEMON='setsid perl step app & up app'

# deploy ROLLOUT ROLLBACK [OPTIONS]: returns after the rollout.  A signal starts the rollback.
deploy() {
  write job "undo() { $2; }; trap undo INT TERM USR1" "$1" idle
  launch "exec \$RLOCK -k \$K --history 1 --report report --kill-after 30 ${3:-} dash job"
  wait_file idle.pid
}

recorded() { # STATUS SIGNAL
  is "$(jq -c '[.exit_status, .signal]' report)" "[$1,$2]"
  is "$(rl --runs --json | jq .exit_status)" "$1"
  no_key
}

named() { # EXIT-CODE SIGNAL
  said err "the command exited with $1, but counts as killed: $2 has ended perl \\(pid $(<app.pid)\\)"
  is "$(grep -c 'counts as killed' err)" 1
  not alive "$(<app.pid)"
}

counts() { # EXIT-CODE ROLLOUT ROLLBACK [OPTIONS]
  deploy "$2" "$3; exit $1" "${4:-}"
  kill "$TOP"
  exits 143
  named "$1" SIGTERM
  recorded 143 15
}

does_not_count() { # EXIT-CODE ROLLOUT ROLLBACK [OPTIONS]
  deploy "$2" "$3; exit $1" "${4:-}"
  kill "$TOP"
  exits "$1"
  unsaid 'counts as killed' err
  recorded "$1" null
}

@test "a command counts as killed if the stop ends a daemon from its rollout or its rollback" {
  both_ways counts 1 : "$DAEMON"
  both_ways counts 0 "$DAEMON" :
  both_ways counts 1 : "setsid perl -e '\$SIG{TERM} = sub { exit 0 }; do q(./step)' app & up app"
}

@test "with --signal-to main, a command counts as killed if it leaves its step to rlock" {
  both_ways counts 1 'perl step app & up app' : '--signal-to main'
}

is_killed() { # ROLLOUT
  deploy "$1" 'exit 1' '--kill-after 2'
  kill "$TOP"
  exits 137
  named 1 SIGKILL
  recorded 137 9
}

@test "a command counts as killed by SIGKILL if a process that it has left survives SIGTERM" {
  is_killed 'setsid perl step app TERM & up app'
  pty_start
  WHERE=terminal is_killed 'perl step app TERM & up app'
}

@test "after --stop, a command that leaves a daemon counts as killed, and the run as stopped" {
  deploy : "$DAEMON; exit 1"
  rl --stop
  exits 143
  named 1 SIGTERM
  recorded 143 15
  is "$(rl --runs --json | jq -r .outcome)" stopped
}

@test "--max-run and a loss keep their exit statuses, but rlock names the daemon that it has stopped" {
  deploy : "$DAEMON; exit 1" '--max-run 3 --signal USR1'
  exits 124
  named 1 SIGUSR1
  is "$(rl --runs --json | jq -c '[.outcome, .exit_status]')" '["timeout",138]'
  deploy : "$DAEMON; exit 1"
  rl --break
  exits 76
  named 1 SIGTERM
}

@test "a command that has exited after Ctrl-C counts as killed if another Ctrl-C stops its step" {
  WHERE=terminal
  pty_start
  deploy 'perl step app INT & up app' 'exit 3'
  presses '\x03'
  wait_line err 'keeping the lock while perl'
  presses '\x03'
  exits 143
  named 3 SIGTERM
  recorded 143 15
}

@test "a step that gets the signal together with the command, and exits after it, does not count" {
  write slow 'trap "while kill -0 $PPID 2>/dev/null; do sleep 0.02; done; sleep 0.1; echo done >log; exit" TERM' \
    'echo $$ >slow.pid; while :; do sleep 0.05; done'
  both_ways does_not_count 1 'dash slow & up slow' :
  is "$(<log)" 'done'
}

@test "a daemon that ignores the signal, and later exits by itself, does not count" {
  write ignores 'trap "" TERM; echo $$ >app.pid' \
    'while kill -0 $PPID 2>/dev/null; do sleep 0.02; done; sleep 0.3; echo done >log'
  does_not_count 1 'setsid dash ignores & up app' :
  is "$(<log)" 'done'
}

@test "the background processes of a section do not make a stopped command count as killed" {
  local section='exec 9>/dev/zero; $RLOCK -k $K.db 9 || exit 9'
  both_ways does_not_count 1 "$section" :
  both_ways does_not_count 1 : "$section"
  wait_no_key "$L.db"
}

@test "a status of 137 or 143 stays as it is, although the stop ends a daemon" {
  local code
  for code in 137 143; do
    does_not_count "$code" "$DAEMON" :
    not alive "$(<app.pid)"
  done
}
