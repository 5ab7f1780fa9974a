-- The dead-man switch. Runs every second and, once armed, fences the server unless MPP holds the named
-- lock mpp_lease. The event is replaced in a single statement, so the server is never unprotected.
--
-- The blocks in dead-man/ are joined at installation. They are not procedures, because loading a procedure
-- can block. run-state.sql declares what one block passes to another; all other variables belong to one block.
-- The assembled events are in src/test/resources/dead-man-event.
--
-- A run never stops at an error. A failed statement is skipped, and so is an IF or WHILE whose condition fails.
-- Runs overlap, also with runs of the previous schema, and recognize each other by the text of the statements
-- that lock-holder.sql and the repeat blocks look for. Keep these statements, including their variable names.
DELIMITER ;;
/*!80000 CREATE DEFINER = 'mppfence'@'localhost' EVENT IF NOT EXISTS mpp.dead_man
ON SCHEDULE EVERY 1 SECOND ON COMPLETION PRESERVE DO SET @mpp = 1*/;;
/*M! CREATE OR REPLACE*//*!80000 ALTER*/ DEFINER = 'mppfence'@'localhost' EVENT mpp.dead_man
ON SCHEDULE EVERY 1 SECOND ON COMPLETION PRESERVE ENABLE
COMMENT 'MPP: read-only unless a manager holds mpp_lease'
DO BEGIN
  -- Only these variables keep their values when a run repeats.
  DECLARE is_repeat, was_armed INT DEFAULT 0;
  /*!80000 DECLARE last_run_at DATETIME; */
  REPEAT run: BEGIN
    SOURCE dead-man/run-state.sql;
    DECLARE CONTINUE HANDLER FOR NOT FOUND, SQLEXCEPTION BEGIN END;

    -- Prepare the run.
    SOURCE dead-man/session.sql;
    /*!80000 SOURCE dead-man/stalled-logins-mysql.sql; */
    SOURCE dead-man/armed-check.sql;
    SOURCE dead-man/listeners.sql;

    -- Decide whether the server may stay writable.
    SOURCE dead-man/lock-check.sql;
    SOURCE dead-man/permit-check.sql;
    SOURCE dead-man/single-site-check.sql;
    /*M! SOURCE dead-man/binlog-check-mariadb.sql; */

    -- Fence the server if it may not.
    /*M! SOURCE dead-man/waiting-commits-mariadb.sql; */
    /*M! SOURCE dead-man/fence-mariadb.sql; */
    /*M! SOURCE dead-man/after-fence-mariadb.sql; */
    /*!80000 SOURCE dead-man/fence-mysql.sql; */
    SOURCE dead-man/outside-channels.sql;

    -- Do the work that must not delay a fence.
    /*!80000 SOURCE dead-man/binlog-check-mysql.sql; */
    /*M! SOURCE dead-man/pacing-mariadb.sql; */
    /*!80000 SOURCE dead-man/pacing-mysql.sql; */
    SOURCE dead-man/permit-renewal.sql;
    /*M! SOURCE dead-man/write-baseline-mariadb.sql; */
    SOURCE dead-man/eviction.sql;

    -- Repeat the run if no later run can take over.
    /*M! SOURCE dead-man/repeat-mariadb.sql; */
    /*!80000 SOURCE dead-man/repeat-mysql.sql; */
    SET is_repeat = must_repeat, was_armed = armed;
  END run; UNTIL is_repeat = 0 END REPEAT;
END;;
DELIMITER ;
