package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.revert.ErrantTransactionExport;
import dev.mpp.node.admin.revert.ErrantTransactionReverter;
import dev.mpp.node.admin.revert.RevertLimits;
import dev.mpp.node.admin.server.DivergedReplicaCheck;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Strands transactions on the first of two servers that start each case with the same schema {@code
 * r} and the same GTIDs. The comparison of the servers shares no code with the revert.
 */
abstract class RevertTestBase extends RealServerPairTestBase {
  private static final String DIGITS =
      "(SELECT 0 d UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 UNION SELECT 7 UNION SELECT 8 UNION SELECT 9)";

  /** Creates the table {@code thousand} with the numbers {@code i} from 0 to 999. */
  static final String THOUSAND =
      "CREATE TABLE thousand (i INT PRIMARY KEY) SELECT a.d * 100 + b.d * 10 + c.d AS i FROM %1$s a, %1$s b, %1$s c"
          .formatted(DIGITS);

  @TempDir Path dir;

  /** The login of the code under test. */
  Credentials account = ServerProcess.ROOT;

  @BeforeAll
  void startBoth() throws Exception {
    startServers(
        Stream.concat(
                Stream.of(byFlavor("--ssl", "--binlog-rows-query-log-events=ON")),
                Stream.of(serverOptions()))
            .toArray(String[]::new));
  }

  abstract String[] serverOptions();

  /** Gives both servers the same tables and an empty binary log. */
  void reset(List<String> setup) throws Exception {
    String resetLog =
        first.queryValue("SELECT VERSION()").matches("8\\.0\\..*|.*MariaDB.*")
            ? "RESET MASTER"
            : "RESET BINARY LOGS AND GTIDS";
    for (ServerProcess server : List.of(first, second)) {
      List<String> statements =
          new ArrayList<>(
              List.of(
                  "SET sql_log_bin = 0, timestamp = 1700000000",
                  "DROP TABLE IF EXISTS mpp.taken_back",
                  "DROP DATABASE IF EXISTS r",
                  "CREATE DATABASE r CHARACTER SET utf8mb4",
                  "USE r"));
      statements.addAll(setup);
      write(server, statements, false);
      server.execute(resetLog + byFlavor("; SET GLOBAL gtid_binlog_state = '0-9-1'", ""));
    }
  }

  /** Runs statements in one session on the first server only. */
  void strand(String... statements) throws Exception {
    write(first, List.of(("USE r;\n" + String.join(";\n", statements)).split(";\n")), false);
  }

  /** Writes to a fenced server, and fences it again. */
  void write(ServerProcess server, List<String> statements, boolean ignoresErrors)
      throws Exception {
    try (Connection connection = server.connectAsRoot()) {
      connection.setNetworkTimeout(Runnable::run, 600_000);
      Rows.query(
          connection,
          byFlavor(
              "DO 0",
              "DO GET_LOCK('mpp_prepare', 20), GET_LOCK('mpp_lease', 20); SET GLOBAL super_read_only = 0"));
      for (String sql : statements) {
        try (Statement statement = connection.createStatement()) {
          statement.setEscapeProcessing(false);
          statement.execute(sql);
        } catch (SQLException e) {
          if (!ignoresErrors || e.getErrorCode() == 1064 || e.getErrorCode() == 0) {
            throw new SQLException(e.getMessage() + " in: " + sql, e);
          }
        }
      }
      Rows.query(
          connection, byFlavor("DO 0", "SET GLOBAL super_read_only = 1; DO RELEASE_ALL_LOCKS()"));
    }
  }

  ServerSession open(ServerProcess server) throws IOException {
    return ServerSession.openProtected(server.address(), account, DEFAULT_TIMEOUT);
  }

  ErrantTransactionCheck compare() throws IOException {
    try (ServerSession server = open(first);
        ServerSession active = open(second)) {
      return ErrantTransactionCheck.of(server, active);
    }
  }

  /** Saves the errant transactions, and returns the path of the listing. */
  Path export() throws IOException {
    Path file = dir.resolve("errant.sql");
    ErrantTransactionExport.delete(file);
    var export =
        new ErrantTransactionExport(
            compare().errant(), second.address(), new PrintWriter(Writer.nullWriter()));
    assertTrue(export.export(() -> open(first), Optional.empty(), file), "the export is complete");
    return file;
  }

  Optional<RevertRefusal> revert(RevertLimits limits) throws IOException {
    var plan = ErrantTransactionReverter.plan(() -> open(first), compare(), limits);
    if (plan.refusal().isPresent()) {
      return plan.refusal();
    }
    try (ServerSession active = open(second)) {
      var replicas = new DivergedReplicaCheck(List.of(), MANAGER, DEFAULT_TIMEOUT, (_, _) -> {});
      assertEquals(Map.of(), plan.revert(active, Map.of(), replicas, dir));
      return Optional.empty();
    } catch (RevertRefusedException e) {
      return Optional.of(e.refusal());
    }
  }

  /** Asserts that the servers end with the same data, or that the revert changes nothing. */
  Optional<RevertRefusal> revertExactlyOrRefuse(RevertLimits limits) throws Exception {
    ErrantTransactionCheck before = compare();
    assertFalse(before.errant().isEmpty());
    List<String> stranded = dump(first);
    Optional<RevertRefusal> refusal = revert(limits);
    if (refusal.isPresent()) {
      assertEquals(stranded, dump(first), "a refusal changes no row");
      assertEquals(before, compare());
    } else {
      assertEquals(dump(second), dump(first));
      assertEquals(List.of(), compare().errant().rangeStrings());
    }
    assertTrue(first.isFenced());
    return refusal;
  }

  /** Returns a digest of each row of each table but sequences, and the state of the indexes. */
  List<String> dump(ServerProcess server) throws SQLException {
    List<String> lines = new ArrayList<>();
    try (Connection connection = server.connectAsRoot()) {
      for (var table :
          Rows.queryRows(connection, "SHOW FULL TABLES FROM r WHERE Table_type <> 'SEQUENCE'")) {
        String name = "r.`" + table.get("Tables_in_r").replace("`", "``") + "`";
        boolean versioned = table.get("Table_type").equals("SYSTEM VERSIONED");
        String columns =
            Rows.queryRows(connection, "SHOW COLUMNS FROM " + name).stream()
                .filter(column -> !column.get("Extra").contains("VIRTUAL"))
                .map(
                    column ->
                        "`"
                            + column.get("Field")
                            + "`"
                            + (column.get("Type").startsWith("float") ? " * 1e0" : ""))
                .map("SHA2(CAST(%s AS BINARY), 224)"::formatted)
                .collect(Collectors.joining(", "));
        String sql =
            "SELECT "
                + columns
                + (versioned
                        ? ", CONCAT(ROW_START), CONCAT(ROW_END) FROM %s FOR SYSTEM_TIME ALL"
                        : " FROM %s")
                    .formatted(name);
        try (Statement statement = connection.createStatement();
            ResultSet rows = statement.executeQuery(sql)) {
          while (rows.next()) {
            var line = new StringBuilder(name);
            for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
              line.append(' ').append(rows.getString(i));
            }
            lines.add(line.toString());
          }
        }
        String state = Rows.queryRows(connection, "CHECK TABLE " + name).getLast().get("Msg_text");
        lines.add(name + " " + state);
        if (state.equals("OK")
            && Rows.exists(
                connection,
                "SHOW INDEX FROM "
                    + name
                    + " WHERE Key_name = 'g' AND Column_name = 'g' AND Index_type = 'BTREE'")) {
          // MySQL's CHECK TABLE only counts the entries.
          Rows.queryColumn(
                  connection,
                  "SELECT COALESCE(HEX(CONCAT(g)), '') FROM %s FORCE INDEX (g) ORDER BY g"
                      .formatted(name))
              .forEach(entry -> lines.add(name + " entry " + entry));
        }
      }
    }
    return lines.stream().sorted().toList();
  }
}
