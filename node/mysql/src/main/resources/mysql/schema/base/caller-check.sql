-- Procedures that tell MPP and administrators from other accounts.
--
-- EXECUTE ON *.* includes this schema, so the first statement of every SQL SECURITY DEFINER procedure checks
-- its caller. The comparison with MPP's own user name is inline, so that a fence needs no other procedure.

DELIMITER ;;

-- Internal: returns whether a login is an administrator's, that is, whether its account or one of its roles
-- can change read_only. An account with a grant on the procedure p_procedure also qualifies.
--
-- A definer procedure cannot see the caller's account, only its user name and client host. Like the server,
-- this procedure prefers the most specific host. If several accounts match equally well, all must qualify.
-- A server that resolves host names may show a name that matches no account, and then all accounts of the user
-- must qualify. Therefore none of MPP's users has accounts with different privileges.
/*!80000 DROP PROCEDURE IF EXISTS mpp.is_authorized*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.is_authorized(
  IN p_user VARBINARY(512), IN p_host VARBINARY(512), IN p_procedure VARBINARY(64), OUT authorized INT)
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: checks whether a login belongs to an administrator'
BEGIN
  -- A temporary table can hide a grant table. MySQL refuses to open a temporary table twice.
  /*M! IF EXISTS (SELECT 1 FROM information_schema.SESSION_STATUS
      WHERE VARIABLE_NAME = 'COM_CREATE_TEMPORARY_TABLE' AND VARIABLE_VALUE <> '0') THEN
    SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = 1370,
      MESSAGE_TEXT = 'this session has created a temporary table: call the procedure in a new session';
  END IF; */
  /*!80000 SELECT COUNT(*) INTO authorized FROM mysql.user AS u1, mysql.user AS u2, mysql.global_grants AS g1,
    mysql.global_grants AS g2, mysql.role_edges AS r1, mysql.role_edges AS r2, mysql.procs_priv AS p1,
    mysql.procs_priv AS p2 WHERE FALSE; */
  WITH RECURSIVE administrator (User, Host) AS (
    /*M! SELECT User, Host FROM mysql.global_priv WHERE JSON_VALUE(Priv, '$.access') & (1 << 33 | 1 << 15)
    UNION SELECT r.User, r.Host FROM mysql.roles_mapping AS r JOIN administrator AS a ON r.Role = a.User AND a.Host = ''*/
    /*!80000 SELECT User, Host FROM mysql.user WHERE Super_priv = 'Y'
    UNION SELECT USER, HOST FROM mysql.global_grants WHERE PRIV = 'SYSTEM_VARIABLES_ADMIN'
    UNION SELECT r.TO_USER, r.TO_HOST FROM mysql.role_edges AS r
      JOIN administrator AS a ON r.FROM_USER = a.User AND r.FROM_HOST = a.Host*/),
  account AS (
    SELECT u.User = '' AS is_anonymous, CAST(u.Host AS BINARY) AS pattern,
      CONVERT(SUBSTRING_INDEX(u.Host, '/', 1) USING latin1) AS network,
      CONVERT(SUBSTRING_INDEX(u.Host, '/', -1) USING latin1) AS mask,
      EXISTS (SELECT 1 FROM administrator AS a WHERE a.User = u.User AND a.Host = u.Host)
      OR EXISTS (SELECT 1 FROM mysql.procs_priv AS p WHERE p.User = u.User AND p.Host = u.Host AND p.Db = 'mpp'
        AND CAST(p.Routine_name AS BINARY) = p_procedure AND FIND_IN_SET('Execute', p.Proc_priv)) AS qualifies
    FROM /*M! mysql.global_priv*//*!80000 mysql.user*/ AS u
    WHERE CAST(u.User AS BINARY) IN (p_user, '') /*M! AND u.Host <> ''*/),
  best_match AS (
    SELECT MIN(qualifies) AS qualifies FROM (
      -- If the caller has a host name, a netmask cannot be evaluated, and counts only against the caller.
      SELECT qualifies, is_anonymous, CASE WHEN pattern = p_host THEN 0 WHEN pattern = '%' THEN 2
        WHEN p_host LIKE pattern THEN 1
        WHEN pattern NOT LIKE '%/%' THEN 3
        WHEN NOT (IS_IPV4(CONVERT(p_host USING latin1)) AND IS_IPV4(network)) THEN IF(qualifies, 3, 1)
        WHEN IS_IPV4(mask) THEN IF((INET_ATON(CONVERT(p_host USING latin1)) & INET_ATON(mask)) = INET_ATON(network), 1, 3)
        /*!80000 WHEN mask REGEXP '^([12]?[0-9]|3[0-2])$' THEN IF((INET_ATON(CONVERT(p_host USING latin1))
          ^ INET_ATON(network)) >> (32 - CAST(mask AS UNSIGNED)) = 0, 1, 3) */
        ELSE IF(qualifies, 3, 1) END AS distance
      FROM account) AS ranked
    GROUP BY distance, is_anonymous ORDER BY distance, is_anonymous LIMIT 1)
  SELECT COALESCE(MAX(qualifies), 0) INTO authorized FROM best_match;
END;;

-- Internal: raises error 1370 unless the session's login may call the procedure. The process list shows a
-- session under the definer's name while it is in a procedure, so a refused caller is disconnected if that
-- disguise could matter: if it holds the dead-man lock, or if a fence is in progress.
/*!80000 DROP PROCEDURE IF EXISTS mpp.check_caller*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.check_caller(IN p_procedure VARCHAR(64))
READS SQL DATA
SQL SECURITY INVOKER
COMMENT 'MPP: refuses unknown callers'
BEGIN
  DECLARE login VARBINARY(1024) DEFAULT USER();
  DECLARE client_host VARBINARY(512) DEFAULT SUBSTRING_INDEX(login, '@', -1);
  DECLARE authorized INT DEFAULT 0;
  DECLARE refusal VARCHAR(128) DEFAULT
    CONCAT('execute command denied for routine ', QUOTE(CONCAT('mpp.', p_procedure)), ': only MPP and administrators may call it');
  CALL mpp.is_authorized(LEFT(login, LENGTH(login) - LENGTH(client_host) - 1), client_host, p_procedure, authorized);
  IF authorized IS NOT TRUE THEN
    IF IS_USED_LOCK('mpp_lease') <=> CONNECTION_ID() OR EXISTS (SELECT 1 FROM information_schema.PROCESSLIST
        WHERE USER = 'mppfence' AND INFO LIKE 'SET GLOBAL %read_only = 1') THEN
      KILL CONNECTION_ID();
    END IF;
    SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = 1370, MESSAGE_TEXT = refusal;
  END IF;
END;;

DELIMITER ;
