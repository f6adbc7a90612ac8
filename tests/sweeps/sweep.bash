# shellcheck shell=bash
# sweep.bash: gives each sweep three servers and the Lua scripts.

# shellcheck source=tests/lib/script.bash
source "${BASH_SOURCE[0]%/*}/../lib/script.bash"
# shellcheck source=tests/lib/quorum.bash
source "${BASH_SOURCE[0]%/*}/../lib/quorum.bash"

setup_file() { quorum_start 3 && scripts_get; }
teardown_file() { quorum_stop; }
setup() { rlock_setup; }
teardown() { rlock_teardown; quorum_restore; }

# sweep [ARGUMENT]: runs the Python file that is named like the test file.  The title is the promise.
sweep() {
  PROMISE=$BATS_TEST_DESCRIPTION python3 -E -S -B "${BATS_TEST_FILENAME%.bats}.py" "$@" 3>&-
}
