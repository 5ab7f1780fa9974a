package dev.mpp.node.admin.revert;

import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.binlog.RowChange;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Determines whether a row change may have triggered a foreign key action, such as {@code CASCADE}
 * or {@code SET NULL}. The binary log lacks the rows that such an action changes, so they cannot be
 * reverted. Methods block. Confined to one thread.
 */
final class ForeignKeyActions {
  /**
   * MariaDB opens all tables for these queries. After a restart, opening a MEMORY table would log
   * another errant transaction.
   */
  private static final String UNLOGGED = "/*M! SET STATEMENT sql_log_bin = 0 FOR */ ";

  private static final String RULES =
      "MAX(DELETE_RULE NOT IN ('RESTRICT', 'NO ACTION')) AS deletes,"
          + " MAX(UPDATE_RULE NOT IN ('RESTRICT', 'NO ACTION')) AS updates"
          + " FROM information_schema.REFERENTIAL_CONSTRAINTS";

  private static final String RULES_QUERY =
      UNLOGGED
          + "SELECT "
          + RULES
          + " WHERE UNIQUE_CONSTRAINT_SCHEMA = ? AND REFERENCED_TABLE_NAME = ?";

  private static final String MYSQL_PARENTS_QUERY =
      "SELECT UNIQUE_CONSTRAINT_SCHEMA AS db, REFERENCED_TABLE_NAME AS name, " + RULES;

  /**
   * InnoDB's dictionary opens no table. It has file names, and the flags 1 and 2 for the actions on
   * delete, and 4 and 8 for those on update.
   */
  private static final String MARIADB_PARENTS_QUERY =
      """
      SELECT CONVERT(CONVERT(BINARY SUBSTRING_INDEX(REF_NAME, '/', 1) USING filename) USING utf8mb4) AS db,
        CONVERT(CONVERT(BINARY SUBSTRING_INDEX(REF_NAME, '/', -1) USING filename) USING utf8mb4) AS name,
        MAX(TYPE & 3 > 0) AS deletes, MAX(TYPE & 12 > 0) AS updates
      FROM information_schema.INNODB_SYS_FOREIGN""";

  private static final String REFERENCED_COLUMNS_QUERY =
      UNLOGGED
          + "SELECT REFERENCED_COLUMN_NAME FROM information_schema.KEY_COLUMN_USAGE"
          + " WHERE REFERENCED_TABLE_SCHEMA = ? AND REFERENCED_TABLE_NAME = ?";

  /**
   * @param referencedColumns the columns whose update may trigger an action, if {@code onUpdate}
   */
  private record Actions(boolean onDelete, boolean onUpdate, List<String> referencedColumns) {}

  private final Connection connection;
  private final Map<TableName, Actions> actionsByTable = new HashMap<>();

  ForeignKeyActions(Connection connection) {
    this.connection = connection;
  }

  /** Describes each table that a foreign key with an action references. Opens no table. */
  static List<RevertRefusal> listRefusals(ServerSession server) throws SQLException {
    String sql =
        server.dialect().choose(MARIADB_PARENTS_QUERY, MYSQL_PARENTS_QUERY)
            + " GROUP BY 1, 2 HAVING deletes OR updates ORDER BY deletes DESC, 1, 2";
    return Rows.queryRows(server.connection(), sql).stream()
        .map(
            row ->
                new RevertRefusal(
                    RevertRefusal.Kind.FOREIGN_KEY_ACTION,
                    "%s %s triggers a foreign key action, such as CASCADE"
                        .formatted(
                            describeChange(Rows.isOn(row, "deletes"), Rows.isOn(row, "updates")),
                            new TableName(Rows.text(row, "db"), Rows.text(row, "name")))))
        .toList();
  }

  private static String describeChange(boolean onDelete, boolean onUpdate) {
    if (onDelete) {
      return onUpdate ? "a delete or key update in" : "a delete from";
    }
    return "a key update in";
  }

  /** Returns whether any foreign key with an action references the table. */
  boolean hasActions(TableName table) throws SQLException {
    Actions actions = readActions(table);
    return actions.onDelete() || actions.onUpdate();
  }

  /** Returns true also if the referenced columns cannot be matched with those of the table. */
  boolean mayHaveCascaded(RowChange change, TableDefinition table) throws SQLException {
    if (change.before().isEmpty()) {
      return false;
    }
    Actions actions = readActions(change.table());
    // A system-versioned table logs a delete as an update of the row's end.
    if (change.after().isEmpty() || (actions.onDelete() && endsPeriod(change, table))) {
      return actions.onDelete();
    }
    return actions.onUpdate()
        && (actions.referencedColumns().isEmpty()
            || actions.referencedColumns().stream()
                .mapToInt(name -> indexOf(table, name))
                .anyMatch(column -> column < 0 || changesColumn(change, column)));
  }

  private static boolean endsPeriod(RowChange change, TableDefinition table) {
    return IntStream.range(0, table.columns().size())
        .anyMatch(i -> table.columns().get(i).isRowEnd() && changesColumn(change, i));
  }

  private static boolean changesColumn(RowChange update, int column) {
    return IntStream.range(0, update.rowCount())
        .anyMatch(
            row ->
                !Objects.deepEquals(
                    update.before().get(row).stored().get(column),
                    update.after().get(row).stored().get(column)));
  }

  /** Reads each table once, because MariaDB opens all tables for these queries. */
  private Actions readActions(TableName table) throws SQLException {
    Actions actions = actionsByTable.get(table);
    if (actions == null) {
      var rules = Rows.queryRow(connection, RULES_QUERY, table.schema(), table.name());
      boolean onUpdate = Rows.isOn(rules, "updates");
      List<String> referenced =
          onUpdate
              ? Rows.queryColumn(connection, REFERENCED_COLUMNS_QUERY, table.schema(), table.name())
              : List.of();
      actions = new Actions(Rows.isOn(rules, "deletes"), onUpdate, referenced);
      actionsByTable.put(table, actions);
    }
    return actions;
  }

  private static int indexOf(TableDefinition table, String name) {
    return IntStream.range(0, table.columns().size())
        .filter(i -> table.columns().get(i).name().equalsIgnoreCase(name))
        .findFirst()
        .orElse(-1);
  }
}
