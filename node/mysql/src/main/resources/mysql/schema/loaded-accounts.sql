-- MariaDB: the subquery for the accounts that the server has loaded. With skip_name_resolve, it ignores an account
-- for a host name (hostname_requires_resolving in sql/sql_acl.cc), and refuses every statement about that account.
SELECT User, Host, Priv FROM mysql.global_priv
WHERE Host <> '' AND (NOT @@skip_name_resolve OR Host REGEXP '^localhost$|[:%_/]|^[0-9.]+$')
