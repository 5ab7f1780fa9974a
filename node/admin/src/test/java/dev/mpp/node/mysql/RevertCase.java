package dev.mpp.node.mysql;

import dev.mpp.node.admin.RevertRefusal.Kind;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tables, settings and transactions that are generated from a seed. */
final class RevertCase {
  /** A column type and SQL expressions for some of its values. */
  private record Type(String sql, boolean canBeKey, List<String> values) {
    static Type key(String sql, String... values) {
      return new Type(sql, true, List.of(values));
    }

    static Type plain(String sql, String... values) {
      return new Type(sql, false, List.of(values));
    }
  }

  private static final List<Type> COMMON_TYPES =
      List.of(
          Type.key("TINYINT", "-128", "0", "127"),
          Type.key("SMALLINT(5) ZEROFILL", "0", "7", "65535"),
          Type.key("MEDIUMINT", "-8388608", "-1", "8388607"),
          Type.key("MEDIUMINT UNSIGNED", "0", "16777215", "8388608"),
          Type.key("INT UNSIGNED", "0", "4294967295", "10"),
          Type.key("BIGINT", "-9223372036854775808", "9007199254740993", "9007199254740992"),
          Type.key("BIGINT UNSIGNED", "0", "18446744073709551615", "18446744073709551614"),
          Type.key(
              "DECIMAL(65,30)", "0", "-0.000000000000000000000000000001", "12345678901234567890.5"),
          Type.key("DECIMAL(5,0)", "-99999", "100", "0"),
          Type.key("FLOAT", "0.1", "52.520008", "-3e38", "0"),
          Type.plain("FLOAT(7,2)", "19.99", "-0.01"),
          Type.key("DOUBLE", "1e-300", "0.1", "-1.7976931348623157e308", "-0e0"),
          Type.key("BIT(1)", "0", "1"),
          Type.key("BIT(13)", "0", "8191", "256"),
          Type.plain("BIT(64)", "18446744073709551615", "1"),
          Type.key("YEAR", "0", "1901", "2155"),
          Type.key("DATE", "'1000-01-01'", "'2024-02-29'", "'0000-00-00'", "'2020-00-10'"),
          Type.key("TIME", "'-838:59:59'", "'00:00:00'", "'100:10:00'"),
          Type.key("TIME(1)", "'-00:00:00.5'", "'12:00:00'", "'-01:00:00.9'"),
          Type.key("TIME(6)", "'-00:00:00.000001'", "'838:59:58.999999'", "'-10:00:00.25'"),
          Type.key(
              "DATETIME",
              "'9999-12-31 23:59:59'",
              "'0000-00-00 00:00:00'",
              "'2026-03-29 02:30:00'"),
          Type.key("DATETIME(3)", "'1582-10-10 00:00:00.001'", "'2026-01-01 10:00:00.100'"),
          Type.key("TIMESTAMP(6)", "'2026-10-25 00:30:00.123456'", "'1971-01-01 00:00:00'", "0"),
          Type.key("ENUM('z','a','')", "'z'", "'a'", "''"),
          Type.key("SET('p','q','r')", "''", "'p,r'", "'q'"),
          Type.key("CHAR(70)", "''", "'pad  '", "'PAD'", "'😀'"),
          Type.key("CHAR(3) CHARACTER SET utf16", "'中'", "'a '", "''"),
          Type.key("VARCHAR(20) CHARACTER SET latin1", "'Grüße'", "'grüße '", "'a''b\\\\'"),
          Type.key("VARCHAR(9) CHARACTER SET ucs2", "'中'", "'ab'", "'AB'"),
          Type.key("VARCHAR(100)", "'a'", "'A'", "'line\\nbreak\\0'", "'%?{x}'"),
          Type.key("BINARY(4)", "x'00'", "x'ff0000'", "x'20202020'"),
          Type.key("VARBINARY(300)", "x''", "x'00'", "x'ff275c'"),
          Type.plain("TEXT CHARACTER SET cp1251", "'Привет'", "REPEAT('long', 3000)"),
          Type.plain("LONGBLOB", "x''", "REPEAT(x'00ff', 40000)"),
          Type.plain("GEOMETRY", "POINT(1, 2.5)", "ST_GeomFromText('LINESTRING(0 0, 1 1)')"),
          Type.plain(
              "JSON",
              "'null'",
              "'{}'",
              "'\"text\"'",
              "'{\"k\": [1, -70000, 4294967296, 18446744073709551615, 1.0, 1e300, -0.1, true, false, null]}'",
              "JSON_OBJECT('é \"', 'a\\\\b\\n\\t\\Z/😀', '', JSON_ARRAY(REPEAT('x', 70000), JSON_OBJECT()))",
              "JSON_ARRAY(19.90, -5.000001, CAST(7 AS DECIMAL(3)), DATE '2026-01-02', TIME '10:11:12.5', TIMESTAMP '2026-01-02 03:04:05')"));

  private static final List<Type> MARIADB_TYPES =
      List.of(
          Type.key(
              "UUID",
              "'123e4567-e89b-12d3-a456-426655440000'",
              "'00000000-0000-0000-0000-000000000000'",
              "'018f3c2e-7b1a-7c3d-8e4f-5a6b7c8d9e00'"),
          Type.key("INET6", "'::'", "'2001:db8::'", "'::1'"),
          Type.plain("TEXT COMPRESSED", "''", "'short'", "REPEAT('packed', 900)"),
          Type.plain(
              "VARCHAR(255) COMPRESSED CHARACTER SET latin1", "''", "'é'", "REPEAT('v', 255)"));

  private static final List<Type> MYSQL_TYPES =
      List.of(
          Type.plain(
              "JSON",
              "JSON_ARRAY(x'00ff', REPEAT(x'01', 100))",
              "JSON_ARRAY(TIME '-01:02:03.5', TIME '-00:00:01', TIME '800:00:00')",
              "CAST(1.5e0 AS JSON)"));

  private static final Type VECTOR =
      Type.plain("VECTOR(2)", "x'0000000000000000'", "x'0000803f000000c0'", "x'cdcccc3d20202020'");

  /** Undoes {@link #serverSettings}. */
  static final String DEFAULT_SERVER_SETTINGS =
      "SET GLOBAL time_zone = DEFAULT, GLOBAL sql_mode = DEFAULT";

  private static final String DDL_SETTINGS =
      "SET sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+00:00'";

  private static final List<String> TIME_ZONES = List.of("+00:00", "+05:30", "-08:00");

  /** The columns that {@link #SESSION_DEPENDENT} uses. */
  private static final String INPUTS =
      "ts TIMESTAMP NOT NULL DEFAULT '2020-01-01 01:00:00', txt VARCHAR(40) DEFAULT %s,"
          + " dt DATETIME(1) DEFAULT %s, pad CHAR(8) DEFAULT 'a'";

  private static final List<String> DATES =
      List.of("'2020-01-05 23:59:59.6'", "'2020-00-10'", "'0000-00-00'", "'2020-02-31'");

  /** Types and expressions that both flavors accept for a stored or an indexed column. */
  private static final List<String> SESSION_DEPENDENT =
      List.of(
          "DATE AS (DATE(ts))",
          "DECIMAL(30,20) AS (n / 7)",
          "DATE AS (CAST(txt AS DATE))",
          "DATE AS (txt)",
          "INT AS (DAYOFMONTH(DATE(txt)))",
          "DATE AS (DATE(dt))",
          "DATE AS (IF(n, DATE(dt), NULL))",
          "INT AS (YEAR(dt))",
          "VARCHAR(8) AS (RTRIM(pad))");

  /** MariaDB rejects these. */
  private static final List<String> MYSQL_SESSION_DEPENDENT =
      List.of(
          "DATETIME AS (dt)",
          "INT AS (HOUR(txt))",
          "VARCHAR(9) AS (CONCAT(pad, 'x'))",
          "INT AS (CONCAT('a', n, '\\\\') LIKE CONCAT('a', n, '\\\\\\\\'))");

  /** What the server under test supports. */
  record Features(
      boolean mariaDb, boolean hasVectors, boolean hasGtidTags, boolean omitsGeneratedColumns) {
    static Features of(String version) {
      boolean mariaDb = version.contains("MariaDB");
      String[] parts = version.split("\\.");
      int series = Integer.parseInt(parts[0]) * 100 + Integer.parseInt(parts[1]);
      return new Features(
          mariaDb,
          series >= (mariaDb ? 1107 : 900),
          !mariaDb && series >= 803,
          mariaDb && series >= 1108);
    }
  }

  /** Sets the global time zone and {@code sql_mode}. Every server runs it before the setup. */
  final String serverSettings;

  /** Creates the tables and their first rows. */
  final List<String> setup = new ArrayList<>();

  /** Statements may fail, for example on a duplicate key. */
  final List<String> errant = new ArrayList<>();

  /** The refusals that the risky features of the case can justify. */
  final Set<Kind> legitimateRefusals = EnumSet.noneOf(Kind.class);

  private final SplittableRandom random;
  private final Features features;
  private final boolean mariaDb;
  private final String serverTimeZone;
  private final String serverSqlMode;
  private final List<List<Type>> tables = new ArrayList<>();

  RevertCase(long seed, Features features) {
    this.random = new SplittableRandom(seed);
    this.features = features;
    this.mariaDb = features.mariaDb();
    this.serverTimeZone = pick(TIME_ZONES);
    this.serverSqlMode = pickSqlMode();
    this.serverSettings =
        "SET GLOBAL time_zone = '%s', GLOBAL sql_mode = '%s'"
            .formatted(serverTimeZone, serverSqlMode);
    setup.add(DDL_SETTINGS);
    setup.add("CREATE TABLE marker (v INT PRIMARY KEY)");
    if (mariaDb) {
      setup.add("CREATE SEQUENCE numbers NOCACHE");
    }
    for (int i = random.nextInt(1, 4); i > 0; i--) {
      addTable();
    }
    addSettings();
    errant.add("INSERT INTO marker VALUES (1)");
    for (int i = random.nextInt(1, 6); i > 0; i--) {
      addTransaction();
    }
  }

  private String pickSqlMode() {
    return Stream.of(
            "STRICT_TRANS_TABLES",
            "NO_ZERO_DATE",
            "NO_ZERO_IN_DATE",
            "ALLOW_INVALID_DATES",
            "PAD_CHAR_TO_FULL_LENGTH",
            "NO_UNSIGNED_SUBTRACTION",
            "NO_BACKSLASH_ESCAPES",
            mariaDb ? "TIME_ROUND_FRACTIONAL" : "TIME_TRUNCATE_FRACTIONAL")
        .filter(_ -> oneIn(4))
        .collect(Collectors.joining(","));
  }

  /** Half of the clients keep the server's value of each setting. */
  private String pickClientSettings() {
    return "SET sql_mode = '%s', time_zone = '%s'"
        .formatted(
            oneIn(2) ? serverSqlMode : pickSqlMode(), oneIn(2) ? serverTimeZone : pick(TIME_ZONES));
  }

  private String pickSessionDependentColumn() {
    return "%s, g %s %s"
        .formatted(
            INPUTS.formatted(pick(DATES), pick(DATES)),
            pick(!mariaDb && oneIn(3) ? MYSQL_SESSION_DEPENDENT : SESSION_DEPENDENT),
            pick(List.of("STORED", "STORED, KEY (g)", "VIRTUAL, KEY (g)", "VIRTUAL, KEY (g)")));
  }

  private void addTable() {
    int table = tables.size();
    List<Type> types = new ArrayList<>();
    for (int i = random.nextInt(1, 7); i > 0; i--) {
      types.add(
          features.hasVectors() && oneIn(10)
              ? VECTOR
              : pick(oneIn(7) ? (mariaDb ? MARIADB_TYPES : MYSQL_TYPES) : COMMON_TYPES));
    }
    tables.add(types);
    List<String> parts = new ArrayList<>(List.of("id INT NOT NULL", "n INT"));
    String key =
        oneIn(4) ? "" : !types.getFirst().canBeKey() ? "id" : pick(List.of("id", "c0", "c0, id"));
    for (int i = 0; i < types.size(); i++) {
      parts.add(
          "c"
              + i
              + " "
              + types.get(i).sql()
              + (i == 0 && key.contains("c0") ? " NOT NULL" : " NULL"));
    }
    boolean versioned = mariaDb && oneIn(6);
    if (oneIn(3)) {
      parts.add(
          pick(
              List.of(
                  "g BIGINT AS (n * 2 + id) STORED",
                  "g VARCHAR(30) AS (CONCAT('n', IFNULL(n, 0))) VIRTUAL, KEY (g)",
                  "g INT INVISIBLE DEFAULT 5",
                  "g TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6)",
                  "g VARCHAR(9) DEFAULT 'word', KEY (g, n)",
                  mariaDb ? "g BLOB, UNIQUE (g)" : "KEY ((n + 1))")));
    } else if (risk(4, Kind.COMPUTED_VALUE, Kind.ROWS_DIFFER, Kind.SERVER_ERROR)) {
      parts.add(pickSessionDependentColumn());
    }
    if (features.omitsGeneratedColumns()
        && parts.stream().anyMatch(part -> part.matches(".*( AS \\(|g BLOB, UNIQUE).*"))) {
      legitimateRefusals.add(Kind.PARTIAL_ROW_IMAGE);
    }
    if (!key.isEmpty()) {
      parts.add((oneIn(5) ? "UNIQUE (" : "PRIMARY KEY (") + key + ")");
    }
    boolean partitioned =
        !key.equals("c0")
            && oneIn(8)
            && parts.stream().noneMatch(part -> part.matches(".*(GEOMETRY|g BLOB).*"));
    boolean myIsam =
        !partitioned
            && !versioned
            && key.equals("id")
            && parts.stream().noneMatch(part -> part.matches(".*(VIRTUAL, KEY|KEY \\(\\().*"))
            && risk(25, Kind.TABLE_KIND);
    if (!mariaDb) {
      setup.add(
          "SET sql_generate_invisible_primary_key = " + (!partitioned && !myIsam && oneIn(4)));
    }
    setup.add(
        "CREATE TABLE t%d (%s)%s%s%s"
            .formatted(
                table,
                String.join(", ", parts),
                myIsam ? " ENGINE = MyISAM" : "",
                versioned ? " WITH SYSTEM VERSIONING" : "",
                partitioned ? " PARTITION BY KEY (id) PARTITIONS 3" : ""));
    setup.addAll(List.of(pickClientSettings(), insert("INSERT IGNORE", table, 8), DDL_SETTINGS));
    if (!versioned && oneIn(8)) {
      setup.add("ALTER TABLE t%d ADD late CHAR(4) DEFAULT 'none' AFTER id".formatted(table));
    }
    if (key.equals("id") && !partitioned && !myIsam && risk(8, Kind.FOREIGN_KEY_ACTION)) {
      setup.add(
          "CREATE TABLE child%d (id INT, FOREIGN KEY (id) REFERENCES t%1$d (id) ON DELETE CASCADE ON UPDATE CASCADE)"
              .formatted(table));
      setup.add("INSERT INTO child%d SELECT id FROM t%1$d".formatted(table));
    }
    if (oneIn(8)) {
      setup.add("CREATE TABLE audit%d (v INT)".formatted(table));
      setup.add(
          "CREATE TRIGGER g%d AFTER DELETE ON t%1$d FOR EACH ROW INSERT INTO audit%1$d VALUES (OLD.id)"
              .formatted(table));
    }
  }

  private void addSettings() {
    errant.add("USE r");
    errant.add(pickClientSettings() + ", div_precision_increment = " + pick(List.of(4, 12)));
    errant.add("SET GLOBAL binlog_row_metadata = " + pick(List.of("DEFAULT", "FULL")));
    errant.add("SET GLOBAL binlog_checksum = " + (oneIn(5) ? "NONE" : "CRC32"));
    if (mariaDb) {
      errant.add("SET GLOBAL log_bin_compress_min_len = 10, GLOBAL log_bin_compress = " + oneIn(3));
      errant.add(
          "SET GLOBAL slave_run_triggers_for_rbr = "
              + (risk(20, Kind.SERVER_SETTING) ? "YES" : "NO"));
    } else if (oneIn(3)) {
      errant.add(
          "SET binlog_transaction_compression = ON, binlog_transaction_compression_level_zstd = "
              + (risk(30, Kind.EVENT) ? 20 : pick(List.of(1, 3, 3, 9))));
    }
    if (risk(12, Kind.PARTIAL_ROW_IMAGE, Kind.STATEMENT, Kind.EVENT)) {
      errant.add(
          "SET "
              + pick(
                  mariaDb
                      ? List.of(
                          "binlog_row_image = MINIMAL",
                          "binlog_row_image = NOBLOB",
                          "binlog_format = STATEMENT")
                      : List.of(
                          "binlog_row_image = MINIMAL",
                          "binlog_format = STATEMENT",
                          "binlog_row_value_options = PARTIAL_JSON")));
    }
  }

  private void addTransaction() {
    String xid = "'x" + errant.size() + "'";
    if (features.hasGtidTags() && oneIn(6)) {
      errant.add("SET gtid_next = 'AUTOMATIC%s'".formatted(pick(List.of("", ":a", ":batch_2"))));
    }
    int style = random.nextInt(5);
    if (style > 0) {
      errant.add(style == 1 ? "XA START " + xid : "BEGIN");
    }
    for (int i = random.nextInt(1, 6); i > 0; i--) {
      errant.add(change());
      if (style > 1 && oneIn(5)) {
        errant.addAll(List.of("SAVEPOINT s", change()));
        if (oneIn(2)) {
          errant.add("CREATE TEMPORARY TABLE scratch%d (v INT)".formatted(errant.size()));
        }
        errant.add("ROLLBACK TO s");
      }
    }
    if (style == 1) {
      errant.addAll(List.of("XA END " + xid, "XA COMMIT " + xid + " ONE PHASE"));
    } else if (style > 1) {
      errant.add(oneIn(8) ? "ROLLBACK" : "COMMIT");
    }
    if (oneIn(10)) {
      errant.add(
          pick(
              List.of(
                  "FLUSH BINARY LOGS", "ANALYZE TABLE t0", "SET GLOBAL binlog_checksum = NONE")));
    } else if (risk(60, Kind.STATEMENT)) {
      errant.add(pick(List.of("TRUNCATE t0", "ALTER TABLE marker ADD extra INT")));
    }
  }

  private String change() {
    int table = random.nextInt(tables.size());
    int column = random.nextInt(tables.get(table).size());
    String where = " WHERE id " + pick(List.of("=", "<", ">")) + " " + random.nextInt(12);
    return switch (random.nextInt(8)) {
      case 0 -> insert("INSERT IGNORE", table, 3);
      case 1 -> insert("REPLACE", table, 2);
      case 2 -> insert("INSERT", table, 2) + " ON DUPLICATE KEY UPDATE n = n + 1";
      case 3 -> "DELETE FROM t" + table + where;
      case 4 -> "UPDATE t%d SET id = id + 1 ORDER BY id DESC".formatted(table);
      case 5 ->
          "UPDATE t%d SET n = %s%s"
              .formatted(table, mariaDb && oneIn(2) ? "NEXTVAL(numbers)" : "n + 3", where);
      default ->
          "UPDATE IGNORE t%d SET c%d = %s%s".formatted(table, column, value(table, column), where);
    };
  }

  private String insert(String verb, int table, int rows) {
    int columns = tables.get(table).size();
    return "%s INTO t%d (id, n, %s) VALUES %s"
        .formatted(
            verb,
            table,
            IntStream.range(0, columns).mapToObj(i -> "c" + i).collect(Collectors.joining(", ")),
            IntStream.range(0, rows)
                .mapToObj(
                    _ ->
                        IntStream.range(0, columns)
                            .mapToObj(i -> value(table, i))
                            .collect(
                                Collectors.joining(
                                    ", ",
                                    "(" + random.nextInt(12) + ", " + random.nextInt(3) + ", ",
                                    ")")))
                .collect(Collectors.joining(", ")));
  }

  private String value(int table, int column) {
    return column > 0 && oneIn(5) ? "NULL" : pick(tables.get(table).get(column).values());
  }

  private boolean risk(int odds, Kind... refusals) {
    boolean taken = oneIn(odds);
    if (taken) {
      legitimateRefusals.addAll(List.of(refusals));
    }
    return taken;
  }

  private boolean oneIn(int odds) {
    return random.nextInt(odds) == 0;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public String toString() {
    return serverSettings
        + ";\n"
        + String.join(";\n", setup)
        + ";\n-- errant:\n"
        + String.join(";\n", errant);
  }
}
