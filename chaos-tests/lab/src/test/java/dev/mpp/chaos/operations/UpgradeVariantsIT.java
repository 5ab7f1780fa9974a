package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.TwoReleaseDeployment.DEGRADED;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.OK;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE1;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE2;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.WITNESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.operations.TwoReleaseDeployment.Release;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The upgrade on MySQL, its reversal, an operator's mistakes, and the upgrade from 0.1.0. */
@Tag("safety-deadline")
@Timeout(1_200) // The first run builds the release.
class UpgradeVariantsIT extends UpgradeScenario {
  private static final String OLDER_SCHEMA = "MPP_SCHEMA_VERSION";
  private static final String PREPARE_COMMAND = "mpp mysql prepare --all";
  private static final String ROW_VALUE = "alice@example.org";

  @Test
  void rollingUpgradeOnMySqlFailsNoWriteAndLosesNoRow() throws IOException {
    runRollingUpgrade(Vendor.MYSQL);
  }

  /** Each prepare replaces every procedure and the dead-man event, while the nodes use them. */
  @ParameterizedTest
  @EnumSource
  void upgradeCanBeUndoneWhileOneNodeIsOld(Vendor vendor) throws IOException {
    startServers(vendor);
    installOldRelease(EarlierRelease.PREVIOUS);
    runWithoutFailedWrites(
        "alternate the schemas",
        () -> {
          for (int round = 0; round < 4; round++) {
            deployment.prepare(Release.NEW);
            deployment.prepare(Release.OLD);
          }
          installNewSchema();
        });
    switchOver(Release.OLD, SITE2);
    replaceNode(SITE2, Release.NEW);
    replaceNode(SITE1, Release.NEW);
    switchOver(Release.NEW, SITE1);
    replaceNode(SITE2, Release.OLD);
    replaceNode(SITE1, Release.OLD);
    runWithoutFailedWrites(
        "old prepare",
        () -> {
          deployment.prepare(Release.OLD);
          deployment.awaitStatus(OK);
        });
    verifyApplication();
  }

  /** The operator has upgraded all nodes, but skipped {@code mpp mysql prepare}. */
  @ParameterizedTest
  @EnumSource
  void newNodesFailOverOnOlderSchema(Vendor vendor) throws IOException {
    startServers(vendor);
    // The writers' sessions last until the failover. With MariaDB's default format, they would log
    // statements, which no revert accepts.
    lab.server(SITE1).run("SET GLOBAL binlog_format = ROW;\n");
    installOldRelease(EarlierRelease.PREVIOUS);
    assumeTrue(schemaChanges, "the previous release has the same schema");
    runWithoutFailedWrites(
        "upgrade without prepare",
        () -> {
          for (Host host : List.of(SITE2, WITNESS, SITE1)) {
            deployment.replaceNode(host, Release.NEW);
            deployment.awaitOutput(
                Release.NEW,
                host,
                "mpp ready",
                OLDER_SCHEMA,
                PREPARE_COMMAND,
                "a failover would work now");
            deployment.awaitStatus(DEGRADED);
          }
        });
    failOverAndRejoin(SITE2);
    runWithoutFailedWrites(
        "late prepare",
        () -> {
          deployment.prepare(Release.NEW);
          deployment.awaitStatus(OK);
        });
    verifyApplication();
  }

  @ParameterizedTest
  @EnumSource
  void firstReleaseUpgradesWithAllNodesStoppedAndRevealsNoRow(Vendor vendor) throws IOException {
    startServers(vendor);
    lab.server(SITE1).run("CREATE TABLE demo.emails (address VARCHAR(64) PRIMARY KEY);\n");
    installOldRelease(EarlierRelease.FIRST);
    runStep("let the old release store a row value", this::stopReplicationWithDuplicateRow);
    runWithoutFailedWrites(
        "upgrade one node by mistake",
        () -> {
          deployment.replaceNode(WITNESS, Release.NEW);
          deployment.awaitOutput(
              Release.NEW, WITNESS, "mpp status", "runs MPP 0.1, which cannot", "upgrade MPP at");
        });
    runStep(
        "upgrade with all nodes stopped",
        () -> {
          List.of(SITE2, WITNESS, SITE1).forEach(deployment::stopNode);
          deployment.prepare(Release.NEW);
          List.of(SITE1, SITE2, WITNESS).forEach(host -> deployment.startNode(Release.NEW, host));
          deployment.awaitOpenFeatureGate();
          deployment.awaitOutput(Release.NEW, SITE2, "mpp journal --lines 1000", "[withheld: ");
        });
    for (Host host : List.of(SITE1, SITE2, WITNESS)) {
      String output =
          deployment.query(Release.NEW, host, "mpp status --json")
              + deployment.query(Release.NEW, host, "mpp journal --lines 1000 --json")
              + deployment.readLog(host);
      assertFalse(output.contains(ROW_VALUE), output);
    }
    for (Host host : List.of(SITE1, SITE2)) {
      assertEquals(
          List.of(List.of(host.address)),
          lab.server(host).rows("SELECT Host FROM mysql.user WHERE User = 'mpp_rejoin'"));
    }
    runStep("repair the replica", this::removeDuplicateRow);
    switchOver(Release.NEW, SITE2);
    verifyApplication();
  }

  private void stopReplicationWithDuplicateRow() {
    String insert = "INSERT INTO demo.emails VALUES ('%s');\n".formatted(ROW_VALUE);
    changeReplica(insert);
    lab.server(SITE1).run(insert);
    deployment.awaitOutput(Release.OLD, SITE2, "mpp journal --lines 1000", ROW_VALUE);
  }

  private void removeDuplicateRow() {
    changeReplica("DELETE FROM demo.emails;\n");
    lab.server(SITE2).run(lab.server(SITE2).flavor().translate("START SLAVE;\n"));
    deployment.awaitReplication(SITE2);
    // The conflict counts as a consistency risk until an operator vouches for the rows.
    deployment.run(Release.NEW, SITE2, "mpp recover 10.2.0.1:3306 --data-complete", 0);
    deployment.awaitStatus(OK);
  }

  private void changeReplica(String sql) {
    var replica = lab.server(SITE2);
    replica.runWithoutBinlog(replica.flavor().pick("", "SET GLOBAL super_read_only = 0;\n") + sql);
  }
}
