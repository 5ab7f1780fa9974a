#!/usr/bin/env bash
# Measures the dashboard's size and time to first paint, using a new demo and Chromium with an empty cache. Requires
# /usr/bin/chromium, free demo addresses and an otherwise idle machine.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
./mvnw -q -Pbrowser test -pl chaos-tests/lab -am -Dtest='DashboardPictures#firstPaint' |
  grep 'first paint'
