#!/usr/bin/env bats
# How the GitHub Action gets rlock: from the files of a release, from its inputs, or by a build.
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

# A make that only records its environment, for the tests that need no real build.
no_make() { program "$T/bin/make" "env >$T/make.env; exit 2"; }

@test "without rlock in the PATH, it downloads the binary of its release" {
  published tls
  uses_release
  nothing_is_left
}

@test "a release with a wrong checksum fails the job, and nothing is built" {
  published
  no_make
  echo >>"$RELEASE_FILES/$BINARY"
  fails "::error::$BINARY has the checksum .*, which differs from the release's SHA256SUMS"
  [ ! -e "$T/make.env" ]
}

@test "without a release it builds, whatever flags the job has for its own build" {
  serve_releases
  LDFLAGS='-s -w -X main.version=1.2.3' CFLAGS=--bad MAKEFLAGS=-n job a "$(lock)" "$USES"
  ends_with 0
  said "$T/a.log" 'HTTP status 404.*the Action builds it'
  nothing_is_left
}

@test "it also builds if a file is missing, the certificate is not trusted, or no answer comes" {
  published tls
  no_make
  NODE_EXTRA_CA_CERTS='' fails '\(UNABLE_TO_VERIFY_LEAF_SIGNATURE\), so the Action builds it'
  GITHUB_SERVER_URL+=/silent fails '\(ETIMEDOUT\), so the Action builds it'
  rm "$RELEASE_FILES/$BINARY"
  fails '\(HTTP status 404\), so the Action builds it'
  sed -i "/$BINARY/d" "$RELEASE_FILES/SHA256SUMS"
  fails "\(SHA256SUMS does not list $BINARY\), so the Action builds it"
  said "$T/a.log" '::error::cannot build rlock, which needs make'
}

@test "a build keeps the compiler and the search paths only on a self-hosted runner" {
  no_make
  export CC=gcc PKG_CONFIG_PATH=/opt/lib/pkgconfig CPPFLAGS='-DJOB -I/opt/include' LDFLAGS='-L /opt/lib -X a=b' TLS=0
  fails 'cannot build'
  is "$(grep -E '^(CC|PKG|TLS|[A-Z]*FLAGS)' "$T/make.env" | sort | xargs)" \
    'CC=gcc CFLAGS=-O0 -I/opt/include -L /opt/lib PKG_CONFIG_PATH=/opt/lib/pkgconfig'
  RUNNER_ENVIRONMENT=github-hosted fails 'cannot build'
  is "$(grep -E '^(CC|PKG|TLS|[A-Z]*FLAGS)' "$T/make.env")" 'CFLAGS=-O0'
}

@test "on a hosted runner without make, it installs make" {
  mkdir "$T/system"
  ln -s /usr/bin/* "$T/system"
  rm -f "$T/system"/{make,apt-get,sudo}
  program "$T/system/sudo" 'exec "$@"'
  program "$T/make" "env >$T/make.env; exit 2"
  program "$T/system/apt-get" 'case " $* " in *" make "*) cp "$T/make" "$T/system" ;; esac'
  PATH=$PIPELINE_TOOLS/bin:$T/system RUNNER_ENVIRONMENT=github-hosted job a "$(lock)"
  ends_with 1
  said "$T/a.log" 'apt-get install .* make'
  [ -e "$T/make.env" ]
}

@test "download takes a password in its URL, and neither prints it nor passes it on" {
  local private
  published tls
  private=$GITHUB_SERVER_URL/private${URL#"$GITHUB_SERVER_URL"}
  uses_release "download: '${private/\/\////ci:s3%2Fcret@}', sha256: '$SUM'"
  unsaid 'reached another server' "$T/http"
  fails '::error::download: failed: HTTP status 401' "download: '${private/\/\////ci:s3wrong@}', sha256: '$SUM'"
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
