#!/usr/bin/env bats
# Real fleets start their jobs for some days, and Prometheus judges the metrics that result.
# shellcheck disable=SC2016 # for the shells within

load ../lib/rlock
load ../lib/clock
load ../lock/hosts
load ../lib/promtool

setup() {
  rlock_setup
  needs_promtool
  mkdir "$T/lists"
  clock_setup
  at_day 0
  redis_start
}
teardown() {
  rlock_teardown
  redis_stop
}

# note_list: Prometheus sees these metrics from now on.
note_list() { "$RLOCK" --list --metrics "$T/lists/$(date +%s)"; }

# simulate LAST_DAY FUNCTION: calls it at 02:00 on each day, with DAY set.
simulate() {
  for DAY in $(seq 0 "$1"); do
    at_day "$DAY"
    "$2"
    note_list
    at_day "$DAY" 03:10
    note_list
  done
}

# alerts_are ALERT...: only these fire, each given as "NAME KEY CAUSE HOURS".
alerts_are() {
  python3 -I -S -B "$RLOCK_TESTS/docs/fleet_alerts.py" "$T/lists" "$RLOCK_TESTS/../src/packaging/rlock-alerts.yml" "$@" >"$T/cases.yml"
  LD_PRELOAD='' promtool test rules "$T/cases.yml"
}

healthy_fleets() {
  local host
  case $DAY in
  [0-2]) start rolling ': 1' web1 web2 web3 ;;
  3)
    start rolling ': 2' web1
    start rolling ': 1' web2 web3
    ;;
  *) start rolling ': 2' web1 web2 web3 ;;
  esac

  ((DAY > 3)) || start blue-green ': 1' blue1 blue2
  ((DAY < 3)) || start blue-green ': 2' green1 green2
  start pods true "pod$DAY"
  ((DAY != 1)) || start pods true retried-pod

  # From nine hosts down to one, which is alone on each weekend.
  start autoscaled true web1
  for host in $(seq $((DAY % 7 < 5 ? 8 - DAY % 7 : 0))); do start autoscaled true "spot$DAY-$host"; done
  ((DAY > 2)) || start moved true old
  ((DAY < 2)) || start moved true new
  ((DAY % 7)) || WHEN='0 2 * * 1' start weekly true "$( ((DAY == 0)) && echo old || echo new)"

  if ((DAY < 3)); then
    start retired true web1 web2
    start paused-first true web1 web2
  elif ((DAY == 3)); then
    "$RLOCK" --forget retired
    "$RLOCK" --pause paused-first -t 1d --note retired
    "$RLOCK" --forget paused-first
  fi
}

@test "a rolling deploy, blue/green, pods, autoscaling, a move and a retirement raise no alert" {
  simulate 14 healthy_fleets
  alerts_are
}

ill_fleets() {
  start stale ": $((DAY < 3))" web1 web2
  start stale ": $((DAY < 6))" web3
  MORE='-k db' start second-key true web1
  MORE=$( ((DAY == 4 || DAY == 5)) || echo -k db) start second-key true web2

  ((DAY > 2)) || start revived true web1 web2
  ((DAY != 3)) || "$RLOCK" --forget revived
  ((DAY < 6)) || start revived true web2

  start decayed true web1
  ((DAY > 6)) || start decayed true web2 web3
  ((DAY > 2)) || start lost true web1
  ((DAY != 3)) || r del 'rlock:'{job,period,schedules,hosts}':{lock:lost}'
}

@test "a stale command, a missing second key, a revived job, a last host and a lost job raise their alerts" {
  simulate 10 ill_fleets
  alerts_are 'RlockJobHosts stale differ 47' 'RlockJobHosts second-key differ 23' \
    'RlockJobHosts revived revived 24' 'RlockJobHosts decayed alone 24' 'RlockJobMissing lost - 24'
}
