-- MariaDB: the only SQL that describes MPP's administrator roles (see administrator-roles.sql). This subquery
-- returns mysql@localhost, and each account that has a direct grant of READ ONLY ADMIN or a trace of such a role.
--   own_role: the account's administrator role, or ''. It is found by its grant, which survives RENAME USER.
--   included_role: the account's former default role, which own_role includes, or ''.
--   former_role: the default role that the account would have without MPP, or ''.
--   is_supplied: every login of the account gets the privilege from own_role.
--   is_default_dropped: the default role is an administrator role that no longer exists.
--   can_repair: the account is mysql@localhost, and can log in through the socket and grant the privilege.
--
-- The query uses joins, because MariaDB fails to resolve a correlated subquery here when a session calls the same
-- procedure again.
SELECT a.User, a.Host, a.default_role, a.own_role, a.is_default_ours,
  COALESCE(included.Role, '') AS included_role, COALESCE(former.Role, '') AS former_role,
  direct.User IS NOT NULL AS has_direct_grant, through_role.User IS NOT NULL AS role_has_privilege,
  a.own_role = a.default_role AND through_role.User IS NOT NULL AS is_supplied,
  a.is_default_ours AND existing.User IS NULL AS is_default_dropped,
  a.User = 'mysql' AND a.Host = 'localhost' AND (direct.access >> 10 & 1) <=> 1 AND NOT a.is_locked
    AND JSON_SEARCH(a.Priv, 'one', 'unix_socket') IS NOT NULL AS can_repair,
  JSON_VALUE(a.Priv, '$.plugin') <=> 'unix_socket' AND NOT JSON_EXISTS(a.Priv, '$.auth_or')
    AND NOT a.is_locked AS is_socket_only,
  COALESCE(JSON_VALUE(a.Priv, '$.max_user_connections'), 0) AS connection_limit
FROM (
  SELECT p.User, p.Host, p.Priv, COALESCE(JSON_VALUE(p.Priv, '$.default_role'), '') AS default_role,
    COALESCE(JSON_VALUE(p.Priv, '$.default_role'), '') REGEXP '^mpp_admin_[0-9a-f]{12}$' AS is_default_ours,
    COALESCE(JSON_VALUE(p.Priv, '$.account_locked'), 0) <> 0 AS is_locked,
    COALESCE(MAX(IF(m.Role = JSON_VALUE(p.Priv, '$.default_role'), m.Role, NULL)),
      MAX(IF(m.Admin_option = 'Y', m.Role, NULL)), '') AS own_role
  FROM (
    SOURCE loaded-accounts.sql;
  ) AS p
  LEFT JOIN mysql.roles_mapping AS m ON m.User = p.User AND m.Host = p.Host AND m.Role REGEXP '^mpp_admin_[0-9a-f]{12}$'
  GROUP BY p.Host, p.User, p.Priv) AS a
LEFT JOIN (
  SOURCE read-only-admin-grantees.sql;
) AS direct ON direct.User = a.User AND direct.Host = a.Host
LEFT JOIN (
  SOURCE read-only-admin-grantees.sql;
) AS through_role ON through_role.User = a.own_role AND through_role.Host = '' AND a.own_role <> ''
LEFT JOIN (SELECT User, MAX(Role) AS Role FROM mysql.roles_mapping WHERE Host = '' AND User <> '' GROUP BY User)
  AS included ON included.User = a.own_role
LEFT JOIN mysql.roles_mapping AS former ON former.User = a.User AND former.Host = a.Host
  AND former.Role = IF(a.is_default_ours, included.Role, a.default_role)
LEFT JOIN mysql.global_priv AS existing ON a.is_default_ours AND existing.Host = '' AND existing.User = a.default_role
WHERE direct.User IS NOT NULL OR a.own_role <> '' OR a.is_default_ours OR (a.User = 'mysql' AND a.Host = 'localhost')
