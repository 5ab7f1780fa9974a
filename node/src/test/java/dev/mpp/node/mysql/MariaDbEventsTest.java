package dev.mpp.node.mysql;

import dev.mpp.node.mysql.sql.ServerProcess;
import org.junit.jupiter.api.Test;

class MariaDbEventsTest extends EventsContract {
  /** They write past read_only. MPP looks at events every ten seconds, which is too late. */
  @Test
  void eventsOfRootRestWhenMppIsDeadAndWhenTheServerIsBack() throws Exception {
    ServerProcess db = start(73);
    try (Managed mpp = managed(db.manage(seconds(1), millis(500))).answering()) {
      mpp.open(1);
      db.run("CREATE DEFINER = root@localhost EVENT app.tick ON SCHEDULE EVERY 1 DAY DO DO 1");
    }
    awaitRest(db);
    db.unlogged("ALTER EVENT app.tick ENABLE"); // as a crash leaves it
    managed(db.manage(seconds(1), millis(500))).answering();
    awaitRest(db);
  }

  private static void awaitRest(ServerProcess db) throws Exception {
    String status = "SELECT status FROM mysql.event WHERE name = 'tick'";
    Eventually.value(seconds(8), "it rests", () -> db.ask(status), "SLAVESIDE_DISABLED"::equals);
  }
}
