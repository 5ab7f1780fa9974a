-- Runs after everything else is installed. base/tables.sql says when the number changes.
REPLACE INTO mpp.version (id, version) VALUES (1, 36);
