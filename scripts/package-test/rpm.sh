#!/usr/bin/env bash
# Usage: rpm.sh PACKAGE.rpm
# Tests the rpm as root on a disposable RHEL-compatible system that runs systemd. Used by the workflow platforms.yml.
set -euo pipefail
here=$(dirname "$(readlink -f "$0")")
# shellcheck source=scripts/package-test/checks.sh
source "$here/checks.sh"
if [[ $# != 1 || ! -e /run/.containerenv ]]; then
  echo "Usage: $0 PACKAGE.rpm. This test changes the system, so it runs only in a Podman container." >&2
  exit 2
fi
work=$(mktemp -d)
node_pid() { systemctl show --value -p MainPID mpp; }

check "systemd has started" until_true 60 systemctl is-active multi-user.target
check "the package installs" dnf install -y "$1"
check "the licences are installed" ls -L /usr/lib/mpp/{NOTICE,licenses/{THIRD-PARTY.txt,java-runtime/NOTICE}}
check "only root can read the environment file" prints "root 600" stat -c '%U %a' /etc/default/mpp
check "the unit is valid" systemd-analyze verify --man=no /usr/lib/systemd/system/mpp.service

# A witness needs no database server.
sed 's/^site: .*/site: witness/; s/172\.30\.57\./127.0.57./g' "$here/../../deploy/container/mpp.yml" >/etc/mpp/mpp.yml
printf '%s\n' MPP_PASSWORD=unused REPL_PASSWORD=unused >>/etc/default/mpp
echo MPP_ONCE=--bootstrap >/run/mpp.once
check "the node starts" systemctl start mpp
old_pid=$(node_pid)
check "the node runs as mpp" prints mpp stat -c %U "/proc/$old_pid"
check "the package is reinstalled" dnf reinstall -y "$1"
check "the node has restarted" test "$(node_pid)" != "$old_pid"
check "the node runs" systemctl is-active mpp
check "the node stops" systemctl stop mpp

# RHEL 9 installs MariaDB 10.5 unless another module stream is selected.
[[ $(rpm --eval '%{rhel}') != 9 ]] || check "MariaDB 10.11 is selected" dnf module enable -y mariadb:10.11
check "MariaDB installs" dnf install -y mariadb-server procps-ng
check "mpp compatibility passes" env -C /tmp runuser -u mysql -- mpp compatibility

check "the package is removed" dnf remove -y mpp
check "no program files are left" test ! -e /usr/lib/mpp
echo "All checks passed."
