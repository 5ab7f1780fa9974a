package dev.mpp.view.status.failover;

import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.QuorumConnectivity;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Explains which losses and stops of a node would cost the lease store its quorum. */
public final class QuorumWarnings {
  private QuorumWarnings() {}

  /**
   * Explains why another site or the site's other instance would lose its lease if this process
   * stopped voting now, and with the lease its writes. Empty if the process can stop without that
   * effect.
   */
  public static Optional<String> explainWhyVoteIsNeeded(NodeSnapshot snapshot, long nowNanos) {
    return explainQuorumLossOnStop(
        snapshot,
        service -> !survivesQuorumLoss(snapshot, service, nowNanos),
        "stop accepting writes",
        nowNanos);
  }

  /**
   * Returns the warnings for stopping this process: {@link #explainWhyVoteIsNeeded}, and the same
   * for the services that would stay writable.
   */
  public static List<String> explainEffectsOfStop(NodeSnapshot snapshot, long nowNanos) {
    Optional<String> continuing =
        explainQuorumLossOnStop(
            snapshot,
            service -> survivesQuorumLoss(snapshot, service, nowNanos),
            "continue in failsafe mode, without automatic failover",
            nowNanos);
    return Stream.concat(explainWhyVoteIsNeeded(snapshot, nowNanos).stream(), continuing.stream())
        .toList();
  }

  /** A site with two instances fences its server without a quorum (R30). */
  private static boolean survivesQuorumLoss(NodeSnapshot snapshot, Service service, long nowNanos) {
    return service
        .activeSite(nowNanos)
        .flatMap(site -> snapshot.freshView(site, nowNanos))
        .filter(view -> view.instance().isEmpty())
        .flatMap(view -> view.pool(service.name()))
        .filter(pool -> pool.failsafe().hasFreshHeartbeats())
        .isPresent();
  }

  private static Optional<String> explainQuorumLossOnStop(
      NodeSnapshot snapshot, Predicate<Service> included, String effect, long nowNanos) {
    boolean votes =
        snapshot.leaseStoreHealth().participation() != LeaseStoreHealth.Participation.RAFT_LISTENER;
    SiteId self = snapshot.localView().site();
    return snapshot.services().stream()
        .filter(included)
        .flatMap(s -> s.activeSite(nowNanos).stream())
        .filter(
            site ->
                votes
                    && (!site.equals(self)
                        || snapshot
                            .otherInstance()
                            .filter(NodeSnapshot.OtherInstance::up)
                            .isPresent()))
        .flatMap(
            site ->
                explainQuorumLossWithout(
                    snapshot, self, site.equals(self) ? List.of() : List.of(site), nowNanos)
                    .map(
                        reason -> site + " would lose quorum and " + effect + ", because " + reason)
                    .stream())
        .findFirst();
  }

  /**
   * Explains why no candidate site could reach a Raft majority if {@code lostSite} failed, or
   * returns empty if one could. An empty candidate list means all sites.
   */
  private static Optional<String> explainQuorumLossWithout(
      NodeSnapshot snapshot, SiteId lostSite, List<SiteId> candidates, long nowNanos) {
    return snapshot.runsWithoutRaft()
            || snapshot
                .connectivity(nowNanos)
                .isMajority(findRemainingVoters(snapshot, lostSite, candidates, nowNanos))
        ? Optional.empty()
        : Optional.of(explainMissingVotes(snapshot, lostSite, candidates, nowNanos));
  }

  private static Set<SiteId> findRemainingVoters(
      NodeSnapshot snapshot, SiteId lostSite, List<SiteId> candidates, long nowNanos) {
    return snapshot
        .connectivity(nowNanos)
        .largestConnectedGroup(
            Set.of(lostSite), candidates.isEmpty() ? snapshot.sites() : candidates);
  }

  /** States why the other sites would not vote with the candidates if {@code lostSite} failed. */
  static String explainMissingVotes(
      NodeSnapshot snapshot, SiteId lostSite, List<SiteId> candidates, long nowNanos) {
    QuorumConnectivity connectivity = snapshot.connectivity(nowNanos);
    Set<SiteId> remainingVoters = findRemainingVoters(snapshot, lostSite, candidates, nowNanos);
    Stream<SiteId> connectedSites =
        Stream.concat(candidates.stream(), snapshot.sites().stream())
            .filter(remainingVoters::contains);
    String partitionReason =
        "cannot reach " + connectedSites.findFirst().map(SiteId::name).orElse("the other sites");
    List<String> missing =
        snapshot.sites().stream()
            .filter(s -> !s.equals(lostSite) && !remainingVoters.contains(s))
            .map(
                s ->
                    s
                        + " "
                        + connectivity
                            .nonVotingReason(s)
                            .orElse(
                                snapshot.freshView(s, nowNanos).isEmpty()
                                    ? "is unreachable"
                                    : partitionReason))
            .toList();
    return missing.isEmpty()
        ? "this node's mpp.yml lists only " + snapshot.sites().size() + " sites"
        : String.join(" and ", missing);
  }
}
