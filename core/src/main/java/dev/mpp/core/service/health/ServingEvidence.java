package dev.mpp.core.service.health;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks whether the replicas show that a local ACTIVE server which cannot be polled is still
 * serving. A replica that keeps receiving transactions proves that the server commits. The polls
 * then fail because of overload, a password, a connection limit or a network path, and a failover
 * would only interrupt clients.
 *
 * <pre>
 * poll failure             a replica makes progress         otherwise
 * -----------------------  -------------------------------  ------------------------------
 * shutting down            down                             down
 * refused                  if local: a firewall, as below   down
 * timeout, lost session    serving until 3 s after it       down
 * error from the server    serving until 3 s after it       serving until a replica could
 *                                                           have shown progress, then down
 * overloaded               serving until 10 s after it      the same
 * writable, no privileges  serving                          serving
 * </pre>
 *
 * <p>Progress counts only from a position read after the failures began, because earlier
 * transactions are reported with a delay. The failover of a killed or frozen server is therefore
 * not delayed. An isolated site receives no remote evidence, and its lease expires regardless.
 * Event-loop thread only.
 */
final class ServingEvidence {
  /** The interval between a peer's routine views plus their transit time. */
  private static final long VIEW_DELAY_NANOS = 600_000_000L;

  /** Longer than the interval between heartbeats and between the polls that see them. */
  private static final long PROGRESS_WINDOW_NANOS = 3_000_000_000L;

  /** A heartbeat takes seconds on an overloaded server. */
  private static final long OVERLOADED_PROGRESS_WINDOW_NANOS = 10_000_000_000L;

  /** A server that shuts down closes its port first and sends its last commits within this time. */
  private static final long SHUTDOWN_DRAIN_NANOS = 1_000_000_000L;

  private record ReplicaProgress(long progress, long advancedAtNanos) {}

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;

  /** Each replica's progress in receiving from the ACTIVE server since its polls began to fail. */
  private final Map<ServerAddress, ReplicaProgress> replicaProgress = new HashMap<>();

  private long unreachableSinceNanos = LeaseClock.NEVER;
  private long refusingSinceNanos = LeaseClock.NEVER;

  ServingEvidence(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.localPool = context.localPool();
    this.directory = context.directory();
  }

  /** Forgets the failures, because the ACTIVE server has answered a poll. */
  void reset() {
    unreachableSinceNanos = LeaseClock.NEVER;
    refusingSinceNanos = LeaseClock.NEVER;
    replicaProgress.clear();
  }

  /** Samples the replicas' positions between failed polls. Called in every evaluation. */
  void update(StepContext step) {
    LocalServerState active =
        unreachableSinceNanos == LeaseClock.NEVER ? null : localPool.activeServer();
    if (active != null && active.polls.pollFailure() != PollFailure.REFUSED) {
      findConnectedReplicas(active.address, step).forEach(replica -> sample(replica, step));
    }
  }

  /**
   * Records a failed poll of the ACTIVE server.
   *
   * @return a sentence naming the evidence that the server is serving; empty if there is none
   */
  String onPollFailed(LocalServerState active, PollFailure failure, StepContext step) {
    long nowNanos = step.nowNanos();
    if (unreachableSinceNanos == LeaseClock.NEVER) {
      unreachableSinceNanos = nowNanos;
      // The other sites then poll their replicas quickly, and date the polls by this view.
      step.emit(new SiteCommand.PublishSnapshot());
    }
    boolean refused = failure == PollFailure.REFUSED;
    if (refused) {
      refusingSinceNanos = LeaseClock.trackTrueSince(true, refusingSinceNanos, nowNanos);
    }
    if ((failure.indicatesServerDown() && !refused) || !lease.canActAsHolder(nowNanos)) {
      return "";
    }
    if (failure == PollFailure.MISSING_PRIVILEGES) {
      // A REVOKE is replicated, so the replicas may be unobservable too.
      return "it reports that it is writable";
    }
    long windowNanos =
        failure == PollFailure.OVERLOADED
            ? OVERLOADED_PROGRESS_WINDOW_NANOS
            : PROGRESS_WINDOW_NANOS;
    boolean hasConnectedReplica = false;
    String evidence = "";
    for (ServerObservation replica : findConnectedReplicas(active.address, step)) {
      if (refused) {
        if (!isLocal(replica) || !replica.requireFacts().hasSource(active.address)) {
          continue;
        }
        // Refusals reach the failure limit before the replica's next regular poll.
        localPool.pollWithin(replica.address(), 0, step);
      }
      hasConnectedReplica |= !isLocal(replica) || isReadAfterFailure(replica, nowNanos);
      long advancedAtNanos = sample(replica, step);
      if (advancedAtNanos != LeaseClock.NEVER && nowNanos - advancedAtNanos <= windowNanos) {
        evidence = "replica " + replica.address() + " is still receiving from it";
        if (refused && advancedAtNanos - refusingSinceNanos > SHUTDOWN_DRAIN_NANOS) {
          active.writability.markFirewalled();
        }
      }
    }
    boolean tooEarlyToTell = nowNanos - unreachableSinceNanos < viewDelayNanos() + windowNanos;
    return evidence.isEmpty()
            && failure.provesServerAlive()
            && hasConnectedReplica
            && tooEarlyToTell
        ? "its response shows that it is running; waiting to see whether its replicas still receive writes"
        : evidence;
  }

  /**
   * Stores the replica's position if it was read after the first failure.
   *
   * @return when the position last advanced, or {@link LeaseClock#NEVER}
   */
  private long sample(ServerObservation replica, StepContext step) {
    if (!isReadAfterFailure(replica, step.nowNanos())) {
      return LeaseClock.NEVER;
    }
    long position = replica.requireFacts().replication().orElseThrow().received().progress();
    ReplicaProgress before =
        replicaProgress.getOrDefault(
            replica.address(), new ReplicaProgress(position, LeaseClock.NEVER));
    long advancedAtNanos =
        position > before.progress() ? step.nowNanos() : before.advancedAtNanos();
    replicaProgress.put(replica.address(), new ReplicaProgress(position, advancedAtNanos));
    return advancedAtNanos;
  }

  private boolean isReadAfterFailure(ServerObservation replica, long nowNanos) {
    return isLocal(replica)
        ? replica.receivedAtNanos() >= unreachableSinceNanos
        : replica.polledAfterNanos() >= unreachableSinceNanos
            || nowNanos - unreachableSinceNanos >= viewDelayNanos();
  }

  /** After this delay, even a site that receives no views has reported a later poll. */
  private long viewDelayNanos() {
    return topology.service().pollIntervalNanos() + VIEW_DELAY_NANOS;
  }

  private boolean isLocal(ServerObservation server) {
    return server.site().equals(topology.localSite());
  }

  /**
   * Omits replicas of another server of the service, which may only be passing on older
   * transactions.
   */
  private List<ServerObservation> findConnectedReplicas(ServerAddress active, StepContext step) {
    return directory.allObservations(step).stream()
        .filter(other -> !other.address().equals(active))
        .filter(
            other ->
                other
                    .facts()
                    .filter(facts -> facts.isConnectedToSource() && !hasOtherSource(facts, active))
                    .isPresent())
        .toList();
  }

  private boolean hasOtherSource(ServerFacts facts, ServerAddress active) {
    return !facts.hasSource(active)
        && topology.service().pools().values().stream()
            .flatMap(List::stream)
            .anyMatch(facts::hasSource);
  }
}
