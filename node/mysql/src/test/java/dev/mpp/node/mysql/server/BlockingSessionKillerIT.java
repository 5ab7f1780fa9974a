package dev.mpp.node.mysql.server;

import static dev.mpp.node.mysql.sql.ServerProcess.MANAGER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.TcpProxy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests which sessions each successive check kills while a promotion waits for a lock. */
final class BlockingSessionKillerIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Test
  void killsIdleSessionsLast() throws Exception {
    try (var server = MariaDbProcess.start(1)) {
      server.executeUnlogged("GRANT SELECT ON app.* TO " + MANAGER.user());
      server.executeUnlogged("SET GLOBAL read_only = 0");
      var options = ServerOptions.of(server.address(), "orders", MANAGER, TIMEOUT);
      try (var context = new ManagedServerContext(options, LoginLimiter.perCore());
          // The test triggers every check itself.
          var killer = new BlockingSessionKiller(context, System.nanoTime());
          Connection monitor = server.connectAs(MANAGER);
          Connection waiting = server.connectAs(MANAGER);
          Connection inTransaction = server.connectAsApp();
          Connection idle = server.connectAsApp()) {
        var _ = context.flavor.detectOrVerify(server.queryValue("SELECT VERSION()"));
        Rows.query(inTransaction, "START TRANSACTION WITH CONSISTENT SNAPSHOT");
        Rows.query(idle, "LOCK TABLES app.t WRITE");
        for (int i = 0; i < 3; i++) {
          killer.killBlockersIfWaiting(monitor);
        }
        assertEquals("", killer.describeKilledSessions(), "nothing of MPP's waits");

        var read = new FutureTask<>(() -> Rows.queryColumn(waiting, "SELECT COUNT(*) FROM app.t"));
        Thread.ofVirtual().start(read);
        Awaitility.await("it waits")
            .atMost(TIMEOUT)
            .until(() -> server.countSessions("STATE LIKE 'Waiting for table%'") == 1);
        assertEquals(
            List.of(true, true), runCheckAndReportAlive(killer, monitor, inTransaction, idle));
        assertEquals(
            List.of(false, true), runCheckAndReportAlive(killer, monitor, inTransaction, idle));
        assertEquals(
            List.of(false, false), runCheckAndReportAlive(killer, monitor, inTransaction, idle));
        assertEquals(List.of("0"), read.get());
      }
    }
  }

  /** A backup that holds a lock also tends to make the server slow. */
  @Test
  void killsBlockerWhenEachCheckTakesLongerThanTheCheckInterval() throws Exception {
    try (var server = MariaDbProcess.start(1);
        var proxy = new TcpProxy(server.address().port())) {
      server.executeUnlogged("GRANT SELECT ON app.* TO " + MANAGER.user());
      server.executeUnlogged("SET GLOBAL read_only = 0");
      proxy.delayRequests(Duration.ofMillis(200));
      var options =
          ServerOptions.of(
              ServerAddress.parse("127.0.0.1:" + proxy.port()), "orders", MANAGER, TIMEOUT);
      try (var context = new ManagedServerContext(options, LoginLimiter.perCore());
          var killer = new BlockingSessionKiller(context, System.nanoTime() + TIMEOUT.toNanos());
          Connection waiting = server.connectAs(MANAGER);
          Connection blocker = server.connectAsApp()) {
        Rows.query(blocker, "LOCK TABLES app.t WRITE");

        assertEquals(List.of("0"), Rows.queryColumn(waiting, "SELECT COUNT(*) FROM app.t"));
        assertFalse(killer.describeKilledSessions().isEmpty());
      }
    }
  }

  private static List<Boolean> runCheckAndReportAlive(
      BlockingSessionKiller killer, Connection monitor, Connection first, Connection second)
      throws SQLException {
    killer.killBlockersIfWaiting(monitor);
    return List.of(first.isValid(5), second.isValid(5));
  }
}
