package dev.mpp.node.admin.server;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.GtidGapReader;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The result of comparing a server's GTID set with the ACTIVE server's. The ACTIVE server is read
 * last, so transactions replicated during the check never appear errant.
 *
 * @param executed all transactions that the server executed, of any origin
 * @param errant the executed transactions that the ACTIVE server lacks
 * @param readOnly whether the server is read-only
 */
public record ErrantTransactionCheck(GtidSet executed, ErrantGtidSet errant, boolean readOnly) {
  /**
   * Reads and compares the GTID sets of both servers.
   *
   * @throws IOException if a server fails or the flavors differ; the message names the server
   */
  public static ErrantTransactionCheck of(ServerSession server, ServerSession active)
      throws IOException {
    return of(server, active, "");
  }

  /**
   * Returns all GTID ranges that the ACTIVE server lacks if some exist only in the server's relay
   * log; otherwise an empty list.
   */
  public List<String> errantIncludingRelayLog(ServerSession server, ServerSession active)
      throws IOException {
    String received =
        server.query(
            connection ->
                ReplicationChannel.readDefault(connection, server.dialect())
                    .map(ReplicationChannel::receivedGtids)
                    .orElse(""));
    List<String> withRelayLog = of(server, active, received).errant().rangeStrings();
    return withRelayLog.equals(errant.rangeStrings()) ? List.of() : withRelayLog;
  }

  /**
   * Finds the transactions that the server has and the ACTIVE server lacks. Both must be of the
   * same flavor.
   *
   * @param received relay log GTIDs to count as executed, or an empty string
   */
  private static ErrantTransactionCheck of(
      ServerSession server, ServerSession active, String received) throws IOException {
    if (server.isMariaDb() != active.isMariaDb()) {
      throw new IOException(
          "%s runs %s and %s runs %s: replication between MySQL and MariaDB is not supported"
              .formatted(server.address(), server.version(), active.address(), active.version()));
    }
    Map<String, String> row = server.readGtidsAndReadOnly();
    GtidSet executed =
        GtidSet.parse(Rows.text(row, "state") + (received.isEmpty() ? "" : "," + received));
    GtidSet activeGtids = GtidSet.parse(Rows.text(active.readGtidsAndReadOnly(), "state"));
    boolean readOnly = ReadOnlyFlag.of(row, "read_only") == ReadOnlyFlag.ON;
    if (server.isMariaDb()) {
      return new ErrantTransactionCheck(
          executed, findMariaDbErrant(executed, activeGtids, active), readOnly);
    }
    MySqlGtidSet errantGtids =
        executed instanceof MySqlGtidSet mySqlGtids
            ? mySqlGtids.without(activeGtids)
            : new MySqlGtidSet(Map.of());
    return new ErrantTransactionCheck(executed, new ErrantGtidSet.OfMySql(errantGtids), readOnly);
  }

  private static ErrantGtidSet findMariaDbErrant(
      GtidSet executed, GtidSet activeGtids, ServerSession active) throws IOException {
    if (!(executed instanceof MariaDbGtidSet serverSet)
        || !(activeGtids instanceof MariaDbGtidSet activeSet)) {
      throw new IOException("not the GTIDs of MariaDB servers: " + executed + ", " + activeGtids);
    }
    return active.query(
        connection ->
            new ErrantGtidSet.OfMariaDb(
                serverSet.rangesMissingFrom(GtidGapReader.read(connection).applyTo(activeSet))));
  }
}
