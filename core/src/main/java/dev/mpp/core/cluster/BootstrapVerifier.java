package dev.mpp.core.cluster;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.ClusterHistoryStore;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.ClusterHistory.Member;
import dev.mpp.core.model.ClusterHistory.Standing;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Detects a Primary component that was bootstrapped from an outdated member. Galera accepts such a
 * bootstrap and keeps the cluster's UUID. Event-loop thread only.
 *
 * <p>A verified member stays verified, however much it lags, until it restarts or becomes
 * non-Primary. When it is usable again, the first matching row decides:
 *
 * <pre>
 * the member's component                      standing
 * ------------------------------------------  --------
 * has a member that is still verified         VERIFIED
 * has an OUTDATED member                      OUTDATED
 * has reached the highest recorded position   VERIFIED
 * has members that MPP cannot poll            BEHIND
 * otherwise                                   OUTDATED
 * </pre>
 *
 * <p>The positions are stored on disk and not in the lease store, so that a starting node can
 * refuse an outdated member without a quorum.
 */
final class BootstrapVerifier {
  private final ClusterHistoryStore store;

  /** The responding members, at all sites, that are in a Primary component of this cluster. */
  private final Map<ServerAddress, GaleraStatus> primaryMembers = new LinkedHashMap<>();

  BootstrapVerifier(ClusterHistoryStore store) {
    this.store = store;
  }

  ClusterHistory history() {
    return store.get();
  }

  /** Adopts a peer's newer records. At equal positions, the member's own site knows best. */
  void merge(PoolView peer) {
    ClusterHistory reported = peer.cluster().orElseThrow().history();
    boolean sameCluster = reported.uuid().equals(history().uuid());
    if (history().uuid().isEmpty()
        || (sameCluster && reported.acceptedLosses() > history().acceptedLosses())) {
      store.set(reported);
    } else if (sameCluster && reported.acceptedLosses() == history().acceptedLosses()) {
      for (Member member : reported.members()) {
        long known = recordOf(member.address()).position();
        boolean atPeer =
            peer.servers().stream().anyMatch(server -> server.address().equals(member.address()));
        if (member.position() > known || (atPeer && member.position() == known)) {
          put(member);
        }
      }
    }
  }

  /**
   * Records the latest polls of all sites.
   *
   * @param uuid the service's cluster; a new value discards the history
   */
  void observe(String uuid, List<ServerView> members, List<ServerAddress> configured) {
    ClusterHistory before = uuid.equals(history().uuid()) ? history() : ClusterHistory.EMPTY;
    // A removed member matters for as long as no other member has overtaken it.
    store.set(
        new ClusterHistory(
            uuid,
            before.acceptedLosses(),
            before.members().stream()
                .filter(
                    member ->
                        configured.contains(member.address())
                            || member.position() == before.highestPosition())
                .toList()));
    primaryMembers.clear();
    for (ServerView member : members) {
      member
          .galera()
          .filter(
              status ->
                  status.primary()
                      && status.clusterUuid().equals(uuid)
                      && !member.isOutsideCluster())
          .ifPresent(status -> primaryMembers.put(member.address(), status));
    }
  }

  /**
   * Updates and persists the records of the local members. Call after {@link #observe}.
   *
   * @param peersKnown whether the other sites have had time to report higher positions
   */
  void verify(List<ServerView> localMembers, boolean peersKnown, StepContext step) {
    for (ServerView member : localMembers) {
      Member previous = recordOf(member.address());
      GaleraStatus status = primaryMembers.get(member.address());
      if (status == null) {
        if (member.galera().isPresent() && previous.standing() == Standing.VERIFIED) {
          put(previous.withStanding(Standing.UNVERIFIED, 0));
        }
      } else if (isStillVerified(member.address())) {
        put(asVerified(member.address()));
      } else if (status.isUsable()) {
        Member next = decideStanding(previous);
        if (peersKnown || next.isWithheld()) {
          put(next);
        }
      }
    }
    store.persistIfDue(step);
  }

  private Member decideStanding(Member member) {
    List<ServerAddress> component = componentOf(member.address());
    if (component.stream().anyMatch(this::isStillVerified)) {
      return asVerified(member.address());
    }
    Optional<Member> outdated =
        component.stream()
            .map(this::recordOf)
            .filter(other -> other.standing() == Standing.OUTDATED)
            .findFirst();
    if (outdated.isPresent()) {
      return member.withStanding(Standing.OUTDATED, outdated.get().restartPosition());
    }
    long position =
        component.stream()
                .mapToLong(address -> statusOf(address).progress().position())
                .max()
                .orElseThrow()
            - component.stream().mapToLong(this::countCommitsSinceBootstrap).sum();
    if (position >= history().highestPosition()) {
      return asVerified(member.address());
    }
    // An arbitrator has no data, and announces no address.
    boolean allPolled = component.size() >= statusOf(member.address()).memberAddresses().size();
    return member.withStanding(allPolled ? Standing.OUTDATED : Standing.BEHIND, position);
  }

  /**
   * Counts the commits that clients made on a restarted member before MPP polled it, which would
   * hide a gap of the same size. Returns 0 unless the view ID shows that the cluster has started
   * again.
   */
  private long countCommitsSinceBootstrap(ServerAddress address) {
    GaleraStatus.Progress progress = statusOf(address).progress();
    Member previous = recordOf(address);
    return previous.position() >= 0
            && previous.processId() != progress.processId()
            && progress.viewId() <= history().members().getFirst().viewId()
        ? Math.max(0, progress.localCommits())
        : 0;
  }

  private boolean isStillVerified(ServerAddress address) {
    Member member = recordOf(address);
    GaleraStatus.Progress progress = statusOf(address).progress();
    return member.standing() == Standing.VERIFIED
        && member.processId() == progress.processId()
        && member.viewId() <= progress.viewId();
  }

  /** Returns the members that report the same membership as this one, including itself. */
  private List<ServerAddress> componentOf(ServerAddress address) {
    GaleraStatus status = statusOf(address);
    return primaryMembers.keySet().stream()
        .filter(
            other ->
                statusOf(other).progress().viewId() == status.progress().viewId()
                    && !statusOf(other).isSeparateFrom(status))
        .toList();
  }

  /** Returns whether the member's component is known to have lost transactions. */
  boolean isOutdated(ServerAddress address, GaleraStatus status) {
    return status.clusterUuid().equals(history().uuid())
        && recordOf(address).standing() == Standing.OUTDATED;
  }

  /** Returns why a member gets no clients, or empty if it is not withheld. */
  Optional<String> explainHold(ServerAddress address) {
    return history()
        .find(address)
        .filter(Member::isWithheld)
        .map(
            member ->
                "its component started at position %d, but %s had reached %d, so about %d transactions are missing"
                    .formatted(
                        member.restartPosition(),
                        history().members().getFirst().address(),
                        history().highestPosition(),
                        history().highestPosition() - member.restartPosition()));
  }

  /**
   * Makes the component of the given members the reference for all sites.
   *
   * @return the reply, or empty if none of these members is withheld
   */
  Optional<OperatorResult> acceptLoss(List<ServerAddress> members, boolean force, boolean dryRun) {
    List<ServerAddress> withheld =
        members.stream()
            .filter(member -> primaryMembers.containsKey(member) && history().isWithheld(member))
            .toList();
    if (withheld.isEmpty()) {
      return Optional.empty();
    }
    ServerAddress member = withheld.getFirst();
    String problem = member + " is outdated: " + explainHold(member).orElseThrow();
    if (primaryMembers.keySet().stream().anyMatch(this::isStillVerified)) {
      return Optional.of(
          OperatorResult.refused(
              problem,
              "a component with those transactions is running: stop this member and join it to that component"));
    }
    List<ServerAddress> component = componentOf(member);
    if (!force || !component.containsAll(withheld)) {
      return Optional.of(
          OperatorResult.refused(
              problem,
              Remedy.of("see " + FaultCode.CLUSTER_OUTDATED.runbook())
                  .then("or accept the loss:", mpp("recover", member, "--force"))));
    }
    if (!dryRun) {
      store.set(new ClusterHistory(history().uuid(), history().acceptedLosses() + 1, List.of()));
      component.forEach(address -> put(asVerified(address)));
    }
    return Optional.of(
        OperatorResult.started(
            problem + "; MPP routes clients to this component, and those transactions are lost"));
  }

  private Member asVerified(ServerAddress address) {
    GaleraStatus.Progress progress = statusOf(address).progress();
    return new Member(
        address,
        Math.max(progress.position(), recordOf(address).position()),
        progress.processId(),
        progress.viewId(),
        Standing.VERIFIED,
        0);
  }

  private GaleraStatus statusOf(ServerAddress address) {
    return Objects.requireNonNull(primaryMembers.get(address));
  }

  private Member recordOf(ServerAddress address) {
    return history()
        .find(address)
        .orElseGet(() -> new Member(address, -1, 0, 0, Standing.UNVERIFIED, 0));
  }

  private void put(Member member) {
    store.set(history().with(member));
  }
}
