package dev.mpp.node.admin.server;

import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions.MemoryTable;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the MEMORY tables that a restart has emptied on a replica while the ACTIVE server kept its
 * rows. A rejoin removes the errant {@code TRUNCATE}, which is the only sign of the difference, so
 * it first records such tables in {@code mpp.emptied_tables}. Polls report them until the row
 * counts agree. They do not block a failover, because a MEMORY table promises no durability.
 * Methods block and need sessions that may read every table.
 */
public final class EmptiedMemoryTables {
  private EmptiedMemoryTables() {}

  /** Records and returns the tables that the errant transactions empty and that now differ. */
  public static List<MemoryTable> record(
      ServerSession server, ServerSession active, ErrantGtidSet errant) throws IOException {
    Set<MemoryTable> emptied = new LinkedHashSet<>();
    var _ =
        BinlogReader.read(
            server,
            errant,
            transaction ->
                transaction.statements().stream()
                    .flatMap(sql -> HarmlessErrantTransactions.findEmptiedTable(sql).stream())
                    .forEach(emptied::add));
    List<MemoryTable> differing = new ArrayList<>();
    for (MemoryTable table : emptied) {
      if (differs(table, server, active)) {
        differing.add(table);
        update(server, "INSERT IGNORE INTO mpp.emptied_tables VALUES (@@server_id, ?, ?)", table);
      }
    }
    return differing;
  }

  /** Compares the recorded tables again, and forgets those that no longer differ. */
  public static void recheck(ServerSession server, ServerSession active) throws IOException {
    String sql = "SELECT * FROM mpp.emptied_tables WHERE server_id = @@server_id";
    List<Map<String, String>> rows =
        server.query(
            c -> ServerError.NO_TABLE.defaultOnError(List.of(), () -> Rows.queryRows(c, sql)));
    for (Map<String, String> row : rows) {
      var table = new MemoryTable(Rows.text(row, "schema_name"), Rows.text(row, "table_name"));
      if (!differs(table, server, active)) {
        update(
            server,
            "DELETE FROM mpp.emptied_tables WHERE schema_name = ? AND table_name = ?",
            table);
      }
    }
  }

  /** The replica has only rows that it has received since, so the counts show any difference. */
  private static boolean differs(MemoryTable table, ServerSession server, ServerSession active)
      throws IOException {
    return !countRows(table, active).equals(countRows(table, server));
  }

  private static String countRows(MemoryTable table, ServerSession server) throws IOException {
    String sql =
        "SELECT COUNT(*) FROM %s.%s"
            .formatted(SqlQuoting.identifier(table.schema()), SqlQuoting.identifier(table.name()));
    return server.query(
        c -> ServerError.NO_TABLE.defaultOnError("0", () -> Rows.queryValue(c, sql)));
  }

  private static void update(ServerSession server, String sql, MemoryTable table)
      throws IOException {
    try {
      server.runMaintenance("DO 0", c -> Rows.query(c, sql, table.schema(), table.name()));
    } catch (SQLException e) {
      if (!ServerError.NO_TABLE.matches(e)) { // An older schema lacks the table.
        throw server.wrapFailure(e);
      }
    }
  }
}
