# shellcheck shell=bash
# Three Debian systems with SSH in one layer-2 network: db1 and db2 run MariaDB's own systemd unit, and the witness runs
# the client. Sourced by try-ansible.sh, which runs in private network and mount namespaces and sets $work.

hosts=(db1 db2 witness)
declare -A address=([db1]=10.1.0.1 [db2]=10.1.0.2 [witness]=10.1.0.3) inits=()
admin_password=Admin-secret-1 replication_password=Replication-secret-2

# on HOST COMMAND...: runs a command as root on a host.
on() { init=${inits[$1]} inside "${@:2}"; }
query() { on "$1" mariadb --skip-ssl -BN -e "$2"; }

create_network() {
  local host
  mkdir -p /run/netns
  mount -t tmpfs tmpfs /run/netns
  ip link set lo up
  ip link add lan up type bridge
  ip address add 10.1.0.254/24 dev lan
  for host in "${hosts[@]}"; do
    ip netns add "$host"
    ip link add "$host" up master lan type veth peer name eth0 netns "$host"
    ip -n "$host" address add "${address[$host]}/24" dev eth0
    ip -n "$host" link set eth0 up
  done
}

# create_hosts SUITE CACHE
create_hosts() {
  local host root=${work:?}
  ssh-keygen -q -t ed25519 -N '' -f "$work/ssh-key"
  check "the servers have a certificate" openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=database \
    -addext subjectAltName=IP:10.1.0.1,IP:10.1.0.2 -keyout "$work/db.key" -out "$work/db.crt"
  for host in "${hosts[@]}"; do
    root=$work/$host
    create_system "$1" "$2/$1-ssh" openssh-server,python3,python3-apt,keepalived,curl
    echo "$host" >"$root/etc/hostname"
    echo 127.0.0.1 localhost "$host" >"$root/etc/hosts"
    install -D -m 600 "$work/ssh-key.pub" "$root/root/.ssh/authorized_keys"
    echo "${address[$host]} $(<"$root/etc/ssh/ssh_host_ed25519_key.pub")" >>"$work/known-hosts"
    install -D -m 644 -t "$root/srv/tls" "$work"/db.{crt,key}
    # Only settings that need a restart. The playbook must supply the others.
    cat >"$root/etc/mysql/mariadb.conf.d/60-site.cnf" <<END
[mariadbd]
bind-address=0.0.0.0
server_id=${address[$host]##*.}
report_host=${address[$host]}
skip-name-resolve
ssl_cert=/srv/tls/db.crt
ssl_key=/srv/tls/db.key
require_secure_transport=ON
log_bin=binlog
log_slave_updates=ON
binlog_format=ROW
relay_log=relay
innodb_buffer_pool_size=64M
END
  done
  rm -f "$root"/etc/systemd/system/*.wants/mariadb.{service,socket} "$root/etc/resolv.conf"
  printf 'nameserver 10.1.0.%s\n' 1 2 >"$root/etc/resolv.conf"
  echo 'options timeout:1' >>"$root/etc/resolv.conf"
  echo MPP_CACHE= >"$root/etc/default/mpp" # Saves the time for creating the witness's AOT caches.
}

# boot_host HOST: starts a host without waiting for its services.
boot_host() {
  local root=$work/$1 init
  export root
  boot_system "/run/netns/$1"
  inits[$1]=$init
}

await_boot() { check "$1 boots" until_true 120 on "$1" systemctl is-active multi-user.target; }

start_replication() {
  local host
  for host in db1 db2; do
    query "$host" "SET SESSION sql_log_bin = 0;
      CREATE USER dba@'10.%' IDENTIFIED BY '$admin_password'; GRANT ALL ON *.* TO dba@'10.%' WITH GRANT OPTION;
      CREATE USER repl@'10.%' IDENTIFIED BY '$replication_password'; GRANT REPLICATION SLAVE ON *.* TO repl@'10.%';
      CREATE DATABASE shop; CREATE TABLE shop.orders (id INT PRIMARY KEY);
      CREATE USER app@'10.%' IDENTIFIED BY 'app'; GRANT SELECT, INSERT ON shop.* TO app@'10.%';
      RESET MASTER" || return
  done
  query db1 'INSERT INTO shop.orders VALUES (0)' &&
    query db2 "SET GLOBAL read_only = 1;
      CHANGE MASTER TO MASTER_HOST = '10.1.0.1', MASTER_USER = 'repl', MASTER_PASSWORD = '$replication_password',
        MASTER_SSL = 1, MASTER_SSL_CA = '/srv/tls/db.crt', MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1;
      START SLAVE; DO MASTER_GTID_WAIT('0-1-1', 60)"
}

stop_hosts() {
  ((${#inits[@]} == 0)) || kill -9 "${inits[@]}" 2>/dev/null || true
  stop_system
}
