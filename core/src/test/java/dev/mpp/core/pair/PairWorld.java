package dev.mpp.core.pair;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.reachability.CheckpointTiming;
import dev.mpp.core.settings.LeaseProfile;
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
 * Simulates a pair in virtual time on a network that delays, loses, duplicates and reorders
 * messages. Each site has the production lease clock and a minimal controller that renews, claims,
 * and stops acting when fully isolated. Fails as soon as both sites may act. Single-threaded.
 */
final class PairWorld {
  static final SiteId A = new SiteId("a");
  static final SiteId B = new SiteId("b");
  static final long MS = 1_000_000L;
  static final long SECOND = 1_000 * MS;
  static final LeaseTiming LEASE = LeaseProfile.DEFAULT.timing();

  /** The time that a site needs to detect the loss of its uplink. */
  static final long DETECTION_NANOS = 4 * SECOND;

  static final CheckpointTiming CHECKPOINTS =
      new CheckpointTiming(SECOND / 10, SECOND / 2, DETECTION_NANOS);
  static final PairTiming TIMING = PairTiming.of(LEASE, CHECKPOINTS, CHECKPOINTS);
  private static final PairSnapshot NOTHING_KNOWN = new PairSnapshot(false, false, false, Map.of());

  final Random random;
  final List<ServiceName> services;
  final List<Node> nodes = List.of(new Node(A), new Node(B));
  final Map<ServiceName, Map<Long, SiteId>> holdersByEpoch = new HashMap<>();

  /** The services under {@code rpo: zero}. A change takes effect when a node starts. */
  Set<ServiceName> rpoZeroServices;

  /** A change takes effect when a node starts. */
  PairTiming timing = TIMING;

  final List<String> overlaps = new ArrayList<>();
  private final PriorityQueue<Event> queue =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
  private long order;
  long nowNanos;
  boolean linked = true;

  /** A node that can send messages but receives none. */
  Optional<Node> nonReceivingNode = Optional.empty();

  double lossProbability;
  double duplicateProbability;
  long maxDelayNanos = 20 * MS;

  /** Whether probes time out even if the peer is alive. */
  boolean falseEvidence;

  /** Whether holders occasionally release their leases. */
  boolean randomReleases = true;

  private record Event(long at, long order, Runnable action) {}

  PairWorld(long seed, int count) {
    random = new Random(seed);
    services =
        IntStream.range(0, count).mapToObj(i -> new ServiceName("s" + i + ".example.com")).toList();
    rpoZeroServices = Set.copyOf(services);
  }

  /** Starts both nodes and gives them time to agree. */
  void start() {
    nodes.forEach(Node::boot);
    advance(15 * SECOND);
  }

  private void after(long nanos, Runnable action) {
    queue.add(new Event(nowNanos + nanos, order++, action));
  }

  void advance(long nanos) {
    long until = nowNanos + nanos;
    while (!queue.isEmpty() && queue.peek().at() <= until) {
      Event e = queue.remove();
      nowNanos = Math.max(nowNanos, e.at());
      e.action().run();
      assertAtMostOneActs();
    }
    nowNanos = until;
    assertAtMostOneActs();
  }

  private void transmit(PairMessage m) {
    Runnable arrives =
        () -> {
          if (linked && !nonReceivingNode.equals(Optional.of(node(m.senderSite()).peer()))) {
            node(m.senderSite()).peer().deliver(new PairInput.Received(m));
          }
        };
    for (int copies = random.nextDouble() < duplicateProbability ? 2 : 1; copies > 0; copies--) {
      if (random.nextDouble() >= lossProbability) {
        after(MS + (long) (random.nextDouble() * maxDelayNanos), arrives);
      }
    }
  }

  Node node(SiteId s) {
    return nodes.get(s.equals(A) ? 0 : 1);
  }

  static Set<SiteId> sites(Node... some) {
    return Set.copyOf(Stream.of(some).map(n -> n.site).toList());
  }

  private void assertAtMostOneActs() {
    for (ServiceName s : services) {
      if (node(A).mayAct(s) && node(B).mayAct(s)) {
        throw new AssertionError(
            "%s: both act at %d ms, epochs %d and %d"
                .formatted(s, nowNanos / MS, node(A).epoch(s), node(B).epoch(s)));
      }
    }
  }

  /** Records the lease's holder and asserts that its epoch never had another. */
  private void recordEpochHolder(LeaseEntry lease) {
    if (lease.holder().isPresent()) {
      Map<Long, SiteId> holders =
          holdersByEpoch.computeIfAbsent(lease.service(), _ -> new HashMap<>());
      SiteId first = holders.computeIfAbsent(lease.epoch(), _ -> lease.holder().get());
      assertEquals(first, lease.holder().get(), () -> "two holders of one epoch: " + lease);
    }
  }

  boolean hasConverged() {
    return node(A).protocol().committedState().equals(node(B).protocol().committedState());
  }

  String describeStates() {
    return node(A).protocol() + "\n" + node(B).protocol();
  }

  Optional<SiteId> actingSite(ServiceName s) {
    return nodes.stream().filter(n -> n.mayAct(s)).map(n -> n.site).findFirst();
  }

  /** One site's process, disk and uplink. */
  final class Node {
    final SiteId site;
    boolean powered = true;
    boolean stalled;
    boolean uplinkUp = true;
    boolean claimsEnabled = true;

    long maxDiskWriteNanos = 30 * MS;

    PairPersistentState disk = PairPersistentState.EMPTY;
    private final PeerProbeTarget edge;
    private final PeerProbeTarget mpp;
    private boolean reach = true;
    private long lastReachNanos = LeaseClock.NEVER;
    private long uplinkLostNanos = LeaseClock.NEVER;
    private @Nullable PairLeaseProtocol protocol;
    private final Map<ServiceName, LeaseClock> clocks = new HashMap<>();
    private final Map<Long, Long> proposals = new HashMap<>();
    private final List<PairInput> queuedInputs = new ArrayList<>();
    PairSnapshot snapshot = NOTHING_KNOWN;
    private int runs;
    private long sequence;
    private long freshSince = LeaseClock.NEVER;
    private long lastRenewalNanos;
    private long lastClaimNanos;

    Node(SiteId site) {
      this.site = site;
      edge =
          new PeerProbeTarget(
              PeerProbeTarget.Kind.INDEPENDENT_PATH, Optional.empty(), "edge of " + site);
      mpp = new PeerProbeTarget(PeerProbeTarget.Kind.MPP, Optional.empty(), "mpp of " + site);
    }

    Node peer() {
      return node(site.equals(A) ? B : A);
    }

    private String incarnation() {
      return site + "-" + runs;
    }

    PairLeaseProtocol protocol() {
      return Objects.requireNonNull(protocol);
    }

    LeaseEntry entry(ServiceName s) {
      return protocol().committedState().entry(s);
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
      queuedInputs.clear();
      proposals.clear();
      freshSince = LeaseClock.NEVER;
      snapshot = NOTHING_KNOWN;
      List<PeerProbeTarget> targets = List.of(peer().edge, peer().mpp);
      Set<ServiceName> all = Set.copyOf(services);
      var config =
          new PairConfig(
              site, peer().site, incarnation(), A, all, rpoZeroServices, targets, timing);
      protocol = new PairLeaseProtocol(config, disk, nowNanos);
      for (ServiceName s : services) {
        clocks.put(s, new LeaseClock(s, site, incarnation(), LEASE));
        clock(s).onSnapshotRestored(entry(s), nowNanos);
      }
      scheduleForCurrentProcess(MS, this::tick);
    }

    void crash(boolean loseDisk) {
      powered = false;
      protocol = null;
      clocks.clear();
      disk = loseDisk ? PairPersistentState.EMPTY : disk;
    }

    void restart() {
      crash(false);
      boot();
    }

    /** Runs the action after a delay, unless this process has exited by then. */
    private void scheduleForCurrentProcess(long nanos, Runnable action) {
      int run = runs;
      Runnable due =
          () -> {
            if (run == runs && powered) {
              action.run();
            }
          };
      after(nanos, due);
    }

    boolean mayAct(ServiceName s) {
      LeaseClock c = clocks.get(s);
      return powered
          && c != null
          && c.canActAsHolder(nowNanos)
          && (stalled || !(snapshot.disconnected() && !reach));
    }

    private void tick() {
      scheduleForCurrentProcess(40 * MS + random.nextInt(20) * MS, this::tick);
      if (!stalled) {
        deliver(new PairInput.Tick());
        runController();
      }
    }

    void resume() {
      stalled = false;
      while (!queuedInputs.isEmpty()) {
        deliver(queuedInputs.removeFirst());
      }
    }

    private void runController() {
      if (uplinkUp) {
        lastReachNanos = nowNanos;
        uplinkLostNanos = LeaseClock.NEVER;
      } else if (uplinkLostNanos == LeaseClock.NEVER) {
        uplinkLostNanos = nowNanos;
      }
      reach = uplinkUp || nowNanos - uplinkLostNanos < DETECTION_NANOS / 2;
      var reaches = services.stream().filter(_ -> reach);
      deliver(
          new PairInput.ReachUpdate(
              reaches.collect(Collectors.toMap(s -> s, _ -> lastReachNanos))));
      if (nowNanos - lastRenewalNanos >= LEASE.renewIntervalNanos()) {
        lastRenewalNanos = nowNanos;
        var holds = clocks.keySet().stream().filter(s -> clock(s).holdsLease(nowNanos));
        var heldLeases = holds.map(s -> new LeaseCommand.HeldLease(s, epoch(s))).toList();
        propose(
            o ->
                heldLeases.isEmpty()
                    ? new LeaseCommand.NoOp(o)
                    : new LeaseCommand.Renew(o, heldLeases));
      }
      if (claimsEnabled
          && nowNanos - lastClaimNanos >= 700 * MS
          && !(snapshot.disconnected() && !reach)) {
        lastClaimNanos = nowNanos;
        for (ServiceName s : services) {
          LeaseClock c = clock(s);
          if (c.isClaimable(nowNanos)
              && !c.holdsLease(nowNanos)
              && !snapshot.claimBlockers().containsKey(s)) {
            propose(o -> new LeaseCommand.Claim(o, s, epoch(s), c.entry().renewalCount()));
          } else if (randomReleases && c.holdsLease(nowNanos) && random.nextInt(200) == 0) {
            release(s);
          } else if (c.holdsLease(nowNanos) && random.nextInt(20) == 0) {
            propose(o -> new LeaseCommand.ConfirmActive(o, s, epoch(s)));
          }
        }
      }
    }

    /** Returns why the site may not claim, or an empty string if it may. */
    String claimBlocker(ServiceName s) {
      return snapshot.claimBlockers().getOrDefault(s, "");
    }

    void release(ServiceName s) {
      propose(o -> new LeaseCommand.Release(o, s, epoch(s)));
    }

    void proposeInSyncSet(ServiceName s, Node... inSync) {
      propose(o -> new LeaseCommand.SetInSyncSites(o, s, epoch(s), sites(inSync)));
    }

    void propose(Function<CommandOrigin, LeaseCommand> command) {
      proposals.put(++sequence, nowNanos);
      deliver(
          new PairInput.Propose(command.apply(new CommandOrigin(site, incarnation(), sequence))));
    }

    void deliver(PairInput input) {
      if (powered && stalled) {
        queuedInputs.add(input);
      } else if (powered) {
        protocol().handle(input, nowNanos).forEach(this::perform);
      }
    }

    private void perform(PairOutput output) {
      long requestedNanos = nowNanos;
      switch (output) {
        case PairOutput.Send s -> transmit(s.message());
        case PairOutput.Persist p ->
            scheduleForCurrentProcess(
                MS + random.nextInt((int) (maxDiskWriteNanos / MS)) * MS,
                () -> completePersist(p.stored()));
        case PairOutput.Applied a -> onApplied(a.command(), a.outcome(), a.newState());
        case PairOutput.ProposalAbandoned lease -> proposals.remove(lease.sequence());
        case PairOutput.ProbePeer _ ->
            scheduleForCurrentProcess(
                30 * MS + random.nextInt(900) * MS, () -> completeProbes(requestedNanos));
        case PairOutput.SplitBrain o -> overlaps.add(o.toString());
        case PairOutput.Snapshot p -> snapshot = p.snapshot();
      }
    }

    private void completePersist(PairPersistentState stored) {
      disk = stored;
      deliver(new PairInput.Persisted());
    }

    private void onApplied(
        LeaseCommand command, LeaseCommandResult outcome, LeaseStoreState after) {
      CommandOrigin o = command.origin();
      boolean own = o.site().equals(site) && o.incarnation().equals(incarnation());
      Long at = own ? proposals.remove(o.sequence()) : null;
      long proposedAt = at == null ? LeaseClock.NEVER : at;
      if (outcome instanceof LeaseCommandResult.Accepted a) {
        for (ServiceName s : a.services()) {
          recordEpochHolder(after.entry(s));
          clock(s).onCommandApplied(command, after.entry(s), proposedAt, freshSince, nowNanos);
        }
      }
      if (proposedAt != LeaseClock.NEVER) {
        freshSince = Math.max(freshSince, proposedAt);
        clocks.values().forEach(c -> c.markCaughtUp(proposedAt, nowNanos));
      }
    }

    private void completeProbes(long started) {
      Node peer = peer();
      boolean reachesPeer = uplinkUp && peer.uplinkUp && !falseEvidence;
      PeerProbeTarget.Response host =
          reachesPeer ? PeerProbeTarget.Response.ANSWERED : PeerProbeTarget.Response.SILENT;
      PeerProbeTarget.Response process =
          reachesPeer && !peer.powered ? PeerProbeTarget.Response.REFUSED : host;
      deliver(new PairInput.ProbeResults(started, Map.of(peer.edge, host, peer.mpp, process)));
    }
  }
}
