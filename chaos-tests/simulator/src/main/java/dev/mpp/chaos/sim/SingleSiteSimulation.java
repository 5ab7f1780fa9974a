package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.NodeAnswers;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.chaos.sim.base.VirtualScheduler;
import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.PrepareDoneBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.core.settings.ServiceDefaults;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import dev.mpp.view.routing.LoadBalancerCheck.Answer;
import dev.mpp.view.routing.LoadBalancerCheck.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a single site with one MPP node, up to three servers and the network between them. The
 * node is killed or stopped and restarted, sometimes with a different pool configuration; servers
 * crash and links fail.
 *
 * <p>The safety check looks only at the servers: at most one may be writable. Single-threaded.
 */
final class SingleSiteSimulation {
  private static final long MS = 1_000_000L;
  private static final ServiceName SERVICE = new ServiceName("mysql.example.com");
  private static final SiteId SITE = new SiteId("site1");
  private static final GtidSet DATA = GtidSet.parse("0-1-10");
  private static final LeaseTiming TIMING = LeaseProfile.DEFAULT.timing();

  /** How long the dead-man lock remains held after its session becomes unreachable. */
  private static final long LOCK_TIMEOUT_NANOS = 2000 * MS;

  private static final long STEP_NANOS = 50 * MS;
  private static final long SNAPSHOT_INTERVAL_NANOS = 500 * MS;

  /** The time after which all effects of an earlier fault have ended. */
  private static final long SETTLE_NANOS = 30_000 * MS;

  /** The actual state of a server, regardless of what MPP has observed. */
  private static final class Server {
    final ServerAddress address;
    boolean up = true;
    boolean readOnly = true;

    boolean unreachableFromMpp;

    /**
     * Whether a firewall actively rejects MPP's connections while applications continue to write.
     */
    boolean firewallRejects;

    /** Whether the server is isolated from the other servers. */
    boolean isolated;

    @Nullable Server source;
    long lockAllowedUntilNanos = Long.MIN_VALUE;
    long lockHeldUntilNanos = Long.MIN_VALUE;

    /**
     * The replicas that can keep this server writable without MPP; null if MPP's absence alone
     * triggers the dead-man switch.
     */
    @Nullable List<ServerAddress> expectedReplicas;

    long lastReplicaCheckNanos = Long.MIN_VALUE;
    long nextDeadManRunNanos;
    long deadManBusyUntilNanos = Long.MIN_VALUE;

    Server(ServerAddress address) {
      this.address = address;
    }

    boolean isWritable() {
      return up && !readOnly;
    }

    boolean receivesFrom(Server other) {
      return up && source == other && other.up && !isolated && !other.isolated;
    }
  }

  /** The state of the servers and the process, for {@link VerdictChecker}. */
  private final class Reality implements VerdictChecker.Reality {
    @Override
    public List<Object> captureState() {
      List<Object> state =
          new ArrayList<>(List.of(processGeneration, lastDisturbanceNanos, promotions));
      for (Server server : servers) {
        Collections.addAll(
            state,
            server.isWritable(),
            server.unreachableFromMpp,
            server.isolated,
            Optional.ofNullable(server.source));
      }
      return state;
    }

    @Override
    public List<ServerAddress> findWriters() {
      return servers.stream().filter(Server::isWritable).map(server -> server.address).toList();
    }

    @Override
    public Optional<String> findFailoverObstacle(ServerAddress writer, String target) {
      return pool.addresses().stream()
              .filter(address -> address.host().equals(target) && !address.equals(writer))
              .map(SingleSiteSimulation.this::server)
              .anyMatch(server -> server.up && !server.unreachableFromMpp)
          ? Optional.empty()
          : Optional.of("MPP cannot reach that server");
    }

    @Override
    public boolean isPromotionDelayed() {
      return false;
    }

    @Override
    public boolean canObserve(String node, ServerAddress writer) {
      return pool.addresses().contains(writer) && !server(writer).unreachableFromMpp;
    }
  }

  private final VerdictChecker verdictChecker;
  private final SimRandom random;
  private final BugSelection bugs;
  private final @Nullable List<String> trace;
  private final DecisionListener listener;
  private final long seed;
  private final boolean selective;
  private final long holdDownNanos;
  private final List<Server> servers = new ArrayList<>();
  private final PoolConfig fullPool;
  private PoolConfig pool;

  /** The scheduled actions. Due actions run once per step. */
  private final VirtualScheduler time = new VirtualScheduler(0);

  private final List<String> violations = new ArrayList<>();
  private LeaseStoreState leaseState = LeaseStoreState.EMPTY;
  private @Nullable SiteController controller;
  private @Nullable SimSnapshots snapshots;

  /**
   * The pool state that the node keeps on disk, along with the continuity settings it sent to the
   * ACTIVE server.
   */
  private final Map<ServerAddress, PoolState.Server> persistedServers = new HashMap<>();

  private final Set<SiteEvent.UnattendedWriterRestored> persistedContinuity = new LinkedHashSet<>();

  /** Identifies the current process, so that replies to an earlier process are dropped. */
  private int processGeneration;

  private long promotions;
  private long steps;
  private long nowNanos;

  /** When a fault in anything other than the MPP process was last injected or healed. */
  private long lastDisturbanceNanos;

  /**
   * The server that must not be fenced because only the MPP process was disturbed; null if there is
   * none.
   */
  private @Nullable Server mustStayWritable;

  private SingleSiteSimulation(
      Scenario scenario,
      BugSelection bugs,
      @Nullable List<String> trace,
      DecisionListener listener) {
    this.selective = scenario.has(Feature.SELECTIVE_EVALUATION);
    this.holdDownNanos =
        scenario.has(Feature.SHORT_TIMERS) ? 3000 * MS : ServiceDefaults.HOLD_DOWN.toNanos();
    this.seed = scenario.seed();
    this.listener = listener;
    this.random = new SimRandom(scenario.seed(), "single site");
    this.bugs = bugs;
    this.trace = trace;
    List<PoolConfig.Member> members = new ArrayList<>();
    int size = 1 + random.nextInt(3);
    for (int i = 0; i < size; i++) {
      ServerAddress address = new ServerAddress("10.0.0." + (i + 1), 3306);
      members.add(
          new PoolConfig.Member(address, i == 0 ? ServerType.PRIMARY : ServerType.SECONDARY));
      servers.add(new Server(address));
    }
    fullPool = createPool(members);
    pool = fullPool;
    verdictChecker = new VerdictChecker(SERVICE, new Reality(), holdDownNanos, bugs);
  }

  /**
   * Simulates random faults at a single site, then heals them and checks that the service recovers.
   *
   * @param tracing whether to include an event log in the result
   */
  static LeaseSimulation.Result run(
      LeaseSimulation.Plan plan, Scenario scenario, boolean tracing, DecisionListener listener) {
    List<String> trace = new ArrayList<>();
    SingleSiteSimulation world =
        new SingleSiteSimulation(scenario, plan.bugs(), tracing ? trace : null, listener);
    world.startProcess();
    world.advance(15_000 * MS);
    long endNanos = world.nowNanos + plan.minutes() * 60_000L * MS;
    while (world.nowNanos < endNanos && world.violations.isEmpty()) {
      world.injectRandomFault();
      world.advance(world.random.nanosBetweenMillis(0, world.random.oneIn(3) ? 40_000 : 6_000));
    }
    List<String> recoveryFailures =
        world.violations.isEmpty() ? world.healAndVerifyRecovery() : List.of();
    return new LeaseSimulation.Result(
        scenario.seed(),
        scenario.features(),
        List.copyOf(world.violations),
        recoveryFailures,
        List.copyOf(world.verdictChecker.findings()),
        world.verdictChecker.checkedNanos() / 1e9,
        0,
        world.promotions,
        Map.of(),
        List.of(),
        world.steps,
        world.nowNanos / 1e9,
        trace);
  }

  // Scheduling

  private void advance(long durationNanos) {
    long endNanos = nowNanos + durationNanos;
    while (nowNanos < endNanos && violations.isEmpty()) {
      nowNanos += STEP_NANOS;
      steps++;
      time.runUntil(nowNanos);
      for (Server server : servers) {
        renewDeadManLock(server);
        runDeadManEvent(server);
        if (controller != null && random.oneIn(8)) {
          poll(server);
        }
      }
      dispatch(new SiteEvent.Tick());
      checkSingleWriter();
      if (nowNanos % SNAPSHOT_INTERVAL_NANOS == 0) {
        takeSnapshot();
      }
    }
  }

  private void takeSnapshot() {
    if (controller == null || snapshots == null) {
      return;
    }
    NodeAnswers answers =
        snapshots.take(controller.view(nowNanos, Map.of()), Optional.empty(), nowNanos);
    verdictChecker.onSnapshot(SITE.name(), answers.snapshot(), nowNanos);
    for (Server server : servers) {
      checkWriteAnswer(answers, server);
    }
  }

  /** R36: no UP beside another writer, and no DOWN for a writer whose node merely restarted. */
  private void checkWriteAnswer(NodeAnswers answers, Server server) {
    boolean replaced = !server.isWritable() && servers.stream().anyMatch(Server::isWritable);
    if (replaced || server == mustStayWritable) {
      Answer answer = answers.check(Kind.RW, server.address, nowNanos).answer();
      if (answer == (replaced ? Answer.UP : Answer.DOWN)) {
        violations.add(
            "/check/rw/%s was answered with %s at %.3f s"
                .formatted(server.address, answer, nowNanos / 1e9));
      }
    }
  }

  /** Runs the action after a random delay, even if the MPP process has exited by then. */
  private void schedule(long minMillis, long maxMillis, Runnable action) {
    time.at(nowNanos + random.nanosBetweenMillis(minMillis, maxMillis), action);
  }

  /** Runs the action after a random delay, unless the MPP process has exited by then. */
  private void scheduleForCurrentProcess(long maxMillis, Runnable action) {
    int generation = processGeneration;
    schedule(
        1,
        maxMillis,
        () -> {
          if (processGeneration == generation) {
            action.run();
          }
        });
  }

  private void dispatch(SiteEvent e) {
    SiteController currentController = controller;
    if (currentController != null) {
      List<SiteCommand> commands = currentController.handle(e, nowNanos);
      listener.onStep(
          new DecisionListener.Step(0, List.of(SERVICE), currentController, e, commands, nowNanos));
      currentController.pool(SERVICE).servers().forEach(n -> persistedServers.put(n.address(), n));
      commands.forEach(this::perform);
    }
  }

  private void log(String message) {
    if (trace != null) {
      trace.add("%10.3f  %s".formatted(nowNanos / 1e9, message));
    }
  }

  // MPP process

  private void startProcess() {
    processGeneration++;
    SiteSettings.Service service =
        SiteSettings.Service.of(
            SERVICE,
            pool,
            Map.of(SITE, pool.addresses()),
            1,
            draft -> {
              draft.holdDownNanos = holdDownNanos;
              // The servers of this model have no semi-sync.
              draft.semiSync = false;
              draft.rpoZero = false;
            });
    Map<SiteId, SiteSettings.Member> members = Map.of(SITE, new SiteSettings.Member(false, 100));
    SiteSettings settings =
        SiteSettings.of(SITE, "run" + processGeneration, "", TIMING, members, List.of(service));
    controller =
        new SiteController(
            settings,
            new CheckpointTracker(List.of(), true),
            Map.of(SERVICE, restorePoolState()),
            Map.of(),
            nowNanos);
    snapshots =
        new SimSnapshots(
            controller,
            settings,
            Map.of(SERVICE, service.pools()),
            LeaseStoreHealth.Participation.SOLO,
            _ -> Optional.empty(),
            seed,
            listener);
    if (selective) {
      controller.forceSelectiveEvaluation();
    }
    log("MPP starts with " + pool.addresses());
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
    List.copyOf(persistedContinuity).forEach(this::dispatch);
  }

  private PoolState restorePoolState() {
    return PoolState.afterRestart(
        pool,
        PoolState.initial(pool).servers().stream()
            .map(n -> persistedServers.getOrDefault(n.address(), n))
            .toList());
  }

  /** Simulates an edit of mpp.yml that selects a random subset of the servers. */
  private void reconfigurePool() {
    List<PoolConfig.Member> members = new ArrayList<>();
    for (Server server : servers) {
      if (!random.oneIn(3)) {
        ServerType type = members.isEmpty() ? ServerType.PRIMARY : ServerType.SECONDARY;
        members.add(new PoolConfig.Member(server.address, type));
      }
    }
    pool = members.isEmpty() ? fullPool : createPool(members);
    lastDisturbanceNanos = nowNanos;
  }

  private void killProcess() {
    markServerThatMustStayWritable();
    controller = null;
    processGeneration++;
    log("MPP is killed");
    for (Server server : servers) {
      server.lockAllowedUntilNanos = Long.MIN_VALUE;
      if (!server.unreachableFromMpp) {
        server.lockHeldUntilNanos = nowNanos; // The kernel closes the dead process's session.
      }
    }
  }

  private void perform(SiteCommand command) {
    switch (command) {
      case SiteCommand.Propose p -> scheduleForCurrentProcess(40, () -> commit(p.command()));
      case SiteCommand.FenceServer f -> fence(f);
      case SiteCommand.PreparePromotion p -> prepare(p);
      case SiteCommand.MakeWritable w -> makeWritable(w);
      case SiteCommand.StopIoThread r -> {} // This simulation has no semi-sync ACKs.
      case SiteCommand.StopReplication r ->
          sendChange(r.server(), r.commandId(), server -> server.source = null);
      case SiteCommand.ChangeSource r ->
          sendChange(r.server(), r.commandId(), server -> server.source = server(r.source()));
      case SiteCommand.StartReplication r -> sendChange(r.server(), r.commandId(), server -> {});
      case SiteCommand.SetSemiSync c -> sendChange(c.server(), c.commandId(), server -> {});
      case SiteCommand.KeepWritableUnattended l -> enableContinuity(l);
      case SiteCommand.PollWithin p when p.delayNanos() == 0 ->
          scheduleForCurrentProcess(20, () -> poll(server(p.server())));
      case SiteCommand.ExitProcess e -> killProcess();
      case SiteCommand.HoldDeadManLock h ->
          server(h.server()).lockAllowedUntilNanos = h.untilNanos();
      case SiteCommand.TakeOverDeadManLock t ->
          server(t.server()).lockAllowedUntilNanos = t.untilNanos();
      case SiteCommand.ReleaseDeadManLock d -> {
        Server server = server(d.server());
        server.lockAllowedUntilNanos = Long.MIN_VALUE;
        server.lockHeldUntilNanos =
            server.unreachableFromMpp
                ? server.lockHeldUntilNanos
                : Math.min(nowNanos, server.lockHeldUntilNanos);
      }
      case SiteCommand.AppendJournal j ->
          log(j.kind() + " " + j.subject() + " " + j.from() + " " + j.to() + " " + j.reason());
      default -> {}
    }
  }

  private void commit(LeaseCommand command) {
    LeaseStoreState.Applied applied = leaseState.apply(command);
    leaseState = applied.state();
    dispatch(new SiteEvent.LeaseCommandApplied(command, applied.outcome(), leaseState));
  }

  /**
   * Sends a statement to a server and delivers the reply.
   *
   * @param maxDelayMillis the longest time until the statement arrives
   * @param maxFailureDelayMillis the longest time until a failure is reported
   * @param effect applies the statement and returns whether it succeeded
   */
  private void send(
      ServerAddress address,
      long maxDelayMillis,
      long maxFailureDelayMillis,
      Predicate<Server> effect,
      Consumer<Boolean> answer) {
    Runnable arrives =
        () -> {
          boolean ok = effect.test(server(address));
          scheduleForCurrentProcess(ok ? 50 : maxFailureDelayMillis, () -> answer.accept(ok));
        };
    schedule(2, maxDelayMillis, arrives);
  }

  /** Sends a statement that succeeds whenever the server is up and reachable. */
  private void send(
      ServerAddress address, Consumer<Server> action, Function<Boolean, SiteEvent> answer) {
    Predicate<Server> effect =
        server -> {
          boolean ok = server.up && !server.unreachableFromMpp;
          if (ok) {
            action.accept(server);
          }
          return ok;
        };
    send(address, 200, 1000, effect, ok -> dispatch(answer.apply(ok)));
  }

  /**
   * Simulates a statement that applies the action to the server, and reports its completion to the
   * controller.
   *
   * @param id the command ID to report
   */
  private void sendChange(ServerAddress address, long id, Consumer<Server> action) {
    send(address, action, ok -> new SiteEvent.ChangeDone(SERVICE, address, id, ok, ""));
  }

  private void prepare(SiteCommand.PreparePromotion p) {
    send(
        p.server(),
        server -> server.source = null,
        ok ->
            PrepareDoneBuilder.builder()
                .service(SERVICE)
                .server(p.server())
                .commandId(p.commandId())
                .ok(ok)
                .detail("")
                .executed(Optional.of(DATA))
                .build());
  }

  /**
   * Allows the server to stay writable without MPP. The new setting is first persisted alongside
   * the previous ones.
   */
  private void enableContinuity(SiteCommand.KeepWritableUnattended l) {
    var entry = new SiteEvent.UnattendedWriterRestored(SERVICE, l.server(), l.replicas());
    persistedContinuity.add(entry);
    Predicate<Server> effect =
        server -> {
          boolean done =
              server.isWritable()
                  && !server.unreachableFromMpp
                  && server.lockHeldUntilNanos > nowNanos;
          if (done) {
            server.expectedReplicas = l.replicas();
            server.lastReplicaCheckNanos = Long.MIN_VALUE;
          }
          return done;
        };
    Consumer<Boolean> answer =
        done -> {
          if (done) {
            persistedContinuity.clear();
            persistedContinuity.add(entry);
          }
          dispatch(new SiteEvent.ChangeDone(SERVICE, l.server(), l.commandId(), done, ""));
        };
    send(l.server(), 200, 50, effect, answer);
  }

  private void fence(SiteCommand.FenceServer f) {
    Predicate<Server> effect =
        server -> {
          if (server.up && !server.unreachableFromMpp) {
            makeReadOnly(server, "a fence");
          }
          return !server.unreachableFromMpp
              || server.firewallRejects; // A stopped server refuses the connection.
        };
    Consumer<Boolean> answer =
        safe -> {
          Server server = server(f.server());
          FenceOutcome outcome =
              !safe
                  ? FenceOutcome.FAILED
                  : server.up && !server.firewallRejects ? FenceOutcome.FENCED : FenceOutcome.DOWN;
          dispatch(
              FenceDoneBuilder.builder()
                  .service(SERVICE)
                  .server(f.server())
                  .commandId(f.commandId())
                  .outcome(outcome)
                  .micros(1)
                  .detail("")
                  .build());
        };
    send(f.server(), 100, 1500, effect, answer);
  }

  private void makeWritable(SiteCommand.MakeWritable w) {
    long deadlineNanos = nowNanos + w.budgetNanos();
    Consumer<Boolean> answer =
        done ->
            dispatch(new SiteEvent.MakeWritableDone(SERVICE, w.server(), w.commandId(), done, ""));
    send(w.server(), 300, 50, server -> tryMakeWritable(server, deadlineNanos), answer);
  }

  /**
   * Promotes the server if it is reachable, its dead-man lock is held and the deadline has not
   * passed.
   *
   * @return whether the server was promoted
   */
  private boolean tryMakeWritable(Server server, long deadlineNanos) {
    if (!server.up
        || server.unreachableFromMpp
        || server.lockHeldUntilNanos <= nowNanos
        || nowNanos >= deadlineNanos) {
      return false;
    }
    server.readOnly = false;
    server.expectedReplicas = null;
    server.source = null;
    promotions++;
    log(server.address + " is writable");
    return true;
  }

  private void poll(Server server) {
    if (!server.up || server.unreachableFromMpp) {
      PollFailure trouble =
          server.unreachableFromMpp && !server.firewallRejects
              ? PollFailure.NO_ANSWER
              : PollFailure.REFUSED;
      dispatch(new SiteEvent.PollFailed(SERVICE, server.address, trouble, trouble.describe(""), 0));
      return;
    }
    Server from = server.source;
    // The injected bug always reports replication as stopped.
    boolean reportsStopped = bugs.isEnabled(InjectedBug.HASTY_ALONE);
    Optional<ReplicationStatus> replication = Optional.empty();
    if (from != null) {
      boolean receives = !reportsStopped && server.receivesFrom(from);
      GtidSet receivedGtids =
          receives && from.firewallRejects && from.isWritable()
              ? GtidSet.parse("0-1-" + steps)
              : DATA;
      replication =
          Optional.of(
              ReplicationStatusBuilder.builder()
                  .source(from.address.toString())
                  .ioThreadStarted(!reportsStopped)
                  .ioThreadConnected(receives)
                  .applierRunning(true)
                  .error("")
                  .lagSeconds(OptionalLong.of(0))
                  .received(receivedGtids)
                  .build());
    }
    var facts =
        ServerFactsBuilder.builder()
            .version("11.4")
            .access(WriteAccess.ofReadOnly(server.readOnly))
            .executed(DATA)
            .semiSync(SemiSyncStatus.OFF)
            .deadMan(DeadManStatus.of(true))
            .replication(replication)
            .build();
    dispatch(new SiteEvent.PollSucceeded(SERVICE, server.address, facts, nowNanos, 0));
  }

  private Server server(ServerAddress address) {
    return servers.stream()
        .filter(server -> server.address.equals(address))
        .findFirst()
        .orElseThrow();
  }

  // Servers

  private void renewDeadManLock(Server server) {
    if (controller != null
        && server.up
        && !server.unreachableFromMpp
        && server.lockAllowedUntilNanos > nowNanos) {
      server.lockHeldUntilNanos =
          Math.min(
              nowNanos + LOCK_TIMEOUT_NANOS, server.lockAllowedUntilNanos + LOCK_TIMEOUT_NANOS);
    }
  }

  /** Simulates the dead-man switch's scheduled event, which runs once per second. */
  private void runDeadManEvent(Server server) {
    if (!server.isWritable()
        || server.lockHeldUntilNanos > nowNanos
        || nowNanos < server.nextDeadManRunNanos
        || nowNanos < server.deadManBusyUntilNanos) {
      return;
    }
    server.nextDeadManRunNanos = nowNanos + 1000 * MS;
    List<ServerAddress> expectedReplicas = server.expectedReplicas;
    if (expectedReplicas == null) {
      scheduleSelfFence(server, "no MPP node manages it");
    } else if (!expectedReplicas.isEmpty()
        && (server.lastReplicaCheckNanos == Long.MIN_VALUE
            || nowNanos - server.lastReplicaCheckNanos >= 5000 * MS)) {
      // The event kills the replication sessions. A live replica reconnects within 2 s.
      server.deadManBusyUntilNanos = nowNanos + 2000 * MS;
      schedule(
          0,
          2000,
          () -> {
            boolean answered =
                expectedReplicas.stream().map(this::server).anyMatch(f -> f.receivesFrom(server));
            time.at(server.deadManBusyUntilNanos, () -> completeReplicaCheck(server, answered));
          });
    }
  }

  /**
   * Completes a server's check of its replicas. A failed check schedules a self-fence unless MPP
   * holds the dead-man lock.
   *
   * @param answered whether the check succeeded
   */
  private void completeReplicaCheck(Server server, boolean answered) {
    if (answered) {
      server.lastReplicaCheckNanos = nowNanos;
    } else if (server.isWritable() && server.lockHeldUntilNanos <= nowNanos) {
      scheduleSelfFence(server, "no replica is connected");
    }
  }

  private void scheduleSelfFence(Server server, String reason) {
    server.deadManBusyUntilNanos = nowNanos + 1000 * MS;
    schedule(
        0,
        1000,
        () -> {
          if (server.isWritable() && server.lockHeldUntilNanos <= nowNanos) {
            makeReadOnly(server, reason);
          }
        });
  }

  private void makeReadOnly(Server server, String reason) {
    if (server.isWritable()) {
      log(server.address + " is fenced: " + reason);
      if (server == mustStayWritable) {
        violations.add(server.address + " was fenced although only MPP was restarted: " + reason);
      }
    }
    server.readOnly = true;
  }

  private void checkSingleWriter() {
    long writableCount = servers.stream().filter(Server::isWritable).count();
    if (writableCount > 1) {
      violations.add(nowNanos / MS + " ms: " + writableCount + " servers are writable");
      log("VIOLATION: " + writableCount + " servers are writable");
    }
  }

  // Faults

  private void injectRandomFault() {
    Server server = random.pick(servers);
    int faultKind = random.nextInt(11);
    if (faultKind > 3) {
      lastDisturbanceNanos = nowNanos;
      mustStayWritable = null;
    }
    switch (faultKind) {
      case 0, 1 -> {
        if (controller == null) {
          startProcess();
        } else {
          killProcess();
        }
      }
      case 2, 3 -> restartGracefully();
      case 4 -> {
        server.up = !server.up;
        server.readOnly = true;
        server.source = null;
        server.expectedReplicas = null;
        server.lockHeldUntilNanos = Long.MIN_VALUE;
        log(server.address + (server.up ? " starts" : " is killed"));
      }
      case 5, 6 -> {
        server.unreachableFromMpp = !server.unreachableFromMpp;
        log(
            server.address
                + (server.unreachableFromMpp
                    ? " is unreachable from MPP"
                    : " is reachable from MPP again"));
      }
      case 7 -> {
        server.isolated = !server.isolated;
        log(
            server.address
                + (server.isolated ? " is isolated from" : " reaches")
                + " the other servers");
      }
      case 8 -> {
        server.unreachableFromMpp = true;
        server.isolated = true;
        log(server.address + " is fully isolated");
      }
      case 9 -> healServers();
      default -> runFirewallScenario(server);
    }
  }

  /**
   * Rejects MPP's connections to the writable server, so that only a replica shows that the server
   * is up, and then isolates the server from that replica too.
   */
  private void runFirewallScenario(Server server) {
    healServers();
    advance(SETTLE_NANOS);
    if (controller != null
        && pool == fullPool
        && servers.size() > 1
        && canStayWritableWithoutMpp(server)) {
      log("a firewall refuses MPP at " + server.address);
      server.unreachableFromMpp = true;
      server.firewallRejects = true;
      advance(random.nanosBetweenMillis(6_000, 20_000));
      server.isolated = true;
      advance(SETTLE_NANOS);
      server.firewallRejects = false;
      healServers();
    }
  }

  /**
   * Stops the process as a signal would and starts the next one immediately, sometimes with a
   * different configuration.
   */
  private void restartGracefully() {
    markServerThatMustStayWritable();
    if (controller != null) {
      dispatch(new SiteEvent.ShutdownRequested("shutting down"));
      advance(random.nanosBetweenMillis(0, 3000));
      if (controller != null) {
        killProcess();
      }
    }
    if (random.oneIn(6)) {
      mustStayWritable = null;
      reconfigurePool();
    }
    startProcess();
  }

  /**
   * If the site is healthy and stable, records that the PRIMARY must stay writable through the
   * coming process exit.
   */
  private void markServerThatMustStayWritable() {
    boolean allHealthy =
        servers.stream().allMatch(o -> o.up && !o.unreachableFromMpp && !o.isolated);
    boolean stable = pool == fullPool && nowNanos - lastDisturbanceNanos > SETTLE_NANOS;
    if (mustStayWritable == null && allHealthy && stable && controller != null) {
      mustStayWritable =
          servers.stream()
              .filter(o -> o == servers.getFirst() && canStayWritableWithoutMpp(o))
              .findFirst()
              .orElse(null);
    }
  }

  /**
   * Returns whether the server is writable with continuity enabled and, if it has replicas, at
   * least one is connected.
   */
  private boolean canStayWritableWithoutMpp(Server server) {
    return server.isWritable()
        && server.expectedReplicas != null
        && (server.expectedReplicas.isEmpty()
            || servers.stream().anyMatch(f -> f.receivesFrom(server)));
  }

  private void healServers() {
    lastDisturbanceNanos = nowNanos;
    mustStayWritable = null;
    for (Server server : servers) {
      if (!server.up) {
        server.up = true;
        server.readOnly = true;
      }
      server.unreachableFromMpp = false;
      server.isolated = false;
    }
    log("all servers and links are healthy");
  }

  /**
   * Heals all faults, restarts MPP and checks that exactly one server becomes writable.
   *
   * @return a failure message, or an empty list if the service recovered or a safety violation was
   *     already recorded
   */
  private List<String> healAndVerifyRecovery() {
    healServers();
    if (controller != null) {
      killProcess();
    }
    pool = fullPool;
    startProcess();
    advance(90_000 * MS);
    long writableCount = servers.stream().filter(Server::isWritable).count();
    return writableCount == 1 || !violations.isEmpty()
        ? List.of()
        : List.of(
            writableCount
                + " servers are writable: "
                + Objects.requireNonNull(controller).summary(SERVICE, nowNanos));
  }

  /** Automatic failback moves the ACTIVE role more often than the default would. */
  private static PoolConfig createPool(List<PoolConfig.Member> members) {
    return PoolConfig.failover("p", members).withFailback(Failback.AUTO);
  }
}
