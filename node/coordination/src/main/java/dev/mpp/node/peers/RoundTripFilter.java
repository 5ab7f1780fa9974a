package dev.mpp.node.peers;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The median of a link's recent round-trip times. Replication timeouts allow for dozens of round
 * trips, so a single echo that a paused process delays must not count as distance. Not thread-safe.
 */
final class RoundTripFilter {
  private static final int WINDOW_SIZE = 15;

  private final Deque<Long> samplesMicros = new ArrayDeque<>();

  /** Records a measurement and returns the new median, in microseconds. */
  long addSample(long micros) {
    if (samplesMicros.size() == WINDOW_SIZE) {
      samplesMicros.removeFirst();
    }
    samplesMicros.addLast(micros);
    return samplesMicros.stream().sorted().toList().get((samplesMicros.size() - 1) / 2);
  }
}
