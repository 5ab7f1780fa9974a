package dev.mpp.core.plan;

import static dev.mpp.core.plan.HandPlay.MS;
import static dev.mpp.core.plan.HandPlay.S;
import static dev.mpp.core.plan.HandPlay.TIMING;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.Ladder;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.Status;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/**
 * One controller over several servers. Servers die, the ledger is cut off, operators order
 * anything.
 */
public final class LocalPool extends SiteLab implements SiteLab.Process {
  private static final List<String> OVERRIDES =
      List.of(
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
          "weight=900");

  public final SiteController controller;
  private final RoleRule rule;
  private final List<SiteEvent> missed = new ArrayList<>();
  private final Map<Server, Long> lockedUntil = new HashMap<>();
  private final Map<Server, Long> deadManActsAt = new HashMap<>();
  private boolean connected = true;
  private List<NodeAddress> members;

  /** How often other servers were taken over. */
  int reloads;

  /** It is rough, and the other site claims. */
  public LocalPool(long seed, int nodes, RoleRule rule) {
    super(seed, nodes);
    this.rule = rule;
    rough = true;
    otherClaims = true;
    mostWritable = rule instanceof RoleRule.Cluster c ? c.max() : 1;
    members = List.copyOf(servers.keySet());
    controller = Sites.controller(settings(members), now);
    event(new SiteEvent.LedgerRestored(ledger));
  }

  /**
   * @param pool the PRIMARY first
   */
  private SiteSettings settings(List<NodeAddress> pool) {
    var config = new PoolConfig("p", Sites.members(pool), rule, Ladder.DEFAULT, Status.FAIL, true);
    return settings("a1", config, false, Optional.empty());
  }

  public void run(long millis) {
    long end = now + millis * MS;
    while (now < end) {
      pass(1 + random.nextInt(120));
      servers.values().forEach(this::deadMan);
      other(40);
      for (Server s : servers.values()) {
        if (random.nextInt(4) == 0 && members.contains(s.address)) {
          poll(this, s);
        }
      }
      event(new SiteEvent.Tick());
      check();
    }
  }

  @Override
  public void event(SiteEvent e) {
    controller.on(e, now).forEach(this::perform);
  }

  @Override
  public boolean holdsLock(Server s) {
    return lockedUntil.getOrDefault(s, Long.MIN_VALUE) > now;
  }

  private void deadMan(Server s) {
    long free = lockedUntil.getOrDefault(s, Long.MIN_VALUE);
    if (holdsLock(s)) {
      deadManActsAt.remove(s);
    } else {
      long at = deadManActsAt.computeIfAbsent(s, _ -> free + random.nextLong(TIMING.deadMan()));
      s.readOnly |= at <= now;
    }
  }

  @Override
  void applied(SiteEvent e) {
    if (connected) {
      event(e);
    } else {
      missed.add(e);
    }
  }

  public void connect(boolean on) {
    connected = on;
    while (on && !missed.isEmpty()) {
      event(missed.removeFirst());
    }
  }

  private void perform(SiteCommand command) {
    switch (command) {
      case SiteCommand.Propose p -> {
        if (connected && !lost(20)) {
          later(1, lost(10) ? 4000 : 80, () -> commit(p.command()));
        }
      }
      case SiteCommand.HoldDeadMan h -> lockedUntil.put(server(h.node()), h.until());
      case SiteCommand.TakeDeadMan t -> lockedUntil.put(server(t.node()), t.until());
      case SiteCommand.DropDeadMan d ->
          lockedUntil.computeIfPresent(server(d.node()), (_, until) -> Math.min(now, until));
      default -> perform(this, "a", command);
    }
  }

  private void commit(LedgerCommand command) {
    if (connected) {
      apply(command);
    }
  }

  // ---- what goes wrong, and what operators do -----------------------------------------------

  void disturb() {
    Server s = anyServer();
    switch (random.nextInt(12)) {
      case 0 -> s.up = false;
      case 1, 2, 3 -> s.boot();
      case 4 -> connect(!connected);
      case 5 -> connect(true);
      case 6 -> event(new SiteEvent.OperatorLift(S, s.address, "ann", "done"));
      case 7 -> event(new SiteEvent.OperatorPause(S, random.nextBoolean(), "ann", "work"));
      case 8 -> event(new SiteEvent.OperatorActivate(S, Optional.empty(), "ann", "now"));
      case 9 -> {
        Optional<NodeAddress> node =
            random.nextBoolean() ? Optional.of(s.address) : Optional.empty();
        event(new SiteEvent.OperatorRecover(S, node, true, false, "ann", ""));
      }
      default -> {
        String[] word = OVERRIDES.get(random.nextInt(OVERRIDES.size())).split("=", -1);
        NodeOverride what = NodeOverride.parse(word[0], word[1]);
        long lasts = random.nextBoolean() ? 0 : random.nextLong(8000) * MS;
        event(new SiteEvent.OperatorOverride(S, s.address, what, lasts, 0, "ann", "test"));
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
    var pool = List.copyOf(next.subList(0, random.nextInt(mostWritable, next.size() + 1)));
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
      s.boot();
      event(new SiteEvent.OperatorLift(S, s.address, "ann", "over"));
    }
    event(new SiteEvent.OperatorPause(S, false, "ann", "over"));
  }
}
