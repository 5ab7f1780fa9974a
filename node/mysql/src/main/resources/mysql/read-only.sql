-- The only SQL that interprets read_only. This expression replaces the placeholder read-only in the other
-- files. The result is 0 for a writable server, 1 for a read-only server and -1 for an unrecognized value.
-- Always compare the result: "= 0" proves that the server is writable, "= 1" proves that it is read-only,
-- and "<> 1" means that it may be writable.
--
-- MariaDB 12 reports a word instead of a number (MDEV-36425), and every word is numerically equal to 0.
-- ReadOnlyFlag is the Java counterpart. This is not a stored function, because MySQL cannot replace one
-- atomically, and the dead-man switch would depend on it.
(CASE CONCAT(@@GLOBAL.read_only) WHEN '0' THEN 0 WHEN '1' THEN 1 WHEN 'OFF' THEN 0 WHEN 'ON' THEN 1
WHEN 'NO_LOCK' THEN 1 WHEN 'NO_LOCK_NO_ADMIN' THEN 1 ELSE -1 END)
