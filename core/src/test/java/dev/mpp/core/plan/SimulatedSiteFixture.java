package dev.mpp.core.plan;

import static dev.mpp.core.plan.ControllerFixture.A;
import static dev.mpp.core.plan.ControllerFixture.B;
import static dev.mpp.core.plan.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.plan.ControllerFixture.MS;
import static dev.mpp.core.plan.ControllerFixture.SERVICE;
import static dev.mpp.core.plan.ControllerFixture.TIMING;
import static dev.mpp.core.plan.ControllerFixture.repeat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.event.SiteSettings.Member;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.pool.PoolConfig;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Simulates site A's servers and a lease store in which site B claims as soon as it may. While
 * {@code unreliable} is set, replies are delayed, lost and reordered. The safety check uses the
 * servers' actual state, never a controller's view. Subclasses supply the controllers.
 * Single-threaded.
 */
public abstract class SimulatedSiteFixture {
  private static final ServerAddress REMOTE_SERVER = new ServerAddress("10.9.0.1", 3306);

  /** The actual state of a server. */
  public static final class Server {
    final ServerAddress address;
    public boolean up = true;
    boolean readOnly = true;

    /** Whether the dead-man event exists and is enabled. */
    public boolean deadMan = true;

    Server(ServerAddress address) {
      this.address = address;
    }

    public boolean isWritable() {
      return up && !readOnly;
    }

    /** Starts the server read-only if it is down. */
    public void boot() {
      readOnly |= !up;
      up = true;
    }
  }

  /** An MPP process that sends commands to the servers and receives their results. */
  interface ControllerProcess {
    void dispatch(SiteEvent e);

    /** Returns whether this process holds the server's dead-man lock and may still use it. */
    boolean holdsLock(Server s);
  }

  private record ScheduledAction(long at, long order, Runnable action) {}

  final SplittableRandom random;
  final Map<ServerAddress, Server> servers = new LinkedHashMap<>();
  public final List<String> trace = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final PriorityQueue<ScheduledAction> queue =
      new PriorityQueue<>(
          Comparator.comparingLong(ScheduledAction::at).thenComparingLong(ScheduledAction::order));
  LeaseStoreState leaseState = SiteFixtures.vacantLeaseLastActiveAt(SERVICE, A);
  private long leaseChangedNanos;
  private long order;
  private long peerSequence;
  public boolean unreliable;
  public boolean peerClaims;
  public long nowNanos;

  /** The results of the last operator command. */
  public List<OperatorResult> lastResults = List.of();

  /**
   * If positive, all servers but the first have semi-sync enabled, and disabling it takes this
   * long.
   */
  long semiSyncMillis;

  SimulatedSiteFixture(long seed, int serverCount) {
    random = new SplittableRandom(seed);
    repeat(serverCount, this::addServer);
  }

  final void addServer() {
    ServerAddress address = new ServerAddress("10.0.0." + (servers.size() + 1), 3306);
    servers.put(address, new Server(address));
  }

  static SiteSettings settings(
      String incarnation,
      PoolConfig pool,
      boolean rpoZero,
      Optional<SiteSettings.InstancePair> instance) {
    Consumer<SiteSettings.ServiceOptions> configure =
        draft -> {
          draft.rpoZero = rpoZero;
          draft.holdDownNanos = 3000 * MS;
          draft.pollIntervalNanos = 1000 * MS;
          draft.retryIntervalNanos = 200 * MS;
        };
    var localServers = pool.servers().stream().map(PoolConfig.Member::address).toList();
    var services =
        List.of(
            SiteSettings.Service.of(
                SERVICE, pool, Map.of(A, localServers, B, List.of(REMOTE_SERVER)), configure));
    var sites =
        Map.of(
            A,
            new Member(false, 100),
            B,
            new Member(false, 50),
            ControllerFixture.W,
            new Member(true, 0));
    return new SiteSettings(
        A,
        incarnation,
        false,
        "test",
        "hash",
        TIMING,
        sites,
        services,
        List.of(),
        instance,
        Set.of());
  }

  public Server server(ServerAddress address) {
    return Objects.requireNonNull(servers.get(address));
  }

  Server anyServer() {
    return List.copyOf(servers.values()).get(random.nextInt(servers.size()));
  }

  long countWritable() {
    return servers.values().stream().filter(Server::isWritable).count();
  }

  public String trace() {
    return String.join("\n", trace);
  }

  // Time and safety checks

  /** Advances time and runs the due actions, checking safety after each. */
  void advance(long millis) {
    nowNanos += millis * MS;
    while (!queue.isEmpty() && queue.peek().at <= nowNanos) {
      queue.poll().action.run();
      checkSafety();
    }
  }

  void schedule(long minMillis, long maxMillis, Runnable action) {
    long delay = unreliable ? minMillis + random.nextLong(maxMillis - minMillis + 1) : minMillis;
    queue.add(new ScheduledAction(nowNanos + delay * MS, order++, action));
  }

  boolean drawFailure(int oneIn) {
    return unreliable && random.nextInt(oneIn) == 0;
  }

  void checkSafety() {
    if (countWritable() > 1) {
      violations.add(nowNanos / MS + " ms: " + countWritable() + " servers are writable");
    }
    if (countWritable() > 0 && leaseState.entry(SERVICE).holder().equals(Optional.of(B))) {
      violations.add(nowNanos / MS + " ms: writable here while the other site holds the role");
    }
  }

  /** Asserts that no violation has been recorded. */
  public void assertSafe(String context) {
    assertEquals(List.of(), violations, () -> context + "\n" + trace());
  }

  // Lease store

  /** Delivers an applied lease command to the controllers. */
  abstract void deliverApplied(SiteEvent e);

  void apply(LeaseCommand c) {
    LeaseStoreState.Applied a = leaseState.apply(c);
    if (!a.state().entry(SERVICE).equals(leaseState.entry(SERVICE))) {
      leaseChangedNanos = nowNanos;
    }
    leaseState = a.state();
    deliverApplied(new SiteEvent.LeaseCommandApplied(c, a.outcome(), leaseState));
  }

  /**
   * Runs one step of site B, which claims an expired lease immediately and a vacant one with
   * probability 1/{@code oneIn}, holds it for a while and releases it.
   */
  void runPeerSite(int oneIn) {
    LeaseEntry lease = leaseState.entry(SERVICE);
    CommandOrigin b = new CommandOrigin(B, "b1", ++peerSequence);
    if (lease.holder().equals(Optional.of(B))) {
      if (random.nextInt(60) == 0 || !peerClaims) {
        apply(new LeaseCommand.Release(b, SERVICE, lease.epoch()));
      } else if (random.nextInt(4) == 0) {
        apply(
            new LeaseCommand.Renew(b, List.of(new LeaseCommand.HeldLease(SERVICE, lease.epoch()))));
      }
      return;
    }
    boolean lapsed =
        lease.holder().isPresent() && nowNanos - leaseChangedNanos >= TIMING.claimWaitNanos();
    if (peerClaims && (lapsed || (lease.holder().isEmpty() && random.nextInt(oneIn) == 0))) {
      apply(new LeaseCommand.Claim(b, SERVICE, lease.epoch(), lease.renewalCount()));
    }
  }

  // Servers

  void poll(ControllerProcess process, Server s) {
    if (!s.up || drawFailure(30)) {
      process.dispatch(new SiteEvent.PollFailed(SERVICE, s.address, "no answer", false, 0));
      return;
    }
    boolean receives = !drawFailure(40);
    FactsBuilder facts = s.readOnly ? FactsBuilder.stopped() : FactsBuilder.writable();
    facts.from(REMOTE_SERVER).threads(receives, receives, true);
    if (semiSyncMillis > 0 && !s.address.equals(FIRST_SERVER)) {
      facts.withSemiSyncClients(0);
    }
    SiteEvent answer =
        new SiteEvent.PollSucceeded(
            SERVICE, s.address, facts.build().withDeadMan(s.deadMan), nowNanos, 0);
    schedule(1, 60, () -> process.dispatch(answer));
  }

  /** Executes a command. Subclasses handle proposals and dead-man locks themselves. */
  void perform(ControllerProcess process, String name, SiteCommand command) {
    switch (command) {
      case SiteCommand.FenceServer f -> schedule(2, 300, () -> fence(process, f));
      case SiteCommand.FenceRemoteServer f ->
          schedule(5, 200, () -> process.dispatch(fenceDone(f.server(), f.commandId(), false)));
      case SiteCommand.PreparePromotion p -> schedule(5, 400, () -> prepare(process, p));
      case SiteCommand.MakeWritable w -> {
        long deadlineNanos = nowNanos + w.budgetNanos();
        schedule(5, 1200, () -> makeWritable(process, w, deadlineNanos));
      }
      case SiteCommand.AdoptServer _, SiteCommand.SetReadOnly _ ->
          throw new AssertionError("no local server was writable before MPP: " + command);
      case SiteCommand.StartReplication c -> completeChange(process, c.server(), c.commandId());
      case SiteCommand.StopReplication c -> completeChange(process, c.server(), c.commandId());
      case SiteCommand.StopIoThread c -> completeChange(process, c.server(), c.commandId());
      case SiteCommand.KeepWritableUnattended c ->
          completeChange(process, c.server(), c.commandId());
      case SiteCommand.ChangeSource c -> completeChange(process, c.server(), c.commandId());
      case SiteCommand.SetDeadManGrace c -> completeChange(process, c.server(), c.commandId());
      case SiteCommand.ReleaseServer c -> completeChange(process, c.server(), c.commandId());
      case SiteCommand.SetSemiSync c ->
          schedule(
              semiSyncMillis,
              semiSyncMillis,
              () -> completeChange(process, c.server(), c.commandId()));
      case SiteCommand.AppendJournal j ->
          trace.add(
              "%d %s %s %s %s > %s: %s"
                  .formatted(
                      nowNanos / MS, name, j.kind(), j.subject(), j.from(), j.to(), j.reason()));
      case SiteCommand.ReplyToOperator a -> lastResults = a.results();
      default -> {} // The other commands do not affect a server.
    }
  }

  private void completeChange(ControllerProcess process, ServerAddress address, long id) {
    schedule(
        5,
        100,
        () ->
            process.dispatch(new SiteEvent.ChangeDone(SERVICE, address, id, !drawFailure(20), "")));
  }

  private void prepare(ControllerProcess process, SiteCommand.PreparePromotion p) {
    Optional<GtidSet> executed = Optional.of(GtidSet.parse("0-1-10"));
    process.dispatch(
        new SiteEvent.PrepareDone(
            SERVICE, p.server(), p.commandId(), !drawFailure(15), executed, ""));
  }

  private void fence(ControllerProcess process, SiteCommand.FenceServer f) {
    Server s = server(f.server());
    boolean done = s.up && !drawFailure(6);
    s.readOnly |= done;
    if (!drawFailure(12)) {
      schedule(1, 200, () -> process.dispatch(fenceDone(f.server(), f.commandId(), done)));
    }
  }

  private static SiteEvent fenceDone(ServerAddress address, long id, boolean done) {
    return new SiteEvent.FenceDone(
        SERVICE, address, id, done ? FenceOutcome.FENCED : FenceOutcome.FAILED, 1, "");
  }

  /** Makes the server writable if the process holds the lock and the deadline has not passed. */
  private void makeWritable(
      ControllerProcess process, SiteCommand.MakeWritable w, long deadlineNanos) {
    Server s = server(w.server());
    boolean done = s.up && process.holdsLock(s) && nowNanos < deadlineNanos && !drawFailure(10);
    s.readOnly &= !done;
    Runnable answer =
        () ->
            process.dispatch(
                new SiteEvent.MakeWritableDone(
                    SERVICE, w.server(), w.commandId(), done && !drawFailure(20), ""));
    schedule(1, 300, answer);
  }
}
