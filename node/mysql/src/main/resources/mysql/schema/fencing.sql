-- Procedures that make a server read-only and disconnect its clients.

DELIMITER ;;

-- Makes the server read-only, and blocks until running writes finish. With do_fence = 0 the procedure does
-- nothing. MPP makes that call periodically to keep the procedure cached, so that a fence does not wait
-- for the disk.
/*!80000 DROP PROCEDURE IF EXISTS mpp.fence_server*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.fence_server(IN do_fence INT)
SQL SECURITY DEFINER
COMMENT 'MPP: makes the server read-only'
BEGIN
  /*M! DECLARE was_writable INT DEFAULT ${read-only} <> 1; */
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('fence_server'); END IF;
  IF do_fence THEN
    /*!80000 -- After SET PERSIST read_only = 0, the server starts writable with super_read_only on.
    -- Setting the variable again has no effect unless it is cleared first.
    IF @@GLOBAL.super_read_only AND ${read-only} <> 1 THEN SET GLOBAL super_read_only = 0; END IF; */
    /*M! SET GLOBAL read_only = 1; *//*!80000 SET GLOBAL super_read_only = 1; */
    /*M! -- The binary log may have failed since the last run of the dead-man event, which explains this test.
    IF was_writable AND @@GLOBAL.log_bin THEN BEGIN
      DECLARE EXIT HANDLER FOR 1381 CALL mpp.record_binlog_failure();
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
      EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
    END; END IF; */
  END IF;
END;;

-- Internal, MariaDB: kills client sessions, including commits that wait for a semi-sync ACK, and adds
-- their number to killed. MPP must not kill such commits in any other way.
--
-- The leader of a group commit waits for the ACK on behalf of the whole group. If the leader is killed,
-- the other members report success to their clients. Later groups queue behind the leader. The leader is
-- therefore killed last, and only while a SET GLOBAL read_only is pending, which keeps new writes from
-- joining a group. The pending statement must be the same throughout, because the dead-man event's
-- attempts time out after one second. A leader that waits for the disk looks like the other members, so
-- the oldest commit is killed last. The leader can also be the applier of an outside channel. Parallel
-- appliers are killed like clients, because each of their groups would otherwise wait for an ACK in turn.
--
-- Killing the leader increments Rpl_semi_sync_master_no_tx, even if the leader is not waiting yet.
-- @mpp_commits_without_ack receives the previous value, which tells MPP whether any client saw a commit
-- succeed without an ACK. @mpp_fence_query_id receives the pending statement.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.kill_waiting_commits(INOUT killed INT)
SQL SECURITY INVOKER
COMMENT 'MPP: kills commits that wait for a semi-sync ACK'
BEGIN
  DECLARE fence_query_id BIGINT DEFAULT (SELECT MIN(QUERY_ID) FROM information_schema.PROCESSLIST
    WHERE INFO LIKE 'SET GLOBAL read_only%' AND STATE = 'Waiting for backup lock');
  DECLARE is_leader_waiting INT DEFAULT EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
    WHERE STATE LIKE '%semi-sync ACK%');
  DECLARE oldest_commit_id BIGINT UNSIGNED DEFAULT IF(is_leader_waiting, NULL, (
    SELECT ID FROM information_schema.PROCESSLIST WHERE STATE = 'Commit' AND USER <> 'system user'
    ORDER BY TIME_MS DESC LIMIT 1));
  DECLARE commits_without_ack BIGINT UNSIGNED;
  DECLARE CONTINUE HANDLER FOR 1094 SET killed = killed - 1; -- the session has already exited
  FOR client IN (
    SELECT ID, STATE LIKE '%semi-sync ACK%' OR ID <=> oldest_commit_id AS is_leader
    FROM information_schema.PROCESSLIST
    WHERE fence_query_id IS NOT NULL AND ID <> CONNECTION_ID() AND USER <> 'event_scheduler'
      AND (USER <> 'system user' OR STATE LIKE '%semi-sync ACK%' OR (COMMAND = 'Slave_worker' AND is_leader_waiting))
      AND COMMAND NOT IN ('Binlog Dump', 'Daemon')
      AND (USER NOT IN ('${manager.user}', 'mppfence') OR STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%')
    ORDER BY STATE LIKE '%semi-sync ACK%', is_leader, STATE = 'Commit', TIME_MS) DO
    IF client.is_leader THEN
      BEGIN
        DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END;
        SET commits_without_ack = (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
          WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_NO_TX');
      END;
    END IF;
    IF client.is_leader IS NOT TRUE OR EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
        WHERE QUERY_ID = fence_query_id AND STATE = 'Waiting for backup lock') THEN
      SET @mpp_commits_without_ack = COALESCE(@mpp_commits_without_ack, commits_without_ack),
        @mpp_fence_query_id = fence_query_id;
      KILL client.ID;
      SET killed = killed + 1;
    END IF;
  END FOR;
END */;;

-- Internal, MariaDB: merges a count of commits without an ACK into mpp.fence_record, and returns the saved count
-- in p_count. With NULL, the procedure only reads the record.
--
-- The node and several runs of the dead-man event can all kill commits for one fence. Each reads a count that
-- the earlier kills have raised, so the lowest count is kept. The record belongs to the same fence until the
-- server commits a transaction of its own. Heartbeats and outside channels can still commit after a fence.
--
-- Nothing is saved if a second replica sends ACKs, or if a restart has reset the counter since the promotion.
-- A restart cannot be ruled out if the clock is before the promotion, or before the start, when Uptime wraps around.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.merge_fence_record(INOUT p_count BIGINT UNSIGNED)
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: keeps the lowest count of commits without an ACK for a fence'
BEGIN
  DECLARE other_gtids TEXT DEFAULT CONCAT(
    '(?<![0-9])((1[7-9]|20)[0-9]{8}-[0-9]+|[0-9]+-(?!', @@GLOBAL.server_id, '-)[0-9]+)-[0-9]+,');
  DECLARE binlog_state TEXT DEFAULT @@GLOBAL.gtid_binlog_state;
  DECLARE own_gtids BLOB DEFAULT REGEXP_REPLACE(CONCAT(binlog_state, ','), other_gtids, '');
  DECLARE uptime, acking_replicas BIGINT UNSIGNED;
  DECLARE checked_at DECIMAL(20, 6);
  IF p_count IS NOT NULL AND ${read-only} = 1 THEN
    SELECT UNIX_TIMESTAMP(NOW(6)), MAX(IF(VARIABLE_NAME = 'UPTIME', VARIABLE_VALUE, NULL)),
      MAX(IF(VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_CLIENTS', VARIABLE_VALUE, NULL))
    INTO checked_at, uptime, acking_replicas FROM information_schema.GLOBAL_STATUS;
    IF acking_replicas <= 1 AND uptime <= checked_at AND EXISTS (SELECT 1 FROM mpp.armed
        WHERE UNIX_TIMESTAMP(at) BETWEEN TRUNCATE(checked_at, 0) - uptime AND checked_at) THEN
      SET STATEMENT sql_log_bin = 0, lock_wait_timeout = 1, innodb_lock_wait_timeout = 1 FOR
      INSERT INTO mpp.fence_record (id, commits_without_ack, gtid_position) VALUES (1, p_count, binlog_state)
      ON DUPLICATE KEY UPDATE
        commits_without_ack = IF(REGEXP_REPLACE(CONCAT(gtid_position, ','), other_gtids, '') = own_gtids,
          LEAST(commits_without_ack, p_count), p_count),
        gtid_position = binlog_state;
    END IF;
  END IF;
  SELECT MAX(commits_without_ack) INTO p_count FROM mpp.fence_record
  WHERE REGEXP_REPLACE(CONCAT(gtid_position, ','), other_gtids, '') = own_gtids;
END */;;

-- MariaDB: saves the count that the node's fence read before it killed the waiting commits.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.record_node_fence(IN p_count BIGINT UNSIGNED)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: saves the count of commits without an ACK after a fence by the node'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('record_node_fence'); END IF;
  CALL mpp.merge_fence_record(p_count);
END */;;

-- Internal, MariaDB: completes the kills of mpp.kill_waiting_commits in this session, and saves the count of
-- commits without an ACK that preceded them, for the loss report. The dead-man event calls this procedure
-- without a lock. The procedure writes only when the server is already read-only, so it cannot delay a fence.
--
-- Kills raise the count. That is harmless if the killed commits ended while the same SET GLOBAL read_only was
-- pending. The kills are therefore repeated during that statement, because an applier can lead a further group.
-- If the statement times out nevertheless, for example during a rollback, clients can write again. The count
-- is then saved only if the count after the kills is the final one, or the one that a later run or the node
-- has saved.
--
-- The run that fenced the server kills no waiting commit, and passes the count from before its first attempt.
-- It saves the current count if that is unchanged, or if the fence was too short for another run to help.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.record_fence(
  IN p_count_before_fence BIGINT UNSIGNED, IN p_was_short INT)
MODIFIES SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: saves the count of commits without an ACK after a fence'
BEGIN
  DECLARE fence_query_id BIGINT DEFAULT @mpp_fence_query_id;
  DECLARE count_before_kills BIGINT UNSIGNED DEFAULT @mpp_commits_without_ack;
  DECLARE is_pending INT DEFAULT count_before_kills IS NOT NULL;
  DECLARE polls, killed, is_committing, is_leader_waiting, is_proven INT DEFAULT 0;
  DECLARE current_count, count_after_kills, saved_count BIGINT UNSIGNED;
  SET SESSION sql_log_bin = 0, lock_wait_timeout = 1, innodb_lock_wait_timeout = 1;
  WHILE is_pending AND polls < 250 AND ${read-only} <> 1 DO
    SET polls = polls + 1 + SLEEP(0.02);
    SELECT MAX(STATE <=> 'Commit'), COALESCE(MAX(STATE LIKE '%semi-sync ACK%'), 0)
    INTO is_committing, is_leader_waiting FROM information_schema.PROCESSLIST;
    SET current_count = (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
      WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_NO_TX');
    -- INFO would be NULL whenever the session is busy.
    SET is_pending = EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
      WHERE QUERY_ID = fence_query_id AND STATE = 'Waiting for backup lock');
    IF is_pending AND is_leader_waiting THEN
      SET count_after_kills = NULL;
      CALL mpp.kill_waiting_commits(killed);
    ELSEIF is_pending AND NOT is_committing THEN
      SET count_after_kills = current_count;
    ELSEIF NOT is_pending AND ${read-only} <> 1 THEN
      -- The statement waits for two locks in turn, and then still has to set the variable.
      SET is_pending = EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
        WHERE QUERY_ID = fence_query_id AND COMMAND <> 'Sleep' AND COALESCE(INFO LIKE 'SET GLOBAL read_only%', 1));
    END IF;
  END WHILE;
  IF NOT @mpp_fence_query_id <=> fence_query_id THEN
    SET count_before_kills = NULL, count_after_kills = NULL;
  END IF;
  SET is_proven = count_before_kills IS NOT NULL AND count_after_kills IS NULL AND ${read-only} = 1, polls = 0;
  WHILE count_after_kills IS NOT NULL AND polls < 400 AND ${read-only} <> 1 DO
    SET polls = polls + 1 + SLEEP(0.1);
  END WHILE;
  SET polls = 0;
  WHILE polls < 20 AND ${read-only} = 1 DO
    SET saved_count = NULL, current_count = (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
      WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_NO_TX');
    CALL mpp.merge_fence_record(saved_count);
    SET is_proven = is_proven OR count_after_kills IN (current_count, saved_count);
    IF is_proven OR count_after_kills IS NULL THEN
      SET polls = 20;
    ELSE
      SET polls = polls + 1 + SLEEP(0.1);
    END IF;
  END WHILE;
  IF is_proven THEN
    CALL mpp.merge_fence_record(count_before_kills);
  ELSEIF ${read-only} = 1 AND (current_count = p_count_before_fence OR (p_was_short AND count_before_kills IS NULL)) THEN
    CALL mpp.merge_fence_record(current_count);
  END IF;
END */;;

-- Kills the sessions in a comma-separated list of IDs, and returns the number killed.
--
-- MariaDB: replication threads are skipped, because killing only the applier would leave received
-- transactions unapplied. While the server is writable and semi-sync is on, committing sessions are left
-- to mpp.kill_waiting_commits. That procedure runs only for a fence (@mpp_is_fencing), because any other
-- caller would discard the count that the loss report needs.
--
-- MariaDB: all sessions in SLEEP() share a mutex, and a KILL can stall for 2 s if the
-- previously killed session still holds it. A short SLEEP() after each such kill waits for the mutex. At
-- most 50 kills get this pause, so that thousands of sleeping sessions cannot delay the fence.
--
-- MySQL: a session that runs prepare.sql on a read-only server is skipped, because a KILL during GRANT can
-- deadlock the server (in 8.0.33 they take the session mutex and the ACL lock in opposite order). Any
-- account can take mpp_prepare, so the lock protects only accounts that could clear super_read_only
-- anyway.
/*!80000 DROP PROCEDURE IF EXISTS mpp.kill_sessions*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.kill_sessions(
  IN ids LONGTEXT CHARACTER SET latin1)
SQL SECURITY DEFINER
COMMENT 'MPP: kills the listed sessions'
BEGIN
  DECLARE killed INT DEFAULT 0;
  DECLARE target_id BIGINT UNSIGNED;
  DECLARE list_offset INT DEFAULT 1;
  DECLARE next_comma INT;
  /*M! DECLARE replication_ids, sleeping_ids, committing_ids LONGTEXT CHARACTER SET latin1;
  DECLARE semi_sync_on INT DEFAULT @@GLOBAL.rpl_semi_sync_master_enabled AND ${read-only} <> 1; */
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('kill_sessions'); END IF;
  /*M! BEGIN
    DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END;
    IF semi_sync_on THEN
      SELECT VARIABLE_VALUE = 'ON' INTO semi_sync_on FROM information_schema.GLOBAL_STATUS
      WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_STATUS';
    END IF;
    SELECT GROUP_CONCAT(IF(USER = 'system user' OR COMMAND LIKE 'Binlog Dump%', ID, NULL)),
      SUBSTRING_INDEX(GROUP_CONCAT(IF(STATE = 'User sleep', ID, NULL)), ',', 50),
      GROUP_CONCAT(IF(semi_sync_on AND (STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%'), ID, NULL))
      INTO replication_ids, sleeping_ids, committing_ids FROM information_schema.PROCESSLIST;
  END; */
  WHILE list_offset > 0 AND list_offset <= COALESCE(LENGTH(ids), 0) DO
    SET next_comma = LOCATE(',', ids, list_offset);
    SET target_id = SUBSTRING(ids, list_offset, IF(next_comma = 0, 20, next_comma - list_offset));
    SET list_offset = IF(next_comma = 0, 0, next_comma + 1);
    BEGIN
      /*!80000 DECLARE is_preparing INT DEFAULT 0; */
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
      /*!80000 IF ${read-only} = 1 AND target_id <=> IS_USED_LOCK('mpp_prepare') THEN
        CALL mpp.is_administrator_session(target_id, is_preparing);
      END IF; */
      IF NOT /*M! FIND_IN_SET(target_id, CONCAT_WS(',', replication_ids, committing_ids))*//*!80000 is_preparing*/ THEN
        KILL target_id;
        SET killed = killed + 1;
        /*M! DO IF(FIND_IN_SET(target_id, sleeping_ids), SLEEP(0.002), 0); */
      END IF;
    END;
  END WHILE;
  /*M! IF @mpp_is_fencing AND committing_ids IS NOT NULL AND NOT ids <=> '' THEN
    CALL mpp.kill_waiting_commits(killed);
  END IF; */
  SELECT killed;
END;;

-- Internal: on a read-only server, kills idle sessions of accounts with write privileges, so that connection pools
-- reconnect to the ACTIVE server. Considers session IDs up to up_to; 0 means all current sessions. Skips
-- Unix socket connections and mpp commands, which hold the lock mpp_command_<ID>. Returns the number of
-- sessions killed, and the number that remain because they are running a statement or have an open
-- transaction.
/*!80000 DROP PROCEDURE IF EXISTS mpp.kill_idle_writers*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.kill_idle_writers(
  INOUT up_to BIGINT UNSIGNED, OUT killed INT, OUT busy INT)
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: kills idle sessions of accounts that can write'
BEGIN
  DECLARE more INT DEFAULT 1;
  DECLARE target_id BIGINT UNSIGNED;
  DECLARE idle INT;
  DECLARE clients CURSOR FOR
    WITH RECURSIVE writer (name) AS (
      SELECT User FROM mysql.user
      WHERE 'Y' IN (Insert_priv, Update_priv, Delete_priv, Create_priv, Drop_priv, Execute_priv)
      UNION SELECT User FROM mysql.db
      WHERE Db NOT IN ('mysql', 'mpp', 'sys') AND NOT (User IN ('', 'PUBLIC') AND Db LIKE 'test%')
        AND 'Y' IN (Insert_priv, Update_priv, Delete_priv, Create_priv, Drop_priv, Execute_priv)
      UNION SELECT User FROM mysql.tables_priv
      WHERE Db NOT IN ('mysql', 'mpp', 'sys') AND CONCAT(Table_priv, Column_priv) REGEXP 'Insert|Update|Delete|Create|Drop'
      UNION SELECT User FROM mysql.procs_priv
      WHERE Db NOT IN ('mysql', 'mpp', 'sys') AND FIND_IN_SET('Execute', Proc_priv)
      /*M! UNION SELECT r.User FROM mysql.roles_mapping AS r JOIN writer ON r.Role = writer.name*/
      /*!80000 UNION SELECT r.TO_USER FROM mysql.role_edges AS r JOIN writer ON r.FROM_USER = writer.name*/)
    SELECT p.ID, p.COMMAND = 'Sleep' AND t.trx_id IS NULL
    FROM information_schema.PROCESSLIST AS p
    LEFT JOIN information_schema.INNODB_TRX AS t ON t.trx_mysql_thread_id = p.ID
    WHERE p.ID <= up_to AND p.ID <> CONNECTION_ID() AND p.HOST LIKE '%:%'
      AND p.USER NOT IN ('system user', 'event_scheduler', 'mysql.session', 'mppfence', '${manager.user}')
      AND p.COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Killed')
      AND NOT IS_USED_LOCK(CONCAT('mpp_command_', p.ID)) <=> p.ID
      AND EXISTS (SELECT 1 FROM writer WHERE /*M! name IN (p.USER, 'PUBLIC')*/
        /*!80000 name <> '' AND (name = CONVERT(p.USER USING utf8mb3) COLLATE utf8mb3_bin
          OR LOCATE(name, @@GLOBAL.mandatory_roles))*/);
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET more = 0;
  SET killed = 0, busy = 0;
  -- Session IDs start again at 1 after a server restart.
  SELECT IF(up_to = 0, MAX(ID), LEAST(up_to, MAX(ID))) INTO up_to FROM information_schema.PROCESSLIST;
  OPEN clients;
  FETCH clients INTO target_id, idle;
  WHILE more = 1 AND ${read-only} = 1 DO
    SET busy = busy + 1;
    -- An mpp command may have taken its lock since the cursor was opened. Holding the lock here prevents
    -- that race.
    DO IF(idle, GET_LOCK(CONCAT('mpp_command_', target_id), 0), 0);
    IF idle AND NOT IS_USED_LOCK(CONCAT('mpp_command_', target_id)) <=> target_id THEN
      BEGIN
        DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
        SET busy = busy - 1;
        KILL target_id;
        SET killed = killed + 1;
      END;
      DO RELEASE_LOCK(CONCAT('mpp_command_', target_id));
    END IF;
    FETCH clients INTO target_id, idle;
  END WHILE;
  CLOSE clients;
END;;

-- Lets MPP call mpp.kill_idle_writers.
/*!80000 DROP PROCEDURE IF EXISTS mpp.kill_idle_clients*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.kill_idle_clients(IN up_to BIGINT UNSIGNED)
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: kills idle client sessions on a read-only server'
BEGIN
  DECLARE killed, busy INT;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('kill_idle_clients'); END IF;
  CALL mpp.kill_idle_writers(up_to, killed, busy);
  SELECT up_to, killed, busy, ${read-only} = 1 AS closed;
END;;

-- MySQL: sets offline_mode, in which only administrators can connect.
/*!80000 DROP PROCEDURE IF EXISTS mpp.set_offline_mode*/;;
/*!80000 CREATE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.set_offline_mode(IN p_enabled INT)
SQL SECURITY DEFINER
COMMENT 'MPP: sets offline_mode'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('set_offline_mode'); END IF;
  SET GLOBAL offline_mode = p_enabled;
END */;;

DELIMITER ;
