name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
          fetch-depth: 0 # The linters and the upgrade tests need earlier commits.
      - uses: ./.github/actions/setup
      - run: .ci/as-root .ci/run
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: test-reports
          path: "**/target/*-reports/"

  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - id: list
        run: |
          names=$(java chaos-tests/test-support/src/main/java/dev/mpp/testsupport/TestPartsCommand.java . names push)
          echo "parts=$(jq -Rnc '[inputs]' <<<"$names")" >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: list
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
          fetch-depth: 0 # The upgrade tests need earlier commits.
      - uses: ./.github/actions/setup
      - run: .ci/as-root ./mpp test --part "$PART"
        env:
          PART: ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: ${{ matrix.part }}-reports
          include-hidden-files: true
          path: |
            **/target/*-reports/
            .mpp-lab/**/*.log

  # Distributions have no ProxySQL package, so this job uses the vendor's.
  proxysql:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - name: Unpack ProxySQL
        working-directory: ${{ runner.temp }}
        run: |
          gh release download v2.7.2 --repo sysown/proxysql --pattern proxysql_2.7.2-ubuntu24_amd64.deb
          dpkg-deb --extract proxysql_*.deb proxysql
          proxysql/usr/bin/proxysql --version
        env:
          GH_TOKEN: ${{ github.token }}
      - run: >-
          .ci/as-root env "PROXYSQL=$RUNNER_TEMP/proxysql/usr/bin/proxysql"
          ./mpp test -pl chaos-tests/lab -am -Dtest=None -Dit.test=ProxySqlIT
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: proxysql-reports
          path: "**/target/*-reports/"
