package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Injects faults specific to two sites without a witness. Paths and uplinks fail separately and
 * together, long enough for a site to prove that its peer is down, and operators force takeovers
 * after verifying a failure.
 */
final class SimPairFaults {
  private static final long MS = SimWorld.MS;
  private static final long OPERATOR_GUARANTEE_NANOS = 62_000 * MS;

  private final SimWorld world;
  private final SimFaults faults;
  private final SimPairLeaseStore pair;
  private final SimRandom random;

  SimPairFaults(SimWorld world, SimFaults faults, SimPairLeaseStore pair) {
    this.world = world;
    this.random = world.randomStream("pair faults");
    this.faults = faults;
    this.pair = pair;
  }

  List<Runnable> faultKinds() {
    List<Runnable> kinds =
        new ArrayList<>(
            List.of(
                this::cutPath,
                this::cutPath,
                this::cutAllPaths,
                this::loseUplink,
                this::isolate,
                this::isolate,
                this::cutPower,
                this::killNodeForLong,
                this::loseSiteAndForceTakeover,
                this::loseSiteAndForceTakeover));
    if (world.bugs.isEnabled(InjectedBug.PAIR_FALSE_EVIDENCE)) {
      kinds.add(this::cutAllPathsIncludingIndependent);
    }
    return kinds;
  }

  /**
   * Draws a duration that is usually long enough to prove a peer down, which takes up to the lease
   * duration plus the detection time plus 1 s.
   */
  private long randomDurationNanos() {
    return random.oneIn(3)
        ? random.nanosBetweenMillis(500, 8_000)
        : random.nanosBetweenMillis(8_000, 45_000);
  }

  private SimSite other(SimSite site) {
    return world.sites[1 - site.index];
  }

  /** Calls {@code change} with true now and with false after the duration. */
  private void changeLinksFor(long durationNanos, Consumer<Boolean> change) {
    faults.changeLinks(() -> change.accept(true));
    world.time.after(durationNanos, () -> faults.changeLinks(() -> change.accept(false)));
  }

  private void cutPath() {
    int path = random.nextInt(world.net.pathCount());
    boolean bothDirections = random.oneIn(2);
    int from = random.nextInt(2);
    faults.logFault(
        "path " + path + " is cut" + (bothDirections ? "" : " from"),
        bothDirections ? "" : world.sites[from].id);
    changeLinksFor(
        randomDurationNanos(),
        on -> {
          world.net.cut(path, from, 1 - from, on);
          if (bothDirections) {
            world.net.cut(path, 1 - from, from, on);
          }
        });
  }

  /**
   * Partitions the sites while both uplinks work. Neither site may conclude that its peer is down.
   */
  private void cutAllPaths() {
    long durationNanos = randomDurationNanos();
    int rejects = (int) (durationNanos % 2);
    faults.logFault(
        "every path is cut", rejects == 0 ? "" : "by a firewall that rejects connections");
    changeLinksFor(
        durationNanos,
        on -> {
          world.net.isolate(0, on);
          world.uplinks.rejectingFirewalls += on ? rejects : -rejects;
        });
  }

  private void loseUplink() {
    SimSite s = faults.randomSite();
    faults.logFault("uplink lost at", s.id);
    changeLinksFor(randomDurationNanos(), on -> world.uplinks.setUplinkDown(s.index, on));
  }

  /**
   * Temporarily cuts the links between the two sites and, possibly after a delay, the uplink of a
   * random site.
   */
  private void isolate() {
    SimSite s = faults.randomSite();
    faults.logFault("every path and the uplink lost at", s.id);
    long uplinkDelayNanos = random.oneIn(2) ? random.nanosBetweenMillis(0, 8_000) : 0;
    long durationNanos = randomDurationNanos();
    changeLinksFor(durationNanos + uplinkDelayNanos, on -> world.net.isolate(0, on));
    world.time.after(
        uplinkDelayNanos,
        () -> changeLinksFor(durationNanos, on -> world.uplinks.setUplinkDown(s.index, on)));
  }

  private void cutAllPathsIncludingIndependent() {
    faults.logFault("only the connection between the sites is lost", "");
    changeLinksFor(
        randomDurationNanos(),
        on -> {
          world.net.isolate(0, on);
          world.uplinks.setIndependentPathDown(on);
        });
  }

  /** Cuts the power of a random site, including its router. */
  private void cutPower() {
    SimSite s = faults.randomSite();
    faults.logFault("long power outage at", s.id);
    long durationNanos = randomDurationNanos();
    powerOff(s, durationNanos);
    world.time.after(durationNanos + random.nanosBetweenMillis(0, 3_000), () -> faults.restart(s));
  }

  private void powerOff(SimSite s, long durationNanos) {
    s.kill(true);
    changeLinksFor(durationNanos, on -> world.uplinks.setPowerDown(s.index, on));
    for (SimServer server : world.serversAt(s)) {
      faults.crashFor(server, () -> durationNanos + random.nanosBetweenMillis(0, 3_000));
    }
  }

  /** Kills a node or its host. The server keeps running until its dead-man switch fires. */
  private void killNodeForLong() {
    SimSite s = faults.randomSite();
    boolean hostLost = random.oneIn(2);
    faults.logFault(hostLost ? "long outage of the host of node" : "long outage of node", s.id);
    s.kill(hostLost);
    world.time.after(randomDurationNanos(), () -> faults.restart(s));
  }

  /**
   * Makes each site run alone in turn, each with proof that its peer is down. The later site was
   * restarted and therefore uses a lower epoch. The other site has released the higher epoch by the
   * time they reconnect.
   */
  void runSitesAloneInTurn() {
    SimSite first = world.sites[world.sites[1].holdsLease(world.services.getFirst().name) ? 1 : 0];
    SimSite second = other(first);
    world.exercised.add(Feature.ALONE_IN_TURN);
    faults.logFault("each site runs alone in turn:", second.id + ", " + first.id);
    long turnNanos = world.uplinks.checkpointTiming().detectionNanos() + 21_000 * MS;
    faults.changeLinks(() -> world.net.isolate(0, true));
    world.advance(25_000 * MS);
    powerOff(first, turnNanos);
    world.time.after(turnNanos + 1_000 * MS, () -> faults.restart(first));
    world.advance(turnNanos + random.nanosBetweenMillis(-2_000, 3_000));
    world
        .serversAt(second)
        .forEach(server -> faults.crashFor(server, () -> turnNanos + 2_000 * MS));
    world.advance(4_000 * MS);
    changeLinksFor(turnNanos + 4_000 * MS, on -> world.uplinks.setUplinkDown(second.index, on));
    world.advance(turnNanos + 8_000 * MS + world.deployment.holdDownNanos());
    if (random.oneIn(2)) { // A process that holds the role at reconnection would keep it.
      first.kill(false);
      world.time.after(500 * MS, () -> faults.restart(first));
    }
    world.advance(1_000 * MS);
    faults.changeLinks(() -> world.net.isolate(0, false));
    world.advance(8_000 * MS);
  }

  // Operators

  /**
   * Fails a site, with or without proof for its peer. An operator keeps the site down and forces
   * the peer to take over.
   */
  private void loseSiteAndForceTakeover() {
    SimSite lostSite = faults.randomSite();
    boolean careless = world.bugs.isEnabled(InjectedBug.PAIR_FALSE_WORD);
    long durationNanos = randomDurationNanos();
    changeLinksFor(durationNanos + 20_000 * MS, on -> world.net.isolate(0, on));
    if (!careless) {
      lostSite.keptDown = true;
      if (random.oneIn(2)) {
        faults.logFault("site destroyed:", lostSite.id);
        powerOff(lostSite, durationNanos);
      } else {
        faults.logFault("node killed and its paths cut:", lostSite.id);
        lostSite.kill(random.oneIn(2));
      }
      world.time.after(durationNanos, () -> faults.restart(lostSite));
    }
    world.time.after(
        random.nanosBetweenMillis(5_000, 20_000), () -> forceTakeoverIfDown(lostSite, careless));
  }

  /**
   * Simulates an operator who forces a takeover at the surviving site after verifying that the lost
   * site is down.
   *
   * @param careless whether the operator skips the verification
   */
  private void forceTakeoverIfDown(SimSite lostSite, boolean careless) {
    SimSite survivor = other(lostSite);
    boolean down =
        !lostSite.running
            && world.servers().stream()
                .noneMatch(
                    s -> (s.site == lostSite.index || !s.isFenceable()) && s.up && !s.readOnly);
    if ((!down && !careless) || survivor.frozen) {
      // No takeover is requested if the site is not certainly down or the survivor does not
      // respond.
      lostSite.keptDown = false;
      return;
    }
    for (SimService s : world.services) {
      faults.logFault("takeover --force of " + s.name + " requested at", survivor.id);
      if (survivor.requestTakeover(s.name, "")) {
        pair.side(survivor).recordForcedTakeover(s.name);
      }
    }
    keepDownUntilSafe(lostSite, survivor, world.time.now() + OPERATOR_GUARANTEE_NANOS, false);
  }

  /**
   * Keeps the lost site down until the takeover command expires or, if the takeover happened, until
   * the sites can reach each other again.
   */
  private void keepDownUntilSafe(
      SimSite lostSite, SimSite survivor, long deadlineNanos, boolean alreadyTakenOver) {
    boolean takenOver =
        alreadyTakenOver
            || (survivor.running
                && world.services.stream().allMatch(s -> survivor.holdsLease(s.name)));
    if (takenOver ? world.net.canConnect(0, 1) : world.time.now() >= deadlineNanos) {
      lostSite.keptDown = false;
    } else {
      world.time.after(
          1_000 * MS, () -> keepDownUntilSafe(lostSite, survivor, deadlineNanos, takenOver));
    }
  }
}
