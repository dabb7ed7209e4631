# Runs the parts of `.ci/run` as parallel jobs.
name: CI
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  part:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: [test, ci 1/3, ci 2/3, ci 3/3]
    # The tests need Debian 12 packages, namespaces, and a temporary folder that is not on overlayfs.
    container:
      image: node:20-bookworm
      options: --init --privileged --volume /tmp
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - run: bash .ci/run ${{ matrix.part }}
