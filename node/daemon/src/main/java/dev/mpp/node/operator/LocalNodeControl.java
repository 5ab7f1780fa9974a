package dev.mpp.node.operator;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.api.control.CheckpointControl;
import dev.mpp.node.api.control.ConfigControl;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.loop.FailoverTimingRecorder;
import dev.mpp.node.loop.LoopOutputDispatcher;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.replica.DivergedReplicaWarnings;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.OverrideRecord;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.upgrade.FeatureGate;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Implements the operator API for this node. Commands go to the event loop, and queries to the
 * snapshot, the store and the configuration. Makes no decisions itself.
 *
 * @param otherWarnings warnings in addition to those about Raft membership
 */
public record LocalNodeControl(
    RunningNode node,
    LoopOutputDispatcher output,
    NodeStore store,
    CheckpointControl checkpoints,
    FailoverTimingRecorder timings,
    Supplier<List<NodeWarning>> otherWarnings,
    DivergedReplicaWarnings divergedReplicas,
    Supplier<List<String>> publishers,
    RaftMembershipManager membership,
    FeatureGate gate,
    ShutdownCoordinator shutdown,
    StandbyReadiness.ProfileSource serverProfiles,
    BiPredicate<List<ServiceName>, Duration> readinessRefresher,
    Function<TestLoginsRequest, TestLoginsReply> loginTester,
    Supplier<ConfigControl> configControl,
    Notifier notifier,
    RoleHooks hooks)
    implements NodeControl {
  private static final long FLUSH_TIMEOUT_SECONDS = 2;
  private static final OperatorResult NOT_DURABLE_WARNING =
      OperatorResult.started(
          "the change is in effect but not yet on disk, so a restart may lose it");

  @Override
  public List<String> describeScheduledEvents(ServiceName service) {
    return output.describeEventsAfterFailover(service);
  }

  @Override
  public NodeSnapshot snapshot() {
    return node.requireSnapshot();
  }

  @Override
  public CompletableFuture<List<OperatorResult>> submit(SiteEvent request) {
    return switch (request) {
      case SiteEvent.DryRun dryRun ->
          shutdown.dryRun(dryRun.request()).orElseGet(() -> node.submitRequest(dryRun));
      case SiteEvent.OperatorRestart restart -> shutdown.requestRestart(restart);
      case SiteEvent.ShutdownRequested(String detail) -> {
        output.journal(
            AppendJournal.ofCommand(
                "", "", 0, JournalDetail.Command.accepted("node stop", ""), detail, ""));
        yield shutdown.stop();
      }
      case SiteEvent.OperatorOverride set ->
          node.submitRequest(set).thenCompose(this::awaitDurable);
      case SiteEvent.OperatorClearOverride lift ->
          node.submitRequest(lift).thenCompose(this::awaitDurable);
      default -> node.submitRequest(request);
    };
  }

  /**
   * Delays accepted results until they are on disk, or appends a warning that they may not survive
   * a crash.
   */
  private CompletableFuture<List<OperatorResult>> awaitDurable(List<OperatorResult> results) {
    if (OperatorResult.noneAccepted(results)) {
      return CompletableFuture.completedFuture(results);
    }
    List<OperatorResult> withWarning =
        Stream.concat(results.stream(), Stream.of(NOT_DURABLE_WARNING)).toList();
    return flushed().handle((done, failure) -> failure == null ? results : withWarning);
  }

  /**
   * Returns a future that completes when the queued store writes are on disk, or fails on timeout.
   */
  private CompletableFuture<?> flushed() {
    return store.flushAsync().orTimeout(FLUSH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public List<JournalEntry> readJournal(JournalQuery query) {
    try {
      return store.readJournal(query).stream().map(LoopOutputDispatcher::toProto).toList();
    } catch (StoreException e) {
      throw journalReadFailure(e);
    }
  }

  @Override
  public long lastJournalSequence() {
    return store.lastCommittedSequence();
  }

  private static IllegalStateException journalReadFailure(StoreException e) {
    return new IllegalStateException("the journal cannot be read: " + e.getMessage(), e);
  }

  @Override
  public FailoverPlan.PlanSettings failoverSettings(ServiceName service) {
    return ServiceWiring.failoverSettings(node.config(), service);
  }

  @Override
  public boolean isFailsafeConfigured(ServiceName service) {
    return node.config().service(service).filter(ServiceConfig::failsafe).isPresent();
  }

  @Override
  public Optional<Duration> siteFailbackDelay(ServiceName service) {
    return node.config()
        .service(service)
        .filter(config -> config.siteFailback() == ServiceConfig.SiteFailback.AUTO)
        .map(ServiceConfig::holdDown);
  }

  @Override
  public List<String> findManagementBlockers(ServiceName service) {
    return node.config()
        .service(service)
        .map(ConfiguredPools::findManagementBlockers)
        .orElse(List.of());
  }

  @Override
  public OutageHistory outageHistory() {
    return notifier.outageHistory();
  }

  @Override
  public Subscription subscribe(Watcher watcher) {
    return output.subscribe(watcher);
  }

  @Override
  public PoolsReply pools() {
    try {
      return new ConfiguredPools(node.config())
          .listPools(store.readServers(), store.readOverrides());
    } catch (StoreException e) {
      throw new IllegalStateException("the store cannot be read: " + e.getMessage(), e);
    }
  }

  @Override
  public void forgetServers(List<StoredServer> servers, String user, String reason) {
    for (StoredServer stored : servers) {
      ServiceName service = new ServiceName(stored.getService());
      ServerAddress address = ServerAddress.parse(stored.getServer());
      var unusedNode = store.deleteServer(service, stored.getPool(), address);
      if (!stored.getOverride().isEmpty()) {
        var unused = store.deleteOverride(service, address);
      }
      output.journal(
          AppendJournal.ofCommand(
              stored.getService(),
              stored.getServer(),
              0,
              JournalDetail.Command.accepted("pool delete", reason),
              "deleted the stored state of pool " + stored.getPool(),
              user));
    }
    requireFlushed();
  }

  @Override
  public void storeOverride(SiteEvent.OperatorOverride set) {
    String settings = set.override().toString();
    var _ =
        store.save(
            new OverrideRecord(
                set.service(),
                set.server(),
                new OverrideView(
                    set.override(), 0, set.requestedBy(), set.reason(), set.holdPurpose())));
    output.journal(
        AppendJournal.ofCommand(
            set.service().name(),
            set.server().toString(),
            0,
            JournalDetail.Command.accepted("set " + settings, set.reason()),
            "",
            set.requestedBy()));
    requireFlushed();
  }

  private void requireFlushed() {
    try {
      flushed().join();
    } catch (CompletionException e) {
      throw new IllegalStateException("not written: " + e.getCause(), e);
    }
  }

  @Override
  public MeasuredTimingsReply measuredTimings() {
    return timings.measuredTimings();
  }

  @Override
  public List<NodeWarning> warnings() {
    return Stream.concat(membership.warnings().stream(), otherWarnings.get().stream()).toList();
  }

  @Override
  public List<String> publisherStatus() {
    return publishers.get();
  }

  @Override
  public List<OperatorNode> nodes() {
    MppConfig config = node.config();
    List<OperatorNode> nodes = new ArrayList<>();
    for (SiteConfig site : config.sites()) {
      List<SiteConfig.Instance> instances =
          site.instances().isEmpty()
              ? List.of(new SiteConfig.Instance("", site.address()))
              : site.instances();
      for (SiteConfig.Instance instance : instances) {
        nodes.add(
            OperatorNode.newBuilder()
                .setSite(site.id().name())
                .setInstance(instance.name())
                .setAddress(HostName.bracketed(instance.address()) + ":" + site.ports().operator())
                .setLocal(
                    site.id().equals(config.site())
                        && instance.name().equals(config.instance().orElse("")))
                .build());
      }
    }
    return nodes;
  }

  @Override
  public FeatureGateStatus featureGate() {
    return gate.status();
  }

  @Override
  public ConfigControl configuration() {
    return configControl.get();
  }

  @Override
  public Optional<String> runBeforeSwitchoverHooks(SiteEvent.OperatorSwitchover planned) {
    return hooks.runBeforeSwitchover(
        planned.service(), planned.id(), planned.target(), planned.requestedBy(), planned.reason());
  }

  @Override
  public List<OperatorResult> testNotify(String target, String user) {
    return notifier.sendTest(target, user);
  }

  @Override
  public void announceRejoin(
      ServiceName service, ServerAddress server, String reason, String user) {
    output.journal(
        AppendJournalBuilder.builder()
            .service(service.name())
            .type(JournalKind.REJOIN)
            .subject(server.toString())
            .epoch(0)
            .message(reason)
            .to("DELETING_BINARY_LOGS")
            .requestedBy(user)
            .build());
  }

  @Override
  public CompletableFuture<List<OperatorResult>> recordDivergedReplica(
      ServiceName service, ServerAddress replica, String finding) {
    return divergedReplicas
        .record(service, replica, finding)
        .thenApply(_ -> List.of(OperatorResult.done("the warning is recorded")));
  }

  @Override
  public boolean clearDivergedReplica(
      ServerAddress replica, boolean dryRun, String reason, String user) {
    return dryRun
        ? divergedReplicas.contains(replica)
        : divergedReplicas.clear(replica, reason, user);
  }

  @Override
  public void announceDrill(ServiceName service, String headline, String reason, String user) {
    output.journal(
        AppendJournalBuilder.builder()
            .service(service.name())
            .type(JournalKind.DRILL)
            .subject("")
            .epoch(0)
            .message(reason)
            .to(headline)
            .requestedBy(user)
            .build());
    notifier.announceDrill(service, headline, "requested by " + user + ": " + reason);
  }

  @Override
  public List<RaftVoter> voters() {
    return membership.listVoters();
  }

  @Override
  public OperatorResult changeMember(MemberChange change) {
    return membership.change(change);
  }

  @Override
  public TestLoginsReply testNodeLogins(TestLoginsRequest request) {
    return loginTester.apply(request);
  }

  @Override
  public boolean refreshReadiness(List<ServiceName> services, Duration timeout) {
    return readinessRefresher.test(services, timeout);
  }
}
