package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.sql.Rows;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@WithMySql
class MySqlEventsTest extends EventsContract {
  /** As on a former ACTIVE server that crashed: nobody disabled it, and its definer may write. */
  @Test
  @Order(4)
  void anEnabledEventOfAStandbyWritesNothingWhileThatIsPrepared(@TempDir Path dir)
      throws Exception {
    Mpp mpp = new Mpp(dir, first, second);
    second.locally(
        "DELETE FROM mpp.version; CREATE EVENT app.of_root ON SCHEDULE EVERY 1 SECOND"
            + " STARTS NOW() + INTERVAL 2 SECOND DO INSERT INTO app.t (v) VALUES (77)");
    String before = second.logged();
    try (Connection app = second.app()) {
      Rows.query(app, "DO GET_LOCK('mpp_prepare', 0)");
      mpp.prepare(second).exits(1).complains("events cannot be kept from running");
    }
    FutureTask<Mpp.Result> prepare = new FutureTask<>(() -> mpp.prepare(second));
    try (Connection slow = second.root()) {
      Rows.query(slow, "LOCK TABLES mpp.version READ");
      Thread.startVirtualThread(prepare);
      await("it is at its last step", () -> second.sessions("INFO LIKE 'REPLACE%version%'") > 0);
      letPass(seconds(3));
    }
    prepare.get().exits(0);
    assertEquals(0, second.count("app.t WHERE v = 77"));
    assertEquals(before, second.logged());
    assertTrue(second.isReadOnly());
    assertEquals("ON", second.ask("SELECT @@event_scheduler"));
  }
}
