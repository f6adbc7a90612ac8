#!/bin/bash
# agent.sh: runs in the guest, and takes commands from its second serial port.
#
# A request is the line "ID COMMAND".  The reply is a line "ID out TEXT" for each line of the
# command's stdout and stderr, and then "ID exit STATUS".  The agent begins with "boot exit 0".

# The output goes to a file, because a daemon that the command starts would keep a pipe open.
serve() {
  local id=$1 status lines line
  (eval "$2") </dev/null &>"/run/agent.$id"
  status=$?
  mapfile -t lines <"/run/agent.$id"
  for line in "${lines[@]}"; do
    echo "$id out $line"
  done
  echo "$id exit $status"
}

exec <>/dev/ttyS1 >&0
stty raw -echo 115200
echo 'boot exit 0'
# In the background, a command that hangs does not hold up the next test.
while read -r id command; do
  serve "$id" "$command" &
done
