package dev.mpp.node.admin.revert;

import dev.mpp.core.text.PlainText;
import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusal.Kind;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.binlog.RowChange;
import dev.mpp.node.admin.table.ComputedValues;
import dev.mpp.node.admin.table.SessionSetting;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.admin.table.ValueKind;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The list of table kinds, column features and server settings with which undoing a row event is
 * known to restore the earlier state. Everything else is refused. The answers need no errant
 * transaction, so a check can ask before any failover. {@code EventType} lists the events, {@link
 * ValueKind} the column types, and {@link ComputedValues} the expressions. Methods block and change
 * nothing. Confined to one thread.
 */
public final class RevertSafety {
  private static final Set<String> TABLE_TYPES =
      Set.of("BASE TABLE", TableDefinition.SYSTEM_VERSIONED);
  private static final Set<String> INDEX_TYPES = Set.of("BTREE", "HASH", "FULLTEXT", "SPATIAL");
  private static final int MAX_NAME_LENGTH = 140;

  /** A value that {@link #isCompared} is refused in advance only where a difference is likely. */
  private static final Set<SessionSetting> UNSAFE_FOR_COMPARED_VALUES =
      Set.of(SessionSetting.UNKNOWN, SessionSetting.TIME_ZONE, SessionSetting.CURRENT_DATE);

  private static final String TRIGGERS_QUERY =
      "SELECT 1 FROM information_schema.TRIGGERS"
          + " WHERE EVENT_OBJECT_SCHEMA = ? AND EVENT_OBJECT_TABLE = ?";

  private final ServerSession server;

  public RevertSafety(ServerSession server) {
    this.server = server;
  }

  /** Returns a setting that prevents reverting rows of any table. */
  public Optional<RevertRefusal> checkServer() throws SQLException {
    // MySQL applies a BINLOG statement in the session's own mode, which is always strict at first.
    return server.isMariaDb() && !readGlobal("slave_exec_mode").equals("STRICT")
        ? refuse(
            Kind.SERVER_SETTING,
            "slave_exec_mode is not STRICT, so a revert could replace other rows")
        : Optional.empty();
  }

  /**
   * Returns {@link #checkServer}, and the global settings under which the server logs events that
   * cannot be reverted. A revert goes by the events, because a session can have other values.
   */
  List<RevertRefusal> checkSettings() throws SQLException {
    List<RevertRefusal> refusals = new ArrayList<>(checkServer().stream().toList());
    if (!readGlobal("binlog_row_image").equals("FULL")) {
      refusals.add(new RevertRefusal(Kind.PARTIAL_ROW_IMAGE, "binlog_row_image is not FULL"));
    }
    if (!server.isMariaDb() && !readGlobal("binlog_row_value_options").isEmpty()) {
      refusals.add(
          new RevertRefusal(
              Kind.PARTIAL_ROW_IMAGE, "binlog_row_value_options logs partial JSON updates"));
    }
    return refusals;
  }

  /**
   * Returns whether the column is safe whatever else its table has. Only a vector column can have
   * an index of an unlisted type.
   */
  static boolean isPlain(TableName table, Column column) {
    return column.storage() == Storage.PLAIN
        && !column.type().equals("vector")
        && checkColumns(new TableDefinition(table, "", "", List.of(column), List.of())).isEmpty();
  }

  /** Returns the first reason why changes to the table cannot be reverted. */
  public Optional<RevertRefusal> checkTable(TableName table) throws SQLException {
    return checkTable(TableDefinition.read(server, table));
  }

  Optional<RevertRefusal> checkTable(TableDefinition table) throws SQLException {
    if (table.isSequence()) {
      return Optional.empty(); // A revert leaves a sequence ahead, as a rollback does.
    }
    Optional<RevertRefusal> refusal =
        checkKind(table)
            .or(() -> checkColumns(table))
            .or(() -> checkIndexes(table))
            .or(() -> checkComputedValues(table));
    if (refusal.isEmpty() && server.isMariaDb() && mayRunTriggers(table.name())) {
      return refuse(
          Kind.SERVER_SETTING,
          "slave_run_triggers_for_rbr is enabled, so a revert could run triggers of "
              + table.name());
    }
    return refusal;
  }

  static Optional<RevertRefusal> checkKind(TableDefinition table) {
    if (table.type().isEmpty()) {
      return refuse(
          Kind.TABLE_KIND, table.name() + " does not exist, or the account cannot see it");
    }
    if (!TABLE_TYPES.contains(table.type())) {
      return refuse(Kind.TABLE_KIND, table.name() + " has the table type " + display(table.type()));
    }
    return table.engine().equals("InnoDB")
        ? Optional.empty()
        : refuse(Kind.TABLE_KIND, table.name() + " is not an InnoDB table");
  }

  private static Optional<RevertRefusal> checkColumns(TableDefinition table) {
    for (Column column : table.columns()) {
      String subject = "the column %s of %s".formatted(display(column.name()), table.name());
      if (ValueKind.of(column).isEmpty()) {
        return refuse(
            Kind.COLUMN, subject + " has the unsupported type " + display(column.fullType()));
      }
      if (column.name().equalsIgnoreCase("FTS_DOC_ID")) {
        return refuse(Kind.COLUMN, subject + " cannot take an earlier value again");
      }
      if (column.storage() == Storage.SYSTEM_TIME && !column.type().equals("timestamp")) {
        return refuse(Kind.COLUMN, subject + " holds transaction IDs");
      }
    }
    return Optional.empty();
  }

  private static Optional<RevertRefusal> checkIndexes(TableDefinition table) {
    return table.indexParts().stream()
        .filter(part -> !INDEX_TYPES.contains(part.type()))
        .findFirst()
        .flatMap(
            part ->
                refuse(
                    Kind.TABLE_KIND,
                    "%s has an index of type %s".formatted(table.name(), display(part.type()))));
  }

  /**
   * Each client can choose its settings, so those of the server do not matter. Partitioning needs
   * no rule, because both flavors reject a partitioning expression that depends on the session.
   */
  private Optional<RevertRefusal> checkComputedValues(TableDefinition table) {
    return ComputedValues.of(table, server.isMariaDb()).stream()
        .flatMap(
            value ->
                value
                    .describeDependenceOn(
                        isCompared(value) ? UNSAFE_FOR_COMPARED_VALUES : value.settings())
                    .stream())
        .findFirst()
        .map(RevertSafety::refuseComputed);
  }

  /**
   * Returns whether the comparison before the commit would find a wrong value. It cannot see index
   * entries. For a {@code REPLACE}, MariaDB logs the old row with stored values that it has
   * computed again.
   */
  private boolean isCompared(ComputedValues.Value value) {
    return value.isStored() && !server.isMariaDb();
  }

  /** Returns the check that the rows of a table must pass after {@link #checkTable}. */
  RowCheck rowCheckFor(TableDefinition table) {
    Map<Integer, String> risks = new HashMap<>();
    for (ComputedValues.Value value : ComputedValues.of(table, server.isMariaDb())) {
      for (Column column : isCompared(value) ? List.<Column>of() : value.dateColumns()) {
        risks.putIfAbsent(table.columns().indexOf(column), value.describeIrregularDate());
      }
    }
    return new RowCheck(risks);
  }

  /**
   * Finds the rows whose computed values depend on the session only because of their values.
   *
   * @param risks by the position of a date column, why an irregular date cannot be reverted
   */
  record RowCheck(Map<Integer, String> risks) {
    void require(RowChange change) throws IOException {
      for (Map.Entry<Integer, String> risk : risks.entrySet()) {
        for (RowChange.Image row : change.images()) {
          if (row.value(risk.getKey()) instanceof String literal
              && !ComputedValues.isRegularDate(literal.split("[' ]", -1)[1])) {
            throw new RevertRefusedException(refuseComputed(risk.getValue()));
          }
        }
      }
    }
  }

  private static RevertRefusal refuseComputed(String risk) {
    return new RevertRefusal(
        Kind.COMPUTED_VALUE, risk + ", so a revert could compute other values");
  }

  private boolean mayRunTriggers(TableName table) throws SQLException {
    // Without the privilege, the server hides the triggers.
    return runsTriggers()
        && (!Privileges.currentUserHasAny(server.connection(), "TRIGGER")
            || Rows.exists(server.connection(), TRIGGERS_QUERY, table.schema(), table.name()));
  }

  /** Returns whether MariaDB runs triggers for row events. */
  boolean runsTriggers() throws SQLException {
    return !readGlobal("slave_run_triggers_for_rbr").equals("NO");
  }

  private String readGlobal(String variable) throws SQLException {
    return Rows.queryValue(server.connection(), "SELECT @@global." + variable);
  }

  private static String display(String name) {
    return PlainText.sanitizeLine(name, MAX_NAME_LENGTH);
  }

  private static Optional<RevertRefusal> refuse(Kind kind, String reason) {
    return Optional.of(new RevertRefusal(kind, reason));
  }
}
