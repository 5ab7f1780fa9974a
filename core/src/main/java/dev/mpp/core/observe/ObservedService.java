package dev.mpp.core.observe;

import static dev.mpp.core.model.MppCommand.mpp;
import static dev.mpp.core.text.ElapsedTime.formatNanosAsSeconds;

import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.ObserverContext;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.PoolHealth;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.event.SuccessorRanking.Drawbacks;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.BlockingFact;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.PoolState.LastPoll;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.ActivePositionHistory;
import dev.mpp.core.service.consistency.DataAtRiskEstimator;
import dev.mpp.core.service.consistency.FirstActiveSelector;
import dev.mpp.core.service.consistency.PositionComparison;
import dev.mpp.core.service.consistency.WritableServers;
import dev.mpp.core.service.eligibility.BlockerCollector;
import dev.mpp.core.service.health.PollEvaluator;
import dev.mpp.core.service.lifecycle.PoolReloadValidator;
import dev.mpp.core.service.network.ServiceAddressMonitor;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.settings.Regions;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Monitors one service at one site while MPP only observes it.
 *
 * <p>It identifies the writable server, evaluates the servers like those of a managed service, and
 * journals what MPP would have done. Its {@link ObserverContext} offers no way to change a server.
 * Consistency risks go into the same {@link PersistentServerStates} as for a managed service and
 * persist when management begins.
 *
 * <p>Deterministic; event-loop thread only.
 */
public final class ObservedService implements RunningService {
  /** Views of other sites arrive at most this often. */
  private static final long EVALUATION_INTERVAL_NANOS = 250_000_000L;

  private static final long SETTLE_MARGIN_NANOS = 5_000_000_000L;

  /** The time to fence the former site and promote a server, excluding commits between sites. */
  private static final long ESTIMATED_PROMOTION_NANOS = 500_000_000L;

  private SiteSettings siteSettings;
  private SiteSettings.Service service;
  private final LeaseClock lease;
  private final SiteConditions conditions;
  private final SiteMaintenanceRegistry siteMaintenance;
  private final ServiceAddressMonitor addressMonitor;
  private final PersistentServerStates persistentStates;
  private final Map<ServerAddress, LocalServerState> localServers = new LinkedHashMap<>();
  private final PollEvaluator evaluator;
  private PoolState pool;
  private final FirstActiveSelector firstEpoch;
  private PoolHealth poolHealth = PoolHealth.OK;

  private boolean quorumLost;

  private boolean inPairMode;

  private WritableServers writers = new WritableServers(List.of(), Optional.empty());
  private List<PromotionBlocker> managementBlockers = List.of();
  private List<ServerObservation> reportedExtraWriters = List.of();
  private long evaluatedAtNanos = LeaseClock.NEVER;
  private boolean hasNewPoll;

  /** The latest observation of the server that was writable last. */
  private @Nullable ServerObservation lastWriter;

  /** The recent positions of the writable server. */
  private final ActivePositionHistory writerPositions = new ActivePositionHistory();

  private long writerSeenAtNanos = LeaseClock.NEVER;
  private boolean outageReported;
  private String outageEstimate = "";

  public ObservedService(
      SiteSettings siteSettings,
      SiteSettings.Service service,
      PoolState restored,
      LeaseClock lease,
      PersistentServerStates persistentStates,
      SiteMaintenanceRegistry siteMaintenance,
      SiteConditions conditions) {
    this.conditions = conditions;
    this.siteMaintenance = siteMaintenance;
    this.addressMonitor = new ServiceAddressMonitor(siteSettings.localSite(), lease, conditions);
    this.siteSettings = siteSettings;
    this.service = service;
    this.lease = lease;
    this.persistentStates = persistentStates;
    this.evaluator = new PollEvaluator(this::service, persistentStates);
    this.pool = PoolState.afterRestart(service.pool(), restored.servers());
    this.firstEpoch = new FirstActiveSelector(service.name().name(), true, this::settleTimeNanos);
    syncLocalServers();
  }

  /** Makes the tracked local servers match the pool and its order, keeping existing state. */
  private void syncLocalServers() {
    Map<ServerAddress, LocalServerState> before = new HashMap<>(localServers);
    localServers.clear();
    LeaseTiming timing = siteSettings.timing();
    for (PoolState.Server server : pool.servers()) {
      localServers.put(
          server.address(),
          before.getOrDefault(
              server.address(),
              new LocalServerState(
                  service.name(), server.address(), timing, this::settleTimeNanos)));
    }
  }

  /**
   * Returns the time after which an observation of one server is certain to be newer than a poll of
   * another.
   */
  private long settleTimeNanos() {
    return 3 * service.pollIntervalNanos() + SETTLE_MARGIN_NANOS;
  }

  @Override
  public SiteSettings.Service service() {
    return service;
  }

  /**
   * Applies reloaded settings.
   *
   * @param newSettings must satisfy {@link SiteSettings#canReloadTo}
   */
  @Override
  public void applySettings(SiteSettings newSettings, long nowNanos) {
    siteSettings = newSettings;
    service = newSettings.service(service.name());
    pool = pool.withConfig(service.pool());
    syncLocalServers();
  }

  @Override
  public PoolState pool() {
    return pool;
  }

  @Override
  public boolean canChangeServers() {
    return false;
  }

  @Override
  public boolean canHoldLease() {
    return false;
  }

  @Override
  public List<OperatorResult> findReloadObstacles(Optional<PoolConfig> newPool, long nowNanos) {
    return newPool.isEmpty() ? List.of() : PoolReloadValidator.findObstacles(pool, newPool);
  }

  private ObserverContext observerContext(StepContext step) {
    return new ObserverContext(service.name(), lease.entry().epoch(), step);
  }

  /** Journals the start of observe mode and requests an immediate poll of every local server. */
  @Override
  public void start(StepContext step) {
    ObserverContext context = observerContext(step);
    context.journal(
        JournalKind.OBSERVE,
        siteSettings.localSite().name(),
        "",
        "OBSERVING",
        "MPP makes no changes to the servers");
    localServers.keySet().forEach(server -> context.pollWithin(server, 0));
  }

  /** An evaluation is due after each local poll, and otherwise at a fixed interval. */
  @Override
  public long nextDeadlineNanos() {
    return hasNewPoll || evaluatedAtNanos == LeaseClock.NEVER
        ? LeaseClock.NEVER
        : evaluatedAtNanos + EVALUATION_INTERVAL_NANOS;
  }

  @Override
  public void evaluate(StepContext step) {
    hasNewPoll = false;
    evaluatedAtNanos = step.nowNanos();
    ObserverContext context = observerContext(step);
    clearOverridesAfterRelease(context);
    boolean hasNoQuorum = conditions.isDisconnected(step.nowNanos());
    boolean hadQuorum = conditions.hasHadQuorum();
    inPairMode = conditions.isPairMode();
    addressMonitor.update(service, step.nowNanos());
    // Before its first quorum, a site would have had no role to lose.
    poolHealth = conditions.poolHealth(this, hasNoQuorum && (inPairMode || hadQuorum));
    quorumLost = hasNoQuorum && !inPairMode;
    List<ServerObservation> servers = observeAllServers(context);
    writers = WritableServers.of(servers);
    FirstActiveSelector.Verdict firstActiveVerdict =
        firstEpoch.evaluate(servers, false, context.nowNanos());
    // Writable replicas are no obstacle: MPP makes them read-only once it manages them.
    managementBlockers =
        firstActiveVerdict.toMakeReadOnly().isEmpty() ? firstActiveVerdict.blockers() : List.of();
    for (PoolState.Server server : pool.servers()) {
      boolean isWriter =
          writers.primary().stream()
              .anyMatch(
                  candidate ->
                      candidate.site().equals(siteSettings.localSite())
                          && candidate.address().equals(server.address()));
      // A writable server that cannot commit stays failed until a poll is healthy.
      boolean cannotCommit =
          server.state().isFailed() && server.lastPoll() == LastPoll.CONNECT_FAILURE;
      if (isWriter && server.state() != ServerState.ACTIVE && !cannotCommit) {
        localServer(server.address()).markPromoted(context.nowNanos());
        updateServerState(
            server,
            server.consecutiveFailures(),
            ServerState.ACTIVE,
            "",
            server.lastPoll(),
            "it is the service's writable server",
            context);
      } else if (!isWriter && server.state() == ServerState.ACTIVE) {
        updateServerState(
            server,
            server.consecutiveFailures(),
            ServerState.STANDBY,
            "",
            server.lastPoll(),
            "it no longer accepts writes",
            context);
      }
    }
    reportExtraWriters(context);
    if (hadQuorum || !quorumLost) {
      trackOutage(context);
    }
  }

  /**
   * Removes overrides once the service is observed. They would be invisible after a release and
   * take effect again when management resumes.
   */
  private void clearOverridesAfterRelease(ObserverContext context) {
    if (lease.isCaughtUp() && lease.entry().settings().hasMode(ManagementState.Mode.OBSERVED)) {
      for (ServerAddress address : persistentStates.overrides.servers()) {
        String previousOverride =
            persistentStates.overrides.remove(address).orElseThrow().settings().toString();
        context.deleteStoredOverride(address);
        context.journal(
            JournalKind.OVERRIDE,
            address.toString(),
            previousOverride,
            "",
            "the service was released");
      }
    }
  }

  /** Returns observations of all servers, from local polls and from the other sites' views. */
  private List<ServerObservation> observeAllServers(ObserverContext context) {
    List<ServerObservation> all = new ArrayList<>();
    pool.servers()
        .forEach(
            server ->
                all.add(
                    localServer(server.address()).toObservation(siteSettings.localSite(), server)));
    for (Map.Entry<SiteId, List<ServerAddress>> sitePool : service.pools().entrySet()) {
      SiteId site = sitePool.getKey();
      if (!site.equals(siteSettings.localSite())) {
        PeerState peer = context.reachablePeer(site).orElse(null);
        all.addAll(
            ServerObservation.ofRemoteSite(
                site, sitePool.getValue(), peer, service.name(), v -> LeaseClock.NEVER));
      }
    }
    return all;
  }

  /** Journals once for each local server that it is writable in addition to another server. */
  private void reportExtraWriters(ObserverContext context) {
    boolean unambiguous = writers.all().size() < 2;
    List<ServerObservation> extraWriters = unambiguous ? List.of() : writers.independentWriters();
    for (ServerObservation observation : extraWriters) {
      if (observation.site().equals(siteSettings.localSite())
          && reportedExtraWriters.stream()
              .noneMatch(reported -> reported.address().equals(observation.address()))) {
        String message =
            writers.primary().isPresent()
                ? ("MPP would make this server read-only: it is writable and not replicating,"
                        + " but %s is the primary of %s")
                    .formatted(writers.primary().get(), service.name())
                : "MPP would ask you to choose a primary, because several servers are writable: "
                    + writers.all();
        context.journal(
            JournalKind.OBSERVE, observation.address().toString(), "", "READ-ONLY", message);
      }
    }
    reportedExtraWriters = extraWriters;
  }

  /** Returns the site of the writable server, or empty while that is ambiguous. */
  public Optional<SiteId> writableSite() {
    return writers.primary().map(ServerObservation::site);
  }

  /** Returns what must be fixed before MPP can manage the service. */
  public List<PromotionBlocker> managementBlockers() {
    return managementBlockers;
  }

  // Polls

  /* Local servers are evaluated with the failure thresholds of a managed pool. There is no hold-down, because no decision waits for a recovered server.
  <pre>
  last poll                   consecutive failures          is the writer  state
  --------------------------  ----------------------------  -------------  --------------
  succeeded                   below limit                   yes            ACTIVE
  succeeded                   below limit                   no             STANDBY
  succeeded, not replicating  at limit                      no             FAILED_ONLINE
  failed                      below limit, or never polled                 unchanged
  failed                      at limit                                     FAILED_OFFLINE
  </pre> */

  /** Handles the result of a poll. Other events only trigger a new evaluation. */
  @Override
  public void onPollResult(SiteEvent.ServiceEvent poll, StepContext step) {
    hasNewPoll = true;
    ObserverContext context = observerContext(step);
    if (poll instanceof SiteEvent.PollSucceeded event
        && localServers.get(event.server()) instanceof LocalServerState local) {
      inheritRiskFromSource(local, context);
      Optional<ServerObservation> writer = writers.primary().filter(_ -> !isCurrentWriter(local));
      ServerFacts polled =
          evaluator.withMeasuredLag(local.address, event.facts(), writer, context.nowNanos());
      ServerFacts facts =
          persistentStates.mergeWithPoll(local.address, polled, isReplica(local.address, polled));
      local.recordSuccessfulPoll(
          facts,
          event.startedAtNanos(),
          SiteView.ViewId.NONE,
          context.nowNanos(),
          event.wallMillis());
      journalPollFailureChange(local, Optional.empty(), "", context);
      if (!persistentStates.get(local.address).risks().isEmpty()) {
        clearResolvedRisks(local.address, facts, step);
      }
      boolean unused = persistentStates.persistIfChanged(local.address, step);
      applyPollResult(local, evaluateFacts(local, context), context);
    } else if (poll instanceof SiteEvent.PollFailed event
        && localServers.get(event.server()) instanceof LocalServerState local) {
      local.recordFailedPoll(event.failure(), context.nowNanos(), event.wallMillis());
      // A new failure must reach the status message.
      boolean sameFailure = local.polls.pollFailure() == event.failure();
      journalPollFailureChange(local, Optional.of(event.failure()), event.error(), context);
      if (sameFailure && evaluator.isBusyWithinLagLimit(local, pool, context.nowNanos())) {
        context.pollWithin(local.address, service.retryIntervalNanos());
      } else {
        applyPollResult(local, PollEvaluator.evaluateFailure(local, event.error()), context);
      }
    }
  }

  private boolean wasLastWriter(ServerAddress address) {
    return lastWriter != null && lastWriter.address().equals(address);
  }

  /**
   * Returns whether the server is a replica. Replicas of an observed service may be writable,
   * because MPP does not fence them.
   */
  private boolean isReplica(ServerAddress address, ServerFacts facts) {
    return facts.isReadOnly() || (lastWriter != null && !wasLastWriter(address));
  }

  /**
   * Passes the missing-rows risk of a replica at any site on to the local server if it replicates
   * from that replica.
   */
  private void inheritRiskFromSource(LocalServerState local, ObserverContext context) {
    for (ServerObservation observation : observeAllServers(context)) {
      if (observation.isReachable()
          && observation.requireFacts().integrity().isIncompleteSource()
          && isReplica(observation.address(), observation.requireFacts())
          && !wasLastWriter(observation.address())) {
        boolean unused =
            persistentStates.inheritMissingRows(
                observation.address(), local, context.nowNanos() - 2 * service.pollIntervalNanos());
      }
    }
  }

  /**
   * Clears risks as described in {@link ConsistencyRisk}. A writable server that others replicate
   * from loses all its risks.
   */
  private void clearResolvedRisks(ServerAddress address, ServerFacts facts, StepContext step) {
    List<ServerObservation> servers = observeAllServers(observerContext(step));
    // An unreachable server may be the real source, and a writable server without replicas may be a
    // stopped replica.
    Optional<ServerObservation> writer =
        WritableServers.of(servers)
            .primary()
            .filter(_ -> servers.stream().allMatch(ServerObservation::isReachable))
            .filter(
                candidate -> servers.size() == 1 || WritableServers.hasReplica(candidate, servers));
    if (writer.filter(candidate -> candidate.address().equals(address)).isPresent()) {
      persistentStates.clearRisks(address); // Its data is now the reference for all other servers.
    }
    if (writer.isPresent()
        || persistentStates.get(address).lastActivePosition().stream()
            .allMatch(facts.executed()::contains)) {
      persistentStates.setOlderCopy(address, null, step);
    }
  }

  @Override
  public List<OperatorResult> handleRequest(
      SiteEvent.ServiceRequest request, boolean dryRun, StepContext step) {
    if (request instanceof SiteEvent.OperatorPrepareStop) {
      return List.of(
          OperatorResult.done(service.name() + " is in observe mode, so MPP changes nothing"));
    }
    Optional<OperatorResult> result =
        request instanceof SiteEvent.OperatorRecover recover
            ? recover(recover, dryRun, step)
            : Optional.empty();
    return List.of(
        result.orElseGet(
            () ->
                OperatorResult.refused(
                    service.name() + " is in observe mode",
                    Remedy.of("to let MPP manage it:", mpp("service manage", service.name())))));
  }

  /**
   * Handles {@code mpp recover --data-complete}, the only command accepted for an observed service,
   * by clearing the server's consistency risks. Returns empty if the server has none.
   */
  private Optional<OperatorResult> recover(
      SiteEvent.OperatorRecover event, boolean dryRun, StepContext step) {
    Optional<ServerAddress> serverAtRisk =
        event.server().filter(localServers::containsKey).filter(persistentStates::hasClearableRisk);
    if (event.declaration() == DataDeclaration.NONE) {
      return serverAtRisk.map(
          server -> OperatorResult.refused(ConsistencyRisk.remainingRiskNotice(server)));
    }
    Optional<OperatorResult> refusal =
        serverAtRisk.flatMap(
            server -> persistentStates.checkDeclaration(localServer(server), event));
    if (refusal.isPresent()) {
      return refusal;
    }
    if (serverAtRisk.isPresent() && !dryRun) {
      persistentStates.onOperatorRecover(
          localServer(serverAtRisk.get()), event.declaration(), step);
      boolean unused = persistentStates.persistIfChanged(serverAtRisk.get(), step);
      observerContext(step)
          .journalOperatorCommand(
              JournalDetail.Command.accepted("recover", event.reason()),
              serverAtRisk.get().toString(),
              "",
              event.requestedBy());
    }
    return serverAtRisk.map(
        server -> OperatorResult.started(ConsistencyRisk.recoverWarning(server)));
  }

  private boolean isCurrentWriter(LocalServerState local) {
    return writers
        .primary()
        .filter(candidate -> candidate.address().equals(local.address))
        .isPresent();
  }

  private PollResult evaluateFacts(LocalServerState local, ObserverContext context) {
    if (!isCurrentWriter(local)) {
      local.unknownReplicas.clear();
      return evaluator.evaluateReplica(
          local, writers.primary(), /* repairing= */ false, context.nowNanos());
    }
    ServerObservation writer = writers.primary().orElseThrow();
    if (service.usesSemiSyncReplica()) {
      countUnknownReplicas(local, context);
    }
    return evaluator.evaluateActive(
        local,
        () -> chooseSuccessor(writer, context, new ArrayList<>()).isPresent(),
        context.nowNanos());
  }

  /**
   * Counts the semi-sync replicas that are not servers of the service. Until MPP manages the
   * service, any number of its own replicas may send ACKs.
   */
  private void countUnknownReplicas(LocalServerState writer, ObserverContext context) {
    long ownReplicas =
        observeAllServers(context).stream()
            .filter(server -> !server.address().equals(writer.address))
            .filter(
                server -> !server.isReachable() || server.requireFacts().semiSync().acknowledging())
            .count();
    writer.unknownReplicas.update(
        writer.polls.requireFacts().semiSync(),
        (int) Math.max(1, ownReplicas),
        context.nowNanos(),
        context.nowNanos());
  }

  /** Records the current poll failure and journals when it starts, changes or ends. */
  private static void journalPollFailureChange(
      LocalServerState local,
      Optional<PollFailure> failure,
      String error,
      ObserverContext context) {
    Optional<PollFailure> before = Optional.ofNullable(local.polls.pollFailure());
    if (!before.equals(failure)) {
      local.polls.recordPollFailure(failure.orElse(null));
      String from = before.map(PollFailure::code).orElse("");
      String to = failure.map(PollFailure::code).orElse("answered");
      context.journal(JournalKind.POLL, local.address.toString(), from, to, error);
    }
  }

  private void applyPollResult(LocalServerState local, PollResult result, ObserverContext context) {
    PoolState.Server server = pool.findServer(local.address).orElseThrow();
    local.health.recordDiagnosis(
        PollEvaluator.diagnose(local, result, isCurrentWriter(local), context.nowNanos()));
    int consecutiveFailures = Math.max(server.consecutiveFailures(), 0) + 1;
    boolean failed = consecutiveFailures >= service.pool().failureLimit();
    String reason = "it is responding";
    switch (result) {
      case PollResult.Healthy success -> {
        ServerState state =
            server.state() == ServerState.ACTIVE ? ServerState.ACTIVE : ServerState.STANDBY;
        updateServerState(server, 0, state, success.warning(), LastPoll.HEALTHY, reason, context);
      }
      case PollResult.ReplicationFailure failure -> {
        ServerState state = failed ? ServerState.FAILED_ONLINE : server.state();
        updateServerState(
            server,
            consecutiveFailures,
            state,
            failure.error(),
            LastPoll.REPLICATION_FAILURE,
            reason,
            context);
      }
      case PollResult.NeverReached failure ->
          updateServerState(
              server,
              consecutiveFailures,
              server.state(),
              failure.error(),
              LastPoll.CONNECT_FAILURE,
              reason,
              context);
      case PollResult.ConnectFailure failure -> {
        ServerState state = failed ? ServerState.FAILED_OFFLINE : server.state();
        updateServerState(
            server,
            consecutiveFailures,
            state,
            failure.error(),
            LastPoll.CONNECT_FAILURE,
            reason,
            context);
      }
    }
    boolean healthy = result instanceof PollResult.Healthy;
    context.pollWithin(
        local.address, healthy ? service.pollIntervalNanos() : service.retryIntervalNanos());
  }

  /**
   * Updates an observed server's state and health level, and journals a change of state.
   *
   * @param message the problem to display, or an empty string
   * @param reason the journal text to use if {@code message} is empty
   */
  private void updateServerState(
      PoolState.Server before,
      int consecutiveFailures,
      ServerState state,
      String message,
      LastPoll poll,
      String reason,
      ObserverContext context) {
    HealthLevel floor =
        consecutiveFailures == 0 && !message.isEmpty() ? HealthLevel.OK_WARN : HealthLevel.OK;
    HealthLevel thresholdLevel = service.pool().thresholds().levelFor(consecutiveFailures);
    HealthLevel status =
        state.isFailed()
            ? HealthLevel.FAIL
            : thresholdLevel.worse(floor).better(HealthLevel.OK_CRITICAL);
    PoolState.Server updated =
        new PoolState.Server(
            before.address(),
            before.type(),
            consecutiveFailures,
            status,
            status,
            floor,
            state,
            PoolMessage.of(message),
            poll,
            PoolState.Pending.NONE,
            PoolMessage.NONE,
            ServerOverride.NONE);
    if (!updated.equals(before)) {
      List<PoolState.Server> servers = new ArrayList<>(pool.servers());
      servers.set(servers.indexOf(before), updated);
      pool = PoolState.inherited(service.pool(), servers, "");
    }
    if (state != before.state()) {
      context.publishSnapshot();
      String journalReason = message.isEmpty() ? reason : message;
      context.journal(
          JournalKind.STATE,
          before.address().toString(),
          before.state().name(),
          state.name(),
          journalReason);
    }
  }

  // Hypothetical failovers

  /* When MPP would have taken the ACTIVE role from the writable server, journal once which server would have taken over, what would have been at risk and how long clients would have waited, or why no failover was possible.
  <pre>
  writer's site  condition                                  MPP would have ended the role
  -------------  -----------------------------------------  -----------------------------
  reachable      polls failed up to the limit               immediately
                 server rejects only MPP (password, limits) no
                 server is read-only                        immediately
                 site has too little reach or no quorum     immediately
  unreachable    this site has a quorum                     when the lease had expired
                 this site has no quorum                    unknown here
  </pre> */
  private void trackOutage(ObserverContext context) {
    ServerObservation previousWriter = lastWriter;
    Optional<String> failoverReason =
        previousWriter == null ? Optional.empty() : findFailoverReason(previousWriter, context);
    if (previousWriter != null && failoverReason.isPresent() && !outageReported) {
      outageReported = true;
      journalHypotheticalFailover(previousWriter, failoverReason.get(), context);
    }
    ServerObservation currentWriter = writers.primary().orElse(null);
    if (currentWriter == null
        || (failoverReason.isPresent() && wasLastWriter(currentWriter.address()))) {
      return;
    }
    String from = previousWriter == null ? "" : previousWriter.site().name();
    if (previousWriter == null
        || outageReported
        || !previousWriter.address().equals(currentWriter.address())) {
      String message =
          previousWriter == null
              ? currentWriter + " is the primary"
              : outageReported
                  ? "%s became writable %s after the last response from %s%s"
                      .formatted(
                          currentWriter,
                          formatNanosAsSeconds(context.nowNanos() - writerSeenAtNanos),
                          previousWriter.address(),
                          outageEstimate)
                  : "writes moved to this server from " + previousWriter;
      context.journal(
          JournalKind.OBSERVE,
          currentWriter.address().toString(),
          from,
          currentWriter.site().name(),
          message);
    }
    outageReported = false;
    lastWriter = currentWriter;
    writerSeenAtNanos = context.nowNanos();
    writerPositions.append(currentWriter, currentWriter.receivedAtNanos(), false);
  }

  /** Returns the pool as its own site reports it, or empty if that site is unreachable. */
  private Optional<PoolView> poolView(SiteId site, ObserverContext context) {
    return site.equals(siteSettings.localSite())
        ? Optional.of(view(context.nowNanos(), Map.of()))
        : context.reachablePeer(site).flatMap(p -> p.pool(service.name()));
  }

  /**
   * Returns why MPP would have taken the ACTIVE role from the server, or empty if it would not
   * have.
   */
  private Optional<String> findFailoverReason(
      ServerObservation previousWriter, ObserverContext context) {
    SiteId site = previousWriter.site();
    if (quorumLost) {
      return site.equals(siteSettings.localSite())
          ? Optional.of(site + " had no quorum for a full lease duration")
          : Optional.empty();
    }
    PoolView poolView = poolView(site, context).orElse(null);
    if (poolView == null) {
      long unreachableNanos = context.nowNanos() - context.lastContactAtNanos(site);
      return unreachableNanos > siteSettings.timing().claimWaitNanos()
          ? Optional.of(
              "%s was unreachable for %s, so its lease would have expired"
                  .formatted(site, formatNanosAsSeconds(unreachableNanos)))
          : Optional.empty();
    }
    if (poolView.status() == HealthLevel.FAIL) {
      return Optional.of(poolView.reason());
    }
    for (ServerView server : poolView.servers()) {
      // An error from a running server means that it rejected MPP, not its clients.
      if (server.address().equals(previousWriter.address())
          && server.pollFailure().filter(PollFailure::provesServerAlive).isEmpty()) {
        boolean readOnly =
            server.pollFailure().isEmpty()
                && server
                    .facts()
                    .filter(facts -> facts.access() != ServerFacts.WriteAccess.ALL)
                    .isPresent();
        return server.state().isFailed()
            ? Optional.of(server.message())
            : readOnly ? Optional.of("it was found read-only") : Optional.empty();
      }
    }
    return Optional.empty();
  }

  /**
   * Journals which server MPP would have promoted outside observe mode, with the estimated outage
   * and data loss, or why no server was eligible.
   *
   * @param reason why the previous writable server is considered lost
   */
  private void journalHypotheticalFailover(
      ServerObservation previousWriter, String reason, ObserverContext context) {
    List<String> ineligibleReasons = new ArrayList<>();
    ServerObservation candidate =
        chooseSuccessor(previousWriter, context, ineligibleReasons).orElse(null);
    String outageText =
        formatNanosAsSeconds(context.nowNanos() - writerSeenAtNanos + ESTIMATED_PROMOTION_NANOS);
    outageEstimate =
        candidate == null
            ? "; MPP would not have helped, because no server was eligible for failover"
            : "; with MPP it would have been about " + outageText;
    context.journal(
        JournalKind.OBSERVE,
        previousWriter.address().toString(),
        previousWriter.site().name(),
        candidate == null ? "nobody" : candidate.site().name(),
        candidate == null
            ? "MPP would have demoted %s, but no server was eligible for failover. Cause: %s. %s"
                .formatted(previousWriter, reason, String.join("; ", ineligibleReasons))
            : ("MPP would have failed over to %s, and writes would have resumed about %s"
                    + " after the last response. Cause: %s. At risk: %s")
                .formatted(
                    candidate,
                    outageText,
                    reason,
                    describeMissing(previousWriter, dataAtRisk(candidate, context).missing())));
  }

  /**
   * Chooses the server that MPP would have promoted, preferring the previous writer's site if that
   * site is eligible. Returns empty if no server qualifies.
   *
   * @param ineligibleReasons collects why other sites and servers were rejected
   */
  private Optional<ServerObservation> chooseSuccessor(
      ServerObservation previousWriter, ObserverContext context, List<String> ineligibleReasons) {
    Map<SiteId, ServerObservation> candidateBySite = new HashMap<>();
    Map<SiteId, PoolView> eligible = new HashMap<>();
    for (SiteId site : service.pools().keySet().stream().sorted().toList()) {
      for (ServerObservation candidate :
          bestCandidateAt(site, previousWriter, context, ineligibleReasons).stream().toList()) {
        // The writer's site keeps its lease, so its maintenance does not matter.
        Optional<String> blocker =
            findRpoViolation(candidate, context)
                .or(() -> explainAsynchronousRegion(site, context).filter(_ -> service.rpoZero()))
                .or(() -> findBlockingRisks(candidate))
                .or(
                    () ->
                        BlockingFact.findIn(candidate.requireFacts()).stream()
                            .map(BlockingFact::cause)
                            .findFirst())
                .or(
                    () ->
                        describeMaintenance(site).filter(_ -> !site.equals(previousWriter.site())));
        if (blocker.isPresent()) {
          ineligibleReasons.add(candidate + ": " + blocker.get());
        } else {
          candidateBySite.put(site, candidate);
          eligible.put(site, poolView(site, context).orElseThrow());
        }
      }
    }
    // MPP tries a server that appears unwritable only as a last resort.
    if (!candidateBySite.values().stream().allMatch(ObservedService::isUnwritable)) {
      candidateBySite.values().removeIf(ObservedService::isUnwritable);
      eligible.keySet().retainAll(candidateBySite.keySet());
    }
    return candidateBySite.containsKey(previousWriter.site())
        ? Optional.ofNullable(candidateBySite.get(previousWriter.site()))
        : SuccessorRanking.forecastSites(eligible, lease.entry(), siteSettings.members()).stream()
            .findFirst()
            .map(candidateBySite::get);
  }

  private Optional<String> describeMaintenance(SiteId site) {
    return siteMaintenance
        .find(site)
        .filter(maintenance -> maintenance.blocksClaim(site, lease.entry()))
        .map(maintenance -> SiteMaintenanceRegistry.describe(site, maintenance));
  }

  private static boolean isUnwritable(ServerObservation server) {
    return !server.requireFacts().vitals().unwritableReason().isEmpty();
  }

  /**
   * Returns the site's best STANDBY server for promotion, excluding the previous writer, or empty
   * if there is none.
   *
   * @param ineligibleReasons collects why the site or its servers were rejected
   */
  private Optional<ServerObservation> bestCandidateAt(
      SiteId site,
      ServerObservation previousWriter,
      ObserverContext context,
      List<String> ineligibleReasons) {
    PoolView poolView = poolView(site, context).orElse(null);
    boolean lacksQuorum = quorumLost && site.equals(siteSettings.localSite());
    if (poolView == null || lacksQuorum || poolView.status() == HealthLevel.FAIL) {
      String reason =
          poolView == null
              ? " was unreachable"
              : ": " + (lacksQuorum ? "it has no quorum" : poolView.reason());
      ineligibleReasons.add(site + reason);
      return Optional.empty();
    }
    List<ServerView> ready = new ArrayList<>();
    for (ServerView server : poolView.servers()) {
      if (server.address().equals(previousWriter.address()) || !server.isPromotable()) {
        continue;
      }
      if (isCandidate(server)) {
        ready.add(server);
      } else {
        ineligibleReasons.add(
            "%s is %s: %s".formatted(server.address(), server.state(), server.message()));
      }
    }
    Set<ServerAddress> behind =
        service.managedReplication()
            ? PositionComparison.findServersBehind(
                ready.stream().map(server -> toObservation(site, server)).toList())
            : Set.of();
    return selectServer(
        site, ready, behind, candidate -> findRpoViolation(candidate, context).isPresent());
  }

  private static boolean isCandidate(ServerView server) {
    return server.isPromotable()
        && server.state() == ServerState.STANDBY
        && server.consecutiveFailures() == 0
        && server.facts().isPresent();
  }

  private static ServerObservation toObservation(SiteId site, ServerView server) {
    return new ServerObservation(site, server.address(), true, server.facts(), Optional.empty());
  }

  /**
   * Returns the server that the site would promote, or empty if it has no candidate.
   *
   * @param candidates the site's candidates in order of pool priority
   * @param behind the candidates that lack transactions of another candidate
   */
  private Optional<ServerObservation> selectServer(
      SiteId site,
      List<ServerView> candidates,
      Set<ServerAddress> behind,
      Predicate<ServerObservation> exceedsRpoBound) {
    SequencedMap<ServerView, Drawbacks> drawbacks = new LinkedHashMap<>();
    for (ServerView server : candidates) {
      ServerObservation observation = toObservation(site, server);
      drawbacks.put(
          server,
          new Drawbacks(
              false, // If MPP managed the service, a replica would have acknowledged.
              exceedsRpoBound.test(observation),
              !observation.requireFacts().integrity().risks().isEmpty(),
              behind.contains(server.address()),
              isUnwritable(observation)));
    }
    return SuccessorRanking.selectServers(drawbacks, this::isFasterSubstitute).stream()
        .findFirst()
        .map(server -> toObservation(site, server));
  }

  /** Assumes that the servers are prepared, as they would be if MPP managed the service. */
  private boolean isFasterSubstitute(ServerView substitute, ServerView preferred) {
    return service.managedReplication()
        && preferred.backlog().isClearlySlowerThan(substitute.backlog())
        && substitute
            .facts()
            .orElseThrow()
            .executedOrReceived()
            .contains(preferred.facts().orElseThrow().significantTransactions());
  }

  /**
   * Returns why promoting the candidate would exceed the RPO bound. Empty if the bound is met, none
   * is configured, or MPP would have kept the candidate in sync.
   */
  private Optional<String> findRpoViolation(ServerObservation candidate, ObserverContext context) {
    long staleAfterNanos = DataAtRiskEstimator.staleAfterNanos(siteSettings.timing());
    // If MPP managed the service, this replica would have acknowledged every commit and be in the
    // in-sync set.
    boolean inSync =
        service.usesSemiSyncReplica()
            && AcknowledgedWriteEvidence.isInSyncSetReliable(
                service,
                inPairMode,
                service.pools().getOrDefault(candidate.site(), List.of()).size())
            && candidate.requireFacts().integrity().risks().isEmpty()
            && explainAsynchronousRegion(candidate.site(), context).isEmpty();
    return service
        .rpoBound()
        .filter(_ -> !inSync)
        .flatMap(b -> dataAtRisk(candidate, context).findBoundViolation(b, staleAfterNanos));
  }

  /**
   * Explains why the site would not have been in sync: a neighbour in the last writer's region
   * would have sent the ACKs. Empty if the site is in that region, or no neighbour was fit.
   */
  private Optional<String> explainAsynchronousRegion(SiteId site, ObserverContext context) {
    Regions regions = siteSettings.regions();
    SiteId writerSite = lastWriter == null ? site : lastWriter.site();
    if (site.equals(writerSite) || regions.areInSameRegion(site, writerSite)) {
      return Optional.empty();
    }
    long lostWithWriterNanos = writerSeenAtNanos - siteSettings.timing().claimWaitNanos();
    return service.pools().keySet().stream()
        .filter(other -> !other.equals(writerSite) && regions.areInSameRegion(other, writerSite))
        .filter(
            neighbour ->
                poolView(neighbour, context)
                    .map(pool -> pool.servers().stream().anyMatch(ObservedService::isCandidate))
                    .orElseGet(() -> context.lastContactAtNanos(neighbour) > lostWithWriterNanos))
        .sorted()
        .findFirst()
        .map(
            neighbour ->
                "%s would have sent the ACKs, so this region takes over only on command"
                    .formatted(neighbour));
  }

  /**
   * Describes the candidate's consistency risks if they prevent promotion, which they do under a
   * zero or bounded RPO.
   */
  private Optional<String> findBlockingRisks(ServerObservation candidate) {
    return Optional.of(ConsistencyRisk.describe(candidate.requireFacts().integrity().risks()))
        .filter(text -> !text.isEmpty() && (service.rpoZero() || service.rpoBound().isPresent()));
  }

  private DataAtRisk dataAtRisk(ServerObservation candidate, ObserverContext context) {
    ServerFacts facts = candidate.requireFacts();
    Optional<GtidSet> received = facts.replication().map(ReplicationStatus::received);
    return writerPositions.dataAtRisk(
        writerPositions.newest(), context.nowNanos(), facts.executed(), received);
  }

  private String describeMissing(ServerObservation previousWriter, Transactions missing) {
    return missing.isEmpty()
        ? "none known: all transactions observed on "
            + previousWriter.address()
            + " were replicated"
        : missing
            + (service.rpoZero()
                ? "; with rpo: zero, commits would wait for a semi-sync ACK from the other site"
                : "");
  }

  // Views

  /** Returns the status line for observe mode, including which server is writable. */
  @Override
  public String summary(long nowNanos) {
    Optional<ManagementState> management =
        lease
            .entry()
            .settings()
            .management()
            .filter(m -> m.mode() == ManagementState.Mode.OBSERVED);
    String attribution =
        management.map(m -> " (" + m.requestedBy() + ": " + m.reason() + ")").orElse("");
    String unclear =
        writers.all().isEmpty()
            ? "no server is writable"
            : "it is not clear which server is the primary: " + writers.all();
    String writerText = writers.primary().map(p -> p + " is the primary").orElse(unclear);
    return "OBSERVING" + attribution + ": MPP changes nothing; " + writerText;
  }

  /**
   * Builds the pool view that this site publishes in observe mode.
   *
   * @param skippedPolls the number of skipped polls per server
   */
  @Override
  public PoolView view(long nowNanos, Map<ServerAddress, Long> skippedPolls) {
    List<ServerView> servers = new ArrayList<>();
    for (PoolState.Server server : pool.servers()) {
      long skips = skippedPolls.getOrDefault(server.address(), 0L);
      servers.add(localServer(server.address()).toView(server, skips, Optional.empty()));
    }
    // Like a managed site, this site compares the positions of its servers only after its claim.
    Optional<ServerObservation> candidate =
        selectServer(
            siteSettings.localSite(),
            servers.stream().filter(ObservedService::isCandidate).toList(),
            Set.of(),
            _ -> false);
    Optional<ServerFacts> candidateFacts = candidate.map(ServerObservation::requireFacts);
    List<PromotionBlocker> candidateBlockers =
        candidate.map(this::findCandidateBlockers).orElse(List.of());
    // A site that manages the service must not wait for a site that only observes it.
    boolean eligible =
        poolHealth.ok()
            && candidate.isPresent()
            && candidateBlockers.isEmpty()
            && lease.entry().lastActiveSite().isEmpty();
    BlockerCollector blockers = new BlockerCollector();
    blockers.add(
        new PromotionBlocker(
            PromotionBlocker.Kind.OBSERVED,
            service.name() + " is in observe mode, so MPP promotes no server",
            Remedy.of(
                "once all prerequisites are met, run", mpp("service manage", service.name()))));
    managementBlockers.forEach(blockers::add);
    candidateBlockers.forEach(blockers::add);
    return PoolViewBuilder.builder()
        .service(service.name())
        .name(service.pool().name())
        .status(poolHealth.ok() ? HealthLevel.OK : HealthLevel.FAIL)
        .eligible(eligible)
        .progress(candidateFacts.map(ServerFacts::progress).orElse(-1L))
        .servers(servers)
        .phase(SwitchoverPhase.NONE)
        .reason(poolHealth.ok() ? summary(nowNanos) : poolHealth.reason())
        .candidatePosition(candidateFacts.map(ServerFacts::executed))
        .blockers(blockers.toList())
        .alerts(addressMonitor.alert(service, "").stream().toList())
        .build();
  }

  /** Returns what would keep this site from claiming the lease if MPP managed the service. */
  private List<PromotionBlocker> findCandidateBlockers(ServerObservation candidate) {
    List<PromotionBlocker> blockers = new ArrayList<>();
    describeMaintenance(candidate.site())
        .ifPresent(
            text ->
                blockers.add(
                    new PromotionBlocker(
                        PromotionBlocker.Kind.SITE_MAINTENANCE,
                        text,
                        FaultCode.SITE_MAINTENANCE.remedyFor(candidate.site()))));
    findBlockingRisks(candidate)
        .ifPresent(
            text ->
                blockers.add(
                    new PromotionBlocker(
                        PromotionBlocker.Kind.INCOMPLETE_DATA,
                        candidate.address() + " " + text,
                        candidate.requireFacts().integrity().risks().keySet().stream()
                            .map(
                                risk ->
                                    risk.remedy().forServer(candidate.site(), candidate.address()))
                            .reduce(Remedy.NONE, Remedy::then))));
    BlockingFact.findIn(candidate.requireFacts())
        .forEach(fact -> blockers.add(fact.toBlocker(candidate.address())));
    if (isUnwritable(candidate)) {
      blockers.add(
          new PromotionBlocker(
              PromotionBlocker.Kind.SERVER_INELIGIBLE,
              candidate.address()
                  + " would be unable to accept writes: "
                  + candidate.requireFacts().vitals().unwritableReason(),
              FaultCode.CANNOT_PROMOTE.remedyFor(candidate.site(), candidate.address())));
    }
    return blockers;
  }

  private LocalServerState localServer(ServerAddress address) {
    return Objects.requireNonNull(localServers.get(address));
  }
}
