package dev.mpp.view.routing;

import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static dev.mpp.view.snapshot.SnapshotFixtures.SERVICE;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_SECONDARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE2_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.healthyServer;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.WriterReport;
import dev.mpp.core.model.WriterState;
import dev.mpp.view.snapshot.ActiveServerResolver;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the states and readers that the routing API derives from snapshots. */
final class RoutingResolverTest {
  private static final Duration LEASE = Duration.ofSeconds(6);
  private static final long EPOCH = 7;

  private final LoadBalancerCheck check =
      new LoadBalancerCheck(LEASE, () -> Duration.ofSeconds(10));
  private final RoutingResolver resolver = new RoutingResolver(check);

  @Test
  void saysOnlyServingOrUnknownWithoutReport() {
    Routing routing = resolve(serving());
    assertEquals(WriterState.SERVING, routing.advice().state());
    assertEquals(routing.sequence(), routing.advice().stateSequence());
    assertEquals(List.of(SITE1_PRIMARY, SITE1_SECONDARY, SITE2_PRIMARY), routing.advice().pool());

    Routing.Advice withoutWriter = resolve(withoutWriter()).advice();
    assertEquals(WriterState.UNKNOWN, withoutWriter.state());
    assertEquals(0, withoutWriter.stateSequence());
  }

  @ParameterizedTest
  @EnumSource(names = {"DOUBT", "FENCED"})
  void warningChangesOnlyStateAndTtl(WriterState state) {
    NodeSnapshot healthy = serving();
    NodeSnapshot warned = withLocalReport(healthy, report(EPOCH, SITE1_PRIMARY, state, 9));
    Routing before = resolve(healthy);
    Routing after = resolve(warned);

    assertEquals(state, after.advice().state());
    assertEquals(9, after.advice().stateSequence());
    assertTrue(after.writable());
    assertEquals(before.servers(), after.servers());
    assertEquals(before.sequence(), after.sequence());
    for (LoadBalancerCheck.Kind kind : LoadBalancerCheck.Kind.values()) {
      assertEquals(
          check.evaluate(kind, SITE1_PRIMARY, Optional.empty(), healthy, NOW_NANOS),
          check.evaluate(kind, SITE1_PRIMARY, Optional.empty(), warned, NOW_NANOS));
    }
    assertTrue(cacheUntilNanos(healthy) > NOW_NANOS);
    assertEquals(warned.takenAtNanos(), cacheUntilNanos(warned));
    assertFalse(DnsAnswerSelector.hasSameAnswers(healthy, warned));
  }

  @Test
  void ignoresWarningAboutAnotherServerOrEarlierEpoch() {
    for (WriterReport report :
        List.of(
            report(EPOCH - 1, SITE1_PRIMARY, WriterState.FENCED, WriterReport.FINAL),
            report(EPOCH, SITE1_SECONDARY, WriterState.FENCED, 3))) {
      assertEquals(
          WriterState.SERVING, resolve(withPeerReport(serving(), report, true)).advice().state());
    }
  }

  @Test
  void successorsFenceOverridesFormerHoldersReport() {
    NodeSnapshot snapshot =
        withPeerReport(
            withLocalReport(serving(), report(EPOCH, SITE1_PRIMARY, WriterState.SERVING, 9)),
            report(EPOCH, SITE1_PRIMARY, WriterState.FENCED, WriterReport.FINAL),
            true);
    assertEquals(WriterState.FENCED, resolve(snapshot).advice().state());
  }

  @Test
  void namesFencedServerThatItNeverSawWritable() {
    var fenced = report(EPOCH, SITE2_PRIMARY, WriterState.FENCED, 9);
    Routing routing = resolve(withPeerReport(withoutWriter(), fenced, true));
    assertEquals(List.of(SITE2_PRIMARY), routing.servers());
    assertEquals(EPOCH, routing.epoch());
    assertEquals(WriterState.FENCED, routing.advice().state());
    assertFalse(routing.writable());
  }

  @Test
  void keepsUnreachableNodesFenceOnlyWhileQuorumShowsNoWriter() {
    var fenced = report(EPOCH, SITE2_PRIMARY, WriterState.FENCED, 9);
    NodeSnapshot base = withoutWriter();
    NodeSnapshot vacant =
        withService(
            base,
            service -> service.entry(base.service(SERVICE).entry().toBuilder().vacant().build()));
    NodeSnapshot withoutQuorum =
        NodeSnapshotBuilder.builder(vacant).leaseStoreFreshAtNanos(0).build();

    assertEquals(WriterState.FENCED, stateAfterLossOfPeer(vacant, fenced));
    assertEquals(WriterState.UNKNOWN, stateAfterLossOfPeer(base, fenced));
    assertEquals(WriterState.UNKNOWN, stateAfterLossOfPeer(withoutQuorum, fenced));
    assertEquals(
        WriterState.UNKNOWN,
        stateAfterLossOfPeer(vacant, report(EPOCH, SITE2_PRIMARY, WriterState.DOUBT, 9)));
  }

  @Test
  void dropsWarningWhenEventLoopStalls() {
    NodeSnapshot snapshot =
        withLocalReport(serving(), report(EPOCH, SITE1_PRIMARY, WriterState.DOUBT, 9));
    assertEquals(WriterState.DOUBT, resolve(snapshot).advice().state());
    Routing later =
        resolver.resolve(snapshot, snapshot.service(SERVICE), NOW_NANOS + LEASE.toNanos());
    assertEquals(WriterState.UNKNOWN, later.advice().state());
  }

  @Test
  void readsFromFitStandbyOrElseFromSuspendedActiveServer() {
    SiteView standby =
        withPool(
            serving().peers().getFirst().view().orElseThrow(),
            pool -> pool.withServers(List.of(healthyServer(SITE2_PRIMARY, ServerState.STANDBY))));
    assertEquals(
        List.of(SITE2_PRIMARY), resolve(withPeer(serving(), standby, true)).advice().readers());
    assertEquals(
        List.of(SITE1_PRIMARY, SITE2_PRIMARY),
        resolve(withPeer(serving(), standby, false)).advice().readers());

    var blocker = new PromotionBlocker(PromotionBlocker.Kind.WRITES_SUSPENDED, "", "");
    SiteView suspended =
        withPool(serving().localView(), pool -> pool.withBlockers(List.of(blocker)));
    assertEquals(
        SITE1_PRIMARY, resolve(withLocalView(serving(), suspended)).advice().readers().getFirst());
  }

  private Routing resolve(NodeSnapshot snapshot) {
    return resolver.resolve(snapshot, snapshot.service(SERVICE), NOW_NANOS);
  }

  private WriterState stateAfterLossOfPeer(NodeSnapshot snapshot, WriterReport report) {
    return resolve(withPeerReport(snapshot, report, false)).advice().state();
  }

  private static long cacheUntilNanos(NodeSnapshot snapshot) {
    return new DnsAnswerSelector(LEASE.toNanos(), 10, false)
        .select(snapshot, _ -> true)
        .getFirst()
        .writerDeadlines()
        .orElseThrow()
        .cacheUntilNanos();
  }

  private static NodeSnapshot serving() {
    NodeSnapshot base = SnapshotFixtures.standard();
    var addresses = base.service(SERVICE).addresses();
    var site1 =
        new ActiveServerResolver()
            .resolve(SERVICE, addresses.getFirst(), base.localView().pool(SERVICE), true, 0);
    return withService(base, service -> service.addresses(List.of(site1, addresses.getLast())));
  }

  private static NodeSnapshot withService(NodeSnapshot base, UnaryOperator<ServiceBuilder> change) {
    var service = change.apply(ServiceBuilder.builder(base.service(SERVICE))).build();
    return NodeSnapshotBuilder.builder(base).services(List.of(service)).build();
  }

  private static SiteView withPool(SiteView view, UnaryOperator<SiteView.PoolView> change) {
    return view.withPools(view.pools().stream().map(change).toList());
  }

  private static NodeSnapshot withLocalView(NodeSnapshot base, SiteView view) {
    return NodeSnapshotBuilder.builder(base).localView(view).build();
  }

  private static NodeSnapshot withoutWriter() {
    return SnapshotFixtures.snapshot(
        List.of(healthyServer(SITE1_PRIMARY, ServerState.STANDBY)), true);
  }

  private static WriterReport report(
      long epoch, ServerAddress server, WriterState state, long sequence) {
    return new WriterReport(SERVICE, epoch, server, state, sequence);
  }

  private static SiteView withReport(SiteView view, WriterReport report) {
    return view.withTraffic(view.traffic().withWriters(List.of(report)));
  }

  private static NodeSnapshot withLocalReport(NodeSnapshot base, WriterReport report) {
    return withLocalView(base, withReport(base.localView(), report));
  }

  private static NodeSnapshot withPeerReport(
      NodeSnapshot base, WriterReport report, boolean connected) {
    SiteView view = base.peers().getFirst().view().orElseThrow();
    return withPeer(base, withReport(view, report), connected);
  }

  private static NodeSnapshot withPeer(NodeSnapshot base, SiteView view, boolean connected) {
    var site2 =
        new NodeSnapshot.Peer(view.site(), false, connected, NOW_NANOS, 1, Optional.of(view));
    return NodeSnapshotBuilder.builder(base).peers(List.of(site2, base.peers().getLast())).build();
  }
}
