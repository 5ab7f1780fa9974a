package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.servers.InstalledServer.Vendor;
import dev.mpp.servers.ServerProfile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Crashes the ACTIVE server 10 s after the standby has resumed replicating, long before its default
 * hold-down ends. The crashed server is the returning standby of the next round.
 */
@Tag("safety-deadline")
@Timeout(900)
class ReturningStandbyIT {
  private static final int ROUNDS = Integer.getInteger("protection.rounds", 5);
  private static final Duration PROTECTION_LIMIT = Duration.ofSeconds(5);
  private static final Duration CRASH_DELAY = Duration.ofSeconds(10);
  private static final Duration FAILOVER_LIMIT = Duration.ofSeconds(15);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @Test
  void failsOverDuringHoldDownOnMariaDb() throws Exception {
    run(Vendor.MARIADB);
  }

  @Test
  void failsOverDuringHoldDownOnMySql() throws Exception {
    run(Vendor.MYSQL);
  }

  private void run(Vendor vendor) throws IOException, SQLException {
    ProfileDeployment.run(
        directory, vendor, ServerProfile.FACTORY, ReturningStandbyIT::crashInTurn);
  }

  private static void crashInTurn(ProfileDeployment deployment) throws SQLException {
    deployment.adoptCompletely();
    // With an unprivileged definer, the event obeys read_only without MariaDB's administrator
    // roles.
    deployment
        .servers()
        .site1()
        .run(
            """
            CREATE USER ticker@localhost;
            GRANT EVENT, INSERT ON demo.* TO ticker@localhost;
            ALTER DEFINER = ticker@localhost EVENT demo.ticker ENABLE;
            """);
    Host activeHost = Host.SITE1;
    Host standbyHost = Host.SITE2_SERVER;
    serverOf(deployment, standbyHost).running().orElseThrow().stop(OperationsLab.TIMEOUT);
    for (int round = 1; round <= ROUNDS; round++) {
      returnStandbyAndCrashActive(deployment, activeHost, standbyHost);
      Host crashedHost = activeHost;
      activeHost = standbyHost;
      standbyHost = crashedHost;
    }
    DatabaseServer standby = serverOf(deployment, standbyHost);
    standby.start();
    await("the standby replicates", () -> ProfileDeployment.isReplicating(standby));
    Host lastActiveHost = activeHost;
    await(
        "status reports the protection",
        () -> deployment.runCommand(lastActiveHost, "mpp status", 2).contains("protected again"));
    deployment.stopAndCheckClients(serverOf(deployment, activeHost), standby);
  }

  private static void returnStandbyAndCrashActive(
      ProfileDeployment deployment, Host activeHost, Host standbyHost) {
    DatabaseServer active = serverOf(deployment, activeHost);
    DatabaseServer standby = serverOf(deployment, standbyHost);
    await("the standby has failed", () -> deployment.hasState(standbyHost, "FAILED_OFFLINE"));
    await("only one site is in sync", () -> !deployment.hasFailoverTarget(activeHost));
    deployment.clients().awaitWrites();

    long startedAtNanos = System.nanoTime();
    standby.start();
    await("the standby replicates", () -> ProfileDeployment.isReplicating(standby));
    long replicatingAtNanos = System.nanoTime();
    await("the standby is in sync", () -> deployment.hasFailoverTarget(activeHost));
    Duration sinceStart = elapsedSince(startedAtNanos);
    Duration sinceReplicating = elapsedSince(replicatingAtNanos);
    assertTrue(
        sinceReplicating.compareTo(PROTECTION_LIMIT) <= 0, "protected after " + sinceReplicating);

    await("the crash is due", () -> elapsedSince(replicatingAtNanos).compareTo(CRASH_DELAY) >= 0);
    assertFalse(deployment.hasState(standbyHost, "STANDBY"), "the hold-down has ended");
    long crashedAtNanos = System.nanoTime();
    active.kill();
    await("the standby takes over", standby::isWritable);
    Duration failover = elapsedSince(crashedAtNanos);
    assertTrue(failover.compareTo(FAILOVER_LIMIT) <= 0, "failed over after " + failover);
    deployment.awaitApplication(standby);
    PartitionTrial.log(
        "protected %d ms after the server's start and %d ms after it replicated; failover in %d ms"
            .formatted(sinceStart.toMillis(), sinceReplicating.toMillis(), failover.toMillis()));
  }

  private static DatabaseServer serverOf(ProfileDeployment deployment, Host host) {
    return host == Host.SITE1 ? deployment.servers().site1() : deployment.servers().site2();
  }

  private static Duration elapsedSince(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
