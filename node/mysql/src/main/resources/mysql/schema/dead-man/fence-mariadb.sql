-- Makes a MariaDB server read-only:
--   1. Set read_only without waiting. On an idle server this takes about a millisecond.
--   2. If that fails, kill all clients and retry with a 1 s timeout, during which no write can start.
--      Killing a session in SLEEP() can take 2 s (see mpp.kill_sessions), so these sessions come last,
--      writers first. Before each of the first 50, pause 2 ms and retry read_only.
--   3. Leave commits that wait for a semi-sync ACK to the next run, which kills them while this run waits for
--      read_only (see waiting-commits-mariadb.sql). The pending statement also blocks the scheduler, so that run
--      starts after the first 1 s timeout. Meanwhile no commit succeeds without an ACK.
--   4. When an attempt times out, the writes that queued behind it all start to commit. A session could then
--      become the leader of a group between being listed and being killed. Later rounds therefore leave recent
--      statements to the next run too, unless their session has already survived a whole attempt with that run.
-- System threads and MPP sessions that are not writing are never killed. Replication threads are killed only if
-- they block the fence.
IF armed = 1 AND is_suspended = 0 AND NOT is_held_by_mpp AND ${read-only} <> 1 THEN
  SOURCE fence-lock.sql;
  IF may_fence THEN
    fence: BEGIN
      DECLARE client_id BIGINT UNSIGNED;
      -- The newest session at the start of this round, and of each of the two rounds before.
      DECLARE newest_id, previous_newest_id, overdue_id BIGINT UNSIGNED DEFAULT 0;
      DECLARE has_client, is_sleeping, pauses, rounds INT DEFAULT 0;
      DECLARE clients CURSOR FOR
        SELECT ID, STATE = 'User sleep' FROM information_schema.PROCESSLIST
        WHERE ID <> CONNECTION_ID()
          AND USER NOT IN ('system user', 'event_scheduler', 'mysql.session', 'mppfence')
          -- Killed is not excluded: MariaDB also shows it after KILL QUERY, until the client's next statement.
          AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Daemon')
          AND (USER <> '${manager.user}' OR COALESCE(INFO, '') LIKE '%mpp.canary%')
          AND NOT (is_semi_sync AND COALESCE(STATE = 'Commit' OR STATE LIKE '%semi-sync ACK%', 0))
          AND NOT (is_semi_sync AND rounds > 1 AND TIME_MS < 1500 AND ID > overdue_id)
        ORDER BY IF(STATE = 'User sleep', 1 + (INFO LIKE 'SELECT%' OR INFO LIKE 'DO %'), 0);
      -- SQLSTATE 24000: the cursor could not be opened.
      DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLSTATE '24000' SET has_client = 0;
      SET SESSION lock_wait_timeout = 0;
      -- The server may have been disarmed since this run began. If this read fails, armed stays 1.
      IF NOT is_armed_table_locked THEN
        SELECT COUNT(*) INTO armed FROM mpp.armed;
      END IF;
      IF armed = 0 THEN
        LEAVE fence;
      END IF;
      IF is_semi_sync THEN
        SET count_before_fence = (SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS
          WHERE VARIABLE_NAME = 'RPL_SEMI_SYNC_MASTER_NO_TX');
      END IF;
      SET GLOBAL read_only = 1;
      WHILE ${read-only} <> 1 AND rounds < 30 DO
        SET rounds = rounds + 1;
        IF is_semi_sync THEN
          SET overdue_id = previous_newest_id, previous_newest_id = newest_id,
            newest_id = (SELECT MAX(ID) FROM information_schema.PROCESSLIST);
        END IF;
        SET has_client = 1;
        OPEN clients;
        FETCH clients INTO client_id, is_sleeping;
        WHILE has_client DO
          IF is_sleeping AND pauses < 50 THEN
            SET pauses = pauses + 1 + SLEEP(0.002);
            SET SESSION lock_wait_timeout = 0;
            SET GLOBAL read_only = 1;
          END IF;
          KILL client_id;
          FETCH clients INTO client_id, is_sleeping;
        END WHILE;
        CLOSE clients;
        CALL mpp.kill_outside_appliers(rounds > 1);
        IF rounds > 1 AND ${read-only} <> 1 THEN
          CALL mpp.kill_disguised_sessions();
        END IF;
        SET SESSION lock_wait_timeout = 1;
        SET GLOBAL read_only = 1;
      END WHILE;
      SET was_short_fence = rounds <= 1;
      -- The binary log may have failed since binlog-check-mariadb.sql tested it.
      BEGIN
        DECLARE EXIT HANDLER FOR 1381 SET is_unlogged = @@GLOBAL.log_bin;
        EXECUTE IMMEDIATE 'DO BINLOG_GTID_POS(NULL, NULL)';
      END;
    END fence;
  END IF;
  DO RELEASE_LOCK('mpp_lease');
END IF;
