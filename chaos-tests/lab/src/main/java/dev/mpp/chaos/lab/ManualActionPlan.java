package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabFlavor;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A random sequence of manual replication commands, process kills and restarts, determined by the
 * random seed. The runner restarts any process that the plan leaves down.
 */
record ManualActionPlan(List<Step> steps) {

  /** Identifies a site by its role at the start of the run. */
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

  /** One step of a run with manual changes. Durations are in milliseconds. */
  sealed interface Step {

    /**
     * Locks a row on the standby that the ACTIVE server then updates. The standby keeps receiving
     * and acknowledging but stops applying.
     */
    record HoldRow() implements Step {}

    /** Runs a manual action on a server. */
    record RunSql(ManualAction action, Side side) implements Step {}

    /** SIGKILL. */
    record Kill(ProcessKind part, Side side) implements Step {}

    /**
     * Restarts a process.
     *
     * @param replicating whether the server starts replication at boot
     */
    record Start(ProcessKind part, Side side, boolean replicating) implements Step {}

    record Pause(long millis) implements Step {}

    /** Waits until a server accepts writes or the takeover time has passed. */
    record AwaitActive() implements Step {}

    default String describe() {
      return switch (this) {
        case HoldRow() -> "a reader locks a row";
        case RunSql(ManualAction action, Side side) -> action.label() + " at " + side;
        case Kill(ProcessKind part, Side side) -> "kill " + part + " of " + side;
        case Start(ProcessKind part, Side side, boolean replicating) ->
            "start " + part + " of " + side + (replicating ? ", replicating at boot" : "");
        case Pause(long millis) -> millis + " ms";
        case AwaitActive() -> "until a server is writable";
      };
    }
  }

  /** Generates a plan from the actions that the flavor supports. */
  static ManualActionPlan generate(RandomGenerator random, LabFlavor flavor) {
    return new Generator(random, flavor).plan();
  }

  String describe() {
    return steps.stream().map(Step::describe).collect(Collectors.joining("; "));
  }

  /** Returns whether a server may end up lacking rows although its GTID position is complete. */
  boolean maySkipRows() {
    return steps.stream()
        .anyMatch(
            step ->
                step instanceof Step.RunSql runSql
                    && runSql.action().kind == ManualAction.Kind.MAY_SKIP_ROWS);
  }

  private static final class Generator {
    private final RandomGenerator random;
    private final LabFlavor flavor;
    private final List<Step> steps = new ArrayList<>();

    Generator(RandomGenerator random, LabFlavor flavor) {
      this.random = random;
      this.flavor = flavor;
    }

    /** Generates a random sequence of manual DBA actions, pauses and crashes. */
    ManualActionPlan plan() {
      boolean holdsRow = oneIn(2);
      boolean holdEarly = oneIn(4);
      if (holdsRow && holdEarly) {
        steps.add(new Step.HoldRow());
      }
      for (int i = random.nextInt(3); i > 0; i--) {
        addRandomAction(Side.STANDBY);
      }
      if (oneIn(10)) {
        steps.add(new Step.RunSql(ManualAction.NOT_WAITING, Side.ACTIVE));
      }
      maybeAddRestart();
      if (holdsRow && !holdEarly) {
        steps.add(new Step.HoldRow());
      }
      addRandomPause();
      addCrashes();
      return new ManualActionPlan(List.copyOf(steps));
    }

    private void addRandomAction(Side side) {
      List<ManualAction> all = ManualAction.standbyActions(flavor);
      steps.add(new Step.RunSql(all.get(random.nextInt(all.size())), side));
      addRandomPause();
    }

    /**
     * May restart one process while the rest keep running. MPP starts slowest, so its restarts are
     * rarer.
     */
    private void maybeAddRestart() {
      switch (random.nextInt(12)) {
        case 0 -> addRestart(ProcessKind.NODE, Side.STANDBY);
        case 1 -> addRestart(ProcessKind.NODE, Side.ACTIVE);
        case 2, 3 -> addRestart(ProcessKind.MYSQL, Side.STANDBY);
        default -> {}
      }
    }

    private void addRestart(ProcessKind part, Side side) {
      steps.add(new Step.Kill(part, side));
      steps.add(new Step.Start(part, side, part == ProcessKind.MYSQL && oneIn(2)));
      addRandomPause();
    }

    /** The pause lengths cover MPP's time scales: a poll, a renewal and a lease. */
    private void addRandomPause() {
      switch (random.nextInt(4)) {
        case 0 -> {}
        case 1 -> steps.add(new Step.Pause(random.nextInt(300)));
        case 2 -> steps.add(new Step.Pause(random.nextInt(1_200)));
        default -> steps.add(new Step.Pause(1_500 + random.nextInt(1_500)));
      }
    }

    private void addCrashes() {
      switch (random.nextInt(16)) {
        case 0, 1, 2 -> crashOneSite(List.of(ProcessKind.MYSQL), Side.ACTIVE);
        case 3 -> crashOneSite(List.of(ProcessKind.NODE), Side.ACTIVE);
        case 4 -> crashOneSite(List.of(ProcessKind.MYSQL, ProcessKind.NODE), Side.ACTIVE);
        case 5 -> crashOneSite(List.of(ProcessKind.MYSQL), Side.STANDBY);
        case 6, 7, 8, 9, 10 -> crashBothSites(List.of(ProcessKind.MYSQL), Side.ACTIVE);
        case 11, 12, 13, 14 -> crashBothSites(List.of(ProcessKind.MYSQL), Side.STANDBY);
        default ->
            crashBothSites(
                List.of(ProcessKind.MYSQL, ProcessKind.NODE),
                oneIn(2) ? Side.ACTIVE : Side.STANDBY);
      }
    }

    private void crashOneSite(List<ProcessKind> parts, Side side) {
      addKills(parts, side);
      if (oneIn(3)) {
        addRandomPause();
      } else {
        steps.add(new Step.AwaitActive());
      }
      addStarts(parts, side);
      if (oneIn(3)) {
        addRandomAction(side);
      }
    }

    private void crashBothSites(List<ProcessKind> parts, Side first) {
      addKills(parts, first);
      addRandomPause();
      addKills(parts, first.other());
      Side firstRestarted = oneIn(3) ? Side.ACTIVE : Side.STANDBY;
      addStarts(parts, firstRestarted);
      if (oneIn(3)) {
        addRandomAction(firstRestarted);
      }
      steps.add(new Step.AwaitActive());
      addStarts(parts, firstRestarted.other());
    }

    private void addKills(List<ProcessKind> parts, Side side) {
      parts.forEach(part -> steps.add(new Step.Kill(part, side)));
    }

    private void addStarts(List<ProcessKind> parts, Side side) {
      boolean replicating = oneIn(2);
      parts.forEach(
          part -> steps.add(new Step.Start(part, side, part == ProcessKind.MYSQL && replicating)));
    }

    /** Returns true with probability {@code 1/count}. */
    private boolean oneIn(int count) {
      return random.nextInt(count) == 0;
    }
  }
}
