package dev.mpp.chaos.process;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waiting for something with an end. */
public final class Deadline {
  private Deadline() {}

  /** Looks every 10 ms; false when it did not become true in time or the thread was interrupted. */
  public static boolean await(Duration limit, BooleanSupplier condition) {
    return await(limit, Duration.ofMillis(10), condition);
  }

  /** Looks every {@code period}: for conditions that cost something to look at. */
  public static boolean await(Duration limit, Duration period, BooleanSupplier condition) {
    return first(limit, period, () -> Optional.of(true).filter(_ -> condition.getAsBoolean()))
        .isPresent();
  }

  /** The first answer there is. Who waits, and then asks again, may get none the second time. */
  public static <T> Optional<T> first(Duration limit, Duration period, Supplier<Optional<T>> look) {
    long end = System.nanoTime() + limit.toNanos();
    while (true) {
      Optional<T> seen = look.get();
      long left = end - System.nanoTime();
      if (seen.isPresent() || left <= 0 || Thread.currentThread().isInterrupted()) {
        return seen;
      }
      LockSupport.parkNanos(Math.min(period.toNanos(), left));
    }
  }

  /**
   * Waits as {@link #await} does.
   *
   * @throws Trouble with this sentence when it did not become true in time
   */
  public static void require(Duration limit, BooleanSupplier condition, String otherwise) {
    if (!await(limit, condition)) {
      throw new Trouble(otherwise);
    }
  }

  /** Lets time pass. */
  public static void pause(Duration time) {
    boolean unused = await(time, time, () -> false);
  }

  /** Since an instant of the monotonic clock. */
  public static long millisSince(long instant) {
    return (System.nanoTime() - instant) / 1_000_000;
  }

  /** The same in seconds. */
  public static double secondsSince(long instant) {
    return (System.nanoTime() - instant) / 1e9;
  }
}
