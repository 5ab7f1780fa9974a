package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;
import static dev.mpp.chaos.operations.StoreTransaction.EVERYDAY;

import dev.mpp.chaos.operations.NodeDebugger.Breakpoint;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.servers.InstalledServer.Vendor;
import dev.mpp.servers.ServerProfile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills a process at every step of an automatic rejoin, and starts it again as a service manager
 * would. Each rejoin is interrupted repeatedly, one step later each time, and must complete without
 * an operator.
 */
@Tag("safety-deadline")
@Timeout(2400)
class InterruptedRejoinIT {
  private enum Victim {
    NODE,
    SERVER,
    ACTIVE_SERVER
  }

  private static final String ADMIN = "dev.mpp.node.admin.";
  private static final List<Victim> VICTIMS =
      Stream.of(System.getProperty("rejoin.victims", "NODE,SERVER,ACTIVE_SERVER").split(","))
          .map(Victim::valueOf)
          .toList();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @Test
  void resumesOnMariaDb() throws Exception {
    run(Vendor.MARIADB);
  }

  @Test
  void resumesOnMySql() throws Exception {
    run(Vendor.MYSQL);
  }

  private void run(Vendor vendor) throws IOException, SQLException {
    ProfileDeployment.run(
        directory, vendor, ServerProfile.FACTORY, InterruptedRejoinIT::interruptRejoins);
  }

  private static void interruptRejoins(ProfileDeployment deployment) throws SQLException {
    deployment.setNodeProgram(NodeDebugger.debuggable(LabNode.Program.small()));
    deployment.adoptCompletely("hold-down: 3s");
    var trial = new PartitionTrial(deployment);
    for (Victim victim : VICTIMS) {
      interruptRejoin(deployment, trial, victim, listRepairSteps(trial.active().flavor()));
      interruptRejoin(
          deployment,
          trial,
          victim,
          List.of(method(ADMIN + "revert.RevertedRowComparison", "run")));
    }
    trial.finish();
  }

  /** Omits DISCARD_RELAY_LOG, which automatic rejoin refuses. */
  private static List<Breakpoint> listRepairSteps(LabFlavor flavor) {
    return List.of(
        step("RESUME"),
        step("COMPARE"),
        step("PLAN"),
        step("EXPORT"),
        step("ARCHIVE"),
        step("JOURNAL"),
        step("REPAIR"),
        // The rows are reverted, but not committed.
        method(ADMIN + "revert.RevertedRowCheck", "verifyTablesWithoutKey"),
        // The revert is committed, and the binary logs still exist.
        flavor.pick(
            method(ADMIN + "revert.GtidReservation", "skipSequenceNumbers"),
            method(ADMIN + "revert.ErrantTransactionReverter", "purgeBinlogs")),
        // Only the GTID sets remain to be reconciled.
        method("dev.mpp.node.mysql.binlog.HarmlessErrantTransactions", "resolve"));
  }

  private static Breakpoint step(String name) {
    return new Breakpoint(
        "dev.mpp.node.replica.AutoRejoinWorker$JobSupervisor", "beginStep", Optional.of(name));
  }

  private static Breakpoint method(String className, String name) {
    return new Breakpoint(className, name, Optional.empty());
  }

  private static void interruptRejoin(
      ProfileDeployment deployment, PartitionTrial trial, Victim victim, List<Breakpoint> steps)
      throws SQLException {
    trial.commit(EVERYDAY);
    trial.strand(EVERYDAY);
    switch (victim) {
      case NODE -> killNodeAt(steps, deployment, trial.standbyHost());
      case SERVER -> killServerAt(steps, deployment, trial, trial.standby());
      case ACTIVE_SERVER -> killServerAt(steps, deployment, trial, trial.active());
    }
    await("the server is STANDBY", () -> deployment.hasState(trial.standbyHost(), "STANDBY"));
    deployment.awaitOk();
    trial.assertRepaired();
    trial.assertStrandedRowsAreSaved();
  }

  private static void killNodeAt(List<Breakpoint> steps, ProfileDeployment deployment, Host host) {
    for (Breakpoint step : steps) {
      try (var debugger = new NodeDebugger(deployment.lab(), host)) {
        debugger.continueTo(step);
        deployment.lab().reconnect();
        debugger.awaitBreakpoint();
        PartitionTrial.log("killing the node at " + step);
        deployment.killNode(host);
      }
      deployment.startNode(host);
    }
  }

  /** The rejoin continues while the server is down. */
  private static void killServerAt(
      List<Breakpoint> steps,
      ProfileDeployment deployment,
      PartitionTrial trial,
      DatabaseServer victim) {
    try (var debugger = new NodeDebugger(deployment.lab(), trial.standbyHost())) {
      debugger.continueTo(steps.getFirst());
      deployment.lab().reconnect();
      for (int i = 0; i < steps.size(); i++) {
        debugger.awaitBreakpoint();
        await("the ACTIVE server is writable", trial.active()::isWritable);
        PartitionTrial.log("killing " + victim.address() + " at " + steps.get(i));
        victim.kill();
        if (i + 1 < steps.size()) {
          debugger.continueTo(steps.get(i + 1));
          victim.start();
        }
      }
    }
    victim.start();
  }
}
