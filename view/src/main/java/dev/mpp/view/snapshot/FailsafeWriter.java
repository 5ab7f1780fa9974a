package dev.mpp.view.snapshot;

import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The last confirmed writer of a service, while failsafe heartbeats show that it accepts writes
 * (R28). This evidence needs neither a valid lease nor a quorum. Immutable.
 *
 * @param site the writer's site
 * @param replica the in-sync replica whose ACKs keep the writer writable
 */
public record FailsafeWriter(SiteId site, ServerAddress server, ServerAddress replica) {
  /** Another site reaches these phases only after it has taken the lease from the writer. */
  private static final Set<FailoverPhase> REPLACEMENT_PHASES =
      Set.of(FailoverPhase.CATCH_UP, FailoverPhase.PROMOTION, FailoverPhase.PUBLICATION);

  /**
   * Returns the writer if this site's own servers show fresh heartbeats, as of the snapshot. Only
   * this evidence may route clients.
   */
  public static Optional<FailsafeWriter> findLocally(
      NodeSnapshot snapshot, NodeSnapshot.Service service) {
    return service.entry().failsafe().isEmpty()
        ? Optional.empty()
        : find(snapshot, service, List.of(snapshot.localView().site()), snapshot.takenAtNanos());
  }

  /** Returns the writer if any reachable site reports fresh heartbeats, for status and probes. */
  public static Optional<FailsafeWriter> findAtAnySite(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    return service.entry().failsafe().isEmpty()
        ? Optional.empty()
        : find(snapshot, service, snapshot.sites(), nowNanos);
  }

  /**
   * Returns the writer that the lease store records, unless a reachable site contradicts it. The
   * server may be writable, but nothing proves that.
   */
  public static Optional<FailsafeWriter> findRecorded(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    LeaseEntry entry = service.entry();
    if (entry.failsafe().isEmpty() || entry.holder().isEmpty() || !entry.serving()) {
      return Optional.empty();
    }
    FailsafeGrant grant = entry.failsafe().get();
    var writer = new FailsafeWriter(entry.holder().get(), grant.server(), grant.replica());
    for (SiteId site : snapshot.sites()) {
      if (snapshot
          .freshPool(site, service.name(), nowNanos)
          .filter(
              pool ->
                  writer.isContradictedBy(site, pool)
                      || writer.hasHeartbeatsOfOtherServer(pool, service))
          .isPresent()) {
        return Optional.empty();
      }
    }
    return Optional.of(writer);
  }

  private static Optional<FailsafeWriter> find(
      NodeSnapshot snapshot, NodeSnapshot.Service service, List<SiteId> observers, long nowNanos) {
    boolean fresh =
        observers.stream()
            .flatMap(site -> snapshot.freshPool(site, service.name(), nowNanos).stream())
            .anyMatch(pool -> pool.failsafe().hasFreshHeartbeats());
    return fresh ? findRecorded(snapshot, service, nowNanos) : Optional.empty();
  }

  /** A node without a quorum can have missed a failover that the reporting site has followed. */
  private boolean hasHeartbeatsOfOtherServer(PoolView pool, NodeSnapshot.Service service) {
    if (!pool.failsafe().hasFreshHeartbeats()) {
      return false;
    }
    List<ServerAddress> sources =
        pool.servers().stream()
            .flatMap(view -> view.facts().filter(ServerFacts::isConnectedToSource).stream())
            .flatMap(
                facts ->
                    service.addresses().stream()
                        .flatMap(address -> address.pool().stream())
                        .filter(facts::hasSource))
            .toList();
    return !sources.isEmpty() && !sources.contains(server);
  }

  /**
   * A heartbeat counts as fresh for some seconds, so a current view takes precedence. A restarted
   * node does not show its writer as ACTIVE at first, which is no contradiction.
   */
  private boolean isContradictedBy(SiteId reporter, PoolView pool) {
    if (pool.servers().stream()
        .anyMatch(view -> view.state() == ServerState.ACTIVE && !view.address().equals(server))) {
      return true;
    }
    if (!reporter.equals(site)) {
      return pool.failoverPhase().filter(REPLACEMENT_PHASES::contains).isPresent();
    }
    if (pool.servers().stream()
        .anyMatch(view -> view.address().equals(server) && view.isAwaitingFirstAnswer())) {
      return false;
    }
    boolean stopping =
        pool.blockers().stream()
            .anyMatch(blocker -> blocker.kind() == PromotionBlocker.Kind.STOPPING);
    return (pool.status() == HealthLevel.FAIL && !stopping)
        || pool.isWriteSuspended()
        || (pool.failoverPhase().isPresent() && !pool.failsafe().hasFreshHeartbeats())
        || pool.servers().stream()
            .filter(view -> view.address().equals(server))
            .anyMatch(
                view ->
                    view.state().isFailed()
                        || view.status() == HealthLevel.FAIL
                        || view.facts().filter(ServerFacts::isReadOnly).isPresent());
  }
}
