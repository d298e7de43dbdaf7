name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests install Debian's packages, and start engines, network namespaces and systemd.
    container:
      image: debian:bookworm
      options: --privileged --init --cgroupns=host
    steps:
      - run: apt-get -q update && apt-get -q -y install ca-certificates git bzip2 curl
      - uses: actions/checkout@v4
        with:
          # The upgrade test builds earlier releases, and the number of commits selects the long tests.
          fetch-depth: 0
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
      - run: git config --global --add safe.directory "$PWD" && .ci/run
