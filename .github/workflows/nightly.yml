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
          - {name: clock-steps, command: ./mpp chaos clocks --runs 2}
          - {name: operations, command: ./mpp chaos operations}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
          fetch-depth: 0 # The linters and the upgrade tests need earlier commits.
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

  ansible:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
          fetch-depth: 0 # The upgrade starts from the last release's commit.
      - uses: ./.github/actions/setup
      - run: scripts/release.sh
      - name: Build the last release
        run: |
          mkdir "$RUNNER_TEMP/previous"
          git archive "$(cat "$(printf '%s\n' releases/*/commit | sort -V | tail -n 1)")" | tar -x -C "$RUNNER_TEMP/previous"
          "$RUNNER_TEMP/previous/scripts/release.sh"
      - run: sudo scripts/try-ansible.sh bookworm deploy/target/dist/*.deb
      - run: sudo scripts/try-ansible.sh bookworm "$RUNNER_TEMP"/previous/deploy/target/dist/*.deb deploy/target/dist/*.deb
