# shellcheck shell=bash
# programs.bash: the servers that `make deps-servers` has installed.

# use DIRECTORY PROGRAM: set SERVER to this program from conda-forge.
use() {
  SERVER=$SERVERS_DIR/$1/bin/$2
  [[ ! -x $SERVER ]] || return 0
  command -v micromamba >/dev/null || skip "$1 comes from conda-forge, and micromamba is not installed"
  echo "no $SERVER: make deps-servers"
  return 1
}
