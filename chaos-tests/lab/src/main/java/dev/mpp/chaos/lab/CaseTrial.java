package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.ErrantGtids;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.check.TakeoverTimings;
import dev.mpp.chaos.check.WritePause;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.client.ServerQueries;
import dev.mpp.chaos.lab.ChaosCase.ExpectedRole;
import dev.mpp.chaos.lab.ChaosCase.Trait;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * One run of a {@link ChaosCase}: injects the fault, waits for the expected outcome, heals the
 * fault and times the recovery.
 */
final class CaseTrial extends Trial {
  static final String NEW_ACTIVE = "newActiveMs";

  /** The longest time without an accepted write at either server. */
  static final String PAUSE = "pauseMs";

  private static final Predicate<LabHost> ANY_SERVER = place -> true;
  private static final long CAUGHT_UP_MILLIS = 3_000;
  private static final long WRITERS_RESUMED_MILLIS = 5_000;
  private static final Duration TAKEOVER_LIMIT = Duration.ofSeconds(60);
  private static final Duration RECOVERY_LIMIT = Duration.ofSeconds(90);
  private static final Duration FLAP_INTERVAL = Duration.ofSeconds(2);

  /** Each writer writes every 30 ms, and on a busy machine less often. */
  private static final long RECENT_WRITE_NANOS = 500_000_000L;

  private final ChaosCase chaosCase;
  private final InjectedFault fault;
  private final ExpectedRole expectedRole;
  private final boolean pair;
  private final String initialGtids;
  private final long initialEpoch;
  private final long initialTerm;
  private Optional<Long> fencedFromNanos = Optional.empty();
  private long healStartNanos;
  private boolean semiSyncFellBack;

  CaseTrial(RunContext scene, ChaosCase chaosCase, List<TrialObserver> observers) {
    super(scene, chaosCase.label());
    this.chaosCase = chaosCase;
    this.observers.addAll(observers);
    if (chaosCase.has(Trait.NEEDS_WITNESS)) {
      var _ = scene.witness(0);
    }
    pair = lab.sites().size() == 2;
    fault = chaosCase.faultFactory.apply(scene);
    ExpectedRole roleByTarget =
        fault.disconnectedSites().contains(scene.active())
            ? ExpectedRole.TAKEOVER
            : ExpectedRole.NEVER_FENCED;
    expectedRole =
        chaosCase.expectedRole == ExpectedRole.TAKEOVER_IF_ACTIVE_HIT
            ? roleByTarget
            : chaosCase.expectedRole;
    initialGtids = chaosCase.has(Trait.NO_ERRANT_TRANSACTIONS) ? binlogState(oldActive) : "";
    initialEpoch = maxAcrossSites(ScrapedMetrics::epoch);
    initialTerm = maxAcrossSites(ScrapedMetrics::term);
    details.put(RunResult.FAULT_KEY, fault.description());
    String roles = "%s is ACTIVE, %s is the Raft leader".formatted(scene.active(), scene.leader());
    lab.console().log(roles + "; next: " + fault.description());
  }

  /**
   * Returns zero after a leader change, which may not last. With observers, spans a whole lease so
   * that faults meet resolver caches of every age.
   */
  @Override
  protected Duration maxStartDelay() {
    Duration usual =
        observers.isEmpty() ? super.maxStartDelay() : Duration.ofSeconds(LabTopology.LEASE_SECONDS);
    return chaosCase.has(Trait.NON_ACTIVE_LEADER) ? Duration.ZERO : usual;
  }

  @Override
  protected void injectAndHeal() {
    fault.setUp().run();
    long injectedNanos = markFaultTime(fault.description());
    if (chaosCase.has(Trait.FLAPS)) {
      flap(injectedNanos);
    } else {
      fault.inject().run();
      note("fault injected: " + fault.description());
    }
    observers.forEach(observer -> observer.onFaultInjected(this, injectedNanos));
    // Record whether semi-sync fell back to asynchronous because the replica was briefly
    // unreachable.
    do {
      semiSyncFellBack |=
          load.writableServer()
              .filter(p -> !load.query(p, ServerQueries::isSemiSyncActive))
              .isPresent();
    } while (!Waits.await(
        POLL_INTERVAL, () -> System.nanoTime() - injectedNanos >= chaosCase.duration.toNanos()));
    if (expectedRole.requiresFailover()) {
      boolean crossSite = expectedRole == ExpectedRole.TAKEOVER;
      Predicate<LabHost> successor =
          p -> !p.equals(oldActive) && crossSite != p.site().equals(oldActive.site());
      awaitWriters(TAKEOVER_LIMIT, successor, injectedNanos);
      failoverTarget = load.writableServer().orElse(failoverTarget);
      Waits.pause(Duration.ofSeconds(1));
      // The old ACTIVE server must reject writes from now on, even after it restarts.
      fencedFromNanos = hasNoViolations() ? Optional.of(System.nanoTime()) : Optional.empty();
    } else if (expectedRole == ExpectedRole.NEVER_FENCED
        && !chaosCase.has(Trait.FLAPS)
        && !chaosCase.has(Trait.NO_DNS)) {
      // In pair mode, commits block until an unreachable standby can no longer take over (P7).
      long waitStartNanos = System.nanoTime();
      awaitWriters(TAKEOVER_LIMIT, ANY_SERVER, injectedNanos);
      if (!pair) {
        checkSpeed(
            "waiting for all writers before the repair",
            Waits.millisSince(waitStartNanos),
            WRITERS_RESUMED_MILLIS);
      }
    } else if (chaosCase.pauseTargetMillis > 0) {
      // However long the pause is, it must end without the repair.
      awaitWriters(TAKEOVER_LIMIT, ANY_SERVER, injectedNanos);
    }
    if (chaosCase.isolatesSite() && hasNoViolations()) {
      awaitPoolFailure();
    }
    if (chaosCase.has(Trait.MAY_NEED_OPERATOR)) {
      awaitStartAdvice(scene.localLab());
    }
    if (chaosCase.busyRecoveryMillis > 0) {
      RepeatingTask.runUnderCpuLoad(this::healAndAwaitRecovery);
    } else {
      healAndAwaitRecovery();
    }
    // Keep writing while the healed processes rejoin.
    Waits.pause(Duration.ofSeconds(expectedRole.requiresFailover() ? 3 : 1));
    if (!expectedRole.requiresFailover()) {
      // Any server may have taken over, so report the metrics for the one that did.
      failoverTarget =
          load.writableServer().filter(p -> !p.equals(oldActive)).orElse(failoverTarget);
    }
    if (chaosCase.has(Trait.MAY_RESUME)
        && !Waits.await(
            RECOVERY_LIMIT,
            POLL_INTERVAL,
            () -> lab.activeSite().isPresent() && lab.notReadyReason().isEmpty())) {
      addViolation("the ACTIVE site did not resume its lease: " + lab.describe());
    }
    if (expectedRole == ExpectedRole.UNNOTICED) {
      checkUnnoticed(injectedNanos);
    }
    if (chaosCase.has(Trait.ENDS_OK)) {
      awaitStatusOk(scene.localLab());
    }
  }

  private void awaitStatusOk(Lab localLab) {
    if (Waits.await(
        RECOVERY_LIMIT, POLL_INTERVAL, () -> lab.sites().stream().allMatch(localLab::isStatusOk))) {
      note("every node reports OK");
    } else {
      addViolation(
          "the status did not return to OK: "
              + lab.sites().stream().map(localLab::statusSummary).toList());
    }
  }

  /**
   * Waits until an acceptable server is writable and every writer has a recent acknowledgement.
   * Records a violation on timeout.
   */
  private void awaitWriters(Duration limit, Predicate<LabHost> acceptable, long sinceNanos) {
    LongPredicate acked =
        chaosCase.has(Trait.LOCKED_OUT) && !acceptable.equals(ANY_SERVER)
            ? load::nonPooledAckedSince
            : load::allAckedSince;
    BooleanSupplier served =
        () ->
            load.writableServer().filter(acceptable).isPresent()
                && acked.test(Math.max(sinceNanos, System.nanoTime() - RECENT_WRITE_NANOS));
    if (!Waits.await(limit, served)) {
      String problem =
          load.writableServer().filter(acceptable.negate()).isPresent()
              ? "an unexpected server is writable"
              : "not all writers made progress";
      addViolation("%s (expected: %s): %s".formatted(problem, expectedRole, load.describeState()));
    }
  }

  private void awaitPoolFailure() {
    Predicate<ScrapedMetrics> failed = g -> g.haveCheckpointsFailed("external") && g.isPoolFailed();
    if (Waits.await(
        TAKEOVER_LIMIT, POLL_INTERVAL, () -> lab.metricsMatch(scene.active(), failed))) {
      note("the external checkpoints and the pool of " + scene.active() + " are FAIL");
      String status = scene.localLab().statusSummary(scene.active());
      if (!status.isEmpty()) { // empty if the request timed out
        note("status: " + status);
      }
    } else {
      addViolation(
          "the external checkpoints or the pool of " + scene.active() + " did not become FAIL");
    }
  }

  private void awaitStartAdvice(Lab localLab) {
    String start = "start the database at " + oldActive.address() + ":";
    Supplier<List<String>> verdicts =
        () -> localLab.dataSites().stream().map(localLab::statusSummary).toList();
    BooleanSupplier advised =
        () ->
            load.writableServer().isPresent()
                || verdicts.get().stream().allMatch(s -> s.contains(start));
    if (!Waits.await(TAKEOVER_LIMIT, POLL_INTERVAL, advised)) {
      addViolation(
          "no server is writable, and the status does not say which server to start: "
              + verdicts.get());
    }
    note("status: " + verdicts.get().getFirst());
  }

  /**
   * Alternately injects and heals the fault until the case's duration has elapsed since {@code
   * injectedNanos}.
   */
  private void flap(long injectedNanos) {
    while (System.nanoTime() - injectedNanos < chaosCase.duration.toNanos()) {
      fault.inject().run();
      note("fault injected");
      Waits.pause(FLAP_INTERVAL);
      lab.heal();
      note("fault repaired");
      Waits.pause(FLAP_INTERVAL);
    }
  }

  private void healAndAwaitRecovery() {
    healStartNanos = System.nanoTime();
    fault.heal().run();
    lab.heal();
    long healedAtNanos = System.nanoTime();
    note("fault repaired: " + fault.description());
    lab.console().log("fault repaired: " + fault.description());
    if (chaosCase.busyRecoveryMillis > 0) {
      awaitWriters(RECOVERY_LIMIT, ANY_SERVER, healedAtNanos);
      long recoveryMillis = recordElapsed("backMs", healedAtNanos);
      checkSpeed("resuming writes after the restart", recoveryMillis, chaosCase.busyRecoveryMillis);
    }
    if (!fault.disconnectedSites().isEmpty()) {
      measureCatchUp("leaseStoreCaughtUpMs", healedAtNanos, ScrapedMetrics::isLeaseStoreFresh);
      measureCatchUp(
          "peersConnectedMs", healedAtNanos, g -> g.connectedPeers() == lab.sites().size() - 1);
    }
    awaitWriters(RECOVERY_LIMIT, ANY_SERVER, healStartNanos);
  }

  /** Records how long the slowest disconnected site takes to meet the condition. */
  private void measureCatchUp(String metric, long sinceNanos, Predicate<ScrapedMetrics> condition) {
    BooleanSupplier all =
        () -> fault.disconnectedSites().stream().allMatch(s -> lab.metricsMatch(s, condition));
    boolean done = Waits.await(RECOVERY_LIMIT, Duration.ofMillis(50), all);
    long millis = Waits.millisSince(sinceNanos);
    metrics.put(metric, done ? OptionalLong.of(millis) : OptionalLong.empty());
    if (!done) {
      addViolation("the nodes did not catch up after the repair: " + lab.describe());
    } else if (!fault.description().startsWith("freeze")) { // A thawed process has a backlog.
      checkSpeed(ResultLabels.of(metric), millis, CAUGHT_UP_MILLIS);
    }
  }

  /** Checks that no write failed, the epoch is as expected and the same server is writable. */
  private void checkUnnoticed(long injectedNanos) {
    long expectedEpoch = initialEpoch + (chaosCase.has(Trait.NEXT_EPOCH) ? 1 : 0);
    Waits.await(
        RECOVERY_LIMIT,
        POLL_INTERVAL,
        () -> maxAcrossSites(ScrapedMetrics::epoch) >= expectedEpoch);
    List<RowWriter.FailedWrite> failed = load.failedSince(injectedNanos);
    if (!failed.isEmpty()) {
      addViolation(failed.size() + " writes failed, the first: " + failed.getFirst().reason());
    }
    if (!chaosCase.has(Trait.MAY_RESUME)
        && maxAcrossSites(ScrapedMetrics::epoch) != expectedEpoch) {
      addViolation(
          "the epoch is %d, not %d"
              .formatted(maxAcrossSites(ScrapedMetrics::epoch), expectedEpoch));
    }
    Optional<LabHost> writable = load.writableServer();
    if (!writable.equals(Optional.of(oldActive))) {
      addViolation("the ACTIVE role moved to " + writable.map(LabHost::label).orElse("none"));
    }
  }

  private long maxAcrossSites(Function<ScrapedMetrics, Long> metric) {
    return lab.sites().stream()
        .map(s -> lab.metrics(s).map(metric).orElse(0L))
        .reduce(0L, Math::max);
  }

  /** Returns the GTID state of the server's binary log, or an empty string if it cannot be read. */
  private String binlogState(LabHost place) {
    return load.query(place, ServerQueries::binlogState).orElse("");
  }

  @Override
  protected void awaitReplicasInSync() {
    if (lab instanceof Lab localLab && localLab.hasMoreThanTwoServers()) {
      new RejoinOperator(localLab).rejoinAllAndCompareRows(this);
    } else {
      // Do not wait for a server that may have unacknowledged errant transactions.
      boolean mayDiverge = !chaosCase.has(Trait.CATCHES_UP) && !mustStayWritable();
      if (!Waits.await(
          SYNC_TIMEOUT,
          POLL_INTERVAL,
          () -> load.isSteady() || (mayDiverge && lab.hasDivergedServer()))) {
        addViolation("the sites did not get back in sync: " + load.describeState());
      }
      note("back in sync");
    }
  }

  private boolean mustStayWritable() {
    return expectedRole == ExpectedRole.NEVER_FENCED || expectedRole == ExpectedRole.UNNOTICED;
  }

  @Override
  protected Expectation expectation() {
    boolean moves = expectedRole.requiresFailover();
    OptionalInt changes =
        chaosCase.expectedRole == ExpectedRole.TAKEOVER_IF_ACTIVE_HIT
            ? OptionalInt.of(moves ? 1 : 0)
            : chaosCase.maxRoleChanges;
    boolean checkReadOnlyFlags =
        !chaosCase.has(Trait.SERVER_FROZEN)
            && !chaosCase.has(Trait.LOOKS_CRASHED)
            && !(chaosCase.has(Trait.UNACKNOWLEDGED_HEARTBEAT)
                && scene.localLab().flavor().pick(false, true));
    return new Expectation(moves, fencedFromNanos, changes, mustStayWritable(), checkReadOnlyFlags);
  }

  @Override
  protected void addResults(ClientHistory history, RunFindings findings) {
    TakeoverTimings takeover = TakeoverTimings.measure(history, healStartNanos);
    details.put("did", describeMppActions(takeover));
    if (expectedRole.requiresFailover() || findings.roleChanges() % 2 == 1) {
      metrics.put(NEW_ACTIVE, findings.newActiveMs());
      metrics.put("dnsChangeMs", findings.dnsChangeMs());
      metrics.put("byNameMs", takeover.byNameMs());
      metrics.put("byNameAllMs", takeover.byNameAllMs());
      metrics.put("lastWriteMs", takeover.lastWriteMs());
      metrics.put("readOnlyMs", takeover.readOnlyMs());
      metrics.put("fencedMs", takeover.fencedMs());
      if (chaosCase.has(Trait.SERVER_FROZEN)) {
        metrics.put("returnedReadOnlyMs", takeover.returnedReadOnlyMs());
      }
      if (chaosCase.has(Trait.LOOKS_CRASHED)) {
        takeover.checkFencedWithin(FirewallFaults.READ_ONLY_MILLIS).forEach(this::addViolation);
      }
      if (chaosCase.has(Trait.POSTPONED)
          && takeover.lastWriteMs().orElse(0) < ChaosCases.FAILSAFE_DELAY_MILLIS) {
        addViolation("the old ACTIVE server stopped writing before the takeover delay had passed");
      }
      if (chaosCase.has(Trait.DEAD_MAN)) {
        takeover.checkFencedWithin(ChaosCases.DEAD_MAN_MILLIS).forEach(this::addViolation);
      }
      if (chaosCase.has(Trait.PERMIT_EXPIRES)) {
        takeover.checkFencedWithin(ChaosCases.PERMIT_EXPIRY_MILLIS).forEach(this::addViolation);
      }
    }
    metrics.put("outageMs", findings.outageMs());
    long pauseMillis =
        WritePause.longestNanos(history.probes(), history.faultAtNanos(), healStartNanos)
            / 1_000_000;
    metrics.put(PAUSE, OptionalLong.of(pauseMillis));
    if (chaosCase.pauseTargetMillis > 0) {
      checkSpeed("the write pause", pauseMillis, chaosCase.pauseTargetMillis);
    }
    if (expectedRole.requiresFailover() && chaosCase.takeoverTargetMillis > 0) {
      long targetMillis =
          pair && chaosCase.takeoverTargetMillis == ChaosCases.LEASE_TAKEOVER_MILLIS
              ? ChaosCases.PAIR_TAKEOVER_MILLIS
              : chaosCase.takeoverTargetMillis;
      findings.newActiveMs().ifPresent(millis -> checkSpeed("the failover", millis, targetMillis));
    }
    // After a rolled-back switchover, the old ACTIVE server is legitimately ahead.
    if (chaosCase.has(Trait.NO_ERRANT_TRANSACTIONS) && findings.roleChanges() > 0) {
      List<String> errant =
          ErrantGtids.find(initialGtids, binlogState(oldActive), binlogState(failoverTarget));
      if (!errant.isEmpty()) {
        addViolation("%s has errant transactions: %s".formatted(oldActive.label(), errant));
      }
    }
  }

  /** Summarizes what MPP did, based on epochs, Raft terms and server states. */
  private String describeMppActions(TakeoverTimings takeover) {
    List<String> all = new ArrayList<>();
    boolean claimed = maxAcrossSites(ScrapedMetrics::epoch) > initialEpoch;
    Optional<String> writable = load.writableServer().map(LabHost::label);
    if (!writable.equals(Optional.of(oldActive.label())) && (claimed || writable.isPresent())) {
      all.add("ACTIVE role moved from " + oldActive.label() + " to " + writable.orElse("none"));
    } else if (claimed) {
      all.add("the same site is ACTIVE in a new epoch");
    } else if (takeover.readOnlyMs().isPresent()) {
      all.add("the ACTIVE server was fenced and promoted again");
    }
    if (semiSyncFellBack) {
      all.add("standby removed from the in-sync set");
    }
    long elections = maxAcrossSites(ScrapedMetrics::term) - initialTerm;
    if (elections > 0) {
      all.add("elections: " + elections);
    }
    return all.isEmpty() ? "no change" : String.join(", ", all);
  }
}
