package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.SteppableClock;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Function;

/**
 * Steps of the sites' wall clocks before another fault. Only the lab's own processes see a step,
 * and a step is never undone.
 */
final class ClockFaults {
  /** After a step back, MPP needs this long to restart the dead-man event (assumption A12). */
  private static final Duration SETTLING_TIME = Duration.ofSeconds(10);

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);

  /** Smaller than every clock step that the scenario injects. */
  private static final long MIN_OFFSET_SECONDS = 300;

  private ClockFaults() {}

  /** Gives each site a clock for its node and its servers. Call before the lab starts. */
  static void installClocks(Lab lab) {
    for (LabSite site : lab.sites()) {
      SteppableClock clock = new SteppableClock(lab.folder().resolve("clock-" + site.label()));
      lab.node(site).useClock(clock);
      if (!site.witness()) {
        lab.servers(site).forEach(server -> server.useClock(clock));
      }
    }
  }

  /**
   * Steps the standby site's clock one way and all other clocks the other way, and then injects the
   * fault. The directions alternate between runs. A step back leads to before the server's start.
   */
  static Function<RunContext, InjectedFault> afterSteps(Function<RunContext, InjectedFault> next) {
    return scene -> {
      InjectedFault fault = next.apply(scene);
      boolean isStandbySetBack = scene.variantForRun(false, true);
      return new InjectedFault(
          "set the clock of %s %s and the others %s, then %s"
              .formatted(
                  scene.standby(),
                  isStandbySetBack ? "back" : "forward",
                  isStandbySetBack ? "forward" : "back",
                  fault.description()),
          fault.disconnectedSites(),
          () -> stepClocks(scene, isStandbySetBack),
          fault.inject(),
          fault.heal());
    };
  }

  private static void stepClocks(RunContext scene, boolean isStandbySetBack) {
    Lab lab = scene.localLab();
    for (LabSite site : lab.sites()) {
      step(lab, site, site.equals(scene.standby()) == isStandbySetBack);
    }
    Waits.pause(SETTLING_TIME);
    if (!Waits.await(READY_TIMEOUT, Trial.POLL_INTERVAL, () -> lab.notReadyReason().isEmpty())) {
      throw new LabException("no failover is possible after the clock steps: " + lab.describe());
    }
  }

  private static void step(Lab lab, LabSite site, boolean isBack) {
    SteppableClock clock = lab.node(site).clock().orElseThrow();
    if (isBack) {
      clock.stepBack();
    } else {
      clock.stepForward();
    }
    String offset =
        "(CAST(UNIX_TIMESTAMP() AS SIGNED) - %d)".formatted(Instant.now().getEpochSecond());
    String hasStepped = "SELECT %s%s > %d".formatted(isBack ? "-" : "", offset, MIN_OFFSET_SECONDS);
    if (!site.witness()
        && !Waits.await(
            READY_TIMEOUT,
            Trial.POLL_INTERVAL,
            () -> lab.server(site).queryReturns(hasStepped, "1"))) {
      throw new LabException("the server of " + site + " did not follow the clock step");
    }
  }

  /** Restarts the nodes of both data sites in turn, so that each server gets new connections. */
  static InjectedFault restartNodes(RunContext scene) {
    return new InjectedFault(
        "restart the nodes of %s and %s".formatted(scene.active(), scene.standby()),
        () -> {
          Lab lab = scene.localLab();
          lab.restartNode(scene.active());
          Waits.pause(SETTLING_TIME);
          lab.restartNode(scene.standby());
        });
  }
}
