package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.RepeatingTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * A fault that lasts until it is healed. The deployment itself restores cut links and killed or
 * frozen processes.
 *
 * @param description a short text that names the target
 * @param disconnectedSites sites that lose contact with the quorum or each other, whose catch-up is
 *     timed
 * @param setUp a harmless preparation step
 * @param inject returns once the fault is in effect
 * @param heal undoes what {@link Deployment#heal} does not
 */
public record InjectedFault(
    String description,
    List<LabSite> disconnectedSites,
    Runnable setUp,
    Runnable inject,
    Runnable heal) {
  private static final Runnable NO_OP = () -> {};

  public InjectedFault(String description, Runnable inject, Runnable heal) {
    this(description, List.of(), NO_OP, inject, heal);
  }

  public InjectedFault(String description, List<LabSite> disconnectedSites, Runnable inject) {
    this(description, disconnectedSites, NO_OP, inject, NO_OP);
  }

  public InjectedFault(String description, Runnable inject) {
    this(description, List.of(), inject);
  }

  /** Creates a fault whose injection returns the action that undoes it. */
  static InjectedFault untilHealed(String description, Supplier<Runnable> inject) {
    List<Runnable> undoActions = new ArrayList<>();
    return new InjectedFault(
        description, () -> undoActions.add(inject.get()), () -> undoActions.forEach(Runnable::run));
  }

  /** Creates a fault that repeats a step until it is healed. */
  public static InjectedFault repeated(String description, int intervalMillis, Runnable step) {
    return untilHealed(
        description,
        () -> new RepeatingTask("fault", Duration.ofMillis(intervalMillis), step)::close);
  }
}
