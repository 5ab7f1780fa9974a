package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WriteLoad;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Checks that Debezium delivers every acknowledged row while MPP moves the ACTIVE role. */
final class DebeziumIT extends AdoptedServiceTestBase {
  /** More than a promotion commits, so that application rows would get reused GTIDs. */
  private static final int UNACKNOWLEDGED_COMMITS = 8;

  private final SuspendablePolls polls = new SuspendablePolls();
  private Site a;
  private Site b;
  private Path config;
  private DebeziumProcess reader;

  @Test
  void followsMariaDbThroughAdoptionAndSwitchover() throws Exception {
    adoptAndSwitchOver(MariaDbProcess.start(83, "--ssl"), MariaDbProcess.start(84, "--ssl"));
  }

  @Test
  void followsMariaDbThroughCrashReseedAndSwitchBack() throws Exception {
    adoptAndSwitchOver(MariaDbProcess.start(83, "--ssl"), MariaDbProcess.start(84, "--ssl"));
    crashWhileReaderIsAhead();
    // A running reader may hang before it logs the server's error, so only a restart shows that.
    awaitReader("the reader fails", () -> reader.log().contains("Error during binlog processing"));
    reader.restart();
    awaitReader(
        "the reader is rejected", () -> reader.log().contains("not in the master's binlog"));
    reader.restartWithSnapshot();
    awaitDelivery(a);
    reseedAndSwitchBack();
  }

  @Test
  @EnabledIf("dev.mpp.node.mysql.MySqlProcess#isInstalledOrRequired")
  void followsMySqlThroughCrashReseedAndSwitchBack() throws Exception {
    adoptAndSwitchOver(MySqlProcess.start(83), MySqlProcess.start(84));
    crashWhileReaderIsAhead();
    awaitDelivery(a);
    reseedAndSwitchBack();
  }

  private void adoptAndSwitchOver(ServerProcess first, ServerProcess second) throws Exception {
    a = addSite("a", first);
    b = addSite("b", second);
    first.execute("SET GLOBAL read_only = 0");
    second.configureSource(first);
    second.executeInDialect("START SLAVE");
    reader = new DebeziumProcess(dir.resolve("debezium"), first);
    resources.addFirst(reader);
    config = startNodes("failsafe: true", polls::open);
    awaitReader("the reader streams", () -> reader.log().contains("Keepalive thread is running"));

    WriteLoad writes = startWriting(a);
    adopt(a);
    await(
        "a failsafe heartbeat is logged",
        () -> first.binlogGtids().matches("(?s).*(\\b19\\d{8}-\\d+-\\d|-6d7070686274:).*"));
    switchOver(a, b);
    writes.close();
    assertEquals(Set.of(), writes.missingOn(second), "commits lost in the switchover");
    writeAndRedirectReader(b);
    awaitDelivery(b);
  }

  /** Kills site b's server after it has sent the reader commits that no replica has. */
  private void crashWhileReaderIsAhead() throws Exception {
    ServerProcess active = b.server();
    awaitSuccess("switchover " + SERVICE + " --to a --dry-run");
    List<Connection> clients = new ArrayList<>();
    while (clients.size() < UNACKNOWLEDGED_COMMITS) {
      clients.add(active.connectAsApp());
    }
    resources.addAll(clients);
    // A poll that found the replica disconnected would rule out the failover.
    polls.suspend();
    try {
      a.server().freeze();
      String dumpThread = "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'repl'";
      for (var thread : active.queryRows(dumpThread)) {
        active.execute("KILL " + Rows.text(thread, "ID"));
      }
      awaitCondition(TIMEOUT, "replication ends", () -> active.queryRows(dumpThread).isEmpty());
      for (Connection client : clients) {
        Thread.startVirtualThread(
            new FutureTask<>(() -> Rows.query(client, "INSERT INTO app.t (v) VALUES (-1)")));
      }
      // MariaDB logs no further commits while two groups wait for their ACKs.
      int expected = active instanceof MariaDbProcess ? 1 : UNACKNOWLEDGED_COMMITS;
      awaitReader(
          "the reader is ahead",
          () ->
              reader.deliveredRows().stream().filter(row -> row.endsWith("=-1")).count()
                  >= expected);
      active.kill();
    } finally {
      polls.resume();
      a.server().thaw();
    }
    awaitActive(a);
    writeAndRedirectReader(a);
  }

  private void reseedAndSwitchBack() throws Exception {
    ServerProcess old = b.server();
    old.restart();
    assertTrue(old.countRows("app.t WHERE v = -1") > 0, "the old server has errant rows");
    await("MPP sees the old server", () -> mpp("status --all").out().contains("FAILED_ONLINE"));
    TestProcesses.writeSecret(dir.resolve("root"), "\n");
    var reseed =
        new FutureTask<CliResult>(
            () ->
                cliAt("b")
                    .run(
                        "rejoin %s --reseed --discard-errant --out %s --yes --admin root"
                            + " --admin-password-file %s --config %s",
                        old.address(), dir.resolve("errant.sql"), dir.resolve("root"), config));
    Thread.startVirtualThread(reseed);
    awaitCondition(
        TIMEOUT,
        "the reseed ends",
        () -> {
          if (!old.isAlive()) {
            old.restart(); // There is no systemd to restart the server after CLONE.
          }
          return reseed.isDone();
        });
    reseed.get().assertExit(0);

    switchOver(a, b);
    writeAndRedirectReader(b);
    awaitDelivery(b);
    reader.restart();
    b.server().execute("INSERT INTO app.t (v) VALUES (0)");
    awaitDelivery(b);
  }

  /** Writes first, so that the reader has to ask for the new rows by its GTID position. */
  private void writeAndRedirectReader(Site active) throws Exception {
    startWriting(active).close();
    reader.redirectTo(active.server());
  }

  /** Waits for the table's last row, and then requires all earlier rows. */
  private void awaitDelivery(Site active) throws Exception {
    String last =
        active.server().queryValue("SELECT CONCAT(id, '=', v) FROM app.t ORDER BY id DESC");
    awaitReader("the reader delivers " + last, () -> reader.deliveredRows().contains(last));
    assertEquals(Set.of(), findUndelivered(active), "rows that the reader skipped");
  }

  private Set<String> findUndelivered(Site active) throws Exception {
    Set<String> rows = new TreeSet<>();
    active
        .server()
        .queryRows("SELECT CONCAT(id, '=', v) AS text FROM app.t")
        .forEach(row -> rows.add(Rows.text(row, "text")));
    rows.removeAll(reader.deliveredRows());
    return rows;
  }

  private void awaitReader(String description, Callable<Boolean> condition) throws Exception {
    try {
      awaitCondition(TIMEOUT, description, () -> !reader.isAlive() || condition.call());
      assertTrue(condition.call(), "the reader has stopped");
    } catch (AssertionError e) {
      throw new AssertionError(description + "\n" + reader.log(), e);
    }
  }
}
