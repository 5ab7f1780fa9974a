package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.util.List;
import java.util.Optional;

/**
 * The state that a site publishes to its peers and to operators, on every change and as a
 * heartbeat. A view is only evidence and never grants a role.
 *
 * @param incarnation identifies one run of the site's process
 * @param sequence increases with every view of that process
 * @param configHash the hash of the deployment-wide part of the configuration
 * @param roles the recently changed roles that this site's DNS answers and health checks reflect
 * @param leaseStore the status of the site's copy of the lease store; empty until known
 * @param instance the instance name if the site has two instances, otherwise empty
 * @param passive whether the other instance acts for the site, in which case this view says nothing
 *     about the site's actions
 * @param traffic the site's routers and the holds in force there
 * @param problems the problems of the node itself
 * @param configFile the path of the node's {@code mpp.yml}; empty if it is the default or unknown
 */
@Buildable
public record SiteView(
    SiteId site,
    String incarnation,
    long sequence,
    boolean witness,
    String version,
    String configHash,
    Reach reach,
    List<CheckpointView> checkpoints,
    List<PoolView> pools,
    List<LinkView> links,
    List<RoleView> roles,
    Optional<LeaseStoreReplicaView> leaseStore,
    String instance,
    boolean passive,
    TrafficView traffic,
    List<NodeFault> problems,
    String configFile)
    implements SiteViewBuilder.With {

  public SiteView {
    problems = List.copyOf(problems);
    roles = List.copyOf(roles);
    checkpoints = List.copyOf(checkpoints);
    pools =
        pools instanceof ServiceIndexedList
            ? pools
            : new ServiceIndexedList<>(pools, PoolView::service);
    links = List.copyOf(links);
  }

  /**
   * Returns a copy with the given pools and with the lease store status and node problems, which
   * only the daemon knows.
   */
  public SiteView withPoolsAndNodeState(
      List<PoolView> newPools,
      Optional<LeaseStoreReplicaView> leaseStoreStatus,
      List<NodeFault> nodeProblems) {
    return with().pools(newPools).leaseStore(leaseStoreStatus).problems(nodeProblems).build();
  }

  /**
   * The status of a site's copy of the lease store.
   *
   * @param leader the leader known to the site; empty if unknown
   * @param freshAgeMillis how long before this view the copy was last known to have every committed
   *     entry. Until the site's first proposal is applied it is -1, or the process's age once that
   *     exceeds {@link QuorumConnectivity#STALE_AFTER_MILLIS}
   * @param nonVotingReason a clause that explains why the site cannot vote; empty if it can
   */
  public record LeaseStoreReplicaView(
      String leader, long appliedIndex, long freshAgeMillis, String nonVotingReason) {}

  /**
   * A confirmed ACTIVE role that this site's DNS answers and health checks reflect.
   *
   * @param epoch the epoch in which the holder confirmed it
   */
  public record RoleView(ServiceName service, long epoch) {}

  /**
   * Identifies one view of a site by process and sequence number.
   *
   * @param sequence 0 means no view
   */
  public record ViewId(String incarnation, long sequence) {
    public static final ViewId NONE = new ViewId("", 0);
  }

  /**
   * A request from the lease holder to one replica, executed by the replica's own site (R19).
   *
   * @param acknowledges true if the replica is to send semi-sync ACKs to the ACTIVE server on one
   *     connection; false if it is to stop its I/O thread
   * @param afterView the newest view of the replica's site that the holder had received. The
   *     request is executed once, and only shortly after that view was created
   * @param budgetNanos how long the replica has to comply
   */
  public record SemiSyncAssignment(
      ServerAddress server, boolean acknowledges, ViewId afterView, long budgetNanos) {
    /** Returns whether this request makes the given server the semi-sync replica. */
    public boolean requestsAckFrom(ServerAddress address) {
      return acknowledges && server.equals(address);
    }
  }

  public Optional<PoolView> pool(ServiceName service) {
    return ((ServiceIndexedList<PoolView>) pools).find(service);
  }

  /**
   * A checkpoint and its health.
   *
   * @param spec {@code class:method:target:profile} as configured
   * @param lastWallMillis the wall-clock time of the last result, for display; 0 before the first
   * @param successes consecutive successful probes; 0 after a failure and from older versions
   * @param successAgeMillis the time from the start of the latest of those probes to the creation
   *     of the view, rounded up; 0 if there is none
   */
  public record CheckpointView(
      String spec,
      CheckpointClass kind,
      int consecutiveFailures,
      HealthLevel status,
      long lastWallMillis,
      String message,
      long successes,
      long successAgeMillis) {}

  /**
   * The state of a service's pool at one site.
   *
   * @param status OK or FAIL
   * @param eligible whether the site could take the ACTIVE role now
   * @param reason one sentence on the site's eligibility or current activity
   * @param candidatePosition the executed GTIDs of the server that the site would promote
   * @param progress that server's replication progress, including unapplied transactions; -1
   *     without a candidate
   * @param phase the site's switchover phase; NONE if it is not part of a switchover
   * @param blockers what prevents the site from being ACTIVE, most important first and at most
   *     {@link #MAX_BLOCKERS}. An ACTIVE site has none, except that in a single-site deployment it
   *     lists what blocks its other servers
   * @param assignment the lease holder's current request to a replica
   * @param alerts network problems that affect the service at this site
   * @param losses what past failovers may have lost
   * @param failoverPhase the site's current part in a failover or switchover, if any
   * @param cluster present if the service is a Galera cluster
   * @param stoppedReplicas the replicas whose I/O threads must stay stopped while the lease holder
   *     changes the semi-sync replica (R19)
   * @param failsafe what the site's own servers show about failsafe mode
   */
  @Buildable
  public record PoolView(
      ServiceName service,
      String name,
      HealthLevel status,
      boolean eligible,
      @Initializer(source = Buildable.class, value = "EMPTY") String reason,
      Optional<GtidSet> candidatePosition,
      long progress,
      List<ServerView> servers,
      SwitchoverPhase phase,
      @Initializer(source = List.class, value = "of") List<PromotionBlocker> blockers,
      Optional<SemiSyncAssignment> assignment,
      @Initializer(source = List.class, value = "of") List<NetworkAlert> alerts,
      @Initializer(source = LossEvidence.class, value = "NONE") LossEvidence losses,
      Optional<FailoverPhase> failoverPhase,
      Optional<ClusterView> cluster,
      @Initializer(source = List.class, value = "of") List<ServerAddress> stoppedReplicas,
      @Initializer("DEFAULT_FAILSAFE") FailsafeState failsafe)
      implements PoolViewBuilder.With {
    public static final FailsafeState DEFAULT_FAILSAFE = FailsafeState.NONE;

    /** Blockers beyond this limit are counted but not listed. */
    public static final int MAX_BLOCKERS = 16;

    public PoolView {
      servers = List.copyOf(servers);
      blockers = List.copyOf(blockers);
      alerts = List.copyOf(alerts);
      stoppedReplicas = List.copyOf(stoppedReplicas);
    }

    /** Returns the kind of the service according to the reporting site. */
    public ServiceKind kind() {
      return cluster.isPresent() ? ServiceKind.CLUSTER : ServiceKind.FAILOVER;
    }

    /** Returns the standby that the site would promote, identified by its position. */
    public Optional<ServerView> findCandidate() {
      // Unlike a server's facts, the candidate position reaches peers without its GTID gaps.
      Optional<Long> executed = candidatePosition.map(GtidSet::progress);
      return servers.stream()
          .filter(server -> server.state() == ServerState.STANDBY && server.isPromotable())
          .filter(server -> server.pollFailure().isEmpty() && server.facts().isPresent())
          .filter(
              server -> server.facts().map(facts -> facts.executed().progress()).equals(executed))
          .findFirst();
    }

    /**
     * Returns the admitted server with which the site would take over in an outage, if only that
     * server's hold-down keeps the site from being eligible.
     */
    public Optional<ServerView> findHeldDownSuccessor() {
      List<PromotionBlocker> lasting =
          blockers.stream()
              .filter(blocker -> blocker.kind() != PromotionBlocker.Kind.LEASE_HELD)
              .toList();
      if (lasting.size() != 1 || lasting.getFirst().kind() != PromotionBlocker.Kind.HOLD_DOWN) {
        return Optional.empty();
      }
      return servers.stream()
          .filter(server -> lasting.getFirst().server().equals(Optional.of(server.address())))
          .findFirst();
    }

    /** Returns what rules the site out for the purpose, most important first; empty if nothing. */
    public List<PromotionBlocker> blockersFor(PromotionPurpose purpose) {
      return purpose.findBlockers(this);
    }

    public ApplyBacklog candidateBacklog() {
      return findCandidate().map(ServerView::backlog).orElse(ApplyBacklog.UNREPORTED);
    }

    /** Whether the site reports an alert of that kind. */
    public boolean hasAlert(NetworkAlert.Kind kind) {
      return alerts.stream().anyMatch(alert -> alert.kind() == kind);
    }

    /** Returns the site's alert of that kind. */
    public Optional<NetworkAlert> findAlert(NetworkAlert.Kind kind) {
      return alerts.stream().filter(alert -> alert.kind() == kind).findFirst();
    }

    /** Returns the first alert affecting client access, which rules out a switchover here. */
    public Optional<NetworkAlert> reachProblem() {
      return alerts.stream().filter(alert -> alert.kind().affectsClients()).findFirst();
    }

    /** Returns whether the pool has an ACTIVE server that strict mode does not keep read-only. */
    public boolean isAcceptingWrites() {
      return !isWriteSuspended()
          && servers.stream().anyMatch(server -> server.state() == ServerState.ACTIVE);
    }

    /** Whether strict mode keeps this site's ACTIVE server read-only. */
    public boolean isWriteSuspended() {
      return blockers.stream()
          .anyMatch(blocker -> blocker.kind() == PromotionBlocker.Kind.WRITES_SUSPENDED);
    }

    /** Returns whether the site reports that none of its proposals are committed. */
    public boolean hasLostQuorum() {
      return blockers.stream()
          .anyMatch(blocker -> blocker.kind() == PromotionBlocker.Kind.NO_QUORUM);
    }
  }

  /**
   * The state of one server of a pool.
   *
   * @param consecutiveFailures the number of failed polls in a row; -1 before the first poll
   * @param status the overridden health level if there is one, otherwise {@code measured}
   * @param measured the health level according to the polls
   * @param lastWallMillis the wall-clock time of the last poll, for display; 0 before the first
   * @param skippedPolls poll cycles skipped because the previous poll was still running
   * @param facts the result of the last successful poll
   * @param override the operator's override in force
   * @param pollFailure why the last poll failed; empty after a success and before the first poll
   * @param cause the classification of the last poll
   * @param afterView the lease holder's newest view received before the poll of {@code facts}
   *     began; the facts are newer than anything the holder knew in that view
   * @param backlog what the server must apply before it can be promoted
   * @param admitted whether a failed server waits only for its hold-down, and may meanwhile be the
   *     semi-sync replica and take over in an outage
   * @param blockers what the site's promotion rule holds against this server. Present only where
   *     the pool's blockers do not tell: for the other servers of the ACTIVE site, and for a server
   *     that has just recovered. Always absent from MPP 0.2
   */
  @Buildable
  public record ServerView(
      ServerAddress address,
      ServerType type,
      int consecutiveFailures,
      HealthLevel status,
      HealthLevel measured,
      ServerState state,
      @Initializer(source = Buildable.class, value = "EMPTY") String message,
      long lastWallMillis,
      @Initializer(source = Buildable.class, value = "ZERO_LONG") long skippedPolls,
      Optional<ServerFacts> facts,
      Optional<OverrideView> override,
      Optional<PollFailure> pollFailure,
      HealthCause cause,
      ViewId afterView,
      @Initializer(source = ApplyBacklog.class, value = "UNREPORTED") ApplyBacklog backlog,
      @Initializer(source = Buildable.class, value = "FALSE") boolean admitted,
      Optional<List<PromotionBlocker>> blockers)
      implements ServerViewBuilder.With {

    /** Returns whether the configuration and overrides allow the server to become ACTIVE. */
    public boolean isPromotable() {
      return type != ServerType.READ_ONLY
          && override.filter(view -> !view.settings().allowsPromotion()).isEmpty();
    }

    /** Returns whether the server is ACTIVE or STANDBY. */
    public boolean isInService() {
      return state == ServerState.ACTIVE || state == ServerState.STANDBY;
    }

    /** Returns the Galera status; empty in a failover pool, or if the last poll failed. */
    public Optional<GaleraStatus> galera() {
      return facts.flatMap(ServerFacts::galera).filter(_ -> pollFailure.isEmpty());
    }

    /** Returns whether MPP rejects a usable Galera member because it is part of another cluster. */
    public boolean isOutsideCluster() {
      return galera().filter(GaleraStatus::isUsable).isPresent() && consecutiveFailures > 0;
    }

    /** Returns the assessment of a Galera member that answered its last poll; otherwise NONE. */
    public GaleraStatus.Assessment galeraAssessment() {
      return galera().map(GaleraStatus::assessment).orElse(GaleraStatus.Assessment.NONE);
    }

    /**
     * Returns whether an override keeps the server in a failed state, as {@code mpp rejoin
     * --reseed} does while it runs.
     */
    public boolean isForcedFailed() {
      return override
          .flatMap(view -> view.settings().state())
          .filter(ServerState::isFailed)
          .isPresent();
    }

    /** See {@link OverrideView#holdPurpose}. */
    public Optional<HoldPurpose> holdPurpose() {
      return override.flatMap(OverrideView::holdPurpose);
    }

    /** See {@link OverrideView#isSeeding}. */
    public boolean isSeeding() {
      return override.filter(OverrideView::isSeeding).isPresent();
    }

    /** Returns what rules this server out for the purpose; empty if nothing. */
    public List<PromotionBlocker> blockersFor(PromotionPurpose purpose) {
      return purpose.findBlockers(this);
    }

    /**
     * Returns whether the server's last promotion failed. A failover still tries the server, but a
     * policy-driven switchover does not.
     */
    public boolean hasFailedPromotion() {
      return cause.kind() == HealthCause.Kind.PROMOTION_FAILED;
    }

    /**
     * Returns whether the server is known to be serving as ACTIVE although its site cannot poll it.
     */
    public boolean isServingUnpolled() {
      return state == ServerState.ACTIVE
          && cause.kind() == HealthCause.Kind.UNREACHABLE_BUT_SERVING;
    }

    /**
     * Returns whether the server has neither answered a poll since its node started nor shown that
     * it is down. The first polls of a starting node can time out although the server is healthy.
     */
    public boolean isAwaitingFirstAnswer() {
      return state == ServerState.UNKNOWN
          && facts.isEmpty()
          && override.isEmpty()
          && pollFailure().filter(PollFailure::indicatesServerDown).isEmpty();
    }

    /** Returns whether the server is ACTIVE and would stay writable if its site's node died. */
    public boolean isActiveWithoutDeadMan() {
      // A server that stops or restarts shows no switch for a moment, but is not writable either.
      return state == ServerState.ACTIVE
          && pollFailure.filter(PollFailure::indicatesServerDown).isEmpty()
          && facts
              .filter(polled -> !polled.isReadOnly())
              .filter(polled -> !polled.deadManWorking() && polled.galera().isEmpty())
              .isPresent();
    }
  }

  /**
   * An operator's override of a server, with its expiry.
   *
   * @param untilWallMillis the wall-clock expiry, for display; 0 if the override lasts until it is
   *     removed
   * @param requestedBy the operator's name as reported by the client
   * @param holdPurpose present if one of MPP's commands holds the server in a failed state
   */
  public record OverrideView(
      ServerOverride settings,
      long untilWallMillis,
      String requestedBy,
      String reason,
      Optional<HoldPurpose> holdPurpose) {
    public OverrideView {
      if (settings.state().filter(ServerState::isFailed).isEmpty()) {
        holdPurpose = Optional.empty();
      }
    }

    /** Creates an operator's own override, which has no hold purpose. */
    public OverrideView(
        ServerOverride settings, long untilWallMillis, String requestedBy, String reason) {
      this(settings, untilWallMillis, requestedBy, reason, Optional.empty());
    }

    /** Returns whether the server is held until it has been added or reseeded. */
    public boolean isSeeding() {
      return holdPurpose().filter(purpose -> purpose != HoldPurpose.REMOVE).isPresent();
    }
  }

  /**
   * The state of the stream to one peer, as seen by this site.
   *
   * @param rttMicros the median round-trip time of the recent echoes; -1 if unknown
   * @param ageMillis the time since the peer's last message; -1 if there was none
   * @param afterView the peer's newest view, received at least {@code ageMillis} ago
   * @param handshakeFailure why the link is down although the peer answers
   */
  @Buildable
  public record LinkView(
      SiteId peer,
      boolean up,
      long rttMicros,
      long ageMillis,
      ViewId afterView,
      Optional<Problem> handshakeFailure)
      implements LinkViewBuilder.With {
    /** Creates a link without a handshake failure. */
    public LinkView(SiteId peer, boolean up, long rttMicros, long ageMillis, ViewId afterView) {
      this(peer, up, rttMicros, ageMillis, afterView, Optional.empty());
    }
  }

  /** Returns why this site cannot connect to the peer although the peer answers. */
  public Optional<Problem> findHandshakeFailure(SiteId peer) {
    return links.stream()
        .filter(link -> link.peer().equals(peer))
        .flatMap(link -> link.handshakeFailure().stream())
        .findFirst();
  }
}
