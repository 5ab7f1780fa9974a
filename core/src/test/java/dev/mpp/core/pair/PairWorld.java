package dev.mpp.core.pair;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerOutcome;
import dev.mpp.core.lease.LedgerState;
import dev.mpp.core.lease.Origin;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Two sites on virtual time with a network that delays, loses, repeats and reorders. Each has the
 * production lease clock and a controller reduced to what matters here: renew what is held, claim
 * what is claimable, stand down when cut off without reach.
 */
final class PairWorld {
  static final SiteId A = new SiteId("a");
  static final SiteId B = new SiteId("b");
  static final long MS = 1_000_000L;
  static final long SECOND = 1_000 * MS;
  static final LeaseTiming LEASE =
      new LeaseTiming(6 * SECOND, 500 * MS, 1500 * MS, 0.001, 200 * MS, 4 * SECOND);

  /** How long a site needs to find that it lost the world. */
  static final long DETECTION = 4 * SECOND;

  static final PairTiming TIMING = PairTiming.of(LEASE, DETECTION, DETECTION, SECOND / 2);
  private static final PairSnapshot NOTHING_KNOWN = new PairSnapshot(false, false, false, Map.of());

  final Random random;
  final List<ServiceName> services;
  final List<Node> nodes = List.of(new Node(A), new Node(B));
  final Map<ServiceName, Map<Long, SiteId>> epochs = new HashMap<>();

  /** Those under {@code rpo: zero}, for the next process that boots. */
  Set<ServiceName> zero;

  final List<String> overlaps = new ArrayList<>();
  private final PriorityQueue<Event> queue =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
  private long order;
  long now;
  boolean linked = true;

  /** It gets no message, and its own arrive. */
  Optional<Node> deaf = Optional.empty();

  double loss;
  double twice;
  long delay = 20 * MS;

  /** Whether what fails to answer may be alive: the evidence is false then. */
  boolean lying;

  /** Holders give their role up now and then. */
  boolean releases = true;

  private record Event(long at, long order, Runnable action) {}

  PairWorld(long seed, int count) {
    random = new Random(seed);
    services =
        IntStream.range(0, count).mapToObj(i -> new ServiceName("s" + i + ".example.com")).toList();
    zero = Set.copyOf(services);
  }

  /** Both boot, and have the time to agree. */
  void start() {
    nodes.forEach(Node::boot);
    pass(15 * SECOND);
  }

  private void after(long nanos, Runnable action) {
    queue.add(new Event(now + nanos, order++, action));
  }

  void pass(long nanos) {
    long until = now + nanos;
    while (!queue.isEmpty() && queue.peek().at() <= until) {
      Event e = queue.remove();
      now = Math.max(now, e.at());
      e.action().run();
      judge();
    }
    now = until;
    judge();
  }

  private void transmit(PairMessage m) {
    Runnable arrives =
        () -> {
          if (linked && !deaf.equals(Optional.of(node(m.from()).peer()))) {
            node(m.from()).peer().in(new PairInput.Received(m));
          }
        };
    for (int copies = random.nextDouble() < twice ? 2 : 1; copies > 0; copies--) {
      if (random.nextDouble() >= loss) {
        after(MS + (long) (random.nextDouble() * delay), arrives);
      }
    }
  }

  Node node(SiteId s) {
    return nodes.get(s.equals(A) ? 0 : 1);
  }

  static Set<SiteId> sites(Node... some) {
    return Set.copyOf(Stream.of(some).map(n -> n.site).toList());
  }

  /** Never two that may act. */
  private void judge() {
    for (ServiceName s : services) {
      if (node(A).acts(s) && node(B).acts(s)) {
        throw new AssertionError(
            "%s: both act at %d ms, epochs %d and %d"
                .formatted(s, now / MS, node(A).epoch(s), node(B).epoch(s)));
      }
    }
  }

  /** Never one epoch of two sites. */
  private void granted(LeaseEntry g) {
    if (g.holder().isPresent()) {
      Map<Long, SiteId> holders = epochs.computeIfAbsent(g.service(), _ -> new HashMap<>());
      SiteId first = holders.computeIfAbsent(g.epoch(), _ -> g.holder().get());
      assertEquals(first, g.holder().get(), () -> "two holders of one epoch: " + g);
    }
  }

  boolean oneState() {
    return node(A).ledger().view().equals(node(B).ledger().view());
  }

  String states() {
    return node(A).ledger() + "\n" + node(B).ledger();
  }

  Optional<SiteId> actor(ServiceName s) {
    return nodes.stream().filter(n -> n.acts(s)).map(n -> n.site).findFirst();
  }

  /** One site: its process, its disk and what it sees of the world. */
  final class Node {
    final SiteId site;
    boolean powered = true;
    boolean stalled;
    boolean world = true;
    boolean wants = true;

    /** How long a write takes at most. */
    long write = 30 * MS;

    PairStored disk = PairStored.EMPTY;
    private final Target edge;
    private final Target mpp;
    private boolean reach = true;
    private long sawAt = LeaseClock.NEVER;
    private long lostWorldAt = LeaseClock.NEVER;
    private @Nullable PairLedger ledger;
    private final Map<ServiceName, LeaseClock> clocks = new HashMap<>();
    private final Map<Long, Long> proposals = new HashMap<>();
    private final List<PairInput> held = new ArrayList<>();
    PairSnapshot snapshot = NOTHING_KNOWN;
    private int runs;
    private long sequence;
    private long freshSince = LeaseClock.NEVER;
    private long beatAt;
    private long claimAt;

    Node(SiteId site) {
      this.site = site;
      edge = new Target(Target.Kind.INDEPENDENT_PATH, Optional.empty(), "edge of " + site);
      mpp = new Target(Target.Kind.MPP, Optional.empty(), "mpp of " + site);
    }

    Node peer() {
      return node(site.equals(A) ? B : A);
    }

    private String incarnation() {
      return site + "-" + runs;
    }

    PairLedger ledger() {
      return Objects.requireNonNull(ledger);
    }

    LeaseEntry entry(ServiceName s) {
      return ledger().view().entry(s);
    }

    LeaseClock clock(ServiceName s) {
      return Objects.requireNonNull(clocks.get(s));
    }

    long epoch(ServiceName s) {
      return clock(s).entry().epoch();
    }

    void boot() {
      runs++;
      powered = true;
      stalled = false;
      held.clear();
      proposals.clear();
      freshSince = LeaseClock.NEVER;
      snapshot = NOTHING_KNOWN;
      List<Target> targets = List.of(peer().edge, peer().mpp);
      Set<ServiceName> all = Set.copyOf(services);
      var config = new PairConfig(site, peer().site, incarnation(), A, all, zero, targets, TIMING);
      ledger = new PairLedger(config, disk, now);
      for (ServiceName s : services) {
        clocks.put(s, new LeaseClock(s, site, incarnation(), LEASE));
        clock(s).restored(entry(s), now);
      }
      inThisRun(MS, this::tick);
    }

    void crash(boolean loseDisk) {
      powered = false;
      ledger = null;
      clocks.clear();
      disk = loseDisk ? PairStored.EMPTY : disk;
    }

    void restart() {
      crash(false);
      boot();
    }

    /** So much later, unless this process has ended by then. */
    private void inThisRun(long nanos, Runnable action) {
      int run = runs;
      Runnable due =
          () -> {
            if (run == runs && powered) {
              action.run();
            }
          };
      after(nanos, due);
    }

    boolean acts(ServiceName s) {
      LeaseClock c = clocks.get(s);
      return powered && c != null && c.mayAct(now) && (stalled || !(snapshot.cut() && !reach));
    }

    private void tick() {
      inThisRun(40 * MS + random.nextInt(20) * MS, this::tick);
      if (!stalled) {
        in(new PairInput.Tick());
        think();
      }
    }

    void resume() {
      stalled = false;
      while (!held.isEmpty()) {
        in(held.removeFirst());
      }
    }

    private void think() {
      if (world) {
        sawAt = now;
        lostWorldAt = LeaseClock.NEVER;
      } else if (lostWorldAt == LeaseClock.NEVER) {
        lostWorldAt = now;
      }
      reach = world || now - lostWorldAt < DETECTION / 2;
      var reaches = services.stream().filter(_ -> reach);
      in(new PairInput.Reaches(reaches.collect(Collectors.toMap(s -> s, _ -> sawAt))));
      if (now - beatAt >= LEASE.renew()) {
        beatAt = now;
        var holds = clocks.keySet().stream().filter(s -> clock(s).holds(now));
        var mine = holds.map(s -> new LedgerCommand.Held(s, epoch(s))).toList();
        propose(o -> mine.isEmpty() ? new LedgerCommand.NoOp(o) : new LedgerCommand.Renew(o, mine));
      }
      if (wants && now - claimAt >= 700 * MS && !(snapshot.cut() && !reach)) {
        claimAt = now;
        for (ServiceName s : services) {
          LeaseClock c = clock(s);
          if (c.claimable(now) && !c.holds(now) && !snapshot.held().containsKey(s)) {
            propose(o -> new LedgerCommand.Claim(o, s, epoch(s), c.entry().renewal()));
          } else if (releases && c.holds(now) && random.nextInt(200) == 0) {
            release(s);
          } else if (c.holds(now) && random.nextInt(20) == 0) {
            propose(o -> new LedgerCommand.ConfirmActive(o, s, epoch(s)));
          }
        }
      }
    }

    /** Why it does not claim, empty when nothing keeps it. */
    String withheld(ServiceName s) {
      return snapshot.held().getOrDefault(s, "");
    }

    void release(ServiceName s) {
      propose(o -> new LedgerCommand.Release(o, s, epoch(s)));
    }

    void lists(ServiceName s, Node... inSync) {
      propose(o -> new LedgerCommand.SetInSyncSites(o, s, epoch(s), sites(inSync)));
    }

    void propose(Function<Origin, LedgerCommand> command) {
      proposals.put(++sequence, now);
      in(new PairInput.Propose(command.apply(new Origin(site, incarnation(), sequence))));
    }

    void in(PairInput input) {
      if (powered && stalled) {
        held.add(input);
      } else if (powered) {
        ledger().on(input, now).forEach(this::perform);
      }
    }

    private void perform(PairOutput output) {
      long asked = now;
      switch (output) {
        case PairOutput.Send s -> transmit(s.message());
        case PairOutput.Persist p ->
            inThisRun(MS + random.nextInt((int) (write / MS)) * MS, () -> written(p.stored()));
        case PairOutput.Applied a -> applied(a.command(), a.outcome(), a.after());
        case PairOutput.GivenUp g -> proposals.remove(g.sequence());
        case PairOutput.Look _ ->
            inThisRun(30 * MS + random.nextInt(900) * MS, () -> looked(asked));
        case PairOutput.Overlap o -> overlaps.add(o.toString());
        case PairOutput.Snapshot p -> snapshot = p.snapshot();
      }
    }

    private void written(PairStored stored) {
      disk = stored;
      in(new PairInput.Persisted());
    }

    private void applied(LedgerCommand command, LedgerOutcome outcome, LedgerState after) {
      Origin o = command.origin();
      boolean own = o.site().equals(site) && o.incarnation().equals(incarnation());
      Long at = own ? proposals.remove(o.sequence()) : null;
      long proposedAt = at == null ? LeaseClock.NEVER : at;
      if (outcome instanceof LedgerOutcome.Accepted a) {
        for (ServiceName s : a.services()) {
          granted(after.entry(s));
          clock(s).applied(command, after.entry(s), proposedAt, freshSince, now);
        }
      }
      if (proposedAt != LeaseClock.NEVER) {
        freshSince = Math.max(freshSince, proposedAt);
        clocks.values().forEach(c -> c.caughtUp(proposedAt, now));
      }
    }

    private void looked(long started) {
      Node peer = peer();
      boolean sees = world && peer.world && !lying;
      Target.Answer host = sees ? Target.Answer.ANSWERED : Target.Answer.SILENT;
      Target.Answer process = sees && !peer.powered ? Target.Answer.REFUSED : host;
      in(new PairInput.Looked(started, Map.of(peer.edge, host, peer.mpp, process)));
    }
  }
}
