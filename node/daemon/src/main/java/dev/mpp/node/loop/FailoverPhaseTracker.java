package dev.mpp.node.loop;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.node.loop.FailoverTimeline.Kind;
import dev.mpp.node.loop.FailoverTimeline.Segment;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.WriterEvidence;
import dev.mpp.view.status.evidence.ActiveLocation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Follows one service from snapshot to snapshot and builds a timeline whenever its ACTIVE server
 * changes. The phase is what the lease holder reports, or what the lease shows while there is no
 * holder. All times come from this node's monotonic clock. Not thread-safe.
 */
final class FailoverPhaseTracker {
  /** Promotions can be retried indefinitely. Beyond this limit, repeated phases are merged. */
  static final int MAX_SEGMENTS = 24;

  private final LongSupplier wallMillis;
  private final List<Segment> segments = new ArrayList<>();

  /** The lease entry when the service was last serving normally; null if that is unknown. */
  private @Nullable LeaseEntry before;

  private @Nullable LeaseEntry previous;
  private @Nullable FailoverPhase phase;
  private long phaseSinceNanos;
  private long renewedAtNanos;

  /** Whether the old holder gave up its lease instead of letting it expire. */
  private boolean released;

  FailoverPhaseTracker(LongSupplier wallMillis) {
    this.wallMillis = wallMillis;
  }

  /** Returns the timeline of the failover or switchover that this snapshot completes, if any. */
  Optional<FailoverTimeline> update(NodeSnapshot snapshot, NodeSnapshot.Service service) {
    long nowNanos = snapshot.takenAtNanos();
    LeaseEntry entry = service.entry();
    LeaseEntry last = previous;
    previous = entry;
    Optional<PoolView> holderPool =
        entry.holder().flatMap(site -> snapshot.freshPool(site, service.name(), nowNanos));
    // A confirmation can arrive before the holder's next view, which then shows an outdated phase.
    boolean confirmed =
        entry.serving()
            && last != null
            && (!last.serving() || !last.holder().equals(entry.holder()));
    if (confirmed
        && last != null
        && last.serving()
        && !released
        && last.isHeldBySite(snapshot.localView().site())) {
      before = null; // This site was isolated and did not see when the other site took over.
    }
    OptionalLong writtenAtNanos =
        WriterEvidence.findUnleasedWriteNanos(snapshot, service, nowNanos);
    if (!confirmed && writtenAtNanos.isPresent()) {
      renewedAtNanos = Math.max(renewedAtNanos, writtenAtNanos.getAsLong());
      return finish(snapshot, entry);
    }
    boolean expired = service.isLeaseExpired(nowNanos);
    Optional<FailoverPhase> reported =
        holderPool.flatMap(PoolView::failoverPhase).filter(current -> !isOutdated(current, entry));
    // Likewise, a view without a phase or an ACTIVE server can arrive before the release.
    boolean holderServes =
        reported.isEmpty() && holderPool.map(FailoverPhaseTracker::hasActiveServer).orElse(true);
    if (confirmed || (entry.serving() && !expired && holderServes)) {
      if (last == null || confirmed || last.renewalCount() != entry.renewalCount()) {
        renewedAtNanos = nowNanos;
      }
      return finish(snapshot, entry);
    }
    released |=
        entry.holder().isEmpty()
            || entry.switchover().flatMap(SwitchoverEntry::position).isPresent()
            || (entry.serving() && reported.equals(Optional.of(FailoverPhase.LEASE_TRANSFER)));
    if (phase == null && !released && (expired || !entry.serving())) {
      // The holder reported nothing, so it failed at some time after its last renewal.
      enter(FailoverPhase.DETECTION, renewedAtNanos);
    }
    if (entry.holder().isEmpty() || (expired && isAnySiteClaiming(snapshot, service))) {
      enter(FailoverPhase.LEASE_TRANSFER, nowNanos);
    } else if (reported.isPresent()) {
      enter(reported.get(), nowNanos);
    } else if (last != null && !last.holder().equals(entry.holder())) {
      enter(
          holderPool.isPresent() ? FailoverPhase.LEASE_TRANSFER : FailoverPhase.PROMOTION,
          nowNanos);
    }
    return Optional.empty();
  }

  /** Returns whether the holder's view predates its confirmation in the lease store. */
  private static boolean isOutdated(FailoverPhase reported, LeaseEntry entry) {
    return reported == FailoverPhase.PUBLICATION && entry.serving();
  }

  private static boolean hasActiveServer(PoolView pool) {
    return pool.servers().stream().anyMatch(server -> server.state() == ServerState.ACTIVE);
  }

  private static boolean isAnySiteClaiming(NodeSnapshot snapshot, NodeSnapshot.Service service) {
    return snapshot.freshViews(snapshot.takenAtNanos()).stream()
        .flatMap(view -> view.pool(service.name()).flatMap(PoolView::failoverPhase).stream())
        .anyMatch(
            reported ->
                reported == FailoverPhase.LEASE_TRANSFER || reported == FailoverPhase.CATCH_UP);
  }

  /**
   * Ends the current phase and starts the next, unless they are the same. If {@code next} is null,
   * only ends the current phase.
   */
  private void enter(@Nullable FailoverPhase next, long atNanos) {
    if (next == phase) {
      return;
    }
    if (phase != null) {
      addSegment(phase, atNanos - phaseSinceNanos);
    }
    phase = next;
    phaseSinceNanos = atNanos;
  }

  private void addSegment(FailoverPhase ended, long durationNanos) {
    int index =
        segments.size() < MAX_SEGMENTS
            ? -1
            : segments.stream().map(Segment::phase).toList().lastIndexOf(ended);
    if (index < 0) {
      segments.add(new Segment(ended, durationNanos));
    } else {
      segments.set(index, new Segment(ended, segments.get(index).durationNanos() + durationNanos));
    }
  }

  /**
   * Resets the tracker once the service accepts writes, and returns a timeline if the ACTIVE server
   * has changed.
   */
  private Optional<FailoverTimeline> finish(NodeSnapshot snapshot, LeaseEntry entry) {
    enter(null, snapshot.takenAtNanos());
    LeaseEntry old = before;
    Optional<FailoverTimeline> timeline = Optional.empty();
    if (old != null && !segments.isEmpty()) {
      boolean siteChanged = !old.holder().equals(entry.holder());
      if (siteChanged || (old.writer().isPresent() && !old.writer().equals(entry.writer()))) {
        boolean planned =
            siteChanged ? hasSwitchedOver(old, entry) : hasWriterSteppedDown(snapshot, old);
        timeline =
            Optional.of(
                new FailoverTimeline(
                    entry.service(),
                    planned ? Kind.SWITCHOVER : Kind.FAILOVER,
                    locationOf(old),
                    locationOf(entry),
                    siteChanged && !released,
                    snapshot.takenAtNanos(),
                    wallMillis.getAsLong(),
                    segments));
      }
    }
    before = entry;
    segments.clear();
    released = false;
    return timeline;
  }

  private static boolean hasSwitchedOver(LeaseEntry old, LeaseEntry entry) {
    var outcome = entry.settings().lastSwitchover();
    return !outcome.equals(old.settings().lastSwitchover())
        && outcome.filter(SwitchoverEntry.Outcome::succeeded).isPresent();
  }

  /** Returns whether the entry's writer has stepped down without failing. */
  private static boolean hasWriterSteppedDown(NodeSnapshot snapshot, LeaseEntry old) {
    return snapshot
        .lastKnownServers(old.holder().orElseThrow(), old.service())
        .anyMatch(
            server ->
                old.writer().equals(Optional.of(server.address()))
                    && server.state() == ServerState.STANDBY
                    && server.pollFailure().isEmpty());
  }

  private static ActiveLocation locationOf(LeaseEntry serving) {
    return new ActiveLocation(serving.holder().orElseThrow(), serving.epoch(), serving.writer());
  }
}
