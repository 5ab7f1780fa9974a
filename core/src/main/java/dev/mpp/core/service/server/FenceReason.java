package dev.mpp.core.service.server;

/**
 * A condition under which no local server may be writable.
 *
 * @param message the explanation for operators; it never affects a decision
 */
public record FenceReason(String message) {
  public static final FenceReason FOUND_READ_ONLY =
      new FenceReason("the ACTIVE server was found read-only");
  public static final FenceReason RELEASING = new FenceReason("the role is being released");
  public static final FenceReason SWITCHOVER = new FenceReason("a switchover is in progress");
  public static final FenceReason LEASE_EXPIRING = new FenceReason("the lease is about to expire");
  public static final FenceReason SERVER_STOPPING = new FenceReason(PlannedStop.MESSAGE);
  public static final FenceReason NO_LEASE = new FenceReason("no lease");
}
