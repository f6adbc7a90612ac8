# shellcheck shell=bash
# promtool.bash: Prometheus' test tool, from the system or from `make deps-dev`.

# needs_promtool [NAME]: puts it on the PATH, or skips the test.
needs_promtool() {
  PATH=$PATH:$RLOCK_TESTS/../build/tools
  type -P "${1:-promtool}" >/dev/null || skip "no ${1:-promtool} (make deps-dev)"
}
