package dev.mpp.node.mysql;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** Waits for a condition, with a deadline. */
public final class Eventually {
  private static final long MILLI = 1_000_000;

  private Eventually() {}

  /**
   * Returns the nanoseconds it took. Looks every 5 ms at first and every 50 ms after a second, and
   * less often at what costs something to look at: most of these connect to a server that needs the
   * processor for what is waited for.
   */
  public static long within(Duration limit, String what, Callable<Boolean> condition)
      throws Exception {
    long start = System.nanoTime();
    for (long asked = start; !condition.call(); asked = System.nanoTime()) {
      long now = System.nanoTime();
      if (now - start > limit.toNanos()) {
        throw new AssertionError("not within " + limit.toMillis() + " ms: " + what);
      }
      long waited = Math.clamp((now - start) / 20, 5 * MILLI, 50 * MILLI);
      LockSupport.parkNanos(Math.max(waited, Math.min(250 * MILLI, 2 * (now - asked))));
    }
    return System.nanoTime() - start;
  }

  /** Looks until it sees what is wanted, and returns that; a failure shows what it saw last. */
  public static <T> T value(Duration limit, String what, Callable<T> look, Predicate<T> wanted)
      throws Exception {
    AtomicReference<T> last = new AtomicReference<>();
    try {
      within(
          limit,
          what,
          () -> {
            last.set(look.call());
            return wanted.test(last.get());
          });
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "; seen last: " + last, e);
    }
    return last.get();
  }
}
