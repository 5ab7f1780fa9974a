package dev.mpp.node.loop;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.Transactions;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.history.FrozenChangeHistory;
import dev.mpp.node.operator.InheritedLeaseStorage;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.store.InheritedLeaseRecord;
import dev.mpp.node.store.JournalEntry;
import dev.mpp.node.store.JournalEvent;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.ServerRecord;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.store.StoreListener;
import dev.mpp.node.store.StoreRecordCodec;
import dev.mpp.node.upgrade.FeatureGateStorage;
import dev.mpp.node.wire.PersistentStateCodec;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.InheritedLeasesRecord;
import dev.mpp.proto.v1.ServerStateRecord;
import dev.mpp.release.MessageText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes and reads {@code mpp.db} in a frozen data directory. */
public final class FrozenNodeStore {
  private static final long WALL_MILLIS = Instant.parse("2025-01-01T00:00:00Z").toEpochMilli();
  private static final long RUN = 7;
  private static final String FEATURE_GATE = "feature-gate";
  private static final String UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
  private static final GtidSet POSITION = GtidSet.parse("0-1-100");
  private static final Transactions ERRANT = new Transactions("0-1-100", 2);

  /** Text settings whose owners need a running node. A started node reads them in the test. */
  private static final Map<String, String> TEXT_SETTINGS =
      new TreeMap<>(
          Map.of(
              "incarnation", Long.toString(RUN),
              "managed-services", "orders.example.com",
              "delivered-notifications", "4 pager role/orders.example.com",
              "diverged-external-replicas", "127.0.135.1:19309 has errant transactions"));

  private FrozenNodeStore() {}

  /** Creates the database with what every node stores when it starts. */
  public static void create(MppConfig config) throws StoreException {
    try (NodeStore store = open(config)) {
      store.increment("incarnation");
    }
  }

  /** Stores every kind of record. The site's pool must have two servers. */
  public static void write(MppConfig config) throws StoreException {
    ServiceConfig configured = config.services().getFirst();
    ServiceName service = configured.name();
    ServerAddress first = configured.serversAt(config.site()).getFirst();
    ServerAddress second = configured.serversAt(config.site()).getLast();
    try (NodeStore store = open(config)) {
      var states = new ServerStatePersistence(store, new SystemTime());
      var _ =
          states.saveServerState(
              new SiteCommand.PersistServerState(service, first, mariaDbState(first, second)));
      var _ =
          states.saveServerState(new SiteCommand.PersistServerState(service, second, mySqlState()));
      states.saveOverride(new SiteCommand.PersistOverride(service, first, operatorOverride()));
      states.saveOverride(new SiteCommand.PersistOverride(service, second, reseedOverride()));
      states.saveClusterHistory(new SiteCommand.PersistClusterHistory(service, clusterHistory()));
      states.confirmUnmanagedWrites(
          new SiteCommand.KeepWritableUnattended(service, first, 1, List.of(second)));
      var _ =
          store.save(
              new ServerRecord(
                  service,
                  config.site().name(),
                  first,
                  4,
                  HealthLevel.FAIL,
                  HealthLevel.OK_WARN,
                  ServerState.FAILED_OFFLINE,
                  "connection refused",
                  WALL_MILLIS));
      var inherited = new InheritedLeaseRecord(service, 1, 30_000_000_000L, List.of(first));
      var _ = store.put("restart", StoreRecordCodec.encodeInheritedLeases(List.of(inherited)));
      for (var setting : TEXT_SETTINGS.entrySet()) {
        var _ = store.put(setting.getKey(), setting.getValue());
      }
      var _ = store.put(FEATURE_GATE, RUN + " 0 witness=0");
      FrozenChangeHistory.write(store, RUN, service, first, WALL_MILLIS);
      for (JournalKind kind : JournalKind.values()) {
        store.append(journalEvent(service, kind, first));
      }
      store.flush();
    }
  }

  /** Returns the records as a starting node reads them. */
  public static List<String> describe(MppConfig config) throws StoreException {
    List<String> lines = new ArrayList<>();
    try (NodeStore store = open(config)) {
      new ServerStatePersistence(store, new SystemTime())
          .restore(config, event -> lines.add(describe(event)));
      store.readServers().forEach(server -> lines.add(describe(server)));
      byte[] inherited = StoreRecordCodec.encodeInheritedLeases(InheritedLeaseStorage.read(store));
      lines.add("inherited " + MessageText.of(InheritedLeasesRecord.parser(), inherited));
      for (String key : TEXT_SETTINGS.keySet()) {
        store.get(key).ifPresent(value -> lines.add("setting " + key + " " + value));
      }
      if (store.get(FEATURE_GATE).isPresent()) {
        // The next run stores the state that it has restored.
        FeatureGateStorage.open(store, RUN + 1, TreeSet::new, () -> 0);
        store.flush();
        lines.add(FEATURE_GATE + " " + store.get(FEATURE_GATE).orElseThrow());
      }
      lines.addAll(FrozenChangeHistory.describe(store, RUN + 1));
      store.readJournal(0, 1_000).forEach(entry -> lines.add(describe(entry)));
    }
    return lines;
  }

  private static String describe(SiteEvent event) {
    return switch (event) {
      case SiteEvent.OverrideRestored e ->
          join("override", e.service(), e.server(), MessageText.of(ViewCodec.encode(e.override())));
      case SiteEvent.ServerStateRestored e -> {
        byte[] bytes = PersistentStateCodec.encode(e.state());
        yield join(
            "server-state",
            e.service(),
            e.server(),
            MessageText.of(ServerStateRecord.parser(), bytes));
      }
      case SiteEvent.ClusterHistoryRestored e -> {
        byte[] bytes = PersistentStateCodec.encode(e.history());
        yield join(
            "cluster-history",
            e.service(),
            MessageText.of(dev.mpp.proto.v1.ClusterHistory.parser(), bytes));
      }
      case SiteEvent.UnattendedWriterRestored e ->
          join("unattended-writer", e.service(), e.server(), e.replicas());
      default -> throw new IllegalArgumentException("describe " + event + " in FrozenNodeStore");
    };
  }

  private static String describe(ServerRecord server) {
    return join(
        "pool-server",
        server.service(),
        server.pool(),
        server.address(),
        server.consecutiveFailures(),
        ViewCodec.encode(server.status()),
        ViewCodec.encode(server.floor()),
        ViewCodec.encode(server.state()),
        server.message(),
        server.lastWallMillis());
  }

  private static String describe(JournalEntry entry) {
    JournalEvent event = entry.event();
    return join(
        "journal",
        entry.sequence(),
        event.wallMillis(),
        event.service(),
        event.kind(),
        event.subject(),
        event.from(),
        event.to(),
        event.epoch(),
        event.reason(),
        event.requestedBy(),
        event.sinceMillis(),
        event.dataLoss(),
        event.summary());
  }

  private static String join(Object... values) {
    return Stream.of(values).map(Object::toString).collect(Collectors.joining(" | "));
  }

  private static JournalEvent journalEvent(
      ServiceName service, JournalKind kind, ServerAddress server) {
    return new JournalEvent(
        WALL_MILLIS + kind.ordinal(),
        service.name(),
        kind.storedName(),
        server.toString(),
        "STANDBY",
        "ACTIVE",
        2,
        "the reason",
        "Zoë",
        WALL_MILLIS - 1_000,
        "no loss",
        "the summary");
  }

  /** Has every consistency risk, and every kind of loss evidence with each of its verdicts. */
  private static PersistentServerState mariaDbState(ServerAddress server, ServerAddress other) {
    GtidSet earlier = GtidSet.parse("0-1-98");
    var losses =
        new LossEvidence(
            Stream.of(CommitAudit.Protection.values())
                .map(
                    protection ->
                        new CommitAudit(server, earlier, 3, protection, Optional.empty())
                            .conclude(POSITION, protection))
                .toList(),
            Stream.of(LossEvidence.Basis.values())
                .map(basis -> new LossEvidence.Replacement(server, other, basis))
                .toList(),
            Stream.of(LossReport.Verdict.values())
                .map(verdict -> new LossReport(server, POSITION, ERRANT, verdict))
                .toList(),
            Stream.of(ErrantInspection.Finding.values())
                .map(finding -> new ErrantInspection(server, POSITION, earlier, finding))
                .toList(),
            List.of(new LossEvidence.Revert(server, ERRANT, "errant/saved.sql", WALL_MILLIS)),
            List.of());
    return new PersistentServerState(
        Stream.of(ConsistencyRisk.values())
            .collect(Collectors.toMap(risk -> risk, risk -> "cause " + risk.ordinal())),
        "0-1-99",
        List.of(other),
        Optional.of(((MariaDbGtidSet) POSITION).withGaps(List.of(GtidGap.parse("0-50>1-40")))),
        true,
        WALL_MILLIS,
        true,
        Optional.of("from 10:00 to 10:01"),
        losses);
  }

  private static PersistentServerState mySqlState() {
    return new PersistentServerState(
        Map.of(ConsistencyRisk.SKIPPED_CHANGES, "replicate-do-db"),
        UUID + ":7",
        List.of(),
        Optional.of(GtidSet.parse(UUID + ":1-7:nightly:1-3")),
        false,
        WALL_MILLIS,
        false,
        Optional.empty(),
        PersistentServerState.EMPTY.losses());
  }

  private static Optional<OverrideView> operatorOverride() {
    var settings =
        new ServerOverride(
            Optional.empty(),
            Optional.of(HealthLevel.OK_WARN),
            Optional.of(ServerType.SECONDARY),
            OptionalInt.of(5));
    long untilMillis = Instant.parse("2200-01-01T00:00:00Z").toEpochMilli();
    return Optional.of(new OverrideView(settings, untilMillis, "ann", "slow", Optional.empty()));
  }

  private static Optional<OverrideView> reseedOverride() {
    ServerOverride settings = ServerOverride.parse("state", "FAILED_OFFLINE");
    return Optional.of(
        new OverrideView(settings, 0, "ann", "new disk", Optional.of(HoldPurpose.RESEED)));
  }

  private static ClusterHistory clusterHistory() {
    return new ClusterHistory(
        UUID,
        1,
        Stream.of(ClusterHistory.Standing.values())
            .map(
                standing ->
                    new ClusterHistory.Member(
                        new ServerAddress("127.0.135.1", 19_306 + standing.ordinal()),
                        100,
                        4321,
                        9,
                        standing,
                        90))
            .toList());
  }

  private static NodeStore open(MppConfig config) throws StoreException {
    return NodeStore.open(
        config.dataDir(),
        new StoreListener() {
          @Override
          public void onWriteFailed(StoreException failure, int attempts) {
            throw new IllegalStateException(failure);
          }

          @Override
          public void onWriteRecovered() {}
        });
  }
}
