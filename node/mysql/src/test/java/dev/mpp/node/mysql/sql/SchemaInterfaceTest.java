package dev.mpp.node.mysql.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.account.Credentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Requires the packaged SQL to keep what the last release's nodes use, because they run on the new
 * schema during a rolling upgrade. Internal procedures count too: the old dead-man event calls them
 * until {@code mpp mysql prepare} has replaced it.
 */
class SchemaInterfaceTest {
  private static final Path RELEASED = Path.of("src/test/resources/released-schema-interface.txt");

  /** Written by every run. A release copies it over {@link #RELEASED}. */
  private static final Path PACKAGED = Path.of("target/schema-interface.txt");

  /**
   * Polls report any difference in these tables, even an added column, until the last step of
   * {@code mpp mysql prepare} has raised the version.
   */
  private static final Set<String> FIXED_TABLES = Set.of("mpp.armed", "mpp.canary");

  private static final Pattern SIGNATURE =
      Pattern.compile(
          "(?s)CREATE [^\\n]*?(PROCEDURE mpp\\.\\w+\\(.*?\\))\\n(?!\\s).*?(SQL SECURITY \\w+)");

  @Test
  void keepsSignaturesTablesAndGrantsOfLastRelease() throws IOException {
    Set<String> packaged = new TreeSet<>();
    for (boolean mariaDb : List.of(true, false)) {
      String flavor = mariaDb ? "MariaDB" : "MySQL";
      PrepareSql sql =
          PrepareSql.of(mariaDb, new Credentials("mpp", () -> "password"), List.of("%"));
      PrepareSql member =
          sql.withAccountBlocking()
              .withReplicationAccount(new Credentials("repl", () -> "password"), List.of("%"));
      describe(member).forEach(item -> packaged.add(flavor + ": " + item));
      describe(sql.forExternalReplica())
          .forEach(item -> packaged.add(flavor + " external replica: " + item));
    }
    Files.write(PACKAGED, packaged);

    assertEquals(
        List.of(),
        Files.readAllLines(RELEASED).stream().filter(item -> !packaged.contains(item)).toList(),
        "the last release's nodes need these; add a procedure or table instead of changing one");
  }

  /** Lists the procedure signatures, table columns and privileges, each on one line. */
  private static Set<String> describe(PrepareSql sql) {
    Set<String> items = new TreeSet<>();
    for (String statement : sql.statements()) {
      Matcher signature = SIGNATURE.matcher(statement);
      if (signature.lookingAt()) {
        items.add(oneLine(signature.group(1) + " " + signature.group(2)));
      }
      String grantee = Privileges.grantee(statement);
      Privileges.parse(List.of(statement))
          .byObject()
          .forEach(
              (object, privileges) ->
                  privileges.forEach(
                      name -> items.add("GRANT %s ON %s TO %s".formatted(name, object, grantee))));
    }
    assertEquals(
        sql.routineBodies().keySet().stream().filter(name -> !name.equals("mpp.dead_man")).count(),
        items.stream().filter(item -> item.startsWith("PROCEDURE ")).count(),
        "every procedure's signature is recognized");
    sql.tableDefinitions()
        .forEach(
            (table, definition) -> {
              String body = definition.substring(definition.indexOf('\n'));
              for (String part :
                  FIXED_TABLES.contains(table) ? List.of(body) : body.strip().lines().toList()) {
                items.add("TABLE " + table + ": " + oneLine(part).replaceFirst(",$", ""));
              }
            });
    return items;
  }

  private static String oneLine(String sql) {
    return sql.replaceAll("(?m)(^|\\s)-- .*$", "")
        .replaceAll("\\s+", " ")
        .replace("( ", "(")
        .strip();
  }
}
