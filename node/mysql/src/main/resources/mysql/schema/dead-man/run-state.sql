-- The results that one block passes to later blocks. Each repetition of a run starts with these defaults.

-- From armed-check.sql. armed is the number of rows in mpp.armed, so 1 means that the switch is armed. The lock
-- check and the fence read it again.
DECLARE armed, is_armed_table_readable, is_armed_table_locked INT DEFAULT 0;

-- From lock-check.sql. holder_kind describes the last holder of mpp_lease that was seen (see lock-holder.sql).
DECLARE holder_kind VARCHAR(16);
DECLARE is_held_by_mpp, saw_foreign_holder INT DEFAULT 0;
-- MySQL: whether an administrator holds the lock to install the schema.
/*!80000 DECLARE is_preparing INT DEFAULT 0; */

-- Whether the restart grace period, a permit or the single-site exemption suspends the switch.
DECLARE is_suspended INT DEFAULT 0;

-- From permit-check.sql.
DECLARE is_failsafe, has_permit INT DEFAULT 0;

-- From single-site-check.sql: whether no other server could replace this one.
DECLARE is_only_server INT DEFAULT 0;

-- From fence-lock.sql: whether this run has the right to fence.
DECLARE may_fence INT DEFAULT 0;

-- MariaDB: whether commits can wait for an ACK. waiting-commits-mariadb.sql corrects the value if semi-sync is
-- enabled but has fallen back to asynchronous replication.
/*M! DECLARE is_semi_sync INT DEFAULT @@GLOBAL.rpl_semi_sync_master_enabled; */
-- MariaDB: the state when the run began, and whether the server has been writable without its binary log.
/*M! DECLARE was_writable INT DEFAULT ${read-only} <> 1; */
/*M! DECLARE is_unlogged INT DEFAULT 0; */
-- From binlog-check-mariadb.sql: a count of writes that were all logged, or NULL if none is known.
/*M! DECLARE logged_write_count BIGINT; */
-- From fence-mariadb.sql, for mpp.record_fence: the count of commits without an ACK before the first attempt,
-- and whether at most one round of kills was needed.
/*M! DECLARE count_before_fence BIGINT UNSIGNED; */
/*M! DECLARE was_short_fence INT DEFAULT 1; */

-- From the repeat block.
DECLARE must_repeat INT DEFAULT 0;
