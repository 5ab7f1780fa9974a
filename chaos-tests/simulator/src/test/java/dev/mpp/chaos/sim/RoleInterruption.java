package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.Feature;
import dev.mpp.chaos.sim.base.Scenario;
import dev.mpp.chaos.sim.base.SimDeployment;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.service.role.ServiceRole;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A short simulation that disturbs a site just as it enters a brief role. Faults at random times
 * need thousands of seeds to hit some of these moments. Single-threaded.
 */
final class RoleInterruption implements DecisionListener {
  private static final long MS = SimWorld.MS;
  private static final List<Class<? extends ServiceRole>> BRIEF_ROLES =
      List.of(
          ServiceRole.Claiming.class,
          ServiceRole.Choosing.class,
          ServiceRole.Promoting.class,
          ServiceRole.SwitchingOver.class,
          ServiceRole.SteppingDown.class);

  private final DecisionListener listener;
  private final SimRandom random;
  private final SimWorld world;
  private final SimService service;
  private final Class<? extends ServiceRole> awaitedRole;
  private boolean armed;

  RoleInterruption(int sites, long seed, DecisionListener listener) {
    this.listener = listener;
    random = new SimRandom(seed, "interruption");
    awaitedRole = random.pick(BRIEF_ROLES);
    Scenario scenario =
        Scenario.draw(
            seed,
            sites,
            Set.of(Feature.SHORT_TIMERS),
            Set.of(Feature.TWO_SERVICES, Feature.SERVER_PARTITIONS));
    world =
        new SimWorld(
            SimDeployment.of(scenario, BugSelection.NONE),
            scenario,
            BugSelection.NONE,
            null,
            true,
            this);
    service = world.services.getFirst();
  }

  /** Interrupts an adoption, a failover or a switchover, and returns the safety violations. */
  List<String> run() {
    if (world.scenario.has(Feature.ONBOARDING)) {
      new SimOnboarding(world).setUp();
    } else {
      world.advance(12_000 * MS);
      service.writer().ifPresent(active -> world.time.after(0, () -> startRoleChange(active)));
    }
    armed = true;
    world.advance(25_000 * MS);
    return world.checker.violations();
  }

  private void startRoleChange(SimServer active) {
    SimSite site = world.sites[active.site];
    switch (random.nextInt(7)) {
      case 0 -> world.faults.crash(active);
      case 1 -> active.fence();
      case 2 -> disturb(site);
      case 3 -> {
        // The switchover waits for its target, while the source promotes a server again.
        service.servers.stream()
            .filter(server -> server.site != site.index)
            .forEach(server -> server.startLargeTransaction(random.nanosBetweenMillis(0, 2_000)));
        requestSwitchover(site);
        site.dispatch(
            new SiteEvent.OperatorActivate(
                service.name, Optional.of(world.serversAt(site).getLast().address), "ann", ""));
      }
      case 4 -> {
        site.kill(false);
        world.serversAt(site).getLast().fenceExceptAdministrators();
        site.boot(false, false);
      }
      case 5 -> site.restart.request(5_000 * MS, random.nanosBetweenMillis(500, 8_000), true);
      default -> {
        requestSwitchover(site);
        world.time.after(random.nanosBetweenMillis(0, 100), () -> disturb(site));
      }
    }
  }

  @Override
  public void onStep(Step step) {
    listener.onStep(step);
    if (armed
        && !step.services().isEmpty()
        && step.controller().role(service.name).filter(awaitedRole::isInstance).isPresent()) {
      armed = false;
      world.time.after(
          random.oneIn(2) ? 0 : random.nanosBetweenMillis(0, 100),
          () -> disturb(world.sites[step.site()]));
    }
  }

  private void disturb(SimSite site) {
    long durationNanos = (long) (2 * random.nextDouble() * site.timing.durationNanos());
    switch (random.nextInt(10)) {
      case 0, 1 -> {
        site.freeze();
        world.time.after(durationNanos, site::thaw);
      }
      case 2 -> {
        world.faults.changeLinks(() -> world.net.isolate(site.index, true));
        world.time.after(
            durationNanos,
            () -> world.faults.changeLinks(() -> world.net.isolate(site.index, false)));
      }
      case 3 -> {
        site.applyLagNanos = durationNanos;
        world.time.after(durationNanos, () -> site.applyLagNanos = 0);
      }
      case 4 -> site.restart.request(5_000 * MS, durationNanos, true);
      case 5 -> requestSwitchover(site);
      case 6 -> site.dispatch(new SiteEvent.OperatorCancelSwitchover(service.name, "ann", ""));
      case 8 -> {
        if (world.pair == null) { // The leader sends a snapshot.
          site.dispatch(new SiteEvent.LeaseStoreRestored(world.leaseStore.replicaState(site)));
        }
      }
      case 7 -> service.writer().ifPresent(SimServer::fence);
      default -> world.faults.crashFor(random.pick(service.servers), () -> durationNanos);
    }
  }

  private void requestSwitchover(SimSite source) {
    new SimOperator(world)
        .switchover(
            source, service, world.sites[(source.index + 1) % world.deployment.dataSites()]);
  }
}
