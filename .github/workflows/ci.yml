name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.command }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init # some tests create network and mount namespaces
    strategy:
      fail-fast: false
      matrix:
        # .ci/run defines what must pass before a merge. The other suites run afterwards and every night.
        command: ${{ fromJSON(github.event_name == 'pull_request' && '[".ci/run"]' || '[".ci/run", "make test-long", "make test-ui", "make interop", "make test-sim", "make test-distance", "make test-apps", "make tidy", "make sanitize", "make test-release", "make test-packages", "make test-deploy"]') }}
    steps:
      - run: apt-get update -qq && apt-get install -y -qq git make ca-certificates
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # for scripts/new-files.sh
      - uses: ./.github/actions/tools
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/ccache
            build/laptop/.cache/ccache
          key: ccache-${{ matrix.command }}-${{ github.sha }}
          restore-keys: ccache-${{ matrix.command }}-
      # The host is Ubuntu, which forbids user namespaces for ordinary users.
      - run: echo 0 > /proc/sys/kernel/apparmor_restrict_unprivileged_userns
      - run: ${{ matrix.command }}
