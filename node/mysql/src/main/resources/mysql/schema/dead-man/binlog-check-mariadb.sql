-- After an error, MariaDB continues without its binary log. That ends whatever suspends the switch, unless no
-- other server could take over; after-fence-mariadb.sql then saves the fact. MariaDB rejects BINLOG_GTID_POS() as
-- soon as it parses the call, so the test is dynamic SQL. It takes no lock, and precedes the fence.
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
    SOURCE write-count-mariadb.sql;
    SET logged_write_count = (SELECT write_count FROM information_schema.PROCESSLIST
      WHERE ID = IS_USED_LOCK(CONCAT('mpp_logged_', write_count)) AND CAST(USER AS BINARY) = 'mppfence'
        AND DB = 'mpp' AND COMMAND NOT IN ('Query', 'Execute', 'Change user'));
  END IF;
END binlog_check;
