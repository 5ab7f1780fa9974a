package dev.mpp.view.status.alert;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.ServerDiagnosis;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.history.OutageHistory;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Whether only the ACTIVE server has a service's new commits, and only an operator can change that.
 * The metric and the notification both use this result.
 */
public enum SingleCopyCondition {
  /** The node sees no writable ACTIVE server. Other alerts cover an outage. */
  UNKNOWN,

  /**
   * Another server replicates or is on its way back, or the single copy is intended: the service
   * has one server, an operator has taken the others out of service, or MPP only observes.
   */
  ABSENT,

  /** The service has one copy, and waits for an operator. */
  NEEDS_OPERATOR;

  /** The state of the copy on a server other than the ACTIVE server. */
  private enum Copy {
    PRESENT_OR_RETURNING,
    OUT_OF_SERVICE,
    /** The server or its node does not answer, but the server may still replicate. */
    UNOBSERVED,
    BROKEN
  }

  public static SingleCopyCondition of(
      NodeSnapshot snapshot, Service service, OutageHistory history, long nowNanos) {
    if (snapshot.isObserveOnly(service)) {
      return snapshot.isLeaseStoreLoaded() ? ABSENT : UNKNOWN;
    }
    var evidence = new ServiceEvidence(snapshot, service, nowNanos);
    ServerView active =
        evidence.activeSite().stream()
            .flatMap(evidence::servers)
            .filter(server -> server.state() == ServerState.ACTIVE)
            .filter(server -> findCurrentFacts(server).filter(f -> !f.isReadOnly()).isPresent())
            .findFirst()
            .orElse(null);
    if (active == null) {
      return UNKNOWN;
    }
    Set<Copy> copies = EnumSet.noneOf(Copy.class);
    for (NodeSnapshot.SiteAddress site : service.addresses()) {
      site.pool().stream()
          .filter(address -> !address.equals(active.address()))
          .forEach(address -> copies.add(classify(evidence, history, site.site(), address)));
    }
    if (copies.contains(Copy.PRESENT_OR_RETURNING)
        || (copies.contains(Copy.UNOBSERVED) && hasUnobservedReplica(evidence, active))) {
      return ABSENT;
    }
    return copies.contains(Copy.BROKEN) || copies.contains(Copy.UNOBSERVED)
        ? NEEDS_OPERATOR
        : ABSENT;
  }

  private static Copy classify(
      ServiceEvidence evidence, OutageHistory history, SiteId site, ServerAddress address) {
    NodeSnapshot snapshot = evidence.snapshot();
    Optional<ServerView> lastKnown =
        snapshot
            .lastKnownServers(site, evidence.name())
            .filter(view -> view.address().equals(address))
            .findFirst();
    Optional<ServerView> current = lastKnown.filter(_ -> evidence.pool(site).isPresent());
    Predicate<ServerView> isReturning =
        server ->
            server.isSeeding()
                || ServerRecovery.isUnderWay(
                    snapshot, evidence.service(), site, server, history, evidence.nowNanos());
    if (current.filter(isReturning.or(server -> receivesCommits(site, server))).isPresent()) {
      return Copy.PRESENT_OR_RETURNING;
    }
    if (snapshot.siteRestrictions().containsKey(site)
        || lastKnown.filter(ServerView::isForcedFailed).isPresent()) {
      return Copy.OUT_OF_SERVICE;
    }
    return current.flatMap(SingleCopyCondition::findCurrentFacts).isPresent()
        ? Copy.BROKEN
        : Copy.UNOBSERVED;
  }

  private static boolean receivesCommits(SiteId site, ServerView server) {
    FaultCode code = ServerDiagnosis.findFault(site, server).map(Fault::code).orElse(null);
    if (code == FaultCode.DATA_INCONSISTENT
        || code == FaultCode.ERRANT_TRANSACTIONS
        || code == FaultCode.CLUSTER_MISMATCH
        || code == FaultCode.CLUSTER_OUTDATED) {
      return false;
    }
    // A busy applier can make polls fail, and a state transfer ends by itself.
    return code == FaultCode.REPLICATION_LAG
        || code == FaultCode.CLUSTER_NOT_SYNCED
        || findCurrentFacts(server)
            .filter(f -> f.galera().map(GaleraStatus::isUsable).orElseGet(f::isReplicating))
            .isPresent();
  }

  /** Returns whether the ACTIVE server counts more replicas or members than the polls show. */
  private static boolean hasUnobservedReplica(ServiceEvidence evidence, ServerView active) {
    ServerFacts facts = active.facts().orElseThrow();
    long observed =
        evidence
            .sites()
            .flatMap(evidence::servers)
            .flatMap(server -> findCurrentFacts(server).stream())
            .filter(replica -> replica.isConnectedToSource() && replica.semiSync().acknowledging())
            .count();
    return facts
        .galera()
        .map(cluster -> cluster.clusterSize() > 1)
        .orElse(facts.semiSync().clients() > observed);
  }

  private static Optional<ServerFacts> findCurrentFacts(ServerView server) {
    return server.facts().filter(_ -> server.pollFailure().isEmpty());
  }
}
