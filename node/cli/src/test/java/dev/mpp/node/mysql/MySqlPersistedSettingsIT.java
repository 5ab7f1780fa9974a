package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks and prepares a server whose option file is overridden by {@code SET PERSIST}. */
@WithMySql
class MySqlPersistedSettingsIT extends RealServerTestBase {
  private ServerProcess standby;

  @BeforeAll
  void startStandby() throws Exception {
    standby = startPrepared(11);
  }

  /**
   * The server then starts with super_read_only but without read_only, which lets all clients
   * write.
   */
  @Test
  void whoBootsAfterSetPersistIsNamedAndClosed(@TempDir Path dir) throws Exception {
    ServerProcess own = startPrepared(12);
    try (ManagedServerFixture first = manage(own)) {
      first.promote(1);
      own.execute("SET PERSIST read_only = 0");
    }
    try {
      await("its dead-man, which would end the check's session, has come", own::isFenced);
      new MppCliFixture(dir, own, standby)
          .check(own)
          .assertExit(1)
          .assertOutContains("RESET PERSIST read_only");
      own.restartPersisting();
      await("the dead-man closes it", own::isFenced);
      own.restartWith("--event-scheduler=OFF");
      assertEquals("0 1", own.queryValue("SELECT CONCAT(@@read_only, ' ', @@super_read_only)"));
      manage(own).awaitReachable().fence();
      assertTrue(own.isFenced());
    } finally {
      own.execute("RESET PERSIST");
    }
  }

  @Test
  void prepareTakesAwayWhatWouldOverrideTheConfiguration(@TempDir Path dir) throws Exception {
    ServerProcess own = startPrepared(12);
    String names =
        "SELECT GROUP_CONCAT(VARIABLE_NAME ORDER BY VARIABLE_NAME) FROM performance_schema.persisted_variables";
    MppCliFixture mpp = new MppCliFixture(dir, own, standby);
    try (ManagedServerFixture first = manage(own)) {
      first.promote(1);
      own.execute(
          "SET PERSIST_ONLY sync_binlog = 0, read_only = 0, binlog_format = ROW, max_connections = 99, enforce_gtid_consistency = 1");
      mpp.check(own).assertOutContains("because of SET PERSIST", "RESET PERSIST sync_binlog");
      mpp.prepare(own)
          .assertOutContains(
              "RESET PERSIST IF EXISTS read_only", "RESET PERSIST IF EXISTS sync_binlog");
      assertEquals("binlog_format,enforce_gtid_consistency,max_connections", own.queryValue(names));
      own.execute("SET PERSIST_ONLY super_read_only = 1");
      try (var session =
          ServerSession.openProtected(own.address(), ServerProcess.ROOT, DEFAULT_TIMEOUT)) {
        assertContains(
            ServerUninstaller.optionFileAdvice(session).toString(),
            "RESET PERSIST super_read_only");
      }
    } finally {
      own.execute("RESET PERSIST");
    }
  }
}
