#!/bin/sh
# Imitates the entry point of the mariadb image, as far as deploy/container/compose.yml uses it.
set -eu
if [ ! -d /var/lib/mysql/mysql ]; then
  chown mysql: /var/lib/mysql
  mariadb-install-db --no-defaults --force --user=mysql --datadir=/var/lib/mysql --skip-test-db >/dev/null
  cat >/run/init.sql <<END
SET SESSION sql_log_bin = 0;
CREATE USER root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
END
  set -- --init-file=/run/init.sql "$@"
fi
install -d -o mysql /run/mysqld
exec mariadbd --user=mysql --bind-address=0.0.0.0 "$@"
