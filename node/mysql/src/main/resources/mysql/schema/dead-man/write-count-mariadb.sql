-- Sets write_count, which the including block declares, to a number that grows with every write. It is the sum of:
--   * InnoDB's transaction counter, which also grows at the commit of an older transaction. Reads leave it alone,
--     except when they load a table's statistics.
--   * The rows changed in any engine, except for the scheduler's update of mysql.event before each run.
--   * All statements that are not known to change nothing, which covers DDL.
-- The result is NULL if a counter is missing.
count_writes: BEGIN
  SET write_count = NULL;
  SET write_count = (
    SELECT IF(SUM(LEFT(VARIABLE_NAME, 4) <> 'COM_') = 5,
      SUM(CAST(VARIABLE_VALUE AS SIGNED) * IF(VARIABLE_NAME = 'EXECUTED_EVENTS', -1, 1)), NULL)
    FROM information_schema.GLOBAL_STATUS
    WHERE VARIABLE_NAME IN ('INNODB_MAX_TRX_ID', 'HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE', 'EXECUTED_EVENTS')
      OR (LEFT(VARIABLE_NAME, 4) = 'COM_' AND LEFT(VARIABLE_NAME, 9) NOT IN ('COM_SHOW_', 'COM_STMT_')
        AND SUBSTRING(VARIABLE_NAME, 5) NOT IN ('SELECT', 'DO', 'SET_OPTION', 'CALL_PROCEDURE', 'PREPARE_SQL',
          'EXECUTE_SQL', 'EXECUTE_IMMEDIATE', 'DEALLOC_SQL', 'BEGIN', 'ROLLBACK', 'KILL', 'CHANGE_DB',
          'ADMIN_COMMANDS', 'FLUSH', 'PURGE', 'PURGE_BEFORE_DATE')));
END count_writes;
