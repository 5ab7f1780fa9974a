package dev.mpp.core.service.operator;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriterFacts;
import dev.mpp.core.model.WriterFacts.Writer;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.reachability.ReachAssessment;
import dev.mpp.core.service.continuity.WriterContinuity;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.switchover.LocalSwitchoverController;
import dev.mpp.core.service.switchover.SwitchoverController;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@link WriterFacts} from which routers are warned of a fence. It emits no command
 * and no other component reads it, so a warning cannot delay or reorder a fence. Event-loop thread
 * only.
 */
public final class WriterObserver {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final PairPeerTracker pairPeer;
  private final StrictSemiSync strictMode;
  private final InSyncSetController inSyncController;
  private final WriterContinuity continuity;
  private final SwitchoverController switchover;
  private final LocalSwitchoverController localSwitchover;

  /** The last confirmed writer at any site; null until this process has seen one. */
  private @Nullable Writer writer;

  /** When a poll first showed the commit that is waiting for an ACK; otherwise NEVER. */
  private long ackWaitSinceNanos = LeaseClock.NEVER;

  private long completedAckWaits;
  private boolean losingStrictReplica;
  private Set<SiteId> isolationTargets = Set.of();

  public WriterObserver(
      ServiceContext context,
      PairPeerTracker pairPeer,
      StrictSemiSync strictMode,
      InSyncSetController inSyncController,
      WriterContinuity continuity,
      SwitchoverController switchover,
      LocalSwitchoverController localSwitchover) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.pairPeer = pairPeer;
    this.strictMode = strictMode;
    this.inSyncController = inSyncController;
    this.continuity = continuity;
    this.switchover = switchover;
    this.localSwitchover = localSwitchover;
  }

  /** Takes the latest polls and views into account; called at the end of every evaluation. */
  public void update(StepContext step) {
    LocalServerState active = localPool.activeServer();
    trackWriter(active);
    trackAckWait(active);
    losingStrictReplica =
        active != null
            && strictMode.isLosingReplica(active, inSyncController.isReplicaFailing(), step);
    isolationTargets = active == null ? Set.of() : switchover.findIsolationTargets(step);
  }

  private void trackWriter(@Nullable LocalServerState active) {
    LeaseEntry entry = lease.entry();
    if (!lease.isCaughtUp() || !entry.serving()) {
      return;
    }
    boolean ownEpoch = entry.isHeldBy(topology.localSite(), topology.config().incarnation());
    if (ownEpoch && active != null) {
      writer = new Writer(entry.epoch(), active.address, true);
    } else if (!ownEpoch) {
      writer = entry.writer().map(server -> new Writer(entry.epoch(), server, false)).orElse(null);
    }
  }

  /**
   * The server counts a wait when it ends, so an unchanged count means that the same commit is
   * still waiting. The GTID position would not tell: MariaDB's includes the waiting commits.
   */
  private void trackAckWait(@Nullable LocalServerState active) {
    if (active == null || !active.polls.wasPolledSince(active.writability.promotedAtNanos())) {
      ackWaitSinceNanos = LeaseClock.NEVER;
      return;
    }
    SemiSyncStatus semiSync = active.polls.requireFacts().semiSync();
    if (semiSync.ackWaits().commits() != completedAckWaits) {
      completedAckWaits = semiSync.ackWaits().commits();
      ackWaitSinceNanos = LeaseClock.NEVER;
    }
    ackWaitSinceNanos =
        LeaseClock.trackTrueSince(
            semiSync.sourceEnabled() && semiSync.waitingSessions() > 0,
            ackWaitSinceNanos,
            active.polls.factsAtNanos());
  }

  /**
   * Returns the facts, or empty unless this process runs or fences the last confirmed writer.
   *
   * @param expectedReach the site's reach if the next probe of each failing checkpoint fails
   * @param restarting whether a planned restart of this node is in progress
   * @param fenceAnnounced whether an operator's command that fences the server is about to arrive
   */
  public Optional<WriterFacts> facts(
      ReachAssessment expectedReach, boolean restarting, boolean fenceAnnounced, long nowNanos) {
    Writer last = writer;
    if (last == null || ownership.isUnmanaging()) {
      return Optional.empty();
    }
    LocalServerState server = localPool.localServerOrNull(last.server());
    if (isFenced(last, server, nowNanos)) {
      return Optional.of(new WriterFacts.Fenced(last));
    }
    return server != null && localPool.isActive(server.address)
        ? Optional.of(
            describeActive(last, server, expectedReach, restarting, fenceAnnounced, nowNanos))
        : Optional.empty();
  }

  /**
   * Returns whether the writer is read-only or its fence has been sent.
   *
   * @param server null for another site's server, which this site fences when it takes the lease
   */
  private boolean isFenced(Writer last, @Nullable LocalServerState server, long nowNanos) {
    if (server == null) {
      return lease.holdsLease(nowNanos) && !lease.entry().serving();
    }
    return server.fence.isPending()
        || (localPool.isActive(server.address)
            ? strictMode.isSuspended(server.address)
            // A restarted node finds its writer as a STANDBY that may still be writable.
            : last.ownEpoch() || server.writability.fencedAtNanos() != LeaseClock.NEVER);
  }

  private WriterFacts.Active describeActive(
      Writer last,
      LocalServerState server,
      ReachAssessment expectedReach,
      boolean restarting,
      boolean fenceAnnounced,
      long nowNanos) {
    PoolState.Server member = localPool.pool().findServer(server.address).orElseThrow();
    boolean polled = server.polls.facts().isPresent();
    boolean waiting = ackWaitSinceNanos != LeaseClock.NEVER;
    return new WriterFacts.Active(
        last,
        member.isLastPollHealthy() ? 0 : Math.max(0, member.consecutiveFailures()),
        topology.service().pool().failureLimit(),
        Optional.ofNullable(server.polls.pollFailure()),
        polled ? nowNanos - server.polls.lastResponseAtNanos() : 0,
        server.health.diagnosis().kind() == HealthCause.Kind.UNREACHABLE_BUT_SERVING,
        ownership.isPaused() || member.override().pinsActive(),
        topology.isSingleSite(),
        waiting ? server.polls.factsAtNanos() - ackWaitSinceNanos : 0,
        waiting ? nowNanos - ackWaitSinceNanos : 0,
        losingStrictReplica,
        lease.holdsLease(nowNanos) ? lease.validUntilNanos() - nowNanos : 0,
        continuity.keepsWritable(server) && server.polls.requireFacts().semiSync().clients() > 0,
        restarting,
        expectedReach.level() == ReachAssessment.Level.INSUFFICIENT,
        pairPeer.isUnreachable(),
        switchover.isAboutToFenceWithoutHold(nowNanos)
            || !Collections.disjoint(isolationTargets, expectedReach.connectedSites()),
        fenceAnnounced
            || (server.stop.isAnnounced()
                && lease.entry().switchover().isEmpty()
                && !localSwitchover.isDraining()));
  }
}
