package dev.mpp.chaos.applications;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ListedCase;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.lab.RunContext;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** A fault at the ACTIVE site, and the sites that it hides from the applications. */
enum ApplicationFault implements ListedCase {
  SWITCHOVER("planned switchover"),
  CRASH("SIGKILL to the ACTIVE server"),
  FROZEN_SERVER("SIGSTOP to the ACTIVE server"),
  PARTITION("for 25 s, the ACTIVE site and the applications reach no other site"),
  LOST_UPLINK("the ACTIVE site loses its uplink, over which the applications reach it"),
  LOST_SITE("all packets of the ACTIVE site are dropped"),
  LONG_PARTITION("like partition, but for 90 s"),
  SPLIT_SITES("the ACTIVE site reaches no other site, but the applications reach all sites"),
  LOST_UPLINK_INSIDE("the ACTIVE site loses its uplink, and the applications are inside that site"),
  KILL_MPP("SIGKILL to the ACTIVE site's node"),
  FREEZE_MPP("SIGSTOP to the ACTIVE site's node"),
  RESTART_MPP("planned restart of the ACTIVE site's node");

  private final String description;

  ApplicationFault(String description) {
    this.description = description;
  }

  @Override
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  @Override
  public String description() {
    return description;
  }

  @Override
  public String expectedOutcome() {
    return movesRole()
        ? "through the router, no exit, hang, read-only error or lost value, and pools pause at"
            + " most 1 s longer than the server"
        : "no operation of any application fails";
  }

  boolean movesRole() {
    return this != KILL_MPP && this != FREEZE_MPP && this != RESTART_MPP;
  }

  /** Returns how long the fault lasts even if the outcome is known earlier. */
  Duration minDuration() {
    return switch (this) {
      // Longer than the router believes one warning.
      case PARTITION -> Duration.ofSeconds(25);
      // Longer than the router holds a login.
      case LONG_PARTITION -> Duration.ofSeconds(90);
      // Twice the lease.
      case KILL_MPP, FREEZE_MPP, RESTART_MPP -> Duration.ofSeconds(12);
      default -> Duration.ZERO;
    };
  }

  /** Returns the sites that the applications cannot reach while the fault lasts. */
  List<LabSite> hiddenSites(RunContext scene) {
    return switch (this) {
      case PARTITION, LONG_PARTITION -> List.of(scene.standby(), scene.witness(0));
      case LOST_UPLINK, LOST_SITE -> List.of(scene.active());
      case LOST_UPLINK_INSIDE -> List.of(scene.witness(0));
      default -> List.of();
    };
  }

  /** Injects the fault, and returns once it is in effect. */
  void inject(RunContext scene, ApplicationHost host) {
    Lab lab = scene.localLab();
    LabSite active = scene.active();
    switch (this) {
      case SWITCHOVER -> lab.switchover(scene.standby());
      case CRASH -> lab.control(Action.KILL, ProcessKind.MYSQL, active);
      case FROZEN_SERVER -> lab.control(Action.FREEZE, ProcessKind.MYSQL, active);
      case PARTITION, LONG_PARTITION, SPLIT_SITES ->
          cut(scene, host, () -> lab.partitionFromSites(active));
      case LOST_UPLINK, LOST_UPLINK_INSIDE -> cut(scene, host, () -> lab.cutUplink(active));
      case LOST_SITE -> cut(scene, host, () -> lab.isolate(active));
      case KILL_MPP -> lab.control(Action.KILL, ProcessKind.NODE, active);
      case FREEZE_MPP -> lab.control(Action.FREEZE, ProcessKind.NODE, active);
      case RESTART_MPP -> lab.restartNode(active);
    }
  }

  private void cut(RunContext scene, ApplicationHost host, Runnable cutSite) {
    host.lab()
        .links()
        .cutAtOnce(
            () -> {
              cutSite.run();
              hiddenSites(scene).forEach(host::cutFrom);
            });
  }
}
