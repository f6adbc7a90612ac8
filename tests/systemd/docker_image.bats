#!/usr/bin/env bats
# rlock's container image by itself, as src/packaging/README.md has it for a Mac.

load systemd
load docker

setup_file() {
  start_docker
  start_registry
  guest docker pull localhost:5000/rlock:3
}

readme_line() { readme_examples "$RLOCK_TESTS/../src/packaging/README.md" | tr '\0' '\n' | grep '^docker run ' | from_registry; }

# image ARGUMENTS...: tries the README's command as the user ann, with other arguments for rlock.
image() {
  local line
  line=$(readme_line)
  try guest env "$URL" USER=ann sh -c "${line% --status *} \"\$@\"" - "$@"
}

@test "the image shows a lock, and stops its holder in the name of the caller" {
  start_job rlock -k deploy:prod --note 'build 4711' sleep 600
  eventually is_held deploy:prod
  try guest env "$URL" sh -c "$(readme_line)"
  is "$status ${lines[0]}" '0 deploy:prod: held, exclusive'
  [[ $output == *'build 4711'* ]]

  image --stop deploy:prod
  is "$status" 0
  eventually has_ended job
  eventually logged 'deploy:prod: stopping, as requested by ann@'
  is_free deploy:prod
}

@test "the image freezes a lock, and lifts the freeze" {
  image --acquire -t 1d -k deploy:prod --note INC-42
  is "$status" 0
  try guest rlock -n -k deploy:prod true
  is "$status" 75

  image --release -w 5m -k deploy:prod --note INC-42
  is "$status" 0
  is_free deploy:prod
}

@test "the image runs as user 65534, on a read-only root and without capabilities" {
  try guest env "$URL" docker run --rm --read-only --cap-drop ALL -e RLOCK_URL localhost:5000/rlock:3 \
    -k job -- /rlock --status job
  is "$status" 0
  said <(echo "$output") 'holder +65534@'
}
