package dev.mpp.node.admin.copy;

import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerErrorText;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Computes a MariaDB table's stored generated columns again, rounds its {@code DOUBLE(M,D)} values
 * again, and compares the results with the stored values.
 *
 * <p>No CAST rounds and truncates exactly like an assignment to a column. Each result is therefore
 * inserted into a temporary table with the same column types. All rows have the same key, so that
 * the table never has more than one row, and the comparison runs in ON DUPLICATE KEY UPDATE.
 * Methods block, take no row lock, and write nothing to the binary log.
 */
final class StoredColumnProbe {
  private static final String RESULTS = "mysql.mpp_recomputed";
  private static final String EXPRESSION_START = "GENERATED ALWAYS AS (";

  /** A doubled quote reads as the end of one token and the start of the next. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "`[^`]*+`|'(?:[^'\\\\]++|\\\\.)*+'|" + Pattern.quote(EXPRESSION_START) + "|[()]",
          Pattern.DOTALL);

  /** Rounding to many decimals a second time can change the last bit of a value. */
  private static final Pattern FINELY_ROUNDED = Pattern.compile("double\\(\\d+,\\d\\d\\)");

  private static final String COLLATION_QUERY =
      "SELECT TABLE_COLLATION FROM information_schema.TABLES WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s";

  private final ServerSession session;

  /**
   * @param session has {@code sql_log_bin = 0} and the settings under which to compute, and is of
   *     no other use afterwards
   */
  StoredColumnProbe(ServerSession session) throws IOException {
    this.session = session;
    ServerReseeder.requirePrivilege(session, "CREATE TEMPORARY TABLES");
    // At a higher level, INSERT … SELECT locks the rows that it reads.
    session.execute(c -> Rows.query(c, "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"));
  }

  /** Lists the columns whose values the server recomputes when a loader inserts a row. */
  static List<Column> listProbedColumns(CopiedTable table) {
    return table.columns().stream()
        .filter(
            column ->
                column.storage() == Storage.STORED
                    || (column.storage() == Storage.PLAIN
                        && FINELY_ROUNDED.matcher(column.fullType()).lookingAt()))
        .toList();
  }

  /** Returns a sentence about a column with another result, or about an error in an expression. */
  Optional<String> findDifference(CopiedTable table) throws IOException {
    try {
      return recompute(session.connection(), table)
          .map(column -> describeDifference(table, column));
    } catch (SQLException e) {
      if (!ServerErrorText.quotesValue(e.getErrorCode(), String.valueOf(e.getSQLState()))) {
        throw session.wrapFailure(e);
      }
      return Optional.of(
          "computing the generated columns of %s fails with %s"
              .formatted(table.name(), e.getMessage()));
    }
  }

  private static String describeDifference(CopiedTable table, Column column) {
    return (column.storage() == Storage.STORED
            ? "the generated column %s of %s has values from another time zone, sql_mode or similar setting than the copy uses"
            : "the column %s of %s has values that the server would round again")
        .formatted(CopiedTable.display(column), table.name());
  }

  private static Optional<Column> recompute(Connection connection, CopiedTable table)
      throws SQLException {
    List<Column> columns = listProbedColumns(table);
    Map<Column, String> expressions = readExpressions(connection, table);
    var types = new StringBuilder();
    var values = new StringBuilder();
    var cases = new StringBuilder();
    for (int i = 0; i < columns.size(); i++) {
      Column column = columns.get(i);
      String quoted = SqlQuoting.identifier(column.name());
      types.append(", %s AS kept%d, %s AS result%2$d".formatted(hash(column, quoted), i, quoted));
      values.append(
          ", %s, (%s)"
              .formatted(
                  hash(column, quoted),
                  expressions.getOrDefault(column, CopiedTable.exactValue(column, quoted))));
      cases.append(
          " WHEN NOT (VALUES(kept%d) <=> %s) THEN %1$d"
              .formatted(i, hash(column, "VALUES(result" + i + ")")));
    }
    // The server gives the literals in a column's expression the table's collation.
    String collation =
        Rows.queryValue(connection, CopiedTable.forTable(COLLATION_QUERY, table.name()));
    Rows.executeVerbatim(
        connection,
        List.of(
            "SET collation_connection = " + SqlQuoting.literal(collation),
            "DROP TEMPORARY TABLE IF EXISTS " + RESULTS,
            ("CREATE TEMPORARY TABLE %s (id INT PRIMARY KEY, differing INT) ENGINE = Aria"
                    + " SELECT 0 AS id, NULL AS differing%s FROM %s LIMIT 0")
                .formatted(RESULTS, types, table.name().sql()),
            "INSERT INTO " + RESULTS + " (id) VALUES (0)",
            "INSERT INTO %s SELECT 0, NULL%s%s ON DUPLICATE KEY UPDATE %1$s.differing = CASE%s ELSE %1$s.differing END"
                .formatted(RESULTS, values, table.fromClause(), cases),
            "SET collation_connection = 'utf8mb4_general_ci'"));
    String differing = Rows.queryValue(connection, "SELECT differing FROM " + RESULTS);
    return differing.isEmpty()
        ? Optional.empty()
        : Optional.of(columns.get(Integer.parseInt(differing)));
  }

  private static String hash(Column column, String valueSql) {
    return "UNHEX(SHA2(" + CopiedTable.exactValue(column, valueSql) + ", 256))";
  }

  /** Reads the text that a dump has. In {@code information_schema}, an emoji becomes "????". */
  private static Map<Column, String> readExpressions(Connection connection, CopiedTable table)
      throws SQLException {
    String sql =
        Rows.text(
            Rows.queryRow(connection, "SHOW CREATE TABLE " + table.name().sql()), "Create Table");
    List<String> expressions = new ArrayList<>();
    int start = 0;
    int depth = 0;
    for (Matcher token = TOKEN.matcher(sql); token.find(); ) {
      if (token.group().equals(EXPRESSION_START)) {
        start = token.end();
        depth = 1;
      } else if (depth > 0 && token.group().equals("(")) {
        depth++;
      } else if (depth > 0 && token.group().equals(")") && --depth == 0) {
        expressions.add(sql.substring(start, token.start()));
      }
    }
    List<Column> generated =
        table.columns().stream()
            .filter(c -> c.storage() == Storage.STORED || c.storage() == Storage.VIRTUAL)
            .toList();
    if (generated.size() != expressions.size()) {
      throw new SQLException("the definition of " + table.name() + " has changed");
    }
    Map<Column, String> byColumn = new HashMap<>();
    for (int i = 0; i < generated.size(); i++) {
      byColumn.put(generated.get(i), expressions.get(i));
    }
    return byColumn;
  }
}
