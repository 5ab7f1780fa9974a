-- What a production server has: an administrator, the application with its data, replication.
SET SESSION sql_log_bin = 0;
SET NAMES utf8mb4;

${application}
CREATE USER 'root'@'%' IDENTIFIED BY '${root.password}';
GRANT ALL ON *.* TO 'root'@'%' WITH GRANT OPTION;
