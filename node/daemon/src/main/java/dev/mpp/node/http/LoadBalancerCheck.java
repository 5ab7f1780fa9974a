package dev.mpp.node.http;

import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.NodeSnapshot.SiteAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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
 * except in pair mode, for {@code ro}. See also {@link NodeSnapshot#findRoute}.
 *
 * <p>For {@code ro} and {@code local}, another site's view must be current. For {@code rw}, the
 * lease state suffices for an unreachable site with one server, unless a view sent after the role
 * was confirmed contradicts it.
 *
 * @param lease the maximum usable age of the snapshot and the lease state
 */
public record LoadBalancerCheck(Duration lease) {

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

  /** A result with a one-line reason. */
  public record Verdict(Answer answer, String reason) {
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
    long ageNanos = nowNanos - snapshot.takenAtNanos();
    if (ageNanos > lease.toNanos()) {
      return unknown(
          server + ": this node's event loop has been stalled for " + ageNanos / 1_000_000 + " ms");
    }
    // A pair's surviving site may wait a long time for proof that its peer is down.
    boolean needsLeaseState = kind == Kind.RW || (kind == Kind.RO && !snapshot.runsWithoutRaft());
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
                        : evaluateReadOrLocal(kind, p, snapshot))
            .toList();
    return verdicts.stream()
        .filter(v -> v.answer() != Answer.UP)
        .findFirst()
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
    if (snapshot.additionalWriterSites(member.service()).contains(member.siteAddress())) {
      return member.view().filter(LoadBalancerCheck::isUsableActive).isPresent()
          ? up(member.describe() + ", additional writer")
          : down(member.describe());
    }

    NodeSnapshot.Service v = member.service();
    boolean isLocal = member.siteAddress().site().equals(snapshot.localView().site());
    boolean hasSiteReport = isLocal || member.siteAddress().reportedInEpoch();
    Optional<Verdict> contradiction = hasSiteReport ? findContradiction(member) : Optional.empty();
    if (contradiction.isPresent()) {
      return contradiction.get();
    }
    if (isLocal && member.view().filter(n -> n.consecutiveFailures() < 0).isPresent()) {
      return unknown(member.describe() + ", not polled yet");
    }
    boolean observed = v.entry().settings().hasMode(ManagementState.Mode.OBSERVED);
    if (!v.entry().publishedSite().equals(Optional.of(member.siteAddress().site()))) {
      return observed
          ? down(
              member.describe()
                  + ", observed, and the sites have not agreed that this is the writable server")
          : down(
              member.describe()
                  + ", but "
                  + member.siteAddress().site()
                  + " does not hold the lease");
    }
    if (isLocal && !observed && !v.holdsLease()) {
      return v.isRestarting()
          ? unknown(
              member.describe() + ": this node was just started and does not hold the lease yet")
          : down(member.describe() + ", but this site does not hold the lease");
    }
    Optional<NodeSnapshot.Route> serving = snapshot.findRoute(v, lease.toNanos());
    if (serving.isEmpty() || !isConfirmedActiveServer(member, serving.get(), isLocal)) {
      return unknown(
          member.server()
              + ": "
              + member.siteAddress().site()
              + " has not recently reported its ACTIVE server");
    }
    long leaseEndNanos = serving.get().leaseEndNanos();
    if ((isLocal && !observed && v.validUntilNanos() - nowNanos <= 0)
        || leaseEndNanos - nowNanos <= 0) {
      return serving.get().activeConfirmed() || observed
          ? down(member.describe() + ", but the lease has expired")
          : down(member.describe() + ", but its promotion is not confirmed yet");
    }
    return up(
        (hasSiteReport ? member.describe() : member.server() + " according to the lease store")
            + (observed ? ", observed" : ", epoch " + v.entry().epoch()));
  }

  /** Returns DOWN if the site's own view rules the server out as the writable one. */
  private Optional<Verdict> findContradiction(PoolMember member) {
    if (member.pool().filter(pool -> pool.status() == HealthLevel.FAIL).isPresent()) {
      return Optional.of(
          down(member.describe() + ", pool " + member.pool().get().name() + " is FAIL"));
    }
    if (member.pool().isPresent() && member.view().isEmpty()) {
      return Optional.of(
          down(
              member.server()
                  + ", "
                  + member.siteAddress().site()
                  + " does not have it in its pool"));
    }
    if (member.pool().filter(PoolView::isWriteSuspended).isPresent()) {
      return Optional.of(down(member.describe() + ", semi-sync-strict has suspended writes"));
    }
    return member
        .view()
        .filter(n -> n.consecutiveFailures() >= 0 && !isUsableActive(n))
        .map(n -> down(member.describe()));
  }

  /**
   * Returns whether this is known to be the site's ACTIVE server. With several servers, that needs
   * a local or recent view.
   *
   * @param isLocal whether the server is at this node's site
   */
  private static boolean isConfirmedActiveServer(
      PoolMember member, NodeSnapshot.Route serving, boolean isLocal) {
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

  private Verdict evaluateReadOrLocal(Kind kind, PoolMember member, NodeSnapshot snapshot) {
    if (member.unreachableNote().isPresent()) {
      return down(
          member.server()
              + ", "
              + member.siteAddress().site()
              + " has been "
              + member.unreachableNote().get());
    }
    if (member.view().isEmpty()) {
      return down(
          member.server() + ", " + member.siteAddress().site() + " does not have it in its pool");
    }
    ServerView server = member.view().get();
    PoolView pool = member.pool().orElseThrow();
    if (server.consecutiveFailures() < 0) {
      return down(member.describe() + ", not polled yet");
    }
    if (pool.status() == HealthLevel.FAIL) {
      return down(member.describe() + ", pool " + pool.name() + " is FAIL");
    }
    if (kind == Kind.LOCAL) {
      return server.state().isFailed() || server.status() == HealthLevel.FAIL
          ? down(member.describe())
          : up(member.describe());
    }
    if (snapshot.siteRestrictions().containsKey(member.siteAddress().site())) {
      return down(
          member.describe()
              + ", but "
              + member.siteAddress().site()
              + " is drained or in maintenance");
    }
    if (isHealthyStandby(server)) {
      return up(member.describe());
    }
    if (!isUsableActive(server)) {
      return down(member.describe());
    }
    return pool.servers().stream().anyMatch(LoadBalancerCheck::isHealthyStandby)
        ? down(member.describe() + ", a STANDBY takes the reads")
        : up(member.describe() + ", no STANDBY is OK");
  }

  private static boolean isUsableActive(ServerView server) {
    return server.state() == ServerState.ACTIVE
        && !server.status().isAtLeastAsBadAs(HealthLevel.FAIL);
  }

  private static boolean isHealthyStandby(ServerView server) {
    return server.state() == ServerState.STANDBY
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
