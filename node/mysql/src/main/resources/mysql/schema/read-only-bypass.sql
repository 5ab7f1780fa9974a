-- MariaDB: procedures that take READ ONLY ADMIN from application accounts (docs/concepts/status.md).

-- REVOKE needs the grant option. No procedure grants anything.
/*M! GRANT READ ONLY ADMIN ON *.* TO 'mppfence'@'localhost' WITH GRANT OPTION*/;

DELIMITER ;;

-- Lists each account with each source of its READ ONLY ADMIN: the account itself, a role, or PUBLIC. Roles and
-- PUBLIC have an empty host. Bit 10 is the grant option. An account for a host name counts as locked if the
-- server does not resolve names.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.list_read_only_admin_grants()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: lists the grants of READ ONLY ADMIN'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('list_read_only_admin_grants'); END IF;
  WITH RECURSIVE holder (User, Host, grantee_user, grantee_host, access) AS (
    SELECT User, Host, User, Host, access FROM (
      SOURCE read-only-admin-grantees.sql;
    ) AS granted
    UNION SELECT r.User, r.Host, h.grantee_user, h.grantee_host, h.access
    FROM mysql.roles_mapping AS r JOIN holder AS h ON r.Role = h.User AND h.Host = '')
  SELECT DISTINCT a.User AS user, a.Host AS host, h.grantee_user, h.grantee_host,
    COALESCE(JSON_VALUE(a.Priv, '$.account_locked'), 0) <> 0
      OR (@@skip_name_resolve AND a.Host <> 'localhost' AND a.Host REGEXP '^[^:]*[a-z][^:]*$') AS is_locked,
    (h.access | CAST(COALESCE(JSON_VALUE(a.Priv, '$.access'), 0) AS UNSIGNED)) >> 10 & 1 AS has_grant_option
  FROM mysql.global_priv AS a JOIN holder AS h ON (h.User, h.Host) IN ((a.User, a.Host), ('PUBLIC', ''))
  WHERE a.Host <> '' ORDER BY 1, 2, 3, 4;
END */;;

-- Revokes READ ONLY ADMIN from one account, or from a role or PUBLIC if p_host is empty. The statement is not
-- logged, so it is never an errant transaction, and never reaches a replica that lacks the account. The name in
-- the statement comes from the grant table, not from the caller. An application also loses the privilege in its
-- administrator role, but the local root never does.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.revoke_read_only_admin(
  IN p_user VARBINARY(512), IN p_host VARBINARY(1020))
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: revokes READ ONLY ADMIN from an application account'
BEGIN
  DECLARE grantee TEXT CHARACTER SET utf8mb4;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('revoke_read_only_admin'); END IF;
  IF p_host <> '' AND (p_user IN ('${manager.user}', 'mppfence', 'mpp_stop', 'mpp_probe')
      OR (p_user = 'root' AND p_host IN ('localhost', '127.0.0.1', '::1')))
      OR (p_host = '' AND EXISTS (SELECT 1 FROM (
        SOURCE administrators.sql;
      ) AS administrator
      WHERE User = 'root' AND Host IN ('localhost', '127.0.0.1', '::1') AND CAST(own_role AS BINARY) = p_user)) THEN
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'this account belongs to MPP or to the local root user';
  END IF;
  SELECT MAX(CONCAT('`', REPLACE(User, '`', '``'), '`', IF(Host = '', '', CONCAT('@`', REPLACE(Host, '`', '``'), '`'))))
  INTO grantee FROM mysql.global_priv WHERE CAST(User AS BINARY) = p_user AND CAST(Host AS BINARY) = p_host;
  IF grantee IS NOT NULL THEN
    EXECUTE IMMEDIATE
      CONCAT('SET STATEMENT sql_log_bin = 0, lock_wait_timeout = 1 FOR REVOKE READ_ONLY ADMIN ON *.* FROM ', grantee);
  END IF;
END */;;

DELIMITER ;
