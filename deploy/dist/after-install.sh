#!/bin/sh
# Usage: after-install.sh [upgrade]
# The deb and rpm packages run this script after unpacking their files.
set -e
umask 022
home=/usr/lib/mpp

# run_as_node [OPTION...] COMMAND...: runs a command with the user and the environment of the service.
run_as_node() {
  systemd-run --quiet --wait --pipe --collect -p User=mpp -p Group=mpp -p EnvironmentFile=-/etc/default/mpp "$@"
}

has_only_router() {
  [ -e /etc/mpp-router/router.yml ] && [ ! -e /etc/mpp/mpp.yml ]
}

# A JVM opens jars and parts of its runtime long after it has started. MPP therefore runs from a snapshot of hard links,
# which the next upgrade leaves intact. See docs/releasing.md.
activate_new_snapshot() {
  mkdir -p $home/snapshots
  snapshot=$(mktemp -d $home/snapshots/XXXXXX)
  chmod 755 "$snapshot"
  cp -al $home/bin $home/lib $home/lab $home/runtime "$snapshot"
  # Create the AOT caches first, because the node's cache shortens the restart. MPP also works without them.
  if [ -d /run/systemd/system ]; then
    has_only_router ||
      run_as_node -p PrivateNetwork=yes -p RuntimeMaxSec=10min "$snapshot/lib/create-aot-cache.sh" || true
    # Root also runs commands, so the user mpp must not write their cache. Commands use the bundled runtime.
    systemd-run --quiet --wait --pipe --collect -p PrivateNetwork=yes -p RuntimeMaxSec=10min \
      -p EnvironmentFile=-/etc/default/mpp -p UnsetEnvironment=MPP_JAVA_HOME \
      "$snapshot/lib/create-command-cache.sh" || true
  fi
  ln -sfn "snapshots/${snapshot##*/}" $home/current.new
  mv -T $home/current.new $home/current
}

# Runs before the activation, so the previous snapshot remains for a process that is just starting.
delete_unused_snapshots() {
  for snapshot in "$home"/snapshots/*; do
    # shellcheck disable=SC3013 # dash and bash support -ef, and POSIX.1-2024 specifies it
    [ "$snapshot" -ef $home/current ] ||
      [ -n "$(find /proc/[0-9]*/fd -lname "$snapshot/*" -print -quit 2>/dev/null)" ] ||
      rm -rf "$snapshot"
  done
}

# mpp config install of 0.2 disabled the socket only from the next boot. Stopping it leaves the server running. The
# other cases need that command's checks.
stop_disabled_database_socket() {
  if [ "$(systemctl is-enabled mariadb.socket 2>/dev/null)" = disabled ] && ! systemctl -q is-active mariadb-extra.socket &&
    ! systemctl show -p RequiredBy,BoundBy,ConsistsOf,PropagatesStopTo mariadb.socket | grep -q '=.'; then
    systemctl stop mariadb.socket || true
  fi
  if systemctl -q is-active mariadb.socket mariadb-extra.socket; then
    echo "mpp: MariaDB's socket activation delays a failover. After the upgrade, run: mpp config install" >&2
  fi
}

getent group mpp >/dev/null || groupadd --system mpp
getent passwd mpp >/dev/null ||
  useradd --system --gid mpp --no-create-home --home-dir /var/lib/mpp --shell /usr/sbin/nologin mpp
install -d -o mpp -g mpp -m 0750 /var/lib/mpp
install -d -o root -g mpp -m 0750 /etc/mpp
# The file may contain passwords, and dpkg keeps the mode of an existing configuration file.
[ ! -e /etc/default/mpp ] || chmod go= /etc/default/mpp

delete_unused_snapshots
activate_new_snapshot

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
[ "${1:-}" != upgrade ] || stop_disabled_database_socket
if [ "${1:-}" = upgrade ] && systemctl -q is-active mpp-router.service; then
  echo "mpp: the router keeps running the previous version, because a restart closes its connections." \
    "At a convenient time, run: systemctl restart mpp-router"
fi
if [ "${1:-}" = upgrade ] && systemctl -q is-active mpp.service; then
  # The site keeps its lease only if the new process starts, so validate the configuration and data first.
  if run_as_node /usr/bin/mpp config check --restart --config /etc/mpp/mpp.yml >/dev/null; then
    systemctl restart mpp.service
  else
    echo "mpp: the installed version would not start, so the old process keeps running." \
      "Correct the problem above, then: systemctl restart mpp" >&2
  fi
fi
