package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.regex.Pattern;

/**
 * A request that routers hold back new work for a service during a planned switchover. The
 * durations count from the creation of the view that contains the hold.
 *
 * @param id unique within the deployment; 1 to 160 ASCII letters, digits, dots, underscores or
 *     hyphens
 * @param coordinator the site that performs the switchover
 * @param epoch the lease epoch in which the hold began
 * @param draining whether the fence has yet to begin
 * @param drainRemainingNanos the time until the coordinator stops waiting for routers; negative
 *     afterwards
 * @param remainingNanos the time until the hold expires
 */
@Buildable
public record TrafficHold(
    ServiceName service,
    String id,
    SiteId coordinator,
    long epoch,
    boolean draining,
    long drainRemainingNanos,
    long remainingNanos)
    implements TrafficHoldBuilder.With {
  /** Routers use the ID in URLs and commands. */
  private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,160}");

  public TrafficHold {
    if (!ID.matcher(id).matches()) {
      throw new IllegalArgumentException("a hold ID must match " + ID);
    }
  }

  /** Returns this hold as it stands after the given time has passed. */
  public TrafficHold after(long elapsedNanos, boolean stillDraining) {
    return with()
        .draining(stillDraining)
        .drainRemainingNanos(drainRemainingNanos - elapsedNanos)
        .remainingNanos(remainingNanos - elapsedNanos)
        .build();
  }
}
