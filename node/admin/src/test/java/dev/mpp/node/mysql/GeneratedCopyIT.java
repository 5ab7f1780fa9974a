package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Copies the tables of {@link RevertCase}s logically. Each table must be refused before the erase,
 * or arrive with the same bytes and sound indexes. One copy has many cases, each in its own schema.
 */
class GeneratedCopyIT extends CopyTestBase {
  private static final int CASES_PER_COPY = 25;
  private static final Pattern TABLE = Pattern.compile("`(r\\d+)`\\.`(\\w+)`");

  private static final String INVALID_DEFAULTS_QUERY =
      """
      SELECT TABLE_NAME, COLUMN_NAME FROM information_schema.COLUMNS
      WHERE TABLE_SCHEMA = '%s' AND DATA_TYPE = 'datetime' AND LOCATE('-02-31', COLUMN_DEFAULT)""";

  /** A duplicate key, an overflow, and an empty period in the words of 10.11 and 11.8. */
  private static final Set<Integer> REJECTED_ROW_ERRORS = Set.of(1062, 1690, 1525, 4112);

  /** The cases of one copy share the servers' settings. 21 copies have all combinations. */
  private static final List<String> TIME_ZONES = List.of("-08:00", "+00:00", "+05:30");

  private static final List<String> SQL_MODES =
      List.of(
          "STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION",
          "TRADITIONAL",
          "",
          "ALLOW_INVALID_DATES,TIME_ROUND_FRACTIONAL",
          "ANSI_QUOTES,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH",
          "NO_ZERO_IN_DATE,NO_UNSIGNED_SUBTRACTION,EMPTY_STRING_IS_NULL",
          "ORACLE");

  private final Set<String> refusedCases = new TreeSet<>();

  @Test
  void generatedCasesAreCopiedExactlyOrRefused() throws Exception {
    copyGeneratedCases(0, CASES_PER_COPY);
  }

  /** {@code -Dcopy.from} and {@code -Dcopy.cases} select the seeds. */
  @Test
  @Tag("soak")
  void manyGeneratedCasesAreCopiedExactlyOrRefused() throws Exception {
    copyGeneratedCases(
        Integer.getInteger("copy.from", CASES_PER_COPY), Integer.getInteger("copy.cases", 525));
  }

  private void copyGeneratedCases(int firstSeed, int count) throws Exception {
    refusedCases.clear();
    List<String> failures = new ArrayList<>();
    for (int seed = firstSeed; seed < firstSeed + count; seed += CASES_PER_COPY) {
      try {
        copyCases(seed, Math.min(seed + CASES_PER_COPY, firstSeed + count));
      } catch (SQLException | AssertionError e) {
        failures.add("seeds from %d: %.600s".formatted(seed, e));
        System.out.println("seeds from " + seed + " failed: " + e);
      }
      for (int created = seed; created < seed + CASES_PER_COPY; created++) {
        donor.execute("DROP DATABASE IF EXISTS r" + created);
      }
    }
    System.out.printf(
        "%d cases on %s, of which %d had a refused table%n",
        count, donor.queryValue("SELECT VERSION()"), refusedCases.size());
    assertEquals(List.of(), failures);
  }

  private void copyCases(int firstSeed, int endSeed) throws Exception {
    int copy = firstSeed / CASES_PER_COPY;
    for (ServerProcess server : List.of(donor, recipient)) {
      server.execute(
          "SET sql_mode = ''; SET GLOBAL time_zone = '%s', GLOBAL sql_mode = '%s'"
              .formatted(
                  TIME_ZONES.get(copy % TIME_ZONES.size()),
                  SQL_MODES.get(copy % SQL_MODES.size())));
    }
    var features = RevertCase.Features.of(donor.queryValue("SELECT VERSION()"));
    List<String> schemas = new ArrayList<>();
    for (int seed = firstSeed; seed < endSeed; seed++) {
      schemas.add("r" + seed);
      createCase(schemas.getLast(), new RevertCase(seed, features));
    }
    recipient.executeUnlogged(
        "CREATE DATABASE IF NOT EXISTS old; CREATE OR REPLACE TABLE old.t SELECT 1 AS v");
    while (!copyOrDropRefusedTables()) {
      assertEquals(1, recipient.countRows("old.t"), "a refusal erases nothing");
    }
    for (String schema : schemas) {
      assertEquals(
          TableContents.read(donor, schema), TableContents.read(recipient, schema), schema);
      assertEquals(List.of(), TableContents.listDamaged(recipient, schema), schema);
    }
  }

  private void createCase(String schema, RevertCase generated) throws SQLException {
    try (Connection connection = donor.connectAsRoot()) {
      Rows.query(
          connection, "CREATE DATABASE %s CHARACTER SET utf8mb4; USE %1$s".formatted(schema));
      Rows.executeVerbatim(connection, generated.setup);
      for (String sql : generated.errant) {
        try {
          if (!sql.matches("USE r|SET GLOBAL .*")) {
            Rows.executeVerbatim(connection, List.of(sql));
          }
        } catch (SQLException e) {
          assertTrue(e.getErrorCode() > 0 && e.getErrorCode() != 1064, sql);
        }
      }
    }
    // The recipient would reject such a definition, and the table's rows would remain untested.
    for (Map<String, String> column : donor.queryRows(INVALID_DEFAULTS_QUERY.formatted(schema))) {
      donor.execute(
          ("SET sql_mode = 'ALLOW_INVALID_DATES', system_versioning_alter_history = KEEP;"
                  + " ALTER TABLE %s.%s ALTER %s DROP DEFAULT")
              .formatted(schema, column.get("TABLE_NAME"), column.get("COLUMN_NAME")));
    }
  }

  /** Returns whether the copy was made. */
  private boolean copyOrDropRefusedTables() throws Exception {
    try {
      copyLogically();
      return true;
    } catch (IOException e) {
      assertContains(e.getMessage(), "would not be exact, so nothing was erased");
      for (String reason : e.getMessage().split("; ", -1)) {
        MatchResult table = TABLE.matcher(reason).results().findFirst().orElseThrow();
        assertFalse(survivesReload(table.group(1), table.group(2)), "needless: " + reason);
        refusedCases.add(table.group(1));
        donor.execute("SET foreign_key_checks = 0; DROP TABLE " + table.group());
      }
      return false;
    }
  }

  /** Inserts the rows into a new table in a session like a loader's, and compares the result. */
  private boolean survivesReload(String schema, String table) throws SQLException {
    try (Connection connection = donor.connectAsRoot()) {
      Rows.query(
          connection,
          """
          SET sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+00:00', system_versioning_insert_history = 1;
          CREATE OR REPLACE DATABASE reloaded; CREATE TABLE reloaded.%2$s LIKE %1$s.%2$s"""
              .formatted(schema, table));
      String columns =
          Rows.queryRows(connection, "SHOW COLUMNS FROM reloaded." + table).stream()
              .filter(column -> !column.get("Extra").contains("GENERATED"))
              .map(column -> column.get("Field"))
              .collect(Collectors.joining(", "));
      Map<String, String> definition =
          Rows.queryRow(connection, "SHOW CREATE TABLE reloaded." + table);
      boolean isVersioned = definition.get("Create Table").contains("WITH SYSTEM VERSIONING");
      try {
        Rows.query(
            connection,
            "INSERT INTO reloaded.%s (%s) SELECT %2$s FROM %s.%1$s%s"
                .formatted(
                    table,
                    columns + (isVersioned ? ", row_start, row_end" : ""),
                    schema,
                    isVersioned ? " FOR SYSTEM_TIME ALL" : ""));
      } catch (SQLException e) {
        assertTrue(REJECTED_ROW_ERRORS.contains(e.getErrorCode()), e::toString);
        return false;
      }
      return TableContents.read(donor, schema)
              .get(table)
              .equals(TableContents.read(donor, "reloaded").get(table))
          && TableContents.listDamaged(donor, "reloaded").isEmpty();
    } finally {
      donor.execute("DROP DATABASE IF EXISTS reloaded");
    }
  }
}
