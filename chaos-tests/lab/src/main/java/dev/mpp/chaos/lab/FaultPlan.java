package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.SwitchoverFaults.Phase;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * The faults of one soak round, which depend only on the seed. Each fault starts before the
 * previous one ends.
 *
 * @param switchoverPhase the phase of a planned switchover in which the round begins, if any
 * @param faults two or three different faults, in order of their start
 */
record FaultPlan(Optional<Phase> switchoverPhase, List<Entry> faults) {
  /** From shorter than a lease to longer than an outage may go unreported. */
  private static final List<Integer> DURATIONS_MILLIS =
      List.of(1_000, 3_000, 5_000, 8_000, 12_000, 18_000);

  /** Lets the next fault arrive during detection, fencing or promotion. */
  private static final List<Integer> DELAYS_MILLIS = List.of(100, 500, 2_000, 4_000, 7_000);

  /** A fault with its times, counted from the start of the round. */
  record Entry(RandomFault fault, int startMillis, int endMillis) {}

  static FaultPlan draw(long seed) {
    // With java.util.Random, consecutive seeds would begin with nearly the same draw.
    SplittableRandom random = new SplittableRandom(seed);
    Optional<Phase> phase =
        random.nextInt(4) == 0
            ? Optional.of(pick(List.of(Phase.FENCE, Phase.HANDOVER, Phase.TAKE_OVER), random))
            : Optional.empty();
    List<RandomFault> unused = new ArrayList<>(List.of(RandomFault.values()));
    List<Entry> faults = new ArrayList<>();
    int startMillis = 0;
    for (int remaining = random.nextInt(2, 4); remaining > 0; remaining--) {
      int durationMillis = pick(DURATIONS_MILLIS, random);
      faults.add(
          new Entry(
              unused.remove(random.nextInt(unused.size())),
              startMillis,
              startMillis + durationMillis));
      startMillis +=
          pick(DELAYS_MILLIS.stream().filter(delay -> delay < durationMillis).toList(), random);
    }
    return new FaultPlan(phase, List.copyOf(faults));
  }

  private static <T> T pick(List<T> choices, SplittableRandom random) {
    return choices.get(random.nextInt(choices.size()));
  }

  String describe() {
    return switchoverPhase.map(phase -> "switchover at " + phase + ", ").orElse("")
        + faults.stream()
            .map(entry -> "%s %d-%d ms".formatted(entry.fault, entry.startMillis, entry.endMillis))
            .collect(Collectors.joining(", "));
  }
}
