name: campaign

on:
  schedule:
    - cron: "17 3 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  campaign:
    strategy:
      fail-fast: false
      matrix:
        chart: [redis, redis-sentinel, redis-cluster, rabbitmq, rocketmq]
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    # The test bed needs root on Debian 12, namespaces of its own, and a file system other than the container's overlay.
    container:
      image: docker.io/library/rust:1.95-bookworm
      options: --privileged --init
      volumes: [/var/tmp]
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # the scenarios read the released commits
          persist-credentials: false
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: "1.26"
          cache: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - run: ci/prepare-runner debian
      - run: cargo build --locked
      - run: ci/testbed up
      - run: ci/campaign "$CHART" --seed "$GITHUB_RUN_ID" --minutes 60
        env:
          CHART: ${{ matrix.chart }}
