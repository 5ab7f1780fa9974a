package dev.mpp.view.status.verdict;

import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.verdict.ServiceCondition.ActiveSiteUnreachable;
import dev.mpp.view.status.verdict.ServiceCondition.AdoptionPending;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeLeaseUnconfirmed;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeRunning;
import dev.mpp.view.status.verdict.ServiceCondition.FailsafeUnknown;
import dev.mpp.view.status.verdict.ServiceCondition.FenceFailed;
import dev.mpp.view.status.verdict.ServiceCondition.GaleraCluster;
import dev.mpp.view.status.verdict.ServiceCondition.NoActiveSite;
import dev.mpp.view.status.verdict.ServiceCondition.NoWritableServer;
import dev.mpp.view.status.verdict.ServiceCondition.NodeStalled;
import dev.mpp.view.status.verdict.ServiceCondition.NodeStarting;
import dev.mpp.view.status.verdict.ServiceCondition.ObserveMode;
import dev.mpp.view.status.verdict.ServiceCondition.PeerNotProvenDown;
import dev.mpp.view.status.verdict.ServiceCondition.QuorumLost;
import dev.mpp.view.status.verdict.ServiceCondition.TakingOver;
import dev.mpp.view.status.verdict.ServiceCondition.Writable;
import dev.mpp.view.status.verdict.ServiceCondition.WritesSuspended;
import java.util.List;
import java.util.Optional;

/**
 * Chooses the {@link ServiceCondition} of a service. The first matching row applies.
 *
 * <pre>
 *   Evidence                                                Condition
 *   the queried node's event loop has stalled               NodeStalled
 *   the service is a Galera cluster                         GaleraCluster
 *   observe mode                                            ObserveMode
 *   a server is writable, but MPP has not adopted it yet    AdoptionPending
 *   failsafe mode is running                                FailsafeRunning
 *   failsafe heartbeats are fresh, but no site is ACTIVE    FailsafeLeaseUnconfirmed
 *   failsafe mode may be running                            FailsafeUnknown
 *   no site is ACTIVE, and
 *     the other site of a pair may be                       PeerNotProvenDown
 *     the node's lease store is out of date                 QuorumLost
 *     the node has not seen a renewal since its start       NodeStarting
 *     otherwise                                             NoActiveSite
 *   the ACTIVE site cannot fence a server                   FenceFailed
 *   its server is not writable yet                          TakingOver
 *   it is unreachable                                       ActiveSiteUnreachable
 *   it waits for a semi-sync replica in strict mode         WritesSuspended
 *   it has no ACTIVE server, or that server is failing      NoWritableServer
 *   none of these                                           Writable
 * </pre>
 */
final class ConditionClassifier {
  private ConditionClassifier() {}

  static ServiceCondition classify(ServiceEvidence evidence) {
    if (evidence.isNodeStalled()) {
      return new NodeStalled();
    }
    return switch (evidence.snapshot().kindOf(evidence.service())) {
      case CLUSTER -> new GaleraCluster();
      case FAILOVER ->
          evidence.snapshot().isObserveOnly(evidence.service())
              ? new ObserveMode()
              : classifyManaged(evidence);
    };
  }

  private static ServiceCondition classifyManaged(ServiceEvidence evidence) {
    return findUnadoptedWriter(evidence)
        .<ServiceCondition>map(AdoptionPending::new)
        .or(() -> classifyFailsafeMode(evidence))
        .or(() -> evidence.activeSite().map(site -> classifyActiveSite(evidence, site)))
        .orElseGet(() -> classifyWithoutActiveSite(evidence));
  }

  /**
   * Returns the single writable server of a service for which MPP has never promoted or adopted a
   * server.
   */
  private static Optional<ServerAddress> findUnadoptedWriter(ServiceEvidence evidence) {
    if (!evidence.snapshot().isLeaseStoreLoaded()
        || evidence.entry().serving()
        || evidence.entry().lastActiveSite().isPresent()) {
      return Optional.empty();
    }
    List<ServerView> writers =
        evidence
            .sites()
            .flatMap(evidence::servers)
            .filter(server -> !server.state().isFailed())
            .filter(server -> server.facts().filter(f -> f.access() == WriteAccess.ALL).isPresent())
            .toList();
    // Writable replicas do not count, because MPP makes them read-only first.
    List<ServerView> nonReplicas =
        writers.stream()
            .filter(
                server -> writers.size() == 1 || !server.facts().orElseThrow().isIoThreadStarted())
            .toList();
    return nonReplicas.size() == 1
        ? Optional.of(nonReplicas.getFirst().address())
        : Optional.empty();
  }

  /** Returns empty if the lease or a reported failure decides the status. */
  private static Optional<ServiceCondition> classifyFailsafeMode(ServiceEvidence evidence) {
    NodeSnapshot snapshot = evidence.snapshot();
    return FailsafeWriter.findRecorded(snapshot, evidence.service(), evidence.nowNanos())
        .flatMap(
            writer ->
                switch (FailsafeCondition.of(snapshot, evidence.service(), evidence.nowNanos())) {
                  case NOT_READY -> Optional.empty();
                  case READY ->
                      evidence.activeSite().isPresent()
                          ? Optional.empty()
                          : Optional.of(new FailsafeLeaseUnconfirmed(writer));
                  case RUNNING -> Optional.of(new FailsafeRunning(writer));
                  case UNKNOWN -> Optional.of(new FailsafeUnknown(writer));
                });
  }

  private static ServiceCondition classifyWithoutActiveSite(ServiceEvidence evidence) {
    if (evidence
            .findBlocker(evidence.localSite(), PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN)
            .isPresent()
        && !evidence.hasReachablePeer()) {
      return new PeerNotProvenDown();
    }
    long freshAtNanos = evidence.snapshot().leaseStoreFreshAtNanos();
    if (freshAtNanos == Long.MIN_VALUE
        || evidence.nowNanos() - freshAtNanos > NodeSnapshot.STALE_AFTER_NANOS) {
      return new QuorumLost();
    }
    Optional<SiteId> reachableHolder =
        evidence
            .entry()
            .holder()
            .flatMap(evidence.snapshot()::peer)
            .filter(peer -> peer.isFresh(evidence.nowNanos()))
            .map(Peer::site);
    if (evidence.entry().serving()
        && evidence.service().leaseEndNanos() == Long.MIN_VALUE
        && reachableHolder.filter(holder -> mayRenewSoon(holder, evidence)).isPresent()) {
      return new NodeStarting(reachableHolder.get());
    }
    return new NoActiveSite();
  }

  /** A holder that has restarted without an ACTIVE server never renews the lease that it had. */
  private static boolean mayRenewSoon(SiteId holder, ServiceEvidence evidence) {
    return evidence.snapshot().isStarting(evidence.nowNanos())
        || evidence.servers(holder).anyMatch(server -> server.state() == ServerState.ACTIVE);
  }

  private static ServiceCondition classifyActiveSite(ServiceEvidence evidence, SiteId site) {
    Optional<PromotionBlocker> fence =
        evidence.findBlocker(site, PromotionBlocker.Kind.FENCE_FAILED);
    if (fence.isPresent()) {
      return new FenceFailed(site, fence.get());
    }
    if (!evidence.entry().serving()) {
      return new TakingOver(site);
    }
    if (evidence.snapshot().freshView(site, evidence.nowNanos()).isEmpty()) {
      return new ActiveSiteUnreachable(site);
    }
    Optional<PromotionBlocker> suspended =
        evidence.findBlocker(site, PromotionBlocker.Kind.WRITES_SUSPENDED);
    if (suspended.isPresent()) {
      return new WritesSuspended(suspended.get());
    }
    boolean failingOverLocally =
        evidence.pool(site).isPresent()
            && evidence.servers(site).noneMatch(server -> server.state() == ServerState.ACTIVE);
    return failingOverLocally || evidence.isActiveServerFailing(site)
        ? new NoWritableServer(site)
        : new Writable(site);
  }
}
