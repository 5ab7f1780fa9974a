-- Grants the privileges of `mpp mysql prepare --repair-logs`, so that MPP removes the errant transaction
-- if a demo user runs FLUSH HOSTS on a standby.
SET SESSION sql_log_bin = 0;
GRANT BINLOG MONITOR ON *.* TO '${manager.user}'@'${manager.host}';
GRANT EXECUTE ON PROCEDURE mpp.reset_binlog TO '${manager.user}'@'${manager.host}';
