package dev.mpp.core.service.health;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;

/**
 * Decides whether timed-out polls leave the ACTIVE server unfenced, because no other server could
 * take over. The dead-man switch and all other reasons to fence still apply. Event-loop thread
 * only.
 */
final class FutileFenceRule {
  /** How long a fence is withheld if it could help in another way than by a failover. */
  private static final long MAX_WAIT_NANOS = 15_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServerDirectory directory;
  private final PairPeerTracker pairPeer;
  private final StrictSemiSync strictMode;

  FutileFenceRule(ServiceContext context, PairPeerTracker pairPeer, StrictSemiSync strictMode) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.directory = context.directory();
    this.pairPeer = pairPeer;
    this.strictMode = strictMode;
  }

  /** Returns whether the ACTIVE server keeps its role although its last poll has failed. */
  boolean isFenceFutile(LocalServerState active, PollFailure failure, StepContext step) {
    long nowNanos = step.nowNanos();
    if (!failure.isTimeout()
        || active.polls.facts().isEmpty()
        || strictMode.isEnforced()
        || !lease.canActAsHolder(nowNanos)) {
      return false;
    }
    List<ServerObservation> others =
        directory.allObservations(step).stream()
            .filter(other -> !other.address().equals(active.address) && mayBePromotable(other))
            .toList();
    if (others.stream().anyMatch(this::mayTakeOverAutomatically)) {
      return false;
    }
    long silentNanos = nowNanos - active.polls.lastResponseAtNanos();
    if (pairPeer.isUnreachable() && silentNanos >= topology.config().timing().permitWaitNanos()) {
      return false; // The peer could conclude that this site has no working server.
    }
    // Without a poll, only the promotion after a fence releases commits that wait for an ACK.
    boolean commitsMayBeBlocked =
        active.polls.isSemiSyncSourceEnabled()
            && nowNanos - active.polls.factsAtNanos() >= MAX_WAIT_NANOS;
    // A forced takeover needs the lease.
    boolean operatorMayNeedLease = !others.isEmpty() && silentNanos >= MAX_WAIT_NANOS;
    return !commitsMayBeBlocked && !operatorMayNeedLease;
  }

  /** A server at an unreachable site counts, because that site may still have a quorum. */
  private static boolean mayBePromotable(ServerObservation server) {
    return server.type() != ServerType.READ_ONLY
        && server.pollFailure().filter(failure -> failure != PollFailure.APPLIER_BUSY).isEmpty();
  }

  /** Ignores eligibility, because a hold-down and other blockers end once the lease is free. */
  private boolean mayTakeOverAutomatically(ServerObservation server) {
    return !topology.service().rpoZero()
        || server.site().equals(topology.localSite())
        || lease.entry().inSyncSites().contains(server.site());
  }
}
