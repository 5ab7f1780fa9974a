package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.reachability.CheckpointSchedule;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.core.reachability.CheckpointTiming;
import dev.mpp.core.site.CheckpointTracker;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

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

  private final CheckpointProfile profile;

  /** The schedule of each node's current process, created with its first probe. */
  private final Map<SimSite, CheckpointSchedule> schedules = new HashMap<>();

  private final Set<SimSite> probing = new HashSet<>();
  private final long[] extraProbeDelayNanos;
  private boolean targetsDown;
  private boolean detailed;
  private long changeCount;

  SimUplinks(SimWorld world, boolean independentPath) {
    this.world = world;
    this.random = world.randomStream("uplinks");
    this.independentPath = independentPath;
    int members = world.deployment.memberCount();
    uplinkFaults = new int[members];
    powerFaults = new int[members];
    profile =
        EXTERNAL
            .profile()
            .withTimes(
                Duration.ofNanos(world.deployment.probeTimeoutNanos()),
                Duration.ofNanos(world.deployment.probeIntervalNanos()));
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
    for (SimSite site : world.nodes) {
      if (site.running && !site.localServices.isEmpty()) {
        startProbing(site);
      }
    }
  }

  /** Returns how often an uplink, the independent path or the checkpoint's target has changed. */
  long changeCount() {
    return changeCount;
  }

  boolean isDetailed() {
    return detailed;
  }

  /** Fails or restores the external checkpoint's target for all sites. The uplinks keep working. */
  void setTargetsDown(boolean down) {
    changeCount++;
    targetsDown = down;
  }

  void setExtraProbeDelay(int site, long nanos) {
    extraProbeDelayNanos[site] = nanos;
  }

  CheckpointTracker newCheckpointTracker() {
    return new CheckpointTracker(List.of(SPEC), !world.deployment.isPair());
  }

  /** Returns the timing of every site's checkpoint, calculated as the node does. */
  CheckpointTiming checkpointTiming() {
    return CheckpointTiming.of(profile);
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
    changeCount++;
    SimSite s = world.sites[site];
    if (wasUp && !isUplinkUp(site) && s.isAlive() && world.pair != null) {
      world.pair.side(s).reportLastSuccessfulProbe();
    }
    world.nodesAt(s).forEach(this::startProbing);
  }

  /**
   * Breaks or restores the path between the sites' edges while both uplinks work. A pair cannot
   * distinguish this from a failed peer.
   */
  void setIndependentPathDown(boolean on) {
    changeCount++;
    independentPathFaults += on ? 1 : -1;
  }

  // External checkpoint

  void onProcessResumed(SimSite site) {
    startProbing(site);
  }

  void onProcessStarted(SimSite site) {
    schedules.remove(site);
    probing.remove(site);
    if (world.pair != null || (detailed && !site.localServices.isEmpty())) {
      startProbing(site);
    }
  }

  /**
   * Starts probing unless probes are already running. Outside the detailed model, probing stops at
   * the first success.
   */
  private void startProbing(SimSite s) {
    if (probing.add(s)) {
      CheckpointSchedule schedule =
          schedules.computeIfAbsent(
              s,
              _ ->
                  new CheckpointSchedule(
                      profile,
                      random::nextDouble,
                      s.now() - world.deployment.probeIntervalNanos()));
      s.after(
          (long) (random.nextDouble() * world.deployment.probeIntervalNanos()),
          () -> startRound(s, schedule));
    }
  }

  private void startRound(SimSite site, CheckpointSchedule schedule) {
    if (site.frozen) {
      site.after(world.deployment.probeIntervalNanos(), () -> startRound(site, schedule));
    } else {
      startProbe(site, schedule);
      awaitDeadline(site, schedule);
    }
  }

  /** Simulates one probe of the external checkpoint, which succeeds quickly or times out. */
  private void startProbe(SimSite site, CheckpointSchedule schedule) {
    boolean ok =
        (isUplinkUp(site.index) && !targetsDown)
            || world.bugs.isEnabled(InjectedBug.PAIR_NO_REACH)
            || (detailed && world.bugs.isEnabled(InjectedBug.ISOLATION_IGNORED));
    CheckpointSchedule.StartedProbe probe = schedule.startProbe(site.now());
    site.after(
        ok ? random.nanosBetweenMillis(1, 60) : world.deployment.probeTimeoutNanos(),
        () -> {
          schedule.recordResult(probe, new CheckpointProbeResult(ok, ok ? "" : "no answer", 0));
          continueRound(site, schedule);
        });
  }

  /**
   * Reports the results that are due and starts a retry if one is due. After the round, probing
   * repeats if it failed, and always in detailed mode.
   */
  private void continueRound(SimSite site, CheckpointSchedule schedule) {
    if (!schedule.isRoundInProgress()) {
      return;
    }
    if (site.frozen) {
      site.after(world.deployment.probeIntervalNanos(), () -> continueRound(site, schedule));
      return;
    }
    boolean ok = false;
    for (CheckpointSchedule.Report report : schedule.takeReports(site.now())) {
      ok = report.result().ok();
      site.dispatch(
          new SiteEvent.CheckpointResult(
              SPEC.text(),
              ok,
              report.result().message(),
              report.startedAtNanos(),
              world.daemon.wallMillis()));
    }
    if (schedule.isRoundInProgress()) {
      if (site.now() >= schedule.nextProbeAtNanos()) {
        startProbe(site, schedule);
      }
      awaitDeadline(site, schedule);
    } else if (ok && !detailed && isUplinkUp(site.index)) {
      probing.remove(site);
    } else {
      long delayNanos = schedule.nextProbeAtNanos() - site.now() + extraProbeDelayNanos[site.index];
      site.after(delayNanos, () -> startRound(site, schedule));
    }
  }

  /** Continues the round at its next deadline, unless that deadline has changed by then. */
  private void awaitDeadline(SimSite site, CheckpointSchedule schedule) {
    long deadlineNanos = schedule.nextDeadlineNanos();
    if (deadlineNanos != CheckpointSchedule.NOT_SCHEDULED) {
      site.after(
          Math.max(MS, deadlineNanos - site.now()),
          () -> {
            if (schedule.nextDeadlineNanos() == deadlineNanos) {
              continueRound(site, schedule);
            }
          });
    }
  }
}
