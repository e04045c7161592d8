name: test
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    container: {image: "debian:13", options: --init}
    timeout-minutes: 45
    steps:
      - run: apt-get update -q && apt-get install -q -y bzip2 ca-certificates git
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
      - run: scripts/install-toolchain
      - run: scripts/test
