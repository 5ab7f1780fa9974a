-- Procedures that supply data for the readiness checks (docs/concepts/status.md).

DELIMITER ;;

-- Returns the plugins, accounts, grants, events and schemas that `mpp ready` compares between servers, as
-- (kind, name, value) rows. Only 12 bits of each password hash are revealed: enough to detect a
-- difference, but not to recover the password. The limited accounts of automatic rejoin differ between servers,
-- and are omitted. An account with an administrator role (see administrator-roles.sql) appears as it would without
-- that role.
/*!80000 DROP PROCEDURE IF EXISTS mpp.describe_server*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.describe_server()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: lists the objects that are compared between servers'
BEGIN
  DECLARE remote_user VARBINARY(512);
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('describe_server'); END IF;
  -- Keeps the caller out of the slow query log, as mpp.show_status does.
  /*!80000 SET SESSION min_examined_row_limit = 4294967295; */
  SELECT MAX(User) INTO remote_user FROM mysql.procs_priv
  WHERE Db = 'mpp' AND Routine_name IN ('skip_gtids', 'reserve_gtids') AND RIGHT(User, 7) = '_remote';
  SELECT 'SETTING' AS kind, 'time_zone_names' AS name,
    IF(EXISTS (SELECT 1 FROM mysql.time_zone_name), 'loaded', 'missing') AS value;
  SELECT 'PLUGIN' AS kind, name, 'function' AS value FROM mysql.func ORDER BY 2 LIMIT 3000;
  /*M! SELECT 'ACCOUNT' AS kind, CONCAT(QUOTE(User), '@', QUOTE(Host)) AS name,
    CONCAT('login=', COALESCE(JSON_VALUE(Priv, '$.plugin'), ''),
      IF(JSON_VALUE(Priv, '$.plugin') = 'parsec', ';salted=', ';password='),
      LEFT(SHA2(CONCAT(COALESCE(JSON_VALUE(Priv, '$.authentication_string'), ''),
        COALESCE(JSON_EXTRACT(Priv, '$.auth_or'), '')), 256), 3),
      IF(COALESCE(JSON_VALUE(Priv, '$.account_locked'), 0), ';lock=on', ''),
      ';TLS=', COALESCE(JSON_VALUE(Priv, '$.ssl_type'), 0),
      ';role=', IF(is_default_ours, included_role, COALESCE(JSON_VALUE(Priv, '$.default_role'), '')),
      ';limit=', CONCAT_WS('/', JSON_VALUE(Priv, '$.max_user_connections'),
        JSON_VALUE(Priv, '$.max_connections'), JSON_VALUE(Priv, '$.max_questions'),
        JSON_VALUE(Priv, '$.max_updates'), JSON_VALUE(Priv, '$.max_statement_time'))) AS value
  FROM mysql.global_priv LEFT JOIN (
    SOURCE administrators.sql;
  ) AS administrator USING (User, Host)
  WHERE NOT CAST(User AS BINARY) <=> remote_user AND NOT (Host = '' AND User REGEXP '^mpp_admin_[0-9a-f]{12}$')
  ORDER BY User, Host LIMIT 3000; */
  /*!80000 SELECT 'PLUGIN' AS kind, component_urn AS name, 'component' AS value FROM mysql.component
  ORDER BY 2 LIMIT 3000;
  SELECT 'ACCOUNT' AS kind, CONCAT(QUOTE(User), '@', QUOTE(Host)) AS name,
    CONCAT('login=', plugin, IF(plugin = 'mysql_native_password', ';password=', ';salted='),
      LEFT(SHA2(COALESCE(authentication_string, ''), 256), 3),
      IF(account_locked = 'Y', ';lock=on', ''), ';expiry=', password_expired, ';TLS=', ssl_type,
      ';limit=', CONCAT_WS('/', max_user_connections, max_connections, max_questions,
        max_updates)) AS value
  FROM mysql.user WHERE NOT CAST(User AS BINARY) <=> remote_user ORDER BY User, Host LIMIT 3000; */
  SELECT 'GRANT' AS kind, CONCAT(GRANTEE, ' on *.*') AS name,
    HEX(BIT_XOR(CRC32(CONCAT(PRIVILEGE_TYPE, IS_GRANTABLE)))) AS value
  FROM /*!80000 information_schema.USER_PRIVILEGES*/
  /*M! (WITH supplied (GRANTEE) AS (
      SELECT CAST(CONCAT('''', User, '''@''', Host, '''') AS BINARY) FROM (
        SOURCE administrators.sql;
      ) AS administrator WHERE is_supplied AND NOT has_direct_grant)
    SELECT GRANTEE, PRIVILEGE_TYPE, IS_GRANTABLE FROM information_schema.USER_PRIVILEGES
    WHERE PRIVILEGE_TYPE <> 'USAGE' OR CAST(GRANTEE AS BINARY) NOT IN (SELECT GRANTEE FROM supplied)
    UNION ALL SELECT MAX(GRANTEE), 'READ_ONLY ADMIN', MAX(IS_GRANTABLE) FROM information_schema.USER_PRIVILEGES
    WHERE CAST(GRANTEE AS BINARY) IN (SELECT GRANTEE FROM supplied) GROUP BY CAST(GRANTEE AS BINARY)) AS granted*/
  WHERE LOCATE(CONCAT(QUOTE(remote_user), '@'), CAST(GRANTEE AS BINARY)) <> 1 GROUP BY GRANTEE ORDER BY 2 LIMIT 3000;
  SELECT 'GRANT' AS kind, CONCAT(GRANTEE, ' on ', TABLE_SCHEMA, '.*') AS name,
    HEX(BIT_XOR(CRC32(CONCAT(PRIVILEGE_TYPE, IS_GRANTABLE)))) AS value
  FROM information_schema.SCHEMA_PRIVILEGES /*M! WHERE GRANTEE NOT REGEXP '^.mpp_admin_[0-9a-f]{12}.@..$'*/
  GROUP BY GRANTEE, TABLE_SCHEMA ORDER BY 2 LIMIT 3000;
  SELECT 'GRANT' AS kind, CONCAT(GRANTEE, ' on ', TABLE_SCHEMA, '.', TABLE_NAME) AS name,
    HEX(BIT_XOR(CRC32(CONCAT(PRIVILEGE_TYPE, IS_GRANTABLE, COLUMN_NAME)))) AS value
  FROM (
    SELECT GRANTEE, TABLE_SCHEMA, TABLE_NAME, PRIVILEGE_TYPE, IS_GRANTABLE, '' AS COLUMN_NAME
    FROM information_schema.TABLE_PRIVILEGES
    UNION ALL
    SELECT GRANTEE, TABLE_SCHEMA, TABLE_NAME, PRIVILEGE_TYPE, IS_GRANTABLE, COLUMN_NAME
    FROM information_schema.COLUMN_PRIVILEGES) AS p /*M! WHERE GRANTEE NOT REGEXP '^.mpp_admin_[0-9a-f]{12}.@..$'*/
  GROUP BY GRANTEE, TABLE_SCHEMA, TABLE_NAME ORDER BY 2 LIMIT 3000;
  SELECT 'GRANT' AS kind,
    CONCAT(QUOTE(User), '@', QUOTE(Host), ' on ', Db, '.', Routine_name, '()') AS name,
    HEX(BIT_XOR(CRC32(CONCAT(Routine_type, Proc_priv)))) AS value
  FROM mysql.procs_priv WHERE NOT CAST(User AS BINARY) <=> remote_user
  GROUP BY User, Host, Db, Routine_name ORDER BY 2 LIMIT 3000;
  /*M! SELECT 'GRANT' AS kind, CONCAT(QUOTE(User), '@', QUOTE(Host), ' on role ', Role) AS name,
    Admin_option AS value
  FROM mysql.roles_mapping
  WHERE Role NOT REGEXP '^mpp_admin_[0-9a-f]{12}$' AND NOT (Host = '' AND User REGEXP '^mpp_admin_[0-9a-f]{12}$')
  ORDER BY 2 LIMIT 3000;
  SELECT 'EVENT' AS kind, CONCAT(db, '.', name) AS name,
    CONCAT('state=', status, ';text=', LEFT(SHA2(CONCAT_WS('/', body, interval_value,
      interval_field, execute_at), 224), 8)) AS value
  FROM mysql.event WHERE db <> 'mpp' ORDER BY 2 LIMIT 3000; */
  /*!80000 SELECT 'GRANT' AS kind,
    CONCAT(QUOTE(TO_USER), '@', QUOTE(TO_HOST), ' on role ', FROM_USER, '@', FROM_HOST) AS name,
    CONCAT(WITH_ADMIN_OPTION, (SELECT COUNT(*) FROM mysql.default_roles d
      WHERE d.USER = TO_USER AND d.HOST = TO_HOST AND d.DEFAULT_ROLE_USER = FROM_USER)) AS value
  FROM mysql.role_edges ORDER BY 2 LIMIT 3000;
  SELECT 'EVENT' AS kind, CONCAT(EVENT_SCHEMA, '.', EVENT_NAME) AS name,
    CONCAT('state=', STATUS, ';text=', LEFT(SHA2(CONCAT_WS('/', EVENT_DEFINITION, INTERVAL_VALUE,
      INTERVAL_FIELD, EXECUTE_AT), 224), 8)) AS value
  FROM information_schema.EVENTS WHERE EVENT_SCHEMA <> 'mpp' ORDER BY 2 LIMIT 3000; */
  SELECT 'SCHEMA' AS kind, s.SCHEMA_NAME AS name,
    CONCAT('collation=', s.DEFAULT_COLLATION_NAME,
      ';tables=', COALESCE(MAX(t.names), '0'), ';routines=', COALESCE(MAX(r.names), '0')) AS value
  FROM information_schema.SCHEMATA s
  LEFT JOIN (
    SELECT TABLE_SCHEMA, CONCAT(COUNT(*), '/', HEX(BIT_XOR(CRC32(TABLE_NAME)))) AS names
    FROM information_schema.TABLES GROUP BY TABLE_SCHEMA) AS t ON t.TABLE_SCHEMA = s.SCHEMA_NAME
  LEFT JOIN (
    /*M! SELECT db, CONCAT(COUNT(*), '/', HEX(BIT_XOR(CRC32(CONCAT(name, SHA2(body, 224)))))) AS names
    FROM mysql.proc GROUP BY db*/
    /*!80000 SELECT ROUTINE_SCHEMA AS db,
      CONCAT(COUNT(*), '/',
        HEX(BIT_XOR(CRC32(CONCAT(ROUTINE_NAME, SHA2(ROUTINE_DEFINITION, 224)))))) AS names
    FROM information_schema.ROUTINES GROUP BY ROUTINE_SCHEMA*/) AS r ON r.db = s.SCHEMA_NAME
  WHERE s.SCHEMA_NAME NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys', 'mpp')
  GROUP BY s.SCHEMA_NAME ORDER BY 2 LIMIT 3000;
  SELECT 'ENGINE' AS kind, CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) AS name, ENGINE AS value
  FROM information_schema.TABLES
  WHERE TABLE_TYPE = 'BASE TABLE' AND ENGINE NOT IN ('InnoDB', 'PERFORMANCE_SCHEMA')
    AND TABLE_SCHEMA NOT IN ('mysql', 'information_schema', 'performance_schema', 'sys', 'mpp')
  ORDER BY 2 LIMIT 3000;
END;;

-- For the readiness check: the procedures and tables of this schema, and the privileges of their definer.
/*!80000 DROP PROCEDURE IF EXISTS mpp.describe_schema*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.describe_schema()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: lists the installed objects'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('describe_schema'); END IF;
  SELECT CONCAT('mpp.', ROUTINE_NAME) AS name, DEFINER AS definer, SECURITY_TYPE AS security,
    ROUTINE_DEFINITION AS body
  FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mpp' AND ROUTINE_TYPE = 'PROCEDURE';
  SELECT CONCAT('mpp.', TABLE_NAME) AS name FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'mpp';
  SELECT PRIVILEGE_TYPE AS privilege, object FROM (
    SELECT GRANTEE, PRIVILEGE_TYPE, '*.*' AS object FROM information_schema.USER_PRIVILEGES
    UNION ALL SELECT GRANTEE, PRIVILEGE_TYPE, CONCAT(TABLE_SCHEMA, '.*') FROM information_schema.SCHEMA_PRIVILEGES
    UNION ALL SELECT GRANTEE, PRIVILEGE_TYPE, CONCAT(TABLE_SCHEMA, '.', TABLE_NAME)
    FROM information_schema.TABLE_PRIVILEGES) AS granted
  WHERE GRANTEE LIKE '_mppfence_@_localhost_';
END;;

-- For the readiness check: what a login of the replication user depends on. Like mpp.describe_server, it reveals
-- only 12 bits of a password hash. The digest is empty if the account has a second way to authenticate.
/*!80000 DROP PROCEDURE IF EXISTS mpp.describe_accounts*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.describe_accounts(IN p_user VARBINARY(512))
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: describes the accounts of a user'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('describe_accounts'); END IF;
  SELECT u.Host AS host, u.plugin, u.ssl_type, u.password_expired = 'Y' AS expired,
    u.ssl_type = 'X509' OR LENGTH(u.x509_issuer) + LENGTH(u.x509_subject) > 0 AS needs_certificate,
    /*M! u.Repl_slave_priv = 'Y' OR u.default_role <> '' AS may_replicate,
    COALESCE(JSON_VALUE(p.Priv, '$.account_locked'), 0) AS locked,
    UNIX_TIMESTAMP() - CAST(JSON_VALUE(p.Priv, '$.password_last_changed') AS SIGNED) AS password_age,
    COALESCE(NULLIF(JSON_VALUE(p.Priv, '$.password_lifetime'), -1), @@GLOBAL.default_password_lifetime) AS lifetime_days,
    IF(JSON_EXISTS(p.Priv, '$.auth_or'), '', LEFT(SHA2(u.authentication_string, 256), 3)) AS digest
  FROM mysql.user AS u JOIN mysql.global_priv AS p USING (User, Host) */
    /*!80000 u.Repl_slave_priv = 'Y' OR @@GLOBAL.mandatory_roles <> ''
      OR EXISTS (SELECT 1 FROM mysql.role_edges WHERE TO_USER = u.User AND TO_HOST = u.Host) AS may_replicate,
    u.account_locked = 'Y' AS locked,
    TIMESTAMPDIFF(SECOND, u.password_last_changed, NOW()) AS password_age,
    COALESCE(u.password_lifetime, @@GLOBAL.default_password_lifetime) AS lifetime_days,
    IF(JSON_CONTAINS_PATH(u.User_attributes, 'one', '$.additional_password'), '',
      LEFT(SHA2(u.authentication_string, 256), 3)) AS digest,
    IF(u.plugin = 'caching_sha2_password' AND u.Repl_slave_priv = 'Y', HEX(LEFT(u.authentication_string, 27)), '') AS salt
  FROM mysql.user AS u */
  WHERE u.User = p_user;
END;;

-- For the readiness check: the unlocked accounts of each user that has an account with READ ONLY ADMIN.
-- grantees: the account or roles to revoke it from, NULL if this account lacks it. has_data_grants: the account
-- also has write privileges on an application schema. The account stands for its administrator role, because a
-- REVOKE from that role would stop a replica that lacks it.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.describe_read_only_bypass()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: accounts that can write on a read-only server'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('describe_read_only_bypass'); END IF;
  WITH RECURSIVE holder (User, Host, grantee) AS (
    SELECT User, Host, IF(Host <> '', CONCAT(QUOTE(User), '@', QUOTE(Host)), IF(User = 'PUBLIC', User, QUOTE(User)))
    FROM (
      SOURCE read-only-admin-grantees.sql;
    ) AS granted
    UNION SELECT r.User, r.Host, h.grantee FROM mysql.roles_mapping AS r JOIN holder AS h ON r.Role = h.User AND h.Host = '')
  SELECT a.User AS user, a.Host AS host,
    (SELECT GROUP_CONCAT(DISTINCT IF(h.grantee REGEXP '^.mpp_admin_[0-9a-f]{12}.$',
        CONCAT(QUOTE(a.User), '@', QUOTE(a.Host)), h.grantee) ORDER BY h.grantee SEPARATOR ', ') FROM holder AS h
      WHERE (h.User, h.Host) IN ((a.User, a.Host), ('PUBLIC', ''))) AS grantees,
    (a.User, a.Host) IN (
      SELECT User, Host FROM mysql.db
      WHERE Db NOT IN ('mysql', 'mpp', 'sys') AND 'Y' IN (Insert_priv, Update_priv, Delete_priv)
      UNION SELECT User, Host FROM mysql.tables_priv
      WHERE Db NOT IN ('mysql', 'mpp', 'sys') AND Table_priv REGEXP 'Insert|Update|Delete') AS has_data_grants
  FROM mysql.global_priv AS a
  WHERE a.Host <> '' AND a.User <> '${manager.user}' AND NOT COALESCE(JSON_VALUE(a.Priv, '$.account_locked'), 0)
    AND EXISTS (SELECT 1 FROM holder AS h WHERE h.User IN (a.User, 'PUBLIC'))
  ORDER BY a.User, a.Host LIMIT 3000;
END */;;

-- For the readiness check: the application's procedures and events that a fence does not stop.
/*M! CREATE OR REPLACE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.describe_bypassing_procedures()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: procedures that can write on a read-only server'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('describe_bypassing_procedures'); END IF;
  SOURCE bypassing-programs.sql;
  ORDER BY 1 LIMIT 3000;
END */;;

-- For the checks: the unlocked accounts that can change, lock or hide objects of this schema, and anonymous
-- accounts, which can log in under any user name. grantee: the account or role that has the privilege.
-- is_administrator: the account can also change read_only. has_session: its user has a TCP session that is
-- not that of an mpp command. The grant of automatic rejoin's limited user is omitted, as in mpp.describe_server.
/*!80000 DROP PROCEDURE IF EXISTS mpp.describe_schema_writers*/;;
CREATE/*M! OR REPLACE*/ DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.describe_schema_writers()
READS SQL DATA
SQL SECURITY DEFINER
COMMENT 'MPP: accounts that can write to this schema'
BEGIN
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('describe_schema_writers'); END IF;
  WITH RECURSIVE direct (User, Host, object) AS (
    SELECT User, Host, CAST('*.*' AS CHAR(200)) FROM mysql.user
    WHERE 'Y' IN (Insert_priv, Update_priv, Delete_priv, Create_priv, Drop_priv, Alter_priv, Index_priv, Trigger_priv,
      Event_priv, Create_routine_priv, Alter_routine_priv, Lock_tables_priv, Create_tmp_table_priv)
    UNION SELECT User, Host, CONCAT('`', CONVERT(Db USING utf8mb4), '`.*') COLLATE utf8mb4_general_ci FROM mysql.db
    WHERE 'mpp' LIKE Db AND 'Y' IN (Insert_priv, Update_priv, Delete_priv, Create_priv, Drop_priv, Alter_priv, Index_priv,
      Trigger_priv, Event_priv, Create_routine_priv, Alter_routine_priv, Lock_tables_priv, Create_tmp_table_priv)
    UNION SELECT User, Host, CONCAT('mpp.', CONVERT(Table_name USING utf8mb4)) COLLATE utf8mb4_general_ci FROM mysql.tables_priv
    WHERE Db = 'mpp' AND CONCAT(Table_priv, Column_priv) REGEXP 'Insert|Update|Delete|Create|Drop|Alter|Index|Trigger'
    UNION SELECT User, Host, CONCAT('PROCEDURE mpp.', CONVERT(Routine_name USING utf8mb4)) COLLATE utf8mb4_general_ci
    FROM mysql.procs_priv WHERE Db = 'mpp' AND (Routine_name <> 'show_status' OR Proc_priv <> 'Execute')
      AND NOT (Routine_name IN ('skip_gtids', 'reserve_gtids') AND Proc_priv = 'Execute' AND RIGHT(User, 7) = '_remote')
    UNION SELECT User, Host, '' FROM mysql.user WHERE User = ''),
  administrator (User, Host) AS (
    /*M! SELECT User, Host FROM (
      SOURCE read-only-admin-grantees.sql;
    ) AS granted*/
    /*!80000 SELECT User, Host FROM mysql.user WHERE Super_priv = 'Y'
    UNION SELECT USER, HOST FROM mysql.global_grants WHERE PRIV = 'SYSTEM_VARIABLES_ADMIN'*/),
  unlocked (User, Host) AS (
    /*M! SELECT User, Host FROM mysql.global_priv WHERE Host <> '' AND NOT COALESCE(JSON_VALUE(Priv, '$.account_locked'), 0)*/
    /*!80000 SELECT User, Host FROM mysql.user WHERE account_locked = 'N'*/),
  inherits (User, Host, grantee_user, grantee_host) AS (
    SELECT User, Host, User, Host FROM unlocked
    /*M! UNION SELECT User, Host, 'PUBLIC', '' FROM unlocked
    UNION SELECT i.User, i.Host, r.Role, '' FROM inherits AS i
      JOIN mysql.roles_mapping AS r ON r.User = i.grantee_user AND r.Host = i.grantee_host*/
    /*!80000 UNION SELECT u.User, u.Host, r.User, r.Host FROM unlocked AS u JOIN mysql.user AS r
      ON r.account_locked = 'Y' AND r.User <> '' AND LOCATE(r.User, @@GLOBAL.mandatory_roles)
    UNION SELECT i.User, i.Host, r.FROM_USER, r.FROM_HOST FROM inherits AS i
      JOIN mysql.role_edges AS r ON r.TO_USER = i.grantee_user AND r.TO_HOST = i.grantee_host*/)
  SELECT i.User AS user, i.Host AS host, i.grantee_user, i.grantee_host, d.object,
    (i.User, i.Host) IN (SELECT o.User, o.Host FROM inherits AS o
      JOIN administrator AS a ON a.User = o.grantee_user AND a.Host = o.grantee_host) AS is_administrator,
    CAST(i.User AS BINARY) IN (SELECT CAST(USER AS BINARY) FROM information_schema.PROCESSLIST
      WHERE HOST LIKE '%:%' AND COMMAND NOT IN ('Binlog Dump', 'Binlog Dump GTID', 'Connect', 'Killed')
        AND NOT IS_USED_LOCK(CONCAT('mpp_command_', ID)) <=> ID) AS has_session
  FROM inherits AS i JOIN direct AS d ON d.User = i.grantee_user AND d.Host = i.grantee_host
  WHERE i.User <> '${manager.user}' ORDER BY 1, 2, 5 LIMIT 3000;
END;;

DELIMITER ;
