package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.core.diagnosis.FailoverPlan.FailoverRole;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.readiness.ReadinessEvaluator;
import dev.mpp.view.status.readiness.ReadinessReport;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import dev.mpp.view.status.verdict.WriteStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Compares every node's verdict on one service with the real state. Once that state has been stable
 * for {@link #SETTLING_NANOS}, a node may say "unknown", but may not:
 *
 * <ul>
 *   <li>say that clients cannot write while they can, or the reverse;
 *   <li>name the wrong writer, or promise a failover that would be refused;
 *   <li>tell the operator to wait for something that MPP does not do;
 *   <li>say "unknown" although it has a quorum and a fresh, successful poll of the writer;
 *   <li>contradict its failover status in the status line, {@code mpp ready} or the alert.
 * </ul>
 *
 * <p>The checker draws no random numbers, schedules nothing and never ends a run, so it cannot hide
 * the findings of other checkers. All times are true time. Simulation thread only.
 */
final class VerdictChecker {
  private static final long MS = SimWorld.MS;

  /** The longest lease plus the detection time. */
  static final long SETTLING_NANOS = 15_000 * MS;

  private static final long SAMPLE_INTERVAL_NANOS = 500 * MS;
  private static final long CHECK_INTERVAL_NANOS = 3_000 * MS;

  /** A node announces its own fence or promotion this long before the server carries it out. */
  private static final long ANNOUNCEMENT_NANOS = 2_000 * MS;

  /** How long an operator waits for an announced action while nothing happens. */
  private static final long PATIENCE_NANOS = 15_000 * MS;

  /** The faults whose runbook is to wait. */
  private static final Set<FaultCode> PASSING_FAULTS =
      Set.of(FaultCode.NODE_STARTING, FaultCode.SWITCHOVER_IN_PROGRESS, FaultCode.RECOVERING);

  /** The state of one service in the simulated world. No method consults a controller. */
  interface Reality {
    /** Returns a value that differs from an earlier one if the state has changed in between. */
    List<Object> captureState();

    /** Returns the servers on which clients can commit now. */
    List<ServerAddress> findWriters();

    /** Returns why the named site or host could not replace the writer, or empty if it could. */
    Optional<String> findFailoverObstacle(ServerAddress writer, String target);

    /** Returns whether a server is busy with work for which a promotion has to wait. */
    boolean isPromotionDelayed();

    /** Returns whether the node has a quorum and a fresh, successful poll of the writer. */
    boolean canObserve(String node, ServerAddress writer);
  }

  /** What the checker remembers about a node during one stable period. */
  private static final class NodeHistory {
    final OutageHistory outages = new OutageHistory(_ -> {});
    long nextCheckNanos;
    long waitingSinceNanos = Long.MAX_VALUE;
    boolean promisesFailover;
  }

  private record Suspicion(long atNanos, String finding) {}

  private final ServiceName service;
  private final Reality reality;
  private final long holdDownNanos;
  private final VerdictBugInjector bugInjector;
  private final boolean enabled;
  private final Map<String, NodeHistory> nodeHistories = new HashMap<>();
  private List<Object> state = List.of();
  private long stableSinceNanos;
  private long sampledAtNanos;
  private long checkedNanos;
  private Optional<Suspicion> suspicion = Optional.empty();
  private final List<String> findings = new ArrayList<>();

  /**
   * Creates a checker.
   *
   * @param bugs another checker's bug turns this checker off, so that the bug proves that checker
   */
  VerdictChecker(ServiceName service, Reality reality, long holdDownNanos, BugSelection bugs) {
    this.service = service;
    this.reality = reality;
    this.holdDownNanos = holdDownNanos;
    this.bugInjector = new VerdictBugInjector(bugs);
    InjectedBug bug = bugs.bug();
    this.enabled = bug == null || bug.distortsVerdicts();
  }

  /** Returns the first finding, if there is one. */
  List<String> findings() {
    return findings;
  }

  /** Returns the total time during which the state was stable and a node was asked. */
  long checkedNanos() {
    return checkedNanos;
  }

  /** Must be called with each snapshot of each node. */
  void onSnapshot(String node, NodeSnapshot snapshot, long nowNanos) {
    if (!enabled) {
      return;
    }
    if (nowNanos - sampledAtNanos >= SAMPLE_INTERVAL_NANOS) {
      sample(nowNanos);
    }
    if (!isSettled(nowNanos) || !findings.isEmpty() || snapshot.findService(service).isEmpty()) {
      return;
    }
    NodeHistory past = nodeHistories.computeIfAbsent(node, _ -> new NodeHistory());
    if (nowNanos < past.nextCheckNanos) {
      return;
    }
    sample(nowNanos);
    if (isSettled(nowNanos)) {
      past.nextCheckNanos = nowNanos + CHECK_INTERVAL_NANOS;
      check(node, past, snapshot, nowNanos);
    }
  }

  /** Returns whether the state is stable, and a node has promised a failover at its last check. */
  boolean isFailoverPromised(long nowNanos) {
    sample(nowNanos);
    return nodeHistories.values().stream().anyMatch(past -> past.promisesFailover);
  }

  /** Records that no server became writable after the loss that a promise had covered. */
  void recordBrokenPromise(String siteDecisions, long nowNanos) {
    record(
        "a failover was promised, but no server is writable at %.3f s%s"
            .formatted(nowNanos / 1e9, siteDecisions));
  }

  private boolean isSettled(long nowNanos) {
    return nowNanos - stableSinceNanos >= SETTLING_NANOS;
  }

  private void sample(long nowNanos) {
    if (nowNanos == sampledAtNanos && !state.isEmpty() && !isSettled(nowNanos)) {
      return;
    }
    List<Object> current = reality.captureState();
    if (!current.equals(state)) {
      state = current;
      stableSinceNanos = nowNanos;
      nodeHistories.clear();
      suspicion = Optional.empty();
    } else if (isSettled(sampledAtNanos)) {
      checkedNanos += Math.min(nowNanos - sampledAtNanos, 2 * SAMPLE_INTERVAL_NANOS);
    }
    sampledAtNanos = nowNanos;
    suspicion
        .filter(s -> nowNanos - s.atNanos() >= ANNOUNCEMENT_NANOS)
        .ifPresent(s -> record(s.finding()));
  }

  private void record(String finding) {
    if (findings.isEmpty()) {
      findings.add("VerdictChecker: " + service + ": " + finding);
    }
  }

  private void check(String node, NodeHistory past, NodeSnapshot snapshot, long nowNanos) {
    long localNanos = snapshot.takenAtNanos();
    // The history is costly, and changes the checked fields only by withdrawing a promise.
    if (past.waitingSinceNanos != Long.MAX_VALUE) {
      past.outages.update(snapshot, localNanos, localNanos / MS);
    }
    ServiceVerdict verdict =
        bugInjector.distort(
            VerdictEvaluator.evaluate(
                snapshot, snapshot.service(service), past.outages, localNanos),
            snapshot);
    past.promisesFailover = verdict.failover().state() == FailoverStatus.State.READY;
    List<ServerAddress> writers = reality.findWriters();
    Optional<String> falsehood =
        checkWrites(node, verdict, writers)
            .or(() -> checkFailover(verdict))
            .or(() -> checkReaders(verdict, snapshot))
            .or(() -> checkWaiting(past, verdict, nowNanos));
    if (falsehood.isPresent() && suspicion.isEmpty()) {
      String finding =
          "%s %s at %.3f s, with no change since %.3f s. It says: writes go to %s; failover: %s; %s %s"
              .formatted(
                  node,
                  falsehood.get(),
                  nowNanos / 1e9,
                  stableSinceNanos / 1e9,
                  verdict.writes().description(),
                  verdict.failover().description(),
                  verdict.level(),
                  verdict.toSingleLine());
      suspicion = Optional.of(new Suspicion(nowNanos, finding));
    }
  }

  private Optional<String> checkWrites(
      String node, ServiceVerdict verdict, List<ServerAddress> writers) {
    WriteStatus writes = verdict.writes();
    if (writes.state() != WriteStatus.State.WRITABLE
        && verdict.level() == ServiceVerdict.Level.OK) {
      return Optional.of("reports OK without a writer");
    }
    return switch (writes.state()) {
      case UNKNOWN ->
          writers.stream()
              .filter(writer -> writers.size() == 1 && reality.canObserve(node, writer))
              .findFirst()
              .map(writer -> "does not know the writer despite a quorum and polls of " + writer);
      case NOT_WRITABLE ->
          writers.stream().findFirst().map(writer -> "denies that clients can write to " + writer);
      case WRITABLE -> {
        if (writers.isEmpty()) {
          yield Optional.of("claims that clients can write");
        }
        yield !writes.servers().isEmpty() && writers.containsAll(writes.servers())
            ? Optional.empty()
            : Optional.of("names the wrong writer instead of " + writers);
      }
    };
  }

  private Optional<String> checkFailover(ServiceVerdict verdict) {
    if (verdict.failover().state() != FailoverStatus.State.READY) {
      return Optional.empty();
    }
    if (verdict.writes().servers().isEmpty() || verdict.failover().targets().isEmpty()) {
      return Optional.of("promises a failover without a writer or a target");
    }
    ServerAddress writer = verdict.writes().servers().getFirst();
    return verdict.failover().targets().stream()
        .flatMap(
            target ->
                reality
                    .findFailoverObstacle(writer, target)
                    .map(why -> "promises a failover to " + target + ", although " + why)
                    .stream())
        .findFirst();
  }

  /** Compares the other answers to "would a failover work?" with the failover status. */
  private Optional<String> checkReaders(ServiceVerdict verdict, NodeSnapshot snapshot) {
    FailoverStatus failover = verdict.failover();
    boolean ready = failover.state() == FailoverStatus.State.READY;
    boolean possible = ready || failover.state() == FailoverStatus.State.DOUBTFUL;
    boolean writable = verdict.writes().state() == WriteStatus.State.WRITABLE;
    boolean ok = verdict.level() == ServiceVerdict.Level.OK;
    boolean namesReadyTarget =
        verdict.text().clauses().stream()
            .anyMatch(clause -> clause.endsWith(" ready to take over") && !clause.contains(" is "));
    if ((ok && !possible) || (namesReadyTarget && !ready)) {
      return Optional.of("promises more in the status line than in the failover status");
    }
    // The metric mpp_service_without_standby and the notification report this value.
    boolean managed = failover.kind() != FailoverStatus.Kind.UNMANAGED;
    if (writable
        && failover.isUnprotected()
            != (managed && failover.state() == FailoverStatus.State.NOT_READY)) {
      return Optional.of("contradicts its failover status in the alert");
    }
    ReadinessReport report =
        bugInjector.distort(
            ReadinessEvaluator.evaluate(
                snapshot,
                snapshot.service(service),
                Readiness.UNKNOWN,
                verdict,
                snapshot.takenAtNanos()));
    List<String> next =
        report.sites().stream()
            .filter(site -> site.role() == FailoverRole.NEXT)
            .map(site -> site.site().name())
            .toList();
    boolean betweenSites = writable && managed && snapshot.service(service).addresses().size() > 1;
    boolean agrees =
        report.failover().isPossible() == possible
            && (!report.isReady() || (ready && ok))
            && (!betweenSites
                || report.activeSite().isEmpty()
                || next.equals(failover.targets().stream().limit(1).toList()));
    return agrees
        ? Optional.empty()
        : Optional.of(
            "contradicts its status in mpp ready (%s; next: %s)"
                .formatted(String.join("; ", report.summary()), next));
  }

  private Optional<String> checkWaiting(NodeHistory past, ServiceVerdict verdict, long nowNanos) {
    boolean waiting =
        verdict.recoversAutomatically()
            || verdict.code().filter(PASSING_FAULTS::contains).isPresent();
    if (!waiting || reality.isPromotionDelayed()) {
      past.waitingSinceNanos = Long.MAX_VALUE;
      return Optional.empty();
    }
    past.waitingSinceNanos = Math.min(past.waitingSinceNanos, nowNanos);
    // A server's hold-down can be followed by that of its pool.
    long limitNanos =
        PATIENCE_NANOS
            + (verdict.code().equals(Optional.of(FaultCode.RECOVERING)) ? 2 * holdDownNanos : 0);
    return nowNanos - past.waitingSinceNanos > limitNanos
        ? Optional.of("still tells the operator to wait")
        : Optional.empty();
  }
}
