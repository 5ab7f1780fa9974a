CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' EVENT mpp.dead_man
ON SCHEDULE EVERY 1 SECOND ON COMPLETION PRESERVE ENABLE
COMMENT 'MPP: read-only unless a manager holds mpp_lease'
DO BEGIN
  -- Only these variables keep their values when a run repeats.
  DECLARE is_repeat, was_armed INT DEFAULT 0;
  REPEAT run: BEGIN

    DECLARE armed, is_armed_table_readable, is_armed_table_locked INT DEFAULT 0;

    DECLARE holder_kind VARCHAR(16);
    DECLARE is_held_by_mpp, saw_foreign_holder INT DEFAULT 0;

    DECLARE is_suspended INT DEFAULT 0;

    DECLARE is_failsafe, has_permit INT DEFAULT 0;

    DECLARE is_only_server INT DEFAULT 0;

    DECLARE may_fence INT DEFAULT 0;

    DECLARE is_semi_sync INT DEFAULT @@GLOBAL.rpl_semi_sync_master_enabled;
    DECLARE was_writable INT DEFAULT (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1;
    DECLARE is_unlogged INT DEFAULT 0;
    DECLARE logged_write_count BIGINT;
    DECLARE count_before_fence BIGINT UNSIGNED;
    DECLARE was_short_fence INT DEFAULT 1;

    DECLARE must_repeat INT DEFAULT 0;
    DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLEXCEPTION BEGIN END;

    -- Prepare the run.
    session_setup: BEGIN
      SET SESSION min_examined_row_limit = 4294967295;
      SET SESSION autocommit = 1, sql_select_limit = 18446744073709551615, sql_big_selects = 1,
        sql_safe_updates = 0, foreign_key_checks = 0, tmp_disk_table_size = 18446744073709551615;
      SET SESSION TRANSACTION READ WRITE;
      SET SESSION lock_wait_timeout = 1, innodb_lock_wait_timeout = 1;
    END session_setup;
    armed_check: BEGIN
      BEGIN
        DECLARE CONTINUE HANDLER FOR 1205 SET armed = was_armed, is_armed_table_locked = 1;
        -- Read no column here, so that an altered table disables only the grace period and not the fence.
        SELECT COUNT(*), 1 INTO armed, is_armed_table_readable FROM mpp.armed;
      END;
      IF is_armed_table_locked AND armed = 0 THEN
        -- The table may have been locked since the promotion. MPP's lock then shows that the server is managed.
        -- Only the oldest run draws this conclusion, because it will keep repeating.
        SELECT MAX(ID <=> IS_USED_LOCK('mpp_lease') AND CAST(USER AS BINARY) <=> 'mpp')
            AND NOT MAX(USER <=> 'mppfence' AND ID < CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute')
              AND NOT ID <=> IS_USED_LOCK('mpp_ack_watcher'))
          INTO armed FROM information_schema.PROCESSLIST WHERE COMMAND <> 'Change user';
      END IF;
    END armed_check;
    signal_listeners: BEGIN
      DECLARE listener_id BIGINT UNSIGNED;
      DECLARE has_listener, has_fence_privilege INT DEFAULT 1;
      DECLARE listeners CURSOR FOR
        SELECT ID FROM information_schema.PROCESSLIST
        WHERE USER = 'mpp' AND INFO LIKE 'DO SLEEP(%mpp.dead_man%';
      -- SQLSTATE 24000: the cursor could not be opened.
      DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLSTATE '24000' SET has_listener = 0;
      BEGIN
        -- NULL is always rejected, but the privilege check (error 1227) comes first.
        DECLARE CONTINUE HANDLER FOR 1227 SET has_fence_privilege = 0;
        SET GLOBAL read_only = NULL;
      END;
      OPEN listeners;
      FETCH listeners INTO listener_id;
      WHILE has_listener AND has_fence_privilege AND is_armed_table_readable DO
        KILL QUERY listener_id;
        DO SLEEP(0.002);
        FETCH listeners INTO listener_id;
      END WHILE;
      CLOSE listeners;
    END signal_listeners;

    -- Decide whether the server may stay writable.
    lock_check: BEGIN
      DECLARE holder_id BIGINT UNSIGNED;
      DECLARE grace_session_id BIGINT UNSIGNED DEFAULT 0;
      DECLARE is_in_grace, checks, is_settled INT DEFAULT 0;
      IF armed = 1 AND NOT is_armed_table_locked THEN
        SELECT COUNT(*), COALESCE(MAX(grace_of), 0), COALESCE(MAX(
            grace_from <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < grace_until
            AND UTC_TIMESTAMP(6) < grace_seen + INTERVAL 5 SECOND AND grace_of < CONNECTION_ID()), 0)
          INTO armed, grace_session_id, is_in_grace FROM mpp.armed;
      END IF;
      WHILE armed = 1 AND checks < 2 AND NOT is_settled DO
        SET checks = checks + 1;
        SET holder_id = IS_USED_LOCK('mpp_lease');
        SET holder_kind = NULL;
        IF holder_id IS NOT NULL THEN
          identify_holder: BEGIN
            DECLARE lock_holder CURSOR FOR
              SELECT CASE
                WHEN MAX(ID <=> holder_id AND CAST(USER AS BINARY) <=> 'mpp') THEN 'manager'
                WHEN NOT MAX(ID <=> holder_id AND CAST(USER AS BINARY) <=> 'mppfence') THEN 'foreign'
                WHEN MAX(IF(ID = holder_id, COMMAND, NULL)) = MAX(IF(ID = CONNECTION_ID(), COMMAND, NULL))
                  -- An application's event looks the same while a procedure refuses it.
                  AND MAX(ID = holder_id AND (INFO LIKE 'SET GLOBAL %' OR INFO LIKE 'KILL %'
                    OR INFO LIKE 'SELECT COUNT(*) INTO armed %')) THEN 'event'
                WHEN MAX(ID = holder_id AND (INFO LIKE 'INSERT INTO mpp.%' OR INFO LIKE 'REPLACE INTO mpp.%'
                  OR INFO LIKE 'DELETE FROM mpp.%' OR INFO LIKE 'UPDATE mpp.armed SET %')) THEN 'procedure'
                ELSE 'unproven' END
              -- MariaDB shows the user name that a client claims before it has checked the password.
              FROM information_schema.PROCESSLIST WHERE COMMAND <> 'Change user';
            OPEN lock_holder;
            FETCH lock_holder INTO holder_kind;
            CLOSE lock_holder;
          END identify_holder;
        END IF;
        -- An unproven session of MPP will have left its procedure by the second check.
        SET holder_kind = IF(holder_kind = 'unproven' AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1, 'procedure', holder_kind);
        SET holder_kind = IF(holder_kind = 'unproven' AND checks = 2, 'foreign', holder_kind);
        SET is_held_by_mpp = holder_kind IS NOT NULL AND holder_kind IN ('manager', 'event', 'procedure');
        IF is_in_grace = 1 THEN
          SET is_in_grace = (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 0 AND NOT (is_held_by_mpp AND holder_id <> grace_session_id);
          SET SESSION sql_log_bin = 0;
          UPDATE mpp.armed SET grace_seen = UTC_TIMESTAMP(6),
            grace_until = IF(is_in_grace, grace_until, NULL);
        END IF;
        free_connections: BEGIN
          DECLARE idle_id BIGINT UNSIGNED;
          DECLARE attempts INT DEFAULT 0;
          IF holder_kind IS NULL AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1
              AND (SELECT COUNT(*) FROM information_schema.PROCESSLIST) >= @@GLOBAL.max_connections THEN
            WHILE attempts < 3 DO
              SET attempts = attempts + 1;
              SET idle_id = (SELECT ID FROM information_schema.PROCESSLIST
                WHERE COMMAND = 'Sleep' AND USER NOT IN ('mppfence', 'mpp')
                ORDER BY TIME DESC, ID LIMIT 1);
              IF idle_id IS NOT NULL THEN
                KILL idle_id;
              END IF;
            END WHILE;
          END IF;
        END free_connections;
        lock_response: BEGIN
          IF holder_kind = 'foreign' THEN
            SET saw_foreign_holder = 1;
            IF NOT (is_semi_sync AND EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
                WHERE ID = holder_id AND (STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%'))) THEN
              KILL holder_id;
            END IF;
          END IF;
          IF is_held_by_mpp OR is_in_grace = 1 OR (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1 THEN
            SET is_settled = 1;
          ELSEIF checks = 1 THEN
            DO SLEEP(0.25);
          END IF;
        END lock_response;
      END WHILE;
      SET is_suspended = is_in_grace;
    END lock_check;
    permit_check: BEGIN
      IF armed = 1 AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 0 AND NOT holder_kind <=> 'event' AND NOT holder_kind <=> 'procedure' THEN
        SELECT COUNT(*), COALESCE(MAX(permit_from <= UTC_TIMESTAMP(6)
            AND UTC_TIMESTAMP(6) < permit_from + INTERVAL permit_micros MICROSECOND), 0)
          INTO is_failsafe, has_permit FROM mpp.failsafe;
        SET is_suspended = is_suspended OR has_permit;
      END IF;
    END permit_check;
    single_site: BEGIN
      DECLARE listed_replicas VARCHAR(4000) DEFAULT '';
      DECLARE is_recently_verified, has_reconnected, rounds INT DEFAULT 0;
      DECLARE newest_id_before_kills BIGINT UNSIGNED DEFAULT 0;
      DECLARE dump_thread_id BIGINT UNSIGNED;
      DECLARE has_thread, is_recent_thread INT DEFAULT 0;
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
      -- SQLSTATE 24000: the cursor could not be opened.
      DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLSTATE '24000' SET has_thread = 0;
      IF armed = 1 AND is_suspended = 0 AND NOT is_held_by_mpp AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 0 THEN
        SELECT COALESCE(MAX(replica_list), ''), COALESCE(MAX(
            last_verified_at <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < last_verified_at + INTERVAL 5 SECOND), 0)
          INTO listed_replicas, is_recently_verified FROM mpp.fence_exemption, information_schema.global_status AS s
          WHERE s.VARIABLE_NAME = 'Uptime'
            AND ABS(TIMESTAMPDIFF(SECOND, server_started_at,
              UTC_TIMESTAMP() - INTERVAL CAST(CAST(s.VARIABLE_VALUE AS UNSIGNED) AS SIGNED) SECOND)) <= 3;
        SET is_only_server = listed_replicas = '-';
        IF is_only_server OR is_recently_verified = 1 THEN
          SET is_suspended = 1;
        ELSEIF listed_replicas <> '' THEN
          SELECT MAX(ID) INTO newest_id_before_kills FROM information_schema.PROCESSLIST;
          WHILE NOT has_reconnected AND is_recently_verified = 0 AND rounds < 20 AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 0 DO
            SET rounds = rounds + 1;
            SET has_thread = 1;
            OPEN dump_threads;
            FETCH dump_threads INTO dump_thread_id, is_recent_thread;
            WHILE has_thread DO
              IF dump_thread_id > newest_id_before_kills THEN
                SET has_reconnected = 1;
              ELSEIF rounds > 3 OR NOT is_recent_thread THEN
                KILL dump_thread_id;
              END IF;
              FETCH dump_threads INTO dump_thread_id, is_recent_thread;
            END WHILE;
            CLOSE dump_threads;
            IF NOT has_reconnected THEN
              DO SLEEP(0.1);
              SELECT COUNT(*) INTO is_recently_verified FROM mpp.fence_exemption
              WHERE last_verified_at <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < last_verified_at + INTERVAL 5 SECOND;
            END IF;
          END WHILE;
          IF has_reconnected THEN
            SET SESSION sql_log_bin = 0;
            UPDATE mpp.fence_exemption SET last_verified_at = UTC_TIMESTAMP(6);
          END IF;
          SET is_suspended = has_reconnected OR is_recently_verified;
        END IF;
      END IF;
    END single_site;
    binlog_check: BEGIN
      DECLARE write_count BIGINT;
      IF armed = 1 AND was_writable AND @@GLOBAL.log_bin THEN
        BEGIN
          DECLARE EXIT HANDLER FOR 1381 SET is_unlogged = 1, has_permit = 0, is_suspended = is_only_server;
          EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
        END;
      END IF;
      -- The run that holds the lock of write-baseline-mariadb.sql may end as soon as the server is fenced.
      IF is_unlogged THEN
        count_writes: BEGIN
          SET write_count = NULL;
          SET write_count = (
            SELECT IF(SUM(LEFT(VARIABLE_NAME, 4) <> 'COM_') = 5,
              SUM(CAST(VARIABLE_VALUE AS SIGNED) * IF(VARIABLE_NAME = 'EXECUTED_EVENTS', -1, 1)), NULL)
            FROM information_schema.GLOBAL_STATUS
            WHERE VARIABLE_NAME IN ('INNODB_MAX_TRX_ID', 'HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE', 'EXECUTED_EVENTS')
              OR (LEFT(VARIABLE_NAME, 4) = 'COM_' AND LEFT(VARIABLE_NAME, 9) NOT IN ('COM_SHOW_', 'COM_STMT_')
                AND SUBSTRING(VARIABLE_NAME, 5) NOT IN ('SELECT', 'DO', 'SET_OPTION', 'CALL_PROCEDURE', 'PREPARE_SQL',
                  'EXECUTE_SQL', 'EXECUTE_IMMEDIATE', 'DEALLOC_SQL', 'BEGIN', 'ROLLBACK', 'KILL', 'CHANGE_DB',
                  'ADMIN_COMMANDS', 'FLUSH', 'PURGE', 'PURGE_BEFORE_DATE')));
        END count_writes;
        SET logged_write_count = (SELECT write_count FROM information_schema.PROCESSLIST
          WHERE ID = IS_USED_LOCK(CONCAT('mpp_logged_', write_count)) AND CAST(USER AS BINARY) = 'mppfence'
            AND DB = 'mpp' AND COMMAND NOT IN ('Query', 'Execute', 'Change user'));
      END IF;
    END binlog_check;

    -- Fence the server if it may not.
    waiting_commits: BEGIN
      DECLARE attempts_left INT DEFAULT IF(is_held_by_mpp, 10, 1);
      DECLARE killed_sessions INT DEFAULT 0;
      IF armed = 1 AND is_suspended = 0 AND is_semi_sync AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 AND NOT holder_kind <=> 'manager' THEN
        SELECT VARIABLE_VALUE = 'ON' INTO is_semi_sync FROM information_schema.GLOBAL_STATUS
        WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_STATUS';
        WHILE is_semi_sync AND attempts_left > 0 AND killed_sessions = 0 AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 DO
          SET attempts_left = attempts_left - 1 + IF(is_held_by_mpp, SLEEP(0.02), 0);
          -- Loading a procedure waits without a timeout while a client locks mysql.proc. A run that is already
          -- fencing kills that client, so call nothing before there is such a run.
          IF EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
              WHERE INFO LIKE 'SET GLOBAL read_only%' AND STATE = 'Waiting for backup lock') THEN
            CALL mpp.kill_waiting_commits(killed_sessions);
          END IF;
        END WHILE;
      END IF;
    END waiting_commits;
    IF armed = 1 AND is_suspended = 0 AND NOT is_held_by_mpp AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 THEN
      fence_lock: BEGIN
        DECLARE holder_id BIGINT UNSIGNED;
        SET may_fence = GET_LOCK('mpp_lease', 0);
        IF may_fence IS NOT TRUE THEN
          -- The lock may have changed hands since it was checked.
          SET holder_id = IS_USED_LOCK('mpp_lease'), holder_kind = IF(saw_foreign_holder, 'foreign', NULL);
          identify_holder: BEGIN
            DECLARE lock_holder CURSOR FOR
              SELECT CASE
                WHEN MAX(ID <=> holder_id AND CAST(USER AS BINARY) <=> 'mpp') THEN 'manager'
                WHEN NOT MAX(ID <=> holder_id AND CAST(USER AS BINARY) <=> 'mppfence') THEN 'foreign'
                WHEN MAX(IF(ID = holder_id, COMMAND, NULL)) = MAX(IF(ID = CONNECTION_ID(), COMMAND, NULL))
                  -- An application's event looks the same while a procedure refuses it.
                  AND MAX(ID = holder_id AND (INFO LIKE 'SET GLOBAL %' OR INFO LIKE 'KILL %'
                    OR INFO LIKE 'SELECT COUNT(*) INTO armed %')) THEN 'event'
                WHEN MAX(ID = holder_id AND (INFO LIKE 'INSERT INTO mpp.%' OR INFO LIKE 'REPLACE INTO mpp.%'
                  OR INFO LIKE 'DELETE FROM mpp.%' OR INFO LIKE 'UPDATE mpp.armed SET %')) THEN 'procedure'
                ELSE 'unproven' END
              -- MariaDB shows the user name that a client claims before it has checked the password.
              FROM information_schema.PROCESSLIST WHERE COMMAND <> 'Change user';
            OPEN lock_holder;
            FETCH lock_holder INTO holder_kind;
            CLOSE lock_holder;
          END identify_holder;
          SET may_fence = holder_kind = 'foreign' OR (holder_kind = 'unproven' AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1);
        END IF;
      END fence_lock;
      IF may_fence THEN
        fence: BEGIN
          DECLARE client_id BIGINT UNSIGNED;
          -- The newest session at the start of this round, and of each of the two rounds before.
          DECLARE newest_id, previous_newest_id, overdue_id BIGINT UNSIGNED DEFAULT 0;
          DECLARE has_client, is_sleeping, pauses, rounds INT DEFAULT 0;
          DECLARE clients CURSOR FOR
            SELECT ID, STATE = 'User sleep' FROM information_schema.PROCESSLIST
            WHERE ID <> CONNECTION_ID()
              AND USER NOT IN ('system user', 'event_scheduler', 'mysql.session', 'mppfence')
              -- Killed is not excluded: MariaDB also shows it after KILL QUERY, until the client's next statement.
              AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon')
              AND (USER <> 'mpp' OR COALESCE(INFO, '') LIKE '%mpp.canary%')
              AND NOT (is_semi_sync AND COALESCE(STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%', 0))
              AND NOT (is_semi_sync AND rounds > 1 AND TIME_MS < 1500 AND ID > overdue_id)
            ORDER BY IF(STATE = 'User sleep', 1 + (INFO LIKE 'SELECT%' OR INFO LIKE 'DO %'), 0);
          -- SQLSTATE 24000: the cursor could not be opened.
          DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLSTATE '24000' SET has_client = 0;
          SET SESSION lock_wait_timeout = 0;
          -- The server may have been disarmed since this run began. If this read fails, armed stays 1.
          IF NOT is_armed_table_locked THEN
            SELECT COUNT(*) INTO armed FROM mpp.armed;
          END IF;
          IF armed = 0 THEN
            LEAVE fence;
          END IF;
          IF is_semi_sync THEN
            SET count_before_fence = (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
              WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_NO_TX');
          END IF;
          SET GLOBAL read_only = 1;
          WHILE (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 AND rounds < 30 DO
            SET rounds = rounds + 1;
            IF is_semi_sync THEN
              SET overdue_id = previous_newest_id, previous_newest_id = newest_id,
                newest_id = (SELECT MAX(ID) FROM information_schema.PROCESSLIST);
            END IF;
            SET has_client = 1;
            OPEN clients;
            FETCH clients INTO client_id, is_sleeping;
            WHILE has_client DO
              IF is_sleeping AND pauses < 50 THEN
                SET pauses = pauses + 1 + SLEEP(0.002);
                SET SESSION lock_wait_timeout = 0;
                SET GLOBAL read_only = 1;
              END IF;
              KILL client_id;
              FETCH clients INTO client_id, is_sleeping;
            END WHILE;
            CLOSE clients;
            CALL mpp.kill_outside_appliers(rounds > 1);
            IF rounds > 1 AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 THEN
              CALL mpp.kill_disguised_sessions();
            END IF;
            SET SESSION lock_wait_timeout = 1;
            SET GLOBAL read_only = 1;
          END WHILE;
          SET was_short_fence = rounds <= 1;
          -- The binary log may have failed since binlog-check-mariadb.sql tested it.
          BEGIN
            DECLARE EXIT HANDLER FOR 1381 SET is_unlogged = @@GLOBAL.log_bin;
            EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
          END;
        END fence;
      END IF;
      DO RELEASE_LOCK('mpp_lease');
    END IF;
    after_fence: BEGIN
      DECLARE write_count BIGINT;
      IF is_unlogged THEN
        IF (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1 THEN
          count_writes: BEGIN
            SET write_count = NULL;
            SET write_count = (
              SELECT IF(SUM(LEFT(VARIABLE_NAME, 4) <> 'COM_') = 5,
                SUM(CAST(VARIABLE_VALUE AS SIGNED) * IF(VARIABLE_NAME = 'EXECUTED_EVENTS', -1, 1)), NULL)
              FROM information_schema.GLOBAL_STATUS
              WHERE VARIABLE_NAME IN ('INNODB_MAX_TRX_ID', 'HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE', 'EXECUTED_EVENTS')
                OR (LEFT(VARIABLE_NAME, 4) = 'COM_' AND LEFT(VARIABLE_NAME, 9) NOT IN ('COM_SHOW_', 'COM_STMT_')
                  AND SUBSTRING(VARIABLE_NAME, 5) NOT IN ('SELECT', 'DO', 'SET_OPTION', 'CALL_PROCEDURE', 'PREPARE_SQL',
                    'EXECUTE_SQL', 'EXECUTE_IMMEDIATE', 'DEALLOC_SQL', 'BEGIN', 'ROLLBACK', 'KILL', 'CHANGE_DB',
                    'ADMIN_COMMANDS', 'FLUSH', 'PURGE', 'PURGE_BEFORE_DATE')));
          END count_writes;
        END IF;
        SET @mpp_was_idle = write_count = logged_write_count;
        SET SESSION lock_wait_timeout = 1;
        CALL mpp.record_binlog_failure();
      END IF;
      -- Disable application events, because events defined by root bypass read_only. Every run does so, because
      -- ALTER EVENT can fail on a lock, and a crash leaves the events enabled.
      IF armed = 1 AND NOT is_held_by_mpp AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1 THEN
        IF EXISTS (SELECT 1 FROM mysql.event WHERE db <> 'mpp' AND status = 'ENABLED') THEN
          CALL mpp.alter_events(0);
        END IF;
      END IF;
      -- Save the evidence for the loss report. The run that killed the waiting commits does so, or the run that
      -- fenced the server if there were none.
      IF @mpp_commits_without_ack IS NOT NULL OR count_before_fence IS NOT NULL THEN
        CALL mpp.record_fence(count_before_fence, was_short_fence);
        SET @mpp_commits_without_ack = NULL;
      END IF;
    END after_fence;
    outside_channels: BEGIN
      IF may_fence AND armed = 1 THEN
        CALL mpp.stop_outside_channels();
      END IF;
    END outside_channels;

    -- Do the work that must not delay a fence.
    IF @@GLOBAL.binlog_commit_wait_count DIV 1000 = 97 THEN
      pacing: BEGIN
        DECLARE own_micros, own_count BIGINT UNSIGNED;
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
        IF (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 0 AND (UNIX_TIMESTAMP() - @@GLOBAL.binlog_commit_wait_count) MOD 1000 <= 3 THEN
          LEAVE pacing;
        END IF;
        SELECT COALESCE(MAX(wait_micros), 0), COALESCE(MAX(wait_count), 0) INTO own_micros, own_count FROM mpp.pacing;
        SET GLOBAL binlog_commit_wait_count = own_count, GLOBAL binlog_commit_wait_usec = own_micros;
      END pacing;
    END IF;
    permit_renewal: BEGIN
      IF is_failsafe = 1 AND (is_held_by_mpp OR has_permit = 1) AND NOT is_repeat THEN
        CALL mpp.renew_permit();
      END IF;
    END permit_renewal;
    write_baseline: BEGIN
      DECLARE write_count BIGINT;
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
      IF has_permit = 1 AND NOT is_held_by_mpp AND NOT is_repeat THEN
        count_writes: BEGIN
          SET write_count = NULL;
          SET write_count = (
            SELECT IF(SUM(LEFT(VARIABLE_NAME, 4) <> 'COM_') = 5,
              SUM(CAST(VARIABLE_VALUE AS SIGNED) * IF(VARIABLE_NAME = 'EXECUTED_EVENTS', -1, 1)), NULL)
            FROM information_schema.GLOBAL_STATUS
            WHERE VARIABLE_NAME IN ('INNODB_MAX_TRX_ID', 'HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE', 'EXECUTED_EVENTS')
              OR (LEFT(VARIABLE_NAME, 4) = 'COM_' AND LEFT(VARIABLE_NAME, 9) NOT IN ('COM_SHOW_', 'COM_STMT_')
                AND SUBSTRING(VARIABLE_NAME, 5) NOT IN ('SELECT', 'DO', 'SET_OPTION', 'CALL_PROCEDURE', 'PREPARE_SQL',
                  'EXECUTE_SQL', 'EXECUTE_IMMEDIATE', 'DEALLOC_SQL', 'BEGIN', 'ROLLBACK', 'KILL', 'CHANGE_DB',
                  'ADMIN_COMMANDS', 'FLUSH', 'PURGE', 'PURGE_BEFORE_DATE')));
        END count_writes;
        IF NOT EXISTS (SELECT 1 FROM information_schema.PROCESSLIST WHERE USER NOT IN ('mppfence', 'mpp')
            AND COMMAND NOT IN ('Sleep', 'Daemon', 'Binlog Dump')) THEN
          EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
          DO GET_LOCK(CONCAT('mpp_logged_', write_count), 0);
        END IF;
      END IF;
    END write_baseline;
    eviction: BEGIN
      DECLARE should_stay, elapsed_seconds INT DEFAULT 0;
      SET should_stay = armed = 1 AND (may_fence OR @mpp_fence_query_id IS NOT NULL);
      WHILE should_stay AND elapsed_seconds < 180 AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1 DO
        SET SESSION long_query_time = 31536000;
        -- Leave if the query fails.
        SET should_stay = 0;
        SELECT NOT MAX(CAST(USER AS BINARY) <=> 'mpp' AND TIME < 2) AND EXISTS (SELECT 1 FROM mpp.armed)
          INTO should_stay FROM information_schema.PROCESSLIST;
        IF should_stay THEN
          SET elapsed_seconds = elapsed_seconds + 1 + SLEEP(1);
          IF elapsed_seconds MOD 10 = 0 THEN
            BEGIN
              -- A limit of 0 includes every session.
              DECLARE session_id_limit BIGINT UNSIGNED DEFAULT 0;
              DECLARE killed_sessions, busy_sessions INT DEFAULT 0;
              CALL mpp.kill_idle_writers(session_id_limit, killed_sessions, busy_sessions);
            END;
          END IF;
        END IF;
      END WHILE;
    END eviction;

    -- Repeat the run if no later run can take over.
    repeat_check: BEGIN
      IF (armed = 1 OR is_repeat) AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 THEN
        SET SESSION long_query_time = 31536000;
        DO SLEEP(IF(is_repeat, 0.9, 1.05));
        SELECT COUNT(*) > 0 INTO must_repeat FROM information_schema.PROCESSLIST
        WHERE USER = 'event_scheduler' AND STATE = 'Waiting for table level lock';
        IF armed = 1 AND must_repeat = 0 THEN
          -- Stay until a later run has come this far, if that run is blocked or may yet block in a procedure.
          SELECT is_armed_table_locked OR COALESCE(NOT MAX(COALESCE(INFO, '') LIKE 'DO SLEEP(IF(%is_repeat%')
              AND (MAX(STATE LIKE 'Waiting for table%') OR is_failsafe = 1), 0)
            INTO must_repeat FROM information_schema.PROCESSLIST
          WHERE USER = 'mppfence' AND ID > CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute')
            AND NOT ID <=> IS_USED_LOCK('mpp_ack_watcher');
        END IF;
      END IF;
    END repeat_check;
    SET is_repeat = must_repeat, was_armed = armed;
  END run; UNTIL is_repeat = 0 END REPEAT;
END
