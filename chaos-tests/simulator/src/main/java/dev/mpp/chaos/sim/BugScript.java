package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Fixed fault schedules for the injected bugs that random faults rarely expose. A script starts
 * from a healthy deployment; the seed still decides delays and sizes. Simulation thread only.
 */
final class BugScript {
  private static final long MS = SimWorld.MS;

  private final SimWorld world;
  private final SimRandom random;
  private final SimServer active;
  private final SimSite activeSite;
  private final SimSite otherSite;

  BugScript(SimWorld world, SimServer active) {
    this.world = world;
    this.random = world.randomStream("script");
    this.active = active;
    this.activeSite = world.sites[active.site];
    this.otherSite = world.sites[(active.site + 1) % world.deployment.dataSites()];
  }

  /** Returns the bug's script, or empty if random faults expose the bug quickly. */
  static Optional<Consumer<BugScript>> find(InjectedBug bug) {
    return Optional.ofNullable(
        switch (bug) {
          case DEAD_MAN_LIES, CLOCK_SET_BACK, PERMIT_WITHOUT_ACK ->
              BugScript::killAndIsolateActiveNode;
          case PERMIT_FROM_ACK_TIME -> BugScript::isolateWhileAckIsDelayed;
          case PERMIT_FROM_ANY_REPLICA -> BugScript::isolateWithUnknownReplica;
          case PERMIT_FROM_COMPLETED_COMMIT -> BugScript::isolateAndKillHeartbeats;
          case ENABLED_BEFORE_RECORD -> BugScript::killNodeAtFirstPermit;
          case RECORD_REMOVED_EARLY -> BugScript::killNodeAfterFailsafeIsTurnedOff;
          case PERMIT_IGNORED -> BugScript::killNodeBehindFirewall;
          case RELEASE_IS_FENCE -> BugScript::failServerBehindFirewall;
          case UNVERIFIED_FORCED_TAKEOVER -> BugScript::forceTakeoverAtThirdSite;
          case STOP_BEFORE_FENCE -> BugScript::loseActiveNode;
          case UNLOGGED_UNSEEN -> BugScript::loseBinlogWithoutNode;
          case TRUNCATION_UNSEEN -> BugScript::restartActiveDuringBacklog;
          case LAN_TAKEOVER -> BugScript::isolateSiteWhoseLanIsCut;
          case HOOK_UNVERIFIED, HOOK_LIES -> BugScript::runHookBehindFirewall;
          case LONG_TOLERANCE -> BugScript::isolateDuringPlannedRestart;
          case UNCONDITIONAL_PROMOTION -> BugScript::killNodeDuringPromotion;
          case PAUSE_IGNORED -> BugScript::crashActiveDuringPause;
          case OLDER_UNSEEN -> BugScript::restoreBackupOnOnlyServer;
          case PAIR_FALSE_EVIDENCE -> BugScript::partitionPair;
          case PAIR_FALSE_WORD -> BugScript::forceTakeoverDuringPartition;
          case PAIR_NO_REACH, PAIR_DESERTS, PAIR_HASTY -> BugScript::cutLinkAndUplink;
          case COUNT_FROM_APPLY -> BugScript::isolateLeaderThatAppliesLate;
          case UNDATED_VIEWS -> script -> script.world.faults.delayViewsAtFrozenSite();
          case IO_THREAD_CONTINUES -> BugScript::resumeActiveDuringLocalFailover;
          case STALL_DISABLES_SEMI_SYNC ->
              script -> script.active.hangDisk(28_000 * MS, SimServer.Stall.HUNG_WITH_FENCE);
          case DISTANT_ACKS_STAY ->
              script ->
                  new SimRegionScenarios(script.world, script.active.service)
                      .loseSemiSyncReplica(script.active);
          case REUSED_GTIDS ->
              script ->
                  new SimDurabilityFaults(script.world).restartActiveBeforeReplicas(script.active);
          case RESTART_WRITES_UNSEEN -> BugScript::writeAfterRestartDuringPause;
          case UNKNOWN_IS_OUTAGE, STALE_PROMISE, NEEDLESS_UNKNOWN, STALE_READINESS ->
              BugScript::isolateStandbySite;
          case STALE_WRITER -> BugScript::crashSettledActive;
          case ENDLESS_WAIT -> BugScript::crashActiveAndStayPaused;
          default -> null;
        });
  }

  private void loseActiveNode() {
    var _ =
        new SimNodeOutages(world, active)
            .run(SimNodeOutages.Outage.ACTIVE_NODE_LOST, SimNodeOutages.Complication.NONE);
  }

  private void loseBinlogWithoutNode() {
    activeSite.kill(true);
    world.advance(3_000 * MS);
    active.loseBinlogUnattended();
  }

  private void restartActiveDuringBacklog() {
    active.service.servers.stream()
        .filter(server -> server != active)
        .forEach(server -> server.startLargeTransaction(40_000 * MS));
    world.advance(3_000 * MS);
    crashBeforeAckArrives();
    world.advance(2_000 * MS);
    world.faults.boot(active);
  }

  /**
   * Crashes the ACTIVE server while a replica has received a commit that still waits for its ACK.
   * The server truncates that commit when it restarts.
   */
  void crashBeforeAckArrives() {
    advanceUntil(
        () -> {
          active.service.catchUp();
          return active.service.servers.stream()
              .anyMatch(server -> server != active && server.log.total() > active.acked);
        });
    world.faults.crash(active);
  }

  /**
   * An administrator's writes take the GTIDs that a crash has truncated. The pause makes MPP
   * promote the same server again, and a second crash then tests whether a replica takes over
   * without them.
   */
  void writeAfterRestartDuringPause() {
    SimOperator operator = new SimOperator(world);
    operator.pause(activeSite, active.service, true);
    world.advance(2_000 * MS);
    crashBeforeAckArrives();
    world.advance(random.nanosBetweenMillis(500, 8_000));
    world.faults.boot(active);
    active.writeAfterRestart(1 + random.nextInt(4));
    world.advance(30_000 * MS + world.deployment.holdDownNanos());
    operator.pause(activeSite, active.service, false);
    world.advance(30_000 * MS);
    world.faults.crashFor(active, () -> 20_000 * MS);
    world.advance(30_000 * MS);
  }

  private void killAndIsolateActiveNode() {
    activeSite.kill(true);
    isolate(activeSite);
  }

  /** The replica receives a heartbeat just before the cut, and its ACK takes seconds. */
  private void isolateWhileAckIsDelayed() {
    activeSite.kill(true);
    world.advance(10_000 * MS);
    advanceUntil(() -> !active.failsafe.hasWaitingHeartbeat());
    active.failsafe.ackDelayNanos = 1_700 * MS;
    advanceUntil(active.failsafe::hasWaitingHeartbeat);
    advanceUntil(() -> !active.failsafe.hasWaitingHeartbeat());
    active.failsafe.ackDelayNanos = 2_700 * MS;
    advanceUntil(active.failsafe::hasWaitingHeartbeat);
    world.advance(200 * MS);
    isolate(activeSite);
  }

  private void isolateWithUnknownReplica() {
    killAndIsolateActiveNode();
    active.setUnknownReplica(true);
  }

  private void isolateAndKillHeartbeats() {
    killAndIsolateActiveNode();
    for (int i = 0; i < 40; i++) {
      world.advance(500 * MS);
      active.failsafe.killWaitingHeartbeat();
    }
  }

  private void killNodeAtFirstPermit() {
    world.configureFailsafe(false);
    world.advance(10_000 * MS);
    world.configureFailsafe(true);
    advanceUntil(active.failsafe::hasPermit);
    killNodeBehindFirewall();
  }

  private void killNodeAfterFailsafeIsTurnedOff() {
    world.configureFailsafe(false);
    world.advance(10_000 * MS);
    killNodeBehindFirewall();
  }

  /** No node can fence the ACTIVE server, whose replica stays connected. */
  private void killNodeBehindFirewall() {
    activeSite.kill(true);
    world.faults.dropMpp(active);
  }

  /** Cuts the ACTIVE server and its semi-sync replica off from all other sites. */
  private void forceTakeoverAtThirdSite() {
    SimServer replica =
        active.service.servers.stream()
            .filter(s -> s.sendsAcksTo(active))
            .findFirst()
            .orElse(active);
    List<SimSite> majority =
        Stream.of(world.sites)
            .filter(site -> site.index != active.site && site.index != replica.site)
            .toList();
    SimSite third = majority.getFirst();
    if (!third.hasPoolFor(active.service)) {
      return;
    }
    for (SimSite site : majority) {
      world.faults.changeLinks(
          () -> {
            world.net.cutBothDirections(site.index, active.site, true);
            world.net.cutBothDirections(site.index, replica.site, true);
          });
    }
    world.advance(20_000 * MS);
    if (!world.bugs.isEnabled(InjectedBug.UNVERIFIED_FORCED_TAKEOVER)) {
      world.faults.crash(random.oneIn(2) ? active : replica);
    }
    if (third.requestTakeover(active.service.name, "one of the two servers is down")) {
      world.checker.recordLossAccepted(active.service.index, third.index);
    }
  }

  private void isolateSiteWhoseLanIsCut() {
    if (activeSite.hasStandby()) {
      new SimInstanceFaults(world).setPartitioned(activeSite, List.of(SimInstance.Cut.LAN), true);
      isolate(activeSite);
    }
  }

  /** Only a hook can stop the ACTIVE server before its permit ends. */
  private void runHookBehindFirewall() {
    SimFenceHooks hooks = Objects.requireNonNull(world.hooks);
    boolean lies = world.bugs.isEnabled(InjectedBug.HOOK_LIES);
    hooks.unreachableIsFenced = lies;
    hooks.scriptedRun = SimFenceHooks.Run.DOES_NOTHING;
    failServerBehindFirewall();
  }

  /** MPP would keep the server ACTIVE, because its replica still receives from it. */
  private void failServerBehindFirewall() {
    world.faults.dropMpp(active);
    new SimOperator(world).declareFailed(active);
  }

  private void advanceUntil(BooleanSupplier condition) {
    for (int millis = 0; millis < 20_000 && !condition.getAsBoolean(); millis++) {
      world.advance(MS);
    }
  }

  private void isolateDuringPlannedRestart() {
    activeSite.restart.request(5_000 * MS, 50_000 * MS, true);
    world.advance(2_000 * MS);
    isolate(activeSite);
  }

  private void killNodeDuringPromotion() {
    world.faults.crash(active);
    world.advance(2_000 * MS);
    otherSite.kill(true);
  }

  private void crashActiveDuringPause() {
    new SimOperator(world).pause(activeSite, active.service, true);
    world.advance(2_000 * MS);
    world.faults.crash(active);
    world.advance(15_000 * MS);
    new SimOperator(world).pause(activeSite, active.service, false);
  }

  private void crashActiveAndStayPaused() {
    new SimOperator(world).pause(activeSite, active.service, true);
    crashSettledActive();
  }

  private void crashSettledActive() {
    world.advance(VerdictChecker.SETTLING_NANOS);
    world.faults.crash(active);
  }

  private void isolateStandbySite() {
    world.advance(VerdictChecker.SETTLING_NANOS);
    isolate(otherSite);
  }

  private void restoreBackupOnOnlyServer() {
    world.serversAt(otherSite).forEach(world.faults::crash);
    world.advance(70_000 * MS);
    active.restoreBackup(60_000 * MS / world.deployment.writeIntervalNanos());
    active.notifyLockLost();
  }

  private void isolateLeaderThatAppliesLate() {
    world.leaseStore.requestLeadership(activeSite);
    world.advance(2_000 * MS);
    activeSite.applyLagNanos = random.nanosBetweenMillis(2_000, 4_000);
    world.advance(600 * MS);
    isolate(activeSite);
  }

  private void partitionPair() {
    isolate(activeSite);
    if (world.bugs.isEnabled(InjectedBug.PAIR_FALSE_EVIDENCE)) {
      world.uplinks.setIndependentPathDown(true);
    }
  }

  private void forceTakeoverDuringPartition() {
    isolate(activeSite);
    if (!world.bugs.isEnabled(InjectedBug.PAIR_FALSE_WORD)) {
      world.faults.loseSite(activeSite, true);
    }
    world.advance(20_000 * MS);
    otherSite.requestTakeover(active.service.name, "the other site is down");
  }

  private void cutLinkAndUplink() {
    isolate(activeSite);
    world.faults.setUplinkDown(activeSite, true);
  }

  private void resumeActiveDuringLocalFailover() {
    active.freeze();
    advanceUntil(() -> active.service.writer().isPresent());
    active.thaw();
  }

  private void isolate(SimSite site) {
    world.faults.logFault("isolate", site.id);
    world.faults.changeLinks(() -> world.net.isolate(site.index, true));
  }
}
