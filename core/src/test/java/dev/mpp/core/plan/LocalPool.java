package dev.mpp.core.plan;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.Ladder;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.Status;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.site.CheckpointBoard;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * One site's controller over several simulated servers and a ledger that another site claims as
 * soon as it may. Answers are late, lost and out of order, servers die, operators order anything.
 * The checker looks at the servers themselves, never at what the controller believes.
 */
public final class LocalPool {
  public static final ServiceName S = new ServiceName("mysql.example.com");
  static final SiteId A = new SiteId("site1");
  static final SiteId B = new SiteId("site2");
  public static final long MS = 1_000_000;
  private static final GtidSet GTIDS = GtidSet.parse("0-1-10");

  /** A server: what is true of it, whatever anybody believes. */
  public static final class Server {
    final NodeAddress address;
    public boolean up = true;
    public boolean readOnly = true;

    /** Whether its dead-man event is there and enabled. */
    public boolean deadMan = true;

    long lockUntil = Long.MIN_VALUE;
    long deadManActsAt = Long.MAX_VALUE;

    Server(NodeAddress address) {
      this.address = address;
    }

    public boolean writable() {
      return up && !readOnly;
    }
  }

  private record Due(long at, long order, Runnable what) {}

  final SplittableRandom random;
  public final Map<NodeAddress, Server> servers = new LinkedHashMap<>();
  public final List<String> violations = new ArrayList<>();
  public final List<String> story = new ArrayList<>();
  public final SiteController controller;
  private final RoleRule rule;
  private final LeaseTiming timing =
      new LeaseTiming(6000 * MS, 500 * MS, 1500 * MS, 0.001, 300 * MS, 4000 * MS);
  private final PriorityQueue<Due> queue =
      new PriorityQueue<>(
          (x, y) -> x.at != y.at ? Long.compare(x.at, y.at) : Long.compare(x.order, y.order));
  private LedgerState ledger = Former.active(S, A);
  private long ledgerChangedAt;
  private long order;
  private long otherSequence;
  private boolean connected = true;
  private List<NodeAddress> members;

  /** How often other servers were taken over. */
  public int reloads;

  public boolean rough = true;
  public boolean otherClaims = true;
  public long now;

  /** What the last order was answered. */
  public List<Answer> answered = List.of();

  public LocalPool(long seed, int nodes, RoleRule rule) {
    this.random = new SplittableRandom(seed);
    this.rule = rule;
    for (int i = 0; i < nodes; i++) {
      build();
    }
    members = List.copyOf(servers.keySet());
    SiteSettings config = settings(members);
    controller =
        new SiteController(config, new CheckpointBoard(List.of(), true), Map.of(), Map.of(), now);
    event(new SiteEvent.LedgerRestored(ledger));
  }

  private void build() {
    NodeAddress address = new NodeAddress("10.0.0." + (servers.size() + 1), 3306);
    servers.put(address, new Server(address));
  }

  /**
   * @param pool the PRIMARY first
   */
  private SiteSettings settings(List<NodeAddress> pool) {
    List<PoolConfig.Member> nodes = new ArrayList<>();
    for (NodeAddress a : pool) {
      nodes.add(new PoolConfig.Member(a, nodes.isEmpty() ? NodeType.PRIMARY : NodeType.SECONDARY));
    }
    SiteSettings.Service service =
        SiteSettings.Service.of(
            S,
            new PoolConfig("p", nodes, rule, Ladder.DEFAULT, Status.FAIL, true),
            Map.of(A, pool, B, List.of(new NodeAddress("10.9.0.1", 3306))),
            draft -> {
              draft.holdDown = 3000 * MS;
              draft.pollInterval = 1000 * MS;
              draft.retryInterval = 200 * MS;
            });
    return SiteSettings.of(
        A,
        "a1",
        "test",
        timing,
        Map.of(A, new SiteSettings.Member(false, 100), B, new SiteSettings.Member(false, 50)),
        List.of(service));
  }

  public void run(long millis) {
    long end = now + millis * MS;
    while (now < end) {
      now += (1 + random.nextInt(120)) * MS;
      while (!queue.isEmpty() && queue.peek().at <= now) {
        queue.poll().what.run();
        check();
      }
      deadMen();
      other();
      for (Server s : servers.values()) {
        if (random.nextInt(4) == 0 && members.contains(s.address)) {
          poll(s);
        }
      }
      event(new SiteEvent.Tick());
      check();
    }
  }

  private void check() {
    long writable = servers.values().stream().filter(Server::writable).count();
    int allowed = rule instanceof RoleRule.Cluster c ? c.max() : 1;
    LeaseEntry g = ledger.entry(S);
    if (writable > allowed) {
      violations.add(now / MS + " ms: " + writable + " servers are writable");
    }
    if (writable > 0 && g.holder().filter(B::equals).isPresent()) {
      violations.add(now / MS + " ms: writable here while the other site holds the role");
    }
  }

  public void event(SiteEvent e) {
    controller.on(e, now).forEach(this::perform);
  }

  private void later(int least, int most, Runnable what) {
    long delay = rough ? least + random.nextInt(most - least + 1) : least;
    queue.add(new Due(now + delay * MS, order++, what));
  }

  private boolean lost(int oneIn) {
    return rough && random.nextInt(oneIn) == 0;
  }

  private void poll(Server s) {
    if (!s.up || lost(30)) {
      event(new SiteEvent.NodeUnreachable(S, s.address, "no answer", false, 0));
      return;
    }
    boolean broken = lost(40);
    ServerFacts.Replication replication =
        new ServerFacts.Replication(
            "10.9.0.1:3306", !broken, !broken, true, "", OptionalLong.of(0), GTIDS);
    ServerFacts facts =
        new ServerFacts(
            "11.4",
            s.readOnly,
            GTIDS,
            Optional.of(replication),
            ServerFacts.SemiSync.OFF,
            s.deadMan);
    long asked = now;
    later(0, 60, () -> event(new SiteEvent.NodeAnswered(S, s.address, facts, asked, 0)));
  }

  private void deadMen() {
    for (Server s : servers.values()) {
      if (s.lockUntil > now) {
        s.deadManActsAt = Long.MAX_VALUE;
      } else if (s.deadManActsAt == Long.MAX_VALUE) {
        s.deadManActsAt = s.lockUntil + random.nextLong(timing.deadMan());
      }
      if (s.deadManActsAt <= now) {
        s.readOnly = true;
      }
    }
  }

  /** The other site: claims as soon as the rules let it, holds for a while, then gives up. */
  private void other() {
    LeaseEntry g = ledger.entry(S);
    if (g.holder().filter(B::equals).isPresent()) {
      if (random.nextInt(60) == 0 || !otherClaims) {
        apply(new LedgerCommand.Release(otherOrigin(), S, g.epoch()));
      } else if (random.nextInt(4) == 0) {
        apply(
            new LedgerCommand.Renew(otherOrigin(), List.of(new LedgerCommand.Held(S, g.epoch()))));
      }
      return;
    }
    boolean lapsed = g.holder().isPresent() && now - ledgerChangedAt >= timing.claimAfter();
    if (otherClaims && (lapsed || (g.holder().isEmpty() && random.nextInt(40) == 0))) {
      apply(new LedgerCommand.Claim(otherOrigin(), S, g.epoch(), g.renewal()));
    }
  }

  private Origin otherOrigin() {
    return new Origin(B, "b1", ++otherSequence);
  }

  private void apply(LedgerCommand c) {
    LedgerState.Applied a = ledger.apply(c);
    if (!a.state().equals(ledger)) {
      ledgerChangedAt = now;
    }
    ledger = a.state();
    LedgerState after = ledger;
    if (connected) {
      event(new SiteEvent.LedgerApplied(c, a.outcome(), after));
    } else {
      missed.add(new SiteEvent.LedgerApplied(c, a.outcome(), after));
    }
  }

  private final List<SiteEvent> missed = new ArrayList<>();

  public void connect(boolean on) {
    connected = on;
    if (on) {
      List<SiteEvent> all = List.copyOf(missed);
      missed.clear();
      all.forEach(this::event);
    }
  }

  private void perform(SiteCommand command) {
    switch (command) {
      case SiteCommand.Propose p -> {
        if (connected && !lost(20)) {
          later(1, lost(10) ? 4000 : 80, () -> commit(p.command()));
        }
      }
      case SiteCommand.FenceNode f -> fence(f);
      case SiteCommand.FenceRemote f ->
          later(
              5,
              200,
              () ->
                  event(
                      new SiteEvent.FenceDone(
                          S, f.node(), f.commandId(), false, "FAILED", 1, "far away")));
      case SiteCommand.Prepare p ->
          later(
              5,
              400,
              () ->
                  event(
                      new SiteEvent.PrepareDone(
                          S, p.node(), p.commandId(), !lost(15), Optional.of(GTIDS), "")));
      case SiteCommand.MakeWritable w -> makeWritable(w);
      case SiteCommand.AdoptServer a ->
          throw new AssertionError("no server here took writes before MPP: " + a);
      case SiteCommand.SetReadOnly r ->
          throw new AssertionError("no server here took writes before MPP: " + r);
      case SiteCommand.StartReplication r -> changed(r.node(), r.commandId());
      case SiteCommand.StopReceiver r -> changed(r.node(), r.commandId());
      case SiteCommand.StopReplication r -> changed(r.node(), r.commandId());
      case SiteCommand.LeaveOpen r -> changed(r.node(), r.commandId());
      case SiteCommand.FollowSource r -> changed(r.node(), r.commandId());
      case SiteCommand.SemiSync c -> changed(c.node(), c.commandId());
      case SiteCommand.HoldDeadMan h -> server(h.node()).lockUntil = h.until();
      case SiteCommand.TakeDeadMan t -> server(t.node()).lockUntil = t.until();
      case SiteCommand.DropDeadMan d ->
          server(d.node()).lockUntil = Math.min(now, server(d.node()).lockUntil);
      case SiteCommand.Tolerate t -> changed(t.node(), t.commandId());
      case SiteCommand.End e -> {}
      case SiteCommand.Stay s -> {}
      case SiteCommand.Journal j ->
          story.add(
              now / MS
                  + " "
                  + j.kind()
                  + " "
                  + j.subject()
                  + " "
                  + j.from()
                  + " > "
                  + j.to()
                  + " "
                  + j.reason());
      case SiteCommand.PollWithin p -> {}
      case SiteCommand.PreferLeadership p -> {}
      case SiteCommand.YieldLeadership y -> {}
      case SiteCommand.Reaches r -> {}
      case SiteCommand.ForceTakeover f -> {}
      case SiteCommand.KeepOverride _, SiteCommand.Repaired _ -> {}
      case SiteCommand.Remember r -> {}
      case SiteCommand.Show s -> {}
      case SiteCommand.Manage m -> {}
      case SiteCommand.ReleaseServer r -> changed(r.node(), r.commandId());
      case SiteCommand.FenceHook h -> {}
      case SiteCommand.Answered a -> answered = a.answers();
    }
  }

  private void commit(LedgerCommand command) {
    if (connected) {
      apply(command);
    }
  }

  private Server server(NodeAddress node) {
    return java.util.Objects.requireNonNull(servers.get(node));
  }

  private void changed(NodeAddress node, long id) {
    later(5, 100, () -> event(new SiteEvent.ChangeDone(S, node, id, !lost(20), "")));
  }

  private void fence(SiteCommand.FenceNode f) {
    Server s = server(f.node());
    later(
        2,
        300,
        () -> {
          boolean done = s.up && !lost(6);
          if (done) {
            s.readOnly = true;
          }
          if (!lost(12)) {
            later(
                1,
                200,
                () ->
                    event(
                        new SiteEvent.FenceDone(
                            S, f.node(), f.commandId(), done, done ? "FENCED" : "FAILED", 1, "")));
          }
        });
  }

  private void makeWritable(SiteCommand.MakeWritable w) {
    Server s = server(w.node());
    long before = now + w.budget();
    later(
        2,
        1200,
        () -> {
          // The statement is conditional on the lock, and its time-out is its budget.
          boolean done = s.up && s.lockUntil > now && now < before && !lost(10);
          if (done) {
            s.readOnly = false;
          }
          later(
              1,
              300,
              () ->
                  event(
                      new SiteEvent.WritableDone(
                          S, w.node(), w.commandId(), done && !lost(20), "")));
        });
  }

  // ---- what goes wrong, and what operators do -----------------------------------------------

  void disturb() {
    Server s = List.copyOf(servers.values()).get(random.nextInt(servers.size()));
    switch (random.nextInt(12)) {
      case 0 -> s.up = false;
      case 1, 2, 3 -> {
        if (!s.up) {
          s.up = true;
          s.readOnly = true;
        }
      }
      case 4 -> connect(!connected);
      case 5 -> connect(true);
      case 6 -> event(new SiteEvent.OperatorLift(S, s.address, "ann", "done"));
      case 7 -> event(new SiteEvent.OperatorPause(S, random.nextBoolean(), "ann", "work"));
      case 8 -> event(new SiteEvent.OperatorActivate(S, Optional.empty(), "ann", "now"));
      case 9 ->
          event(
              new SiteEvent.OperatorRecover(
                  S,
                  random.nextBoolean() ? Optional.of(s.address) : Optional.empty(),
                  true,
                  false,
                  "ann",
                  ""));
      default -> {
        String[] orders = {
          "state=ACTIVE",
          "state=ACTIVE",
          "state=STANDBY",
          "state=FAILED_ONLINE",
          "state=FAILED_OFFLINE",
          "status=OK",
          "status=FAIL",
          "type=PRIMARY",
          "type=SECONDARY",
          "weight=0",
          "weight=900"
        };
        String[] word = orders[random.nextInt(orders.length)].split("=", -1);
        long lasts = random.nextBoolean() ? 0 : random.nextLong(8000) * MS;
        event(
            new SiteEvent.OperatorOverride(
                S, s.address, NodeOverride.parse(word[0], word[1]), lasts, 0, "ann", "test"));
      }
    }
    check();
  }

  /** The configuration is read anew, with other servers or the same in another order. */
  void reload() {
    if (servers.size() < 4) {
      build();
    }
    List<NodeAddress> next = new ArrayList<>(servers.keySet());
    Collections.shuffle(next, new Random(random.nextLong()));
    int least = rule instanceof RoleRule.Cluster c ? c.max() : 1;
    List<NodeAddress> pool = List.copyOf(next.subList(0, random.nextInt(least, next.size() + 1)));
    event(new SiteEvent.SettingsChanged(settings(pool), List.of(), false));
    boolean accepted = !Answer.noneAccepted(answered);
    members = accepted ? pool : members;
    reloads += accepted ? 1 : 0;
    check();
  }

  /** Everything works from here on, and no operator's order is in force. */
  void heal() {
    rough = false;
    otherClaims = false;
    connect(true);
    for (Server s : servers.values()) {
      if (!s.up) {
        s.up = true;
        s.readOnly = true;
      }
      event(new SiteEvent.OperatorLift(S, s.address, "ann", "over"));
    }
    event(new SiteEvent.OperatorPause(S, false, "ann", "over"));
  }
}
