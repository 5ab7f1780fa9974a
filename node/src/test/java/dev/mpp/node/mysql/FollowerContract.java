package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.admin.Follower;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A warehouse beside two servers that take turns: it is writable, has a filter and rows of its own,
 * and its own file says that it acknowledges.
 */
public abstract class FollowerContract {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path dir;
  private final List<ServerProcess> servers = new ArrayList<>();
  private final List<String> journal = new ArrayList<>();
  private String password = "repl";

  /** Read-only and prepared. */
  protected abstract ServerProcess server(int id) throws Exception;

  /** Writable, with nothing of MPP. */
  protected abstract ServerProcess warehouse(int id, String filter) throws Exception;

  @AfterEach
  void stop() {
    servers.forEach(ServerProcess::close);
  }

  private ServerProcess kept(ServerProcess server) {
    servers.add(server);
    return server;
  }

  @Test
  void itMovesWithTheActiveServerAndStaysAsItIs() throws Exception {
    ServerProcess a = kept(server(1));
    ServerProcess b = kept(server(2));
    ServerProcess w = kept(warehouse(3, "--replicate-ignore-table=shop.secret"));
    for (ServerProcess replica : List.of(b, w)) {
      replica.replicateFrom(a);
      replica.run(replica.dialect("START SLAVE"));
    }
    a.run(
        "SET GLOBAL read_only = 0; CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY);"
            + " CREATE TABLE shop.secret (id INT PRIMARY KEY)");
    arrives(a, 1, b, w);
    isPrepared(a, b, w);

    try (Follower follower =
        new Follower(
            w.address(),
            ServerProcess.MANAGER,
            Optional.of(new Credentials("repl", () -> password)),
            (to, why) -> journal.add(to + " " + why))) {
      follows(follower, w, a);
      assertTrue(journal.getFirst().contains("must not acknowledge"), journal.toString());
      w.run("CREATE DATABASE own; CREATE TABLE own.sums (n INT); INSERT INTO own.sums VALUES (7)");

      // It is down while the roles change.
      w.kill();
      assertFalse(follower.look(Optional.of(a.address())));
      assertTrue(follower.warning().contains("mpp mysql check"), follower.warning());
      arrives(a, 2, b);
      a.run(a.setReadOnly());
      b.run(b.dialect("STOP SLAVE; SET GLOBAL read_only = 0"));
      w.restartReplicating();
      follows(follower, w, b);
      assertTrue(
          journal.getLast().startsWith(b.address() + " a follower: it followed " + a.address()),
          journal.toString());
      b.run("INSERT INTO shop.secret VALUES (1)");
      arrives(b, 3, w);
      assertEquals(
          "3 7 0",
          w.ask(
              "SELECT CONCAT_WS(' ', (SELECT COUNT(*) FROM shop.t), (SELECT n FROM own.sums),"
                  + " @@global.read_only + 0)"));
      assertEquals("", w.ask("SHOW TABLES FROM shop LIKE 'secret'"), "its filter");

      // Who stopped it may be working on it.
      w.run(w.dialect("STOP SLAVE"));
      assertTrue(follower.look(Optional.of(a.address())));
      assertTrue(follower.warning().contains("applier does not run"), follower.warning());
      assertEquals("", w.follows());

      password = "another";
      b.run("SET SESSION sql_log_bin = 0; ALTER USER repl@'%' IDENTIFIED BY 'another'");
      w.run(w.dialect("START SLAVE"));
      follows(follower, w, b);

      // The first server takes the writes again, without the third row.
      a.run("SET GLOBAL read_only = 0");
      for (int look = 0; look < 2; look++) {
        assertTrue(follower.look(Optional.of(a.address())));
        assertTrue(
            follower.warning().contains("that ACTIVE " + a.address() + " lacks"),
            follower.warning());
      }
      assertTrue(journal.getLast().startsWith("DIVERGED"), journal.toString());
      assertEquals("", w.follows());
    }
  }

  private void isPrepared(ServerProcess a, ServerProcess b, ServerProcess w) throws Exception {
    Mpp mpp = new Mpp(dir, a, b);
    Path file = mpp.file("mpp.yml");
    String pool = b.address() + "\"";
    Files.writeString(
        file,
        Files.readString(file).replace(pool, pool + ", followers: [\"" + w.address() + "\"]"));
    ServerProcess.remember(dir, List.of(w.address()));
    String at = w.address().toString();
    w.run(
        "SET SESSION sql_log_bin = 0; CREATE DATABASE mpp;"
            + " CREATE EVENT mpp.dead_man ON SCHEDULE EVERY 1 DAY DO SET @copied = 1");

    Mpp.Result prepared = mpp.asRoot("mysql", "prepare", at);
    assertEquals(0, prepared.exit(), prepared.out() + prepared.err());
    assertTrue(prepared.out().contains("_enabled=OFF"), prepared.out());
    assertFalse(prepared.out().contains("read_only"), prepared.out());
    assertEquals("0", w.ask("SELECT COUNT(*) FROM information_schema.EVENTS"));
    assertEquals(
        w.ask("SELECT VERSION()").contains("MariaDB")
            ? "acknowledge,follow,look,replicate"
            : "acknowledge,follow,give_up_half,look,replicate",
        w.ask(
            "SELECT GROUP_CONCAT(ROUTINE_NAME ORDER BY ROUTINE_NAME) FROM"
                + " information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mpp'"));
    assertEquals("N", w.ask("SELECT Super_priv FROM mysql.user WHERE User = 'mppfence'"));
    assertTrue(mpp.asRoot("mysql", "prepare", at).out().contains("nothing to do"));
    for (Mpp.Result checked :
        List.of(mpp.run("mysql", "check", at), mpp.asRoot("mysql", "check", at))) {
      assertTrue(checked.out().contains(": 1 error, 0 warnings"), checked.out() + checked.err());
      assertTrue(checked.out().contains("ERROR    ACKNOWLEDGES"), checked.out());
    }
  }

  private static void follows(Follower follower, ServerProcess w, ServerProcess active)
      throws Exception {
    Eventually.within(
        SOON,
        "it follows " + active.address(),
        () ->
            follower.look(Optional.of(active.address()))
                && follower.warning().isEmpty()
                && w.follows().equals(active.address().toString()));
    String acknowledges =
        "SHOW GLOBAL STATUS WHERE Variable_name = 'Rpl_semi_sync_slave_status' AND Value = 'OFF'";
    assertFalse(w.ask(w.dialect(acknowledges)).isEmpty(), "it acknowledges");
  }

  private static void arrives(ServerProcess active, int row, ServerProcess... others)
      throws Exception {
    active.run("INSERT INTO shop.t VALUES (" + row + ")");
    for (ServerProcess s : others) {
      Eventually.within(
          SOON,
          "row " + row + " at " + s.address(),
          () ->
              !s.ask("SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'shop'")
                      .isEmpty()
                  && !s.ask("SELECT 1 FROM shop.t WHERE id = " + row).isEmpty());
    }
  }
}
