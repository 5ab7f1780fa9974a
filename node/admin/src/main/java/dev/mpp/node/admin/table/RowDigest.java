package dev.mpp.node.admin.table;

import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the SQL with which a server reduces rows to a digest, so that no value leaves the server.
 *
 * <p>A digest is the number of rows and the sum of 64 bits of each row's SHA-256. It does not
 * depend on the order or the storage format of the rows, and equal rows do not cancel out. It
 * covers every value that {@link #covers} accepts, with all of its bits. Two digests are comparable
 * if their columns have the same types and order, and both sessions have {@link #SESSION_SETTINGS}.
 */
public final class RowDigest {
  /** Assignments for {@code SET}. A {@code ServerSession} starts with equivalent settings. */
  public static final String SESSION_SETTINGS = "time_zone = '+00:00', sql_mode = ''";

  /** Arbitrary bytes that are not valid text. They cost less than the length of each value. */
  private static final String SEPARATOR = "x'F59CE7FF'";

  private static final String NULL_MARKER = "x'F6D1C08BFE93A7FA'";

  /** The smallest {@code max_allowed_packet}, above which CAST and CONCAT_WS return NULL. */
  private static final int MAX_UNHASHED_BYTES = 1024;

  /** ER_DATA_OUT_OF_RANGE, with which a query fails if a row exceeds {@code max_allowed_packet}. */
  public static final int OVERFLOW_ERROR = 1690;

  /** Raises {@link #OVERFLOW_ERROR}, so that such a row is not ignored. */
  private static final String OVERFLOW = "EXP(1000 + RAND())";

  /** The end of a current row's period, which MariaDB 11.5 moved. */
  private static final String ENDS_OF_TIME =
      "TIMESTAMP'2038-01-19 03:14:07.999999', TIMESTAMP'2106-02-07 06:28:15.999999'";

  private RowDigest() {}

  /**
   * Returns whether the column has a stored value that must be equal on all servers. Each server
   * has its own transaction IDs, which some system-versioned tables use as their period.
   */
  public static boolean covers(Column column) {
    return column.storage() != Storage.VIRTUAL
        && !(column.storage() == Storage.SYSTEM_TIME && column.type().equals("bigint"));
  }

  /** Returns a FROM clause, with a leading space, that includes the history of the rows. */
  public static String fromClause(TableName table, boolean isSystemVersioned) {
    return " FROM " + table.sql() + (isSystemVersioned ? " FOR SYSTEM_TIME ALL" : "");
  }

  /** Returns an aggregate expression for the digest of the selected rows, as short ASCII text. */
  public static String ofRows(List<Column> columns) {
    return "CONCAT_WS(':', COUNT(*), SUM(CAST(CONV(%s, 16, 10) AS UNSIGNED)))"
        .formatted(ofRow(columns));
  }

  /** Returns the number of rows behind a value of {@link #ofRows}. */
  public static long countRows(String digest) {
    return Long.parseLong(digest.split(":", -1)[0]);
  }

  /** Returns an expression for the hash of one row's values, as 16 hexadecimal digits. */
  public static String ofRow(List<Column> columns) {
    String values =
        columns.stream()
            .filter(RowDigest::covers)
            .map(column -> ", IFNULL(" + bytesOf(column) + ", " + NULL_MARKER + ")")
            .collect(Collectors.joining());
    return "LEFT(SHA2(IFNULL(CONCAT_WS(%s, x'00'%s), %s), 256), 16)"
        .formatted(SEPARATOR, values, OVERFLOW);
  }

  private static String bytesOf(Column column) {
    String name = SqlQuoting.identifier(column.name());
    if (column.isRowEnd()) {
      return "IF(%s IN (%s), NULL, %1$s)".formatted(name, ENDS_OF_TIME);
    }
    if (column.fullType().startsWith("year(2)")) {
      return "YEAR(" + name + ")"; // It stores a century that it does not display.
    }
    String hash = "CAST(SHA2(" + name + ", 256) AS BINARY)";
    return ValueKind.of(column)
        .map(
            kind ->
                switch (kind) {
                  case INTEGER, DECIMAL, TEMPORAL -> name;
                  case ORDINAL -> "CAST(" + name + " AS UNSIGNED)";
                  // A point holds all bits of a number, and is built much faster than its digits.
                  case FLOATING_POINT -> "CAST(POINT(" + name + " + 0e0, 0) AS BINARY)";
                  // MySQL turns a document whose text exceeds the limit into an empty string.
                  case JSON ->
                      "IF(JSON_STORAGE_SIZE(%s) > @@max_allowed_packet DIV 8 AND LENGTH(%1$s) = 0, %s, %s)"
                          .formatted(name, OVERFLOW, hash);
                  case ENCODED, BINARY ->
                      column.maxBytes() > 0 && column.maxBytes() <= MAX_UNHASHED_BYTES
                          ? "CAST(" + name + " AS BINARY)"
                          : hash;
                })
        .orElse(hash);
  }
}
