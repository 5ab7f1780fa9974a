# Runs the release files on servers and platforms that docs/reference/supported-versions.md lists as untested.
name: Other platforms

on:
  schedule:
    - cron: "29 3 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: scripts/release.sh
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: release
          path: deploy/target/dist
          if-no-files-found: error
          retention-days: 3

  # Runs `mpp compatibility` from the portable archive inside the vendor's image.
  servers:
    name: ${{ matrix.image }} on ${{ matrix.runner }}
    needs: build
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-24.04, image: "mariadb:12.3"}
          - {runner: ubuntu-24.04, image: "percona/percona-server:8.0"}
          - {runner: ubuntu-24.04, image: "percona/percona-server:8.4"}
          - {runner: ubuntu-24.04-arm, image: "mariadb:11.8"}
          - {runner: ubuntu-24.04-arm, image: "mysql:8.4"}
    steps:
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: release
          path: dist
      - name: Run mpp compatibility
        run: |
          mkdir mpp
          tar -C mpp --strip-components 1 -xzf dist/mpp-*-portable.tar.gz
          docker run --name test --init --user mysql --env MPP_JAVA_HOME=/opt/jdk --volume "$JAVA_HOME:/opt/jdk:ro" \
            --volume "$PWD/mpp:/opt/mpp:ro" --entrypoint /opt/mpp/bin/mpp "$IMAGE" compatibility --server /usr
        env:
          IMAGE: ${{ matrix.image }}
      - if: failure()
        run: docker cp test:/tmp logs
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: servers-${{ strategy.job-index }}
          path: logs/**/*.log

  rpm:
    name: rpm on AlmaLinux ${{ matrix.release }}
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        release: [9, 10]
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: release
          path: dist
      - name: Boot the system
        run: >-
          sudo podman run --detach --name system --privileged --systemd always --network host --volume "$PWD:/source:ro"
          "docker.io/almalinux/$RELEASE-init"
        env:
          RELEASE: ${{ matrix.release }}
      - run: sudo podman exec system sh -c '/source/scripts/package-test/rpm.sh /source/dist/*.rpm'
      - if: failure()
        run: sudo podman exec system journalctl --no-pager --unit mpp

  arm64:
    name: ./mpp test on arm64
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: .ci/as-root ./mpp test
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: arm64-reports
          path: "**/target/*-reports/"
