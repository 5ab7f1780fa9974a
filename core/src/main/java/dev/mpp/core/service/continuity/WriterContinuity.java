package dev.mpp.core.service.continuity;

import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.writability.WritabilityRule;
import org.jspecify.annotations.Nullable;

/**
 * How the ACTIVE server continues while its node is down or has no lease. A single site uses the
 * replica check (R14), and every other deployment uses permits (R28).
 *
 * <p>The answers serve availability. Safety rests on {@link WritabilityRule}. Event-loop thread
 * only.
 */
public interface WriterContinuity {
  /**
   * Returns whether a server would stay writable if this process exited now, so that no lease has
   * to be passed to the next process.
   */
  boolean staysWritableUnattended(long nowNanos);

  /** Returns whether this site leaves the server writable without a lease; false for null. */
  boolean keepsWritable(@Nullable LocalServerState server);

  /** Returns whether this site postpones its claim because another site's server continues. */
  boolean postponesClaim(long nowNanos);
}
