# shellcheck shell=bash
# Tests mpp-seed-ssh and mpp config install with Debian's mariadb.service and its socket units. Sourced by
# try-package.sh, which sets $root.

server_pid() { inside systemctl show -P MainPID mariadb; }
query_over_tcp() { inside mariadb --no-defaults --skip-ssl -h 127.0.0.1 -u app -papp -NBe "$1"; }
install_config() { inside mpp config install --no-managed; }

# The script ssh runs each step on this system. The script sync records the unit's state while the files are replaced.
create_socket_test_files() {
  mkdir "${root:?}/srv/sockets"
  install -m 755 /dev/stdin "$root/srv/sockets/ssh" <<'END'
#!/bin/sh
for command; do :; done
exec bash -c "$command"
END
  install -m 755 /dev/stdin "$root/srv/sockets/sync" <<'END'
#!/bin/sh
sleep 1
systemctl show -P ActiveState mariadb >>/tmp/states
END
  cp -a "$root/etc/mpp" "$root/srv/sockets/original"
  install -m 600 /dev/stdin "$root/etc/mpp/secret" <<<a-password-for-tests
  cat >"$root/etc/mpp/mpp.yml" <<'END'
deployment: sockets
site: a
insecure: true
data-dir: data
sites:
  - {name: a, address: 127.0.0.1}
  - {name: b, address: 127.0.2.1}
  - {name: w, address: 127.0.3.1, witness: true}
services:
  - name: db.example.com
    rpo: availability
    mysql: {user: mpp, password-file: secret}
    sites:
      - {site: a, addresses: [127.0.0.1], pool: "name:pa;primary:127.0.0.1:3306"}
      - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:127.0.2.1:3306"}
END
}

start_donor() {
  inside mariadb-install-db --no-defaults --force --user=mysql --datadir=/srv/donor --skip-test-db &&
    inside systemd-run --unit=donor -p Type=notify mariadbd --no-defaults --user=mysql --datadir=/srv/donor \
      --socket=/srv/donor/sock --skip-networking --server-id=7 --log-bin=binlog &&
    inside mariadb --skip-ssl -S /srv/donor/sock -e "CREATE DATABASE shop; CREATE TABLE shop.t SELECT 42 AS v;
      GRANT SELECT ON shop.* TO app@localhost IDENTIFIED BY 'app'"
}

copy_donor() {
  inside env PATH=/srv/sockets:/usr/sbin:/usr/bin MPP_SEED_USER=root MPP_SEED_PASSWORD_FILE=/etc/mpp/secret \
    MPP_SEED_POSITION_FILE=/srv/sockets/position MPP_DONOR_{HOST=donor,DATADIR=/srv/donor,SOCKET=/srv/donor/sock,SERVER_ID=7} \
    MPP_RECIPIENT_{HOST=recipient,DATADIR=/var/lib/mysql,SOCKET=/run/mysqld/mysqld.sock,SERVER_ID=1} mpp-seed-ssh "$@"
}

test_socket_activation() {
  local sockets pid override=$root/etc/systemd/system/mariadb.service.d
  create_socket_test_files
  # Not every release has mariadb-extra.socket.
  mapfile -t sockets < <(find "$root/lib/systemd/system/" -name 'mariadb*.socket' ! -name '*@*' -printf '%f\n')
  check "the sockets listen" inside systemctl enable --now "${sockets[@]}"
  check "MariaDB starts" inside systemctl start mariadb
  check "a donor starts" start_donor

  inside systemd-run --quiet --unit=poller bash -c 'while sleep 0.05; do : </dev/tcp/127.0.0.1/3306 || true; done'
  check "a physical copy succeeds while a client connects" copy_donor
  check "the copy succeeds with another stop command" copy_donor --stop 'cd / && systemctl stop mariadb'
  inside systemctl stop poller donor
  check "systemd did not start the server meanwhile" test "$(inside sort -u /tmp/states)" = inactive
  check "the server has the donor's rows" prints 42 query_over_tcp 'SELECT v FROM shop.t'
  check "the socket listens again" inside systemctl is-active mariadb.socket

  pid=$(server_pid)
  printf '[mariadbd]\nbind-address=127.0.0.9\n' >"$root/etc/mysql/mariadb.conf.d/99-test.cnf"
  check "a socket stays if the server needs it" prints "reachable only through it" install_config
  rm "$root/etc/mysql/mariadb.conf.d/99-test.cnf"
  mkdir -p "$override"
  printf '[Unit]\nRequires=mariadb.socket\n' >"$override/test.conf"
  inside systemctl daemon-reload
  check "a socket stays if the server would stop with it" prints "would also stop mariadb.service" install_config
  rm -r "$override"
  inside systemctl daemon-reload

  inside systemctl --quiet disable mariadb.socket # As MPP 0.2 left it.
  check "mpp config install stops the sockets" prints "stop and disable" install_config
  check "no socket is active" exits_with 3 inside systemctl is-active "${sockets[@]}"
  check "the server keeps running" test "$(server_pid)" = "$pid"
  check "the server still accepts connections" query_over_tcp 'DO 1'
  check "a second run changes nothing" prints "Nothing to change" install_config
  inside systemctl restart mariadb
  check "the restarted server listens by itself" query_over_tcp 'DO 1'
  inside systemctl stop mariadb
  check "a stopped server refuses connections" exits_with 1 query_over_tcp 'DO 1'
  rm -rf "$root/etc/mpp" "$root/srv/donor" "$override"
  mv "$root/srv/sockets/original" "$root/etc/mpp"
  rm -r "$root/srv/sockets"
}

# Leaves mariadb.socket active and disabled, as MPP 0.2 did. Another server may have its port.
start_disabled_socket() {
  mkdir -p "$root/etc/systemd/system/mariadb.socket.d"
  printf '[Socket]\nListenStream=\nListenStream=@mariadb\n' >"$root/etc/systemd/system/mariadb.socket.d/test.conf"
  inside systemctl daemon-reload && inside systemctl start mariadb.socket
}
