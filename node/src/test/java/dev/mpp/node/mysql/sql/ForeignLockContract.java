package dev.mpp.node.mysql.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.Figures;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Every account may take a named lock: that of another one keeps no server writable, nor closed.
 */
public abstract class ForeignLockContract {
  private static final Duration POLL = Duration.ofMillis(1000);
  private static final Duration BUDGET = Duration.ofSeconds(20);
  private static final String TAKE = "SELECT GET_LOCK('mpp_lease', 0)";

  private static final String LAST_RUN =
      "SELECT LAST_EXECUTED FROM information_schema.EVENTS WHERE EVENT_NAME = 'dead_man'";

  private ServerProcess db;
  private MySqlServer server;

  protected abstract ServerProcess start(int serverId) throws Exception;

  @BeforeEach
  void start() throws Exception {
    db = start(31);
    server = db.manage(POLL);
    Eventually.within(
        BUDGET,
        "the dead-man is known",
        () -> server.poll() instanceof MySqlServer.Poll.Answered a && a.facts().deadMan());
  }

  @AfterEach
  void stop() {
    server.close();
    db.close();
  }

  private boolean closed() {
    try {
      return db.ask("SELECT " + db.readOnly()).equals("1");
    } catch (SQLException e) {
      return false; // The dead-man kills an administrator who asks as well.
    }
  }

  @Test
  void theDeadManActsAndTheManagerCanOpenTheServerAgain() throws Exception {
    String before = db.ask("SELECT " + db.position());
    db.locally("INSERT INTO mpp.armed (id) VALUES (1)");
    try (Connection app = db.app();
        Statement s = app.createStatement()) {
      s.execute(TAKE);
      db.run("SET GLOBAL read_only = 0");
      long took = Eventually.within(BUDGET, "it is read-only", this::closed);
      Figures.note("read-only with a foreign lock, ms", took / 1_000_000);
      assertThrows(SQLException.class, () -> s.execute("DO 1"), "its session is ended");
    }
    assertEquals(before, db.ask("SELECT " + db.position()), "the dead-man wrote");
    server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(60).toNanos());
    Eventually.within(
        BUDGET,
        "the manager holds the lock and opens the server",
        () ->
            server
                .perform(new ServerCommand.Open("orders", 1, "site1", false), Duration.ofSeconds(5))
                .ok());
    assertEquals("0", db.ask("SELECT " + db.readOnly()));
  }

  /** Also while the server is read-only: otherwise that session could keep MPP from opening it. */
  @Test
  void theSessionIsEndedAndTheManagersIsNot() throws Exception {
    try (Connection app = db.app();
        Statement s = app.createStatement()) {
      s.execute(TAKE);
      server.holdDeadManUntil(System.nanoTime() + Duration.ofSeconds(120).toNanos());
      MySqlServer.Done promoted =
          server.perform(new ServerCommand.Open("orders", 1, "site1", false), BUDGET);
      assertTrue(promoted.ok(), promoted.detail());
      assertThrows(SQLException.class, () -> s.execute("DO 1"), "its session is ended");
    }
    String holder = db.ask("SELECT IS_USED_LOCK('mpp_lease')");
    for (int run = 0; run < 2; run++) {
      String last = db.ask(LAST_RUN);
      Eventually.within(BUDGET, "the event ran again", () -> !db.ask(LAST_RUN).equals(last));
    }
    assertEquals(holder, db.ask("SELECT IS_USED_LOCK('mpp_lease')"));
    assertEquals("0", db.ask("SELECT " + db.readOnly()));
  }
}
