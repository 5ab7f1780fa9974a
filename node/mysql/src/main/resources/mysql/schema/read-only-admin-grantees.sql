-- MariaDB: the only SQL that decides who has been granted READ ONLY ADMIN. This subquery returns the accounts,
-- and the roles and PUBLIC with an empty host, that have the privilege in their own row of mysql.global_priv.
--
-- A row keeps the bits of the version that last granted or revoked a global privilege in it, even after
-- mariadb-upgrade. The server converts them at every load (User_table_json::get_access in sql/sql_acl.cc):
--   - A row with all 64 bits, such as the initial root, has every privilege.
--   - A row with an impossible version, or with a bit that its version did not know, has no privilege. Later
--     versions may define more bits than 11.3, so their rows have no limit here.
--   - Bit 33 is the privilege. In a row from before 10.11, SUPER (bit 15) includes it.
SELECT User, Host, access FROM (
  SELECT User, Host, CAST(JSON_VALUE(Priv, '$.access') AS UNSIGNED) AS access,
    CAST(COALESCE(JSON_VALUE(Priv, '$.version_id'), 0) AS SIGNED) AS version_id
  FROM mysql.global_priv) AS stored_row
WHERE access = ~0
  OR ((version_id = 0 OR version_id BETWEEN 100400 AND 999999)
    AND (version_id >= 110300
      OR access >> CASE WHEN version_id < 100502 THEN 30 WHEN version_id < 100508 THEN 38 ELSE 39 END = 0)
    AND (access >> 33 & 1 OR (version_id < 101100 AND access >> 15 & 1)))
