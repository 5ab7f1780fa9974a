package dev.mpp.chaos.sim;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Checks, from the viewpoint of one router, that every traffic hold ends in time and never starts
 * again. The checker uses only hold IDs and simulated time, never the deadlines that the controller
 * reports. Simulation thread only.
 */
final class HoldChecker {
  /** The documented expiry with default settings (11 s), plus an allowance for clock drift. */
  private static final long MAX_HOLD_NANOS = 11_200 * SimWorld.MS;

  private final Set<String> seenIds = new HashSet<>();
  private String currentId = "";
  private long sinceNanos;

  /**
   * Records the hold that the node currently requests, and returns any violation.
   *
   * @param holdId empty if traffic may flow
   */
  Optional<String> observe(String holdId, long nowNanos) {
    if (holdId.equals(currentId)) {
      return !holdId.isEmpty() && nowNanos - sinceNanos > MAX_HOLD_NANOS
          ? Optional.of("hold " + holdId + " did not expire")
          : Optional.empty();
    }
    currentId = holdId;
    sinceNanos = nowNanos;
    return holdId.isEmpty() || seenIds.add(holdId)
        ? Optional.empty()
        : Optional.of("hold " + holdId + " started again after it had ended");
  }
}
