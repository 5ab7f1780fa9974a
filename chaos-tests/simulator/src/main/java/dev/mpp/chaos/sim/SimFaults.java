package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Injects random faults into servers, processes, links and the lease store. Faults may overlap, and
 * each temporary fault schedules its own end. Simulation thread only.
 */
final class SimFaults {
  private static final long MS = SimWorld.MS;

  private record ManualStatement(String statement, Consumer<SimServer> effect) {}

  private static final List<ManualStatement> MANUAL_STATEMENTS =
      List.of(
          new ManualStatement("SET GLOBAL super_read_only=1", SimServer::fence),
          new ManualStatement(
              "SET GLOBAL read_only=1, super_read_only=0", SimServer::fenceExceptAdministrators),
          new ManualStatement("STOP REPLICA", SimServer::stopReplication),
          new ManualStatement("STOP REPLICA IO_THREAD", SimServer::stopIoThread),
          new ManualStatement("STOP REPLICA SQL_THREAD", s -> s.sqlThreadRunning = false),
          new ManualStatement("KILL of MPP's sessions", SimServer::killLock));

  private final SimWorld world;
  private final SimRandom random;
  private final List<Runnable> enabledFaults;
  private final List<Runnable> commonFaults =
      List.of(
          this::killServer,
          this::killServer,
          this::killNode,
          this::killNode,
          this::freezeNode,
          this::isolate,
          this::isolate,
          this::cutLink,
          this::cutLink,
          this::cutLinksOneWay,
          this::flap,
          this::slowLinks,
          this::lossyLinks,
          this::slowLeaseStoreReplica,
          this::freezeServer,
          this::changeLeader,
          this::cutPower,
          this::killEverything,
          this::plannedRestart,
          this::plannedRestart,
          this::quickRestart);

  SimFaults(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("faults");
    enabledFaults = new ArrayList<>(commonFaults);
    if (world.pair != null) {
      enabledFaults.addAll(new SimPairFaults(world, this, world.pair).faultKinds());
    }
    if (world.deployment.rpoZero()
        && world.deployment.serversPerPool() * Math.max(2, world.deployment.dataSites()) > 2) {
      List<Runnable> multiReplicaFaults =
          List.of(
              this::crashSemiSyncReplicaThenActive,
              this::freezeSemiSyncReplicaThenLoseActiveSite,
              this::freezeActiveUntilLocalFailover);
      enabledFaults.addAll(multiReplicaFaults);
      enabledFaults.addAll(multiReplicaFaults);
    }
    if (world.scenario.has(Feature.FAILSAFE)) {
      List<Runnable> failsafeFaults =
          List.of(this::stopActiveNode, this::killSeveralNodes, this::dropMppTemporarily);
      enabledFaults.addAll(failsafeFaults);
      enabledFaults.addAll(failsafeFaults);
      enabledFaults.add(this::turnFailsafeOffTemporarily);
    }
    if (world.deployment.rpoBound().isPresent()) {
      enabledFaults.add(this::delayViewsAtFrozenSite);
    }
    if (world.scenario.has(Feature.STANDBY_INSTANCES)) {
      List<Runnable> instanceFaults = new SimInstanceFaults(world).faultKinds();
      for (int i = 0; i < 3; i++) {
        enabledFaults.addAll(instanceFaults);
      }
    }
    if (world.scenario.has(Feature.REGIONS)) {
      List<Runnable> regionFaults = new SimRegionFaults(world).faultKinds();
      for (int i = 0; i < 3; i++) {
        enabledFaults.addAll(regionFaults);
      }
    }
    if (world.scenario.has(Feature.FENCE_HOOKS)) {
      // The fence of such a server fails while the server keeps accepting writes.
      enabledFaults.addAll(Collections.nCopies(4, this::dropMppTemporarily));
    }
  }

  void injectRandomFault() {
    random.pick(enabledFaults).run();
  }

  /**
   * Runs a statement that an administrator might run on a managed server and not undo. None of
   * these statements loses rows.
   */
  void runManualStatement() {
    SimServer s = randomServer();
    if (s.isResponsive() && !s.isDiskHung() && (s.readOnly || s.isLocked())) {
      s.service.catchUp();
      ManualStatement manual = random.pick(MANUAL_STATEMENTS);
      logFault("an operator runs " + manual.statement() + " at", s.address);
      world.exercised.add(Feature.MANUAL_STATEMENTS);
      manual.effect().accept(s);
    }
  }

  /** Returns a random fault duration between 100 ms and 15 s. */
  private long randomDurationNanos() {
    return random.oneIn(4)
        ? random.nanosBetweenMillis(100, 2_000)
        : random.nanosBetweenMillis(500, 15_000);
  }

  SimSite randomSite() {
    return world.sites[random.nextInt(world.sites.length)];
  }

  private SimServer randomServer() {
    SimService service = random.pick(world.services);
    Optional<SimServer> writer = random.oneIn(2) ? service.writer() : Optional.empty();
    return writer.orElseGet(() -> random.pick(service.servers));
  }

  void logFault(String description, Object subject) {
    world.log("FAULT " + description + " " + subject);
  }

  // Servers

  private void killServer() {
    SimServer s = randomServer();
    logFault("kill server", s.address);
    crashFor(s, this::randomDurationNanos);
  }

  void crash(SimServer s) {
    s.crash();
    s.notifyLockLost();
    if (random.oneIn(2)) {
      // The tripwire session notices the crash and triggers a poll.
      world
          .sites[s.site]
          .poller(s.address)
          .ifPresent(p -> p.pollWithin(random.nanosBetweenMillis(5, 60)));
    }
  }

  /** Crashes the server and schedules its restart. The downtime is drawn after the crash. */
  void crashFor(SimServer s, LongSupplier downtimeNanos) {
    crash(s);
    world.time.after(downtimeNanos.getAsLong(), () -> boot(s));
  }

  void boot(SimServer s) {
    if (!s.up) {
      logFault("start server", s.address);
      s.boot();
    }
  }

  private void freezeServer() {
    if (canFreezeServers()) {
      SimServer s = randomServer();
      freeze(s);
      world.time.after(randomDurationNanos(), () -> thaw(s));
    }
  }

  private boolean canFreezeServers() {
    return world.allowsServerHangs() || world.bugs.isEnabled(InjectedBug.SERVER_FREEZES);
  }

  private void freeze(SimServer s) {
    if (canFreezeServers()) {
      logFault("freeze server", s.address);
      s.freeze();
    }
  }

  void thaw(SimServer s) {
    if (s.frozen) {
      logFault("thaw server", s.address);
      s.thaw();
      s.notifyLockLost();
    }
  }

  private void quickRestart() {
    SimServer quick = randomServer();
    SimServer other = randomServer();
    logFault("restart quickly", quick.address);
    crashFor(quick, () -> random.nanosBetweenMillis(400, 900));
    world.time.after(
        random.nanosBetweenMillis(0, 2500),
        () -> {
          logFault("and lose the site of", other.address);
          crash(other);
          world.nodesAt(world.sites[other.site]).forEach(node -> node.kill(random.oneIn(2)));
        });
    world.time.after(
        15_000 * MS,
        () -> {
          boot(other);
          world.nodesAt(world.sites[other.site]).forEach(this::restart);
        });
  }

  // Faults that need more than two servers

  private void withActiveAndSemiSyncReplica(BiConsumer<SimServer, SimServer> action) {
    List<SimServer> all = random.pick(world.services).servers;
    for (SimServer active : all) {
      all.stream()
          .filter(s -> active.isWritable() && s.sendsAcksTo(active))
          .findFirst()
          .ifPresent(s -> action.accept(active, s));
    }
  }

  private void crashSemiSyncReplicaThenActive() {
    withActiveAndSemiSyncReplica(
        (active, semiSyncReplica) -> {
          logFault("kill the semi-sync replica, then the ACTIVE server:", semiSyncReplica.address);
          crash(semiSyncReplica);
          world.time.after(random.nanosBetweenMillis(0, 5_000), () -> crash(active));
          world.time.after(5_000 * MS + randomDurationNanos(), () -> boot(active));
          world.time.after(randomDurationNanos(), () -> boot(semiSyncReplica));
        });
  }

  /**
   * Freezes the semi-sync replica until another replica, on a slow link, has replaced it. The first
   * replica then resumes, possibly while its MPP node is frozen, and the ACTIVE site loses power.
   */
  private void freezeSemiSyncReplicaThenLoseActiveSite() {
    withActiveAndSemiSyncReplica(
        (active, formerReplica) -> {
          freeze(formerReplica);
          long frozenNanos = random.nanosBetweenMillis(4_000, 14_000);
          world.time.after(frozenNanos, () -> thawReplicaThenLoseActiveSite(active, formerReplica));
        });
  }

  private void thawReplicaThenLoseActiveSite(SimServer active, SimServer formerReplica) {
    SimSite replicaSite = world.sites[formerReplica.site];
    boolean unwatched = formerReplica.site != active.site && random.oneIn(2);
    if (unwatched) {
      replicaSite.freeze();
      world.time.after(3_000 * MS, replicaSite::thaw);
    }
    withActiveAndSemiSyncReplica(
        (writer, currentReplica) -> {
          if (currentReplica.site != formerReplica.site && currentReplica.site != writer.site) {
            world.net.degrade(currentReplica.site, 1_000, 0);
            world.time.after(3_000 * MS, () -> world.net.degrade(currentReplica.site, 0, 0));
          }
        });
    thaw(formerReplica);
    world.time.after(random.nanosBetweenMillis(0, 2_500), () -> cutPower(world.sites[active.site]));
  }

  /**
   * Freezes the ACTIVE server and resumes it at about the time when a local replica is promoted.
   */
  private void freezeActiveUntilLocalFailover() {
    withActiveAndSemiSyncReplica(
        (active, semiSyncReplica) -> {
          freeze(active);
          long fencedAfterNanos = 3_500 * MS + world.deployment.timing().deadManWorstCaseNanos();
          world.time.after(
              fencedAfterNanos + random.nanosBetweenMillis(-1_000, 1_000), () -> thaw(active));
        });
  }

  // Processes

  private void killNode() {
    SimSite s = randomSite();
    boolean hostLost = random.oneIn(4);
    logFault(hostLost ? "host of node lost" : "kill node", s.name());
    s.kill(hostLost);
    world.time.after(randomDurationNanos(), () -> restart(s));
  }

  /**
   * Starts a stopped node, occasionally with an empty disk. Retries every second while the site is
   * deliberately kept down.
   */
  void restart(SimSite s) {
    if (s.keptDown) {
      world.time.after(1_000 * MS, () -> restart(s));
    } else if (!s.running) {
      // A quorum survives the loss of only one disk at a time.
      boolean empty =
          !world.faultsEnded
              && random.oneIn(8)
              && canSurviveDiskLoss(s)
              && !hasServerWithMissingRows(s);
      logFault(empty ? "start node without its disk" : "start node", s.name());
      s.boot(false, empty);
    }
  }

  /** Returns whether a server at the site lacks rows, which only the node's disk records. */
  private boolean hasServerWithMissingRows(SimSite site) {
    return world.serversAt(site).stream().anyMatch(SimServer::lacksRows);
  }

  /** Returns whether the other sites can restore the lease state if this site loses its disk. */
  private boolean canSurviveDiskLoss(SimSite s) {
    if (world.voters.stream().anyMatch(o -> o != s && !o.canVote())) {
      return false;
    }
    return world.pair == null
        ? world.sites.length > 1
        : world.pair.isFullyCaughtUp(world.sites[1 - s.index]);
  }

  /** Restarts a node, preferring ACTIVE sites because only they have leases to keep. */
  private void plannedRestart() {
    SimSite s = randomSite();
    for (SimSite candidate : world.sites) {
      if (random.oneIn(2) && world.services.stream().anyMatch(candidate::isActiveFor)) {
        s = candidate;
      }
    }
    boolean forceExit = random.oneIn(2);
    logFault(forceExit ? "SIGTERM for node" : "planned restart of node", s.name());
    s.restart.request(random.nanosBetweenMillis(2_000, 20_000), randomDurationNanos(), forceExit);
  }

  private void freezeNode() {
    SimSite s = randomSite();
    logFault("freeze node", s.name());
    s.freeze();
    world.time.after(
        randomDurationNanos(),
        () -> {
          if (s.frozen) {
            logFault("thaw node", s.name());
            s.thaw();
          }
        });
  }

  /**
   * Freezes and isolates a site, so that it reads its queued views long after the ACTIVE site sent
   * them.
   */
  void delayViewsAtFrozenSite() {
    SimServer active = random.pick(world.services).writer().orElseGet(this::randomServer);
    SimSite lost = world.sites[active.site];
    SimSite sleeper = world.sites[(lost.index + 1) % world.deployment.dataSites()];
    logFault("freeze, then isolate", sleeper.id);
    sleeper.freeze();
    world.time.after(
        2_000 * MS,
        () -> changeLinks(() -> world.net.cutBothDirections(lost.index, sleeper.index, true)));
    world.time.after(
        18_000 * MS,
        () -> {
          logFault("isolate, and thaw the other site:", lost.id);
          changeLinks(() -> world.net.isolate(lost.index, true));
          sleeper.thaw();
        });
    world.time.after(
        34_000 * MS,
        () -> {
          changeLinks(() -> world.net.cutBothDirections(lost.index, sleeper.index, false));
          changeLinks(() -> world.net.isolate(lost.index, false));
        });
  }

  /** Cuts the power of a random site, including its servers. */
  private void cutPower() {
    cutPower(randomSite());
  }

  void cutPower(SimSite s) {
    logFault("power lost at", s.id);
    world.nodesAt(s).forEach(node -> node.kill(true));
    world.serversAt(s).forEach(server -> crashFor(server, this::randomDurationNanos));
    world.nodesAt(s).forEach(node -> world.time.after(randomDurationNanos(), () -> restart(node)));
  }

  private void killEverything() {
    world.log("FAULT kill everything");
    for (SimSite s : world.nodes) {
      s.kill(random.oneIn(2));
      world.time.after(random.nanosBetweenMillis(500, 4000), () -> restart(s));
    }
    world.servers().forEach(s -> crashFor(s, () -> random.nanosBetweenMillis(500, 4000)));
  }

  // Failsafe mode

  /** Kills or freezes the ACTIVE site's node for longer than its lease. */
  private void stopActiveNode() {
    SimSite s =
        world.sites[random.pick(world.services).writer().orElseGet(this::randomServer).site];
    long durationNanos = random.nanosBetweenMillis(5_000, 30_000);
    if (random.oneIn(3)) {
      logFault("freeze node", s.name());
      s.freeze();
      world.time.after(durationNanos, s::thaw);
    } else {
      logFault("kill node", s.name());
      s.kill(random.oneIn(2));
      world.time.after(durationNanos, () -> restart(s));
    }
  }

  private void killSeveralNodes() {
    for (SimSite s : world.nodes) {
      if (!random.oneIn(3)) {
        logFault("kill node", s.name());
        s.kill(random.oneIn(4));
        world.time.after(random.nanosBetweenMillis(2_000, 30_000), () -> restart(s));
      }
    }
  }

  /** Makes the server unreachable for all nodes, while it keeps its clients and replicas. */
  void dropMpp(SimServer s) {
    logFault("a firewall drops MPP's packets at", s.address);
    s.dropsMpp = true;
    s.breakLockSessions();
  }

  private void dropMppTemporarily() {
    SimServer s = randomServer();
    dropMpp(s);
    world.time.after(random.nanosBetweenMillis(2_000, 30_000), () -> s.dropsMpp = false);
  }

  private void turnFailsafeOffTemporarily() {
    world.log("COMMAND failsafe: false");
    world.configureFailsafe(false);
    world.time.after(randomDurationNanos(), () -> world.configureFailsafe(true));
  }

  // Links

  void changeLinks(Runnable change) {
    world.catchUpServices();
    change.run();
    world.leaseStore.onTopologyChanged();
  }

  /** Cuts or restores the site's uplink, which also carries its traffic to the witnesses. */
  void setUplinkDown(SimSite site, boolean down) {
    logFault(down ? "uplink lost at" : "uplink restored at", site.id);
    changeLinks(
        () -> {
          world.uplinks.setUplinkDown(site.index, down);
          for (int witness = world.deployment.dataSites();
              witness < world.sites.length;
              witness++) {
            world.net.cutBothDirections(site.index, witness, down);
          }
        });
  }

  /**
   * Cuts or restores the private link that carries the site's traffic to the other sites with
   * servers.
   */
  void setPrivateLinkDown(SimSite site, boolean down) {
    logFault(down ? "private link lost at" : "private link restored at", site.id);
    changeLinks(
        () -> {
          for (int other = 0; other < world.deployment.dataSites(); other++) {
            world.net.cutBothDirections(site.index, other, down);
          }
        });
  }

  /** Makes about half of all further faults failures of an uplink or a private link. */
  void addSiteNetworkFaults() {
    for (int i = enabledFaults.size() / 3; i > 0; i--) {
      enabledFaults.add(() -> failTemporarily(this::setUplinkDown));
      enabledFaults.add(() -> failTemporarily(this::setUplinkDown));
      enabledFaults.add(() -> failTemporarily(this::setPrivateLinkDown));
    }
  }

  private void failTemporarily(BiConsumer<SimSite, Boolean> setDown) {
    SimSite site = world.sites[random.nextInt(world.deployment.dataSites())];
    world.exercised.add(Feature.UPLINK_FAULTS);
    setDown.accept(site, true);
    world.time.after(random.nanosBetweenMillis(2_000, 30_000), () -> setDown.accept(site, false));
  }

  /** Cuts all links of a random site for a random duration. */
  private void isolate() {
    SimSite s = randomSite();
    logFault("isolate", s.id);
    changeLinks(() -> world.net.isolate(s.index, true));
    world.time.after(
        randomDurationNanos(),
        () -> {
          logFault("rejoin", s.id);
          changeLinks(() -> world.net.isolate(s.index, false));
        });
  }

  /** Calls {@code change} with true now and with false after a random duration. */
  private void changeLinksTemporarily(Consumer<Boolean> change) {
    changeLinks(() -> change.accept(true));
    world.time.after(randomDurationNanos(), () -> changeLinks(() -> change.accept(false)));
  }

  private void cutLink() {
    SimSite a = randomSite();
    SimSite b = randomSite();
    logFault("cut " + a.id + " -", b.id);
    changeLinksTemporarily(on -> world.net.cutBothDirections(a.index, b.index, on));
  }

  private void cutLinksOneWay() {
    SimSite a = randomSite();
    SimSite b = randomSite();
    boolean toAllSites = random.oneIn(2);
    logFault("one-way packet loss from " + a.id + " at", toAllSites ? "anybody" : b.id);
    List<SimSite> receivers = toAllSites ? List.of(world.sites) : List.of(b);
    changeLinksTemporarily(on -> receivers.forEach(to -> world.net.cut(a.index, to.index, on)));
  }

  /** Repeatedly cuts and restores one link or all links of a random site. */
  private void flap() {
    SimSite a = randomSite();
    boolean allLinks = random.oneIn(2);
    SimSite b = randomSite();
    logFault("flapping link of", a.id);
    Consumer<Boolean> change =
        allLinks
            ? on -> world.net.isolate(a.index, on)
            : on -> world.net.cutBothDirections(a.index, b.index, on);
    flap(change, 2 * (2 + random.nextInt(10)));
  }

  /** Alternately cuts and restores a link, {@code changes} times in total. */
  private void flap(Consumer<Boolean> change, int changes) {
    if (changes > 0) {
      changeLinks(() -> change.accept(changes % 2 == 0));
      world.time.after(random.nanosBetweenMillis(50, 2500), () -> flap(change, changes - 1));
    }
  }

  private void slowLinks() {
    SimSite s = randomSite();
    logFault("slow network at", s.id);
    world.net.degrade(s.index, 200 + random.nextInt(3000), 0);
    world.time.after(randomDurationNanos() * 2, () -> world.net.degrade(s.index, 0, 0));
  }

  private void lossyLinks() {
    SimSite s = randomSite();
    logFault("lossy network at", s.id);
    world.net.degrade(s.index, random.nextInt(300), 2 + random.nextInt(5));
    world.time.after(randomDurationNanos() * 2, () -> world.net.degrade(s.index, 0, 0));
  }

  // Lease store

  private void slowLeaseStoreReplica() {
    SimSite s = randomSite();
    logFault("slow lease store replica at", s.id);
    s.applyLagNanos = random.nanosBetweenMillis(200, 9000);
    world.time.after(randomDurationNanos() * 2, () -> s.applyLagNanos = 0);
  }

  private void changeLeader() {
    SimSite s = randomSite();
    logFault("Raft leadership requested by", s.id);
    world.leaseStore.requestLeadership(s);
  }

  // Permanent faults and healing

  /** Cuts about half of one site's links and one further random link. */
  void cutLinksPermanently() {
    SimSite a = randomSite();
    Stream.of(world.sites).filter(_ -> random.oneIn(2)).forEach(b -> cutLinksPermanently(a, b));
    cutLinksPermanently(randomSite(), randomSite());
  }

  private void cutLinksPermanently(SimSite a, SimSite b) {
    logFault("permanent partition " + a.id + " -", b.id);
    changeLinks(() -> world.net.cutBothDirections(a.index, b.index, true));
  }

  /** Destroys a server or a site, with a bias towards the writable server. */
  void loseServerOrSitePermanently() {
    SimServer s = randomServer();
    if (random.oneIn(3)) {
      world.log("LOST " + s.address);
      crash(s);
    } else {
      loseSite(random.oneIn(3) ? randomSite() : world.sites[s.site], true);
    }
  }

  /**
   * Kills the site's MPP hosts and prevents their restart.
   *
   * @param withServers whether the site's database servers crash too
   */
  void loseSite(SimSite site, boolean withServers) {
    world.log("LOST " + site.id);
    for (SimSite node : world.nodesAt(site)) {
      node.keptDown = true;
      node.kill(true);
    }
    if (withServers) {
      world.serversAt(site).forEach(this::crash);
    }
  }

  /** Restores all nodes and servers immediately. The remaining faults expire within a minute. */
  void heal() {
    world.log("FAULT HEAL");
    world.faultsEnded = true;
    for (SimSite s : world.nodes) {
      s.applyLagNanos = 0;
      s.thaw();
      if (!s.running) {
        s.keptDown = false;
        s.boot(false, false);
      }
    }
    for (SimServer s : world.servers()) {
      thaw(s);
      boot(s);
      s.setUnknownReplica(false);
    }
    world.leaseStore.onTopologyChanged();
  }
}
