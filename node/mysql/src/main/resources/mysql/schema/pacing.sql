-- Delays commits so that a standby can keep up (failover-budget).
--
--            delay                            group size that ends the delay early
--   MySQL    binlog_group_commit_sync_delay   binlog_group_commit_sync_no_delay_count
--   MariaDB  binlog_commit_wait_usec          binlog_commit_wait_count
--
-- While MPP delays commits, the group size is 97000 plus the last three digits of the Unix time of the last
-- renewal. No group is that large, so the value only marks and dates the delay. The dead-man event restores the
-- operator's values if the mark is more than 3 s old or the server is read-only. The mark disappears with the
-- delay when the server restarts, so a row of mpp.pacing from before a restart or restore is never used.

DELIMITER ;;

-- Sets or renews a delay of up to 50000 microseconds. With 0, or on a read-only server, restores the operator's
-- values instead. p_previous_micros is the result of the caller's last call, or NULL if it is unknown. A different
-- delay was set by the operator in the meantime, and is the one to restore. Returns the server's delay, or NULL if
-- MPP does not delay commits.
/*!80000 DROP PROCEDURE IF EXISTS mpp.pace_commits*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.pace_commits(
  IN p_micros BIGINT UNSIGNED, IN p_previous_micros BIGINT UNSIGNED)
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: delays commits for a few seconds'
BEGIN
  DECLARE saved_log_bin INT DEFAULT @@SESSION.sql_log_bin;
  DECLARE new_micros BIGINT UNSIGNED
    DEFAULT /*M! @@GLOBAL.binlog_commit_wait_usec*//*!80000 @@GLOBAL.binlog_group_commit_sync_delay*/;
  DECLARE new_count BIGINT UNSIGNED
    DEFAULT /*M! @@GLOBAL.binlog_commit_wait_count*//*!80000 @@GLOBAL.binlog_group_commit_sync_no_delay_count*/;
  DECLARE is_marked INT DEFAULT new_count DIV 1000 = 97;
  DECLARE has_own_delay INT DEFAULT COALESCE(new_micros = p_previous_micros, is_marked);
  DECLARE is_wanted INT DEFAULT p_micros > 0 AND ${read-only} = 0;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN
    SET SESSION sql_log_bin = saved_log_bin;
    RESIGNAL;
  END;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('pace_commits'); END IF;
  IF is_marked OR has_own_delay THEN
    SELECT IF(has_own_delay, COALESCE(MAX(wait_micros), 0), new_micros), IF(is_marked, COALESCE(MAX(wait_count), 0), new_count)
      INTO new_micros, new_count FROM mpp.pacing;
  END IF;
  IF is_wanted THEN
    IF NOT EXISTS (SELECT 1 FROM mpp.pacing WHERE wait_micros = new_micros AND wait_count = new_count) THEN
      SET SESSION sql_log_bin = 0;
      REPLACE INTO mpp.pacing (id, wait_micros, wait_count) VALUES (1, new_micros, new_count);
      SET SESSION sql_log_bin = saved_log_bin;
    END IF;
    -- Never shorten a delay that the operator applies to every group.
    SET new_micros = GREATEST(LEAST(p_micros, 50000), /*M! 0*//*!80000 IF(new_count = 0, new_micros, 0)*/),
      new_count = 97000 + UNIX_TIMESTAMP() MOD 1000;
  END IF;
  IF is_wanted OR is_marked OR has_own_delay THEN
    /*M! SET GLOBAL binlog_commit_wait_usec = new_micros, GLOBAL binlog_commit_wait_count = new_count; */
    /*!80000 SET GLOBAL binlog_group_commit_sync_no_delay_count = new_count,
      GLOBAL binlog_group_commit_sync_delay = new_micros; */
  END IF;
  SELECT IF(is_wanted, new_micros, NULL) AS micros;
END;;

DELIMITER ;
