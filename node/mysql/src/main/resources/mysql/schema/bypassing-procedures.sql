-- MariaDB: the query for the procedures that write on a read-only server with their definer's privileges.
-- Functions, triggers and views are refused together with the statement that uses them.
WITH RECURSIVE holder (User, Host) AS (
  SELECT User, Host FROM (
    SOURCE read-only-admin-grantees.sql;
  ) AS granted
  UNION SELECT r.User, r.Host FROM mysql.roles_mapping AS r JOIN holder AS h ON r.Role = h.User AND h.Host = '')
SELECT DISTINCT CONCAT(db, '.', name) AS name FROM mysql.proc JOIN holder ON definer = CONCAT(User, '@', Host)
WHERE type IN ('PROCEDURE', 'PACKAGE BODY') AND security_type = 'DEFINER' AND db NOT IN ('mpp', 'sys', 'mysql')
ORDER BY 1 LIMIT 3000
