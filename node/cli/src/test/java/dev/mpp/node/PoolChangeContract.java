package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.WriteLoad;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs {@code mpp server add} and {@code mpp server remove} against real servers while clients
 * write.
 */
abstract class PoolChangeContract extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String MPP_SCHEMA = "information_schema.SCHEMATA WHERE SCHEMA_NAME = 'mpp'";

  private String header;
  private Path configFile;
  private ServerProcess active;
  private ServerProcess standby;

  abstract ServerProcess startPrepared(int id) throws Exception;

  abstract ServerProcess startEmpty(int id) throws Exception;

  @BeforeEach
  void startServers() throws Exception {
    active = register(startPrepared(71));
    standby = register(startPrepared(72));
    standby.configureSource(active);
    TestProcesses.writeSecret(dir.resolve("root"), "");
  }

  @Test
  void replacesRemoteSemiSyncReplicaWithoutFailedWrites() throws Exception {
    ServerProcess added = register(startEmpty(73));
    ServerProcess.trustServers(dir, List.of(active.address(), standby.address(), added.address()));
    added.execute(
        "SET GLOBAL read_only = 0; CREATE DATABASE old; CREATE TABLE old.t (id INT PRIMARY KEY)");
    startTwoSitesAndWitness();
    try (WriteLoad writers = WriteLoad.throttled(active, 2)) {
      server("add", added).assertExit(2).assertErrContains("not in mpp.yml");
      configure(pool("a", active), pool("b", standby, added));
      assertRefusedAddChangesNothing(added);
      failCopyAndResume(added);
      server("add --overwrite", added).assertExit(0).assertOutOmits("copying");
      // While MPP repoints the added server, the other one is the only working standby.
      awaitCondition(
          TIMEOUT,
          "the added server replicates from the standby at its site",
          () -> added.runningSource().equals(standby.address().toString()));

      server("remove", active).assertExit(1).assertErrContains("is ACTIVE");
      server("remove", standby).assertExit(2).assertErrContains("still in mpp.yml");
      configure(pool("a", active), pool("b", added));
      server("remove --unreachable", standby).assertExit(1);
      awaitCondition(
          TIMEOUT, "the dry run passes", () -> server("remove --dry-run", standby).exitCode() == 0);
      cliAt("b").run("status").assertOutOmits("FAILED");
      remove(standby);

      writers.close();
      assertEquals(0, writers.failureCount());
      active.kill();
      awaitCondition(TIMEOUT, "the added server takes over", () -> isWritable(added));
      assertEquals(Set.of(), writers.missingOn(added));
    }
  }

  @Test
  void reportsFailsafeGapWhenThirdServerIsAdded() throws Exception {
    ServerProcess added = register(startPrepared(73));
    ServerProcess.trustServers(dir, List.of(active.address(), standby.address(), added.address()));
    startTwoSitesAndWitness();
    awaitCondition(
        TIMEOUT,
        "failsafe mode is ready",
        () -> {
          boolean permitted = active.countRows("mpp.failsafe WHERE permit_from IS NOT NULL") > 0;
          String status = cliAt("a").run("status").out().replaceAll("\\s+", " ");
          return permitted && status.contains("OK db.") && !status.contains("not ready");
        });
    restoreBackup(added);
    configure(pool("a", active, added), pool("b", standby));

    server("add --keep-data", added)
        .assertExit(0)
        .assertOutContains("Failsafe mode is off for a few seconds", "failsafe mode is ready")
        .assertOutContains("mpp router install")
        .assertOutOmits("WARNING: failsafe");
  }

  @Test
  void shrinksSingleSiteToOneServerWithoutFailedWrites() throws Exception {
    ServerProcess third = register(startPrepared(73));
    ServerProcess lost = register(startPrepared(74));
    ServerProcess.trustServers(
        dir, List.of(active.address(), standby.address(), third.address(), lost.address()));
    header = "deployment: demo\nmode: solo\nsites:\n" + siteYaml("a", "127.0.1.1", "");
    configure(pool("a", active, standby, third));
    startNodes("a");
    try (WriteLoad writers = WriteLoad.throttled(active, 2)) {
      restoreBackup(lost);
      configure(pool("a", active, standby, third, lost));
      server("add --keep-data", lost).assertExit(0).assertOutOmits("copying");

      lost.kill();
      configure(pool("a", active, standby, third));
      server("remove", lost).assertExit(3).assertErrContains("--unreachable");
      awaitCondition(
          TIMEOUT,
          "the lost server is removed",
          () -> server("remove --unreachable", lost).exitCode() == 0);
      boolean standbyAcks =
          cliAt("a")
              .run("status")
              .out()
              .lines()
              .anyMatch(line -> line.contains(standby + " ") && line.contains(" replica "));
      ServerProcess last = standbyAcks ? third : standby;
      configure(pool("a", active, last));
      remove(standbyAcks ? standby : third)
          .assertOutContains("selecting another semi-sync replica");
      configure(pool("a", active));
      remove(last);
      int before = writers.acknowledgedCount();
      awaitCondition(TIMEOUT, "writes continue", () -> writers.acknowledgedCount() > before + 10);
      writers.close();
      assertEquals(0, writers.failureCount());
    }
  }

  private void startTwoSitesAndWitness() throws Exception {
    header =
        commonYaml("quorum")
            + "sites:\n"
            + siteYaml("a", "127.0.1.1", ", priority: 100")
            + siteYaml("b", "127.0.2.1", ", priority: 50")
            + siteYaml("w", "127.0.3.1", ", witness: true")
            + checkpointsYaml("a", "b");
    configure(pool("a", active), pool("b", standby));
    startNodes("a", "b", "w");
  }

  /** A stopped replica has the same contents as a restored backup. */
  private void restoreBackup(ServerProcess server) throws Exception {
    active.execute("INSERT INTO app.locks VALUES (90, 0)");
    server.configureSource(active);
    server.executeInDialect("SET GLOBAL rpl_semi_sync_slave_enabled = 0; START SLAVE");
    awaitCondition(
        TIMEOUT, "the replica has the row", () -> server.countRows("app.locks WHERE id = 90") > 0);
    server.executeInDialect("STOP SLAVE; RESET SLAVE ALL");
  }

  private void assertRefusedAddChangesNothing(ServerProcess added) throws Exception {
    added.execute("SET GLOBAL server_id = 71");
    server("add --overwrite", added).assertExit(1).assertErrContains("server_id 71");
    added.execute("SET GLOBAL server_id = 73");
    active.executeUnlogged("UPDATE mpp.version SET version = version + 1");
    server("add --overwrite", added).assertExit(1).assertErrContains("--allow-downgrade");
    active.executeUnlogged("UPDATE mpp.version SET version = version - 1");
    server("add --overwrite", added).assertExit(1).assertErrContains("it is writable");
    assertTrue(isWritable(added));
    added.execute(added.setReadOnlySql());
    assertMemoryTableIsNotOmitted(added);
    server("add --overwrite --dry-run", added)
        .assertExit(0)
        .assertOutContains("Copying " + standby, "the donor is the semi-sync replica");
    server("add --keep-data", added).assertExit(1).assertErrContains("needs a backup");
    server("add", added)
        .assertExit(1)
        .assertOutContains("contains data in: old", "binary logs are deleted");
    assertEquals(0, added.countRows(MPP_SCHEMA));
    assertEquals(0, added.countRows("old.t"));
    cliAt("b").run("list").assertOutOmits(added.toString());
  }

  private void assertMemoryTableIsNotOmitted(ServerProcess added) throws Exception {
    String table = "information_schema.TABLES WHERE TABLE_NAME = 'cache'";
    active.execute("CREATE TABLE app.cache (v INT) ENGINE = MEMORY");
    awaitCondition(TIMEOUT, "the standby has the table", () -> standby.countRows(table) == 1);
    CliResult result = server("add --overwrite --dry-run", added);
    if (added instanceof MariaDbProcess) {
      result.assertExit(0).assertOutContains("app.cache (MEMORY)", "Copying " + active);
    } else {
      result.assertExit(1).assertErrContains("nothing was erased: app.cache (MEMORY)");
    }
    active.execute("DROP TABLE app.cache");
    awaitCondition(TIMEOUT, "the standby has dropped it", () -> standby.countRows(table) == 0);
  }

  private void failCopyAndResume(ServerProcess added) throws Exception {
    // MariaDB's copy fails in its command, and MySQL's while it waits for the restart.
    String fault = added instanceof MariaDbProcess ? " --seed-command false" : " --restart-limit 0";
    server("add --overwrite" + fault, added).assertExit(1).assertOutContains("copying the data");
    cliAt("b").run("server unset %s", added).assertExit(1);
    cliAt("b").run("status").assertOutContains("SEEDING");
    cliAt("b").run("ready").assertOutContains("SEEDING").assertOutOmits("ERROR", "DROP USER");
    added.restart();
    try (ServerSession abandonedCopy =
        ServerSession.openProtected(added.address(), ServerProcess.MANAGER, TIMEOUT)) {
      assertTrue(abandonedCopy.tryNamedLock("mpp_clone", 10));
      var resumed =
          CompletableFuture.supplyAsync(() -> server("add", added), Thread::startVirtualThread);
      awaitCondition(TIMEOUT, "the copy ends", () -> resumed.isDone() || !added.isAlive());
      if (!added.isAlive()) {
        added.restart();
      }
      resumed.get().assertExit(0).assertOutContains("was interrupted", "is ready");
      assertFalse(abandonedCopy.connection().isValid(10));
    }
  }

  private CliResult remove(ServerProcess removed) throws Exception {
    CliResult result = server("remove", removed).assertExit(0).assertOutOmits("WARNING");
    assertTrue(removed.isReadOnly());
    assertEquals(List.of(), removed.queryRows("SHOW REPLICA STATUS"));
    assertEquals(0, removed.countRows(MPP_SCHEMA));
    assertEquals(0, removed.countRows("mysql.user WHERE User LIKE 'mpp%'"));
    assertTrue(removed.countRows("app.t") > 0);
    server("remove", removed).assertExit(0).assertOutContains("nothing to do");
    return result;
  }

  private CliResult server(String command, ServerProcess target) {
    String options = " %s --reason test --config %s --admin-password-file %s";
    return cliAt("a").run("server " + command + options, target, configFile, dir.resolve("root"));
  }

  private void startNodes(String... sites) throws Exception {
    for (String site : sites) {
      resources.addFirst(
          startInProcess(configFile, Optional.of(site), MySqlServers::open, violations::add));
    }
    awaitCondition(
        TIMEOUT,
        "the service is OK",
        () -> isWritable(active) && cliAt("a").run("status --short").out().startsWith("OK"));
  }

  private static String pool(String site, ServerProcess... members) {
    String addresses =
        Stream.of(members).map(String::valueOf).collect(Collectors.joining(";secondary:"));
    return "{site: %s, addresses: [127.0.99.%d], pool: \"name:%1$s;primary:%s\"}"
        .formatted(site, site.equals("a") ? 1 : 2, addresses);
  }

  private void configure(String... pools) throws IOException {
    String service =
        """
        site: a
        services:
          - name: db.example.com
            rpo: zero
            poll: {interval: 500ms, timeout: 3s}
            hold-down: 2s
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl, tls: false}
            sites: [%s]
        """;
    configFile = writeConfig(header + service.formatted(String.join(", ", pools)));
  }
}
