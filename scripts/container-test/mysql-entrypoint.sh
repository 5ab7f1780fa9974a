#!/bin/sh
# Imitates the entry point of the mysql image, as far as Testcontainers uses it.
set -eu
server="/opt/mysql/bin/mysqld --no-defaults --user=nobody --datadir=/var/lib/mysql"
install -d -o nobody /var/lib/mysql
$server --initialize-insecure
cat >/run/init.sql <<END
CREATE DATABASE $MYSQL_DATABASE;
CREATE USER root@'%' IDENTIFIED BY '$MYSQL_ROOT_PASSWORD', '$MYSQL_USER'@'%' IDENTIFIED BY '$MYSQL_PASSWORD';
GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
GRANT ALL ON $MYSQL_DATABASE.* TO '$MYSQL_USER'@'%';
END
exec $server --init-file=/run/init.sql "$@"
