-- Publishes the count of writes at a moment when all of them were logged, for binlog-check-mariadb.sql in the next
-- run. The count is the name of a lock, because a row would be a write itself. The order matters: a statement that
-- was counted has ended before the process list is read, and therefore before the binary log is tested.
write_baseline: BEGIN
  DECLARE write_count BIGINT;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN END;
  IF has_permit = 1 AND NOT is_held_by_mpp AND NOT is_repeat THEN
    SOURCE write-count-mariadb.sql;
    IF NOT EXISTS (SELECT 1 FROM information_schema.PROCESSLIST WHERE USER NOT IN ('mppfence', '${manager.user}')
        AND COMMAND NOT IN ('Sleep', 'Daemon', 'Binlog Dump')) THEN
      EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
      DO GET_LOCK(CONCAT('mpp_logged_', write_count), 0);
    END IF;
  END IF;
END write_baseline;
