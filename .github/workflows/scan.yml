# Fails if a bundled library has a known vulnerability that .github/grype.yaml does not list as reviewed.
name: Vulnerability scan

on:
  schedule:
    - cron: "43 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  scan:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
          check-latest: true
      - id: build
        run: |
          scripts/release.sh
          mkdir "$RUNNER_TEMP/mpp"
          tar -C "$RUNNER_TEMP/mpp" --strip-components 1 -xzf deploy/target/dist/mpp-*-linux-x86_64.tar.gz
      - name: Scan the SBOM
        uses: anchore/scan-action@e1165082ffb1fe366ebaf02d8526e7c4989ea9d2 # v7.4.0
        with:
          sbom: ${{ runner.temp }}/mpp/libraries.cdx.json
          config: .github/grype.yaml
          by-cve: true
          severity-cutoff: low
          output-format: table
      # The SBOM does not list the libraries that other jars contain, such as Netty in Ratis.
      - name: Scan the jars and the Java runtime
        if: ${{ !cancelled() && steps.build.outcome == 'success' }}
        uses: anchore/scan-action@e1165082ffb1fe366ebaf02d8526e7c4989ea9d2 # v7.4.0
        with:
          path: ${{ runner.temp }}/mpp
          config: .github/grype.yaml
          by-cve: true
          severity-cutoff: low
          output-format: table
