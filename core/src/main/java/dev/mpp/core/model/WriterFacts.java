package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.Optional;

/** A controller's current evidence about a service's last confirmed writer. */
public sealed interface WriterFacts {
  Writer writer();

  /**
   * A server that was confirmed as ACTIVE.
   *
   * @param ownEpoch whether this process held the lease in that epoch
   */
  record Writer(long epoch, ServerAddress server, boolean ownEpoch) {}

  /** The server is read-only, or this process has sent its fence. */
  record Fenced(Writer writer) implements WriterFacts {}

  /**
   * The server is ACTIVE at this site.
   *
   * @param failures the server's failure count; 0 if its last poll was healthy
   * @param failureLimit the count at which the server is fenced
   * @param pollFailure why the last poll was not answered
   * @param silentNanos the time since the server last responded to a poll
   * @param seenServing whether the server is known to serve clients although its polls fail
   * @param keepsRole whether a pause or an override keeps the server ACTIVE despite failures
   * @param singleSite whether the deployment has no other site
   * @param ackWaitSeenNanos for how long successive polls have shown the same commit waiting for a
   *     semi-sync ACK
   * @param ackWaitNanos the time since the first of those polls
   * @param losingStrictReplica whether strict mode is losing the replica that writes depend on
   * @param leaseRemainingNanos the time until this process's lease expires; 0 without a lease
   * @param hasPermit whether the last successful poll showed a failsafe permit and its replica
   * @param restarting whether a planned restart of this node is in progress
   * @param losingReach whether the site is isolated or one failed probe away from that
   * @param pairPeerUnreachable whether the other site of a pair is unreachable
   * @param leavingSite whether a switchover without a traffic hold is about to fence the server
   * @param commandPending whether an operator's command, such as an override or a stop, is about to
   *     fence the server without a traffic hold
   */
  @Buildable
  record Active(
      Writer writer,
      int failures,
      int failureLimit,
      Optional<PollFailure> pollFailure,
      long silentNanos,
      boolean seenServing,
      boolean keepsRole,
      boolean singleSite,
      long ackWaitSeenNanos,
      long ackWaitNanos,
      boolean losingStrictReplica,
      long leaseRemainingNanos,
      boolean hasPermit,
      boolean restarting,
      boolean losingReach,
      boolean pairPeerUnreachable,
      boolean leavingSite,
      boolean commandPending)
      implements WriterFacts {}
}
