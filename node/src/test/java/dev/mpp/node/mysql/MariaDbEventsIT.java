package dev.mpp.node.mysql;

import dev.mpp.node.mysql.sql.ServerProcess;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class MariaDbEventsIT extends EventsContract {
  /** They write past read_only. MPP looks at events every ten seconds, which is too late. */
  @Test
  void eventsOfRootRestAfterACrashAndWhenMppIsDead() throws Exception {
    ServerProcess db = start(73);
    db.unlogged("CREATE DEFINER = root@localhost EVENT app.tick ON SCHEDULE EVERY 1 DAY DO DO 1");
    try (Managed mpp = managed(db.manage(seconds(1), millis(500))).answering()) {
      mpp.open(1);
      mpp.hold(seconds(30));
      await("it has looked", () -> db.count("mpp.canary WHERE service = 'events'") == 1);
      db.kill();
      mpp.perform(new ServerCommand.Fence("it is down", true), seconds(1));
      mpp.dropDeadMan();
      mpp.failure();
      db.restart();
      mpp.answering();
      awaitStatus(db, "SLAVESIDE_DISABLED");
      mpp.open(2);
      awaitStatus(db, "ENABLED");
    }
    awaitStatus(db, "SLAVESIDE_DISABLED");
  }

  private static void awaitStatus(ServerProcess db, String wanted) throws Exception {
    String status = "SELECT status FROM mysql.event WHERE name = 'tick'";
    Awaitility.await(wanted).atMost(seconds(5)).until(() -> db.ask(status), wanted::equals);
  }
}
