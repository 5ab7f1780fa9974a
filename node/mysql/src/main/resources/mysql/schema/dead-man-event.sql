-- The dead-man switch. Runs every second and, once armed, fences the server unless MPP holds the named
-- lock mpp_lease. The event is replaced in a single statement, so the server is never unprotected.
--
-- Lock check. Any account can take a named lock, so only these holders count, and others are killed:
--   manager: a session of MPP's account.
--   event: an earlier run that shows one of the statements of a fence.
--   procedure: a session in one of MPP's procedures. The process list shows the definer's name even for a
--      caller that is about to be refused, so on a writable server the session must be writing to one of
--      MPP's tables. Otherwise it is unproven, and MPP's own session will have left by the second check.
-- A second check after 250 ms lets MPP recover from a dropped connection. The event holds the lock while it
-- fences, which excludes a concurrent promotion. If another account has the lock, the event fences without
-- it. No other named lock can suspend the switch. If mpp.armed cannot be read for any reason but a lock,
-- the run does nothing.
-- System threads and MPP sessions that are not writing are never killed. Replication threads are killed
-- only if they block the fence. The run that fenced the server then stops replication from outside sources
-- (see outside-channels.sql).
--
-- Failsafe mode. A valid permit also suspends the switch (see failsafe.sql). A run renews the permit only
-- while MPP holds the lock or the permit is valid, so a permit that has lapsed without MPP never returns.
--
-- Disabled binary log. After an error, MariaDB continues without logging, and so does MySQL with
-- binlog_error_action=IGNORE_ERROR. mpp.record_binlog_failure then saves that fact and ends the permit.
-- MariaDB rejects BINLOG_GTID_POS() as soon as it parses the call, so the test is dynamic SQL. It takes no
-- lock, and precedes the fence. MySQL's test can wait for a commit, so it comes last and the next run fences.
--
-- Stale clients. Connection pools reconnect to a fenced server until DNS has changed. While no node uses the
-- server, the run that fenced it therefore stays for three minutes, and kills idle clients every 10 s (ADR 24).
--
-- Fencing on MariaDB:
--   1. Set read_only without waiting. On an idle server this takes about a millisecond.
--   2. If that fails, kill all clients and retry with a 1 s timeout, during which no write can start.
--      Killing a session in SLEEP() can take 2 s (see mpp.kill_sessions), so these sessions come last,
--      writers first. Before each of the first 50, pause 2 ms and retry read_only.
--   3. Leave commits that wait for a semi-sync ACK to the next run, which calls mpp.kill_waiting_commits
--      while this run waits for read_only. The pending statement also blocks the scheduler, so that run
--      starts after the first 1 s timeout. Meanwhile no commit succeeds without an ACK.
--   4. Disable application events, because events defined by root bypass read_only.
--   5. Save the evidence for the loss report (mpp.record_fence). The run that killed the waiting commits
--      does so, or this run if there were none.
--
-- Fencing on MySQL, where a failed attempt costs the whole fence budget of 1 s:
--   1. Kill the clients that are running a statement, and set super_read_only.
--   2. Kill the idle clients, of which there may be thousands. This is necessary even on a read-only
--      server, where an open XA transaction can still prepare and commit.
-- A commit that waits for a semi-sync ACK cannot be killed. It delays the fence but does not succeed,
-- because the event never disables semi-sync.
--
-- MySQL's scheduler starts no events during LOCK INSTANCE FOR BACKUP, which allows writes and can last
-- hours. MariaDB's starts none while a query reads mysql.event. On a writable server, each run therefore
-- waits a second and repeats if the scheduler is blocked. A repeated run kills idle clients at once, because
-- the blocked scheduler also blocks super_read_only. A run also repeats while later runs wait for a table:
-- without mpp.armed they may not know that the switch is armed, and without mysql.proc they never finish.
DELIMITER ;;
/*!80000 CREATE DEFINER = 'mppfence'@'localhost' EVENT IF NOT EXISTS mpp.dead_man
ON SCHEDULE EVERY 1 SECOND ON COMPLETION PRESERVE DO SET @mpp = 1*/;;
/*M! CREATE OR REPLACE*//*!80000 ALTER*/ DEFINER = 'mppfence'@'localhost' EVENT mpp.dead_man
ON SCHEDULE EVERY 1 SECOND ON COMPLETION PRESERVE ENABLE
COMMENT 'MPP: read-only unless a manager holds mpp_lease'
DO BEGIN
  DECLARE is_repeat, was_armed INT DEFAULT 0;
  /*!80000 DECLARE last_run_at DATETIME; */
  REPEAT BEGIN
  DECLARE target_id BIGINT UNSIGNED;
  DECLARE more INT DEFAULT 0;
  DECLARE rounds INT DEFAULT 0;
  DECLARE checks INT DEFAULT 0;
  DECLARE holder BIGINT UNSIGNED;
  DECLARE owner VARCHAR(16);
  DECLARE held_by_mpp INT DEFAULT 0;
  DECLARE foreign_holder, may_fence, is_recent INT DEFAULT 0;
  DECLARE armed, is_table_locked INT DEFAULT 0;
  DECLARE exempt INT DEFAULT 0;
  DECLARE failsafe, permitted INT DEFAULT 0;
  DECLARE listed_replicas VARCHAR(4000) DEFAULT '';
  DECLARE recently_verified INT DEFAULT 0;
  DECLARE newest_id BIGINT UNSIGNED DEFAULT 0;
  DECLARE grace_session_id BIGINT UNSIGNED DEFAULT 0;
  /*!80000 DECLARE is_preparing, killed_after_fence INT DEFAULT 0; */
  DECLARE is_sleeping, pauses INT DEFAULT 0;
  /*M! DECLARE semi_sync_on INT DEFAULT @@GLOBAL.rpl_semi_sync_master_enabled;
  DECLARE was_writable INT DEFAULT ${read-only} <> 1;
  DECLARE is_unlogged INT DEFAULT 0;
  DECLARE count_before_fence BIGINT UNSIGNED; */
  DECLARE idle_seconds, killed, busy INT DEFAULT 0;
  DECLARE lock_holder CURSOR FOR
    SELECT CASE
      WHEN MAX(ID <=> holder AND CAST(USER AS BINARY) <=> '${manager.user}') THEN 'manager'
      WHEN NOT MAX(ID <=> holder AND CAST(USER AS BINARY) <=> 'mppfence') THEN 'foreign'
      WHEN MAX(IF(ID = holder, COMMAND, NULL)) = MAX(IF(ID = CONNECTION_ID(), COMMAND, NULL))
        -- An application's event looks the same while a procedure refuses it.
        AND MAX(ID = holder AND (INFO LIKE 'SET GLOBAL %' OR INFO LIKE 'KILL %'
          OR INFO LIKE 'SELECT COUNT(*) INTO armed %')) THEN 'event'
      WHEN MAX(ID = holder AND (INFO LIKE 'INSERT INTO mpp.%' OR INFO LIKE 'REPLACE INTO mpp.%'
        OR INFO LIKE 'DELETE FROM mpp.%' OR INFO LIKE 'UPDATE mpp.armed SET %')) THEN 'procedure'
      ELSE 'unproven' END
    -- MariaDB shows the user name that a client claims before it has checked the password.
    FROM information_schema.PROCESSLIST WHERE COMMAND <> 'Change user';
  /*!80000 DECLARE stalled_logins CURSOR FOR
    SELECT PROCESSLIST_ID FROM performance_schema.threads
    WHERE PROCESSLIST_COMMAND = 'Change user' AND EXISTS (SELECT 1 FROM performance_schema.threads
      WHERE NAME = 'thread/sql/event_worker' AND PROCESSLIST_DB = 'mpp' AND PROCESSLIST_STATE = 'executing'
        AND PROCESSLIST_TIME >= 1 AND PROCESSLIST_ID <> CONNECTION_ID()); */
  DECLARE clients CURSOR FOR
    SELECT ID, STATE = 'User sleep' FROM information_schema.PROCESSLIST
    WHERE ID <> CONNECTION_ID()
      AND USER NOT IN ('system user', 'event_scheduler', 'mysql.session', 'mppfence')
      -- MariaDB also shows Killed after KILL QUERY, until the client sends its next statement.
      AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon' /*!80000 , 'Killed'*/)
      /*!80000 AND (rounds > 1 OR is_repeat OR COMMAND <> 'Sleep') */
      AND (USER <> '${manager.user}' OR COALESCE(INFO, '') LIKE '%mpp.canary%')
      /*M! AND NOT (semi_sync_on AND COALESCE(STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%', 0))
      ORDER BY IF(STATE = 'User sleep', 1 + (INFO LIKE 'SELECT%' OR INFO LIKE 'DO %'), 0)*/;
  DECLARE dump_threads CURSOR FOR
    SELECT ID, TIME < 2 FROM (
      SELECT ID, TIME, STATE, USER AS account, TRIM(LEADING '[' FROM TRIM(TRAILING ']' FROM
        LEFT(HOST, LENGTH(HOST) - LENGTH(SUBSTRING_INDEX(HOST, ':', -1)) - 1))) AS address
      FROM information_schema.PROCESSLIST
      WHERE COMMAND IN ('Binlog Dump', 'Binlog Dump GTID')) AS senders
    WHERE (FIND_IN_SET(address, listed_replicas) OR FIND_IN_SET(CONCAT(account, '@', address), listed_replicas))
      -- Any client can send the command (see mpp.kill_disguised_sessions).
      AND (STATE LIKE '%binlog%' OR EXISTS (SELECT 1 FROM information_schema.USER_PRIVILEGES
        WHERE PRIVILEGE_TYPE = 'REPLICATION SLAVE' AND LOCATE(CONCAT(QUOTE(account), '@'), GRANTEE) = 1));
  DECLARE listeners CURSOR FOR
    SELECT ID FROM information_schema.PROCESSLIST
    WHERE USER = '${manager.user}' AND INFO LIKE 'DO SLEEP(%mpp.dead_man%';
  -- SQLSTATE 24000: the cursor could not be opened.
  DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLSTATE '24000' SET more = 0;
  DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END;
  -- Override global defaults that would break this event. For example, read_only cannot be set inside a
  -- transaction. min_examined_row_limit keeps the event out of the slow query log. On MariaDB, a reader can
  -- reference MPP's tables in a foreign key.
  SET SESSION min_examined_row_limit = 4294967295;
  SET SESSION autocommit = 1, sql_select_limit = 18446744073709551615, sql_big_selects = 1,
    sql_safe_updates = 0 /*M! , foreign_key_checks = 0, tmp_disk_table_size = 18446744073709551615*/;
  SET SESSION TRANSACTION READ WRITE;
  SET SESSION lock_wait_timeout = 1, innodb_lock_wait_timeout = 1;
  /*!80000 -- A client that stalls in COM_CHANGE_USER blocks every reader of the process list, and so the earlier
  -- runs. The performance schema still answers.
  SET more = 1;
  OPEN stalled_logins;
  FETCH stalled_logins INTO target_id;
  WHILE more = 1 DO
    KILL target_id;
    FETCH stalled_logins INTO target_id;
  END WHILE;
  CLOSE stalled_logins; */
  BEGIN
    DECLARE CONTINUE HANDLER FOR 1205 SET armed = was_armed, is_table_locked = 1;
    -- Read no column here, so that an altered table disables only the grace period and not the fence.
    SELECT COUNT(*), 1 INTO armed, more FROM mpp.armed;
  END;
  IF is_table_locked AND armed = 0 THEN
    -- The table may have been locked since the promotion. MPP's lock then shows that the server is managed.
    -- Only the oldest run draws this conclusion, because it will keep repeating.
    SELECT MAX(ID <=> IS_USED_LOCK('mpp_lease') AND CAST(USER AS BINARY) <=> '${manager.user}')
        AND NOT MAX(USER <=> 'mppfence' AND ID < CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute'))
      INTO armed FROM information_schema.PROCESSLIST WHERE COMMAND <> 'Change user';
  END IF;
  BEGIN
    -- Test the privilege to fence. NULL is always rejected, but the privilege check (error 1227) comes
    -- first.
    DECLARE CONTINUE HANDLER FOR 1227 SET more = 0;
    SET GLOBAL /*M! read_only*//*!80000 super_read_only*/ = NULL;
  END;
  -- Interrupt the listener queries of MPP, which proves to MPP that the event runs and is able to fence.
  -- mpp.kill_sessions explains the pause. It needs no limit: each node has one listener, abandoned
  -- listeners exit within a minute, and it would take 300 to exhaust the fence budget.
  OPEN listeners;
  FETCH listeners INTO target_id;
  WHILE more = 1 DO
    KILL QUERY target_id;
    /*M! DO SLEEP(0.002); */
    FETCH listeners INTO target_id;
  END WHILE;
  CLOSE listeners;
  IF armed = 1 AND NOT is_table_locked THEN
    SELECT COUNT(*), COALESCE(MAX(grace_of), 0), COALESCE(MAX(
        grace_from <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < grace_until
        AND UTC_TIMESTAMP(6) < grace_seen + INTERVAL 5 SECOND AND grace_of < CONNECTION_ID()), 0)
      INTO armed, grace_session_id, exempt FROM mpp.armed;
  END IF;
  WHILE armed = 1 AND checks < 2 DO
    SET checks = checks + 1;
    SET holder = IS_USED_LOCK('mpp_lease');
    SET owner = NULL;
    IF holder IS NOT NULL THEN
      OPEN lock_holder;
      FETCH lock_holder INTO owner;
      CLOSE lock_holder;
    END IF;
    SET owner = IF(owner = 'unproven' AND ${read-only} = 1, 'procedure', owner);
    SET owner = IF(owner = 'unproven' AND checks = 2, 'foreign', owner);
    SET held_by_mpp = owner IS NOT NULL AND owner IN ('manager', 'event', 'procedure');
    IF exempt = 1 THEN
      SET exempt = ${read-only} = 0 AND NOT (held_by_mpp AND holder <> grace_session_id);
      SET SESSION sql_log_bin = 0;
      UPDATE mpp.armed SET grace_seen = UTC_TIMESTAMP(6),
        grace_until = IF(exempt, grace_until, NULL);
    END IF;
    /*M! -- At max_connections MPP cannot reconnect. Kill the three sessions that have been idle longest.
    IF owner IS NULL AND ${read-only} <> 1
        AND (SELECT COUNT(*) FROM information_schema.PROCESSLIST) >= @@GLOBAL.max_connections THEN
      WHILE rounds < 3 DO
        SET rounds = rounds + 1;
        SET target_id = (SELECT ID FROM information_schema.PROCESSLIST
          WHERE COMMAND = 'Sleep' AND USER NOT IN ('mppfence', '${manager.user}')
          ORDER BY TIME DESC, ID LIMIT 1);
        IF target_id IS NOT NULL THEN
          KILL target_id;
        END IF;
      END WHILE;
      SET rounds = 0;
    END IF;
    IF owner = 'foreign' THEN
      SET foreign_holder = 1;
      IF NOT (semi_sync_on AND EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
          WHERE ID = holder AND (STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%'))) THEN
        KILL holder;
      END IF;
    END IF;
    IF held_by_mpp OR exempt = 1 OR ${read-only} = 1 THEN */
    /*!80000 -- Do not interrupt prepare.sql while read_only blocks the applications.
    SET is_preparing = ${read-only} = 1 AND holder <=> IS_USED_LOCK('mpp_prepare')
      AND holder IS NOT NULL;
    IF is_preparing AND NOT held_by_mpp THEN
      -- The call fails, and leaves the variable alone, while prepare.sql replaces the procedure.
      CALL mpp.is_administrator_session(holder, is_preparing);
    END IF;
    IF held_by_mpp OR exempt = 1 OR is_preparing = 1
        OR (${read-only} = 1 AND @@GLOBAL.super_read_only = 1) THEN */
      SET checks = 2;
    ELSEIF checks = 1 THEN
      DO SLEEP(0.25);
    /*!80000 ELSEIF owner = 'foreign' THEN
      SET foreign_holder = 1;
      KILL holder; */
    END IF;
  END WHILE;
  IF armed = 1 AND ${read-only} = 0 AND NOT owner <=> 'event' AND NOT owner <=> 'procedure' THEN
    SELECT COUNT(*), COALESCE(MAX(permit_from <= UTC_TIMESTAMP(6)
        AND UTC_TIMESTAMP(6) < permit_from + INTERVAL permit_micros MICROSECOND), 0)
      INTO failsafe, permitted FROM mpp.failsafe;
    SET exempt = exempt OR permitted;
  END IF;
  -- Check the single-site exemption. A dump thread can outlive its replica by minutes, so kill the dump
  -- threads every 5 s and see whether a replica reconnects. Each run decides for itself. A recent connection
  -- is left alone for the first rounds, so that the previous run can see it.
  IF armed = 1 AND exempt = 0 AND NOT held_by_mpp AND ${read-only} = 0 THEN
    SELECT COALESCE(MAX(replica_list), ''), COALESCE(MAX(
        last_verified_at <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < last_verified_at + INTERVAL 5 SECOND), 0)
      INTO listed_replicas, recently_verified FROM mpp.fence_exemption, /*M! information_schema*//*!80000 performance_schema*/.global_status AS s
      WHERE s.VARIABLE_NAME = 'Uptime'
        AND ABS(TIMESTAMPDIFF(SECOND, server_started_at, UTC_TIMESTAMP() - INTERVAL s.VARIABLE_VALUE SECOND)) <= 3;
    IF listed_replicas = '-' OR recently_verified = 1 THEN
      SET exempt = 1;
    ELSEIF listed_replicas <> '' THEN
      SELECT MAX(ID) INTO newest_id FROM information_schema.PROCESSLIST;
      WHILE exempt = 0 AND recently_verified = 0 AND rounds < 20 AND ${read-only} = 0 DO
        SET rounds = rounds + 1;
        SET more = 1;
        OPEN dump_threads;
        FETCH dump_threads INTO target_id, is_recent;
        WHILE more = 1 DO
          IF target_id > newest_id THEN
            SET exempt = 1;
          ELSEIF rounds > 3 OR NOT is_recent THEN
            KILL target_id;
          END IF;
          FETCH dump_threads INTO target_id, is_recent;
        END WHILE;
        CLOSE dump_threads;
        IF exempt = 0 THEN
          DO SLEEP(0.1);
          SELECT COUNT(*) INTO recently_verified FROM mpp.fence_exemption
          WHERE last_verified_at <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < last_verified_at + INTERVAL 5 SECOND;
        END IF;
      END WHILE;
      IF exempt = 1 THEN
        SET SESSION sql_log_bin = 0;
        UPDATE mpp.fence_exemption SET last_verified_at = UTC_TIMESTAMP(6);
      END IF;
      SET exempt = exempt OR recently_verified, rounds = 0;
    END IF;
  END IF;
  /*M! IF armed = 1 AND was_writable AND @@GLOBAL.log_bin THEN
    BEGIN
      DECLARE EXIT HANDLER FOR 1381 SET is_unlogged = 1, permitted = 0, exempt = listed_replicas = '-';
      EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
    END;
  END IF;
  IF armed = 1 AND exempt = 0 AND semi_sync_on AND ${read-only} <> 1 AND NOT owner <=> 'manager' THEN
    SELECT VARIABLE_VALUE = 'ON' INTO semi_sync_on FROM information_schema.GLOBAL_STATUS
    WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_STATUS';
    -- Kill the commits that block the fence of the previous run. Retry, because that run may be between
    -- two attempts.
    SET checks = IF(held_by_mpp, 10, 1), more = 0;
    WHILE semi_sync_on AND checks > 0 AND more = 0 AND ${read-only} <> 1 DO
      SET checks = checks - 1 + IF(held_by_mpp, SLEEP(0.02), 0);
      -- Loading a procedure waits without a timeout while a client locks mysql.proc. A run that is already
      -- fencing kills that client, so call nothing before there is such a run.
      IF EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
          WHERE INFO LIKE 'SET GLOBAL read_only%' AND STATE = 'Waiting for backup lock') THEN
        CALL mpp.kill_waiting_commits(more);
      END IF;
    END WHILE;
  END IF; */
  IF armed = 1 AND exempt = 0 /*!80000 AND is_preparing = 0*/ AND NOT held_by_mpp
      AND (${read-only} <> 1 /*!80000 OR @@GLOBAL.super_read_only = 0*/) THEN
    SET may_fence = GET_LOCK('mpp_lease', 0);
    IF may_fence IS NOT TRUE THEN
      -- The lock may have changed hands since it was checked.
      SET holder = IS_USED_LOCK('mpp_lease'), owner = IF(foreign_holder, 'foreign', NULL);
      OPEN lock_holder;
      FETCH lock_holder INTO owner;
      CLOSE lock_holder;
      SET may_fence = owner = 'foreign' OR (owner = 'unproven' AND ${read-only} <> 1);
    END IF;
    IF may_fence THEN fence: BEGIN
      /*M! SET SESSION lock_wait_timeout = 0; */
      -- The server may have been disarmed since this run began. If this read fails, armed stays 1.
      IF NOT is_table_locked THEN
        SELECT COUNT(*) INTO armed FROM mpp.armed;
      END IF;
      IF armed = 0 THEN
        LEAVE fence;
      END IF;
      /*M! IF semi_sync_on THEN
        SET count_before_fence = (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
          WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_NO_TX');
      END IF;
      SET GLOBAL read_only = 1; */
      /*!80000 IF ${read-only} = 1 THEN SET GLOBAL super_read_only = 1; SET killed_after_fence = 1;
      ELSEIF @@GLOBAL.super_read_only THEN SET GLOBAL super_read_only = 0; END IF; */
      WHILE (${read-only} <> 1 /*!80000 OR NOT (@@GLOBAL.super_read_only AND killed_after_fence)*/) AND rounds < 30 DO
        /*!80000 SET killed_after_fence = @@GLOBAL.super_read_only; */
        SET rounds = rounds + 1;
        SET more = 1;
        OPEN clients;
        FETCH clients INTO target_id, is_sleeping;
        WHILE more = 1 DO
          /*M! IF is_sleeping AND pauses < 50 THEN
            SET pauses = pauses + 1 + SLEEP(0.002);
            SET SESSION lock_wait_timeout = 0;
            SET GLOBAL read_only = 1;
          END IF; */
          KILL target_id;
          FETCH clients INTO target_id, is_sleeping;
        END WHILE;
        CLOSE clients;
        CALL mpp.kill_outside_appliers(rounds > 1);
        IF rounds > 1 AND ${read-only} <> 1 THEN
          CALL mpp.kill_disguised_sessions();
        END IF;
        /*M! SET SESSION lock_wait_timeout = 1; */
        /*M! SET GLOBAL read_only = 1; *//*!80000 SET GLOBAL super_read_only = 1; */
      END WHILE;
      /*M! BEGIN
        DECLARE EXIT HANDLER FOR 1381 SET is_unlogged = @@GLOBAL.log_bin;
        EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
      END; */
    END fence; END IF;
    DO RELEASE_LOCK('mpp_lease');
  END IF;
  /*M! IF is_unlogged THEN
    SET SESSION lock_wait_timeout = 1;
    CALL mpp.record_binlog_failure();
  END IF;
  -- In every run, because ALTER EVENT can fail on a lock, and a crash leaves the events enabled.
  IF armed = 1 AND NOT held_by_mpp AND ${read-only} = 1 THEN
    IF EXISTS (SELECT 1 FROM mysql.event WHERE db <> 'mpp' AND status = 'ENABLED') THEN
      CALL mpp.alter_events(0);
    END IF;
  END IF;
  IF @mpp_commits_without_ack IS NOT NULL OR count_before_fence IS NOT NULL THEN
    CALL mpp.record_fence(count_before_fence, rounds <= 1);
    SET @mpp_commits_without_ack = NULL;
  END IF; */
  IF may_fence AND armed = 1 THEN
    CALL mpp.stop_outside_channels();
  END IF;
  /*!80000 IF armed = 1 AND ${read-only} <> 1 AND @@GLOBAL.binlog_error_action = 'IGNORE_ERROR'
      AND @@GLOBAL.log_bin AND NOT is_repeat THEN
    BEGIN
      DECLARE EXIT HANDLER FOR 1381 CALL mpp.record_binlog_failure();
      SHOW BINARY LOGS;
    END;
  END IF; */
  -- End a commit delay that MPP no longer renews (see pacing.sql). This calls no procedure, which could block.
  IF /*M! @@GLOBAL.binlog_commit_wait_count*//*!80000 @@GLOBAL.binlog_group_commit_sync_no_delay_count*/ DIV 1000 = 97 THEN
    pacing: BEGIN
      DECLARE own_micros, own_count BIGINT UNSIGNED;
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
      IF ${read-only} = 0 AND (UNIX_TIMESTAMP()
          - /*M! @@GLOBAL.binlog_commit_wait_count*//*!80000 @@GLOBAL.binlog_group_commit_sync_no_delay_count*/) MOD 1000 <= 3 THEN
        LEAVE pacing;
      END IF;
      SELECT COALESCE(MAX(wait_micros), 0), COALESCE(MAX(wait_count), 0) INTO own_micros, own_count FROM mpp.pacing;
      /*M! SET GLOBAL binlog_commit_wait_count = own_count, GLOBAL binlog_commit_wait_usec = own_micros; */
      /*!80000 SET GLOBAL binlog_group_commit_sync_delay = own_micros,
        GLOBAL binlog_group_commit_sync_no_delay_count = own_count; */
    END pacing;
  END IF;
  -- A repeated run commits no heartbeat, because no other run could fence while the heartbeat waits.
  IF failsafe = 1 AND (held_by_mpp OR permitted = 1) AND NOT is_repeat THEN
    CALL mpp.renew_permit();
  END IF;
  -- The run that killed the waiting commits stays too, because the other run may be stopping a channel.
  SET more = armed = 1 AND (may_fence /*M! OR @mpp_fence_query_id IS NOT NULL*/);
  WHILE more AND idle_seconds < 180 AND ${read-only} = 1 DO
    SET SESSION long_query_time = 31536000;
    SET more = 0;
    SELECT NOT MAX(CAST(USER AS BINARY) <=> '${manager.user}' AND TIME < 2) AND EXISTS (SELECT 1 FROM mpp.armed)
      INTO more FROM information_schema.PROCESSLIST;
    IF more THEN
      SET idle_seconds = idle_seconds + 1 + SLEEP(1), newest_id = 0;
      IF idle_seconds MOD 10 = 0 THEN
        CALL mpp.kill_idle_writers(newest_id, killed, busy);
      END IF;
    END IF;
  END WHILE;
  SET more = 0;
  IF (armed = 1 OR is_repeat) AND ${read-only} <> 1 THEN
    SET SESSION long_query_time = 31536000;
    /*!80000 SELECT MAX(LAST_EXECUTED) INTO last_run_at FROM information_schema.EVENTS
    WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man'; */
    DO SLEEP(IF(is_repeat, 0.9, 1.05));
    /*M! SELECT COUNT(*) > 0 INTO more FROM information_schema.PROCESSLIST
    WHERE USER = 'event_scheduler' AND STATE = 'Waiting for table level lock'; */
    /*!80000 SELECT COUNT(*) INTO more FROM information_schema.EVENTS
    WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man' AND STATUS = 'ENABLED'
      AND LAST_EXECUTED = last_run_at AND @@GLOBAL.event_scheduler = 'ON'; */
    IF armed = 1 AND more = 0 THEN
      -- Stay until a later run has come this far, if that run is blocked or may yet block in a procedure.
      SELECT is_table_locked OR COALESCE(NOT MAX(COALESCE(INFO, '') LIKE 'DO SLEEP(IF(%is_repeat%')
          AND (MAX(STATE LIKE 'Waiting for table%') /*M! OR failsafe = 1*/), 0)
        INTO more FROM information_schema.PROCESSLIST
      WHERE USER = 'mppfence' AND ID > CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute');
    END IF;
  END IF;
  SET is_repeat = more, was_armed = armed;
  END; UNTIL is_repeat = 0 END REPEAT;
END;;
DELIMITER ;
