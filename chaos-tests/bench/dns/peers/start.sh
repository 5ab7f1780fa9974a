#!/bin/bash
# Usage: start.sh NAME WORKERS CPUSET
# Runs a reference name server (nsd, knot, gdnsd, pdns or named) in the foreground with the comparison zone.
# Debian packages: nsd knot gdnsd pdns-server pdns-backend-bind bind9.
# Environment:
#   WORK    working directory (default: a new temporary directory)
#   ZONE    alternative zone file for gslb.test
#   SIGNED  set if the zone file contains DNSSEC signatures
#   PORTS   replaces the prefix 530 of the ports 5301 to 5305
set -eu
name=$1 workers=$2 cpus=$3
here=$(cd "$(dirname "$0")" && pwd)
work=${WORK:-$(mktemp -d)}; mkdir -p "$work"
cp -r "$here/$name" "$work/"; cp "${ZONE:-$here/zone.db}" "$work/$name/gslb.test.zone"
find "$work/$name" \( -name '*.conf' -o -name config \) \
  -exec sed -i "s#@P@#$work#g; s/@W@/$workers/g; s/530\([1-5]\)/${PORTS:-530}\1/g" {} +
chmod -R u+w "$work/$name"
cd "$work/$name"
pin="taskset -c $cpus"
case $name in
nsd) exec $pin nsd -d -c "$work/nsd/nsd.conf" ;;
knot) mkdir -p run db; exec $pin knotd -c "$work/knot/knot.conf" ;;
gdnsd)
  mkdir -p run state
  [ -z "${ZONE:-}" ] || grep -v 'IN DS' gslb.test.zone > zones/gslb.test # gdnsd does not support DS records.
  exec $pin gdnsd -c "$work/gdnsd" start ;;
pdns)
  if [ -n "${SIGNED:-}" ]; then
    echo "bind-dnssec-db=$work/pdns/dnssec.db" >> pdns.conf
    pdnsutil --config-dir="$work/pdns" create-bind-db "$work/pdns/dnssec.db"
    pdnsutil --config-dir="$work/pdns" set-presigned gslb.test
  fi
  exec $pin pdns_server --config-dir="$work/pdns" ;;
named) exec $pin named -f -n "$workers" -c "$work/named/named.conf" ;;
esac
