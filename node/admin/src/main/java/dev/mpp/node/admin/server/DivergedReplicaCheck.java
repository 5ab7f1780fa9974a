package dev.mpp.node.admin.server;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;

/**
 * Finds the external replicas that may keep the rows of discarded transactions. A rejoin never
 * waits for an external replica, and once the GTIDs are reserved, a comparison no longer reveals
 * the rows. Each finding is therefore recorded first.
 *
 * @param manager MPP's own account
 * @param timeout the limit for each step of connecting
 */
@Buildable
public record DivergedReplicaCheck(
    Collection<ServerAddress> replicas, Credentials manager, Duration timeout, Recorder recorder)
    implements DivergedReplicaCheckBuilder.With {

  /** Returns the check for transactions that changed no rows, which examines no replica. */
  public DivergedReplicaCheck withoutReplicas() {
    return withReplicas(List.of());
  }

  /** Stores a lasting warning. */
  public interface Recorder {
    /**
     * Returns when the warning is on disk.
     *
     * @param finding a predicate of "the replica", such as "has the discarded transactions ..."
     */
    void record(ServerAddress replica, String finding) throws IOException;
  }

  /**
   * Checks all replicas. Blocks.
   *
   * @param discarded transactions whose GTIDs are not reserved yet
   * @throws IOException if a warning could not be recorded
   */
  public void run(ErrantGtidSet discarded) throws IOException {
    String gtids = String.join(",", discarded.rangeStrings());
    for (ServerAddress replica : discarded.isEmpty() ? List.<ServerAddress>of() : replicas) {
      String finding;
      try (ServerSession session = ServerSession.open(replica, manager, timeout)) {
        finding = hasAny(session, discarded) ? "has discarded transactions" : "";
      } catch (IOException | SQLException e) {
        finding =
            "could not be checked (%s), and may have discarded transactions"
                .formatted(PlainText.sanitizeLine(String.valueOf(e.getMessage()), 90));
      }
      if (!finding.isEmpty()) {
        recorder.record(replica, finding + " (" + gtids + ")");
      }
    }
  }

  /** Includes the relay log, which the replica may still apply. */
  public static boolean hasAny(ServerSession replica, ErrantGtidSet discarded) throws SQLException {
    String received = replica.defaultChannel().map(ReplicationChannel::receivedGtids).orElse("");
    String applied =
        Rows.queryValue(
            replica.connection(),
            replica
                .dialect()
                .choose(
                    "SELECT CONCAT(@@global.gtid_binlog_state, ',', @@global.gtid_slave_pos)",
                    "SELECT @@global.gtid_executed"));
    GtidSet gtids = GtidSet.parse(applied + "," + received);
    return !gtids.isEmpty() && !discarded.isDisjointFrom(gtids);
  }
}
