package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE1;
import static dev.mpp.chaos.operations.TwoReleaseDeployment.SITE2;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.SplitBrainDetector;
import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.NameServerClient;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.DatabaseServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * The application of {@link UpgradeScenario}: writers that follow DNS, and a scheduled event. All
 * checks query the servers and the writers, not MPP. Used by one thread.
 */
final class UpgradeApplication implements AutoCloseable {
  private static final List<Host> SERVERS = List.of(SITE1, SITE2);
  private static final int FIRST_LOCAL_WRITER_ID = 1_000;

  private final OperationsLab lab;
  private final Workload load;
  private final ClientLogin login;
  private final List<RowWriter> localWriters = new ArrayList<>();

  /** Creates the event on site1's server, and starts the writers. Requires running servers. */
  UpgradeApplication(OperationsLab lab) {
    this.lab = lab;
    login = lab.endpoints().login().withTimeouts(5_000, 10_000);
    lab.server(SITE1)
        .run(
            """
            SET GLOBAL event_scheduler = ON;
            GRANT EVENT ON demo.* TO app@'%';
            CREATE TABLE demo.ticks (id BIGINT AUTO_INCREMENT PRIMARY KEY, server_id INT NOT NULL);
            CREATE DEFINER = app@'%' EVENT demo.tick ON SCHEDULE EVERY 1 SECOND
              DO INSERT INTO demo.ticks (server_id) VALUES (@@GLOBAL.server_id);
            """);
    load = new Workload(lab.endpoints(), 0, new Workload.Clients(0, 0, false));
    lab.clientNetwork()
        .runInside(
            () -> {
              load.addApplicationWriters(4, UpgradeApplication::findServer, login);
              return load;
            });
  }

  /** Asks both name servers. Before MPP runs, the application knows its primary. */
  private static Optional<String> findServer() {
    return SERVERS.stream()
        .map(
            host ->
                new NameServerClient(host.address, LabPorts.DEFAULT.dns(), Duration.ofSeconds(1)))
        .flatMap(nameServer -> nameServer.lookUp(LabTopology.SERVICE).ip().stream())
        .findFirst()
        .or(() -> Optional.of(SITE1.address));
  }

  /**
   * Starts a writer on the server's own host. A partition does not stop this writer, so it reveals
   * commits that an isolated server acknowledges.
   */
  RowWriter startLocalWriter(Host host) {
    int id = FIRST_LOCAL_WRITER_ID + localWriters.size();
    RowWriter writer =
        lab.databaseHost(host)
            .network()
            .runInside(
                () ->
                    new RowWriter(
                        load.runId(),
                        id,
                        () -> Optional.of(host.address),
                        true,
                        login,
                        new Random(id),
                        70));
    localWriters.add(writer);
    OperationsLab.await("the local writer writes", () -> !writer.acks().isEmpty());
    return writer;
  }

  /** Returns whether each writer that follows DNS has had a commit acknowledged since then. */
  boolean hasWrittenSince(long instantNanos) {
    return load.allAckedSince(instantNanos);
  }

  /** Returns the errors of the writes that these writers have sent since then. */
  List<String> failuresSince(long instantNanos) {
    return load.failedSince(instantNanos).stream().map(RowWriter.FailedWrite::reason).toList();
  }

  /** Returns how often the event has run on the host's server, or -1 if it does not answer. */
  long countEventRuns(Host host) {
    return lab.server(host)
        .queryValue("SELECT COUNT(*) FROM demo.ticks WHERE server_id = @@GLOBAL.server_id")
        .map(Long::parseLong)
        .orElse(-1L);
  }

  /** Stops the application, and verifies its data and that no two servers were writable at once. */
  void stopAndVerify(Host active) {
    load.stopWriters();
    lab.server(active).run("ALTER DEFINER = app@'%' EVENT demo.tick DISABLE");
    List<AcknowledgedWrite> acks = new ArrayList<>(load.acks());
    localWriters.forEach(writer -> acks.addAll(writer.acks()));
    assertFalse(acks.isEmpty());
    assertEquals(
        0,
        HistoryChecker.findLostWrites(acks, load.rows(lab.databaseHost(active))).size(),
        "lost rows of " + acks.size());
    OperationsLab.await(
        "both servers have the same rows",
        () -> {
          List<List<String>> checksums = readChecksums(lab.server(SITE1));
          return !checksums.isEmpty() && checksums.equals(readChecksums(lab.server(SITE2)));
        });

    List<List<WriteAttempt>> flags =
        SERVERS.stream().map(host -> load.flagProbe(lab.databaseHost(host)).attempts()).toList();
    assertTrue(
        flags.stream().allMatch(readings -> readings.stream().anyMatch(WriteAttempt::accepted)),
        "the probes saw each server writable");
    assertEquals(0, SplitBrainDetector.measure(flags, List.of()).millis(), "split brain in ms");
    System.out.printf("Both servers have all %d acknowledged commits.%n", acks.size());
  }

  private static List<List<String>> readChecksums(DatabaseServer server) {
    return server.rows("CHECKSUM TABLE demo.ledger, demo.ticks");
  }

  @Override
  public void close() {
    localWriters.forEach(RowWriter::close);
    load.close();
  }
}
