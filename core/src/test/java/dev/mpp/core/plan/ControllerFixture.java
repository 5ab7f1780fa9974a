package dev.mpp.core.plan;

import static dev.mpp.core.plan.FactsBuilder.replica;
import static dev.mpp.core.plan.FactsBuilder.stopped;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.event.SiteCommand.Propose;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.ChangeDone;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.event.SiteSettings.ServiceOptions;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.model.TrafficView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Base class for tests that drive site A's controller event by event. The test stands in for site
 * B, the witness, the lease store and the servers. Time advances only on request, and commands
 * accumulate until the test takes them. Single-threaded.
 */
public abstract class ControllerFixture {
  public static final long MS = 1_000_000L;
  public static final ServiceName SERVICE = new ServiceName("mysql.eraser.test");

  /** A service that has pools only at other sites. */
  static final ServiceName OBSERVED = new ServiceName("other.eraser.test");

  public static final SiteId A = new SiteId("a");
  public static final SiteId B = new SiteId("b");
  public static final SiteId W = new SiteId("w");
  public static final ServerAddress FIRST_SERVER = ServerAddress.parse("10.0.0.1:3306");
  public static final ServerAddress SECOND_SERVER = ServerAddress.parse("10.0.0.2:3306");
  public static final ServerAddress THIRD_SERVER = ServerAddress.parse("10.0.0.3:3306");

  /** The server at site B. */
  public static final ServerAddress REMOTE_SERVER = ServerAddress.parse("10.0.1.1:3306");

  public static final LeaseTiming TIMING =
      new LeaseTiming(6000 * MS, 500 * MS, 1500 * MS, 0.001, 300 * MS, 4000 * MS);

  /** The origin of site A's previous process. */
  public static final CommandOrigin FORMER_A = new CommandOrigin(A, "a0", 1);

  public final List<SiteCommand> commands = new ArrayList<>();
  public LeaseStoreState leaseState = SiteFixtures.vacantLeaseLastActiveAt(SERVICE, A);
  public LeaseTiming timing = TIMING;
  public String incarnation = "a1";
  public SiteController controller;

  /** The settings with which the controller was started. */
  public SiteSettings settings;

  public long nowNanos;

  /** The sequence number of the last view from B or the witness. */
  public long viewSequence;

  private long proposalsOfB;

  protected ControllerFixture() {
    start(FIRST_SERVER);
  }

  // Controller lifecycle and time

  /**
   * Starts a new controller with these servers, the PRIMARY first. Uses {@code rpo: zero} for a
   * single server and {@code rpo: availability} otherwise.
   */
  public final void start(ServerAddress... servers) {
    start(draft -> {}, servers);
  }

  public final void start(Consumer<ServiceOptions> overrides, ServerAddress... servers) {
    Consumer<ServiceOptions> defaults =
        draft -> {
          draft.rpoZero = servers.length == 1;
          draft.siteFailback = true;
          draft.semiSync = true;
          draft.holdDownNanos = 5000 * MS;
          draft.pollIntervalNanos = 1000 * MS;
          draft.retryIntervalNanos = 200 * MS;
        };
    var members =
        Map.of(
            A,
            new SiteSettings.Member(false, 100),
            B,
            new SiteSettings.Member(false, 50),
            W,
            new SiteSettings.Member(true, 0));
    settings = settings("", members, List.of(service(defaults.andThen(overrides), servers)));
    commands.clear();
    nowNanos = 0;
    controller = SiteFixtures.controller(settings, nowNanos);
  }

  /** Configures managed replication without semi-sync. */
  public static void managed(ServiceOptions draft) {
    draft.managedReplication = true;
    draft.semiSync = false;
  }

  public static SiteSettings.Service service(
      Consumer<ServiceOptions> configure, ServerAddress... servers) {
    PoolConfig pool = PoolConfig.failover("p", SiteFixtures.members(List.of(servers)));
    return SiteSettings.Service.of(
        SERVICE, pool, Map.of(A, List.of(servers), B, List.of(REMOTE_SERVER)), configure);
  }

  public final SiteSettings settings(
      String hash, Map<SiteId, SiteSettings.Member> members, List<SiteSettings.Service> services) {
    return new SiteSettings(
        A,
        incarnation,
        false,
        "test",
        hash,
        timing,
        members,
        services,
        List.of(OBSERVED),
        Optional.empty(),
        Set.of());
  }

  public void dispatch(SiteEvent e) {
    commands.addAll(controller.handle(e, nowNanos));
  }

  public void tick() {
    dispatch(new SiteEvent.Tick());
  }

  /** Advances time and sends a tick. */
  public void tick(long millis) {
    nowNanos += millis * MS;
    tick();
  }

  /** Sets the time since the start and sends a tick. */
  public void tickAt(long millis) {
    nowNanos = millis * MS;
    tick();
  }

  /** Advances time in 100 ms steps and commits all proposals, including renewals. */
  public void advanceWithRenewals(long millis) {
    for (long end = nowNanos + millis * MS; nowNanos < end; ) {
      tick(100);
      commit();
    }
  }

  public static void repeat(int times, Runnable step) {
    for (int i = 0; i < times; i++) {
      step.run();
    }
  }

  // Common starting states

  /** Restores the lease store, lets the controller catch up and completes its startup fences. */
  public void completeStartup() {
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
    commit();
    completePendingFences(true);
  }

  public void becomeStandby(FactsBuilder facts) {
    completeStartup();
    poll(facts);
    poll(facts);
  }

  /**
   * Lets the startup grace expire without contact from B, grants the lease and answers the
   * following poll.
   */
  public void acquireLease() {
    becomeStandby(stopped());
    tickAt(4000);
    tickAt(4001);
    commit();
    pollAfter(1, stopped());
  }

  /**
   * Completes the preparation, commits the resulting proposals and returns the command that makes
   * the server writable.
   */
  public MakeWritable preparePromotion() {
    complete(takeFirst(PreparePromotion.class));
    commit();
    tick();
    return takeFirst(MakeWritable.class);
  }

  public void becomeActive() {
    acquireLease();
    complete(preparePromotion());
    commit();
    assertEquals(ServerState.ACTIVE, state());
    assertTrue(leaseEntry().serving());
    commands.clear();
  }

  // Servers

  public void poll(FactsBuilder facts) {
    poll(FIRST_SERVER, facts);
  }

  public void poll(ServerAddress address, FactsBuilder facts) {
    dispatch(new SiteEvent.PollSucceeded(SERVICE, address, facts.build(), nowNanos, 0));
  }

  public void pollAfter(long millis, FactsBuilder facts) {
    nowNanos += millis * MS;
    poll(facts);
  }

  /** Reports this many polls as timed out. */
  public void timeOutPolls(ServerAddress address, int polls) {
    repeat(
        polls, () -> dispatch(new SiteEvent.PollFailed(SERVICE, address, "no answer", false, 0)));
  }

  /** Reports this many polls as refused connections. */
  public void refusePolls(ServerAddress address, int polls) {
    repeat(polls, () -> dispatch(new SiteEvent.PollFailed(SERVICE, address, "refused", true, 0)));
  }

  public void complete(SiteCommand command) {
    complete(command, true, "");
  }

  /** Reports a command's result to the controller. */
  public void complete(SiteCommand command, boolean ok, String detail) {
    nowNanos++; // The result must be later than all earlier polls.
    FenceOutcome fence = ok ? FenceOutcome.FENCED : FenceOutcome.FAILED;
    dispatch(
        switch (command) {
          case SiteCommand.FenceServer c ->
              new SiteEvent.FenceDone(SERVICE, c.server(), c.commandId(), fence, 1000, detail);
          case SiteCommand.FenceRemoteServer c ->
              new SiteEvent.FenceDone(SERVICE, c.server(), c.commandId(), fence, 1000, detail);
          case SiteCommand.RunFenceHooks c ->
              new SiteEvent.HookDone(SERVICE, c.server(), c.commandId(), ok, detail);
          case PreparePromotion c ->
              new SiteEvent.PrepareDone(
                  SERVICE, c.server(), c.commandId(), ok, Optional.empty(), detail);
          case MakeWritable c ->
              new SiteEvent.MakeWritableDone(SERVICE, c.server(), c.commandId(), ok, detail);
          case SiteCommand.SetSemiSync c ->
              new ChangeDone(SERVICE, c.server(), c.commandId(), ok, detail);
          case SiteCommand.StartReplication c ->
              new ChangeDone(SERVICE, c.server(), c.commandId(), ok, detail);
          case SiteCommand.StopReplication c ->
              new ChangeDone(SERVICE, c.server(), c.commandId(), ok, detail);
          case SiteCommand.ChangeSource c ->
              new ChangeDone(SERVICE, c.server(), c.commandId(), ok, detail);
          default -> throw new AssertionError("no server answers " + command);
        });
  }

  /** Completes all pending commands of this kind successfully. */
  public void completeAll(Class<? extends SiteCommand> kind) {
    take(kind).forEach(this::complete);
  }

  public void completePendingFences(boolean safe) {
    take(SiteCommand.FenceServer.class).forEach(f -> complete(f, safe, "test"));
  }

  /** Reports the result of applying the relay log, with the GTIDs executed afterwards. */
  public void completePrepare(PreparePromotion p, boolean ok, String executed, String detail) {
    Optional<GtidSet> gtids = Optional.of(GtidSet.parse(executed));
    dispatch(new SiteEvent.PrepareDone(SERVICE, p.server(), p.commandId(), ok, gtids, detail));
  }

  // Lease store

  public LeaseEntry leaseEntry() {
    return leaseState.entry(SERVICE);
  }

  public void assertInSync(SiteId... sites) {
    assertEquals(Set.of(sites), leaseEntry().inSyncSites());
  }

  public void apply(LeaseCommand c) {
    LeaseStoreState.Applied a = leaseState.apply(c);
    leaseState = a.state();
    dispatch(new SiteEvent.LeaseCommandApplied(c, a.outcome(), leaseState));
  }

  /** Commits everything proposed so far and applies it here. */
  public void commit() {
    takeProposals(LeaseCommand.class).forEach(this::apply);
  }

  /** Commits all proposals and returns whether any was of this kind. */
  public boolean commitAndCheckFor(Class<? extends LeaseCommand> kind) {
    boolean any = hasProposal(kind);
    commit();
    return any;
  }

  /** Returns whether a proposal of this kind is pending, without removing it. */
  public boolean hasProposal(Class<? extends LeaseCommand> kind) {
    return commands.stream().anyMatch(c -> c instanceof Propose p && kind.isInstance(p.command()));
  }

  /** Discards all pending proposals and returns those of this kind. */
  public <T extends LeaseCommand> List<T> takeProposals(Class<T> kind) {
    return ofKind(kind, take(Propose.class).stream().map(Propose::command).toList());
  }

  /** Discards all pending proposals and returns whether they included a claim. */
  public boolean takeClaim() {
    return !takeProposals(LeaseCommand.Claim.class).isEmpty();
  }

  /** Discards all pending proposals and returns whether they included a release. */
  public boolean takeRelease() {
    return !takeProposals(LeaseCommand.Release.class).isEmpty();
  }

  public CommandOrigin nextOriginOfB() {
    return new CommandOrigin(B, "b1", ++proposalsOfB);
  }

  /** Grants the lease to another process. */
  public void claim(CommandOrigin origin) {
    apply(
        new LeaseCommand.Claim(origin, SERVICE, leaseEntry().epoch(), leaseEntry().renewalCount()));
  }

  /**
   * Grants the lease to another process, records the in-sync sites if any are given, and confirms
   * it as ACTIVE.
   */
  public void makeActive(CommandOrigin origin, SiteId... inSync) {
    makeActive(origin, RelayLogId.UNKNOWN, inSync);
  }

  public void makeActive(CommandOrigin origin, RelayLogId relayLog, SiteId... inSync) {
    claim(origin);
    if (inSync.length > 0) {
      apply(
          new LeaseCommand.SetInSyncSites(
              origin, SERVICE, leaseEntry().epoch(), Set.of(inSync), relayLog));
    }
    apply(new LeaseCommand.ConfirmActive(origin, SERVICE, leaseEntry().epoch()));
  }

  public void setInSyncSitesAsB(SiteId... inSync) {
    apply(
        new LeaseCommand.SetInSyncSites(
            nextOriginOfB(), SERVICE, leaseEntry().epoch(), Set.of(inSync)));
  }

  public void renewAsB(LeaseCommand.SeenView... seenViews) {
    apply(
        new LeaseCommand.Renew(
            nextOriginOfB(),
            List.of(new LeaseCommand.HeldLease(SERVICE, leaseEntry().epoch())),
            List.of(seenViews)));
  }

  public void release(CommandOrigin origin) {
    apply(new LeaseCommand.Release(origin, SERVICE, leaseEntry().epoch()));
  }

  // Peer sites

  /** Identifies the process that sends B's views. Increment it to simulate a restart. */
  int incarnationOfB = 1;

  /** The semi-sync assignment that B's views contain. */
  Optional<SiteView.SemiSyncAssignment> assignmentFromB = Optional.empty();

  /** The holds and routers that B's views contain. */
  TrafficView trafficOfB = TrafficView.NONE;

  /** Delivers a view in which B is ready to take over and its server sends ACKs. */
  public void receiveViewOfB(String executed) {
    receiveViewOfB(true, ServerState.STANDBY, replica(executed).acknowledging());
  }

  public void receiveViewOfB(boolean eligible, ServerState serverState, FactsBuilder facts) {
    receiveViewOfB(eligible, serverState, facts, REMOTE_SERVER, SiteView.ViewId.NONE);
  }

  /**
   * Delivers a view from B.
   *
   * @param server the server's address in B's own mpp.yml
   * @param seenView the newest view of A that B had received before polling its server
   */
  void receiveViewOfB(
      boolean eligible,
      ServerState serverState,
      FactsBuilder facts,
      ServerAddress server,
      SiteView.ViewId seenView) {
    receiveViewOfB(
        eligible,
        facts,
        SiteFixtures.serverView(server, serverState, facts, ++viewSequence, seenView));
  }

  /** Delivers a view in which B's server refuses connections and shows its last known facts. */
  void receiveViewOfCrashedServerAtB(FactsBuilder lastFacts) {
    receiveViewOfB(
        false,
        lastFacts,
        new SiteView.ServerView(
            REMOTE_SERVER,
            ServerType.PRIMARY,
            4,
            HealthLevel.FAIL,
            HealthLevel.FAIL,
            ServerState.FAILED_OFFLINE,
            "",
            ++viewSequence,
            0,
            Optional.of(lastFacts.build()),
            Optional.empty(),
            Optional.of(PollFailure.REFUSED),
            HealthCause.NONE,
            SiteView.ViewId.NONE));
  }

  private void receiveViewOfB(boolean eligible, FactsBuilder facts, SiteView.ServerView server) {
    var serverViews = List.of(server);
    var best = Optional.of(facts.build().executed());
    long advance = eligible ? facts.build().progress() : -1;
    String reason = eligible ? "ready to take over" : "its disk is full";
    PoolView pool =
        new PoolView(
            SERVICE,
            "p",
            HealthLevel.OK,
            eligible,
            reason,
            best,
            advance,
            serverViews,
            "",
            List.of(),
            assignmentFromB);
    dispatch(new SiteEvent.PeerLinkChanged(B, true, 1000));
    dispatch(
        new SiteEvent.PeerViewReceived(
            SiteFixtures.withTraffic(
                SiteFixtures.view(B, incarnationOfB, viewSequence, List.of(pool), List.of()),
                trafficOfB)));
  }

  public void receiveViewOfWitness(SiteView.LinkView... links) {
    dispatch(
        new SiteEvent.PeerViewReceived(
            SiteFixtures.view(W, ++viewSequence, List.of(), List.of(links))));
  }

  // Operator commands

  /** Sends an operator command and returns its first result. */
  public OperatorResult sendOperatorCommand(SiteEvent command) {
    dispatch(command);
    return takeLast(SiteCommand.ReplyToOperator.class).results().getFirst();
  }

  /** Simulates {@code mpp takeover --force} and returns the response. */
  public String forceTakeover() {
    return sendOperatorCommand(new SiteEvent.OperatorTakeover(SERVICE, "ann", "b burnt down"))
        .toLine();
  }

  public void recover(ServerAddress address, boolean reseeded) {
    dispatch(
        new SiteEvent.OperatorRecover(
            SERVICE, Optional.of(address), false, reseeded, "ann", "mended"));
  }

  public void overrideState(ServerAddress address, ServerState state) {
    ServerOverride override = ServerOverride.parse("state", state.name());
    dispatch(
        new SiteEvent.OperatorOverride(
            SERVICE, address, override, 0, 0, "ann", "its disk is slow"));
  }

  // Controller output

  /** Removes and returns the pending commands of this kind. */
  public <T extends SiteCommand> List<T> take(Class<T> kind) {
    List<T> found = ofKind(kind, commands);
    commands.removeIf(kind::isInstance);
    return found;
  }

  /** Removes all pending commands of this kind and returns the first. Fails if there is none. */
  public <T extends SiteCommand> T takeFirst(Class<T> kind) {
    return takeAtLeastOne(kind).getFirst();
  }

  public <T extends SiteCommand> T takeLast(Class<T> kind) {
    return takeAtLeastOne(kind).getLast();
  }

  private <T extends SiteCommand> List<T> takeAtLeastOne(Class<T> kind) {
    List<T> found = take(kind);
    assertFalse(found.isEmpty(), () -> "no " + kind.getSimpleName() + ": " + lastDecision());
    return found;
  }

  public void assertNo(Class<? extends SiteCommand> kind, String reason) {
    assertEquals(List.of(), take(kind), reason);
  }

  public void assertNo(Class<? extends SiteCommand> kind) {
    assertNo(kind, lastDecision());
  }

  private static <T> List<T> ofKind(Class<T> kind, List<?> all) {
    return all.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /** Removes all poll requests and returns the servers that are to be polled immediately. */
  public List<ServerAddress> takeImmediatePolls() {
    return take(SiteCommand.PollWithin.class).stream()
        .filter(p -> p.delayNanos() == 0)
        .map(p -> p.server())
        .toList();
  }

  /** Returns the pending journal entries of this kind without removing them. */
  public List<AppendJournal> journal(String kind) {
    return ofKind(AppendJournal.class, commands).stream()
        .filter(j -> j.kind().equals(kind))
        .toList();
  }

  /** Returns the reasons of all pending journal entries, one per line. */
  public String journalReasons() {
    return String.join(
        "\n", ofKind(AppendJournal.class, commands).stream().map(AppendJournal::reason).toList());
  }

  public String lastDecision() {
    return controller.summary(SERVICE, nowNanos);
  }

  /** Returns the hold that this node's routers see. */
  Optional<TrafficHold> trafficHold() {
    return controller.view(nowNanos, Map.of()).traffic().findHold(SERVICE);
  }

  public PoolView view() {
    return controller.view(nowNanos, Map.of()).pool(SERVICE).orElseThrow();
  }

  /** Returns the first server's message in {@code mpp status}. */
  public String serverMessage() {
    return view().servers().getFirst().message();
  }

  /** Returns the kinds of promotion blocker that {@code mpp why-not} would list for this site. */
  public List<PromotionBlocker.Kind> blockerKinds() {
    return view().blockers().stream().map(PromotionBlocker::kind).toList();
  }

  /** Returns the first promotion blocker of this kind. Fails if there is none. */
  public PromotionBlocker blocker(PromotionBlocker.Kind kind) {
    List<PromotionBlocker> all = view().blockers();
    return all.stream()
        .filter(g -> g.kind() == kind)
        .findFirst()
        .orElseThrow(() -> new AssertionError("no " + kind + " in " + all));
  }

  public void assertBlocked(PromotionBlocker.Kind kind, boolean expected) {
    assertEquals(expected, blockerKinds().contains(kind), () -> kind + " in " + view().blockers());
  }

  public PoolState.Server poolServer(ServerAddress server) {
    return controller.pool(SERVICE).findServer(server).orElseThrow();
  }

  public ServerState state() {
    return poolServer(FIRST_SERVER).state();
  }
}
