package dev.mpp.node.http;

import static dev.mpp.core.model.FailsafeState.NONE;
import static dev.mpp.core.model.FailsafeState.READY;
import static dev.mpp.core.model.FailsafeState.RUNNING;
import static dev.mpp.view.snapshot.FailsafeSnapshots.expired;
import static dev.mpp.view.snapshot.FailsafeSnapshots.fencedWriterSite;
import static dev.mpp.view.snapshot.FailsafeSnapshots.leased;
import static dev.mpp.view.snapshot.FailsafeSnapshots.restarted;
import static dev.mpp.view.snapshot.FailsafeSnapshots.restartedWriterSite;
import static dev.mpp.view.snapshot.FailsafeSnapshots.standbySite;
import static dev.mpp.view.snapshot.FailsafeSnapshots.witness;
import static dev.mpp.view.snapshot.FailsafeSnapshots.writerSite;
import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static dev.mpp.view.snapshot.SnapshotFixtures.SERVICE;
import static dev.mpp.view.snapshot.SnapshotFixtures.withPoolChanges;
import static dev.mpp.view.snapshot.SnapshotFixtures.withServiceChanges;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.diagnosis.FailoverPlanner;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.failover.QuorumWarnings;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.ServiceVerdict.Level;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the status, metrics and outage history of a service with a failsafe record. */
final class FailsafeStatusTest {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final NodeSnapshot HEALTHY =
      leased(standbySite(READY), writerSite(READY), witness());

  private final OutageHistory history = new OutageHistory(_ -> {});

  private ServiceVerdict verdict(NodeSnapshot snapshot) {
    return VerdictEvaluator.evaluate(snapshot, snapshot.service(SERVICE), history, NOW_NANOS);
  }

  @Test
  void namesWriterReplicaAndTakeover() {
    var waiting =
        new PromotionBlocker(PromotionBlocker.Kind.LEASE_HELD, "site2 takes over in 42 s", "");
    var standby =
        withPoolChanges(standbySite(RUNNING), pool -> pool.withBlockers(List.of(waiting)));
    assertEquals(
        "running in failsafe mode: writable at site1 (10.1.0.1); cannot reach site1; writes stop if"
            + " the replica 10.2.0.1:3306 or its replication link fails; site2 takes over in 42 s ->"
            + " start MPP or restore its network connection at site1",
        verdict(expired(witness(), standby)).toSingleLine());
    assertTrue(
        verdict(expired(writerSite(RUNNING))).toSingleLine().contains("no automatic failover"));
  }

  @Test
  void isDegradedWhereverHeartbeatsAreSeen() {
    for (NodeSnapshot snapshot :
        List.of(
            expired(writerSite(RUNNING)),
            expired(standbySite(RUNNING)),
            expired(standbySite(READY), witness()),
            leased(standbySite(READY), restartedWriterSite(NONE), witness()),
            restarted(restartedWriterSite(RUNNING)))) {
      assertEquals(Level.DEGRADED, verdict(snapshot).level());
      assertEquals(Optional.of(FaultCode.FAILSAFE_MODE), verdict(snapshot).code());
      assertMetric(2, snapshot);
    }
  }

  @Test
  void slowFirstPollOfRestartedNodeDoesNotContradictHeartbeats() {
    var restarted = restartedWriterSite(NONE);
    var unanswered =
        restarted
            .pools()
            .getFirst()
            .servers()
            .getFirst()
            .withState(ServerState.UNKNOWN)
            .withStatus(HealthLevel.FAIL)
            .withFacts(Optional.empty());
    var starting =
        withPoolChanges(
            restarted, pool -> pool.withStatus(HealthLevel.FAIL).withServers(List.of(unanswered)));
    assertEquals(
        Optional.of(FaultCode.FAILSAFE_MODE),
        verdict(expired(standbySite(RUNNING), starting)).code());
    var check = new LoadBalancerCheck(Duration.ofSeconds(6), () -> Duration.ofSeconds(30));
    assertEquals(
        LoadBalancerCheck.Answer.UNKNOWN,
        check
            .evaluate(
                LoadBalancerCheck.Kind.RW,
                unanswered.address(),
                Optional.empty(),
                expired(starting, standbySite(RUNNING)),
                NOW_NANOS)
            .answer());
  }

  @Test
  void isDownOnceHeartbeatsStopOrServerIsFenced() {
    assertEquals(Level.DOWN, verdict(expired(standbySite(NONE), witness())).level());
    assertEquals(Level.DOWN, verdict(expired(standbySite(RUNNING), fencedWriterSite())).level());
    assertMetric(0, expired(standbySite(NONE)));
  }

  @Test
  void witnessWithoutEvidenceReportsUnknownStatus() {
    ServiceVerdict verdict = verdict(expired(witness()));
    assertEquals(Level.DEGRADED, verdict.level());
    assertEquals("status unknown: site3 has lost quorum", verdict.text().headline());
    assertTrue(verdict.text().details().toString().contains("10.1.0.1:3306 may still be writable"));
    assertMetric(3, expired(witness()));
  }

  @Test
  void healthyServiceStaysOk() {
    assertEquals(Level.OK, verdict(HEALTHY).level());
    assertMetric(1, HEALTHY);
  }

  @Test
  void voteIsNotNeededWhileFailsafeModeIsReady() {
    NodeSnapshot ready = leased(standbySite(READY), writerSite(READY));
    assertEquals(Optional.empty(), QuorumWarnings.explainWhyVoteIsNeeded(ready, NOW_NANOS));
    assertTrue(
        QuorumWarnings.explainEffectsOfStop(ready, NOW_NANOS).toString().contains("failsafe mode"));
    NodeSnapshot notReady = leased(standbySite(NONE), writerSite(NONE));
    assertTrue(QuorumWarnings.explainWhyVoteIsNeeded(notReady, NOW_NANOS).isPresent());
  }

  @Test
  void forecastsThatWritesSurviveQuorumLossOnlyWithReplica() {
    NodeSnapshot standbyNodeDown = leased(writerSite(READY), witness());
    assertTrue(plan(standbyNodeDown, "site3").summary().startsWith("site1 stays writable"));
    assertTrue(plan(HEALTHY, "site2", "site3").summary().startsWith("site1 fences itself"));
    assertTrue(
        plan(HEALTHY, "site1").notes().getLast().startsWith("If only the MPP node at site1"));
  }

  private static FailoverPlan plan(NodeSnapshot snapshot, String... lostSites) {
    NodeSnapshot.Service service = snapshot.service(SERVICE);
    return FailoverPlanner.plan(
        SnapshotFixtures.quorumSetting(SERVICE)
            .withFailsafeTakeoverDelayNanos(OptionalLong.of(60 * SECOND_NANOS)),
        new FailoverPlan.KnownState(
            snapshot.localView().site(),
            snapshot.freshViews(NOW_NANOS).stream()
                .collect(Collectors.toMap(SiteView::site, view -> view)),
            service.entry(),
            service.activeSite(NOW_NANOS),
            Optional.empty(),
            0),
        Stream.of(lostSites).map(SiteId::new).collect(Collectors.toSet()));
  }

  @Test
  void recordsNoOutageInFailsafeMode() {
    observe(HEALTHY, 0);
    observe(expired(standbySite(RUNNING), witness()), 10);
    observe(expired(standbySite(RUNNING), restartedWriterSite(RUNNING), witness()), 30);
    observe(HEALTHY, 31);
    assertEquals(Optional.empty(), history.lastOutage(SERVICE));

    observe(expired(standbySite(NONE), witness()), 40);
    observe(HEALTHY, 50);
    assertTrue(history.lastOutage(SERVICE).isPresent());
  }

  /** Shows the snapshot to the history as if it had been taken that much later. */
  private void observe(NodeSnapshot snapshot, long seconds) {
    long shiftNanos = seconds * SECOND_NANOS;
    NodeSnapshot later =
        withServiceChanges(
                snapshot,
                service ->
                    service.withLeaseEndNanos(
                        snapshot.service(SERVICE).leaseEndNanos() + shiftNanos))
            .withTakenAtNanos(NOW_NANOS + shiftNanos)
            .withLeaseStoreFreshAtNanos(NOW_NANOS + shiftNanos)
            .withPeers(
                snapshot.peers().stream()
                    .map(peer -> peer.withLastContactNanos(peer.lastContactNanos() + shiftNanos))
                    .toList());
    history.update(later, NOW_NANOS + shiftNanos, seconds * 1_000);
  }

  private static void assertMetric(int expected, NodeSnapshot snapshot) {
    String metrics = new NodeMetrics(() -> snapshot, () -> NOW_NANOS, List.of()).scrape();
    assertTrue(
        metrics.contains("mpp_service_failsafe{service=\"" + SERVICE + "\"} " + expected), metrics);
  }
}
