-- MariaDB: the login barrier (rule R39 in docs/safety.md).
--
-- Problem. A KILL ends a commit's wait for the semi-sync ACK, and the server then reports success for the whole
-- commit group. Drivers cancel a statement by logging in again and sending KILL, so an ordinary query timeout
-- during a network partition acknowledges commits that no replica has.
--
-- Argument. An account without CONNECTION ADMIN runs init_connect before its first statement, and can kill only its
-- own sessions. The barrier is the first statement of init_connect. It ends successfully only on fresh evidence that
-- the login can release no stalled commit:
--   1. The server is read-only, or semi-sync is off. No commit waits.
--   2. The watcher vouches for the current tenth of a second: at most 400 ms ago, no commit waited or an ACK arrived.
--   3. The login has paused, and its account has no committing session. This admits replicas and readers.
--   4. The login has itself seen an ACK arrive. This ends the wait if the watcher is missing or the replica is distant.
-- Without evidence the login waits, and finally fails. Every error fails the login too, and no timeout admits it.
--
-- A waiting login is not in the process list, so a fence neither kills it nor waits for it. The login gets in when
-- its account's last committing session has ended, and then finds nothing to release.
--
-- The watcher exists so that a login normally evaluates only built-in functions. Anything else refuses valid logins:
-- a stored function during a table lock, a compound statement with an expired password, the process list with a
-- full tmpdir, and a prepared statement at max_prepared_stmt_count.
--
-- Both pause by waiting for a named lock that another session keeps, and use SLEEP() only if that lock is free. A login
-- waits for the watcher's lock, and the watcher for mpp_ack_pause, which a session of the node holds. Frequent calls of
-- SLEEP() can stall the KILL of another sleeping session, such as the node's session that the dead-man event signals.
-- Never pause in MASTER_GTID_WAIT(): SET GLOBAL gtid_slave_pos frees memory that it uses, which crashes the server.

DELIMITER ;;

-- Internal: the watcher. Holds the named lock mpp_acks_<tick> for each tick, a tenth of a second of the server's clock,
-- for which it vouches. A watcher that is killed, blocked or frozen therefore stops vouching by itself.
--
-- One call lasts as long as the barrier, because a backup lock would keep the scheduler from starting another. It also
-- outlasts `mpp mysql prepare`, so a release that changes this procedure must end the running call. The watcher runs on
-- standbys too, so that it already vouches when a promotion ends. It reads no table and writes nothing.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.watch_acks()
SQL SECURITY INVOKER
COMMENT 'MPP: tells the login barrier that semi-sync ACKs arrive'
BEGIN
  -- Evidence is valid for its own tick and this many more.
  DECLARE valid_ticks INT DEFAULT 3;
  -- A longer gap between two samples is a freeze, or a step of the clock.
  DECLARE max_gap_ticks INT DEFAULT 5;
  -- After a freeze, old ACKs are still arriving and old statements are only starting to commit.
  DECLARE settling_ticks INT DEFAULT 3;
  DECLARE tick, previous_tick, awake_since BIGINT DEFAULT FLOOR(@@timestamp * 10);
  -- The latest tick at which commits are known not to have been stalled. A new watcher has seen nothing.
  DECLARE proven_tick BIGINT DEFAULT 0;
  -- The watcher holds the locks of these ticks and of all between them.
  DECLARE first_held BIGINT DEFAULT tick;
  DECLARE last_held BIGINT DEFAULT tick - 1;
  DECLARE waiting_count, acked_count, previous_acked_count BIGINT UNSIGNED;
  SET SESSION min_examined_row_limit = 4294967295, long_query_time = 31536000, sql_log_off = 1, max_statement_time = 0,
    sql_big_selects = 1, sql_select_limit = 1, tmp_memory_table_size = 16777216, max_heap_table_size = 16777216;
  WHILE LOCATE('mpp login barrier', @@GLOBAL.init_connect) DO
    take_sample: BEGIN
      SET previous_tick = tick, previous_acked_count = acked_count;
      SET tick = FLOOR(@@timestamp * 10), waiting_count = 0, acked_count = NULL;
      IF @@GLOBAL.rpl_semi_sync_master_enabled THEN
        -- These counters are global. GLOBAL_STATUS would also add up the counters of all sessions.
        SELECT MAX(IF(VARIABLE_NAME LIKE '%SESSIONS', VARIABLE_VALUE, NULL)),
          MAX(IF(VARIABLE_NAME LIKE '%TX', VARIABLE_VALUE, NULL))
        INTO waiting_count, acked_count FROM information_schema.SESSION_STATUS
        WHERE VARIABLE_NAME IN ('RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS', 'RPL_SEMI_SYNC_MASTER_YES_TX');
      END IF;
    END take_sample;
    weigh_evidence: BEGIN
      IF tick - previous_tick NOT BETWEEN 0 AND max_gap_ticks THEN
        SET awake_since = tick, proven_tick = 0;
      ELSEIF waiting_count = 0 AND tick >= awake_since + settling_ticks THEN
        SET proven_tick = tick;
      ELSEIF acked_count > previous_acked_count AND previous_tick >= awake_since + settling_ticks THEN
        -- The ACK may have arrived just after the previous sample.
        SET proven_tick = previous_tick;
      END IF;
    END weigh_evidence;
    release_old_locks: BEGIN
      -- The previous tick stays, for a login that has just read the clock.
      WHILE first_held <= last_held AND (first_held < tick - 1 OR proven_tick = 0) DO
        DO RELEASE_LOCK(CONCAT('mpp_acks_', first_held));
        SET first_held = first_held + 1;
      END WHILE;
      IF first_held > last_held THEN
        SET first_held = tick, last_held = tick - 1;
      END IF;
    END release_old_locks;
    vouch: WHILE last_held < proven_tick + valid_ticks DO
      SET last_held = last_held + 1;
      DO GET_LOCK(CONCAT('mpp_acks_', last_held), 0);
    END WHILE vouch;
    DO IF(GET_LOCK('mpp_ack_pause', 0.08), RELEASE_LOCK('mpp_ack_pause') + SLEEP(0.08), 0);
  END WHILE;
END */;;

-- Internal: puts the barrier in front of the operator's init_connect, or removes it. The operator's statements are kept
-- byte for byte, wherever they are. MariaDB forgets the setting at a restart. LoginBarrierText has the same pattern.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.write_login_barrier(IN p_enabled INT)
SQL SECURITY INVOKER
COMMENT 'MPP: adds the login barrier to init_connect, or removes it'
BEGIN
  -- The markers are comments, which cannot be written here in one piece.
  DECLARE start_marker VARBINARY(64) DEFAULT CONCAT('/', '* mpp login barrier *', '/');
  DECLARE end_marker VARBINARY(64) DEFAULT CONCAT('/', '* end of mpp login barrier *', '/');
  DECLARE barrier BLOB DEFAULT REPLACE(REGEXP_REPLACE("
    SOURCE login-barrier/init-connect.sql;
  ", '[[:space:]]+', ' '), 'MANAGER_PREFIX', HEX('${manager.user}@'));
  DECLARE old_value LONGBLOB DEFAULT @@GLOBAL.init_connect;
  DECLARE new_value LONGBLOB DEFAULT
    REGEXP_REPLACE(old_value, '(?s)/[*] mpp login barrier [*]/.*?/[*] end of mpp login barrier [*]/;?', X'');
  IF p_enabled THEN
    SET new_value = CONCAT(start_marker, barrier, end_marker, IF(LENGTH(new_value) = 0, '', ';'), new_value);
  END IF;
  IF new_value <> old_value THEN
    SET GLOBAL init_connect = new_value;
  END IF;
END */;;

-- Internal: creates the event that runs the watcher, which starts at once, or drops that event. The event restarts the
-- watcher while no node does so. It does nothing on a server without the barrier, such as a restored copy.
--
-- The barrier is safe without the watcher, so a lock on mysql.event must neither delay nor fail a promotion.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.schedule_ack_watcher(IN p_enabled INT)
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: creates or drops the event of the login barrier'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE saved_lock_wait_timeout BIGINT UNSIGNED DEFAULT @@SESSION.lock_wait_timeout;
  DECLARE saved_time_zone VARCHAR(64) DEFAULT @@SESSION.time_zone;
  SET SESSION sql_log_bin = 0, lock_wait_timeout = 0, time_zone = '+00:00';
  BEGIN
    DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
    IF p_enabled THEN
      -- A procedure can define an event's body only in dynamic SQL.
      EXECUTE IMMEDIATE "CREATE OR REPLACE DEFINER = mppfence@localhost EVENT mpp.ack_watcher
        ON SCHEDULE EVERY 1 MINUTE COMMENT 'MPP: runs the watcher of the login barrier'
        DO IF LOCATE('mpp login barrier', @@GLOBAL.init_connect) AND GET_LOCK('mpp_ack_watcher', 0) THEN
          CALL mpp.watch_acks();
        END IF";
    ELSE
      DROP EVENT IF EXISTS mpp.ack_watcher;
    END IF;
  END;
  SET SESSION sql_log_bin = saved_log_bin, lock_wait_timeout = saved_lock_wait_timeout, time_zone = saved_time_zone;
END */;;

-- Installs the barrier and starts a missing watcher, or removes both. Changes nothing if they are as requested.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.set_login_barrier(IN p_enabled INT)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: installs or removes the login barrier'
BEGIN
  DECLARE was_enabled INT DEFAULT LOCATE('mpp login barrier', @@GLOBAL.init_connect) > 0;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('set_login_barrier'); END IF;
  CALL mpp.write_login_barrier(p_enabled);
  -- The caller's session keeps the lock on which the watcher pauses.
  IF p_enabled AND IS_FREE_LOCK('mpp_ack_pause') THEN
    DO GET_LOCK('mpp_ack_pause', 0);
  END IF;
  IF IF(p_enabled, IS_FREE_LOCK('mpp_ack_watcher') AND @@GLOBAL.event_scheduler = 'ON', was_enabled) THEN
    CALL mpp.schedule_ack_watcher(p_enabled);
  END IF;
END */;;

DELIMITER ;
