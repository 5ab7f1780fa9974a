package dev.mpp.view.routing;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.FailsafeWriter;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Decides whether a load balancer may route clients to a server. Every node answers for all sites,
 * so a load balancer works as long as one node is reachable. A server that was never polled is not
 * UP.
 *
 * <pre>
 * check  server state and health               further conditions
 * rw     ACTIVE, not FAIL                      DNS returns its site; pool OK
 * ro     STANDBY and OK                        pool OK; site not drained or in maintenance
 *        ACTIVE, as for rw                     no STANDBY in the pool is OK
 * local  UNKNOWN, STANDBY, ACTIVE; not FAIL    pool OK
 * </pre>
 *
 * <p>The snapshot must be younger than the lease. So must the lease state for {@code rw} and,
 * except in pair mode, for {@code ro}. See also {@link Routes#find}. Fresh failsafe heartbeats at
 * this site replace both the lease and the lease state ({@link FailsafeWriter}).
 *
 * <p>For {@code ro} and {@code local}, another site's view must be current. For {@code rw}, the
 * lease state suffices for an unreachable site with one server, unless a view sent after the role
 * was confirmed contradicts it.
 *
 * <p>A load balancer closes sessions on DOWN and keeps its routing on UNKNOWN. A server that is not
 * UP is therefore DOWN only if current evidence rules it out. A problem of MPP itself, such as a
 * restart, a lost quorum or an expired lease, is no such evidence.
 *
 * @param lease the maximum usable age of the snapshot and the lease state
 * @param readLagLimit the current {@code read-lag-limit}; a STANDBY that lags by more does not
 *     count as OK
 */
public record LoadBalancerCheck(Duration lease, Supplier<Duration> readLagLimit) {

  /** How long an unreachable site keeps its reads. Long enough for a restart of its node. */
  private static final Duration UNREACHABLE_READER_GRACE = Duration.ofSeconds(30);

  /** The kind of traffic that a check is for. */
  public enum Kind {
    RW,
    RO,
    LOCAL
  }

  /** The result of a check. */
  public enum Answer {
    UP,
    DOWN,
    /** This node cannot decide, for example just after startup. Another node may be able to. */
    UNKNOWN,
    /** No site has such a server. */
    NO_SUCH_NODE
  }

  /**
   * A result with a one-line reason.
   *
   * @param writers all of the service's writers if a write check is UP, otherwise empty
   */
  public record Verdict(Answer answer, String reason, List<ServerAddress> writers) {
    Verdict(Answer answer, String reason) {
      this(answer, reason, List.of());
    }

    /** The line for the response body, for example {@code DOWN 10.0.0.1:3306 STANDBY/OK}. */
    public String responseLine() {
      return (answer == Answer.NO_SUCH_NODE ? Answer.DOWN : answer) + " " + reason;
    }
  }

  /**
   * A server's possible membership in a service's pool at one site.
   *
   * @param pool the site's last pool view; empty if none was received
   * @param unreachableNote how long the site has been unreachable; empty if its view is current
   */
  private record PoolMember(
      ServerAddress server,
      NodeSnapshot.Service service,
      SiteAddress siteAddress,
      Optional<PoolView> pool,
      Optional<String> unreachableNote) {

    Optional<ServerView> view() {
      var servers = pool.map(PoolView::servers).orElse(List.of());
      return servers.stream().filter(n -> n.address().equals(server)).findFirst();
    }

    /** Returns whether the server is in the site's configured or reported pool. */
    boolean exists() {
      return siteAddress.pool().contains(server) || view().isPresent();
    }

    SiteId site() {
      return siteAddress.site();
    }

    /** Returns the service's writers, given that this server is one of them. */
    List<ServerAddress> writers() {
      return pool.flatMap(PoolView::cluster)
          .map(ClusterView::writers)
          .filter(writers -> writers.contains(server))
          .orElse(List.of(server));
    }

    String describe() {
      var overrideNote =
          view().flatMap(ServerView::override).map(o -> " (override: " + o.settings() + ")");
      return server
          + view().map(n -> " " + n.state() + "/" + n.status()).orElse("")
          + overrideNote.orElse("");
    }
  }

  /**
   * Evaluates a server. A server in several pools is UP only if it is UP in each.
   *
   * @param service restricts the check to one service's pools
   * @param nowNanos the current time on the snapshot's monotonic clock
   */
  public Verdict evaluate(
      Kind kind,
      ServerAddress server,
      Optional<ServiceName> service,
      NodeSnapshot snapshot,
      long nowNanos) {
    List<PoolMember> memberships = new ArrayList<>();
    for (NodeSnapshot.Service v : snapshot.services()) {
      if (service.isEmpty() || v.name().equals(service.get())) {
        v.addresses()
            .forEach(
                siteAddress -> memberships.add(locate(server, v, siteAddress, snapshot, nowNanos)));
      }
    }
    memberships.removeIf(p -> !p.exists());
    if (memberships.isEmpty()) {
      String serviceSuffix = service.map(n -> " for " + n).orElse("");
      return new Verdict(
          Answer.NO_SUCH_NODE, server + " is not a server of any site" + serviceSuffix);
    }
    // This comes before any UNKNOWN, after which a load balancer may keep using the server.
    if (memberships.stream()
        .anyMatch(
            member -> GaleraClusters.findHistory(snapshot, member.service()).isWithheld(server))) {
      return down(server + " has outdated data " + FaultCode.CLUSTER_OUTDATED.reference());
    }
    long ageNanos = nowNanos - snapshot.takenAtNanos();
    if (ageNanos > lease.toNanos()) {
      return unknown(
          server + ": this node's event loop has been stalled for " + ageNanos / 1_000_000 + " ms");
    }
    // A pair's surviving site may wait a long time for proof that its peer is down.
    boolean needsLeaseState =
        (kind == Kind.RW || (kind == Kind.RO && !snapshot.runsWithoutRaft()))
            && memberships.stream()
                .anyMatch(
                    member -> FailsafeWriter.findLocally(snapshot, member.service()).isEmpty());
    if (needsLeaseState && snapshot.leaseStoreFreshAtNanos() == Long.MIN_VALUE) {
      return unknown(
          server + ": this node has just started and does not know the ACTIVE server yet");
    }
    if (needsLeaseState && nowNanos - snapshot.leaseStoreFreshAtNanos() > lease.toNanos()) {
      return unknown(server + ": this node has no quorum and cannot determine the ACTIVE server");
    }
    // Still passive after a takeover would have happened, so the other instance is acting but
    // unreachable.
    if (kind != Kind.RW
        && snapshot.localView().passive()
        && snapshot
            .otherInstance()
            .filter(t -> !t.up() && t.lastContactNanos() < nowNanos - lease.toNanos())
            .isPresent()
        && memberships.getFirst().siteAddress().site().equals(snapshot.localView().site())) {
      return unknown(server + ": this standby instance cannot reach the acting instance");
    }
    List<Verdict> verdicts =
        memberships.stream()
            .map(
                p ->
                    kind == Kind.RW
                        ? evaluateReadWrite(p, snapshot, nowNanos)
                        : evaluateReadOrLocal(kind, p, snapshot, nowNanos))
            .toList();
    return verdicts.stream()
        .filter(v -> v.answer() == Answer.DOWN)
        .findFirst()
        .or(() -> verdicts.stream().filter(v -> v.answer() == Answer.UNKNOWN).findFirst())
        .orElse(verdicts.getLast());
  }

  /** Combines a server with its site's last known pool view, noting if that view is outdated. */
  private static PoolMember locate(
      ServerAddress server,
      NodeSnapshot.Service v,
      SiteAddress siteAddress,
      NodeSnapshot snapshot,
      long nowNanos) {
    Optional<NodeSnapshot.Peer> peer = snapshot.peer(siteAddress.site());
    boolean inRestartGrace =
        v.isRestarting() && v.entry().publishedSite().equals(Optional.of(siteAddress.site()));
    boolean viewIsCurrent =
        siteAddress.site().equals(snapshot.localView().site())
            || inRestartGrace
            || peer.filter(p -> p.isFresh(nowNanos)).isPresent();
    long lastContactNanos = peer.map(NodeSnapshot.Peer::lastContactNanos).orElse(Long.MIN_VALUE);
    String since =
        lastContactNanos == Long.MIN_VALUE
            ? "since startup"
            : "for " + (nowNanos - lastContactNanos) / 1_000_000 + " ms";
    Optional<String> unreachableNote =
        viewIsCurrent ? Optional.empty() : Optional.of("unreachable " + since);
    return new PoolMember(
        server,
        v,
        siteAddress,
        snapshot.lastKnownPool(siteAddress.site(), v.name()),
        unreachableNote);
  }

  private Verdict evaluateReadWrite(PoolMember member, NodeSnapshot snapshot, long nowNanos) {
    Verdict confirmation = confirmWriter(member, snapshot, nowNanos);
    if (confirmation.answer() == Answer.UP) {
      return new Verdict(Answer.UP, confirmation.reason(), member.writers());
    }
    if (FailsafeWriter.findLocally(snapshot, member.service())
        .filter(writer -> writer.server().equals(member.server()))
        .isPresent()) {
      return new Verdict(
          Answer.UP,
          member.server()
              + " according to failsafe heartbeats, epoch "
              + member.service().entry().epoch(),
          List.of(member.server()));
    }
    return findReportedExclusion(member, snapshot)
        .or(() -> findReplacement(member, snapshot, nowNanos))
        .orElse(confirmation);
  }

  /** Returns UP if the server is a confirmed writer, and otherwise UNKNOWN with what is missing. */
  private Verdict confirmWriter(PoolMember member, NodeSnapshot snapshot, long nowNanos) {
    NodeSnapshot.Service service = member.service();
    if (GaleraClusters.findAdditionalWriterSites(snapshot, service)
        .contains(member.siteAddress())) {
      return member.view().filter(LoadBalancerCheck::isUsableActive).isPresent()
          ? up(member.describe() + ", additional writer")
          : unknown(member.describe());
    }
    boolean isLocal = member.site().equals(snapshot.localView().site());
    boolean hasSiteReport = isLocal || member.siteAddress().reportedInEpoch();
    if (hasSiteReport && isContradictedBySite(member)) {
      return unknown(member.describe() + ", not reported as a writer by " + member.site());
    }
    if (isLocal && member.view().filter(n -> n.consecutiveFailures() < 0).isPresent()) {
      return unknown(member.describe() + ", not polled yet");
    }
    boolean observed = service.entry().settings().hasMode(ManagementState.Mode.OBSERVED);
    if (!service.entry().publishedSite().equals(Optional.of(member.site()))) {
      return unknown(member.describe() + ", but " + member.site() + " is not confirmed as ACTIVE");
    }
    if (isLocal && !observed && !service.holdsLease()) {
      return unknown(member.describe() + ", but this node does not hold the lease");
    }
    Optional<Route> serving = Routes.find(snapshot, service, lease.toNanos());
    if (serving.isEmpty() || !isConfirmedActiveServer(member, serving.get(), isLocal)) {
      return unknown(
          member.server() + ": " + member.site() + " has not recently reported its ACTIVE server");
    }
    if ((isLocal && !observed && service.validUntilNanos() - nowNanos <= 0)
        || serving.get().leaseEndNanos() - nowNanos <= 0) {
      return serving.get().activeConfirmed() || observed
          ? unknown(member.describe() + ", but the lease has expired")
          : unknown(member.describe() + ", but its promotion is not confirmed yet");
    }
    return up(
        (hasSiteReport ? member.describe() : member.server() + " according to the lease store")
            + (observed ? ", observed" : ", epoch " + service.entry().epoch()));
  }

  /** Returns whether the site's last view, however old, denies that the server is a writer. */
  private static boolean isContradictedBySite(PoolMember member) {
    return member
        .pool()
        .filter(
            pool ->
                pool.status() == HealthLevel.FAIL
                    || pool.isWriteSuspended()
                    || member
                        .view()
                        .filter(n -> n.consecutiveFailures() < 0 || isUsableActive(n))
                        .isEmpty())
        .isPresent();
  }

  /** Returns DOWN if a current view of the server's site shows that it cannot accept writes. */
  private static Optional<Verdict> findReportedExclusion(PoolMember member, NodeSnapshot snapshot) {
    LeaseEntry entry = member.service().entry();
    // A publisher may already have sent clients to a server whose promotion this node has not seen.
    boolean mayPredatePromotion =
        !member.site().equals(snapshot.localView().site())
            && entry.isHeldBySite(member.site())
            && !(entry.serving() && member.siteAddress().reportedInEpoch());
    if (member.pool().isEmpty() || member.unreachableNote().isPresent() || mayPredatePromotion) {
      return Optional.empty();
    }
    PoolView pool = member.pool().get();
    if (member.view().isEmpty()) {
      return Optional.of(notInPool(member));
    }
    ServerView server = member.view().get();
    if (server.isAwaitingFirstAnswer()) {
      return Optional.empty();
    }
    if (pool.status() == HealthLevel.FAIL && !isStoppingOrWithoutQuorum(pool)) {
      return Optional.of(down(member.describe() + ", pool " + pool.name() + " is FAIL"));
    }
    if (pool.isWriteSuspended()) {
      return Optional.of(down(member.describe() + ", semi-sync-strict has suspended writes"));
    }
    // A restarted node shows its writer as STANDBY at first, so the state alone proves nothing.
    boolean readOnly =
        server.state() != ServerState.ACTIVE
            && server.facts().filter(ServerFacts::isReadOnly).isPresent();
    return hasFailed(server) || readOnly ? Optional.of(down(member.describe())) : Optional.empty();
  }

  /** Returns DOWN if the writes have gone, or are about to go, to other servers. */
  private Optional<Verdict> findReplacement(
      PoolMember member, NodeSnapshot snapshot, long nowNanos) {
    if (!hasRecentLeaseState(snapshot, nowNanos)) {
      return Optional.empty();
    }
    LeaseEntry entry = member.service().entry();
    Optional<SiteId> otherSite =
        entry.holder().or(entry::publishedSite).filter(site -> !site.equals(member.site()));
    if (otherSite.isPresent()
        && snapshot.kindOf(member.service()).usesFencing()
        && member.pool().isPresent()) { // Without a view, the service may be a Galera cluster.
      return Optional.of(
          down(member.describe() + ", but the ACTIVE role went to " + otherSite.get()));
    }
    return findWriter(member.service(), snapshot, nowNanos)
        .filter(writer -> !writer.writers().contains(member.server()))
        .filter(writer -> writer.site().equals(member.site()) || !entry.isHeldBySite(member.site()))
        .map(writer -> down(member.describe() + ", writes go to " + writer.server()));
  }

  /** Returns a confirmed writer of the service. */
  private Optional<PoolMember> findWriter(
      NodeSnapshot.Service service, NodeSnapshot snapshot, long nowNanos) {
    if (!hasRecentLeaseState(snapshot, nowNanos)) {
      return Optional.empty();
    }
    return service.addresses().stream()
        .flatMap(
            site ->
                site.pool().stream()
                    .map(server -> locate(server, service, site, snapshot, nowNanos)))
        .filter(member -> confirmWriter(member, snapshot, nowNanos).answer() == Answer.UP)
        .findFirst();
  }

  /** A node that has missed several renewals may also have missed a failover. */
  private boolean hasRecentLeaseState(NodeSnapshot snapshot, long nowNanos) {
    return snapshot.leaseStoreFreshAtNanos() != Long.MIN_VALUE
        && nowNanos - snapshot.leaseStoreFreshAtNanos() <= lease.toNanos() / 2;
  }

  /** Such a node fails its pool regardless of the servers' health. */
  private static boolean isStoppingOrWithoutQuorum(PoolView pool) {
    return pool.hasLostQuorum()
        || pool.blockers().stream()
            .anyMatch(blocker -> blocker.kind() == PromotionBlocker.Kind.STOPPING);
  }

  private static boolean hasFailed(ServerView server) {
    return server.state().isFailed() || server.status() == HealthLevel.FAIL;
  }

  private static Verdict notInPool(PoolMember member) {
    return down(member.server() + ", " + member.site() + " does not have it in its pool");
  }

  /**
   * Returns whether this is known to be the site's ACTIVE server. With several servers, that needs
   * a local or recent view.
   *
   * @param isLocal whether the server is at this node's site
   */
  private static boolean isConfirmedActiveServer(
      PoolMember member, Route serving, boolean isLocal) {
    boolean onlyServer =
        member.siteAddress().pool().size() == 1
            && member.siteAddress().pool().contains(member.server());
    boolean reportedActive =
        member.siteAddress().reportedInEpoch()
            && member.siteAddress().activeServers().contains(member.server());
    return onlyServer
        || isLocal
        || (reportedActive && !serving.serverReportStale() && member.unreachableNote().isEmpty());
  }

  /**
   * Returns whether the service has carried on without the server's site for so long that the
   * server's data must be assumed to be outdated.
   */
  private boolean isLeftBehind(PoolMember member, NodeSnapshot snapshot, long nowNanos) {
    long lastContactNanos =
        snapshot
            .peer(member.site())
            .map(NodeSnapshot.Peer::lastContactNanos)
            .orElse(Long.MIN_VALUE);
    return lastContactNanos != Long.MIN_VALUE
        && nowNanos - lastContactNanos > UNREACHABLE_READER_GRACE.toNanos()
        && snapshot.freshViews(nowNanos).stream()
            .flatMap(view -> view.links().stream())
            .filter(link -> link.peer().equals(member.site()) && link.up())
            .allMatch(link -> link.ageMillis() < 0 || link.ageMillis() > lease.toMillis())
        && findWriter(member.service(), snapshot, nowNanos)
            .filter(writer -> !writer.site().equals(member.site()))
            .isPresent();
  }

  /**
   * Returns whether the server's fitness for reads cannot be tested until a writer is confirmed:
   * the last writer may resume its role, and a replica's health suffers from its missing source.
   */
  private boolean isAwaitingWriter(PoolMember member, NodeSnapshot snapshot, long nowNanos) {
    ServerView server = member.view().orElseThrow();
    boolean mayResume =
        member.service().entry().writer().equals(Optional.of(member.server()))
            && server.facts().filter(ServerFacts::isReadOnly).isEmpty();
    return server.state() == ServerState.STANDBY
        && (mayResume || server.status() != HealthLevel.OK)
        && findWriter(member.service(), snapshot, nowNanos).isEmpty();
  }

  private Verdict evaluateReadOrLocal(
      Kind kind, PoolMember member, NodeSnapshot snapshot, long nowNanos) {
    if (kind == Kind.RO && snapshot.siteRestrictions().containsKey(member.site())) {
      return down(member.describe() + ", but " + member.site() + " is drained or in maintenance");
    }
    if (member.unreachableNote().isPresent()) {
      String reason =
          member.server() + ", " + member.site() + " has been " + member.unreachableNote().get();
      return isLeftBehind(member, snapshot, nowNanos) ? down(reason) : unknown(reason);
    }
    if (member.pool().isEmpty()) {
      return unknown(member.server() + ", " + member.site() + " has not reported its pool");
    }
    if (member.view().isEmpty()) {
      return notInPool(member);
    }
    ServerView server = member.view().get();
    PoolView pool = member.pool().get();
    if (server.consecutiveFailures() < 0) {
      return unknown(member.describe() + ", not polled yet");
    }
    if (hasFailed(server)) {
      return down(member.describe());
    }
    if (pool.status() == HealthLevel.FAIL) {
      String reason = member.describe() + ", pool " + pool.name() + " is FAIL";
      return isStoppingOrWithoutQuorum(pool) ? unknown(reason) : down(reason);
    }
    if (kind == Kind.LOCAL) {
      return up(member.describe());
    }
    if (server.state() == ServerState.UNKNOWN || isAwaitingWriter(member, snapshot, nowNanos)) {
      return unknown(member.describe() + ", its role is not settled yet");
    }
    if (isHealthyStandby(server)) {
      return up(member.describe());
    }
    if (!isUsableActive(server)) {
      return down(
          member.describe()
              + (exceedsReadLagLimit(server) ? ", but it lags by more than read-lag-limit" : ""));
    }
    return pool.servers().stream().anyMatch(this::isHealthyStandby)
        ? down(member.describe() + ", a STANDBY takes the reads")
        : up(member.describe() + ", no STANDBY is OK");
  }

  private static boolean isUsableActive(ServerView server) {
    // During a pause, a server that is down stays ACTIVE and never reaches the level FAIL.
    return server.state() == ServerState.ACTIVE
        && !server.status().isAtLeastAsBadAs(HealthLevel.FAIL)
        && !(server.status().isAtLeastAsBadAs(HealthLevel.OK_CRITICAL)
            && !server.isServingUnpolled()
            && server.pollFailure().filter(PollFailure::indicatesServerDown).isPresent());
  }

  /** The lag is unknown while the source is down, and reads must continue then. */
  private boolean exceedsReadLagLimit(ServerView server) {
    return server
        .facts()
        .flatMap(ServerFacts::replication)
        .filter(status -> status.lagSeconds().orElse(0) > readLagLimit.get().toSeconds())
        .isPresent();
  }

  private boolean isHealthyStandby(ServerView server) {
    return server.state() == ServerState.STANDBY
        && !exceedsReadLagLimit(server)
        && server.status() == HealthLevel.OK
        && server.consecutiveFailures() >= 0;
  }

  private static Verdict up(String reason) {
    return new Verdict(Answer.UP, reason);
  }

  private static Verdict down(String reason) {
    return new Verdict(Answer.DOWN, reason);
  }

  private static Verdict unknown(String reason) {
    return new Verdict(Answer.UNKNOWN, reason);
  }
}
