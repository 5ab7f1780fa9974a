package dev.mpp.core.observe;

import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.PrepareDoneBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.WriteAccess;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.Vitals;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Runs the production controllers of two or three sites, with a primary and its replicas, over one
 * lease store. Time advances in 50 ms steps, and polls, commits and views arrive within a step. The
 * sites use quorum mode even if there are only two. Single-threaded.
 */
final class ObserveModeFixture {
  static final long MS = 1_000_000L;
  static final ServiceName SERVICE = ControllerFixture.SERVICE;
  static final SiteId A = ControllerFixture.A;
  static final SiteId B = ControllerFixture.B;
  static final SiteId C = new SiteId("c");
  static final ServerAddress REPLICA_AT_C = ControllerFixture.THIRD_SERVER;
  static final ServerAddress PRIMARY = ControllerFixture.FIRST_SERVER;
  static final ServerAddress REPLICA = ControllerFixture.REMOTE_SERVER;
  static final ServerAddress CHAINED_REPLICA = ControllerFixture.SECOND_SERVER;

  /** The actual state of a server. */
  static final class Server {
    final ServerAddress address;
    boolean readOnly;
    boolean deadManArmed;
    boolean prepared;
    long sequence = 100;
    String skippedRowsReason = "";
    String unwritableReason = "";

    /** How many transactions the server is behind the primary. */
    long lag;

    Optional<ServerAddress> source = Optional.empty();
    Optional<PollFailure> pollFailure = Optional.empty();

    /** Applied to the facts of each successful poll. */
    UnaryOperator<ServerFacts> changeFacts = facts -> facts;

    Server(ServerAddress address) {
      this.address = address;
    }

    PoolConfig.Member member() {
      return new PoolConfig.Member(
          address, address.equals(CHAINED_REPLICA) ? ServerType.SECONDARY : ServerType.PRIMARY);
    }

    SiteEvent pollResult(long nowNanos) {
      return pollFailure
          .<SiteEvent>map(
              t -> new SiteEvent.PollFailed(SERVICE, address, t, t.description(), nowNanos / MS))
          .orElseGet(
              () ->
                  new SiteEvent.PollSucceeded(
                      SERVICE, address, changeFacts.apply(facts()), nowNanos, nowNanos / MS));
    }

    ServerFacts facts() {
      GtidSet gtids = GtidSet.parse("0-1-" + sequence);
      return ServerFactsBuilder.builder()
          .version("11.4")
          .access(WriteAccess.ofReadOnly(readOnly))
          .executed(gtids)
          .semiSync(SemiSyncStatus.OFF)
          .deadMan(DeadManStatus.of(prepared))
          .replication(
              source.map(
                  s ->
                      ReplicationStatusBuilder.builder()
                          .source(s.toString())
                          .ioThreadStarted(true)
                          .ioThreadConnected(true)
                          .applierRunning(true)
                          .error("")
                          .lagSeconds(OptionalLong.of(0))
                          .received(gtids)
                          .build()))
          .build()
          .withIntegrity(
              ReplicationIntegrity.ofPoll(
                  RelayLogId.UNKNOWN, skippedRowsReason, 0, Optional.empty(), ""))
          .withVitals(Vitals.NONE.withUnwritableReason(unwritableReason));
    }
  }

  /** One site's MPP node. */
  final class Site {
    final SiteId id;
    final Server server;
    SiteController controller;
    SiteSettings settings;
    final List<SiteCommand> commands = new ArrayList<>();
    boolean up = true;
    boolean observe;
    private int runs;

    Site(SiteId id, Server server, boolean observe) {
      this.id = id;
      this.server = server;
      this.observe = observe;
      this.controller = newController();
    }

    private List<Server> servers() {
      return chainedReplicaSite.equals(Optional.of(id))
          ? List.of(server, chainedReplica)
          : List.of(server);
    }

    private List<ServerAddress> pool(SiteId site, ServerAddress first) {
      return chainedReplicaSite.equals(Optional.of(site))
          ? List.of(first, CHAINED_REPLICA)
          : List.of(first);
    }

    private SiteController newController() {
      Map<SiteId, SiteSettings.Member> members =
          new HashMap<>(
              Map.of(
                  A, new SiteSettings.Member(false, 100), B, new SiteSettings.Member(false, 200)));
      Map<SiteId, List<ServerAddress>> pools =
          new HashMap<>(Map.of(A, pool(A, PRIMARY), B, pool(B, REPLICA)));
      if (hasThirdSite) {
        members.put(C, new SiteSettings.Member(false, 150));
        pools.put(C, List.of(REPLICA_AT_C));
      }
      members.replaceAll(
          (site, member) ->
              new SiteSettings.Member(
                  false, member.priority(), Optional.ofNullable(regions.get(site))));
      SiteSettings config =
          new SiteSettings(
              id,
              id + "-" + ++runs,
              false,
              "test",
              "",
              ControllerFixture.TIMING,
              members,
              List.of(
                  SiteSettings.Service.of(
                      SERVICE,
                      PoolConfig.failover("p", servers().stream().map(Server::member).toList()),
                      pools,
                      members.size(),
                      draft -> {
                        draft.holdDownNanos = 5000 * MS;
                        draft.pollIntervalNanos = 250 * MS;
                        // Observation starts on an asynchronous topology that an administrator set
                        // up.
                        draft.rpoZero = false;
                        draft.managedReplication = false;
                        draft.rpoBound = bound;
                        draft.semiSync = semiSync;
                        extraOptions.accept(draft);
                      })),
              List.of(),
              Optional.empty(),
              observe ? Set.of(SERVICE) : Set.of());
      settings = config;
      SiteController next =
          new SiteController(
              config, new CheckpointTracker(List.of(), true), Map.of(), Map.of(), nowNanos);
      next.handle(new SiteEvent.LeaseStoreRestored(leaseState), nowNanos);
      return next;
    }

    /** Kills the node and restarts it from the lease store's state. */
    void restart() {
      controller = newController();
      up = true;
    }

    void dispatch(SiteEvent e) {
      for (SiteCommand c : controller.handle(e, nowNanos)) {
        commands.add(c);
        perform(c);
      }
    }

    private void perform(SiteCommand command) {
      switch (command) {
        case SiteCommand.PersistServerState r -> disk.put(r.server(), r.state());
        case SiteCommand.Propose p -> proposals.add(p.command());
        case SiteCommand.FenceServer f -> {
          server.readOnly = true;
          fences.add(id + ": " + f.reason());
          pendingReplies.add(
              () ->
                  dispatch(
                      FenceDoneBuilder.builder()
                          .service(SERVICE)
                          .server(f.server())
                          .commandId(f.commandId())
                          .outcome(FenceOutcome.FENCED)
                          .micros(1)
                          .detail("")
                          .build()));
        }
        case SiteCommand.AdoptServer a -> {
          server.deadManArmed = true;
          pendingReplies.add(
              () ->
                  dispatch(
                      new SiteEvent.ChangeDone(
                          SERVICE, a.server(), a.commandId(), true, "adopted")));
        }
        case SiteCommand.ReleaseServer r -> {
          server.deadManArmed = false;
          completeChange(r.server(), r.commandId());
        }
        case SiteCommand.SetReadOnly r -> {
          server.readOnly = true;
          completeChange(r.server(), r.commandId());
        }
        case SiteCommand.StartReplication r -> completeChange(r.server(), r.commandId());
        case SiteCommand.SetSemiSync r -> completeChange(r.server(), r.commandId());
        case SiteCommand.FenceRemoteServer f ->
            pendingReplies.add(
                () ->
                    dispatch(
                        FenceDoneBuilder.builder()
                            .service(SERVICE)
                            .server(f.server())
                            .commandId(f.commandId())
                            .outcome(FenceOutcome.FAILED)
                            .micros(1)
                            .detail("")
                            .build()));
        case SiteCommand.MakeWritable w -> {
          server.readOnly = false;
          server.deadManArmed = true;
          pendingReplies.add(
              () ->
                  dispatch(
                      new SiteEvent.MakeWritableDone(
                          SERVICE, w.server(), w.commandId(), true, "")));
        }
        case SiteCommand.PreparePromotion p ->
            pendingReplies.add(
                () ->
                    dispatch(
                        PrepareDoneBuilder.builder()
                            .service(SERVICE)
                            .server(p.server())
                            .commandId(p.commandId())
                            .ok(true)
                            .detail("")
                            .build()));
        default -> {}
      }
    }

    private void completeChange(ServerAddress address, long id) {
      pendingReplies.add(
          () -> dispatch(new SiteEvent.ChangeDone(SERVICE, address, id, true, "done")));
    }

    /** Returns the journal entries that describe what MPP would have done. */
    List<String> predictedActions() {
      return journal("observe");
    }

    List<String> journal(String kind) {
      return commands.stream()
          .filter(SiteCommand.AppendJournal.class::isInstance)
          .map(SiteCommand.AppendJournal.class::cast)
          .filter(j -> j.kind().equals(kind))
          .map(j -> j.subject() + " " + j.from() + "->" + j.to() + " " + j.reason())
          .toList();
    }
  }

  long nowNanos = 1000 * MS;
  boolean hasQuorum = true;
  LeaseStoreState leaseState = LeaseStoreState.EMPTY;
  final List<String> fences = new ArrayList<>();
  private final Deque<LeaseCommand> proposals = new ArrayDeque<>();
  private final Deque<Runnable> pendingReplies = new ArrayDeque<>();
  final Server primary = new Server(PRIMARY);
  final Server replica = new Server(REPLICA);
  final Server chainedReplica = new Server(CHAINED_REPLICA);
  final Map<ServerAddress, PersistentServerState> disk = new HashMap<>();
  final Site a;
  final Site b;
  final Server replicaAtC = new Server(REPLICA_AT_C);
  final List<Site> sites = new ArrayList<>();

  private Consumer<SiteSettings.ServiceOptions> extraOptions = _ -> {};
  private final Optional<RpoBound> bound;
  private final boolean semiSync;
  private final boolean hasThirdSite;
  private final Map<SiteId, String> regions;
  private final Optional<SiteId> chainedReplicaSite;

  ObserveModeFixture(boolean observe) {
    this(observe, Optional.empty(), false);
  }

  ObserveModeFixture(boolean observe, Optional<RpoBound> bound, boolean semiSync) {
    this(observe, bound, semiSync, Optional.empty());
  }

  /**
   * Creates the fixture.
   *
   * @param chainedReplicaSite the site with a third server that replicates from the replica, if any
   */
  ObserveModeFixture(
      boolean observe,
      Optional<RpoBound> bound,
      boolean semiSync,
      Optional<SiteId> chainedReplicaSite) {
    this(observe, bound, semiSync, chainedReplicaSite, false, Map.of());
  }

  /** Adds site C with a replica and a lower priority than B, and a second server at B. */
  static ObserveModeFixture withThreeSites(boolean observe) {
    ObserveModeFixture fixture =
        new ObserveModeFixture(observe, Optional.empty(), false, Optional.of(B), true, Map.of());
    fixture.chainedReplica.source = Optional.of(PRIMARY);
    return fixture;
  }

  /** Observes three sites with semi-sync, of which A and C share a region. */
  static ObserveModeFixture withRegions() {
    return new ObserveModeFixture(
        true,
        Optional.empty(),
        true,
        Optional.empty(),
        true,
        Map.of(A, "near", C, "near", B, "far"));
  }

  private ObserveModeFixture(
      boolean observe,
      Optional<RpoBound> bound,
      boolean semiSync,
      Optional<SiteId> chainedReplicaSite,
      boolean hasThirdSite,
      Map<SiteId, String> regions) {
    this.regions = regions;
    this.hasThirdSite = hasThirdSite;
    this.chainedReplicaSite = chainedReplicaSite;
    this.semiSync = semiSync;
    this.bound = bound;
    replica.readOnly = true;
    replica.source = Optional.of(PRIMARY);
    chainedReplica.readOnly = true;
    chainedReplica.source = Optional.of(REPLICA);
    a = new Site(A, primary, observe);
    b = new Site(B, replica, observe);
    sites.addAll(List.of(a, b));
    if (hasThirdSite) {
      replicaAtC.readOnly = true;
      replicaAtC.source = Optional.of(PRIMARY);
      sites.add(new Site(C, replicaAtC, observe));
    }
  }

  /** Restarts all nodes with these options of the service. */
  void reconfigure(Consumer<SiteSettings.ServiceOptions> options) {
    extraOptions = options;
    sites.forEach(Site::restart);
  }

  /** Commits the command in the next step. */
  void propose(LeaseCommand command) {
    proposals.add(command);
  }

  Set<ConsistencyRisk> persistedRisks(ServerAddress address) {
    return disk.getOrDefault(address, PersistentServerState.EMPTY).risks().keySet();
  }

  void run(long millis) {
    long end = nowNanos + millis * MS;
    while (nowNanos < end) {
      step();
    }
  }

  private void step() {
    nowNanos += 50 * MS;
    if (primary.pollFailure.isEmpty() && !primary.readOnly) {
      primary.sequence++;
      replica.sequence =
          replica.pollFailure.isEmpty() ? primary.sequence - replica.lag : replica.sequence;
      chainedReplica.sequence =
          (chainedReplica.source.equals(Optional.of(PRIMARY)) ? primary.sequence : replica.sequence)
              - chainedReplica.lag;
      replicaAtC.sequence = primary.sequence;
    }
    for (Site s : sites) {
      if (!s.up) {
        continue;
      }
      s.dispatch(new SiteEvent.Tick());
      if (nowNanos / MS % 250 == 0) {
        s.servers().forEach(server -> s.dispatch(server.pollResult(nowNanos)));
      }
    }
    if (!hasQuorum) {
      proposals.clear();
    }
    for (LeaseCommand c = proposals.poll(); c != null; c = proposals.poll()) {
      LeaseStoreState.Applied applied = leaseState.apply(c);
      leaseState = applied.state();
      for (Site s : sites) {
        if (s.up) {
          s.dispatch(new SiteEvent.LeaseCommandApplied(c, applied.outcome(), leaseState));
        }
      }
    }
    for (Runnable r = pendingReplies.poll(); r != null; r = pendingReplies.poll()) {
      r.run();
    }
    for (Site from : sites) {
      for (Site to : sites) {
        if (from != to && from.up && to.up && nowNanos / MS % 250 == 0) {
          sendView(from, to);
        }
      }
    }
  }

  private void sendView(Site from, Site to) {
    to.dispatch(new SiteEvent.PeerLinkChanged(from.id, true, 1000));
    to.dispatch(new SiteEvent.PeerViewReceived(from.controller.view(nowNanos, Map.of())));
  }
}
