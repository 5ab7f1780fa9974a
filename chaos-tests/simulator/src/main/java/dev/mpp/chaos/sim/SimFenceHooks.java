package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.settings.FenceHookPolicy;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates an operator's fence hooks and the verification that follows them, as the daemon's
 * {@code FenceHookRunner} performs it (R33). A hook works out of band, so partitions do not stop
 * it, and its effect does not depend on the node that started it. Simulation thread only.
 */
final class SimFenceHooks {
  private static final long MS = SimWorld.MS;
  private static final long VERIFY_TIMEOUT_NANOS = 1_500 * MS;

  /** What a hook does to the server. */
  enum Effect {
    /** Kills the process, so that the host refuses connections. */
    KILL,
    /** Powers the host off, so that nothing answers. */
    POWER_OFF,
    /** Restarts the server, possibly before MPP verifies the fence. */
    RESTART,
    /** Disables the switch port of a server that keeps running. */
    DISCONNECT
  }

  /** How one run of a hook ends. */
  enum Run {
    /** Takes effect and exits with 0 within a second. */
    SUCCEEDS,
    /** Takes effect and exits with 0 at any time before the deadline. */
    SUCCEEDS_SLOWLY,
    FAILS,
    FAILS_AFTER_EFFECT,
    /** Is killed at its deadline. Its request may still take effect seconds later. */
    TIMES_OUT,
    /** Exits with 0 without any effect. */
    DOES_NOTHING,
    /** Exits with 0, and takes effect seconds later. */
    ACTS_LATE
  }

  private final SimWorld world;
  private final SimRandom random;
  private final long deadlineNanos;

  final FenceHookPolicy policy;

  /** The setting of the hook that runs after a failed fence. Other hooks never have it. */
  boolean unreachableIsFenced;

  /** Replaces the random choice for the hook that runs after a failed fence. */
  @Nullable Run scriptedRun;

  @Nullable Effect scriptedEffect;

  SimFenceHooks(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("fence hooks");
    policy = new FenceHookPolicy(true, random.oneIn(3));
    unreachableIsFenced = random.oneIn(2);
    deadlineNanos = random.pick(List.of(2_000, 10_000, 20_000)) * MS;
  }

  /** Starts a hook, and reports its result to the node unless that process exits first. */
  void run(SimSite node, SiteCommand.RunFenceHooks request) {
    SimServer server = world.server(request.server());
    boolean trusted = unreachableIsFenced && request.fenceFailed();
    Run run = chooseRun(request.fenceFailed(), trusted);
    Effect effect = scriptedEffect != null ? scriptedEffect : random.pick(List.of(Effect.values()));
    world.log(
        "HOOK of %s for %s: %s, %s%s"
            .formatted(
                node.name(),
                server.address,
                run,
                effect,
                trusted ? ", unreachable-is-fenced" : ""));
    long durationNanos =
        switch (run) {
          case SUCCEEDS_SLOWLY -> (long) (random.nextDouble() * deadlineNanos);
          case TIMES_OUT -> deadlineNanos;
          default -> random.nanosBetweenMillis(5, world.faultsEnded ? 200 : 1_000);
        };
    switch (run) {
      case SUCCEEDS, FAILS_AFTER_EFFECT ->
          world.time.after(durationNanos, () -> apply(effect, server));
      case SUCCEEDS_SLOWLY -> applyUnlessFaultsEnded(durationNanos, effect, server);
      case TIMES_OUT ->
          applyUnlessFaultsEnded(
              random.nanosBetweenMillis(0, deadlineNanos / MS + 15_000), effect, server);
      case ACTS_LATE ->
          applyUnlessFaultsEnded(
              durationNanos + random.nanosBetweenMillis(0, 15_000), effect, server);
      case FAILS, DOES_NOTHING -> {}
    }
    Consumer<FenceOutcome> report =
        outcome ->
            node.dispatch(
                new SiteEvent.HookDone(
                    request.service(), server.address, request.commandId(), outcome, "sim"));
    node.after(
        durationNanos,
        () -> {
          if (!exitsWithZero(run)) {
            report.accept(FenceOutcome.FAILED);
          } else if (world.bugs.isEnabled(InjectedBug.HOOK_UNVERIFIED)) {
            report.accept(FenceOutcome.FENCED);
          } else {
            node.whenAwake(() -> verify(node, server, trusted, report));
          }
        });
  }

  /**
   * Draws the course of one run. Once the faults have ended, hooks are prompt and leave a server
   * alone that MPP has fenced, because the finales expect no unrelated crash.
   *
   * @param trusted whether the hook must not exit with 0 before it has taken effect (A16)
   */
  private Run chooseRun(boolean fenceFailed, boolean trusted) {
    if (!fenceFailed && (world.faultsEnded || scriptedRun != null || random.oneIn(2))) {
      return Run.DOES_NOTHING;
    }
    if (scriptedRun != null) {
      return scriptedRun;
    }
    Run run =
        random.pick(
            world.faultsEnded
                ? List.of(Run.SUCCEEDS, Run.FAILS, Run.DOES_NOTHING)
                : List.of(Run.values()));
    return trusted && (run == Run.DOES_NOTHING || run == Run.ACTS_LATE) ? Run.SUCCEEDS : run;
  }

  private boolean exitsWithZero(Run run) {
    return switch (run) {
      case SUCCEEDS, DOES_NOTHING, ACTS_LATE -> true;
      case SUCCEEDS_SLOWLY -> !world.faultsEnded;
      case FAILS, FAILS_AFTER_EFFECT, TIMES_OUT -> false;
    };
  }

  private void applyUnlessFaultsEnded(long delayNanos, Effect effect, SimServer server) {
    world.time.after(
        delayNanos,
        () -> {
          if (!world.faultsEnded) {
            apply(effect, server);
          }
        });
  }

  /** Cuts the server off, whatever its role is by now, and schedules its return. */
  private void apply(Effect effect, SimServer server) {
    if (!server.up) {
      return;
    }
    world.faults.logFault("a hook applies " + effect + " to", server.address);
    long outageNanos =
        effect == Effect.RESTART
            ? random.nanosBetweenMillis(100, 1_500)
            : random.nanosBetweenMillis(1_000, 15_000);
    if (effect == Effect.DISCONNECT) {
      server.disconnect();
      world.time.after(outageNanos, () -> world.faults.thaw(server));
    } else {
      world.faults.crashFor(server, () -> outageNanos);
      server.poweredOff = effect == Effect.POWER_OFF;
    }
  }

  /** Fences the server once more and reports what that shows. */
  private void verify(
      SimSite node, SimServer server, boolean trusted, Consumer<FenceOutcome> report) {
    node.after(
        random.nanosBetweenMillis(1, 160),
        () -> {
          if (isSilent(node, server) || server.frozen) {
            // The host of a frozen process still answers the probe.
            node.after(
                VERIFY_TIMEOUT_NANOS,
                () ->
                    report.accept(
                        trusted && isSilent(node, server)
                            ? FenceOutcome.FENCED
                            : FenceOutcome.FAILED));
          } else if (!server.up || server.rejectsMpp) {
            report.accept(FenceOutcome.DOWN);
          } else {
            server.fence();
            report.accept(server.readOnly ? FenceOutcome.FENCED : FenceOutcome.FAILED);
          }
        });
  }

  private boolean isSilent(SimSite node, SimServer server) {
    return server.isDisconnected()
        || node.losesPacketsTo(server)
        || !world.net.canConnect(node.index, server.site);
  }
}
