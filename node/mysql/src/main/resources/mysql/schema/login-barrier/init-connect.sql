-- The barrier itself: one SET statement, which even an account with an expired password may run. login-barrier.sql has
-- the argument, whose four kinds of evidence are numbered here. The text becomes one line inside a double-quoted string,
-- and must mean the same in every sql_mode, and in every client character set that includes ASCII.
SET STATEMENT max_statement_time = 0, sql_big_selects = 1, tmp_disk_table_size = 18446744073709551615, time_zone = '+00:00'
FOR SET @mpp_login = IF(
-- (2), (1), and MPP's own account, whose name is in hexadecimal so that it stays text.
  IS_USED_LOCK(CONCAT('mpp_acks_', FLOOR(@@timestamp * 10)))
    OR ${read-only} = 1 OR NOT @@GLOBAL.rpl_semi_sync_master_enabled
    OR LOCATE(X'MANAGER_PREFIX', CAST(USER() AS BINARY)) = 1,
  NULL,
-- Otherwise the login takes up to 60 rounds of two pauses, and the first round with evidence admits it. The rows of
-- JSON_TABLE are the loop. The server evaluates a subquery again only if its WHERE names n. The variable receives the
-- number of rounds.
  (SELECT n FROM JSON_TABLE(CONCAT('[0', REPEAT(',0', 60), ']'), '$[*]' COLUMNS (n FOR ORDINALITY)) AS rounds
  WHERE CASE
-- An overflow is the only way to fail here. The error log shows its text.
    WHEN n > 60 THEN ~0 + LENGTH(CONCAT('MPP refuses this login: commits have waited 30 s for a semi-sync ACK', n))
    WHEN n > 1 AND EXISTS (SELECT 1 FROM information_schema.SESSION_STATUS
        WHERE VARIABLE_NAME = 'THREADS_CONNECTED' AND VARIABLE_VALUE + n > @@GLOBAL.max_connections * 0.9 + n)
      THEN ~0 + LENGTH(CONCAT('MPP refuses this login: commits wait for a semi-sync ACK, and few connections are left', n))
-- Operands are evaluated from left to right, so this compares the start of the round with the time of its evidence.
-- Evidence from a round that included a freeze is not fresh.
    ELSE UNIX_TIMESTAMP(SYSDATE(6)) + 2 > IF(CASE
-- The first pause lets the ACKs and statements from before a freeze arrive. A pause that ran to its end yields 0.
      WHEN NOT (0 <=> CASE GET_LOCK('mpp_ack_watcher', 0.25)
        WHEN 0 THEN 0 WHEN 1 THEN RELEASE_LOCK('mpp_ack_watcher') * SLEEP(0.25) END) THEN 0
-- (2)
      WHEN IS_USED_LOCK(CONCAT('mpp_acks_', FLOOR(UNIX_TIMESTAMP(SYSDATE(6)) * 10))) THEN 1
-- (3) An anonymous or proxied login may not see the sessions that it can kill, so it needs an idle server.
      WHEN NOT EXISTS (SELECT 1 FROM information_schema.PROCESSLIST WHERE ID + n > 0
          AND LOCATE(CONCAT(USER, '@'), USER()) = 1 AND (STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%'))
        AND (SUBSTRING_INDEX(USER(), '@', 1) = SUBSTRING_INDEX(CURRENT_USER(), '@', 1)
          OR EXISTS (SELECT 1 FROM information_schema.SESSION_STATUS
            WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS' AND VARIABLE_VALUE + n = n)) THEN 1
-- (1) A system variable keeps its value throughout a statement, unlike the status.
      WHEN EXISTS (SELECT 1 FROM information_schema.SESSION_STATUS
        WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_STATUS' AND VARIABLE_VALUE LIKE IF(n, 'OFF', NULL)) THEN 1
-- (4) The count of commits with an ACK rises during the second pause. That pause averages 250 ms, and varies so that
-- the rounds cannot stay in step with the ACKs of a distant replica.
      ELSE (SELECT MAX(VARIABLE_VALUE + 0) FROM information_schema.SESSION_STATUS
          WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_YES_TX' AND VARIABLE_VALUE + n > 0)
        < IF(0 = CASE GET_LOCK('mpp_ack_watcher', 0.22 + n * 0.001)
            WHEN 0 THEN 0 WHEN 1 THEN RELEASE_LOCK('mpp_ack_watcher') * SLEEP(0.22 + n * 0.001) END,
          (SELECT MAX(VARIABLE_VALUE + 0) FROM information_schema.SESSION_STATUS
          WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_YES_TX' AND VARIABLE_VALUE + n > 0), NULL)
      END, UNIX_TIMESTAMP(SYSDATE(6)), NULL)
    END
  LIMIT 1))
