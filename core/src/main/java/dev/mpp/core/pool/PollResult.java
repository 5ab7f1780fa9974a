package dev.mpp.core.pool;

import dev.mpp.core.model.Cause;

/** Verdict of one poll of one node. */
public sealed interface PollResult {
  /**
   * @param warning what an operator has to look at though no rule fails the node; empty when
   *     nothing. It holds the status at OK_WARN and changes nothing else
   */
  record Healthy(String warning) implements PollResult {}

  /**
   * Cannot connect, authenticate or query in time.
   *
   * @param vouched who shows that the node serves nevertheless, as a sentence; empty when nobody.
   *     An ACTIVE node that somebody vouches for keeps the role
   */
  record ConnectFailure(String error, String vouched) implements PollResult {
    public ConnectFailure(String error) {
      this(error, "");
    }
  }

  /**
   * Cannot connect, authenticate or query in time, and never could since this process began: the
   * server, the machine or MPP itself may only be starting. Nothing has failed that was known to
   * work, so a node that is UNKNOWN stays so, whatever the count; it is no more waited for from the
   * limit on.
   */
  record Unanswered(String error) implements PollResult {}

  /** It answers, but replication is not configured, stopped, broken or too far behind. */
  record ReplicationFailure(String error, Cause cause) implements PollResult {
    public ReplicationFailure(String error) {
      this(error, Cause.NONE);
    }
  }

  default Cause cause() {
    return this instanceof ConnectFailure f && !f.vouched().isEmpty()
        ? Cause.Kind.SERVES.of("")
        : Cause.NONE;
  }

  @SuppressWarnings("ClassInitializationDeadlock") // only the loop judges polls
  PollResult HEALTHY = new Healthy("");
}
