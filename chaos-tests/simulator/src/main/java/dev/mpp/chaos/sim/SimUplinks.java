package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.core.site.CheckpointTracker;
import java.util.List;
import java.util.Map;

/**
 * The uplink of each site. It carries the probes of the site's external checkpoint, outside
 * clients, and in pair mode the independent path. It fails separately from the private link between
 * the sites, which {@code SimNetwork} models.
 */
final class SimUplinks {
  private static final long MS = SimWorld.MS;
  static final CheckpointSpec EXTERNAL =
      CheckpointSpec.parse("external:simple:192.0.2.1:80", Map.of());
  private static final CheckpointTracker.Spec SPEC = CheckpointTracker.Spec.of(EXTERNAL);
  private static final FailureThresholds THRESHOLDS = FailureThresholds.DEFAULT;

  private final SimWorld world;
  private final SimRandom random;
  private final boolean independentPath;
  private final int[] uplinkFaults;
  private final int[] powerFaults;
  private int independentPathFaults;

  /**
   * The number of firewalls between the sites that reject blocked traffic instead of dropping it.
   */
  int rejectingFirewalls;

  private final boolean[] probing;
  private final long[] extraProbeDelayNanos;
  private boolean targetsDown;
  private boolean detailed;

  SimUplinks(SimWorld world, boolean independentPath) {
    this.world = world;
    this.random = world.randomStream("uplinks");
    this.independentPath = independentPath;
    int members = world.deployment.memberCount();
    uplinkFaults = new int[members];
    powerFaults = new int[members];
    probing = new boolean[members];
    extraProbeDelayNanos = new long[members];
  }

  /** Whether the sites of a pair have {@code independent-paths} configured. */
  boolean hasIndependentPath() {
    return independentPath;
  }

  /**
   * From now on, runs every probe, and gives each address of a site a single route. Until then,
   * repeated successful probes are skipped for speed, and a pair with an independent path reroutes
   * between the uplinks and the private link.
   */
  void enableDetailedModel() {
    detailed = true;
    for (SimSite site : world.sites) {
      if (site.running && !site.localServices.isEmpty()) {
        startProbing(site.index);
      }
    }
  }

  boolean isDetailed() {
    return detailed;
  }

  /** Fails or restores the external checkpoint's target for all sites. The uplinks keep working. */
  void setTargetsDown(boolean down) {
    targetsDown = down;
  }

  void setExtraProbeDelay(int site, long nanos) {
    extraProbeDelayNanos[site] = nanos;
  }

  CheckpointTracker newCheckpointTracker() {
    return new CheckpointTracker(List.of(SPEC), !world.deployment.isPair());
  }

  /**
   * Returns the worst-case time for a site to detect its isolation, calculated as the node does.
   */
  long isolationDetectionNanos() {
    return (world.deployment.probeIntervalNanos() + world.deployment.probeTimeoutNanos())
            * THRESHOLDS.fail()
        + 1000 * MS;
  }

  /** Returns the longest time between two successful probes. */
  long maxProbeGapNanos() {
    return world.deployment.probeIntervalNanos() + world.deployment.probeTimeoutNanos() + 500 * MS;
  }

  /** Returns whether the site can reach external hosts and be reached by them. */
  boolean isUplinkUp(int site) {
    return uplinkFaults[site] == 0 && powerFaults[site] == 0;
  }

  boolean isPowered(int site) {
    return powerFaults[site] == 0;
  }

  /** Returns whether packets travel from one site to the other's edge and back. */
  boolean canReachEdge(int from, int to) {
    return canReachInternalHost(from, to)
        || (independentPath && !detailed && canReachOverUplinks(from, to));
  }

  /** Whether a probe of the other site's independent path is answered. */
  boolean independentPathAnswers(int from, int to) {
    boolean fallsBackToLink = !detailed || world.bugs.isEnabled(InjectedBug.PAIR_BROKEN_PATH);
    return canReachOverUplinks(from, to) || (fallsBackToLink && canReachInternalHost(from, to));
  }

  private boolean canReachOverUplinks(int from, int to) {
    return independentPathFaults == 0 && isUplinkUp(from) && isUplinkUp(to);
  }

  /** Returns whether packets travel to a host inside the other site and back. */
  boolean canReachInternalHost(int from, int to) {
    return isPowered(to) && world.net.canConnect(from, to);
  }

  /**
   * Adds or removes one uplink fault at the site with this index. Overlapping faults are counted.
   *
   * @param on true to add a fault
   */
  void setUplinkDown(int site, boolean on) {
    boolean wasUp = isUplinkUp(site);
    uplinkFaults[site] += on ? 1 : -1;
    onUplinkChanged(site, wasUp);
  }

  /**
   * Adds or removes one power failure at the site with this index. Overlapping failures are
   * counted.
   *
   * @param on true to add a failure
   */
  void setPowerDown(int site, boolean on) {
    boolean wasUp = isUplinkUp(site);
    powerFaults[site] += on ? 1 : -1;
    onUplinkChanged(site, wasUp);
  }

  private void onUplinkChanged(int site, boolean wasUp) {
    SimSite s = world.sites[site];
    if (wasUp && !isUplinkUp(site) && s.isAlive() && world.pair != null) {
      world.pair.side(s).reportLastSuccessfulProbe();
    }
    startProbing(site);
  }

  /**
   * Breaks or restores the path between the sites' edges while both uplinks work. A pair cannot
   * distinguish this from a failed peer.
   */
  void setIndependentPathDown(boolean on) {
    independentPathFaults += on ? 1 : -1;
  }

  // External checkpoint

  void onProcessResumed(SimSite site) {
    startProbing(site.index);
  }

  void onProcessStarted(SimSite site) {
    probing[site.index] = false;
    if (world.pair != null || (detailed && !site.localServices.isEmpty())) {
      startProbing(site.index);
    }
  }

  /**
   * Starts probing unless probes are already running. Outside the detailed model, probing stops at
   * the first success.
   */
  private void startProbing(int site) {
    if (!probing[site]) {
      probing[site] = true;
      SimSite s = world.sites[site];
      s.after((long) (random.nextDouble() * world.deployment.probeIntervalNanos()), () -> probe(s));
    }
  }

  /**
   * Simulates one probe of the external checkpoint. Probing repeats after a failure, and always in
   * detailed mode.
   */
  private void probe(SimSite site) {
    long intervalNanos = world.deployment.probeIntervalNanos() + extraProbeDelayNanos[site.index];
    if (detailed && site.frozen) {
      site.after(intervalNanos, () -> probe(site));
      return;
    }
    boolean ok =
        (isUplinkUp(site.index) && !targetsDown)
            || world.bugs.isEnabled(InjectedBug.PAIR_NO_REACH)
            || (detailed && world.bugs.isEnabled(InjectedBug.ISOLATION_IGNORED));

    long durationNanos =
        ok ? random.nanosBetweenMillis(1, 60) : world.deployment.probeTimeoutNanos();
    var result =
        new SiteEvent.CheckpointResult(SPEC.text(), ok, ok ? "" : "no answer", site.now(), 0);
    site.after(durationNanos, () -> site.dispatch(result));
    if (ok && !detailed) {
      probing[site.index] = false;
    } else {
      site.after(durationNanos + intervalNanos, () -> probe(site));
    }
  }
}
