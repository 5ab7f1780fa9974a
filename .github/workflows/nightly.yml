name: Nightly tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: all-tests, command: ./mpp test --all}
          - {name: server-versions, command: chaos-tests/bench/matrix.sh}
          - {name: server-failures, command: ./mpp chaos failures}
          - {name: several-servers, command: ./mpp chaos servers}
          - {name: switchover-faults, command: ./mpp chaos switchover-faults}
          - {name: operations, command: ./mpp chaos operations}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/as-root ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: ${{ matrix.name }}
          include-hidden-files: true
          path: |
            **/target/*-reports/
            .mpp-lab/**/*.log

  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: scripts/release.sh
      - run: sudo scripts/try-package.sh bookworm deploy/target/dist/*.deb
      - run: sudo scripts/try-package.sh trixie deploy/target/dist/*.deb
