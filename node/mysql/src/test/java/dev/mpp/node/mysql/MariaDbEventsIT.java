package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs {@link EventsContract} against MariaDB. */
class MariaDbEventsIT extends EventsContract {
  private static final String CREATE_EVENT =
      "CREATE DEFINER = root@localhost EVENT app.tick ON SCHEDULE EVERY 1 DAY DO DO 1";

  /** Events defined by root write even when read_only is set. */
  @Test
  void disablesRootEventsAfterCrashAndWhenManagerDies() throws Exception {
    ServerProcess db = startPrepared(73);
    db.executeUnlogged(CREATE_EVENT);
    try (ManagedServerFixture mpp = wrap(db.manage(seconds(1), millis(500))).awaitReachable()) {
      mpp.promote(1);
      await(
          seconds(60),
          "it has looked",
          () -> db.countRows("mpp.canary WHERE service = 'events'") == 1);
      db.kill();
      mpp.perform(new ServerCommand.Fence("it is down", true), seconds(1));
      mpp.releaseDeadManLock();
      mpp.assertPollFails();
      db.restart();
      mpp.awaitReachable();
      awaitStatus(db, "SLAVESIDE_DISABLED");
      mpp.promote(2);
      awaitStatus(db, "ENABLED");
    }
    awaitStatus(db, "SLAVESIDE_DISABLED");
  }

  /** A later run would add a transaction after the final position of a switchover. */
  @Test
  void fenceReturnsOnlyAfterEventsAreDisabled() throws Exception {
    ServerProcess db = startPrepared(77);
    // While it alters an event, MPP's procedure adopts the event's collation.
    for (String collation : List.of("utf8mb4_unicode_ci", "utf8mb4_swedish_ci")) {
      db.executeUnlogged(
          "SET collation_connection = %s; %s"
              .formatted(collation, CREATE_EVENT.replace("tick", "in_" + collation)));
    }
    ManagedServerFixture mpp = manage(db).awaitReachable();
    mpp.fence(); // Opens the fence's own sessions.
    mpp.promote(1);
    // MPP's background thread would need a new login.
    db.executeUnlogged("ALTER USER mpp@'%' ACCOUNT LOCK");
    mpp.fence();
    assertEquals(0, db.countRows("mysql.event WHERE db = 'app' AND status = 'ENABLED'"));
  }

  @Test
  void stoppingEventsKillsRunThatBeganAfterTheFence() throws Exception {
    ServerProcess db = startPrepared(78);
    manage(db).awaitReachable().promote(1);
    db.executeUnlogged(CREATE_EVENT.replace("DO 1", "DO SLEEP(600)"));
    String runs = "INFO = 'DO SLEEP(600)'";
    await("the event runs", () -> db.countSessions(runs) == 1);
    db.execute("SET GLOBAL event_scheduler = OFF, GLOBAL read_only = 1");
    try (Connection manager = db.connectAs(MANAGER)) {
      var _ = new ScheduledEventStatements(Dialect.of(true)).stopMariaDbEvents(manager);
    }
    assertEquals(0, db.countSessions(runs));
  }

  private static void awaitStatus(ServerProcess db, String expected) throws Exception {
    // Unlike a plain query, this check tolerates a fence that kills its session.
    String matches = "status = '" + expected + "' FROM mysql.event WHERE name = 'tick'";
    await(seconds(60), expected, () -> db.evaluatesTrue(matches));
  }

  /** ALTER EVENT does not wait for locks, so the attempt right after the fence can fail. */
  @Test
  void deadManDisablesEventsThatAreStillEnabledAfterTheFence() throws Exception {
    ServerProcess db = startPrepared(76);
    db.executeUnlogged(CREATE_EVENT);
    try (ManagedServerFixture mpp = manage(db).awaitReachable()) {
      mpp.promote(1);
    }
    await("the dead-man switch fences the server", db::isFenced);
    awaitStatus(db, "SLAVESIDE_DISABLED");
    db.retryCleanup(() -> db.executeUnlogged("ALTER EVENT app.tick ENABLE"));
    awaitStatus(db, "SLAVESIDE_DISABLED");
  }
}
