package dev.mpp.node.admin.table;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.admin.table.TableDefinition.IndexPart;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Lets a server evaluate generated expressions under each setting. Whenever a result changes,
 * {@link ComputedValues} must have named the setting. {@code -Dcomputed.seed} and {@code
 * -Dcomputed.cases} select the expressions.
 */
final class ComputedValuesIT {
  private static final String INPUTS =
      "id INT PRIMARY KEY, n INT, u INT UNSIGNED, x DECIMAL(12,3), s VARCHAR(40), c CHAR(12), d DATE,"
          + " dt DATETIME, dt6 DATETIME(6), tm TIME(6), ts TIMESTAMP NULL, j JSON, `é``t` TIMESTAMP NULL";
  private static final List<String> LEAVES =
      List.of(
          "n;u;x;s;c;d;dt;dt6;tm;ts;0;1;2.5;NULL;'';'ab';'2020-01-05';'2020-02-31';'10:00:00';'a\\\\b%';DATE '2020-03-01';JSON_UNQUOTE(JSON_EXTRACT(j, '$.k'))"
              .split(";"));

  /** Each question mark stands for another expression. */
  private static final List<String> FORMS =
      List.of(
          """
          (? + ?);(? - ?);(? * ?);(? / ?);(? DIV ?);(? % ?);(? & ?);(? >> 1);(-?);(? = ?);(? < ?)
          (? BETWEEN ? AND ?);(? IN (?, ?));(? IS NULL);(? AND ?);(NOT ?);(? LIKE ?);(? REGEXP 'a.b')
          (? + INTERVAL ? DAY);(? - INTERVAL ? SECOND);(? + INTERVAL 1 MONTH);TIMESTAMPADD(HOUR, 1, ?)
          CASE WHEN ? THEN ? ELSE ? END;CASE ? WHEN ? THEN ? END;IF(?, ?, ?);COALESCE(?, ?);NULLIF(?, ?)
          GREATEST(?, ?);CAST(? AS DATE);CAST(? AS DATETIME);CAST(? AS DATETIME(6));CAST(? AS TIME)
          CAST(? AS CHAR);CAST(? AS SIGNED);CAST(? AS UNSIGNED);CAST(? AS DECIMAL(20,2));DATE(?);TIME(?)
          YEAR(?);MONTH(?);DAYOFMONTH(?);HOUR(?);SECOND(?);MICROSECOND(?);TIME_TO_SEC(?);TO_DAYS(?)
          TO_SECONDS(?);DAYOFWEEK(?);DAYOFYEAR(?);QUARTER(?);WEEK(?);YEARWEEK(?);DAYNAME(?);LAST_DAY(?)
          EXTRACT(DAY FROM ?);EXTRACT(WEEK FROM ?);DATEDIFF(?, ?);TIMESTAMPDIFF(SECOND, ?, ?)
          TIMEDIFF(?, ?);DATE_FORMAT(?, '%M %d');STR_TO_DATE(?, '%Y-%m-%d');FROM_DAYS(?);SEC_TO_TIME(?)
          FROM_UNIXTIME(?);UNIX_TIMESTAMP(?);CONCAT(?, ?);LOWER(?);RTRIM(?);TRIM(?);LEFT(?, 10);LENGTH(?)
          REPLACE(?, 'a', ?);SUBSTR(?, 0, 2);HEX(?);MD5(?);CRC32(?);ABS(?);ROUND(?);FLOOR(?);JSON_ARRAY(?)"""
              .split("[;\n]"));

  private static final List<String> TYPES =
      List.of(
          "VARCHAR(99);VARCHAR(99);VARCHAR(99);BIGINT;DECIMAL(40,20);DATE;DATETIME;DATETIME(6);TIME;YEAR"
              .split(";"));

  /** A refusal of these would cause needless reseeds. */
  private static final List<String> INDEPENDENT =
      List.of(
          "BIGINT AS (n * 2 - id)",
          "BIGINT AS (u + 1)",
          "INT AS (YEAR(d) * 100 + MONTH(d))",
          "INT AS (HOUR(dt6))",
          "INT AS (DATEDIFF(dt, d))",
          "INT AS (s LIKE 'a%' AND dt > '2020-01-01')",
          "DATE AS (DATE(dt6))",
          "DATETIME AS (dt + INTERVAL n SECOND)",
          "DATETIME AS (COALESCE(dt, '1970-01-01 00:00:00'))",
          "VARCHAR(40) AS (IF(ts IS NULL, s, NULL))",
          "VARCHAR(40) AS (CASE WHEN dt IS NOT NULL AND n = 1 THEN LOWER(s) END)",
          "VARCHAR(60) AS (CONCAT(YEAR(d), '/', s, '-', RTRIM(c), 'week( ts'))",
          "VARCHAR(40) AS (JSON_UNQUOTE(JSON_EXTRACT(j, '$.ts')))");

  private static final List<String> TEXTS =
      List.of(
          "2020-01-05;2020-00-10;0000-00-00;2020-02-31;2020-01-05 23:59:59.9999996;2020-01-05 10:00:00+05:00;10:11:12.6;;a\\\\b%;ab;a\\nb"
              .split(";"));
  private static final List<String> DATES =
      List.of("2021-01-03", "2020-12-31", "2020-02-29", "2020-00-10", "0000-00-00", "2020-02-31");
  private static final List<Integer> NUMBERS = List.of(1, 0, -3, 20200010, 20200231, 20200105, 7);

  private static final int ROW_COUNT = 22;

  private static final String BASELINE =
      "SET sql_mode = '', time_zone = '+00:00', div_precision_increment = 4, default_week_format = 0,"
          + " lc_time_names = 'en_US', timestamp = 1700000000 /*M!, default_regex_flags = '' */";

  private final SplittableRandom random = new SplittableRandom(Long.getLong("computed.seed", 1));

  @Test
  void namesEverySettingThatChangesResultOnMariaDb() throws Exception {
    try (ServerProcess server = MariaDbProcess.startUnprepared(1)) {
      examine(server);
    }
  }

  @Test
  @EnabledIf(
      value = "dev.mpp.node.mysql.MySqlProcess#isInstalledOrRequired",
      disabledReason = WithMySql.NOT_INSTALLED)
  void namesEverySettingThatChangesResultOnMySql() throws Exception {
    try (ServerProcess server = MySqlProcess.startUnprepared(1)) {
      examine(server);
    }
  }

  private void examine(ServerProcess server) throws Exception {
    List<String> definitions = new ArrayList<>(INDEPENDENT);
    definitions.add("DATE AS (DATE(`é``t`))");
    Stream.generate(() -> pick(TYPES) + " AS (" + generate(random.nextInt(1, 3)) + ")")
        .limit(Integer.getInteger("computed.cases", 300))
        .forEach(definitions::add);
    List<String> missed = new ArrayList<>();
    List<String> needless = new ArrayList<>();
    int changes = 0;
    try (ServerSession session = server.openAdminSession()) {
      run(
          session,
          "SET sql_log_bin = 0; SET GLOBAL read_only = 0; CREATE DATABASE r CHARACTER SET utf8mb4");
      for (var batch : definitions.stream().gather(Gatherers.windowFixed(25)).toList()) {
        Map<String, String> columns = createTable(session, batch);
        Map<String, List<String>> baseline = evaluate(session, columns.keySet(), "DO 0");
        Map<String, ComputedValues.Value> values = analyze(session, columns.keySet());
        for (var variation : listVariations(session.isMariaDb()).entrySet()) {
          var results = evaluate(session, columns.keySet(), "SET " + variation.getKey());
          for (String column : columns.keySet()) {
            if (baseline.containsKey(column)
                && results.containsKey(column)
                && !results.get(column).equals(baseline.get(column))) {
              changes++;
              if (!isExplained(
                  session,
                  values.get(column),
                  variation.getValue(),
                  baseline.get(column),
                  results.get(column))) {
                missed.add(columns.get(column) + " changes with " + variation.getKey());
              }
            }
          }
        }
        columns.forEach(
            (column, definition) -> {
              Set<SessionSetting> settings = values.get(column).settings();
              if (settings.contains(SessionSetting.UNKNOWN)
                  || (INDEPENDENT.contains(definition) && !settings.isEmpty())) {
                needless.add(definition + " " + values.get(column).reasons().values());
              }
            });
      }
    }
    Stream.concat(missed.stream(), needless.stream()).forEach(System.out::println);
    assertTrue(changes > definitions.size() / 10, "the settings change results: " + changes);
    assertAll(() -> assertEquals(List.of(), missed), () -> assertEquals(List.of(), needless));
  }

  private static boolean isExplained(
      ServerSession session,
      ComputedValues.Value value,
      SessionSetting setting,
      List<String> baseline,
      List<String> results)
      throws SQLException {
    // These differ between any two sessions.
    if (Stream.of(setting, SessionSetting.UNKNOWN, SessionSetting.CURRENT_DATE)
            .anyMatch(value.settings()::contains)
        || (setting == SessionSetting.TIME_ZONE
            && value.settings().contains(SessionSetting.TIME_ZONE_FOR_OFFSETS))) {
      return true;
    }
    List<String> irregular =
        Rows.queryColumn(
            session.connection(), "SELECT id FROM r.t WHERE " + irregularDateCondition(value));
    return SessionSetting.DATE_MODES.contains(setting)
        && IntStream.range(0, baseline.size())
            .allMatch(
                id ->
                    baseline.get(id).equals(results.get(id))
                        || irregular.contains(String.valueOf(id)));
  }

  /** Returns an SQL condition for the rows with an irregular date in one of the date columns. */
  private static String irregularDateCondition(ComputedValues.Value value) {
    return value.dateColumns().stream()
        .map(
            column ->
                (" OR YEAR(%1$s) * MONTH(%1$s) * DAYOFMONTH(%1$s) = 0"
                        + " OR DAYOFMONTH(%1$s) > DAYOFMONTH(LAST_DAY(CONCAT(LEFT(%1$s, 8), '01')))")
                    .formatted(SqlQuoting.identifier(column.name())))
        .collect(Collectors.joining("", "(FALSE", ")"));
  }

  private static Map<String, SessionSetting> listVariations(boolean isMariaDb) {
    Map<String, SessionSetting> variations = new LinkedHashMap<>();
    Stream.concat(
            SessionSetting.DATE_MODES.stream(),
            Stream.of(
                SessionSetting.PAD_CHAR_TO_FULL_LENGTH,
                SessionSetting.NO_UNSIGNED_SUBTRACTION,
                SessionSetting.NO_BACKSLASH_ESCAPES))
        .forEach(flag -> variations.put("sql_mode = '" + flag + "'", flag));
    variations.put(
        "sql_mode = 'TIME_%s_FRACTIONAL'".formatted(isMariaDb ? "ROUND" : "TRUNCATE"),
        SessionSetting.FRACTION_ROUNDING);
    variations.put(
        "sql_mode = 'ANSI,HIGH_NOT_PRECEDENCE,STRICT_ALL_TABLES,ERROR_FOR_DIVISION_BY_ZERO%s'"
            .formatted(isMariaDb ? ",ORACLE,EMPTY_STRING_IS_NULL" : ""),
        SessionSetting.UNKNOWN);
    variations.put("time_zone = '+05:30'", SessionSetting.TIME_ZONE);
    variations.put("timestamp = 1000000000", SessionSetting.CURRENT_DATE);
    variations.put("div_precision_increment = 12", SessionSetting.DIV_PRECISION_INCREMENT);
    variations.put("default_week_format = 3", SessionSetting.DEFAULT_WEEK_FORMAT);
    variations.put("lc_time_names = 'de_DE'", SessionSetting.LC_TIME_NAMES);
    if (isMariaDb) {
      variations.put("default_regex_flags = 'DOTALL'", SessionSetting.DEFAULT_REGEX_FLAGS);
    }
    return variations;
  }

  private String generate(int depth) {
    return depth == 0
        ? pick(LEAVES)
        : Pattern.compile("\\?")
            .matcher(pick(FORMS))
            .replaceAll(
                _ -> generate(random.nextInt(depth)).replace("\\", "\\\\").replace("$", "\\$"));
  }

  /** Returns the definitions that the server accepts, by the names of their columns. */
  private static Map<String, String> createTable(ServerSession session, List<String> definitions)
      throws SQLException {
    run(
        session,
        BASELINE
            + "; SET sql_mode = 'ALLOW_INVALID_DATES'; DROP TABLE IF EXISTS r.t; CREATE TABLE r.t ("
            + INPUTS
            + ")");
    List<String> rows = new ArrayList<>();
    for (int id = 0; id < ROW_COUNT; id++) {
      rows.add(
          ("(%d, %d, %d, %s, '%s', LEFT('%5$s', 10), '%6$s', '%6$s 23:59:59', '%6$s 23:59:59.6',"
                  + " '23:59:59.6', '2020-12-31 22:00', JSON_OBJECT('k', '%5$s'), '2020-12-31 22:00')")
              .formatted(
                  id,
                  NUMBERS.get(id % NUMBERS.size()),
                  id % 4,
                  id % 3 == 0 ? "101112.6" : "1.5",
                  TEXTS.get(id % TEXTS.size()),
                  DATES.get(id % DATES.size())));
    }
    run(session, "INSERT INTO r.t VALUES " + String.join(", ", rows));
    Map<String, String> columns = new LinkedHashMap<>();
    for (String definition : definitions) {
      try {
        run(session, "ALTER TABLE r.t ADD g%d %s VIRTUAL".formatted(columns.size(), definition));
        columns.put("g" + columns.size(), definition);
      } catch (SQLException e) {
        if (e.getErrorCode() == 0 || INDEPENDENT.contains(definition)) {
          throw e;
        }
      }
    }
    return columns;
  }

  /** Treats the columns as indexed, although the server would reject some of these indexes. */
  private static Map<String, ComputedValues.Value> analyze(
      ServerSession session, Set<String> columns) throws SQLException {
    var table = TableDefinition.read(session, new TableName("r", "t"));
    Map<String, ComputedValues.Value> values = new LinkedHashMap<>();
    for (String column : columns) {
      var index = List.of(new IndexPart("k", "BTREE", column, ""));
      var indexed = new TableDefinition(table.name(), "", "", table.columns(), index);
      values.put(column, ComputedValues.of(indexed, session.isMariaDb()).getFirst());
    }
    return values;
  }

  /**
   * Omits a column that fails, because an error corrupts nothing. Some settings take effect when
   * the server opens the table.
   */
  private static Map<String, List<String>> evaluate(
      ServerSession session, Set<String> columns, String setSql) throws SQLException {
    run(session, BASELINE + "; " + setSql + "; FLUSH LOCAL TABLES r.t");
    Map<String, List<String>> results = new LinkedHashMap<>();
    for (String column : columns) {
      String sql = "SELECT COALESCE(HEX(CAST(%s AS BINARY)), 'null') FROM r.t ORDER BY id";
      try {
        results.put(column, Rows.queryColumn(session.connection(), sql.formatted(column)));
      } catch (SQLException e) {
        if (e.getErrorCode() == 0) {
          throw e;
        }
      }
    }
    run(session, BASELINE);
    return results;
  }

  private static void run(ServerSession session, String sql) throws SQLException {
    Rows.executeVerbatim(session.connection(), List.of(sql));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
