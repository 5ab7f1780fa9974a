package dev.mpp.core.service.replication;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.BlockingFact;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.QuorumConnectivity;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.SemiSyncAssignment;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.settings.Regions;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the single replica that sends semi-sync ACKs to the local ACTIVE server when the service
 * has more than two servers (R19).
 *
 * <p>A commit completes on the first ACK, so only one replica may acknowledge. This site publishes
 * the assignment in its view, and the replica's site enables ACKs for one connection. No replica
 * acknowledges without an assignment or resumes by itself.
 *
 * <p>The selector picks a replica of the best {@link Suitability} that has nearly caught up and
 * whose site has just sent a view. It prefers replicas in this site's region, then those that are
 * not in their hold-down, then direct replicas of the ACTIVE server, then higher site priority,
 * then a shorter round trip. It waits briefly for such a replica before it tries the next {@link
 * Rank}. The assignment lasts until a replica at another site has a better rank or is much nearer.
 *
 * <p>An assignment references the newest view of the replica's site. That site executes it once, at
 * most {@link #validityNanos} after creating the view. An unconfirmed assignment may take effect
 * until then, so no other replica joins the in-sync set earlier.
 *
 * <p>Event-loop thread only.
 */
public final class SemiSyncReplicaSelector {
  /** How long an assignment is valid between nearby sites. */
  public static final long BASE_VALIDITY_NANOS = 2_000_000_000L;

  /** Added to a command's budget to allow for thread startup and clock drift. */
  private static final long SLACK_NANOS = 500_000_000L;

  /**
   * The round trips before an I/O thread receives the binary log: TCP, TLS, login and a dozen
   * statements.
   */
  private static final int CONNECT_ROUND_TRIPS = 30;

  private static final long MAX_ROUND_TRIP_NANOS = 400_000_000L;

  /**
   * Short enough to try a second replica before blocked commits fall back to asynchronous
   * replication.
   */
  private static final long BLOCKED_ASSIGNMENT_TIMEOUT_NANOS = 1_500_000_000L;

  /**
   * While commits are blocked, how long to wait for a view from a more suitable site. A running
   * site sends one by then.
   */
  private static final long BLOCKED_VIEW_WAIT_NANOS = 750_000_000L;

  /**
   * While no commits are blocked, how long to wait for a confirmation or for a remote replica to
   * catch up.
   */
  private static final long ASSIGNMENT_TIMEOUT_NANOS = 4_000_000_000L;

  /** Leaves time to assign another replica before strict mode fences the server. */
  private static final long MAX_STRICT_ASSIGNMENT_TIMEOUT_NANOS = 7_000_000_000L;

  /**
   * How long a more suitable replica must have been available before it replaces the assigned one.
   */
  private static final long REPLACEMENT_DELAY_NANOS = 2_000_000_000L;

  /** Leaves time to move the ACKs into this site's region within 10 s. */
  private static final long MAX_REGIONAL_REPLACEMENT_DELAY_NANOS = 6_000_000_000L;

  /**
   * Long, because every failed attempt leaves no replica in the in-sync set for several seconds.
   */
  private static final long UNRESPONSIVE_PENALTY_NANOS = 300_000_000_000L;

  /**
   * The penalties for the first consecutive failures of a replica in this site's region. They are
   * shorter, because every commit crosses regions meanwhile.
   */
  private static final List<Long> REGIONAL_PENALTIES_NANOS = List.of(0L, 30_000_000_000L);

  /** A replacement interrupts the in-sync set, so a brief change of latency must not cause one. */
  private static final long NEARER_REPLACEMENT_DELAY_NANOS = 60_000_000_000L;

  /** The least gain in round-trip time that decides between equal candidates. */
  private static final DistanceGain GAIN_TO_PREFER = new DistanceGain(2_000, 0.2);

  /** The least gain for which a working replica is replaced. */
  private static final DistanceGain GAIN_TO_REPLACE = new DistanceGain(5_000, 0.4);

  /** A reduction of the round-trip time, both absolute and as a share of the longer time. */
  private record DistanceGain(long micros, double share) {
    boolean isReached(long nearMicros, long farMicros) {
      return nearMicros >= 0 && farMicros - nearMicros >= Math.max(micros, share * farMicros);
    }
  }

  private static final SemiSyncBackoff NEVER_FAILED = new SemiSyncBackoff();

  /** Covers stopping and starting both threads and connecting to the source. */
  static final long CHANGE_SOURCE_BUDGET_NANOS = 4_000_000_000L;

  /** The most transactions that a replica may lack and still count as nearly caught up. */
  static final long MAX_LAG_TRANSACTIONS = 5_000;

  /** The benefit of a replica having every acknowledged commit, best first. */
  private enum Suitability {
    /** A planned switchover is waiting for the replica's site. */
    SWITCHOVER_TARGET,
    /** The replica could take over if this site is lost. */
    FAILOVER_TARGET,
    /**
     * The replica could replace the ACTIVE server, but its site has no quorum if this site is lost.
     */
    NO_QUORUM_WITHOUT_THIS_SITE,
    /** The commits would survive the loss of this site, but the replica cannot be promoted. */
    REMOTE_COPY_ONLY,
    /** The commits would survive only the loss of the ACTIVE server, or the replica has failed. */
    LOCAL_OR_FAILED
  }

  /**
   * Orders replicas, best first. The region decides only between equally suitable replicas, so a
   * distant replica that can take over precedes a nearby one that cannot.
   *
   * @param outsideRegion whether this site has a region and the replica's site is not in it
   */
  private record Rank(Suitability suitability, boolean outsideRegion) implements Comparable<Rank> {
    private static final Comparator<Rank> BEST_FIRST =
        Comparator.comparing(Rank::suitability).thenComparing(Rank::outsideRegion);

    @Override
    public int compareTo(Rank other) {
      return BEST_FIRST.compare(this, other);
    }
  }

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final SiteMaintenanceRegistry siteMaintenance;
  private final ServiceOwnership ownership;
  private final ServerDirectory directory;
  private final ConsistencyRiskTracker riskTracker;
  private final PlannedReplacement replacement;

  /**
   * Keyed by server address, and by site for the site's last server that failed without
   * explanation.
   */
  private final Map<Object, SemiSyncBackoff> backoffs = new HashMap<>();

  /** Until when a replica that did not confirm an assignment may not displace a remote replica. */
  private final Map<ServerAddress, Long> penalizedUntilNanos = new HashMap<>();

  /** How many assignments in a row each replica has not confirmed. */
  private final Map<ServerAddress, Integer> expiredAssignments = new HashMap<>();

  private @Nullable SemiSyncAssignment assignment;
  private long assignedAtNanos = LeaseClock.NEVER;
  private boolean confirmed;
  private @Nullable ServerAddress unconfirmedReplica;
  private long unconfirmedAssignedAtNanos = LeaseClock.NEVER;
  private long longestBudgetNanos = CHANGE_SOURCE_BUDGET_NANOS;
  private long betterReplicaSinceNanos = LeaseClock.NEVER;
  private long nearerReplicaSinceNanos = LeaseClock.NEVER;

  public SemiSyncReplicaSelector(ServiceContext context, ConsistencyRiskTracker riskTracker) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.siteMaintenance = context.siteMaintenance();
    this.ownership = context.ownership();
    this.directory = context.directory();
    this.riskTracker = riskTracker;
    this.replacement = new PlannedReplacement(directory, context.journal());
  }

  PlannedReplacement plannedReplacement() {
    return replacement;
  }

  /** Returns the replicas whose I/O threads are to stay stopped, to publish in this site's view. */
  public List<ServerAddress> stoppedReplicas() {
    return replacement.stoppedReplicas();
  }

  /** Returns the lease holder's {@link #stoppedReplicas}; empty if that site is unreachable. */
  public List<ServerAddress> activeSiteStoppedReplicas(StepContext step) {
    SiteId holder = lease.entry().holder().orElse(topology.localSite());
    return holder.equals(topology.localSite())
        ? stoppedReplicas()
        : directory.peerPool(holder, step).map(PoolView::stoppedReplicas).orElse(List.of());
  }

  /** Returns the assignment to publish in this site's view. */
  public Optional<SemiSyncAssignment> currentAssignment() {
    return Optional.ofNullable(assignment);
  }

  /** Returns whether the assigned replica has been seen acknowledging since it was assigned. */
  boolean isConfirmed() {
    return confirmed;
  }

  /**
   * Returns the instant after which no other replica can start acknowledging because of an earlier
   * assignment, or {@link LeaseClock#NEVER} if there is nothing to wait for.
   */
  long exclusiveFromNanos() {
    return assignment == null || assignment.server().equals(unconfirmedReplica)
        ? LeaseClock.NEVER
        : unconfirmedExpiryNanos();
  }

  /**
   * Returns the monotonic time after which an unconfirmed semi-sync replica assignment can no
   * longer take effect.
   */
  private long unconfirmedExpiryNanos() {
    return unconfirmedAssignedAtNanos
        + validityNanos(longestBudgetNanos)
        + longestBudgetNanos
        + SLACK_NANOS;
  }

  /**
   * Returns how long after its referenced view an assignment may be executed. The time grows with
   * the budget, because a distant server may still be connecting for the previous command.
   */
  static long validityNanos(long budgetNanos) {
    return BASE_VALIDITY_NANOS + Math.max(0, budgetNanos - CHANGE_SOURCE_BUDGET_NANOS);
  }

  /**
   * Returns the time allowed for a replication connection between this site and the given site,
   * based on the round-trip time.
   */
  public static long connectBudgetNanos(SiteId site, StepContext step) {
    return CHANGE_SOURCE_BUDGET_NANOS + connectLatencyNanos(site, step);
  }

  /**
   * Returns the part of a replication connection's budget that covers network round trips to the
   * given site.
   */
  public static long connectLatencyNanos(SiteId site, StepContext step) {
    long roundTripNanos =
        step.reachablePeer(site).map(peer -> Math.max(0, peer.rttMicros())).orElse(0L) * 1_000;
    return CONNECT_ROUND_TRIPS * Math.min(roundTripNanos, MAX_ROUND_TRIP_NANOS);
  }

  /** Treats the replica that the lease store names as assigned and confirmed. */
  void adoptInSyncReplica(RelayLogId relayLog) {
    if (assignment == null
        || !relayLog.belongsTo(assignment.server())
        || !assignment.acknowledges()) {
      assignment =
          new SemiSyncAssignment(
              ServerAddress.parse(relayLog.server()), true, SiteView.ViewId.NONE, 0);
    }
    confirmed = true;
  }

  /**
   * Records an assignment that was not confirmed and may still take effect.
   *
   * @param server null if the replica is unknown
   */
  public void recordUnconfirmedAssignment(@Nullable ServerAddress server, long assignedAtNanos) {
    boolean onlyOutstanding =
        assignedAtNanos >= unconfirmedExpiryNanos() || Objects.equals(server, unconfirmedReplica);
    unconfirmedReplica = onlyOutstanding ? server : null;
    unconfirmedAssignedAtNanos = Math.max(unconfirmedAssignedAtNanos, assignedAtNanos);
  }

  /**
   * Replaces the current assignment and publishes it immediately.
   *
   * @param sendAcks true to make the server the semi-sync replica; false to stop its I/O thread
   */
  void assign(ServerObservation server, boolean sendAcks, StepContext step) {
    SiteView.ViewId seenView =
        step.reachablePeer(server.site())
            .map(peer -> peer.newestViewReceivedBy(step.nowNanos()))
            // A local replica has no peer view, so use a unique ID.
            .orElseGet(() -> new SiteView.ViewId("", commandIds.next()));
    withdrawAssignment();
    assignment =
        new SemiSyncAssignment(
            server.address(), sendAcks, seenView, connectBudgetNanos(server.site(), step));
    longestBudgetNanos =
        Math.max(
            assignment.budgetNanos(),
            step.nowNanos() < unconfirmedExpiryNanos() ? longestBudgetNanos : 0);
    assignedAtNanos = step.nowNanos();
    replacement.onAssigned(server.address());
    step.emit(new SiteCommand.PublishSnapshot());
  }

  void withdrawAssignment() {
    if (assignment != null && assignment.acknowledges() && !confirmed) {
      recordUnconfirmedAssignment(assignment.server(), assignedAtNanos);
    }
    assignment = null;
    confirmed = false;
    nearerReplicaSinceNanos = LeaseClock.NEVER;
  }

  /**
   * Confirms the pending assignment, or withdraws it after its timeout.
   *
   * @param ackingReplica the assigned replica, if it is acknowledging
   * @param commitsBlocked whether commits are waiting for an ACK; shortens the timeout
   * @param strict whether strict mode fences the server if no replica takes over
   * @return true only on the call that confirms the assignment
   */
  boolean confirmOrExpireAssignment(
      Optional<ServerObservation> ackingReplica,
      boolean commitsBlocked,
      boolean strict,
      StepContext step) {
    if (assignment == null || confirmed) {
      return false;
    }
    confirmed =
        ackingReplica.filter(replica -> replica.polledAfterNanos() >= assignedAtNanos).isPresent();
    penalizedUntilNanos.remove(assignment.server());
    if (confirmed) {
      expiredAssignments.remove(assignment.server());
    }

    long distanceAllowanceNanos = 2 * (assignment.budgetNanos() - CHANGE_SOURCE_BUDGET_NANOS);
    long timeoutNanos =
        strict && commitsBlocked
            ? Math.min(assignment.budgetNanos(), MAX_STRICT_ASSIGNMENT_TIMEOUT_NANOS)
            : (commitsBlocked ? BLOCKED_ASSIGNMENT_TIMEOUT_NANOS : ASSIGNMENT_TIMEOUT_NANOS)
                + distanceAllowanceNanos;
    if (!confirmed && step.nowNanos() - assignedAtNanos >= timeoutNanos) {
      penalize(assignment.server(), step);
      onReplicaLost(true, step);
    }
    return confirmed;
  }

  private void penalize(ServerAddress replica, StepContext step) {
    int failures = expiredAssignments.merge(replica, 1, Integer::sum);
    boolean inRegion =
        topology
            .otherSites()
            .filter(site -> topology.config().regions().areInSameRegion(site, topology.localSite()))
            .anyMatch(
                site -> topology.service().pools().getOrDefault(site, List.of()).contains(replica));
    long penaltyNanos =
        inRegion && failures <= REGIONAL_PENALTIES_NANOS.size()
            ? REGIONAL_PENALTIES_NANOS.get(failures - 1)
            : UNRESPONSIVE_PENALTY_NANOS;
    penalizedUntilNanos.put(replica, step.nowNanos() + penaltyNanos);
  }

  /**
   * Withdraws the assignment of a replica that is not acknowledging and starts its backoff. It may
   * be assigned again after a later healthy poll.
   *
   * @param unexplained whether the replica appears healthy; the link to its site may then be
   *     broken, so other replicas go first
   */
  void onReplicaLost(boolean unexplained, StepContext step) {
    SemiSyncAssignment previous = assignment;
    withdrawAssignment();
    ServerObservation server =
        previous == null
            ? null
            : directory
                .findObservation(replica -> replica.address().equals(previous.server()), step)
                .orElse(null);
    if (server != null) {
      if (server.pollFailure().filter(PollFailure::indicatesServerDown).isPresent()) {
        // A down server is detected immediately and hardly blocks commits.
        backoffs.remove(server.address());
      }
      SemiSyncBackoff backoff =
          backoffs.computeIfAbsent(server.address(), n -> new SemiSyncBackoff());

      backoff.recordFailure(unexplained ? 2 : 1, step.nowNanos());
      if (unexplained && server.isReachable() && !server.site().equals(topology.localSite())) {
        backoffs.put(server.site(), backoff);
      }
    }
  }

  /**
   * Asks the in-sync replica to stop receiving from an ACTIVE server that cannot be fenced. No
   * further commit is then acknowledged, and the replica's position is final.
   */
  void requestIoThreadStop(ServerObservation inSyncReplica, StepContext step) {
    boolean alreadyRequested =
        assignment != null
            && !assignment.acknowledges()
            && step.nowNanos() - assignedAtNanos < BASE_VALIDITY_NANOS;
    if (!alreadyRequested && inSyncReplica.isIoThreadStarted()) {
      assign(inSyncReplica, false, step);
    }
  }

  /**
   * Returns the lease holder's semi-sync assignment: this site's own, or the one in the holder's
   * recent view.
   */
  public Optional<SiteView.SemiSyncAssignment> activeSiteAssignment(StepContext step) {
    SiteId holder = lease.entry().holder().orElse(topology.config().localSite());
    return holder.equals(topology.config().localSite())
        ? currentAssignment()
        : directory.peerPool(holder, step).flatMap(PoolView::assignment);
  }

  // Candidate selection

  /** Returns the replicas that could acknowledge now or after catching up, best first. */
  List<ServerObservation> rankedCandidates(ServerAddress active, StepContext step) {
    List<ServerObservation> candidates = findCandidates(active, step);
    // A rank needs a search of the links between all sites, so it is computed only once.
    Map<ServerObservation, Rank> ranks = new IdentityHashMap<>();
    return candidates.stream()
        .sorted(
            Comparator.comparing(
                    (ServerObservation replica) ->
                        ranks.computeIfAbsent(replica, r -> rank(r, step)))
                .thenComparing(ServerObservation::admitted)
                .thenComparingInt(
                    replica -> backoffFor(replica.address()).consecutiveFailures(step.nowNanos()))
                .thenComparing(replica -> !replica.requireFacts().hasSource(active))
                .thenComparingInt(replica -> -topology.config().priority(replica.site()))
                .thenComparingLong(replica -> countNearer(candidates, replica, step)))
        .toList();
  }

  private long countNearer(
      List<ServerObservation> candidates, ServerObservation replica, StepContext step) {
    return candidates.stream()
        .filter(other -> isNearerEqual(other, replica, GAIN_TO_PREFER, step))
        .count();
  }

  /** Returns whether the first replica is nearer, and has the same rank and priority. */
  private boolean isNearerEqual(
      ServerObservation near, ServerObservation far, DistanceGain gain, StepContext step) {
    return gain.isReached(roundTripMicros(near, step), roundTripMicros(far, step))
        && topology.config().priority(near.site()) == topology.config().priority(far.site())
        && rank(near, step).equals(rank(far, step));
  }

  /** Returns the round-trip time to the replica's site; -1 if it is local or unknown. */
  private static long roundTripMicros(ServerObservation replica, StepContext step) {
    return step.reachablePeer(replica.site()).map(PeerState::rttMicros).orElse(-1L);
  }

  private List<ServerObservation> findCandidates(ServerAddress active, StepContext step) {
    return directory.allObservations(step).stream()
        .filter(
            replica -> isAssignable(replica, step.nowNanos()) && !replica.address().equals(active))
        .filter(
            replica ->
                replica.requireFacts().isReadOnly()
                    && riskTracker.consistencyRisks(replica).isEmpty())
        .filter(
            replica ->
                !ownership.isPaused()
                    || DesiredReplication.canResumeFrom(
                        replica.requireFacts(),
                        active,
                        stoppedReplicas().contains(replica.address())))
        .toList();
  }

  /**
   * Returns whether a replica at the site would be assigned now if a switchover were waiting for
   * that site.
   */
  public boolean wouldAssignAtSite(SiteId site, StepContext step) {
    return directory.observationsAt(site, step).stream()
        .anyMatch(
            replica ->
                isAssignable(replica, step.nowNanos())
                    && !replica.admitted()
                    && !isPenalized(replica, step.nowNanos())
                    && suitability(replica, step) != Suitability.REMOTE_COPY_ONLY);
  }

  /**
   * Returns whether the replica may become the semi-sync replica now: it is a reachable potential
   * successor, and neither it nor its site is in backoff.
   */
  private boolean isAssignable(ServerObservation replica, long nowNanos) {
    return replica.isPotentialSuccessor()
        && replica.isReachable()
        && backoffFor(replica.address()).isRetryDue(nowNanos)
        && backoffFor(replica.site()).isRetryDue(nowNanos);
  }

  private boolean isPenalized(ServerObservation replica, long nowNanos) {
    return nowNanos < penalizedUntilNanos.getOrDefault(replica.address(), LeaseClock.NEVER);
  }

  /** Clears the penalties, because an operator may have fixed the unresponsive replicas. */
  public void clearPenalties() {
    penalizedUntilNanos.clear();
    expiredAssignments.clear();
  }

  private Rank rank(ServerObservation replica, StepContext step) {
    Suitability suitability = suitability(replica, step);
    Regions regions = topology.config().regions();
    return new Rank(
        suitability,
        suitability != Suitability.LOCAL_OR_FAILED
            && regions.regionOf(topology.localSite()).isPresent()
            && !regions.areInSameRegion(topology.localSite(), replica.site()));
  }

  /**
   * Ranks a candidate for semi-sync replica by whether its site could take over if this site were
   * lost.
   */
  private Suitability suitability(ServerObservation replica, StepContext step) {
    if (replica.site().equals(topology.localSite()) || replica.isExcludedAsFailed()) {
      return Suitability.LOCAL_OR_FAILED;
    }
    boolean promotable =
        siteMaintenance.find(replica.site()).isEmpty()
            && replica.facts().filter(SemiSyncReplicaSelector::canBePromoted).isPresent()
            && directory
                .peerPool(replica.site(), step)
                .filter(pool -> pool.blockersFor(PromotionPurpose.SEMI_SYNC_REPLICA).isEmpty())
                .stream()
                .flatMap(pool -> pool.servers().stream())
                .filter(server -> server.address().equals(replica.address()))
                .anyMatch(
                    server -> server.blockersFor(PromotionPurpose.SEMI_SYNC_REPLICA).isEmpty());
    boolean isSwitchoverTarget =
        !replica.admitted()
            && lease
                .entry()
                .switchover()
                .filter(switchover -> switchover.target().equals(replica.site()))
                .isPresent();
    if (!promotable
        || isSwitchoverTarget
        // With a single other site, the quorum is the same for all replicas.
        || topology.service().pools().size() < 3) {
      return !promotable
          ? Suitability.REMOTE_COPY_ONLY
          : isSwitchoverTarget ? Suitability.SWITCHOVER_TARGET : Suitability.FAILOVER_TARGET;
    }
    QuorumConnectivity connectivity =
        new QuorumConnectivity(
            topology.config().members().keySet(),
            member -> step.reachablePeer(member).flatMap(PeerState::view));
    boolean keepsQuorum =
        connectivity.isMajority(
            connectivity.largestConnectedGroup(
                Set.of(topology.localSite()), Set.of(replica.site())));
    return keepsQuorum ? Suitability.FAILOVER_TARGET : Suitability.NO_QUORUM_WITHOUT_THIS_SITE;
  }

  private static boolean canBePromoted(ServerFacts facts) {
    return facts.deadManWorking()
        && facts.vitals().unwritableReason().isEmpty()
        && BlockingFact.findIn(facts).isEmpty();
  }

  private SemiSyncBackoff backoffFor(Object serverOrSite) {
    return backoffs.getOrDefault(serverOrSite, NEVER_FAILED);
  }

  /**
   * Returns the replica to assign now, or empty if none is ready or a more suitable one may be
   * ready soon.
   *
   * @param unacknowledgedSinceNanos since when no replica has been acknowledging
   */
  Optional<ServerObservation> selectNext(
      ServerAddress active,
      ServerFacts activeFacts,
      long unacknowledgedSinceNanos,
      StepContext step) {
    long waitForBestNanos =
        activeFacts.semiSync().sourceEnabled() ? BLOCKED_VIEW_WAIT_NANOS : ASSIGNMENT_TIMEOUT_NANOS;
    List<ServerObservation> candidates = rankedCandidates(active, step);
    Optional<ServerObservation> stopped = replacement.findNextStopped(candidates);
    if (stopped.isPresent()) {
      return stopped.filter(_ -> !replacement.isFormerReplicaStopping(candidates, step.nowNanos()));
    }
    for (ServerObservation replica : candidates) {
      boolean isLocal = replica.site().equals(topology.localSite());
      if (!rank(replica, step).equals(rank(candidates.getFirst(), step))
          && step.nowNanos() - unacknowledgedSinceNanos < waitForBestNanos) {
        break;
      }
      // The nearest site's next view is imminent. Blocked commits do not wait for it.
      if (!activeFacts.semiSync().sourceEnabled()
          && step.nowNanos() - unacknowledgedSinceNanos < BLOCKED_VIEW_WAIT_NANOS
          && isNearerEqual(candidates.getFirst(), replica, GAIN_TO_PREFER, step)) {
        break;
      }
      if ((isLocal || replica.receivedAtNanos() >= unacknowledgedSinceNanos)
          && replica.polledAfterNanos() >= backoffFor(replica.address()).lastFailureAtNanos()
          && (topology.managesReplication() || topology.isDirectSourceOf(active, replica))
          && !isOrReplicatesFromErrantServer(replica, active, activeFacts, step)
          && isNearlyCaughtUp(replica, activeFacts)) {
        return Optional.of(replica);
      }
    }
    return Optional.empty();
  }

  private boolean isOrReplicatesFromErrantServer(
      ServerObservation replica, ServerAddress active, ServerFacts activeFacts, StepContext step) {
    return !activeFacts.executed().contains(replica.requireFacts().significantExecuted())
        && directory
            .findObservation(
                server ->
                    (server.address().equals(replica.address()) || replica.hasSource(server))
                        && server.isReachable()
                        && mayBeErrant(server.requireFacts(), active, activeFacts),
                step)
            .isPresent();
  }

  /**
   * Returns whether a server that has not resumed replication has transactions that the ACTIVE
   * server lacks. Its site needs several polls to fail such a server, but would not start it.
   */
  private static boolean mayBeErrant(
      ServerFacts replica, ServerAddress active, ServerFacts activeFacts) {
    return !replica.isReplicating()
        && !DesiredReplication.canResumeFrom(replica, active, false)
        && !activeFacts.executed().contains(replica.significantExecuted());
  }

  /**
   * Returns whether the replica lacks only a few transactions. Sequence numbers skipped by a
   * promotion do not count.
   */
  private static boolean isNearlyCaughtUp(ServerObservation replica, ServerFacts active) {
    return active
            .executed()
            .transactionsMissingFrom(replica.requireFacts().executedOrReceived())
            .count()
        <= MAX_LAG_TRANSACTIONS;
  }

  /**
   * Begins or advances a {@link PlannedReplacement}. It begins when a replica of a better rank has
   * been available for {@link #REPLACEMENT_DELAY_NANOS}, or a much nearer one for {@link
   * #NEARER_REPLACEMENT_DELAY_NANOS}.
   *
   * @return whether the successor is ready, so that the assigned replica is to be dropped
   */
  boolean prepareReplacement(
      Optional<ServerObservation> assigned,
      ServerAddress active,
      ServerFacts activeFacts,
      StepContext step) {
    if (replacement.isInProgress()) {
      replacement.update(rankedCandidates(active, step), activeFacts, step);
      return replacement.isPrepared();
    }
    Optional<ServerObservation> better =
        assigned
            .filter(_ -> confirmed)
            .flatMap(replica -> findBetterReplica(rank(replica, step), active, activeFacts, step));
    betterReplicaSinceNanos =
        LeaseClock.trackTrueSince(better.isPresent(), betterReplicaSinceNanos, step.nowNanos());
    Optional<ServerObservation> nearer =
        assigned
            .filter(_ -> confirmed && better.isEmpty())
            .flatMap(replica -> findNearerReplica(replica, active, activeFacts, step));
    nearerReplicaSinceNanos =
        LeaseClock.trackTrueSince(nearer.isPresent(), nearerReplicaSinceNanos, step.nowNanos());
    if (better.isPresent()
        && step.nowNanos() - betterReplicaSinceNanos
            >= replacementDelayNanos(assigned.orElseThrow(), better.get(), step)) {
      betterReplicaSinceNanos = LeaseClock.NEVER;
      replacement.begin(better.get().address(), step);
    } else if (nearer.isPresent()
        && step.nowNanos() - nearerReplicaSinceNanos >= NEARER_REPLACEMENT_DELAY_NANOS) {
      nearerReplicaSinceNanos = LeaseClock.NEVER;
      replacement.begin(nearer.get().address(), step);
    }
    return false;
  }

  /**
   * Returns how long the better replica must have been available. After a handover, no successor
   * can join the in-sync set for some seconds, so a change that only shortens commits waits.
   */
  private long replacementDelayNanos(
      ServerObservation current, ServerObservation better, StepContext step) {
    boolean couldNotJoinYet =
        step.nowNanos() < unconfirmedExpiryNanos() && !better.address().equals(unconfirmedReplica);
    return couldNotJoinYet && suitability(current, step) == suitability(better, step)
        ? MAX_REGIONAL_REPLACEMENT_DELAY_NANOS
        : REPLACEMENT_DELAY_NANOS;
  }

  /** A replica that is slow to apply is passed over, because it would lengthen a failover. */
  private Optional<ServerObservation> findNearerReplica(
      ServerObservation current, ServerAddress active, ServerFacts activeFacts, StepContext step) {
    if (topology.service().pools().size() < 3
        || lease.entry().switchover().isPresent()
        || ownership.isPaused()
        || !isAnySiteMuchNearerThan(current, step)) {
      return Optional.empty();
    }
    return findSuccessors(rank(current, step), active, activeFacts, step)
        .filter(replica -> isNearerEqual(replica, current, GAIN_TO_REPLACE, step))
        .filter(replica -> !hasSlowBacklog(replica, step))
        .findFirst();
  }

  private boolean isAnySiteMuchNearerThan(ServerObservation current, StepContext step) {
    long currentMicros = roundTripMicros(current, step);
    return topology
        .otherSites()
        .flatMap(site -> step.reachablePeer(site).stream())
        .anyMatch(peer -> GAIN_TO_REPLACE.isReached(peer.rttMicros(), currentMicros));
  }

  private boolean hasSlowBacklog(ServerObservation replica, StepContext step) {
    return directory.peerPool(replica.site(), step).stream()
        .flatMap(pool -> pool.servers().stream())
        .anyMatch(view -> view.address().equals(replica.address()) && view.backlog().isSlow());
  }

  private Optional<ServerObservation> findBetterReplica(
      Rank current, ServerAddress active, ServerFacts activeFacts, StepContext step) {
    Suitability best =
        lease.entry().switchover().isPresent()
            ? Suitability.SWITCHOVER_TARGET
            : Suitability.FAILOVER_TARGET;
    if (current.compareTo(new Rank(best, false)) <= 0 || ownership.isPaused()) {
      return Optional.empty();
    }
    return findSuccessors(current, active, activeFacts, step)
        .filter(replica -> rank(replica, step).compareTo(current) < 0)
        .findFirst();
  }

  /** Returns the replicas that a planned replacement could assign now, best first. */
  private Stream<ServerObservation> findSuccessors(
      Rank current, ServerAddress active, ServerFacts activeFacts, StepContext step) {
    boolean currentIsRemote = current.suitability() != Suitability.LOCAL_OR_FAILED;
    return rankedCandidates(active, step).stream()
        .filter(
            replica ->
                topology.isDirectSourceOf(active, replica)
                    || (topology.managesReplication() && currentIsRemote))
        // A server in its hold-down displaces a working remote replica only from another region.
        .filter(
            replica ->
                !(currentIsRemote && replica.admitted())
                    || (current.outsideRegion() && !rank(replica, step).outsideRegion()))
        .filter(replica -> !(currentIsRemote && isPenalized(replica, step.nowNanos())))
        .filter(replica -> replacement.isAttemptDue(replica.address(), step.nowNanos()))
        .filter(
            replica ->
                replica.requireFacts().isReplicating() && isNearlyCaughtUp(replica, activeFacts));
  }
}
