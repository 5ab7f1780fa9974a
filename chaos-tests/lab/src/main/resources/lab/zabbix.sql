-- The database of a Zabbix server, with one host and one trapper item.
CREATE DATABASE ${database} CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
GRANT ALL ON ${database}.* TO ${account};
USE ${database};
SET SESSION foreign_key_checks = 0;
${schema}
BEGIN;
${rows}
-- Without strict mode, the columns that differ between Zabbix's releases get empty values.
SET SESSION sql_mode = '';
INSERT INTO hosts (hostid, host, name) VALUES (1, 'shop', 'shop');
INSERT INTO items (itemid, hostid, type, value_type, name, key_) VALUES (1, 1, 2, 3, 'sent', 'sent');
INSERT INTO item_rtdata (itemid) VALUES (1);
SET SESSION sql_mode = DEFAULT;
COMMIT;
-- Zabbix does not know this column. The check reads the pauses from it.
ALTER TABLE history_uint ADD stored_at TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3);
