-- Connection pools reconnect to a fenced server until DNS has changed. While no node uses the server, the run
-- that fenced it therefore stays for three minutes, and kills idle clients every 10 s. On MariaDB, the
-- run that killed the waiting commits stays too, because the other run may be stopping a channel.
eviction: BEGIN
  DECLARE should_stay, elapsed_seconds INT DEFAULT 0;
  /*M! SET should_stay = armed = 1 AND (may_fence OR @mpp_fence_query_id IS NOT NULL); */
  /*!80000 SET should_stay = armed = 1 AND may_fence; */
  WHILE should_stay AND elapsed_seconds < 180 AND ${read-only} = 1 DO
    SET SESSION long_query_time = 31536000;
    -- Leave if the query fails.
    SET should_stay = 0;
    SELECT NOT MAX(CAST(USER AS BINARY) <=> '${manager.user}' AND TIME < 2) AND EXISTS (SELECT 1 FROM mpp.armed)
      INTO should_stay FROM information_schema.PROCESSLIST;
    IF should_stay THEN
      SET elapsed_seconds = elapsed_seconds + 1 + SLEEP(1);
      IF elapsed_seconds MOD 10 = 0 THEN
        BEGIN
          -- A limit of 0 includes every session.
          DECLARE session_id_limit BIGINT UNSIGNED DEFAULT 0;
          DECLARE killed_sessions, busy_sessions INT DEFAULT 0;
          CALL mpp.kill_idle_writers(session_id_limit, killed_sessions, busy_sessions);
        END;
      END IF;
    END IF;
  END WHILE;
END eviction;
