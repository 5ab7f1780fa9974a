package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.StoreTransaction.CASCADE;
import static dev.mpp.chaos.operations.StoreTransaction.DDL;
import static dev.mpp.chaos.operations.StoreTransaction.EVERYDAY;
import static dev.mpp.chaos.operations.StoreTransaction.IMPORT;
import static dev.mpp.chaos.operations.StoreTransaction.LARGE_ROWS;

import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer.Vendor;
import dev.mpp.servers.ServerProfile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Partitions a deployment of each {@link ServerProfile} and flavor repeatedly. Everyday
 * transactions must be reverted automatically, and the others repaired by the command that the
 * status prints.
 */
@Tag("safety-deadline")
@Timeout(1800)
class PartitionRejoinIT {
  private static final int PARTITIONS = Integer.getInteger("rejoin.partitions", 2);
  private static final int REFUSALS = Integer.getInteger("rejoin.refusals", 2);
  private static final Pattern ACTION_COMMAND =
      Pattern.compile(
          "Action.*?(mpp rejoin [\\d.:]+(?: --(?:out|admin|donor|config) [\\w./:-]*\\w| --[a-z-]+)+)");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @Test
  void repairsFactoryMariaDb() throws Exception {
    run(Vendor.MARIADB, ServerProfile.FACTORY);
  }

  @Test
  void repairsHardenedMariaDb() throws Exception {
    run(Vendor.MARIADB, ServerProfile.HARDENED);
  }

  @Test
  void repairsFactoryMySql() throws Exception {
    run(Vendor.MYSQL, ServerProfile.FACTORY);
  }

  @Test
  void repairsHardenedMySql() throws Exception {
    run(Vendor.MYSQL, ServerProfile.HARDENED);
  }

  private void run(Vendor vendor, ServerProfile profile) throws IOException, SQLException {
    ProfileDeployment.run(directory, vendor, profile, PartitionRejoinIT::partitionRepeatedly);
  }

  private static void partitionRepeatedly(ProfileDeployment deployment) throws SQLException {
    deployment.adoptCompletely();
    var trial = new PartitionTrial(deployment);
    for (int i = 0; i < PARTITIONS; i++) {
      trial.commit(List.of(IMPORT));
      trial.commit(EVERYDAY);
      trial.strand(EVERYDAY);
      deployment.lab().reconnect();
      deployment.awaitStandby(trial.standbyHost(), trial.standby());
      trial.assertRepaired();
      trial.assertStrandedRowsAreSaved();
    }
    // CLONE cannot copy some tables of these schemas; ServerProfilesIT covers that refusal.
    trial.active().run("DROP DATABASE shop;\nDROP TABLE demo.in_memory;\n");
    for (int i = 0; i < REFUSALS; i++) {
      trial.commit(EVERYDAY);
      trial.strand(List.of(LARGE_ROWS, i % 2 == 0 ? CASCADE : DDL));
      deployment.lab().reconnect();
      followActionLine(deployment, trial.standbyHost(), trial.standby());
      deployment.awaitStandby(trial.standbyHost(), trial.standby());
      trial.assertRepaired();
    }
    trial.finish();
  }

  /** Adds only the options that replace the prompts for the password and the confirmation. */
  private static void followActionLine(
      ProfileDeployment deployment, Host host, DatabaseServer server) {
    String command =
        Waits.awaitValue(
                OperationsLab.TIMEOUT,
                Duration.ofSeconds(3),
                () -> findRejoinCommand(deployment.runCommand(host, "mpp status", 2)))
            .orElseThrow(() -> new AssertionError("the Action line has no mpp rejoin command"));
    deployment.runReseed(host, server, command + ProfileDeployment.ADMIN_PASSWORD + " --yes");
  }

  /** Ignores the general advice that the status gives until automatic rejoin has refused. */
  private static Optional<String> findRejoinCommand(String status) {
    return ACTION_COMMAND
        .matcher(status.replaceAll("\\n +", " "))
        .results()
        .findFirst()
        .map(match -> match.group(1))
        .filter(_ -> status.contains("auto-rejoin-refused"));
  }
}
