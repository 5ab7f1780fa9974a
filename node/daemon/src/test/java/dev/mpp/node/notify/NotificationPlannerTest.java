package dev.mpp.node.notify;

import static dev.mpp.Records.with;
import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.model.FailsafeState;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.node.config.NotifyConfig.Event;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.wire.SiteViews;
import dev.mpp.view.snapshot.FailsafeSnapshots;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.history.OutageHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests which site sends each notification, using three sites with separate state in virtual time
 * and one shared target.
 */
class NotificationPlannerTest {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final ServiceName SERVICE = new ServiceName("db.example.com");
  private static final SiteId A = new SiteId("a");
  private static final SiteId B = new SiteId("b");
  private static final SiteId W = new SiteId("w");
  private static final List<SiteId> SITES = List.of(A, B, W);
  private static final Target PAGER =
      new Target(
          "pager",
          EnumSet.allOf(Event.class),
          Set.of(),
          Duration.ofSeconds(5),
          Optional.empty(),
          new NotifyConfig.Command(List.of("/bin/true")));

  private record Delivery(SiteId sender, Notification notice) {}

  private final class Site {
    private DeliveryWatermarks watermarks = new DeliveryWatermarks("");
    private NotificationPlanner planner = newPlanner(watermarks);
  }

  private final Map<SiteId, Site> sites = new LinkedHashMap<>();
  private final Map<SiteId, Long> lastAliveNanos = new HashMap<>();
  private final Set<SiteId> downSites = new HashSet<>();

  private final Set<Set<SiteId>> partitionedPairs = new HashSet<>();

  private final Map<SiteId, Set<String>> reachableTargets = new HashMap<>();
  private final List<Delivery> deliveries = new ArrayList<>();
  private long nowNanos = 1_000 * SECOND_NANOS;
  private SiteId active = A;
  private long epoch = 7;
  private ServerState standbyState = ServerState.STANDBY;

  /** These sites have no quorum and have not read the lease store since their restart. */
  private final Set<SiteId> sitesWithoutQuorum = new HashSet<>();

  private final Set<SiteId> sitesFailingDelivery = new HashSet<>();
  private final Map<SiteId, ServerProfile> inspections = new HashMap<>();
  private final List<NodeWarning> warningsOfA = new ArrayList<>();
  private boolean passive;
  private boolean serving = true;
  private int hostOctetOfB = 2;
  private LossEvidence losses = LossEvidence.NONE;
  private List<NetworkAlert> alertsOfA = List.of();
  private OperatorSettings settings = OperatorSettings.NONE;

  NotificationPlannerTest() {
    SITES.forEach(s -> sites.put(s, new Site()));
    SITES.forEach(s -> reachableTargets.put(s, Set.of("pager")));
  }

  private NotificationPlanner newPlanner(DeliveryWatermarks watermarks) {
    return new NotificationPlanner(
        watermarks,
        () -> SITES,
        new OutageHistory(entry -> {}),
        () -> watermarks.equals(sites.get(A).watermarks) ? warningsOfA : List.of(),
        (site, _, _) -> Optional.ofNullable(inspections.get(site)));
  }

  /**
   * Advances time in 200 ms steps. In each step, every running site sends its due notifications and
   * shares its watermarks with connected peers.
   */
  private void advanceSeconds(double seconds) {
    for (long end = nowNanos + (long) (seconds * SECOND_NANOS);
        nowNanos < end;
        nowNanos += SECOND_NANOS / 5) {
      SITES.stream()
          .filter(s -> !downSites.contains(s))
          .forEach(s -> lastAliveNanos.put(s, nowNanos));
      boolean checkConditions = nowNanos % SECOND_NANOS == 0;
      SITES.stream().filter(s -> !downSites.contains(s)).forEach(s -> stepSite(s, checkConditions));
    }
  }

  private void stepSite(SiteId self, boolean checkConditions) {
    Site site = sites.get(self);
    NodeSnapshot snapshot = snapshot(self);
    site.planner.observeRoles(snapshot, nowNanos, nowNanos / 1_000_000);
    if (checkConditions) {
      site.planner.recordDeploymentStarted(snapshot, nowNanos);
      site.planner.observeConditions(snapshot, nowNanos, nowNanos / 1_000_000);
    }
    List<Notification> due =
        site.planner
            .dueNotifications(List.of(PAGER), snapshot, reachableTargets, nowNanos)
            .getFirst();
    if (!sitesFailingDelivery.contains(self) && !due.isEmpty()) {
      Map<String, Long> numbers = new HashMap<>();
      due.forEach(n -> numbers.put(n.subject(), n.number()));
      due.forEach(n -> deliveries.add(new Delivery(self, n)));
      site.watermarks.recordDelivered("pager", numbers, nowNanos);
    }
    SITES.stream()
        .filter(peer -> areConnected(peer, self))
        .forEach(peer -> sites.get(peer).watermarks.merge(site.watermarks.snapshot(), nowNanos));
  }

  private boolean areConnected(SiteId site, SiteId other) {
    return !site.equals(other)
        && !downSites.contains(site)
        && !downSites.contains(other)
        && !partitionedPairs.contains(Set.of(site, other));
  }

  private NodeSnapshot snapshot(SiteId self) {
    boolean holding = self.equals(active);
    long leaseEnd = lastAliveNanos.getOrDefault(active, nowNanos) + 6 * SECOND_NANOS;
    List<NodeSnapshot.Peer> peers =
        SITES.stream().filter(s -> !s.equals(self)).map(s -> peer(self, s)).toList();
    LeaseEntry entry =
        new LeaseEntry(
            SERVICE,
            sitesWithoutQuorum.contains(self) ? 0 : epoch,
            Optional.of(active),
            "1",
            1,
            serving,
            Optional.of(active),
            Set.of(A, B),
            0,
            Optional.empty(),
            RelayLogId.UNKNOWN,
            Optional.empty(),
            Optional.empty(),
            settings);
    long validUntil = holding ? leaseEnd : Long.MIN_VALUE;
    var addresses = List.of(address(A, "192.0.2.1"), address(B, "192.0.2.2"));
    var service =
        ServiceBuilder.builder()
            .name(SERVICE)
            .entry(entry)
            .leaseEndNanos(leaseEnd)
            .holdsLease(holding)
            .validUntilNanos(validUntil)
            .summary("")
            .addresses(addresses)
            .build();
    var leaseStoreHealth =
        new LeaseStoreHealth("a", "FOLLOWER", 3, 1, "", LeaseStoreHealth.Participation.RAFT_VOTER);
    long fresh = sitesWithoutQuorum.contains(self) ? Long.MIN_VALUE : nowNanos;
    SiteView localView =
        passive && self.equals(A) ? view(A).withInstance("two").withPassive(true) : view(self);
    return NodeSnapshotBuilder.builder()
        .takenAtNanos(nowNanos)
        .localView(localView)
        .peers(peers)
        .services(List.of(service))
        .leaseStoreHealth(leaseStoreHealth)
        .leaseStoreFreshAtNanos(fresh)
        .insecure(true)
        .lastEventSequence(1)
        .build();
  }

  private NodeSnapshot.Peer peer(SiteId self, SiteId s) {
    boolean connected = areConnected(self, s);
    long lastContactNanos = connected ? nowNanos : nowNanos - 4 * SECOND_NANOS;
    return new NodeSnapshot.Peer(
        s, s.equals(W), connected, lastContactNanos, 200, Optional.of(view(s)));
  }

  private static NodeSnapshot.SiteAddress address(SiteId site, String hostOctetOfB) {
    return new NodeSnapshot.SiteAddress(
        site, List.of(hostOctetOfB), List.of(new ServerAddress(hostOctetOfB, 3306)));
  }

  private SiteView view(SiteId site) {
    ServerAddress address =
        new ServerAddress("10.0.0." + (site.equals(B) ? hostOctetOfB : 1), 3306);
    var healthy =
        SnapshotFixtures.healthyServer(
            address, site.equals(active) ? ServerState.ACTIVE : standbyState);
    var serverView =
        healthy
            .withLastWallMillis(nowNanos / 1_000_000)
            .withSkippedPolls(0)
            .withFacts(Optional.empty());
    if (serverView.state() == ServerState.UNKNOWN) {
      serverView =
          serverView
              .withMeasured(HealthLevel.FAIL)
              .withPollFailure(Optional.of(PollFailure.REFUSED));
    }
    if (serverView.state() == ServerState.FAILED_ONLINE) {
      serverView = serverView.withCause(HealthCause.Kind.REJOIN_REQUIRED.withDetail("error 1236"));
    }
    var replica =
        new SiteView.LeaseStoreReplicaView("a", 1, sitesWithoutQuorum.contains(site) ? -1 : 0, "");
    var pool =
        SnapshotFixtures.eligiblePool(SERVICE, List.of(serverView))
            .withReason("ready")
            .withLosses(losses)
            .withAlerts(site.equals(A) ? alertsOfA : List.of());
    var links =
        SITES.stream()
            .filter(s -> !s.equals(site))
            .map(s -> new SiteView.LinkView(s, areConnected(site, s), 200, 0, SiteView.ViewId.NONE))
            .toList();
    SiteView bare =
        SiteViews.bare(site, "1", 1)
            .withWitness(site.equals(W))
            .withLinks(links)
            .withLeaseStore(Optional.of(replica));
    return site.equals(W) ? bare : bare.withPools(List.of(pool));
  }

  private void failover(SiteId to) {
    active = to;
    epoch++;
  }

  private List<String> headlines() {
    return deliveries.stream().map(t -> t.sender() + ": " + t.notice().headline()).toList();
  }

  @Test
  void newActiveSiteNotifiesDespitePartition() {
    advanceSeconds(5);
    assertEquals(List.of(), deliveries, "who is ACTIVE first is no news");
    partitionedPairs.add(Set.of(A, B));
    failover(B);
    advanceSeconds(300);
    assertEquals(
        List.of(
            "b: db.example.com accepts writes again: b took over from a; at most 0.2 s without"
                + " writes (measured by b), no data loss is known, but the old server has"
                + " not been checked yet",
            "b: db.example.com cannot fail over: a is unreachable; failed over 2 min"
                + " ago after at most 0.2 s without writes (measured by b), no data loss is known, but"
                + " the old server has not been checked yet -> start MPP at a, or restore"
                + " the network connection to that site"),
        headlines());
  }

  @Test
  void newActiveSiteNotifiesWhenStartedAfterFailure() {
    advanceSeconds(5);
    downSites.add(A);
    advanceSeconds(7);
    Site b = sites.get(B);
    b.planner = newPlanner(b.watermarks);
    advanceSeconds(1);
    failover(B);
    advanceSeconds(2);
    assertEquals(
        List.of(
            "b: db.example.com accepts writes again: b took over from a: a is"
                + " unreachable; to check for data loss, run mpp journal --kind at-risk at b"),
        headlines());
  }

  @Test
  void nextSiteNotifiesWhenSenderIsDownOrCannotReachTarget() {
    advanceSeconds(5);
    downSites.add(A);
    reachableTargets.put(B, Set.of());
    failover(B);
    advanceSeconds(5);
    assertEquals(List.of(W), deliveries.stream().map(Delivery::sender).toList());

    deliveries.clear();
    downSites.clear();
    advanceSeconds(5);
    downSites.add(A); // Site A takes over and fails before it can notify.
    failover(A);
    reachableTargets.put(B, Set.of("pager"));
    lastAliveNanos.put(A, nowNanos);
    advanceSeconds(20);
    assertTrue(headlines().getFirst().startsWith("b: "), deliveries::toString);
    assertEquals(
        1, deliveries.stream().filter(t -> t.notice().topic().event() == Event.FAILOVER).count());
  }

  private List<String> events() {
    return deliveries.stream()
        .map(t -> t.sender() + " " + t.notice().kind() + " " + t.notice().phase())
        .toList();
  }

  /** Keeps only the state that each site stores on disk. */
  private void restartAllSites() {
    for (Site site : sites.values()) {
      site.watermarks = new DeliveryWatermarks(site.watermarks.serialize());
      site.planner = newPlanner(site.watermarks);
    }
  }

  @Test
  void siteWithoutQuorumReportsItAndLeavesOutageToNextSite() {
    sitesWithoutQuorum.add(W); // The witness has never seen a service.
    sites.get(W).watermarks.merge(Map.of("pager server/x/y", 1L), nowNanos);
    advanceSeconds(2);
    sitesWithoutQuorum.add(A);
    serving = false;
    advanceSeconds(30);
    restartAllSites();
    advanceSeconds(60);
    assertEquals(List.of("b down BEGINS", "a no-quorum BEGINS"), events());
    assertTrue(
        with(PAGER, "events", Set.of(Event.DOWN)).subscribesTo(Event.NO_QUORUM, Optional.empty()));
  }

  @Test
  void retriesWhenNoSiteCanReachTarget() {
    reachableTargets.clear();
    sitesFailingDelivery.add(A);
    serving = false;
    advanceSeconds(30);
    assertEquals(List.of("b down BEGINS"), events());
  }

  @Test
  void dropsOutageSeenOnlyByIsolatedSite() {
    sitesFailingDelivery.add(B);
    reachableTargets.put(B, Set.of());
    downSites.addAll(Set.of(A, W)); // These sites evaluate nothing in the meantime.
    serving = false;
    advanceSeconds(30);
    serving = true;
    downSites.clear();
    sitesFailingDelivery.clear();
    advanceSeconds(60);
    assertEquals(List.of(), events());
  }

  @Test
  void leaseHolderReportsOutageAndReleaseResolvesIt() {
    active = B;
    serving = false;
    advanceSeconds(30);
    assertEquals(List.of("b down BEGINS"), events());
    var released = Optional.of(new ManagementState(ManagementState.Mode.OBSERVED, "ann", ""));
    settings = settings.withManagement(released);
    advanceSeconds(30);
    assertEquals(List.of("b down BEGINS", "a down ENDS"), events());
  }

  @Test
  void reportsOutageThatEndedBeforeTargetRecovered() {
    sitesFailingDelivery.addAll(SITES);
    serving = false;
    advanceSeconds(30);
    serving = true;
    advanceSeconds(300);
    sitesFailingDelivery.clear();
    advanceSeconds(60);
    assertEquals(List.of("a down BEGINS", "a down ENDS"), events());
  }

  @Test
  void isolatedSiteResolvesOutageItReportedLate() {
    DeliveryWatermarks isolatedWatermarks = sites.get(A).watermarks;
    isolatedWatermarks.recordDelivered("pager", Map.of("down/" + SERVICE, 1L), nowNanos);
    sites.get(B).watermarks.recordDelivered("pager", Map.of("down/" + SERVICE, 2L), nowNanos);
    isolatedWatermarks.merge(sites.get(B).watermarks.snapshot(), nowNanos);
    advanceSeconds(30);
    assertEquals(List.of("a down ENDS"), events());
  }

  @Test
  void doesNotReopenOutageResolvedByPeer() {
    serving = false;
    advanceSeconds(30);
    sites.get(A).watermarks.merge(Map.of("pager down/" + SERVICE, 2L), nowNanos);
    advanceSeconds(2);
    serving = true;
    advanceSeconds(30);
    assertEquals(List.of("a down BEGINS"), events());
  }

  @Test
  void reportsLastingReadinessFindingOnceAndThenItsResolution() {
    Finding finding =
        Finding.error(new CheckId("SYNC_BINLOG"), "sync_binlog is 0", "SET GLOBAL sync_binlog = 1");
    inspections.put(
        B,
        ServerProfileBuilder.builder()
            .service(SERVICE)
            .address(view(B).pools().getFirst().servers().getFirst().address())
            .version("10.11.19-MariaDB")
            .sections(Map.of())
            .build()
            .withFindings(List.of(finding)));
    advanceSeconds(50);
    assertEquals(List.of(), events());
    advanceSeconds(120);
    assertEquals(List.of("a not-ready BEGINS"), events());
    assertContains(headlines().getFirst(), "sync_binlog is 0 -> SET GLOBAL sync_binlog = 1");
    inspections.clear();
    advanceSeconds(70);
    assertEquals(List.of("a not-ready BEGINS", "a not-ready ENDS"), events());
  }

  @Test
  void lastingWarningDoesNotHideTheNext() {
    warningsOfA.add(new NodeWarning(FaultCode.CONFIGURATION_DIFFERS, "b", "b differs"));
    advanceSeconds(590);
    assertEquals(List.of(), events());
    warningsOfA.add(new NodeWarning(FaultCode.CONFIGURATION_DIFFERS, "w", "w differs"));
    advanceSeconds(610);
    warningsOfA.removeFirst();
    advanceSeconds(70);
    assertEquals(
        List.of(
            "a: a: b differs",
            "a: a: w differs",
            "a: a: the warning configuration-differs has cleared for b"),
        headlines());
    assertContains(
        new NotificationMessage("demo", "a", List.of(deliveries.getFirst().notice())).toJson(),
        "\"event\":\"warning\"",
        "\"fault_code\":\"configuration-differs\"",
        "node-warnings.md#configuration-differs");
  }

  @Test
  void reportsRefusedRejoinWithoutTheDelayOfOtherWarnings() {
    warningsOfA.add(new NodeWarning(FaultCode.AUTO_REJOIN_REFUSED, "db:3306", "needs a reseed"));
    advanceSeconds(15);
    assertEquals(List.of("a: a: needs a reseed"), headlines());
  }

  @Test
  void reportsRevokedPrivilegeWithoutTheDelayOfOtherWarnings() {
    warningsOfA.add(new NodeWarning(FaultCode.PRIVILEGE_REVOKED, "db:3306", "MPP revoked"));
    advanceSeconds(15);
    assertEquals(List.of("a: a: MPP revoked"), headlines());
  }

  @Test
  void reportsEndOfWarningThatClearedDuringRestart() {
    warningsOfA.add(new NodeWarning(FaultCode.CERTIFICATE_EXPIRING, "expires"));
    advanceSeconds(15);
    warningsOfA.clear();
    restartAllSites();
    advanceSeconds(15);
    assertEquals(List.of("a certificate BEGINS", "a certificate ENDS"), events());
  }

  @Test
  void passiveInstanceReportsOnlyLocalProblemsAndDiskImmediately() {
    passive = true;
    warningsOfA.add(new NodeWarning(FaultCode.DISK_NEARLY_FULL, "full"));
    advanceSeconds(1);
    assertEquals(List.of("a: a.two: full"), headlines());
    downSites.addAll(Set.of(B, W));
    serving = false;
    advanceSeconds(30);
    sitesWithoutQuorum.add(A);
    advanceSeconds(30);
    assertEquals(List.of("a disk BEGINS", "a no-quorum BEGINS"), events());
  }

  @Test
  void reportsFailoverAfterLeaseStoreRebootstrap() {
    for (long first : List.of(7, 1)) {
      epoch = first;
      active = A;
      restartAllSites();
      advanceSeconds(5);
      failover(B);
      advanceSeconds(5);
    }
    assertEquals(List.of("b failover OCCURS", "b failover OCCURS"), events());
  }

  @Test
  void reportsNeverReachedServerAsFailedUntilRemoved() {
    standbyState = ServerState.UNKNOWN;
    advanceSeconds(30);
    hostOctetOfB = 3;
    standbyState = ServerState.STANDBY;
    advanceSeconds(30);
    assertEquals(List.of("b server-failed BEGINS", "a server-failed ENDS"), events());
  }

  @Test
  void summarizesFlappingInDigest() {
    advanceSeconds(5);
    for (int flap = 0; flap < 50; flap++) {
      failover(active.equals(A) ? B : A);
      advanceSeconds(1.2);
    }
    advanceSeconds(120);
    assertEquals(4, deliveries.size(), () -> String.join("\n", headlines()));
    assertEquals(47, deliveries.getLast().notice().eventCount());
    assertContains(
        deliveries.getLast().notice().headline(), "changed its ACTIVE server 47 times within 55 s");
  }

  @Test
  void reportsLastingConditionAndRecoveryOnceAcrossRestart() {
    advanceSeconds(30);
    standbyState = ServerState.FAILED_ONLINE;
    advanceSeconds(5);
    standbyState = ServerState.STANDBY;
    advanceSeconds(30);
    assertEquals(List.of(), deliveries, "a self-healing fault does not page anyone");
    standbyState = ServerState.FAILED_ONLINE;
    advanceSeconds(30);
    assertEquals(1, deliveries.size(), () -> String.join("\n", headlines()));
    restartAllSites();
    advanceSeconds(60);
    assertEquals(1, deliveries.size(), () -> String.join("\n", headlines()));
    standbyState = ServerState.STANDBY;
    advanceSeconds(30);
    assertEquals(2, deliveries.size());
    assertEquals(
        deliveries.getFirst().notice().incidentId("demo"),
        deliveries.getLast().notice().incidentId("demo"));
    assertEquals(Notification.Phase.ENDS, deliveries.getLast().notice().phase());
  }

  private void reportAtA(NetworkAlert.Kind kind) {
    alertsOfA = List.of(new NetworkAlert(kind, "detail", Remedy.of("remedy")));
    advanceSeconds(30);
  }

  @Test
  void connectedSiteReportsFlappingUplinkAsOneIncident() {
    reportAtA(NetworkAlert.Kind.CHECKPOINTS_FAILING);
    assertEquals(List.of(), events());
    reportAtA(NetworkAlert.Kind.ISOLATED);
    reportAtA(NetworkAlert.Kind.ISOLATION_HOLD_DOWN);
    reportAtA(NetworkAlert.Kind.ISOLATED);
    assertEquals(List.of("b: " + SERVICE + ": a is isolated: detail -> remedy"), headlines());
    alertsOfA = List.of();
    advanceSeconds(30);
    assertEquals(List.of("b isolated BEGINS", "b isolated ENDS"), events());
  }

  @Test
  void flappingAddressIsOneIncident() {
    reportAtA(NetworkAlert.Kind.ADDRESS_NOT_CHECKED);
    assertEquals(List.of(), events());
    reportAtA(NetworkAlert.Kind.ADDRESS_PARTLY_FAILING);
    reportAtA(NetworkAlert.Kind.ADDRESS_HOLD_DOWN);
    reportAtA(NetworkAlert.Kind.ADDRESS_PARTLY_FAILING);
    alertsOfA = List.of();
    advanceSeconds(30);
    assertEquals(List.of("b address-failing BEGINS", "b address-failing ENDS"), events());
  }

  @Test
  void splitBrainIsReportedAndReachesTargetsOfDown() {
    reportAtA(NetworkAlert.Kind.SPLIT_BRAIN);
    assertEquals(List.of("b split-brain BEGINS"), events());
    assertTrue(
        with(PAGER, "events", Set.of(Event.DOWN))
            .subscribesTo(Event.SPLIT_BRAIN, Optional.of(SERVICE)));
  }

  @Test
  void singleCopyReachesTargetsOfDown() {
    var target =
        new Target(
            "pager", Set.of(Event.DOWN), Set.of(), PAGER.deadline(), PAGER.ca(), PAGER.way());
    assertTrue(target.subscribesTo(Event.SINGLE_COPY, Optional.of(SERVICE)));
  }

  @Test
  void notifiesOnceAndCorrectsStatusWhenLaterEvidenceShowsLoss() {
    advanceSeconds(5);
    failover(B);
    advanceSeconds(5);
    deliveries.clear();
    var report =
        new LossReport(
            new ServerAddress("10.0.0.1", 3306),
            GtidSet.parse("0-1-9"),
            new Transactions("0-1-5..9", 5),
            LossReport.Verdict.UNACKNOWLEDGED);
    losses = LossEvidence.NONE.withReports(List.of(report));
    advanceSeconds(20);
    assertEquals(List.of(), events());

    losses =
        LossEvidence.NONE.withReports(
            List.of(
                new LossReport(
                    report.server(),
                    report.position(),
                    report.errant(),
                    LossReport.Verdict.UNPROTECTED)));
    advanceSeconds(20);
    assertEquals(List.of("b data-loss BEGINS"), events());
    assertTrue(headlines().getFirst().contains("0-1-5..9"), deliveries::toString);

    // The next notification quotes the status line, which keeps the correction after a rejoin.
    losses = LossEvidence.NONE;
    partitionedPairs.add(Set.of(A, B));
    advanceSeconds(200);
    assertTrue(headlines().getLast().contains("5 transactions may be lost"), deliveries::toString);
  }

  @Test
  void notifiesEachRevertButNoDataLossIfNoneIsExpected() {
    advanceSeconds(5);
    failover(B);
    advanceSeconds(5);
    deliveries.clear();
    var server = new ServerAddress("10.0.0.1", 3306);
    var errant = new Transactions("0-1-5..9", 5);
    for (var verdict : List.of(LossReport.Verdict.UNCHECKED, LossReport.Verdict.UNVERIFIED)) {
      losses =
          LossEvidence.NONE.withReports(
              List.of(new LossReport(server, GtidSet.parse("0-1-9"), errant, verdict)));
      advanceSeconds(20);
    }
    assertEquals(List.of(), events());

    losses =
        LossEvidence.NONE.withReverts(
            List.of(
                new LossEvidence.Revert(server, errant, "/errant/first.sql", 1),
                new LossEvidence.Revert(server, errant, "/errant/second.sql", 2)));
    advanceSeconds(200);
    assertEquals(2, headlines().size(), deliveries::toString);
    assertTrue(headlines().getFirst().contains("/errant/first.sql"), deliveries::toString);
    assertTrue(headlines().getLast().contains("/errant/second.sql"), deliveries::toString);
  }

  @Test
  void reportsFailsafeModeWithoutQuorum() {
    NodeSnapshot snapshot =
        FailsafeSnapshots.expired(FailsafeSnapshots.writerSite(FailsafeState.RUNNING));
    var planner =
        new NotificationPlanner(
            new DeliveryWatermarks(""),
            snapshot::sites,
            new OutageHistory(entry -> {}),
            List::of,
            (_, _, _) -> Optional.empty());
    long takenAtNanos = snapshot.takenAtNanos();
    planner.observeConditions(snapshot, takenAtNanos - 15 * SECOND_NANOS, 0);
    planner.observeConditions(snapshot, takenAtNanos, 0);
    assertEquals(
        List.of("failsafe"),
        planner
            .dueNotifications(List.of(PAGER), snapshot, Map.of(), takenAtNanos)
            .getFirst()
            .stream()
            .map(Notification::kind)
            .toList());
  }
}
