-- The single-site exemption suspends the switch while a listed replica is connected (see
-- mpp.set_fence_exemption). A dump thread can outlive its replica by minutes, so this block kills the dump threads
-- every 5 s and sees whether a replica reconnects. Each run decides for itself. A recent connection is left alone
-- for the first rounds, so that the previous run can see it.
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
  IF armed = 1 AND is_suspended = 0 AND NOT is_held_by_mpp AND ${read-only} = 0 THEN
    /*M! SELECT COALESCE(MAX(replica_list), ''), COALESCE(MAX(
        last_verified_at <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < last_verified_at + INTERVAL 5 SECOND), 0)
      INTO listed_replicas, is_recently_verified FROM mpp.fence_exemption, information_schema.global_status AS s
      WHERE s.VARIABLE_NAME = 'Uptime'
        AND ABS(TIMESTAMPDIFF(SECOND, server_started_at,
          UTC_TIMESTAMP() - INTERVAL CAST(CAST(s.VARIABLE_VALUE AS UNSIGNED) AS SIGNED) SECOND)) <= 3; */
    /*!80000 SELECT COALESCE(MAX(replica_list), ''), COALESCE(MAX(
        last_verified_at <= UTC_TIMESTAMP(6) AND UTC_TIMESTAMP(6) < last_verified_at + INTERVAL 5 SECOND), 0)
      INTO listed_replicas, is_recently_verified FROM mpp.fence_exemption, performance_schema.global_status AS s
      WHERE s.VARIABLE_NAME = 'Uptime'
        AND ABS(TIMESTAMPDIFF(SECOND, server_started_at,
          UTC_TIMESTAMP() - INTERVAL CAST(CAST(s.VARIABLE_VALUE AS UNSIGNED) AS SIGNED) SECOND)) <= 3; */
    SET is_only_server = listed_replicas = '-';
    IF is_only_server OR is_recently_verified = 1 THEN
      SET is_suspended = 1;
    ELSEIF listed_replicas <> '' THEN
      SELECT MAX(ID) INTO newest_id_before_kills FROM information_schema.PROCESSLIST;
      WHILE NOT has_reconnected AND is_recently_verified = 0 AND rounds < 20 AND ${read-only} = 0 DO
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
