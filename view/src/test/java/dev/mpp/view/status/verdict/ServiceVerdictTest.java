package dev.mpp.view.status.verdict;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.OperatorSettings;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.CommitDelay;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.LoginProbeResult;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.XaCompletion;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.failover.FailoverPrediction;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.failover.QuorumWarnings;
import dev.mpp.view.status.history.OutageHistory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the one-line service status and its suggested remedy. */
public class ServiceVerdictTest {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final SiteId SITE2 = new SiteId("site2");
  private static final SiteId SITE3 = new SiteId("site3");
  private static final ServerView ACTIVE =
      SnapshotFixtures.healthyServer(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE);
  private static final ServerView STANDBY =
      SnapshotFixtures.server(
          SnapshotFixtures.SITE1_SECONDARY,
          ServerType.SECONDARY,
          0,
          HealthLevel.OK,
          ServerState.STANDBY,
          "");

  /**
   * Returns a healthy snapshot of two connected sites and a witness.
   *
   * @param local site1's servers; by default one ACTIVE and one STANDBY
   */
  private static NodeSnapshot healthySnapshot(ServerView... local) {
    NodeSnapshot snapshot =
        SnapshotFixtures.snapshot(
            local.length == 0 ? List.of(ACTIVE, STANDBY) : List.of(local), true);
    SiteView witness = snapshot.localView().withSite(SITE3).withWitness(true).withPools(List.of());
    Peer witnessPeer =
        new Peer(
            SITE3,
            true,
            true,
            SnapshotFixtures.NOW_NANOS - SECOND_NANOS / 5,
            9,
            Optional.of(witness));
    return withWitnessLink(withWitness(snapshot, witnessPeer), true);
  }

  /** Sets whether site2 is connected to the witness. Site1 always is. */
  private static NodeSnapshot withWitnessLink(NodeSnapshot snapshot, boolean up) {
    Peer second = snapshot.peers().getFirst();
    var link = new SiteView.LinkView(SITE3, up, 9, 9, SiteView.ViewId.NONE);
    var view = second.view().map(v -> v.withLinks(List.of(link)));
    SiteView local = snapshot.localView().withLinks(List.of(link.withUp(true)));
    return snapshot
        .withLocalView(local)
        .withPeers(List.of(second.withView(view), snapshot.peers().getLast()));
  }

  private static NodeSnapshot withWitness(NodeSnapshot snapshot, Peer witness) {
    return snapshot.withPeers(List.of(snapshot.peers().getFirst(), witness));
  }

  private static NodeSnapshot withLease(
      NodeSnapshot snapshot, UnaryOperator<LeaseEntry.Builder> change) {
    return SnapshotFixtures.mapLeases(snapshot, entry -> change.apply(entry.toBuilder()).build());
  }

  public static OperatorSettings managed(ManagementState.Mode mode, String reason) {
    ManagementState m = new ManagementState(mode, Optional.of(new SiteId("site1")), "ann", reason);
    return OperatorSettings.NONE.withManagement(Optional.of(m));
  }

  private static ServerView failed(ServerAddress server, String message) {
    return SnapshotFixtures.server(
        server, ServerType.SECONDARY, 9, HealthLevel.FAIL, ServerState.FAILED_OFFLINE, message);
  }

  private static ServerView failed(ServerAddress server, PollFailure failure) {
    return failed(server, "").withPollFailure(Optional.of(failure));
  }

  private static NodeSnapshot withSite2Pool(NodeSnapshot snapshot, UnaryOperator<PoolView> change) {
    Peer p = snapshot.peers().getFirst();
    SiteView v = p.view().orElseThrow();
    SiteView view = SnapshotFixtures.withPoolChanges(v, change);
    return snapshot.withPeers(List.of(p.withView(Optional.of(view)), snapshot.peers().getLast()));
  }

  @Test
  void galeraServiceIsDownWhileItsWriterIsStalled() {
    var status =
        new GaleraStatus(
            "uuid",
            true,
            GaleraStatus.SYNCED,
            true,
            3,
            1,
            3,
            List.of(),
            false,
            GaleraStatus.Progress.NONE,
            new GaleraStatus.Assessment(true, true, false, false));
    var facts =
        ServerFactsBuilder.builder()
            .version("MariaDB")
            .access(WriteAccess.ALL)
            .executed(GtidSet.parse(""))
            .semiSync(SemiSyncStatus.OFF)
            .deadMan(DeadManStatus.of(false))
            .build();
    NodeSnapshot snapshot =
        healthySnapshot(ACTIVE.withFacts(Optional.of(facts.withGalera(status))), STANDBY);
    ServiceVerdict verdict =
        new ClusterVerdict(
                snapshot,
                snapshot.services().getFirst(),
                new OutageHistory(_ -> {}),
                FailoverStatus.NOT_EVALUATED,
                SnapshotFixtures.NOW_NANOS)
            .evaluate();
    assertEquals(ServiceVerdict.Level.DOWN, verdict.level());
    assertEquals(Optional.of(FaultCode.CLUSTER_STALLED), verdict.code());
  }

  private static void assertVerdict(String line, NodeSnapshot snapshot) {
    ServiceVerdict v =
        VerdictEvaluator.evaluate(
            snapshot,
            snapshot.services().getFirst(),
            new OutageHistory(entry -> {}),
            SnapshotFixtures.NOW_NANOS);
    assertEquals(v.level().compareTo(ServiceVerdict.Level.DEGRADED) < 0, v.code().isEmpty());
    String code = v.code().map(c -> " [" + c.externalName() + "]").orElse("");
    assertEquals(
        line,
        "%-3s %s %s%s".formatted(v.level(), SnapshotFixtures.SERVICE, v.toSingleLine(), code));
  }

  @Test
  void typedFieldsNameTheWriterAndItsSuccessor() {
    ServiceVerdict verdict = evaluate(healthySnapshot());
    assertEquals(WriteStatus.State.WRITABLE, verdict.writes().state());
    assertEquals(List.of(SnapshotFixtures.SITE1_PRIMARY), verdict.writes().servers());
    assertEquals(OptionalLong.of(100), verdict.writes().evidenceAgeMillis());
    assertEquals(FailoverStatus.State.READY, verdict.failover().state());
    assertEquals(List.of("site2"), verdict.failover().targets());
    assertEquals(
        FailoverStatus.State.NOT_READY,
        evaluate(SnapshotFixtures.paused(healthySnapshot())).failover().state());
  }

  @Test
  void isolatedNodeDoesNotKnowWhereWritesGo() {
    long longAgoNanos = SnapshotFixtures.NOW_NANOS - 30 * SECOND_NANOS;
    NodeSnapshot isolated =
        withSite2Pool(
            SnapshotFixtures.withLeaseEnd(healthySnapshot(STANDBY), longAgoNanos),
            pool -> pool.withEligible(false));
    isolated =
        isolated
            .withLocalView(
                SnapshotFixtures.withPoolChanges(
                    isolated.localView(),
                    pool -> pool.withAlerts(alert(NetworkAlert.Kind.ISOLATED, "no uplink"))))
            .withLeaseStoreFreshAtNanos(longAgoNanos);
    ServiceVerdict verdict = evaluate(isolated);
    assertEquals(Optional.of(FaultCode.SITE_ISOLATED), verdict.code());
    assertEquals(WriteStatus.State.UNKNOWN, verdict.writes().state());
    assertEquals(OptionalLong.of(30_000), verdict.writes().evidenceAgeMillis());
    assertEquals(FailoverStatus.State.UNKNOWN, verdict.failover().state());
  }

  @Test
  void pairWithoutIndependentPathIsNotCalledReady() {
    var settings =
        SnapshotFixtures.pairSetting(SnapshotFixtures.SERVICE)
            .withWithoutIndependentPath(Set.of(new SiteId("site1")));
    ServiceVerdict verdict =
        evaluate(
            SnapshotFixtures.withServiceChanges(
                healthySnapshot(), service -> service.withFailoverSettings(Optional.of(settings))));
    assertEquals(FailoverStatus.State.DOUBTFUL, verdict.failover().state());
    assertEquals(
        "writable at site1 (10.1.0.1); site2 can take over if the server fails, but not if all of"
            + " site1 is lost",
        verdict.text().headline());
  }

  private static ServerView standbyWithBacklog(ApplyBacklog.State state, long catchUpMillis) {
    return STANDBY.withBacklog(new ApplyBacklog(state, 9_000, catchUpMillis, false));
  }

  @Test
  void slowOrUnknownTakeoverIsNotCalledReady() {
    String prefix = "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 can take over, but ";
    assertVerdict(
        prefix + "a failover may take about 20 s",
        withSite2Pool(
            healthySnapshot(),
            pool ->
                pool.withServers(
                    List.of(standbyWithBacklog(ApplyBacklog.State.ESTIMATED, 19_000)))));
    assertVerdict(
        prefix + "the failover time is unknown",
        healthySnapshot(ACTIVE, standbyWithBacklog(ApplyBacklog.State.STALLED, 0)));
  }

  @Test
  void predictsNoFailoverToAnIsolatedSite() {
    NodeSnapshot connected =
        withSite2Pool(healthySnapshot(ACTIVE), pool -> pool.withServers(List.of(STANDBY)));
    assertEquals(1, countPredictions(connected));
    assertEquals(
        0,
        countPredictions(
            withSite2Pool(
                connected,
                pool -> pool.withAlerts(alert(NetworkAlert.Kind.ISOLATED, "no uplink")))));
  }

  private static int countPredictions(NodeSnapshot snapshot) {
    return FailoverPrediction.ofEachSuccessor(
            snapshot, snapshot.services().getFirst(), SnapshotFixtures.NOW_NANOS)
        .size();
  }

  @Test
  void showsProgressOfCatchUp() {
    NodeSnapshot snapshot =
        withLease(
            healthySnapshot(standbyWithBacklog(ApplyBacklog.State.ESTIMATED, 12_000)),
            lease -> lease.serving(false));
    SiteView catchingUp =
        SnapshotFixtures.withPoolChanges(
            snapshot.localView(),
            pool -> pool.withFailoverPhase(Optional.of(FailoverPhase.CATCH_UP)));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1 is taking over; 10.1.0.2:3306 has 9000"
            + " transactions to apply, about 12 s left [failover-in-progress]",
        snapshot.withLocalView(catchingUp));
  }

  private static NodeSnapshot withWitnessFault(NodeFault fault) {
    Peer witness = healthySnapshot().peers().getLast();
    SiteView view = witness.view().orElseThrow().withProblems(List.of(fault));
    return withWitness(healthySnapshot(), witness.withView(Optional.of(view)));
  }

  @Test
  void degradedByProblemOfAnotherNodeOnlyIfItAffectsTheService() {
    assertVerdict(
        "DEGRADED mysql.eraser.com site3 has an expired certificate; writable at site1 "
            + "(10.1.0.1); site2 ready to take over -> renew the certificate and replace its files;"
            + " no restart is needed; for details, run mpp status --at site3 [certificate-expiring]",
        withWitnessFault(
            new NodeFault(
                FaultCode.CERTIFICATE_EXPIRING, "has an expired certificate", Optional.empty())));
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over",
        withWitnessFault(
            new NodeFault(
                FaultCode.TARGET_OUT_OF_DATE, Optional.of(new ServiceName("other.example.org")))));
  }

  private static Optional<FaultCode> faultWithActiveFacts(UnaryOperator<ServerFacts> change) {
    NodeSnapshot snapshot = healthySnapshot(ACTIVE.withFacts(ACTIVE.facts().map(change)), STANDBY);
    return evaluate(snapshot).code();
  }

  @Test
  void degradedWhenPollsSucceedButClientsAreRejectedOrWritesAreNotLogged() {
    ServerFacts facts = ACTIVE.facts().orElseThrow();
    assertEquals(
        Optional.of(FaultCode.CONNECTIONS_EXHAUSTED),
        faultWithActiveFacts(
            polled ->
                polled.withVitals(facts.vitals().withConnections(151).withConnectionLimit(151))));
    assertEquals(
        Optional.of(FaultCode.BINLOG_UNUSABLE),
        faultWithActiveFacts(
            polled ->
                polled.withIntegrity(
                    facts
                        .integrity()
                        .withBinlogProblem(
                            Optional.of(BinlogProblem.filtered("binlog_ignore_db=app"))))));
  }

  @Test
  void namesUntestedServerSeries() {
    var upgraded = STANDBY.facts().map(facts -> facts.withVersion("12.3.2-MariaDB-log"));
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over;"
            + " untested server series: MariaDB 12.3",
        healthySnapshot(ACTIVE, STANDBY.withFacts(upgraded)));
  }

  @Test
  void aPrimaryThatIsNotAdoptedYetIsNotDown() {
    ServerView primary = ACTIVE.withState(ServerState.STANDBY);
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 is writable but not adopted yet; automatic"
            + " failover starts once MPP has adopted the server -> if this persists, run mpp "
            + "ready --blockers mysql.eraser.com [adoption-pending]",
        withLease(
            healthySnapshot(primary, STANDBY),
            lease -> lease.serving(false).lastActiveSite(Optional.empty())));
  }

  @Test
  void siteOutsideInSyncSetIsReadyWhenAcksAreOptional() {
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over; only "
            + "site1 has the latest commits; some may be lost if that site fails",
        SnapshotFixtures.withOnlySite1InSync(healthySnapshot()));
  }

  @Test
  void explainsWhyNoSiteCanTakeOver() {
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is not eligible (its pool is FAIL), so there is no site to fail"
            + " over to (local standby: 10.1.0.2:3306); writable at site1 (10.1.0.1) -> mpp ready "
            + "mysql.eraser.com [no-failover-target]",
        withSite2Pool(
            healthySnapshot(), pool -> pool.withEligible(false).withReason("its pool is FAIL")));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is not eligible (it may be missing acknowledged commits), so there"
            + " is no site to fail over to (local standby: 10.1.0.2:3306); writable at site1 (10.1.0.1); only site1"
            + " has the latest commits; some may be lost if that site fails -> mpp ready "
            + "mysql.eraser.com [no-failover-target]",
        SnapshotFixtures.withoutEligibleStandby(healthySnapshot()));
    NodeSnapshot snapshot = healthySnapshot();
    Peer gone = new Peer(SITE3, true, false, Long.MIN_VALUE, -1, Optional.empty());
    assertVerdict(
        "DEGRADED mysql.eraser.com witness site3 is unreachable; writable at site1 "
            + "(10.1.0.1); no site to fail over to if all of site1 is lost"
            + " (local standby: 10.1.0.2:3306) -> start MPP at"
            + " site3, or restore the network connection to that site [site-unreachable]",
        withWitnessLink(withWitness(snapshot, gone), false));
    assertVerdict(
        "DEGRADED mysql.eraser.com witness site3 is unreachable; writable at site1 "
            + "(10.1.0.1); site2 ready to take over -> start MPP at site3, or restore the network"
            + " connection to that site [site-unreachable]",
        withWitness(snapshot, gone));
    assertVerdict(
        describeMissingQuorum("site3 cannot reach site2"), withWitnessLink(snapshot, false));
    Peer witnessPeer = snapshot.peers().getLast();
    var empty = Optional.of(new SiteView.LeaseStoreReplicaView("", -1, -1, ""));
    SiteView witnessWithoutStore = witnessPeer.view().orElseThrow().withLeaseStore(empty);
    assertVerdict(
        describeMissingQuorum("site3 has no lease store yet"),
        withWitness(snapshot, witnessPeer.withView(Optional.of(witnessWithoutStore))));
    var behind = Optional.of(new SiteView.LeaseStoreReplicaView("", 7, 20_000, ""));
    SiteView fresh =
        snapshot
            .localView()
            .withLeaseStore(Optional.of(new SiteView.LeaseStoreReplicaView("", 9, 100, "")));
    assertVerdict(
        describeMissingQuorum("site3 is not participating in the lease store"),
        withWitness(
            snapshot.withLocalView(fresh),
            witnessPeer.withView(Optional.of(witnessWithoutStore.withLeaseStore(behind)))));
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over",
        withWitness(
            snapshot.withLocalView(
                fresh.withLinks(List.of(fresh.links().getFirst().withUp(false)))),
            witnessPeer.withView(Optional.of(witnessWithoutStore.withLeaseStore(behind)))));
    var full =
        Optional.of(new SiteView.LeaseStoreReplicaView("site1", 7, 0, "has a disk that hangs"));
    assertVerdict(
        describeMissingQuorum("site3 has a disk that hangs"),
        withWitness(
            snapshot, witnessPeer.withView(Optional.of(witnessWithoutStore.withLeaseStore(full)))));
  }

  private static String describeMissingQuorum(String cause) {
    return "DEGRADED mysql.eraser.com "
        + cause
        + ", so site2 would have no quorum if site1 were lost; writable at site1 (10.1.0.1)"
        + " -> restore the nodes or their links: mpp list site [no-failover-target]";
  }

  private static ServiceVerdict evaluate(NodeSnapshot snapshot) {
    return VerdictEvaluator.evaluate(
        snapshot,
        snapshot.services().getFirst(),
        new OutageHistory(_ -> {}),
        SnapshotFixtures.NOW_NANOS);
  }

  @Test
  void punctuationInAnOperatorsReasonNeitherSplitsNorMergesDetails() {
    NodeSnapshot paused = SnapshotFixtures.paused(healthySnapshot());
    OperatorSettings settings = paused.services().getFirst().entry().settings();
    for (String reason : List.of("firmware; back at noon", "firmware (rack 4")) {
      var pause = settings.paused().map(p -> new LeaseEntry.Paused(p.requestedBy(), reason));
      assertEquals(
          List.of("reason: " + reason, "writable at site1 (10.1.0.1)"),
          evaluate(withLease(paused, lease -> lease.settings(settings.withPaused(pause))))
              .text()
              .details());
    }
  }

  @Test
  void listsEachDataRiskSeparately() {
    assertEquals(
        List.of("only site1 has the latest commits", "some may be lost if that site fails"),
        evaluate(SnapshotFixtures.withOnlySite1InSync(healthySnapshot())).dataRisks());
  }

  @Test
  void remedyFromAnotherSiteIsListedStepByStep() {
    var isolated =
        new NetworkAlert(
            NetworkAlert.Kind.ISOLATED, "probes failed", Remedy.of("repair it", "then wait"));
    ServiceVerdict verdict =
        evaluate(
            SnapshotFixtures.paused(
                withSite2Pool(healthySnapshot(), pool -> pool.withAlerts(List.of(isolated)))));
    assertEquals(
        List.of("repair it", "then wait", "mpp resume mysql.eraser.com"), verdict.remedySteps());
    assertEquals(
        List.of(
            "probes failed",
            "automatic failover is paused by ann",
            "reason: firmware",
            "writable at site1 (10.1.0.1)"),
        verdict.text().details());
  }

  @Test
  void degradedWhilePausedOrBeingReleased() {
    assertVerdict(
        "DEGRADED mysql.eraser.com automatic failover is paused by ann; reason: firmware; "
            + "writable at site1 (10.1.0.1) -> mpp resume mysql.eraser.com [service-paused]",
        SnapshotFixtures.paused(healthySnapshot()));
    assertVerdict(
        "DEGRADED mysql.eraser.com release in progress; automatic failover is disabled; "
            + "writable at site1 (10.1.0.1) [release-in-progress]",
        withLease(
            healthySnapshot(),
            lease -> lease.settings(managed(ManagementState.Mode.RELEASING, "moving away"))));
  }

  public static NodeSnapshot observed(String reason, NodeSnapshot snapshot) {
    return withLease(
        snapshot,
        lease -> lease.serving(false).settings(managed(ManagementState.Mode.OBSERVED, reason)));
  }

  private static NodeSnapshot withPollFailures(PollFailure first, PollFailure second) {
    return withSite2Pool(
        healthySnapshot(failed(SnapshotFixtures.SITE1_PRIMARY, first)),
        pool -> pool.withServers(List.of(failed(SnapshotFixtures.SITE2_PRIMARY, second))));
  }

  @Test
  void aVoterKnowsWhenTheActiveSiteDependsOnIt() {
    NodeSnapshot all = healthySnapshot();
    var entry = all.services().getFirst().entry().toBuilder().holder(SITE2, "run").build();
    NodeSnapshot standby =
        SnapshotFixtures.withServiceChanges(
            all, service -> service.withEntry(entry).withHoldsLease(false));
    assertEquals(
        Optional.empty(),
        QuorumWarnings.explainWhyVoteIsNeeded(standby, SnapshotFixtures.NOW_NANOS));
    assertEquals(
        Optional.of(
            "site2 would lose quorum and stop accepting writes, because site3 cannot reach site2"),
        QuorumWarnings.explainWhyVoteIsNeeded(
            withWitnessLink(standby, false), SnapshotFixtures.NOW_NANOS));
    assertEquals(
        Optional.empty(),
        QuorumWarnings.explainWhyVoteIsNeeded(
            withWitnessLink(all, false), SnapshotFixtures.NOW_NANOS),
        "its own");
    var peerInstance = SnapshotFixtures.withTwoInstances(false, true).otherInstance();
    assertEquals(
        Optional.empty(),
        QuorumWarnings.explainWhyVoteIsNeeded(
            all.withOtherInstance(peerInstance), SnapshotFixtures.NOW_NANOS));
    assertContains(
        QuorumWarnings.explainWhyVoteIsNeeded(
                withWitnessLink(all, false).withOtherInstance(peerInstance),
                SnapshotFixtures.NOW_NANOS)
            .orElse(""),
        "site1 would lose quorum");
  }

  /** Releasing the service removed MPP's account, so refused logins are expected. */
  @Test
  void aServiceThatWasReleasedIsNotDown() {
    SiteId site = new SiteId("site1");
    NodeSnapshot refused = withPollFailures(PollFailure.AUTHENTICATION, PollFailure.AUTHENTICATION);
    assertVerdict(
        "OBSERVING mysql.eraser.com not managed by MPP since ann released it; at that time the "
            + "primary was at site1 (10.1.0.1); servers are shown as FAILED because they refuse "
            + "MPP's login",
        observed("its configuration", refused));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2's database is down (connection refused); not managed"
            + " by MPP since ann released it; at that time the primary was at site1 (10.1.0.1); "
            + "servers are shown as FAILED because they refuse MPP's login -> check each server: "
            + "mpp status --all [server-down]",
        observed("moving away", withPollFailures(PollFailure.AUTHENTICATION, PollFailure.REFUSED)));
    assertVerdict(
        "DOWN mysql.eraser.com no primary found; observe mode: MPP makes no changes -> check "
            + "each server: mpp status --all [no-primary]",
        withLease(
            observed("", refused),
            lease ->
                lease.settings(
                    OperatorSettings.NONE.withManagement(
                        Optional.of(
                            ManagementState.observedByConfiguration(site, Optional.of(site)))))));
    assertVerdict(
        "DOWN mysql.eraser.com no primary found; observe mode: MPP makes no changes -> check "
            + "each server: mpp status --all [no-primary]",
        observed("moving away", healthySnapshot(STANDBY)));
  }

  @Test
  void reportsPrimaryAndFailuresOfObservedService() {
    assertVerdict(
        "OBSERVING mysql.eraser.com primary at site1 (10.1.0.1); observe mode: MPP makes no "
            + "changes",
        observed("", healthySnapshot()));
    assertVerdict(
        "OBSERVING mysql.eraser.com primary at site1 (10.1.0.1); observe mode: MPP makes no "
            + "changes",
        observed("", healthySnapshot(withoutDeadMan(), STANDBY)));
    assertVerdict(
        "DOWN mysql.eraser.com no primary found; observe mode: MPP makes no changes -> check "
            + "each server: mpp status --all [no-primary]",
        observed("", healthySnapshot(STANDBY)));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 is down; primary at site1 "
            + "(10.1.0.1); observe mode: MPP makes no changes -> check each server: mpp status "
            + "--all [server-down]",
        observed("", healthySnapshot(ACTIVE, failed(SnapshotFixtures.SITE1_SECONDARY, ""))));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is unreachable; primary at site1 (10.1.0.1); observe"
            + " mode: MPP makes no changes -> check each server: mpp status --all "
            + "[site-unreachable]",
        observed("", healthySnapshot().withPeers(List.of())));
    assertVerdict(
        "DEGRADED mysql.eraser.com primary at site1 (10.1.0.1); observe mode is unconfirmed"
            + " until this node reaches quorum -> if this persists, run mpp list site "
            + "[quorum-lost]",
        observed("", healthySnapshot().withLeaseStoreFreshAtNanos(Long.MIN_VALUE)));
  }

  @Test
  void longErrorIsNotTruncated() {
    NodeSnapshot snapshot =
        healthySnapshot(ACTIVE, failed(SnapshotFixtures.SITE1_SECONDARY, "x".repeat(121)));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is unreachable; writable at site1 (10.1.0.1); no "
            + "site to fail over to; 2 more faults (see mpp status --all) -> start MPP at site2, "
            + "or restore the network connection to that site [site-unreachable]",
        snapshot.withPeers(List.of(snapshot.peers().getLast().withConnected(false))));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 is down ("
            + "x".repeat(121)
            + "); writable at site1 (10.1.0.1); site2 ready to take over -> start the database at"
            + " 10.1.0.2:3306 (systemctl start mariadb) [server-down]",
        snapshot);
  }

  /** The site is named exactly once, regardless of the remedy's wording. */
  @Test
  void remedyNamesSiteWhereCommandMustRun() {
    String recover = "at site2: mpp recover --pool p";
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is recovering (why); writable at site1 (10.1.0.1);"
            + " no site to fail over to (local standby: 10.1.0.2:3306) -> at site2: mpp recover "
            + "--pool p [recovering]",
        withSite2Blocker(PromotionBlocker.Kind.HOLD_DOWN, recover));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is not eligible for failover (why); writable at "
            + "site1 (10.1.0.1); no site to fail over to (local standby: 10.1.0.2:3306) -> recover "
            + "it [site-not-eligible]",
        withSite2Blocker(PromotionBlocker.Kind.INCOMPLETE_DATA, "recover it"));
    ServerView back = failed(SnapshotFixtures.SITE2_PRIMARY, "").withConsecutiveFailures(0);
    assertVerdict(
        "DEGRADED mysql.eraser.com site2's database is recovering (it responds again, and MPP"
            + " is waiting for it to stay healthy); writable at site1 (10.1.0.1); no site to fail "
            + "over to (local standby: 10.1.0.2:3306) -> wait, or skip the wait on the MPP host of "
            + "site2: mpp recover 10.2.0.1:3306 [recovering]",
        withSite2Pool(
            withSite2Blocker(PromotionBlocker.Kind.NOT_IN_SYNC, "catch up"),
            pool -> pool.withServers(List.of(back))));
  }

  private static NodeSnapshot withSite2Blocker(PromotionBlocker.Kind kind, String remedy) {
    return withSite2Pool(
        healthySnapshot(),
        pool ->
            pool.withEligible(false)
                .withBlockers(List.of(new PromotionBlocker(kind, "why", remedy))));
  }

  @Test
  void degradedWhenLocalReplicaIsDown() {
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 is down; writable at site1 "
            + "(10.1.0.1); site2 ready to take over -> start the database at 10.1.0.2:3306 "
            + "(systemctl start mariadb) [server-down]",
        healthySnapshot(ACTIVE, failed(SnapshotFixtures.SITE1_SECONDARY, "")));
  }

  @Test
  void downWhenNoSiteIsActive() {
    assertVerdict(
        "DOWN mysql.eraser.com 10.1.0.1:3306 is still writable: no site is ACTIVE (last: site1); site1 will "
            + "take over [failover-in-progress]",
        SnapshotFixtures.withLeaseEnd(
            healthySnapshot(), SnapshotFixtures.NOW_NANOS - SECOND_NANOS));
    NodeSnapshot snapshot =
        SnapshotFixtures.withLeaseEnd(
            healthySnapshot(STANDBY), SnapshotFixtures.NOW_NANOS - SECOND_NANOS);
    assertVerdict(
        "DOWN mysql.eraser.com site1 has lost quorum; no site is ACTIVE as far as site1 "
            + "knows -> run mpp status at another site; if this persists, check that ports.lease-store "
            + "(7401) is open between all sites [quorum-lost]",
        snapshot.withLeaseStoreFreshAtNanos(SnapshotFixtures.NOW_NANOS - 20 * SECOND_NANOS));
    assertVerdict(
        "DOWN mysql.eraser.com site1 has lost quorum; no site is ACTIVE as far as site1 "
            + "knows; 10.1.0.1:3306 is not read-only yet -> run mpp status at another site; if "
            + "this persists, check that ports.lease-store (7401) is open between all sites [quorum-lost]",
        SnapshotFixtures.withLeaseEnd(healthySnapshot(), SnapshotFixtures.NOW_NANOS - SECOND_NANOS)
            .withLeaseStoreFreshAtNanos(Long.MIN_VALUE));
  }

  @Test
  void namesBothWaysOutWhenOnlyUnreachableSiteHasUnloggedWrites() {
    var blocker =
        new PromotionBlocker(
            PromotionBlocker.Kind.INCOMPLETE_DATA, "why", "keep the writes; or give them up");
    NodeSnapshot snapshot =
        SnapshotFixtures.withUnreachableSite2(
            healthySnapshot(withRisk(STANDBY, ConsistencyRisk.GTID_REUSE)));
    var pool =
        snapshot.localView().pools().getFirst().withEligible(false).withBlockers(List.of(blocker));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site2 is unreachable; site1's database may differ from the ACTIVE server"
            + " (why); only site2 has all the data -> keep the writes; or give them up"
            + " [no-active-site]",
        withLease(
            snapshot.withLocalView(snapshot.localView().withPools(List.of(pool))),
            lease ->
                lease
                    .holder(Optional.empty(), "site1-run-1")
                    .serving(false)
                    .lastActiveSite(Optional.of(new SiteId("site2")))));
  }

  private static ServerView withRisk(ServerView server, ConsistencyRisk risk) {
    ServerFacts facts = server.facts().orElseThrow();
    return server.withFacts(
        Optional.of(facts.withIntegrity(facts.integrity().withRisk(risk, "why"))));
  }

  /** The first server of the pool lacks commits that the last writer acknowledged. */
  @Test
  void suggestsStartingLastWriterWhenFailoverIsImpossible() {
    NodeSnapshot dead =
        healthySnapshot(
            failed(SnapshotFixtures.SITE1_PRIMARY, "refused"),
            failed(SnapshotFixtures.SITE1_SECONDARY, "refused"));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.2:3306 at site1 is down (refused); no "
            + "failover target is available; 10.1.0.1:3306 at site1 is down (refused);"
            + " 10.1.0.2:3306 at site1 has all the data -> start the"
            + " database at 10.1.0.2:3306 (systemctl start mariadb) [server-down]",
        withLease(
            withSite2Pool(dead, p -> p.withEligible(false)),
            lease -> lease.writer(Optional.of(SnapshotFixtures.SITE1_SECONDARY))));
  }

  @Test
  void downWhenActiveServerFailsPolls() {
    assertVerdict(
        "DOWN mysql.eraser.com writes are unconfirmed: 10.1.0.1:3306 at site1 is unreachable "
            + "(refused); site2 will take over [server-unreachable]",
        healthySnapshot(
            SnapshotFixtures.server(
                SnapshotFixtures.SITE1_PRIMARY,
                ServerType.PRIMARY,
                3,
                HealthLevel.OK_CRITICAL,
                ServerState.ACTIVE,
                "refused"),
            STANDBY));
  }

  @Test
  void degradedWithoutDeadManSwitch() {
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 has no working dead-man switch (it "
            + "would stay writable if its MPP node died); writable at site1 (10.1.0.1); site2 ready"
            + " to take over -> stop any backup that holds a lock on 10.1.0.1:3306; otherwise run "
            + "SET GLOBAL event_scheduler = ON there, or run mpp mysql prepare 10.1.0.1:3306 "
            + "[no-dead-man-switch]",
        healthySnapshot(withoutDeadMan(), STANDBY));
  }

  @Test
  void stoppedOrRestartedServerIsNotReportedForItsDeadManSwitch() {
    assertTrue(withoutDeadMan().isActiveWithoutDeadMan());
    assertFalse(
        withoutDeadMan()
            .withPollFailure(Optional.of(PollFailure.REFUSED))
            .isActiveWithoutDeadMan());
    assertFalse(
        ACTIVE
            .withFacts(STANDBY.facts().map(f -> f.withDeadManWorking(false)))
            .isActiveWithoutDeadMan());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void namesFailedHandshakeInsteadOfNetwork(boolean hasQuorum) {
    NodeSnapshot healthy = healthySnapshot();
    var peers = healthy.peers().stream().map(peer -> peer.withConnected(false)).toList();
    var links =
        peers.stream()
            .map(
                peer ->
                    new SiteView.LinkView(
                        peer.site(),
                        false,
                        -1,
                        -1,
                        SiteView.ViewId.NONE,
                        Optional.of(
                            new Problem(
                                FaultCode.SITE_UNREACHABLE,
                                "TLS with " + peer.site() + " fails",
                                Remedy.of("correct the clock")))))
            .toList();
    NodeSnapshot snapshot =
        healthy.withPeers(peers).withLocalView(healthy.localView().withLinks(links));
    NodeSnapshot.Service service = snapshot.services().getFirst();
    if (!hasQuorum) {
      service = service.withHoldsLease(false).withLeaseEndNanos(Long.MIN_VALUE);
      snapshot = snapshot.withLeaseStoreFreshAtNanos(Long.MIN_VALUE).withServices(List.of(service));
    }
    ServiceVerdict verdict =
        VerdictEvaluator.evaluate(
            snapshot, service, new OutageHistory(_ -> {}), SnapshotFixtures.NOW_NANOS);
    assertEquals(
        Optional.of(hasQuorum ? FaultCode.SITE_UNREACHABLE : FaultCode.QUORUM_LOST),
        verdict.code());
    assertContains(verdict.toSingleLine(), "TLS with site2 fails", "TLS with site3 fails");
    assertEquals("correct the clock", verdict.remedy());
  }

  private static ServerView withoutDeadMan() {
    return ACTIVE.withFacts(ACTIVE.facts().map(f -> f.withDeadManWorking(false)));
  }

  /** The node learns the lease state from the first renewal that it receives. */
  @Test
  void newlyStartedNodeReportsUnknownState() {
    NodeSnapshot snapshot = SnapshotFixtures.withLeaseEnd(healthySnapshot(), Long.MIN_VALUE);
    assertVerdict(
        "DOWN mysql.eraser.com status unknown: site1 has just started; the last ACTIVE site"
            + " was site2 -> run mpp status at another site [node-starting]",
        withLease(
            snapshot.withStartedAtNanos(OptionalLong.of(SnapshotFixtures.NOW_NANOS)),
            e -> e.holder(Optional.of(SITE2), "site1-run-1")));
  }

  @Test
  void stopsWaitingForHolderWithoutActiveServerAfterTheStart() {
    NodeSnapshot snapshot =
        withLease(
            SnapshotFixtures.withLeaseEnd(healthySnapshot(), Long.MIN_VALUE),
            lease -> lease.holder(Optional.of(SITE2), "site1-run-1"));
    var evidence =
        new ServiceEvidence(
            snapshot, snapshot.service(SnapshotFixtures.SERVICE), SnapshotFixtures.NOW_NANOS);
    assertEquals(new ServiceCondition.NoActiveSite(), ConditionClassifier.classify(evidence));
  }

  @Test
  void degradedWhenActiveServerServesButCannotBePolled() {
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 is serving clients but failing "
            + "MPP's polls; writable at site1 (10.1.0.1); site2 ready to take over -> mpp mysql "
            + "check 10.1.0.1:3306 [polls-failing]",
        healthySnapshot(
            SnapshotFixtures.server(
                SnapshotFixtures.SITE1_PRIMARY,
                ServerType.PRIMARY,
                9,
                HealthLevel.OK_CRITICAL,
                ServerState.ACTIVE,
                "no right; kept ACTIVE: it takes writes, by its own word",
                HealthCause.Kind.UNREACHABLE_BUT_SERVING.withDetail("")),
            STANDBY));
  }

  private static ServerView activeWithCommitOutcome(CommitProbe.Outcome outcome, String message) {
    CommitProbe last = new CommitProbe(outcome, 900, message, message.contains("full"));
    return ACTIVE.withFacts(
        ACTIVE.facts().map(f -> f.withVitals(f.vitals().withCommitProbe(last))));
  }

  /** The server answers polls, but no client can write. */
  @Test
  void distinguishesFailedCommitsFromAckWaits() {
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 cannot commit (the disk"
            + " is full); site2 will take over [commits-failing]",
        healthySnapshot(
            activeWithCommitOutcome(CommitProbe.Outcome.STALLED, "the disk is full"), STANDBY));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 cannot commit (the disk"
            + " is full); site2 will take over [commits-failing]",
        healthySnapshot(
            activeWithCommitOutcome(CommitProbe.Outcome.FAILED, "the disk is full"), STANDBY));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 is waiting for a semi-sync ACK; not"
            + " writable at site1 (10.1.0.1) -> start the standby server, or restart its "
            + "replication [waiting-for-ack]",
        healthySnapshot(
            activeWithCommitOutcome(CommitProbe.Outcome.WAITS_FOR_REPLICA, "it waits"), STANDBY));
    ServerView behindOthers = activeWithCommitOutcome(CommitProbe.Outcome.STALLED, "a lock");
    var others =
        SemiSyncStatusBuilder.builder()
            .sourceEnabled(true)
            .clients(1)
            .waitingSessions(3)
            .operational(true)
            .replicaEnabled(true)
            .acknowledging(true)
            .build();
    var facts = behindOthers.facts().map(f -> f.withSemiSync(others));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 is waiting for a semi-sync ACK; not"
            + " writable at site1 (10.1.0.1) -> start the standby server, or restart its "
            + "replication [waiting-for-ack]",
        healthySnapshot(behindOthers.withFacts(facts), STANDBY));
  }

  @Test
  void stalledCommitsPredictFailoverOnlyIfPollsFail() {
    ServerView hangs = activeWithCommitOutcome(CommitProbe.Outcome.STALLED, "a lock");
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 cannot commit (a lock); "
            + "MPP has not failed over: no proof -> wait if its binary log file is growing; "
            + "otherwise check 10.1.0.1:3306 for a full or stalled disk and for blocking locks; or "
            + "run mpp failover mysql.eraser.com [commits-failing]",
        healthySnapshot(
            hangs.withCause(HealthCause.Kind.COMMITS_STALLED.withDetail("no proof")), STANDBY));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 cannot commit (a lock);"
            + " site2 will take over [commits-failing]",
        healthySnapshot(hangs.withConsecutiveFailures(1), STANDBY));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1's database has failed (the server is in "
            + "offline mode); MPP has not failed over -> run SET GLOBAL offline_mode = OFF on "
            + "10.1.0.1:3306; or run mpp failover mysql.eraser.com [server-failed]",
        healthySnapshot(
            ACTIVE.withFacts(
                ACTIVE.facts().map(f -> f.withVitals(f.vitals().inOfflineMode(true))))));
  }

  @Test
  void isDegradedWhileLockPreventsHeartbeats() {
    var locked = new CommitProbe(CommitProbe.Outcome.UNKNOWN, 0, "locked", false, CommitDelay.LOCK);
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 blocks MPP's test commits (locked);"
            + " writable at site1 (10.1.0.1); site2 ready to take over -> end the session that"
            + " locks mpp.canary on 10.1.0.1:3306, with KILL [commits-untested]",
        healthySnapshot(
            ACTIVE.withFacts(
                ACTIVE.facts().map(f -> f.withVitals(f.vitals().withCommitProbe(locked)))),
            STANDBY));
  }

  @Test
  void reportsSlowCommits() {
    var slow =
        new CommitProbe(CommitProbe.Outcome.DONE, 1400, "up to 1.4 s", false, CommitDelay.SLOW);
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 commits slowly (up to 1.4 s);"
            + " writable at site1 (10.1.0.1); site2 ready to take over -> check the disk and load"
            + " of 10.1.0.1:3306, and the link to its semi-sync replica [commits-slow]",
        healthySnapshot(
            ACTIVE.withFacts(
                ACTIVE.facts().map(f -> f.withVitals(f.vitals().withCommitProbe(slow)))),
            STANDBY));
  }

  @Test
  void reportsNoFailoverWhileFenceFails() {
    NodeSnapshot snapshot =
        healthySnapshot(failed(SnapshotFixtures.SITE1_PRIMARY, "refused"), STANDBY);
    snapshot =
        withLocalBlocker(
            snapshot,
            new PromotionBlocker(PromotionBlocker.Kind.FENCE_FAILED, "it fences", "switch it off"));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1 cannot fence a server; failover is "
            + "blocked (see mpp ready --blockers mysql.eraser.com site1) -> switch it off [fence-failed]",
        snapshot);
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1 cannot fence a server; failover is "
            + "blocked (see mpp ready --blockers mysql.eraser.com site1) -> switch it off [fence-failed]",
        withLease(snapshot, lease -> lease.serving(false)));
  }

  private static NodeSnapshot withLocalBlocker(NodeSnapshot snapshot, PromotionBlocker blocker) {
    var pools = List.of(snapshot.localView().pools().getFirst().withBlockers(List.of(blocker)));
    return snapshot.withLocalView(snapshot.localView().withPools(pools));
  }

  @Test
  void suggestsOperatorActionWhenPairPeerIsNotProvenDown() {
    NodeSnapshot snapshot =
        withLocalBlocker(
            healthySnapshot(STANDBY),
            new PromotionBlocker(
                PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN, "site2 is silent", "make sure"));
    Peer unreachable =
        snapshot
            .peers()
            .getFirst()
            .withConnected(false)
            .withLastContactNanos(SnapshotFixtures.NOW_NANOS - 60 * SECOND_NANOS);
    snapshot =
        withLease(
            snapshot.withPeers(List.of(unreachable)),
            lease -> lease.holder(Optional.of(SITE2), "site1-run-1"));
    assertVerdict(
        "DOWN mysql.eraser.com the other site is unreachable but not proven down; no site is "
            + "ACTIVE as far as site1 knows, but the other site may have accepted writes and may "
            + "still be writable -> run mpp status at the other site; if that site is down, run mpp"
            + " ready --blockers mysql.eraser.com site1 [peer-not-proven-down]",
        SnapshotFixtures.withLeaseEnd(snapshot, SnapshotFixtures.NOW_NANOS - SECOND_NANOS));
  }

  @Test
  void loginWarningIsNotRefusalAndMasksNoFault() {
    ServerFacts f = STANDBY.facts().orElseThrow();
    ServerFacts warned =
        f.withVitals(f.vitals().withLogin(new LoginProbeResult(false, "trust it")));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 needs attention (trust it); "
            + "writable at site1 (10.1.0.1); site2 ready to take over -> follow the server's "
            + "message: mpp status --all [needs-attention]",
        healthySnapshot(ACTIVE, STANDBY.withFacts(Optional.of(warned))));
    var full = Optional.of(warned.withVitals(warned.vitals().withUnwritableReason("no room")));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 cannot accept writes (no room); "
            + "writable at site1 (10.1.0.1); site2 ready to take over -> free disk space on "
            + "10.1.0.2:3306, or remove the reported cause [cannot-promote]",
        healthySnapshot(ACTIVE, STANDBY.withFacts(full)));
  }

  @Test
  void overrideDoesNotMaskWritableServer() {
    ServerView writable =
        SnapshotFixtures.reseedingServer(SnapshotFixtures.SITE1_SECONDARY)
            .withPollFailure(Optional.of(PollFailure.MISSING_PRIVILEGES));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 is unexpectedly writable (MPP "
            + "lacks the privileges to fence it); writable at site1 (10.1.0.1); site2 ready to "
            + "take over -> run SET GLOBAL read_only = 1 on 10.1.0.2:3306, and add read_only to "
            + "its my.cnf [fence-failed]",
        healthySnapshot(ACTIVE, writable));
  }

  @Test
  void reportsNoFailoverFromPinnedServer() {
    var pin = new SiteView.OverrideView(ServerOverride.parse("state", "ACTIVE"), 0, "ann", "why");
    ServerView pinned = ACTIVE.withOverride(Optional.of(pin));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 is pinned ACTIVE by ann; automatic failover "
            + "is disabled; writable at site1 (10.1.0.1) -> mpp server unset 10.1.0.1:3306 "
            + "[server-override]",
        healthySnapshot(pinned, STANDBY));
    assertVerdict(
        "DOWN mysql.eraser.com writes are unconfirmed: 10.1.0.1:3306 at site1 is unreachable;"
            + " 10.1.0.1:3306 is pinned ACTIVE by ann; automatic failover is disabled -> restart "
            + "the server at 10.1.0.1:3306; or run mpp server unset 10.1.0.1:3306 "
            + "[server-unreachable]",
        healthySnapshot(pinned.withMeasured(HealthLevel.OK_CRITICAL), STANDBY));
  }

  @Test
  void reportsNoLocalFailoverWhilePaused() {
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 is down; automatic "
            + "failover is paused by ann; reason: firmware -> start the database at 10.1.0.1:3306 "
            + "(systemctl start mariadb); or run mpp resume mysql.eraser.com [server-down]",
        SnapshotFixtures.paused(
            healthySnapshot(failed(SnapshotFixtures.SITE1_PRIMARY, ""), STANDBY)));
  }

  @Test
  void offersNoAlternativeWhenHoldEndsByItself() {
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1's database is down; release in progress;"
            + " automatic failover is disabled -> start the database at 10.1.0.1:3306"
            + " (systemctl start mariadb) [server-down]",
        withLease(
            healthySnapshot(failed(SnapshotFixtures.SITE1_PRIMARY, "")),
            lease -> lease.settings(managed(ManagementState.Mode.RELEASING, "moving away"))));
  }

  @Test
  void localReplicaWithFullDiskIsNotReady() {
    var singleSite = healthySnapshot().services().getFirst().addresses().subList(0, 1);
    ServerView full =
        STANDBY.withFacts(
            STANDBY.facts().map(f -> f.withVitals(f.vitals().withUnwritableReason("no space"))));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 cannot accept writes (no space); "
            + "writable at site1 (10.1.0.1); no server to fail over to -> free disk space on "
            + "10.1.0.2:3306, or remove the reported cause [cannot-promote]",
        SnapshotFixtures.withServiceChanges(
            healthySnapshot(ACTIVE, full), service -> service.withAddresses(singleSite)));
  }

  @Test
  void localReplicaWithFailedPromotionIsNotReady() {
    var singleSite = healthySnapshot().services().getFirst().addresses().subList(0, 1);
    ServerView failedPromotion =
        STANDBY.withCause(HealthCause.Kind.PROMOTION_FAILED.withDetail("no procedure"));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 cannot accept writes (no "
            + "procedure); writable at site1 (10.1.0.1); 10.1.0.2 would be tried in a failover ->"
            + " fix the reported error, unless it is a timeout; then run mpp recover "
            + "10.1.0.2:3306 [cannot-promote]",
        SnapshotFixtures.withServiceChanges(
            healthySnapshot(ACTIVE, failedPromotion),
            service -> service.withAddresses(singleSite)));
  }

  @Test
  void passiveInstanceUsesActingInstanceView() {
    NodeSnapshot snapshot =
        withLease(
            healthySnapshot(STANDBY), lease -> lease.holder(Optional.of(SITE2), "site1-run-1"));
    snapshot = withSite2Pool(snapshot, pool -> pool.withServers(List.of(ACTIVE)));
    PoolView pool = snapshot.localView().pools().getFirst();
    SiteView acting = snapshot.localView().withPools(List.of(pool.withEligible(true)));
    SiteView passiveView = acting.withPassive(true).withPools(List.of(pool.withEligible(false)));
    var peerInstance =
        new NodeSnapshot.OtherInstance(
            true, SnapshotFixtures.NOW_NANOS, "", Optional.of(acting), false);
    assertVerdict(
        "OK  mysql.eraser.com writable at site2 (10.1.0.1); site1 ready to take over",
        snapshot.withLocalView(passiveView).withOtherInstance(Optional.of(peerInstance)));
  }

  /** Covers delays whose cause the verdict cannot determine. */
  @Test
  void suggestsRemedyForOverdueTakeover() {
    OutageHistory history = new OutageHistory(entry -> {});
    long earlierNanos = SnapshotFixtures.NOW_NANOS - 25 * SECOND_NANOS;
    history.update(healthySnapshot().withTakenAtNanos(earlierNanos), earlierNanos, 0);
    NodeSnapshot snapshot = withLease(healthySnapshot(STANDBY), lease -> lease.serving(false));
    history.update(snapshot, SnapshotFixtures.NOW_NANOS, 0);
    assertEquals(
        "if this persists, run mpp ready --blockers mysql.eraser.com",
        VerdictEvaluator.evaluate(
                snapshot, snapshot.services().getFirst(), history, SnapshotFixtures.NOW_NANOS)
            .remedy());
  }

  @Test
  void stuckNodeReportsUnknownState() {
    assertVerdict(
        "DOWN mysql.eraser.com status unknown: the event loop of site1 has been stalled for"
            + " 20 s -> query another node, and restart MPP at site1 [node-stalled]",
        healthySnapshot().withTakenAtNanos(SnapshotFixtures.NOW_NANOS - 20 * SECOND_NANOS));
  }

  @Test
  void namesFailedServerThatTakesWritesBeforeTheAdoption() {
    ServerView failedReplica =
        STANDBY
            .withState(ServerState.FAILED_OFFLINE)
            .withFacts(STANDBY.facts().map(facts -> facts.withAccess(ServerFacts.WriteAccess.ALL)));
    NodeSnapshot snapshot =
        withLease(
            SnapshotFixtures.withLeaseEnd(healthySnapshot(failedReplica), Long.MIN_VALUE),
            lease ->
                lease
                    .serving(false)
                    .holder(Optional.empty(), "site1-run-1")
                    .lastActiveSite(Optional.empty()));
    assertEquals(List.of(STANDBY.address()), evaluate(snapshot).writes().servers());
  }

  private static NodeSnapshot singleSiteTakingOver(ServerView... servers) {
    var singleSite = healthySnapshot().services().getFirst().addresses().subList(0, 1);
    return withLease(
        SnapshotFixtures.withServiceChanges(
            healthySnapshot(servers), service -> service.withAddresses(singleSite)),
        lease -> lease.serving(false).writer(Optional.of(SnapshotFixtures.SITE1_PRIMARY)));
  }

  @Test
  void singleSiteDoesNotDenyWritesOfSilentOrUnlistedServer() {
    ServerAddress writer = SnapshotFixtures.SITE1_PRIMARY;
    assertEquals(
        List.of(
            WriteStatus.State.NOT_WRITABLE, WriteStatus.State.UNKNOWN, WriteStatus.State.UNKNOWN),
        Stream.of(
                singleSiteTakingOver(failed(writer, PollFailure.REFUSED), STANDBY),
                singleSiteTakingOver(failed(writer, PollFailure.NO_ANSWER), STANDBY),
                singleSiteTakingOver(STANDBY))
            .map(snapshot -> evaluate(snapshot).writes().state())
            .toList());
  }

  @Test
  void singleSiteNamesTheServerThatBlocksItsPromotion() {
    var blocker =
        new PromotionBlocker(PromotionBlocker.Kind.NOT_FENCED, "x may be writable", "shut x down");
    ServiceVerdict verdict = evaluate(withLocalBlocker(singleSiteTakingOver(STANDBY), blocker));
    assertContains(verdict.toSingleLine(), "is taking over", "x may be writable", "-> shut x down");
  }

  @Test
  void singleSiteReportsReadinessOfLocalReplicas() {
    var singleSite = healthySnapshot().services().getFirst().addresses().subList(0, 1);
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); 10.1.0.2 ready to take over",
        SnapshotFixtures.withServiceChanges(
            healthySnapshot(), service -> service.withAddresses(singleSite)));
    assertVerdict(
        "DEGRADED mysql.eraser.com the service has only one server, so there is no server to fail over to; "
            + "writable at site1 (10.1.0.1) -> mpp ready mysql.eraser.com [no-failover-target]",
        SnapshotFixtures.withServiceChanges(
            healthySnapshot(ACTIVE), service -> service.withAddresses(singleSite)));
    ServerFacts healthyFacts = ACTIVE.facts().orElseThrow();
    ServerFacts withBinlogGap =
        healthyFacts.withIntegrity(
            healthyFacts.integrity().withRisk(ConsistencyRisk.BINLOG_GAP, "it was off"));
    var noStandby =
        SnapshotFixtures.withServiceChanges(
            healthySnapshot(ACTIVE, STANDBY.withFacts(Optional.of(withBinlogGap))),
            service -> service.withAddresses(singleSite));
    assertTrue(evaluate(noStandby).failover().isUnprotected());
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 has no usable binary log (applied"
            + " transactions are missing from the log: it was off); writable at site1 (10.1.0.1);"
            + " no server to fail over to -> fix the cause, wait until all other servers are "
            + "running and have caught up, then run mpp recover 10.1.0.2:3306 --data-complete [binlog-unusable]",
        noStandby);
  }

  private static List<NetworkAlert> alert(NetworkAlert.Kind kind, String detail) {
    return List.of(new NetworkAlert(kind, detail, Remedy.of("repair it")));
  }

  @Test
  void isolatedSiteNamesIsolationInsteadOfWitness() {
    NodeSnapshot snapshot =
        withWitness(healthySnapshot(), healthySnapshot().peers().getLast().withConnected(false));
    snapshot =
        snapshot.withLocalView(
            SnapshotFixtures.withPoolChanges(
                snapshot.localView(),
                pool ->
                    pool.withAlerts(
                        alert(NetworkAlert.Kind.ISOLATED, "3 of 3 external checkpoints failed"))));
    assertVerdict(
        "DEGRADED mysql.eraser.com site1 is isolated: 3 of 3 external checkpoints failed; "
            + "writable at site1 (10.1.0.1); site2 ready to take over -> repair it "
            + "[site-isolated]",
        snapshot);
  }

  @Test
  void lostSiteHidesNeitherFailedCheckNorFailingCheckpoints() {
    NodeSnapshot healthy = healthySnapshot();
    Peer lost =
        healthy.peers().getFirst().withLastContactNanos(Long.MIN_VALUE).withView(Optional.empty());
    NodeSnapshot snapshot =
        healthy
            .withPeers(List.of(lost, healthy.peers().getLast()))
            .withLocalView(
                SnapshotFixtures.withPoolChanges(
                    healthy.localView(),
                    pool ->
                        pool.withAlerts(
                            alert(NetworkAlert.Kind.CHECKPOINTS_FAILING, "probes failed"))));
    var readiness =
        new Readiness(
            Optional.of(
                new StandbyReadiness.ActiveServer(snapshot.localView().site(), ACTIVE.address())),
            List.of(Finding.error(CheckId.CHANNEL_STOPPED, "channel etl is stopped", "start it")),
            List.of(),
            ReseedAdvice.NONE);
    var verdict =
        VerdictEvaluator.evaluate(
            snapshot,
            snapshot.services().getFirst(),
            new OutageHistory(_ -> {}),
            readiness,
            SnapshotFixtures.NOW_NANOS);
    assertEquals(Optional.of(FaultCode.SITE_UNREACHABLE), verdict.code());
    assertContains(
        verdict.toSingleLine(),
        "site2 is unreachable",
        "channel etl is stopped",
        "site1 may be isolated (probes failed)");
  }

  @Test
  void namesFailoverTargetsInTheOrderInWhichTheyClaim() {
    NodeSnapshot healthy = healthySnapshot();
    Peer second = healthy.peers().getFirst();
    Peer third = second.withSite(SITE3).withView(second.view().map(view -> view.withSite(SITE3)));
    var addresses = healthy.services().getFirst().addresses();
    NodeSnapshot snapshot =
        SnapshotFixtures.withServiceChanges(
            healthy
                .withPeers(List.of(second, third))
                .withMembers(Map.of(SITE3, new SiteSettings.Member(false, 200))),
            service ->
                service.withAddresses(
                    List.of(
                        addresses.getFirst(),
                        addresses.getLast(),
                        addresses.getLast().withSite(SITE3))));
    assertEquals(
        List.of("site3", "site2"),
        new ServiceEvidence(snapshot, snapshot.services().getFirst(), SnapshotFixtures.NOW_NANOS)
            .failoverTargetNames(Optional.of(snapshot.localView().site())));
  }

  @Test
  void failingAddressIsDownAtActiveSiteAndDegradedAtStandby() {
    NodeSnapshot healthy = healthySnapshot();
    List<NetworkAlert> failing = alert(NetworkAlert.Kind.ADDRESS_FAILING, "refused");
    assertVerdict(
        "DOWN mysql.eraser.com site1's service address is failing (refused); only direct "
            + "connections can write at site1 (10.1.0.1) -> repair it [address-failing]",
        healthy.withLocalView(
            SnapshotFixtures.withPoolChanges(
                healthy.localView(), pool -> pool.withAlerts(failing))));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2's service address is failing (refused); writable at "
            + "site1 (10.1.0.1); clients could not reach site2 after a failover -> repair it "
            + "[address-failing]",
        withSite2Pool(healthy, pool -> pool.withAlerts(failing)));
  }

  @Test
  void advisesManualRejoinOnlyIfAutomaticRejoinWillNotAct() {
    assertContains(
        errantRemedy(true, LossReport.Verdict.UNCHECKED), "wait for automatic rejoin to check");
    assertContains(
        errantRemedy(true, LossReport.Verdict.UNVERIFIED), "wait for automatic rejoin to save");
    assertContains(errantRemedy(true, LossReport.Verdict.UNPROTECTED), "--discard-errant");
    assertContains(errantRemedy(false, LossReport.Verdict.UNVERIFIED), "--discard-errant");
  }

  @Test
  void advisesWaitingUntilFormerActiveServerHasItsReport() {
    assertContains(
        remedyBeforeReport(LossEvidence.Basis.IN_SYNC), "wait for automatic rejoin to check");
    assertContains(remedyBeforeReport(LossEvidence.Basis.NOT_IN_SYNC), "review the transactions");
    assertContains(
        errantRemedy(true, LossEvidence.NONE, LossEvidence.NONE), "review the transactions");
  }

  private static String remedyBeforeReport(LossEvidence.Basis basis) {
    var replacement =
        new LossEvidence.Replacement(
            SnapshotFixtures.SITE2_PRIMARY, SnapshotFixtures.SITE1_PRIMARY, basis);
    return errantRemedy(
        true, LossEvidence.NONE.withReplacements(List.of(replacement)), LossEvidence.NONE);
  }

  @Test
  void announcesAutomaticXaRepairBeforeManualSteps() {
    var commit = new XaCompletion(SnapshotFixtures.SITE2_PRIMARY, "u:7", "u:6", true, false);
    LossEvidence found = LossEvidence.NONE.withXaCompletions(List.of(commit));
    assertTrue(errantRemedy(true, LossEvidence.NONE, found).startsWith("MPP repairs errant XA"));
    assertFalse(errantRemedy(false, LossEvidence.NONE, found).contains("MPP repairs"));
  }

  @Test
  void givesCompleteCommandAtOtherSiteAfterRejoinIsRefused() {
    var refusal = new NodeFault(FaultCode.AUTO_REJOIN_REFUSED, Optional.empty());
    assertContains(
        errantRemedy(true, LossReport.Verdict.UNVERIFIED, refusal),
        "mpp rejoin %s --reseed --discard-errant --out discarded.sql --admin root"
            .formatted(SnapshotFixtures.SITE2_PRIMARY));
  }

  private static String errantRemedy(
      boolean autoRejoin, LossReport.Verdict verdict, NodeFault... site2Problems) {
    var report =
        new LossReport(
            SnapshotFixtures.SITE2_PRIMARY, GtidSet.parse("0-2-7"), Transactions.NONE, verdict);
    return errantRemedy(
        autoRejoin,
        LossEvidence.NONE.withReports(List.of(report)),
        LossEvidence.NONE,
        site2Problems);
  }

  private static String errantRemedy(
      boolean autoRejoin, LossEvidence atSite1, LossEvidence atSite2, NodeFault... site2Problems) {
    ServerView errant =
        SnapshotFixtures.healthyServer(SnapshotFixtures.SITE2_PRIMARY, ServerState.FAILED_ONLINE)
            .withCause(HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-2-7"));
    NodeSnapshot snapshot =
        withSite2Pool(
            withSite2Pool(healthySnapshot(), pool -> pool.withServers(List.of(errant))),
            p -> p.withLosses(atSite2));
    var peers =
        snapshot.peers().stream()
            .map(
                peer ->
                    peer.withView(
                        peer.view().map(view -> view.withProblems(List.of(site2Problems)))))
            .toList();
    snapshot = snapshot.withPeers(peers);
    NodeSnapshot.Service service = snapshot.services().getFirst().withAutoRejoin(autoRejoin);
    var localView =
        SnapshotFixtures.withPoolChanges(snapshot.localView(), pool -> pool.withLosses(atSite1));
    return VerdictEvaluator.evaluate(
            snapshot.withLocalView(localView).withServices(List.of(service)),
            service,
            new OutageHistory(_ -> {}),
            SnapshotFixtures.NOW_NANOS)
        .remedy();
  }

  @Test
  void namesFailedCheckBesideAnyOtherFault() {
    Finding stopped =
        Finding.error(CheckId.CHANNEL_STOPPED, "channel 'erp' is stopped", "start it");
    var readiness =
        new Readiness(
            Optional.of(
                new StandbyReadiness.ActiveServer(
                    new SiteId("site1"), SnapshotFixtures.SITE1_PRIMARY)),
            List.of(stopped),
            List.of(),
            ReseedAdvice.NONE);
    NodeSnapshot healthy = healthySnapshot();
    List<NetworkAlert> failing = alert(NetworkAlert.Kind.ADDRESS_FAILING, "refused");
    for (NodeSnapshot snapshot :
        List.of(
            healthy.withPeers(List.of()),
            healthy.withLocalView(
                SnapshotFixtures.withPoolChanges(
                    healthy.localView(), pool -> pool.withAlerts(failing))),
            healthySnapshot(failed(SnapshotFixtures.SITE1_PRIMARY, "refused"), STANDBY))) {
      var verdict =
          VerdictEvaluator.evaluate(
              snapshot,
              snapshot.services().getFirst(),
              new OutageHistory(_ -> {}),
              readiness,
              SnapshotFixtures.NOW_NANOS);
      assertContains(String.join("\n", verdict.text().details()), stopped.description());
    }
  }

  @Test
  void uncheckedAddressIsNamedButIsNoFault() {
    NodeSnapshot snapshot =
        withSite2Pool(
            healthySnapshot(),
            pool -> pool.withAlerts(alert(NetworkAlert.Kind.ADDRESS_NOT_CHECKED, "")));
    NodeSnapshot.Service service = snapshot.services().getFirst();
    long nowNanos = SnapshotFixtures.NOW_NANOS;
    var readiness = snapshot.readiness(service.name(), nowNanos, (_, _, _) -> Optional.empty());
    var verdict =
        VerdictEvaluator.evaluate(
            snapshot, service, new OutageHistory(_ -> {}), readiness, nowNanos);
    assertEquals(ServiceVerdict.Level.OK, verdict.level());
    assertContains(verdict.toSingleLine(), "not checked: ", "SERVICE_ADDRESS");
  }

  @Test
  void splitBrainReportedByPeerIsTheHeadline() {
    assertVerdict(
        "DEGRADED mysql.eraser.com split brain: both were ACTIVE; writable at site1 "
            + "(10.1.0.1); site2 ready to take over -> repair it [split-brain]",
        withSite2Pool(
            healthySnapshot(),
            pool -> pool.withAlerts(alert(NetworkAlert.Kind.SPLIT_BRAIN, "both were ACTIVE"))));
  }

  @Test
  void doesNotClaimWritesStoppedOnServerThatRevokedMppsPrivileges() {
    NodeSnapshot snapshot =
        healthySnapshot(
            failed(SnapshotFixtures.SITE1_PRIMARY, PollFailure.MISSING_PRIVILEGES), STANDBY);
    assertVerdict(
        "DOWN mysql.eraser.com 10.1.0.1:3306 may still be writable: site1 cannot fence a "
            + "server; failover is blocked (see mpp ready --blockers mysql.eraser.com site1) -> switch it "
            + "off [fence-failed]",
        withLocalBlocker(
            snapshot,
            new PromotionBlocker(
                PromotionBlocker.Kind.FENCE_FAILED, "it fences", "switch it off")));
  }
}
