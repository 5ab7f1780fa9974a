package dev.mpp.chaos.router;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.chaos.router.Endpoint.Driver;
import dev.mpp.chaos.router.RecordedWriter.Attempt;
import dev.mpp.chaos.router.RecordedWriter.Workload;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Switches over while applications write through the router, and then compares what they were told
 * with the rows in the database.
 */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(1_200)
class RouterSwitchoverIT {
  private static final int SWITCHOVERS = Integer.getInteger("router.switchovers", 20);

  /** The router closes the last connections this long before the deadline, at the earliest. */
  private static final Duration DEADLINE_MARGIN = Duration.ofMillis(300);

  /** The time between the start of a hold and its drain deadline, as seen by the test. */
  private record Drain(long startNanos, long deadlineNanos) {}

  @TempDir private Path folder;
  @AutoClose private final CloseableStack resources = new CloseableStack();
  private final List<Drain> drains = new ArrayList<>();

  @ParameterizedTest
  @EnumSource(LabFlavor.class)
  void noCommitWithinTheDrainTimeIsReportedAsFailed(LabFlavor flavor) throws Exception {
    LabTopology topology = LabTopology.demo(LabPorts.demo(13_100));
    var deployment = resources.add(new RouterDeployment(folder, topology, flavor, Program.small()));
    Lab lab = deployment.lab();
    List<RecordedWriter> writers = startWriters(deployment.start().writes());
    awaitCommits(writers);

    for (int i = 0; i < SWITCHOVERS; i++) {
      DatabaseServer active = lab.server(switchOver(deployment));
      awaitCommits(writers);
      assertAll(writers.stream().map(writer -> () -> check(writer, active)));
    }

    assertAll(writers.stream().map(writer -> () -> assertWasBusyDuringHolds(writer)));
  }

  private List<RecordedWriter> startWriters(Endpoint endpoint) {
    List<RecordedWriter> writers = new ArrayList<>();
    for (Workload workload : Workload.values()) {
      for (Driver driver : Driver.values()) {
        for (boolean tls : List.of(false, true)) {
          // Logins over TLS would take most of the CPU time.
          if (workload != Workload.LOGIN || !tls) {
            writers.add(resources.add(new RecordedWriter(endpoint, driver, tls, workload)));
          }
        }
      }
    }
    return writers;
  }

  private static void awaitCommits(List<RecordedWriter> writers) {
    long nowNanos = System.nanoTime();
    writers.forEach(writer -> writer.awaitCommitSince(nowNanos));
  }

  /** Returns the new ACTIVE site. */
  private LabSite switchOver(RouterDeployment deployment) {
    Lab lab = deployment.lab();
    LabSite from = lab.awaitReady();
    var command =
        CompletableFuture.runAsync(() -> lab.switchover(lab.peer(from)), UncheckedIo.THREADS);
    Optional<Drain> drain = Optional.empty();
    while (drain.isEmpty() && !command.isDone()) {
      Waits.pause(Duration.ofMillis(50));
      drain = readDrain(deployment.readRouting(from));
    }
    command.join();
    drain.ifPresent(drains::add);
    return lab.peer(from);
  }

  private static Optional<Drain> readDrain(Properties routing) {
    long nowNanos = System.nanoTime();
    return Optional.ofNullable(routing.getProperty("drain-millis"))
        .map(millis -> new Drain(nowNanos, nowNanos + Long.parseLong(millis) * 1_000_000));
  }

  private void check(RecordedWriter writer, DatabaseServer active) {
    List<Attempt> inTime =
        writer.failures().stream().filter(attempt -> !outlastsDrain(writer, attempt)).toList();
    Set<String> stored = writer.assertStoredOnce(active);
    assertEquals(
        List.of(),
        inTime.stream().filter(attempt -> stored.contains(attempt.row())).toList(),
        "committed, but reported as failed");
    assertEquals(
        List.of(),
        inTime.stream().filter(a -> !SqlClient.isLostConnection(a.error().orElseThrow())).toList(),
        "errors other than a lost connection");
    // Under TLS, a transaction whose application is working looks idle.
    if (!writer.usesTls()) {
      assertEquals(
          List.of(), inTime.stream().filter(Attempt::begun).toList(), "transactions that were cut");
    }
  }

  private void assertWasBusyDuringHolds(RecordedWriter writer) {
    long drained = writer.commits().stream().filter(this::spansStartOfHold).count();
    System.out.printf(
        "%s; %d commits spanned the start of a hold, and %d failures outlasted a drain%n",
        writer, drained, writer.failures().stream().filter(a -> outlastsDrain(writer, a)).count());
    if (writer.workload() == Workload.LONG_STATEMENT
        || (writer.workload() == Workload.LONG_TRANSACTION && !writer.usesTls())) {
      assertTrue(drained >= SWITCHOVERS / 2, writer + " was busy when most holds started");
    }
  }

  /** Returns whether the attempt failed at a deadline that left too little time for its work. */
  private boolean outlastsDrain(RecordedWriter writer, Attempt attempt) {
    long workEndNanos = attempt.startNanos() + writer.workload().work.toNanos();
    return drains.stream()
        .anyMatch(
            drain ->
                attempt.startNanos() - drain.deadlineNanos() < 0
                    && workEndNanos - (drain.deadlineNanos() - DEADLINE_MARGIN.toNanos()) > 0);
  }

  private boolean spansStartOfHold(Attempt attempt) {
    return drains.stream()
        .map(Drain::startNanos)
        .anyMatch(start -> attempt.startNanos() - start < 0 && attempt.endNanos() - start > 0);
  }
}
