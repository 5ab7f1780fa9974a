ALTER DEFINER = 'mppfence'@'localhost' EVENT mpp.dead_man
ON SCHEDULE EVERY 1 SECOND ON COMPLETION PRESERVE ENABLE
COMMENT 'MPP: read-only unless a manager holds mpp_lease'
DO BEGIN
  -- Only these variables keep their values when a run repeats.
  DECLARE is_repeat, was_armed INT DEFAULT 0;
  DECLARE last_run_at DATETIME;
  REPEAT run: BEGIN

    DECLARE armed, is_armed_table_readable, is_armed_table_locked INT DEFAULT 0;

    DECLARE holder_kind VARCHAR(16);
    DECLARE is_held_by_mpp, saw_foreign_holder INT DEFAULT 0;
    DECLARE is_preparing INT DEFAULT 0;

    DECLARE is_suspended INT DEFAULT 0;

    DECLARE is_failsafe, has_permit INT DEFAULT 0;

    DECLARE is_only_server INT DEFAULT 0;

    DECLARE may_fence INT DEFAULT 0;


    DECLARE must_repeat INT DEFAULT 0;
    DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLEXCEPTION BEGIN END;

    -- Prepare the run.
    session_setup: BEGIN
      SET SESSION min_examined_row_limit = 4294967295;
      SET SESSION autocommit = 1, sql_select_limit = 18446744073709551615, sql_big_selects = 1,
        sql_safe_updates = 0;
      SET SESSION TRANSACTION READ WRITE;
      SET SESSION lock_wait_timeout = 1, innodb_lock_wait_timeout = 1;
    END session_setup;
    stalled_logins: BEGIN
      DECLARE login_id BIGINT UNSIGNED;
      DECLARE has_login INT DEFAULT 1;
      DECLARE logins CURSOR FOR
        SELECT PROCESSLIST_ID FROM performance_schema.threads
        WHERE PROCESSLIST_COMMAND = 'Change user' AND EXISTS (SELECT 1 FROM performance_schema.threads
          WHERE NAME = 'thread/sql/event_worker' AND PROCESSLIST_DB = 'mpp' AND PROCESSLIST_STATE = 'executing'
            AND PROCESSLIST_TIME >= 1 AND PROCESSLIST_ID <> CONNECTION_ID());
      -- SQLSTATE 24000: the cursor could not be opened.
      DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLSTATE '24000' SET has_login = 0;
      OPEN logins;
      FETCH logins INTO login_id;
      WHILE has_login DO
        KILL login_id;
        FETCH logins INTO login_id;
      END WHILE;
      CLOSE logins;
    END stalled_logins;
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
            AND NOT MAX(USER <=> 'mppfence' AND ID < CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute'))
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
        SET GLOBAL super_read_only = NULL;
      END;
      OPEN listeners;
      FETCH listeners INTO listener_id;
      WHILE has_listener AND has_fence_privilege AND is_armed_table_readable DO
        KILL QUERY listener_id;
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
        lock_response: BEGIN
          -- Do not interrupt prepare.sql while read_only blocks the applications.
          SET is_preparing = (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1 AND holder_id <=> IS_USED_LOCK('mpp_prepare')
            AND holder_id IS NOT NULL;
          IF is_preparing AND NOT is_held_by_mpp THEN
            -- The call fails, and leaves the variable alone, while prepare.sql replaces the procedure.
            CALL mpp.is_administrator_session(holder_id, is_preparing);
          END IF;
          IF is_held_by_mpp OR is_in_grace = 1 OR is_preparing = 1
              OR ((CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1 AND @@GLOBAL.super_read_only = 1) THEN
            SET is_settled = 1;
          ELSEIF checks = 1 THEN
            DO SLEEP(0.25);
          ELSEIF holder_kind = 'foreign' THEN
            SET saw_foreign_holder = 1;
            KILL holder_id;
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
          INTO listed_replicas, is_recently_verified FROM mpp.fence_exemption, performance_schema.global_status AS s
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

    -- Fence the server if it may not.
    IF armed = 1 AND is_suspended = 0 AND is_preparing = 0 AND NOT is_held_by_mpp
        AND ((CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 OR @@GLOBAL.super_read_only = 0) THEN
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
          DECLARE has_client, killed_after_fence, rounds INT DEFAULT 0;
          DECLARE clients CURSOR FOR
            SELECT ID FROM information_schema.PROCESSLIST
            WHERE ID <> CONNECTION_ID()
              AND USER NOT IN ('system user', 'event_scheduler', 'mysql.session', 'mppfence')
              AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Killed')
              AND (rounds > 1 OR is_repeat OR COMMAND <> 'Sleep')
              AND (USER <> 'mpp' OR COALESCE(INFO, '') LIKE '%mpp.canary%');
          -- SQLSTATE 24000: the cursor could not be opened.
          DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLSTATE '24000' SET has_client = 0;
          -- The server may have been disarmed since this run began. If this read fails, armed stays 1.
          IF NOT is_armed_table_locked THEN
            SELECT COUNT(*) INTO armed FROM mpp.armed;
          END IF;
          IF armed = 0 THEN
            LEAVE fence;
          END IF;
          IF (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 1 THEN
            SET GLOBAL super_read_only = 1;
            SET killed_after_fence = 1;
          ELSEIF @@GLOBAL.super_read_only THEN
            -- Setting the variable again has no effect unless it is cleared first (see mpp.fence_server).
            SET GLOBAL super_read_only = 0;
          END IF;
          WHILE ((CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 OR NOT (@@GLOBAL.super_read_only AND killed_after_fence)) AND rounds < 30 DO
            SET killed_after_fence = @@GLOBAL.super_read_only;
            SET rounds = rounds + 1;
            SET has_client = 1;
            OPEN clients;
            FETCH clients INTO client_id;
            WHILE has_client DO
              KILL client_id;
              FETCH clients INTO client_id;
            END WHILE;
            CLOSE clients;
            CALL mpp.kill_outside_appliers(rounds > 1);
            IF rounds > 1 AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 THEN
              CALL mpp.kill_disguised_sessions();
            END IF;
            SET GLOBAL super_read_only = 1;
          END WHILE;
        END fence;
      END IF;
      DO RELEASE_LOCK('mpp_lease');
    END IF;
    outside_channels: BEGIN
      IF may_fence AND armed = 1 THEN
        CALL mpp.stop_outside_channels();
      END IF;
    END outside_channels;

    -- Do the work that must not delay a fence.
    binlog_check: BEGIN
      IF armed = 1 AND (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) <> 1 AND @@GLOBAL.binlog_error_action = 'IGNORE_ERROR'
          AND @@GLOBAL.log_bin AND NOT is_repeat THEN
        BEGIN
          DECLARE EXIT HANDLER FOR 1381 CALL mpp.record_binlog_failure();
          SHOW BINARY LOGS;
        END;
      END IF;
    END binlog_check;
    IF @@GLOBAL.binlog_group_commit_sync_no_delay_count DIV 1000 = 97 THEN
      pacing: BEGIN
        DECLARE own_micros, own_count BIGINT UNSIGNED;
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
        IF (CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1 WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END) = 0 AND (UNIX_TIMESTAMP() - @@GLOBAL.binlog_group_commit_sync_no_delay_count) MOD 1000 <= 3 THEN
          LEAVE pacing;
        END IF;
        SELECT COALESCE(MAX(wait_micros), 0), COALESCE(MAX(wait_count), 0) INTO own_micros, own_count FROM mpp.pacing;
        SET GLOBAL binlog_group_commit_sync_delay = own_micros,
          GLOBAL binlog_group_commit_sync_no_delay_count = own_count;
      END pacing;
    END IF;
    permit_renewal: BEGIN
      IF is_failsafe = 1 AND (is_held_by_mpp OR has_permit = 1) AND NOT is_repeat THEN
        CALL mpp.renew_permit();
      END IF;
    END permit_renewal;
    eviction: BEGIN
      DECLARE should_stay, elapsed_seconds INT DEFAULT 0;
      SET should_stay = armed = 1 AND may_fence;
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
        SELECT MAX(LAST_EXECUTED) INTO last_run_at FROM information_schema.EVENTS
        WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man';
        DO SLEEP(IF(is_repeat, 0.9, 1.05));
        SELECT COUNT(*) INTO must_repeat FROM information_schema.EVENTS
        WHERE EVENT_SCHEMA = 'mpp' AND EVENT_NAME = 'dead_man' AND STATUS = 'ENABLED'
          AND LAST_EXECUTED = last_run_at AND @@GLOBAL.event_scheduler = 'ON';
        IF armed = 1 AND must_repeat = 0 THEN
          -- Stay until a later run has come this far, if that run is blocked.
          SELECT is_armed_table_locked OR COALESCE(NOT MAX(COALESCE(INFO, '') LIKE 'DO SLEEP(IF(%is_repeat%')
              AND (MAX(STATE LIKE 'Waiting for table%')), 0)
            INTO must_repeat FROM information_schema.PROCESSLIST
          WHERE USER = 'mppfence' AND ID > CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute');
        END IF;
      END IF;
    END repeat_check;
    SET is_repeat = must_repeat, was_armed = armed;
  END run; UNTIL is_repeat = 0 END REPEAT;
END
