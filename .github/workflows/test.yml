name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

env:
  # In a container, the checkout belongs to another user, and git would refuse to read it.
  GIT_CONFIG_COUNT: 1
  GIT_CONFIG_KEY_0: safe.directory
  GIT_CONFIG_VALUE_0: '*'

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        debian: [bookworm, trixie]
    runs-on: ubuntu-latest
    container:
      image: buildpack-deps:${{ matrix.debian }}
      # The tests create namespaces, and need a process 1 that reaps orphans.
      options: --privileged --init
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier versions from the history
          persist-credentials: false
      - run: make deps-dev
      - run: make -j4 WERROR=1 check
      # Each version of a linter has its own findings, so only one version counts.
      - run: make -j4 WERROR=1 lint
        if: matrix.debian == 'bookworm'
