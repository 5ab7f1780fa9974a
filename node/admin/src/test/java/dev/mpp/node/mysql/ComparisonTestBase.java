package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.mpp.node.admin.compare.StandbyComparison;
import dev.mpp.node.admin.compare.StandbyComparison.DifferingRow;
import dev.mpp.node.admin.compare.TableResult;
import dev.mpp.node.admin.compare.TableSelection;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.function.Executable;

/**
 * Compares a standby with its source, which differ in time zone and {@code sql_mode}. Each test
 * starts with the empty schema {@code r}.
 */
abstract class ComparisonTestBase extends RealServerTestBase {
  private static final String SESSION_SQL =
      "USE r; SET time_zone = '+00:00', sql_mode = 'ALLOW_INVALID_DATES'";

  /** Has only the documented privileges. */
  private static final Credentials READER =
      new Credentials("reader", () -> "secret", ServerProcess.TLS);

  ServerProcess active;
  ServerProcess standby;

  /** The results of the last comparison. */
  final List<TableResult> results = new ArrayList<>();

  final List<DifferingRow> rows = new ArrayList<>();

  /** Runs between two tables of a comparison. */
  Executable afterTable = () -> {};

  @BeforeAll
  void startReplication() throws Exception {
    String bufferPool = "--innodb-buffer-pool-size=" + bufferPoolSize();
    active = startUnprepared(1, bufferPool, "--default-time-zone=+09:00");
    standby =
        startUnprepared(
            2,
            bufferPool,
            "--default-time-zone=-05:00",
            "--rpl-semi-sync-" + byFlavor("slave", "replica") + "-enabled=0",
            "--sql-mode=ANSI,PAD_CHAR_TO_FULL_LENGTH,NO_BACKSLASH_ESCAPES");
    active.execute(
        """
        SET GLOBAL read_only = 0;
        CREATE USER reader IDENTIFIED BY 'secret'; GRANT SELECT, %s ON *.* TO reader"""
            .formatted(byFlavor("SLAVE MONITOR", "REPLICATION CLIENT")));
    standby.execute(
        byFlavor(
                "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %d, MASTER_USER = 'root', MASTER_USE_GTID = slave_pos, MASTER_SSL = 0, MASTER_SSL_VERIFY_SERVER_CERT = 0",
                "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = %d, SOURCE_USER = 'root', SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1")
            .formatted(active.address().port()));
    standby.execute("SET GLOBAL read_only = 1; START REPLICA");
  }

  String bufferPoolSize() {
    return "64M";
  }

  @BeforeEach
  void recreateSchema() throws Exception {
    afterTable = () -> {};
    active.execute("DROP DATABASE IF EXISTS r; CREATE DATABASE r CHARACTER SET utf8mb4");
    awaitStandby();
  }

  Connection connect(ServerProcess server) throws SQLException {
    Connection connection = server.connectAsRoot();
    connection.setNetworkTimeout(Runnable::run, 600_000);
    Rows.query(connection, SESSION_SQL);
    return connection;
  }

  /** Runs statements on the source, and waits until they are replicated. */
  void write(String... statements) throws Exception {
    try (Connection connection = connect(active)) {
      Rows.executeVerbatim(connection, List.of(statements));
    }
    awaitStandby();
  }

  /** Runs statements on the standby only. */
  void damage(String... statements) throws Exception {
    try (Connection connection = connect(standby)) {
      Rows.query(
          connection, "SET sql_log_bin = 0" + byFlavor("", "; SET GLOBAL super_read_only = 0"));
      Rows.executeVerbatim(connection, List.of(statements));
      Rows.query(connection, byFlavor("DO 0", "SET GLOBAL super_read_only = 1"));
    }
  }

  void awaitStandby() throws Exception {
    String sql =
        "SELECT %s('%s', 1)"
            .formatted(
                byFlavor("MASTER_GTID_WAIT", "WAIT_FOR_EXECUTED_GTID_SET"),
                active.queryValue("SELECT @@" + byFlavor("gtid_binlog_pos", "gtid_executed")));
    await(seconds(300), "the standby catches up", () -> standby.queryValue(sql).equals("0"));
  }

  /** Returns the findings by table, without the servers' ports. */
  Map<String, String> compare() throws IOException {
    return compare(new TableSelection(List.of("r"), List.of()), seconds(120));
  }

  Map<String, String> compare(TableSelection selection, Duration wait) throws IOException {
    results.clear();
    rows.clear();
    try (ServerSession source = ServerSession.open(active.address(), READER, DEFAULT_TIMEOUT);
        ServerSession replica = ServerSession.open(standby.address(), READER, DEFAULT_TIMEOUT)) {
      new StandbyComparison(source, replica, selection, wait)
          .run(
              true,
              new StandbyComparison.Listener() {
                @Override
                public void onRow(DifferingRow row) {
                  rows.add(row);
                }

                @Override
                public void onTable(TableResult result) {
                  results.add(result);
                  assertDoesNotThrow(afterTable);
                }
              });
    }
    Map<String, String> findings = new TreeMap<>();
    for (TableResult result : results) {
      List<String> lines = new ArrayList<>(result.describeDifferences());
      result.omission().ifPresent(reason -> lines.add("not compared: " + reason));
      if (!lines.isEmpty()) {
        findings.put(
            result.table().name(),
            String.join("; ", lines)
                .replace(active.address().toString(), "ACTIVE")
                .replace(standby.address().toString(), "STANDBY"));
      }
    }
    return findings;
  }

  /** Returns a FROM clause whose column {@code n} has the numbers from 0, in order. */
  static String numbers(int thousands) {
    return " FROM (SELECT a.i * 1000 + b.i AS n FROM thousand a STRAIGHT_JOIN thousand b WHERE a.i < %d) AS numbers ORDER BY n"
        .formatted(thousands);
  }
}
