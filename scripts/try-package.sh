#!/usr/bin/env bash
# Tests the Debian package on a minimal Debian system without Java. Two sites and a witness run from the shipped systemd
# unit, with TLS, while a client writes. The test stops at the first failed check, with exit status 1.
# Finally, Debian's rpm command runs the scriptlets of the rpm package on the same system.
set -euo pipefail
umask 022

scripts=$(dirname "$(readlink -f "$0")")
# shellcheck source=scripts/prerequisites.sh
source "$scripts/prerequisites.sh"
# shellcheck source=scripts/package-test/system.sh
source "$scripts/package-test/system.sh"
# shellcheck source=scripts/package-test/checks.sh
source "$scripts/package-test/checks.sh"
# shellcheck source=scripts/package-test/socket-activation.sh
source "$scripts/package-test/socket-activation.sh"
# shellcheck source=scripts/package-test/router.sh
source "$scripts/package-test/router.sh"

admin=(--admin root --admin-password-file /root/.mysql-root)
usage='Usage: scripts/try-package.sh SUITE PACKAGE.deb [NEWER.deb]
SUITE is bookworm (Debian 12) or trixie (Debian 13). The test installs PACKAGE.deb and upgrades to NEWER.deb, which
by default is the same package rebuilt with a higher version. Requires root.
The Debian test system is cached in ~/.cache/mpp.'

clean_up() {
  local status=$?
  ((status == 0)) || [[ -z $init ]] || inside journalctl -u 'mpp*' -u 'db[12]*' --no-pager -n 60 || true
  stop_system
  rm -rf --one-file-system "$work"
}

as_user() { inside runuser -u "$1" -- "${@:2}"; }
query() { inside mariadb --skip-ssl -S "/srv/db$1/sock" -BN -e "$2"; }
has_unit_property() { [[ $(inside systemctl show -P "$1" mpp) == "$2" ]]; }
node_pid() { inside systemctl show -P MainPID mpp; }
# One query, because the unit's state can change between two.
has_replaced_process() {
  local state
  state=$(inside systemctl show -p SubState -p MainPID mpp) &&
    grep -qx SubState=running <<<"$state" && ! grep -qx "MainPID=$1" <<<"$state"
}
await_status_ok() { until_true 120 inside mpp status; }
count_writes() { wc -l <"$root/root/$1"; }
has_acknowledged() { (($(count_writes acknowledged) >= $1)); }
await_more_writes() { until_true 60 has_acknowledged $(($(count_writes acknowledged) + 20)); }

# Succeeds if the process uses files of the package, and none of these files has been deleted or replaced.
has_intact_files() {
  inside sh -c "cat /proc/$1/maps; ls -l /proc/$1/fd" | grep /usr/lib/mpp >"$work/open-files" &&
    ! grep -F '(deleted)' "$work/open-files"
}

check_writes_were_not_interrupted() {
  check "the status is OK" await_status_ok
  check "site1 is ACTIVE" test "$(query 1 'SELECT @@read_only')" = 0
  check "the client writes" await_more_writes
  check "no write has failed ($(count_writes acknowledged) acknowledged)" prints_nothing cat "$root/root/failed"
}

test_installation() {
  check "the system has no Java" prints_nothing find "$root/usr" "$root/opt" -name libjvm.so
  inside groupadd --system mpp
  check "the package installs although its group exists" inside dpkg -i /root/first.deb
  check "the licences are installed" inside ls -L /usr/lib/mpp/{NOTICE,licenses/{THIRD-PARTY.txt,java-runtime/NOTICE}}
  check "only root can read the environment file" prints "root 600" inside stat -c '%U %a' /etc/default/mpp
  check "the unit is valid" inside systemd-analyze verify --man=no /usr/lib/systemd/system/mpp.service
  check "the node is enabled" has_unit_property UnitFileState enabled
  inside systemctl start mpp
  check "the node does not start without a configuration" has_unit_property ActiveState inactive
}

# Follows docs/getting-started/install.md. The other sites run on the same system, with copies of the unit.
test_adoption() {
  local site unit
  mkdir "$root/srv/tls"
  check "the servers have a certificate" openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=database \
    -addext subjectAltName=IP:127.0.1.1,IP:127.0.2.1 -keyout "$root/srv/tls/db.key" -out "$root/srv/tls/db.crt"
  check "a primary and a replica start" inside /root/start-servers.sh
  check "mpp init writes the bundles" exits_with '0|1' inside mpp init --from 127.0.1.1:3306 \
    --site site1=127.0.1.1 --site site2=127.0.2.1 --witness 127.0.3.1 --service db.example.com --no-checkpoints \
    --server-ca /srv/tls/db.crt --replication-password-file /root/.mysql-repl --out /root/bundles "${admin[@]}"
  for site in site1 site2 witness; do
    unit=mpp
    if [[ $site != site1 ]]; then
      unit=mpp-$site
      mkdir "$root/etc/$unit"
      ln -s /var/lib/mpp "$root/etc/$unit/data"
      sed "s|/etc/mpp/|/etc/$unit/|; s|/run/mpp.once|/run/$unit.once|" "$root/usr/lib/systemd/system/mpp.service" \
        >"$root/etc/systemd/system/$unit.service"
    fi
    check "the bundle of $site is installed" inside mpp config install "/root/bundles/hosts/$site" --config "/etc/$unit/mpp.yml"
    inside sh -c "echo MPP_ONCE=--bootstrap >/run/$unit.once"
  done
  check "the nodes use TLS" grep '^tls:' "$root/etc/mpp/mpp.yml"
  check "the servers are prepared" inside mpp mysql prepare --all "${admin[@]}"
  inside systemctl daemon-reload
  check "the nodes start" inside systemctl start mpp mpp-site2 mpp-witness
  check "--bootstrap applies to only one start" inside test ! -e /run/mpp.once
  check "the node runs as mpp" prints mpp inside stat -c %U "/proc/$(node_pid)"
  check "observe mode ends" until_true 60 inside mpp service manage --reason adopted
  check "the primary does not start read-only yet" test ! -e "$root/etc/db1.cnf.d/zz-mpp-after-adoption.cnf"
  check "a second run completes the installation" prints "db1.cnf.d/zz-mpp-after-adoption.cnf" inside mpp config install
  check "so does a second run at site2" inside mpp config install --config /etc/mpp-site2/mpp.yml
  check "a third run changes nothing" prints "Nothing to change" inside mpp config install /root/bundles/hosts/site1
  check "the primary's unit has the stop hook" prints mpp-stop-hook inside systemctl show -P ExecStop db1
  check "site2 becomes ready" until_true 120 prints "site2 ready to take over" inside mpp status

  # With only loopback addresses configured, getaddrinfo sends no address queries (AI_ADDRCONFIG).
  inside ip address add 198.51.100.7/32 dev lo
  inside sh -c 'rm -f /etc/resolv.conf; printf "nameserver 127.0.%s.1\n" 1 2 >/etc/resolv.conf'
  check "the service name resolves" until_true 30 inside getent ahostsv4 db.example.com
  touch "$root"/root/{acknowledged,failed}
  inside systemd-run --quiet --unit=writer /root/writer.sh
  check_writes_were_not_interrupted
}

test_local_access() {
  local file
  inside useradd --groups mpp ann
  inside useradd bob
  check "the node cannot change its configuration" as_user mpp test ! -w /etc/mpp/mpp.yml -a ! -w /etc/mpp/secrets
  check "a member of the group mpp runs mpp status without options" as_user ann mpp status
  check "that member's commands use the AOT cache" \
    prints "CommandTree source: shared objects file" as_user ann env MPP_JAVA_OPTS=-verbose:class mpp --version
  for file in /etc/mpp/secrets/mpp "$(inside find /etc/mpp/tls -name '*.key')"; do
    check "that member cannot read $file" prints "Permission denied" as_user ann wc -c "$file"
  done
  check "another user is refused and told the remedy" prints "member of the group mpp" as_user bob mpp status
  check "that user cannot reach the operator socket" prints "Permission denied" \
    as_user bob stat "$(inside find /var/lib/mpp/site1 -type s)"
}

# Follows docs/how-to/upgrade.md, except that the ACTIVE site is upgraded first.
test_upgrade() {
  local old_pid old_router_pid version
  old_pid=$(node_pid) old_router_pid=$(router_pid)
  version=$(dpkg-deb --field "$root/root/newer.deb" Version)
  check "$version is a higher version" \
    dpkg --compare-versions "$version" gt "$(dpkg-deb --field "$root/root/first.deb" Version)"
  inside dpkg-deb --extract /root/newer.deb /root/newer
  check "the new version updates the schema" inside /root/newer/usr/bin/mpp mysql prepare --all "${admin[@]}"
  check "the new version is unpacked" inside dpkg --unpack /root/newer.deb
  check "the old process keeps its runtime and jars" has_intact_files "$old_pid"
  check "the new version is configured" inside dpkg --configure mpp
  check "the upgrade restarts the ACTIVE site's node" has_replaced_process "$old_pid"
  check "the router keeps running, with its client" has_router_session "$old_router_pid"
  check "the router keeps its runtime and jars" has_intact_files "$old_router_pid"
  check "the node runs the new version" prints "MPP ${version//\~/-} at site1" inside mpp status --all
  check "the node uses the AOT cache" inside grep '\.aot$' "/proc/$(node_pid)/maps"
  check_writes_were_not_interrupted
  check "the standby site restarts with the new version" inside systemctl restart mpp-site2
  check_writes_were_not_interrupted
}

test_failover() {
  inside systemctl kill --signal=KILL db1
  check "the client writes after the ACTIVE server is killed" await_more_writes
  check "site2 is ACTIVE" until_true 30 prints "writable at site2" inside mpp status --json
  check "the router leads to site2" is_routed_to 3306 2
  touch "$root/root/stop-writer"
  check "the client stops" until_true 30 exits_with '3|4' inside systemctl is-active writer
  query 2 'SELECT id FROM shop.orders' | sort >"$work/rows"
  sort "$root/root/acknowledged" >"$work/acknowledged"
  check "all $(count_writes acknowledged) acknowledged rows exist" \
    prints_nothing comm -23 "$work/acknowledged" "$work/rows"
  check "the client recorded the crash ($(count_writes failed) failed writes)" test -s "$root/root/failed"
}

test_package_lifecycle() {
  local old_pid
  old_pid=$(node_pid)
  inside sh -c "kill -9 $old_pid"
  check "systemd restarts a killed node" until_true 60 has_replaced_process "$old_pid"

  echo MPP_CACHE= >>"$root/etc/default/mpp" # Saves the time for creating AOT caches.
  old_pid=$(node_pid)
  sed -i 's/^deployment:/misspelled:/' "$root/etc/mpp/mpp.yml"
  check "the package installs despite an invalid configuration" inside dpkg -i /root/newer.deb
  check "the old process keeps running" has_unit_property MainPID "$old_pid"
  check "the witness keeps the files of the first version" \
    has_intact_files "$(inside systemctl show -P MainPID mpp-witness)"
  sed -i 's/^misspelled:/deployment:/' "$root/etc/mpp/mpp.yml"

  check "the router keeps the files of the first version" has_intact_files "$(router_pid)"
  inside systemctl restart mpp-router
  inside systemctl stop mpp mpp-site2 mpp-witness
  rm -r "$root"/etc/mpp-{site2,witness} "$root"/etc/systemd/system/{mpp-{site2,witness}.service,db[12].service.d}
  check "the node exits cleanly" has_unit_property Result success
  check "the node distinguishes a stop from a restart" prints "systemd is stopping the unit" inside journalctl -u mpp
  check "MariaDB's disabled socket is active" start_disabled_socket
  check "the package installs over a stopped node" inside dpkg -i /root/newer.deb
  check "the upgrade has stopped that socket" exits_with 3 inside systemctl is-active mariadb.socket
  check "the node stays stopped" has_unit_property ActiveState inactive
  check "unused snapshots are deleted" test "$(find "$root"/usr/lib/mpp/snapshots/* -prune | wc -l)" = 2
  check "the package is removed" inside dpkg --remove mpp
  check "the router has stopped" exits_with '3|4' inside systemctl is-active mpp-router.socket mpp-router.service
  check "the package is installed again" inside dpkg -i /root/newer.deb
  check "the router runs again" inside systemctl is-active mpp-router.service
  check "the node runs again" has_unit_property ActiveState active
  check "the package is purged" inside dpkg --purge mpp
  check "nothing is left" prints_nothing inside find /etc /usr /var/lib -name 'mpp*' -not -path '/var/lib/systemd/*'
}

# build_rpm NAME: packs the files of NAME.deb with the release's spec file, without compression.
build_rpm() {
  local deb=$root/root/$1.deb
  dpkg-deb --extract "$deb" "$work/$1-tree"
  rpmbuild -bb --quiet --target x86_64 --define "_topdir $work/rpm" --define "_rpmdir $root/root" \
    --define "_build_name_fmt $1.rpm" --define "_binary_payload w0.ufdio" --define "tree $work/$1-tree" \
    --define "mpp_version $(dpkg-deb --field "$deb" Version)" --define "mpp_license Apache-2.0" \
    "$scripts/../deploy/dist/mpp.spec"
}

# Debian's rpm database is empty, so it knows no dependencies. A failed %post or %posttrans only causes a warning.
run_rpm() {
  inside rpm --force-debian --nodeps "$@" >"$work/rpm-output" 2>&1 || { cat "$work/rpm-output" && return 1; }
  ! grep -i 'scriptlet failed' "$work/rpm-output"
}

test_rpm_scriptlets() {
  local old_pid
  check "the rpm is built" build_rpm first
  check "the newer rpm is built" build_rpm newer
  inside userdel mpp
  inside sh -c '! getent group mpp >/dev/null || groupdel mpp'
  echo MPP_CACHE= >"$root/etc/default/mpp"
  check "the rpm installs" run_rpm --install /root/first.rpm
  check "the user mpp owns the data directory" prints "mpp mpp 750" inside stat -c '%U %G %a' /var/lib/mpp
  check "the node is enabled" has_unit_property UnitFileState enabled
  check "the node has not started" has_unit_property ActiveState inactive

  # A witness needs no database server.
  sed 's/^site: .*/site: witness/; s/172\.30\.57\./127.0.57./g' "$scripts/../deploy/container/mpp.yml" \
    >"$root/etc/mpp/mpp.yml"
  printf '%s\n' MPP_CACHE= MPP_PASSWORD=unused REPL_PASSWORD=unused >"$root/etc/default/mpp"
  inside sh -c 'echo MPP_ONCE=--bootstrap >/run/mpp.once'
  check "the node starts" inside systemctl start mpp
  old_pid=$(node_pid)
  check "the rpm is upgraded" run_rpm --upgrade /root/newer.rpm
  check "the upgrade restarts the node" has_replaced_process "$old_pid"
  check "the node is still enabled" has_unit_property UnitFileState enabled
  check "the node runs the new version" \
    prints "MPP $(dpkg-deb --field "$root/root/newer.deb" Version | tr '~' -) at witness" inside mpp status --all
  check "the node has only the new version's jars" \
    diff <(ls "$work/newer-tree/usr/lib/mpp/lib") <(inside ls /usr/lib/mpp/current/lib)

  old_pid=$(node_pid)
  check "the rpm is erased" run_rpm --erase mpp
  check "the node has stopped" inside test ! -e "/proc/$old_pid"
  check "systemd has forgotten the unit" has_unit_property LoadState not-found
  check "no program files are left" prints_nothing inside find /usr /etc/systemd -name 'mpp*'
  check "the configuration and the data remain" inside test -e /etc/mpp/mpp.yml -a -d /var/lib/mpp/lease-store
}

[[ $# == [23] && -f $2 && -f ${3:-$2} && $EUID == 0 ]] || fail "$usage"
for program in debootstrap openssl zip unzip; do
  require_program "$program" "$program" "$program"
done
require_program rpmbuild rpm rpm-build
require_program pgrep procps procps-ng
[[ -e /usr/share/keyrings/debian-archive-keyring.gpg ]] || add_package debian-archive-keyring debian-keyring
install_missing

mkdir -p "$tool_cache/package-test"
work=$(mktemp -d "$tool_cache/package-test/run-XXXXXX")
root=$work/root
trap clean_up EXIT
start_system "$1" "$tool_cache/package-test"
cp "$scripts"/package-test/{writer,start-servers}.sh "$root/root"
cp "$2" "$root/root/first.deb"
if (($# == 3)); then
  cp "$3" "$root/root/newer.deb"
else
  rebuild_with_higher_version "$2" "$root/root/newer.deb"
fi

test_installation
test_socket_activation
test_adoption
test_local_access
test_router
test_upgrade
test_failover
test_package_lifecycle
test_rpm_scriptlets
echo "All checks passed."
