-- Procedures that make a server the ACTIVE server.

DELIMITER ;;

-- Internal, MariaDB: arms the dead-man switch and commits a transaction whose GTID sequence number is far
-- above every number that the server has seen. Runs just before read_only is cleared.
--
-- Crash recovery may have truncated transactions that a replica already received. Skipping ahead ensures
-- that their numbers are not reused, and with gtid_strict_mode a replica positioned inside the gap cannot
-- connect. The new number includes the epoch, so if this transaction is itself truncated, the next
-- promotion either uses another number or writes the same row.
--
-- If this server was the last writer, other GTID domains may be truncated too. The procedure also advances
-- up to 16 domains whose last writer was an ACTIVE server; advancing the domain of an external source
-- would break its replication. These domains get a no-op statement, because replicas apply domains in any
-- order.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.advance_gtid(
  IN p_service VARCHAR(64), IN p_epoch BIGINT UNSIGNED, IN p_site VARCHAR(64))
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: skips GTID sequence numbers that may have been used'
BEGIN
  DECLARE target_seq_no BIGINT UNSIGNED;
  DECLARE last_promotion_seq_no BIGINT UNSIGNED;
  DECLARE gap, other_domains TEXT;
  DECLARE own_domain BIGINT UNSIGNED DEFAULT @@SESSION.gtid_domain_id;
  DECLARE first_promotion_seq_no BIGINT UNSIGNED;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION gtid_domain_id = own_domain;
    RESIGNAL;
  END;
  IF CONCAT(',', @@GLOBAL.gtid_binlog_pos) REGEXP CONCAT(',', own_domain, '-', @@GLOBAL.server_id, '-') THEN
    SELECT MIN(CAST(NULLIF(REGEXP_SUBSTR(CONCAT(';', gaps), CONCAT('(?<=;', own_domain, '-)[0-9]+')), '') AS UNSIGNED))
    INTO first_promotion_seq_no FROM mpp.canary;
    SELECT GROUP_CONCAT(domain ORDER BY domain LIMIT 16) INTO other_domains
    FROM JSON_TABLE(CONCAT('[[', REPLACE(REPLACE(@@GLOBAL.gtid_binlog_pos, ',', '],['), '-', ','), ']]'),
      '$[*]' COLUMNS (domain BIGINT PATH '$[0]', server BIGINT PATH '$[1]')) AS heads
    WHERE domain <> own_domain AND domain - server MOD 200000000 NOT IN (1700000000, 1900000000)
      AND CAST(NULLIF(REGEXP_SUBSTR(CONCAT(',', @@GLOBAL.gtid_binlog_state),
      CONCAT('(?<=,', own_domain, '-', server, '-)[0-9]+')), '') AS UNSIGNED) >= first_promotion_seq_no;
  END IF;
  SELECT MAX(CAST(SUBSTRING_INDEX(gtid, '-', -1) AS UNSIGNED)) + 1000000 + p_epoch INTO target_seq_no
  FROM JSON_TABLE(
    CONCAT('["', REPLACE(CONCAT_WS(',', '0-0-0', NULLIF(@@GLOBAL.gtid_binlog_state, ''),
      NULLIF(@@GLOBAL.gtid_slave_pos, '')), ',', '","'), '"]'),
    '$[*]' COLUMNS (gtid VARCHAR(80) PATH '$')) AS known_gtids;
  -- If an earlier promotion used a higher number, the binary log has been reset and the positions of the
  -- replicas are unknown. Skip more numbers than a server can use in years.
  SELECT MAX(CAST(SUBSTRING_INDEX(SUBSTRING_INDEX(SUBSTRING_INDEX(gaps, ';', -1), '>', 1), '-', -1)
    AS UNSIGNED)) INTO last_promotion_seq_no FROM mpp.canary WHERE gaps <> '';
  IF last_promotion_seq_no + 1000000 + p_epoch > target_seq_no THEN
    SET target_seq_no = last_promotion_seq_no + 1000000000000 + p_epoch;
  END IF;
  IF NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'the dead-man lock is not held by this session';
  END IF;
  SELECT GROUP_CONCAT(gap_entry ORDER BY domain = own_domain, domain SEPARATOR ';') INTO gap
  FROM (
    SELECT domain, CONCAT(domain, '-', target_seq_no, '>',
      COALESCE(GROUP_CONCAT(IF(last > 0, CONCAT(server, '-', last), NULL) ORDER BY server), '')) AS gap_entry
    FROM (
      SELECT CAST(SUBSTRING_INDEX(gtid, '-', 1) AS UNSIGNED) AS domain,
        CAST(SUBSTRING_INDEX(SUBSTRING_INDEX(gtid, '-', 2), '-', -1) AS UNSIGNED) AS server,
        MAX(CAST(SUBSTRING_INDEX(gtid, '-', -1) AS UNSIGNED)) AS last
      FROM JSON_TABLE(
        CONCAT('["', REPLACE(CONCAT_WS(',', CONCAT(own_domain, '-0-0'), NULLIF(@@GLOBAL.gtid_binlog_state, ''),
          NULLIF(@@GLOBAL.gtid_slave_pos, '')), ',', '","'), '"]'),
        '$[*]' COLUMNS (gtid VARCHAR(80) PATH '$')) AS known_gtids
      GROUP BY domain, server) AS heads
    WHERE domain = own_domain OR FIND_IN_SET(domain, other_domains) GROUP BY domain) AS domains;
  CALL mpp.arm('');
  SET SESSION gtid_seq_no = target_seq_no;
  INSERT INTO mpp.canary (service, epoch, site, gaps) VALUES (p_service, p_epoch, p_site, gap)
    ON DUPLICATE KEY UPDATE epoch = VALUES(epoch), site = VALUES(site), at = CURRENT_TIMESTAMP(6),
    gaps = SUBSTRING_INDEX(CONCAT_WS(';', NULLIF(gaps, ''), VALUES(gaps)), ';', -32);
  IF NOT (SUBSTRING_INDEX(@@SESSION.last_gtid, '-', -1) <=> target_seq_no) THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT =
      'the transaction is not in the binary log: check log_bin and the binlog_ filters';
  END IF;
  WHILE other_domains <> '' DO
    SET SESSION gtid_domain_id = CAST(SUBSTRING_INDEX(other_domains, ',', 1) AS UNSIGNED);
    SET SESSION gtid_seq_no = target_seq_no;
    CREATE DATABASE IF NOT EXISTS mpp;
    SET SESSION gtid_domain_id = own_domain;
    SET other_domains = SUBSTRING(other_domains, LENGTH(SUBSTRING_INDEX(other_domains, ',', 1)) + 2);
  END WHILE;
END */;;

-- MariaDB: makes the server writable. Returns an empty verdict on success, otherwise the reason for
-- refusing. Refuses if this session does not hold mpp_lease, if mpp.canary has an epoch above max_epoch,
-- or if the server's clock has passed sent_at + within_micros or was set back to before sent_at. The lock and
-- the deadline are checked again after mpp.advance_gtid, which can block on the disk or on a semi-sync ACK.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.promote_server(
  IN p_service VARCHAR(64), IN max_epoch BIGINT UNSIGNED, IN p_epoch BIGINT UNSIGNED,
  IN p_site VARCHAR(64), IN sent_at DATETIME(6), IN within_micros BIGINT)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: makes the server writable'
BEGIN
  DECLARE canary_epoch BIGINT UNSIGNED DEFAULT 0;
  DECLARE problem TEXT DEFAULT '';
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('promote_server'); END IF;
  -- Use an explicit collation: the column and the parameter may have different defaults.
  SELECT COALESCE(MAX(epoch), 0) INTO canary_epoch FROM mpp.canary
  WHERE service = CONVERT(p_service USING utf8mb4) COLLATE utf8mb4_bin;
  IF NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
    SET problem = 'the dead-man lock is not held by this session';
  ELSEIF canary_epoch > max_epoch THEN
    SET problem = CONCAT('mpp.canary has a later epoch: ', canary_epoch,
      '; if you bootstrapped a new lease store, empty mpp.canary with sql_log_bin=0');
  ELSEIF SYSDATE(6) NOT BETWEEN sent_at AND sent_at + INTERVAL within_micros MICROSECOND THEN
    SET problem = 'the statement arrived after its deadline';
  ELSE
    BEGIN
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
        GET DIAGNOSTICS CONDITION 1 problem = MESSAGE_TEXT;
        SET problem = CONCAT('the GTID sequence could not be advanced (', problem,
          '); run mpp mysql prepare for this server');
      END;
      CALL mpp.advance_gtid(p_service, p_epoch, p_site);
    END;
    IF problem = '' AND NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
      SET problem = 'the dead-man lock is not held by this session';
    ELSEIF problem = '' AND SYSDATE(6) NOT BETWEEN sent_at AND sent_at + INTERVAL within_micros MICROSECOND THEN
      SET problem = 'the deadline passed while advancing the GTID sequence';
    END IF;
  END IF;
  IF problem = '' THEN
    SET GLOBAL read_only = 0;
  END IF;
  SELECT problem AS verdict, CONNECTION_ID() AS id;
END */;;

-- MySQL: makes the server writable. Returns an empty verdict on success, otherwise the reason for
-- refusing. Refuses if this session does not hold mpp_lease, if a fence is in progress, if mpp.canary has
-- a later epoch, or if the server's clock has passed sent_at + within_micros or was set back to before sent_at.
--
-- Arming the dead-man switch writes to a table, so the order is: clear super_read_only, arm, clear
-- read_only. Applications cannot write until the last step. If the clock was set back to before the event's first
-- or last run, arming also restarts the event's schedule, which is impossible while super_read_only is on.
/*!80000 DROP PROCEDURE IF EXISTS mpp.promote_server*/;;
/*!80000 CREATE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.promote_server(
  IN p_service VARCHAR(64), IN p_epoch BIGINT UNSIGNED,
  IN sent_at DATETIME(6), IN within_micros BIGINT)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: makes the server writable'
BEGIN
  DECLARE is_event_postponed INT DEFAULT EXISTS (SELECT 1 FROM information_schema.EVENTS
    WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man'
      AND (STARTS > UTC_TIMESTAMP() OR LAST_EXECUTED > UTC_TIMESTAMP() + INTERVAL 1 SECOND));
  DECLARE canary_epoch BIGINT UNSIGNED DEFAULT 0;
  DECLARE problem TEXT DEFAULT '';
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('promote_server'); END IF;
  -- Use an explicit collation: the column and the parameter may have different defaults.
  SELECT COALESCE(MAX(epoch), 0) INTO canary_epoch FROM mpp.canary
  WHERE service = CONVERT(p_service USING utf8mb4) COLLATE utf8mb4_bin;
  IF NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
    SET problem = 'the dead-man lock is not held by this session';
  ELSEIF EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
      WHERE INFO LIKE 'SET GLOBAL super_read_only%' AND (USER IN ('${manager.user}', 'mppfence')
        OR STATE IN ('Waiting for global read lock', 'Waiting for commit lock'))) THEN
    -- A blocked SET GLOBAL keeps running after its client disconnects. Any account can send the same text.
    SET problem = 'a fence of this server is still in progress';
  ELSEIF canary_epoch > p_epoch THEN
    SET problem = CONCAT('mpp.canary has a later epoch: ', canary_epoch,
      '; if you bootstrapped a new lease store, empty mpp.canary with sql_log_bin=0');
  ELSEIF SYSDATE(6) NOT BETWEEN sent_at AND sent_at + INTERVAL within_micros MICROSECOND THEN
    SET problem = 'the statement arrived after its deadline';
  ELSEIF is_event_postponed OR NOT EXISTS (SELECT 1 FROM mpp.armed WHERE grace_until IS NULL)
      OR EXISTS (SELECT 1 FROM mpp.fence_exemption) OR EXISTS (SELECT 1 FROM mpp.failsafe) THEN
    BEGIN
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
        GET DIAGNOSTICS CONDITION 1 problem = MESSAGE_TEXT;
        SET problem = CONCAT('the dead-man switch could not be armed: ', problem);
      END;
      SET GLOBAL super_read_only = 0;
      CALL mpp.arm('');
      IF is_event_postponed THEN
        CALL mpp.reschedule_dead_man();
      END IF;
    END;
    IF problem = '' AND @@GLOBAL.super_read_only = 1 THEN
      SET problem = 'the server was fenced while its dead-man switch was being armed';
    ELSEIF problem = '' AND SYSDATE(6) NOT BETWEEN sent_at AND sent_at + INTERVAL within_micros MICROSECOND THEN
      SET problem = 'the deadline passed while arming the dead-man switch';
    END IF;
    IF problem <> '' THEN
      SET GLOBAL super_read_only = 1;
    END IF;
  END IF;
  IF problem = '' THEN
    -- This also clears super_read_only.
    SET GLOBAL read_only = 0;
  END IF;
  SELECT problem AS verdict, CONNECTION_ID() AS id;
END */;;

-- Writes the creation of mpp.canary to the binary log if the table is still empty. Otherwise an external
-- replica that was never prepared would stop at the first heartbeat.
/*!80000 DROP PROCEDURE IF EXISTS mpp.replicate_canary_table*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.replicate_canary_table()
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: creates the heartbeat table on all replicas'
BEGIN
  /*M! DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE received_seq_no BIGINT UNSIGNED;
  DECLARE seq_no_pattern TEXT DEFAULT CONCAT(',', @@SESSION.gtid_domain_id, '-[0-9]+-', CHAR(92), 'K[0-9]+');
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    RESIGNAL;
  END; */
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('replicate_canary_table'); END IF;
  IF NOT EXISTS (SELECT 1 FROM mpp.canary) THEN
    /*M! -- After a manual promotion with RESET MASTER, new sequence numbers are below the replicated ones.
    -- Skip ahead, so that new writes advance the highest number.
    SET received_seq_no = CONCAT('0', REGEXP_SUBSTR(CONCAT(',', @@GLOBAL.gtid_slave_pos), seq_no_pattern));
    IF received_seq_no > CONCAT('0', REGEXP_SUBSTR(CONCAT(',', @@GLOBAL.gtid_binlog_pos), seq_no_pattern)) THEN
      SET SESSION gtid_seq_no = received_seq_no + 1000000;
    END IF; */
    -- Must precede DROP TABLE: this statement can be killed while it waits for a semi-sync ACK.
    CREATE DATABASE IF NOT EXISTS mpp CHARACTER SET utf8mb4;
    -- MariaDB does not log CREATE TABLE IF NOT EXISTS for an existing table.
    /*M! SET SESSION sql_log_bin = 0;
    DROP TABLE mpp.canary;
    SET SESSION sql_log_bin = saved_log_bin; */
    CREATE TABLE IF NOT EXISTS mpp.canary (
      service VARCHAR(64) NOT NULL PRIMARY KEY,
      epoch BIGINT UNSIGNED NOT NULL,
      site VARCHAR(64) NOT NULL,
      at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6)
      /*M! , gaps TEXT NOT NULL DEFAULT ''*/
    ) ENGINE = InnoDB;
  END IF;
END;;

-- Adopts a server that is already writable by arming its dead-man switch. The session must hold mpp_lease,
-- the event scheduler must be on, and mpp.canary must have the given epoch. Returns an empty verdict on
-- success.
/*!80000 DROP PROCEDURE IF EXISTS mpp.adopt*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.adopt(
  IN p_service VARCHAR(64), IN p_epoch BIGINT UNSIGNED, IN p_semi_sync VARCHAR(255),
  IN sent_at DATETIME(6), IN within_micros BIGINT)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: adopts a writable server'
BEGIN
  DECLARE canary_epoch BIGINT UNSIGNED DEFAULT 0;
  DECLARE problem TEXT DEFAULT '';
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('adopt'); END IF;
  SELECT COALESCE(MAX(epoch), 0) INTO canary_epoch FROM mpp.canary
  WHERE service = CONVERT(p_service USING utf8mb4) COLLATE utf8mb4_bin;
  IF NOT (IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID()) THEN
    SET problem = 'the dead-man lock is not held by this session';
  ELSEIF ${read-only} <> 0 /*!80000 OR @@GLOBAL.super_read_only = 1*/ THEN
    SET problem = 'the server is read-only';
  ELSEIF @@GLOBAL.event_scheduler <> 'ON' THEN
    SET problem = 'event_scheduler is off: the dead-man switch would not run';
  ELSEIF canary_epoch <> p_epoch THEN
    SET problem = CONCAT('mpp.canary has epoch ', canary_epoch, ', not ', p_epoch);
  ELSEIF SYSDATE(6) NOT BETWEEN sent_at AND sent_at + INTERVAL within_micros MICROSECOND THEN
    SET problem = 'the statement arrived after its deadline';
  ELSE
    CALL mpp.arm(p_semi_sync);
  END IF;
  SELECT problem AS verdict, (SELECT COUNT(*) FROM mpp.armed) AS armed;
END;;

DELIMITER ;
