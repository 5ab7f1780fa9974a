-- Procedures that deal with sessions that hold MPP's locks or pose as MPP or a replica.

DELIMITER ;;

-- Internal: returns whether a session belongs to an administrator. Unlike the process list, MySQL's
-- performance schema names the login even while the session is in another account's routine or trigger.
/*!80000 DROP PROCEDURE IF EXISTS mpp.is_administrator_session*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.is_administrator_session(
  IN p_id BIGINT UNSIGNED, OUT is_administrator INT)
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: checks whether a session belongs to an administrator'
BEGIN
  DECLARE login_user, client_host VARBINARY(512);
  /*!80000 SELECT MAX(PROCESSLIST_USER), MAX(PROCESSLIST_HOST) INTO login_user, client_host
  FROM performance_schema.threads WHERE PROCESSLIST_ID = p_id; */
  IF login_user IS NULL THEN
    SELECT MAX(USER), MAX(REGEXP_REPLACE(HOST, '^[[:punct:]]?(?=.*])|]?:[0-9]+$', '')) INTO login_user, client_host
    FROM information_schema.PROCESSLIST WHERE ID = p_id;
  END IF;
  CALL mpp.is_authorized(login_user, client_host, NULL, is_administrator);
END;;

-- Kills the holder of one of MPP's named locks, which any account can take, and first the sessions of the
-- same user that wait for a named lock. Returns the holder as user@host, or an empty string if the lock is
-- free or its holder is spared:
--   - MPP and the dead-man event.
--   - An administrator. For mpp_lease, only one who runs prepare.sql on a read-only MySQL server.
--   - On MariaDB, a commit that may wait for a semi-sync ACK (see mpp.kill_waiting_commits).
/*!80000 DROP PROCEDURE IF EXISTS mpp.evict_lock_holder*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.evict_lock_holder(IN p_lock VARCHAR(64))
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: kills another account that holds a lock of MPP'
BEGIN
  DECLARE holder, target_id BIGINT UNSIGNED;
  DECLARE holder_user VARBINARY(512);
  DECLARE holder_name, evicted TEXT DEFAULT '';
  DECLARE is_administrator INT DEFAULT 0;
  DECLARE more INT DEFAULT 1;
  /*M! DECLARE semi_sync_on INT DEFAULT @@GLOBAL.rpl_semi_sync_master_enabled AND ${read-only} <> 1; */
  DECLARE sessions CURSOR FOR
    SELECT ID FROM information_schema.PROCESSLIST
    WHERE ID <> CONNECTION_ID() AND (ID = holder OR (STATE = 'User lock' AND CAST(USER AS BINARY) = holder_user))
      /*M! AND NOT (semi_sync_on AND COALESCE(STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%', 0))*/
    ORDER BY ID = holder;
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET more = 0;
  DECLARE CONTINUE HANDLER FOR 1094 BEGIN END; -- the session has already exited
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('evict_lock_holder'); END IF;
  SET holder = IS_USED_LOCK(p_lock);
  IF holder IS NOT NULL THEN
    SELECT MAX(USER), MAX(CONCAT(USER, '@', HOST)) INTO holder_user, holder_name
    FROM information_schema.PROCESSLIST WHERE ID = holder;
  END IF;
  IF holder_user NOT IN ('${manager.user}', 'mppfence', 'system user') THEN
    IF p_lock <> 'mpp_lease' /*!80000 OR (${read-only} = 1 AND holder <=> IS_USED_LOCK('mpp_prepare'))*/ THEN
      CALL mpp.is_administrator_session(holder, is_administrator);
    END IF;
    IF is_administrator IS NOT TRUE THEN
      OPEN sessions;
      FETCH sessions INTO target_id;
      WHILE more = 1 DO
        KILL target_id;
        SET evicted = IF(target_id = holder, holder_name, evicted);
        FETCH sessions INTO target_id;
      END WHILE;
      CLOSE sessions;
    END IF;
  END IF;
  SELECT evicted;
END;;

-- Internal: kills clients that look like sessions which a fence spares. Any client can send the command of a
-- replica or a daemon, and keeps that label in the process list for as long as it does not read the error.
/*!80000 DROP PROCEDURE IF EXISTS mpp.kill_disguised_sessions*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.kill_disguised_sessions()
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: kills clients that imitate replicas or system threads'
BEGIN
  DECLARE target_id BIGINT UNSIGNED;
  DECLARE more INT DEFAULT 1;
  DECLARE sessions CURSOR FOR
    SELECT ID FROM information_schema.PROCESSLIST
    WHERE COMMAND IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Killed')
      AND STATE IN ('Writing to net', 'Sending to client')
      AND NOT EXISTS (SELECT 1 FROM information_schema.USER_PRIVILEGES
        WHERE PRIVILEGE_TYPE = 'REPLICATION SLAVE' AND LOCATE(CONCAT(QUOTE(USER), '@'), GRANTEE) = 1);
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET more = 0;
  DECLARE CONTINUE HANDLER FOR 1094 BEGIN END; -- the session has already exited
  OPEN sessions;
  FETCH sessions INTO target_id;
  WHILE more = 1 DO
    KILL target_id;
    FETCH sessions INTO target_id;
  END WHILE;
  CLOSE sessions;
END;;

-- Lets MPP call mpp.kill_disguised_sessions when locks block a promotion.
/*!80000 DROP PROCEDURE IF EXISTS mpp.kill_false_replicas*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.kill_false_replicas()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: kills clients that imitate replicas or system threads'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('kill_false_replicas'); END IF;
  CALL mpp.kill_disguised_sessions();
END;;

DELIMITER ;
