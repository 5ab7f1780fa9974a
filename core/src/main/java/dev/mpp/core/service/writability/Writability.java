package dev.mpp.core.service.writability;

/**
 * Until when a server may accept writes, and why. This is the result of {@link WritabilityRule}.
 */
public sealed interface Writability {
  /** Returns the row of the rule that applied. */
  Reason reason();

  /** The server acknowledges no commits, within the limits that docs/safety.md lists. */
  record Fenced(Reason reason) implements Writability {}

  /**
   * The server may accept writes until a known instant.
   *
   * @param deadlineNanos on this process's monotonic clock, and later than the time of assessment
   */
  record WritableUntil(long deadlineNanos, Reason reason) implements Writability {}

  /** The server may accept writes until MPP or an operator acts. */
  record WritableIndefinitely(Reason reason) implements Writability {}

  /** Why a server may or may not accept writes. */
  enum Reason {
    /** A poll showed the server writable after its dead-man switch should have acted. */
    SEEN_WRITABLE("it was seen writable after its dead-man switch should have acted"),
    /** A command that makes the server writable is unanswered and may overtake any fence. */
    PROMOTION_IN_FLIGHT("a command that makes it writable is unanswered"),
    /** The server is ACTIVE, and no fence has been requested. */
    ACTIVE("it is ACTIVE"),
    /** The server's last fence was verified, or MPP has never made the server writable. */
    VERIFIED("its fence was verified"),
    /** Stalled commits block the fence, and every commit needs a semi-sync ACK (R27). */
    STALLED(
        "its commits are stalled and need a semi-sync ACK; the semi-sync replica stops its I/O thread before another server is promoted"),
    /** At a single site, a replica is connected or has only just disconnected (R14). */
    REPLICA_CHECK("it stays writable until it notices that it has no replica"),
    /** The dead-man lock was released, and the switch has not had time to act (R4). */
    DEAD_MAN_LOCK("its dead-man switch has not had time to act"),
    /** The dead-man switch tolerates a missing lock because of a planned restart (R13). */
    RESTART_GRACE("the grace period of a planned restart has not ended"),
    /** The site's other instance may still hold the dead-man lock. */
    OTHER_INSTANCE("the site's other instance may still hold its dead-man lock"),
    /** The fence is unverified, and the dead-man switch is not known to work. */
    NO_DEAD_MAN("its dead-man switch is not known to work"),
    /** The replica whose ACKs renew the server's permit is still receiving (R29). */
    PERMIT_RENEWED(
        "it may still be writable in failsafe mode, because its replica is connected; no other server is promoted before that replica has stopped"),
    /** That replica is unreachable, so it may be renewing the permit (R29). */
    PERMIT_UNKNOWN(
        "it may still be writable in failsafe mode, because its unreachable replica may be connected; no other server is promoted before that replica has stopped"),
    /** That replica renews no further permit, but the last permit may still be valid (R29). */
    PERMIT_EXPIRING(
        "it may stay writable in failsafe mode for a few more seconds, until its last permit has expired"),
    /** The server refuses connections, and its replica had lost its connection (R25). */
    CRASHED("it has crashed"),
    /** The dead-man switch must have acted (A4). */
    DEAD_MAN(
        "if the server is running, its dead-man switch has already made it read-only; if it is frozen, it may acknowledge commits for about a second after it resumes"),
    /** The server is unreachable, and an operator has declared it down. */
    DECLARED_DOWN(
        "an operator has declared it down; if it is running, it may still be writable, because its dead-man switch is not known to work");

    private final String description;

    Reason(String description) {
      this.description = description;
    }

    /** Returns a clause about the server for the journal and the status. */
    public String description() {
      return description;
    }
  }

  /** Returns whether the server was seen writable although it should have fenced itself. */
  default boolean isSeenWritable() {
    return reason() == Reason.SEEN_WRITABLE;
  }

  /**
   * Returns whether the server's site is still working on the fence: a wait is running, or there is
   * evidence against the fence. A server that only an operator can confirm does not count, because
   * every server that has been down since MPP started is in that condition.
   */
  default boolean isFenceInProgress() {
    return switch (reason()) {
      case SEEN_WRITABLE,
          PROMOTION_IN_FLIGHT,
          REPLICA_CHECK,
          DEAD_MAN_LOCK,
          RESTART_GRACE,
          OTHER_INSTANCE ->
          true;
      case ACTIVE,
          VERIFIED,
          STALLED,
          NO_DEAD_MAN,
          PERMIT_RENEWED,
          PERMIT_UNKNOWN,
          PERMIT_EXPIRING,
          CRASHED,
          DEAD_MAN,
          DECLARED_DOWN ->
          false;
    };
  }

  /**
   * Returns whether the server's site may stop waiting for the server, and release the lease or
   * begin another promotion (R7). A permit does not prevent that: the lease store records the
   * permit, and every promotion waits for its end (R29).
   */
  default boolean allowsSuccession() {
    return this instanceof Fenced || restsOnPermit();
  }

  /** Returns whether only a permit may be keeping the server writable. */
  default boolean restsOnPermit() {
    return reason() == Reason.PERMIT_RENEWED
        || reason() == Reason.PERMIT_UNKNOWN
        || reason() == Reason.PERMIT_EXPIRING;
  }
}
