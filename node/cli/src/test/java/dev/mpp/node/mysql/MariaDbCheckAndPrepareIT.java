package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.SQLException;
import java.util.List;

/** Runs {@link CheckAndPrepareContract} against MariaDB. */
class MariaDbCheckAndPrepareIT extends CheckAndPrepareContract {
  @Override
  void assertOnlyUsualFindings(ServerProcess db, CliResult checked) throws SQLException {
    checked.assertOutContains(
        """
        %s (mysql.eraser.test, %s): 0 errors, 5 warnings, 9 not checked, 22 passed
          WARNING      INNODB_FLUSH_LOG_AT_TRX_COMMIT  is 1: a crash loses the latest acknowledged commits once my.cnf has init-rpl-role=SLAVE
                       -> SET GLOBAL innodb_flush_log_at_trx_commit = 3, and innodb_flush_log_at_trx_commit=3 in my.cnf
        """
            .formatted(db.name(), db.queryValue("SELECT VERSION()")));
    assertEquals(
        List.of(
            "NOT_CHECKED BYPASS",
            "NOT_CHECKED FENCE_ACCOUNT",
            "NOT_CHECKED INIT_RPL_ROLE",
            "NOT_CHECKED MPP_LOGIN",
            "NOT_CHECKED MPP_LOGIN",
            "NOT_CHECKED PROCEDURES",
            "NOT_CHECKED SERVER_ID",
            "NOT_CHECKED SKIP_SLAVE_START",
            "NOT_CHECKED TABLES",
            "WARNING INNODB_FLUSH_LOG_AT_TRX_COMMIT",
            "WARNING RPL_SEMI_SYNC_MASTER_WAIT_POINT",
            "WARNING RPL_SEMI_SYNC_SLAVE_KILL_CONN_TIMEOUT",
            "WARNING SOURCE",
            "WARNING SOURCES"),
        findingSummaries(checked));
  }

  @Override
  void misconfigure(ServerProcess db) throws SQLException {
    db.executeLocally(
        """
        SET GLOBAL gtid_strict_mode = OFF;
        REVOKE PROCESS ON *.* FROM mpp@'%';
        ALTER DEFINER = mppfence@localhost EVENT mpp.dead_man DISABLE ON SLAVE;
        UPDATE mpp.version SET version = 0;
        GRANT READ ONLY ADMIN ON *.* TO dba;
        CREATE DEFINER = dba PROCEDURE app.passes() DELETE FROM app.t;
        CHANGE MASTER TO MASTER_HOST='192.0.2.7', MASTER_USE_GTID=no;
        SET GLOBAL sql_slave_skip_counter = 1\
        """);
  }

  @Override
  void assertMisconfigurationReported(CliResult checked) {
    assertFindings(checked, "ERROR", "GTID_STRICT_MODE", "PREPARED");
    assertFindings(checked, "WARNING", "SKIPPED", "DEFINERS");
    checked.assertOutContains(
        "definers' privileges: app.passes", "lacks PROCESS ON *.*", "SLAVESIDE_DISABLED");
    checked.assertNeverPrints("'mppfence'@'localhost', "); // This account belongs to MPP.
  }
}
