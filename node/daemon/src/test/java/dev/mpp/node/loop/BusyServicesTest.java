package dev.mpp.node.loop;

import static dev.mpp.Records.with;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.LargeSiteFixture;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.wire.SiteViews;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests scheduling at a site with a thousand services and no quorum. Each service is due every 20
 * ms, but stepping all of them takes longer than that. {@link LoopAtScaleIT} measures the resulting
 * latency.
 */
class BusyServicesTest {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long FIRST_TICK_NANOS = 7_000 * NANOS_PER_MILLI;

  private final LargeSiteFixture fixture = new LargeSiteFixture(3306);
  private final SiteController controller = fixture.controller(0);

  @Test
  void stepsAllServicesOnTickButNotOnPoll() {
    var poll =
        new SiteEvent.PollFailed(
            LargeSiteFixture.service(0), fixture.address(0), "refused", true, 0);
    assertEquals(20 * NANOS_PER_MILLI, nextDeadlineAfter(new SiteEvent.Tick(), 0));

    assertEquals(
        20 * NANOS_PER_MILLI, nextDeadlineAfter(poll, 25 * NANOS_PER_MILLI), "the others wait");
    assertEquals(
        45 * NANOS_PER_MILLI,
        nextDeadlineAfter(new SiteEvent.Tick(), 25 * NANOS_PER_MILLI),
        "a tick is not put off");
    assertEquals(
        45 * NANOS_PER_MILLI,
        nextDeadlineAfter(poll, 500 * NANOS_PER_MILLI),
        "however long that tick took");
  }

  @Test
  void doesNotStepServicesOnPeerLatencyUpdate() {
    SiteId peer = new SiteId("w1");
    SiteController withPeers = fixture.controller(0, peer, new SiteId("w2"));
    var _ = withPeers.handle(new SiteEvent.PeerLinkChanged(peer, true, 100), FIRST_TICK_NANOS);
    long dueNanos = withPeers.nextDeadlineNanos();
    var _ =
        withPeers.handle(
            new SiteEvent.PeerLinkChanged(peer, true, 900),
            FIRST_TICK_NANOS + 10 * NANOS_PER_MILLI);
    assertEquals(dueNanos, withPeers.nextDeadlineNanos());
    var _ =
        withPeers.handle(
            new SiteEvent.PeerLinkChanged(peer, false, -1),
            FIRST_TICK_NANOS + 10 * NANOS_PER_MILLI);
    assertEquals(dueNanos + 10 * NANOS_PER_MILLI, withPeers.nextDeadlineNanos(), "its end is news");
  }

  @Test
  void evaluatesServicesOnlyForViewsThatCanAffectThem() {
    SiteId peer = new SiteId("w1");
    SiteController site = fixture.controller(0, peer, new SiteId("w2"));
    var _ =
        site.handle(
            new SiteEvent.PeerViewReceived(SiteViews.bare(peer, "run-1", 1)), FIRST_TICK_NANOS);
    long dueNanos = site.nextDeadlineNanos();
    long laterNanos = FIRST_TICK_NANOS + 10 * NANOS_PER_MILLI;
    var _ =
        site.handle(new SiteEvent.PeerViewReceived(SiteViews.bare(peer, "run-1", 2)), laterNanos);
    assertEquals(dueNanos, site.nextDeadlineNanos(), "no pool has changed");
    var _ =
        site.handle(new SiteEvent.PeerViewReceived(SiteViews.bare(peer, "run-2", 1)), laterNanos);
    assertEquals(
        dueNanos + 10 * NANOS_PER_MILLI, site.nextDeadlineNanos(), "the peer has restarted");
  }

  /**
   * Triggered here by a reload. A failover waits for such views, even if they look like the
   * previous one.
   */
  @Test
  void publishesRequestedViewImmediately() throws Exception {
    var sent = new AtomicBoolean();
    var output =
        new NoOpLoopOutput() {
          @Override
          public void publishSnapshot(NodeSnapshot snapshot, boolean viewChanged) {
            sent.set(viewChanged);
          }
        };
    var noServices = with(fixture.settings(), "services", List.of());
    var reload = new SiteEvent.SettingsChanged(noServices, List.of(), false);
    SystemTime time = new SystemTime();
    var site =
        new SiteController(
            noServices, new CheckpointTracker(List.of(), true), Map.of(), Map.of(), time.nanos());
    try (var loop = new NodeLoop(site, output, time, Map::of, List::of, true, _ -> {})) {
      // Each future completes on the event-loop thread, right after its snapshot is published.
      var allSent = loop.submitRequest(reload).thenApply(_ -> sent.get());
      for (int i = 0; i < 5; i++) {
        allSent =
            allSent.thenCompose(
                sentSoFar -> loop.submitRequest(reload).thenApply(_ -> sentSoFar && sent.get()));
      }
      loop.start();
      assertEquals(true, allSent.get(60, TimeUnit.SECONDS));
    }
  }

  @Test
  void processesOnlyNewestQueuedView() throws Exception {
    SiteId peer = new SiteId("w1");
    SystemTime time = new SystemTime();
    SiteController withPeers = fixture.controller(time.nanos(), peer, new SiteId("w2"));
    var failed = new CompletableFuture<Throwable>();
    try (var loop =
        new NodeLoop(
            withPeers, new NoOpLoopOutput(), time, Map::of, List::of, true, failed::complete)) {
      for (long view : List.of(5, 6, 7)) {
        loop.post(new SiteEvent.PeerViewReceived(SiteViews.bare(peer, "run-1", view)));
      }
      var handled = loop.submitRequest(new SiteEvent.Tick());
      loop.start();
      assertEquals(List.of(), CompletableFuture.anyOf(handled, failed).get(60, TimeUnit.SECONDS));
    }
    PeerState peerState = withPeers.peer(peer);
    assertEquals(7, peerState.view().orElseThrow().sequence());
    assertEquals(
        SiteView.ViewId.NONE, peerState.newestViewReceivedBy(peerState.lastContactAtNanos() - 1));
  }

  @Test
  void pollerWaitsWhileEarlierResultsAreQueued() {
    SystemTime time = new SystemTime();
    var poll =
        new SiteEvent.PollFailed(
            LargeSiteFixture.service(0), fixture.address(0), "refused", true, 0);
    try (var loop =
        new NodeLoop(
            fixture.controller(time.nanos()),
            new NoOpLoopOutput(),
            time,
            Map::of,
            List::of,
            true,
            _ -> {})) {
      loop.postFromPoller(poll);
      Thread poller = Thread.ofPlatform().start(() -> loop.postFromPoller(poll));
      Awaitility.await("the poller waits")
          .until(() -> poller.getState() == Thread.State.TIMED_WAITING);
      loop.start();
      Awaitility.await("the poller continues").until(() -> !poller.isAlive());
    }
  }

  /** Ignores all output of the event loop. */
  static class NoOpLoopOutput implements NodeLoop.Output {
    @Override
    public void perform(SiteCommand command) {}

    @Override
    public void journal(SiteCommand.AppendJournal entry) {}

    @Override
    public long lastJournalSequence() {
      return 1;
    }

    @Override
    public void onPoolChanged(
        @Nullable PoolState before, PoolState after, SiteView.PoolView view) {}

    @Override
    public void publishSnapshot(NodeSnapshot snapshot, boolean viewChanged) {}

    @Override
    public void publishInstanceHeartbeat(InstanceHeartbeat state) {}

    @Override
    public Map<ServerAddress, Long> skippedPolls() {
      return Map.of();
    }

    @Override
    public LeaseStoreHealth leaseStoreHealth() {
      return new LeaseStoreHealth(
          "", "FOLLOWER", 1, 1, "", LeaseStoreHealth.Participation.RAFT_VOTER);
    }

    @Override
    public List<NodeFault> nodeProblems() {
      return List.of();
    }

    @Override
    public Optional<FailoverPlan.PlanSettings> findFailoverSettings(ServiceName service) {
      return Optional.empty();
    }

    @Override
    public boolean hasAutoRejoin(ServiceName service) {
      return false;
    }
  }

  /**
   * Handles the event and returns the controller's next deadline. Both times are nanoseconds since
   * the first tick.
   */
  private long nextDeadlineAfter(SiteEvent event, long offsetNanos) {
    var unused = controller.handle(event, FIRST_TICK_NANOS + offsetNanos);
    return controller.nextDeadlineNanos() - FIRST_TICK_NANOS;
  }
}
