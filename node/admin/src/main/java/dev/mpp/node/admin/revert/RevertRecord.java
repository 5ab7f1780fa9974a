package dev.mpp.node.admin.revert;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mpp.core.model.GtidSet;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.GtidCollector;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StreamedRows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The table {@code mpp.taken_back}, in which a server records the GTIDs that it has reverted, both
 * individually and as the ranges originally listed. GTIDs are never reused. Methods block.
 */
public final class RevertRecord {
  public static final String CREATE_SQL =
      "CREATE TABLE IF NOT EXISTS mpp.taken_back (gtid VARCHAR(200) PRIMARY KEY,"
          + " at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP) ENGINE = InnoDB";

  private static final int MAX_GTID_BYTES = 800;

  private RevertRecord() {}

  /** Returns the statement that records a range, unless it is recorded already. */
  public static String addRangeSql(String range) {
    return "INSERT IGNORE INTO mpp.taken_back (gtid) VALUES (" + SqlQuoting.literal(range) + ")";
  }

  /** Records transactions. Fails if another session has reverted one of them meanwhile. */
  static void addTransactions(Connection server, Collection<String> gtids) throws SQLException {
    if (!gtids.isEmpty()) {
      String values =
          gtids.stream().map(SqlQuoting::literal).collect(Collectors.joining("), (", "(", ")"));
      Rows.query(server, "INSERT INTO mpp.taken_back (gtid) VALUES " + values);
    }
  }

  static boolean isEmpty(Connection server) throws SQLException {
    return ServerError.NO_TABLE.defaultOnError(
        true, () -> !Rows.exists(server, "SELECT 1 FROM mpp.taken_back LIMIT 1"));
  }

  /** Returns whether exactly this GTID or range is recorded. */
  static boolean contains(Connection server, String gtid) throws SQLException {
    return ServerError.NO_TABLE.defaultOnError(
        false, () -> Rows.exists(server, "SELECT 1 FROM mpp.taken_back WHERE gtid = ?", gtid));
  }

  /** Returns whether all ranges of the set are recorded. */
  static boolean containsAll(Connection server, ErrantGtidSet errant) throws SQLException {
    for (String range : errant.rangeStrings()) {
      if (!contains(server, range)) {
        return false;
      }
    }
    return true;
  }

  /** Returns everything that a MySQL server has recorded. */
  static GtidSet readMySqlGtids(Connection server) throws SQLException {
    // The ranges come first, so that they absorb the individual GTIDs.
    String sql = "SELECT gtid FROM mpp.taken_back ORDER BY gtid LIKE '%:%-%' DESC";
    var gtids = new GtidCollector();
    return ServerError.NO_TABLE.defaultOnError(
        gtids.toSet(),
        () -> {
          StreamedRows.query(
              server,
              sql,
              MAX_GTID_BYTES,
              row -> gtids.add(new String(Objects.requireNonNull(row.getFirst()), US_ASCII)));
          return gtids.toSet();
        });
  }
}
