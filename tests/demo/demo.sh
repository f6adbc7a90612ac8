#!/bin/bash
# demo.sh: shows what rlock does when a job runs long, a host dies, and the server goes down.  Two
# local processes play the hosts, on a temporary server.  The demo checks each claim against the
# times that the jobs have logged, and fails if one is false.  Environment: RLOCK (the binary).
set -u
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
# shellcheck source=tests/lib/redis.bash
source "$here/../lib/redis.bash"
program=$(readlink -f "${RLOCK:-$here/../../build/rlock}")
unset "${!RLOCK_@}" REDISCLI_AUTH VALKEYCLI_AUTH CI REDIS_DIR
export RLOCK_CONFIG=/dev/null
LEASE=2
work=$(mktemp -d) || exit 71
declare -A run first last

finish() {
  local pid
  trap '' INT TERM
  for pid in "${run[@]}"; do kill "$pid" && kill -CONT "$pid"; done 2>/dev/null
  for pid in "${run[@]}"; do wait_gone "$pid"; done
  redis_stop
  rm -rf "$work"
}
trap finish EXIT
trap 'trap "" INT; exit 130' INT
trap 'exit 143' TERM

fail() {
  echo "demo: $1" >&2
  exit "${2:-1}"
}

seconds() { printf '%d.%d s' $(($1 / 1000)) $(($1 % 1000 / 100)); }
say() { printf '%6s  %-6s  %s\n' "$(seconds $((${EPOCHREALTIME/[.,]/} / 1000 - began)))" "$1" "$2"; }
heading() { printf '\n%s\n' "$1"; }

# start HOST: runs the job under the lock, in the background.
start() {
  local command=(rlock -k report -t "$LEASE" ./report.sh)
  say "$1" "\$ ${command[*]}"
  HOST=$1 "${command[@]}" 2>"$1.err" &
  run[$1]=$!
}

# read_log HOST: notes when the host's job was first and last seen working, in milliseconds.
read_log() {
  local times
  mapfile -t times <"$1.log"
  first[$1]=${times[0]} last[$1]=${times[-1]}
}

has_worked() { read_log "$1" && ((last[$1] - first[$1] >= $2)); }
has_waiter() { rlock --status report | grep -q 'waiting  *1'; }

two_hosts() {
  heading "Two hosts want to run the same job. The lease is $LEASE seconds."
  start host-a
  wait_file host-a.log || fail 'the job did not start on host-a'
  say host-a 'report.sh starts'
  start host-b
  wait_until 10 has_waiter || fail 'host-b did not join the queue'
  say host-b 'waits in the queue'
}

long_job() {
  heading 'The job outlasts its lease, so rlock renews the lock.'
  wait_until 20 has_worked host-a $((2 * LEASE * 1000)) || fail 'the job on host-a ended early'
  [[ ! -e host-b.log ]] || fail 'both hosts ran the job at the same time'
  say host-a 'report.sh is still running, and host-b is still waiting'
}

host_dies() {
  heading 'host-a dies. Its lease expires, and host-b takes over.'
  disown "${run[host-a]}"
  vanish "${run[host-a]}" || fail 'cannot kill host-a'
  unset 'run[host-a]'
  say host-a 'is killed with SIGKILL, and cannot release the lock'
  wait_file host-b.log || fail 'host-b did not take over'
  say host-b 'report.sh starts'
  wait_until 10 has_worked host-b 1000 || fail 'the job on host-b ended early'
}

# Prints when the lease expires.  The same transaction pauses the server, so no renewal follows.
final_expiry() {
  local second microsecond left
  read -r second microsecond left _ < <(
    printf '%s\n' multi time 'pttl lock:report' 'client pause 60000' exec | r | tail -4 | xargs)
  echo $((second * 1000 + microsecond / 1000 + left))
}

server_dies() {
  local expiry margin status
  heading 'The server goes down. rlock stops the job before its lease expires.'
  expiry=$(final_expiry)
  redis_down
  say server 'is killed with SIGKILL'
  wait_gone "$(<host-b.pid)" || fail 'the job on host-b was not stopped'
  wait_gone "${run[host-b]}" || fail 'rlock did not exit on host-b'
  wait "${run[host-b]}"
  status=$?
  unset 'run[host-b]'
  read_log host-b
  margin=$((expiry - last[host-b]))
  say host-b "$(head -1 host-b.err | fold -sw 64 | sed 's/ $//; 2,$s/^/                /')"
  ((margin > 0)) || fail 'the job on host-b outlived its lease'
  ((status == 76)) || fail "rlock exited with $status instead of 76"
  say host-b "report.sh stopped with $(seconds "$margin") to spare; rlock exits with $status"
}

cd "$work" || exit 71
mkdir bin
ln -s "$program" bin/rlock
PATH=$work/bin:$PATH
if ! type -P redis-server >/dev/null && ! type -P valkey-server >/dev/null; then
  # Debian's redis-tools has the server under this name, without a service that starts it.
  server=$(type -P redis-check-rdb) || fail 'neither Redis nor Valkey is installed (run: make deps)' 69
  ln -s "$server" bin/redis-server
fi
# A reservation takes a test program, which `make demo` does not build.  The tests reserve no port this high.
# Another program may use the port, so there is a second try.
start_server() { redis_start --tcp=$((27000 + RANDOM % 5000)); }
start_server 2>/dev/null || start_server || exit 69
export RLOCK_URL=redis://127.0.0.1:$REDIS_PORT
cat >report.sh <<'END'
#!/bin/bash
echo $$ >"$HOST.pid"
while echo $((${EPOCHREALTIME/[.,]/} / 1000)) >>"$HOST.log"; do sleep 0.02; done
END
chmod 755 report.sh

began=$(now_ms)
two_hosts
long_job
host_dies
server_dies
read_log host-a
((last[host-a] < first[host-b])) || fail 'both hosts ran the job at the same time'
heading 'Checked: the two jobs never overlapped.'
