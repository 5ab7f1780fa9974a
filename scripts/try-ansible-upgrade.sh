#!/usr/bin/env bash
# Builds the Debian packages of the previous release and of this checkout, and upgrades from one to the other with
# scripts/try-ansible.sh. Requires root and a full Git clone.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."

previous=$(mktemp -d)
trap 'rm -rf "$previous"' EXIT
git archive "$(<releases/previous-commit)" | tar -x -C "$previous"
"$previous/scripts/release.sh"
scripts/release.sh
scripts/try-ansible.sh bookworm "$previous"/deploy/target/dist/*.deb deploy/target/dist/*.deb
