package dev.mpp.core.service.writability;

import dev.mpp.core.lease.LeaseClock;
import java.util.Optional;

/**
 * The inputs of {@link WritabilityRule} for one server. Instants are on this process's monotonic
 * clock.
 *
 * @param lockReleasedAtNanos when MPP stopped refreshing the dead-man lock; {@link
 *     LeaseClock#NEVER} if the lock is known to have ended long enough ago
 * @param lockExtension present if another process of the site may have extended the lock
 * @param replicaCheck present if the server stays writable while it has a replica (R14)
 * @param permit present if the lease store records that the server can obtain permits (R28)
 */
public record WritabilityEvidence(
    Fence fence,
    Contradiction contradiction,
    DeadMan deadMan,
    long lockReleasedAtNanos,
    Optional<LockExtension> lockExtension,
    Optional<ReplicaCheck> replicaCheck,
    Optional<Permit> permit) {

  /** The state of MPP's own attempt to make the server read-only. */
  public enum Fence {
    /** The server is ACTIVE and is meant to be writable. */
    NOT_REQUESTED,
    /** The fence was verified, or the server never needed one. */
    VERIFIED,
    /** The fence has failed or is unanswered. */
    UNVERIFIED,
    /** The server refuses connections in the way that a crashed server does (R25). */
    REFUSED,
    /** Stalled commits block the fence while every commit needs a semi-sync ACK (R27). */
    STALLED,
    /** Like {@link #STALLED}, and an attempt has disconnected all clients. */
    QUIESCED
  }

  /** Evidence that outweighs any fence or timeout. */
  public enum Contradiction {
    NONE,
    /** A poll showed the server writable after its dead-man switch should have acted. */
    SEEN_WRITABLE,
    /** A command that makes the server writable is unanswered. */
    PROMOTION_IN_FLIGHT
  }

  /** What can take the place of a verified fence. */
  public enum DeadMan {
    /** The dead-man switch is known to work. */
    WORKING,
    /** The switch is not known to work, but an operator has declared the server down. */
    DECLARED_DOWN,
    UNKNOWN
  }

  /** Which process may have kept the dead-man switch from acting. */
  public enum ExtendedBy {
    /** This process or its predecessor, for a planned restart (R13). */
    RESTART,
    /** The site's other instance, while it was in control. */
    OTHER_INSTANCE
  }

  /**
   * A period in which the dead-man switch does not depend on this process's lock.
   *
   * @param untilNanos the end of the period plus the switch's worst-case reaction time
   */
  public record LockExtension(ExtendedBy by, long untilNanos) {}

  /**
   * The state of a single site's replicas.
   *
   * @param disconnectedSinceNanos since when no replica has been connected to the server; {@link
   *     LeaseClock#NEVER} while one may be
   */
  public record ReplicaCheck(long disconnectedSinceNanos) {}

  /** The state of the replica whose ACKs renew the server's permit. */
  public sealed interface Permit {
    /** The replica is connected to the server, or may be. */
    record ReplicaReceiving() implements Permit {}

    /** Nothing is known about the replica. */
    record ReplicaUnreachable() implements Permit {}

    /**
     * The replica was seen to have stopped receiving.
     *
     * @param lastReceiptAtNanos an upper bound for the arrival of its last transaction
     */
    record ReplicaStopped(long lastReceiptAtNanos) implements Permit {}

    /**
     * The replica was replaced (R19), or an operator has confirmed that it or the server is down.
     *
     * @param sinceNanos an upper bound for its last ACK
     */
    record ReplicaExcluded(long sinceNanos) implements Permit {}
  }

  /**
   * Returns the evidence about the writer that a promotion replaces. Its site has already let the
   * lease expire or waited for its dead-man switch (R4, R7), so only a permit can remain.
   */
  public static WritabilityEvidence ofFormerWriter(Fence fence, Optional<Permit> permit) {
    return new WritabilityEvidence(
        fence,
        Contradiction.NONE,
        DeadMan.WORKING,
        LeaseClock.NEVER,
        Optional.empty(),
        Optional.empty(),
        permit);
  }
}
