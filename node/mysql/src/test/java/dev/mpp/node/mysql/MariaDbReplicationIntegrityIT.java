package dev.mpp.node.mysql;

import static dev.mpp.Records.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Runs {@link ReplicationIntegrityContract} against MariaDB. */
class MariaDbReplicationIntegrityIT extends ReplicationIntegrityContract {

  @Override
  Map<String, String> filters() {
    Map<String, String> filters = new LinkedHashMap<>();
    for (String suffix :
        List.of(
            "do_db",
            "ignore_db",
            "do_table",
            "ignore_table",
            "wild_do_table",
            "wild_ignore_table")) {
      String name = "replicate_" + suffix;
      String value = name.endsWith("db") ? "scratch" : "scratch.t";
      filters.put("SET GLOBAL " + name + " = '" + value + "'", name + "=" + value);
    }
    filters.put("CHANGE MASTER TO DO_DOMAIN_IDS = (7)", "replicate_do_domain_ids=7");
    filters.put("CHANGE MASTER TO IGNORE_DOMAIN_IDS = (7)", "replicate_ignore_domain_ids=7");
    filters.put("CHANGE MASTER TO IGNORE_SERVER_IDS = (7)", "replicate_ignore_server_ids=7");
    filters.put("SET GLOBAL slave_exec_mode = 'IDEMPOTENT'", "slave_exec_mode=IDEMPOTENT");
    filters.put(
        "SET GLOBAL replicate_events_marked_for_skip = 'FILTER_ON_SLAVE'",
        "replicate_events_marked_for_skip=FILTER_ON_SLAVE");
    filters.put("SET GLOBAL sql_slave_skip_counter = 1", "sql_slave_skip_counter=1");
    return filters;
  }

  @Override
  String resetFiltersSql() {
    return "SET GLOBAL replicate_do_db = '', replicate_ignore_db = '', replicate_do_table = '',"
        + " replicate_ignore_table = '', replicate_wild_do_table = '',"
        + " replicate_wild_ignore_table = '', slave_exec_mode = 'STRICT',"
        + " replicate_events_marked_for_skip = 'REPLICATE', sql_slave_skip_counter = 0;"
        + " CHANGE MASTER TO DO_DOMAIN_IDS = (), IGNORE_SERVER_IDS = ();"
        + " CHANGE MASTER TO IGNORE_DOMAIN_IDS = ()";
  }

  @Test
  void flushOnReplicaDoesNotBreakReplication() throws Exception {
    replicateFirstRow();
    assertTrue(pollNote().isEmpty());
    // Grant what mpp mysql prepare --repair-logs grants.
    replica.executeLocally("GRANT BINLOG MONITOR ON *.* TO mpp@'%'");
    replica.executeLocally("GRANT EXECUTE ON PROCEDURE mpp.reset_binlog TO mpp@'%'");
    server.close();
    server = manage(replica).awaitReachable();
    replica.execute("FLUSH HOSTS; ANALYZE TABLE a.t");
    source.execute("INSERT INTO a.t VALUES (2)");
    StringBuilder notes = new StringBuilder();
    await("it is told", () -> !notes.append(pollNote()).isEmpty());
    assertContains(notes.toString(), "FLUSH HOSTS");
    await("the applier goes on", () -> replicaHasRow(2));
    assertEquals(
        source.queryValue("SELECT @@gtid_binlog_pos"),
        replica.queryValue("SELECT @@gtid_binlog_state"));

    replica.execute("FLUSH HOSTS; INSERT INTO a.t VALUES (77)");
    source.execute("INSERT INTO a.t VALUES (3)");
    await("the applier stops", () -> server.replication().error().contains("out-of-order"));
    assertEquals("", pollNote(), "its own row must not be discarded");
    assertTrue(replica.queryValue("SELECT @@gtid_binlog_state").contains("-2-"));
  }

  /**
   * A former ACTIVE server receives its own transactions again if crash recovery truncated them.
   */
  @Test
  void replicatedTransactionsWithOwnServerIdAreNotLocalWrites() throws Exception {
    replica.executeLocally("GRANT BINLOG MONITOR ON *.* TO mpp@'%'");
    replica.executeLocally("GRANT EXECUTE ON PROCEDURE mpp.reset_binlog TO mpp@'%'");
    // Only a semi-sync replica accepts events with its own server ID.
    replica.execute("STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled = ON; START SLAVE");
    replicateFirstRow();
    server.close();
    server = manage(replica).awaitReachable();
    assertEquals("", pollNote());

    source.execute("SET server_id = 2; INSERT INTO a.t VALUES (2); SET server_id = 1");
    source.execute("INSERT INTO a.t VALUES (3)");
    await("both rows are applied", () -> replicaHasRow(2) && replicaHasRow(3));
    assertEquals("", pollNote());

    // MPP repairs this errant transaction only if it does not count the row as a local write.
    replica.execute("FLUSH HOSTS");
    source.execute("INSERT INTO a.t VALUES (4)");
    await("the repair is reported", () -> pollNote().contains("FLUSH HOSTS"));
    await("replication continues", () -> replicaHasRow(4));
  }

  @Test
  void laggingDomainIsNotReportedAsSkipped() throws Exception {
    replica.execute("STOP SLAVE; SET GLOBAL slave_parallel_threads = 4; START SLAVE");
    try (Connection reader = replica.connectAsRoot()) {
      replicateFirstRow();
      source.execute("CREATE TABLE a.u (i INT PRIMARY KEY)");
      await("it is there", () -> replica.binlogGtids().equals(source.binlogGtids()));
      assertEquals(Map.of(), server.integrity().risks());
      Rows.query(reader, "LOCK TABLES a.u READ");
      source.execute(
          "SET gtid_domain_id = 1; ALTER TABLE a.u ADD v INT; INSERT INTO a.u (i) VALUES (1)");
      source.execute("INSERT INTO a.t VALUES (2)");
      await("it has overtaken", () -> replicaHasRow(2));
      assertEquals(Map.of(), server.integrity().risks());
    } finally {
      replica.execute("STOP SLAVE; SET GLOBAL slave_parallel_threads = 0");
    }
  }

  /** A lagging replica could later replicate from this server and skip the gap without an error. */
  @Test
  void unloggedReplicaUpdatesAreRiskOnlyWithThirdServer() throws Exception {
    replica.restartWith("--log-slave-updates=0");
    replica.executeInDialect("START SLAVE");
    ServerOptions options =
        ServerOptions.of(replica.address(), "orders", ServerProcess.MANAGER, seconds(1));
    var addresses =
        Set.of(source.address(), replica.address(), ServerAddress.parse("10.0.0.3:3306"));
    Supplier<Set<ServerAddress>> members = () -> addresses;
    ManagedServerFixture threeMemberManager = manage(with(options, "members", members));
    threeMemberManager.awaitFacts(
        "a doubt",
        f -> f.integrity().causeOf(ConsistencyRisk.BINLOG_GAP).equals("log_slave_updates=OFF"));
    server.awaitFacts("none of two", f -> f.isReplicating() && f.integrity().risks().isEmpty());
  }

  @Test
  void reportsDisabledStrictModeOnlyWhileIoThreadRuns() throws Exception {
    replica.execute("SET GLOBAL gtid_strict_mode = OFF");
    server.awaitFacts(
        "a doubt", f -> !f.integrity().causeOf(ConsistencyRisk.GTID_STRICT_MODE_OFF).isEmpty());
    replica.execute("STOP SLAVE IO_THREAD");
    server.awaitFacts("none", f -> f.integrity().risks().isEmpty());
  }

  /** The replica cannot tell whether its source resolved the transaction long ago. */
  @Test
  void reportsXaPreparedAtStartupUntilResolved() throws Exception {
    source.execute("XA START 'p'; INSERT INTO app.t (v) VALUES (1); XA END 'p'; XA PREPARE 'p'");
    await("it has come", () -> !replica.queryRows("XA RECOVER").isEmpty());
    assertEquals(Map.of(), server.integrity().risks());
    replica.execute("FLUSH LOCAL ENGINE LOGS");
    String uptime = "VARIABLE_VALUE > 1 FROM information_schema.GLOBAL_STATUS";
    await("starts differ", () -> replica.evaluatesTrue(uptime + " WHERE VARIABLE_NAME = 'UPTIME'"));
    replica.restart();
    assertEquals(1, replica.queryRows("XA RECOVER").size());
    server.awaitFacts(
        "a doubt",
        f ->
            f.integrity()
                .causeOf(ConsistencyRisk.RECOVERED_XA)
                .equals("XA transactions prepared since its start (XA RECOVER lists 1)"));
    replica.executeInDialect("START SLAVE");
    source.execute("XA COMMIT 'p'");
    server.awaitFacts("none", f -> f.integrity().risks().isEmpty());
  }

  private String pollNote() {
    return server.poll() instanceof PollResult.Answered a ? a.repairNote() : "";
  }

  @Override
  void skipLastTransaction() throws Exception {
    replica.execute(
        "SET GLOBAL gtid_slave_pos = '" + source.queryValue("SELECT @@gtid_binlog_pos") + "'");
  }

  @Override
  void skipFailedTransaction() throws Exception {
    replica.execute("STOP SLAVE; SET GLOBAL sql_slave_skip_counter = 1; START SLAVE");
  }
}
