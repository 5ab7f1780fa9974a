-- A typical server before MPP is installed: the application schema, and accounts for administration, the
-- application and replication.
SET SESSION sql_log_bin = 0;
SET NAMES utf8mb4;

${application}
CREATE USER 'root'@'%' IDENTIFIED BY '${root.password}';
GRANT ALL ON *.* TO 'root'@'%' WITH GRANT OPTION;
