#!/bin/bash
# fuzz.sh: run each fuzz target FUZZ_RUNS times (100,000), on its corpus first.  With
# FUZZ_RUNS=0, it only replays the corpus, so the result is always the same.
#
# Environment: RLOCK_BUILD (the targets are in $RLOCK_BUILD/fuzz), FUZZ_RUNS, JOBS
# (how many targets run at a time), SEED (random by default),
# FUZZ_KEEP=1 (what is new is added to the corpus in the tree).  What a target
# found is in $RLOCK_BUILD/fuzz/found-TARGET-…; run the target on that file.
set -u
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
runs=${FUZZ_RUNS:-100000}
folder=$RLOCK_BUILD/fuzz
total=0 status=0
names=()

fuzz() { # NAME
  local corpus=$here/corpus/$1 work=$folder/corpus-$1
  local flags=(-seed="${SEED:-0}" -max_len=4096 -timeout=10 -rss_limit_mb=1024
    -artifact_prefix="$folder/found-$1-" -print_final_stats=1 -verbosity=0)
  [[ -e $here/$1.dict ]] && flags+=(-dict="$here/$1.dict")
  mkdir -p "$work"
  # The corpus alone, whole: a fixed fault is there for good.
  "$folder/$1" -runs=0 "${flags[@]}" "$corpus" || return
  ((runs == 0)) || "$folder/$1" -runs="$runs" "${flags[@]}" "$work" "$corpus"
}

# The jobs that a script starts ignore Ctrl-C, but libFuzzer sets its own handler.  Each job writes
# its exit status to a file, because bash forgets it once a later child gets the same process ID.
rm -f "$folder"/*.status
for source in "$here"/*.c; do
  name=$(basename "$source" .c)
  while (($(jobs -rp | wc -l) >= ${JOBS:-1})); do sleep 0.1; done
  { fuzz "$name" >"$folder/$name.log" 2>&1; echo $? >"$folder/$name.status"; } &
  names+=("$name")
done
wait

for name in "${names[@]}"; do
  s=$(cat "$folder/$name.status") || s=1
  done=$(sed -n 's/^stat::number_of_executed_units: *//p' "$folder/$name.log" | tail -1)
  speed=$(sed -n 's/^stat::average_exec_per_sec: *//p' "$folder/$name.log" | tail -1)
  printf '%-10s %9s executions, %7s a second: %s\n' "$name" "${done:-0}" \
    "${speed:-0}" "$( ((s)) && echo FOUND || echo 'nothing found')"
  total=$((total + ${done:-0}))
  if ((s)); then
    status=1
    tail -40 "$folder/$name.log"
  fi
  [[ ${FUZZ_KEEP:-} ]] && "$folder/$name" -merge=1 \
    "$here/corpus/$name" "$folder/corpus-$name" >/dev/null 2>&1
done
echo "fuzz: $total executions, $( ((status)) && echo 'something found' || echo 'nothing found')"
exit "$status"
