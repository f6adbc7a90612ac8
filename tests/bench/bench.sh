#!/bin/bash
# bench.sh [--write]: measure rlock next to flock(1) and others, and print tables.
# --write puts them into tests/bench/README.md, and a few figures into README.md.
#
# Environment: RLOCK, RLOCK_BUILD (make bench sets them), ROUNDS (300), and MANY (1000),
# the largest number of waiters.
# Everything runs on one processor: how long a run takes is how much work it is, whatever
# could be done at the same time.
set -u
# No locale but where one is measured: flock(1) loads it at its start.
unset LANG LANGUAGE "${!LC_@}"
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
# shellcheck source=tests/lib/redis.bash
source "$here/../lib/redis.bash"
# shellcheck source=tests/lib/quorum.bash
source "$here/../lib/quorum.bash"

rounds=${ROUNDS:-300}
many=${MANY:-1000}
few=$((rounds / 20 > 3 ? rounds / 20 : 3))
programs=$RLOCK_BUILD/bench
unset RLOCK_TTL RLOCK_PREFIX RLOCK_TOKENS REDISCLI_AUTH VALKEYCLI_AUTH
export RLOCK_CONFIG=/dev/null
redis_start --tcp --maxclients 18000 || exit 69
trap redis_stop EXIT
for pid in $$ "$(redis_pid)"; do taskset -pc 0 "$pid" >/dev/null || exit 1; done
export BENCH_SERVER=unix:$REDIS_SOCK BENCH_MARK=$programs/mark
export BENCH_DIR=$REDIS_DIR/bench
mkdir "$BENCH_DIR"
tcp=127.0.0.1:$REDIS_PORT
results=$BENCH_DIR/results
true=$(type -P true)
# Installed, as flock is: the kernel maps a file that was written at one go in larger
# pieces than one that the linker has written, which takes 3 % less time.
install "$RLOCK" "$BENCH_DIR/bench-rlock"
install "$programs/floor" "$BENCH_DIR/bench-floor"
install "$true" "$BENCH_DIR/bench-true"
RLOCK=$BENCH_DIR/bench-rlock
floor=$BENCH_DIR/bench-floor

fail() {
  echo "bench: $*" >&2
  exit 1
}

# --- measuring ----------------------------------------------------------------

two_sections() { echo "for i in 1 2; do exec 9>$BENCH_DIR/section; $1 9 || exit; exec 9>&-; done"; }

# The heavy ones have rounds of their own: half of the rest would run after one.
uncontended() {
  local rlock=("$RLOCK" -k u)
  "$programs/paired" "$rounds" \
    tcp "${rlock[@]}" -u "redis://$tcp" -- "$true" + \
    unix "${rlock[@]}" -u "unix://$REDIS_SOCK" -- "$true" + \
    shared "$RLOCK" -k us -s -u "unix://$REDIS_SOCK" -- "$true" + \
    slots "$RLOCK" -k uj -j 4 -u "unix://$REDIS_SOCK" -- "$true" + \
    flock flock "$BENCH_DIR/flock" "$true" + \
    flock-utf8 LANG=C.UTF-8 flock "$BENCH_DIR/flock" "$true" + \
    floor-tcp "$floor" "$tcp" f "$true" + \
    floor-unix "$floor" "unix:$REDIS_SOCK" f "$true" + \
    true "$true" || return 1
  "$programs/paired" "$rounds" \
    tcp/b "${rlock[@]}" -u "redis://$tcp" -- "$true" + \
    unix/b "${rlock[@]}" -u "unix://$REDIS_SOCK" -- "$true" + \
    bash-tcp bash "$here/bash-lock.sh" "$tcp" b "$true" + \
    bash-unix bash "$here/bash-lock.sh" "unix:$REDIS_SOCK" b "$true" || return 1
  # A release follows the close, so it shows only in the wait of the next section.
  "$programs/paired" "$rounds" \
    section dash -c "$(two_sections "$RLOCK -k us9 -u redis://$tcp")" + \
    flock-9 dash -c "$(two_sections flock)"
}

# Five servers, all well, and with two of them frozen; each beside one server.
several() {
  local REDIS_DIR REDIS_SOCK SERVER=$SERVER REDIS_CLI=$REDIS_CLI RLOCK_URL status i
  local one=("$RLOCK" -k q) five=("$RLOCK" -k q5)
  quorum_start 5 || return 1
  one+=(-u "$(url 1)")
  for i in 1 2 3 4 5; do five+=(-u "$(url "$i")"); done
  "$programs/paired" "$rounds" one "${one[@]}" -- "$true" + five "${five[@]}" -- "$true"
  status=$?
  on 4 redis_freeze
  on 5 redis_freeze
  ((status)) || "$programs/paired" "$few" one/f "${one[@]}" -- "$true" + \
    five/f "${five[@]}" -- "$true"
  status=$((status + $?))
  quorum_stop
  return "$status"
}

# Other tools, as far as they are there: make deps-bench.
others() {
  local python pid='' status=0 node=$PWD/build/tools/node/node_modules
  local tools=(tcp/o "$RLOCK" -k o -u "redis://$tcp" -- "$true")
  local etcd=127.0.0.1:$((REDIS_PORT + 1)) peer=http://127.0.0.1:$((REDIS_PORT + 2))
  export ETCDCTL_API=3 BENCH_REDIS_PY BENCH_ETCDCTL BENCH_ETCD_PID
  for python in /usr/bin/python3 python3; do
    "$python" -c 'import redis' 2>/dev/null || continue
    tools+=(+ redis-py "$python" "$here/redis-py-lock.py" "$tcp" o "$true")
    BENCH_REDIS_PY="$python $here/redis-py-lock.py $tcp"
    break
  done
  if [[ -d $node/redlock ]]; then
    tools+=(+ redlock "NODE_PATH=$node" node "$here/node-redlock.js" "$tcp" o "$true")
  fi
  if type -P etcd etcdctl >/dev/null; then
    etcd --data-dir "$BENCH_DIR/etcd" --listen-client-urls "http://$etcd" \
      --advertise-client-urls "http://$etcd" --listen-peer-urls "$peer" \
      --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" \
      >"$BENCH_DIR/etcd.log" 2>&1 &
    pid=$!
    if wait_until 20 etcdctl "--endpoints=$etcd" endpoint health; then
      tools+=(+ etcdctl ETCDCTL_API=3 etcdctl "--endpoints=$etcd" lock o "$true")
      BENCH_ETCDCTL="etcdctl --endpoints=$etcd" BENCH_ETCD_PID=$pid
    fi
  fi
  "$programs/paired" "$few" "${tools[@]}" && "$programs/contend" others 3 10 &&
    "$programs/contend" turns 5 10 100 && "$programs/contend" turns 2 "$many" || status=1
  [[ ! $pid ]] || kill "$pid"
  return "$status"
}

# Where the time goes, next to floor.c.  Needs perf, and the right to use it.
account() {
  if ! perf record -q -a -e cpu-clock -o "$BENCH_DIR/perf" true; then
    echo 'bench: without perf, nothing tells where the time goes' >&2
    return 0
  fi 2>/dev/null
  python3 -I -S -B "$here/account.py" "$rounds" "$(redis_pid)" "$REDIS_SOCK" \
    "$programs/paired" "$RLOCK" "$floor" "$BENCH_DIR/bench-true" >"$BENCH_DIR/account"
}

# The protocol alone, next to one that wakes all who wait.
crowds() {
  "$programs/crowd" rlock 500 && "$programs/crowd" retry 500 &&
    "$programs/crowd" rlock 8000 && "$programs/crowd" renew 1000 2
}

# private_kb PID...: what belongs to them alone, together.
private_kb() {
  local pid
  for pid; do cat "/proc/$pid/smaps_rollup"; done |
    awk '/^Private_/ { n += $2 } END { print n }'
}

memory() {
  local holder waiter worker
  "$RLOCK" -k m -- sleep 60 &
  holder=$!
  wait_key lock:m || return 1
  worker=$(worker_of "$holder")
  wait_until 5 pgrep -P "$worker" -x sleep || return 1
  echo "memory holding $(private_kb "$holder") $(private_kb "$worker") $(private_kb "$holder" "$worker")"
  "$RLOCK" -k m -- true &
  waiter=$!
  wait_key 'rlock:queue:{lock:m}' || return 1
  worker=$(worker_of "$waiter")
  echo "memory waiting $(private_kb "$waiter") $(private_kb "$worker") $(private_kb "$waiter" "$worker")"
  kill "$waiter" "$holder"
  wait "$waiter" "$holder"
  return 0
} 2>/dev/null

# part NAME COMMAND...: measures a part, in a shell of its own, and says how long that took.
part() {
  local name=$1 from=$SECONDS
  shift
  ("$@") >>"$results" 2>"$BENCH_DIR/err" || { cat "$BENCH_DIR/err" >&2; fail "$name"; }
  echo "bench: $name: $((SECONDS - from)) s" >&2
}

# table NAME: a part that has a script of its own, which prints its table.
table() { RLOCK=$RLOCK bash "$here/$1.sh" >"$BENCH_DIR/$1"; }

# Any other script of this directory is such a part, too.
mapfile -t further < <(cd "$here" && printf '%s\n' *.sh | sed 's/\.sh$//' |
  grep -vxE 'bench|deps|bash-lock|static|hosted|counts')

hand_overs() {
  "$programs/contend" handover "$few" 10 2 100 && "$programs/contend" handover 3 10 "$many" &&
    "$programs/contend" kinds 5 10 100
}

measure() {
  local name
  part 'short runs' uncontended
  part 'the static program' table static
  part 'several servers' several
  part 'hosted servers' table hosted
  part 'other tools' others
  part 'hand-overs' hand_overs
  part 'the protocol alone' crowds
  part 'waiting' "$programs/contend" idle 100 5
  # The holder of a key that was deleted complains, as it should.
  part 'recoveries' "$programs/contend" recover 5
  part 'memory' memory
  part 'where the time goes' account
  part 'counts' table counts
  for name in "${further[@]}"; do part "$name" table "$name"; done
}

# --- telling ------------------------------------------------------------------

# get FIELD WORDS...: of the line that begins with these words.
get() {
  local field=$1
  shift
  awk -v field="$field" -v words="$*" 'index($0, words " ") == 1 { print $field; exit }' "$results"
}

ratio() { get 4 ratio "$1" "$2"; }

# row TEXT VALUE [UNIT [AIM [ASIDE]]]: AIM is what VALUE may be at most.
row() {
  local verdict=
  [[ ${4:-} ]] && verdict=$(awk -v v="$2" -v aim="$4" 'BEGIN { print v <= aim ? "yes" : "**no**" }')
  printf '| %s | %s%s%s | %s | %s |\n' "$1" "$2" "${3:+ $3}" "${5:+ ($5)}" \
    "${4:+at most $4${3:+ $3}}" "$verdict"
}

header() { printf '| %s | measured | aim | met |\n|---|---|---|---|\n' "$1"; }

# interval A B: the 95 % confidence interval of a ratio.
interval() { echo "$(get 5 ratio "$1" "$2") to $(get 6 ratio "$1" "$2")"; }

times() { row "$2" "$(get 3 time "$1")" µs '' "10 to 90 %: $(get 4 time "$1") to $(get 5 time "$1"); CPU $(get 3 cpu "$1")"; }

tell_uncontended() {
  header "uncontended run of \`true\`, $rounds rounds"
  row 'rlock, TCP / flock, no locale' "$(ratio tcp flock)" '' 1.30 "$(interval tcp flock)"
  row 'rlock, TCP / flock, LANG=C.UTF-8' "$(ratio tcp flock-utf8)" '' '' "$(interval tcp flock-utf8)"
  row 'rlock, Unix socket / flock, no locale' "$(ratio unix flock)" '' 1.20 "$(interval unix flock)"
  row 'rlock, Unix socket / flock, LANG=C.UTF-8' "$(ratio unix flock-utf8)" '' '' "$(interval unix flock-utf8)"
  row 'rlock / bash + redis-cli, both TCP' "$(ratio tcp/b bash-tcp)" '' 0.1429 "$(interval tcp/b bash-tcp)"
  row 'rlock / bash + redis-cli, both Unix' "$(ratio unix/b bash-unix)" '' '' "$(interval unix/b bash-unix)"
  row 'rlock / floor, both TCP' "$(ratio tcp floor-tcp)" '' '' "$(interval tcp floor-tcp)"
  row 'rlock / floor, both Unix' "$(ratio unix floor-unix)" '' '' "$(interval unix floor-unix)"
  row 'shared / exclusive, Unix' "$(ratio shared unix)" '' 1.10 "$(interval shared unix)"
  row 'one of 4 slots / exclusive, Unix' "$(ratio slots unix)" '' 1.10 "$(interval slots unix)"
  row 'two sections in a row, TCP / flock 9' "$(ratio section flock-9)" '' '' "$(interval section flock-9)"
  times section 'a script with two sections, TCP'
  times flock-9 'the same with flock 9'
  times tcp 'rlock, TCP'
  times unix 'rlock, Unix socket'
  times flock 'flock, no locale'
  times flock-utf8 'flock, LANG=C.UTF-8'
  times floor-tcp 'floor, TCP'
  times floor-unix 'floor, Unix socket'
  times true 'true(1) alone'
  times bash-tcp 'bash + redis-cli, TCP'
  times bash-unix 'bash + redis-cli, Unix socket'
}

tell_several() {
  header "several servers, Unix sockets, uncontended run of \`true\`, $rounds rounds"
  row 'five servers / one' "$(ratio five one)" '' 1.60 "$(interval five one)"
  row "two of five frozen / none (each beside one server; $few rounds)" \
    "$(awk -v a="$(ratio five/f one/f)" -v b="$(ratio five one)" 'BEGIN { printf "%.3f", a / b }')" '' 1.20
  times one 'one server'
  times five 'five servers'
  times five/f 'five servers, two of them frozen'
}

tell_others() {
  local name
  header "beside others, TCP, uncontended run of \`true\`, $few rounds"
  for name in 'redis-py:redis-py (Python)' 'redlock:node-redlock (Node.js)' 'etcdctl:etcdctl lock, one etcd'; do
    [[ $(get 3 time "${name%%:*}") ]] || continue
    row "rlock / ${name#*:}" "$(ratio tcp/o "${name%%:*}")" '' '' "$(interval tcp/o "${name%%:*}")"
    times "${name%%:*}" "${name#*:}"
  done
}

tell_crowds() {
  local line retry
  line=$(get 3 crowd rlock.500) retry=$(get 3 crowd retry.500)
  header 'the protocol alone, all who wait in one process (crowd.c)'
  row 'hand-overs a second, 500 wait' "$line"
  row '... where a release wakes all of 500, who ask again' "$retry"
  row 'the second / the first' "$(awk -v a="$retry" -v b="$line" 'BEGIN { printf "%.4f", a / b }')" '' 0.0200
  row 'commands per hand-over, 500 wait' "$(get 4 crowd rlock.500)" '' 4
  row '... where a release wakes all' "$(get 4 crowd retry.500)"
  row 'overtaken of 500' "$(get 5 crowd rlock.500)" '' 0
  row 'hand-overs a second, 8000 wait' "$(get 3 crowd rlock.8000)"
  row 'overtaken of 8000' "$(get 5 crowd rlock.8000)" '' 0
  row 'renewals a second, 1000 locks' "$(get 3 renewals 1000)"
}

tell_handover() {
  local n
  header "hand-over, $few rounds (3 where $many wait)"
  row 'rlock / flock, 10 wait' "$(ratio rlock.10 flock.10)" '' 1.25
  for n in 2 100 "$many"; do
    row "rlock / flock, $n wait" "$(ratio "rlock.$n" "flock.$n")"
  done
  row "rlock, $many wait / 10 wait" "$(ratio "rlock.$many" rlock.10)" '' 1.25
  row "flock, $many wait / 10 wait" "$(ratio "flock.$many" flock.10)"
  for n in 2 10 100 "$many"; do
    row "commands per hand-over, $n wait" "$(get 3 commands "rlock.$n")"
  done
  row 'commands per waiter and second, 100 wait' "$(get 3 idle 100)"
}

# Commands per hand-over, 100 wait / 10 wait.
growth() {
  awk -v a="$(get 3 commands "$1.100")" -v b="$(get 3 commands "$1.10")" 'BEGIN { printf "%.3f", a / b }'
}

tell_kinds() {
  local n
  header "hand-over of other kinds, 5 rounds"
  for n in 10 100; do
    row "one of 2 slots, $n wait" "$(get 3 handover "slots.$n")" µs '' \
      "$(get 4 handover "slots.$n") to $(get 5 handover "slots.$n"), two at a time; / one lock $(ratio "slots.$n" "rlock.$n")"
  done
  for n in 10 100; do
    row "from reader to reader, $n wait for a writer" "$(get 3 handover "readers.$n")" µs '' \
      "$(get 4 handover "readers.$n") to $(get 5 handover "readers.$n")"
  done
  row 'one of 2 slots, 100 wait / 10 wait' "$(ratio slots.100 slots.10)" '' 1.25
  for n in 10 100; do
    row "commands per hand-over, 2 slots, $n wait" "$(get 3 commands "slots.$n")"
  done
  row 'the same, 100 wait / 10 wait' "$(growth slots)" '' 1.00
  for n in 10 100; do
    row "commands per reader behind a writer, $n wait" "$(get 3 commands "readers.$n")"
  done
  row 'the same, 100 wait / 10 wait' "$(growth readers)" '' 1.00
}

recovery() { row "$2" "$(get 3 recover "$1")" ms "$3" "$(get 4 recover "$1") to $(get 5 recover "$1")"; }

tell_recovery() {
  header 'until the next command starts, 5 rounds'
  recovery killed-holder 'holder killed, TTL 2 s, 100 wait: from the end of the lease' 20
  recovery killed-waiters 'five killed waiters ahead: from the release' 20
  recovery frozen-waiter 'a frozen waiter ahead: from the release' 2500
  recovery deleted-key 'key deleted by hand, 10 wait: from there' 5500
}

tell_memory() {
  local state
  header 'private memory, front and worker'
  for state in holding waiting; do
    row "$state" "$(get 5 memory "$state")" KB 500 \
      "front $(get 3 memory "$state"), worker $(get 4 memory "$state")"
  done
}

tell_tools() {
  local n tool name
  echo '| from one command to the next | waiters | p50 | p99 | worst | fairness | server, µs |'
  echo '|---|---|---|---|---|---|---|'
  for n in 10 100 "$many"; do
    for tool in rlock flock etcdctl redis-py; do
      name=$tool.$n
      [[ $(get 3 spread "$name") ]] || continue
      echo "| $tool | $n | $(ms "$(get 3 spread "$name")") | $(ms "$(get 4 spread "$name")")" \
        "| $(ms "$(get 5 spread "$name")") | $(get 3 fairness "$name") | $(get 6 spread "$name" | sed 's/^0$//') |"
    done
  done
}

# Microseconds as milliseconds, with two digits.
ms() { awk -v us="$1" 'BEGIN { printf us < 995 ? "%.2f ms" : us < 9950 ? "%.1f ms" : "%.0f ms", us / 1000 }'; }

# static_ratio LINK: the ratio to flock, from the table of static.sh.
static_ratio() { awk -F '|' -v row=" static rlock, $1 " '$2 == row { printf "%.2f", $4 }' "$BENCH_DIR/static"; }

# What matters, in words: the first lines of the output, and what README.md says.  The
# sentences must be true whatever the figures are.
tell_short() {
  fold -s -w 82 <<END | sed 's/ $//'
With the server on the same host, a command that takes $(ms "$(get 3 time true)") by itself takes \
$(ms "$(get 3 time flock)") under \`flock\`, $(ms "$(get 3 time unix)") under \`rlock\`, and \
$(ms "$(get 3 time bash-unix)") in a shell script that calls \`redis-cli\`. The static program takes \
$(static_ratio TCP) times as long as \`flock\` over TCP, and $(static_ratio TLS) times as long over TLS. \
When a job has finished, the next one starts after $(ms "$(get 3 spread rlock.10)") if 10 are \
waiting, and after $(ms "$(get 3 spread "rlock.$many")") if $many are.
END
}

machine() {
  echo "$(date -u +%Y-%m-%d); $(nproc --all) cores$(sed -n 's/^model name[^:]*: */, /p' /proc/cpuinfo | head -1);" \
    "Linux $(uname -r), $(uname -m); $("$RLOCK" --version | sed 's/://; $!s/$/,/' | paste -sd' ');" \
    "$("$SERVER" --version | sed -E 's/.*(Redis|[Vv]alkey) server v=([^ ]*).*/\1 \2/');" \
    "$(flock --version | sed 's/^flock from //');" \
    "bash ${BASH_VERSION%%(*}; load at the start $load."
}

# A line that is not of a table is indented, so that Markdown keeps its columns.
tell_further() {
  local name
  for name in "${further[@]}"; do
    printf '\n%s.sh:\n\n' "$name"
    sed '/^[^|]/s/^/    /' "$BENCH_DIR/$name"
  done
}

tell() {
  tell_short
  echo
  machine
  echo
  tell_uncontended
  echo
  cat "$BENCH_DIR/static"
  echo
  tell_several
  echo
  cat "$BENCH_DIR/hosted"
  echo
  tell_others
  echo
  tell_tools
  echo
  tell_handover
  echo
  tell_crowds
  echo
  tell_kinds
  echo
  tell_recovery
  echo
  tell_memory
  tell_further
  echo
  cat "$BENCH_DIR/counts"
  [[ ! -s $BENCH_DIR/account ]] || { echo; cat "$BENCH_DIR/account"; }
}

# fill FILE MARK TEXT: what is between <!-- MARK --> and its end.
fill() {
  awk -v text="$3" -v begin="<!-- $2 -->" -v end="<!-- end of $2 -->" '
    $0 == end { skip = 0 }
    !skip
    $0 == begin { print ""; while ((getline line <text) > 0) print line
      print ""; skip = 1 }' "$1" >"$BENCH_DIR/filled" && cp "$BENCH_DIR/filled" "$1"
}

load=$(cut -d' ' -f1 /proc/loadavg)
measure
tell >"$BENCH_DIR/table"
cat "$BENCH_DIR/table"
if [[ ${1:-} == --write ]]; then
  fill "$here/README.md" results "$BENCH_DIR/table"
  tell_short >"$BENCH_DIR/short"
  fill "$here/../../README.md" figures "$BENCH_DIR/short"
fi
