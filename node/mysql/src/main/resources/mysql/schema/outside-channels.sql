-- Procedures for named replication channels, which bring data from a source outside the service.
-- The DBA defines these channels. No procedure changes their source or reads their credentials.

DELIMITER ;;

-- Controls one named channel. The actions are:
--   'start': starts both threads.
--   'stop': stops both threads, but only on a read-only server. On a writable server, the applier may be
--      waiting for a semi-sync ACK on behalf of a group of client commits.
--   'stop receiver': stops the I/O thread.
--   'reset': discards the relay log of a stopped channel, and keeps its settings.
--
-- MariaDB cannot list its channels in SQL, so 'start' records the name for the dead-man event.
/*!80000 DROP PROCEDURE IF EXISTS mpp.control_outside_channel*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.control_outside_channel(
  IN p_name VARCHAR(64), IN p_action VARCHAR(32))
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: starts or stops replication from an outside source'
BEGIN
  DECLARE channel_clause TEXT DEFAULT CONCAT(/*!80000 'FOR CHANNEL ', */QUOTE(p_name));
  /*M! DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    RESIGNAL;
  END; */
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('control_outside_channel'); END IF;
  IF COALESCE(p_name, '') = '' THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'mpp.control_outside_channel: the channel needs a name';
  END IF;
  CASE p_action
    /*M! WHEN 'start' THEN
      SET SESSION sql_log_bin = 0;
      SET STATEMENT lock_wait_timeout = 1 FOR INSERT IGNORE INTO mpp.outside_channels (name) VALUES (p_name);
      SET SESSION sql_log_bin = saved_log_bin;
      EXECUTE IMMEDIATE CONCAT('START SLAVE ', channel_clause);
    WHEN 'stop receiver' THEN EXECUTE IMMEDIATE CONCAT('STOP SLAVE ', channel_clause, ' IO_THREAD');
    WHEN 'reset' THEN EXECUTE IMMEDIATE CONCAT('RESET SLAVE ', channel_clause); */
    /*!80000 WHEN 'start' THEN CALL mpp.execute_sql(CONCAT('START REPLICA ', channel_clause));
    WHEN 'stop receiver' THEN CALL mpp.execute_sql(CONCAT('STOP REPLICA IO_THREAD ', channel_clause));
    WHEN 'reset' THEN CALL mpp.execute_sql(CONCAT('RESET REPLICA ', channel_clause)); */
    WHEN 'stop' THEN CALL mpp.stop_outside_channel(p_name);
    ELSE SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'mpp.control_outside_channel: unknown argument';
  END CASE;
END;;

-- Internal: stops a named channel if the server is read-only.
/*!80000 DROP PROCEDURE IF EXISTS mpp.stop_outside_channel*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.stop_outside_channel(IN p_name VARCHAR(64))
SQL SECURITY INVOKER
COMMENT 'MPP: stops replication from an outside source'
BEGIN
  IF ${read-only} = 1 THEN
    /*M! EXECUTE IMMEDIATE CONCAT('STOP SLAVE ', QUOTE(p_name)); */
    /*!80000 BEGIN
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END; -- on failure, STOP REPLICA is only slower
      CALL mpp.abort_partial_transaction(p_name);
    END;
    CALL mpp.execute_sql(CONCAT('STOP REPLICA FOR CHANNEL ', QUOTE(p_name))); */
  END IF;
END;;

-- Internal: stops the named channels after a dead-man fence. The default channel keeps running, because a
-- replica would lose its relay log.
/*!80000 DROP PROCEDURE IF EXISTS mpp.stop_outside_channels*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.stop_outside_channels()
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: stops replication from all outside sources'
BEGIN
  DECLARE channel VARCHAR(64);
  DECLARE more INT DEFAULT 1;
  DECLARE channels CURSOR FOR /*M! SELECT name FROM mpp.outside_channels*/
    /*!80000 SELECT CHANNEL_NAME FROM performance_schema.replication_connection_status WHERE CHANNEL_NAME <> ''*/;
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET more = 0;
  OPEN channels;
  FETCH channels INTO channel;
  WHILE more = 1 DO
    BEGIN
      DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END; -- the channel may have been removed
      CALL mpp.stop_outside_channel(channel);
    END;
    FETCH channels INTO channel;
  END WHILE;
  CLOSE channels;
END;;

-- Internal: kills the appliers of named channels that are executing a statement, because a long one would
-- block a fence. The statement is rolled back, and the next ACTIVE server fetches it again. Commits are left
-- to mpp.kill_waiting_commits. MariaDB does not show an applier's channel, but the default channel does not
-- run on an ACTIVE server.
--
-- A MariaDB server on which MPP has never started a channel may have one that mpp.yml does not name, or may be
-- a replica that was made writable. Its appliers are killed only if the fence has already timed out once
-- (p_overdue), and only while their I/O threads run, because the relay log would otherwise be discarded.
/*!80000 DROP PROCEDURE IF EXISTS mpp.kill_outside_appliers*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.kill_outside_appliers(IN p_overdue INT)
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: kills appliers that block a fence'
BEGIN
  DECLARE target_id BIGINT UNSIGNED;
  DECLARE more INT DEFAULT 1;
  DECLARE appliers CURSOR FOR
    /*M! SELECT ID FROM information_schema.PROCESSLIST
    WHERE USER = 'system user' AND COMMAND IN ('Slave_SQL', 'Slave_worker')
      AND STATE NOT REGEXP '^Commit$|semi-sync ACK|has read all|Waiting for (work|prior|room|backup)'
      AND (EXISTS (SELECT 1 FROM mpp.outside_channels) OR (p_overdue AND (
        SELECT SUM(COMMAND = 'Slave_IO') >= SUM(COMMAND = 'Slave_SQL') FROM information_schema.PROCESSLIST)))
      -- The applier could become the leader of a client's group commit just before it is killed.
      AND NOT EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
        WHERE USER <> 'system user' AND STATE REGEXP '^Commit$|semi-sync ACK')*/
    /*!80000 SELECT t.PROCESSLIST_ID FROM performance_schema.replication_applier_status_by_worker AS w
    JOIN performance_schema.threads AS t ON t.THREAD_ID = w.THREAD_ID
    WHERE w.CHANNEL_NAME <> '' AND w.APPLYING_TRANSACTION <> ''*/;
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET more = 0;
  DECLARE CONTINUE HANDLER FOR 1094 BEGIN END; -- the thread has already exited
  OPEN appliers;
  FETCH appliers INTO target_id;
  WHILE more = 1 AND ${read-only} <> 1 DO
    KILL target_id;
    FETCH appliers INTO target_id;
  END WHILE;
  CLOSE appliers;
END;;

-- Lets MPP call mpp.kill_outside_appliers while its fence is blocked.
/*!80000 DROP PROCEDURE IF EXISTS mpp.interrupt_outside_channels*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.interrupt_outside_channels()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: kills appliers that block a fence'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('interrupt_outside_channels'); END IF;
  CALL mpp.kill_outside_appliers(0);
END;;

DELIMITER ;
