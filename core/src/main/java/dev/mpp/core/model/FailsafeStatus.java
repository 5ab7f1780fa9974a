package dev.mpp.core.model;

/**
 * A server's failsafe state, as read by a poll.
 *
 * @param enabled whether the server commits failsafe heartbeats while it is writable
 * @param permitValid whether a recent acknowledged heartbeat suspends the dead-man switch
 * @param sourceHeartbeat the number of the latest heartbeat that this replica has received from its
 *     direct source and that originated there; 0 if there is none
 */
public record FailsafeStatus(boolean enabled, boolean permitValid, long sourceHeartbeat) {
  public static final FailsafeStatus NONE = new FailsafeStatus(false, false, 0);
}
