package dev.mpp.core.service.replication;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.SemiSyncAssignment;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The desired replication state of a local replica while an ACTIVE server is visible. It is derived
 * from the lease entry, the ACTIVE site's semi-sync assignment and the latest polls. {@link
 * ReplicationReconciler} applies it.
 *
 * <p>A standby site receives one stream from the ACTIVE server through its <i>relay</i>: the
 * semi-sync replica, or else the first STANDBY server with consistent data.
 *
 * <pre>
 * situation                                  source
 * -----------------------------------------  -----------------------------
 * replication: circular                      the configured source is kept
 * the ACTIVE server is local                 the ACTIVE server
 * the replica is the relay, or there is none the ACTIVE server
 * otherwise                                  the relay
 *
 * servers  replica                           sends semi-sync ACKs
 * -------  --------------------------------  ---------------------------------
 * two      the only replica                  always, if replication is managed
 * two      another one is in sync            never
 * more     has just been assigned            on one new connection
 * more     is in sync, or assigned earlier   while that connection lasts
 * more     any other                         never
 * </pre>
 *
 * <p>A former ACTIVE server is treated like any other replica. If it has errant transactions, it
 * does not replicate until it is rejoined ({@code mpp rejoin}).
 *
 * @param source empty while a preferred relay is still being evaluated, so that the replica is not
 *     interrupted twice
 * @param ackMode whether the replica should send semi-sync ACKs
 * @param inSyncReplica whether the ACTIVE server relies on what this replica has received, so that
 *     its relay log must be preserved
 */
public record DesiredReplication(
    Optional<ServerAddress> source, SemiSyncAckMode ackMode, boolean inSyncReplica) {

  /**
   * Computes the desired state of a server that is not ACTIVE.
   *
   * @param assignment the ACTIVE site's current assignment
   * @param assignmentPending whether that assignment is still valid and not yet executed
   */
  static DesiredReplication of(
      LocalServerState replica,
      ServiceTopology topology,
      LeaseClock lease,
      LocalPoolState localPool,
      ServerObservation active,
      Optional<SemiSyncAssignment> assignment,
      boolean assignmentPending) {
    LeaseEntry entry = lease.entry();
    ServerAddress server = replica.address;
    ServerAddress semiSyncReplica = null;
    for (LocalServerState local : localPool.localServers()) {
      boolean assigned = assignment.isPresent() && assignment.get().requestsAckFrom(local.address);
      semiSyncReplica =
          assigned || (semiSyncReplica == null && entry.relayLog().belongsTo(local.address))
              ? local.address
              : semiSyncReplica;
    }
    Optional<ServerAddress> source =
        !topology.service().managedReplication() || active.site().equals(topology.localSite())
            ? Optional.of(active.address())
            : chooseSource(server, active.address(), relayCandidates(localPool, semiSyncReplica));
    boolean inSync =
        // With two servers, the lease entry names only the site.
        entry.relayLog().server().isEmpty()
            ? entry.inSyncSites().contains(topology.localSite())
                && !active.site().equals(topology.localSite())
                && (!topology.service().managedReplication()
                    || hasNoOtherSource(replica, active.address()))
            : entry.relayLog().belongsTo(server);
    // After a restart with the variable on in its option file, it would acknowledge on every
    // connection.
    boolean restartedWithAcksOn =
        replica
            .polls
            .facts()
            .filter(facts -> facts.semiSync().replicaEnabled() && !facts.isIoThreadStarted())
            .isPresent();
    SemiSyncAckMode ackMode =
        assignmentPending && assignment.orElseThrow().requestsAckFrom(server)
            ? SemiSyncAckMode.ONCE
            : defaultAckMode(
                topology.service(),
                !restartedWithAcksOn && (inSync || server.equals(semiSyncReplica)));
    // The ACTIVE site's configuration may have a third server that this site's lacks (R19).
    if (ackMode == SemiSyncAckMode.ALWAYS
        && !entry.relayLog().server().isEmpty()
        && !entry.relayLog().belongsTo(server)) {
      ackMode = SemiSyncAckMode.NEVER;
    }
    return new DesiredReplication(source, ackMode, inSync && topology.service().semiSync());
  }

  /**
   * Returns whether the server replicates from the given source or has no source. False if it has
   * not been polled.
   */
  private static boolean hasNoOtherSource(LocalServerState local, ServerAddress source) {
    return local
        .polls
        .facts()
        .filter(facts -> facts.replication().isEmpty() || facts.hasSource(source))
        .isPresent();
  }

  /**
   * Returns a replica's ACK mode when it has no pending assignment.
   *
   * @param isSemiSyncReplica whether it is in the in-sync set or has been assigned
   */
  public static SemiSyncAckMode defaultAckMode(
      SiteSettings.Service service, boolean isSemiSyncReplica) {
    if (!service.usesSemiSyncReplica()) {
      return SemiSyncAckMode.UNCHANGED;
    }
    if (service.hasMoreThanTwoServers()) {
      return isSemiSyncReplica ? SemiSyncAckMode.UNCHANGED : SemiSyncAckMode.NEVER;
    }
    return service.managedReplication() ? SemiSyncAckMode.ALWAYS : SemiSyncAckMode.UNCHANGED;
  }

  /**
   * Returns whether the replica only needs a new connection to acknowledge: it was not stopped
   * manually and keeps its relay log. MySQL's I/O thread stops by itself when its acknowledging
   * connection is lost.
   *
   * @param stoppedByMpp whether the I/O thread was stopped for a {@link PlannedReplacement}
   */
  static boolean canResumeFrom(ServerFacts replica, ServerAddress active, boolean stoppedByMpp) {
    ReplicationStatus status = replica.replication().orElse(null);
    return status != null
        && replica.hasSource(active)
        && status.applierRunning()
        && (status.ioThreadStarted()
            || stoppedByMpp
            || !(status.error().isEmpty() || status.hasDiverged() || status.needsPurgedBinlogs()));
  }

  /**
   * A local server that might relay a remote ACTIVE server's transactions to the others.
   *
   * @param consistent whether its data is not known to differ from the ACTIVE server's
   * @param idle whether it is neither being fenced nor promoted
   */
  record RelayCandidate(
      ServerAddress address, ServerState state, boolean consistent, boolean idle) {}

  private static List<RelayCandidate> relayCandidates(
      LocalPoolState localPool, @Nullable ServerAddress preferred) {
    List<RelayCandidate> candidates = new ArrayList<>();
    for (PoolState.Server poolServer : localPool.pool().byPriority()) {
      LocalServerState local = localPool.localServer(poolServer);
      boolean idle = !local.fence.isPending() && poolServer.pending() == PoolState.Pending.NONE;
      boolean isPreferred = poolServer.address().equals(preferred);
      candidates.add(
          isPreferred ? 0 : candidates.size(),
          new RelayCandidate(
              poolServer.address(),
              // The semi-sync replica needs the ACTIVE server as its source, also in its hold-down.
              isPreferred && local.isAdmitted(poolServer)
                  ? ServerState.STANDBY
                  : poolServer.state(),
              !local.divergence.isErrant() && !local.polls.isIncompleteSource(),
              idle));
    }
    return candidates;
  }

  /**
   * Returns the site's relay as the server's source, or the ACTIVE server if the server is the
   * relay or there is none. Returns empty while the relay is undecided.
   *
   * @param candidates the site's servers in order of preference
   */
  static Optional<ServerAddress> chooseSource(
      ServerAddress server, ServerAddress active, List<RelayCandidate> candidates) {
    for (RelayCandidate candidate : candidates) {
      // A local ACTIVE server has been deposed.
      boolean excluded = candidate.state().isFailed() || candidate.state() == ServerState.ACTIVE;
      if (!excluded && (candidate.state() != ServerState.STANDBY || !candidate.idle())) {
        return Optional.empty();
      }
      if (candidate.state() == ServerState.STANDBY && candidate.consistent()) {
        return Optional.of(candidate.address().equals(server) ? active : candidate.address());
      }
    }
    return Optional.of(active);
  }
}
