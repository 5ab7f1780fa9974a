-- Procedures that arm, suspend and disarm the dead-man switch (see dead-man-event.sql).

DELIMITER ;;

-- Internal: arms the dead-man switch during promotion or adoption, and cancels any grace period,
-- exemption or failsafe permit.
--
-- With innodb_flush_log_at_trx_commit=1, MariaDB's latest commits are durable only in the binary log, and
-- a restart with init-rpl-role=SLAVE truncates them. This procedure therefore sets the variable to 3 if
-- the server was started with that option. mpp.set_semi_sync_source also sets it, because the option may
-- have been added to my.cnf since the start.
/*!80000 DROP PROCEDURE IF EXISTS mpp.arm*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.arm(
  IN p_semi_sync VARCHAR(255))
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: arms the dead-man switch'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    RESIGNAL;
  END;
  /*M! IF @@GLOBAL.innodb_flush_log_at_trx_commit = 1 AND EXISTS (SELECT 1 FROM information_schema.GLOBAL_STATUS
      WHERE VARIABLE_NAME = 'Rpl_status' AND VARIABLE_VALUE <> 'AUTH_MASTER') THEN
    SET GLOBAL innodb_flush_log_at_trx_commit = 3;
  END IF; */
  SET SESSION sql_log_bin = 0;
  INSERT INTO mpp.armed (id, semi_sync) VALUES (1, p_semi_sync)
    ON DUPLICATE KEY UPDATE grace_until = NULL, at = CURRENT_TIMESTAMP(6);
  DELETE FROM mpp.fence_exemption;
  DELETE FROM mpp.failsafe;
  SET SESSION sql_log_bin = saved_log_bin;
END;;

-- Disarms the dead-man switch, removes MariaDB's login barrier, and returns the saved semi-sync settings. read_only is
-- unchanged. On MySQL, super_read_only is cleared temporarily, with the event scheduler stopped, to delete the rows.
--
-- A run of the dead-man event may already be in progress. That run reads mpp.armed again after it has
-- taken mpp_lease, and this procedure waits (up to a minute) for a run that holds the lock. So the run
-- either finishes its fence before this procedure returns, or does not fence. The procedure takes the lock
-- itself only on a read-only server: on a writable server, a blocked call must not suspend the dead-man
-- switch.
/*!80000 DROP PROCEDURE IF EXISTS mpp.disarm*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.disarm()
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: disarms the dead-man switch'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE saved_semi_sync VARCHAR(255) DEFAULT NULL;
  DECLARE attempts, deleted, polls INT DEFAULT 0;
  /*!80000 DECLARE was_super_read_only, stopped_scheduler, has_prepare_lock, has_lease_lock INT DEFAULT 0; */
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    /*!80000 IF was_super_read_only AND ${read-only} = 1 THEN SET GLOBAL super_read_only = 1; END IF;
    IF stopped_scheduler THEN SET GLOBAL event_scheduler = ON; END IF;
    DO IF(has_lease_lock, RELEASE_LOCK('mpp_lease'), 0), IF(has_prepare_lock, RELEASE_LOCK('mpp_prepare'), 0); */
    RESIGNAL;
  END;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('disarm'); END IF;
  SET saved_semi_sync = (SELECT MAX(semi_sync) FROM mpp.armed);
  IF saved_semi_sync IS NOT NULL THEN
    SET SESSION sql_log_bin = 0;
    REPEAT BEGIN
      -- Error 1290: a concurrent fence has set super_read_only.
      DECLARE EXIT HANDLER FOR 1290 IF attempts >= 5 THEN RESIGNAL; END IF;
      SET attempts = attempts + 1;
      /*!80000 IF @@GLOBAL.super_read_only THEN
        SET was_super_read_only = 1;
        IF ${read-only} = 1 AND NOT has_prepare_lock THEN SET has_prepare_lock = GET_LOCK('mpp_prepare', 0); END IF;
        -- The first attempt does not wait: the manager may hold the lock, which also keeps the event from fencing.
        IF ${read-only} = 1 AND NOT has_lease_lock THEN SET has_lease_lock = GET_LOCK('mpp_lease', IF(attempts > 1, 1, 0)); END IF;
        IF @@GLOBAL.event_scheduler = 'ON' THEN
          SET stopped_scheduler = 1;
          SET GLOBAL event_scheduler = OFF;
        END IF;
        SET GLOBAL super_read_only = 0;
      END IF; */
      DELETE FROM mpp.armed;
      DELETE FROM mpp.fence_exemption;
      DELETE FROM mpp.failsafe;
      SET deleted = 1;
    END; UNTIL deleted END REPEAT;
    SET SESSION sql_log_bin = saved_log_bin;
    /*!80000 IF was_super_read_only AND ${read-only} = 1 THEN SET GLOBAL super_read_only = 1; END IF;
    IF stopped_scheduler THEN SET GLOBAL event_scheduler = ON; END IF;
    DO IF(has_lease_lock, RELEASE_LOCK('mpp_lease'), 0), IF(has_prepare_lock, RELEASE_LOCK('mpp_prepare'), 0); */
  END IF;
  WHILE polls < 1200 AND EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
      WHERE ID = IS_USED_LOCK('mpp_lease') AND ID <> CONNECTION_ID() AND USER = 'mppfence') DO
    SET polls = polls + 1 + SLEEP(0.05);
  END WHILE;
  /*M! IF LOCATE('mpp login barrier', @@GLOBAL.init_connect) THEN
    CALL mpp.write_login_barrier(0);
    CALL mpp.schedule_ack_watcher(0);
  END IF; */
  SELECT saved_semi_sync IS NOT NULL AS was_armed, COALESCE(saved_semi_sync, '') AS semi_sync;
END;;

-- Lets the server stay writable without mpp_lease during a planned restart of MPP. The grace period begins
-- at starts_at (UTC, server clock) and lasts duration_micros, at most ten minutes; 0 cancels it. The
-- session must hold mpp_lease. Returns an empty verdict on success.
/*!80000 DROP PROCEDURE IF EXISTS mpp.set_restart_grace*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.set_restart_grace(
  IN starts_at DATETIME(6), IN duration_micros BIGINT)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: sets the grace period for a restart of MPP'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE problem TEXT DEFAULT '';
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    RESIGNAL;
  END;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('set_restart_grace'); END IF;
  IF duration_micros < 0 OR duration_micros > 600000000 THEN
    SET problem = 'the grace period of the dead-man switch cannot exceed ten minutes';
  ELSEIF NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
    SET problem = 'the dead-man lock is not held by this session';
  ELSEIF ${read-only} <> 0 /*!80000 OR @@GLOBAL.super_read_only = 1*/ THEN
    SET problem = 'the server is read-only';
  ELSEIF NOT EXISTS (SELECT 1 FROM mpp.armed) THEN
    SET problem = 'the dead-man switch is not armed';
  ELSE
    SET SESSION sql_log_bin = 0;
    UPDATE mpp.armed SET grace_from = starts_at, grace_until = starts_at + INTERVAL duration_micros MICROSECOND,
      grace_of = CONNECTION_ID(), grace_seen = UTC_TIMESTAMP(6);
    DELETE FROM mpp.fence_exemption;
    SET SESSION sql_log_bin = saved_log_bin;
  END IF;
  SELECT problem AS verdict;
END;;

-- Single-site deployments only: lets the server stay writable without MPP while one of the listed replicas
-- is connected. This is safe because MPP disconnects all replicas from this server before it promotes
-- another server. p_replicas is a comma-separated list of ADDRESS or ACCOUNT@ADDRESS, or '-' if no server
-- could replace this one. The next promotion cancels the exemption. The session must hold mpp_lease.
-- Returns an empty verdict on success.
/*!80000 DROP PROCEDURE IF EXISTS mpp.set_fence_exemption*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.set_fence_exemption(
  IN p_replicas VARCHAR(4000))
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: keeps a single-site server writable without MPP'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE problem TEXT DEFAULT '';
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    RESIGNAL;
  END;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('set_fence_exemption'); END IF;
  IF NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
    SET problem = 'the dead-man lock is not held by this session';
  ELSEIF ${read-only} <> 0 /*!80000 OR @@GLOBAL.super_read_only = 1*/ THEN
    SET problem = 'the server is read-only';
  ELSEIF NOT EXISTS (SELECT 1 FROM mpp.armed) THEN
    SET problem = 'the dead-man switch is not armed';
  ELSE
    SET SESSION sql_log_bin = 0;
    -- Uptime wraps around while the clock is before the server's start. As a signed number it still gives the start.
    REPLACE INTO mpp.fence_exemption (id, replica_list, server_started_at)
      SELECT 1, p_replicas, UTC_TIMESTAMP() - INTERVAL CAST(CAST(VARIABLE_VALUE AS UNSIGNED) AS SIGNED) SECOND
      FROM /*M! information_schema*//*!80000 performance_schema*/.global_status WHERE VARIABLE_NAME = 'Uptime';
    SET SESSION sql_log_bin = saved_log_bin;
  END IF;
  SELECT problem AS verdict;
END;;

-- Restarts the schedule of the dead-man event. After the server's clock is set back, the scheduler would
-- otherwise wait until the clock has caught up.
/*!80000 DROP PROCEDURE IF EXISTS mpp.reschedule_dead_man*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.reschedule_dead_man()
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: restarts the schedule of the dead-man event'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE saved_time_zone VARCHAR(64) DEFAULT @@SESSION.time_zone;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin, time_zone = saved_time_zone;
    RESIGNAL;
  END;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('reschedule_dead_man'); END IF;
  SET SESSION sql_log_bin = 0, time_zone = '+00:00';
  ALTER EVENT mpp.dead_man ON SCHEDULE EVERY 1 SECOND;
  -- A dump that is restored on the source recreates the event here, and replication disables it.
  IF EXISTS (SELECT 1 FROM information_schema.EVENTS
      WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man' AND STATUS LIKE '%SIDE_DISABLED') THEN
    ALTER EVENT mpp.dead_man ENABLE;
  END IF;
  SET SESSION sql_log_bin = saved_log_bin, time_zone = saved_time_zone;
END;;

DELIMITER ;
