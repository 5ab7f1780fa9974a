package dev.mpp.node.mysql.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.Doubt;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServerFacts.Copying;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ReplicationContract;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.statements.ServerPoll;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What polls tell of a replica that acknowledges more than it has. */
public abstract class CopyingContract {
  public static final Duration POLL = Duration.ofMillis(1000);
  public static final Duration BUDGET = Duration.ofSeconds(20);

  public ServerProcess source;
  public ServerProcess replica;
  public MySqlServer server;

  public abstract ServerProcess start(int serverId) throws Exception;

  /**
   * Statements that leave something out, with what a poll has to say; each is undone by another.
   */
  public abstract Map<String, String> filters();

  /** Ends every one of them. */
  public abstract String unfiltered();

  public abstract String delayed(int seconds);

  /** Has the replica, whose applier is off, pass over the source's last transaction. */
  public abstract void skipLast() throws Exception;

  /** The same, of one that it has received and could not apply, as pt-slave-restart does it. */
  public abstract void skipFailed() throws Exception;

  @BeforeEach
  void start() throws Exception {
    source = start(1);
    replica = start(2);
    replica.replicateFrom(source);
    server = replica.manage(POLL);
    runs();
  }

  @AfterEach
  void stop() {
    server.close();
    source.close();
    replica.close();
  }

  private Copying copying() throws Exception {
    return ReplicationContract.facts(server).copying();
  }

  private void runs() throws Exception {
    replica.run(replica.dialect("START SLAVE"));
    Eventually.within(
        BUDGET,
        "both threads run",
        () ->
            ReplicationContract.facts(server)
                .replication()
                .filter(r -> r.receiverRunning() && r.applierRunning())
                .isPresent());
  }

  /** As a process sees it that has just started: threads are asked for at once. */
  private RelayLog relayLog() throws Exception {
    MySqlServer another = replica.manage(POLL);
    try {
      RelayLog now = ReplicationContract.facts(another).copying().relayLog();
      assertTrue(now.known(), "it is known");
      return now;
    } finally {
      another.close();
    }
  }

  @Test
  void aRelayLogIsTheSameForAsLongAsOneThreadRuns() throws Exception {
    RelayLog first = relayLog();
    assertEquals(first, relayLog());
    Eventually.within(
        BUDGET, "the session that is open says so", () -> copying().relayLog().equals(first));

    replica.run(replica.dialect("STOP SLAVE IO_THREAD; START SLAVE IO_THREAD"));
    runs();
    RelayLog second = relayLog();
    assertTrue(second.continues(first), first + " -> " + second);
    replica.run(replica.dialect("STOP SLAVE SQL_THREAD; START SLAVE SQL_THREAD"));
    runs();
    RelayLog third = relayLog();
    assertTrue(third.continues(second), second + " -> " + third);

    replica.run(replica.dialect("STOP SLAVE"));
    assertFalse(copying().relayLog().continues(third), "seen at once, without a receiver");
    runs();
    RelayLog fourth = relayLog();
    assertFalse(fourth.continues(third), third + " -> " + fourth);

    replica.restartReplicating();
    Eventually.within(BUDGET, "it is polled", () -> copying().relayLog().known());
    assertFalse(relayLog().continues(fourth), "its server was restarted");
  }

  @Test
  void everythingThatALosesRowsIsNamed() throws Exception {
    assertEquals("", copying().by(Doubt.LEAVES_ROWS_OUT));
    for (Map.Entry<String, String> filter : filters().entrySet()) {
      replica.run(replica.dialect("STOP SLAVE"));
      replica.run(filter.getKey());
      String told = copying().by(Doubt.LEAVES_ROWS_OUT);
      assertTrue(told.contains(filter.getValue()), filter + ": " + told);
      replica.run(unfiltered());
      assertEquals("", copying().by(Doubt.LEAVES_ROWS_OUT), filter.getKey());
    }
    replica.run(replica.dialect("STOP SLAVE"));
    replica.run(delayed(300));
    assertEquals("300", copying().by(Doubt.LATE_ON_PURPOSE));
  }

  @Test
  void whatSomebodySkippedIsNamed() throws Exception {
    try (Connection c = source.root();
        Statement s = c.createStatement()) {
      source.forAdministrators(s, true);
    }
    source.run(
        "CREATE DATABASE a; CREATE TABLE a.t (i INT PRIMARY KEY); INSERT INTO a.t VALUES (1)");
    Eventually.within(BUDGET, "it is applied", () -> has("1"));
    assertEquals("", copying().by(Doubt.LEAVES_ROWS_OUT));
    replica.run(replica.dialect("STOP SLAVE; START SLAVE"));
    source.run("INSERT INTO a.t VALUES (2)");
    Eventually.within(BUDGET, "it is applied", () -> has("2") && appliedAll());
    assertEquals("", copying().by(Doubt.LEAVES_ROWS_OUT), "nothing was skipped");
    polled();

    replica.run(replica.dialect("STOP SLAVE"));
    source.run("INSERT INTO a.t VALUES (3)");
    skipLast();
    replica.run(replica.dialect("START SLAVE"));
    source.run("INSERT INTO a.t VALUES (4)");
    Eventually.within(
        BUDGET, "a poll names it", () -> copying().by(Doubt.LEAVES_ROWS_OUT).contains("skipped"));
    Eventually.within(BUDGET, "the next one is applied", () -> has("4"));
    assertFalse(has("3"));
    Eventually.within(
        BUDGET, "said some times", () -> copying().by(Doubt.LEAVES_ROWS_OUT).isEmpty());

    // As after a new copy of the data, and mpp recover.
    replica.run(replica.dialect("STOP SLAVE"));
    source.run("INSERT INTO a.t VALUES (5)");
    skipLast();
    replica.run(replica.dialect("START SLAVE"));
    source.run("INSERT INTO a.t VALUES (6)");
    Eventually.within(BUDGET, "the next one is applied", () -> has("6") && appliedAll());
    assertTrue(server.perform(new ServerCommand.Repaired(), BUDGET).ok());
    assertEquals("", copying().by(Doubt.LEAVES_ROWS_OUT), "an operator vouches for it");

    source.run("SET sql_log_bin = 0; CREATE TABLE a.u (i INT PRIMARY KEY)");
    source.run("INSERT INTO a.u VALUES (1)");
    Eventually.within(
        BUDGET, "a poll names it", () -> copying().by(Doubt.LEAVES_ROWS_OUT).contains("1146"));
  }

  /** No poll sees the applier stopped. */
  @Test
  void whatAToolSkippedAtOnceIsNamed() throws Exception {
    try (Connection c = source.root();
        Statement s = c.createStatement()) {
      source.forAdministrators(s, true);
    }
    source.run(
        "CREATE DATABASE a; CREATE TABLE a.t (i INT PRIMARY KEY); INSERT INTO a.t VALUES (1)");
    Eventually.within(BUDGET, "it is applied", () -> has("1") && appliedAll());
    polled();
    replica.locally("INSERT INTO a.t VALUES (2)");
    source.run("INSERT INTO a.t VALUES (2)");
    Eventually.within(BUDGET, "the applier has stopped", () -> applierError().equals("1062"));
    skipFailed();
    for (int i = 3; i < 50; i++) {
      source.run("INSERT INTO a.t VALUES (" + i + ")");
    }
    Eventually.within(BUDGET, "the next ones are applied", () -> has("49"));
    Eventually.within(
        BUDGET,
        "a poll names it",
        () -> {
          String told = copying().by(Doubt.LEAVES_ROWS_OUT);
          return told.contains("sql_slave_skip_counter was set") || told.contains("1062");
        });
  }

  /** What is read seldom is known. */
  private void polled() throws Exception {
    long from = System.nanoTime();
    Eventually.within(
        BUDGET,
        "it was read twice",
        () ->
            copying().by(Doubt.LEAVES_ROWS_OUT).isEmpty()
                && System.nanoTime() - from > 2 * ServerPoll.SELDOM);
  }

  private String applierError() throws Exception {
    try (Connection c = replica.root()) {
      return Rows.text(Rows.row(c, replica.dialect("SHOW SLAVE STATUS")), "Last_SQL_Errno");
    }
  }

  private boolean appliedAll() throws Exception {
    try (Connection c = replica.root()) {
      Map<String, String> status = Rows.row(c, replica.dialect("SHOW SLAVE STATUS"));
      return position(status, "Read").equals(position(status, "Exec"));
    }
  }

  private static String position(Map<String, String> status, String of) {
    String source = Rows.text(status, of + "_Source_Log_Pos");
    return source.isEmpty() ? Rows.text(status, of + "_Master_Log_Pos") : source;
  }

  public boolean has(String row) throws Exception {
    try {
      return replica.ask("SELECT COUNT(*) FROM a.t WHERE i = " + row).equals("1");
    } catch (SQLException e) {
      return false; // the table has not come yet
    }
  }

  @Test
  void dataThatSomebodyRescuesIsNamed() throws Exception {
    replica.restartWith("--innodb-force-recovery=1");
    Eventually.within(
        BUDGET, "it is told", () -> copying().by(Doubt.DAMAGED).equals("innodb_force_recovery=1"));
  }

  @Test
  void aBinaryLogThatLeavesSchemasOutIsNamed() throws Exception {
    replica.restartWith("--binlog-ignore-db=scratch");
    Eventually.within(
        BUDGET, "it is told", () -> copying().unlogged().equals("binlog_ignore_db=scratch"));
  }
}
