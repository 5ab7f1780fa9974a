package dev.mpp.chaos.process;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polling waits with timeouts, and elapsed-time helpers. */
public final class Waits {
  private Waits() {}

  /** Polls every 10 ms. Returns false on timeout or interruption. */
  public static boolean await(Duration limit, BooleanSupplier condition) {
    return await(limit, Duration.ofMillis(10), condition);
  }

  /**
   * Waits for a condition that is expensive to check, polling at the given period.
   *
   * @return true if the condition was met, false on timeout
   */
  public static boolean await(Duration limit, Duration period, BooleanSupplier condition) {
    return awaitValue(limit, period, () -> Optional.of(true).filter(_ -> condition.getAsBoolean()))
        .isPresent();
  }

  /**
   * Returns the first value that the probe yields, or empty on timeout. This avoids the race of
   * waiting for a value and then fetching it again.
   */
  public static <T> Optional<T> awaitValue(
      Duration limit, Duration period, Supplier<Optional<T>> probe) {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    while (true) {
      Optional<T> value = probe.get();
      long remainingNanos = deadlineNanos - System.nanoTime();
      if (value.isPresent() || remainingNanos <= 0 || Thread.currentThread().isInterrupted()) {
        return value;
      }
      LockSupport.parkNanos(Math.min(period.toNanos(), remainingNanos));
    }
  }

  /**
   * Waits like {@link #await}.
   *
   * @throws LabException with the message on timeout
   */
  public static void require(Duration limit, BooleanSupplier condition, String failureMessage) {
    if (!await(limit, condition)) {
      throw new LabException(failureMessage);
    }
  }

  /** Sleeps, returning early if interrupted. */
  public static void pause(Duration time) {
    boolean unused = await(time, time, () -> false);
  }

  /** Returns the time since a {@link System#nanoTime} value. */
  public static long millisSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  /** Returns the time since a {@link System#nanoTime} value. */
  public static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
