package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the GTID sequence jump at promotion. A crashed source truncates its unacknowledged commits
 * on restart, while a replica that received them keeps them. Their GTIDs must never be reused.
 */
class MariaDbGtidJumpIT extends RealServerPairTestBase {
  private static final int UNACKNOWLEDGED = 3;

  private String[] options;

  /** Converts the {@code my.cnf} lines printed by {@code mpp mysql prepare} to server options. */
  @BeforeAll
  void readRecommendedOptions(@TempDir Path dir) throws Exception {
    try (ServerProcess server = startPrepared(1);
        ServerProcess other = startPrepared(2)) {
      CliResult printed = new MppCliFixture(dir, server, other).prepare(server);
      options =
          printed
              .out()
              .lines()
              .dropWhile(l -> !l.contains("Only after MPP has adopted the primary"))
              .skip(1)
              .takeWhile(l -> l.startsWith("    "))
              .map(l -> "--" + l.strip().replaceFirst(" +#.*", "").replace('_', '-'))
              .toArray(String[]::new);
    }
  }

  @BeforeEach
  void start() throws Exception {
    startPair(options);
  }

  private static void fence(ManagedServerFixture server) {
    server.fence();
    server.releaseDeadManLock();
  }

  /**
   * An operator copied init-rpl-role from the documentation but not the accompanying flush setting.
   */
  @Test
  void acknowledgedCommitSurvivesCrashWithFlushSettingOne() throws Exception {
    first.execute("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    firstManaged.promote(1);
    first.execute("INSERT INTO app.t (v) VALUES (1)");
    first.kill();
    first.restart();
    assertEquals(1, first.countRows("app.t"));

    // The option may be in my.cnf without the running server having read it.
    second.execute("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    secondManaged.setSemiSyncSource(true);
    assertEquals("3", second.queryValue("SELECT @@global.innodb_flush_log_at_trx_commit"));
    assertEquals("", secondManaged.integrity().nonDurableSettings());

    second.execute("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
    assertEquals(
        "innodb_flush_log_at_trx_commit=1 with init-rpl-role=SLAVE: set 3",
        secondManaged.integrity().nonDurableSettings());
  }

  private static long highestSequenceNumber(String state) {
    return GtidSet.parse(state).progress();
  }

  /**
   * Crashes and restarts the source with commits that the replica received but did not acknowledge.
   * ACKs are disabled to simulate their loss.
   *
   * @return the last sequence number on the replica
   */
  private long crashWithUnacknowledgedTail() throws Exception {
    second.execute("SET GLOBAL rpl_semi_sync_slave_enabled = OFF");
    secondManaged.startReplication();
    firstManaged.promote(1);
    first.execute("INSERT INTO app.t (v) VALUES (1)");
    long before = highestSequenceNumber(first.binlogGtids());
    firstManaged.setSemiSyncSource(true);
    List<Future<?>> clients = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < UNACKNOWLEDGED; i++) {
        clients.add(threads.submit(this::insertAsApplication));
      }
      // The first commit group blocks the next, so only its transactions are certain to arrive.
      await("the replica has them", () -> highestSequenceNumber(second.binlogGtids()) > before);
      first.kill();
      for (Future<?> client : clients) {
        assertThrows(Exception.class, client::get, "acknowledged");
      }
    }
    long tail = highestSequenceNumber(second.binlogGtids());
    first.restart();
    firstManaged.facts();
    assertEquals(before, highestSequenceNumber(first.binlogGtids()), "the tail is truncated");
    return tail;
  }

  private Object insertAsApplication() throws SQLException {
    try (Connection app = first.connectAsApp()) {
      return Rows.query(app, "INSERT INTO app.t (v) VALUES (2)");
    }
  }

  /**
   * By default the server would skip these transactions, which carry its own server_id, and
   * continue as if it had them.
   */
  @ParameterizedTest
  @EnumSource(SemiSyncAckMode.class)
  void recoversTruncatedTailFromNextActiveServer(SemiSyncAckMode ackMode) throws Exception {
    crashWithUnacknowledgedTail();
    fence(firstManaged);
    first.execute("SET GLOBAL rpl_semi_sync_slave_enabled = OFF");
    secondManaged.preparePromotion();
    secondManaged.promote(2);
    second.execute("INSERT INTO app.t (v) VALUES (3)");
    GtidSet active = secondManaged.executedGtids();
    firstManaged.assertSucceeds(new ServerCommand.StartReplication(ackMode, Optional.of(active)));
    await("it follows", () -> first.queryValue("SELECT MAX(v) FROM app.t").equals("3"));
    String rows = "SELECT GROUP_CONCAT(v ORDER BY v) FROM app.t";
    assertEquals(second.queryValue(rows), first.queryValue(rows));
    assertContains(first.queryValue(rows), "2");
    assertEquals(ackMode == SemiSyncAckMode.ALWAYS, firstManaged.semiSync().replicaEnabled());
  }

  /** With more writes than were truncated, the last ones are also errant. */
  @ParameterizedTest
  @ValueSource(ints = {1, UNACKNOWLEDGED + 1})
  void refusesServerThatReusedTruncatedGtidsAfterItsRestart(int writes, @TempDir Path dir)
      throws Exception {
    crashWithUnacknowledgedTail();
    long firstTruncated = highestSequenceNumber(first.binlogGtids()) + 1;
    fence(firstManaged);
    secondManaged.preparePromotion();
    secondManaged.promote(2);
    for (int i = 0; i < writes; i++) {
      first.execute("INSERT INTO app.t (v) VALUES (77)");
    }

    String reason = "reseeded, because it wrote 0-1-" + firstTruncated + " after its restart";
    firstManaged.assertFails(
        new ServerCommand.StartReplication(
            SemiSyncAckMode.UNCHANGED, Optional.of(secondManaged.executedGtids())),
        reason);
    assertFalse(firstManaged.replication().ioThreadStarted());
    var mpp = new MppCliFixture(dir, first, second);
    String export = mpp.file("discarded.sql").toString();
    mpp.runAsRoot("rejoin", first.name(), "--discard-errant", "--out", export, "--yes")
        .assertExit(1)
        .assertOutContains(reason);
    assertEquals(writes, first.countRows("app.t WHERE v = 77"));
  }

  /** The adoption has recorded an empty gap for the idle domain 5. */
  @Test
  void preparationReportsWritesOfLastWriterBetweenItsRestartAndItsPromotion() throws Exception {
    first.execute("SET gtid_domain_id = 5; INSERT INTO app.t (v) VALUES (5)");
    first.execute(
        "INSERT INTO mpp.canary (service, epoch, site, gaps) VALUES ('old', 1, 'a', '5-2>1-1')");
    crashWithUnacknowledgedTail();
    long kept = highestSequenceNumber(first.binlogGtids()) - 1;
    assertEquals("[]", findWritesSinceRestart());
    first.execute("INSERT INTO app.t (v) VALUES (77); INSERT INTO app.t (v) VALUES (78)");
    String writes = "[0-1-%d..%d]".formatted(kept + 1, kept + 2);
    assertEquals(writes, findWritesSinceRestart());
    assertEquals(Optional.empty(), secondManaged.preparePromotion().restart());

    RestartPosition restart = firstManaged.preparePromotion().restart().orElseThrow();
    firstManaged.holdDeadManLock();
    await(
        "it is writable again", () -> firstManaged.perform(promoteCommand(2), seconds(10)).isOk());
    assertEquals(
        writes,
        restart.findWritesBeforePromotion(firstManaged.executedGtids()).orElseThrow().toString());
    fence(firstManaged);
    assertEquals(Optional.empty(), firstManaged.preparePromotion().restart());
    first.execute("FLUSH LOCAL BINARY LOGS; INSERT INTO app.t (v) VALUES (79)");
    assertEquals(Optional.empty(), firstManaged.preparePromotion().restart(), "it only rotated");
  }

  private String findWritesSinceRestart() {
    MySqlServer.CommandResult prepared = firstManaged.preparePromotion();
    return prepared
        .restart()
        .orElseThrow()
        .findWrites(prepared.executed().orElseThrow())
        .toString();
  }

  @Test
  void detectsReplicaWithTruncatedTailAsDiverged() throws Exception {
    long tail = crashWithUnacknowledgedTail();
    long lastKeptSequence = highestSequenceNumber(first.binlogGtids());
    firstManaged.holdDeadManLock();
    await(
        "it is writable again", () -> firstManaged.perform(promoteCommand(2), seconds(10)).isOk());
    assertTrue(highestSequenceNumber(first.binlogGtids()) >= tail + 999_000, first.binlogGtids());
    for (int i = 0; i < 2 * UNACKNOWLEDGED; i++) {
      first.execute("INSERT INTO app.t (v) VALUES (3)");
    }
    // As under MPP, the source waits for ACKs only once the replica has caught up.
    second.execute("SET GLOBAL rpl_semi_sync_slave_enabled = ON");
    // Both threads run briefly, until the source rejects the requested position.
    secondManaged.perform(new ServerCommand.StartReplication(), seconds(2));
    await("it is refused", () -> secondManaged.replication().hasDiverged());
    ReplicationStatus replication = secondManaged.replication();
    assertFalse(replication.ioThreadConnected());
    assertTrue(
        replication.hasDiverged() && replication.error().contains("0-1-" + tail),
        replication.error());
    assertTrue(replication.received().progress() < firstManaged.executedGtids().progress());
    assertEquals(0, second.countRows("app.t WHERE v = 3"));
    // The source's sequence numbers are higher, so only the recorded gap reveals the divergence.
    assertTrue(
        highestSequenceNumber(first.binlogGtids()) > highestSequenceNumber(second.binlogGtids()));
    assertFalse(firstManaged.executedGtids().contains(secondManaged.executedGtids()));
    assertEquals(
        "0-1-" + (lastKeptSequence + 1) + ".." + tail,
        secondManaged.executedGtids().formatMissingFrom(firstManaged.executedGtids()));
  }

  /**
   * MariaDB recommends a separate domain for long statements. Domain 5 belongs to an external feed.
   */
  @Test
  void doesNotReuseGtidsInSessionChosenDomain() throws Exception {
    String batch = "SET gtid_domain_id = 1; INSERT INTO app.t (v) VALUES ";
    second.execute("SET GLOBAL rpl_semi_sync_slave_enabled = OFF");
    secondManaged.startReplication();
    firstManaged.promote(1);
    first.execute(
        batch + "(1); SET server_id = 99, gtid_domain_id = 5; INSERT INTO app.t (v) VALUES (5)");
    firstManaged.setSemiSyncSource(true);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        Connection late = first.connectAsRoot()) {
      Future<?> client = threads.submit(() -> Rows.query(late, batch + "(2)"));
      await("the replica has it", () -> second.binlogGtids().contains("1-1-2"));
      first.kill();
      assertThrows(Exception.class, client::get, "acknowledged");
    }
    first.restart();
    firstManaged.facts();
    assertContains(first.binlogGtids(), "1-1-1,");
    firstManaged.holdDeadManLock();
    await(
        "it is writable again", () -> firstManaged.perform(promoteCommand(2), seconds(10)).isOk());
    first.execute(batch + "(3)");
    assertEquals(
        "1-1-2..2", secondManaged.executedGtids().formatMissingFrom(firstManaged.executedGtids()));
    assertContains(first.binlogGtids(), "5-99-1");
    assertFalse(first.binlogGtids().matches("(.*,)?5-1-.*"), first.binlogGtids());
    secondManaged.perform(new ServerCommand.StartReplication(), seconds(2));
    await("it is refused", () -> secondManaged.replication().hasDiverged());
  }

  /**
   * The server's first writes in those domains could have been truncated. Server 99 wrote before
   * MPP was installed.
   */
  @Test
  void jumpsInFormerActiveDomainsOnlyOnRepromotion() throws Exception {
    String insert = "; INSERT INTO app.t (v) VALUES (1)";
    first.execute("SET server_id = 99" + insert + "; SET gtid_domain_id = 5" + insert);
    // The state left by a real feed.
    first.execute("SET GLOBAL gtid_slave_pos = '0-99-1,5-99-1'");
    secondManaged.startReplication();
    firstManaged.promote(1);
    first.execute("SET gtid_domain_id = 1" + insert);
    secondManaged.awaitCaughtUpWith(firstManaged);
    fence(firstManaged);
    secondManaged.preparePromotion();
    secondManaged.promote(2);
    assertTrue(second.binlogGtids().endsWith(",1-1-1,5-99-1"), second.binlogGtids());
    fence(secondManaged);
    secondManaged.promote(3);
    assertTrue(second.binlogGtids().matches(".*,1-2-[0-9]{7},5-99-1"), second.binlogGtids());
    firstManaged.assertSucceeds(
        new ServerCommand.StartReplication(
            SemiSyncAckMode.ALWAYS, Optional.of(secondManaged.executedGtids())));
    firstManaged.awaitCaughtUpWith(secondManaged);
    assertEquals(Map.of(), firstManaged.integrity().risks());
  }

  /** Control test that shows the problem the jump prevents. */
  @Test
  void manualPromotionReusesGtidsUndetected() throws Exception {
    long tail = crashWithUnacknowledgedTail();
    first.execute("SET GLOBAL event_scheduler = OFF");
    first.execute("SET GLOBAL read_only = 0");
    while (highestSequenceNumber(first.binlogGtids()) <= tail) {
      first.execute("INSERT INTO app.t (v) VALUES (3)");
    }
    secondManaged.startReplication();
    secondManaged.awaitCaughtUpWith(firstManaged);
    assertEquals(first.binlogGtids(), second.binlogGtids());
    String rows = "app.t WHERE v = 3";
    assertNotEquals(first.countRows(rows), second.countRows(rows), "the same numbers, other rows");
  }

  @Test
  void everyPromotionJumpsPastKnownSequenceNumbers() throws Exception {
    assertEquals("", first.binlogGtids());
    firstManaged.promote(1);
    // One transaction for the jump and one for the canary row.
    assertEquals("0-1-1000002", first.binlogGtids());
    fence(firstManaged);
    firstManaged.promote(1);
    assertEquals("0-1-2000004", first.binlogGtids());
    fence(firstManaged);
    secondManaged.startReplication();
    secondManaged.awaitCaughtUpWith(firstManaged);
    secondManaged.promote(2);
    assertEquals("0-1-2000004,0-2-3000007", second.binlogGtids());
    firstManaged.startReplication();
    firstManaged.awaitCaughtUpWith(secondManaged);
    fence(secondManaged);
    // A server restored from a backup has an empty binary log but a replication position.
    firstManaged.stopReplication();
    first.execute("RESET MASTER");
    first.execute("SET GLOBAL gtid_slave_pos = '0-2-5000000000'");
    firstManaged.promote(3);
    assertEquals("0-1-5001000004", first.binlogGtids());
  }

  /** Sequence numbers restart below those of the replica and would soon collide with them. */
  @Test
  void promotionAfterBinlogResetJumpsPastReplicas() throws Exception {
    firstManaged.promote(1);
    secondManaged.startReplication();
    first.execute("INSERT INTO app.t (v) VALUES (1)");
    secondManaged.awaitCaughtUpWith(firstManaged);
    first.execute("RESET MASTER");
    first.execute("INSERT INTO app.t (v) VALUES (2)");
    fence(firstManaged);
    firstManaged.promote(2);
    assertTrue(
        highestSequenceNumber(first.binlogGtids()) > 1_000_000_000_000L, first.binlogGtids());
    assertFalse(
        firstManaged.executedGtids().contains(secondManaged.executedGtids()), second.binlogGtids());
    fence(firstManaged);
    firstManaged.promote(3);
    assertTrue(highestSequenceNumber(first.binlogGtids()) < 1_000_010_000_000L, "once is enough");
  }

  @Test
  void refusesPromotionWithoutJump() throws Exception {
    second.executeUnlogged("DROP PROCEDURE mpp.advance_gtid; DROP PROCEDURE mpp.promote_server");
    secondManaged.holdDeadManLock();
    secondManaged.assertFails(promoteCommand(1), seconds(10), "prepare");
    assertTrue(secondManaged.facts().isReadOnly());
    assertEquals("", second.binlogGtids());
    secondManaged.close();
    // A session checks for the procedure only until it has seen it once.
    secondManaged = manage(second);
    assertFalse(secondManaged.facts().deadManWorking(), "it shows before it is needed");
    // If semi-sync is still enabled, the jump waits for an ACK too, and the server stays read-only.
    firstManaged.setSemiSyncSource(true);
    firstManaged.holdDeadManLock();
    firstManaged.assertFails(promoteCommand(1), seconds(1), "has not finished");
    assertTrue(firstManaged.facts().isReadOnly());
    firstManaged.setSemiSyncSource(false);
    await("and it opens later", () -> firstManaged.perform(promoteCommand(2), seconds(10)).isOk());
  }

  @Test
  void managerAccountCannotSetSequenceNumbers() throws Exception {
    Statement s = closeLater(first.connectAs(MANAGER)).createStatement();
    var set = assertThrows(SQLException.class, () -> s.execute("SET SESSION gtid_seq_no = 5"));
    assertContains(set.getMessage(), "BINLOG REPLAY");
    s.execute("DO GET_LOCK('mpp_lease', 10)");
    var call =
        assertThrows(
            SQLException.class, () -> s.execute("CALL mpp.advance_gtid('orders', 1, 'site1')"));
    assertContains(call.getMessage(), "denied");
    assertEquals("", first.binlogGtids());
  }
}
