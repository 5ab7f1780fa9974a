package dev.mpp.node.admin.copy;

import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.table.ComputedValues;
import dev.mpp.node.admin.table.SessionSetting;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides whether the loaders of a logical copy compute the same generated columns as the donor.
 * The decision rests on the rows, because most expressions that could depend on a setting give the
 * same results for the values that an application has. Methods block and take no row lock.
 *
 * <p>A stored column must keep its values. An index on a virtual column must get the entries that
 * the donor's global settings yield, or else the server would not find them again.
 */
final class ComputedColumns {
  private static final String DONOR_SETTINGS_QUERY =
      "SELECT CONCAT('sql_mode = ', QUOTE(@@GLOBAL.sql_mode), ', time_zone = ', QUOTE(@@GLOBAL.time_zone))";

  /** The loaders use the recipient's values. The server reads them when it opens a table. */
  private static final Map<SessionSetting, String> INHERITED_VARIABLES =
      Map.of(
          SessionSetting.DIV_PRECISION_INCREMENT, "div_precision_increment",
          SessionSetting.DEFAULT_REGEX_FLAGS, "default_regex_flags");

  private final ServerSession donor;
  private final String donorSettings;
  private final List<String> loaderSettings = new ArrayList<>(List.of(RowCopy.VALUE_SETTINGS));
  private final Set<SessionSetting> differingInherited = EnumSet.noneOf(SessionSetting.class);

  ComputedColumns(ServerSession donor, ServerSession recipient) throws IOException {
    this.donor = donor;
    donorSettings = donor.query(connection -> Rows.queryValue(connection, DONOR_SETTINGS_QUERY));
    for (var variable : INHERITED_VARIABLES.entrySet()) {
      ServerSession.Query<String> read =
          connection -> Rows.queryValue(connection, "SELECT @@GLOBAL." + variable.getValue());
      String value = recipient.query(read);
      if (!value.equals(donor.query(read))) {
        differingInherited.add(variable.getKey());
        loaderSettings.add(
            variable.getValue()
                + " = "
                + (value.matches("\\d+") ? value : SqlQuoting.literal(value)));
      }
    }
  }

  /**
   * Returns a sentence that names the table, if a loader would compute other values.
   *
   * @param probeSessions opens a session on the donor that does not write the binary log
   */
  Optional<String> findDifference(CopiedTable table, AdminSessionFactory probeSessions)
      throws IOException {
    Optional<String> inherited =
        ComputedValues.of(table.definition(), true).stream()
            .filter(value -> !value.isStored())
            .flatMap(value -> value.describeDependenceOn(differingInherited).stream())
            .findFirst();
    if (inherited.isPresent()) {
      return inherited.map(clause -> clause + ", in which the servers differ");
    }
    if (hasOtherIndexEntries(table)) {
      return Optional.of(
          "an index on a virtual column of %s depends on the donor's time zone or sql_mode"
              .formatted(table.name()));
    }
    if (StoredColumnProbe.listProbedColumns(table).isEmpty()) {
      return Optional.empty();
    }
    try (ServerSession session = probeSessions.open()) {
      session.execute(
          connection -> Rows.query(connection, "SET " + String.join(", ", loaderSettings)));
      return new StoredColumnProbe(session).findDifference(table);
    }
  }

  private boolean hasOtherIndexEntries(CopiedTable table) throws IOException {
    List<String> queries = indexQueries(table, digest -> "SELECT SQL_NO_CACHE " + digest);
    if (queries.isEmpty()) {
      return false;
    }
    return donor.query(
        connection -> {
          Rows.query(connection, "START TRANSACTION WITH CONSISTENT SNAPSHOT");
          boolean differs =
              !Rows.queryValue(connection, queries.getFirst())
                  .equals(Rows.queryValue(connection, queries.getLast()));
          Rows.query(connection, "ROLLBACK");
          return differs;
        });
  }

  /**
   * Returns two queries, whose results in one snapshot are equal if a loader writes the right index
   * entries, or none if the table has no index that could be wrong.
   *
   * @param select returns a SELECT clause that includes the given expression
   */
  List<String> indexQueries(CopiedTable table, UnaryOperator<String> select) {
    List<Column> indexed = table.indexedVirtualColumns();
    if (indexed.isEmpty()) {
      return List.of();
    }
    // Both queries scan in the same order. Without the row's number, rows could swap their values.
    String digest =
        indexed.stream()
            .map(column -> ", IFNULL(CRC32(" + indexedValue(column) + "), '-')")
            .collect(Collectors.joining("", "SUM(CRC32(CONCAT_WS(',', ROWNUM()", "))) AS digest"));
    return Stream.of(donorSettings, RowCopy.VALUE_SETTINGS)
        .map(s -> "SET STATEMENT " + s + " FOR " + select.apply(digest) + table.fromClause())
        .toList();
  }

  /** Omits the differences that the settings make only to the display of a value. */
  private static String indexedValue(Column column) {
    String quoted = SqlQuoting.identifier(column.name());
    return switch (column.type()) {
      case "timestamp" -> "UNIX_TIMESTAMP(" + quoted + ")";
      case "char" -> "RTRIM(" + quoted + ")";
      default -> CopiedTable.exactValue(column, quoted);
    };
  }
}
