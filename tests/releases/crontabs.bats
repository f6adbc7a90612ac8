#!/usr/bin/env bats
# The crontabs of the previous release: those in its documents, and those that it has converted.

load releases
load ../lock/schedule
load ../docs/docs
load ../crontab/own_host

setup_file() {
  releases_build
  redis_start
}

find_release() {
  OLD=$BUILT/$PREVIOUS/build/rlock
  require_release
}

@test "each marked line in the documents of the previous release becomes the same line as with that release" {
  local line shell=/bin/sh count=0
  find_release
  while IFS= read -r line; do
    if [[ $line == SHELL=* ]]; then
      shell=${line#*=}
      continue
    fi
    printf '%s\n' "SHELL=$shell" "$line" >./jobs
    "$RLOCK" -q --crontab jobs >new
    diff new <("$OLD" -q --crontab jobs)
    shell=/bin/sh count=$((count + 1))
  done < <(sed -nE 's/^ *(SHELL=\S*|[0-9*].* \((rlock -k .*|every host)\) .*)$/\1/p' "$BUILT/$PREVIOUS"/{README.md,man/*.md})
  is "$count" 21
}

# An installed crontab is not converted again at an upgrade.
@test "an installed line whose command --crontab now refuses can still be registered and run" {
  local command='false; echo ran >ran & wait'
  not convert "$DAILY $(mark) $command"
  convert "$DAILY $(mark) COMMAND" | sed "s/COMMAND/${command//&/\\&}/" >./crontab

  said <("${ON[@]}" rlock --register crontab 2>&1) "^$K: due at [^,]*$"
  "${ON[@]}" rlock --run-now "$K"
  is "$(<ran) $(listed job_state)" 'ran ok'
}
