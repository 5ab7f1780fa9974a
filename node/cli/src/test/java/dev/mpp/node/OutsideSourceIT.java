package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * Tests role changes of two sites while an outside source keeps writing. The source updates its
 * rows, so a transaction that is skipped or repeated changes the checksum.
 */
final class OutsideSourceIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);
  private static final String SERVICE = "db.example.com";
  private static final String WAITING_APPLIER = "USER = 'system user' AND STATE LIKE '%sync ACK%'";

  private final SuspendablePolls polls = new SuspendablePolls();
  private final Semaphore writerPermit = new Semaphore(1, true);
  private ServerProcess source;
  private ServerProcess serverA;
  private ServerProcess serverB;
  private FutureTask<Integer> writer;
  private volatile boolean writing = true;

  @Test
  void mariaDbMatchesSourceAfterSwitchoversAndCrashes() throws Exception {
    start(true, false);
    switchOverAndCrash();
  }

  @Test
  void mySqlMatchesSourceAfterSwitchoversAndCrashes() throws Exception {
    start(false, false);
    switchOverAndCrash();
  }

  @Test
  void mariaDbFetchesWhileStrictModeSuspendsWrites() throws Exception {
    start(true, true);
    crashWithRowOnlyOnActiveServer();
    assertChecksumsMatchSource();
  }

  @Test
  void mySqlFetchesWhileStrictModeSuspendsWrites() throws Exception {
    start(false, true);
    crashWithRowOnlyOnActiveServer();
    assertChecksumsMatchSource();
  }

  private void switchOverAndCrash() throws Exception {
    switchOver();
    crashWithRowOnlyOnActiveServer();
    switchOver();
    ServerProcess old = active();
    old.kill();
    await("the failover", () -> isWritable(otherThan(old)));
    old.restart();
    awaitOk();
    switchOver();
    assertChecksumsMatchSource();
  }

  private void switchOver() throws Exception {
    ServerProcess target = otherThan(active());
    CliRunner cli = cliAt(target == serverA ? "b" : "a");
    String command = "switchover " + SERVICE + " --to " + (target == serverA ? "a" : "b");
    await(command + " could begin", () -> cli.run(command + " --dry-run").exitCode() == 0);
    cli.run(command + " --reason test").assertExit(0);
    await("the switchover", () -> isWritable(target));
    awaitOk();
  }

  /** The source refuses logins until the old server is back, so the row cannot be fetched early. */
  private void crashWithRowOnlyOnActiveServer() throws Exception {
    ServerProcess old = active();
    ServerProcess successor = otherThan(old);
    // A commit from before the cut could be in the replica's socket buffer.
    writerPermit.acquire();
    await("the standby catches up", () -> sum(successor) == sum(source));
    source.executeUnlogged("ALTER USER repl@'%' ACCOUNT LOCK");
    // A poll that found the replica disconnected would remove it from the in-sync set.
    polls.suspend();
    try {
      successor.freeze();
      FormerActiveContract.killBinlogDumpThreads(old);
      writerPermit.release();
      await("a commit waits", () -> old.countSessions(WAITING_APPLIER) > 0);
      old.kill();
    } finally {
      polls.resume();
      successor.thaw();
    }
    await("the channel's failure is reported", () -> status().contains("outside channel 'feed'"));
    old.restart();
    await("the old server is errant", () -> status().contains("errant"));
    assertTrue(sum(old) > sum(successor), "only the old server has a row of the source");
    assertTrue(status().contains("--reseed"), status());

    source.executeUnlogged("ALTER USER repl@'%' ACCOUNT UNLOCK");
    awaitOk();
  }

  private static long sum(ServerProcess server) throws SQLException {
    return Long.parseLong(server.queryValue("SELECT COALESCE(SUM(v), 0) FROM app.feed"));
  }

  private void assertChecksumsMatchSource() throws Exception {
    writing = false;
    long transactions = writer.get();
    assertEquals(transactions, sum(source));
    for (ServerProcess server : List.of(serverA, serverB)) {
      await(server + " has every transaction", () -> sum(server) >= transactions);
      String checksum = "CHECKSUM TABLE app.feed";
      assertEquals(source.queryRows(checksum), server.queryRows(checksum), server.name());
    }
  }

  private int writeUntilStopped() throws SQLException {
    int count = 0;
    try (Connection connection = source.connectAsRoot()) {
      for (; writing; count++) {
        writerPermit.acquireUninterruptibly();
        Rows.query(
            connection,
            "INSERT INTO app.feed VALUES (?, 1) ON DUPLICATE KEY UPDATE v = v + 1",
            count / 2);
        writerPermit.release();
        LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
      }
    }
    return count;
  }

  private ServerProcess active() {
    return isWritable(serverA) ? serverA : serverB;
  }

  private ServerProcess otherThan(ServerProcess server) {
    return server == serverA ? serverB : serverA;
  }

  private String status() {
    return cliAt("a").run("status --all").out();
  }

  /** Waits until the status is OK and the standby has received new rows of the source. */
  private void awaitOk() throws Exception {
    long written = sum(source);
    await(
        "the status is OK",
        () ->
            status().startsWith("OK")
                && List.of(serverA, serverB).stream()
                    .allMatch(s -> s.evaluatesTrue("SUM(v) > " + written + " FROM app.feed")));
  }

  private void await(String description, Callable<Boolean> condition) throws Exception {
    try {
      awaitCondition(TIMEOUT, description, condition);
    } catch (AssertionError e) {
      throw new AssertionError(description + ":\n" + status(), e);
    }
  }

  private void start(boolean mariaDb, boolean strict) throws Exception {
    source =
        register(mariaDb ? MariaDbProcess.start(69, "--gtid-domain-id=9") : MySqlProcess.start(69));
    serverA = register(mariaDb ? MariaDbProcess.start(67, "--ssl") : MySqlProcess.start(67));
    serverB = register(mariaDb ? MariaDbProcess.start(68, "--ssl") : MySqlProcess.start(68));
    serverA.defineChannel("feed", source);
    serverB.defineChannel("feed", source);
    source.execute("SET GLOBAL read_only = 0; CREATE TABLE app.feed (id INT PRIMARY KEY, v INT)");
    writer = new FutureTask<>(this::writeUntilStopped);
    Thread.startVirtualThread(writer);

    Path config = configure(strict);
    CliRunner.of()
        .run(
            "mysql prepare --all --admin root --admin-password-file %s --config %s",
            dir.resolve("root"), config)
        .assertExit(0);
    for (String site : List.of("a", "b")) {
      resources.addFirst(startInProcess(config, Optional.of(site), polls::open, violations::add));
    }
    awaitOk();
  }

  private Path configure(boolean strict) throws Exception {
    ServerProcess.trustServers(dir, List.of(serverA.address(), serverB.address()));
    TestProcesses.writeSecret(dir.resolve("root"), "\n");
    String service =
        """
        site: a
        services:
          - name: %s
            semi-sync-strict: %s
            hold-down: 1s
            heartbeat: {interval: 0s}
            poll: {interval: 500ms, timeout: 4s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            auto-rejoin: {user: mpp_rejoin, password-file: secret}
            outside-channels: [feed]
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
        """
            .formatted(SERVICE, strict, serverA.address(), serverB.address());
    return writeConfig(pairYaml(100, 50) + service + checkpointsYaml("a", "b"));
  }
}
