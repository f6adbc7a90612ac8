#!/bin/bash
# sim.sh SECONDS SEED FAULTS MODE: run the simulator for so many seconds of CPU.
#
# With a SEED it plays that round, and the ones after it.  Without, it begins at
# a new one, on two processors at once.  MODE is an option of sim, such as -q.
# Without it, and without a SEED, each mode gets a share of the time.
# Environment: RLOCK_BUILD, JOBS.
set -u
dir=${RLOCK_BUILD:-build}/sim
seconds=${1:-60} seed=${2:-$(date +%s)} faults=${3:-all} mode=${4:-}

# A SEED without SECONDS is for replaying a broken rule, so stop there.
stop=()
if [[ ${2:-} && -z $1 ]]; then stop=(-x); fi

# sim NUMBER SEED SECONDS [MODE]
sim() {
  echo "SEED=$2 FAULTS=$faults${4:+ MODE=$4}"
  "$dir/sim" ${4:+"$4"} "${stop[@]}" -s "$2" -c "$3" -f "$faults" -t "$dir/trace$1"
}

# shares NUMBER SEED SECONDS: the modes get equal shares of the time, and the usual rounds get the rest.
shares() {
  local others=(-m -A -FA -Aq -q -r -C -j -p -Pp -Um -Up -N -S -T)
  local status=0 share=$(($3 / (${#others[@]} + 1))) other
  sim "$1" "$2" $(($3 - ${#others[@]} * share)) || status=1
  for other in "${others[@]}"; do
    echo
    sim "$1$other" "$2" "$share" "$other" || status=1
  done
  return "$status"
}

[[ $faults != help ]] || exec "$dir/sim" -f help
if [[ ${2:-} || $mode ]]; then
  sim '' "$seed" "$seconds" "$mode"
  exit
fi
if [[ ${JOBS:-2} == 1 ]]; then
  shares '' "$seed" "$seconds"
  exit
fi
half=$((seconds / 2))
shares 2 $((seed + 1000000000)) "$half" >"$dir/output2" 2>&1 &
shares '' "$seed" $((seconds - half))
status=$?
echo
if wait $!; then
  grep -A1 '^SEED' "$dir/output2" # the rest tells nothing new
else
  status=1
  cat "$dir/output2"
fi
exit "$status"
