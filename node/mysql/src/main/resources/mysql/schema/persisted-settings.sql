-- MySQL: keeps SET PERSIST from overriding the option file that makes a managed server start read-only.

DELIMITER ;;

-- Removes the persisted values that turn a read-only flag off, and returns the names of those variables. The
-- running values stay as they are. A persisted ON is kept, because it may be all that makes the start read-only.
/*!80000 DROP PROCEDURE IF EXISTS mpp.reset_persisted_read_only*/;;
/*!80000 CREATE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.reset_persisted_read_only()
SQL SECURITY DEFINER
COMMENT 'MPP: removes persisted values that make the server start writable'
BEGIN
  DECLARE read_only_off, super_read_only_off INT;
  IF NOT LOCATE('${manager.user}@', CAST(USER() AS BINARY)) <=> 1 THEN CALL mpp.check_caller('reset_persisted_read_only'); END IF;
  SELECT MAX(VARIABLE_NAME = 'read_only'), MAX(VARIABLE_NAME = 'super_read_only') INTO read_only_off, super_read_only_off
  FROM performance_schema.persisted_variables WHERE VARIABLE_VALUE IN ('OFF', '0');
  IF read_only_off THEN RESET PERSIST IF EXISTS read_only; END IF;
  IF super_read_only_off THEN RESET PERSIST IF EXISTS super_read_only; END IF;
  SELECT 'read_only' AS name FROM DUAL WHERE read_only_off UNION ALL SELECT 'super_read_only' FROM DUAL WHERE super_read_only_off;
END */;;

DELIMITER ;
