package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;
import static dev.mpp.chaos.operations.ProfileDeployment.ADMIN_PASSWORD;
import static dev.mpp.chaos.operations.ProfileDeployment.INSTALL_GUIDE;
import static dev.mpp.chaos.operations.ProfileDeployment.isReplicating;
import static dev.mpp.chaos.operations.ProfileDeployment.readCommand;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.Waits;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Takes two servers through adoption, a switchover, a crash and a reseed with the commands of the
 * manual. MPP's configuration is what {@code mpp init} writes. Not thread-safe.
 */
final class ProfileScenario {
  private static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(40);
  private static final Pattern REPAIR_ADVICE = Pattern.compile("--discard-errant|--reseed");
  private static final Host SITE1 = Host.SITE1;
  private static final Host SITE2 = Host.SITE2_SERVER;

  private final ProfileDeployment deployment;
  private final OperationsLab lab;
  private final ProfileServers servers;
  private final ProfileClients clients;

  ProfileScenario(ProfileDeployment deployment) {
    this.deployment = deployment;
    this.lab = deployment.lab();
    this.servers = deployment.servers();
    this.clients = deployment.clients();
  }

  void run() throws SQLException {
    Map<String, List<String>> original = SchemaSnapshot.read(servers.site1(), "shop");
    boolean needsRestart = deployment.adopt();
    switchOverToSite2();
    if (needsRestart) {
      ProfileDeployment.restart(servers.site1());
    }
    deployment.awaitStandby(SITE1, servers.site1());
    boolean hasRejoined = crashSite2();
    reseedSite2(hasRejoined ? "" : " --discard-errant --out discarded.sql");
    switchOverToSite2();
    deployment.awaitStandby(SITE1, servers.site1());
    // Repeating the preparation must be harmless, also where passwords may not be reused.
    deployment.runCommand(SITE1, readCommand(INSTALL_GUIDE, "mpp mysql prepare"), 0);
    compareData(original);
  }

  private void switchOverToSite2() {
    DatabaseServer target = servers.site2();
    deployment.runCommand(SITE1, readCommand(INSTALL_GUIDE, "mpp switchover"), 0);
    assertTrue(target.isWritable(), "the target is writable");
    deployment.awaitApplication(target);
  }

  /**
   * Kills the ACTIVE server and starts it again after the failover.
   *
   * @return whether the server is a standby again; otherwise a commit in progress has left it with
   *     an errant transaction or a reused GTID, and the status asks for an operator
   */
  private boolean crashSite2() {
    DatabaseServer crashed = servers.site2();
    crashed.kill();
    await("site1 takes over", servers.site1()::isWritable);
    crashed.start();
    assertTrue(crashed.isReadOnly(), "the crashed server starts read-only");
    deployment.awaitApplication(servers.site1());
    await(
        "the crashed server replicates or needs an operator",
        () ->
            isReplicating(crashed)
                || (deployment.hasState(SITE2, "FAILED_ONLINE")
                    && REPAIR_ADVICE
                        .matcher(deployment.runCommand(SITE2, "mpp status", 1))
                        .find()));
    // Until the ACTIVE site has reported on the errant transactions, the status gives this advice
    // also for those that automatic rejoin is about to revert.
    if (!Waits.await(REJOIN_TIMEOUT, () -> isReplicating(crashed))) {
      return false;
    }
    deployment.awaitStandby(SITE2, crashed);
    return true;
  }

  private void reseedSite2(String options) {
    long startNanos = clients.awaitWrites();
    DatabaseServer recipient = servers.site2();
    // Only a real copy brings these rows back.
    recipient.runWithoutBinlog("DELETE FROM shop.partitioned;");
    String reseed =
        readCommand("how-to/rejoin-server.md", "mpp rejoin 10.1.0.1:3306 --reseed")
                .replace(SITE1.address, SITE2.address)
            + ADMIN_PASSWORD
            + " --yes"
            + options;
    if (recipient.flavor() == LabFlavor.MYSQL) {
      convertTablesThatCloneOmits(reseed);
      reseed += " --allow-empty-memory-tables";
    }
    deployment.runReseed(SITE2, recipient, reseed);
    deployment.awaitStandby(SITE2, recipient);
    clients.assertNoFailedWritesSince(startNanos);
  }

  /** Expects the reseed to be refused, and follows the advice of the refusal. */
  private void convertTablesThatCloneOmits(String reseed) {
    String refusal = deployment.runCommand(SITE2, reseed, 1);
    assertTrue(refusal.contains("ENGINE=InnoDB"), refusal);
    assertTrue(servers.site2().queryReturns("SELECT COUNT(*) FROM shop.in_myisam", "3"));
    // The MERGE table needs its MyISAM table, so it is converted first.
    for (String table : List.of("in_merge", "in_myisam", "in_csv", "in_archive")) {
      assertTrue(refusal.contains(table), refusal);
      servers.site1().run("ALTER TABLE shop." + table + " ENGINE=InnoDB");
    }
  }

  /** Stops the application and compares both servers with each other and with the original data. */
  private void compareData(Map<String, List<String>> original) throws SQLException {
    DatabaseServer active = servers.site2();
    DatabaseServer standby = servers.site1();
    deployment.stopAndCheckClients(active, standby);
    Map<String, List<String>> shop = SchemaSnapshot.read(active, "shop");
    assertEquals(shop, SchemaSnapshot.read(standby, "shop"));
    if (active.flavor() == LabFlavor.MYSQL) {
      // The reseed has required other engines.
      List.of(original, shop).forEach(snapshot -> snapshot.remove("engines"));
    }
    assertEquals(original, shop);
  }
}
