-- The table and account of the test workload, and the replication account.
CREATE DATABASE demo CHARACTER SET utf8mb4;
CREATE TABLE demo.ledger (
  run BIGINT NOT NULL,
  writer INT NOT NULL,
  seq BIGINT NOT NULL,
  at TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3),
  PRIMARY KEY (run, writer, seq)
) ENGINE = InnoDB;

-- The application account has no administrative privileges, so read_only blocks its writes.
CREATE USER 'app'@'%' IDENTIFIED BY '${app.password}';
GRANT SELECT, INSERT, UPDATE, DELETE ON demo.* TO 'app'@'%';

CREATE USER 'repl'@'%' IDENTIFIED BY '${repl.password}';
GRANT REPLICATION SLAVE ON *.* TO 'repl'@'%';
