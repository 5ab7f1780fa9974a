-- The procedure with which MPP reads a server's status.

DELIMITER ;;

-- MariaDB: runs a replication SHOW statement for which the manager account lacks the privilege. The
-- only application data in the results is what the text of an applier error quotes.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.show_status(IN p_topic VARCHAR(16))
SQL SECURITY DEFINER
COMMENT 'MPP: returns status information'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('show_status'); END IF;
  CASE p_topic
    WHEN 'replica' THEN SHOW SLAVE STATUS;
    WHEN 'replicas' THEN SHOW ALL SLAVES STATUS;
    WHEN 'log' THEN SHOW BINLOG STATUS;
    WHEN 'oldest' THEN SHOW BINLOG EVENTS LIMIT 3;
    ELSE SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'mpp.show_status: unknown argument';
  END CASE;
END */;;

-- MySQL: returns information that would otherwise need the EVENT privilege or access to the error log.
--   'dead man': whether the dead-man event is enabled, and the last applier error. That error is the only
--      evidence if an operator skips a transaction between two polls.
--   'disk': the age in seconds of each disk-full error.
--   'binlog bytes': the bytes written to the binary log, which also increase during a large commit.
--   'backup locks': the sessions that hold the backup lock.
--   'table locks': the sessions that lock a table on which another session waits for a flush or a lock.
--   'text': the definition and schedule of the dead-man event.
--   'events': the application events that have not expired and are not marked mpp:leave.
/*!80000 DROP PROCEDURE IF EXISTS mpp.show_status*/;;
/*!80000 CREATE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.show_status(IN p_topic VARCHAR(16))
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: returns status information'
BEGIN
  DECLARE stopped TEXT DEFAULT '';
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('show_status'); END IF;
  -- Keeps the caller's later polls out of the slow query log. MPP's account may not set this variable itself.
  BEGIN
    DECLARE CONTINUE HANDLER FOR 1227 BEGIN END; -- the 'dead man' topic reports the missing privilege
    SET SESSION min_examined_row_limit = 4294967295;
  END;
  CASE p_topic
    WHEN 'dead man' THEN
      BEGIN
        DECLARE CONTINUE HANDLER FOR SQLEXCEPTION, NOT FOUND BEGIN END;
        SELECT CONCAT(LOGGED, ' ', DATA) INTO stopped FROM performance_schema.error_log
        WHERE SUBSYSTEM = 'Repl' AND PRIO = 'Error' AND DATA LIKE '%Error_code: MY-%'
          AND DATA NOT LIKE '%Error_code: MY-001756%'
          AND DATA NOT LIKE '%Error_code: MY-003030' -- a worker that waited for the one that failed
        ORDER BY LOGGED DESC LIMIT 1;
      END;
      -- The last run is in the future if the clock was set back.
      SELECT STATUS = 'ENABLED' AS ready, stopped, LAST_EXECUTED > UTC_TIMESTAMP() + INTERVAL 1 SECOND AS postponed
      FROM information_schema.EVENTS WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man';
    WHEN 'disk' THEN
      SELECT TIMESTAMPDIFF(SECOND, LOGGED, NOW()) AS age FROM performance_schema.error_log
      WHERE DATA LIKE 'Disk is full writing%' AND LOGGED <= NOW(6);
    WHEN 'binlog bytes' THEN
      SELECT SUM_NUMBER_OF_BYTES_WRITE AS written FROM performance_schema.file_summary_by_event_name
        WHERE EVENT_NAME = 'wait/io/file/sql/binlog';
    WHEN 'backup locks' THEN
      SELECT t.PROCESSLIST_ID AS id
      FROM performance_schema.metadata_locks AS l JOIN performance_schema.threads AS t ON t.THREAD_ID = l.OWNER_THREAD_ID
      WHERE l.OBJECT_TYPE = 'BACKUP LOCK' AND l.LOCK_TYPE = 'SHARED' AND l.LOCK_STATUS = 'GRANTED' LIMIT 100;
    WHEN 'table locks' THEN
      SELECT DISTINCT t.PROCESSLIST_ID AS id
      FROM performance_schema.metadata_locks AS l JOIN performance_schema.threads AS t ON t.THREAD_ID = l.OWNER_THREAD_ID
      WHERE l.OBJECT_TYPE = 'TABLE' AND l.LOCK_STATUS = 'GRANTED'
        AND COALESCE(t.PROCESSLIST_STATE, '') NOT LIKE 'Waiting for table%'
        AND (l.OBJECT_SCHEMA, l.OBJECT_NAME) IN (
          SELECT wl.OBJECT_SCHEMA, wl.OBJECT_NAME
          FROM performance_schema.metadata_locks AS wl JOIN performance_schema.threads AS wt ON wt.THREAD_ID = wl.OWNER_THREAD_ID
          WHERE wt.PROCESSLIST_TIME >= 10
            AND (wl.LOCK_STATUS = 'PENDING' OR wt.PROCESSLIST_STATE = 'Waiting for table flush'))
      LIMIT 100;
    WHEN 'text' THEN
      SELECT DEFINER AS definer, STATUS AS status, EVENT_DEFINITION AS body, TIME_ZONE AS zone,
        LAST_EXECUTED IS NOT NULL AS executed,
        COALESCE(TIMESTAMPDIFF(SECOND, LAST_EXECUTED, UTC_TIMESTAMP()), 0) AS age,
        TIMESTAMPDIFF(SECOND, LAST_ALTERED, UTC_TIMESTAMP()) AS since,
        NOT (INTERVAL_VALUE <=> '1' AND INTERVAL_FIELD <=> 'SECOND' AND ENDS IS NULL
          AND STARTS < GREATEST(UTC_TIMESTAMP(), LAST_ALTERED) + INTERVAL 5 SECOND) AS rescheduled,
        @@GLOBAL.event_scheduler AS scheduler, @@GLOBAL.super_read_only AS closed
      FROM information_schema.EVENTS WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man';
    WHEN 'events' THEN
      SELECT CONCAT(EVENT_SCHEMA, '.', EVENT_NAME) AS name, STATUS AS status, 1 AS coming,
        CONCAT('event ', SHA2(CONCAT(EVENT_SCHEMA, '.', EVENT_NAME), 224)) AS noted,
        EXISTS (SELECT 1 FROM mpp.canary WHERE service =
          CONCAT('event ', SHA2(CONCAT(EVENT_SCHEMA, '.', EVENT_NAME), 224))) AS unwanted,
        ORIGINATOR AS originator
      FROM information_schema.EVENTS
      WHERE EVENT_SCHEMA <> 'mpp' AND EVENT_COMMENT NOT LIKE '%mpp:leave%'
        AND COALESCE(CONVERT_TZ(COALESCE(EXECUTE_AT, ENDS), TIME_ZONE, '+00:00')
          > UTC_TIMESTAMP(), 1)
      ORDER BY 1;
    ELSE SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'mpp.show_status: unknown argument';
  END CASE;
END */;;

DELIMITER ;
