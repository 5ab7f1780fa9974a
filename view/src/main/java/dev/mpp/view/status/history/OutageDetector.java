package dev.mpp.view.status.history;

import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.evidence.WriterHealth;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Follows where one service is writable, and detects the end of each outage. The duration, the
 * cause and the data loss of an outage come from {@link OutageTimer}, {@link OutageCauseTracker}
 * and {@link WriteLossEstimator}. Not thread-safe.
 */
final class OutageDetector {
  private final OutageTimer timer = new OutageTimer();
  private final WriteLossEstimator losses = new WriteLossEstimator();
  private final AckStallTracker stalls = new AckStallTracker();
  private final AckProgressTracker acks = new AckProgressTracker();
  private final OutageCauseTracker causes;

  /** Where the service was last writable; null until the lease store names a site. */
  private @Nullable ActiveLocation activeLocation;

  /** Whether the service was seen to be unwritable since it was last writable. */
  private boolean outageObserved;

  /** Whether the writable server, its site or its lease has failed since the last healthy poll. */
  private boolean writerFailed;

  /** Whether this site lost quorum and has not yet caught up with the other sites. */
  private boolean missedUpdates;

  /** The last seen expiry of the ACTIVE site's lease. A change indicates a renewal. */
  private long leaseEndNanos = Long.MIN_VALUE;

  private long renewedAtNanos = Long.MIN_VALUE;
  private long previouslyRenewedAtNanos = Long.MIN_VALUE;

  /** Whether failsafe heartbeats are the only evidence of a writable server. */
  private boolean writableByHeartbeats;

  OutageDetector(FaultTracker faults) {
    this.causes = new OutageCauseTracker(faults);
  }

  OutageTimer timer() {
    return timer;
  }

  /** Returns where the service was last writable, if known. */
  Optional<ActiveLocation> lastLocation() {
    return Optional.ofNullable(activeLocation);
  }

  /** Returns the server that was last writable, if known. */
  Optional<ServerAddress> lastWriter() {
    return lastLocation().flatMap(ActiveLocation::server);
  }

  /** Extracts the failover cause or the loss assessment from a local journal entry. */
  void onJournalEntry(AppendJournal entry) {
    if (entry.type() == JournalKind.AT_RISK) {
      entry.writeLoss().ifPresent(losses::onLocalPromotion);
    } else if (entry.type() == JournalKind.STATE
        && entry.from().equals(ServerState.ACTIVE.name())) {
      causes.onServerDeactivated(entry.message());
    }
  }

  /** Records that this site cannot follow the service, because it has no quorum. */
  void onQuorumMissing() {
    missedUpdates = true;
    writerFailed = true;
  }

  /**
   * Counts the time in failsafe mode as writable. Heartbeats still look fresh for some seconds
   * after a site is lost, so they vouch only for the time before that.
   */
  void trackFailsafeMode(ServiceEvidence evidence) {
    writableByHeartbeats =
        FailsafeCondition.isWritableByHeartbeats(
            evidence.snapshot(), evidence.service(), evidence.nowNanos());
    if (writableByHeartbeats) {
      timer.onFailsafeHeartbeats(evidence.nowNanos() - FailsafeCondition.EVIDENCE_AGE_NANOS);
      outageObserved = false;
    }
  }

  /**
   * Updates the service's writable location, and returns the outage that ended since the previous
   * update, if any.
   */
  Optional<Outage> update(ServiceEvidence evidence, long wallMillis) {
    LeaseEntry entry = evidence.entry();
    causes.trackSwitchover(entry);
    boolean pairDisconnected =
        evidence.snapshot().leaseStoreHealth().participation()
                == LeaseStoreHealth.Participation.PAIR
            && !evidence.hasReachablePeer();
    if (activeLocation == null && entry.lastActiveSite().isPresent() && !pairDisconnected) {
      activeLocation =
          new ActiveLocation(entry.lastActiveSite().get(), entry.epoch(), Optional.empty());
      causes.skipFinishedSwitchover(entry);
    }
    trackAcks(evidence, wallMillis);
    if (writableByHeartbeats
        || FailsafeCondition.of(evidence.snapshot(), evidence.service(), evidence.nowNanos())
            == FailsafeCondition.UNKNOWN) {
      return Optional.empty();
    }
    ActiveSite active = findActiveSite(evidence);
    boolean missed = missedUpdates && !active.site().equals(Optional.of(evidence.localSite()));
    // The new holder's lease may still look expired here, although that site has long been serving.
    boolean roleHasMoved =
        active.changed()
            || entry
                .lastActiveSite()
                .filter(
                    site -> lastLocation().filter(last -> !last.site().equals(site)).isPresent())
                .isPresent();
    if (missed && roleHasMoved) {
      timer.forgetStart();
    }
    missedUpdates = pairDisconnected || (missedUpdates && roleHasMoved);
    trackLease(evidence, active);
    trackOutage(evidence, active);
    if (active.site().isEmpty()
        || (active.changed() && active.writer().isEmpty() && !active.isUnreachable())) {
      return Optional.empty(); // A new ACTIVE site names its server in its next view.
    }

    ActiveLocation before = activeLocation;
    ActiveLocation target =
        new ActiveLocation(
            active.site().get(), entry.epoch(), active.writer().map(ServerView::address));
    Optional<Outage> ended = Optional.empty();
    if (before != null && hasOutageEnded(before, active, evidence.nowNanos())) {
      if (missed) {
        timer.forgetStart();
        losses.forgetInSyncSites();
      }
      ended = Optional.of(concludeOutage(evidence, before, target, missed, wallMillis));
    }
    if (before == null || active.changed() || active.writer().isPresent()) {
      activeLocation = target;
    }
    if (active.writer().isEmpty()) {
      return ended;
    }
    OptionalLong stallNanos =
        trackWriter(evidence, target.site(), active.pool().orElseThrow(), active.writer().get());
    return stallNanos.isEmpty()
        ? ended
        : Optional.of(describeStall(evidence, target, stallNanos, wallMillis));
  }

  private void trackAcks(ServiceEvidence evidence, long wallMillis) {
    OptionalLong afterMillis =
        lastWriter().map(writer -> acks.update(evidence, writer)).orElse(OptionalLong.empty());
    // During an outage, a replica may receive older transactions, or those of the promotion.
    if (afterMillis.isPresent() && afterMillis.getAsLong() <= wallMillis && !outageObserved) {
      timer.onStillWritable(
          evidence.nowNanos() - (wallMillis - afterMillis.getAsLong()) * 1_000_000);
    }
  }

  /**
   * The site that serves according to the lease store.
   *
   * @param site empty if no site serves
   * @param pool also empty if the site is unreachable
   * @param writer the server that is known to accept commits
   * @param changed whether another site was last writable
   */
  private record ActiveSite(
      Optional<SiteId> site,
      Optional<PoolView> pool,
      Optional<ServerView> writer,
      boolean changed) {
    boolean isUnreachable() {
      return site.isPresent() && pool.isEmpty();
    }
  }

  private ActiveSite findActiveSite(ServiceEvidence evidence) {
    Optional<SiteId> site = evidence.activeSite().filter(_ -> evidence.entry().serving());
    Optional<PoolView> pool = site.flatMap(evidence::pool);
    Optional<ServerView> writer =
        pool.flatMap(WriterHealth::findWritableServer)
            .filter(server -> !(outageObserved && WriterHealth.isWaitingForAck(server)));
    boolean changed =
        activeLocation != null && site.isPresent() && !activeLocation.site().equals(site.get());
    return new ActiveSite(site, pool, writer, changed);
  }

  private void trackLease(ServiceEvidence evidence, ActiveSite active) {
    if (evidence.service().leaseEndNanos() == leaseEndNanos) {
      return;
    }
    if (active.isUnreachable() && !active.changed() && !outageObserved) {
      // The ACTIVE site still reaches other sites. Use the previous renewal, because the latest
      // one may have been committed after the site died.
      timer.onStillWritable(renewedAtNanos);
    }
    leaseEndNanos = evidence.service().leaseEndNanos();
    previouslyRenewedAtNanos = renewedAtNanos;
    renewedAtNanos = evidence.nowNanos();
  }

  /** Collects the signs of an outage that is starting or in progress. */
  private void trackOutage(ServiceEvidence evidence, ActiveSite active) {
    ActiveLocation before = activeLocation;
    if (before != null) {
      Optional<ServerView> lastWriter = evidence.findServer(before);
      writerFailed |=
          evidence.nowNanos() - renewedAtNanos > NodeSnapshot.STALE_AFTER_NANOS
              || lastWriter.filter(WriterHealth::isHealthy).isEmpty();
      lastWriter.ifPresent(server -> timer.trackOutageStart(server, evidence.nowNanos()));
    }
    if (outageObserved && active.pool().filter(WriterHealth::isWaitingForReplica).isPresent()) {
      timer.onWaitingForReplica();
    }
    if (active.writer().isEmpty() && (!active.isUnreachable() || active.changed())) {
      outageObserved |=
          !active.isUnreachable() && active.pool().filter(WriterHealth::hasOnlyLatePolls).isEmpty();
      if (before != null) {
        causes.trackFault(evidence, before.site());
        losses.collectEarlyEvidence(evidence, before);
      }
    }
  }

  private boolean hasOutageEnded(ActiveLocation before, ActiveSite active, long nowNanos) {
    if (active.changed()) {
      return true;
    }
    if (active.writer().isEmpty()) {
      return false;
    }
    boolean serverChanged =
        before.server().isPresent()
            && !before.server().get().equals(active.writer().get().address());
    return serverChanged || (outageObserved && timer.isInterruption(nowNanos));
  }

  private Outage concludeOutage(
      ServiceEvidence evidence,
      ActiveLocation from,
      ActiveLocation to,
      boolean missed,
      long wallMillis) {
    long nowNanos = evidence.nowNanos();
    OutageCauseTracker.Cause cause =
        causes.conclude(evidence, from.site(), to, hasWriterSteppedDown(evidence));
    OutageTimer.Measurement measurement = timer.measure(to, cause, nowNanos);
    Optional<WriteLoss> loss = losses.conclude(evidence, from, to, cause.kind());
    timer.onOutageEnded(nowNanos);
    stalls.forget();
    clearSignsOfOutage();
    return new Outage(
        evidence.name(),
        from,
        to,
        cause.description(),
        cause.requestedBy(),
        measurement.precision(),
        evidence.localSite(),
        measurement.durationNanos(),
        loss,
        nowNanos,
        wallMillis,
        missed ? Outage.Source.INFERRED : Outage.Source.OBSERVED,
        /* predatesProcess= */ false);
  }

  private static Outage describeStall(
      ServiceEvidence evidence,
      ActiveLocation writer,
      OptionalLong durationNanos,
      long wallMillis) {
    return new Outage(
        evidence.name(),
        writer,
        writer,
        "commits waited for a semi-sync replica",
        Optional.empty(),
        Outage.Precision.LOWER_BOUND,
        evidence.localSite(),
        durationNanos,
        Optional.of(new WriteLoss.None()),
        evidence.nowNanos(),
        wallMillis,
        Outage.Source.OBSERVED,
        /* predatesProcess= */ false);
  }

  /** Returns the duration of the stall of commits that has just ended, if any. */
  private OptionalLong trackWriter(
      ServiceEvidence evidence, SiteId site, PoolView pool, ServerView writer) {
    NodeSnapshot snapshot = evidence.snapshot();
    long viewAtNanos =
        snapshot.peer(site).map(Peer::lastContactNanos).orElse(snapshot.takenAtNanos());
    timer.onWritable(pool, writer, viewAtNanos, evidence.nowNanos());
    OptionalLong endedStallNanos = stalls.update(writer, viewAtNanos);
    stalls.startNanos().ifPresent(timer::onCommitsBlockedSince);
    losses.onWritable(evidence);
    clearSignsOfOutage();
    return endedStallNanos;
  }

  private void clearSignsOfOutage() {
    writerFailed = false;
    outageObserved = false;
    causes.forgetFault();
  }

  /**
   * Returns whether the last writable server has become a STANDBY without a failure, while its site
   * kept the lease. That identifies a switchover within a site, which the lease store does not
   * record.
   */
  boolean hasWriterSteppedDown(ServiceEvidence evidence) {
    ActiveLocation writer = activeLocation;
    return writer != null
        && !writerFailed
        && writer.epoch() == evidence.entry().epoch()
        && evidence.activeSite().equals(Optional.of(writer.site()))
        && evidence
            .findServer(writer)
            .filter(
                server -> server.state() == ServerState.STANDBY && server.pollFailure().isEmpty())
            .isPresent();
  }

  /**
   * Returns whether the lease store showed a renewal after the given monotonic time. This does not
   * depend on a direct connection to the ACTIVE site.
   */
  boolean hasLeaseRenewedSince(long sinceNanos) {
    // The latest renewal may have been committed after the site died.
    return previouslyRenewedAtNanos != Long.MIN_VALUE && previouslyRenewedAtNanos - sinceNanos > 0;
  }
}
