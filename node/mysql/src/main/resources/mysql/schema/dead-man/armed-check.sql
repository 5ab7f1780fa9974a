-- Reads whether the switch is armed. If mpp.armed cannot be read for any reason but a lock, the switch counts
-- as disarmed.
armed_check: BEGIN
  BEGIN
    DECLARE CONTINUE HANDLER FOR 1205 SET armed = was_armed, is_armed_table_locked = 1;
    -- Read no column here, so that an altered table disables only the grace period and not the fence.
    SELECT COUNT(*), 1 INTO armed, is_armed_table_readable FROM mpp.armed;
  END;
  IF is_armed_table_locked AND armed = 0 THEN
    -- The table may have been locked since the promotion. MPP's lock then shows that the server is managed.
    -- Only the oldest run draws this conclusion, because it will keep repeating.
    SELECT MAX(ID <=> IS_USED_LOCK('mpp_lease') AND CAST(USER AS BINARY) <=> '${manager.user}')
        AND NOT MAX(USER <=> 'mppfence' AND ID < CONNECTION_ID() AND COMMAND NOT IN ('Query', 'Execute')/*M!
          AND NOT ID <=> IS_USED_LOCK('mpp_ack_watcher')*/)
      INTO armed FROM information_schema.PROCESSLIST WHERE COMMAND <> 'Change user';
  END IF;
END armed_check;
