package dev.mpp.chaos.sim;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.api.control.CheckpointControl;
import dev.mpp.node.api.control.ConfigControl;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.proto.v1.FeatureGateStatus;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.MeasuredTimingsReply;
import dev.mpp.proto.v1.OperatorNode;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.RaftVoter;
import dev.mpp.proto.v1.StoredServer;
import dev.mpp.proto.v1.TestLoginsReply;
import dev.mpp.proto.v1.TestLoginsRequest;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Connects the operator API to a simulated node. While the API waits for the effect of a command,
 * the API's own thread advances the simulation, so that the output never depends on thread timing.
 * Commands that need the node's disk, the Raft library or SQL are not supported.
 */
final class ScenarioNodeControl implements NodeControl {
  /** Long enough for the lease store to commit a command. */
  private static final long COMMIT_NANOS = 1_000 * SimWorld.MS;

  private static final long FAILOVER_NANOS = 20_000 * SimWorld.MS;

  private final ScenarioDeployment deployment;
  private final ScenarioNode node;
  private final Supplier<Map<SiteId, String>> addresses;
  private int subscriptions;
  private boolean monitorsSwitchover;

  /**
   * Creates the connection.
   *
   * @param addresses supplies the address of each site's operator API
   */
  ScenarioNodeControl(
      ScenarioDeployment deployment, ScenarioNode node, Supplier<Map<SiteId, String>> addresses) {
    this.deployment = deployment;
    this.node = node;
    this.addresses = addresses;
  }

  /** The monitor of a switchover calls this after each 100 ms without a published snapshot. */
  @Override
  public synchronized NodeSnapshot snapshot() {
    if (monitorsSwitchover) {
      deployment.advance(ScenarioDeployment.ROUND_NANOS);
    }
    return node.snapshot();
  }

  @Override
  public synchronized CompletableFuture<List<OperatorResult>> submit(SiteEvent event) {
    List<OperatorResult> results = node.submit(event);
    if (subscriptions > 0 && !(event instanceof SiteEvent.DryRun)) {
      monitorsSwitchover =
          event instanceof SiteEvent.OperatorSwitchover
              || event instanceof SiteEvent.OperatorActivate;
      deployment.advance(monitorsSwitchover ? 0 : COMMIT_NANOS);
    }
    if (event instanceof SiteEvent.DryRun(SiteEvent.OperatorRecover _)
        && OperatorResult.noneAccepted(results)) {
      deployment.advance(1_000_000_000L); // The API waits for the next poll.
    }
    if (event instanceof SiteEvent.OperatorFailover && !OperatorResult.noneAccepted(results)) {
      awaitSuccessor();
    }
    return CompletableFuture.completedFuture(results);
  }

  private void awaitSuccessor() {
    Optional<ServerAddress> failed = findWriter();
    long endNanos = deployment.world.time.now() + FAILOVER_NANOS;
    while (deployment.world.time.now() < endNanos
        && (findWriter().isEmpty() || findWriter().equals(failed))) {
      deployment.advance(COMMIT_NANOS);
    }
    deployment.advance(COMMIT_NANOS);
  }

  private Optional<ServerAddress> findWriter() {
    LeaseEntry lease = node.snapshot().service(node.service.name()).entry();
    return lease.writer().filter(_ -> lease.serving());
  }

  @Override
  public synchronized Subscription subscribe(Watcher watcher) {
    subscriptions++;
    return this::unsubscribe;
  }

  private synchronized void unsubscribe() {
    subscriptions--;
    monitorsSwitchover = false;
  }

  @Override
  public List<JournalEntry> readJournal(JournalQuery query) {
    List<JournalEntry> matching =
        node.journal.stream()
            .filter(entry -> entry.getSequence() > query.afterSequence())
            .filter(entry -> entry.getWallMillis() >= query.sinceWallMillis())
            .filter(entry -> query.kind().isEmpty() || entry.getKind().equals(query.kind()))
            .toList();
    int skipped = query.newest() ? Math.max(0, matching.size() - query.limit()) : 0;
    return matching.stream().skip(skipped).limit(query.limit()).toList();
  }

  @Override
  public long lastJournalSequence() {
    return node.journal.size();
  }

  @Override
  public FailoverPlan.PlanSettings failoverSettings(ServiceName service) {
    return ServiceWiring.failoverSettings(node.config, service);
  }

  @Override
  public boolean isFailsafeConfigured(ServiceName service) {
    return node.service.failsafe();
  }

  @Override
  public Optional<Duration> siteFailbackDelay(ServiceName service) {
    return Optional.of(node.service.holdDown())
        .filter(_ -> node.service.siteFailback() == ServiceConfig.SiteFailback.AUTO);
  }

  @Override
  public StandbyReadiness.ProfileSource serverProfiles() {
    return ScenarioNode::findProfile;
  }

  @Override
  public OutageHistory outageHistory() {
    return node.outageHistory();
  }

  @Override
  public MeasuredTimingsReply measuredTimings() {
    return node.timings().measuredTimings();
  }

  @Override
  public List<NodeWarning> warnings() {
    return node.warnings();
  }

  @Override
  public List<OperatorNode> nodes() {
    return addresses.get().entrySet().stream()
        .map(
            site ->
                OperatorNode.newBuilder()
                    .setSite(site.getKey().name())
                    .setAddress(site.getValue())
                    .setLocal(site.getKey().equals(node.site.id))
                    .build())
        .toList();
  }

  @Override
  public PoolsReply pools() {
    throw unsupported();
  }

  @Override
  public FeatureGateStatus featureGate() {
    int level = FeatureLevel.CURRENT.number();
    return FeatureGateStatus.newBuilder().setActiveLevel(level).setSupportedLevel(level).build();
  }

  // The deployment has no hooks, scheduled events, publishers or external replicas.

  @Override
  public Optional<String> runBeforeSwitchoverHooks(SiteEvent.OperatorSwitchover switchover) {
    return Optional.empty();
  }

  @Override
  public List<String> describeScheduledEvents(ServiceName service) {
    return List.of();
  }

  @Override
  public List<String> publisherStatus() {
    return List.of();
  }

  @Override
  public List<String> findManagementBlockers(ServiceName service) {
    return List.of();
  }

  @Override
  public boolean refreshReadiness(List<ServiceName> services, Duration timeout) {
    return true;
  }

  @Override
  public boolean clearDivergedReplica(
      ServerAddress replica, boolean dryRun, String reason, String user) {
    return false;
  }

  private static RuntimeException unsupported() {
    return new UnsupportedOperationException("the simulator does not support this command");
  }

  @Override
  public TestLoginsReply testNodeLogins(TestLoginsRequest request) {
    throw unsupported();
  }

  @Override
  public void forgetServers(List<StoredServer> servers, String user, String reason) {
    throw unsupported();
  }

  @Override
  public void storeOverride(SiteEvent.OperatorOverride override) {
    throw unsupported();
  }

  @Override
  public CheckpointControl checkpoints() {
    throw unsupported();
  }

  @Override
  public ConfigControl configuration() {
    throw unsupported();
  }

  @Override
  public List<OperatorResult> testNotify(String target, String user) {
    throw unsupported();
  }

  @Override
  public void announceDrill(ServiceName service, String text, String reason, String user) {
    throw unsupported();
  }

  @Override
  public void announceRejoin(
      ServiceName service, ServerAddress server, String reason, String user) {
    throw unsupported();
  }

  @Override
  public CompletableFuture<List<OperatorResult>> recordDivergedReplica(
      ServiceName service, ServerAddress replica, String finding) {
    throw unsupported();
  }

  @Override
  public List<RaftVoter> voters() {
    throw unsupported();
  }

  @Override
  public OperatorResult changeMember(MemberChange change) {
    throw unsupported();
  }
}
