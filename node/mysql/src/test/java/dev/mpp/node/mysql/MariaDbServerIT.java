package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

/** Runs {@link ServerContract} against MariaDB. */
class MariaDbServerIT extends ServerContract {

  /** The scheduler locks mysql.event until its write has been flushed to disk. */
  @Test
  void pollDoesNotBlockOnEventTable() throws Exception {
    await("the dead-man runs", () -> facts().deadManWorking());
    try (Connection scheduler = db.connectAsRoot()) {
      Rows.query(scheduler, "LOCK TABLES mysql.event WRITE");
      long startNanos = System.nanoTime();
      while (System.nanoTime() - startNanos < seconds(7).toNanos()) {
        assertTrue(facts().deadManWorking(), "a takeover ends that lock");
      }
      Rows.query(scheduler, "UNLOCK TABLES");
    }
  }
}
