# shellcheck shell=bash
# Tests the router's installation and its systemd units. Sourced by try-package.sh, which runs the deployment.

router_nodes=127.0.1.1,127.0.2.1,127.0.3.1

router_pid() { inside systemctl show -P MainPID mpp-router; }
query_router() { inside mariadb --ssl -h 127.0.0.1 -P "$1" -u app -papp -BN -e "$2"; }
is_routed_to() { [[ $(query_router "$1" 'SELECT @@server_id') == "$2" ]]; }

# The unit router-session stays active for as long as its one connection is open.
open_router_session() {
  inside systemd-run --quiet --collect --unit=router-session \
    mariadb --ssl --skip-reconnect -h 127.0.0.1 -u app -papp -e 'SELECT SLEEP(3600)' &&
    until_true 30 prints SLEEP query 1 'SHOW PROCESSLIST'
}
has_router_session() { inside systemctl is-active router-session && [[ $(router_pid) == "$1" ]]; }

# Follows docs/how-to/connect-applications.md and docs/how-to/router.md.
test_router() {
  local pid
  check "a dry run shows the pool" prints 127.0.2.1:3306 \
    inside mpp router install --service db.example.com --nodes "$router_nodes" --dry-run
  check "the dry run has changed nothing" inside test ! -e /etc/mpp-router
  check "the router is installed" prints "writes  127.0.0.1:3306" \
    inside mpp router install --service db.example.com --nodes "$router_nodes"
  pid=$(router_pid)
  check "its units are valid" inside systemd-analyze verify --man=no mpp-router.service mpp-router.socket
  check "it runs as mpp-router" prints mpp-router inside stat -c %U "/proc/$pid"
  check "it uses the packaged native library" inside grep /lib/native/libnetty "/proc/$pid/maps"
  check "the node does not use that library" exits_with 1 inside grep /libnetty_transport "/proc/$(node_pid)/maps"
  check "the write port leads to the ACTIVE server" is_routed_to 3306 1
  check "the read port leads to the standby" until_true 30 is_routed_to 3307 2

  check "a client is connected" open_router_session
  check "a second run changes nothing" prints "Nothing to change" inside mpp router install
  check "a second service gets the next ports" prints "writes  127.0.0.1:3308" \
    inside mpp router install --service crm.example.com --nodes 127.0.9.1 --allow 127.0.9.1
  cp "${root:?}/etc/mpp-router/router.yml" "${work:?}/router.yml"
  check "a port that only root can open is refused" prints "the previous files are restored" \
    inside mpp router install --service db.example.com --metrics-port 81
  check "the file is as before" cmp "$root/etc/mpp-router/router.yml" "$work/router.yml"
  check "the client is still connected" has_router_session "$pid"

  check "the router restarts" inside systemctl restart mpp-router
  check "a client waits for the start" is_routed_to 3306 1
  inside systemctl stop mpp-router.socket mpp-router.service
  check "the command starts a stopped router" inside mpp router install --service db.example.com
  pid=$(router_pid)
  check "a client is connected" open_router_session
  check "the second service is removed" inside mpp router uninstall --service crm.example.com
  check "its port from systemd can be used again" prints "writes  127.0.0.1:3308" \
    inside mpp router install --service erp.example.com --nodes 127.0.9.1 --allow 127.0.9.1
  check "the client is still connected" has_router_session "$pid"

  check "the router is uninstalled" inside mpp router uninstall
  check "its ports are closed" prints_nothing inside ss -Hlnt src 127.0.0.1 and sport lt 4000
  check "its files are gone" prints_nothing inside find /etc /var/lib -name 'mpp-router*'
  check "the router is installed again" inside mpp router install --service db.example.com --nodes "$router_nodes"
  check "a client is connected" open_router_session
}
