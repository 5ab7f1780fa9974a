-- The privileges that the accounts of base/accounts.sql need only on pool members.

-- The manager account.
--   CONNECTION_ADMIN (MySQL): connect despite max_connections and offline_mode.
--   SYSTEM_USER (MySQL): prevent regular accounts from killing MPP's sessions.
--   XA_RECOVER_ADMIN (MySQL): list prepared XA transactions, which can still commit after a fence.
/*!80000 GRANT CONNECTION_ADMIN, SYSTEM_USER, XA_RECOVER_ADMIN ON *.* TO '${manager.user}'@'${manager.host}'*/;
GRANT SELECT, INSERT, UPDATE, DELETE ON mpp.canary TO '${manager.user}'@'${manager.host}';
GRANT SELECT ON mpp.armed TO '${manager.user}'@'${manager.host}';
GRANT SELECT ON mpp.fence_exemption TO '${manager.user}'@'${manager.host}';
GRANT SELECT ON mpp.failsafe TO '${manager.user}'@'${manager.host}';
GRANT SELECT ON mpp.binlog_failure TO '${manager.user}'@'${manager.host}';
GRANT SELECT ON mpp.revert_check TO '${manager.user}'@'${manager.host}';
GRANT SELECT ON mpp.emptied_tables TO '${manager.user}'@'${manager.host}';
/*M! GRANT SELECT ON mpp.fence_record TO '${manager.user}'@'${manager.host}'*/;
-- On MySQL, a procedure cannot enable or disable application events, so the manager account needs EVENT
-- and SET_USER_ID (8.4: SET_ANY_DEFINER) for that. `mpp mysql prepare --switch-events` grants these
-- privileges.

-- The definer account.
-- SUPER: set innodb_flush_log_at_trx_commit (see mpp.arm).
/*M! GRANT SUPER ON *.* TO 'mppfence'@'localhost'*/;
GRANT SELECT, INSERT, DELETE /*M! , UPDATE, DROP*/ ON mpp.canary TO 'mppfence'@'localhost';
GRANT SELECT, INSERT, UPDATE, DELETE ON mpp.armed TO 'mppfence'@'localhost';
GRANT SELECT, INSERT, UPDATE, DELETE ON mpp.fence_exemption TO 'mppfence'@'localhost';
GRANT SELECT, INSERT, UPDATE, DELETE ON mpp.failsafe TO 'mppfence'@'localhost';
GRANT SELECT, INSERT, DELETE ON mpp.pacing TO 'mppfence'@'localhost';
GRANT SELECT, INSERT, DELETE ON mpp.binlog_failure TO 'mppfence'@'localhost';
/*M! GRANT SELECT, INSERT, UPDATE, DELETE ON mpp.fence_record TO 'mppfence'@'localhost'*/;
/*M! GRANT SELECT, INSERT, UPDATE, DELETE ON mpp.binlog_reset TO 'mppfence'@'localhost'*/;
/*M! GRANT SELECT, INSERT ON mpp.outside_channels TO 'mppfence'@'localhost'*/;
-- mpp.switch_events alters events in any schema and preserves their definers.
/*M! GRANT EVENT, SET USER ON *.* TO 'mppfence'@'localhost'*/;
-- mpp.show_status reads applier errors and disk-full errors from the error log.
/*!80000 GRANT SELECT ON performance_schema.error_log TO 'mppfence'@'localhost'*/;
-- mpp.describe_server reads object definitions.
GRANT SHOW VIEW /*!80000 , EVENT*/ ON *.* TO 'mppfence'@'localhost';
/*!80000 GRANT SHOW_ROUTINE ON *.* TO 'mppfence'@'localhost'*/;
