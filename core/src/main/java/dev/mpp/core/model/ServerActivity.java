package dev.mpp.core.model;

import dev.mpp.core.Buildable;

/**
 * What clients are doing on a server, as far as a planned switchover or the status depends on it.
 * Each text is written for operators, contains no statement text, and is empty if there is nothing
 * to report.
 *
 * @param largeWrite a session on the writable server whose rollback would delay a fence by seconds
 * @param runningWork the running and recent DDL, bulk loads, backups, large open transactions,
 *     explicit table locks and lasting prepared XA transactions on the writable server, which a
 *     fence would interrupt
 * @param lockQueue the sessions on the writable server that have long waited for a table flush or a
 *     metadata lock, and the session that blocks them
 * @param preparedXa the prepared XA transactions on a fenced MySQL server, which can still commit.
 *     Read before the GTID position of the same poll
 * @param xaCommittedWhileReadOnly whether a MySQL server may have committed an XA transaction for a
 *     client since it was last writable
 */
@Buildable
public record ServerActivity(
    String largeWrite,
    String runningWork,
    String lockQueue,
    String preparedXa,
    boolean xaCommittedWhileReadOnly)
    implements ServerActivityBuilder.With {
  public static final ServerActivity NONE = new ServerActivity("", "", "", "", false);

  /** Returns the activity of a writable server. */
  public static ServerActivity ofSessions(String largeWrite, String runningWork, String lockQueue) {
    return new ServerActivity(largeWrite, runningWork, lockQueue, "", false);
  }

  /** Returns a copy with the XA state of a read-only MySQL server. */
  public ServerActivity withXa(String prepared, boolean committed) {
    return with().preparedXa(prepared).xaCommittedWhileReadOnly(committed).build();
  }
}
