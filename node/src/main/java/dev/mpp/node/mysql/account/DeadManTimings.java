package dev.mpp.node.mysql.account;

import java.time.Duration;

/**
 * How long a server keeps MPP's lock when nobody refreshes it. Its dead-man then closes it; the
 * whole time until that is done is in {@code LeaseTiming}.
 *
 * @param lockTimeout {@code wait_timeout} of the lock's session: whole seconds, from 1 s
 */
public record DeadManTimings(Duration lockTimeout) {
  public static final DeadManTimings DEFAULT = new DeadManTimings(Duration.ofSeconds(2));

  public DeadManTimings {
    if (lockTimeout.compareTo(Duration.ofSeconds(1)) < 0 || lockTimeout.toNanosPart() != 0) {
      throw new IllegalArgumentException(
          "dead-man lock time-out " + lockTimeout + " is not whole seconds, at least one");
    }
  }

  /** Refreshes fit five times into the lock's time-out, so that one lost packet costs nothing. */
  public Duration refresh() {
    return lockTimeout.dividedBy(5);
  }
}
