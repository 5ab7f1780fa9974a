package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.AcknowledgedWrite;
import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.RowKey;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * One soak round with overlapping random faults. Any server may end up ACTIVE, and writes may stop
 * while faults last. Afterwards the service must return to OK with identical rows on all servers,
 * needing no operator command other than {@code mpp rejoin}. No node may report that commits may be
 * lost unless some are. Used by the runner thread only.
 */
public final class OverlappingFaultsTrial extends Trial {
  private static final Duration RECOVERY_LIMIT = Duration.ofSeconds(90);

  private final Lab localLab;
  private final FaultPlan plan;
  private final RejoinOperator operator;
  private final LogTailer nodeLogs;
  private final List<ChildProcess> commands = new ArrayList<>();

  private OverlappingFaultsTrial(RunContext scene) {
    super(scene, "soak");
    localLab = scene.localLab();
    plan = FaultPlan.draw(scene.seed());
    operator = new RejoinOperator(localLab);
    nodeLogs = new LogTailer(localLab.dataSites(), site -> localLab.node(site).log());
    details.put(RunResult.FAULT_KEY, plan.describe());
  }

  /**
   * Returns the script, which needs a witness and a separate host for each server.
   *
   * @param writers the number of clients that follow DNS, at least 1
   */
  public static ChaosScript script(int writers) {
    return new ChaosScript(
        "soak", new Workload.Clients(writers, 1, true), OverlappingFaultsTrial::new);
  }

  @Override
  protected void injectAndHeal() {
    lab.console().log(oldActive.address() + " is ACTIVE; next: " + plan.describe());
    plan.switchoverPhase()
        .ifPresent(phase -> SwitchoverFaults.startAndAwaitPhase(scene, phase, commands));
    runFaults();
    long healedNanos = System.nanoTime();
    note("all faults repaired");

    awaitRecovery("writes did not resume", RECOVERY_LIMIT, () -> load.allAckedSince(healedNanos));
    recordElapsed("backMs", healedNanos);
    // Writes continue while servers return, but slowly enough for replicas to catch up.
    load.throttleAllWrites();
    awaitRecovery(
        "the service did not return to OK",
        SYNC_TIMEOUT,
        () ->
            localLab.isStatusOk()
                && lab.notReadyReason().isEmpty()
                && load.activeServer().isPresent()
                && load.allAckedSince(System.nanoTime() - 1_000_000_000L));
  }

  /** Heals each fault on its own thread, so that a slow server start delays no other fault. */
  private void runFaults() {
    RandomFaultFactory factory = new RandomFaultFactory(localLab, scene.witness(0));
    List<CompletableFuture<Void>> healing = new ArrayList<>();
    long startNanos = markFaultTime("the round begins");
    try {
      for (FaultPlan.Entry entry : plan.faults()) {
        Waits.pause(Duration.ofMillis(entry.startMillis() - Waits.millisSince(startNanos)));
        InjectedFault fault = factory.create(entry.fault(), lastWriter());
        fault.inject().run();
        Duration duration = Duration.ofMillis(entry.endMillis() - entry.startMillis());
        note("%s for %d s: %s".formatted(entry.fault(), duration.toSeconds(), fault.description()));
        Runnable healLater =
            () -> {
              Waits.pause(duration);
              fault.heal().run();
            };
        healing.add(CompletableFuture.runAsync(healLater, UncheckedIo.THREADS));
      }
    } finally {
      CompletableFuture.allOf(healing.toArray(CompletableFuture<?>[]::new)).join();
    }
  }

  /** Rejoins servers while it waits, because strict mode allows no write without a replica. */
  private void awaitRecovery(String failure, Duration limit, BooleanSupplier recovered) {
    BooleanSupplier rejoinAndCheck =
        () -> {
          operator.rejoinReportedServers();
          return recovered.getAsBoolean();
        };
    if (!Waits.await(limit, Duration.ofSeconds(1), rejoinAndCheck)) {
      throw new LabException(
          "%s within %d s: %s; %s"
              .formatted(
                  failure,
                  limit.toSeconds(),
                  localLab.statusSummary(scene.active()),
                  load.describeState()));
    }
  }

  /** Returns the host of the server that acknowledged a write most recently. */
  private LabHost lastWriter() {
    String address =
        load.localAcks().stream()
            .max(Comparator.comparingLong(AcknowledgedWrite::doneNanos))
            .map(AcknowledgedWrite::server)
            .orElse(oldActive.address());
    return LabException.requireByLabel(
        "server", lab.endpoints().servers(), LabHost::address, address);
  }

  @Override
  protected Set<RowKey> finalRows(LabHost fallback) {
    return super.finalRows(lastWriter());
  }

  @Override
  protected void awaitReplicasInSync() {
    operator.rejoinAllAndCompareRows(this);
  }

  @Override
  protected Expectation expectation() {
    boolean checkReadOnlyFlags =
        plan.faults().stream().noneMatch(entry -> entry.fault().canDelayReadOnlyFlag())
            && !canHeartbeatDelayFence();
    return new Expectation(false, Optional.empty(), OptionalInt.empty(), false, checkReadOnlyFlags);
  }

  /**
   * On MySQL, an unacknowledged failsafe heartbeat delays the dead-man switch like any waiting
   * commit. The old ACTIVE server must still acknowledge no commit after a promotion.
   */
  private boolean canHeartbeatDelayFence() {
    return localLab.topology().hasFailsafe()
        && localLab.flavor().pick(false, true)
        && plan.faults().stream().anyMatch(entry -> entry.fault().leavesFenceToServer())
        && plan.faults().stream().anyMatch(entry -> entry.fault().withholdsAcks());
  }

  @Override
  protected void addResults(ClientHistory history, RunFindings findings) {
    metrics.put("manualRejoins", OptionalLong.of(operator.countHandledServers()));
    repairs = operator.repairs();
    details.put(RunResult.OPERATOR_KEY, operator.describeReasons());
    details.put(RunResult.UNKNOWN_LOSS_KEY, findLogLine("data loss is unknown"));
    String falseAlarm = findings.ackedRowsLost() == 0 ? findLogLine("commits may be lost: ") : "";
    details.put(RunResult.FALSE_ALARM_KEY, falseAlarm);
    if (!falseAlarm.isEmpty()) {
      addViolation("MPP reported that acknowledged commits may be lost, but none was");
    }
  }

  /** Returns the round's first such line in a node's log, which includes its journal, or "". */
  private String findLogLine(String text) {
    return nodeLogs
        .findFirst(faultAtNanos, line -> line.text().contains(text))
        .map(LogTailer.Line::text)
        .orElse("");
  }

  @Override
  public void close() {
    commands.forEach(ChildProcess::kill);
    nodeLogs.close();
    super.close();
  }
}
