package dev.mpp.node.probe;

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
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE2_PRIMARY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.routing.RouterRegistry;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.routing.LoadBalancerCheck.Answer;
import dev.mpp.view.routing.LoadBalancerCheck.Kind;
import dev.mpp.view.routing.Routing;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests load balancer checks, the routing API and address probes in failsafe mode. */
final class FailsafeRoutingTest {
  private static final Duration LEASE = Duration.ofSeconds(6);
  private static final LoadBalancerCheck CHECK =
      new LoadBalancerCheck(LEASE, () -> Duration.ofSeconds(10));

  private static Answer check(Kind kind, ServerAddress server, NodeSnapshot snapshot) {
    return CHECK.evaluate(kind, server, Optional.of(SERVICE), snapshot, NOW_NANOS).answer();
  }

  private static Routing routing(NodeSnapshot snapshot) {
    var registry =
        new RouterRegistry(
            new LoadBalancerCheck(LEASE, () -> Duration.ofSeconds(10)), () -> NOW_NANOS, _ -> {});
    registry.onSnapshot(snapshot);
    return registry.routing(SERVICE).orElseThrow();
  }

  @Test
  void keepsWriterAtNodesWithFreshHeartbeats() {
    NodeSnapshot resuming = leased(standbySite(READY), restartedWriterSite(READY));
    for (NodeSnapshot snapshot :
        List.of(
            leased(standbySite(READY), witness()),
            expired(standbySite(READY), witness()),
            expired(standbySite(RUNNING)),
            expired(standbySite(RUNNING), restartedWriterSite(NONE)),
            expired(writerSite(RUNNING)),
            restarted(restartedWriterSite(RUNNING)),
            restarted(standbySite(READY)),
            SnapshotFixtures.withServiceChanges(
                resuming,
                service ->
                    service.withEntry(
                        resuming.service(SERVICE).entry().toBuilder()
                            .epoch(8L)
                            .holder(resuming.service(SERVICE).entry().holder(), "site1-run-2")
                            .build())))) {
      assertEquals(Answer.UP, check(Kind.RW, SITE1_PRIMARY, snapshot));
      Routing routing = routing(snapshot);
      assertTrue(routing.writable());
      assertEquals(List.of(SITE1_PRIMARY), routing.servers());
      assertEquals(List.of(new ServerAddress("192.0.2.1", 3306)), routing.endpoints());
    }
  }

  @Test
  void answersUnknownWithoutOwnEvidence() {
    NodeSnapshot stalled = expired(writerSite(RUNNING)).withTakenAtNanos(0L);
    for (NodeSnapshot snapshot :
        List.of(
            expired(witness(), standbySite(RUNNING)),
            expired(witness(), restartedWriterSite(RUNNING)),
            expired(standbySite(NONE), witness()),
            restarted(restartedWriterSite(NONE)),
            stalled)) {
      assertEquals(Answer.UNKNOWN, check(Kind.RW, SITE1_PRIMARY, snapshot));
      assertFalse(routing(snapshot).writable());
    }
  }

  @Test
  void reportedFenceOverridesRecentHeartbeats() {
    NodeSnapshot snapshot = leased(standbySite(READY), fencedWriterSite());
    assertEquals(Answer.DOWN, check(Kind.RW, SITE1_PRIMARY, snapshot));
    assertFalse(routing(snapshot).writable());
  }

  @Test
  void keepsReadsWithoutQuorum() {
    assertEquals(Answer.UP, check(Kind.RO, SITE2_PRIMARY, expired(standbySite(RUNNING))));
    assertEquals(Answer.DOWN, check(Kind.RW, SITE2_PRIMARY, expired(standbySite(RUNNING))));
    assertEquals(Answer.UP, check(Kind.RO, SITE1_PRIMARY, expired(writerSite(RUNNING))));
    assertEquals(Answer.UNKNOWN, check(Kind.RO, SITE2_PRIMARY, expired(writerSite(RUNNING))));
    assertEquals(
        Answer.UNKNOWN, check(Kind.RO, SITE1_PRIMARY, restarted(restartedWriterSite(RUNNING))));
  }

  @Test
  void expectsWriterAddressToAnswerWhileItsNodeIsDown() {
    for (NodeSnapshot snapshot :
        List.of(
            expired(standbySite(RUNNING), witness()), expired(witness(), standbySite(RUNNING)))) {
      assertEquals(
          List.of(SITE1_PRIMARY),
          ServiceAddressProber.expectedRoute(
                  CHECK, snapshot, SERVICE, new SiteId("site1"), NOW_NANOS)
              .servers());
    }
  }
}
