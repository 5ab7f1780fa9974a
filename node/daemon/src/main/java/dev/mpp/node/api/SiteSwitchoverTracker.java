package dev.mpp.node.api;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.WorkInProgress;
import dev.mpp.view.status.evidence.WriterHealth;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;

/**
 * Follows a switchover between sites through the lease store and the sites' views. The switchover
 * is done when the target accepts writes and all reachable sites have reported the new epoch.
 */
final class SiteSwitchoverTracker implements SwitchoverTracker {
  /** A request that the lease store does not show within this time is reported as unconfirmed. */
  private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(8);

  /** How long to wait for all sites to see the new epoch, or for a site to serve after an abort. */
  private static final Duration ACKNOWLEDGE_TIMEOUT = Duration.ofSeconds(10);

  private final SwitchoverTarget target;
  private final SwitchoverReporter reporter;
  private final WritePause pause;
  private final long submittedAtNanos;

  /** The last switchover that had finished before this request. */
  private final String previousSwitchoverId;

  /** The lease holder at the time of the request, unless it was the target. */
  private final Optional<SiteId> source;

  /** The tracked switchover, which may be an earlier request for the same target. */
  private String switchoverId;

  private boolean seenInLeaseStore;
  private OptionalLong endedAtNanos = OptionalLong.empty();
  private OptionalLong writableAtNanos = OptionalLong.empty();

  /**
   * Creates a tracker for the switchover with this ID.
   *
   * @param initialLease the service's entry when the request arrived
   */
  SiteSwitchoverTracker(
      SwitchoverTarget target,
      String switchoverId,
      LeaseEntry initialLease,
      SwitchoverReporter reporter,
      WritePause pause,
      long submittedAtNanos) {
    this.target = target;
    this.switchoverId = switchoverId;
    this.reporter = reporter;
    this.pause = pause;
    this.submittedAtNanos = submittedAtNanos;
    this.previousSwitchoverId =
        initialLease.settings().lastSwitchover().map(SwitchoverEntry.Outcome::id).orElse("");
    this.source = initialLease.holder().filter(holder -> !holder.equals(target.site()));
    this.seenInLeaseStore = switchoverId.equals(previousSwitchoverId);
  }

  @Override
  public Optional<SwitchoverEnd> checkProgress(NodeSnapshot snapshot, long nowNanos) {
    Optional<SwitchoverEntry> running = target.findRunningSwitchover(snapshot);
    if (running.isPresent()) {
      seenInLeaseStore = true;
      if (!switchoverId.equals(running.get().id())) {
        switchoverId = running.get().id(); // Another request for the same target came first.
        reporter.reportJoined(running.get());
      }
      trackPhase(snapshot, running.get(), nowNanos);
      return Optional.empty();
    }
    if (!seenInLeaseStore) {
      // Another switchover to the same target may already have finished.
      target
          .lease(snapshot)
          .settings()
          .lastSwitchover()
          .filter(
              last ->
                  last.target().equals(target.site()) && !last.id().equals(previousSwitchoverId))
          .ifPresent(last -> switchoverId = last.id());
    }
    SwitchoverEntry.Outcome outcome = target.findOutcome(snapshot, switchoverId).orElse(null);
    if (outcome == null) {
      return seenInLeaseStore || nowNanos - submittedAtNanos <= COMMIT_TIMEOUT.toNanos()
          ? Optional.empty()
          : Optional.of(SwitchoverOutcomes.unconfirmed());
    }
    seenInLeaseStore = true;
    endedAtNanos = OptionalLong.of(endedAtNanos.orElse(nowNanos));
    return outcome.succeeded()
        ? checkTargetAcceptsWrites(snapshot, nowNanos)
        : checkAborted(snapshot, outcome.reason(), nowNanos);
  }

  private void trackPhase(NodeSnapshot snapshot, SwitchoverEntry running, long nowNanos) {
    if (!target.kind(snapshot).usesFencing()) {
      reporter.reportRerouting();
      return;
    }
    boolean handedOver = running.position().isPresent();
    SiteId site =
        handedOver ? target.site() : target.lease(snapshot).holder().orElse(target.site());
    SwitchoverPhase phase =
        handedOver
            ? SwitchoverPhase.TAKE_OVER
            : snapshot
                .freshPool(site, target.service(), snapshot.takenAtNanos())
                .map(PoolView::phase)
                .orElse(SwitchoverPhase.NONE);
    if (phase != SwitchoverPhase.NONE && phase != SwitchoverPhase.CATCH_UP) {
      pause.begin(nowNanos);
    }
    String work = WorkInProgress.describeRunningWork(snapshot, target.service());
    if (phase == SwitchoverPhase.CATCH_UP && !running.interruptsWork() && !work.isEmpty()) {
      reporter.reportWaitingForWork(site, work);
    } else {
      reporter.reportPhase(phase, site);
    }
  }

  /** The outcome of a failed switchover depends on which site serves next. */
  private Optional<SwitchoverEnd> checkAborted(
      NodeSnapshot snapshot, String reason, long nowNanos) {
    LeaseEntry lease = target.lease(snapshot);
    boolean atSource = source.isPresent() && source.equals(lease.holder());
    // The lease store still shows a source as serving while its fence hangs.
    boolean writable = lease.serving() && (!atSource || isSourceWritable(snapshot));
    if (!writable && nowNanos - endedAtNanos.getAsLong() < ACKNOWLEDGE_TIMEOUT.toNanos()) {
      return Optional.empty();
    }
    return Optional.of(
        atSource && !writable
            ? SwitchoverOutcomes.cancelledWithoutWrites(reason)
            : SwitchoverOutcomes.aborted(reason, lease, atSource));
  }

  private boolean isSourceWritable(NodeSnapshot snapshot) {
    return source
        .flatMap(site -> snapshot.freshPool(site, target.service(), snapshot.takenAtNanos()))
        .flatMap(WriterHealth::findWritableServer)
        .isPresent();
  }

  /**
   * Continues after the lease store has confirmed the target, whose server may still be read-only.
   */
  private Optional<SwitchoverEnd> checkTargetAcceptsWrites(NodeSnapshot snapshot, long nowNanos) {
    if (!target.lease(snapshot).isHeldBySite(target.site())) {
      return Optional.of(SwitchoverOutcomes.leaseLostAfterPromotion(target.site()));
    }
    Optional<String> obstacle = target.findWriteObstacle(snapshot);
    if (obstacle.isPresent()) {
      return pause.awaitWrites(snapshot, obstacle.get(), nowNanos - endedAtNanos.getAsLong());
    }
    writableAtNanos = OptionalLong.of(writableAtNanos.orElse(nowNanos));
    Set<String> missing = findSitesWithoutNewEpoch(snapshot);
    if (missing.isEmpty()) {
      return Optional.of(
          SwitchoverOutcomes.siteActive(
              target, snapshot, pause.durationMillis(writableAtNanos.getAsLong())));
    }
    reporter.reportUnacknowledged(missing);
    return nowNanos - writableAtNanos.getAsLong() < ACKNOWLEDGE_TIMEOUT.toNanos()
        ? Optional.empty()
        : Optional.of(
            SwitchoverOutcomes.unacknowledged(target, snapshot, missing, ACKNOWLEDGE_TIMEOUT));
  }

  /** Returns the sorted names of the reachable sites that still report an earlier epoch. */
  private Set<String> findSitesWithoutNewEpoch(NodeSnapshot snapshot) {
    long epoch = target.lease(snapshot).epoch();
    Set<String> missing = new TreeSet<>();
    for (SiteView view : snapshot.freshViews(snapshot.takenAtNanos())) {
      if (view.roles().stream()
          .noneMatch(role -> role.service().equals(target.service()) && role.epoch() >= epoch)) {
        missing.add(view.site().name());
      }
    }
    return missing;
  }
}
