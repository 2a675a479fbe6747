name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      scope:
        description: The argument of ci/test, such as `full`
        type: string
        default: ""

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The test bed needs root on Debian 12, namespaces of its own, and a file system other than the container's overlay.
    container:
      image: docker.io/library/rust:1.95-bookworm
      options: --privileged --init
      volumes: [/var/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the release checks read the released commits
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: ci/prepare-runner debian
      - run: ci/test ${SCOPE:+"$SCOPE"}
        env:
          SCOPE: ${{ inputs.scope }}
