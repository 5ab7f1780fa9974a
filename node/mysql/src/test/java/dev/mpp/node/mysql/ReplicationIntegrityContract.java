package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.BinlogProblem;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.ObservedServer;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.ServerPoller;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that polls detect a replica that acknowledges transactions without keeping all their data.
 */
abstract class ReplicationIntegrityContract extends RealServerTestBase {

  ServerProcess source;
  ServerProcess replica;
  ManagedServerFixture server;

  /**
   * Maps statements that make the replica omit data to the text a poll must report. {@link
   * #resetFiltersSql} undoes them.
   */
  abstract Map<String, String> filters();

  /** Returns SQL that undoes every statement in {@link #filters}. */
  abstract String resetFiltersSql();

  /** Makes the replica skip the source's last transaction. The SQL thread must be stopped. */
  abstract void skipLastTransaction() throws Exception;

  /**
   * Skips a transaction that the replica received but failed to apply, as pt-slave-restart does.
   */
  abstract void skipFailedTransaction() throws Exception;

  @BeforeEach
  void start() throws Exception {
    source = startPrepared(1);
    replica = startPrepared(2);
    replica.configureSource(source);
    server = manage(replica);
    startReplicationAndWait();
  }

  String pollRowLossReason() throws Exception {
    var integrity = server.integrity();
    return Stream.of(ConsistencyRisk.SKIPPED_CHANGES, ConsistencyRisk.FILTERING_CHANGES)
        .map(integrity::causeOf)
        .filter(cause -> !cause.isEmpty())
        .collect(Collectors.joining(", "));
  }

  void startReplicationAndWait() throws Exception {
    replica.executeInDialect("START SLAVE");
    await(
        "both threads run",
        () -> server.replication().ioThreadConnected() && server.replication().applierRunning());
  }

  /**
   * Reads the ID through a new manager, whose first poll queries the replication threads
   * immediately.
   */
  private RelayLogId readRelayLogId() throws Exception {
    try (ManagedServerFixture newManager = manage(replica)) {
      RelayLogId relayLogId = newManager.integrity().relayLog();
      assertTrue(relayLogId.isKnown(), "it is known");
      return relayLogId;
    }
  }

  @Test
  void relayLogIdContinuesWhileEitherThreadRuns() throws Exception {
    RelayLogId first = readRelayLogId();
    assertEquals(first, readRelayLogId());
    await("the session that is open says so", () -> server.integrity().relayLog().equals(first));

    replica.executeInDialect("STOP SLAVE IO_THREAD; START SLAVE IO_THREAD");
    startReplicationAndWait();
    RelayLogId second = readRelayLogId();
    assertTrue(second.isContinuationOf(first), first + " -> " + second);
    replica.executeInDialect("STOP SLAVE SQL_THREAD; START SLAVE SQL_THREAD");
    startReplicationAndWait();
    RelayLogId third = readRelayLogId();
    assertTrue(third.isContinuationOf(second), second + " -> " + third);

    replica.executeInDialect("STOP SLAVE");
    assertFalse(
        server.integrity().relayLog().isContinuationOf(third), "seen at once, without a receiver");
    startReplicationAndWait();
    RelayLogId fourth = readRelayLogId();
    assertFalse(fourth.isContinuationOf(third), third + " -> " + fourth);

    replica.restartReplicating();
    await("it is polled", () -> server.integrity().relayLog().isKnown());
    assertFalse(readRelayLogId().isContinuationOf(fourth), "its server was restarted");
  }

  @Test
  void reportsEverySettingThatLosesRows() throws Exception {
    // MariaDB reports that its skip counter was set even for the value 0. Set it before the manager
    // starts, so that this is not seen as a change.
    replica.executeInDialect("STOP SLAVE");
    replica.execute(resetFiltersSql());
    server.close();
    server = manage(replica);
    startReplicationAndWait();
    assertEquals("", pollRowLossReason());
    for (Map.Entry<String, String> filter : filters().entrySet()) {
      replica.executeInDialect("STOP SLAVE");
      replica.execute(filter.getKey());
      String reason = pollRowLossReason();
      assertTrue(reason.contains(filter.getValue()), filter + ": " + reason);
      replica.execute(resetFiltersSql());
      assertEquals("", pollRowLossReason(), filter.getKey());
    }
    replica.executeInDialect("STOP SLAVE");
    replica.executeInDialect("CHANGE MASTER TO MASTER_DELAY = 300");
    assertEquals("300", server.integrity().causeOf(ConsistencyRisk.REPLICATION_DELAY));
  }

  @Test
  void reportsSkippedTransactions() throws Exception {
    replicateFirstRow();
    assertEquals("", pollRowLossReason());
    replica.executeInDialect("STOP SLAVE; START SLAVE");
    source.execute("INSERT INTO a.t VALUES (2)");
    await("it is applied", () -> replicaHasRow(2) && hasAppliedRelayLog());
    assertEquals("", pollRowLossReason(), "nothing was skipped");
    awaitInfrequentPollData();

    skipRowAndInsertNext(3);
    await("a poll names it", () -> pollRowLossReason().contains("skipped"));
    await("the next one is applied", () -> replicaHasRow(4));
    assertFalse(replicaHasRow(3));
    await("said some times", () -> pollRowLossReason().isEmpty());

    // Simulate a reseed followed by mpp recover.
    skipRowAndInsertNext(5);
    await("the next one is applied", () -> replicaHasRow(6) && hasAppliedRelayLog());
    server.assertSucceeds(new ServerCommand.MarkRepaired());
    assertEquals("", pollRowLossReason(), "an operator vouches for it");

    source.execute("SET sql_log_bin = 0; CREATE TABLE a.u (i INT PRIMARY KEY)");
    source.execute("INSERT INTO a.u VALUES (1)");
    await("a poll names it", () -> pollRowLossReason().contains("1146"));
    await("it is no news any more", () -> !pollRowLossReason().contains(", "));
    server.assertSucceeds(new ServerCommand.MarkRepaired());
    assertEquals("", pollRowLossReason(), "MPP has yet to start the applier");
    await("it stands there still", () -> pollRowLossReason().contains("1146"));
  }

  /**
   * MariaDB refuses the statement while replication runs. MySQL refuses to act on it with GTIDs.
   */
  @Test
  void ignoresRefusedSkipButReportsTheNextOne() throws Exception {
    replicateFirstRow();
    awaitInfrequentPollData();
    try {
      replica.execute("SET GLOBAL sql_slave_skip_counter = 1");
    } catch (SQLException refused) {
      assertEquals(1198, refused.getErrorCode(), refused::toString);
    }
    source.execute("INSERT INTO a.t VALUES (100)");
    await("it is applied", () -> replicaHasRow(100));
    long startNanos = System.nanoTime();
    List<String> reasons = new ArrayList<>();
    await(
        "the counters were read twice",
        () ->
            reasons.add(pollRowLossReason())
                && System.nanoTime() - startNanos > 2 * ServerPoller.FULL_POLL_INTERVAL_NANOS);
    assertEquals(Set.of(""), Set.copyOf(reasons));

    assertReportsSkipBetweenPolls();
  }

  @Test
  void forgetsSkipThatIsDeclaredRepairedWhileReplicationIsStopped() throws Exception {
    replicateFirstRow();
    assertEquals("", pollRowLossReason());
    skipRowAndInsertNext(3);
    await(
        "a poll names it",
        () -> !server.integrity().causeOf(ConsistencyRisk.SKIPPED_CHANGES).isEmpty());
    replica.executeInDialect("STOP SLAVE");
    server.assertSucceeds(new ServerCommand.MarkRepaired());
    assertEquals("", pollRowLossReason());
  }

  /** Production replicas are often writable. */
  @Test
  void observerReportsSkipsOnWritableReplica() throws Exception {
    server.close();
    var options = ServerOptions.of(replica.address(), "orders", MANAGER, seconds(5));
    server = wrap(new ObservedServer(options, LoginLimiter.perCore()));
    replica.execute("SET GLOBAL read_only = 0");
    replicateFirstRow();
    assertEquals("", pollRowLossReason());
    skipRowAndInsertNext(3);
    await("a poll names it", () -> pollRowLossReason().contains("skipped"));
    await("the next one is applied", () -> replicaHasRow(4) && hasAppliedRelayLog());
    server.assertSucceeds(new ServerCommand.MarkRepaired());
    assertEquals("", pollRowLossReason(), "an operator vouches for it");

    source.configureSource(replica);
    source.executeInDialect("START SLAVE");
    for (int row = 10; row < 13; row++) {
      int rowId = row;
      replica.execute("INSERT INTO a.t VALUES (" + rowId + ")");
      await(
          "it went round",
          () ->
              source.evaluatesTrue("COUNT(*) FROM a.t WHERE i = " + rowId) && hasAppliedRelayLog());
      assertEquals("", pollRowLossReason(), "what comes back to it in a circle is not skipped");
    }
  }

  void skipRowAndInsertNext(int row) throws Exception {
    replica.executeInDialect("STOP SLAVE");
    source.execute("INSERT INTO a.t VALUES (" + row + ")");
    skipLastTransaction();
    replica.executeInDialect("START SLAVE");
    source.execute("INSERT INTO a.t VALUES (" + (row + 1) + ")");
  }

  /** No poll observes the SQL thread while it is stopped. */
  @Test
  void reportsTransactionSkippedBetweenPolls() throws Exception {
    replicateFirstRow();
    awaitInfrequentPollData();
    assertReportsSkipBetweenPolls();
  }

  private void assertReportsSkipBetweenPolls() throws Exception {
    replica.executeLocally("INSERT INTO a.t VALUES (2)");
    source.execute("INSERT INTO a.t VALUES (2)");
    await(
        "the applier has stopped",
        () -> Rows.text(replicaStatus(), "Last_SQL_Errno").equals("1062"));
    skipFailedTransaction();
    for (int i = 3; i < 50; i++) {
      source.execute("INSERT INTO a.t VALUES (" + i + ")");
    }
    await("the next ones are applied", () -> replicaHasRow(49));
    await(
        "a poll names it",
        () -> {
          String reason = pollRowLossReason();
          return reason.contains("sql_slave_skip_counter was set") || reason.contains("1062");
        });
  }

  void replicateFirstRow() throws Exception {
    source.execute("SET GLOBAL read_only = 0");
    source.execute(
        "CREATE DATABASE a; CREATE TABLE a.t (i INT PRIMARY KEY); INSERT INTO a.t VALUES (1)");
    await("it is applied", () -> replicaHasRow(1) && hasAppliedRelayLog());
  }

  /** Polls long enough for the infrequently refreshed values to be read twice. */
  private void awaitInfrequentPollData() throws Exception {
    long startNanos = System.nanoTime();
    await(
        "it was read twice",
        () ->
            pollRowLossReason().isEmpty()
                && System.nanoTime() - startNanos > 2 * ServerPoller.FULL_POLL_INTERVAL_NANOS);
  }

  private Map<String, String> replicaStatus() throws Exception {
    return replica.queryRows(replica.toDialect("SHOW SLAVE STATUS")).getFirst();
  }

  private boolean hasAppliedRelayLog() throws Exception {
    Map<String, String> status = replicaStatus();
    String position = byFlavor("_Master_Log_Pos", "_Source_Log_Pos");
    return Rows.text(status, "Read" + position).equals(Rows.text(status, "Exec" + position));
  }

  /** Also returns false if the table has not been replicated yet. */
  boolean replicaHasRow(int row) {
    return replica.evaluatesTrue("COUNT(*) FROM a.t WHERE i = " + row);
  }

  @Test
  void reportsForcedInnoDbRecovery() throws Exception {
    replica.restartWith("--innodb-force-recovery=1");
    await(
        "it is told",
        () ->
            server
                .integrity()
                .causeOf(ConsistencyRisk.FORCED_RECOVERY)
                .equals("innodb_force_recovery=1"));
  }

  @Test
  void reportsBinlogFilter() throws Exception {
    replica.restartWith("--binlog-ignore-db=scratch");
    await(
        "it is told",
        () ->
            server
                .integrity()
                .binlogProblem()
                .equals(Optional.of(BinlogProblem.filtered("binlog_ignore_db=scratch"))));
  }

  @Test
  void serverWithoutBinlogIsIneligible() throws Exception {
    replica.restartWith("--skip-log-bin");
    await(
        "it is told",
        () ->
            server
                .integrity()
                .binlogProblem()
                .equals(Optional.of(BinlogProblem.of(BinlogProblem.Kind.LOG_BIN_OFF))));
    server.awaitFacts("and unable", f -> f.vitals().unwritableReason().contains("log_bin=OFF"));
  }

  @Test
  void reportsStatementBinlogFormatOnWritableServer() throws Exception {
    replica.executeInDialect("STOP SLAVE");
    replica.execute("SET GLOBAL binlog_format = STATEMENT");
    try {
      assertEquals(Optional.empty(), server.integrity().binlogProblem(), "no client writes there");
      server.promote(1);
      assertEquals(
          Optional.of(BinlogProblem.of(BinlogProblem.Kind.STATEMENT_FORMAT)),
          server.integrity().binlogProblem());
    } finally {
      replica.execute("SET GLOBAL binlog_format = ROW");
    }
  }
}
