package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.operations.CancellingClients.Cancel;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer.Vendor;
import dev.mpp.servers.ServerProfile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Partitions and freezes the ACTIVE site of a MariaDB deployment with the defaults of {@code mpp
 * init}, while {@link CancellingClients} cancel the commits that wait for an ACK. The new ACTIVE
 * server must have every insert that a client saw succeed.
 */
@Tag("safety-deadline")
@Timeout(2400)
class CancelledCommitsIT {
  /** The number of partitions, and of freezes. */
  private static final int ROUNDS = Integer.getInteger("cancel.rounds", 3);

  private static final Duration BUSY_PAUSE = Duration.ofMillis(5);

  /** With this pause, the clients send their inserts to a server that is already frozen. */
  private static final Duration QUIET_PAUSE = Duration.ofMillis(1_500);

  private static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(45);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"one-thread-per-connection", "pool-of-threads"})
  void losesNoAcknowledgedCommit(String threadHandling) throws Exception {
    ProfileDeployment.run(
        directory,
        Vendor.MARIADB,
        ServerProfile.FACTORY,
        deployment -> injectFaults(deployment, threadHandling));
  }

  private static void injectFaults(ProfileDeployment deployment, String threadHandling) {
    // The adoption restarts both servers.
    deployment.servers().both().forEach(s -> s.appendOptions("thread_handling=" + threadHandling));
    deployment.adoptCompletely();
    for (DatabaseServer server : deployment.servers().both()) {
      assertEquals(threadHandling, server.queryValue("SELECT @@thread_handling").orElseThrow());
    }
    for (int round = 0; round < ROUNDS; round++) {
      injectFault(deployment, false, BUSY_PAUSE);
    }
    // A freeze or a full thread pool delays the fence (docs/safety.md). The old server must then
    // acknowledge nothing, which each fault checks, but may still show read_only=0.
    if (!threadHandling.equals("pool-of-threads")) {
      deployment.clients().assertNoSplitBrain();
    }
    for (int round = 0; round < ROUNDS; round++) {
      injectFault(deployment, true, round % 2 == 0 ? QUIET_PAUSE : BUSY_PAUSE);
    }
  }

  private static void injectFault(ProfileDeployment deployment, boolean freezes, Duration pause) {
    Host host = deployment.servers().site1().isWritable() ? Host.SITE1 : Host.SITE2_SERVER;
    List<DatabaseServer> servers = deployment.servers().both();
    DatabaseServer active = host == Host.SITE1 ? servers.getFirst() : servers.getLast();
    DatabaseServer standby = host == Host.SITE1 ? servers.getLast() : servers.getFirst();
    List<ChildProcess> frozen =
        freezes ? List.of(active.running().orElseThrow(), deployment.nodeOf(host)) : List.of();
    var clients = new CancellingClients(deployment.lab().clientNetwork(), active, pause);
    try (clients) {
      await("every cancelling client writes", clients::haveAllWritten);
      frozen.forEach(ChildProcess::freeze);
      deployment.lab().partition(host);
      await("the other site takes over", standby::isWritable);
      frozen.forEach(ChildProcess::thaw);
      await("the old server is fenced", active::isReadOnly);
    }
    assertEquals(Set.of(Cancel.values()), clients.usedCancels());
    assertEquals(Set.of(), clients.findLostOn(standby), "acknowledged commits that were lost");

    deployment.lab().reconnect();
    boolean hasRejoined =
        Waits.await(
            REJOIN_TIMEOUT, Duration.ofMillis(250), () -> ProfileDeployment.isReplicating(active));
    PartitionTrial.log(
        "RESULT %s of %s: none of %d commits lost; %s"
            .formatted(
                freezes ? "freeze" : "partition",
                host,
                clients.countAcknowledged(),
                hasRejoined ? "rejoined automatically" : "needs an operator"));
    if (!hasRejoined) {
      // MPP reverts nothing by itself if it cannot prove that no client saw the commits succeed.
      deployment.runCommand(host, "mpp status", 2);
      deployment.runCommand(
          host,
          "mpp rejoin %s:3306 --discard-errant --out discarded.sql --yes --admin root%s"
              .formatted(host.address, ProfileDeployment.ADMIN_PASSWORD),
          0);
    }
    deployment.awaitStandby(host, active);
    deployment.awaitApplication(standby);
    assertEquals(Set.of(), clients.findLostOn(standby), "commits that were acknowledged late");
  }
}
