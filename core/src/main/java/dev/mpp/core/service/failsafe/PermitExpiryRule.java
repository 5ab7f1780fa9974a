package dev.mpp.core.service.failsafe;

/**
 * Decides when a promotion may continue although the former writer may hold a failsafe permit
 * (R29). The first matching row applies:
 *
 * <pre>
 * former writer   its failsafe replica                   the promotion
 * --------------  -------------------------------------  -----------------------------------
 * verified fence  any                                    continues
 * crashed (R25)   stopped                                continues
 * any             stopped                                waits, counting from the last receipt
 * any             replaced by another in-sync replica    waits, counting from its own start
 * any             receiving                              stops the replica's I/O thread
 * any             unreachable, and takeover --force      waits, counting from its own start
 * any             unreachable                            is blocked
 * </pre>
 */
public final class PermitExpiryRule {
  private PermitExpiryRule() {}

  /** The last known state of the former writer. */
  enum Writer {
    FENCED,
    CRASHED,
    UNKNOWN
  }

  /** The last known state of the replica whose ACKs renew the permit. */
  enum Replica {
    STOPPED,
    /** R19 killed its connection before another replica joined the in-sync set. */
    REPLACED,
    RECEIVING,
    UNREACHABLE
  }

  /**
   * The inputs of a decision.
   *
   * @param forced whether an operator has confirmed that an unreachable writer or replica is down
   * @param sinceLastReceiptNanos how long a stopped replica has received nothing
   */
  record Evidence(
      Writer writer,
      Replica replica,
      boolean forced,
      long sinceLastReceiptNanos,
      long sincePromotionStartNanos) {}

  /** The promotion's next step. */
  public enum Decision {
    CONTINUE,
    WAIT,
    STOP_REPLICA,
    BLOCKED
  }

  /**
   * Returns the next step. Reads no clock and changes nothing.
   *
   * @param waitNanos the longest time from a heartbeat until the server has fenced itself
   */
  static Decision decide(Evidence evidence, long waitNanos) {
    if (evidence.writer() == Writer.FENCED) {
      return Decision.CONTINUE;
    }
    Decision afterFullWait = continueIf(evidence.sincePromotionStartNanos() >= waitNanos);
    return switch (evidence.replica()) {
      case STOPPED ->
          continueIf(
              evidence.writer() == Writer.CRASHED || evidence.sinceLastReceiptNanos() >= waitNanos);
      case REPLACED -> afterFullWait;
      case RECEIVING -> Decision.STOP_REPLICA;
      case UNREACHABLE -> evidence.forced() ? afterFullWait : Decision.BLOCKED;
    };
  }

  private static Decision continueIf(boolean expired) {
    return expired ? Decision.CONTINUE : Decision.WAIT;
  }
}
