package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.PairConfig;
import dev.mpp.core.pair.PairInput;
import dev.mpp.core.pair.PairLeaseProtocol;
import dev.mpp.core.pair.PairMessage;
import dev.mpp.core.pair.PairOutput;
import dev.mpp.core.pair.PairPersistentState;
import dev.mpp.core.pair.PairTiming;
import dev.mpp.core.pair.PeerProbeTarget;
import dev.mpp.core.reachability.CheckpointTiming;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Provides the timers, disk, network and probes that the daemon would provide for one site's half
 * of the pair protocol. Simulation thread only.
 */
final class SimPairSide {
  private static final long MS = SimWorld.MS;
  private static final long TICK_NANOS = 50 * MS;
  private static final long PROBE_TIMEOUT_NANOS = 1_000 * MS;
  private static final long FORCE_VALIDITY_NANOS = 60_000 * MS;

  private final SimWorld world;
  private final SimRandom random;
  private final SimPairLeaseStore pair;
  private final int index;
  private final Map<Long, Long> proposedAtNanos = new HashMap<>();
  private final Map<ServiceName, Long> forcedUntilNanos = new HashMap<>();
  private final Map<PeerProbeTarget, SimServer> servers = new HashMap<>();
  private List<PeerProbeTarget> targets = List.of();
  private @Nullable PairLeaseProtocol protocol;
  private PairPersistentState disk = PairPersistentState.EMPTY;
  private Map<ServiceName, Long> externalReachNanos = Map.of();
  private boolean peerContacted;
  private long tickPhaseNanos;
  private long nextTickNanos = Long.MAX_VALUE;
  private long lastHandledNanos;
  private long lastInputNanos;
  private long lastOutputNanos;

  SimPairSide(SimWorld world, SimPairLeaseStore pair, int index) {
    this.world = world;
    this.random = world.randomStream("lease store");
    this.pair = pair;
    this.index = index;
  }

  private SimSite site() {
    return world.sites[index];
  }

  private SimSite peer() {
    return world.sites[1 - index];
  }

  /** Returns the protocol instance. The process must have been started at least once. */
  private PairLeaseProtocol protocol() {
    return Objects.requireNonNull(protocol);
  }

  /**
   * Returns this site's committed lease state, or the empty state if the protocol has not started.
   */
  LeaseStoreState view() {
    PairLeaseProtocol l = protocol;
    return l == null ? LeaseStoreState.EMPTY : l.committedState();
  }

  // Process lifecycle

  /**
   * Resets in-memory state and starts the pair protocol as a new process.
   *
   * @param emptyDisk whether the persistent state is lost too
   */
  void boot(SimSite site, boolean emptyDisk) {
    if (emptyDisk) {
      disk = PairPersistentState.EMPTY;
    }
    proposedAtNanos.clear();
    forcedUntilNanos.clear();
    peerContacted = false;
    nextTickNanos = Long.MAX_VALUE;
    lastInputNanos = 0;
    lastOutputNanos = 0;
    tickPhaseNanos = random.nanosBetweenMillis(0, 50);
    site.caughtUp = disk.everSynced();
    start();
  }

  private void start() {
    targets = targets();
    Set<ServiceName> services = new HashSet<>(site().localServices);
    boolean rpoZero = world.deployment.rpoZero() && !world.bugs.isEnabled(InjectedBug.PAIR_DESERTS);
    CheckpointTiming checkpoints = world.uplinks.checkpointTiming();
    CheckpointTiming peerCheckpoints =
        world.bugs.isEnabled(InjectedBug.PAIR_HASTY)
            ? new CheckpointTiming(checkpoints.probeGapNanos(), checkpoints.successGapNanos(), 0)
            : checkpoints;
    protocol =
        new PairLeaseProtocol(
            new PairConfig(
                site().id,
                peer().id,
                site().incarnation(),
                pair.preferredSite(),
                services,
                rpoZero ? services : Set.of(),
                targets,
                PairTiming.of(site().timing, checkpoints, peerCheckpoints)),
            disk,
            site().now());
  }

  void onControllerStarted() {
    externalReachNanos = Map.of();
    deliverInput(new PairInput.ReachUpdate(Map.of()));
  }

  /**
   * Builds the endpoints that are probed to decide whether the peer is down, and records which
   * server each MySQL endpoint represents.
   */
  private List<PeerProbeTarget> targets() {
    List<PeerProbeTarget> all = new ArrayList<>();
    all.add(new PeerProbeTarget(PeerProbeTarget.Kind.MPP, Optional.empty(), "mpp"));
    all.add(new PeerProbeTarget(PeerProbeTarget.Kind.EDGE, Optional.empty(), "edge"));
    if (world.uplinks.hasIndependentPath() || world.bugs.isEnabled(InjectedBug.PAIR_TRUSTS_LINK)) {
      all.add(
          new PeerProbeTarget(PeerProbeTarget.Kind.INDEPENDENT_PATH, Optional.empty(), "public"));
    }
    for (SimService s : world.services) {
      all.add(
          new PeerProbeTarget(
              PeerProbeTarget.Kind.SERVICE, Optional.of(s.name), "service" + s.index));
      for (SimServer server : s.servers) {
        if (server.site != index) {
          PeerProbeTarget target =
              new PeerProbeTarget(
                  PeerProbeTarget.Kind.MYSQL, Optional.of(s.name), server.address.toString());
          all.add(target);
          servers.put(target, server);
        }
      }
    }
    return all;
  }

  /**
   * Delivers the last skipped tick before a freeze. Its only effect is to record that the process
   * was running then.
   */
  void onSuspending() {
    if (world.uplinks.isUplinkUp(index)) {
      reportLastSuccessfulProbe();
    }
    long last = firstTickAtOrAfter(site().now()) - TICK_NANOS;
    if (last > lastHandledNanos) {
      lastHandledNanos = last;
      protocol().handle(new PairInput.Tick(), last).forEach(this::perform);
    }
  }

  void onResumed() {
    nextTickNanos = Long.MAX_VALUE;
    scheduleTick();
  }

  // Inputs

  void propose(LeaseCommand command) {
    proposedAtNanos.put(command.origin().sequence(), world.time.now());
    enqueueInput(() -> new PairInput.Propose(command));
  }

  void reportExternalReach(Map<ServiceName, Long> seenAt) {
    externalReachNanos = seenAt;
    enqueueInput(() -> new PairInput.ReachUpdate(withSkippedProbes(seenAt)));
  }

  /**
   * Accounts for successful probes that the simulator skips: while the uplink works, the last probe
   * always counts as recent.
   */
  private Map<ServiceName, Long> withSkippedProbes(Map<ServiceName, Long> seenAt) {
    boolean ignoresReach = world.bugs.isEnabled(InjectedBug.PAIR_NO_REACH);
    if (!ignoresReach
        && (world.uplinks.isDetailed() || site().frozen || !world.uplinks.isUplinkUp(index))) {
      return seenAt;
    }
    Map<ServiceName, Long> fresh = new HashMap<>();
    (ignoresReach ? site().localServices : seenAt.keySet())
        .forEach(s -> fresh.put(s, PairInput.ReachUpdate.ALWAYS));
    return fresh;
  }

  /**
   * Reports when the last successful probe began. Called when the uplink fails or the process is
   * about to be suspended.
   */
  void reportLastSuccessfulProbe() {
    if (world.bugs.isEnabled(InjectedBug.PAIR_NO_REACH) || world.uplinks.isDetailed()) {
      return;
    }
    long last = site().now() - (long) (random.nextDouble() * world.deployment.probeIntervalNanos());
    Map<ServiceName, Long> at = new HashMap<>();
    externalReachNanos.keySet().forEach(s -> at.put(s, last));
    externalReachNanos = at;
    deliverInput(new PairInput.ReachUpdate(at));
  }

  /** Records that an operator takes responsibility for what this site cannot verify. */
  void recordForcedTakeover(ServiceName service) {
    forcedUntilNanos.put(service, site().now() + FORCE_VALIDITY_NANOS);
  }

  /** Records a forced takeover and submits it to the pair protocol. */
  void force(ServiceName service, String requestedBy, String reason) {
    recordForcedTakeover(service);
    enqueueInput(() -> new PairInput.ForceTakeover(service, requestedBy, reason));
  }

  boolean isTakeoverForced(ServiceName service) {
    return site().now() < forcedUntilNanos.getOrDefault(service, Long.MIN_VALUE);
  }

  void onPeerContact() {
    deliverInput(new PairInput.PeerContact());
  }

  /** Simulates the ordered hand-off from the controller's thread to the protocol's thread. */
  private void enqueueInput(Supplier<PairInput> input) {
    lastInputNanos = Math.max(lastInputNanos, world.time.now() + random.nanosBetweenMillis(0, 2));
    site().at(lastInputNanos, () -> deliverInput(input.get()));
  }

  private void deliverInput(PairInput input) {
    if (site().running) {
      site().whenAwake(() -> handle(input, site().now()));
    }
  }

  private void handle(PairInput input, long now) {
    lastHandledNanos = now;
    protocol().handle(input, now).forEach(this::perform);
    scheduleTick();
  }

  // Ticks

  /** Rounds a time on the site's clock, in nanoseconds, up to a tick. */
  private long firstTickAtOrAfter(long from) {
    return tickPhaseNanos + (Math.floorDiv(from - 1 - tickPhaseNanos, TICK_NANOS) + 1) * TICK_NANOS;
  }

  private void scheduleTick() {
    long now = site().now();
    long due = world.skipIdleTicks ? Math.max(protocol().nextDeadlineNanos(now), now + 1) : now + 1;
    long next = firstTickAtOrAfter(due);
    if (next < nextTickNanos || nextTickNanos <= now) {
      nextTickNanos = next;
      site().at(site().clock.toTrueTime(next), () -> tick(next));
    }
  }

  /**
   * Runs the protocol tick scheduled for this time, unless the tick was rescheduled or the node is
   * frozen.
   */
  private void tick(long tickNanos) {
    if (nextTickNanos != tickNanos || site().frozen) {
      return;
    }
    nextTickNanos = Long.MAX_VALUE;
    if (!world.skipIdleTicks || tickNanos >= protocol().nextDeadlineNanos(tickNanos)) {
      handle(new PairInput.Tick(), tickNanos);
    } else {
      scheduleTick();
    }
  }

  // Outputs

  private static PairMessage withoutUnacknowledgedServices(PairMessage message) {
    return new PairMessage(
        message.senderSite(),
        message.incarnation(),
        message.receiverIncarnation(),
        message.sequence(),
        message.replyRequested(),
        message.updates(),
        message.siteMaintenance(),
        message.ackedSequences(),
        Set.of(),
        message.forwardedCommands(),
        message.commandResults());
  }

  private void perform(PairOutput output) {
    switch (output) {
      case PairOutput.Send s ->
          send(
              world.bugs.isEnabled(InjectedBug.PAIR_OVERLAPS)
                  ? withoutUnacknowledgedServices(s.message())
                  : s.message());
      case PairOutput.Persist p -> persist(p);
      case PairOutput.Applied a -> onApplied(a);
      case PairOutput.ProposalAbandoned g -> {}
      case PairOutput.ProbePeer l -> schedulePeerProbes(l.fence());
      case PairOutput.SplitBrain o ->
          notifyController(
              new SiteEvent.SplitBrainDetected(
                  o.service(),
                  o.ownEpoch(),
                  o.peerEpoch(),
                  "",
                  o.forcedTakeover().isEmpty() ? "" : "ann"));
      case PairOutput.Snapshot p -> notifyController(new SiteEvent.PairChanged(p.snapshot()));
    }
  }

  /** Sends the message over every path. */
  private void send(PairMessage message) {
    for (int path = 0; path < world.net.pathCount(); path++) {
      int sentPath = path;
      if (world.net.canSend(path, index, 1 - index) && !world.net.drawLoss(index, 1 - index)) {
        world.time.after(
            world.net.drawDelayNanos(index, 1 - index),
            () -> {
              if (world.net.canSend(sentPath, index, 1 - index)) {
                pair.other(this).onMessageReceived(message);
              }
            });
      }
    }
  }

  private void onMessageReceived(PairMessage message) {
    if (site().running) {
      peerContacted |= message.receiverIncarnation().equals(site().incarnation());
      deliverInput(new PairInput.Received(message));
    }
  }

  /** Returns whether the current process has had contact with the other site. */
  boolean hasContactedPeer() {
    return peerContacted;
  }

  /** Writes the state to disk and notifies the protocol shortly afterwards. */
  private void persist(PairOutput.Persist p) {
    long durationNanos =
        random.oneIn(20) && !world.faultsEnded ? random.nanosBetweenMillis(30, 600) : 5 * MS;
    boolean forgotten = world.bugs.isEnabled(InjectedBug.PAIR_OLD_DISK) && random.oneIn(2);
    Runnable written =
        () -> {
          disk = forgotten ? disk : p.stored();
          site().caughtUp = p.stored().everSynced();
          site()
              .after(
                  random.nanosBetweenMillis(0, 5), () -> deliverInput(new PairInput.Persisted()));
        };
    site().after(durationNanos + random.nanosBetweenMillis(0, 10), written);
  }

  private void onApplied(PairOutput.Applied a) {
    LeaseCommand c = a.command();
    pair.reportApplied(
        this, a, a.proposedLocally() ? proposedAtNanos.remove(c.origin().sequence()) : null);
    notifyController(new SiteEvent.LeaseCommandApplied(c, a.outcome(), a.newState()));
  }

  /** Delivers an event to the controller in order, delayed by the site's apply lag. */
  private void notifyController(SiteEvent event) {
    lastOutputNanos = Math.max(lastOutputNanos, world.time.now() + site().applyLagNanos);
    site().at(lastOutputNanos, () -> site().dispatch(event));
  }

  // Peer probes

  /**
   * Schedules a round of probes of the peer site after a short random delay.
   *
   * @param fence whether to also probe and fence the peer's database servers
   */
  private void schedulePeerProbes(boolean fence) {
    long startedAt = site().now();
    site().after(random.nanosBetweenMillis(1, 60), () -> probeAllTargets(fence, startedAt));
  }

  /**
   * Probes the peer site's endpoints and delivers the responses to the protocol after a simulated
   * delay.
   *
   * @param fence whether to also probe and fence the peer's database servers
   * @param startedAt the start of the round on the site's clock, in nanoseconds
   */
  private void probeAllTargets(boolean fence, long startedAt) {
    Map<PeerProbeTarget, PeerProbeTarget.Response> answers = new HashMap<>();
    for (PeerProbeTarget target : targets) {
      if (fence || target.kind() != PeerProbeTarget.Kind.MYSQL) {
        answers.put(target, probeTarget(target, fence));
      }
    }
    long durationNanos =
        answers.containsValue(PeerProbeTarget.Response.SILENT)
            ? PROBE_TIMEOUT_NANOS
            : random.nanosBetweenMillis(0, 60);
    site().after(durationNanos, () -> deliverInput(new PairInput.ProbeResults(startedAt, answers)));
  }

  /**
   * Returns the simulated response of one endpoint at the peer site. Probing a database server also
   * tries to fence it.
   *
   * @param fence whether the probe belongs to a round that fences servers
   */
  private PeerProbeTarget.Response probeTarget(PeerProbeTarget target, boolean fence) {
    if (fence && world.bugs.isEnabled(InjectedBug.PAIR_NO_EVIDENCE)) {
      return PeerProbeTarget.Response.SILENT;
    }
    if (world.uplinks.rejectingFirewalls > 0
        && target.kind() != PeerProbeTarget.Kind.EDGE
        && target.kind() != PeerProbeTarget.Kind.INDEPENDENT_PATH
        && !world.uplinks.canReachInternalHost(index, 1 - index)) {
      return PeerProbeTarget.Response.REFUSED;
    }
    return switch (target.kind()) {
      case INDEPENDENT_PATH ->
          answer(
              world.bugs.isEnabled(InjectedBug.PAIR_TRUSTS_LINK)
                  ? world.uplinks.canReachEdge(index, 1 - index)
                  : world.uplinks.independentPathAnswers(index, 1 - index),
              true);
      case EDGE -> answer(world.uplinks.canReachEdge(index, 1 - index), true);
      case MPP ->
          answer(
              world.uplinks.canReachInternalHost(index, 1 - index) && !peer().hostLost,
              peer().running);
      case SERVICE ->
          answer(world.uplinks.canReachEdge(index, 1 - index), isAnyPeerServerUp(target));
      case MYSQL -> probeAndFenceServer(Objects.requireNonNull(servers.get(target)));
    };
  }

  /** Returns SILENT for an unreachable host, REFUSED for a closed port and ANSWERED otherwise. */
  private static PeerProbeTarget.Response answer(boolean reached, boolean listening) {
    return !reached
        ? PeerProbeTarget.Response.SILENT
        : listening ? PeerProbeTarget.Response.ANSWERED : PeerProbeTarget.Response.REFUSED;
  }

  private boolean isAnyPeerServerUp(PeerProbeTarget target) {
    SimService service = world.service(target.service().orElseThrow());
    return service.servers.stream().anyMatch(s -> s.site != index && s.up);
  }

  private PeerProbeTarget.Response probeAndFenceServer(SimServer s) {
    if (!world.uplinks.canReachInternalHost(index, 1 - index)) {
      return PeerProbeTarget.Response.SILENT;
    }
    if (!s.up) {
      return PeerProbeTarget.Response.REFUSED;
    }
    if (s.frozen) {
      return PeerProbeTarget.Response.ANSWERED;
    }
    if (!s.readOnly) {
      return PeerProbeTarget.Response.WRITABLE;
    }
    s.fence();
    return PeerProbeTarget.Response.FENCED;
  }
}
