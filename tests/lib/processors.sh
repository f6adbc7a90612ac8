#!/bin/sh
# processors.sh: prints how many processors the tests can keep busy.  nproc may count all those of a
# large host, so the CPU quota of this cgroup and of each one above it is a limit, too.
# CGROUPS replaces /sys/fs/cgroup.
top=${CGROUPS:-/sys/fs/cgroup}

# quotas MOUNT CONTROLLERS FILE...: prints "QUOTA PERIOD" for each of these cgroups.
quotas() {
  mount=$1
  group=$(sed -nE "s/^[0-9]+:$2://p" /proc/self/cgroup)/
  shift 2
  while [ "$group" ]; do
    group=${group%/*}
    (cd "$mount$group" && paste "$@")
  done
}

{
  echo "$(nproc || echo 2) 1"
  quotas "$top" '' cpu.max
  quotas "$top/cpu" '([^:]*,)?cpu(,[^:]*)?' cpu.cfs_quota_us cpu.cfs_period_us
} 2>/dev/null | awk '$1 + 0 > 0 { print int(($1 + $2 - 1) / $2) }' | sort -n | head -n 1
