package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/** Injects faults during a planned switchover. */
final class SwitchoverFaults {
  private static final Duration PHASE_LIMIT = Duration.ofSeconds(45);
  private static final int MAX_DELAY_MILLIS = 400;

  /** The switchover's progress according to the data sites' journals (R7). */
  enum Phase {
    CATCH_UP("switchover (?:\\S+ )?(?:\\S+ -> )?CATCH_UP"),
    /** Requires a router, which only the runs that inject a fault in this phase register. */
    DRAIN_TRAFFIC("switchover \\S+ DRAIN_TRAFFIC —"),
    FENCE("switchover (?:\\S+ )?(?:\\S+ -> )?FENCE"),
    HANDOVER("switchover (?:\\S+ )?(?:\\S+ -> )?HANDOVER"),
    /** The target site claims the lease. */
    TAKE_OVER("claim \\S+ — the role was handed over to this site"),
    /**
     * The lease store records that the target is writable. The sites' acknowledgements are still
     * pending.
     */
    ACKNOWLEDGE("lease-store \\S+ ConfirmActive");

    private final Pattern line;

    Phase(String entry) {
      line = Pattern.compile("mpp\\.journal - \\S+ " + entry);
    }

    /** Returns whether this line of a node's log marks the start of the phase. */
    boolean isStartedBy(String text) {
      return line.matcher(text).find();
    }
  }

  private SwitchoverFaults() {}

  /**
   * Wraps a fault so that the first runs inject it at the start of each phase in turn, and later
   * runs at a random time in the first 0.4 s.
   */
  static InjectedFault duringSwitchover(RunContext scene, InjectedFault fault) {
    boolean atPhaseStart = scene.runIndex() < Phase.values().length;
    Phase phase = atPhaseStart ? Phase.values()[scene.runIndex()] : Phase.CATCH_UP;
    int delayMillis = atPhaseStart ? 0 : new Random(scene.seed()).nextInt(MAX_DELAY_MILLIS);
    List<ChildProcess> commands = new ArrayList<>();
    List<UnresponsiveRouter> routers = new ArrayList<>();
    Runnable startSwitchover =
        () -> {
          if (phase == Phase.DRAIN_TRAFFIC) {
            routers.add(new UnresponsiveRouter(scene.localLab(), scene.witness(0)));
          }
          startAndAwaitPhase(scene, phase, commands);
          Waits.pause(Duration.ofMillis(delayMillis));
        };
    String description = "%s at %s + %d ms".formatted(fault.description(), phase, delayMillis);
    return new InjectedFault(
        description,
        fault.disconnectedSites(),
        startSwitchover,
        fault.inject(),
        () -> {
          commands.forEach(ChildProcess::kill);
          routers.forEach(UnresponsiveRouter::close);
        });
  }

  /**
   * Requests a switchover at a witness and returns when the phase begins, leaving the command
   * running.
   */
  static void startAndAwaitPhase(RunContext scene, Phase phase, List<ChildProcess> commands) {
    Lab lab = scene.localLab();
    LabNode witness = lab.node(scene.witness(0));
    Path log = LabDirectory.write(witness.log().resolveSibling("switchover.log"), "");
    long startNanos = System.nanoTime();
    try (LogTailer journals = new LogTailer(lab.dataSites(), site -> lab.node(site).log())) {
      commands.add(
          witness.startCli(log, lab.topology().switchoverArguments(scene.standby(), "campaign")));
      if (journals
          .await(PHASE_LIMIT, startNanos, line -> phase.isStartedBy(line.text()))
          .isEmpty()) {
        throw new LabException("the switchover did not reach " + phase, LabDirectory.tail(log, 6));
      }
    }
  }
}
