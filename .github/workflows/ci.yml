name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

# A new commit of a pull request cancels the run of the previous one.
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    # The tests' system packages have Debian's names. Fault tests create network namespaces and mount file systems.
    container:
      image: node:26-bookworm
      options: --privileged --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # The workspace belongs to another user than the container's, so Git would refuse to read it.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: |
            go.sum
            .ci/*/go.sum
      - run: .ci/run
