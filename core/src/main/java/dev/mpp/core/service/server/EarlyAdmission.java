package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import org.jspecify.annotations.Nullable;

/**
 * Whether a failed server is admitted during its hold-down. An admitted server may be the semi-sync
 * replica and take over in an outage, but serves no reads and is no target of a planned move.
 *
 * <p>The loss of the semi-sync replica blocks commits, so each failure of an admitted server delays
 * its next admission: by 5 s of health, then 10 s, 20 s and so on. Times are monotonic. Event-loop
 * thread only.
 */
public final class EarlyAdmission {
  private static final long FIRST_DELAY_NANOS = 5_000_000_000L;

  /** The longest delay is 85 minutes. */
  private static final int MAX_DOUBLINGS = 10;

  /** Earlier failures no longer count after this time, even if the hold-down is longer. */
  private static final long STABLE_AFTER_NANOS = 300_000_000_000L;

  private long admittedAtNanos = LeaseClock.NEVER;
  private int failures;

  /** The position that the server must receive, and the ACTIVE server that had it. */
  private @Nullable GtidSet catchUpTarget;

  private @Nullable ServerAddress catchUpSource;

  public boolean isAdmitted() {
    return admittedAtNanos != LeaseClock.NEVER;
  }

  /** Returns how long the server must have been healthy before its next admission. */
  public long delayNanos() {
    return failures == 0 ? 0 : FIRST_DELAY_NANOS << Math.min(failures - 1, MAX_DOUBLINGS);
  }

  /**
   * Returns whether the server has received what the ACTIVE server had at the first call. The
   * position is fixed, because a replica under load never shows the latest position.
   */
  public boolean trackCatchUp(ServerFacts facts, ServerObservation active) {
    if (catchUpTarget == null || !active.address().equals(catchUpSource)) {
      catchUpTarget = active.requireFacts().executed();
      catchUpSource = active.address();
    }
    return facts.hasReached(catchUpTarget);
  }

  /** Requires a new position of the ACTIVE server, because replication was interrupted. */
  public void restartCatchUp() {
    catchUpTarget = null;
  }

  public void admit(long nowNanos) {
    admittedAtNanos = nowNanos;
  }

  /** Ends the admission without delaying the next one. */
  public void revoke() {
    admittedAtNanos = LeaseClock.NEVER;
    restartCatchUp();
  }

  /** Ends the admission of a server that has failed again, and delays the next one. */
  public void recordFailure(long nowNanos) {
    if (isAdmitted()) {
      failures = nowNanos - admittedAtNanos >= STABLE_AFTER_NANOS ? 1 : failures + 1;
    }
    revoke();
  }

  /** Starts over, because the server has left its failed state. */
  public void reset() {
    failures = 0;
    revoke();
  }
}
