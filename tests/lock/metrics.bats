#!/usr/bin/env bats
# shellcheck disable=SC2016 # for the shells within
# --metrics and --log json: what happened, for programs.

load ../lib/rlock
load ../lib/promtool

setup_file() { redis_start; }
teardown_file() { redis_stop; }
setup() { rlock_setup; M=$T/rlock.prom; }
teardown() { rlock_teardown; }

# metric NAME LABELS: its value; LABELS as written, but for the key.
metric() {
  python3 -I -S - "$M" "$1" "$K" "$2" <<'END'
import re, sys
path, name, key, labels = sys.argv[1:]
want = dict(re.findall(r'(\w+)="([^"]*)"', labels), key=key)
for line in open(path, encoding="utf-8"):
    match = re.fullmatch(r'(\w+)\{((?:\w+="(?:[^"\\]|\\.)*",?)*)\} ([0-9.]+)\n', line)
    if not match:
        assert line.startswith("# "), line
        continue
    found = dict(re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', match[2]))
    if match[1] == name and found == want:
        print(match[3])
END
}

@test "a run is counted, by how it ended" {
  "$RLOCK" -k "$K" --metrics "$M" -- true
  try "$RLOCK" -k "$K" --metrics "$M" -- sh -c 'exit 3'
  hold
  try "$RLOCK" -k "$K" --metrics "$M" -n -- true
  is "$status" 75
  let_go
  is "$(metric rlock_runs_total 'outcome="ran"')" 2
  is "$(metric rlock_runs_total 'outcome="busy"')" 1
  is "$(metric rlock_command_failures_total '')" 1
  is "$(metric rlock_conflicts_total '')" 1
  is "$(metric rlock_lost_total '')" 0
  is "$(metric rlock_last_exit_status '')" 75
  is "$(metric rlock_wait_seconds_count '')" 3
  is "$(metric rlock_wait_seconds_bucket 'le="+Inf"')" 3
  is "$(metric rlock_hold_seconds_count '')" 2
  between $(($(date +%s) - 60)) "$(metric rlock_last_run_timestamp_seconds '' | cut -d . -f 1)" "$(date +%s)"
}

@test "keys that differ in a byte that is not UTF-8 are counted apart" {
  "$RLOCK" -k $'job\xff' --metrics "$M" -- true
  "$RLOCK" -k $'job\xfe' --metrics "$M" -- true
  "$RLOCK" -k $'job\xfe' --metrics "$M" -- true
  is "$(grep 'runs_total{' "$M")" $'rlock_runs_total{key="job\uFFFDFF",outcome="ran"} 1
rlock_runs_total{key="job\uFFFDFE",outcome="ran"} 2'
}

@test "the metrics record renewals, the lease margin and a lost lock" {
  hold -t 2 --metrics "$M"
  pass_ms 2300
  r del "$L" >/dev/null
  ended "$HOLDER"
  is "$(metric rlock_lost_total '')" 1
  (("$(metric rlock_renewals_total '')" >= 2))
  is "$(metric rlock_last_success_timestamp_seconds '')" ''
  [[ $(metric rlock_lease_margin_seconds '') == [01].* ]]
}

@test "a run that was lost or interrupted is no success, even if it exits with 0" {
  bg "$RLOCK" -k "$K" -t 2 --on-lost warn --metrics "$M" -- sh -c 'until [ -e "$T/go" ]; do sleep 0.05; done' 2>"$T/err"
  wait_key "$L"
  r del "$L" >/dev/null
  wait_line "$T/err" 'lock lost'
  touch "$T/go"
  ended "$PID"
  is "$status" 0
  is "$(metric rlock_lost_total '')" 1
  # Only the release finds out.
  "$RLOCK" -k "$K" --on-lost warn --metrics "$M" -- "$REDIS_CLI" -s "$REDIS_SOCK" del "$L"
  is "$(metric rlock_lost_total '')" 2
  bg "$RLOCK" -k "$K" --metrics "$M" -- sh -c 'trap "exit 0" TERM; touch "$T/trap"; while :; do sleep 0.05; done'
  wait_until 10 test -e "$T/trap"
  kill -TERM "$PID"
  ended "$PID"
  is "$status" 0
  is "$(metric rlock_lost_total '')" 2
  is "$(metric rlock_runs_total 'outcome="ran"')" 3
  is "$(metric rlock_last_success_timestamp_seconds '')" ''
}

@test "fifty at once, each with a report: no count is lost" {
  local i pids
  for i in $(seq 50); do
    bg "$RLOCK" -k "$K" -s --metrics "$M" --report "$T/report.$i" -- true
  done
  pids=("${STARTED[@]}")
  for i in "${pids[@]}"; do
    ended "$i" 30
    is "$status" 0
  done
  is "$(metric rlock_runs_total 'outcome="ran"')" 50
  is "$(metric rlock_wait_seconds_count '')" 50
  is "$(metric rlock_hold_seconds_bucket 'le="+Inf"')" 50
  is "$(jq -r .outcome "$T"/report.* | grep -cx ran)" 50
}

@test "a reader in between never sees half a file" {
  local i
  bg sh -c 'while [ ! -e "$T/stop" ]; do
    [ ! -s "$0" ] || [ "$(tail -c 1 "$0" | od -An -c | tr -d " ")" = "\n" ] || echo half >>"$T/half"
  done' "$M"
  for i in $(seq 20); do "$RLOCK" -k "$K" --metrics "$M" -- true; done
  touch "$T/stop"
  ended "$PID"
  [ ! -e "$T/half" ]
  is "$(metric rlock_runs_total 'outcome="ran"')" 20
}

@test "names that need escaping, and several keys in one file" {
  local key
  for key in 'a"b\c' $'new\nline' $'\xff' plain; do
    "$RLOCK" -k "$key" --metrics "$M" -- true
    "$RLOCK" -k "$key" --metrics "$M" -- true
  done
  grep -qxF 'rlock_runs_total{key="a\"b\\c",outcome="ran"} 2' "$M"
  grep -qxF 'rlock_runs_total{key="new\nline",outcome="ran"} 2' "$M"
  grep -qxF 'rlock_runs_total{key="�FF",outcome="ran"} 2' "$M"
  grep -qxF 'rlock_runs_total{key="plain",outcome="ran"} 2' "$M"
  is "$(grep -c '^# TYPE' "$M")" "$(grep '^# TYPE' "$M" | sort -u | grep -c .)"
}

@test "a foreign or damaged metrics file is left alone, and the run is not affected" {
  local file
  echo 'node_load1 0.5' >"$T/foreign"
  "$RLOCK" -k "$K" --metrics "$T/damaged" -- true
  sed -i 's/^rlock_runs_total.*/& garbage/' "$T/damaged"
  "$RLOCK" -k "$K" --metrics "$T/cut" -- true
  truncate -s -3 "$T/cut"
  mkfifo "$T/fifo"
  mkdir "$T/folder"
  "$RLOCK" -k "$K" --metrics "$T/good" -- true
  ln -s good "$T/link"
  ln -s missing "$T/dangling"
  for file in foreign damaged cut fifo folder link dangling none/there; do
    [[ ! -f $T/$file ]] || cp "$T/$file" "$T/before"
    try "$RLOCK" -k "$K" --metrics "$T/$file" -- sh -c 'exit 7'
    is "$status" 7
    [[ $output == "rlock: $K: could not write the metrics to $T/$file: "* ]]
    [[ ! -f $T/$file ]] || cmp "$T/$file" "$T/before"
  done
  [[ -L $T/link && -L $T/dangling && ! -e $T/missing ]]
  is "$(find "$T" -name '*.??????' | wc -l)" 0
}

@test "a good file is not called damaged when memory runs out" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers need more memory'
  "$RLOCK" -k "$K" --metrics "$M" -- true
  # The text of 15 MB fits into the limit, but not together with the parsed lines.
  seq -f 'rlock_lost_total{key="%.0f"} 0' 470000 >>"$M"
  cp "$M" "$T/before"
  try prlimit --data=$((30 << 20)) "$RLOCK" -k "$K" --metrics "$M" -- true
  is "$status" 0
  [[ $output == "rlock: $K: could not write the metrics to $M: "*" memory" ]]
  cmp "$M" "$T/before"
}

@test "a file that cannot be locked: one try, and the reason" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers do not like strace'
  strace -o /dev/null true 2>/dev/null || skip 'strace does not work here'
  try strace -f -qq -o "$T/trace" -e trace=flock -e inject=flock:error=ENOLCK \
    "$RLOCK" -k "$K" --metrics "$M" -- true
  is "$status" 0
  is "$output" "rlock: $K: could not write the metrics to $M: No locks available"
  is "$(lines "$T/trace")" 1
}

@test "a metrics file that stays locked is left alone, with a warning" {
  try flock -o "$M" "$RLOCK" -k "$K" --metrics "$M" -c 'exit 3'
  is "$status $output" "3 rlock: $K: could not write the metrics to $M: other processes keep it locked"
  is_empty "$M"
}

@test "no count is lost if the metrics file is replaced while a run locks it" {
  [[ ${RLOCK_SANITIZE:-} ]] && skip 'the sanitizers do not like strace'
  strace -o /dev/null true 2>/dev/null || skip 'strace does not work here'
  # This run pauses after it has opened the file.  Its first flock(2) only seems to succeed.
  bg strace -f -qq -o "$T/trace" -e trace=flock -e inject=flock:retval=0:signal=STOP:when=1 \
    "$RLOCK" -k "$K" --metrics "$M" -- true
  wait_line "$T/trace" 'stopped by SIGSTOP'
  try rl -n --metrics "$M" -- true
  kill -CONT "$(awk '/stopped by SIGSTOP/ { print $1 }' "$T/trace")"
  ended "$PID"
  is "$status $(metric rlock_runs_total 'outcome="ran"')" '0 2'
}

# events FILE: the events, in order.
events() {
  python3 -I -S -c 'import json, sys
for line in open(sys.argv[1]):
    event = json.loads(line)
    assert event["ts"].endswith("Z") and event["key"] and event["message"], event
    print(event["event"], end=" ")' "$1"
}

@test "log: each event is a line of JSON" {
  "$RLOCK" -k "$K" --log json -- true 2>"$T/err"
  is "$(events "$T/err")" 'acquired released '
  "$RLOCK" -k "$K" --log json -v -t 2 -- sh -c 'exec sleep 1.7' 2>"$T/err"
  [[ $(events "$T/err") =~ ^'note acquired '('renewed ')+'released '$ ]]
  hold
  try sh -c '"$RLOCK" -k "$K" --log json -n -- true 2>"$T/err"'
  is "$(events "$T/err")" 'busy '
  bg sh -c 'exec "$RLOCK" -k "$K" --log json -w 20 -- true 2>"$T/err"'
  wait_waiters 1
  let_go
  ended "$PID"
  is "$(events "$T/err")" 'waiting acquired released '
}

@test "log: a lost lock produces the events acquired, lost and stopping" {
  bg sh -c 'exec "$RLOCK" -k "$K" --log json -t 2 -- sh -c "$SH_HOLD" "$T/pid" 2>"$T/err"'
  wait_pidfile "$T/pid" >/dev/null
  r del "$L" >/dev/null
  ended "$PID"
  is "$status" 76
  is "$(events "$T/err")" 'acquired lost stopping '
}

@test "log: skips, errors and unusual names are logged as JSON, and -q logs nothing" {
  "$RLOCK" -k "$K" --once 1h -- true
  "$RLOCK" -k "$K" --once 1h --log json -- true 2>"$T/err"
  is "$(events "$T/err")" 'skipped '
  try sh -c '"$RLOCK" -k "$K" --log json -u redis://127.0.0.1:1 -n -- true 2>"$T/err"'
  is "$(events "$T/err")" 'error '
  "$RLOCK" -k $'a"\n\xff' --log json -- true 2>"$T/err"
  is "$(events "$T/err")" 'acquired released '
  "$RLOCK" -k "$K" --log json -q -- true 2>"$T/err"
  is "$(cat "$T/err")" ''
}

# Files of all kinds of runs, for those who read them in earnest.
all_kinds() {
  "$RLOCK" -k "$K" --metrics "$M" -- true
  "$RLOCK" -k $'odd "\\\n\xff name' --metrics "$M" -- true
  try "$RLOCK" -k "$K" --metrics "$M" --max-run 50ms -- sleep 5
  hold -t 2 --metrics "$M"
  try "$RLOCK" -k "$K" --metrics "$M" -n -- true
  pass_ms 2400
  let_go
  try "$RLOCK" -u "unix://$T/nobody" --connect-timeout 50ms -k "$K" --metrics "$M" -- true
  "$RLOCK" -u "local:$T/locks" -k "$K" --metrics "$M" --once 1h -- true
  "$RLOCK" -u "local:$T/locks" -k "$K" --metrics "$M" --once 1h -- true
}

@test "promtool has no complaint" {
  needs_promtool
  all_kinds
  promtool check metrics <"$M" >"$T/said" 2>&1
  cat "$T/said"
  [[ ! -s $T/said ]]
}

@test "the Prometheus client library parses the metrics file to the intended values" {
  local python
  for python in python3 /usr/bin/python3 ''; do
    [[ $python ]] || skip 'python3-prometheus-client is not there (make deps-check)'
    "$python" -c 'import prometheus_client' 2>/dev/null && break
  done
  all_kinds
  "$python" - "$M" "$K" <<'END'
import sys
from prometheus_client.parser import text_string_to_metric_families
text = open(sys.argv[1], encoding="utf-8").read()
families = {f.name: f for f in text_string_to_metric_families(text)}
kinds = {name: f.type for name, f in families.items()}
assert kinds["rlock_runs"] == "counter", kinds
assert kinds["rlock_wait_seconds"] == "histogram", kinds
assert kinds["rlock_last_exit_status"] == "gauge", kinds
keys = {s.labels["key"] for f in families.values() for s in f.samples}
assert keys == {sys.argv[2], 'odd "\\\n\ufffdFF name'}, keys
runs = {s.labels["outcome"]: s.value for s in families["rlock_runs"].samples
        if s.labels["key"] == sys.argv[2]}
assert runs == {"ran": 3, "timeout": 1, "busy": 1, "unavailable": 1, "skipped": 1}, runs
for name in "rlock_wait_seconds", "rlock_hold_seconds":
    for key in keys:
        last, inf, count = 0, None, None
        for s in families[name].samples:
            if s.labels["key"] != key:
                continue
            if s.name.endswith("_bucket"):
                assert s.value >= last, s
                last = s.value
                if s.labels["le"] == "+Inf":
                    inf = s.value
            elif s.name.endswith("_count"):
                count = s.value
        assert inf == count, (name, key, inf, count)
assert all(f.documentation for f in families.values())
END
}

# big BYTES: a file of exactly this size, with one line for K and many for other locks.
big() {
  "$RLOCK" -k "$K" --metrics "$T/big.prom" -- true
  perl -e 'my $left = $ARGV[0] - -s STDOUT; my $line = qq(rlock_lost_total{key="%s"} 0\n);
    while ($left > 0) {
      my $size = $left >= 200 ? 100 : $left;
      printf $line, sprintf "%0*d", $size - length($line) + 2, $left; $left -= $size }' \
    "$1" >>"$T/big.prom"
  is "$(stat -c %s "$T/big.prom")" "$1"
}

@test "a file near the limit of 16 MiB is updated, but never grows beyond it" {
  big $((16 * 1024 * 1024 - 100))
  cp "$T/big.prom" "$T/before"
  try "$RLOCK" -k "$K.new" --metrics "$T/big.prom" -- true
  [[ $status == 0 && $output == *'limit of 16 MiB'* ]]
  cmp "$T/before" "$T/big.prom"
  try "$RLOCK" -k "$K" --metrics "$T/big.prom" -- true
  is "$status $output" '0 '
  grep -qxF "rlock_runs_total{key=\"$K\",outcome=\"ran\"} 2" "$T/big.prom"
}

@test "a file above the limit is not even read, and the message names the limit" {
  local cap=(prlimit --as=$((16 * 1024 * 1024)))
  [[ -z ${RLOCK_SANITIZE:-} ]] || cap=() # the sanitizers need terabytes of addresses
  truncate -s 1G "$T/big.prom"
  try "${cap[@]}" "$RLOCK" -k "$K" --metrics "$T/big.prom" -- sh -c 'exit 3'
  [[ $status == 3 && $output == *'limit of 16 MiB'* ]]
}

@test "a run by root keeps the owner of a metrics or report file, and writes it even if it cannot" {
  local caps files=(--metrics "$M" --report "$T/report")
  needs_root
  rl "${files[@]}" -- true
  chown 65534:65533 "$M" "$T/report"
  for caps in +all -fowner; do
    setpriv --bounding-set "$caps" "$RLOCK" -k "$K" "${files[@]}" -- true
    is "$(stat -c %u:%g "$M" "$T/report" | xargs)" '65534:65533 65534:65533'
  done
  try setpriv --bounding-set -chown "$RLOCK" -k "$K" "${files[@]}" -- true
  is "$status $output" '0 '
  said "$M" '^rlock_runs_total.* 4$'
}

@test "if a writable file cannot be replaced, the message names its directory" {
  local why="rlock replaces the file, but cannot create a new one in the directory $T/closed: Permission denied"
  local powerless=()
  ((EUID != 0)) || powerless=(setpriv --bounding-set -dac_override)
  mkdir "$T/closed"
  touch "$T/closed/file"
  chmod 555 "$T/closed"

  "${powerless[@]}" "$RLOCK" -k "$K" --metrics "$T/closed/file" true 2>"$T/metrics.err"
  "${powerless[@]}" "$RLOCK" -k "$K" --report "$T/closed/file" true 2>"$T/report.err"
  try "${powerless[@]}" "$RLOCK" --list --metrics "$T/closed/file"
  chmod 755 "$T/closed"
  is "$(<"$T/metrics.err")" "rlock: $K: could not write the metrics to $T/closed/file: $why"
  is "$(<"$T/report.err")" "rlock: $K: could not write the report to $T/closed/file: $why"
  is "$status $output" "71 rlock: could not write the metrics to $T/closed/file: $why"
}

@test "if the file is a mount point, the message advises mounting its directory" {
  touch "$M" "$T/other"
  "${UNSHARE[@]}" -m mount --bind "$T/other" "$M" 2>/dev/null || skip 'no mount namespaces here'
  try "${UNSHARE[@]}" -m sh -c 'mount --bind "$1" "$2" && exec "$3" -k "$4" --metrics "$2" true' - "$T/other" "$M" "$RLOCK" "$K"
  [[ "$status $output" == "0 "*"cannot rename a new one in the directory ${M%/*}: "*' (mount the directory, not the file)' ]]
  is "$(find "$T" -name '*.??????' | wc -l)" 0
}

@test "a file that a umask has hidden stays readable after one chmod" {
  umask 027
  rl --metrics "$M" true
  is "$(stat -c %a "$M")" 640
  chmod 644 "$M"
  rl --metrics "$M" true
  is "$(stat -c %a "$M")" 644
  : >"$M"
  "$RLOCK" --list --metrics "$M"
  is "$(stat -c %a "$M")" 644
}

# list_replaces: --list --metrics replaces all of the file with a list.
list_replaces() {
  "$RLOCK" --list "$K.none" --metrics "$M"
  is "$(grep -av '^#' "$M" | sed 's/seconds [0-9]*$/seconds/' | xargs)" 'rlock_jobs 0 rlock_list_timestamp_seconds'
}

# list_refuses: --list --metrics says that the file has other text, and leaves it unchanged.
list_refuses() {
  cp "$M" "$T/before"
  try "$RLOCK" --list --metrics "$M"
  is "$status $output" "71 rlock: could not write the metrics to $M: it has text that --list did not write, and the list would erase it (give the list a file of its own, or remove this one)"
  cmp "$M" "$T/before"
}

@test "--list --metrics replaces a list, and a file that is empty or has only whitespace or NULs" {
  local text
  for text in '' '\n' ' \t\r\n\n'; do
    printf %b "$text" >"$M"
    list_replaces
  done
  head -c 20000 /dev/zero >"$M"
  list_replaces
  list_replaces

  rl --every 1d true
  "$RLOCK" --list --metrics "$M"
  head -c 900 /dev/zero >>"$M"
  list_replaces
}

@test "--list --metrics does not erase the metrics of runs, or any other text before or after a list" {
  local list text
  rl --metrics "$M" true
  list_refuses
  sed -i 1d "$M"
  list_refuses

  list=$("$RLOCK" --list --metrics -)
  for text in 'backups 3\n' '# a note\n' 'x' '\0\0\0\nlog\n' '\0\0log\n' "$(printf %20000s x)"; do
    printf %b "$text" >"$M"
    list_refuses
    printf '%s\n%b' "$list" "$text" >"$M"
    list_refuses
    printf '%b\n%s\n' "$text" "$list" >"$M"
    list_refuses
  done
}

@test "--list --metrics does not replace a file that it cannot read, a symbolic link or a FIFO" {
  local powerless=()
  ((EUID != 0)) || powerless=(setpriv --bounding-set '-dac_override,-dac_read_search')
  echo 'backups 3' >"$M"
  chmod 200 "$M"
  try "${powerless[@]}" "$RLOCK" --list --metrics "$M"
  is "$status $output" "71 rlock: could not write the metrics to $M: cannot read it to check that it has only a list: Permission denied (make it readable, or remove it)"
  chmod 600 "$M"

  ln -s "$M" "$T/link"
  try "$RLOCK" --list --metrics "$T/link"
  [[ "$status $output" == '71 '*'symbolic link'* ]]
  is "$(readlink "$T/link") $(<"$M")" "$M backups 3"

  mkfifo "$T/fifo"
  try "$RLOCK" --list --metrics "$T/fifo"
  [[ "$status $output" == '71 '*'regular file'* ]]
}
