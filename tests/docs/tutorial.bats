#!/usr/bin/env bats
# A reader types rlock-tutorial(7) into two terminals of 80 columns, and sees what the page shows.
# Only the user, process IDs, holder IDs, line numbers and times may differ.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/pty
load docs

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; }

teardown() {
  pty_stop
  rlock_teardown
}

# steps: prints "type TERMINAL LINE", "press TERMINAL KEY" and "see TERMINAL LINE", in the page's order.
steps() {
  awk '
    /^\.\\"/ { next }
    /^\.Bd/ { block = 1; next }
    /^\.Ed/ { block = 0; next }
    block && /^[ab]\$ / { terminal = substr($0, 1, 1); print "type", terminal, substr($0, 4); next }
    block { print "see", terminal, $0; next }
    match($0, /terminal [ab][ ,.:]/) { terminal = substr($0, RSTART + 9, 1) }
    /^Press Ctrl-. in terminal / { print "press", terminal, substr($2, 6) }' "$MANUAL/rlock-tutorial.7"
}

# open_terminal NAME: the reader's shell is set up for another server, and it is about noon there.
open_terminal() {
  pty_open env HOME="$T" PATH="$T/bin:$PATH" PS1="$1\$ " HISTFILE= LOGNAME=ann \
    TZ="UTC$((EPOCHSECONDS % 86400 / 3600 - 12))" LD_PRELOAD="$RLOCK_PROGS/sample_host" SAMPLE_HOST=web1 \
    RLOCK_CONFIG="$T/rlock.conf" REDISCLI_AUTH=secret VALKEYCLI_AUTH=secret bash --norc --noediting -i
  ln -s "$PTY_DIR" "$T/$1"
}

# screen TERMINAL: its lines as they look now, without colors.
screen() { sed -E 's/\r$//; s/.*\r//; s/\x1b\[[0-9;]*[A-Za-z]//g' "$T/$1/raw"; }

# output TERMINAL: the same, without what the reader has typed and what bash says about jobs.
output() { screen "$1" | grep -vE '^([ab]\$ |\^[CZ]$|\[1\]|Terminated|rlock -k |$)'; }

alike() {
  sed -E "s,$T,/home/ann,; s/$(id -un)@/ann@/g; s/(started by|of the crontab) [^ )]+/\1 ann/; s/(pid |web1:)[0-9]+/\1PID/; s/ id [0-9a-f]{8}/ id ID/
    s/running line [0-9]+/running line N/; s/(due at .*:00) .*/\1 UTC/
    s/[0-9-]{10} [0-9:]{5,8}/TIME/; s/[0-9.]+ s\b/SECONDS/; s/ +/ /g; s/(waiting .* for ann@web1).*/\1/"
}

at_prompt() { [[ $(screen "$1" | tail -n 1) == "$1\$ " ]]; }

# is_settled TERMINAL: it has a prompt, or the command that holds a lock is running.
is_settled() {
  at_prompt "$1" && return
  PTY_DIR=$T/$1 pty foreground
  grep -qsE "^[0-9]+ \(sleep\) . [0-9]+ $REPLY " /proc/[0-9]*/stat
}

# The job's next period begins at 02:00 on this host.  It must not begin between two of the reader's runs.
is_early_in_period() { [[ $(env -u TZ date +%H%M) != 015[89] ]]; }

shows() { diff "$T/$1.wanted" <(output "$1" | alike); }

follow() { # STEP TERMINAL TEXT
  PTY_DIR=$T/$2
  case $1 in
  type)
    wait_until "$WAIT_BOUND" at_prompt "$2"
    [[ $3 != 'rlock --register '* ]] || wait_until 200 is_early_in_period
    types "${3/5c1e07ab/$(screen "$2" | sed -n 's/^ *id //p')}"
    [[ $3 != redis-server* ]] || wait_until "$WAIT_BOUND" "$REDIS_CLI" -s "$T/demo.sock" ping
    [[ $3 != *' sleep 1h'* ]] || wait_until "$WAIT_BOUND" is_settled "$2"
    ;;
  press) presses "$(printf '\\x%02x' $(($(printf %d "'$3") - 64)))" ;;
  see) alike <<<"$3" >>"$T/$2.wanted" ;;
  esac
}

# catch_up: waits for the output so far.  A waiter's line then gives way to its command's output.
catch_up() {
  local terminal
  for terminal in a b; do
    wait_until 40 shows "$terminal" || shows "$terminal"
    if grep -q ': waiting ' "$T/$terminal.wanted"; then
      sed -i '/: waiting /d' "$T/$terminal.wanted"
    else
      wait_until "$WAIT_BOUND" is_settled "$terminal"
    fi
  done
}

@test "the tutorial works as printed, and leaves the crontab and the server of the host as they were" {
  local step previous='' line connections
  mkdir "$T/bin"
  ln -s "$RLOCK" "$T/bin/rlock"
  ln -s "$(type -P "$SERVER")" "$T/bin/redis-server"
  here "$T/bin/crontab" "[ \"\$1\" = -l ] && exec cat '$T/installed'" "cp \"\$1\" '$T/installed'"
  # A job gets none of the terminal's variables, so the reader's crontab supplies the host's name.
  printf '%s\n' "LD_PRELOAD=$RLOCK_PROGS/sample_host" SAMPLE_HOST=web1 '@daily own-job' |
    tee "$T/installed" >"$T/original"
  printf '%s\n' "url = $RLOCK_URL" 'ttl = 1h' >"$T/rlock.conf"
  # The reader's directory has the snapshot of another server.
  r set lock:demo other
  r save
  cp "$REDIS_DIR/dump.rdb" "$T"
  connections=$(r info stats | tr -d '\r' | sed -n 's/^total_connections_received://p')
  touch "$T"/{a,b}.wanted
  cd "$T"
  open_terminal a
  open_terminal b

  steps >"$T/steps"
  is "$(grep -c '^type ' "$T/steps")" "$(grep -c '^[ab]\$ ' "$MANUAL/rlock-tutorial.7")"
  while IFS= read -r line; do
    echo "$line"
    step=${line%% *} line=${line#* }
    [[ $previous != see || $step == see ]] || catch_up
    follow "$step" "${line:0:1}" "${line:2}"
    previous=$step
  done <"$T/steps"
  catch_up

  is "$(output a | tail -n 1)" 76
  diff "$T/original" "$T/installed"
  said <(r info stats) "^total_connections_received:$((connections + 1))\b"
}
