package dev.mpp.node.admin.copy;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import dev.mpp.node.mysql.check.IncompleteCopyMarker;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The schema objects of a logical copy's donor. Tests that the recipient accepts them, and copies
 * those that {@code mariadb-dump} cannot: sequences, on which tables in any schema may depend, and
 * invalid views. Methods block, and expect a recipient session that does not write the binary log.
 * Not thread-safe.
 */
final class DonorSchema {
  private static final String SCRATCH_SCHEMA = "mpp_copy_test";
  private static final Set<String> UNCOPIED_SCHEMAS =
      Set.of("information_schema", "performance_schema", "sys", IncompleteCopyMarker.SCHEMA);
  private static final int ER_BAD_FIELD_ERROR = 1054;
  private static final Pattern SEQUENCE_CALL =
      Pattern.compile("(nextval|lastval)\\((`(?:[^`]|``)++`\\.?)+\\)");
  private static final Pattern COUNTER_OPTION =
      Pattern.compile("(\\n\\) ENGINE=\\w+) AUTO_INCREMENT=\\d+");
  private static final String TABLES_QUERY =
      "SELECT TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES WHERE TABLE_SCHEMA = ?";
  private static final String TRIGGERS_QUERY =
      "SELECT * FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = %s AND EVENT_OBJECT_TABLE = %s";

  private record Table(String schema, String name) {
    String quoted() {
      return SqlQuoting.identifier(schema) + "." + SqlQuoting.identifier(name);
    }
  }

  private final ServerSession donor;
  private final List<String> schemas;
  private final List<Table> tables = new ArrayList<>();
  private final List<Table> sequences = new ArrayList<>();
  private final Map<Table, InvalidView> invalidViews = new LinkedHashMap<>();

  /** Lists the objects. Later calls use the same session, which must have no default schema. */
  DonorSchema(ServerSession donor) throws IOException {
    this.donor = donor;
    schemas = listCopiedSchemas(donor);
    for (String schema : applicationSchemas()) {
      for (Map<String, String> row :
          donor.query(connection -> Rows.queryRows(connection, TABLES_QUERY, schema))) {
        var table = new Table(schema, Rows.text(row, "TABLE_NAME"));
        switch (Rows.text(row, "TABLE_TYPE")) {
          case "SEQUENCE" -> sequences.add(table);
          case "VIEW" -> recordIfInvalid(table);
          default -> tables.add(table);
        }
      }
    }
  }

  static List<String> listCopiedSchemas(ServerSession donor) throws IOException {
    return listSchemas(donor).stream().filter(name -> !name.equals(SCRATCH_SCHEMA)).toList();
  }

  /** Lists the schemas that a copy replaces. */
  static List<String> listSchemas(ServerSession server) throws IOException {
    return server.query(connection -> Rows.queryColumn(connection, "SHOW DATABASES")).stream()
        .filter(name -> !UNCOPIED_SCHEMAS.contains(name))
        // A directory that is not a schema, such as lost+found.
        .filter(name -> !name.startsWith("#mysql50#"))
        .toList();
  }

  List<String> schemas() {
    return schemas;
  }

  List<String> applicationSchemas() {
    return schemas.stream().filter(name -> !name.equals("mysql") && !name.equals("mpp")).toList();
  }

  /** Omits the schemas without triggers, because each dump takes several round trips per table. */
  List<String> keepThoseWithTriggers(List<String> names) throws IOException {
    return keepThoseWithRows(
        names, "SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = %s LIMIT 1");
  }

  /** Omits the schemas that have neither routines nor events. */
  List<String> keepThoseWithRoutines(List<String> names) throws IOException {
    return keepThoseWithRows(
        names,
        "SELECT 1 FROM mysql.proc WHERE LOWER(db) = LOWER(%s)"
            + " UNION SELECT 1 FROM mysql.event WHERE LOWER(db) = LOWER(%1$s)");
  }

  private List<String> keepThoseWithRows(List<String> names, String query) throws IOException {
    var results =
        StatementBatches.queryEach(donor, names, name -> query.formatted(SqlQuoting.literal(name)));
    return IntStream.range(0, names.size())
        .filter(i -> !results.get(i).isEmpty())
        .mapToObj(names::get)
        .toList();
  }

  /** Returns the options that make {@code mariadb-dump} skip the objects that this class copies. */
  List<String> ignoreOptions() {
    return Stream.concat(sequences.stream(), invalidViews.keySet().stream())
        .map(table -> "--ignore-table=" + table.schema() + "." + table.name())
        .toList();
  }

  private void recordIfInvalid(Table view) throws IOException {
    try {
      Rows.query(donor.connection(), "SHOW FIELDS FROM " + view.quoted());
    } catch (SQLException e) {
      // If the session has failed, so does this query.
      Map<String, String> row =
          donor.query(connection -> Rows.queryRow(connection, "SHOW CREATE VIEW " + view.quoted()));
      invalidViews.put(
          view,
          new InvalidView(
              SqlQuoting.identifier(view.schema()),
              SqlQuoting.identifier(view.name()),
              Rows.text(row, "Create View"),
              Rows.text(row, "collation_connection")));
    }
  }

  /**
   * Creates and drops each object in a scratch schema. This finds missing engines, plugins,
   * collations and encryption keys without touching the recipient's data. Of several tables with
   * the same definition, as in a schema per customer, one is enough.
   *
   * @throws IOException naming the first object that the recipient rejects
   */
  void testOn(ServerSession recipient) throws IOException {
    String scratch = SqlQuoting.identifier(SCRATCH_SCHEMA);
    Connection connection = recipient.connection();
    String object = "schema " + scratch;
    Set<HashCode> tested = new HashSet<>();
    try {
      for (String schema : applicationSchemas()) {
        String name = SqlQuoting.identifier(schema);
        object = "schema " + name;
        run(
            connection,
            "DROP DATABASE IF EXISTS " + scratch,
            showCreate("Database", name).replace(name, scratch),
            "USE " + scratch);
      }
      for (List<Table> part :
          Stream.concat(sequences.stream(), tables.stream())
              .gather(Gatherers.windowFixed(500))
              .toList()) {
        var definitions =
            StatementBatches.queryEach(donor, part, table -> "SHOW CREATE TABLE " + table.quoted());
        var triggers =
            StatementBatches.queryEach(
                donor,
                part,
                table ->
                    TRIGGERS_QUERY.formatted(
                        SqlQuoting.literal(table.schema()), SqlQuoting.literal(table.name())));
        for (int i = 0; i < part.size(); i++) {
          object = "table " + part.get(i).quoted();
          String sql = Rows.text(Rows.firstRow(definitions.get(i)), "Create Table");
          if (!triggers.get(i).isEmpty() || tested.add(digestDefinition(part.get(i), sql))) {
            testTable(connection, part.get(i), sql, triggers.get(i));
          }
        }
      }
      for (InvalidView view : invalidViews.values()) {
        object = "the invalid view " + view.schema() + "." + view.name();
        view.relocateTo(scratch).createAs(connection, "mpp_view");
        run(connection, "DROP VIEW " + scratch + ".mpp_view");
      }
    } catch (SQLException e) {
      throw new IOException(
          "%s cannot create %s (%s). Correct the object or the server's configuration; otherwise%s"
              .formatted(recipient.address(), object, e.getMessage(), LogicalCopy.USE_BACKUP_HINT),
          e);
    } finally {
      recipient.execute(_ -> run(connection, "DROP DATABASE IF EXISTS " + scratch));
    }
  }

  /** Tables that differ only in their names and counters have the same digest. */
  private static HashCode digestDefinition(Table table, String sql) {
    String unnamed = sql.replaceFirst(Pattern.quote(SqlQuoting.identifier(table.name())), "");
    return Hashing.sha256().hashUnencodedChars(COUNTER_OPTION.matcher(unnamed).replaceFirst("$1"));
  }

  private void testTable(
      Connection recipient, Table table, String sql, List<Map<String, String>> triggers)
      throws SQLException {
    String copy = new Table(SCRATCH_SCHEMA, table.name()).quoted();
    for (MatchResult call : SEQUENCE_CALL.matcher(sql).results().toList()) {
      if (sequences.stream()
          .noneMatch(
              sequence ->
                  call.group().endsWith(sequence.quoted() + ")")
                      || call.group()
                          .endsWith("(" + SqlQuoting.identifier(sequence.name()) + ")"))) {
        throw new SQLException("the sequence in " + call.group() + " does not exist");
      }
    }
    run(recipient, SEQUENCE_CALL.matcher(sql).replaceAll("(0)"));
    for (Map<String, String> trigger : triggers) {
      String createSql =
          "CREATE OR REPLACE TRIGGER mpp_trigger %s %s ON %s FOR EACH ROW %s"
              .formatted(
                  Rows.text(trigger, "ACTION_TIMING"),
                  Rows.text(trigger, "EVENT_MANIPULATION"),
                  copy,
                  Rows.text(trigger, "ACTION_STATEMENT"));
      try {
        // The body must never be split into several statements.
        Rows.query(recipient, "EXECUTE IMMEDIATE ?", createSql);
      } catch (SQLException e) {
        // Other errors arise only here, because the trigger's own sql_mode is not in force.
        if (e.getErrorCode() == ER_BAD_FIELD_ERROR) {
          throw new SQLException(
              "trigger " + Rows.text(trigger, "TRIGGER_NAME") + ": " + e.getMessage(), e);
        }
      }
    }
    run(recipient, "DROP TABLE " + copy);
  }

  /** Creates the application's schemas, invalid views and sequences on an erased recipient. */
  void createOn(ServerSession recipient) throws IOException {
    Connection connection = recipient.connection();
    try {
      for (String schema : applicationSchemas()) {
        run(connection, showCreate("Database", SqlQuoting.identifier(schema)));
      }
      List<String> renames = new ArrayList<>();
      for (InvalidView view : invalidViews.values()) {
        String temporaryName = "mpp_view_" + renames.size();
        view.createAs(connection, temporaryName);
        renames.add(
            "RENAME TABLE %s.%s TO %1$s.%s".formatted(view.schema(), temporaryName, view.name()));
      }
      Rows.executeVerbatim(connection, renames);
      for (String schema : listSchemas(recipient)) {
        if (!schemas.contains(schema)) {
          run(connection, "DROP DATABASE " + SqlQuoting.identifier(schema)); // It held stand-ins.
        }
      }
      for (Table sequence : sequences) {
        run(
            connection,
            "USE " + SqlQuoting.identifier(sequence.schema()),
            showCreate("Table", sequence.quoted()));
      }
    } catch (SQLException e) {
      throw recipient.wrapFailure(e);
    }
  }

  /**
   * Copies the state of each sequence. Call this after the dump: a state that is newer than the
   * snapshot is harmless, because the binary log records whole states.
   */
  void copySequenceStates(ServerSession recipient) throws IOException {
    for (Table sequence : sequences) {
      String assignments =
          donor
              .query(connection -> Rows.queryRow(connection, "SELECT * FROM " + sequence.quoted()))
              .entrySet()
              .stream()
              .map(
                  column ->
                      SqlQuoting.identifier(column.getKey())
                          + " = "
                          + SqlQuoting.literal(column.getValue()))
              .collect(Collectors.joining(", "));
      recipient.execute(
          connection ->
              run(connection, "INSERT INTO " + sequence.quoted() + " SET " + assignments));
    }
  }

  private String showCreate(String kind, String quotedName) throws IOException {
    return Rows.text(
        donor.query(
            connection -> Rows.queryRow(connection, "SHOW CREATE " + kind + " " + quotedName)),
        "Create " + kind);
  }

  private static void run(Connection connection, String... statements) throws SQLException {
    Rows.executeVerbatim(connection, List.of(statements));
  }
}
