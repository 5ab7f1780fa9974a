package dev.mpp.view.status;

import static dev.mpp.Records.with;
import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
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
import dev.mpp.core.model.HandshakeFailure;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.LoginProbeResult;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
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
import dev.mpp.core.readiness.ReseedAdvice;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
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
    SiteView witness =
        with(snapshot.localView(), "site", SITE3, "witness", true, "pools", List.of());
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
    var view = second.view().map(v -> with(v, "links", List.of(link)));
    SiteView local = with(snapshot.localView(), "links", List.of(with(link, "up", true)));
    return with(
        snapshot,
        "localView",
        local,
        "peers",
        List.of(with(second, "view", view), snapshot.peers().getLast()));
  }

  private static NodeSnapshot withWitness(NodeSnapshot snapshot, Peer witness) {
    return with(snapshot, "peers", List.of(snapshot.peers().getFirst(), witness));
  }

  private static NodeSnapshot withService(NodeSnapshot snapshot, Object... changes) {
    return with(snapshot, "services", List.of(with(snapshot.services().getFirst(), changes)));
  }

  private static NodeSnapshot withLease(NodeSnapshot snapshot, Object... changes) {
    return withService(snapshot, "entry", with(snapshot.services().getFirst().entry(), changes));
  }

  static OperatorSettings managed(ManagementState.Mode mode, String reason) {
    ManagementState m = new ManagementState(mode, Optional.of(new SiteId("site1")), "ann", reason);
    return with(OperatorSettings.NONE, "management", Optional.of(m));
  }

  private static ServerView failed(ServerAddress server, String message) {
    return SnapshotFixtures.server(
        server, ServerType.SECONDARY, 9, HealthLevel.FAIL, ServerState.FAILED_OFFLINE, message);
  }

  private static ServerView failed(ServerAddress server, PollFailure failure) {
    return with(failed(server, ""), "pollFailure", Optional.of(failure));
  }

  private static NodeSnapshot withSite2Pool(NodeSnapshot snapshot, Object... poolChanges) {
    Peer p = snapshot.peers().getFirst();
    SiteView v = p.view().orElseThrow();
    SiteView view = with(v, "pools", List.of(with(v.pools().getFirst(), poolChanges)));
    return with(
        snapshot, "peers", List.of(with(p, "view", Optional.of(view)), snapshot.peers().getLast()));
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
        healthySnapshot(with(ACTIVE, "facts", Optional.of(facts.withGalera(status))), STANDBY);
    ServiceVerdict verdict =
        new ClusterVerdict(
                snapshot,
                snapshot.services().getFirst(),
                new OutageHistory(_ -> {}),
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
  void okWhenWritableAndOtherSiteIsReady() {
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over",
        healthySnapshot());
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
            "eligible",
            false);
    isolated =
        with(
            isolated,
            "localView",
            SnapshotFixtures.withPoolChanges(
                isolated.localView(), "alerts", alert(NetworkAlert.Kind.ISOLATED, "no uplink")),
            "leaseStoreFreshAtNanos",
            longAgoNanos);
    ServiceVerdict verdict = evaluate(isolated);
    assertEquals(Optional.of(FaultCode.SITE_ISOLATED), verdict.code());
    assertEquals(WriteStatus.State.UNKNOWN, verdict.writes().state());
    assertEquals(OptionalLong.of(30_000), verdict.writes().evidenceAgeMillis());
    assertEquals(FailoverStatus.State.UNKNOWN, verdict.failover().state());
  }

  @Test
  void pairWithoutIndependentPathIsNotCalledReady() {
    var settings =
        with(
            SnapshotFixtures.pairSetting(SnapshotFixtures.SERVICE),
            "withoutIndependentPath",
            Set.of(new SiteId("site1")));
    ServiceVerdict verdict =
        evaluate(withService(healthySnapshot(), "failoverSettings", Optional.of(settings)));
    assertEquals(FailoverStatus.State.DOUBTFUL, verdict.failover().state());
    assertEquals(
        "writable at site1 (10.1.0.1); site2 can take over if the server fails, but not if all of"
            + " site1 is lost",
        verdict.text().headline());
  }

  private static ServerView standbyWithBacklog(ApplyBacklog.State state, long catchUpMillis) {
    return with(STANDBY, "backlog", new ApplyBacklog(state, 9_000, catchUpMillis, false));
  }

  @Test
  void slowOrUnknownTakeoverIsNotCalledReady() {
    String prefix = "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 can take over, but ";
    assertVerdict(
        prefix + "a failover may take about 20 s",
        withSite2Pool(
            healthySnapshot(),
            "servers",
            List.of(standbyWithBacklog(ApplyBacklog.State.ESTIMATED, 19_000))));
    assertVerdict(
        prefix + "the failover time is unknown",
        healthySnapshot(ACTIVE, standbyWithBacklog(ApplyBacklog.State.STALLED, 0)));
  }

  @Test
  void predictsNoFailoverToAnIsolatedSite() {
    NodeSnapshot connected = withSite2Pool(healthySnapshot(ACTIVE), "servers", List.of(STANDBY));
    assertEquals(1, countPredictions(connected));
    assertEquals(
        0,
        countPredictions(
            withSite2Pool(connected, "alerts", alert(NetworkAlert.Kind.ISOLATED, "no uplink"))));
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
            "serving",
            false);
    SiteView catchingUp =
        SnapshotFixtures.withPoolChanges(
            snapshot.localView(), "failoverPhase", Optional.of(FailoverPhase.CATCH_UP));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1 is taking over; 10.1.0.2:3306 has 9000"
            + " transactions to apply, about 12 s left [failover-in-progress]",
        with(snapshot, "localView", catchingUp));
  }

  private static NodeSnapshot withWitnessFault(NodeFault fault) {
    Peer witness = healthySnapshot().peers().getLast();
    SiteView view = with(witness.view().orElseThrow(), "problems", List.of(fault));
    return withWitness(healthySnapshot(), with(witness, "view", Optional.of(view)));
  }

  @Test
  void degradedByProblemOfAnotherNodeOnlyIfItAffectsTheService() {
    assertVerdict(
        "DEGRADED mysql.eraser.com site3 has an expired certificate; writable at site1 (10.1.0.1);"
            + " site2 ready to take over -> renew the certificate and replace its files; no restart"
            + " is needed (details: mpp status on the MPP host of site3) [certificate-expiring]",
        withWitnessFault(
            new NodeFault(
                FaultCode.CERTIFICATE_EXPIRING, "has an expired certificate", Optional.empty())));
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over",
        withWitnessFault(
            new NodeFault(
                FaultCode.TARGET_OUT_OF_DATE, Optional.of(new ServiceName("other.example.org")))));
  }

  private static Optional<FaultCode> faultWithActiveFacts(Object... changes) {
    NodeSnapshot snapshot =
        healthySnapshot(
            with(ACTIVE, "facts", ACTIVE.facts().map(facts -> with(facts, changes))), STANDBY);
    return evaluate(snapshot).code();
  }

  @Test
  void degradedWhenPollsSucceedButClientsAreRejectedOrWritesAreNotLogged() {
    ServerFacts facts = ACTIVE.facts().orElseThrow();
    assertEquals(
        Optional.of(FaultCode.CONNECTIONS_EXHAUSTED),
        faultWithActiveFacts(
            "vitals", with(facts.vitals(), "connections", 151, "connectionLimit", 151)));
    assertEquals(
        Optional.of(FaultCode.BINLOG_UNUSABLE),
        faultWithActiveFacts(
            "integrity",
            with(
                facts.integrity(),
                "binlogProblem",
                Optional.of(BinlogProblem.filtered("binlog_ignore_db=app")))));
  }

  @Test
  void namesUntestedServerSeries() {
    var upgraded = STANDBY.facts().map(facts -> with(facts, "version", "12.3.2-MariaDB-log"));
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over;"
            + " untested server series: MariaDB 12.3",
        healthySnapshot(ACTIVE, with(STANDBY, "facts", upgraded)));
  }

  @Test
  void aPrimaryThatIsNotAdoptedYetIsNotDown() {
    ServerView primary = with(ACTIVE, "state", ServerState.STANDBY);
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 is writable but not adopted yet; automatic"
            + " failover starts once MPP has adopted the server -> if this persists, run mpp "
            + "ready --blockers mysql.eraser.com [adoption-pending]",
        withLease(
            healthySnapshot(primary, STANDBY),
            "serving",
            false,
            "lastActiveSite",
            Optional.empty()));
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
        "DEGRADED mysql.eraser.com no site to fail over to (local standby: 10.1.0.2:3306); "
            + "site2: its pool is FAIL; writable at site1 (10.1.0.1) -> mpp ready "
            + "mysql.eraser.com [no-failover-target]",
        withSite2Pool(healthySnapshot(), "eligible", false, "reason", "its pool is FAIL"));
    assertVerdict(
        "DEGRADED mysql.eraser.com no site to fail over to (local standby: 10.1.0.2:3306); "
            + "only site1 has every acknowledged commit; writable at site1 (10.1.0.1); only site1"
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
        "DEGRADED mysql.eraser.com no site to fail over to if all of site1 is lost"
            + " (local standby: 10.1.0.2:3306); "
            + "without site1 only 1 of 3 sites could vote: site3 cannot reach site2; writable at "
            + "site1 (10.1.0.1) -> mpp ready mysql.eraser.com [no-failover-target]",
        withWitnessLink(snapshot, false));
    Peer witnessPeer = snapshot.peers().getLast();
    var empty = Optional.of(new SiteView.LeaseStoreReplicaView("", -1, -1, ""));
    SiteView witnessWithoutStore = with(witnessPeer.view().orElseThrow(), "leaseStore", empty);
    assertVerdict(
        "DEGRADED mysql.eraser.com no site to fail over to if all of site1 is lost"
            + " (local standby: 10.1.0.2:3306); "
            + "without site1 only 1 of 3 sites could vote: site3 has no lease store yet; writable"
            + " at site1 (10.1.0.1) -> mpp ready mysql.eraser.com [no-failover-target]",
        withWitness(snapshot, with(witnessPeer, "view", Optional.of(witnessWithoutStore))));
    var behind = Optional.of(new SiteView.LeaseStoreReplicaView("", 7, 20_000, ""));
    SiteView fresh =
        with(
            snapshot.localView(),
            "leaseStore",
            Optional.of(new SiteView.LeaseStoreReplicaView("", 9, 100, "")));
    assertVerdict(
        "DEGRADED mysql.eraser.com no site to fail over to if all of site1 is lost"
            + " (local standby: 10.1.0.2:3306); "
            + "without site1 only 1 of 3 sites could vote: site3 is not participating in the "
            + "lease store; writable at site1 (10.1.0.1) -> mpp ready mysql.eraser.com "
            + "[no-failover-target]",
        withWitness(
            with(snapshot, "localView", fresh),
            with(
                witnessPeer,
                "view",
                Optional.of(with(witnessWithoutStore, "leaseStore", behind)))));
    assertVerdict(
        "OK  mysql.eraser.com writable at site1 (10.1.0.1); site2 ready to take over",
        withWitness(
            with(
                snapshot,
                "localView",
                with(fresh, "links", List.of(with(fresh.links().getFirst(), "up", false)))),
            with(
                witnessPeer,
                "view",
                Optional.of(with(witnessWithoutStore, "leaseStore", behind)))));
    var full =
        Optional.of(new SiteView.LeaseStoreReplicaView("site1", 7, 0, "has a disk that hangs"));
    assertVerdict(
        "DEGRADED mysql.eraser.com no site to fail over to if all of site1 is lost"
            + " (local standby: 10.1.0.2:3306); "
            + "without site1 only 1 of 3 sites could vote: site3 has a disk that hangs; writable "
            + "at site1 (10.1.0.1) -> mpp ready mysql.eraser.com [no-failover-target]",
        withWitness(
            snapshot,
            with(witnessPeer, "view", Optional.of(with(witnessWithoutStore, "leaseStore", full)))));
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
      var pause = settings.paused().map(p -> with(p, "reason", reason));
      assertEquals(
          List.of("reason: " + reason, "writable at site1 (10.1.0.1)"),
          evaluate(withLease(paused, "settings", with(settings, "paused", pause)))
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
        new NetworkAlert(NetworkAlert.Kind.ISOLATED, "probes failed", "repair it; then wait");
    ServiceVerdict verdict =
        evaluate(
            SnapshotFixtures.paused(withSite2Pool(healthySnapshot(), "alerts", List.of(isolated))));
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
            healthySnapshot(), "settings", managed(ManagementState.Mode.RELEASING, "moving away")));
  }

  public static NodeSnapshot observed(String reason, NodeSnapshot snapshot) {
    return withLease(
        snapshot, "serving", false, "settings", managed(ManagementState.Mode.OBSERVED, reason));
  }

  private static NodeSnapshot withPollFailures(PollFailure first, PollFailure second) {
    return withSite2Pool(
        healthySnapshot(failed(SnapshotFixtures.SITE1_PRIMARY, first)),
        "servers",
        List.of(failed(SnapshotFixtures.SITE2_PRIMARY, second)));
  }

  @Test
  void aVoterKnowsWhenTheActiveSiteDependsOnIt() {
    NodeSnapshot all = healthySnapshot();
    var entry = all.services().getFirst().entry().toBuilder().holder(SITE2, "run").build();
    NodeSnapshot standby =
        SnapshotFixtures.withServiceChanges(all, "entry", entry, "holdsLease", false);
    assertEquals(
        Optional.empty(),
        QuorumWarnings.explainWhyVoteIsNeeded(standby, SnapshotFixtures.NOW_NANOS));
    assertEquals(
        Optional.of(
            "site2 would lose quorum and stop accepting writes; according to this node's mpp.yml, without site1 only 1 of 3 sites could vote: site3 cannot reach site2"),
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
            with(all, "otherInstance", peerInstance), SnapshotFixtures.NOW_NANOS));
    assertContains(
        QuorumWarnings.explainWhyVoteIsNeeded(
                with(withWitnessLink(all, false), "otherInstance", peerInstance),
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
        "DEGRADED mysql.eraser.com site2's database is down (connection refused); not "
            + "managed by MPP since ann released it; at that time the primary was at site1 "
            + "(10.1.0.1); servers are shown as FAILED because they refuse MPP's login -> check "
            + "each server with mpp status --all [server-down]",
        observed("moving away", withPollFailures(PollFailure.AUTHENTICATION, PollFailure.REFUSED)));
    assertVerdict(
        "DOWN mysql.eraser.com no primary found; observe mode: MPP makes no changes -> "
            + "check each server with mpp status --all [no-primary]",
        withLease(
            observed("", refused),
            "settings",
            with(
                OperatorSettings.NONE,
                "management",
                Optional.of(ManagementState.observedByConfiguration(site, Optional.of(site))))));
    assertVerdict(
        "DOWN mysql.eraser.com no primary found; observe mode: MPP makes no changes -> "
            + "check each server with mpp status --all [no-primary]",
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
        "DOWN mysql.eraser.com no primary found; observe mode: MPP makes no changes -> "
            + "check each server with mpp status --all [no-primary]",
        observed("", healthySnapshot(STANDBY)));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 is down; primary at site1 "
            + "(10.1.0.1); observe mode: MPP makes no changes -> check each server with mpp "
            + "status --all [server-down]",
        observed("", healthySnapshot(ACTIVE, failed(SnapshotFixtures.SITE1_SECONDARY, ""))));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is unreachable; primary at site1 (10.1.0.1); "
            + "observe mode: MPP makes no changes -> check each server with mpp status --all "
            + "[site-unreachable]",
        observed("", with(healthySnapshot(), "peers", List.of())));
    assertVerdict(
        "DEGRADED mysql.eraser.com primary at site1 (10.1.0.1); observe mode is unconfirmed"
            + " until this node reaches quorum -> if this persists, run mpp list site "
            + "[quorum-lost]",
        observed("", with(healthySnapshot(), "leaseStoreFreshAtNanos", Long.MIN_VALUE)));
  }

  @Test
  void longErrorIsNotTruncated() {
    NodeSnapshot snapshot =
        healthySnapshot(ACTIVE, failed(SnapshotFixtures.SITE1_SECONDARY, "x".repeat(121)));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is unreachable; writable at site1 (10.1.0.1); no "
            + "site to fail over to; 2 more faults (see mpp status --all) -> start MPP at site2, "
            + "or restore the network connection to that site [site-unreachable]",
        with(snapshot, "peers", List.of(with(snapshot.peers().getLast(), "connected", false))));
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
            + "site1 (10.1.0.1); no site to fail over to (local standby: 10.1.0.2:3306) -> on the"
            + " MPP host of site2: recover it [site-not-eligible]",
        withSite2Blocker(PromotionBlocker.Kind.INCOMPLETE_DATA, "recover it"));
    ServerView back = with(failed(SnapshotFixtures.SITE2_PRIMARY, ""), "consecutiveFailures", 0);
    assertVerdict(
        "DEGRADED mysql.eraser.com site2's database is recovering (it responds again, and "
            + "MPP is waiting for it to stay healthy); writable at site1 (10.1.0.1); no site to "
            + "fail over to (local standby: 10.1.0.2:3306) -> on the MPP host of site2: wait, or "
            + "skip the wait with mpp recover 10.2.0.1:3306 [recovering]",
        withSite2Pool(
            withSite2Blocker(PromotionBlocker.Kind.NOT_IN_SYNC, "catch up"),
            "servers",
            List.of(back)));
  }

  private static NodeSnapshot withSite2Blocker(PromotionBlocker.Kind kind, String remedy) {
    return withSite2Pool(
        healthySnapshot(),
        "eligible",
        false,
        "blockers",
        List.of(new PromotionBlocker(kind, "why", remedy)));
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
        with(snapshot, "leaseStoreFreshAtNanos", SnapshotFixtures.NOW_NANOS - 20 * SECOND_NANOS));
    assertVerdict(
        "DOWN mysql.eraser.com site1 has lost quorum; no site is ACTIVE as far as site1 "
            + "knows; 10.1.0.1:3306 is not read-only yet -> run mpp status at another site; if "
            + "this persists, check that ports.lease-store (7401) is open between all sites [quorum-lost]",
        with(
            SnapshotFixtures.withLeaseEnd(
                healthySnapshot(), SnapshotFixtures.NOW_NANOS - SECOND_NANOS),
            "leaseStoreFreshAtNanos",
            Long.MIN_VALUE));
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
        with(
            snapshot.localView().pools().getFirst(),
            "eligible",
            false,
            "blockers",
            List.of(blocker));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site2 is unreachable; site1's database is missing rows"
            + " (why); only site2 has all the data -> keep the writes; or give them up"
            + " [no-active-site]",
        withLease(
            with(snapshot, "localView", with(snapshot.localView(), "pools", List.of(pool))),
            "holder",
            Optional.empty(),
            "serving",
            false,
            "lastActiveSite",
            Optional.of(new SiteId("site2"))));
  }

  private static ServerView withRisk(ServerView server, ConsistencyRisk risk) {
    ServerFacts facts = server.facts().orElseThrow();
    return with(
        server, "facts", Optional.of(facts.withIntegrity(facts.integrity().withRisk(risk, "why"))));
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
            withSite2Pool(dead, "eligible", false),
            "writer",
            Optional.of(SnapshotFixtures.SITE1_SECONDARY)));
  }

  @Test
  void downDuringTakeover() {
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1 is taking over [failover-in-progress]",
        withLease(SnapshotFixtures.withLocalServersFenced(healthySnapshot()), "serving", false));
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
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 has no working dead-man switch "
            + "(it would stay writable if its MPP node died); writable at site1 (10.1.0.1); site2"
            + " ready to take over -> stop any backup that holds a lock on 10.1.0.1:3306; "
            + "otherwise run SET GLOBAL event_scheduler = ON there, or mpp mysql prepare "
            + "10.1.0.1:3306 [no-dead-man-switch]",
        healthySnapshot(withoutDeadMan(), STANDBY));
  }

  @Test
  void stoppedOrRestartedServerIsNotReportedForItsDeadManSwitch() {
    assertTrue(withoutDeadMan().isActiveWithoutDeadMan());
    assertFalse(
        with(withoutDeadMan(), "pollFailure", Optional.of(PollFailure.REFUSED))
            .isActiveWithoutDeadMan());
    assertFalse(
        with(ACTIVE, "facts", STANDBY.facts().map(f -> f.withDeadManWorking(false)))
            .isActiveWithoutDeadMan());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void namesFailedHandshakeInsteadOfNetwork(boolean hasQuorum) {
    NodeSnapshot healthy = healthySnapshot();
    var peers = healthy.peers().stream().map(peer -> with(peer, "connected", false)).toList();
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
                            new HandshakeFailure(
                                "TLS with " + peer.site() + " fails", "correct the clock"))))
            .toList();
    NodeSnapshot snapshot =
        with(healthy, "peers", peers, "localView", with(healthy.localView(), "links", links));
    NodeSnapshot.Service service = snapshot.services().getFirst();
    if (!hasQuorum) {
      service = with(service, "holdsLease", false, "leaseEndNanos", Long.MIN_VALUE);
      snapshot =
          with(snapshot, "leaseStoreFreshAtNanos", Long.MIN_VALUE, "services", List.of(service));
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
    return with(ACTIVE, "facts", ACTIVE.facts().map(f -> f.withDeadManWorking(false)));
  }

  /** The node learns the lease state from the first renewal that it receives. */
  @Test
  void newlyStartedNodeReportsUnknownState() {
    NodeSnapshot snapshot = SnapshotFixtures.withLeaseEnd(healthySnapshot(), Long.MIN_VALUE);
    assertVerdict(
        "DOWN mysql.eraser.com status unknown: site1 has just started; the last ACTIVE site"
            + " was site2 -> run mpp status at another site [node-starting]",
        withLease(
            with(snapshot, "startedAtNanos", OptionalLong.of(SnapshotFixtures.NOW_NANOS)),
            "holder",
            Optional.of(SITE2)));
  }

  @Test
  void stopsWaitingForHolderWithoutActiveServerAfterTheStart() {
    NodeSnapshot snapshot =
        withLease(
            SnapshotFixtures.withLeaseEnd(healthySnapshot(), Long.MIN_VALUE),
            "holder",
            Optional.of(SITE2));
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
    return with(
        ACTIVE, "facts", ACTIVE.facts().map(f -> f.withVitals(f.vitals().withCommitProbe(last))));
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
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 is waiting for a semi-sync ACK; "
            + "no writes complete at site1 (10.1.0.1); site2 ready to take over -> start the standby "
            + "server, or restart its replication [waiting-for-ack]",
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
    var facts = behindOthers.facts().map(f -> with(f, "semiSync", others));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 at site1 is waiting for a semi-sync ACK; "
            + "no writes complete at site1 (10.1.0.1); site2 ready to take over -> start the standby "
            + "server, or restart its replication [waiting-for-ack]",
        healthySnapshot(with(behindOthers, "facts", facts), STANDBY));
  }

  @Test
  void stalledCommitsPredictFailoverOnlyIfPollsFail() {
    ServerView hangs = activeWithCommitOutcome(CommitProbe.Outcome.STALLED, "a lock");
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 cannot commit (a lock);"
            + " MPP has not failed over: no proof -> wait if its binary log file is growing;"
            + " otherwise check 10.1.0.1:3306 for a full or stalled disk and for blocking locks,"
            + " or run mpp failover mysql.eraser.com [commits-failing]",
        healthySnapshot(
            with(hangs, "cause", HealthCause.Kind.COMMITS_STALLED.withDetail("no proof")),
            STANDBY));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 cannot commit (a lock);"
            + " site2 will take over [commits-failing]",
        healthySnapshot(with(hangs, "consecutiveFailures", 1), STANDBY));
    assertVerdict(
        "DOWN mysql.eraser.com not writable: site1's database has failed (the server is in "
            + "offline mode); MPP has not failed over -> run SET GLOBAL "
            + "offline_mode = OFF on 10.1.0.1:3306, or run mpp failover mysql.eraser.com [server-failed]",
        healthySnapshot(
            with(
                ACTIVE,
                "facts",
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
            with(
                ACTIVE,
                "facts",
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
            with(
                ACTIVE,
                "facts",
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
        withLease(snapshot, "serving", false));
  }

  private static NodeSnapshot withLocalBlocker(NodeSnapshot snapshot, PromotionBlocker blocker) {
    var pools =
        List.of(with(snapshot.localView().pools().getFirst(), "blockers", List.of(blocker)));
    return with(snapshot, "localView", with(snapshot.localView(), "pools", pools));
  }

  @Test
  void suggestsOperatorActionWhenPairPeerIsNotProvenDown() {
    NodeSnapshot snapshot =
        withLocalBlocker(
            healthySnapshot(STANDBY),
            new PromotionBlocker(
                PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN, "site2 is silent", "make sure"));
    Peer unreachable =
        with(
            snapshot.peers().getFirst(),
            "connected",
            false,
            "lastContactNanos",
            SnapshotFixtures.NOW_NANOS - 60 * SECOND_NANOS);
    snapshot =
        withLease(with(snapshot, "peers", List.of(unreachable)), "holder", Optional.of(SITE2));
    assertVerdict(
        "DOWN mysql.eraser.com the other site is unreachable but not proven down; no site "
            + "is ACTIVE as far as site1 knows, but the other site may have accepted writes and "
            + "may still be writable -> run mpp status at the other site; if that site is down, "
            + "see mpp ready --blockers mysql.eraser.com site1 [peer-not-proven-down]",
        SnapshotFixtures.withLeaseEnd(snapshot, SnapshotFixtures.NOW_NANOS - SECOND_NANOS));
  }

  @Test
  void loginWarningIsNotRefusalAndMasksNoFault() {
    ServerFacts f = STANDBY.facts().orElseThrow();
    ServerFacts warned =
        f.withVitals(f.vitals().withLogin(new LoginProbeResult(false, "trust it")));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 needs attention (trust it); "
            + "writable at site1 (10.1.0.1); site2 ready to take over -> follow the message for "
            + "10.1.0.2:3306 in mpp status --all [needs-attention]",
        healthySnapshot(ACTIVE, with(STANDBY, "facts", Optional.of(warned))));
    var full = Optional.of(warned.withVitals(warned.vitals().withUnwritableReason("no room")));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 cannot accept writes (no room); "
            + "writable at site1 (10.1.0.1); site2 ready to take over -> free disk space on "
            + "10.1.0.2:3306, or remove the reported cause [cannot-promote]",
        healthySnapshot(ACTIVE, with(STANDBY, "facts", full)));
  }

  @Test
  void overrideDoesNotMaskWritableServer() {
    ServerView writable =
        with(
            SnapshotFixtures.reseedingServer(SnapshotFixtures.SITE1_SECONDARY),
            "pollFailure",
            Optional.of(PollFailure.MISSING_PRIVILEGES));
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
    ServerView pinned = with(ACTIVE, "override", Optional.of(pin));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.1:3306 is pinned ACTIVE by ann; automatic "
            + "failover is disabled; writable at site1 (10.1.0.1) -> on the MPP host of site1: "
            + "mpp server unset 10.1.0.1:3306 [server-override]",
        healthySnapshot(pinned, STANDBY));
    assertVerdict(
        "DOWN mysql.eraser.com writes are unconfirmed: 10.1.0.1:3306 at site1 is unreachable; "
            + "10.1.0.1:3306 is pinned ACTIVE by ann; automatic failover is disabled -> restart "
            + "the server at 10.1.0.1:3306, or on the MPP host of site1: mpp server unset "
            + "10.1.0.1:3306 [server-unreachable]",
        healthySnapshot(with(pinned, "measured", HealthLevel.OK_CRITICAL), STANDBY));
  }

  @Test
  void reportsNoLocalFailoverWhilePaused() {
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 is down; automatic "
            + "failover is paused by ann; reason: firmware -> start the database at 10.1.0.1:3306"
            + " (systemctl start mariadb), or mpp resume mysql.eraser.com [server-down]",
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
            "settings",
            managed(ManagementState.Mode.RELEASING, "moving away")));
  }

  @Test
  void localReplicaWithFullDiskIsNotReady() {
    var singleSite = healthySnapshot().services().getFirst().addresses().subList(0, 1);
    ServerView full =
        with(
            STANDBY,
            "facts",
            STANDBY.facts().map(f -> f.withVitals(f.vitals().withUnwritableReason("no space"))));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 cannot accept writes (no space); "
            + "writable at site1 (10.1.0.1); no server to fail over to -> free disk space on "
            + "10.1.0.2:3306, or remove the reported cause [cannot-promote]",
        withService(healthySnapshot(ACTIVE, full), "addresses", singleSite));
  }

  @Test
  void localReplicaWithFailedPromotionIsNotReady() {
    var singleSite = healthySnapshot().services().getFirst().addresses().subList(0, 1);
    ServerView failedPromotion =
        with(STANDBY, "cause", HealthCause.Kind.PROMOTION_FAILED.withDetail("no procedure"));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 cannot accept writes (no "
            + "procedure); writable at site1 (10.1.0.1); 10.1.0.2 would be tried in a failover ->"
            + " fix the reported error, unless it is a timeout; then run mpp recover "
            + "10.1.0.2:3306 [cannot-promote]",
        withService(healthySnapshot(ACTIVE, failedPromotion), "addresses", singleSite));
  }

  @Test
  void passiveInstanceUsesActingInstanceView() {
    NodeSnapshot snapshot = withLease(healthySnapshot(STANDBY), "holder", Optional.of(SITE2));
    snapshot = withSite2Pool(snapshot, "servers", List.of(ACTIVE));
    PoolView pool = snapshot.localView().pools().getFirst();
    SiteView acting = with(snapshot.localView(), "pools", List.of(with(pool, "eligible", true)));
    SiteView passiveView =
        with(acting, "passive", true, "pools", List.of(with(pool, "eligible", false)));
    var peerInstance =
        new NodeSnapshot.OtherInstance(
            true, SnapshotFixtures.NOW_NANOS, "", Optional.of(acting), false);
    assertVerdict(
        "OK  mysql.eraser.com writable at site2 (10.1.0.1); site1 ready to take over",
        with(snapshot, "localView", passiveView, "otherInstance", Optional.of(peerInstance)));
  }

  /** Covers delays whose cause the verdict cannot determine. */
  @Test
  void suggestsRemedyForOverdueTakeover() {
    OutageHistory history = new OutageHistory(entry -> {});
    long earlierNanos = SnapshotFixtures.NOW_NANOS - 25 * SECOND_NANOS;
    history.update(with(healthySnapshot(), "takenAtNanos", earlierNanos), earlierNanos, 0);
    NodeSnapshot snapshot = withLease(healthySnapshot(STANDBY), "serving", false);
    history.update(snapshot, SnapshotFixtures.NOW_NANOS, 0);
    assertEquals(
        "recovery is taking longer than expected; run mpp ready --blockers mysql.eraser.com",
        VerdictEvaluator.evaluate(
                snapshot, snapshot.services().getFirst(), history, SnapshotFixtures.NOW_NANOS)
            .remedy());
  }

  @Test
  void downDuringLocalFailover() {
    assertVerdict(
        "DOWN mysql.eraser.com not writable: 10.1.0.1:3306 at site1 is down (refused); "
            + "site1 is promoting 10.1.0.2:3306 [server-down]",
        healthySnapshot(failed(SnapshotFixtures.SITE1_PRIMARY, "refused"), STANDBY));
  }

  @Test
  void stuckNodeReportsUnknownState() {
    assertVerdict(
        "DOWN mysql.eraser.com status unknown: the event loop of site1 has been stalled for"
            + " 20 s -> query another node, and restart MPP at site1 [node-stalled]",
        with(healthySnapshot(), "takenAtNanos", SnapshotFixtures.NOW_NANOS - 20 * SECOND_NANOS));
  }

  @Test
  void namesFailedServerThatTakesWritesBeforeTheAdoption() {
    ServerView failedReplica =
        with(
            STANDBY,
            "state",
            ServerState.FAILED_OFFLINE,
            "facts",
            STANDBY.facts().map(facts -> facts.withAccess(ServerFacts.WriteAccess.ALL)));
    NodeSnapshot snapshot =
        withLease(
            SnapshotFixtures.withLeaseEnd(healthySnapshot(failedReplica), Long.MIN_VALUE),
            "serving",
            false,
            "holder",
            Optional.empty(),
            "lastActiveSite",
            Optional.empty());
    assertEquals(List.of(STANDBY.address()), evaluate(snapshot).writes().servers());
  }

  private static NodeSnapshot singleSiteTakingOver(ServerView... servers) {
    var singleSite = healthySnapshot().services().getFirst().addresses().subList(0, 1);
    return withLease(
        withService(healthySnapshot(servers), "addresses", singleSite),
        "serving",
        false,
        "writer",
        Optional.of(SnapshotFixtures.SITE1_PRIMARY));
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
        withService(healthySnapshot(), "addresses", singleSite));
    assertVerdict(
        "DEGRADED mysql.eraser.com no server to fail over to; no standby server is ready; "
            + "writable at site1 (10.1.0.1) -> mpp ready mysql.eraser.com [no-failover-target]",
        withService(healthySnapshot(ACTIVE), "addresses", singleSite));
    ServerFacts healthyFacts = ACTIVE.facts().orElseThrow();
    ServerFacts withBinlogGap =
        healthyFacts.withIntegrity(
            healthyFacts.integrity().withRisk(ConsistencyRisk.BINLOG_GAP, "it was off"));
    var noStandby =
        withService(
            healthySnapshot(ACTIVE, with(STANDBY, "facts", Optional.of(withBinlogGap))),
            "addresses",
            singleSite);
    assertEquals( // Notifications and metrics use this value.
        Optional.of("no standby server is ready"),
        FailoverObstacles.explainNoFailoverTarget(
            noStandby, noStandby.services().getFirst(), SnapshotFixtures.NOW_NANOS));
    assertVerdict(
        "DEGRADED mysql.eraser.com 10.1.0.2:3306 at site1 has no usable binary log (applied"
            + " transactions are missing from the log: it was off); writable at site1 (10.1.0.1);"
            + " no server to fail over to -> fix the cause, wait until all other servers are "
            + "running and have caught up, then run mpp recover 10.1.0.2:3306 --data-complete [binlog-unusable]",
        noStandby);
  }

  private static List<NetworkAlert> alert(NetworkAlert.Kind kind, String detail) {
    return List.of(new NetworkAlert(kind, detail, "repair it"));
  }

  @Test
  void isolatedSiteNamesIsolationInsteadOfWitness() {
    NodeSnapshot snapshot =
        withWitness(
            healthySnapshot(), with(healthySnapshot().peers().getLast(), "connected", false));
    snapshot =
        with(
            snapshot,
            "localView",
            SnapshotFixtures.withPoolChanges(
                snapshot.localView(),
                "alerts",
                alert(NetworkAlert.Kind.ISOLATED, "3 of 3 external checkpoints failed")));
    assertVerdict(
        "DEGRADED mysql.eraser.com site1 is isolated: 3 of 3 external checkpoints failed; "
            + "writable at site1 (10.1.0.1); site2 ready to take over -> repair it "
            + "[site-isolated]",
        snapshot);
  }

  @Test
  void failingCheckpointsOfActiveSiteDegradeBeforeIsolationIsConfirmed() {
    NodeSnapshot healthy = healthySnapshot();
    assertVerdict(
        "DEGRADED mysql.eraser.com site1 may be isolated; probes failed; writable at site1 "
            + "(10.1.0.1); site2 ready to take over -> repair it [site-isolated]",
        with(
            healthy,
            "localView",
            SnapshotFixtures.withPoolChanges(
                healthy.localView(),
                "alerts",
                alert(NetworkAlert.Kind.CHECKPOINTS_FAILING, "probes failed"))));
  }

  @Test
  void lostSiteHidesNeitherFailedCheckNorFailingCheckpoints() {
    NodeSnapshot healthy = healthySnapshot();
    Peer lost =
        with(
            healthy.peers().getFirst(),
            "lastContactNanos",
            Long.MIN_VALUE,
            "view",
            Optional.empty());
    NodeSnapshot snapshot =
        with(
            healthy,
            "peers",
            List.of(lost, healthy.peers().getLast()),
            "localView",
            SnapshotFixtures.withPoolChanges(
                healthy.localView(),
                "alerts",
                alert(NetworkAlert.Kind.CHECKPOINTS_FAILING, "probes failed")));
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
    Peer third =
        with(second, "site", SITE3, "view", second.view().map(view -> with(view, "site", SITE3)));
    var addresses = healthy.services().getFirst().addresses();
    NodeSnapshot snapshot =
        withService(
            with(
                healthy,
                "peers",
                List.of(second, third),
                "members",
                Map.of(SITE3, new SiteSettings.Member(false, 200))),
            "addresses",
            List.of(
                addresses.getFirst(),
                addresses.getLast(),
                with(addresses.getLast(), "site", SITE3)));
    assertEquals(
        List.of(SITE3, second.site()),
        StandbySites.findEligible(
            snapshot,
            snapshot.services().getFirst(),
            Optional.of(snapshot.localView().site()),
            SnapshotFixtures.NOW_NANOS));
  }

  @Test
  void failingAddressIsDownAtActiveSiteAndDegradedAtStandby() {
    NodeSnapshot healthy = healthySnapshot();
    List<NetworkAlert> failing = alert(NetworkAlert.Kind.ADDRESS_FAILING, "refused");
    assertVerdict(
        "DOWN mysql.eraser.com site1's service address is failing (refused); only direct "
            + "connections can write at site1 (10.1.0.1) -> repair it [address-failing]",
        with(
            healthy,
            "localView",
            SnapshotFixtures.withPoolChanges(healthy.localView(), "alerts", failing)));
    assertVerdict(
        "DEGRADED mysql.eraser.com site2's service address is failing (refused); writable at "
            + "site1 (10.1.0.1); site2 would take over only as a last resort -> repair it "
            + "[address-failing]",
        withSite2Pool(healthy, "alerts", failing));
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
        with(
            SnapshotFixtures.healthyServer(
                SnapshotFixtures.SITE2_PRIMARY, ServerState.FAILED_ONLINE),
            "cause",
            HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-2-7"));
    NodeSnapshot snapshot =
        withSite2Pool(
            withSite2Pool(healthySnapshot(), "servers", List.of(errant)), "losses", atSite2);
    var peers =
        snapshot.peers().stream()
            .map(
                peer ->
                    with(
                        peer,
                        "view",
                        peer.view().map(view -> with(view, "problems", List.of(site2Problems)))))
            .toList();
    snapshot = with(snapshot, "peers", peers);
    NodeSnapshot.Service service = with(snapshot.services().getFirst(), "autoRejoin", autoRejoin);
    var localView = SnapshotFixtures.withPoolChanges(snapshot.localView(), "losses", atSite1);
    return VerdictEvaluator.evaluate(
            with(snapshot, "localView", localView, "services", List.of(service)),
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
            with(healthy, "peers", List.of()),
            with(
                healthy,
                "localView",
                SnapshotFixtures.withPoolChanges(healthy.localView(), "alerts", failing)),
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
            healthySnapshot(), "alerts", alert(NetworkAlert.Kind.ADDRESS_NOT_CHECKED, ""));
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
  void isolatedStandbyIsOnlyALastResort() {
    assertVerdict(
        "DEGRADED mysql.eraser.com site2 is isolated: probes failed; writable at site1 "
            + "(10.1.0.1); site2 would take over only as a last resort -> repair it "
            + "[site-isolated]",
        withSite2Pool(
            healthySnapshot(),
            "status",
            HealthLevel.FAIL,
            "alerts",
            alert(NetworkAlert.Kind.ISOLATED, "probes failed")));
  }

  @Test
  void splitBrainReportedByPeerIsTheHeadline() {
    assertVerdict(
        "DEGRADED mysql.eraser.com split brain: both were ACTIVE; writable at site1 "
            + "(10.1.0.1); site2 ready to take over -> on the MPP host of site2: repair it "
            + "[split-brain]",
        withSite2Pool(
            healthySnapshot(), "alerts", alert(NetworkAlert.Kind.SPLIT_BRAIN, "both were ACTIVE")));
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
