package dev.mpp.core.model;

/**
 * The machine-readable classification of a server's last poll. Code chooses wording and remedies
 * from it; the accompanying message is only for display.
 *
 * @param detail the relevant part of the message; empty if the whole message is relevant
 */
public record HealthCause(Kind kind, String detail) {
  public static final HealthCause NONE = Kind.OTHER.withDetail("");

  /** The classification. Scripts see these names. */
  public enum Kind {
    /** A cause without a specific remedy, or one reported by a newer version. */
    OTHER,
    /** The server cannot be polled, but other evidence shows that it is serving. */
    UNREACHABLE_BUT_SERVING,
    /** The server has errant transactions, which the ACTIVE server lacks. */
    ERRANT_TRANSACTIONS,
    /** The server cannot replicate in its current state; {@code mpp rejoin} can repair it. */
    REJOIN_REQUIRED,
    /** The server replicates, but its lag exceeds the limit. */
    REPLICATION_LAG,
    /** The server's polls succeed, but its last promotion failed. */
    PROMOTION_FAILED,
    /** The server's source is unreachable or rejects its login. */
    SOURCE_UNREACHABLE,
    /** The ACTIVE server receives semi-sync ACKs from a replica that MPP did not select. */
    UNEXPECTED_ACK,
    /** The ACTIVE server cannot commit. The detail says why MPP has not failed over. */
    COMMITS_STALLED,
    /** A failed server is healthy again and returns by itself. The detail says when. */
    HOLD_DOWN,
    /**
     * A failed server is healthy again, but needs an operator, as with {@code recovery: manual}.
     */
    MANUAL_RECOVERY,
    /** The server is not replicating, but shows no error, and MPP is going to start it. */
    REPLICATION_PENDING;

    public HealthCause withDetail(String detail) {
      return new HealthCause(this, detail);
    }
  }
}
