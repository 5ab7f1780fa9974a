package dev.mpp.core.model;

/**
 * What a server's binary log shows about the origin of its errant transactions. See
 * docs/concepts/replication.md.
 *
 * @param position what the server had executed; the inspection covers no later transaction
 * @param commits the errant transactions that a client may have committed, which excludes MPP's
 *     own, stray writes, and statements that change no rows
 */
public record ErrantInspection(
    ServerAddress server, GtidSet position, GtidSet commits, Finding finding) {

  /** The result of an inspection. */
  public enum Finding {
    /** Nothing indicates that a client saw a commit succeed. */
    NO_EVIDENCE,
    /** There are no such commits, but scheduled events wrote after a restart. */
    STRAY_WRITES,
    /** A shutdown followed the commits, which can acknowledge those that wait for an ACK. */
    SHUTDOWN,
    /** The commits survived MariaDB's crash recovery, which removes those that wait for an ACK. */
    SURVIVED_CRASH,
    /** Something other than a scheduled event wrote after a restart. */
    WROTE_AFTER_RESTART,
    /** MPP has no account that may read the binary log, or the log lacks the transactions. */
    UNREADABLE
  }

  /** Returns the result for a server whose binary log cannot be inspected. */
  public static ErrantInspection unreadable(ServerAddress server, GtidSet position) {
    return new ErrantInspection(server, position, position, Finding.UNREADABLE);
  }

  /** Returns whether the inspection applies to a server that has executed these transactions. */
  public boolean appliesTo(GtidSet executed) {
    return position.contains(executed) && executed.contains(position);
  }
}
