# Creates a draft release from a tag. docs/releasing.md lists the required secrets.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          check-latest: true
      - run: scripts/release.sh --tag "$GITHUB_REF_NAME"
        env:
          MPP_SIGNING_KEY: ${{ secrets.MPP_SIGNING_KEY }}
          MPP_SIGNING_PASSWORD: ${{ secrets.MPP_SIGNING_PASSWORD }}
      - run: sudo scripts/try-package.sh bookworm deploy/target/dist/*.deb
      - run: sudo scripts/try-package.sh trixie deploy/target/dist/*.deb
      - name: Upload the files to a draft release
        run: >-
          gh release create "$GITHUB_REF_NAME" deploy/target/dist/*
          --draft --verify-tag --notes-file deploy/target/dist/RELEASE-NOTES.md
        env:
          GH_TOKEN: ${{ github.token }}
