-- The tables that only pool members have. base/tables.sql has the others.

-- The dead-man switch is armed while this table has a row: MPP has promoted or adopted the server and has
-- not released it. Not replicated.
--   at: the time of the last promotion or adoption.
--   grace_from, grace_until: the restart grace period, during which mpp_lease may be free.
--   grace_of: the session that started the grace period. The period ends when another MPP session takes
--      the lock.
--   grace_seen: the last run of the dead-man event. A gap of 5 s (after a fence, freeze, restart or clock
--      change) also ends the period.
--   semi_sync: the semi-sync settings before adoption, to be restored on release.
CREATE TABLE IF NOT EXISTS mpp.armed (
  id TINYINT NOT NULL PRIMARY KEY,
  at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6),
  grace_from DATETIME(6) NULL COMMENT 'UTC',
  grace_until DATETIME(6) NULL COMMENT 'UTC',
  grace_of BIGINT UNSIGNED NULL,
  grace_seen DATETIME(6) NULL COMMENT 'UTC',
  semi_sync VARCHAR(255) NOT NULL DEFAULT ''
) ENGINE = InnoDB;

-- Single-site deployments only: exempts the server from the dead-man switch while one of the listed
-- replicas is connected (see mpp.set_fence_exemption). The row is valid only for the server process
-- that started at server_started_at. last_verified_at is when a replica last reconnected.
CREATE TABLE IF NOT EXISTS mpp.fence_exemption (
  id TINYINT NOT NULL PRIMARY KEY,
  replica_list VARCHAR(4000) NOT NULL,
  server_started_at DATETIME NOT NULL COMMENT 'UTC',
  last_verified_at DATETIME(6) NULL COMMENT 'UTC'
) ENGINE = InnoDB;

-- Failsafe mode is enabled while this table has a row (see failsafe.sql). Not replicated.
--   permit_from: the time before the last acknowledged heartbeat. The dead-man switch is suspended for
--      permit_micros from then.
--   replica_threads: a JSON array of dump threads, one of which is the in-sync replica's connection.
--   known_threads: all dump threads at the last check.
CREATE TABLE IF NOT EXISTS mpp.failsafe (
  id TINYINT NOT NULL PRIMARY KEY,
  enabled_at DATETIME(6) NOT NULL COMMENT 'UTC',
  permit_micros BIGINT NOT NULL,
  permit_from DATETIME(6) NULL COMMENT 'UTC',
  replica_threads TEXT NOT NULL,
  known_threads TEXT NOT NULL
) ENGINE = InnoDB;

-- Has a row once the server has been writable with its binary log disabled by an error (see
-- mpp.record_binlog_failure). The row is valid only while mpp.canary shows the same last promotion, so it ends
-- with a reseed or the next promotion. Not replicated.
--   promotion: the epoch and time of that promotion. The prefix 'idle ' says that nothing was written without the
--      binary log.
CREATE TABLE IF NOT EXISTS mpp.binlog_failure (
  id TINYINT NOT NULL PRIMARY KEY,
  at DATETIME NOT NULL COMMENT 'UTC',
  promotion VARCHAR(64) NOT NULL
) ENGINE = InnoDB;

-- The operator's group commit settings, which MPP restores after it has delayed commits (see pacing.sql).
-- The row has no meaning at other times. Not replicated.
CREATE TABLE IF NOT EXISTS mpp.pacing (
  id TINYINT NOT NULL PRIMARY KEY,
  wait_micros BIGINT UNSIGNED NOT NULL,
  wait_count BIGINT UNSIGNED NOT NULL
) ENGINE = InnoDB;

-- MariaDB: the evidence that the dead-man switch left when it last fenced the server (see
-- mpp.record_fence). gtid_position holds gtid_binlog_state. The row is valid only until the server commits
-- another transaction of its own, apart from heartbeats. Not replicated.
/*M! CREATE TABLE IF NOT EXISTS mpp.fence_record (
  id TINYINT NOT NULL PRIMARY KEY,
  commits_without_ack BIGINT UNSIGNED NOT NULL,
  gtid_position TEXT NOT NULL
) ENGINE = InnoDB*/;

-- MariaDB: has a row while mpp.reset_binlog replaces the GTID state, which a crash can interrupt. Not replicated.
--   session_id: the session that is doing so.
/*M! CREATE TABLE IF NOT EXISTS mpp.binlog_reset (
  server_id INT UNSIGNED NOT NULL PRIMARY KEY,
  session_id BIGINT UNSIGNED NOT NULL,
  old_state TEXT CHARACTER SET latin1 NOT NULL,
  next_state TEXT CHARACTER SET latin1 NOT NULL
) ENGINE = InnoDB*/;

-- Has a row from before a revert until the reverted rows have matched the ACTIVE server's. Meanwhile the server
-- stays out of the in-sync set. The row ends with a reseed or the next promotion. Not replicated.
--   promotion: mpp.armed.at at the time of the revert, in seconds since 1970, or 0.
--   rows_differ: whether the comparison has failed.
CREATE TABLE IF NOT EXISTS mpp.revert_check (
  server_id INT UNSIGNED NOT NULL PRIMARY KEY,
  promotion DECIMAL(20, 6) NOT NULL,
  rows_differ TINYINT NOT NULL
) ENGINE = InnoDB;

-- The MEMORY tables that a restart has emptied here, but not on the ACTIVE server. Not replicated.
CREATE TABLE IF NOT EXISTS mpp.emptied_tables (
  server_id INT UNSIGNED NOT NULL,
  schema_name VARCHAR(64) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
  table_name VARCHAR(64) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
  PRIMARY KEY (server_id, schema_name, table_name)
) ENGINE = InnoDB;

-- MariaDB: a time that MPP advances on the donor of a physical copy, and that dates the copied data. Not
-- replicated.
/*M! CREATE TABLE IF NOT EXISTS mpp.copy_stamp (
  id TINYINT NOT NULL PRIMARY KEY,
  at DATETIME(6) NOT NULL COMMENT 'UTC'
) ENGINE = InnoDB*/;

-- MariaDB: the named channels that MPP has started, which the dead-man switch stops. Not replicated.
/*M! CREATE TABLE IF NOT EXISTS mpp.outside_channels (
  name VARCHAR(64) NOT NULL PRIMARY KEY
) ENGINE = InnoDB*/;
