package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reports non-InnoDB tables and tables without a primary key, which are risky in a failover. Reads
 * only metadata, for at most 10 s.
 */
final class ApplicationTableCheck implements Check {
  private static final CheckId PRIMARY_KEY = new CheckId("PRIMARY_KEY");
  private static final CheckId TABLES = new CheckId("TABLES");
  private static final CheckId TABLE_ENGINE = new CheckId("TABLE_ENGINE");

  /** MariaDB's ER_STATEMENT_TIMEOUT and MySQL's ER_QUERY_TIMEOUT. */
  private static final Set<Integer> TIMEOUT_ERROR_CODES = Set.of(1969, 3024);

  private static final int MAX_LISTED_TABLES = 5;

  /** A unique index on NOT NULL columns is as good as a primary key and is also marked PRI. */
  private static final String UNSAFE_TABLES_QUERY =
      """
       CONCAT(t.TABLE_SCHEMA, '.', t.TABLE_NAME) AS name, t.ENGINE AS engine, k.n IS NULL AS bare
      FROM information_schema.TABLES t LEFT JOIN (SELECT TABLE_SCHEMA, TABLE_NAME, 1 AS n
        FROM information_schema.COLUMNS WHERE COLUMN_KEY = 'PRI'
        GROUP BY TABLE_SCHEMA, TABLE_NAME) k
        ON k.TABLE_SCHEMA = t.TABLE_SCHEMA AND k.TABLE_NAME = t.TABLE_NAME
      WHERE t.TABLE_TYPE = 'BASE TABLE' AND t.TABLE_SCHEMA NOT IN
        ('mysql', 'information_schema', 'performance_schema', 'sys', 'mpp')
        AND (k.n IS NULL OR t.ENGINE <> 'InnoDB') ORDER BY 1\
      """;

  @Override
  public CheckId id() {
    return TABLES;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (!Privileges.currentUserHasAny(context.connection(), "SELECT")) {
      context.add(
          Finding.notChecked(
              TABLES,
              "this account cannot check whether all tables use InnoDB and have a primary key",
              "mpp mysql check --admin USER, with SELECT ON *.*"));
      return;
    }
    String select =
        context
            .dialect()
            .choose(
                "SET STATEMENT max_statement_time = 10 FOR SELECT",
                "SELECT /*+ MAX_EXECUTION_TIME(10000) */");
    List<String> nonInnoDb = new ArrayList<>();
    List<String> withoutPrimaryKey = new ArrayList<>();
    try {
      for (Map<String, String> row :
          Rows.queryRows(context.connection(), select + UNSAFE_TABLES_QUERY)) {
        if (!Rows.text(row, "engine").equalsIgnoreCase("InnoDB")) {
          nonInnoDb.add(Rows.text(row, "name") + " (" + Rows.text(row, "engine") + ")");
        }
        if (Rows.isOn(row, "bare")) {
          withoutPrimaryKey.add(Rows.text(row, "name"));
        }
      }
    } catch (SQLException e) {
      if (!TIMEOUT_ERROR_CODES.contains(e.getErrorCode())) {
        throw e;
      }
      context.add(
          Finding.notChecked(
              TABLES,
              "there are too many tables to check within 10 s",
              "make sure that all tables use InnoDB and have a primary key"));
      return;
    }
    context.add(
        nonInnoDb.isEmpty()
            ? Finding.passed(TABLE_ENGINE, "all tables are InnoDB")
            : Finding.warning(
                TABLE_ENGINE,
                ("%s not InnoDB: a statement interrupted by a fence is not rolled back, so the"
                        + " servers diverge: %s")
                    .formatted(
                        nonInnoDb.size() == 1 ? "1 table is" : nonInnoDb.size() + " tables are",
                        abbreviate(nonInnoDb)),
                "ALTER TABLE … ENGINE=InnoDB"));
    context.add(
        withoutPrimaryKey.isEmpty()
            ? Finding.passed(PRIMARY_KEY, "all tables have a primary key")
            : Finding.warning(
                PRIMARY_KEY,
                ("%s no primary key: a replica scans the whole table for each changed row, and"
                        + " the resulting lag delays a failover: %s")
                    .formatted(
                        withoutPrimaryKey.size() == 1
                            ? "1 table has"
                            : withoutPrimaryKey.size() + " tables have",
                        abbreviate(withoutPrimaryKey)),
                "ALTER TABLE … ADD PRIMARY KEY"));
  }

  /** Joins a limited number of names with commas, adding an ellipsis if some are omitted. */
  private static String abbreviate(List<String> names) {
    return names.stream().limit(MAX_LISTED_TABLES).collect(Collectors.joining(", "))
        + (names.size() > MAX_LISTED_TABLES ? ", …" : "");
  }
}
