-- MariaDB's scheduler starts no events while a query reads mysql.event. On a writable server, each run therefore
-- waits a second and repeats if the scheduler is blocked. A run also repeats while later runs wait for a table:
-- without mpp.armed they may not know that the switch is armed, and without mysql.proc they never finish.
repeat_check: BEGIN
  IF (armed = 1 OR is_repeat) AND ${read-only} <> 1 THEN
    SET SESSION long_query_time = 31536000;
    DO SLEEP(IF(is_repeat, 0.9, 1.05));
    SELECT COUNT(*) > 0 INTO must_repeat FROM information_schema.PROCESSLIST
    WHERE USER = 'event_scheduler' AND STATE = 'Waiting for table level lock';
    IF armed = 1 AND must_repeat = 0 THEN
      -- Stay until a later run has come this far, if that run is blocked or may yet block in a procedure.
      SELECT is_armed_table_locked OR COALESCE(NOT MAX(COALESCE(INFO, '') LIKE 'DO SLEEP(IF(%is_repeat%')
          AND (MAX(STATE LIKE 'Waiting for table%') OR is_failsafe = 1), 0)
        INTO must_repeat FROM information_schema.PROCESSLIST
      WHERE USER = 'mppfence' AND ID > CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute')
        AND NOT ID <=> IS_USED_LOCK('mpp_ack_watcher');
    END IF;
  END IF;
END repeat_check;
