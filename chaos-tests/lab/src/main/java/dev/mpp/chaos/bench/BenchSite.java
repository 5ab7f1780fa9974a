package dev.mpp.chaos.bench;

import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.PrepareDoneBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.CheckpointTracker.Spec;
import dev.mpp.core.site.SiteController;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Runs the production controller of one site in virtual time, with many three-server services.
 * Commands succeed immediately, and the lease store has a single proposer. {@link #settle} reaches
 * the steady state: all leases held, each PRIMARY ACTIVE with two STANDBY servers. Not thread-safe.
 */
final class BenchSite {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final SiteId SELF = new SiteId("site1");
  private static final SiteId PEER = new SiteId("site2");

  private final SiteController controller;
  private final List<SiteSettings.Service> services = new ArrayList<>();
  private final Set<ServerAddress> writable = new HashSet<>();
  private final ArrayDeque<SiteEvent> pendingEvents = new ArrayDeque<>();
  private final List<SiteEvent> polls = new ArrayList<>();
  private LeaseStoreState leaseStore = LeaseStoreState.EMPTY;
  private long nowNanos = 1_000 * NANOS_PER_MILLI;
  private int nextPollIndex;

  BenchSite(int serviceCount) {
    for (int i = 0; i < serviceCount; i++) {
      services.add(service(i));
    }
    Map<SiteId, SiteSettings.Member> members = new HashMap<>();
    members.put(SELF, new SiteSettings.Member(false, 2));
    members.put(PEER, new SiteSettings.Member(false, 1));
    members.put(new SiteId("witness"), new SiteSettings.Member(true, 0));
    LeaseTiming timing = LeaseProfile.DEFAULT.timing();
    var edge =
        new Spec("edge:simple:192.0.2.1:179", CheckpointClass.EDGE, FailureThresholds.DEFAULT);
    var external =
        new Spec(
            "external:simple:192.0.2.2:443", CheckpointClass.EXTERNAL, FailureThresholds.DEFAULT);
    CheckpointTracker checkpoints = new CheckpointTracker(List.of(edge, external), true);
    SiteSettings settings = SiteSettings.of(SELF, "1", "bench", timing, members, services);
    controller = new SiteController(settings, checkpoints, Map.of(), Map.of(), nowNanos);
    dispatch(new SiteEvent.LeaseStoreRestored(leaseStore));
  }

  /** Builds the settings of the synthetic service with this index. */
  private static SiteSettings.Service service(int i) {
    PoolConfig pool = PoolBenchmark.config(i);
    ServiceName name = new ServiceName("service" + i + ".example.com");
    return SiteSettings.Service.of(
        name, pool, Map.of(SELF, pool.addresses(), PEER, List.of()), 3, _ -> {});
  }

  /** Advances virtual time until every service has an ACTIVE server and no command is pending. */
  BenchSite settle() {
    for (int round = 0; round < 12; round++) {
      boolean settled = services.stream().allMatch(s -> hasActiveServer(s.name()));
      services.forEach(s -> s.pool().servers().forEach(m -> dispatch(healthyPoll(s, m))));
      if (settled) {
        services.forEach(s -> s.pool().servers().forEach(m -> polls.add(healthyPoll(s, m))));
        return this;
      }
      for (int tick = 0; tick < 4; tick++) {
        advanceTime(250 * NANOS_PER_MILLI);
        tick();
      }
    }
    throw new IllegalStateException(
        "not settled: " + controller.summary(services.getFirst().name(), nowNanos));
  }

  private boolean hasActiveServer(ServiceName service) {
    return controller
        .pool(service)
        .active()
        .filter(n -> n.state() == ServerState.ACTIVE)
        .isPresent();
  }

  SiteController controller() {
    return controller;
  }

  long nowNanos() {
    return nowNanos;
  }

  void advanceTime(long nanos) {
    nowNanos += nanos;
  }

  /** Returns an unchanged poll result for the next server in round-robin order. */
  SiteEvent nextPoll() {
    SiteEvent e = polls.get(nextPollIndex);
    nextPollIndex = (nextPollIndex + 1) % polls.size();
    return e;
  }

  void tick() {
    dispatch(new SiteEvent.Tick());
  }

  /** Processes an event and all events that its commands cause, without advancing time. */
  void dispatch(SiteEvent event) {
    pendingEvents.add(event);
    while (!pendingEvents.isEmpty()) {
      controller.handle(pendingEvents.remove(), nowNanos).forEach(this::completeImmediately);
    }
  }

  private SiteEvent healthyPoll(SiteSettings.Service s, PoolConfig.Member m) {
    boolean primary = m.type() == ServerType.PRIMARY;
    GtidSet executed = GtidSet.parse("0-11-500000,0-12-480000,0-21-470000");
    String source = s.pool().servers().getFirst().address().toString();
    var replicating =
        ReplicationStatusBuilder.builder()
            .source(source)
            .ioThreadStarted(true)
            .ioThreadConnected(true)
            .applierRunning(true)
            .error("")
            .lagSeconds(OptionalLong.of(0))
            .received(executed)
            .build();
    var replication = Optional.of(replicating).filter(_ -> !primary);
    boolean readOnly = !writable.contains(m.address());
    ServerFacts facts =
        ServerFactsBuilder.builder()
            .version("11.4.5-MariaDB-log")
            .access(WriteAccess.ofReadOnly(readOnly))
            .executed(executed)
            .semiSync(SemiSyncStatus.OFF)
            .deadMan(DeadManStatus.of(true))
            .replication(replication)
            .build();
    return new SiteEvent.PollSucceeded(
        s.name(), m.address(), facts, nowNanos, nowNanos / NANOS_PER_MILLI);
  }

  private void completeImmediately(SiteCommand command) {
    switch (command) {
      case SiteCommand.Propose p -> {
        LeaseStoreState.Applied applied = leaseStore.apply(p.command());
        leaseStore = applied.state();
        pendingEvents.add(
            new SiteEvent.LeaseCommandApplied(p.command(), applied.outcome(), leaseStore));
      }
      case SiteCommand.FenceServer f -> {
        writable.remove(f.server());
        completeFence(f.service(), f.server(), f.commandId());
      }
      case SiteCommand.FenceRemoteServer f -> completeFence(f.service(), f.server(), f.commandId());
      case SiteCommand.PreparePromotion p ->
          pendingEvents.add(
              PrepareDoneBuilder.builder()
                  .service(p.service())
                  .server(p.server())
                  .commandId(p.commandId())
                  .ok(true)
                  .detail("")
                  .build());
      case SiteCommand.MakeWritable w -> {
        writable.add(w.server());
        pendingEvents.add(
            new SiteEvent.MakeWritableDone(w.service(), w.server(), w.commandId(), true, ""));
      }
      case SiteCommand.AdoptServer a -> completeChange(a.service(), a.server(), a.commandId());
      case SiteCommand.SetReadOnly r -> completeChange(r.service(), r.server(), r.commandId());
      case SiteCommand.StartReplication r -> completeChange(r.service(), r.server(), r.commandId());
      case SiteCommand.StopIoThread r -> completeChange(r.service(), r.server(), r.commandId());
      case SiteCommand.StopReplication r -> completeChange(r.service(), r.server(), r.commandId());
      case SiteCommand.KeepWritableUnattended r ->
          completeChange(r.service(), r.server(), r.commandId());
      case SiteCommand.ChangeSource r -> completeChange(r.service(), r.server(), r.commandId());
      case SiteCommand.SetSemiSync c -> completeChange(c.service(), c.server(), c.commandId());
      case SiteCommand.SetDeadManGrace t -> completeChange(t.service(), t.server(), t.commandId());
      case SiteCommand.ReleaseServer r -> completeChange(r.service(), r.server(), r.commandId());
      default -> {} // The other commands have no completion event.
    }
  }

  private void completeFence(ServiceName service, ServerAddress server, long commandId) {
    pendingEvents.add(
        FenceDoneBuilder.builder()
            .service(service)
            .server(server)
            .commandId(commandId)
            .outcome(FenceOutcome.FENCED)
            .micros(1)
            .detail("")
            .build());
  }

  private void completeChange(ServiceName service, ServerAddress server, long commandId) {
    pendingEvents.add(new SiteEvent.ChangeDone(service, server, commandId, true, ""));
  }
}
