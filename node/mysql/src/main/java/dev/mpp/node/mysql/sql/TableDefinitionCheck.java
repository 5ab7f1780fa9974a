package dev.mpp.node.mysql.sql;

import dev.mpp.core.text.PlainText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Compares a table of the prepare SQL with the server's table of the same name. The prepare SQL
 * leaves an existing table unchanged, even if it was altered or remains from an earlier trial.
 *
 * @param createSql the expected CREATE TABLE statement, with one column per line
 * @param actualDefinition the server's table as returned by {@link #normalize}; empty if it does
 *     not exist
 */
public record TableDefinitionCheck(String name, String createSql, List<String> actualDefinition) {
  /** Syntax that differs between flavors or is irrelevant. */
  private static final String IGNORED_SYNTAX =
      "`|^,|,$|(?<=int)\\(\\d+\\)| (character set|collate) \\w+| comment '.*'|(?<! not)( default)? null";

  private static final String PRIMARY_KEY_SUFFIX = " primary key";

  /** Reads the server's table. Assumes that it matches if access is denied. */
  public static TableDefinitionCheck read(Connection connection, String name, String createSql)
      throws SQLException {
    ServerError.SqlSupplier<String> show =
        () -> Rows.text(Rows.queryRow(connection, query(name)), "Create Table");
    String actualSql =
        ServerError.DENIED.defaultOnError(
            createSql, () -> ServerError.NO_TABLE.defaultOnError("", show));
    return new TableDefinitionCheck(name, createSql, normalize(actualSql));
  }

  /** Returns the query that {@link #read} runs. */
  public static String query(String name) {
    return "SHOW CREATE TABLE " + name;
  }

  /** Returns the columns in order, the constraints and the engine in a canonical spelling. */
  private static List<String> normalize(String createSql) {
    List<String> parts = new ArrayList<>();
    String key = "";
    for (String line : createSql.toLowerCase(Locale.ROOT).lines().skip(1).toList()) {
      String part = line.strip().replaceAll(IGNORED_SYNTAX, "").replace(", ", ",").strip();
      if (part.endsWith(PRIMARY_KEY_SUFFIX)) {
        key = "primary key (" + columnName(part) + ")";
      } else if (part.startsWith(")")) {
        parts.add(key);
        part = part.replaceFirst(".*?engine ?= ?(\\w+).*", "engine=$1");
      }
      parts.add(part.replace(PRIMARY_KEY_SUFFIX, ""));
    }
    return parts.stream().filter(part -> !part.isEmpty() && !part.startsWith("key ")).toList();
  }

  /** Returns the first word of a column definition. */
  private static String columnName(String part) {
    return part.split(" ", 2)[0];
  }

  public boolean matchesExpected() {
    return actualDefinition.equals(normalize(createSql));
  }

  /**
   * Returns whether this is a mismatched canary table, which MPP cannot repair. It is replicated,
   * possibly to unknown servers, so after an unlogged change the next heartbeat could stop replicas
   * that have the old definition.
   */
  public boolean needsOperator() {
    return name.equals("mpp.canary") && !actualDefinition.isEmpty() && !matchesExpected();
  }

  /** Describes the mismatch. Valid only if the table does not match. */
  public String problem() {
    List<String> expected = normalize(createSql);
    List<String> unexpected =
        actualDefinition.stream().filter(part -> !expected.contains(part)).toList();
    List<String> missing =
        expected.stream().filter(part -> !actualDefinition.contains(part)).toList();
    String differences =
        (unexpected.isEmpty() ? "" : " has " + unexpected)
            + (missing.isEmpty() ? "" : " lacks " + missing);
    String description =
        differences.isEmpty() ? " has its columns in a different order" : differences;
    return PlainText.sanitizeLine(
        name + (actualDefinition.isEmpty() ? " is missing" : description), 300);
  }

  public String remedy() {
    return needsOperator()
        ? "revert that change the same way it was made; if the table is left over from"
            + " a trial, run DROP TABLE IF EXISTS mpp.canary on the writable server, then"
            + " mpp mysql prepare --all"
        : "mpp mysql prepare --all";
  }

  /**
   * Returns idempotent statements that replace a mismatched table. Rows are kept and the swap is
   * atomic, because a row arms the dead-man switch.
   */
  public List<String> repairStatements() {
    if (matchesExpected() || actualDefinition.isEmpty() || needsOperator()) {
      return List.of();
    }
    List<String> commonColumns =
        normalize(createSql).stream()
            .filter(part -> !part.startsWith("primary key") && !part.startsWith("engine"))
            .map(TableDefinitionCheck::columnName)
            .filter(
                column ->
                    actualDefinition.stream().anyMatch(part -> columnName(part).equals(column)))
            .toList();
    List<String> steps = new ArrayList<>();
    steps.add("DROP TABLE IF EXISTS %1$s_new, %1$s_old".formatted(name));
    steps.add(createSql.replace(name, name + "_new"));
    // Rows are meaningless without their key.
    if (commonColumns.contains(columnName(normalize(createSql).getFirst()))) {
      String columns = String.join(", ", commonColumns);
      steps.add(
          "INSERT IGNORE INTO %1$s_new (%2$s) SELECT %2$s FROM %1$s".formatted(name, columns));
    }
    // While RENAME waits for a transaction, it blocks the dead-man event.
    steps.add("SET @mpp_waits = @@lock_wait_timeout, SESSION lock_wait_timeout = 1");
    steps.add("RENAME TABLE %1$s TO %1$s_old, %1$s_new TO %1$s".formatted(name));
    steps.add("SET SESSION lock_wait_timeout = @mpp_waits");
    steps.add("DROP TABLE " + name + "_old");
    return steps;
  }
}
