# shellcheck shell=bash
# from_disk.bash: puts the programs that a benchmark compares into the same state.

# read_from_disk PROGRAM...: drops them from the page cache, so that their next run reads them from
# disk, as on a user's host.  The kernel maps a file in larger or smaller pieces, depending on how it
# got into the cache, and that changes the time of a short run by up to a fifth.  Pages that a running
# process has mapped stay, as do those on a tmpfs, so don't copy a program to a temporary directory.
read_from_disk() {
  local program file
  for program; do
    file=$(type -P "$program") || { echo "bench: $program: not found" >&2; return 1; }
    sync "$file" && dd if="$file" iflag=nocache count=0 status=none || return 1
  done
}
