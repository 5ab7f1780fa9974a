package dev.mpp.node.api;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.api.control.CheckpointControl;
import dev.mpp.node.api.control.ConfigControl;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.wire.FeatureLevel;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.proto.v1.CheckpointDetails;
import dev.mpp.proto.v1.CheckpointView;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.FeatureGateStatus;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.MeasuredTiming;
import dev.mpp.proto.v1.MeasuredTimingsReply;
import dev.mpp.proto.v1.OperatorNode;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.RaftVoter;
import dev.mpp.proto.v1.StoredServer;
import dev.mpp.proto.v1.TestCheckpointReply;
import dev.mpp.proto.v1.TestLoginsReply;
import dev.mpp.proto.v1.TestLoginsRequest;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.alert.SnapshotWarnings;
import dev.mpp.view.status.history.JournalSummaries;
import dev.mpp.view.status.history.OutageHistory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * A thread-safe fake node that returns the values set by the test and records the commands it
 * receives.
 */
public final class FakeNodeControl implements NodeControl {
  public volatile boolean failsafeConfigured;
  public volatile Optional<Duration> siteFailbackDelay = Optional.empty();
  public volatile NodeSnapshot snapshot = SnapshotFixtures.standard();
  public volatile Optional<String> veto = Optional.empty();
  public final AtomicInteger hookRuns = new AtomicInteger();
  public volatile List<String> scheduledEvents = List.of();

  /** Runs during an inspection of the servers, and receives its timeout. */
  public volatile Consumer<Duration> onRefreshReadiness = _ -> {};

  public final List<SiteEvent> submittedEvents = new CopyOnWriteArrayList<>();
  public final List<Watcher> watchers = new CopyOnWriteArrayList<>();
  public final List<ConfiguredPool> pools = new CopyOnWriteArrayList<>();
  public final List<StoredServer> storedServers = new CopyOnWriteArrayList<>();
  public final List<MeasuredTiming> measuredTimings = new CopyOnWriteArrayList<>();
  private final List<JournalEntry> journal = new CopyOnWriteArrayList<>();
  public volatile CompletableFuture<List<OperatorResult>> nextResults =
      done(
          "Cached level reset from OK/0 (FAILED_OFFLINE) to OK_WARN/0 (UNKNOWN) for"
              + " 10.1.0.2:3306");

  public static CompletableFuture<List<OperatorResult>> done(String message) {
    return CompletableFuture.completedFuture(List.of(OperatorResult.done(message)));
  }

  public static CompletableFuture<List<OperatorResult>> started(String message) {
    return CompletableFuture.completedFuture(List.of(OperatorResult.started(message)));
  }

  public static CompletableFuture<List<OperatorResult>> refused(String reason, String remedy) {
    return CompletableFuture.completedFuture(List.of(OperatorResult.refused(reason, remedy)));
  }

  public volatile StandbyReadiness.ProfileSource profiles = StandbyReadiness.ProfileSource.NONE;
  public final OutageHistory outageHistory = new OutageHistory(entry -> {});

  @Override
  public OutageHistory outageHistory() {
    return outageHistory;
  }

  @Override
  public StandbyReadiness.ProfileSource serverProfiles() {
    return profiles;
  }

  @Override
  public TestLoginsReply testNodeLogins(TestLoginsRequest request) {
    return TestLoginsReply.getDefaultInstance();
  }

  @Override
  public boolean refreshReadiness(List<ServiceName> services, Duration timeout) {
    onRefreshReadiness.accept(timeout);
    return true;
  }

  @Override
  public NodeSnapshot snapshot() {
    return snapshot;
  }

  @Override
  public CompletableFuture<List<OperatorResult>> submit(SiteEvent order) {
    submittedEvents.add(order);
    return nextResults;
  }

  @Override
  public List<JournalEntry> readJournal(JournalQuery query) {
    List<JournalEntry> matching =
        journal.stream()
            .filter(
                e ->
                    e.getSequence() > query.afterSequence()
                        && e.getWallMillis() >= query.sinceWallMillis())
            .filter(e -> query.service().isEmpty() || e.getService().equals(query.service()))
            .filter(e -> query.kind().isEmpty() || e.getKind().equals(query.kind()))
            .toList();
    int count = matching.size();
    return query.newest()
        ? matching.subList(Math.max(0, count - query.limit()), count)
        : matching.subList(0, Math.min(count, query.limit()));
  }

  @Override
  public long lastJournalSequence() {
    return journal.size();
  }

  @Override
  public FailoverPlan.PlanSettings failoverSettings(ServiceName service) {
    return snapshot.leaseStoreHealth().participation() == LeaseStoreHealth.Participation.PAIR
        ? SnapshotFixtures.pairSetting(service)
        : SnapshotFixtures.quorumSetting(service);
  }

  @Override
  public Subscription subscribe(Watcher watcher) {
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }

  @Override
  public PoolsReply pools() {
    return PoolsReply.newBuilder().addAllPools(pools).addAllRemovedServers(storedServers).build();
  }

  @Override
  public void forgetServers(List<StoredServer> servers, String user, String reason) {
    storedServers.removeAll(servers);
  }

  @Override
  public void storeOverride(SiteEvent.OperatorOverride override) {
    var _ = submit(override);
  }

  @Override
  public CheckpointControl checkpoints() {
    return new CheckpointControl() {
      @Override
      public List<CheckpointDetails> list() {
        return snapshot.localView().checkpoints().stream()
            .map(
                c ->
                    CheckpointDetails.newBuilder()
                        .setView(CheckpointView.newBuilder().setSpec(c.spec()))
                        .setMethod("http")
                        .setTimeoutMillis(4_000)
                        .setIntervalMillis(2_000)
                        .build())
            .toList();
      }

      @Override
      public TestCheckpointReply test(String spec) {
        if (list().stream().noneMatch(c -> c.getView().getSpec().equals(spec))) {
          throw new IllegalArgumentException("\"" + spec + "\" is not class:method:target:profile");
        }
        boolean ok = spec.startsWith("external");
        return TestCheckpointReply.newBuilder()
            .setCheckpoint(spec)
            .setOk(ok)
            .setMicros(12_300)
            .setMessage(ok ? "HTTP 200" : "connection timed out after 4 s")
            .build();
      }
    };
  }

  @Override
  public MeasuredTimingsReply measuredTimings() {
    return MeasuredTimingsReply.newBuilder()
        .setSinceWallMillis(SnapshotFixtures.WALL_MILLIS)
        .addAllTimings(measuredTimings)
        .build();
  }

  @Override
  public Optional<String> runBeforeSwitchoverHooks(SiteEvent.OperatorSwitchover planned) {
    hookRuns.incrementAndGet();
    return veto;
  }

  @Override
  public List<String> describeScheduledEvents(ServiceName service) {
    return scheduledEvents;
  }

  @Override
  public List<String> findManagementBlockers(ServiceName service) {
    return List.of();
  }

  @Override
  public List<NodeWarning> warnings() {
    return SnapshotWarnings.of(snapshot(), snapshot().takenAtNanos());
  }

  @Override
  public List<String> publisherStatus() {
    return List.of();
  }

  @Override
  public FeatureGateStatus featureGate() {
    int level = FeatureLevel.CURRENT.number();
    return FeatureGateStatus.newBuilder().setActiveLevel(level).setSupportedLevel(level).build();
  }

  @Override
  public List<OperatorNode> nodes() {
    SiteId local = snapshot.localView().site();
    return Stream.concat(Stream.of(local), snapshot.peers().stream().map(NodeSnapshot.Peer::site))
        .map(
            site ->
                OperatorNode.newBuilder()
                    .setSite(site.name())
                    .setAddress("127.0.0.1:1")
                    .setLocal(site.equals(local))
                    .build())
        .toList();
  }

  @Override
  public ConfigControl configuration() {
    throw new IllegalStateException("this node was not started from a file");
  }

  @Override
  public List<OperatorResult> testNotify(String target, String user) {
    return List.of(OperatorResult.refused("no notification targets are configured"));
  }

  @Override
  public void announceRejoin(
      ServiceName service, ServerAddress server, String reason, String user) {}

  /** The findings about external replicas. */
  public final Map<ServerAddress, String> divergedReplicas = new ConcurrentHashMap<>();

  @Override
  public CompletableFuture<List<OperatorResult>> recordDivergedReplica(
      ServiceName service, ServerAddress replica, String finding) {
    divergedReplicas.put(replica, finding);
    return CompletableFuture.completedFuture(List.of(OperatorResult.done("recorded")));
  }

  @Override
  public boolean clearDivergedReplica(
      ServerAddress replica, boolean dryRun, String reason, String user) {
    return false;
  }

  @Override
  public void announceDrill(ServiceName service, String message, String reason, String user) {}

  @Override
  public List<RaftVoter> voters() {
    return List.of();
  }

  @Override
  public OperatorResult changeMember(MemberChange change) {
    throw new IllegalStateException("this node has no lease store");
  }

  /** Starts an operator server for this node on loopback, with fixed clocks. */
  public OperatorServer startOperatorServer(GrpcTransport transport, int port, String deployment) {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    var serverBuilder =
        transport.serverBuilder(address, "operator", PeerAuthorizer.anyOperator(deployment));
    OperatorServer server =
        new OperatorServer(
            serverBuilder,
            this,
            () -> SnapshotFixtures.NOW_NANOS,
            () -> SnapshotFixtures.WALL_MILLIS);
    assertDoesNotThrow(server::start);
    return server;
  }

  public void awaitWatcher() throws Exception {
    Awaitility.await("a client is watching")
        .atMost(Duration.ofSeconds(30))
        .until(() -> !watchers.isEmpty());
  }

  /** Appends entries with the text "entry N" for each N from first to last, inclusive. */
  public void appendJournalEntries(String kind, int first, int last) {
    for (int i = first; i <= last; i++) {
      appendJournalEntry(kind, "entry " + i, "");
    }
  }

  /**
   * Gives every server a profile with this version and setting. The function supplies each server's
   * value.
   */
  public void setServerSetting(
      String version, String setting, Function<ServerAddress, String> value) {
    profiles =
        (site, service, server) -> {
          var settings = Map.of(ServerProfile.Kind.SETTING, Map.of(setting, value.apply(server)));
          return Optional.of(
              ServerProfileBuilder.builder()
                  .service(service)
                  .address(server)
                  .version(version)
                  .sections(settings)
                  .build());
        };
  }

  public void setServerVersions(Function<SiteId, String> version) {
    profiles =
        (site, service, server) ->
            Optional.of(
                ServerProfileBuilder.builder()
                    .service(service)
                    .address(server)
                    .version(version.apply(site))
                    .sections(Map.of())
                    .build());
  }

  public void publish(NodeSnapshot next) {
    snapshot = next;
    watchers.forEach(w -> w.onSnapshot(next));
  }

  public void appendJournalEntry(String kind, String text, String user) {
    JournalEntry entry =
        JournalEntry.newBuilder()
            .setSequence(journal.size() + 1)
            .setWallMillis(SnapshotFixtures.WALL_MILLIS)
            .setService(SnapshotFixtures.SERVICE.name())
            .setKind(kind)
            .setSubject(SnapshotFixtures.SERVICE.name())
            .setEpoch(7)
            .setText(text)
            .setUser(user)
            .setNotable(JournalSummaries.isNotable(kind, user))
            .build();
    journal.add(entry);
    for (Watcher w : new ArrayList<>(watchers)) {
      w.onJournalEntry(entry);
      w.onJournalCommitted();
    }
  }

  @Override
  public boolean isFailsafeConfigured(ServiceName service) {
    return failsafeConfigured;
  }

  @Override
  public Optional<Duration> siteFailbackDelay(ServiceName service) {
    return siteFailbackDelay;
  }
}
