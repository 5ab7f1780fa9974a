-- Run this script on the admin port (6032) of ProxySQL 2.7 or later. See docs/how-to/proxysql.md.
-- First create a monitor account on the ACTIVE server, with the host pattern of your network:
--   CREATE USER 'proxysql'@'10.%' IDENTIFIED BY '...';
-- If ProxySQL has no monitor account yet:
--   SET mysql-monitor_username='proxysql'; SET mysql-monitor_password='...';

-- ProxySQL would repeat a write that a crash has interrupted, and could store it twice.
SET mysql-query_retries_on_failure=0;
-- On MariaDB, killing a session that waits for its semi-sync ACK can lose other acknowledged commits.
SET mysql-kill_backend_connection_when_disconnect='false';
-- New queries wait for a writer for longer than a failover or a switchover takes.
SET mysql-connect_timeout_server_max=15000;
SET mysql-connect_retries_on_failure=10;
-- Clients that keep their connection drain in a switchover only with the following setting. A separate
-- SELECT LAST_INSERT_ID() outside a transaction may then return a wrong value.
--   SET mysql-auto_increment_delay_multiplex=0;
-- Java drivers read system variables when they connect, which would tie them to a server connection.
INSERT OR IGNORE INTO mysql_query_rules (rule_id, active, match_digest, multiplex, comment)
  VALUES (0, 1, '^ *SELECT +(@@[^@]+)+$', 2, 'MPP: reading system variables keeps multiplexing');
-- Drivers choose their set-up queries by the version that ProxySQL announces.
-- Set it to the version of your servers:
--   MariaDB 10: SET mysql-server_version='5.5.5-10.11.0-MariaDB';
--   MariaDB 11: SET mysql-server_version='11.4.0-MariaDB';
--   MySQL:      SET mysql-server_version='8.4.0';

-- Without a publisher, ProxySQL finds the writer by polling read_only. It then keeps sending writes to a
-- former ACTIVE server whose disk hangs, and reads to drained or errant standbys. We recommend that you add
-- a publisher to mpp.yml (publish-proxysql.yml) and generate this script again. Otherwise:
--   GRANT SLAVE MONITOR ON *.* TO 'proxysql'@'10.%';          -- MySQL: REPLICATION CLIENT
-- ProxySQL notices a fence within this interval (ms). An unresponsive server counts as read-only after three timeouts.
SET mysql-monitor_read_only_interval=500;
SET mysql-monitor_read_only_timeout=400;
SET mysql-monitor_read_only_max_timeout_count=3;
SET mysql-monitor_writer_is_also_reader='false';

-- db.example.com: hostgroup 3306 writes, 3307 reads.
-- Accounts: INSERT INTO mysql_users (username, password, default_hostgroup) VALUES ('app', '...', 3306);
-- Send reads to hostgroup 3307 with query rules. Set retries=2 in those rules, and in no others.
DELETE FROM mysql_servers WHERE hostgroup_id IN (3306, 3307);
DELETE FROM mysql_replication_hostgroups WHERE writer_hostgroup = 3306;
-- Never check super_read_only: MariaDB has no such variable.
INSERT INTO mysql_replication_hostgroups VALUES (3306, 3307, 'read_only', 'db.example.com');
-- The ACTIVE server keeps a stopped replication channel. Its NULL lag would count as 60 s and stop all writes.
INSERT OR IGNORE INTO mysql_hostgroup_attributes (hostgroup_id) VALUES (3306);
UPDATE mysql_hostgroup_attributes SET hostgroup_settings = JSON_SET(COALESCE(NULLIF(hostgroup_settings, ''), '{}'), '$.monitor_slave_lag_when_null', 0) WHERE hostgroup_id = 3306;
INSERT INTO mysql_servers (hostgroup_id, hostname, port, max_replication_lag) VALUES (3307, '10.1.0.1', 3306, 10);
INSERT INTO mysql_servers (hostgroup_id, hostname, port, max_replication_lag) VALUES (3307, '10.2.0.1', 3306, 10);

LOAD MYSQL VARIABLES TO RUNTIME;
LOAD MYSQL SERVERS TO RUNTIME;
LOAD MYSQL USERS TO RUNTIME;
LOAD MYSQL QUERY RULES TO RUNTIME;
SAVE MYSQL VARIABLES TO DISK;
SAVE MYSQL SERVERS TO DISK;
SAVE MYSQL USERS TO DISK;
SAVE MYSQL QUERY RULES TO DISK;
