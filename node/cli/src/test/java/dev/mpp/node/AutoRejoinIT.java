package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.mysql.BackupFixture;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests automatic rejoin after a crash, with a real node and two real servers. */
final class AutoRejoinIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  private final SuspendablePolls polls = new SuspendablePolls();

  private Path config;
  private NodeProcess node;
  private ServerProcess successor;
  private BackupFixture backup;
  private String strandedStatement = "INSERT INTO app.t (v) VALUES (4711)";

  /** Without {@code init-rpl-role}, recovery keeps a commit that may have been acknowledged. */
  @Test
  void waitsForOperatorWhenCommitSurvivesCrashOfMariaDb() throws Exception {
    ServerProcess old =
        crashAndRestartActive(
            register(MariaDbProcess.start(63, "--ssl")),
            register(MariaDbProcess.start(64, "--ssl")));

    awaitCondition(
        TIMEOUT,
        "the loss is reported as unknown",
        () -> cliAt("a").run("journal --kind data-loss").out().contains("no record of a fence"));
    assertEquals(1, old.countRows("app.t WHERE v = 4711"));
    assertFalse(cliAt("a").run("journal --kind rejoin").out().contains(old.address().toString()));
  }

  /** Returns the former ACTIVE server, which has one errant transaction. */
  private ServerProcess crashAndRestartActive(ServerProcess first, ServerProcess second)
      throws Exception {
    config = configure(first, second);
    CliRunner.of()
        .run(
            "mysql prepare --all --admin root --admin-password-file %s --config %s",
            dir.resolve("root"), config)
        .assertExit(0);
    String unreachable = "external-replicas: [\"127.0.0.1:1\"], ";
    Files.writeString(config, Files.readString(config).replace("pool: ", unreachable + "pool: "));
    // Each server has a rejoin account for its own address, so the accounts differ.
    try (ServerSession admin = first.openAdminSession()) {
      admin.runMaintenance(
          List.of(
              "CREATE USER mpp_rejoin@'192.0.2.1'", "GRANT ALL ON *.* TO mpp_rejoin@'192.0.2.1'"));
    }
    node = startNode();
    awaitOk();
    ServerProcess old = isWritable(first) ? first : second;
    successor = old == first ? second : first;

    backup = new BackupFixture(dir, old);
    old.execute("INSERT INTO app.t (v) VALUES (1)");
    awaitCondition(TIMEOUT, "the row arrives", () -> successor.countRows("app.t") == 1);
    BackupFixture.purgeBinaryLogs(successor);
    old.execute("INSERT INTO app.t (v) VALUES (2)");

    crashDuringCommit(old, successor);
    awaitCondition(TIMEOUT, "the failover", () -> isWritable(successor));
    old.restart();
    return old;
  }

  @Test
  void rejoinsMySqlAndNamesSavedFile() throws Exception {
    ServerProcess old =
        crashAndRestartActive(register(MySqlProcess.start(63)), register(MySqlProcess.start(64)));
    awaitCondition(
        TIMEOUT, "the failed hook is reported", () -> status().contains("auto-rejoin-failed"));
    assertEquals(1, old.countRows("app.t WHERE v = 4711"), "nothing changes without an archive");
    assertTrue(status().contains("Action: wait for automatic rejoin"), status());
    assertEquals("", journal(), "no deletion is announced");

    // The restart shows that the evidence is on disk, and retries at once.
    Files.createDirectory(dir.resolve("archive"));
    resources.remove(node);
    node.close();
    node = startNode();
    awaitCondition(
        TIMEOUT, "the revert is reported", () -> status().contains("automatic rejoin: "));
    awaitOk();
    assertEquals(0, old.countRows("app.t WHERE v = 4711"));
    assertTrue(
        journal().contains(Files.readString(dir.resolve("archive/last")).strip()), journal());
    Path saved = listExports().getFirst();
    assertTrue(Files.readString(saved).contains("4711"));
    assertTrue(status().contains(saved.getFileName().toString()), status());
    awaitCondition(
        TIMEOUT, "ready lists the file", () -> ready().contains(saved.getFileName().toString()));
    assertFalse(cliAt("a").run("journal --kind data-loss").out().contains("correction"));

    successor.execute("INSERT INTO app.t (v) VALUES (3)");
    try (Stream<Path> files = Files.walk(dir)) {
      Path archived =
          BackupFixture.onlyEntryOf(
              files.filter(file -> file.endsWith("binlog-archive")).findFirst().orElseThrow());
      assertTrue(journal().contains(archived.getFileName().toString()), journal());
      backup.assertRecovers(Optional.of(archived), successor, "t");
    }
    assertWarningAboutExternalReplicaLastsUntilEnded();
  }

  @Test
  void givesCommandInsteadOfWaitingAfterRefusal() throws Exception {
    strandedStatement = "SET binlog_row_image = MINIMAL; UPDATE app.t SET v = 4711";
    ServerProcess first = register(MySqlProcess.start(63));
    ServerProcess second = register(MySqlProcess.start(64));
    for (ServerProcess server : List.of(first, second)) {
      server.executeLocally("GRANT SESSION_VARIABLES_ADMIN ON *.* TO app");
    }
    Files.createDirectory(dir.resolve("archive"));
    for (ServerProcess server : List.of(first, second)) {
      server.executeLocally("CREATE TABLE app.codes (v INT) ENGINE = MyISAM");
    }
    ServerProcess old = crashAndRestartActive(first, second);
    awaitCondition(TIMEOUT, "ready names the table", () -> ready().contains("`app`.`codes`"));

    String command =
        "mpp rejoin %s --reseed --discard-errant --out discarded.sql --admin root"
            .formatted(old.address());
    awaitCondition(
        TIMEOUT,
        "the Action line has the command",
        () ->
            status().contains("auto-rejoin-refused")
                && status()
                    .replaceAll("\\s+", " ")
                    .matches(".*Action: .*run \\Q" + command + "\\E.* Code: .*"));
    assertFalse(status().contains("wait for automatic rejoin"), status());
    assertEquals(List.of(), listExports());
    awaitAction("before a reseed, convert app.codes (MyISAM) to InnoDB run " + command);
  }

  /** The seed command only records that it ran. A MEMORY table then rules it out. */
  @Test
  void printsAndUsesMethodThatCopiesTheSchema() throws Exception {
    strandedStatement = "INSERT INTO app.search VALUES (4711)";
    ServerProcess first = register(MariaDbProcess.start(63, "--ssl"));
    ServerProcess second = register(MariaDbProcess.start(64, "--ssl"));
    for (ServerProcess server : List.of(first, second)) {
      server.executeLocally("CREATE TABLE app.search (v INT) ENGINE = MyISAM");
    }
    Files.createDirectory(dir.resolve("archive"));
    ServerProcess old = crashAndRestartActive(first, second);
    String command =
        "rejoin %s --discard-errant --out discarded.sql --admin root".formatted(old.address());
    awaitAction("mpp " + command + " --seed-command mpp-seed-ssh");
    awaitReady("makes a logical copy fail; no seed command is configured");

    Path record = dir.resolve("it's seeded");
    String key = "seed-command: [/usr/bin/touch, \"%s\"]\n    auto-rejoin:".formatted(record);
    Files.writeString(config, Files.readString(config).replace("auto-rejoin:", key));
    cliAt("a").run("reload").assertExit(0);
    awaitReady("makes a logical copy fail; a seed command is configured");
    assertFalse(status().contains("--seed-command"), status());
    String reseed =
        "%s --admin-password-file %s --reseed --yes --config %s"
            .formatted(
                command.replace("--out ", "--out " + dir + "/"), dir.resolve("root"), config);
    var withoutCopy = cliAt("a").run(reseed + " --restart-limit 0").assertExit(1);
    assertTrue(Files.exists(record), withoutCopy::toString);

    successor.execute("ALTER TABLE app.search ENGINE = MEMORY");
    cliAt("a").run(reseed).assertExit(0).assertOutContains("seed-command is not used");
  }

  private void awaitAction(String command) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertContains(
                    status().replaceAll("\\s+", " ").replaceFirst(".*? Action: ", ""), command));
  }

  private void awaitReady(String text) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertContains(ready().replaceAll("\\s+", " "), text));
  }

  /** A row that differs from the binary log lets each attempt fail after its export. */
  @Test
  void attemptsShareOneExport() throws Exception {
    ServerProcess old =
        crashAndRestartActive(register(MySqlProcess.start(63)), register(MySqlProcess.start(64)));
    awaitCondition(TIMEOUT, "the hook fails", () -> status().contains("auto-rejoin-failed"));
    resources.remove(node);
    node.close();
    old.executeLocally("DELETE FROM app.t WHERE v = 4711");
    Files.createDirectory(dir.resolve("archive"));

    for (int attempt = 0; attempt < 2; attempt++) {
      node = startNode();
      awaitCondition(TIMEOUT, "the attempt ends", () -> status().contains("auto-rejoin-"));
      resources.remove(node);
      node.close();
    }

    assertEquals(1, listExports().size(), listExports().toString());
    assertTrue(Files.readString(listExports().getFirst()).contains("4711"));
  }

  /** The hook holds up the automatic rejoin until the test reads from the named pipe. */
  @Test
  void manualRejoinFinishesAfterRunningAutomaticRejoin() throws Exception {
    Path pipe = Files.createDirectory(dir.resolve("archive")).resolve("last");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    ServerProcess old =
        crashAndRestartActive(register(MySqlProcess.start(63)), register(MySqlProcess.start(64)));
    awaitCondition(TIMEOUT, "the export is written", () -> listExports().size() == 1);

    String command =
        "rejoin %s --discard-errant --out %s --yes --admin root --admin-password-file %s --config %s"
            .formatted(old.address(), dir.resolve("manual.sql"), dir.resolve("root"), config);
    var manual = new FutureTask<>(() -> cliAt("a").run(command));
    Thread.startVirtualThread(manual);
    String waiter = "STATE = 'User lock' AND INFO LIKE '%mpp_rejoin%'";
    awaitCondition(TIMEOUT, "the command waits", () -> old.countSessions(waiter) == 1);
    assertFalse(Files.readString(pipe).isEmpty());

    manual.get().assertExit(0);
    awaitOk();
    assertEquals(0, old.countRows("app.t WHERE v = 4711"));
    assertEquals(1, listExports().size(), "only automatic rejoin has discarded transactions");
  }

  private List<Path> listExports() throws Exception {
    try (Stream<Path> files = Files.walk(dir)) {
      return files.filter(file -> file.toString().endsWith(".sql")).toList();
    }
  }

  private void assertWarningAboutExternalReplicaLastsUntilEnded() throws Exception {
    resources.remove(node);
    node.close();
    startNode();
    awaitCondition(TIMEOUT, "the warning", () -> status().contains("external-replica-diverged"));
    cliAt("a").run("recover 127.0.0.1:1 --reseeded").assertExit(0);
    awaitCondition(
        TIMEOUT, "the warning ends", () -> !status().contains("external-replica-diverged"));
  }

  /** Kills the ACTIVE server while a commit that the replica never receives waits for its ACK. */
  private void crashDuringCommit(ServerProcess active, ServerProcess replica) throws Exception {
    // The audit needs two polls with semi-sync in force. The dead-man switch runs once a second.
    for (int run = 0; run < 3; run++) {
      String last = active.lastDeadManRun();
      awaitCondition(TIMEOUT, "the next run", () -> !active.lastDeadManRun().equals(last));
    }
    // A poll that found the replica disconnected would remove it from the in-sync set, which rules
    // out the failover.
    polls.suspend();
    try (Connection app = active.connectAsApp()) {
      replica.freeze();
      FormerActiveContract.killBinlogDumpThreads(active);
      Thread.startVirtualThread(new FutureTask<>(() -> Rows.query(app, strandedStatement)));
      Awaitility.await("the commit waits")
          .pollInterval(Duration.ofMillis(10))
          .atMost(TIMEOUT)
          .until(() -> active.countSessions("USER = 'app' AND STATE LIKE '%ACK%'") == 1);
      active.kill();
    } finally {
      polls.resume();
      replica.thaw();
    }
  }

  private String ready() {
    return cliAt("a").run("ready").out();
  }

  private String status() {
    return cliAt("a").run("status").out();
  }

  /** Returns the journal if it records a deletion of binary logs, and otherwise an empty string. */
  private String journal() {
    String entries = cliAt("a").run("journal --kind rejoin").assertExit(0).out();
    return entries.contains("DELETING_BINARY_LOGS") ? entries : "";
  }

  private void awaitOk() throws Exception {
    awaitCondition(TIMEOUT, "the status is OK", () -> status().startsWith("OK"));
  }

  private NodeProcess startNode() throws Exception {
    NodeProcess started = startInProcess(config, Optional.of("a"), polls::open, violations::add);
    resources.addFirst(started);
    return started;
  }

  private Path configure(ServerProcess first, ServerProcess second) throws Exception {
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    TestProcesses.writeSecret(dir.resolve("root"), "\n");
    String service =
        """
        site: a
        hooks:
          - {when: archive-binary-logs, command: [/bin/sh, -c, "printenv MPP_LAST_LOG >%s/archive/last"]}
        services:
          - name: db.example.com
            rpo: zero
            hold-down: 1s
            heartbeat: {interval: 0s}
            poll: {interval: 500ms, timeout: 4s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            auto-rejoin: {user: mpp_rejoin, password-file: secret}
            sites:
              - {site: a, addresses: servers, pool: "name:p;primary:%s;secondary:%s"}
        """
            .formatted(dir, first.address(), second.address());
    return writeConfig(commonYaml("solo") + "sites:\n" + siteYaml("a", "127.0.0.1", "") + service);
  }
}
