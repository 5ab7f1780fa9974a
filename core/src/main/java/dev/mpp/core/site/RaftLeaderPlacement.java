package dev.mpp.core.site;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.instance.InstanceElection;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which member should be the Raft leader. A lease holder renews fastest as the leader, and
 * Raft elects no other leader when only the link to one site fails. Event-loop thread only.
 *
 * <p>Nothing commits during a transfer, which takes three durable writes in a row. On slow hosts,
 * that is long enough to fence the ACTIVE server. A transfer that no lease depends on therefore
 * waits until commits are fast.
 */
final class RaftLeaderPlacement {
  /** A commit is slow if it takes more than this fraction of the lease: 0.5 s by default. */
  private static final int SLOW_COMMITS_PER_LEASE = 12;

  /** How long no commit may have been slow before an optional transfer. */
  private static final long CALM_PERIOD_NANOS = 15_000_000_000L;

  private static final long LEADERSHIP_RETRY_NANOS = 5_000_000_000L;

  /** Views normally arrive every 0.5 s. */
  private static final long UNREACHABLE_AFTER_NANOS = 1_200_000_000L;

  /**
   * Another member's contact with a site must be this much newer to count, which is more than a
   * lost view or two.
   */
  private static final long CONTACT_MARGIN_NANOS = 800_000_000L;

  /** By then a new process has heard from every peer it can reach. */
  private static final long STARTUP_CONNECT_NANOS = 5_000_000_000L;

  /**
   * After yielding because a site could not follow it, a member neither requests nor yields
   * leadership for that reason for this long.
   */
  private static final long LEADERSHIP_COOLDOWN_NANOS = 300_000_000_000L;

  /**
   * A returning site connects to the members one by one, and then catches up with the lease store.
   * For this long, neither a missing link nor a stale copy shows a partial partition.
   */
  private static final long RECONNECT_GRACE_NANOS = 15_000_000_000L;

  /** When each site was last out of contact with all members. */
  private final Map<SiteId, Long> lostAtNanos = new HashMap<>();

  private long cooldownUntilNanos = LeaseClock.NEVER;
  private long peerStaleSinceNanos = LeaseClock.NEVER;
  private final ServiceRegistry services;
  private final @Nullable InstanceElection election;
  private final long startedAtNanos;
  private long lastLeadershipRequestAtNanos = LeaseClock.NEVER;

  /** Whether this site was the Raft leader at the daemon's last report. */
  boolean isLeader;

  private long leaderSinceNanos = LeaseClock.NEVER;

  private Optional<SiteId> knownLeader = Optional.empty();
  private long knownLeaderSinceNanos = LeaseClock.NEVER;
  private long slowCommitAtNanos = LeaseClock.NEVER;
  private long standbyUnreachableSinceNanos = LeaseClock.NEVER;

  RaftLeaderPlacement(ServiceRegistry services, long startedAtNanos) {
    this.services = services;
    this.election = services.election;
    this.startedAtNanos = startedAtNanos;
  }

  /** Records an own proposal's commit. One that waited for an election says nothing about speed. */
  void recordCommit(long proposedAtNanos, long nowNanos) {
    long limitNanos = services.config.timing().durationNanos() / SLOW_COMMITS_PER_LEASE;
    if (knownLeader.isPresent()
        && proposedAtNanos >= knownLeaderSinceNanos
        && nowNanos - proposedAtNanos > limitNanos) {
      slowCommitAtNanos = nowNanos;
    }
  }

  private boolean areCommitsFast(long nowNanos) {
    return slowCommitAtNanos < nowNanos - CALM_PERIOD_NANOS;
  }

  /**
   * Records the current leader and returns a leadership change if one would help. A lease holder
   * asks to lead, and a leader that a site cannot reach yields to a member that it can.
   *
   * @param exiting whether this process is about to exit
   */
  Optional<SiteCommand> adjustLeadership(Optional<SiteId> leader, boolean exiting, long nowNanos) {
    boolean due =
        lastLeadershipRequestAtNanos == LeaseClock.NEVER
            || nowNanos - lastLeadershipRequestAtNanos >= LEADERSHIP_RETRY_NANOS;
    isLeader = leader.equals(Optional.of(services.config.localSite()));
    leaderSinceNanos = LeaseClock.trackTrueSince(isLeader, leaderSinceNanos, nowNanos);
    knownLeaderSinceNanos = leader.equals(knownLeader) ? knownLeaderSinceNanos : nowNanos;
    knownLeader = leader;
    trackLostSites(nowNanos);
    standbyUnreachableSinceNanos =
        LeaseClock.trackTrueSince(
            isLeader && findLeaderForAllSites(nowNanos).isPresent(),
            standbyUnreachableSinceNanos,
            nowNanos);
    boolean stale =
        isLeader
            && dataSitePeers()
                .filter(peer -> !isReconnecting(peer, nowNanos))
                .anyMatch(peer -> reportsStaleness(peer, /* behind= */ true, nowNanos));
    peerStaleSinceNanos = LeaseClock.trackTrueSince(stale, peerStaleSinceNanos, nowNanos);
    if (exiting || !due || leader.isEmpty()) {
      return Optional.empty();
    }
    Optional<SiteCommand> command =
        isLeader
            ? yieldLeadershipIfUseful(nowNanos)
            : requestLeadershipIfUseful(leader.get(), nowNanos);
    lastLeadershipRequestAtNanos = command.isPresent() ? nowNanos : lastLeadershipRequestAtNanos;
    return command;
  }

  private void trackLostSites(long nowNanos) {
    long sinceNanos = nowNanos - PeerState.UNREACHABLE_AFTER_NANOS;
    for (PeerState target : services.peers.values()) {
      if (target.lastContactAtNanos() < sinceNanos
          && services.peers.values().stream()
              .allMatch(peer -> reportedContactAtNanos(peer, target.site) < sinceNanos)) {
        lostAtNanos.put(target.site, nowNanos);
      }
    }
  }

  private boolean isReconnecting(PeerState peer, long nowNanos) {
    return lostAtNanos.getOrDefault(peer.site, LeaseClock.NEVER) > nowNanos - RECONNECT_GRACE_NANOS;
  }

  /**
   * Requests leadership if this site is serving stably, because a transfer briefly stalls commits.
   * It does not if another holder leads, since they would keep taking it from each other.
   */
  private Optional<SiteCommand> requestLeadershipIfUseful(SiteId leader, long nowNanos) {
    return election == null
            && areCommitsFast(nowNanos)
            && services.managed.values().stream()
                .anyMatch(controller -> controller.isServingStably(nowNanos))
            && !holders().contains(leader)
            && nowNanos >= cooldownUntilNanos
            // Otherwise it would not be elected.
            && connectedPeers().count() >= services.config.members().size() / 2
            && findBetterLeader(_ -> true, _ -> false, nowNanos).isEmpty()
        ? Optional.of(new SiteCommand.PreferLeadership())
        : Optional.empty();
  }

  /** Returns the sites recorded as holding at least one service's lease. */
  private Set<SiteId> holders() {
    return services.leases.values().stream()
        .flatMap(clock -> clock.entry().holder().stream())
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Returns the peers that are not witnesses and so may hold or claim leases. */
  private Stream<PeerState> dataSitePeers() {
    var members = services.config.members();
    return services.peers.values().stream()
        .filter(
            peer ->
                members.get(peer.site) instanceof SiteSettings.Member member && !member.witness());
  }

  /**
   * Returns a member that reaches a {@code shouldReach} site which this node does not, and also
   * every {@code mustKeep} site that this node reaches.
   */
  private Optional<SiteId> findBetterLeader(
      Predicate<PeerState> shouldReach, Predicate<PeerState> mustKeep, long nowNanos) {
    Predicate<SiteId> acceptable =
        member -> reachesAllOf(member, dataSitePeers().filter(mustKeep), nowNanos);
    return dataSitePeers()
        .filter(shouldReach)
        .flatMap(
            peer ->
                findMemberReaching(peer.site, services.peers, acceptable, startedAtNanos, nowNanos)
                    .stream())
        .findFirst();
  }

  /**
   * Returns whether the peer reports its copy of the lease store as stale or, if {@code stale} is
   * false, as current. A copy goes stale when only the Raft port is blocked. An unreachable or
   * non-voting peer matches neither.
   */
  private boolean reportsStaleness(PeerState peer, boolean stale, long nowNanos) {
    long maxAgeMillis = services.config.timing().durationNanos() / 2_000_000;
    return peer.view()
        .flatMap(SiteView::leaseStore)
        .filter(status -> isRecentlyHeard(peer, nowNanos) && status.nonVotingReason().isEmpty())
        .filter(
            status ->
                stale == (status.freshAgeMillis() < 0 || status.freshAgeMillis() > maxAgeMillis))
        .isPresent();
  }

  private Optional<SiteCommand> yieldLeadershipIfUseful(long nowNanos) {
    long leaseNanos = services.config.timing().durationNanos();
    // To help a holder, or an in-sync site whose lease went unclaimed under this leader, the next
    // leader must reach all other holders, or leadership would alternate. To help any other site,
    // it must reach all sites.
    Predicate<PeerState> isHolder = peer -> holders().contains(peer.site);
    Predicate<PeerState> needsToClaim =
        peer ->
            nowNanos - leaderSinceNanos > leaseNanos + leaseNanos / 2
                && services.leases.values().stream()
                    .anyMatch(
                        clock ->
                            clock.isClaimable(nowNanos)
                                && clock.entry().inSyncSites().contains(peer.site));
    return findBetterLeader(isHolder.or(needsToClaim), isHolder, nowNanos)
        .or(() -> areCommitsFast(nowNanos) ? chooseOptionalLeader(nowNanos) : Optional.empty())
        .map(SiteCommand.YieldLeadership::new);
  }

  /** Returns a member that reaches all data sites, if this node does not. */
  private Optional<SiteId> findLeaderForAllSites(long nowNanos) {
    return findBetterLeader(peer -> !isReconnecting(peer, nowNanos), _ -> true, nowNanos);
  }

  /** Returns a better leader for a later failover. A few late messages are no reason for one. */
  private Optional<SiteId> chooseOptionalLeader(long nowNanos) {
    long leaseNanos = services.config.timing().durationNanos();
    Optional<SiteId> next =
        standbyUnreachableSinceNanos != LeaseClock.NEVER
                && nowNanos - standbyUnreachableSinceNanos >= leaseNanos / 2
            ? findLeaderForAllSites(nowNanos)
            : Optional.empty();
    if (next.isEmpty()
        && peerStaleSinceNanos != LeaseClock.NEVER
        && nowNanos - peerStaleSinceNanos >= leaseNanos / 2
        && nowNanos >= cooldownUntilNanos) {
      // Only an attempt can show whether another leader does better.
      next =
          connectedPeers()
              .filter(peer -> reportsStaleness(peer, /* behind= */ false, nowNanos))
              .map(peer -> peer.site)
              .filter(member -> reachesMajority(member, nowNanos))
              .findFirst();
      cooldownUntilNanos =
          next.isPresent() ? nowNanos + LEADERSHIP_COOLDOWN_NANOS : cooldownUntilNanos;
    }
    // Losing the acting instance must not require an election just when the standby instance needs
    // to take over.
    if (next.isEmpty()
        && election != null
        && election.role() == InstanceElection.Role.ACTING
        && election.isVoter()
        && election.isOtherInstanceReady(nowNanos)) {
      // A site with two instances, or one that cannot reach some site, would give leadership back.
      next =
          connectedPeers()
              .filter(peer -> peer.view().filter(view -> view.instance().isEmpty()).isPresent())
              .map(peer -> peer.site)
              .filter(member -> reachesAllOf(member, dataSitePeers(), nowNanos))
              .filter(member -> reachesMajority(member, nowNanos))
              .findFirst();
    }
    return next;
  }

  /** Returns another member that could become the leader. */
  Optional<SiteId> anyConnectedMember() {
    return connectedPeers().map(peer -> peer.site).findFirst();
  }

  private Stream<PeerState> connectedPeers() {
    return services.peers.values().stream().filter(PeerState::isLinkUp);
  }

  /**
   * Returns the acceptable member with the latest contact to a site that this node cannot reach.
   * The other members reach this leader and start no election, so that site could otherwise neither
   * renew nor claim although a majority reaches it.
   */
  static Optional<SiteId> findMemberReaching(
      SiteId site,
      Map<SiteId, PeerState> peers,
      Predicate<SiteId> acceptable,
      long startedAtNanos,
      long nowNanos) {
    PeerState target = peers.get(site);
    if (target == null || isRecentlyHeard(target, nowNanos)) {
      return Optional.empty();
    }
    SiteId best = null;
    long latestContactNanos =
        target.lastContactAtNanos() == LeaseClock.NEVER
            ? startedAtNanos + STARTUP_CONNECT_NANOS
            : target.lastContactAtNanos() + CONTACT_MARGIN_NANOS;
    for (PeerState peer : peers.values()) {
      long atNanos =
          isRecentlyHeard(peer, nowNanos) ? reportedContactAtNanos(peer, site) : LeaseClock.NEVER;
      if (atNanos > latestContactNanos && acceptable.test(peer.site)) {
        latestContactNanos = atNanos;
        best = peer.site;
      }
    }
    return Optional.ofNullable(best);
  }

  private static boolean isRecentlyHeard(PeerState peer, long nowNanos) {
    return peer.lastContactAtNanos() != LeaseClock.NEVER
        && nowNanos - peer.lastContactAtNanos() < UNREACHABLE_AFTER_NANOS;
  }

  /**
   * Returns whether the member has similarly recent contact with each of the given sites that this
   * node reaches.
   */
  private boolean reachesAllOf(SiteId member, Stream<PeerState> sites, long nowNanos) {
    PeerState peer = Objects.requireNonNull(services.peers.get(member));
    return sites
        .filter(other -> other != peer && isRecentlyHeard(other, nowNanos))
        .allMatch(
            other ->
                reportedContactAtNanos(peer, other.site)
                    > other.lastContactAtNanos() - CONTACT_MARGIN_NANOS);
  }

  /**
   * Returns whether a connected member reports enough other links to be elected. A transfer to any
   * other member would only interrupt commits.
   */
  private boolean reachesMajority(SiteId member, long nowNanos) {
    PeerState peer = Objects.requireNonNull(services.peers.get(member));
    long otherLinks =
        services.peers.keySet().stream()
            .filter(site -> !site.equals(member))
            .filter(site -> reportedContactAtNanos(peer, site) > nowNanos - UNREACHABLE_AFTER_NANOS)
            .count();
    // The member also has its own vote and this node's.
    return otherLinks + 2 > services.config.members().size() / 2;
  }

  /**
   * Returns when the peer last heard from the site, on this process's clock, or {@link
   * LeaseClock#NEVER} if its view shows no link.
   */
  private static long reportedContactAtNanos(PeerState peer, SiteId site) {
    return peer.view().stream()
        .flatMap(view -> view.links().stream())
        .filter(link -> link.peer().equals(site) && link.up() && link.ageMillis() >= 0)
        .findFirst()
        .map(link -> peer.lastContactAtNanos() - link.ageMillis() * 1_000_000)
        .orElse(LeaseClock.NEVER);
  }
}
