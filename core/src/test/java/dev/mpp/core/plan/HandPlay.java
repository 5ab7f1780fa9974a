package dev.mpp.core.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.HookPolicy;
import dev.mpp.core.event.RpoBound;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.model.Cause;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.site.CheckpointBoard;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** One site's controller, event by event; the other site is played by hand. */
public abstract class HandPlay {
  public static final long MS = 1_000_000L;
  public static final ServiceName S = new ServiceName("mysql.eraser.test");

  /** Of other sites; this one only hears of it. */
  static final ServiceName OBSERVED = new ServiceName("other.eraser.test");

  public static final SiteId A = new SiteId("a");
  public static final SiteId B = new SiteId("b");
  public static final SiteId W = new SiteId("w");
  public static final NodeAddress NODE = NodeAddress.parse("10.0.0.1:3306");
  public static final NodeAddress OTHER = NodeAddress.parse("10.0.1.1:3306");
  public static final LeaseTiming TIMING =
      new LeaseTiming(6000 * MS, 500 * MS, 1500 * MS, 0.001, 300 * MS, 4000 * MS);

  public final SiteController controller;

  /** What it began with. */
  public final SiteSettings settings;

  public final List<SiteCommand> commands = new ArrayList<>();
  public LedgerState ledger = Former.active(S, A);
  public long now;

  public HandPlay() {
    this(NODE);
  }

  /**
   * @param local the nodes of A, the PRIMARY first
   */
  public HandPlay(NodeAddress... local) {
    this(false, local);
  }

  /**
   * @param managed MPP decides who follows whom; without semi-sync then, and under rpo
   *     availability, as with several servers here
   * @param local the nodes of A, the PRIMARY first
   */
  public HandPlay(boolean managed, NodeAddress... local) {
    this(!managed && local.length == 1, Optional.empty(), HookPolicy.NONE, managed, local);
  }

  public HandPlay(
      boolean rpoZero, Optional<RpoBound> bound, HookPolicy hooks, NodeAddress... local) {
    this(rpoZero, bound, hooks, false, local);
  }

  HandPlay(LeaseTiming timing) {
    this(timing, true, Optional.empty(), HookPolicy.NONE, false, NODE);
  }

  private HandPlay(
      boolean rpoZero,
      Optional<RpoBound> bound,
      HookPolicy hooks,
      boolean managed,
      NodeAddress... local) {
    this(TIMING, rpoZero, bound, hooks, managed, local);
  }

  private HandPlay(
      LeaseTiming timing,
      boolean rpoZero,
      Optional<RpoBound> bound,
      HookPolicy hooks,
      boolean managed,
      NodeAddress... local) {
    List<PoolConfig.Member> members = new ArrayList<>();
    for (NodeAddress n : local) {
      members.add(
          new PoolConfig.Member(n, members.isEmpty() ? NodeType.PRIMARY : NodeType.SECONDARY));
    }
    settings =
        new SiteSettings(
            A,
            "a1",
            false,
            "test",
            "",
            timing,
            Map.of(
                A,
                new SiteSettings.Member(false, 100),
                B,
                new SiteSettings.Member(false, 50),
                W,
                new SiteSettings.Member(true, 0)),
            List.of(
                SiteSettings.Service.of(
                    S,
                    PoolConfig.failover("p", members),
                    Map.of(A, List.of(local), B, List.of(OTHER)),
                    draft -> {
                      draft.rpoZero = rpoZero;
                      draft.siteFailback = true;
                      draft.semiSync = !managed;
                      draft.holdDown = 5000 * MS;
                      draft.bound = bound;
                      draft.hooks = hooks;
                      draft.managed = managed;
                      draft.pollInterval = 1000 * MS;
                      draft.retryInterval = 200 * MS;
                    })),
            List.of(OBSERVED),
            Optional.empty(),
            Set.of());
    controller =
        new SiteController(settings, new CheckpointBoard(List.of(), true), Map.of(), Map.of(), 0);
  }

  public void event(SiteEvent e) {
    commands.addAll(controller.on(e, now));
  }

  public void at(long millis) {
    now = millis * MS;
    event(new SiteEvent.Tick());
  }

  public <T extends SiteCommand> List<T> take(Class<T> kind) {
    List<T> found = commands.stream().filter(kind::isInstance).map(kind::cast).toList();
    commands.removeAll(found);
    return found;
  }

  /** Commits everything proposed so far and applies it here. */
  public void commit() {
    for (SiteCommand.Propose p : take(SiteCommand.Propose.class)) {
      apply(p.command());
    }
  }

  public void apply(LedgerCommand c) {
    LedgerState.Applied a = ledger.apply(c);
    ledger = a.state();
    event(new SiteEvent.LedgerApplied(c, a.outcome(), ledger));
  }

  public static ServerFacts facts(boolean readOnly, boolean deadMan, boolean receiver) {
    return facts("0-1-10", readOnly, deadMan, receiver);
  }

  public static ServerFacts facts(
      String executed, boolean readOnly, boolean deadMan, boolean receiver) {
    GtidSet gtids = GtidSet.parse(executed);
    return new ServerFacts(
        "11.4",
        readOnly,
        gtids,
        Optional.of(
            new ServerFacts.Replication(
                OTHER.toString(), receiver, receiver, receiver, "", OptionalLong.of(0), gtids)),
        ServerFacts.SemiSync.OFF,
        deadMan);
  }

  /** A replica that acknowledges what it receives. */
  public static ServerFacts acknowledging(ServerFacts f) {
    return new ServerFacts(
        f.version(),
        f.readOnly(),
        f.executed(),
        f.replication(),
        new ServerFacts.SemiSync(false, 0, 0, false, true),
        f.deadMan());
  }

  public void poll(ServerFacts facts) {
    poll(NODE, facts);
  }

  /** The answer of a poll that began earlier. */
  void poll(ServerFacts facts, long askedAt) {
    event(new SiteEvent.NodeAnswered(S, NODE, facts, askedAt, 0));
  }

  public void poll(NodeAddress node, ServerFacts facts) {
    event(new SiteEvent.NodeAnswered(S, node, facts, now, 0));
  }

  /** Whoever is to be opened is ready for it. */
  void prepared() {
    for (SiteCommand.Prepare p : take(SiteCommand.Prepare.class)) {
      event(new SiteEvent.PrepareDone(S, p.node(), p.commandId(), true, Optional.empty(), ""));
    }
  }

  /** How many of the commands that were not committed yet are of that kind. */
  public int proposals(Class<? extends LedgerCommand> kind) {
    return (int)
        commands.stream()
            .filter(c -> c instanceof SiteCommand.Propose p && kind.isInstance(p.command()))
            .count();
  }

  public void fenced(boolean safe) {
    for (SiteCommand.FenceNode f : take(SiteCommand.FenceNode.class)) {
      event(
          new SiteEvent.FenceDone(
              S, f.node(), f.commandId(), safe, safe ? "FENCED" : "FAILED", 1000, "test"));
    }
  }

  public void standby(ServerFacts facts) {
    event(new SiteEvent.LedgerRestored(Former.active(S, A)));
    commit();
    fenced(true);
    poll(facts);
    poll(facts);
  }

  public void becomeActive() {
    standby(facts(true, true, false));
    at(4000); // the other site was not heard within the grace
    claimed();
    SiteCommand.Prepare p = take(SiteCommand.Prepare.class).getFirst();
    event(new SiteEvent.PrepareDone(S, NODE, p.commandId(), true, Optional.empty(), ""));
    commit();
    event(new SiteEvent.Tick());
    SiteCommand.MakeWritable w = take(SiteCommand.MakeWritable.class).getFirst();
    event(new SiteEvent.WritableDone(S, NODE, w.commandId(), true, ""));
    commit();
    assertEquals(State.ACTIVE, state());
    assertTrue(ledger.entry(S).serving());
    commands.clear();
  }

  /** The claim is committed, and the poll it asks for is answered. */
  public void claimed() {
    at(4001);
    commit();
    now += MS;
    poll(facts(true, true, false));
  }

  public State state() {
    return controller.pool(S).nodes().getFirst().state();
  }

  /** B's view: eligible or not, its server's executed transactions. */
  public void viewOfB(long sequence, boolean eligible, String executed) {
    viewOfB(sequence, eligible, acknowledging(facts(executed, true, true, true)));
  }

  public void viewOfB(long sequence, boolean eligible, ServerFacts f) {
    viewOfB(sequence, eligible, f, State.STANDBY);
  }

  public void viewOfB(long sequence, boolean eligible, ServerFacts f, State shown) {
    viewOfB(sequence, eligible, f, shown, OTHER);
  }

  /**
   * @param server by its own mpp.yml
   */
  void viewOfB(long sequence, boolean eligible, ServerFacts f, State shown, NodeAddress server) {
    viewOfB(sequence, eligible, f, shown, server, SiteView.Name.NONE);
  }

  /**
   * @param after the newest view of A that B had heard before it polled its server
   */
  void viewOfB(
      long sequence,
      boolean eligible,
      ServerFacts f,
      State shown,
      NodeAddress server,
      SiteView.Name after) {
    SiteView.NodeView node =
        new SiteView.NodeView(
            server,
            NodeType.PRIMARY,
            0,
            Status.OK,
            Status.OK,
            shown,
            "",
            sequence,
            0,
            Optional.of(f),
            Optional.empty(),
            Optional.empty(),
            Cause.NONE,
            after);
    event(new SiteEvent.PeerLink(B, true, 1000));
    event(
        new SiteEvent.PeerHeard(
            new SiteView(
                B,
                "b1",
                sequence,
                false,
                "test",
                "",
                Reach.GLOBAL,
                List.of(),
                List.of(
                    new SiteView.PoolView(
                        S,
                        "p",
                        Status.OK,
                        eligible,
                        eligible ? "ready to take over" : "its disk is full",
                        Optional.of(f.executed()),
                        eligible ? f.advance() : -1,
                        List.of(node),
                        "",
                        List.of(),
                        Optional.empty())),
                List.of(),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                "",
                false)));
  }

  public void viewOfWitness(long sequence) {
    viewOfWitness(sequence, List.of());
  }

  void viewOfWitness(long sequence, List<SiteView.LinkView> links) {
    event(
        new SiteEvent.PeerHeard(
            new SiteView(
                W,
                "w1",
                sequence,
                true,
                "test",
                "",
                Reach.GLOBAL,
                List.of(),
                List.of(),
                links,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                "",
                false)));
  }
}
