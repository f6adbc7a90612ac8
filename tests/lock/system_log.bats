#!/usr/bin/env bats
# The errors and warnings of an unattended job also go to the system log.  Each test has a /dev of
# its own, in the mount namespace of a process that only sleeps.
# shellcheck disable=SC2016

load ../lib/rlock

setup_file() { redis_start; }
teardown_file() { redis_stop; }

setup() {
  rlock_setup
  needs_root
  "${UNSHARE[@]}" -m true || skip 'no mounts can be made here'

  mkdir "$T/dev"
  bg "${UNSHARE[@]}" -m sh -ec 'cd "$T"
    mount -t tmpfs -o mode=755 dev dev
    mkdir dev/pts dev/shm
    mount -t devpts -o newinstance,ptmxmode=666 pts dev/pts
    mount --bind /dev/shm dev/shm
    for name in null zero urandom tty; do : >dev/$name; mount --bind /dev/$name dev/$name; done
    ln -s pts/ptmx dev/ptmx
    ln -s /proc/self/fd dev/fd
    mount --rbind dev /dev
    echo $$ >host.pid
    exec sleep 300'
  HOST=(nsenter "--mount=/proc/$(wait_pidfile "$T/host.pid")/ns/mnt" "--wd=$T")
  JOB=("$RLOCK" -k "$K" --every 1d)
  FAILED="<76>rlock: $K: failed on $(uname -n) with status"
}

teardown() { rlock_teardown; }

DETAILS='(only stderr has the details, because they may quote the command)'

listen() { # [stream]
  KIND=${1:-dgram}
  bg "${HOST[@]}" python3 -I -S "$RLOCK_TESTS/progs/log_listener.py" "$KIND" "$T/log"
  LISTENER=$PID
  wait_until "$WAIT_BOUND" test -e "$T/log"
}

# unattended COMMAND...: like `try`, on the host with the private log.
unattended() { try "${HOST[@]}" "$@"; }

# logged: prints the messages since the last call.  They arrive in order, so a last one of the test's
# own shows that there are no more.
logged() {
  "${HOST[@]}" perl -MIO::Socket::UNIX -e '
    my $stream = shift eq "stream";
    my $log = IO::Socket::UNIX->new(Peer => "/dev/log", Type => $stream ? SOCK_STREAM : SOCK_DGRAM) or die $!;
    print $log $stream ? "end\0" : "end"' "$KIND"
  wait_until "$WAIT_BOUND" grep -qx end "$T/log"
  grep -vx end "$T/log" || true
  : >"$T/log"
}

# logs_only TEXT: stderr has quoted the secret, but the log has only this about the job.
logs_only() {
  [[ $output == *s3cret* ]]
  is "$(logged)" "<76>rlock: $K: $1 $DETAILS"
}

@test "a failed job logs the line that stderr has, as cron.warning, and nothing of the command's output" {
  listen
  unattended "${JOB[@]}" -c 'echo s3cret; echo s3cret >&2; exit 7'
  is "$status ${#lines[@]}" '7 3'
  is "$(logged)" "<76>${lines[2]}"
  is "<76>${lines[2]}" "$FAILED 7 (see rlock --status $K)"
}

@test "a success and a skip log nothing, even with -v" {
  listen
  unattended "${JOB[@]}" -v true
  [[ "$status $output" == '0 '*'acquired after'* ]]
  unattended "${JOB[@]}" -v true
  [[ "$status $output" == '0 '*skipped* ]]
  is "$(logged)" ''
}

@test "the worker's message arrives while the command is still stopping, and each message only once" {
  listen
  bg "${HOST[@]}" "${JOB[@]}" --max-run 1 -c 'trap "" TERM; until [ -e go ]; do sleep 0.02; done' 2>"$T/err"
  wait_line "$T/log" 'time limit of 1.00 s reached'
  : >"$T/go"
  ended "$PID"
  is "$status $(lines "$T/err")" '124 2'
  is "$(logged)" "$(sed 's/^/<76>/' "$T/err")"
}

@test "an unreachable server, a missing password file and a wrong setting are logged with the job's name" {
  listen
  unattended "${JOB[@]}" -n -u "unix://$T/none" true
  is "$status $(logged)" "69 <76>$output"
  [[ $output == "rlock: $K: unix://$T/none: "* ]]

  unattended "${JOB[@]}" --password-file "$T/none" true
  is "$status $(logged)" "64 <76>rlock: $K: ${output#rlock: }"
  [[ $output == *"$T/none"*'No such file'* ]]

  unattended env RLOCK_TTL=long "${JOB[@]}" true
  is "$status $(logged)" "64 <76>rlock: $K: ${output#rlock: }"
  [[ $output == *RLOCK_TTL* ]]
}

@test "a wrong option is logged, even before --every" {
  listen
  unattended "$RLOCK" -k "$K" --max-rum 2h --every 1d true
  is "$status $(logged)" "64 <76>rlock: $K: argument 3 is not a known option $DETAILS"
  unattended "$RLOCK" --every '0 25 * * *' -k "$K" true
  is "$status $(logged)" "64 <76>rlock: option --every is wrong, in argument 1 $DETAILS"
  unattended "$RLOCK" -k "$K" --max-rum 2h -- job --every 1d
  is "$status $(logged)" '64 '
}

@test "a usage error logs no word of the command" {
  listen
  unattended "${JOB[@]}" -c mysql -ts3cret
  logs_only 'option --ttl is wrong, in argument 7'
  unattended "${JOB[@]}" -c mysql --s3cret
  logs_only 'argument 7 is not a known option'
  unattended "${JOB[@]}" -w PASSWORD_IS_s3cret pg_dump
  logs_only 'option --wait is wrong, in argument 5'
  unattended "${JOB[@]}" -c login s3cret
  logs_only '-c and a command cannot be combined'
  unattended "${JOB[@]}" -c vault --token s3cret
  logs_only 'option --token: the value is not a token'

  unattended "${JOB[@]}" export A=1
  is "$status $(logged)" "64 <76>rlock: $K: the command is a shell builtin $DETAILS"
  unattended "$RLOCK" --every 1d s3cret
  is "$status $(logged)" "64 <76>rlock: missing -k KEY, the name of the lock $DETAILS"
}

@test "the name of a report or of a file for metrics is not logged, because it may be a word of the command" {
  local option
  listen
  for option in --report --metrics; do
    unattended "${JOB[@]}" --force "$option" PGPASSWORD=s3cret/x true
    [[ $output == *s3cret* ]]
    is "$(logged)" "<76>rlock: $K: could not write the file of $option"
  done
}

@test "a command that cannot start, or has Windows line endings, is logged without its name" {
  listen
  JOB+=(--force)
  unattended "${JOB[@]}" PGPASSWORD=s3cret pg_dump
  [[ $output == *'cannot run PGPASSWORD=s3cret'* ]]
  is "$(logged)" "<76>rlock: $K: the command could not be started $DETAILS
$FAILED 127 (see rlock --status $K)"

  printf '#!/none/s3cret\n' >"$T/s3cret"
  chmod +x "$T/s3cret"
  unattended "${JOB[@]}" ./s3cret
  is "$(logged | head -n 1)" "<76>rlock: $K: the command's interpreter or loader was not found $DETAILS"

  printf '#!/usr/bin/env sh\r\n' >"$T/s3cret"
  unattended "${JOB[@]}" ./s3cret
  is "$(logged | head -n 1)" "<76>rlock: $K: the command's script has Windows line endings (convert it with dos2unix)"
}

@test "a process that outlives a killed command is logged without its name" {
  listen
  install "$(type -P dash)" "$T/s3cret"
  bg "${HOST[@]}" "${JOB[@]}" -c 'mkfifo never; ./s3cret -c "echo \$\$ >pid; read line <>never" &
    until [ -s pid ]; do sleep 0.02; done; kill $$' 2>"$T/err"
  ended "$PID"
  logged >"$T/lines"
  kill "$(<"$T/pid")"
  said "$T/err" 'keeping the lock while s3cret '
  said "$T/lines" 'keeping the lock while one of its processes still runs$'
  unsaid s3cret "$T/lines"
  wait_no_key "$L"
}

@test "the advice does not take an option of the command for one of rlock" {
  listen
  unattended "${JOB[@]}" false --prefix s3cret
  is "$status $(logged)" "1 $FAILED 1 (see rlock --status $K)"
}

@test "the password of a URL is not logged, whether it is refused or malformed" {
  local url
  listen
  for url in "unix://ann:s3cret@$REDIS_SOCK" "unix://$REDIS_SOCK?password=s3cret" \
    'redis://ann:s3cret@127.0.0.1:port' 'ann:s3cret@127.0.0.1' 'redis://ann:s3cret'; do
    unattended env "RLOCK_URL=$url" "${JOB[@]}" -n true
    unattended "${JOB[@]}" -n -u "$url" true
    logged >"$T/lines"
    is "$(lines "$T/lines")" 2
    unsaid s3cret "$T/lines"
  done
}

@test "a message is one line of text, even with --log json and a line feed in the key" {
  listen
  unattended "$RLOCK" -k $'a\nb' --every 1d --log json false
  is "$(jq -r .event <<<"$output" | xargs)" 'acquired released failed'
  is "$(logged)" "<76>rlock: a\\nb: $(jq -r .message <<<"${lines[2]}")"
}

@test "nothing is logged without --every, with -q, in CI, with a terminal, or if stderr is a socket" {
  listen
  JOB+=(--force)
  unattended "$RLOCK" -k "$K" "$T/none"
  is "$status" 127
  unattended "${JOB[@]}" -q false
  is "$status" 1
  unattended env CI=true "${JOB[@]}" false
  [[ $output == *'failed on'* ]]
  unattended python3 -I -S -c 'import pty, sys; pty.spawn(sys.argv[1:])' \
    sh -c '"$@" 2>&1 | cat' - "${JOB[@]}" false </dev/null
  [[ $output == *'failed on'* ]]
  unattended python3 -I -S -c 'import socket, subprocess, sys
ours, its = socket.socketpair()
subprocess.call(sys.argv[1:], stderr=its)
print(ours.recv(999))' "${JOB[@]}" false
  [[ $output == *'failed on'* ]]
  is "$(logged)" ''
}

@test "a job whose stderr is closed or /dev/null is logged, too" {
  listen
  unattended sh -c '"$@" 2>&-; "$@" 2>/dev/null' - "${JOB[@]}" --force false
  is "$output" ''
  is "$(logged | grep -cF "$FAILED 1 ")" 2
}

@test "a log that listens on a stream gets each message" {
  listen stream
  unattended "${JOB[@]}" "$T/none"
  is "$(logged)" "<76>rlock: $K: the command could not be started $DETAILS
$FAILED 127 (see rlock --status $K)"
}

@test "a missing log, or a frozen one whose queue is full, changes nothing" {
  local kind expected="${FAILED#<76>} 7 (see rlock --status $K)"
  JOB+=(--force)
  unattended "${JOB[@]}" -c 'exit 7'
  is "$status $output" "7 $expected"

  for kind in dgram stream; do
    "${HOST[@]}" rm -f /dev/log "$T/log"
    listen "$kind"
    kill -STOP "$LISTENER"
    wait_stopped "$LISTENER"
    "${HOST[@]}" python3 -I -S -c 'import socket, sys
while True:
    with socket.socket(socket.AF_UNIX, getattr(socket, "SOCK_" + sys.argv[1].upper())) as log:
        log.setblocking(False)
        try:
            log.connect("/dev/log")
            log.send(b"x")
        except BlockingIOError:
            break' "$kind"
    unattended timeout -s KILL "$WAIT_BOUND" "${JOB[@]}" -c 'exit 7'
    is "$status $output" "7 $expected"
  done
}

@test "the test runner keeps a job out of the log, with or without a mount, even after env -i" {
  local kind who job=(env -i RLOCK_CONFIG=/dev/null /dev/rlock -k "$K" --every 1d -t never true)
  "${HOST[@]}" install "$RLOCK" "$RLOCK_PROGS/no_system_log" /dev
  for kind in dgram stream; do
    "${HOST[@]}" rm -f /dev/log "$T/log"
    listen "$kind"
    "${HOST[@]}" chmod 666 /dev/log
    # Without this capability, root cannot mount either.
    for who in env 'setpriv --bounding-set -sys_admin --inh-caps -sys_admin'; do
      # shellcheck disable=SC2086
      unattended $who /dev/no_system_log "${job[@]}"
      is "$status $(logged)" '64 '
      # shellcheck disable=SC2086
      unattended $who "${job[@]}"
      is "$status $(logged | wc -l)" '64 1'
    done
  done

  mkdir -p "$T/tests/lock"
  printf '%s\n' '@test job {' "run ${job[*]}" '[ "$status" = 64 ]' '}' >"$T/tests/lock/job.bats"
  unattended env -i PATH="${PATH//"$BATS_LIBEXEC:"/}" RLOCK_BUILD="$RLOCK_BUILD" bash "$RLOCK_TESTS/lib/run-tests.sh" "$T/tap" lock
  is "${lines[-1]}" '1 passed, 0 failed'
  is "$(logged)" ''
}
