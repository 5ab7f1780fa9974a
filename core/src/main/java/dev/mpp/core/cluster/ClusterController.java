package dev.mpp.core.cluster;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.ClusterHistoryStore;
import dev.mpp.core.event.ObserverContext;
import dev.mpp.core.event.OverrideRegistry;
import dev.mpp.core.event.RestartProgress;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteConditions;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.service.network.ServiceAddressMonitor;
import dev.mpp.core.service.network.SiteIsolation;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides to which members of a Galera cluster clients are sent. Galera protects the data, so this
 * controller never emits a command that changes a server. Event-loop thread only.
 *
 * <p>A <em>writer</em> is a member to which MPP routes writes; its state is ACTIVE. The first
 * writer is the <em>main writer</em>, which the lease store records. The site of the main writer
 * holds the service's lease. That site chooses all writers and lists them in its view, and the
 * other sites adopt that list.
 *
 * <p>The service has a lease only so that the sites agree on the routing. Setting read_only on the
 * other members would make writes depend on MPP without protecting any data.
 */
public final class ClusterController implements RunningService {
  private static final long EVALUATION_INTERVAL_NANOS = 250_000_000L;

  private final SiteId localSite;
  private final SiteConditions conditions;
  private final LeaseClock lease;
  private final ClusterLease proposals;
  private final ClusterPool pool;
  private final ClusterIdentity identity;
  private final BootstrapVerifier verifier;
  private final SiteIsolation isolation;
  private final SiteMaintenanceRegistry maintenance;
  private final Map<SiteId, PoolView> peerPools = new TreeMap<>();
  private SiteSettings settings;
  private SiteSettings.Service service;
  private List<ServerAddress> writers = List.of();
  private List<PromotionBlocker> blockers = List.of();
  private boolean poolFailed;

  /**
   * Whether the lease store has caught up and the first polls are known. The polls of other sites
   * are awaited for at most one lease duration.
   */
  private boolean started;

  /** Whether this process could act as the lease holder at the last evaluation. */
  private boolean holding;

  /**
   * Whether a local server has reported that it runs Galera. Until then, an inherited lease may
   * still protect the writable server of a failover pool, and must expire instead of being
   * released.
   */
  private boolean galeraSeen;

  private long nextDeadlineNanos = LeaseClock.NEVER;

  /**
   * Creates the controller.
   *
   * @param restored the previous process's state, which applies until all members have been polled
   */
  public ClusterController(
      SiteSettings settings,
      SiteSettings.Service service,
      PoolState restored,
      LeaseClock lease,
      OverrideRegistry overrides,
      ClusterHistoryStore history,
      SiteMaintenanceRegistry maintenance,
      SiteConditions conditions) {
    this.conditions = conditions;
    this.settings = settings;
    this.service = service;
    this.lease = lease;
    this.maintenance = maintenance;
    localSite = settings.localSite();
    proposals = new ClusterLease(lease, localSite);
    pool = new ClusterPool(restored, overrides);
    verifier = new BootstrapVerifier(history);
    identity = new ClusterIdentity(verifier);
    isolation = new SiteIsolation(localSite, lease, conditions);
  }

  @Override
  public SiteSettings.Service service() {
    return service;
  }

  @Override
  public PoolState pool() {
    return pool.state();
  }

  @Override
  public boolean canChangeServers() {
    return false;
  }

  @Override
  public boolean canHoldLease() {
    return true;
  }

  @Override
  public void start(StepContext step) {
    for (ServerAddress server : service.pool().addresses()) {
      step.emit(new SiteCommand.PollWithin(service.name(), server, 0));
    }
  }

  /** Returns whether this process holds the lease and should renew it. */
  @Override
  public boolean shouldRenewLease(long nowNanos) {
    return lease.holdsLease(nowNanos) && (galeraSeen || !started);
  }

  /** Returns the monotonic time at which {@link #evaluate} is due. */
  @Override
  public long nextDeadlineNanos() {
    return nextDeadlineNanos;
  }

  /** Makes {@link #evaluate} due now. */
  @Override
  public void requestEvaluation(long nowNanos) {
    nextDeadlineNanos = LeaseClock.NEVER;
  }

  @Override
  public void applySettings(SiteSettings newSettings, long nowNanos) {
    settings = newSettings;
    service = newSettings.service(service.name());
    pool.applyConfig(service.pool());
  }

  @Override
  public List<OperatorResult> findReloadObstacles(Optional<PoolConfig> newPool, long nowNanos) {
    return List.of(); // Removing a member only changes the routing.
  }

  @Override
  public void beginRestart(SiteEvent.OperatorRestart request, StepContext step) {
    // With two instances, the other instance takes the lease over.
    proposals.setRestart(Optional.of(request).filter(_ -> settings.instancePair().isEmpty()));
  }

  @Override
  public void cancelRestart() {
    proposals.setRestart(Optional.empty());
  }

  @Override
  public RestartProgress restartProgress(long nowNanos) {
    if (!lease.holdsLease(nowNanos)) {
      return new RestartProgress.NoLease();
    }
    return lease.entry().settings().restart().isPresent()
        ? new RestartProgress.LeaseKept()
        : new RestartProgress.Pending();
  }

  /** Records the result of a poll and schedules the next poll. */
  @Override
  public void onPollResult(SiteEvent.ServiceEvent event, StepContext step) {
    if (event instanceof SiteEvent.PollSucceeded poll) {
      galeraSeen |= poll.facts().galera().filter(GaleraStatus::isEnabled).isPresent();
      Optional<String> conflict =
          poll.facts().galera().flatMap(status -> identity.checkMember(poll.server(), status));
      pool.findMember(poll.server())
          .ifPresent(member -> member.recordAnswer(poll, conflict, service.pool(), allMembers()));
      step.emit(
          new SiteCommand.PollWithin(service.name(), poll.server(), service.pollIntervalNanos()));
    } else if (event instanceof SiteEvent.PollFailed poll) {
      pool.findMember(poll.server())
          .ifPresent(
              member ->
                  member.recordFailure(
                      poll, service.pool(), mayBeServing(poll.server()), step.nowNanos()));
      step.emit(
          new SiteCommand.PollWithin(service.name(), poll.server(), service.retryIntervalNanos()));
    }
    requestEvaluation(step.nowNanos());
  }

  /** Returns whether clients may still use the member, according to the other members' polls. */
  private boolean mayBeServing(ServerAddress member) {
    List<GaleraStatus> answers =
        allMembers().stream().flatMap(view -> view.galera().stream()).toList();
    // Without any answer, the delay is probably this process's own.
    boolean mayBeWriter =
        answers.isEmpty()
            || !lease.isCaughtUp()
            || lease.entry().writer().equals(Optional.of(member));
    int configured = service.pools().values().stream().mapToInt(List::size).sum();
    return mayBeWriter
        && answers.stream()
            .filter(GaleraStatus::primary)
            .map(GaleraStatus::memberAddresses)
            .allMatch(
                component ->
                    component.size() >= configured
                        || component.stream()
                            .anyMatch(address -> address.startsWith(member.host() + ":")));
  }

  /** Executes an operator command. After a dry run, discard the commands in {@code step}. */
  @Override
  public List<OperatorResult> handleRequest(
      SiteEvent.ServiceRequest request, boolean dryRun, StepContext step) {
    requestEvaluation(step.nowNanos());
    return new ClusterRequestHandler(pool, identity, verifier, isolation, this::activate)
        .handle(request, dryRun, lease.entry().epoch(), step);
  }

  private OperatorResult activate(ServerAddress member, boolean dryRun) {
    if (!holding) {
      return OperatorResult.refused(
          localSite + " does not have the main writer",
          Remedy.of(mpp("switchover", service.name(), "--to", localSite)));
    }
    if (writers.indexOf(member) == 0) {
      return OperatorResult.done(member + " is already ACTIVE");
    }
    if (lease.entry().paused().isPresent()) {
      return OperatorResult.refused(
          service.name() + " is paused", FaultCode.SERVICE_PAUSED.remedyFor(service.name()));
    }
    List<ServerAddress> chosen = selectWriters(Optional.of(member), Optional.of(localSite));
    if (chosen.indexOf(member) != 0) {
      return OperatorResult.refused(
          member + " is not Synced and writable, or an override prevents the change",
          "see mpp status");
    }
    if (!dryRun) {
      writers = chosen;
    }
    return OperatorResult.started(
        "new connections go to " + member + "; existing sessions continue");
  }

  /**
   * Chooses the writers or adopts the lease holder's choice, and proposes the lease commands that
   * are due.
   */
  @Override
  public void evaluate(StepContext step) {
    long nowNanos = step.nowNanos();
    boolean stopping = conditions.stepDownReason().isPresent();
    nextDeadlineNanos = nowNanos + EVALUATION_INTERVAL_NANOS;
    holding = galeraSeen && lease.canActAsHolder(nowNanos);
    isolation.update(conditions.reach(this), service, nowNanos);
    observeCluster(step);
    updateBlockers(
        stopping && !(holding && proposals.isRestarting()), conditions.isDisconnected(nowNanos));
    if (holding) {
      proposals.reconcileRestartGrace(step);
    }
    if (holding && (started || poolFailed)) {
      actAsLeaseHolder(step);
    } else if (blockers.isEmpty() && !lease.holdsLease(nowNanos)) {
      claimIfBest(step);
    }
    if (poolFailed) {
      pool.setWriters(List.of());
    } else if (started) {
      // Only the lease holder may have the main writer.
      pool.setWriters(writers.stream().skip(holding ? 0 : 1).toList());
    }
    pool.update(new ObserverContext(service.name(), lease.entry().epoch(), step));
  }

  /** Reads the other sites' views, including the writers that the lease holder has chosen. */
  private void observeCluster(StepContext step) {
    peerPools.clear();
    for (SiteId site : service.pools().keySet()) {
      step.reachablePeer(site)
          .flatMap(peer -> peer.pool(service.name()))
          .filter(view -> view.cluster().isPresent())
          .ifPresent(view -> peerPools.put(site, view));
    }
    peerPools.forEach(
        (site, view) -> {
          List<ServerAddress> reported = view.cluster().orElseThrow().writers();
          if (!reported.isEmpty() && (!started || lease.entry().isHeldBySite(site))) {
            writers = reported;
          }
        });
    List<ServerView> members = allMembers();
    int configured = service.pools().values().stream().mapToInt(List::size).sum();
    boolean allReported =
        members.stream().filter(member -> member.state() != ServerState.UNKNOWN).count()
            >= configured;
    started |=
        lease.isCaughtUp()
            && pool.areAllEvaluated()
            && (allReported
                || step.nowNanos() - lease.caughtUpAtNanos() >= settings.timing().durationNanos());
    peerPools.values().forEach(verifier::merge);
    identity.observe(members, lease.entry().writer());
    if (started) {
      identity.learnUuid(
          peerPools.values().stream()
              .map(view -> view.cluster().orElseThrow().uuid())
              .filter(uuid -> !uuid.isEmpty())
              .findFirst(),
          configured);
    }
    pool.rejectForeignMembers(identity);
    verifier.observe(
        identity.uuid(),
        allMembers(),
        service.pools().values().stream().flatMap(List::stream).toList());
    verifier.verify(pool.views(Map.of()), started, step);
    pool.applyHolds(verifier);
  }

  private List<ServerView> allMembers() {
    List<ServerView> members = new ArrayList<>(pool.views(Map.of()));
    peerPools.values().forEach(view -> members.addAll(view.servers()));
    return members;
  }

  private RoleRule.Cluster writerLimits() {
    return (RoleRule.Cluster) service.pool().roles();
  }

  /** Determines what keeps this site from having the main writer. */
  private void updateBlockers(boolean stopping, boolean disconnected) {
    List<PromotionBlocker> found = new ArrayList<>();
    if (stopping) {
      found.add(
          new PromotionBlocker(Kind.STOPPING, "the node is shutting down", "start the node again"));
    }
    if (disconnected) {
      found.add(
          new PromotionBlocker(
              Kind.NO_QUORUM, "the node has lost MPP's quorum", PromotionBlocker.REPAIR_LINKS));
    }
    long usable = allMembers().stream().filter(ServerView::isInService).count();
    if (started && usable < writerLimits().min()) {
      found.add(
          new PromotionBlocker(
              Kind.POOL_FAIL,
              "usable members: %d, required: %d".formatted(usable, writerLimits().min()),
              Remedy.of("repair the failed members:", mpp("status"))));
    }
    poolFailed = !found.isEmpty();
    if (!started) {
      found.add(
          new PromotionBlocker(
              Kind.AWAITING_PEER_VIEWS,
              "the node is waiting for the lease store and the first polls",
              "wait"));
    } else if (pool.views(Map.of()).stream().noneMatch(WriterSelector::canWrite)) {
      found.add(
          new PromotionBlocker(
              Kind.NO_CANDIDATE,
              "no member at this site can be a writer",
              Remedy.of("check the members' state, read_only and overrides:", mpp("status"))));
    }
    LeaseEntry entry = lease.entry();
    if (entry.paused().isPresent() && !entry.lastActiveSite().equals(Optional.of(localSite))) {
      found.add(
          new PromotionBlocker(
              Kind.PAUSED,
              "the service is paused",
              FaultCode.SERVICE_PAUSED.remedyFor(service.name())));
    }
    maintenance
        .find(localSite)
        .filter(restriction -> !holding && restriction.blocksClaim(localSite, entry))
        .ifPresent(
            restriction ->
                found.add(
                    new PromotionBlocker(
                        Kind.SITE_MAINTENANCE,
                        SiteMaintenanceRegistry.describe(localSite, restriction),
                        FaultCode.SITE_MAINTENANCE.remedyFor(localSite))));
    blockers = found;
  }

  /** Acts as the lease holder: confirms a local main writer, or passes the lease on. */
  private void actAsLeaseHolder(StepContext step) {
    // The holder's own choice is newer than the lease entry while a confirmation is in flight.
    writers =
        selectWriters(
            isMainWriterAt(writers, localSite) ? Optional.empty() : lease.entry().writer(),
            Optional.of(localSite));
    if (!blockers.isEmpty() || !isMainWriterAt(writers, localSite)) {
      proposals.release(step);
      return;
    }
    proposals.confirm(writers.getFirst(), step);
    SwitchoverEntry switchover = lease.entry().switchover().orElse(null);
    if (switchover == null) {
      leaveFailingAddress(step);
      return;
    }
    if (switchover.position().isPresent()) {
      return;
    }
    SiteId target = switchover.target();
    if (isMainWriterAt(selectWriters(Optional.empty(), Optional.of(target)), target)) {
      proposals.handOver(switchover, step);
    } else {
      proposals.cancel(
          switchover,
          target + " has no Synced, writable member, or another member is pinned",
          step);
    }
  }

  /** Starts a switchover if this site's service address fails and another site's works (R26). */
  private void leaveFailingAddress(StepContext step) {
    ServiceAddressMonitor address = isolation.address();
    if (!address.isFailureConfirmed() || lease.entry().paused().isPresent()) {
      return;
    }
    peerPools.entrySet().stream()
        .filter(peer -> peer.getValue().reachProblem().isEmpty())
        .map(Map.Entry::getKey)
        .filter(site -> address.canSwitchOverTo(site, step.nowNanos()))
        .filter(site -> isMainWriterAt(selectWriters(Optional.empty(), Optional.of(site)), site))
        .max(Comparator.comparingInt(settings::priority))
        .ifPresent(target -> proposals.startSwitchover(target, address.describe(), step));
  }

  /**
   * Claims an available lease if this site would get the main writer. After one lease duration
   * without a claim, this site no longer defers to other sites with equally suitable members.
   */
  private void claimIfBest(StepContext step) {
    LeaseEntry entry = lease.entry();
    // There is no fence to wait for, so a restarted node takes its site's lease back at once.
    if (!lease.isClaimable(step.nowNanos()) && !entry.isHeldBySite(localSite)) {
      return;
    }
    boolean overdue =
        step.nowNanos() - Math.max(lease.claimableSinceNanos(), lease.caughtUpAtNanos())
            >= settings.timing().durationNanos();
    if (!overdue && isBetterSiteStarting()) {
      return;
    }
    Optional<SiteId> homeSite =
        overdue
            ? Optional.of(localSite)
            : entry
                .switchover()
                .filter(switchover -> switchover.position().isPresent())
                .map(SwitchoverEntry::target)
                .or(entry::lastActiveSite);
    if (isMainWriterAt(selectWriters(entry.writer(), homeSite), localSite)) {
      proposals.claim(step);
    }
  }

  /**
   * Returns whether the last ACTIVE site is a peer that is still starting. If no site has been
   * ACTIVE yet, any starting peer counts.
   */
  private boolean isBetterSiteStarting() {
    return peerPools.entrySet().stream()
        .filter(peer -> lease.entry().lastActiveSite().stream().allMatch(peer.getKey()::equals))
        .flatMap(peer -> peer.getValue().blockers().stream())
        .anyMatch(blocker -> blocker.kind() == Kind.AWAITING_PEER_VIEWS);
  }

  private boolean isWriter(ServerAddress member) {
    return writers.contains(member) || lease.entry().writer().equals(Optional.of(member));
  }

  private boolean isMainWriterAt(List<ServerAddress> members, SiteId site) {
    return !members.isEmpty()
        && service.pools().getOrDefault(site, List.of()).contains(members.getFirst());
  }

  /**
   * Chooses the writers. While the service is paused, writers are removed but never added.
   *
   * @param first a member that ranks ahead of the current writers
   */
  private List<ServerAddress> selectWriters(
      Optional<ServerAddress> first, Optional<SiteId> homeSite) {
    List<ServerAddress> current =
        Stream.concat(first.stream(), writers.stream()).distinct().toList();
    if (lease.entry().paused().isPresent()) {
      List<ServerAddress> writable =
          allMembers().stream().filter(WriterSelector::canWrite).map(ServerView::address).toList();
      // A choice that the lease store has not recorded must not displace the recorded writer.
      return Stream.concat(lease.entry().writer().stream(), current.stream())
          .distinct()
          .limit(writerLimits().max())
          .filter(writable::contains)
          .toList();
    }
    List<WriterSelector.Candidate> candidates =
        new ArrayList<>(candidatesAt(localSite, buildView(Map.of())));
    peerPools.forEach((site, view) -> candidates.addAll(candidatesAt(site, view)));
    return WriterSelector.select(candidates, current, homeSite, writerLimits());
  }

  private List<WriterSelector.Candidate> candidatesAt(SiteId site, PoolView view) {
    boolean avoided =
        view.hasAlert(NetworkAlert.Kind.ISOLATED)
            || view.hasAlert(NetworkAlert.Kind.ISOLATION_HOLD_DOWN)
            // The main writer leaves a failing address only through leaveFailingAddress.
            || (view.hasAlert(NetworkAlert.Kind.ADDRESS_FAILING)
                && !lease.entry().lastActiveSite().equals(Optional.of(site)))
            || maintenance
                .find(site)
                .filter(restriction -> restriction.mode() == SiteMaintenance.Mode.DRAIN)
                .isPresent();
    int priority =
        lease.entry().settings().preferredSite().equals(Optional.of(site))
            ? Integer.MAX_VALUE
            : settings.priority(site);
    return view.servers().stream()
        .filter(member -> view.eligible() && WriterSelector.canWrite(member))
        .map(
            member ->
                new WriterSelector.Candidate(
                    site, priority, avoided, isWriter(member.address()), member))
        .toList();
  }

  @Override
  public String summary(long nowNanos) {
    return describeRole();
  }

  private String describeRole() {
    if (!blockers.isEmpty()) {
      return blockers.getFirst().description();
    }
    return holding
        ? "routing writes to "
            + writers.stream().map(Object::toString).collect(Collectors.joining(", "))
        : "a Galera member at this site can take over";
  }

  @Override
  public PoolView view(long nowNanos, Map<ServerAddress, Long> skippedPolls) {
    return buildView(skippedPolls);
  }

  private PoolView buildView(Map<ServerAddress, Long> skippedPolls) {
    List<PromotionBlocker> shown = new ArrayList<>(blockers);
    lease
        .entry()
        .holder()
        .filter(holder -> !holder.equals(localSite))
        .ifPresent(
            holder ->
                shown.add(
                    new PromotionBlocker(
                        Kind.LEASE_HELD,
                        holder + " has the main writer",
                        Remedy.of(mpp("switchover", service.name(), "--to", localSite)))));
    return PoolViewBuilder.builder()
        .service(service.name())
        .name(service.pool().name())
        .status(poolFailed ? HealthLevel.FAIL : HealthLevel.OK)
        .eligible(started && blockers.isEmpty())
        .progress(-1)
        .servers(pool.views(skippedPolls))
        .phase(SwitchoverPhase.NONE)
        .reason(describeRole())
        .blockers(shown)
        .alerts(isolation.alerts(service, ""))
        .build()
        .withCluster(Optional.of(new ClusterView(identity.uuid(), writers, verifier.history())));
  }
}
