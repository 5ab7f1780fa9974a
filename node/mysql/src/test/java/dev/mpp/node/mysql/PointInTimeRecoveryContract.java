package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.servers.DatabaseInstance;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the recovery procedures of docs/how-to/backup-and-restore.md. The backups precede a
 * failover, and the recovery must stop before an accidental DELETE that follows it.
 */
abstract class PointInTimeRecoveryContract extends RealServerTestBase {
  private static final Pattern MARIADB_POSITION = Pattern.compile("gtid_slave_pos='([^']+)'");
  private static final String ROWS_QUERY = "SELECT id, v FROM app.t ORDER BY id";
  private static final String CANARY_TABLE_SQL =
      """
      CREATE DATABASE mpp CHARACTER SET utf8mb4;
      CREATE TABLE mpp.canary (service VARCHAR(64) PRIMARY KEY, epoch BIGINT UNSIGNED NOT NULL,
        site VARCHAR(64) NOT NULL, at TIMESTAMP(6) NULL /*M! , gaps TEXT */)\
      """;

  private Path directory;
  private ServerProcess active;
  private Path fullDump;
  private Path applicationDump;
  private List<Map<String, String>> expectedRows;

  PointInTimeRecoveryContract() {
    super(seconds(60));
  }

  @BeforeAll
  void backUpAndFailOver(@TempDir Path temporary) throws Exception {
    directory = temporary;
    ServerProcess first = startPrepared(81);
    active = startPrepared(82);
    active.configureSource(first);
    ManagedServerFixture former = wrap(first.manage(seconds(1), millis(200)));
    ManagedServerFixture successor = wrap(active.manage(seconds(1), millis(200)));
    former.awaitReachable().promote(1);
    if (mariaDb) {
      first.execute("CALL mpp.set_login_barrier(1)");
    }
    try (var renewals = new DeadManLockRenewer(former)) {
      successor.awaitReachable().startReplication();
      writeAroundHeartbeat(first, former);
      successor.awaitCaughtUpWith(former);
      fullDump = dump(first, "full.sql", "--all-databases");
      applicationDump = dump(active, "application.sql", "--databases", "app");
      writeAroundHeartbeat(first, former);
      successor.awaitCaughtUpWith(former);
      first.kill();
    }
    successor.preparePromotion();
    successor.promote(2);
    closeLater(new DeadManLockRenewer(successor));
    writeAroundHeartbeat(active, successor);
    expectedRows = active.queryRows(ROWS_QUERY);
    assertEquals(6, expectedRows.size());
    active.execute("SET timestamp = UNIX_TIMESTAMP('2037-06-01'); DELETE FROM app.t");
    active.execute("FLUSH BINARY LOGS");
  }

  private void writeAroundHeartbeat(ServerProcess db, ManagedServerFixture server)
      throws Exception {
    db.execute("INSERT INTO app.t (v) VALUES (0)");
    var before = HeartbeatGtids.latestOfNodes(server.executedGtids());
    await(
        "a heartbeat commits",
        () -> !HeartbeatGtids.latestOfNodes(server.executedGtids()).equals(before));
    db.execute("INSERT INTO app.t (v) VALUES (0); UPDATE app.t SET v = v + 1");
  }

  @Test
  void recoversFromFullBackupAndStaysWritable() throws Exception {
    ServerProcess copy = restore(fullDump);
    assertEquals(1, copy.countRows("mpp.armed"));
    copy.executeUnlogged("DROP EVENT IF EXISTS mpp.dead_man");

    replay(copy, fullDump);

    assertEquals(expectedRows, copy.queryRows(ROWS_QUERY));
    String events = "information_schema.EVENTS WHERE EVENT_SCHEMA = 'mpp'";
    assertEquals(0, copy.countRows(events + " AND EVENT_NAME <> 'ack_watcher'"));
    if (mariaDb) { // The login barrier's event remains, and does nothing.
      copy.executeUnlogged(
          "FLUSH LOCAL PRIVILEGES; SET GLOBAL event_scheduler = ON;"
              + "ALTER DEFINER = mppfence@localhost EVENT mpp.ack_watcher ON SCHEDULE EVERY 1 SECOND");
      await("the event runs", () -> copy.countRows(events + " AND LAST_EXECUTED IS NOT NULL") == 1);
      await("no watcher stays", () -> copy.countSessions("USER = 'mppfence'") == 0);
      assertEquals("", copy.queryValue("SELECT @@init_connect"));
    }
    assertFalse(copy.isReadOnly());
  }

  @Test
  void recoversFromDumpOfApplicationSchemas() throws Exception {
    ServerProcess copy = restore(applicationDump);
    copy.executeUnlogged(
        CANARY_TABLE_SQL
            + "; INSERT INTO mpp.canary (service, epoch, site) VALUES ('orders', 0, '')");

    replay(copy, applicationDump);

    assertEquals(expectedRows, copy.queryRows(ROWS_QUERY));
  }

  @Test
  void recoversIdempotentlyIfCanaryRowsAreUnknown() throws Exception {
    ServerProcess copy = restore(applicationDump);
    copy.executeUnlogged(
        CANARY_TABLE_SQL + byFlavor("; SET GLOBAL slave_exec_mode = IDEMPOTENT", ""));

    replay(copy, applicationDump, byFlavor(new String[0], new String[] {"--idempotent"}));

    assertEquals(expectedRows, copy.queryRows(ROWS_QUERY));
  }

  /** A server that merely has another identity could be a pool member after a reseed. */
  @Test
  void copyWithDeadManSwitchFencesItself() throws Exception {
    ServerProcess copy = restore(fullDump);

    copy.execute("FLUSH LOCAL PRIVILEGES; SET GLOBAL event_scheduler = ON");

    await("the copy is read-only", copy::isFenced);
  }

  private Path dump(ServerProcess db, String name, String... schemas) throws Exception {
    Path file = directory.resolve(name);
    List<String> arguments = new ArrayList<>(List.of("--single-transaction"));
    arguments.addAll(
        byFlavor(
            List.of("--master-data=2", "--gtid"),
            List.of("--source-data=2", "--set-gtid-purged=ON")));
    arguments.addAll(List.of("--routines", "--triggers", "--events", "--result-file=" + file));
    arguments.addAll(List.of(schemas));
    run(client(byFlavor("mariadb-dump", "mysqldump"), db, arguments));
    return file;
  }

  private ServerProcess restore(Path dump) throws Exception {
    ServerProcess copy =
        startUnprepared(83, "--event-scheduler=OFF", byFlavor("--gtid-strict-mode=OFF", ""));
    copy.execute("SET GLOBAL read_only = 0");
    load(copy, dump);
    return copy;
  }

  private void replay(ServerProcess copy, Path dump, String... options) throws Exception {
    Path events = directory.resolve("events.sql");
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.addAll(List.of("--stop-datetime=2037-01-01 00:00:00", "--result-file=" + events));
    if (mariaDb) {
      Matcher position =
          MARIADB_POSITION.matcher(Files.readString(dump, StandardCharsets.ISO_8859_1));
      assertTrue(position.find());
      arguments.add("--start-position=" + position.group(1));
    }
    Path logs = Path.of(active.queryValue("SELECT @@log_bin_basename")).getParent();
    active
        .queryRows("SHOW BINARY LOGS")
        .forEach(log -> arguments.add(logs.resolve(log.get("Log_name")).toString()));
    run(client(byFlavor("mariadb-binlog", "mysqlbinlog"), active, arguments));
    load(copy, events);
  }

  private void load(ServerProcess db, Path script) throws Exception {
    run(
        client(byFlavor("mariadb", "mysql"), db, List.of("--binary-mode"))
            .redirectInput(script.toFile()));
  }

  private static ProcessBuilder client(String name, ServerProcess db, List<String> arguments)
      throws SQLException {
    String program = Path.of(db.queryValue("SELECT @@basedir"), "bin", name).toString();
    var builder =
        new ProcessBuilder(
            program, "--no-defaults", "-uroot", "-h127.0.0.1", "-P" + db.address().port());
    builder.command().addAll(arguments);
    return builder;
  }

  private void run(ProcessBuilder program) throws Exception {
    DatabaseInstance.runToCompletion(program, directory.resolve("program.log"), seconds(120));
  }
}
