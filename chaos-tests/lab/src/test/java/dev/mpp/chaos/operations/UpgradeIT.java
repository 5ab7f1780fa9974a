package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.TwoReleaseDeployment.DEGRADED;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.OK;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE1;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE2;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.WITNESS;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.operations.TwoReleaseDeployment.Release;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Upgrades a running deployment from an earlier release, as docs/how-to/upgrade.md describes. Needs
 * root, both flavors and the release's commit, and fails if one is missing.
 */
@Tag("safety-deadline")
@Timeout(1_200) // The first run builds the release.
@SuppressWarnings("NullAway.Init")
class UpgradeIT {
  private static final String OLDER_SCHEMA = "MPP_SCHEMA_VERSION";
  private static final String PREPARE_COMMAND = "mpp mysql prepare --all";

  private final CloseableStack resources = new CloseableStack();

  @TempDir private Path directory;
  private OperationsLab lab;
  private UpgradeApplication application;
  private TwoReleaseDeployment deployment;
  private Host active = SITE1;
  private boolean schemaChanges;

  /** Runs before the directory is deleted, which records the processes to stop. */
  @AfterEach
  void stop() throws Exception {
    resources.close();
  }

  @ParameterizedTest
  @EnumSource
  void rollingUpgradeFailsNoWriteAndLosesNoRow(Vendor vendor) throws IOException {
    installOldRelease(EarlierRelease.findLast(), vendor);
    upgradeWithMixedVersions(vendor);
  }

  @Tag("nightly")
  @ParameterizedTest
  @EnumSource
  void rollingUpgradeFromPreviousMinorVersionFailsNoWriteAndLosesNoRow(Vendor vendor)
      throws IOException {
    installOldRelease(EarlierRelease.findPreviousMinor(), vendor);
    upgradeWithMixedVersions(vendor);
  }

  private void upgradeWithMixedVersions(Vendor vendor) {
    runWithoutFailedWrites("new prepare", this::installNewSchema);
    replaceNode(SITE2, Release.NEW);
    if (vendor == Vendor.MARIADB) { // One flavor suffices, because only the node's files matter.
      replaceNode(SITE2, Release.OLD);
      replaceNode(SITE2, Release.NEW);
    }
    switchOver(Release.OLD, SITE2);
    failOverAndRejoin(SITE1);
    // The next two steps use the minute in which site2 is in hold-down.
    runWithoutFailedWrites(
        "old prepare by mistake, and its repair",
        () -> {
          deployment.prepare(Release.OLD);
          if (schemaChanges) {
            deployment.awaitReadinessReport(Release.NEW, SITE2, OLDER_SCHEMA, PREPARE_COMMAND);
          }
          deployment.prepare(Release.NEW);
        });
    replaceNode(WITNESS, Release.NEW);
    replaceNode(SITE1, Release.NEW);
    deployment.awaitOpenFeatureGate();
    switchOver(Release.NEW, SITE2);
    application.stopAndVerify(active);
  }

  /** The operator has upgraded all nodes, but skipped {@code mpp mysql prepare}. */
  @Tag("nightly")
  @ParameterizedTest
  @EnumSource
  void newNodesFailOverOnOlderSchema(Vendor vendor) throws IOException {
    startServers(vendor);
    // The writers' sessions last until the failover. With MariaDB's default format, they would log
    // statements, which no revert accepts.
    lab.server(SITE1).run("SET GLOBAL binlog_format = ROW;\n");
    installOldRelease(EarlierRelease.findPreviousMinor());
    assumeTrue(schemaChanges, "the previous minor version has the same schema");
    runWithoutFailedWrites(
        "upgrade without prepare",
        () -> {
          for (Host host : List.of(SITE2, WITNESS, SITE1)) {
            deployment.replaceNode(host, Release.NEW);
            deployment.awaitReadinessReport(
                Release.NEW, host, OLDER_SCHEMA, PREPARE_COMMAND, "a failover would work now");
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
    application.stopAndVerify(active);
  }

  /** Each run replaces every procedure and the dead-man event, while the old nodes use them. */
  @Tag("nightly")
  @ParameterizedTest
  @EnumSource
  void oldNodesSwitchOverAfterRepeatedPrepare(Vendor vendor) throws IOException {
    installOldRelease(EarlierRelease.findPreviousMinor(), vendor);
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
    switchOver(Release.NEW, SITE1);
    application.stopAndVerify(active);
  }

  private void installOldRelease(EarlierRelease release, Vendor vendor) throws IOException {
    startServers(vendor);
    installOldRelease(release);
  }

  private void startServers(Vendor vendor) throws IOException {
    InstalledServer server = findServer(vendor);
    lab =
        resources.add(
            new OperationsLab(new LabDirectory(directory), server, new LabConsole(System.out)));
    lab.startUnmanagedServers();
  }

  private void installOldRelease(EarlierRelease release) {
    deployment = new TwoReleaseDeployment(lab, release);
    application = resources.add(new UpgradeApplication(lab));
    runStep("install " + release.version(), deployment::installOldRelease);
    schemaChanges = deployment.hasOlderSchema();
  }

  private static InstalledServer findServer(Vendor vendor) throws IOException {
    String base =
        System.getProperty(vendor == Vendor.MYSQL ? "mpp.mysql.base" : "mpp.mariadb.base", "");
    return base.isEmpty()
        ? InstalledServer.find(vendor)
            .orElseThrow(() -> new AssertionError(vendor.installationHint()))
        : InstalledServer.fromDirectory(Path.of(base));
  }

  /** Requires the old release's nodes to see a new schema, and to stay OK. */
  private void installNewSchema() {
    deployment.prepare(Release.NEW);
    if (schemaChanges) {
      deployment.awaitReadinessReport(Release.OLD, SITE1, "a newer version of MPP installed");
    }
    deployment.awaitStatus(OK);
  }

  private void replaceNode(Host host, Release release) {
    runWithoutFailedWrites(
        "start the %s release on %s".formatted(release, host),
        () -> {
          deployment.replaceNode(host, release);
          deployment.awaitStatus(OK);
        });
  }

  private void switchOver(Release command, Host target) {
    runStep(
        "switch over to " + target,
        () -> {
          deployment.switchOver(command, active, target);
          active = target;
          deployment.awaitStatus(OK);
        });
  }

  /** Isolates the ACTIVE site until the application writes at the successor. */
  private void failOverAndRejoin(Host successor) {
    Host isolated = active;
    active = successor;
    runStep(
        "fail over to %s, and rejoin".formatted(successor),
        () -> {
          try (RowWriter _ = application.startLocalWriter(isolated)) {
            lab.disconnect(isolated);
            deployment.await(successor + " is writable", lab.server(successor)::isWritable);
            awaitApplication();
          }
          lab.reconnect();
          deployment.awaitRejoin(isolated);
        });
  }

  private void runWithoutFailedWrites(String name, Runnable step) {
    long startNanos = System.nanoTime();
    runStep(name, step);
    List<String> failures = application.failuresSince(startNanos);
    if (!failures.isEmpty()) {
      deployment.printDiagnostics();
      fail(name + ": writes failed: " + failures);
    }
  }

  /** Runs the step, and waits until the writers and the event work at the ACTIVE site. */
  private void runStep(String name, Runnable step) {
    long startNanos = System.nanoTime();
    try {
      step.run();
      awaitApplication();
    } catch (RuntimeException | AssertionError e) {
      deployment.printDiagnostics();
      throw e;
    }
    System.out.printf(
        "STEP %s: %.0f s, %d failed writes%n",
        name, Waits.secondsSince(startNanos), application.failuresSince(startNanos).size());
  }

  private void awaitApplication() {
    long nowNanos = System.nanoTime();
    long eventRuns = application.countEventRuns(active);
    deployment.await("every client writes", () -> application.hasWrittenSince(nowNanos));
    deployment.await(
        "the event runs on " + active, () -> application.countEventRuns(active) > eventRuns);
  }
}
