#!/usr/bin/env bats
# The GitHub Action under runner.py, on the host and in a container: nothing of a job runs next to
# the lock's next holder.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../docs/docs
load pipelines
load github
load ../endings/stops

setup_file() { redis_start && copy_action; }
teardown_file() { redis_stop; }
teardown() { project_teardown; }

# `busy NAME [TRAP]` stands for a deploy.  It shares a lock of the kernel with the other deploys, which
# the next holder tries to take.  FIRST is an action whose post step lasts until that has happened.
setup() {
  project_setup
  export RUNNER=host
  FIRST='{uses: actions/cache@v4, with: {post: "until [ -s $T/verdict ]; do sleep 0.02; done"}}'
  program "$T/bin/busy" 'exec 9>>"$T/busy" >/dev/null 2>&1; flock -s 9
    trap "${2-echo $1 >>$T/cleaned; exit 1}" TERM
    echo $$ >"$T/$1"; for _ in $(seq 900); do sleep 0.1 9>&-; done'
}

next_holder_waits() {
  JOB=$PID
  bg rl -- sh -c 'if flock -n "$T/busy" true; then echo alone; else echo overlap; fi >"$T/verdict"'
  wait_waiters 1
}

# was_alone STATUS: the job ends with this status, and the next holder has met nothing of it.
was_alone() {
  wait_file "$T/verdict"
  is "$(<"$T/verdict")" alone
  ends_with "$1" "$JOB"
  nothing_is_left
}

canceled_deploy() {
  job a "$FIRST" "$(lock)" 'run: busy deploy' "$(note next)"
  wait_file "$T/deploy"
  next_holder_waits
  kill -INT "$JOB"
  was_alone 1
  is "$(<"$T/cleaned")" deploy
  said "$T/a.log" 'rlock: stopped .*busy \(pid'
  [ ! -e "$T/ran" ]
}

@test "host: a canceled deploy cleans up before the lock is released" { canceled_deploy; }
@test "container: a canceled deploy cleans up before the lock is released" { RUNNER=container canceled_deploy; }

# stopped_with STEP...: --stop meets the deploys eu and us.
stopped_with() {
  job a "$FIRST" "$(lock)" "$@" "$(note next)" '{if: always(), run: sleep 0.3; echo always >>$T/ran}'
  wait_file "$T/eu"
  wait_file "$T/us"
  next_holder_waits
  "$RLOCK" --stop "$K" 2>/dev/null
  was_alone 1
  is "$(sort "$T/cleaned" | xargs) $(<"$T/ran")" 'eu us always'
  unsaid SIGKILL "$T/a.log"
}

parallel_steps() { stopped_with 'parallel: [{run: busy eu}, {run: busy us}]'; }
background_step() { stopped_with '{background: true, run: busy eu}' "$(await eu)" 'run: busy us'; }
orphan() { stopped_with 'run: nohup busy eu &' 'run: sh -c "nohup busy us &"; sleep 60'; }

@test "host: --stop stops all parallel steps" { parallel_steps; }
@test "container: --stop stops all parallel steps" { RUNNER=container parallel_steps; }
@test "host: --stop stops a background step and the step next to it" { background_step; }
@test "container: --stop stops a background step and the step next to it" { RUNNER=container background_step; }
@test "host: --stop stops the orphans of this step and of earlier ones" { orphan; }
@test "container: --stop stops the orphans of this step and of earlier ones" { RUNNER=container orphan; }

@test "a loss stops all steps, even one that has changed RUNNER_TRACKING_ID" {
  job a "$(lock)" 'parallel: [{run: busy eu}, {run: busy us, env: {RUNNER_TRACKING_ID: ""}}]'
  wait_file "$T/eu"
  wait_file "$T/us"
  "$RLOCK" --break "$K" 2>/dev/null
  ends_with 1
  is "$(sort "$T/cleaned" | xargs)" 'eu us'
  said "$T/a.log" 'lock lost'
}

@test "after --stop, a step that ignores SIGTERM is killed before the lock is released" {
  job a "$FIRST" "$(lock 'options: --kill-after 0.3')" "run: busy deploy ''"
  wait_file "$T/deploy"
  next_holder_waits
  "$RLOCK" --stop "$K" 2>/dev/null
  was_alone 1
  said "$T/a.log" 'still running at the end of --kill-after, and got SIGKILL'
}

# left_behind STEP: the job succeeds, although this step leaves the deploy `orphan` running.
left_behind() {
  job a "$FIRST" "$(lock 'options: --kill-after 0.5')" "$1" "$(await go)"
  wait_file "$T/orphan"
  next_holder_waits
  touch "$T/go"
  was_alone 0
}

@test "host: an orphan that ignores SIGTERM is killed before the release" { left_behind "run: busy orphan '' &"; }
@test "container: an orphan that ignores SIGTERM is killed before the release" {
  RUNNER=container left_behind "run: busy orphan '' &"
}

@test "what an orphan's trap leaves behind is killed before the release, too" {
  left_behind "run: busy orphan 'setsid busy second & exit' &"
}

@test "container: a daemon that has changed RUNNER_TRACKING_ID is stopped, since it cannot outlive the job" {
  RUNNER=container left_behind 'run: RUNNER_TRACKING_ID= busy orphan &'
}

# daemon_survives STATUS: the job ends with this status, and has stopped only its deploy.
daemon_survives() {
  ends_with "$1"
  said "$T/a.log" "spared because of RUNNER_TRACKING_ID: .*busy \(pid $(<"$T/daemon")\)"
  no_key
  not grep -sx daemon "$T/cleaned" /dev/null
  kill -KILL "$(<"$T/daemon")"
}

@test "host: a daemon that has changed RUNNER_TRACKING_ID outlives the job" {
  : >"$T/cleaned"
  job a "$(lock 'options: --kill-after 1h')" 'run: RUNNER_TRACKING_ID= busy daemon &' "$(await daemon)"
  daemon_survives 0
}

@test "host: the same if the whole workflow has changed it" {
  : >"$T/cleaned"
  runs a < <(printf '%s\n' 'env: {RUNNER_TRACKING_ID: 0}' \
    "jobs: {job: {steps: [$(lock), {run: 'busy daemon & until [ -s \$T/daemon ]; do sleep 0.02; done'}]}}")
  daemon_survives 0
}

@test "host: --stop spares such a daemon, even while the step that has started it runs" {
  job a "$(lock)" 'run: RUNNER_TRACKING_ID=0 busy daemon & busy deploy'
  wait_file "$T/daemon"
  wait_file "$T/deploy"
  "$RLOCK" --stop "$K" 2>/dev/null
  daemon_survives 1
  is "$(<"$T/cleaned")" deploy
}

@test "a process of another user gets a warning, and neither delays nor fails the job" {
  local other='setpriv --reuid 65534 sleep 90 >/dev/null 2>&1 & echo $! >>$T/others' pid
  setpriv --reuid 65534 true 2>/dev/null || skip 'becoming another user takes root'
  # shellcheck disable=SC2034 # the runner may now become another user, but not signal one
  RUN_AS=(setpriv --bounding-set '-kill,-sys_ptrace')
  job a "$(lock 'options: --kill-after 1h')" "run: $other" "run: ($other; wait) >/dev/null 2>&1 &" \
    'run: until [ "$(ps -o comm= -p "$(xargs <$T/others)" | xargs)" = "sleep sleep" ]; do sleep 0.02; done'
  ends_with 0
  no_key
  while read -r pid; do
    kill "$pid"
    said "$T/a.log" "^::warning::rlock is not permitted to stop .*sleep \(pid $pid\)"
  done <"$T/others"
}

container_warnings() { is "$(grep -c '^::warning::.*its container, which may still be running' "$T/a.log")" "$1"; }

@test "a canceled job gets one warning about the containers of its Docker clients" {
  ln -s busy "$T/bin/docker"
  job a "$(lock)" 'run: docker eu & docker us'
  wait_file "$T/eu"
  wait_file "$T/us"
  kill -INT "$PID"
  ends_with 1
  container_warnings 1
}

@test "a job that leaves docker-compose running gets that warning, and succeeds" {
  ln -s busy "$T/bin/docker-compose"
  left_behind 'run: docker-compose orphan &'
  container_warnings 1
}

@test "a program whose name only begins with docker gets no warning about containers" {
  ln -s busy "$T/bin/dockerize"
  left_behind 'run: dockerize orphan &'
  said "$T/a.log" 'rlock: stopped .*dockerize \(pid'
  container_warnings 0
}

@test "the post step waits for a cleanup of more than a minute, if --kill-after allows it" {
  # Each Node.js process finds its clock 100 s ahead once the cleanup has begun.
  echo "const { existsSync } = require('fs'), now = performance.now.bind(performance);
    performance.now = () => now() + (existsSync('$T/ahead') ? 100000 : 0);" >"$T/clock.js"
  export NODE_OPTIONS="--require $T/clock.js"
  job a "$FIRST" "$(lock 'options: --kill-after 2m')" \
    "run: busy orphan 'echo >\$T/told; until [ -e \$T/done ]; do sleep 0.02; done; exit' &" "$(await go)"
  wait_file "$T/orphan"
  next_holder_waits
  touch "$T/go"
  wait_file "$T/told"
  touch "$T/ahead"
  pass_ms 500
  touch "$T/done"
  was_alone 0
}

# Like a provider, the plugin catches SIGINT, and dies of SIGTERM.  After a signal, Terraform gives it
# so many seconds to finish its resource.  A second signal aborts that.  The plugin calls _exit,
# because Perl's own exit removes the handlers first, so that a late SIGINT would kill it.
install_terraform() {
  cat >"$T/terraform.pl" <<'END'
use POSIX '_exit';
open BUSY, ">>", "$ENV{T}/busy"; flock BUSY, 1;
$SIG{INT} = sub { $signals++ };
$plugin = open PLUGIN, "|-";
if (!$plugin) { 1 until <STDIN> || time > $^T + 90; sleep $ARGV[0]; _exit 0 }
$SIG{TERM} = $SIG{INT};
open READY, ">", "$ENV{T}/apply"; print READY "$$\n"; close READY;
until ($signals || time > $^T + 90) { sleep 1 }
print PLUGIN "finish\n";
system 'echo saved >"$T/state"' if close PLUGIN and $signals == 1;
exit 1;
END
  program "$T/bin/terraform" '[ "$1" = init ] || exec perl "$T/terraform.pl" '"$1"
}

@test "the recipe for Terraform: a canceled apply finishes its resource and saves it under the lock" {
  install_terraform 6
  runs a < <(recipe github-action | sed '/steps:/q' && recipe github-terraform | sed 's/^/      /')
  wait_file "$T/apply"
  next_holder_waits
  kill -INT "$JOB"
  was_alone 1
  is "$(<"$T/state")" saved
}

@test "with --signal INT, a script does not run its next line, and its background job gets SIGTERM" {
  install_terraform 0
  echo 'sleep 100 & terraform apply; echo next >>"$T/ran"' >"$T/deploy"
  job a "$(lock 'options: --signal INT --kill-after 2m')" 'run: bash $T/deploy'
  wait_file "$T/apply"
  next_holder_waits
  stop_by_request
  was_alone 1
  is "$(<"$T/state")" saved
  ran 0
}

under_action() {
  # shellcheck disable=SC2034
  RUN_AS=("${WITH_CLOCK[@]}")
  job a "$(lock "options: $LIMITS")" 'run: bash $T/job'
}

@test "a job under the Action cleans up after each stop" {
  # shellcheck disable=SC2317 # after a cancellation, the post step sends the SIGTERM
  stop_by_sigterm() { kill -INT "$PID"; }
  cleans_up_after_each_stop under_action
}
