package dev.mpp.node.admin.copy;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A MariaDB view that refers to a dropped table, column or function. The server refuses to create
 * such a view, but a replica needs it: a later ALTER VIEW or DROP VIEW would stop replication. The
 * view is therefore created on temporary stand-ins for the objects that it uses.
 *
 * @param schema the quoted schema name
 * @param name the quoted view name
 * @param createSql the result of SHOW CREATE VIEW, in which all table names are quoted and
 *     qualified
 * @param collation the view's {@code collation_connection}
 */
record InvalidView(String schema, String name, String createSql, String collation) {
  private static final String NAME = "(`(?:[^`]|``)++`)";
  private static final Pattern TABLE = Pattern.compile("(?:from|join) \\(*" + NAME + "\\." + NAME);
  private static final Pattern COLUMN = Pattern.compile("`\\.(?=" + NAME + ")");
  private static final Pattern FUNCTION = Pattern.compile("(?:" + NAME + "\\.)?" + NAME + "(\\()?");
  private static final Set<String> SYSTEM_SCHEMAS =
      Set.of("`mysql`", "`information_schema`", "`performance_schema`", "`sys`");

  /** Returns a similar view that touches only the given quoted schema. */
  InvalidView relocateTo(String scratchSchema) {
    String sql = createSql;
    for (String used : listUsedSchemas()) {
      sql = sql.replaceAll("(?<!\\.)" + Pattern.quote(used + "."), scratchSchema + ".");
    }
    return new InvalidView(scratchSchema, name, sql, collation);
  }

  /**
   * Creates the view under another name, because its own name may be needed for a stand-in of the
   * next view. The application's schemas must be empty. Missing schemas are created and left
   * behind.
   */
  void createAs(Connection connection, String temporaryName) throws SQLException {
    Set<String> columns = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    COLUMN.matcher(createSql).results().forEach(column -> columns.add(column.group(1) + " INT"));
    List<String> statements = new ArrayList<>();
    List<String> cleanup = new ArrayList<>();
    listUsedSchemas().forEach(used -> statements.add("CREATE DATABASE IF NOT EXISTS " + used));
    statements.add("USE " + schema);
    statements.add("SET collation_connection = " + SqlQuoting.literal(collation));
    for (MatchResult match : findTables()) {
      String table = qualifiedName(match);
      statements.add(
          "CREATE TABLE IF NOT EXISTS %s (%s) ENGINE = Aria"
              .formatted(table, String.join(", ", columns)));
      cleanup.add("DROP TABLE IF EXISTS " + table);
    }
    for (MatchResult match : findFunctions()) {
      String function = qualifiedName(match);
      statements.add(
          "CREATE FUNCTION IF NOT EXISTS " + function + "() RETURNS INT DETERMINISTIC RETURN 0");
      cleanup.add("DROP FUNCTION IF EXISTS " + function);
    }
    statements.add(
        createSql.replace(" VIEW " + schema + "." + name, " VIEW " + schema + "." + temporaryName));
    statements.addAll(cleanup);
    statements.add("SET collation_connection = 'utf8mb4_general_ci'");
    Rows.executeVerbatim(connection, statements);
  }

  private Set<String> listUsedSchemas() {
    Set<String> schemas = new TreeSet<>(Set.of(schema));
    Stream.concat(findTables().stream(), findFunctions().stream())
        .map(this::schemaOf)
        .forEach(schemas::add);
    return schemas;
  }

  private List<MatchResult> findTables() {
    return TABLE.matcher(createSql).results().filter(this::needsStandIn).toList();
  }

  private List<MatchResult> findFunctions() {
    return FUNCTION
        .matcher(createSql)
        .results()
        .filter(match -> match.group(3) != null && needsStandIn(match))
        .toList();
  }

  private boolean needsStandIn(MatchResult object) {
    return !SYSTEM_SCHEMAS.contains(schemaOf(object).toLowerCase(Locale.ROOT));
  }

  private String schemaOf(MatchResult object) {
    return Objects.requireNonNullElse(object.group(1), schema);
  }

  private String qualifiedName(MatchResult object) {
    return schemaOf(object) + "." + object.group(2);
  }
}
