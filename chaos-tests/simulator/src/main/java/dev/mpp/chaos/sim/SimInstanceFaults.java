package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.SimInstance.Cut;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import java.util.List;
import java.util.function.Consumer;

/**
 * Injects faults into either instance of a site that has two. The faults of {@link SimFaults} that
 * name one node strike the acting instance. Simulation thread only.
 */
final class SimInstanceFaults {
  private static final long MS = SimWorld.MS;

  private static final List<List<Cut>> PARTITIONS =
      List.of(
          List.of(Cut.GROUP),
          List.of(Cut.LAN),
          List.of(Cut.WAN),
          List.of(Cut.SERVERS),
          List.of(Cut.LAN, Cut.WAN),
          List.of(Cut.LAN, Cut.WAN, Cut.SERVERS));

  private final SimWorld world;
  private final SimRandom random;

  private final List<Consumer<SimSite>> faults =
      List.of(
          this::kill,
          this::freeze,
          this::restart,
          this::partition,
          this::partition,
          this::delayHeartbeats,
          this::delayLeaseStore,
          this::requestHandover);

  SimInstanceFaults(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("instance faults");
  }

  /** Returns the faults to mix with the common faults. */
  List<Runnable> faultKinds() {
    return List.of(
        this::strikeAnyInstance,
        this::strikeAnyInstance,
        this::strikeBothInstances,
        this::strikeDuringHandover,
        this::strikeDuringFailover);
  }

  /** Returns a site's acting instance, with a bias towards a site that has a writable server. */
  private SimSite randomActingInstance() {
    List<SimSite> sites =
        world.sitesWith(world.services.getFirst()).stream().filter(SimSite::hasStandby).toList();
    return random
        .pick(world.services)
        .writer()
        .map(server -> world.sites[server.site])
        .filter(site -> site.hasStandby() && random.oneIn(2))
        .orElseGet(() -> random.pick(sites));
  }

  private void strike(SimSite node) {
    random.pick(faults).accept(node);
  }

  private void strikeAfter(long maxMillis, SimSite node) {
    world.time.after(random.nanosBetweenMillis(0, maxMillis), () -> strike(node));
  }

  private void strikeAnyInstance() {
    strike(random.pick(world.nodesAt(randomActingInstance())));
  }

  private void strikeBothInstances() {
    world.nodesAt(randomActingInstance()).forEach(node -> strikeAfter(4_000, node));
  }

  private void strikeDuringHandover() {
    SimSite acting = randomActingInstance();
    requestHandover(acting);
    strikeAfter(100, random.pick(world.nodesAt(acting)));
  }

  /** Crashes the writable server, and strikes an instance that may be replacing that server. */
  private void strikeDuringFailover() {
    random
        .pick(world.services)
        .writer()
        .ifPresent(
            server -> {
              world.faults.logFault("kill server", server.address);
              world.faults.crashFor(server, this::randomDurationNanos);
            });
    strikeAfter(3_000, randomActingInstance());
  }

  private long randomDurationNanos() {
    return random.nanosBetweenMillis(100, random.oneIn(3) ? 3_000 : 20_000);
  }

  private void kill(SimSite node) {
    boolean hostLost = random.oneIn(3);
    world.faults.logFault(hostLost ? "host of node lost" : "kill node", node.name());
    node.kill(hostLost);
    world.time.after(randomDurationNanos(), () -> world.faults.restart(node));
  }

  private void freeze(SimSite node) {
    world.faults.logFault("freeze node", node.name());
    node.freeze();
    world.time.after(
        randomDurationNanos(),
        () -> {
          world.faults.logFault("thaw node", node.name());
          node.thaw();
        });
  }

  private void restart(SimSite node) {
    boolean sigterm = random.oneIn(2);
    world.faults.logFault(sigterm ? "SIGTERM for node" : "planned restart of node", node.name());
    node.restart.request(0, randomDurationNanos(), sigterm);
  }

  private void partition(SimSite node) {
    List<Cut> partition = random.pick(PARTITIONS);
    setPartitioned(node, partition, true);
    world.time.after(randomDurationNanos(), () -> setPartitioned(node, partition, false));
  }

  void setPartitioned(SimSite node, List<Cut> partition, boolean on) {
    world.faults.logFault((on ? "cut " : "restore ") + partition + " of", node.name());
    node.requireInstance().setPartitioned(partition, on);
  }

  private void delayHeartbeats(SimSite node) {
    world.faults.logFault("slow heartbeats of", node.name());
    SimInstance instance = node.requireInstance();
    instance.heartbeatDelayNanos = random.nanosBetweenMillis(100, 3_000);
    world.time.after(randomDurationNanos(), () -> instance.heartbeatDelayNanos = 0);
  }

  private void delayLeaseStore(SimSite node) {
    world.faults.logFault("slow lease store replica at", node.name());
    node.applyLagNanos = random.nanosBetweenMillis(200, 4_000);
    world.time.after(randomDurationNanos(), () -> node.applyLagNanos = 0);
  }

  /** Sends {@code mpp node handover}, which a standby instance refuses. */
  void requestHandover(SimSite node) {
    world.log("COMMAND node handover at " + node.name());
    node.dispatch(new SiteEvent.OperatorInstanceHandover("ann", ""));
  }

  /** Repeats the handover for up to 10 s, and returns whether the other instance took over. */
  boolean handOver(SimSite acting) {
    for (int i = 0; i < 5 && world.sites[acting.index] == acting; i++) {
      requestHandover(acting);
      world.advance(2_000 * MS);
    }
    return world.sites[acting.index] != acting;
  }
}
