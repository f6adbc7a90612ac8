#!/usr/bin/env bats
# How the GitHub Action gets rlock: from the files of a release, or from its inputs.
# shellcheck disable=SC2016,SC2153

load ../lib/rlock
load ../lib/tls
load ../docs/docs
load ../pipelines/pipelines
load ../pipelines/github

setup_file() { redis_start && copy_action && certificates; }
teardown_file() {
  redis_stop
  rm -rf "$CERTS"
}
teardown() { project_teardown; }

setup() {
  project_setup
  hide_program
  export RUNNER=host NODE_EXTRA_CA_CERTS=$CERTS/ca.crt
  BINARY=rlock-$(<"$ACTION/VERSION")-linux-$(dpkg --print-architecture)
  USES='run: cp "$(command -v rlock)" $T/used && rlock --status deploy:prod'
}

# published [tls]: the server has the files of `make release`.
published() {
  serve_releases ${1:+"$CERTS/good.crt" "$CERTS/good.key"}
  cp "$RLOCK_TESTS"/../build/release/* "$RELEASE_FILES"
  URL=$GITHUB_SERVER_URL${RELEASE_FILES#"$T/site"}/$BINARY
  SUM=$(sha256sum <"$RELEASE_FILES/$BINARY" | cut -c-64)
}

# uses_release [INPUTS], fails PATTERN [INPUTS]
uses_release() {
  job a "$(lock "${1:-}")" "$USES"
  ends_with 0
  cmp "$T/used" "$RELEASE_FILES/$BINARY"
}

fails() {
  job a "$(lock "${2:-}")" "$(note a)"
  ends_with 1
  said "$T/a.log" "$1"
  [ ! -e "$T/ran" ]
}

@test "without rlock in the PATH, it downloads the binary of its release" {
  published tls
  uses_release
  nothing_is_left
}

@test "a release with a wrong checksum fails the job" {
  published
  echo >>"$RELEASE_FILES/$BINARY"
  fails "::error::$BINARY has the checksum .*, which differs from the release's SHA256SUMS"
}

# cannot_download REASON
cannot_download() {
  fails "^::error::cannot download the release of rlock: $1 \(set the inputs download and sha256, or install rlock in the runner's PATH\)$"
}

@test "without a release, the job fails and names the ways out, and each of them works" {
  published
  mv "$RELEASE_FILES" "$T/site/mirror"
  RUNNER_ENVIRONMENT=github-hosted cannot_download 'HTTP status 404'
  nothing_is_left

  RELEASE_FILES=$T/site/mirror
  uses_release "download: '$GITHUB_SERVER_URL/mirror/$BINARY', sha256: '$SUM'"

  rm "$T/used"
  install "$RELEASE_FILES/$BINARY" "$T/bin/rlock"
  uses_release
}

@test "the job also fails if a file is missing, the certificate is not trusted, or no answer comes" {
  published tls
  NODE_EXTRA_CA_CERTS='' cannot_download UNABLE_TO_VERIFY_LEAF_SIGNATURE
  GITHUB_SERVER_URL+=/silent cannot_download ETIMEDOUT
  rm "$RELEASE_FILES/$BINARY"
  cannot_download 'HTTP status 404'
  sed -i "/$BINARY/d" "$RELEASE_FILES/SHA256SUMS"
  cannot_download "SHA256SUMS does not list $BINARY"
}

@test "download takes a password in its URL, and neither prints it nor passes it on" {
  local private
  published tls
  private=$GITHUB_SERVER_URL/private${URL#"$GITHUB_SERVER_URL"}
  uses_release "download: '${private/\/\////ci:s3%2Fcret@}', sha256: '$SUM'"
  unsaid 'reached another server' "$T/http"
  fails "::error::download: failed: HTTP status 401 \(check the URL, or install rlock in the runner's PATH\)$" \
    "download: '${private/\/\////ci:s3wrong@}', sha256: '$SUM'"
  unsaid s3wrong "$T/a.log"
}

@test "download and sha256 pin the binary, even if the PATH has another rlock" {
  published
  ln -s "$RLOCK" "$T/bin/rlock"
  uses_release "download: '$URL', sha256: '$SUM'"
  fails '::error::sha256: the download has a different checksum' "download: '$URL', sha256: '$(printf 'a%.0s' {1..64})'"
  job a "$(lock "download: '$URL.none', sha256: '$SUM'")" "$USES"
  ends_with 0
  said "$T/a.log" "^::warning::download: failed: HTTP status 404; using $T/bin/rlock"
  ln -sf "$RELEASE_FILES/$BINARY" "$T/bin/rlock"
  uses_release "download: '$URL.none', sha256: '$SUM'"
  unsaid warning "$T/a.log"
}
