-- The image's last initialization script: makes the server start read-only from now on.
SET PERSIST super_read_only = 1;
