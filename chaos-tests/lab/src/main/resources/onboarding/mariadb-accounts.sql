-- A typical server before MPP is installed: the application schema, and accounts for administration, the
-- application and replication.
SET SESSION sql_log_bin = 0;
SET NAMES utf8mb4;

DELETE FROM mysql.global_priv WHERE User = '' OR (User = 'root' AND Host <> 'localhost');
DELETE FROM mysql.proxies_priv WHERE Host <> 'localhost';
FLUSH NO_WRITE_TO_BINLOG PRIVILEGES;

${application}
GRANT ALL ON *.* TO 'root'@'%' IDENTIFIED BY '${root.password}' WITH GRANT OPTION;
ALTER USER 'root'@'localhost' IDENTIFIED BY '${root.password}';
