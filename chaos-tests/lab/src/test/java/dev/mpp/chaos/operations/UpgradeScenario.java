package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.TwoReleaseDeployment.OK;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE1;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE2;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.WITNESS;
import static org.junit.jupiter.api.Assertions.fail;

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
import org.junit.jupiter.api.io.TempDir;

/**
 * The steps of docs/how-to/upgrade.md, on a deployment whose application keeps writing. Needs root,
 * the flavor and the release's commit, and fails if one is missing.
 */
@SuppressWarnings("NullAway.Init")
abstract class UpgradeScenario {
  private final CloseableStack resources = new CloseableStack();

  @TempDir private Path directory;
  private UpgradeApplication application;
  private Host active = SITE1;

  OperationsLab lab;
  TwoReleaseDeployment deployment;

  /** Whether the code under test has a newer {@code mpp} schema than the old release. */
  boolean schemaChanges;

  /** Runs before the directory is deleted, which records the processes to stop. */
  @AfterEach
  void stop() throws Exception {
    resources.close();
  }

  /** Upgrades every node, and moves the ACTIVE role from each release to the other meanwhile. */
  void runRollingUpgrade(Vendor vendor) throws IOException {
    startServers(vendor);
    installOldRelease(EarlierRelease.PREVIOUS);
    runWithoutFailedWrites("new prepare", this::installNewSchema);
    replaceNode(SITE2, Release.NEW);
    switchOver(Release.OLD, SITE2);
    failOverAndRejoin(SITE1);
    replaceNode(WITNESS, Release.NEW);
    replaceNode(SITE1, Release.NEW);
    runWithoutFailedWrites("open the feature gate", deployment::awaitOpenFeatureGate);
    verifyApplication();
  }

  void startServers(Vendor vendor) throws IOException {
    InstalledServer server = findServer(vendor);
    lab =
        resources.add(
            new OperationsLab(new LabDirectory(directory), server, new LabConsole(System.out)));
    lab.startUnmanagedServers();
  }

  void installOldRelease(EarlierRelease release) {
    deployment = new TwoReleaseDeployment(lab, release);
    application = resources.add(new UpgradeApplication(lab));
    runStep("install the old release", deployment::installOldRelease);
    schemaChanges = deployment.hasOlderSchema();
  }

  void verifyApplication() {
    application.stopAndVerify(active);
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
  void installNewSchema() {
    deployment.prepare(Release.NEW);
    if (schemaChanges) {
      deployment.awaitOutput(Release.OLD, SITE1, "mpp ready", "a newer version of MPP installed");
    }
    deployment.awaitStatus(OK);
  }

  void replaceNode(Host host, Release release) {
    runWithoutFailedWrites(
        "start the %s release on %s".formatted(release, host),
        () -> {
          deployment.replaceNode(host, release);
          deployment.awaitStatus(OK);
        });
  }

  void switchOver(Release command, Host target) {
    runStep(
        "switch over to " + target,
        () -> {
          deployment.switchOver(command, active, target);
          active = target;
          deployment.awaitStatus(OK);
        });
  }

  /** Isolates the ACTIVE site until the application writes at the successor. */
  void failOverAndRejoin(Host successor) {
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
          deployment.awaitReplication(isolated);
        });
  }

  void runWithoutFailedWrites(String name, Runnable step) {
    long startNanos = System.nanoTime();
    runStep(name, step);
    List<String> failures = application.failuresSince(startNanos);
    if (!failures.isEmpty()) {
      deployment.printDiagnostics();
      fail(name + ": writes failed: " + failures);
    }
  }

  /** Runs the step, and waits until the writers and the event work at the ACTIVE site. */
  void runStep(String name, Runnable step) {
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
