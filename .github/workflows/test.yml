name: test
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    container: debian:13
    timeout-minutes: 45
    steps:
      - run: apt-get update -q && apt-get install -q -y bzip2 ca-certificates git
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
      - run: scripts/install-toolchain
      - run: scripts/test
