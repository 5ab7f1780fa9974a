package dev.mpp.core.plan;

import static dev.mpp.core.plan.HandPlay.MS;
import static dev.mpp.core.plan.HandPlay.S;

import dev.mpp.core.event.InstanceState;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.site.SiteController;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Two instances of one site over the same servers. They are killed, frozen, restarted and cut off
 * from each other, from the ledger and from the servers.
 */
final class TwinLab extends SiteLab {
  private static final long LOCK_TIMEOUT = 2000 * MS;

  /** The dead-man's lock of one server. */
  private static final class Lock {
    @Nullable Instance holder;
    long seenAt;
    long deadManActsAt;
  }

  /** One instance: its controller, what waits for it, and what it may reach. */
  final class Instance implements Process {
    final String name;
    String incarnation = "";
    SiteController controller;

    /** It may end at any moment. */
    boolean ended;

    boolean alive;
    boolean frozen;
    private boolean ledgerUp = true;
    private boolean linkTold;

    /** A server that it promoted stays here, and follows nobody, until the lock is dropped. */
    final Map<Server, Long> permits = new HashMap<>();

    private final Deque<SiteEvent> inbox = new ArrayDeque<>();
    private final Deque<SiteEvent> missed = new ArrayDeque<>();
    private int runs;

    Instance(String name) {
      this.name = name;
      restart();
    }

    /** Starts it if it is dead. */
    void restart() {
      if (!alive) {
        incarnation = name + ++runs;
        inbox.clear();
        missed.clear();
        permits.clear();
        alive = true;
        frozen = false;
        linkTold = false;
        controller = Sites.controller(config(servers.keySet()), now);
        event(new SiteEvent.LedgerRestored(ledger));
      }
    }

    private SiteSettings config(Collection<NodeAddress> nodes) {
      boolean first = name.equals("a");
      var twin = Optional.of(new SiteSettings.Twin(name, first ? "b" : "a", first));
      return settings(incarnation, PoolConfig.failover("p", Sites.members(nodes)), rpoZero, twin);
    }

    /** Its configuration is read anew, and has these servers. */
    void reload(NodeAddress... pool) {
      event(new SiteEvent.SettingsChanged(config(List.of(pool)), List.of(), false));
    }

    void kill() {
      alive = false;
      servers.values().forEach(this::unlock);
    }

    boolean acts() {
      return alive && controller.acts();
    }

    private boolean runs() {
      return alive && !frozen;
    }

    String sentence() {
      return controller.sentence(S, now);
    }

    @Override
    public void event(SiteEvent e) {
      if (runs()) {
        controller.on(e, now).forEach(this::carryOut);
      } else if (alive) {
        inbox.add(e);
      }
    }

    void thaw() {
      if (frozen) {
        frozen = false;
        // The loop finds the time first, then what waited for it.
        event(new SiteEvent.Tick());
        catchUp(inbox);
      }
    }

    void ledger(boolean up) {
      ledgerUp = up;
      if (up) {
        catchUp(missed);
      }
    }

    private void catchUp(Deque<SiteEvent> late) {
      while (!late.isEmpty()) {
        event(late.remove());
      }
    }

    private void carryOut(SiteCommand command) {
      switch (command) {
        case SiteCommand.Propose p -> {
          if (ledgerUp && !lost(20)) {
            later(5, lost(10) ? 4000 : 80, () -> commit(p.command()));
          }
        }
        case SiteCommand.HoldDeadMan h -> {
          permits.put(server(h.node()), h.until());
          later(2, 40, () -> acquire(server(h.node()), false));
        }
        case SiteCommand.TakeDeadMan t -> {
          permits.put(server(t.node()), t.until());
          later(5, 100, () -> acquire(server(t.node()), true));
        }
        case SiteCommand.DropDeadMan d -> {
          permits.remove(server(d.node()));
          unlock(server(d.node()));
        }
        case SiteCommand.End _ -> ended = true;
        default -> perform(this, name, command);
      }
    }

    /** What was sent may be committed though its sender is frozen, dead or cut off by now. */
    private void commit(LedgerCommand command) {
      if (ledgerUp || lost(2)) {
        apply(command);
      }
    }

    private boolean permitted(Server s) {
      return alive && permits.getOrDefault(s, 0L) > now;
    }

    @Override
    public boolean holdsLock(Server s) {
      return permitted(s) && lock(s).holder == this;
    }

    private void acquire(Server s, boolean fromAnybody) {
      if (s.up && runs() && permitted(s) && (fromAnybody || lock(s).holder == null)) {
        lock(s).holder = this;
        lock(s).seenAt = now;
      }
    }

    private void unlock(Server s) {
      if (lock(s).holder == this) {
        free(s);
      }
    }
  }

  private final Map<Server, Lock> locks = new HashMap<>();
  final Instance a;
  final Instance b;

  /** From the next reload on. */
  boolean rpoZero;

  boolean lan = true;
  private long lanSince;
  private long toldAt;

  /** Milliseconds in which no server was writable, since it was last set to 0. */
  long unwritable;

  TwinLab(long seed, int nodes) {
    super(seed, nodes);
    a = new Instance("a");
    b = new Instance("b");
  }

  void run(long millis) {
    long end = now + millis * MS;
    while (now < end) {
      long step = rough ? 1 + random.nextInt(100) : 10;
      pass(step);
      servers.values().forEach(this::deadMan);
      other(200);
      twins();
      for (Instance i : List.of(a, b)) {
        for (Server s : servers.values()) {
          if (random.nextInt(rough ? 4 : 20) == 0) {
            poll(i, s);
          }
        }
        i.event(new SiteEvent.Tick());
      }
      check();
      unwritable += writable() == 0 ? step : 0;
    }
  }

  @Override
  void applied(SiteEvent e) {
    for (Instance i : List.of(a, b)) {
      if (i.ledgerUp) {
        i.event(e);
      } else {
        i.missed.add(e);
      }
    }
  }

  // ---- the locks ------------------------------------------------------------------------------

  private Lock lock(Server s) {
    return locks.computeIfAbsent(s, _ -> new Lock());
  }

  private void free(Server s) {
    lock(s).holder = null;
    lock(s).deadManActsAt = now + (250 + random.nextLong(1000)) * MS;
  }

  /** Refreshes what may be refreshed, frees what lapsed, and lets the dead-man act. */
  private void deadMan(Server s) {
    Lock lock = lock(s);
    if (lock.holder == null) {
      s.readOnly |= now >= lock.deadManActsAt;
    } else if (lock.holder.runs() && lock.holder.permitted(s)) {
      lock.seenAt = now;
    } else if (now - lock.seenAt >= LOCK_TIMEOUT) {
      free(s);
    }
  }

  // ---- the group on the LAN -----------------------------------------------------------------

  /** Membership is told a second late; states twice a second and after every change. */
  private void twins() {
    boolean bothUp = a.runs() && b.runs() && lan;
    if (!bothUp) {
      lanSince = now;
    }
    for (Instance i : List.of(a, b)) {
      if (bothUp && !i.linkTold && now - lanSince >= 300 * MS) {
        i.linkTold = true;
        i.event(new SiteEvent.TwinLink(true));
      } else if (!bothUp && i.linkTold) {
        i.linkTold = false;
        boolean reset = lan && !(i == a ? b : a).alive;
        later(reset ? 50 : 1000, reset ? 300 : 1500, () -> linkDown(i));
      }
    }
    if (bothUp && now - toldAt >= 100 * MS) {
      toldAt = now;
      tell(a, b);
      tell(b, a);
    }
  }

  private static void linkDown(Instance i) {
    if (!i.linkTold) {
      i.event(new SiteEvent.TwinLink(false));
    }
  }

  private void tell(Instance from, Instance to) {
    InstanceState state =
        from.controller.twinState(from.controller.view(now, Map.of()), now, now / MS).orElseThrow();
    String run = to.incarnation;
    Runnable arrives =
        () -> {
          if (to.incarnation.equals(run) && lan) {
            to.event(new SiteEvent.TwinHeard(state));
          }
        };
    later(1, 200, arrives);
  }

  // ---- what goes wrong ----------------------------------------------------------------------

  void disturb() {
    Server s = anyServer();
    Instance i = random.nextBoolean() ? a : b;
    switch (random.nextInt(14)) {
      case 0 -> {
        s.up = false;
        free(s);
      }
      case 1, 2 -> s.boot();
      case 3 -> i.ledger(!i.ledgerUp);
      case 4 -> i.ledger(true);
      case 5 -> lan = !lan;
      case 6 -> i.kill();
      case 7, 8 -> i.restart();
      case 9 -> i.frozen = i.alive;
      case 10, 11 -> i.thaw();
      case 12 -> i.event(new SiteEvent.OperatorTwin("ann", "test"));
      default -> i.event(new SiteEvent.StandDown("test"));
    }
    check();
  }

  /** Everything works from here on. */
  void heal() {
    rough = false;
    otherClaims = false;
    lan = true;
    servers.values().forEach(Server::boot);
    for (Instance i : List.of(a, b)) {
      i.ledger(true);
      i.thaw();
      i.kill();
      i.restart();
    }
  }
}
