# Runs the parts of scripts/ci, one in each job: the gate for each change, and the other parts once
# a week or on request. CONTRIBUTING.md says how much of this file has been tested.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 1"
  workflow_dispatch:

permissions:
  contents: read

# A push to a pull request ends its earlier run.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  ci:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        # tests/scripts/workflow.sh compares both lists with those of scripts/ci.
        part: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request')
          && '["checks", "test", "asan", "install"]'
          || '["test-all", "consumers", "asan-rest", "asan-slow", "tsan", "clang", "demo", "live",
          "bounds", "hostile", "old-peers", "consul", "page", "guide", "papers", "seeds",
          "packages", "bench", "matrix"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # Tests wait until orphaned processes are gone, which takes an init process. Others are
      # skipped if they cannot create namespaces and mounts, or if loopback has no IPv6.
      options: --init --privileged --sysctl net.ipv6.conf.all.disable_ipv6=0
    env:
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 1G
      # The parts `test` and `asan` each save a cache, and all parts start from one of the two.
      CACHED_PART: ${{ startsWith(matrix.part, 'asan') && 'asan' || 'test' }}
    steps:
      # Without git, the checkout is an archive without history. The workspace belongs to the
      # runner's user, and the checkout makes git trust it only during its own step.
      - name: Install what the actions need
        run: |
          apt-get -q update
          DEBIAN_FRONTEND=noninteractive apt-get -q -y install --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory '*'

      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # lint and the tests of upgrades need old commits
          persist-credentials: false

      # Debian's Go is too old for most programs in interop/.
      - uses: actions/setup-go@v7
        with:
          go-version-file: interop/go.mod
          cache-dependency-path: interop/**/go.sum

      # A saved cache never changes, so each run has a key of its own and restores the newest.
      - uses: actions/cache/restore@v5
        id: ccache
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ccache-${{ env.CACHED_PART }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ccache-${{ env.CACHED_PART }}-

      - run: scripts/ci ${{ matrix.part }}

      # Also after a test has failed.
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() && matrix.part == env.CACHED_PART && steps.ccache.outcome == 'success' }}
        with:
          path: ${{ env.CCACHE_DIR }}
          key: ${{ steps.ccache.outputs.cache-primary-key }}
