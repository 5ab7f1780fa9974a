#!/usr/bin/env bash
# Usage: apt-get-when-unlocked.sh ARGUMENT...
# Runs apt-get, and waits up to 20 minutes while another program holds one of apt's locks, as unattended upgrades do on
# a new machine. DPkg::Lock::Timeout is not enough: it covers neither the package lists nor the download cache.
set -uo pipefail

errors=$(mktemp) || exit
trap 'rm -f "$errors"' EXIT
announced=
while true; do
  LC_ALL=C apt-get "$@" 2>"$errors"
  status=$?
  if ((status == 0 || SECONDS >= 1200)) || ! holder=$(grep -m 1 '^E: Could not get lock' "$errors"); then
    cat "$errors" >&2
    exit "$status"
  fi
  [[ -n $announced ]] || echo "Waiting up to 20 minutes for another package manager. ${holder#E: }" >&2
  announced=yes
  sleep 2
done
