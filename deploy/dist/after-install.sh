#!/bin/sh
# Run by the packages when their files are in place: after-install.sh [upgrade]
set -e

getent passwd mpp >/dev/null ||
  useradd --system --user-group --no-create-home --home-dir /var/lib/mpp --shell /usr/sbin/nologin mpp
install -d -o mpp -g mpp -m 0750 /var/lib/mpp
install -d -o root -g mpp -m 0750 /etc/mpp

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
# Before the restart, which it shortens. MPP also works without the cache.
systemd-run --quiet --wait --pipe --collect -p User=mpp -p EnvironmentFile=-/etc/default/mpp \
  -p PrivateNetwork=yes -p RuntimeMaxSec=10min /usr/lib/mpp/lib/create-aot-cache.sh || true
if [ "${1:-}" = upgrade ] && systemctl -q is-active mpp.service; then
  # A restart keeps the role, if the next process comes.
  if systemd-run --quiet --wait --pipe --collect -p User=mpp -p EnvironmentFile=-/etc/default/mpp \
    /usr/bin/mpp node --config /etc/mpp/mpp.yml --check >/dev/null; then
    systemctl restart mpp.service
  else
    echo "mpp: this version does not start with /etc/mpp/mpp.yml, so the former process goes on." \
      "Correct the file, then: systemctl restart mpp" >&2
  fi
fi
