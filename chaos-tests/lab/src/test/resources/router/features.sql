-- The tables and routines that DriverFeatures uses.
USE demo;
CREATE TABLE numbers (n INT PRIMARY KEY);
INSERT INTO numbers
WITH RECURSIVE counter (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM counter WHERE n < 600) SELECT n FROM counter;
CREATE TABLE marks (name VARCHAR(200));
CREATE TABLE loaded (n INT, text VARCHAR(200));
DELIMITER ;;
CREATE DEFINER = app PROCEDURE several_results(IN p_in INT, OUT p_out INT)
BEGIN
  SELECT n FROM numbers WHERE n <= p_in;
  SELECT '', NULL FROM numbers WHERE n < 0;
  SELECT 'last';
  SET p_out = p_in + 1;
END;;
DELIMITER ;
