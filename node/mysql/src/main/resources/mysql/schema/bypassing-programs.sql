-- MariaDB: the query for the procedures and events that write on a read-only server with their definer's
-- privileges, each with the account, role or PUBLIC that gives it READ ONLY ADMIN. Functions, triggers and views
-- are refused together with the statement that uses them.
--
-- A program has the privileges of its definer and of PUBLIC, but none from the roles of an account (acl_getroot in
-- sql/sql_acl.cc). A definer that does not exist is replaced by an account of that user whose host matches.
WITH RECURSIVE holder (User, Host) AS (
  SELECT User, Host FROM (
    SOURCE read-only-admin-grantees.sql;
  ) AS granted WHERE Host = '' OR (User, Host) IN (SELECT User, Host FROM loaded)
  UNION SELECT r.User, r.Host FROM mysql.roles_mapping AS r JOIN holder AS h ON r.Role = h.User AND h.Host = ''
  WHERE r.Host = ''),
loaded AS (
  SOURCE loaded-accounts.sql;
)
SELECT DISTINCT p.name, h.User AS user, h.Host AS host FROM (
  SELECT CONCAT(db, '.', name) AS name, definer FROM mysql.proc
  WHERE type IN ('PROCEDURE', 'PACKAGE BODY') AND security_type = 'DEFINER' AND db NOT IN ('mpp', 'sys')
  UNION SELECT CONCAT(db, '.', name), definer FROM mysql.event WHERE db <> 'mpp') AS p
JOIN holder AS h ON p.definer = CONCAT(h.User, '@', h.Host) OR (h.Host = '' AND h.User IN (p.definer, 'PUBLIC'))
  OR (h.Host <> '' AND RIGHT(p.definer, 1) <> '@'
    AND p.definer = CONCAT(h.User, '@', SUBSTRING_INDEX(p.definer, '@', -1))
    AND (SUBSTRING_INDEX(p.definer, '@', -1) LIKE h.Host OR LOCATE('/', h.Host))
    AND NOT EXISTS (SELECT 1 FROM loaded AS a WHERE a.User = h.User AND a.Host = SUBSTRING_INDEX(p.definer, '@', -1)))
