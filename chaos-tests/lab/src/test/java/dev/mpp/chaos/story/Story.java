package dev.mpp.chaos.story;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.zaxxer.hikari.HikariConfig;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.operations.SchemaSnapshot;
import dev.mpp.chaos.operations.StoreTransaction;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.chaos.process.SystemCommands.Result;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.routing.TransactionLoad;
import dev.mpp.client.MppDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Takes one deployment through adoption, a drained switchover, a crash, a lost uplink, a partition
 * with automatic rejoin, and a reseed, while a {@link StoryChecker} watches.
 *
 * <p>The story must pass on a busy machine. It therefore asserts no times, and each chapter starts
 * from whichever site is ACTIVE. Not thread-safe.
 */
final class Story {
  /** On a busy machine, MPP may stop waiting for a drain, and then aborts open transactions. */
  private static final int MAX_DRAIN_ATTEMPTS = 3;

  private final StoryDeployment deployment;
  private final Lab lab;
  private final StoryChecker checker;

  private Story(StoryDeployment deployment, StoryChecker checker) {
    this.deployment = deployment;
    this.lab = deployment.lab();
    this.checker = checker;
  }

  /** Plays all chapters, and closes the deployment. */
  static void play(StoryDeployment deployment) throws Throwable {
    var story = new FutureTask<Void>(() -> playInClientNetwork(deployment));
    try (deployment) {
      deployment.clientNetwork().runInside(() -> Thread.ofPlatform().daemon().start(story));
      story.get();
    } catch (ExecutionException e) {
      throw e.getCause();
    }
  }

  private static Void playInClientNetwork(StoryDeployment deployment) throws Exception {
    deployment.lab().startCheckpointTargets();
    deployment.startUnmanagedServers();
    try (var checker = new StoryChecker(deployment)) {
      new Story(deployment, checker).playChapters();
    } catch (Exception | AssertionError e) {
      deployment.printDiagnostics();
      throw e;
    }
    return null;
  }

  private void playChapters() throws Exception {
    boolean needsRestart = adopt();
    switchOverWithDrain();
    LabSite formerPrimary = lab.dataSites().getFirst();
    if (needsRestart && !deployment.server(formerPrimary).isWritable()) {
      deployment.restartServer(formerPrimary);
    }
    crashActiveServer();
    cutUplink();
    partitionAndRejoin();
    reseedStandby();

    LabSite active = beginChapter("the final comparison");
    checker.close();
    deployment.awaitCatchUp(deployment.server(active), deployment.server(lab.peer(active)));
    assertServersAreEqual("demo");
  }

  /** Waits until the previous chapter has left the service OK, and returns the ACTIVE site. */
  private LabSite beginChapter(String title) {
    checker.awaitSteadyState();
    LabSite active = deployment.awaitOk();
    checker.awaitCommits();
    deployment.assertNodesAreRunning();
    lab.console().log("CHAPTER: " + title);
    return active;
  }

  /** Returns whether the former primary needs a restart. */
  private boolean adopt() {
    lab.console().log("CHAPTER: adoption");
    checker.awaitCommits();
    long startNanos = System.nanoTime();
    boolean needsRestart = new StoryInstallation(deployment).adopt();
    assertEquals(lab.dataSites().getFirst(), deployment.awaitOk());
    checker.awaitSteadyState();
    checker.verifyServedBy(lab.dataSites().getFirst(), startNanos);
    assertEquals(List.of(), checker.listFailuresSince(startNanos), "failures during the adoption");
    checker.followDns();
    return needsRestart;
  }

  /** A pool that follows MPP's routing must see no failed transaction. */
  private void switchOverWithDrain() throws InterruptedException {
    for (int attempt = 0; attempt < MAX_DRAIN_ATTEMPTS; attempt++) {
      LabSite source = beginChapter("a drained switchover");
      LabSite target = lab.peer(source);
      try (MppDataSource pool = openPool();
          var load = new TransactionLoad("pool", pool::getConnection)) {
        load.awaitCommits();
        long startNanos = System.nanoTime();
        deployment.run(source, "switchover", "--to=" + target, "--reason=story");
        load.awaitCommits();
        checker.verifyServedBy(target, startNanos);
        assertEquals(Set.of(), load.findLostCommits(deployment.server(target)));
        if (deployment.run(source, "journal", "--kind=traffic").contains("DRAINED")) {
          assertEquals(List.of(), load.failures());
          return;
        }
      }
    }
    fail("no switchover completed its drain");
  }

  private MppDataSource openPool() {
    var config = new HikariConfig();
    // Nothing listens at this address, so the pool can find a server only through the nodes.
    config.setJdbcUrl("jdbc:mysql://127.0.0.1:1/demo?socketTimeout=30000");
    config.setUsername(lab.endpoints().login().user());
    config.setPassword(lab.endpoints().password());
    config.setMaximumPoolSize(2);
    return MppDataSource.builder(LabTopology.SERVICE)
        .nodes(
            lab.sites().stream()
                .map(site -> "http://" + site.address() + ":" + lab.topology().ports().http())
                .toArray(String[]::new))
        .build(config);
  }

  private void crashActiveServer() {
    LabSite crashed = beginChapter("a crash");
    long startNanos = System.nanoTime();
    deployment.server(crashed).kill();
    checker.verifyServedBy(lab.peer(crashed), startNanos);
    Result status = deployment.tryToRun(lab.peer(crashed), "status");
    assertEquals(1, status.exitCode(), status.output());
    assertTrue(status.output().startsWith("DEGRADED"), status.output());

    lab.start(ProcessKind.MYSQL, crashed);
    assertTrue(deployment.server(crashed).isReadOnly(), "the crashed server starts read-only");
  }

  /** Polls, replication and the quorum keep working, so only the checkpoints reveal this fault. */
  private void cutUplink() {
    LabSite isolated = beginChapter("a lost uplink");
    long startNanos = System.nanoTime();
    lab.cutUplink(isolated);
    checker.verifyServedBy(lab.peer(isolated), startNanos);
    deployment.await(
        isolated + " reports its isolation",
        () -> lab.metricsMatch(isolated, metrics -> metrics.sum("mpp_site_isolated") == 1));
    lab.healNetwork();
  }

  /** Strands a transaction that MPP must revert without an operator. */
  private void partitionAndRejoin() throws SQLException {
    LabSite isolated = beginChapter("a partition with automatic rejoin");
    LabSite successor = lab.peer(isolated);
    StoreTransaction transaction = StoreTransaction.ORM;
    Connection session = connectLocally(isolated);
    try {
      SqlScripts.run(session, transaction.openingStatements(1));
      long startNanos = System.nanoTime();
      lab.isolate(isolated);
      var commit = new FutureTask<>(() -> SqlScripts.run(session, transaction.finalStatement(1)));
      UncheckedIo.THREADS.execute(commit);
      checker.verifyServedBy(successor, startNanos);
      assertThrows(ExecutionException.class, commit::get, "the stranded commit was acknowledged");
    } finally {
      ClientLogin.abort(session);
    }
    String count = transaction.countQuery(1);
    deployment.await(
        "the transaction is stranded", () -> deployment.server(isolated).queryReturns(count, "1"));
    assertFalse(deployment.server(successor).queryReturns(count, "1"), "the partition leaks");

    lab.healNetwork();
    deployment.awaitOk();
    checker.verifyStandbyHasAllCommits(isolated);
    assertServersAreEqual("store");
  }

  /** Opens a session of the application that a partition does not interrupt. */
  private Connection connectLocally(LabSite site) {
    ClientLogin login = lab.endpoints().login().withTimeouts(30_000, 120_000);
    return lab.hostOf(site)
        .network()
        .runInside(
            () -> {
              try {
                return login.open(deployment.server(site).address());
              } catch (SQLException e) {
                throw new CompletionException(e);
              }
            });
  }

  private void reseedStandby() throws SQLException {
    LabSite active = beginChapter("a reseed");
    LabSite standby = lab.peer(active);
    DatabaseServer recipient = deployment.server(standby);
    // Only a real copy brings this row to the standby.
    deployment
        .server(active)
        .runWithoutBinlog("INSERT INTO store.imported VALUES (1, 'unlogged');");
    long startNanos = System.nanoTime();
    String[] reseed =
        deployment.asAdministrator(
            "rejoin", deployment.serverAddress(standby), "--reseed", "--yes");
    var copy =
        CompletableFuture.supplyAsync(() -> deployment.run(standby, reseed), UncheckedIo.THREADS);
    deployment.await(
        "mpp rejoin exits",
        () -> {
          if (recipient.flavor() == LabFlavor.MYSQL) {
            // Without a supervisor, MySQL shuts down after CLONE.
            lab.start(ProcessKind.MYSQL, standby);
          }
          return copy.isDone();
        });
    copy.join();
    checker.verifyServedBy(deployment.awaitOk(), startNanos);
    checker.verifyStandbyHasAllCommits(standby);
    assertServersAreEqual("store");
  }

  private void assertServersAreEqual(String schema) throws SQLException {
    Map<String, List<String>> first = SchemaSnapshot.read(lab.servers().getFirst(), schema);
    Map<String, List<String>> second = SchemaSnapshot.read(lab.servers().getLast(), schema);
    assertEquals(first.keySet(), second.keySet());
    assertEquals(
        List.of(),
        first.keySet().stream().filter(name -> !first.get(name).equals(second.get(name))).toList(),
        "tables and definitions that differ between the servers");
  }
}
