package dev.mpp.node.wire;

import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.AddressReport;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.FailsafeStatus;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.ReplicationStatus.ErrorKind;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.model.Transactions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Generates site views with a random value in every field, reproducibly from a seed. */
final class RandomViews {
  private final Random random;

  RandomViews(long seed) {
    random = new Random(seed);
  }

  SiteView view() {
    return new SiteView(
        new SiteId("site" + random.nextInt(100)),
        text(),
        random.nextLong(),
        random.nextBoolean(),
        text(),
        text(),
        randomElement(Reach.values()),
        randomList(this::checkpoint),
        randomList(this::pool),
        randomList(
            () ->
                new SiteView.LinkView(
                    new SiteId("peer" + random.nextInt(9)),
                    random.nextBoolean(),
                    random.nextLong(),
                    random.nextLong(),
                    new SiteView.ViewId(text(), random.nextLong()))),
        randomList(
            () ->
                new SiteView.RoleView(
                    new ServiceName("db" + random.nextInt(9) + ".example.org"), random.nextLong())),
        randomOptional(
            () ->
                new SiteView.LeaseStoreReplicaView(
                    text(), random.nextLong(), random.nextLong(), text())),
        text(),
        random.nextBoolean(),
        new TrafficView(
            randomList(this::hold), randomList(this::routers), randomList(this::addresses)),
        randomList(
            () ->
                new NodeFault(
                    randomElement(FaultCode.values()),
                    text(),
                    randomOptional(() -> new ServiceName("db.example.org")))));
  }

  private SiteView.CheckpointView checkpoint() {
    return new SiteView.CheckpointView(
        text(),
        randomElement(CheckpointClass.values()),
        random.nextInt(),
        randomElement(HealthLevel.values()),
        random.nextLong(),
        text(),
        random.nextLong(),
        random.nextLong());
  }

  private SiteView.PoolView pool() {
    return new SiteView.PoolView(
        new ServiceName("db" + random.nextInt(9) + ".example.org"),
        text(),
        randomElement(HealthLevel.values()),
        random.nextBoolean(),
        text(),
        randomOptional(this::gtids),
        random.nextLong(),
        randomList(this::serverView),
        text(),
        randomList(
            () ->
                new PromotionBlocker(
                    randomElement(PromotionBlocker.Kind.values()),
                    text(),
                    text(),
                    randomOptional(() -> serverView().address()))),
        randomOptional(
            () ->
                new SiteView.SemiSyncAssignment(
                    new ServerAddress("10.0.0." + random.nextInt(9), 3306),
                    random.nextBoolean(),
                    new SiteView.ViewId(text(), random.nextLong()),
                    random.nextInt(20_000) * 1_000_000L)),
        randomList(
            () -> new NetworkAlert(randomElement(NetworkAlert.Kind.values()), text(), text())),
        lossEvidence(),
        randomOptional(() -> randomElement(FailoverPhase.values())),
        randomOptional(
            () ->
                new ClusterView(
                    text(), randomList(() -> serverView().address()), clusterHistory())),
        randomList(() -> serverView().address()),
        randomElement(FailsafeState.values()));
  }

  private SiteView.ServerView serverView() {
    return new SiteView.ServerView(
        new ServerAddress(
            randomElement(new String[] {"10.0.0.1", "2001:db8::1", "db.example.org"}),
            1 + random.nextInt(65535)),
        randomElement(ServerType.values()),
        random.nextInt(),
        randomElement(HealthLevel.values()),
        randomElement(HealthLevel.values()),
        randomElement(ServerState.values()),
        text(),
        random.nextLong(),
        random.nextLong(),
        randomOptional(this::facts),
        randomOptional(this::override),
        randomOptional(() -> randomElement(PollFailure.values())),
        randomElement(HealthCause.Kind.values()).withDetail(text()),
        new SiteView.ViewId(text(), random.nextLong()),
        new ApplyBacklog(
            randomElement(ApplyBacklog.State.values()),
            random.nextLong(),
            random.nextLong(),
            random.nextBoolean()));
  }

  private SiteView.OverrideView override() {
    return new SiteView.OverrideView(
        new ServerOverride(
            randomOptional(
                () ->
                    randomElement(
                        new ServerState[] {
                          ServerState.ACTIVE, ServerState.STANDBY, ServerState.FAILED_ONLINE
                        })),
            randomOptional(() -> randomElement(HealthLevel.values())),
            randomOptional(() -> randomElement(ServerType.values())),
            random.nextBoolean() ? OptionalInt.of(random.nextInt(1001)) : OptionalInt.empty()),
        random.nextLong(),
        text(),
        text(),
        randomOptional(() -> randomElement(HoldPurpose.values())));
  }

  private ServerFacts facts() {
    // A replica with semi-sync enabled always counts as acknowledging.
    boolean enabled = random.nextBoolean();
    return new ServerFacts(
        text(),
        ServerFacts.WriteAccess.values()[random.nextInt(3)],
        executed(),
        randomOptional(
            () ->
                new ServerFacts.ReplicationStatus(
                    text(),
                    random.nextBoolean(),
                    random.nextBoolean(),
                    random.nextBoolean(),
                    randomElement(ErrorKind.values()),
                    text(),
                    random.nextBoolean()
                        ? OptionalLong.of(random.nextLong())
                        : OptionalLong.empty(),
                    gtids())),
        new ServerFacts.SemiSyncStatus(
            random.nextBoolean(),
            random.nextInt(),
            random.nextInt(),
            random.nextBoolean(),
            enabled,
            random.nextInt(),
            text(),
            enabled || random.nextBoolean(),
            random.nextLong(),
            random.nextBoolean() ? OptionalLong.of(random.nextLong()) : OptionalLong.empty(),
            new FailsafeStatus(random.nextBoolean(), random.nextBoolean(), random.nextLong())),
        random.nextBoolean(),
        text(),
        random.nextBoolean() ? ServerFacts.Vitals.NONE : vitals(),
        random.nextBoolean()
            ? ServerFacts.ReplicationIntegrity.INTACT
            : new ServerFacts.ReplicationIntegrity(
                    random.nextBoolean() ? RelayLogId.UNKNOWN : relayLog(),
                    text(),
                    random.nextLong(),
                    randomOptional(
                        () ->
                            new BinlogProblem(randomElement(BinlogProblem.Kind.values()), text())),
                    text())
                .withRisks(
                    Map.of(randomElement(ConsistencyRisk.values()), text()),
                    text(),
                    List.of(ServerAddress.parse("db7:3306")))
                .withNamedChannelSources(Map.of(text(), random.nextBoolean())),
        randomOptional(this::galeraStatus));
  }

  private GaleraStatus galeraStatus() {
    return new GaleraStatus(
        text(),
        random.nextBoolean(),
        random.nextInt(),
        random.nextBoolean(),
        random.nextInt(),
        random.nextInt(),
        random.nextInt(),
        randomList(this::text),
        random.nextBoolean(),
        new GaleraStatus.Progress(
            random.nextLong(),
            random.nextInt(),
            random.nextLong(),
            random.nextLong(),
            random.nextBoolean(),
            random.nextBoolean(),
            random.nextBoolean()),
        new GaleraStatus.Assessment(
            random.nextBoolean(),
            random.nextBoolean(),
            random.nextBoolean(),
            random.nextBoolean()));
  }

  private ClusterHistory clusterHistory() {
    return new ClusterHistory(
        text(),
        random.nextLong(),
        randomList(
            () ->
                new ClusterHistory.Member(
                    serverView().address(),
                    random.nextLong(),
                    random.nextInt(),
                    random.nextLong(),
                    randomElement(ClusterHistory.Standing.values()),
                    random.nextLong())));
  }

  private ServerFacts.Vitals vitals() {
    return new ServerFacts.Vitals(
        random.nextInt(),
        random.nextInt(),
        random.nextLong(),
        new ServerFacts.CommitProbe(
            randomElement(ServerFacts.CommitProbe.Outcome.values()),
            random.nextLong(),
            text(),
            random.nextBoolean(),
            randomElement(CommitDelay.values())),
        new ServerFacts.LoginProbeResult(random.nextBoolean(), text()),
        text(),
        random.nextBoolean(),
        text());
  }

  private RelayLogId relayLog() {
    return RelayLogId.parse("17/5/6")
        .withServer(ServerAddress.parse("db" + random.nextInt(9) + ":3306"));
  }

  private GtidSet executed() {
    return gtids() instanceof MariaDbGtidSet m && random.nextBoolean()
        ? m.withGaps(List.of(GtidGap.parse("0-1000001>"), GtidGap.parse("7-2000101>1-99,2-50")))
        : gtids();
  }

  private GtidSet gtids() {
    int last = 1 + random.nextInt(100_000);
    return GtidSet.parse(
        randomElement(
            new String[] {
              "",
              "0-1-" + last,
              "0-1-" + last + ",1-7-" + (last + 1),
              "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-" + (last + 1) + ":" + (last + 10),
              "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-3:nightly:1-" + last
            }));
  }

  private String text() {
    return random
        .ints(random.nextInt(12), 0, 3)
        .mapToObj(i -> List.of("a", "é", " ~\n").get(i))
        .reduce("", String::concat);
  }

  private <T> T randomElement(T[] values) {
    return values[random.nextInt(values.length)];
  }

  private <T> List<T> randomList(Supplier<T> generator) {
    return IntStream.range(0, random.nextInt(4)).mapToObj(i -> generator.get()).toList();
  }

  private <T> Optional<T> randomOptional(Supplier<T> generator) {
    return random.nextBoolean() ? Optional.of(generator.get()) : Optional.empty();
  }

  private LossEvidence lossEvidence() {
    ServerAddress server = new ServerAddress("10.0.0." + random.nextInt(9), 3306);
    Transactions errant =
        new Transactions("0-1-5.." + (9 + random.nextInt(9)), 1 + random.nextInt(9));
    return new LossEvidence(
        randomList(
            () ->
                new CommitAudit(
                    server,
                    gtids(),
                    random.nextInt(9),
                    randomElement(CommitAudit.Protection.values()),
                    randomOptional(
                        () ->
                            new CommitAudit.Conclusion(
                                gtids(), randomElement(CommitAudit.Protection.values()))))),
        randomList(
            () ->
                new LossEvidence.Replacement(
                    server,
                    new ServerAddress("10.0.1." + random.nextInt(9), 3306),
                    randomElement(LossEvidence.Basis.values()))),
        randomList(
            () ->
                new LossReport(
                    server, gtids(), errant, randomElement(LossReport.Verdict.values()))),
        randomList(
            () ->
                new LossEvidence.UnverifiedRevert(
                    server, errant, "/data/errant" + random.nextInt(9) + ".sql")));
  }

  private TrafficHold hold() {
    return new TrafficHold(
        new ServiceName("db" + random.nextInt(9) + ".example.org"),
        "hold" + random.nextInt(),
        new SiteId("site" + random.nextInt(9)),
        random.nextLong(),
        random.nextBoolean(),
        random.nextLong(),
        random.nextLong());
  }

  private RouterReport routers() {
    return new RouterReport(
        new ServiceName("db" + random.nextInt(9) + ".example.org"),
        random.nextInt(),
        text(),
        randomList(this::text));
  }

  private AddressReport addresses() {
    return new AddressReport(
        new ServiceName("db" + random.nextInt(9) + ".example.org"),
        randomList(
            () ->
                new AddressObservation(
                    new SiteId("site" + random.nextInt(9)),
                    text(),
                    randomElement(AddressObservation.State.values()),
                    random.nextLong(),
                    text(),
                    random.nextBoolean(),
                    randomList(() -> new SiteId("site" + random.nextInt(9))))));
  }
}
