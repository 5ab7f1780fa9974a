-- MariaDB: procedures that keep administrators' stored programs from writing on a read-only server
-- (docs/concepts/security.md).
--
-- A session gets its account's default role at login, but a procedure or event never gets its definer's. An
-- administrator who has READ ONLY ADMIN only through the default role therefore works as before, while the
-- administrator's programs obey read_only. `mpp mysql prepare` adds the roles (see AdministratorRolePlanner).

DELIMITER ;;

/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.describe_administrators()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: lists administrators and their roles'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('describe_administrators'); END IF;
  SOURCE administrators.sql;
  ;
END */;;

-- Revokes the direct grant of READ ONLY ADMIN from each account that defines a bypassing program and whose default
-- role supplies the privilege, and returns these accounts as user@host. No login loses a privilege. Nothing is revoked
-- unless mysql@localhost could repair a lost role. As in mpp.revoke_read_only_admin, the statements are not logged.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.revoke_definer_grants()
MODIFIES SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: keeps stored programs from writing on a read-only server'
BEGIN
  DECLARE definer_user, definer_host VARCHAR(255) CHARACTER SET utf8mb4;
  DECLARE revoked MEDIUMTEXT CHARACTER SET utf8mb4;
  DECLARE more INT DEFAULT 1;
  DECLARE definers CURSOR FOR
    WITH administrator AS (
      SOURCE administrators.sql;
    )
    SELECT DISTINCT a.User, a.Host FROM administrator AS a JOIN (
      SOURCE bypassing-programs.sql;
    ) AS program ON program.user = a.User AND program.host = a.Host
    WHERE a.is_supplied AND NOT a.can_repair AND a.User NOT IN ('${manager.user}', 'mppfence')
      AND EXISTS (SELECT 1 FROM administrator WHERE can_repair)
    ORDER BY 1, 2;
  DECLARE CONTINUE HANDLER FOR NOT FOUND SET more = 0;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('revoke_definer_grants'); END IF;
  OPEN definers;
  FETCH definers INTO definer_user, definer_host;
  WHILE more = 1 DO
    EXECUTE IMMEDIATE CONCAT('SET STATEMENT sql_log_bin = 0, lock_wait_timeout = 1 FOR REVOKE READ_ONLY ADMIN ON *.* FROM `',
      REPLACE(definer_user, '`', '``'), '`@`', REPLACE(definer_host, '`', '``'), '`');
    SET revoked = CONCAT_WS(', ', revoked, CONCAT(definer_user, '@', definer_host));
    FETCH definers INTO definer_user, definer_host;
  END WHILE;
  CLOSE definers;
  SELECT revoked;
END */;;

DELIMITER ;
