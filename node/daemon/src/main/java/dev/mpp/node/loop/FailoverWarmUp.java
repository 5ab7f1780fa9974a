package dev.mpp.node.loop;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.NodeSnapshot.SiteAddress;
import dev.mpp.node.snapshot.OutageHistory;
import dev.mpp.node.wire.ViewCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs a switchover and a failover between two imaginary sites, so that the JVM has loaded and
 * linked that code before a real role change needs it (ADR 61).
 *
 * <p>The sites have their own event loops, controllers and lease store state, which run on the
 * calling thread in virtual time. Their commands never leave this class, so the warm-up performs no
 * I/O and shares no state with the running node.
 */
public final class FailoverWarmUp {
  private static final ServiceName SERVICE = new ServiceName("warm-up.invalid");
  private static final SiteId FIRST_SITE = new SiteId("first");
  private static final SiteId SECOND_SITE = new SiteId("second");

  /** The servers' addresses are reserved for documentation (RFC 5737). */
  private static final Map<SiteId, List<ServerAddress>> POOLS =
      Map.of(
          FIRST_SITE, List.of(new ServerAddress("192.0.2.1", 3306)),
          SECOND_SITE, List.of(new ServerAddress("192.0.2.2", 3306)));

  private static final String MARIADB_GTID_PREFIX = "0-1-";
  private static final String MYSQL_GTID_PREFIX = "00000000-0000-0000-0000-000000000001:1-";
  private static final long STEP_NANOS = MILLISECONDS.toNanos(200);
  private static final int MAX_STEPS = 200;
  private static final int MAX_ROUNDS_PER_STEP = 100;

  private final VirtualClock clock = new VirtualClock();
  private final Site first;
  private final Site second;
  private final List<FailoverTimeline> timelines = new ArrayList<>();
  private LeaseStoreState leases = LeaseStoreState.EMPTY;

  private FailoverWarmUp(LeaseTiming timing, String gtidPrefix) {
    first = new Site(FIRST_SITE, SECOND_SITE, timing, gtidPrefix);
    second = new Site(SECOND_SITE, FIRST_SITE, timing, gtidPrefix);
  }

  /**
   * Runs the warm-up once with the GTIDs of each flavor.
   *
   * @return the role changes that the imaginary sites recorded
   * @throws IllegalStateException if a role change did not complete
   */
  public static List<FailoverTimeline> run() throws InterruptedException {
    LeaseTiming timing =
        new LeaseTiming(
            MILLISECONDS.toNanos(6_000),
            MILLISECONDS.toNanos(500),
            MILLISECONDS.toNanos(1_500),
            0,
            MILLISECONDS.toNanos(300),
            MILLISECONDS.toNanos(4_000));
    List<FailoverTimeline> recorded = new ArrayList<>();
    for (String gtidPrefix : List.of(MARIADB_GTID_PREFIX, MYSQL_GTID_PREFIX)) {
      FailoverWarmUp warmUp = new FailoverWarmUp(timing, gtidPrefix);
      warmUp.switchOverAndFailOver();
      recorded.addAll(warmUp.timelines);
    }
    return recorded;
  }

  private void switchOverAndFailOver() throws InterruptedException {
    broadcast(new SiteEvent.LeaseStoreRestored(leases));
    first.loop.post(new SiteEvent.PeerLinkChanged(SECOND_SITE, true, 0));
    second.loop.post(new SiteEvent.PeerLinkChanged(FIRST_SITE, true, 0));
    runUntil(entry -> isServing(entry, FIRST_SITE) && second.isReadyToTakeOver());
    second.loop.post(
        new SiteEvent.OperatorSwitchover(
            SERVICE, "warm-up", SECOND_SITE, MAX_STEPS * STEP_NANOS, true, "mpp", "warm-up"));
    runUntil(entry -> isServing(entry, SECOND_SITE) && first.isReadyToTakeOver());
    second.server.crash();
    runUntil(entry -> isServing(entry, FIRST_SITE));
  }

  private static boolean isServing(LeaseEntry entry, SiteId site) {
    return entry.serving() && entry.isHeldBySite(site);
  }

  /** Runs both sites until the condition holds, and for one more step to observe the result. */
  private void runUntil(Predicate<LeaseEntry> condition) throws InterruptedException {
    for (int steps = 0; !condition.test(leases.entry(SERVICE)); steps++) {
      if (steps == MAX_STEPS) {
        throw new IllegalStateException(
            "the warm-up made no progress: " + first.controller.summary(SERVICE, clock.nanos()));
      }
      runStep();
    }
    runStep();
  }

  private void runStep() throws InterruptedException {
    clock.advance(STEP_NANOS);
    first.server.commit(second.server);
    second.server.commit(first.server);
    first.poll();
    second.poll();
    broadcast(new SiteEvent.Tick());
    boolean busy = true;
    for (int round = 0; busy && round < MAX_ROUNDS_PER_STEP; round++) {
      clock.advance(1);
      busy = first.loop.handleNextEvent();
      busy |= second.loop.handleNextEvent();
    }
  }

  private void broadcast(SiteEvent event) {
    first.loop.post(event);
    second.loop.post(event);
  }

  private void commit(LeaseCommand proposal) {
    LeaseCommand command = LeaseStoreCodec.decodeCommand(LeaseStoreCodec.encode(proposal));
    LeaseStoreState.Applied applied = leases.apply(command);
    leases = applied.state();
    broadcast(new SiteEvent.LeaseCommandApplied(command, applied.outcome(), leases));
  }

  /** A site's event loop, whose output goes to the site's imaginary server and to its peer. */
  private final class Site implements NodeLoop.Output {
    final WarmUpServer server;
    final SiteController controller;
    final NodeLoop loop;
    private final OutageHistory outages = new OutageHistory(_ -> {});
    private final FailoverTimingRecorder timings =
        new FailoverTimingRecorder(clock::wallMillis, timelines::add);

    Site(SiteId id, SiteId peerId, LeaseTiming timing, String gtidPrefix) {
      server = new WarmUpServer(Objects.requireNonNull(POOLS.get(id)).getFirst(), gtidPrefix);
      SiteSettings.Service service =
          SiteSettings.Service.of(
              SERVICE,
              PoolConfig.parse("name:warm-up;primary:" + server.address),
              POOLS,
              options -> {
                options.rpoZero = true;
                options.semiSync = true;
                options.holdDownNanos = STEP_NANOS;
              });
      var members =
          Map.of(
              FIRST_SITE, new SiteSettings.Member(false, 2),
              SECOND_SITE, new SiteSettings.Member(false, 1));
      controller =
          new SiteController(
              SiteSettings.of(id, "1", "", timing, members, List.of(service)),
              new CheckpointTracker(List.of(), true),
              Map.of(),
              Map.of(),
              clock.nanos());
      List<SiteAddress> addresses = new ArrayList<>();
      POOLS.forEach((site, servers) -> addresses.add(SiteAddress.ofServers(site, servers)));
      var noPorts = new SiteConfig.Ports(0, 0, 0, 0, 0, 0);
      var peer = new SiteConfig(peerId, "", 0, false, noPorts, List.of(), List.of(), List.of());
      loop =
          new NodeLoop(
              controller,
              this,
              clock,
              () -> Map.of(SERVICE, addresses),
              () -> List.of(peer),
              false,
              _ -> {});
    }

    private Site peer() {
      return this == first ? second : first;
    }

    boolean isReadyToTakeOver() {
      return controller.isReadyToTakeOver(SERVICE, clock.nanos());
    }

    void poll() {
      clock.advance(1);
      loop.post(
          server
              .poll(peer().server)
              .<SiteEvent>map(
                  facts ->
                      new SiteEvent.PollSucceeded(
                          SERVICE, server.address, facts, clock.nanos(), clock.wallMillis()))
              .orElseGet(
                  () ->
                      new SiteEvent.PollFailed(
                          SERVICE, server.address, "refused", true, clock.wallMillis())));
    }

    @Override
    public void perform(SiteCommand command) {
      switch (command) {
        case SiteCommand.Propose proposal -> commit(proposal.command());
        case SiteCommand.FenceServer fence -> fence(server, fence.commandId());
        case SiteCommand.FenceRemoteServer fence -> fence(peer().server, fence.commandId());
        case SiteCommand.PreparePromotion prepare -> {
          server.stopReplication();
          var executed = Optional.of(server.executed());
          loop.post(
              new SiteEvent.PrepareDone(
                  SERVICE, server.address, prepare.commandId(), true, executed, "", "", ""));
        }
        case SiteCommand.MakeWritable promote -> {
          server.makeWritable();
          loop.post(
              new SiteEvent.MakeWritableDone(
                  SERVICE, server.address, promote.commandId(), true, ""));
        }
        case SiteCommand.StartReplication start -> {
          server.startReplication(peer().server);
          completeChange(start.commandId());
        }
        case SiteCommand.SetSemiSync change -> {
          server.setWaitsForAcks(change.action() != SiteCommand.SetSemiSync.Action.OFF);
          completeChange(change.commandId());
        }
        default -> {} // Every step polls both servers, and no other command is awaited.
      }
    }

    private void fence(WarmUpServer target, long commandId) {
      loop.post(new SiteEvent.FenceDone(SERVICE, target.address, commandId, target.fence(), 0, ""));
    }

    private void completeChange(long commandId) {
      loop.post(new SiteEvent.ChangeDone(SERVICE, server.address, commandId, true, ""));
    }

    @Override
    public long journal(SiteCommand.AppendJournal entry) {
      outages.onJournalEntry(entry);
      return 0;
    }

    @Override
    public void publishSnapshot(NodeSnapshot snapshot, boolean viewChanged) {
      timings.onSnapshot(snapshot);
      outages.update(snapshot, clock.nanos(), clock.wallMillis());
      if (viewChanged) {
        SiteView received = ViewCodec.decode(ViewCodec.encode(snapshot.localView()));
        peer().loop.post(new SiteEvent.PeerViewReceived(received));
      }
    }

    @Override
    public void onPoolChanged(
        @Nullable PoolState before, PoolState after, SiteView.PoolView view) {}

    @Override
    public void publishInstanceHeartbeat(InstanceHeartbeat state) {}

    @Override
    public Map<ServerAddress, Long> skippedPolls() {
      return Map.of();
    }

    @Override
    public LeaseStore.Health leaseStoreHealth() {
      return new LeaseStore.Health("", "", 0, 0, "", LeaseStore.Participation.RAFT_VOTER);
    }

    @Override
    public List<NodeFault> nodeProblems() {
      return List.of();
    }
  }

  private static final class VirtualClock implements PollClock {
    private long nowNanos;

    void advance(long nanos) {
      nowNanos += nanos;
    }

    @Override
    public long nanos() {
      return nowNanos;
    }

    @Override
    public long wallMillis() {
      return nowNanos / 1_000_000;
    }

    @Override
    public void awaitUntil(long deadlineNanos, Condition changed) {
      nowNanos = Math.max(nowNanos, deadlineNanos);
    }
  }
}
