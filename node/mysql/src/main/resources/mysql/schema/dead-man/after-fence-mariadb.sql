-- Completes a fence, whichever run performed it. The run no longer holds mpp_lease here.
after_fence: BEGIN
  DECLARE write_count BIGINT;
  IF is_unlogged THEN
    IF ${read-only} = 1 THEN
      SOURCE write-count-mariadb.sql;
    END IF;
    SET @mpp_was_idle = write_count = logged_write_count;
    SET SESSION lock_wait_timeout = 1;
    CALL mpp.record_binlog_failure();
  END IF;
  -- Disable application events, because events defined by root bypass read_only. Every run does so, because
  -- ALTER EVENT can fail on a lock, and a crash leaves the events enabled.
  IF armed = 1 AND NOT is_held_by_mpp AND ${read-only} = 1 THEN
    IF EXISTS (SELECT 1 FROM mysql.event WHERE db <> 'mpp' AND status = 'ENABLED') THEN
      CALL mpp.alter_events(0);
    END IF;
  END IF;
  -- Save the evidence for the loss report. The run that killed the waiting commits does so, or the run that
  -- fenced the server if there were none.
  IF @mpp_commits_without_ack IS NOT NULL OR count_before_fence IS NOT NULL THEN
    CALL mpp.record_fence(count_before_fence, was_short_fence);
    SET @mpp_commits_without_ack = NULL;
  END IF;
END after_fence;
