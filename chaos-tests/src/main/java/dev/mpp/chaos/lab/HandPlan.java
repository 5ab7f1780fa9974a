package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Family;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A random combination of what was done to replication by hand, what died, and what came back in
 * which order. What is not started again by it is started by whoever plays it. The same chances
 * give the same plan.
 */
record HandPlan(List<Step> steps) {

  /** A site by the role that it has when the run begins. */
  enum Side {
    ACTIVE,
    STANDBY;

    Side other() {
      return this == ACTIVE ? STANDBY : ACTIVE;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** One thing that happens in a run of {@code by-hand}. Durations are milliseconds. */
  sealed interface Step {

    /**
     * A reader of the standby holds a row that the ACTIVE changes: from then on the standby
     * receives and acknowledges, and applies nothing.
     */
    record HoldRow() implements Step {}

    /** Somebody types something at a server. */
    record Type(Hand hand, Side at) implements Step {}

    /** SIGKILL. */
    record Kill(Part part, Side at) implements Step {}

    /**
     * The process comes back.
     *
     * @param replicating the server's own file starts replication at boot
     */
    record Start(Part part, Side at, boolean replicating) implements Step {}

    record Pause(long millis) implements Step {}

    /** Until somebody takes writes, or nobody does for longer than a takeover takes. */
    record AwaitActive() implements Step {}

    /** In a few words. */
    default String describe() {
      return switch (this) {
        case HoldRow() -> "a reader holds a row";
        case Type(Hand hand, Side at) -> hand.label() + " at " + at;
        case Kill(Part part, Side at) -> "kill " + part + " of " + at;
        case Start(Part part, Side at, boolean replicating) ->
            "start " + part + " of " + at + (replicating ? ", replicating at boot" : "");
        case Pause(long millis) -> millis + " ms";
        case AwaitActive() -> "until somebody takes writes";
      };
    }
  }

  /**
   * @param family some things can be done to one of them only
   */
  static HandPlan of(RandomGenerator random, Family family) {
    return new Draw(random, family).plan();
  }

  String describe() {
    return steps.stream().map(Step::describe).collect(Collectors.joining("; "));
  }

  /** Whether a server may lack rows afterwards that no position shows. */
  boolean leavesOut() {
    return steps.stream()
        .anyMatch(
            step -> step instanceof Step.Type type && type.hand().kind == Hand.Kind.LEAVES_OUT);
  }

  /** Draws one plan. */
  private static final class Draw {
    private final RandomGenerator random;
    private final Family family;
    private final List<Step> steps = new ArrayList<>();

    Draw(RandomGenerator random, Family family) {
      this.random = random;
      this.family = family;
    }

    HandPlan plan() {
      boolean holds = oneIn(2);
      boolean first = oneIn(4);
      if (holds && first) {
        steps.add(new Step.HoldRow());
      }
      for (int i = random.nextInt(3); i > 0; i--) {
        type(Side.STANDBY);
      }
      if (oneIn(10)) {
        steps.add(new Step.Type(Hand.NOT_WAITING, Side.ACTIVE));
      }
      restarts();
      if (holds && !first) {
        steps.add(new Step.HoldRow());
      }
      pause();
      deaths();
      return new HandPlan(List.copyOf(steps));
    }

    private void type(Side at) {
      List<Hand> all = Hand.atStandby(family);
      steps.add(new Step.Type(all.get(random.nextInt(all.size())), at));
      pause();
    }

    /** Of one process, while everything else runs. MPP takes longest to start, so it is rarer. */
    private void restarts() {
      switch (random.nextInt(12)) {
        case 0 -> restart(Part.NODE, Side.STANDBY);
        case 1 -> restart(Part.NODE, Side.ACTIVE);
        case 2, 3 -> restart(Part.MYSQL, Side.STANDBY);
        default -> {}
      }
    }

    private void restart(Part part, Side at) {
      steps.add(new Step.Kill(part, at));
      steps.add(new Step.Start(part, at, part == Part.MYSQL && oneIn(2)));
      pause();
    }

    /** Every interval of MPP is met: a poll, a renewal, a lease. */
    private void pause() {
      switch (random.nextInt(4)) {
        case 0 -> {}
        case 1 -> steps.add(new Step.Pause(random.nextInt(300)));
        case 2 -> steps.add(new Step.Pause(random.nextInt(1_200)));
        default -> steps.add(new Step.Pause(1_500 + random.nextInt(1_500)));
      }
    }

    private void deaths() {
      switch (random.nextInt(16)) {
        case 0, 1, 2 -> one(List.of(Part.MYSQL), Side.ACTIVE);
        case 3 -> one(List.of(Part.NODE), Side.ACTIVE);
        case 4 -> one(List.of(Part.MYSQL, Part.NODE), Side.ACTIVE);
        case 5 -> one(List.of(Part.MYSQL), Side.STANDBY);
        case 6, 7, 8, 9, 10 -> both(List.of(Part.MYSQL), Side.ACTIVE);
        case 11, 12, 13, 14 -> both(List.of(Part.MYSQL), Side.STANDBY);
        default -> both(List.of(Part.MYSQL, Part.NODE), oneIn(2) ? Side.ACTIVE : Side.STANDBY);
      }
    }

    private void one(List<Part> parts, Side at) {
      kill(parts, at);
      if (oneIn(3)) {
        pause();
      } else {
        steps.add(new Step.AwaitActive());
      }
      start(parts, at);
      if (oneIn(3)) {
        type(at);
      }
    }

    private void both(List<Part> parts, Side first) {
      kill(parts, first);
      pause();
      kill(parts, first.other());
      Side back = oneIn(3) ? Side.ACTIVE : Side.STANDBY;
      start(parts, back);
      if (oneIn(3)) {
        type(back);
      }
      steps.add(new Step.AwaitActive());
      start(parts, back.other());
    }

    private void kill(List<Part> parts, Side at) {
      parts.forEach(part -> steps.add(new Step.Kill(part, at)));
    }

    private void start(List<Part> parts, Side at) {
      boolean replicating = oneIn(2);
      parts.forEach(part -> steps.add(new Step.Start(part, at, part == Part.MYSQL && replicating)));
    }

    private boolean oneIn(int count) {
      return random.nextInt(count) == 0;
    }
  }
}
