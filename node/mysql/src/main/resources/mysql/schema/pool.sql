-- What a pool member needs in addition to base.sql.
SOURCE tables.sql;
SOURCE grants.sql;
SOURCE access-control.sql;
SOURCE dead-man-control.sql;
SOURCE promotion.sql;
SOURCE fencing.sql;
SOURCE replication.sql;
SOURCE outside-channels.sql;
SOURCE semi-sync.sql;
SOURCE failsafe.sql;
SOURCE pacing.sql;
SOURCE log-repair.sql;
SOURCE monitoring.sql;
SOURCE readiness.sql;
SOURCE read-only-bypass.sql;
SOURCE persisted-settings.sql;
SOURCE application-events.sql;
