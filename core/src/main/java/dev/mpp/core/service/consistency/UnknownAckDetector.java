package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks for an unknown semi-sync replica at a failed ACTIVE server that has answered its fence.
 *
 * <p>A frozen server answers no polls, so such a replica may have acknowledged commits unnoticed
 * (A13 in docs/safety.md). The fenced server still has those commits. Promotions and the release of
 * the lease therefore wait for a poll of that server. If the poll confirms the suspicion, the
 * in-sync set becomes invalid, and only the fenced server's position proves that a successor is
 * complete. Event-loop thread only.
 */
public final class UnknownAckDetector {
  /** How long a closed semi-sync session may still be counted after the fence. */
  private static final long SESSION_CLOSE_NANOS = 1_000_000_000L;

  /** After this time, the failover continues without the answer. */
  private static final long TIMEOUT_NANOS = 1_500_000_000L;

  private static final long POLL_INTERVAL_NANOS = 50_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final InSyncSetState inSyncSet;

  /** The server that is being checked, or null. */
  private @Nullable LocalServerState fencedWriter;

  private long fencedAtNanos = LeaseClock.NEVER;

  public UnknownAckDetector(ServiceContext context, InSyncSetState inSyncSet) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.inSyncSet = inSyncSet;
  }

  /** Starts the check if the server that has just confirmed its fence is the failed last writer. */
  public void onFenceAnswered(LocalServerState server, long nowNanos) {
    boolean failed =
        server.polls.pollFailure() != null
            || localPool.pool().findServer(server.address).orElseThrow().state().isFailed();
    if (failed && server.fence.wasPossiblyWritable() && isProtectedByReplica(server, nowNanos)) {
      fencedWriter = server;
      fencedAtNanos = nowNanos;
    }
  }

  /** Returns whether promotions and the release of the lease must wait, for at most 1.5 s. */
  public boolean isChecking() {
    return fencedWriter != null;
  }

  /** Advances the check from the latest polls. Called in every evaluation. */
  public void update(StepContext step) {
    LocalServerState writer = fencedWriter;
    if (writer == null) {
      return;
    }
    boolean polled = writer.polls.wasPolledSince(fencedAtNanos);
    if (!isProtectedByReplica(writer, step.nowNanos())
        || writer.polls.lastSeenDownAtNanos() >= fencedAtNanos
        || (polled && !mayHaveUnknownAcks(writer, step))) {
      fencedWriter = null;
    } else if (writer.polls.wasPolledSince(fencedAtNanos + SESSION_CLOSE_NANOS)) {
      inSyncSet.invalidate(
          "an unexpected replica may have acknowledged commits that only %s has"
              .formatted(writer.address));
      fencedWriter = null;
    } else if (step.nowNanos() - fencedAtNanos >= TIMEOUT_NANOS) {
      fencedWriter = null;
    } else {
      localPool.pollAll(POLL_INTERVAL_NANOS, step);
    }
  }

  /** Returns whether this site holds the lease and relies on a replica for the server's commits. */
  private boolean isProtectedByReplica(LocalServerState server, long nowNanos) {
    return topology.service().rpoZero()
        && lease.holdsLease(nowNanos)
        && ownership.isLastWriterSite()
        && localPool.isLastWriter(server.address)
        && inSyncSet.isReplicaRecorded()
        && !inSyncSet.isInvalid();
  }

  /**
   * Returns whether the server has more semi-sync clients than the in-sync replica explains, and
   * transactions that this replica is not known to have. An unreachable replica counts as
   * connected.
   */
  private boolean mayHaveUnknownAcks(LocalServerState writer, StepContext step) {
    ServerFacts writerFacts = writer.polls.requireFacts();
    Optional<ServerFacts> replica =
        directory
            .findObservation(
                server -> !server.address().equals(writer.address) && isInSyncReplica(server), step)
            .map(ServerObservation::requireFacts);
    int knownClients = replica.map(ServerFacts::isConnectedToSource).orElse(true) ? 1 : 0;
    return writerFacts.semiSync().clients() > knownClients
        && replica
            .filter(
                facts -> facts.executedOrReceived().contains(writerFacts.significantTransactions()))
            .isEmpty();
  }

  private boolean isInSyncReplica(ServerObservation server) {
    return server
        .facts()
        .filter(facts -> facts.integrity().relayLog().isContinuationOf(lease.entry().relayLog()))
        .isPresent();
  }
}
