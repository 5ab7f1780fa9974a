package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RestartPosition;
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
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link GtidReuseRule} when a restarted MariaDB server is promoted again, and reports the
 * affected replicas to {@link ConsistencyRiskTracker} (R11, R18). Event-loop thread only.
 *
 * <p>A replica reconnects by itself and then receives the server's new writes, after which its
 * position proves nothing. The replicas' positions are therefore recorded from the moment at which
 * the server is seen down.
 */
public final class GtidReuseDetector {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final ConsistencyRiskTracker riskTracker;

  /** See {@link GtidReuseRule.Replica#position}. */
  private final Map<ServerAddress, GtidSet> replicaPositions = new HashMap<>();

  /** The writer that the lease store records, if it is a local server. */
  private @Nullable LocalServerState writer;

  /** Since when the writer has been down or read-only without a further restart. */
  private long stoppedSinceNanos = LeaseClock.NEVER;

  private long lastSeenDownAtNanos = LeaseClock.NEVER;
  private boolean wasDown;

  /** Set while the writer has written nothing so far, and its promotion has not been polled. */
  private @Nullable RestartPosition awaitingPromotion;

  public GtidReuseDetector(ServiceContext context, ConsistencyRiskTracker riskTracker) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.riskTracker = riskTracker;
  }

  /** Follows the last writer and its replicas. Called in every evaluation. */
  public void update(StepContext step) {
    LocalServerState current =
        lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    if (current != writer) {
      writer = current;
      awaitingPromotion = null;
      wasDown = false;
      forgetPositions();
    }
    if (current == null) {
      return;
    }
    boolean down = current.polls.pollFailure() == PollFailure.REFUSED;
    if (!wasDown && current.polls.lastSeenDownAtNanos() != lastSeenDownAtNanos) {
      forgetPositions();
    }
    wasDown = down;
    lastSeenDownAtNanos = current.polls.lastSeenDownAtNanos();
    ServerFacts facts =
        current.polls.pollFailure() == null ? current.polls.facts().orElse(null) : null;
    if (facts != null) {
      checkWritesBeforePromotion(current, facts.executed(), step);
    }
    if (down || (facts != null && facts.isReadOnly())) {
      stoppedSinceNanos = LeaseClock.trackTrueSince(true, stoppedSinceNanos, step.nowNanos());
      recordReplicaPositions(current, down, step);
    } else if (facts != null) {
      forgetPositions();
    }
  }

  /**
   * Stores the risk of the affected replicas before the server becomes writable.
   *
   * @param restart empty unless the server was the last writer and has restarted since
   * @param executed the server's position when the promotion was prepared
   */
  public void beforePromotion(
      LocalServerState server,
      Optional<RestartPosition> restart,
      GtidSet executed,
      StepContext step) {
    List<Range> writes = restart.map(position -> position.findWrites(executed)).orElse(List.of());
    awaitingPromotion = writes.isEmpty() ? restart.orElse(null) : null;
    markAffectedReplicas(server, writes, step);
  }

  /** Covers a first write that came between the preparation and the promotion. */
  private void checkWritesBeforePromotion(
      LocalServerState server, GtidSet executed, StepContext step) {
    if (awaitingPromotion != null) {
      Optional<List<Range>> writes = awaitingPromotion.findWritesBeforePromotion(executed);
      if (writes.isPresent()) {
        awaitingPromotion = null;
        markAffectedReplicas(server, writes.get(), step);
      }
    }
  }

  private void forgetPositions() {
    replicaPositions.clear();
    stoppedSinceNanos = LeaseClock.NEVER;
  }

  /**
   * Records the position of each replica that has no connection to the server.
   *
   * @param down whether the server refuses connections. A firewall can cause that while replicas
   *     keep receiving, so a later position then replaces an earlier one
   */
  private void recordReplicaPositions(LocalServerState server, boolean down, StepContext step) {
    List<ServerObservation> replicas = findReplicas(server, step);
    for (ServerObservation replica : replicas) {
      if ((down || !replicaPositions.containsKey(replica.address()))
          && replica.isReachable()
          && replica.polledAfterNanos() >= stoppedSinceNanos
          && (!replica.requireFacts().isConnectedToSource()
              || replicas.stream()
                  .anyMatch(other -> !other.equals(replica) && replica.hasSource(other)))) {
        replicaPositions.put(replica.address(), replica.requireFacts().executedOrReceived());
      }
    }
  }

  private void markAffectedReplicas(LocalServerState server, List<Range> writes, StepContext step) {
    if (writes.isEmpty()) {
      return;
    }
    List<ServerObservation> replicas = findReplicas(server, step);
    Set<ServerAddress> affected =
        GtidReuseRule.findAffected(
            writes, replicas.stream().map(replica -> assess(replica, replicas)).toList());
    String cause =
        "%s wrote %s after its restart, and its crash recovery may have freed those GTIDs"
            .formatted(
                server.address,
                writes.stream().map(Range::toString).collect(Collectors.joining(",")));
    riskTracker.markAffectedByReusedGtids(server, affected, cause, step);
  }

  private GtidReuseRule.Replica assess(ServerObservation replica, List<ServerObservation> all) {
    // Any server of another site can become the relay of that site.
    boolean isRemote = !replica.site().equals(topology.localSite());
    return new GtidReuseRule.Replica(
        replica.address(),
        Optional.ofNullable(replicaPositions.get(replica.address())),
        all.stream()
            .filter(
                other ->
                    (isRemote && other.site().equals(replica.site()))
                        || (replica.facts().isPresent() && replica.hasSource(other)))
            .map(ServerObservation::address)
            .collect(Collectors.toSet()));
  }

  private List<ServerObservation> findReplicas(LocalServerState server, StepContext step) {
    return directory.allObservations(step).stream()
        .filter(observation -> !observation.address().equals(server.address))
        .toList();
  }
}
