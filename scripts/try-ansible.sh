#!/usr/bin/env bash
# Tests the Ansible collection and the virtual IP address on three Debian systems with systemd and SSH, with TLS, while
# a client writes. The test stops at the first failed check, with exit status 1.
set -euo pipefail
umask 022
export LC_ALL=C.UTF-8 TZ=UTC

scripts=$(dirname "$(readlink -f "$0")")
# shellcheck source=scripts/prerequisites.sh
source "$scripts/prerequisites.sh"
# shellcheck source=scripts/package-test/system.sh
source "$scripts/package-test/system.sh"
# shellcheck source=scripts/package-test/checks.sh
source "$scripts/package-test/checks.sh"
# shellcheck source=scripts/package-test/hosts.sh
source "$scripts/package-test/hosts.sh"

steps=(mistakes observe install configure certificates password restart reboot_playbook upgrade faults reboots
  cut_off_stops virtual_ip bootstrap add_server uninstall)
upgrade_steps=(install upgrade faults reboots)
virtual_ip=10.1.0.100
# Each flavor covers one way to trust the servers' certificates.
trust_option=--server-ca=/srv/tls/db.crt
[[ $server_unit == mariadb ]] || trust_option=--accept-new
usage="Usage: scripts/try-ansible.sh SUITE [PREVIOUS.deb] PACKAGE.deb [STEP...]
SUITE is bookworm (Debian 12) or trixie (Debian 13). Requires root. The steps are, by default:
  ${steps[*]}
You can omit any step except install, but keep this order. With MPP_TEST_DIR=DIR, the hosts' files and the logs remain in
DIR, and a later run boots the same hosts and continues with the steps that you name. The Debian test system is cached
in ~/.cache/mpp.
With PREVIOUS.deb, that release is installed with its own playbooks, and the step upgrade moves to PACKAGE.deb. The
default steps are then: ${upgrade_steps[*]}.
With MPP_TEST_MYSQL=DIR, the servers run the self-contained MySQL 8.4 in DIR instead of MariaDB."

clean_up() {
  local status=$? host
  if ((status != 0)); then
    for host in "${!inits[@]}"; do
      on "$host" mpp status || true
      on "$host" journalctl -u mpp -u "$server_unit" -u keepalived --no-pager -n 20 || true
    done
  fi
  stop_hosts
  [[ -n ${MPP_TEST_DIR:-} ]] || rm -rf --one-file-system "$work"
}

# Installs the collection and the mpp command, and writes the inventory.
set_up_control_host() {
  local collection=$scripts/../deploy/ansible
  rm -rf "$work/control"
  dpkg-deb --extract "$package" "$work/control"
  [[ -z $next_package ]] || collection=$work/control/usr/lib/mpp/ansible
  export PATH=$work/control/usr/bin:$PATH MPP_CACHE=''
  export ANSIBLE_HOME=$work/ansible ANSIBLE_COLLECTIONS_PATH=$work/collections ANSIBLE_PIPELINING=true
  export ANSIBLE_LOG_PATH=$work/ansible.log ANSIBLE_SSH_CONTROL_PATH_DIR=/run/netns/ssh
  check "the collection installs" ansible-galaxy collection install --force "$collection" </dev/null
  cat >"$work/inventory.yml" <<END
all:
  hosts:
    db1: {ansible_host: 10.1.0.1, mpp_site: site1}
    db2: {ansible_host: 10.1.0.2, mpp_site: site2}
    witness: {ansible_host: 10.1.0.3, mpp_site: witness}
  children:
    mpp_nodes: {hosts: {db1: null, db2: null, witness: null}}
    mpp_servers: {hosts: {db1: null, db2: null}}
  vars:
    ansible_user: root
    ansible_python_interpreter: /usr/bin/python3
    ansible_ssh_private_key_file: $work/ssh-key
    ansible_ssh_common_args: -F none -o UserKnownHostsFile=$work/known-hosts
    mpp_package: $package
    mpp_service: db.example.com
    mpp_server_unit: $server_unit
    mpp_server_option_dir: $option_dir
    mpp_init_options:
      - --checkpoint=external:dns:${resolvers[0]}:default
      - --checkpoint=external:dns:${resolvers[1]}:default
      - $trust_option
    mpp_ca_dir: $work/ca
    mpp_admin_user: dba
    mpp_admin_password: $admin_password
    mpp_replication_password: $replication_password
    mpp_wait_seconds: 120
END
  # The step "password" has replaced this password.
  [[ ! -e $work/rotated ]] || sed -i /mpp_replication_password/d "$work/inventory.yml"
  [[ ! -d $work/db3 ]] || add_db3_to_inventory
}

add_db3_to_inventory() {
  sed -i '/^    witness:/a\    db3: {ansible_host: 10.1.0.4, mpp_site: site1}
    /mpp_servers:/s/db2: null}/db2: null, db3: null}/' "$work/inventory.yml"
}

# play PLAYBOOK [OPTION...]: runs a playbook with the most revealing output, and prints the end of that output.
play() {
  local status=0
  ansible-playbook -i "${inventory:-$work/inventory.yml}" -vvv --diff "mpp.cluster.$1" "${@:2}" </dev/null >"$work/play" 2>&1 ||
    status=$?
  grep -vE '^(<|Using module|Pipelining|task path)' "$work/play" | tail -n 120
  return $status
}

# changes_nothing PLAYBOOK [OPTION...]
changes_nothing() { play "$@" && ! grep -E '^changed: |changed=[1-9]' "$work/play"; }
# reports_changes PLAYBOOK [OPTION...]
reports_changes() { play "$@" && grep -E 'changed=[1-9]' "$work/play"; }
# is_refused TEXT PLAYBOOK [OPTION...]
is_refused() { ! play "${@:2}" && has_reported "$1"; }
has_reported() { sed -n '/^fatal: /,$p' "$work/play" | grep -F -- "$1"; }

# set_service_key KEY VALUE: edits the control host's mpp.yml.
set_service_key() {
  sed -i "/^    $1:/d; /^  - name: db.example.com/a\\    $1: $2" "$work/mpp/mpp.yml"
}

# print_property UNIT PROPERTY HOST...
print_property() {
  local host
  for host in "${@:3}"; do on "$host" systemctl show -P "$2" "$1"; done
}

list_node_runs() { print_property mpp InvocationID "${hosts[@]}"; }
list_server_runs() { print_property "$server_unit" InvocationID db1 db2; }
have_all_changed() { ! grep -xFf <(echo "$1") <<<"$2"; }
print_config_sums() { sha256sum "$work"/{db1,db2,witness}/etc/mpp/mpp.yml; }
is_writable() { [[ $(query "$1" 'SELECT @@read_only' 2>/dev/null) == 0 ]]; }
find_active() { if is_writable db1; then echo db1; else is_writable db2 && echo db2; fi; }
other_server() { if [[ $1 == db1 ]]; then echo db2; else echo db1; fi; }
has_row() { [[ $(query "$1" "SELECT COUNT(*) FROM shop.orders WHERE id = $2") == 1 ]]; }
allow_ping() { ip netns exec "$1" sh -c "echo $2 >/proc/sys/net/ipv4/ping_group_range"; }
count_writes() { wc -l <"$work/witness/root/$1"; }
has_acknowledged() { (($(count_writes acknowledged) >= $1)); }
await_more_writes() { until_true 60 has_acknowledged $(($(count_writes acknowledged) + 20)); }
forget_failed_writes() { : >"$work/witness/root/failed"; }

# print_metric HOST NAME: polling the metrics takes much less CPU time than polling mpp status.
print_metric() {
  curl -s --noproxy '*' -m 2 "http://${address[$1]}:7480/metrics" |
    awk -v name="$2{" 'index($1, name) == 1 {print $2 + 0}'
}

is_status_ok() { [[ $(print_metric db1 mpp_service_status)$(print_metric db2 mpp_service_status) == 00 ]]; }

# point_client_at [ADDRESS]: without an address, the client uses MPP's DNS.
point_client_at() {
  printf '127.0.0.1 localhost witness\n%s\n' "${1:+$1 db.example.com}" >"$work/witness/etc/hosts"
}

launch_writer() {
  install -m 755 "$scripts/package-test/writer.sh" "$work/witness/root"
  touch "$work/witness/root/acknowledged"
  on witness systemd-run --quiet --collect --unit=writer /root/writer.sh \
    $(($(tail -n 1 "$work/witness/root/acknowledged") + 1000)) "${1:-5}"
}

# start_writer [TIMEOUT_SECONDS]
start_writer() {
  on witness systemctl stop writer 2>/dev/null || true
  launch_writer "$@"
  check "the client starts writing" await_more_writes
  forget_failed_writes
}

check_nothing_was_lost() {
  check "the client writes" await_more_writes
  sort "$work/witness/root/acknowledged" >"$work/acknowledged"
  query "$(find_active)" 'SELECT id FROM shop.orders' | sort >"$work/rows"
  check "all $(wc -l <"$work/acknowledged") acknowledged rows exist" \
    prints_nothing comm -23 "$work/acknowledged" "$work/rows"
}

check_no_write_failed() {
  check "the status is OK" until_true 90 is_status_ok
  check_nothing_was_lost
  check "no write has failed" prints_nothing cat "$work/witness/root/failed"
}

check_recovery() {
  check "the status returns to OK" until_true 120 is_status_ok
  check_nothing_was_lost
  echo "           $(find_active) is ACTIVE, and $(count_writes failed) writes failed"
  forget_failed_writes
}

# Searches Ansible's output and the hosts' journals for the passwords and keys, also in the encoding of slurp.
check_secrets() {
  local file host
  {
    printf '%s\n' "$admin_password" "$replication_password"
    for file in "$work"/db1/etc/mpp/secrets/* "$work"/*/etc/mpp/tls/*.key "$work/ca/ca.key"; do
      grep -m 1 -v -e ----- "$file"
      base64 -w 0 "$file" | tail -c 60 && echo
    done
  } >>"$work/secrets"
  for host in "${hosts[@]}"; do on "$host" journalctl --no-pager -o export; done >"$work/journals"
  check "no secret was logged" prints_nothing grep -alFf "$work/secrets" "$work/ansible.log" "$work/journals"
  for host in "${hosts[@]}"; do
    check "$host has no CA key" prints_nothing on "$host" find /etc /run /root /tmp /var/cache /var/tmp -name ca.key
  done
}

print_server_settings() {
  local host
  for host in db1 db2; do
    query "$host" "SHOW GLOBAL VARIABLES WHERE Variable_name NOT LIKE 'gtid%pos' AND Variable_name NOT IN
      ('gtid_binlog_state', 'gtid_executed', 'gtid_owned'); SHOW DATABASES; SHOW PLUGINS"
    ls "$work/$host$option_dir"
  done
}

print_accounts() { query "$1" "SELECT DISTINCT user FROM mysql.user WHERE user LIKE 'mpp%' AND user <> 'mpp_vip'"; }

has_no_trace() {
  local host
  ! grep -E 'changed=[1-9]' "$work/play" || [[ ${1:-} == --check ]] || return
  for host in "${hosts[@]}"; do
    prints_nothing on "$host" find /etc /usr /var /run /root /tmp -name '*mpp*' -not -path /etc/default/mpp || return
  done
  prints_nothing print_accounts db1 && prints_nothing print_accounts db2 && test ! -e "$work/mpp" -a ! -e "$work/ca"
}

# check_mistakes SED_SCRIPT TEXT...: one run with the edited inventory must report all the texts and change nothing.
check_mistakes() {
  local inventory=$work/wrong.yml text
  sed "$1" "$work/inventory.yml" >"$inventory"
  check "the installation stops" is_refused "Nothing was changed" install
  for text in "${@:2}"; do check "  it reports: $text" has_reported "$text"; done
  check "nothing was changed" has_no_trace
}

test_mistakes() {
  local settings
  settings=$(print_server_settings)
  cp /etc/hosts "$work/etc-hosts"
  echo 10.1.0.2 db2 >>"$work/etc-hosts"
  mount --bind "$work/etc-hosts" /etc/hosts
  allow_ping db2 '1 0'
  check_mistakes 's/Replication-secret/Mistyped/; s/mpp_site: witness/mpp_site: Third_Site/
    s/mpp_server_unit: .*/mpp_server_unit: mysql-server/; s/ansible_host: 10.1.0.2/ansible_host: db2/' \
    mpp_replication_password: "[witness] mpp_site: 'Third_Site'" "runs in the unit $server_unit" \
    "[db2] The user mpp would have no permission to ping" "[db2] mpp_address: 'db2' is not an IP address"
  allow_ping db2 '0 2147483647'

  on witness systemd-run --quiet --collect --unit=squatter python3 -m http.server 7401
  check_mistakes 's/Admin-secret/Mistyped/; s|mpp_server_option_dir: .*|mpp_server_option_dir: /etc/mysql/conf.d|
    s/mpp_wait_seconds/mpp_wait_second/; /--checkpoint/d' \
    mpp_admin_password: "names $option_dir, not" "Did you mean mpp_wait_seconds?" "no external checkpoint" \
    "[witness] Another program uses TCP port 7401"
  on witness systemctl stop squatter

  check_mistakes 's/mpp_package: .*/&.missing/; s/mpp_site: witness/mpp_site: site2/; s/dns:[0-9.]*/dns:10.1.0.254/
    s/mpp_wait_seconds: .*/mpp_observe_only: ture/; s/10.1.0.3, /&mpp_address: 10.1.0.1, /' \
    "mpp_package: Cannot read" "are both at 'site2'" "No external checkpoint answers" "'ture' is not true or false" \
    "have the same address" "[witness] mpp_address: The node cannot listen on 10.1.0.1"
  check "  it does not ask for another witness" exits_with 1 has_reported "need a witness"

  check_mistakes 's/ansible_user: root/ansible_ssh_extra_args: -l root/' "ansible_user: " "sudo: not found"

  query db2 'SET GLOBAL read_only = 0'
  check_mistakes '' "the replica is writable"
  query db2 'SET GLOBAL read_only = 1'

  check "check mode reports the installation" reports_changes install --check
  check "check mode shows the planned server changes" grep -i 'event_scheduler\|INSTALL PLUGIN\|semi_sync' "$work/play"
  check "check mode has changed nothing" has_no_trace --check
  check "the servers have the same settings" diff <(echo "$settings") <(print_server_settings)
}

test_observe() {
  local settings host
  settings=$(print_server_settings)
  check "MPP is installed in observe mode" reports_changes install -e mpp_observe_only=true
  check "the servers have the same settings" diff <(echo "$settings") <(print_server_settings)
  for host in db1 db2; do check "$host has only the monitoring account" test "$(print_accounts $host)" = mpp; done
  check "a second run changes nothing" changes_nothing install -e mpp_observe_only=true
  check "changed options of mpp init are not ignored" \
    is_refused mpp_init_options: install -e '{mpp_init_options: [--no-checkpoints]}'
  check "MPP could be uninstalled" is_refused mpp_confirm_uninstall uninstall
  # The step "install" must correct this file.
  echo mistyped >"$work/db2/etc/mpp/secrets/replication"
  check_nothing_was_lost
  check "no write has failed" prints_nothing cat "$work/witness/root/failed"
}

test_install() {
  check "the playbook installs MPP and adopts the servers" reports_changes install
  check "the playbook ends with mpp ready" grep -q READY "$work/play"
  check "db2 has the inventory's replication password" grep -qxF "$replication_password" "$work/db2/etc/mpp/secrets/replication"
  check "the nodes use TLS" grep '^tls:' "$work/witness/etc/mpp/mpp.yml"
  check "the witness has no passwords" prints_nothing ls "$work/witness/etc/mpp/secrets"
  check "the servers will start read-only" grep read_only "$work"/db{1,2}"$option_dir"/zz-mpp-after-adoption.cnf
  check "mpp mysql check reports no error" on db1 mpp mysql check --admin dba <<<"$admin_password"
  point_client_at
  check "a second run changes nothing" changes_nothing install
  check "check mode reports no change" changes_nothing install --check
  check_no_write_failed
  check_secrets
}

test_configure() {
  local sums runs
  sums=$(print_config_sums) runs=$(list_node_runs)
  cp "$work/db1/etc/mpp/mpp.yml" "$work/mpp/mpp.yml"
  set_service_key hold-down soon
  check "an invalid file is refused" is_refused hold-down configure
  set_service_key hold-down 5s
  echo 'lease: {profile: wan}' >>"$work/mpp/mpp.yml"
  check "new lease timings are refused" is_refused "rolling restart" configure
  sed -i '/^lease:/d' "$work/mpp/mpp.yml"
  check "check mode reports a change" reports_changes configure --check
  check "the nodes still have their files" test "$(print_config_sums)" = "$sums"
  check "a change is applied" reports_changes configure
  check "the nodes use the new value" prints '"5s"' on witness mpp list pool --json
  check "no node was restarted" test "$(list_node_runs)" = "$runs"
  echo 'ports: {instance: 7499}' >>"$work/mpp/mpp.yml"
  check "a change that needs a restart is applied" reports_changes configure
  check "every node was restarted" have_all_changed "$runs" "$(list_node_runs)"
  check "a second run changes nothing" changes_nothing configure
  check_no_write_failed
}

print_served_certificates() {
  local host
  for host in "${hosts[@]}"; do
    { openssl s_client -connect "${address[$host]}:7402" -alpn h2 </dev/null 2>/dev/null || true; } |
      openssl x509 -noout -serial
  done
}

serves_new_certificates() {
  local serials
  serials=$(print_served_certificates) && have_all_changed "$1" "$serials"
}

test_certificates() {
  local serials
  serials=$(print_served_certificates)
  [[ -d $work/other-ca ]] || mpp certs init "$work/other-ca" --deployment mysql >/dev/null
  check "certificates from another CA are refused" is_refused "certs" renew_certificates -e "mpp_ca_dir=$work/other-ca"
  check "the certificates are renewed" reports_changes renew_certificates
  check "every node presents its new certificate" until_true 20 serves_new_certificates "$serials"
  check_no_write_failed
  check_secrets
}

can_log_in() { on "$1" env "MYSQL_PWD=$2" mariadb --ssl-ca=/srv/tls/db.crt -h "${address[$1]}" -u mpp -e 'DO 1'; }

test_password() {
  local old new host
  old=$(<"$work/db2/etc/mpp/secrets/mpp")
  on db2 mount --bind -o ro /etc/mpp/secrets /etc/mpp/secrets
  check "the rotation stops if a node cannot receive the password" exits_with 2 play rotate_password
  on db2 umount /etc/mpp/secrets
  check "the old password still works" can_log_in db2 "$old"
  check "the next run completes the rotation" reports_changes rotate_password
  new=$(<"$work/db2/etc/mpp/secrets/mpp")
  for host in db1 db2; do
    check "$host accepts the new password" can_log_in "$host" "$new"
    check "$host rejects the old password" prints "Access denied" can_log_in "$host" "$old"
  done
  check "the replication password is rotated" reports_changes rotate_password -e mpp_rotate_replication=true
  check "the installation does not restore the old password" \
    is_refused "password of repl into mpp_replication_password" install
  touch "$work/rotated"
  sed -i /mpp_replication_password/d "$work/inventory.yml"
  check_no_write_failed
  check_secrets
}

# Prints the failed writes outside the last run of the task "Switch over", according to the times in Ansible's log.
list_failures_outside_switchover() {
  awk 'NR == FNR {
         if (/[|] TASK /) start = /: Switch over]/ ? substr($2, 1, 8) : ""
         if (start != "" && /[|] changed: /) { from = start; to = substr($2, 1, 8) }
         next
       }
       $1 < from || $1 > to' "$work/ansible.log" "$work/witness/root/failed"
}

has_reloaded() { prints "configuration reloaded" on "$1" journalctl -u mpp --since "$2"; }

set_strict_mode() {
  local host since=@$EPOCHREALTIME
  set_service_key semi-sync-strict "$1"
  for host in "${hosts[@]}"; do
    cp "$work/mpp/mpp.yml" "$work/$host/etc/mpp"
    on "$host" systemctl kill --signal=HUP --kill-whom=main mpp && until_true 20 has_reloaded "$host" "$since" || return
  done
}

test_restart() {
  local runs active
  runs=$(list_server_runs) active=$(find_active)
  check "strict mode is enabled" set_strict_mode true
  check "the restart of strict mode's last replica is refused" is_refused "strict mode" restart_servers
  check "no server was restarted" test "$(list_server_runs)" = "$runs"
  check "strict mode is disabled" set_strict_mode false
  check "the servers are restarted" play restart_servers
  check "every server has a new process" have_all_changed "$runs" "$(list_server_runs)"
  check "the other server is ACTIVE" is_writable "$(other_server "$active")"
  check "no write has failed outside the switchover" prints_nothing list_failures_outside_switchover
  check_recovery
}

# Boots each host again that has rebooted, as long as the process runs.
supervise_hosts() {
  local host
  while kill -0 "$1" 2>/dev/null; do
    for host in "${hosts[@]}"; do
      has_exited "${inits[$host]}" || continue
      echo "$host" >>"$work/rebooted"
      boot_host "$host"
      [[ $host != witness ]] || { until_true 120 on witness systemctl is-active multi-user.target && launch_writer; }
    done
    sleep 0.5
  done
  wait "$1"
}

reboot_with_playbook() {
  play restart_servers -e mpp_reboot=true &
  supervise_hosts $!
}

test_reboot_playbook() {
  local active
  active=$(find_active)
  : >"$work/rebooted"
  on db2 systemctl --quiet disable "$server_unit"
  check "a server that would not return is reported" is_refused "systemctl enable" restart_servers -e mpp_reboot=true
  on db2 systemctl --quiet enable "$server_unit"
  check "the hosts are rebooted" reboot_with_playbook
  check "each host has rebooted once, and the ACTIVE one last" \
    test "$(xargs <"$work/rebooted")" = "$(other_server "$active") witness $active"
  check "the other server is ACTIVE" is_writable "$(other_server "$active")"
  # The client's own host has rebooted, which can end a write with an empty answer.
  sed -i '/ $/d' "$work/witness/root/failed"
  check "no write has failed outside the switchover" prints_nothing list_failures_outside_switchover
  check_recovery
}

# The hosts share the kernel, and therefore its monotonic clock.
list_nodes_by_start() {
  local host
  for host in "${hosts[@]}"; do
    echo "$(print_property mpp ExecMainStartTimestampMonotonic "$host") $host"
  done | sort -n | cut -d ' ' -f 2
}

test_upgrade() {
  local active version host newer=${next_package:-$work/newer.deb}
  active=$(find_active)
  if [[ -n $next_package ]]; then
    package=$next_package next_package=
    set_up_control_host
  fi
  [[ -f $newer ]] || rebuild_with_higher_version "$package" "$newer"
  version=$(dpkg-deb --field "$newer" Version)
  check "MPP is upgraded to $version" reports_changes upgrade -e "mpp_package=$newer"
  check "the standby, the witness and the ACTIVE site were upgraded in this order" \
    test "$(list_nodes_by_start | xargs)" = "$(other_server "$active") witness $active"
  for host in "${hosts[@]}"; do
    check "$host runs the new version" prints "MPP ${version//\~/-} at" on "$host" mpp status --all
  done
  check "the same server is ACTIVE" is_writable "$active"
  check "a second run changes nothing" changes_nothing upgrade -e "mpp_package=$newer"
  check "the installation has nothing to change" changes_nothing install -e "mpp_package=$newer"
  check_no_write_failed
}

# Each fault hits the ACTIVE site.
test_faults() {
  local active since=@$EPOCHREALTIME
  active=$(find_active)
  check "systemctl reload succeeds" on "$active" systemctl reload mpp
  check "the node has reloaded its file" until_true 20 has_reloaded "$active" "$since"
  check_no_write_failed

  on "$active" systemctl kill --signal=STOP --kill-whom=main mpp
  check "the watchdog kills a frozen node" until_true 60 prints "Watchdog timeout" on "$active" journalctl -u mpp -b
  check_recovery
}

# shut_down HOST...: reboots the hosts at the same time, and leaves them off.
shut_down() {
  local host
  for host in "$@"; do on "$host" systemctl --no-block reboot || true; done
  for host in "$@"; do check "$host shuts down" until_true 120 has_exited "${inits[$host]}"; done
}

start_up() {
  local host
  for host in "$@"; do boot_host "$host"; done
  for host in "$@"; do await_boot "$host"; done
}

has_replicated_rows() {
  [[ $(query db1 "CHECKSUM TABLE shop.orders") == "$(query db2 "CHECKSUM TABLE shop.orders")" ]]
}

# check_clean_return HOST SINCE: the server needed neither an operator nor an automatic rejoin.
check_clean_return() {
  check_recovery
  check "$1 had no errant transaction" prints_nothing \
    on "$1" sh -c "journalctl -u mpp --since $2 | grep 'errant transactions missing'"
}

# Follows docs/how-to/maintenance.md#patch-or-reboot-a-database-host.
test_reboots() {
  local active since=@$EPOCHSECONDS
  active=$(find_active)
  shut_down "$active"
  check "$(other_server "$active") has taken over" is_writable "$(other_server "$active")"
  start_up "$active"
  check "the role was handed over before the server stopped" \
    prints "may stop; ${address[$(other_server "$active")]}:3306 is ACTIVE" on "$active" journalctl -u "$server_unit" --since "$since"
  check "the node stopped after the server" prints "Stopped $server_unit.service" \
    on "$active" sh -c "journalctl --since $since | sed '/Stopping mpp.service/q'"
  check_clean_return "$active" "$since"

  active=$(find_active)
  check "the ACTIVE server restarts" on "$active" systemctl restart "$server_unit"
  check "$(other_server "$active") has taken over" is_writable "$(other_server "$active")"
  check_clean_return "$active" "$since"

  shut_down "${hosts[@]}"
  start_up "${hosts[@]}"
  check "the deployment starts" until_true 180 is_status_ok
  start_writer
  check_clean_return db1 "$since"
  check_clean_return db2 "$since"
  on witness systemctl stop writer
  check "the servers have the same rows" until_true 30 has_replicated_rows
  start_writer
}

# The semi-sync replica is unreachable, so a commit is waiting when the server stops. MySQL's shutdown would
# acknowledge it. The second stop finds the node dead.
test_cut_off_stops() {
  local active
  start_writer 90
  active=$(find_active)
  cut_replication
  shut_down "$active"
  restore_replication
  check_nothing_was_lost
  start_up "$active"
  check "$active returns as a standby" until_true 240 is_status_ok

  active=$(find_active)
  on "$active" systemctl kill --signal=STOP --kill-whom=main mpp
  cut_replication
  check "a frozen node does not keep the server from stopping" on "$active" timeout 60 systemctl stop "$server_unit"
  on "$active" systemctl kill --signal=KILL --kill-whom=main mpp
  restore_replication
  check_nothing_was_lost
  on "$active" systemctl start "$server_unit"
  if [[ $server_unit == mysql ]]; then
    # MPP cannot prove that offline_mode preceded the shutdown, so it leaves the transactions to an operator.
    check "the missing fence is reported" until_true 180 prints "shut down without a fence" on "$active" mpp status
    check "an operator rejoins $active" on "$active" mpp rejoin "${address[$active]}:3306" --discard-errant --yes \
      --out "/root/discarded-$SRANDOM.sql" --admin dba <<<"$admin_password"
  fi
  check "$active returns as a standby" until_true 240 is_status_ok
  start_writer
  check_recovery
}

# Cuts the ACTIVE host off from MPP's other nodes and its replica, but not from the client.
cut_replication() {
  ip netns exec "$active" nft -f - <<END
table inet cut {
  chain in {
    type filter hook input priority 0;
    iifname eth0 ip saddr ${address[witness]} tcp dport 3306 accept
    iifname eth0 drop
  }
  chain out {
    type filter hook output priority 0;
    oifname eth0 ip daddr ${address[witness]} tcp sport 3306 accept
    oifname eth0 drop
  }
}
END
}

restore_replication() { ip netns exec "$active" nft delete table inet cut; }

holds_virtual_ip() { [[ $(ip -n "$1" -o address) == *" $virtual_ip/"* ]]; }
is_only_holder() { holds_virtual_ip "$1" && ! holds_virtual_ip "$(other_server "$1")"; }

# Follows docs/how-to/load-balancers.md#virtual-ip-address.
set_up_virtual_ip() {
  local host
  check "mpp config integrations writes the files" on db1 mpp config integrations --out /root/integrations --overwrite
  query "$(find_active)" "CREATE USER IF NOT EXISTS mpp_vip@'10.1.0.%' IDENTIFIED BY 'vip'"
  for host in db1 db2; do
    install -m 755 "$work/db1/root/integrations/mpp-vip-check" "$work/$host/usr/local/sbin"
    printf '[client]\nuser=mpp_vip\npassword=vip\nssl-ca=/srv/tls/db.crt\n' >"$work/$host/etc/keepalived/mpp-vip.cnf"
    sed "s/198.51.100.1/$virtual_ip/" "$work/db1/root/integrations/virtual-ip.conf" \
      >"$work/$host/etc/keepalived/keepalived.conf"
    check "$host can query its server" until_true 10 prints "the server is " \
      on "$host" /usr/local/sbin/mpp-vip-check db.example.com --without-mpp
    check "keepalived accepts the file" on "$host" keepalived --config-test
    check "keepalived starts on $host" on "$host" systemctl restart keepalived
  done
}

# check_virtual_ip_moves FROM
check_virtual_ip_moves() {
  local start=${EPOCHREALTIME/./}
  check "the address moves away from $1" until_true 60 is_only_holder "$(other_server "$1")"
  echo "           after $(((${EPOCHREALTIME/./} - start) / 1000)) ms"
  check_nothing_was_lost
}

# check_return HOST: the former ACTIVE server returns as a standby without ever taking the address.
check_return() {
  local since=@$EPOCHSECONDS
  forget_failed_writes
  check "$1 returns as a standby" until_true 180 is_status_ok
  check "$1 has not taken the address" prints_nothing \
    on "$1" sh -c "journalctl -u keepalived --since $since | grep 'Entering MASTER'"
  check "the address stays" is_only_holder "$(other_server "$1")"
  check_no_write_failed
}

test_virtual_ip() {
  local active host
  set_up_virtual_ip
  active=$(find_active)
  check "only the ACTIVE server's host has the address" until_true 20 is_only_holder "$active"
  point_client_at $virtual_ip
  start_writer

  # systemd restarts the server after five seconds.
  on "$active" systemctl kill --signal=KILL "$server_unit"
  check_virtual_ip_moves "$active"
  check_return "$active"

  # The link stays up, so only the check can make the isolated host give up the address.
  active=$(find_active)
  ip link set "$active" nomaster
  check_virtual_ip_moves "$active"
  ip link set "$active" master lan
  check_return "$active"

  active=$(find_active)
  for host in db1 db2; do
    ip netns exec "$host" nft 'add table inet test; add chain inet test out { type filter hook output priority 0; };
      add rule inet test out tcp dport 7480 drop'
  done
  check "MPP does not answer the check" prints "no answer" on "$active" /usr/local/sbin/mpp-vip-check db.example.com
  check "the writable server's host keeps the address" exits_with 1 until_true 6 exits_with 1 is_only_holder "$active"
  check_no_write_failed
  check "the server becomes read-only in a switchover" \
    on "$active" mpp switchover --reason test --to "$(<"$work/$(other_server "$active")/etc/mpp/site")"
  check_virtual_ip_moves "$active"
  for host in db1 db2; do ip netns exec "$host" nft delete table inet test; done
  check_recovery
  point_client_at
}

test_bootstrap() {
  on witness systemctl stop mpp
  on witness mv /var/lib/mpp/witness /root/lost-data
  check "a node that has lost its data does not start" is_refused "Unable to start service" install
  on witness systemctl stop mpp
  on witness mv /etc/mpp/mpp.yml /root
  check "a reinstalled host is refused" is_refused "must join" install
  check "no lease store was created" test ! -e "$work/witness/var/lib/mpp/witness/lease-store/member"
  on witness sh -ec 'rm -rf /var/lib/mpp/witness; mv /root/lost-data /var/lib/mpp/witness; mv /root/mpp.yml /etc/mpp'
  on witness systemctl start mpp
  check_no_write_failed
}

test_add_server() {
  local add=(add_server -e mpp_new_server=db3) sums
  if [[ ! -d $work/db3 ]]; then
    create_host "$suite" "$tool_cache/package-test" db3
    echo MPP_CACHE= >"$work/db3/etc/default/mpp"
    add_db3_to_inventory
    start_up db3
    create_administrator db3
    query db3 'CREATE DATABASE old; CREATE TABLE old.t (id INT PRIMARY KEY)'
  fi
  query db3 'SET GLOBAL read_only = 1'
  sed -i '/secondary: /d' "$work/mpp/mpp.yml"
  sums=$(print_config_sums)
  check "a server that is in no pool is reported" is_refused "add 10.1.0.4:3306 to the list" "${add[@]}"
  sed -i '/primary: 10.1.0.1/a\          secondary: [10.1.0.4]' "$work/mpp/mpp.yml"
  check "a server with data is not overwritten" \
    is_refused "add --overwrite" "${add[@]}" -e '{mpp_add_options: [--accept-new]}'
  check "the nodes still have their files" test "$(print_config_sums)" = "$sums"
  check "db3 has no package" test ! -e "$work/db3/usr/lib/mpp"
  add+=(-e '{mpp_add_options: [--accept-new, --overwrite]}')
  check "the server is added" reports_changes "${add[@]}"
  check "db3 replicates" until_true 30 has_row db3 "$(tail -n 1 "$work/witness/root/acknowledged")"
  check "db3 will start read-only" grep read_only "$work/db3$option_dir/zz-mpp-after-adoption.cnf"
  check "no option file enables semi-sync ACKs" \
    prints_nothing grep -E '^[^#]*rpl_semi_sync_(slave|replica)_enabled' "$work"/db?"$option_dir"/*.cnf
  check "a second run changes nothing" changes_nothing "${add[@]}"
  check "the installation has nothing to change" changes_nothing install
  check_recovery
}

test_uninstall() {
  local active host
  active=$(find_active)
  check "the playbook asks for a confirmation" is_refused mpp_confirm_uninstall uninstall
  check "the service is still managed" is_status_ok
  point_client_at "${address[$active]}"
  start_writer
  check "MPP is uninstalled" reports_changes uninstall -e mpp_confirm_uninstall=true
  for host in "${!inits[@]}"; do
    check "$host has no files of MPP" prints_nothing on "$host" find /etc /usr /var/cache /var/lib /run \
      '(' -name 'mpp*' -o -name 'zz-mpp-after*' ')' -not -name 'mpp-vip*' -not -path '*/systemd/units/*' -not -path '/var/lib/systemd/*'
    [[ $host != witness ]] || continue
    check "$host has no accounts of MPP" prints_nothing print_accounts "$host"
  done
  check "a second run changes nothing" changes_nothing uninstall -e mpp_confirm_uninstall=true
  check_nothing_was_lost
  check "no write has failed" prints_nothing cat "$work/witness/root/failed"
  check "the primary restarts" on "$active" systemctl restart "$server_unit"
  check "the primary is writable" is_writable "$active"
  check_nothing_was_lost
  check "the replica still replicates" \
    until_true 90 has_row "$(other_server "$active")" "$(tail -n 1 "$work/witness/root/acknowledged")"
}

[[ $# -ge 2 && -f $2 && $EUID == 0 ]] || fail "$usage"
suite=$1 package=$(readlink -f "$2") next_package='' named_steps=("${@:3}")
if [[ ${3:-} == *.deb ]]; then
  next_package=$(readlink -e "$3") || fail "$usage"
  named_steps=("${@:4}")
  ((${#named_steps[@]} > 0)) || named_steps=("${upgrade_steps[@]}")
fi
for step in "${named_steps[@]}"; do
  [[ " ${steps[*]} " == *" $step "* ]] || fail "$usage"
done
if [[ -z ${MPP_TEST_IS_ISOLATED:-} ]]; then
  for program in curl debootstrap openssl zip unzip; do
    require_program "$program" "$program" "$program"
  done
  require_program ansible-playbook ansible-core ansible-core
  require_program ssh openssh-client openssh-clients
  require_program ip iproute2 iproute
  require_program nft nftables nftables
  require_program python3 python3 python3
  require_program pgrep procps procps-ng
  [[ -e /usr/share/keyrings/debian-archive-keyring.gpg ]] || add_package debian-archive-keyring debian-keyring
  install_missing

  mkdir -p "$tool_cache/package-test" ${MPP_TEST_DIR:+"$MPP_TEST_DIR"}
  work=$(readlink -f "${MPP_TEST_DIR:-$(mktemp -d "$tool_cache/package-test/run-XXXXXX")}")
  # The download needs the real network.
  [[ -d $work/witness ]] || create_hosts "$1" "$tool_cache/package-test"
  MPP_TEST_IS_ISOLATED=$work exec unshare --net --mount "$0" "$@"
fi

work=$MPP_TEST_IS_ISOLATED
((${#named_steps[@]} == 0)) || steps=("${named_steps[@]}")
trap clean_up EXIT
create_network
set_up_control_host
for host in db1 db2; do allow_ping "$host" '0 2147483647'; done
if [[ -d $work/db3 ]]; then start_up "${hosts[@]}" db3; else start_up "${hosts[@]}"; fi
if [[ -e $work/db1$option_dir/zz-mpp-after-adoption.cnf ]]; then
  point_client_at
  check "the deployment starts" until_true 120 is_status_ok
else
  [[ -d $work/db1/var/lib/mysql/shop ]] || check "db2 replicates from db1" start_replication
  query db2 'SET GLOBAL read_only = 1'
  point_client_at 10.1.0.1
fi
start_writer
for step in "${steps[@]}"; do
  echo "Step $step"
  "test_$step"
done
on witness systemctl stop writer
echo "All checks passed."
