package dev.mpp.view.status.history;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.ServiceVerdictTest;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the outage history as seen by site1, with an update every 100 ms and a poll every 500 ms.
 */
class OutageHistoryTest {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE2 = new SiteId("site2");

  private final List<SiteCommand.AppendJournal> journal = new ArrayList<>();
  private final OutageHistory history = new OutageHistory(journal::add);
  private long nowNanos = SnapshotFixtures.NOW_NANOS;
  private long lastContactNanos = SnapshotFixtures.NOW_NANOS;
  private long renewedAtNanos = SnapshotFixtures.NOW_NANOS;
  private SiteId active = SITE2;
  private long epoch = 7;
  private ServerAddress site2Server = SnapshotFixtures.SITE2_PRIMARY;
  private boolean site2ServerDown;
  private List<ServerView> site2OtherServers = List.of();
  private UnaryOperator<ServerView> site2ServerChange = UnaryOperator.identity();
  private Optional<FailoverPhase> site2Phase = Optional.empty();
  private HealthCause cause = HealthCause.NONE;
  private List<NetworkAlert> site2Alerts = List.of();
  private boolean site2Reachable = true;
  private boolean renews = true;
  private boolean quorum = true;
  private OperatorSettings settings = OperatorSettings.NONE;

  private ServerView serverView(boolean atSite1) {
    SiteId site = atSite1 ? SITE1 : SITE2;
    boolean broken = !atSite1 && site2ServerDown;
    ServerView n =
        SnapshotFixtures.server(
            atSite1 ? SnapshotFixtures.SITE1_PRIMARY : site2Server,
            ServerType.PRIMARY,
            broken ? 9 : 0,
            broken ? HealthLevel.FAIL : HealthLevel.OK,
            broken
                ? ServerState.FAILED_OFFLINE
                : active.equals(site) ? ServerState.ACTIVE : ServerState.STANDBY,
            "");
    var pollFailure =
        Optional.of(PollFailure.REFUSED).filter(_ -> broken && cause.equals(HealthCause.NONE));
    return n.withLastWallMillis(nowNanos / (500 * NANOS_PER_MILLI))
        .withPollFailure(pollFailure)
        .withCause(broken ? cause : HealthCause.NONE);
  }

  private NodeSnapshot snapshot() {
    lastContactNanos = site2Reachable ? nowNanos : lastContactNanos;
    renewedAtNanos = renews ? nowNanos : renewedAtNanos;
    NodeSnapshot s = SnapshotFixtures.snapshot(List.of(serverView(true)), true);
    var view =
        SnapshotFixtures.site(
            "site2",
            Stream.concat(
                    Stream.of(site2ServerChange.apply(serverView(false))),
                    site2OtherServers.stream())
                .toList(),
            HealthLevel.OK,
            !site2ServerDown,
            "");
    view = SnapshotFixtures.withPoolChanges(view, pool -> pool.withFailoverPhase(site2Phase));
    view = SnapshotFixtures.withPoolChanges(view, pool -> pool.withAlerts(site2Alerts));
    boolean holdsLease = active.equals(SITE1);
    Service service = s.services().getFirst();
    var entry =
        service.entry().toBuilder()
            .epoch(epoch)
            .holder(active, "run")
            .lastActiveSite(Optional.of(active));
    LeaseEntry lease = entry.settings(settings).build();
    long end = renewedAtNanos + 6_000 * NANOS_PER_MILLI;
    return NodeSnapshotBuilder.builder()
        .takenAtNanos(nowNanos)
        .localView(s.localView())
        .peers(
            List.of(new Peer(SITE2, false, site2Reachable, lastContactNanos, 9, Optional.of(view))))
        .services(
            List.of(
                ServiceBuilder.builder()
                    .name(service.name())
                    .entry(lease)
                    .leaseEndNanos(end)
                    .holdsLease(holdsLease)
                    .validUntilNanos(holdsLease ? end : Long.MIN_VALUE)
                    .summary("")
                    .addresses(service.addresses())
                    .build()))
        .leaseStoreHealth(s.leaseStoreHealth())
        .leaseStoreFreshAtNanos(quorum ? nowNanos : lastContactNanos)
        .insecure(false)
        .lastEventSequence(1)
        .build();
  }

  private void advanceMillis(long millis) {
    for (long end = nowNanos + millis * NANOS_PER_MILLI;
        nowNanos < end;
        nowNanos += 100 * NANOS_PER_MILLI) {
      history.update(snapshot(), nowNanos, nowNanos / NANOS_PER_MILLI);
    }
  }

  private String statusSummary() {
    NodeSnapshot s = snapshot();
    return VerdictEvaluator.evaluate(s, s.services().getFirst(), history, nowNanos).toSingleLine();
  }

  @Test
  void stateAgeIsUnknownIfItBeganWhileSiteWasUnreachable() {
    advanceMillis(1_000);
    site2ServerDown = true;
    advanceMillis(2_000);
    assertEquals(
        OptionalLong.of(2_000),
        history.stateDurationMillis(SITE2, SnapshotFixtures.SERVICE, site2Server, nowNanos));
    site2Reachable = false;
    advanceMillis(5_000);
    site2Reachable = true;
    site2ServerDown = false;
    advanceMillis(1_000);
    assertEquals(
        OptionalLong.empty(),
        history.stateDurationMillis(SITE2, SnapshotFixtures.SERVICE, site2Server, nowNanos));
  }

  @Test
  void reportsOutageOnceWhenNewActiveSiteBecomesReachableOnlyLater() {
    active = SITE1;
    advanceMillis(2_000);
    site2Reachable = false;
    renews = false;
    advanceMillis(8_000);
    active = SITE2;
    epoch = 8;
    renews = true;
    advanceMillis(4_000);
    Outage failover = history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow();
    assertTrue(failover.hasServerChanged());

    site2Reachable = true;
    advanceMillis(1_000);

    assertEquals(
        List.of(),
        journal.stream().filter(entry -> entry.type() == JournalKind.WRITE_OUTAGE).toList());
  }

  /** The outage starts before another site claims the lease. */
  @Test
  void outageLastsFromLastGoodPollUntilWritable() {
    advanceMillis(2_000);
    site2ServerDown = true;
    advanceMillis(1_000);
    active = SITE1;
    epoch = 8;
    advanceMillis(4_000);
    Outage outage = history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow();
    long durationMillis = outage.durationNanos().orElseThrow() / NANOS_PER_MILLI;
    assertTrue(durationMillis >= 1_000 && durationMillis <= 1_500, durationMillis + " ms");
    assertEquals(
        Optional.of(new WriteLoss.Unverified(WriteLoss.OldServer.UNCHECKED)),
        outage.writeLoss(),
        "site1 was in sync");
    assertEquals("site2's database is down (connection refused)", outage.cause());
    SiteCommand.AppendJournal entry =
        journal.stream().filter(j -> j.type() == JournalKind.FAILOVER).findFirst().orElseThrow();
    assertEquals("site1 (10.1.0.1:3306)", entry.to());
    assertEquals(outage.durationNanos().getAsLong(), entry.durationNanos());
    assertEquals(outage.writeLoss(), entry.writeLoss());
    assertTrue(entry.reason().contains(" s without writes (measured by site1), "), entry::reason);
    assertTrue(
        statusSummary()
            .startsWith(
                "site2's database has been down for 5 s (connection refused); writable at site1"
                    + " (10.1.0.1); no site to fail over to; failed over 4 s ago after at most 1."),
        statusSummary());
  }

  /** Promotes site1 now, after a role change whose first sign was seen the given time ago. */
  private String promoteSite1(long observedMillis) {
    active = SITE1;
    epoch = 8;
    history.onRoleChange(
        SnapshotFixtures.SERVICE,
        new ActiveLocation(SITE1, epoch, Optional.empty()),
        nowNanos - observedMillis * NANOS_PER_MILLI,
        nowNanos);
    advanceMillis(1_000);
    return OutageText.describeImpact(history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow());
  }

  @Test
  void switchoverLastsAsLongAsItsObservedPhases() {
    advanceMillis(2_400);
    settings =
        settings.withLastSwitchover(Optional.of(new SwitchoverEntry.Outcome("1", SITE1, true, "")));
    assertStartsWith(promoteSite1(200), "0.2 s without writes");
  }

  @Test
  void outageAfterCrashStartsWithFirstFailedPoll() {
    advanceMillis(2_400);
    site2ServerDown = true;
    advanceMillis(700);
    assertStartsWith(promoteSite1(700), "0.7 s without writes");
  }

  @Test
  void outageOfHungServerIsUpperBound() {
    advanceMillis(2_000);
    site2ServerDown = true;
    site2ServerChange = server -> server.withPollFailure(Optional.of(PollFailure.NO_ANSWER));
    advanceMillis(3_000);
    assertStartsWith(promoteSite1(2_000), "at most 3.5 s without writes");
  }

  @Test
  void outageOfStalledServerStartsWithBlockedCommit() {
    advanceMillis(8_000);
    var stalled = new CommitProbe(CommitProbe.Outcome.STALLED, 4_000, "");
    site2ServerChange =
        server ->
            server.withFacts(
                server
                    .facts()
                    .map(facts -> facts.withVitals(facts.vitals().withCommitProbe(stalled))));
    advanceMillis(10_000);
    assertStartsWith(promoteSite1(1_000), "at least 14 s without writes");
  }

  @Test
  void failoverStaysVisibleWhileUncheckedAndDuringNextOutage() {
    advanceMillis(2_000);
    site2ServerDown = true;
    promoteSite1(0);
    advanceMillis(700_000);
    assertContains(statusSummary(), "failed over 11 min ago", "has not been checked yet");
    renews = false;
    advanceMillis(7_000);

    NodeSnapshot s = snapshot();
    ServiceVerdict verdict =
        VerdictEvaluator.evaluate(s, s.services().getFirst(), history, nowNanos);
    assertEquals(ServiceVerdict.Level.DOWN, verdict.level());
    assertEquals(
        List.of("failover"), verdict.recentOutages().stream().map(RecentOutage::kind).toList());
  }

  @Test
  void revertBelongsToEarlierFailoverFromItsSite() {
    advanceMillis(2_000);
    site2ServerDown = true;
    promoteSite1(0);
    RecentOutage failover =
        RecentOutage.select(history.outages(SnapshotFixtures.SERVICE), nowNanos).getFirst();
    var revert = new LossEvidence.Revert(site2Server, Transactions.NONE, "errant.sql", 0);
    assertTrue(failover.isCauseOf(new RecentRevert(SITE2, revert, 500)));
    assertFalse(failover.isCauseOf(new RecentRevert(SITE2, revert, 5_000)), "an earlier revert");
    assertFalse(failover.isCauseOf(new RecentRevert(SITE1, revert, 500)));
  }

  /** Moves the role between two servers of site2, and returns the outage that status then shows. */
  private RecentOutage changeWriterWithinSite(ServerState oldWriterMeanwhile) {
    ServerAddress successor = new ServerAddress("10.2.0.2", 3306);
    site2OtherServers = List.of(healthyServer(successor, ServerState.STANDBY));
    advanceMillis(2_000);
    site2ServerChange = server -> server.withState(oldWriterMeanwhile);
    advanceMillis(500);
    site2ServerChange = server -> server.withState(ServerState.STANDBY);
    site2OtherServers = List.of(healthyServer(successor, ServerState.ACTIVE));
    advanceMillis(1_000);
    NodeSnapshot s = snapshot();
    return VerdictEvaluator.evaluate(s, s.services().getFirst(), history, nowNanos)
        .recentOutages()
        .getLast();
  }

  private static ServerView healthyServer(ServerAddress address, ServerState state) {
    return SnapshotFixtures.server(address, ServerType.SECONDARY, 0, HealthLevel.OK, state, "");
  }

  @Test
  void plannedChangeWithinSiteIsSwitchover() {
    RecentOutage outage = changeWriterWithinSite(ServerState.STANDBY);
    assertEquals("switchover", outage.kind());
    assertEquals("1 s ago, from 10.2.0.1:3306 to 10.2.0.2:3306", outage.facts().getFirst());
    assertEquals(JournalKind.SWITCHOVER_COMPLETED, journal.getFirst().type());
  }

  @Test
  void changeWithinSiteIsFailoverEvenIfFailedWriterHasReturned() {
    assertEquals("failover", changeWriterWithinSite(ServerState.FAILED_OFFLINE).kind());
  }

  @Test
  void interruptionDoesNotHideFailover() {
    var failover = changeWriterWithinSite(ServerState.FAILED_OFFLINE);
    List<ServerView> healthy = site2OtherServers;
    site2OtherServers = List.of(healthy.getFirst().withState(ServerState.FAILED_OFFLINE));
    advanceMillis(5_000);
    site2OtherServers = healthy;
    advanceMillis(1_000);

    NodeSnapshot s = snapshot();
    List<RecentOutage> shown =
        VerdictEvaluator.evaluate(s, s.services().getFirst(), history, nowNanos).recentOutages();
    assertEquals(
        List.of("failover", "interruption"), shown.stream().map(RecentOutage::kind).toList());
    assertEquals(failover.facts().getLast(), shown.getFirst().facts().getLast());
  }

  @Test
  void reportsRejoinAfterErrantTransactionsWithoutVerdictAreRemoved() {
    advanceMillis(2_000);
    site2ServerDown = true;
    active = SITE1;
    epoch = 8;
    advanceMillis(2_000);
    cause = HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-2-5..9");
    advanceMillis(1_000);
    assertContains(statusSummary(), "errant transactions have not been checked");
    site2ServerDown = false;
    advanceMillis(1_000);
    assertEquals(
        Optional.of(new WriteLoss.Unverified(WriteLoss.OldServer.REJOINED)),
        history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow().writeLoss());
  }

  @Test
  void keepsEvidenceOfServerThatWasRejoinedBeforeWritesResumed() {
    advanceMillis(2_000);
    site2ServerDown = true;
    cause = HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-2-5..9");
    advanceMillis(2_000);
    active = SITE1;
    epoch = 8;
    site2ServerDown = false;
    advanceMillis(1_000);
    assertEquals(
        Optional.of(new WriteLoss.Unverified(WriteLoss.OldServer.REJOINED)),
        history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow().writeLoss());
  }

  private void journalWriteLoss(WriteLoss loss) {
    String name = SnapshotFixtures.SERVICE.name();
    history.onJournalEntry(
        AppendJournalBuilder.builder()
            .service(name)
            .type(JournalKind.AT_RISK)
            .subject("")
            .epoch(8)
            .message("")
            .writeLoss(Optional.of(loss))
            .build());
  }

  @Test
  void switchoverReportsLossAssessedByTarget() {
    advanceMillis(2_000);
    journalWriteLoss(new WriteLoss.Unknown("another server was being opened"));
    var done = new SwitchoverEntry.Outcome("1", SITE1, true, "");
    settings = settings.withLastSwitchover(Optional.of(done));
    active = SITE1;
    advanceMillis(1_000);
    assertEquals(JournalKind.SWITCHOVER_COMPLETED, journal.getFirst().type());
    assertTrue(
        statusSummary().contains("is unknown: another server was being opened"), statusSummary());
  }

  @Test
  void outageOfFailingAddressIncludesItsDetection() {
    advanceMillis(2_000);
    site2Alerts =
        List.of(new NetworkAlert(NetworkAlert.Kind.ADDRESS_NOT_CHECKED, "waiting", Remedy.NONE));
    advanceMillis(5_000);
    site2Alerts =
        List.of(new NetworkAlert(NetworkAlert.Kind.ADDRESS_FAILING, "refused", Remedy.NONE));
    advanceMillis(2_000);
    var done = new SwitchoverEntry.Outcome("1", SITE1, true, "");
    settings = settings.withLastSwitchover(Optional.of(done));
    active = SITE1;
    advanceMillis(1_000);
    String impact =
        OutageText.describeImpact(history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow());
    assertTrue(impact.startsWith("at least 7.1 s without writes"), impact);
  }

  @Test
  void outageOfIsolatedSiteIncludesItsDetection() {
    advanceMillis(2_000);
    site2Alerts =
        List.of(new NetworkAlert(NetworkAlert.Kind.CHECKPOINTS_FAILING, "failed", Remedy.NONE));
    advanceMillis(5_000);
    site2Alerts = List.of(new NetworkAlert(NetworkAlert.Kind.ISOLATED, "failed", Remedy.NONE));
    advanceMillis(2_000);
    var done = new SwitchoverEntry.Outcome("1", SITE1, true, "");
    settings = settings.withLastSwitchover(Optional.of(done));
    assertStartsWith(promoteSite1(400), "at least 7.1 s without writes for outside clients");
  }

  @Test
  void doesNotAttributeLossOfFailedPromotionToOtherSite() {
    advanceMillis(2_000);
    site2ServerDown = true;
    advanceMillis(2_000);
    journalWriteLoss(new WriteLoss.Unknown("it lags"));
    site2ServerDown = false;
    advanceMillis(1_000);
    assertEquals(
        Optional.of(new WriteLoss.None()),
        history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow().writeLoss());
  }

  @Test
  void takesCauseFromStateChangeWhateverItsWording() {
    advanceMillis(2_000);
    String reason = "a cause that ends like a health level, HTTP/2";
    history.onJournalEntry(
        AppendJournalBuilder.builder()
            .service(SnapshotFixtures.SERVICE.name())
            .type(JournalKind.STATE)
            .subject("")
            .epoch(7)
            .message(reason)
            .from("ACTIVE")
            .to("STANDBY")
            .build());
    active = SITE1;
    advanceMillis(1_000);
    assertEquals(reason, history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow().cause());
  }

  /** Site2 takes over within seconds, but site1 learns of it a minute later. */
  @Test
  void isolatedSiteReportsNeitherDurationNorLoss() {
    active = SITE1;
    advanceMillis(2_000);
    site2Reachable = renews = quorum = false;
    advanceMillis(60_000);
    active = SITE2;
    site2Reachable = renews = quorum = true;
    advanceMillis(1_000);
    assertEquals(
        "to check for data loss, run mpp journal --kind at-risk at site2",
        OutageText.describeImpact(history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow()));
  }

  @Test
  void outageExcludesTimeUnreachableSiteRenewedLease() {
    advanceMillis(2_000);
    site2Reachable = false;
    advanceMillis(60_000);
    renews = false;
    advanceMillis(7_000);
    active = SITE1;
    renews = true;
    advanceMillis(1_000);
    long durationMillis =
        history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow().durationNanos().orElseThrow()
            / NANOS_PER_MILLI;
    assertTrue(durationMillis >= 7_000 && durationMillis <= 7_500, durationMillis + " ms");
  }

  /**
   * A site's membership in the in-sync set says nothing about the failed server's local replica.
   */
  @Test
  void lossOfFailoverWithinRemoteSiteIsUnknown() {
    advanceMillis(2_000);
    site2ServerDown = true;
    advanceMillis(1_000);
    site2Server = new ServerAddress("10.2.0.2", 3306);
    site2ServerDown = false;
    advanceMillis(4_000);
    assertEquals(
        Optional.empty(), history.lastOutage(SnapshotFixtures.SERVICE).orElseThrow().writeLoss());
  }

  @Test
  void recoveryOfSameServerIsInterruption() {
    advanceMillis(2_000);
    site2ServerDown = true;
    advanceMillis(8_000);
    site2ServerDown = false;
    advanceMillis(500);
    assertEquals(
        List.of("fault BEGINS", "fault ENDS", "write-outage "),
        journal.stream().map(j -> j.kind() + " " + j.to()).toList());
    assertTrue(journal.getLast().reason().startsWith("writable again at site2"), journal::toString);
    advanceMillis(10_000);
    assertEquals(3, journal.size(), "and nothing more");
  }

  @Test
  void unmanagedPeriodIsNotOutage() {
    advanceMillis(2_000);
    site2ServerDown = true;
    advanceMillis(200);
    settings = ServiceVerdictTest.managed(ManagementState.Mode.OBSERVED, "moving");
    advanceMillis(20_000);
    site2ServerDown = false;
    settings = ServiceVerdictTest.managed(ManagementState.Mode.MANAGED, "moving");
    advanceMillis(500);
    assertEquals(List.of(), journal);
  }

  /** There is no failover from a site that other sites can still reach. */
  @Test
  void unreachableSiteThatRenewsLeaseCountsAsServing() {
    advanceMillis(2_000);
    site2Reachable = false;
    advanceMillis(5_000);
    assertTrue(
        statusSummary().contains("it is still renewing its lease through other sites"),
        statusSummary());
    renews = false;
    lastContactNanos = nowNanos;
    advanceMillis(4_000);
    assertEquals(
        "site2 has been unreachable for 9 s; site1 will take over in 2 s", statusSummary());
  }

  /** An errant write dated to the crash would look like an unacknowledged commit. */
  @Test
  void subsequentFaultHasOwnStartTime() {
    active = SITE1;
    advanceMillis(1_000);
    site2ServerDown = true;
    advanceMillis(30_000);
    cause = HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-2-7");
    advanceMillis(4_000);
    assertTrue(statusSummary().contains("has had errant transactions for 4 s"), statusSummary());
  }

  @Test
  void faultPresentAtStartupHasUnknownDuration() {
    site2ServerDown = true;
    advanceMillis(5_000);
    var fault =
        ServiceFaults.find(snapshot(), snapshot().services().getFirst(), nowNanos).getFirst();
    assertEquals(
        OptionalLong.empty(),
        history.faultDurationMillis(SnapshotFixtures.SERVICE, fault, nowNanos));
    assertEquals(
        OptionalLong.empty(), history.outageDurationMillis(SnapshotFixtures.SERVICE, nowNanos));
  }

  @Test
  void oneSlowPollIsNotOutage() {
    advanceMillis(2_000);
    site2ServerChange =
        server ->
            server.withConsecutiveFailures(1).withPollFailure(Optional.of(PollFailure.NO_ANSWER));
    advanceMillis(1_500);
    site2ServerChange = UnaryOperator.identity();
    advanceMillis(1_000);
    assertEquals(List.of(), journal);
  }

  @Test
  void serverWhoseFenceHangsIsNotWritableAgain() {
    advanceMillis(2_000);
    site2ServerDown = true;
    advanceMillis(2_000);
    site2ServerDown = false;
    site2Phase = Optional.of(FailoverPhase.FENCE);
    advanceMillis(5_000);
    assertEquals(Optional.empty(), history.lastOutage(SnapshotFixtures.SERVICE));
  }
}
