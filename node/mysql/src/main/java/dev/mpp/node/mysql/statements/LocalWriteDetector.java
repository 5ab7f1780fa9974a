package dev.mpp.node.mysql.statements;

import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.node.mysql.sql.Rows;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares consecutive polls of a read-only MariaDB replica to detect local transactions in its
 * binary log. They must come from an administrator, because other clients cannot write. Not
 * thread-safe.
 */
public final class LocalWriteDetector {
  /** The poll columns with the last GTID under the server's own ID, and the replicated position. */
  static final String POLL_COLUMNS =
      // Skips the domains of the heartbeats.
      "COALESCE(REGEXP_SUBSTR(@@global.gtid_binlog_state,"
          + " CONCAT('(?<![0-9-])(?!"
          + HeartbeatGtids.DOMAIN_PATTERN
          + "-)[0-9]+-', @@global.server_id, '-[0-9]+')), '') AS own,"
          + " @@global.gtid_slave_pos AS replicated";

  /**
   * Transactions written locally on a replica.
   *
   * @param previousGtid the last GTID that the server wrote in an earlier role; empty if none
   * @param file with {@code position}, the binary log coordinates before these transactions
   */
  public record LocalWrites(String previousGtid, String lastGtid, String file, long position) {}

  private @Nullable String baselineGtid;
  private String file = "";
  private long position;
  private volatile @Nullable LocalWrites localWrites;

  /**
   * @param row the row of the poll's first statement
   * @param binlogStatus empty if the server is not a read-only replica
   * @param replicating whether both replication threads are running
   */
  void onPoll(Map<String, String> row, Map<String, String> binlogStatus, boolean replicating) {
    String currentGtid = Rows.text(row, "own");
    String previousGtid = baselineGtid;
    if (binlogStatus.isEmpty()) {
      baselineGtid = null;
      localWrites = null;
    } else if (previousGtid == null
        || !mayFollow(currentGtid, previousGtid)
        || (replicating && wasReplicated(currentGtid, row))) {
      baselineGtid = currentGtid;
      file = Rows.text(binlogStatus, "File");
      position = Rows.number(binlogStatus, "Position");
      localWrites = null;
    } else {
      localWrites = new LocalWrites(previousGtid, currentGtid, file, position);
    }
  }

  /** A rejoin or reseed moves the server's own GTID back or removes it, which no write does. */
  private static boolean mayFollow(String gtid, String previousGtid) {
    return !gtid.isEmpty()
        && (!previousGtid.startsWith(domainPrefixOf(gtid))
            || Long.compareUnsigned(sequenceOf(gtid), sequenceOf(previousGtid)) > 0);
  }

  private static String domainPrefixOf(String gtid) {
    return gtid.substring(0, gtid.indexOf('-') + 1);
  }

  /**
   * Returns whether the SQL thread has applied or passed a GTID with the server's own ID. A former
   * ACTIVE server receives such transactions if crash recovery truncated them. A local write would
   * instead stop the SQL thread, but only under {@code gtid_strict_mode}.
   */
  private static boolean wasReplicated(String gtid, Map<String, String> row) {
    if (!Rows.isOn(row, "gtid_strict_mode")) {
      return false;
    }
    return Stream.of(Rows.text(row, "replicated").split(",", -1))
        .filter(applied -> applied.startsWith(domainPrefixOf(gtid)))
        .anyMatch(
            applied ->
                applied.equals(gtid)
                    || Long.compareUnsigned(sequenceOf(applied), sequenceOf(gtid)) > 0);
  }

  private static long sequenceOf(String gtid) {
    return Long.parseUnsignedLong(gtid.substring(gtid.lastIndexOf('-') + 1));
  }

  /** Returns the local writes as of the last poll. Thread-safe. */
  Optional<LocalWrites> detected() {
    return Optional.ofNullable(localWrites);
  }
}
