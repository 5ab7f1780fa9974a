package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link EventsContract} against MySQL. */
@WithMySql
class MySqlEventsIT extends EventsContract {
  /** As on a crashed former ACTIVE server, the event is still enabled and its definer may write. */
  @Test
  @Order(4)
  void standbyEventDoesNotWriteDuringPrepare(@TempDir Path dir) throws Exception {
    MppCliFixture mpp = new MppCliFixture(dir, first, second);
    second.executeLocally("DELETE FROM mpp.version");
    assertNoEventWritesDuring("mpp.version", () -> mpp.prepare(second).assertExit(0));
  }

  @Test
  @Order(5)
  void standbyEventDoesNotWriteDuringDisarm() throws Exception {
    second.executeLocally("REPLACE INTO mpp.armed (id) VALUES (1)");
    assertNoEventWritesDuring("mpp.armed", () -> second.queryValue("CALL mpp.disarm()"));
  }

  @Test
  @Order(6)
  void invisibleStandbyEventDoesNotWriteWhenMaintenanceAborts() throws Exception {
    second.executeLocally(
        "CREATE USER blind; GRANT SUPER ON *.* TO blind; GRANT UPDATE ON mpp.* TO blind");
    var restrictedAdmin = new Credentials("blind", () -> "");
    assertNoEventWritesDuring(
        "mpp.version",
        () -> {
          try (var session =
              ServerSession.open(second.address(), restrictedAdmin, DEFAULT_TIMEOUT)) {
            session.connection().setNetworkTimeout(Runnable::run, 1_000);
            var change = List.of("UPDATE mpp.version SET id = 1");
            return assertThrows(SQLException.class, () -> session.runMaintenance(change));
          }
        });
  }

  /** A rejoin repeats its transaction after a fence or the death of its process. */
  @Test
  @Order(7)
  void repeatedTransactionRestartsSchedulerThatInterruptedAttemptStopped() throws Exception {
    try (var session = second.openAdminSession()) {
      assertThrows(
          SQLException.class,
          () -> session.runMaintenance("DO 0", c -> Rows.query(c, "KILL CONNECTION_ID()")));
    }
    second.execute("SET GLOBAL super_read_only = 1");
    assertEquals("OFF", second.queryValue("SELECT @@event_scheduler"));

    assertNoEventWritesDuring(
        "mpp.version",
        () -> {
          try (var session = second.openAdminSession()) {
            session.runMaintenance("DO 0", c -> Rows.query(c, "UPDATE mpp.version SET id = 1"));
          }
          return null;
        });
  }

  @Test
  @Order(8)
  void maintainsServerWithoutSchedulerOrPreparedStatements() throws Exception {
    second.restartWith("--event-scheduler=DISABLED");
    second.execute("SET GLOBAL max_prepared_stmt_count = 0");
    try (var session = second.openAdminSession()) {
      session.runMaintenance(List.of("DELETE FROM mpp.version"));
    }
    assertEquals(0, second.countRows("mpp.version"));
    assertTrue(second.isReadOnly());
  }

  /**
   * Blocks the action on a table lock for longer than the event's period and asserts that the event
   * wrote nothing.
   */
  private void assertNoEventWritesDuring(String table, Callable<?> action) throws Exception {
    second.executeLocally(
        "DROP EVENT IF EXISTS app.of_root; CREATE EVENT app.of_root ON SCHEDULE EVERY 1 SECOND"
            + " STARTS NOW() + INTERVAL 2 SECOND DO INSERT INTO app.t (v) VALUES (77)");
    String before = second.binlogGtids();
    FutureTask<?> task = new FutureTask<>(action);
    try (Connection lockHolder = second.connectAsRoot()) {
      Rows.query(lockHolder, "LOCK TABLES " + table + " READ");
      Thread.startVirtualThread(task);
      await("it waits", () -> second.countSessions("STATE LIKE '%table metadata lock'") > 0);
      assertFalse(second.isFenced());
      sleep(seconds(3));
    }
    task.get();
    await("it has ended", () -> second.evaluatesTrue("IS_FREE_LOCK('mpp_prepare')"));
    assertEquals(0, second.countRows("app.t WHERE v = 77"));
    assertEquals(before, second.binlogGtids());
    assertTrue(second.isFenced());
    assertEquals("ON", second.queryValue("SELECT @@event_scheduler"));
  }
}
