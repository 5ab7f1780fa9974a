-- Failsafe mode: acknowledged heartbeats suspend the dead-man switch (rule R28 in docs/safety.md).
--
-- Each server numbers its heartbeats in two GTID streams of its own, which HeartbeatGtids.java recognizes:
--                         MariaDB domain                       last group of MySQL's server_uuid
--   failsafe heartbeats   1900000000 + server_id % 200000000   6d7070686274
--   the node's heartbeats 1700000000 + server_id % 200000000   6d707068626e

DELIMITER ;;

-- Internal: reads the semi-sync state. counters is NULL unless commits wait for exactly one replica.
-- Otherwise it holds the counters that change when a commit completes without an ACK.
/*!80000 DROP PROCEDURE IF EXISTS mpp.read_semi_sync*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.read_semi_sync(
  OUT counters TEXT, OUT acked_commits BIGINT UNSIGNED, OUT dump_threads TEXT)
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: reads the semi-sync state'
BEGIN
  SELECT IF(MAX(name = 'status' AND value = 'ON') AND MAX(name = 'clients' AND value = '1'),
      GROUP_CONCAT(IF(name IN ('no_tx', 'no_times'), value, NULL) ORDER BY name), NULL),
    MAX(IF(name = 'yes_tx', value, NULL))
  INTO counters, acked_commits
  FROM (SELECT LOWER(SUBSTRING(VARIABLE_NAME, 22)) AS name, VARIABLE_VALUE AS value
    FROM /*M! information_schema*//*!80000 performance_schema*/.global_status
    WHERE LEFT(VARIABLE_NAME, 21) IN ('Rpl_semi_sync_master_', 'Rpl_semi_sync_source_')) AS semi_sync;
  SET SESSION group_concat_max_len = 60000;
  SELECT CONCAT('[', COALESCE(GROUP_CONCAT(ID), ''), ']') INTO dump_threads
  FROM information_schema.PROCESSLIST WHERE COMMAND IN ('Binlog Dump', 'Binlog Dump GTID');
END;;

-- Enables failsafe mode with permits of the given length, or disables it and voids the permit if the
-- length is 0. p_verified_threads is a JSON array of the dump threads that existed when MPP last saw the
-- in-sync replica connected. The session must hold mpp_lease. Returns an empty verdict on success.
/*!80000 DROP PROCEDURE IF EXISTS mpp.set_failsafe*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.set_failsafe(
  IN p_permit_micros BIGINT, IN p_verified_threads TEXT)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: enables or disables failsafe mode'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE problem TEXT DEFAULT '';
  DECLARE counters, threads TEXT;
  DECLARE acked_commits BIGINT UNSIGNED;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    RESIGNAL;
  END;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('set_failsafe'); END IF;
  CALL mpp.read_semi_sync(counters, acked_commits, threads);
  SET SESSION sql_log_bin = 0;
  IF NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
    SET problem = 'the dead-man lock is not held by this session';
  ELSEIF p_permit_micros = 0 THEN
    DELETE FROM mpp.failsafe;
  ELSEIF p_permit_micros NOT BETWEEN 1 AND 61000000 THEN
    SET problem = 'a permit cannot last longer than 61 seconds';
  ELSEIF ${read-only} <> 0 /*!80000 OR @@GLOBAL.super_read_only = 1*/ THEN
    SET problem = 'the server is read-only';
  ELSEIF counters IS NULL THEN
    SET problem = 'commits do not wait for exactly one semi-sync replica';
  ELSEIF JSON_CONTAINS(p_verified_threads, threads) IS NOT TRUE THEN
    SET problem = 'a replica has connected since the semi-sync replica was identified';
  ELSE
    REPLACE INTO mpp.failsafe (id, enabled_at, permit_micros, replica_threads, known_threads)
    VALUES (1, UTC_TIMESTAMP(6), p_permit_micros, threads, threads);
  END IF;
  SET SESSION sql_log_bin = saved_log_bin;
  SELECT problem AS verdict;
END;;

-- Internal: commits one heartbeat with the given GTID. The heartbeat inserts and deletes a row, so the data
-- is the same with and without it.
--
-- With p_needs_writable, the call fails with error 1290 if a fence has completed since the caller's check. The
-- definer bypasses read_only, and on a fenced server the commit might wait for a semi-sync ACK forever.
/*!80000 DROP PROCEDURE IF EXISTS mpp.commit_heartbeat*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.commit_heartbeat(
  IN p_gtid VARCHAR(80), IN p_needs_writable INT)
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: commits a heartbeat'
BEGIN
  -- An ASCII value can be compared with the column, whatever its collation is.
  DECLARE row_key VARCHAR(64) CHARACTER SET ascii DEFAULT CONCAT('#', p_gtid);
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    ROLLBACK;
    /*M! SET SESSION gtid_domain_id = DEFAULT, server_id = DEFAULT, gtid_seq_no = 0; */
    /*!80000 SET SESSION gtid_next = 'AUTOMATIC'; */
    RESIGNAL;
  END;
  SET SESSION sql_log_bin = 1;
  /*M! SET SESSION gtid_domain_id = CAST(SUBSTRING_INDEX(p_gtid, '-', 1) AS UNSIGNED),
    server_id = CAST(SUBSTRING_INDEX(SUBSTRING_INDEX(p_gtid, '-', 2), '-', -1) AS UNSIGNED);
  SET SESSION gtid_seq_no = CAST(SUBSTRING_INDEX(p_gtid, '-', -1) AS UNSIGNED); */
  /*!80000 SET SESSION gtid_next = p_gtid; */
  START TRANSACTION;
  -- super_read_only allows only an empty transaction.
  IF TRUE /*!80000 AND NOT @@GLOBAL.super_read_only*/ THEN
    INSERT INTO mpp.canary (service, epoch, site) VALUES (row_key, 0, '');
    DELETE FROM mpp.canary WHERE service = row_key;
  END IF;
  IF p_needs_writable AND ${read-only} <> 0 THEN
    SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1290, MESSAGE_TEXT = 'the server has become read-only';
  END IF;
  COMMIT;
  /*M! IF NOT (BINARY @@SESSION.last_gtid <=> BINARY p_gtid) THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT =
      'the heartbeat is not in the binary log: check log_bin and the binlog_ filters';
  END IF;
  SET SESSION gtid_domain_id = DEFAULT, server_id = DEFAULT; */
  /*!80000 SET SESSION gtid_next = 'AUTOMATIC'; */
END;;

-- Internal, MariaDB: returns the highest sequence number of a domain that the server has logged or applied.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.read_last_seq_no(
  IN p_domain BIGINT UNSIGNED, OUT seq_no BIGINT UNSIGNED)
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: reads the position in a GTID domain'
BEGIN
  DECLARE pattern TEXT DEFAULT CONCAT(',', p_domain, '-[0-9]+-', CHAR(92 USING utf8mb4), 'K[0-9]+');
  SET seq_no = GREATEST(
    CAST(CONCAT('0', REGEXP_SUBSTR(CONCAT(',', @@GLOBAL.gtid_binlog_pos), pattern)) AS UNSIGNED),
    CAST(CONCAT('0', REGEXP_SUBSTR(CONCAT(',', @@GLOBAL.gtid_slave_pos), pattern)) AS UNSIGNED));
END */;;

-- Internal: commits the next heartbeat of one of this server's streams. p_kind is the first domain on MariaDB,
-- and the last group of the UUID on MySQL. MySQL gets only the stream's part of gtid_executed, because the time
-- that it takes to parse a GTID set grows with the square of the set's length.
/*!80000 DROP PROCEDURE IF EXISTS mpp.commit_next_heartbeat*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.commit_next_heartbeat(IN p_kind VARCHAR(12))
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: commits the next heartbeat of a GTID stream'
BEGIN
  /*M! DECLARE stream BIGINT UNSIGNED DEFAULT CAST(p_kind AS UNSIGNED) + @@GLOBAL.server_id MOD 200000000;
  DECLARE seq_no BIGINT UNSIGNED;
  CALL mpp.read_last_seq_no(stream, seq_no);
  CALL mpp.commit_heartbeat(CONCAT_WS('-', stream, @@GLOBAL.server_id, seq_no + 1), 1); */
  /*!80000 DECLARE stream VARCHAR(80) DEFAULT CONCAT(LEFT(@@GLOBAL.server_uuid, 24), p_kind);
  DECLARE executed LONGTEXT DEFAULT @@GLOBAL.gtid_executed;
  SET executed = SUBSTRING_INDEX(SUBSTRING(executed, LOCATE(LOWER(stream), executed)), ',', 1);
  CALL mpp.commit_heartbeat(CONCAT(stream, ':', REGEXP_SUBSTR(
    GTID_SUBTRACT(CONCAT(stream, ':1-9223372036854775806'), executed), '[0-9]+', 38)), 1); */
END;;

-- Internal: commits a heartbeat and, if the right replica acknowledged it, renews the permit from the time
-- before the commit. The dead-man event calls this procedure last, so that a waiting heartbeat delays no
-- fence.
--
-- At most one heartbeat is in flight: a run proceeds only if every other run is asleep, and does not sleep
-- again until it has finished. A named lock would let any account stop the heartbeats.
--
-- The server does not show which dump thread is the semi-sync connection. That connection is one of
-- replica_threads, and it is still the only one if all of these threads exist, or if no new thread has
-- appeared that could have replaced it. In every other case, failsafe mode ends until MPP enables it again.
/*!80000 DROP PROCEDURE IF EXISTS mpp.renew_permit*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.renew_permit()
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: renews the failsafe permit'
BEGIN
  DECLARE began_at, enabled_since DATETIME(6);
  DECLARE candidates, known, threads, counters_before, counters TEXT;
  DECLARE acked_before, acked BIGINT UNSIGNED;
  DECLARE checks, same_connection, attempts INT DEFAULT 0;
  DECLARE other_runs INT DEFAULT 1;
  DECLARE run_command VARBINARY(16);
  renewal: BEGIN
    SELECT MAX(COMMAND) INTO run_command FROM information_schema.PROCESSLIST WHERE ID = CONNECTION_ID();
    WHILE other_runs > 0 DO
      IF attempts = 10 THEN
        LEAVE renewal;
      END IF;
      SET attempts = attempts + 1 + IF(attempts > 0, SLEEP(0.01), 0);
      -- Runs have the same COMMAND, unlike the sessions that are in a procedure. A client that has not
      -- finished logging in can show any user name, but has no DB. The login barrier's watcher is no run.
      SELECT COUNT(*) INTO other_runs FROM information_schema.PROCESSLIST
      WHERE USER = 'mppfence' AND DB = 'mpp' AND ID <> CONNECTION_ID() AND NOT STATE <=> 'User sleep'
        /*M! AND NOT ID <=> IS_USED_LOCK('mpp_ack_watcher')*/
        AND CAST(COMMAND AS BINARY) IN (run_command, 'Killed');
    END WHILE;
    SET began_at = UTC_TIMESTAMP(6);
    SELECT MAX(enabled_at), MAX(replica_threads), MAX(known_threads) INTO enabled_since, candidates, known
    FROM mpp.failsafe;
    IF enabled_since IS NULL THEN
      LEAVE renewal;
    END IF;
    -- The connection is checked before and after the heartbeat.
    WHILE checks < 2 DO
      SET checks = checks + 1, counters_before = counters, acked_before = acked;
      CALL mpp.read_semi_sync(counters, acked, threads);
      SET same_connection = JSON_CONTAINS(threads, candidates);
      IF NOT same_connection AND JSON_CONTAINS(known, threads) THEN
        SELECT COUNT(*) > 0, CONCAT('[', GROUP_CONCAT(id), ']') INTO same_connection, candidates
        FROM JSON_TABLE(candidates, '$[*]' COLUMNS (id BIGINT PATH '$')) AS candidate
        WHERE JSON_CONTAINS(threads, CONCAT(id));
      END IF;
      SET known = threads;
      IF ${read-only} <> 0 THEN
        LEAVE renewal;
      ELSEIF counters IS NULL OR same_connection IS NOT TRUE THEN
        SET SESSION sql_log_bin = 0;
        DELETE FROM mpp.failsafe WHERE enabled_at = enabled_since;
        LEAVE renewal;
      ELSEIF checks = 1 THEN
        CALL mpp.commit_next_heartbeat(/*M! 1900000000*//*!80000 '6d7070686274'*/);
      END IF;
    END WHILE;
    SET SESSION sql_log_bin = 0;
    UPDATE mpp.failsafe SET replica_threads = candidates, known_threads = known,
      permit_from = IF(counters = counters_before AND acked > acked_before, began_at, permit_from)
    WHERE enabled_at = enabled_since;
  END renewal;
END;;

-- Internal: records that the server was writable although an error had disabled its binary log. Such a server
-- acknowledges commits that no replica receives, and nothing else shows them after a restart. Also ends
-- whatever suspends the dead-man switch, unless no other server could take over. See rule R18.
-- The dead-man event sets @mpp_was_idle if it has proved that nothing was written between the error and the fence.
/*!80000 DROP PROCEDURE IF EXISTS mpp.record_binlog_failure*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.record_binlog_failure()
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: records that commits were not logged'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE last_promotion VARCHAR(64) CHARACTER SET ascii;
  DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; -- each step is useful without the others
  SET SESSION sql_log_bin = 0;
  SELECT CONCAT(MAX(epoch), '@', UNIX_TIMESTAMP(MAX(at))) INTO last_promotion FROM mpp.canary WHERE epoch > 0;
  IF @@GLOBAL.log_bin AND NOT EXISTS (SELECT 1 FROM mpp.binlog_failure WHERE promotion = last_promotion) THEN
    REPLACE INTO mpp.binlog_failure (id, at, promotion)
    VALUES (1, UTC_TIMESTAMP(), CONCAT(IF(@mpp_was_idle, 'idle ', ''), last_promotion));
  END IF;
  UPDATE mpp.failsafe SET permit_from = NULL;
  UPDATE mpp.armed SET grace_until = NULL;
  DELETE FROM mpp.fence_exemption WHERE replica_list <> '-';
  SET SESSION sql_log_bin = saved_log_bin;
END;;

-- Commits a heartbeat that only other servers have, unless this server has it already. The GTID must belong
-- to a heartbeat stream, so the call cannot hide an application's transaction. Returns an empty verdict on
-- success.
/*!80000 DROP PROCEDURE IF EXISTS mpp.repeat_heartbeat*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.repeat_heartbeat(IN p_gtid VARCHAR(80))
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: repeats a heartbeat of another server'
BEGIN
  DECLARE problem TEXT DEFAULT '';
  /*M! DECLARE seq_no BIGINT UNSIGNED; */
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('repeat_heartbeat'); END IF;
  /*M! IF p_gtid NOT REGEXP '^[0-9]+-[0-9]+-[0-9]+$' OR SUBSTRING_INDEX(p_gtid, '-', 1)
      - SUBSTRING_INDEX(SUBSTRING_INDEX(p_gtid, '-', 2), '-', -1) MOD 200000000 NOT IN (1700000000, 1900000000) THEN
    SET problem = 'the GTID is not that of a heartbeat';
  ELSE
    CALL mpp.read_last_seq_no(SUBSTRING_INDEX(p_gtid, '-', 1), seq_no);
    IF seq_no < CAST(SUBSTRING_INDEX(p_gtid, '-', -1) AS UNSIGNED) THEN
      CALL mpp.commit_heartbeat(p_gtid, 0);
    END IF;
  END IF; */
  /*!80000 IF p_gtid NOT REGEXP '^[0-9a-f-]{24}6d70706862(6e|74):[0-9]+$' THEN
    SET problem = 'the GTID is not that of a heartbeat';
  ELSEIF NOT GTID_SUBSET(p_gtid, @@GLOBAL.gtid_executed) AND NOT LOCATE(CONCAT(p_gtid, '#'), @@GLOBAL.gtid_owned) THEN
    CALL mpp.commit_heartbeat(p_gtid, 0);
  END IF; */
  SELECT problem AS verdict;
END;;

DELIMITER ;
