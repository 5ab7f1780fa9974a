package dev.mpp.node;

import dev.mpp.rounds.Rounds;
import java.time.Duration;

/**
 * Keeps the heap of a witness near what lives in it. The serial collector lets the old generation
 * grow to the maximum before it looks for garbage there, so that some hours of a few dead log
 * entries a second would be resident as if they were needed. A full collection of the 20 MB that a
 * witness keeps (40 with a thousand services) pauses it for a tenth of a second or less, a fraction
 * of what the replication takes for a failure. One thread of its own.
 */
final class HeapTrim extends Rounds {
  private static final Duration LOOK = Duration.ofSeconds(20);
  private static final long SLACK = 3L << 20;

  private final Runtime runtime = Runtime.getRuntime();
  private long lives;

  HeapTrim() {
    super(Thread.ofPlatform().daemon().name("heap-trim"));
  }

  @Override
  protected Duration round() {
    if (lives == 0 || used() > lives + Math.max(SLACK, lives / 4)) {
      runtime.gc();
      lives = used();
    }
    return LOOK;
  }

  private long used() {
    return runtime.totalMemory() - runtime.freeMemory();
  }
}
