package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.ErrantInspection.Finding;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.LossReport.Verdict;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.Transactions;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.binlog.BinlogArchive;
import dev.mpp.node.admin.rejoin.Divergence;
import dev.mpp.node.admin.rejoin.Rejoin;
import dev.mpp.node.admin.rejoin.RejoinOptions;
import dev.mpp.node.admin.revert.ErrantTransactionInspector;
import dev.mpp.node.admin.revert.ErrantTransactionReverter;
import dev.mpp.node.admin.revert.RevertedRowComparison;
import dev.mpp.node.admin.server.DivergedReplicaCheck;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.admin.server.WaitingHeartbeats;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.node.api.OperatorServer;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.replica.LossReportSupervisor;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.verdict.ServiceVerdictTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a former ACTIVE server that returns with errant transactions. They must be detected and
 * never merged, and then be reverted or removed by a reseed. Results are verified by querying the
 * servers directly.
 */
abstract class DivergenceContract extends RealServerPairTestBase {

  /** Creates a table with every column type and a table without a key. */
  private static final String CREATE_TABLES =
      "CREATE TABLE app.kinds (a TINYINT UNSIGNED, b VARCHAR(20) CHARACTER SET latin1,"
          + " c DECIMAL(20,5), d DATETIME(3), e TIMESTAMP(6) NULL, f DATE, g TIME(2), h YEAR,"
          + " i ENUM('x','y'), j SET('p','q','r'), k BIT(10), l BLOB, m DOUBLE, n BIGINT UNSIGNED,"
          + " o VARCHAR(300) CHARACTER SET utf8mb4, p TEXT, q JSON, r FLOAT, s CHAR(70),"
          + " PRIMARY KEY (a, b)); CREATE TABLE app.nokey (a INT, b VARCHAR(9))";

  private static final String INSERT_ROW =
      "INSERT INTO app.kinds VALUES (%d, 'Grüße', -1234567.5, '2026-03-29 02:30:00.123',"
          + " '2026-10-25 00:30:00.123456', '2026-02-28', '-12:34:56.78', 2026, 'y', 'p,r', 517,"
          + " x'00ff27', 1e-300, 18446744073709551615, 'it''s \\\\ 😀', REPEAT('long', 200),"
          + " '{\"k\": [1, null]}', 1.5, 'pad')";

  /**
   * Creates a schema named like an option, a FLOAT of more than six digits, a system-versioned
   * table and an event that writes.
   */
  private static final String HARD_TO_DUMP =
      "CREATE DATABASE `-d`; CREATE TABLE `-d`.places (north FLOAT) ENGINE = MyISAM;"
          + " INSERT INTO `-d`.places VALUES (19.99), (52.520008);"
          + " CREATE TABLE `-d`.prices (v INT) WITH SYSTEM VERSIONING;"
          + " INSERT INTO `-d`.prices VALUES (1); UPDATE `-d`.prices SET v = 2;"
          + " CREATE TABLE `-d`.ticks (v INT);"
          + " CREATE EVENT `-d`.tick ON SCHEDULE EVERY 1 SECOND DO INSERT INTO `-d`.ticks VALUES (1)";

  private static final String RESEED_REASON = "is not a row change: ALTER TABLE app.t";

  @TempDir private Path dir;
  MppCliFixture mpp;

  /** The GTIDs that the first server has and the second lacks. */
  String expectedErrantGtids;

  /**
   * Promotes the first server and stops replication once the second has caught up, so that the
   * second misses later writes.
   */
  @BeforeEach
  void start() throws Exception {
    startPair(serverOption());
    mpp = new MppCliFixture(dir, first, second);
    firstManaged.promote(1);
    first.execute("INSERT INTO app.t (v) VALUES (1)");
    catchUpSecondAndStopReplication();
  }

  private String serverOption() {
    return byFlavor("--ssl", "--binlog-rows-query-log-events=ON");
  }

  private void catchUpSecondAndStopReplication() throws Exception {
    secondManaged.startReplication();
    secondManaged.awaitCaughtUpWith(firstManaged);
    secondManaged.stopReplication();
  }

  void fenceFirst() {
    firstManaged.fence();
    firstManaged.releaseDeadManLock();
  }

  String errantGtids() throws Exception {
    return firstManaged.executedGtids().formatMissingFrom(secondManaged.executedGtids());
  }

  /**
   * Commits unreplicated transactions on the first server, then promotes the second without them.
   */
  void diverge(String... extraStatements) throws Exception {
    first.execute("INSERT INTO app.t (v) VALUES (100)");
    first.execute("UPDATE app.locks SET v = 101 WHERE id = 1");
    for (String sql : extraStatements) {
      first.execute(sql);
    }
    fenceFirst();
    expectedErrantGtids = errantGtids();
    secondManaged.promote(2);
    // Use a different key. A conflict would stop the SQL thread, and detection must not depend on
    // that.
    second.execute("INSERT INTO app.t (id, v) VALUES (1000, 200)");
  }

  private void assertReplicatesWithSameRows(String... tables) throws Exception {
    second.execute("INSERT INTO app.t (id, v) VALUES (1001, 201)");
    firstManaged.awaitCaughtUpWith(secondManaged);
    assertEquals("", errantGtids());
    for (String table : tables) {
      String sum = "CHECKSUM TABLE app." + table;
      assertEquals(second.queryRows(sum), first.queryRows(sum), table);
    }
  }

  void assertActiveHasNoErrantRows() throws Exception {
    assertEquals(0, second.countRows("app.t WHERE v = 100"));
    assertEquals(0, second.countRows("app.locks WHERE v = 101"));
  }

  @Test
  void detectsDivergenceBeforeReplicationStarts() throws Exception {
    diverge();
    assertFalse(expectedErrantGtids.isEmpty());
    assertEquals(expectedErrantGtids, errantGtids());
    assertFalse(firstManaged.replication().ioThreadStarted(), "it stays stopped");
    assertActiveHasNoErrantRows();
    assertEquals(0, first.countRows("app.t WHERE v = 200"));
  }

  @Test
  void rejoinsServerWithoutErrantTransactions() throws Exception {
    fenceFirst();
    secondManaged.promote(2);
    assertEquals("", errantGtids());
    mpp.run("server", "errant", first.name()).assertExit(0);
    rejoinWithSnapshot(SnapshotFixtures::paused, "1")
        .assertExit(1)
        .assertOutContains("while the service is paused: mpp resume");
    runWithSimulatedNode("rejoin", first.name()).assertExit(0);
    firstManaged.awaitCaughtUpWith(secondManaged);
  }

  @Test
  void requiresConfirmationToDiscardRelayLogTransactions() throws Exception {
    ServerProcess third = startPrepared(3, serverOption());
    ManagedServerFixture thirdManaged = manage(third);
    mpp =
        new MppCliFixture(
            dir,
            MppCliFixture.MANAGED_REPLICATION,
            first.address(),
            second.address(),
            third.address());
    third.configureSource(first);
    thirdManaged.awaitReachable().startReplication();
    thirdManaged.awaitCaughtUpWith(firstManaged);
    third.executeInDialect("STOP SLAVE SQL_THREAD");
    diverge();
    thirdManaged.awaitReceived(firstManaged.executedGtids());
    mpp.runAsRoot("server", "errant", third.name())
        .assertExit(1)
        .assertOutContains("save the relay log");
    mpp.runAsRoot("rejoin", third.name()).assertExit(1).assertErrContains("--discard-errant");
    mpp.runAsRoot("rejoin", third.name(), "--reseed", "--yes")
        .assertExit(1)
        .assertErrContains("--discard-errant");
    mpp.runAsRoot(discardErrantArgs(third, mpp.file("none.sql")))
        .assertExit(1)
        .assertErrContains("not confirmed");
    assertTrue(
        thirdManaged.replication().received().contains(firstManaged.executedGtids()),
        "nothing was done");
    rejoin(third, mpp.file("none.sql"), List.of(thirdManaged)).assertExit(0);
    thirdManaged.awaitCaughtUpWith(secondManaged);
    assertEquals(0, third.countRows("app.t WHERE v = 100"));
    assertUnverifiedDonorRejected(third);
  }

  private void assertUnverifiedDonorRejected(ServerProcess donor) throws Exception {
    FakeNodeControl control = new FakeNodeControl();
    String[] reseedFromWritableArgs =
        MppCliFixture.appendArgs(
            startFakeNode(control),
            withRootAndYes(MppCliFixture.appendArgs(discardErrantArgs(), "--reseed")));
    String[] reseedArgs = MppCliFixture.appendArgs(reseedFromWritableArgs, "--donor", donor.name());
    mpp.run(reseedArgs).assertExit(1).assertErrContains("cannot currently be polled by MPP");
    var held = SnapshotFixtures.reseedingServer(donor.address());
    control.snapshot = SnapshotFixtures.snapshot(List.of(held), false);
    mpp.run(reseedArgs).assertExit(1).assertErrContains("was taken out of service by an operator");
    var filtered =
        held.facts()
            .map(
                f ->
                    f.withIntegrity(
                        f.integrity().withRisk(ConsistencyRisk.SKIPPED_CHANGES, "a filter")));
    var atRisk = held.withOverride(Optional.empty()).withFacts(filtered);
    control.snapshot = SnapshotFixtures.snapshot(List.of(atRisk), false);
    mpp.run(reseedArgs)
        .assertExit(1)
        .assertErrContains(
            "may not have applied every replicated transaction unchanged (a filter)");
    var unpolled =
        held.withOverride(Optional.empty()).withPollFailure(Optional.of(PollFailure.TLS));
    control.snapshot = SnapshotFixtures.snapshot(List.of(unpolled), false);
    mpp.run(reseedArgs).assertExit(1).assertErrContains("cannot currently be polled by MPP");
    control.snapshot =
        SnapshotFixtures.snapshot(
            List.of(SnapshotFixtures.reseedingServer(second.address())), false);
    mpp.run(reseedFromWritableArgs)
        .assertExit(1)
        .assertErrContains(second.name() + " was taken out of service by an operator");
    assertEquals(List.of(), control.submittedEvents, "nothing was done");
  }

  @Test
  void refusesDiscardWhenWritableServerIsNotActive() throws Exception {
    diverge();
    FakeNodeControl control = new FakeNodeControl();
    String[] rejoin =
        MppCliFixture.appendArgs(startFakeNode(control), withRootAndYes(discardErrantArgs()));
    control.snapshot =
        SnapshotFixtures.snapshot(
            List.of(SnapshotFixtures.reseedingServer(second.address())), false);
    mpp.run(rejoin)
        .assertExit(1)
        .assertErrContains(second.name() + " is writable, but not the ACTIVE");
    assertEquals(1, first.countRows("app.t WHERE v = 100"));
  }

  @Test
  void errantFlushNeedsNoReseed() throws Exception {
    fenceFirst();
    first.execute("FLUSH TABLES");
    secondManaged.promote(2);
    String serverName = first.name();
    mpp.runAsRoot("rejoin", serverName, "--wait", "1", "--yes")
        .assertOutContains("FLUSH TABLES", "no reseed is needed");
    assertFalse(
        HarmlessErrantTransactions.isHarmless(
            "/* web */ INSERT INTO t VALUES ('/* do */ flush it')"));
    mpp.runAsRoot("server", "errant", serverName).assertExit(0);
    rejoinWithSnapshot(s -> ServiceVerdictTest.observed("", s), "30")
        .assertExit(0)
        .assertOutContains("MPP is in observe mode");
    firstManaged.awaitCaughtUpWith(secondManaged);
  }

  @Test
  void memoryTableTruncationNeedsNoReseed() throws Exception {
    first.executeUnlogged("CREATE TABLE app.cart (id INT PRIMARY KEY) ENGINE = MEMORY");
    fenceFirst();
    secondManaged.promote(2);
    first.restart();
    assertEquals(0, first.countRows("app.cart"));
    if (mariaDb) {
      mpp.runAsRoot("rejoin", first.name())
          .assertExit(1)
          .assertOutContains("All binary logs")
          .assertErrContains("not confirmed");
    }
    mpp.runAsRoot("rejoin", first.name(), "--wait", "1", "--yes")
        .assertOutContains("TRUNCATE", "no reseed is needed");
    String forged = "TRUNCATE TABLE `app`.`t` /* generated by server for memory table */";
    assertFalse(
        HarmlessErrantTransactions.areAllHarmless(
            closeLater(first.connectAsRoot()), List.of(forged)));
    mpp.runAsRoot("server", "errant", first.name()).assertExit(0);
  }

  /** Simulates an ACTIVE server restored from a backup, which has the row but not its GTID. */
  @Test
  void acceptsSameRowsOptionForPurgedTransactions() throws Exception {
    String row = "INSERT INTO app.t (id, v) VALUES (900, 9)";
    first.execute(byFlavor("SET server_id = 5;", "") + row);
    fenceFirst();
    secondManaged.promote(2);
    second.executeUnlogged(row);
    mpp.runAsRoot("rejoin", first.name()).assertExit(1).assertErrContains("--same-rows");
    String[] rejoin =
        MppCliFixture.appendArgs(
            startFakeNode(new FakeNodeControl()), "rejoin", first.name(), "--same-rows");
    mpp.run(withRootAndYes(rejoin))
        .assertExit(1)
        .assertErrContains("does not apply to recent errant transactions");
    BackupFixture.purgeBinaryLogs(first);
    mpp.runAsRoot(rejoin).assertExit(1).assertErrContains("not confirmed");
    assertNotEquals("", errantGtids());
    runWithSimulatedNode(withRootAndYes(rejoin)).assertExit(0);
    assertReplicatesWithSameRows("t");
  }

  private CliResult rejoinWithSnapshot(UnaryOperator<NodeSnapshot> snapshotChange, String seconds)
      throws Exception {
    FakeNodeControl control = new FakeNodeControl();
    String[] rejoin =
        MppCliFixture.appendArgs(startFakeNode(control), "rejoin", first.name(), "--wait", seconds);
    var name = new ServiceName("mysql.eraser.test");
    control.snapshot =
        SnapshotFixtures.withServiceChanges(
            snapshotChange.apply(control.snapshot), service -> service.withName(name));
    return mpp.run(rejoin);
  }

  @Test
  void exportsExactlyTheErrantTransactions() throws Exception {
    diverge();
    String serverName = first.name();
    Path file = mpp.file("errant.sql");
    mpp.run("server", "errant", serverName, "--out", file.toString())
        .assertExit(1)
        .assertOutContains(expectedErrantGtids)
        .assertErrContains("--out " + file + " --admin root");
    assertFalse(Files.exists(file), "a file without them is worse than none");
    CliResult listed =
        mpp.runAsRoot("server", "errant", serverName, "--out", file.toString()).assertExit(1);
    assertEquals("", listed.err());
    listed.assertOutContains("2 written to");
    String text = Files.readString(file);
    assertContains(
        text, "INSERT INTO app.t (v) VALUES (100);", "UPDATE app.locks SET v = 101 WHERE id = 1;");
    assertTrue(
        text.matches("(?s).*UPDATE `app`.`locks` \\(id=1, v=\\d+\\) -> \\(v=101\\)\n.*"), text);
    assertFalse(text.contains("VALUES (1);"), "only the errant ones\n" + text);
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    mpp.runAsRoot("server", "errant", serverName, "--out", file.toString())
        .assertExit(1)
        .assertErrContains("exists");
    assertEquals(text, Files.readString(file));
    mpp.run("rejoin", serverName).assertExit(1).assertErrContains("--discard-errant");
  }

  @Test
  void savesRawEventsWhenRowsCannotBeFormatted() throws Exception {
    first.execute(
        byFlavor("SET GLOBAL log_bin_compress = 1, GLOBAL log_bin_compress_min_len = 10", "DO 0"));
    diverge(
        "CREATE TABLE app.only_here (id INT PRIMARY KEY, v LONGTEXT)",
        byFlavor("SET GLOBAL log_bin_compress = 0", "DO 0"),
        "INSERT INTO app.only_here VALUES (1, REPEAT('x', 9000000))",
        "SET binlog_row_image = MINIMAL; UPDATE app.locks SET v = 0x61626364 WHERE id = 1");
    Path file = mpp.file("errant.sql");
    mpp.runAsRoot("server", "errant", first.name(), "--out", file.toString())
        .assertOutContains(file + ".binlog");
    assertContains(
        Files.readString(file), "CREATE TABLE app.only_here", "Some rows may be missing");
    Path events = mpp.file("errant.sql.binlog");
    assertContains(Files.readString(events, StandardCharsets.ISO_8859_1), "dcba");
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(events)));
  }

  @Test
  void refusesNonInteractiveDiscardOfPurgedTransactions() throws Exception {
    diverge();
    BackupFixture.purgeBinaryLogs(first);
    String[] rejoin =
        MppCliFixture.appendArgs(startFakeNode(new FakeNodeControl()), discardErrantArgs());
    for (String[] args : List.of(rejoin, MppCliFixture.appendArgs(rejoin, "--reseed"))) {
      mpp.run(withRootAndYes(args))
          .assertExit(1)
          .assertOutContains("INCOMPLETE")
          .assertErrContains("add --allow-incomplete-export");
    }
    mpp.runAsRoot(rejoin).assertExit(1).assertOutContains("it lacks will be lost");
    // With the waiver, the next question is the one about the reseed.
    mpp.runAsRoot(MppCliFixture.appendArgs(rejoin, "--allow-incomplete-export"))
        .assertExit(1)
        .assertNeverPrints("it lacks will be lost")
        .assertOutContains("Reseeding will replace all data");
    assertEquals(expectedErrantGtids, errantGtids(), "nothing was done");
  }

  @Test
  void revertsErrantTransactionsAndResumesReplication() throws Exception {
    first.execute(CREATE_TABLES);
    for (int id : List.of(1, 2, 3, 200, 254)) {
      first.execute(INSERT_ROW.formatted(id));
    }
    first.execute("INSERT INTO app.nokey VALUES (1, 'a'), (1, 'a'), (2, NULL)");
    // On MySQL this table has two invisible columns, one of which is its primary key.
    first.execute(
        byFlavor("", "SET sql_generate_invisible_primary_key = 1;")
            + "CREATE TABLE app.hidden (a BIGINT, b BIGINT /*!80030, KEY ((a + 1))*/);"
            + "INSERT INTO app.hidden VALUES (100, 200), (101, 201)");
    catchUpSecondAndStopReplication();
    diverge(
        "DELETE FROM app.hidden WHERE a = 100",
        "UPDATE app.kinds SET a = a + 1, o = CONCAT(o, b), k = 0, q = NULL ORDER BY a DESC",
        "DELETE FROM app.kinds WHERE a IN (3, 201)",
        INSERT_ROW.formatted(77),
        "BEGIN; UPDATE app.nokey SET b = 'c'; DELETE FROM app.nokey WHERE a = 2; COMMIT");
    mpp.runAsRoot(discardErrantArgs())
        .assertExit(1)
        .assertOutContains("All binary logs")
        .assertErrContains("not confirmed");
    assertFalse(Files.exists(mpp.file("discarded.sql")));
    assertEquals(expectedErrantGtids, errantGtids(), "nothing was done");

    CliResult result =
        runWithSimulatedNode(withRootAndYes(discardErrantArgs()))
            .assertExit(0)
            .assertOutContains("errant transactions reverted", "recovery finds the same history");
    assertFalse(Files.exists(mpp.file("data/a/binlog-archive")));
    assertTrue(result.out().matches("(?s).*compared with .*: all \\d\\d checked rows match.*"));
    assertContains(
        Files.readString(mpp.file("discarded.sql")),
        "VALUES (100);",
        "d='2026-03-29 02:30:00.1230', e='2026-10-25 00:30:00.123456', f='2026-02-28', g='-12:34:56.78', h=2026",
        "k=517");
    assertReplicatesWithSameRows("t", "locks", "kinds", "nokey", "hidden");
    assertTrue(first.isReadOnly());
    assertActiveHasNoErrantRows();
  }

  /** The archive has an event that needs two packets, and ends with errant transactions. */
  @Test
  void backupIsRecoverableWhenActiveLogsStartLater() throws Exception {
    first.execute("SET GLOBAL max_allowed_packet = 67108864");
    second.execute("SET GLOBAL max_allowed_packet = 67108864");
    var backup = new BackupFixture(dir, first);
    first.execute("CREATE TABLE app.big (id INT PRIMARY KEY, v LONGBLOB)");
    first.execute("INSERT INTO app.big VALUES (1, REPEAT('x', 17000000))");
    first.execute("FLUSH LOCAL BINARY LOGS");
    first.execute("UPDATE app.locks SET v = v + 1");
    catchUpSecondAndStopReplication();
    BackupFixture.purgeBinaryLogs(second);
    first.execute("INSERT INTO app.t (v) VALUES (2)");
    catchUpSecondAndStopReplication();
    diverge();
    String[] rejoin = withRootAndYes(discardErrantArgs());
    mpp.run(MppCliFixture.appendArgs(rejoin, "--archive-dir", dir + "/missing/archive"))
        .assertExit(1)
        .assertErrContains("must be archived", "--no-archive");
    assertEquals(expectedErrantGtids, errantGtids(), "nothing was done");
    assertEquals(1, first.countRows("app.t WHERE v = 100"));

    runWithSimulatedNode(rejoin).assertExit(0).assertOutContains("start later", "binlog-archive");
    assertReplicatesWithSameRows("t", "locks");
    backup.assertRecovers(
        Optional.of(BackupFixture.onlyEntryOf(mpp.file("data/a/binlog-archive"))),
        second,
        "t",
        "locks",
        "big");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void backupIsRecoverableAfterUnattendedRejoin(boolean activeLogsStartLater) throws Exception {
    var backup = new BackupFixture(dir, first);
    first.execute("UPDATE app.locks SET v = v + 1");
    catchUpSecondAndStopReplication();
    if (activeLogsStartLater) {
      BackupFixture.purgeBinaryLogs(second);
    }
    diverge();
    rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED);

    Path archive = dir.resolve("binlog-archive");
    assertEquals(activeLogsStartLater, Files.exists(archive));
    backup.assertRecovers(
        activeLogsStartLater ? Optional.of(BackupFixture.onlyEntryOf(archive)) : Optional.empty(),
        second,
        "t",
        "locks");
  }

  /** A restored MariaDB server does not record that its binary logs lack the earlier history. */
  @Test
  void archiveIsNeededAfterRestoreOfActiveServerAndCanBeWaived() throws Exception {
    if (mariaDb) {
      second.execute("RESET MASTER");
    } else {
      BackupFixture.purgeBinaryLogs(second);
    }
    first.execute("INSERT INTO app.t (v) VALUES (2)");
    catchUpSecondAndStopReplication();
    diverge();
    runWithSimulatedNode(
            MppCliFixture.appendArgs(withRootAndYes(discardErrantArgs()), "--no-archive"))
        .assertExit(0)
        .assertOutContains("without an archive of binlog.", "take a new backup");
    assertFalse(Files.exists(mpp.file("data/a/binlog-archive")));
  }

  @Test
  void reseedArchivesWhatIsReadableWhenActiveLogsExpireSooner() throws Exception {
    first.execute("SET GLOBAL binlog_expire_logs_seconds = 864000");
    second.execute("SET GLOBAL binlog_expire_logs_seconds = 86400");
    String lost = first.queryRows("SHOW BINARY LOGS").getLast().get("Log_name");
    first.execute("FLUSH LOCAL BINARY LOGS");
    first.execute("INSERT INTO app.t (v) VALUES (2)");
    String readable = first.queryRows("SHOW BINARY LOGS").getLast().get("Log_name");
    catchUpSecondAndStopReplication();
    Files.delete(Path.of(first.queryValue("SELECT @@datadir"), lost));
    diverge();
    runWithSimulatedNode(reseedArgs(first))
        .assertExit(0)
        .assertOutContains("expire sooner", "kept for up to 10 days", "DAMAGED on the server");
    Path archived = BackupFixture.onlyEntryOf(mpp.file("data/a/binlog-archive"));
    String events = Files.readString(archived.resolve(readable), StandardCharsets.ISO_8859_1);
    assertContains(events, "VALUES (2)");
    assertFalse(events.contains("VALUES (100)"), "the discarded transactions are omitted");
    assertContains(Files.readString(archived.resolve("CONTENTS")), "Z " + readable);
  }

  /** Asserts that the ACTIVE server has used up GTIDs, which are ranges as MPP prints them. */
  private void assertReserved(String gtids) throws Exception {
    if (!mariaDb) {
      assertTrue(secondManaged.executedGtids().contains(GtidSet.parse(gtids)), gtids);
      return;
    }
    String position = second.queryValue("SELECT @@gtid_binlog_pos");
    for (String range : gtids.split(", ?")) {
      String[] numbers = range.split("\\D+");
      Matcher last = Pattern.compile("\\b" + numbers[0] + "-\\d+-(\\d+)").matcher(position);
      assertTrue(
          last.find()
              && Long.parseLong(last.group(1)) > Long.parseLong(numbers[numbers.length - 1]),
          range + " at " + position);
    }
  }

  /** A MariaDB promotion skips only a million numbers, and only in the default domain. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reservesGtidsAndWarnsAboutExternalReplicaThatHasTheRows(boolean reseeds) throws Exception {
    ServerProcess external = startPrepared(3, serverOption());
    ServerProcess.trustServers(dir, List.of(external.address()));
    external.configureSource(first);
    external.executeInDialect("START SLAVE");
    Path config = mpp.file("mpp.yml");
    Files.writeString(
        config,
        Files.readString(config)
                .replace(
                    "pool: \"name:pool_b",
                    "external-replicas: [\"%s\"], pool: \"name:pool_b".formatted(external.name()))
            + "hooks: [{when: archive-binary-logs, command: [/usr/bin/touch, %s]}]\n"
                .formatted(mpp.file("hook-ran")));
    String insert = "INSERT INTO app.t (v) VALUES (102)";
    diverge(
        byFlavor("SET gtid_domain_id = 7; ", "") + insert,
        byFlavor("SET gtid_seq_no = 5000000; ", "") + insert);
    await("the replica has the rows", () -> external.countRows("app.t WHERE v = 102") == 2);
    external.executeInDialect("STOP SLAVE"); // The node stops a replica with errant transactions.

    runWithSimulatedNode(
            reseeds
                ? reseedArgs(first)
                : MppCliFixture.appendArgs(
                    startFakeNode(new FakeNodeControl()), withRootAndYes(discardErrantArgs())))
        .assertExit(0)
        .assertOutContains("external replica " + external + " has discarded transactions");
    assertTrue(Files.exists(mpp.file("hook-ran")));
    assertReserved(expectedErrantGtids);
    assertReplicatesWithSameRows("t", "locks");
  }

  @Test
  void reseedReservesNothingWhileAnotherServerHasTheRows() throws Exception {
    assumeTrue(!mariaDb, "the other server still looks errant after a skip on MariaDB");
    ServerProcess third = startPrepared(3, serverOption());
    ManagedServerFixture thirdManaged = manage(third);
    mpp =
        new MppCliFixture(
            dir,
            MppCliFixture.MANAGED_REPLICATION,
            first.address(),
            second.address(),
            third.address());
    third.configureSource(first);
    thirdManaged.awaitReachable().startReplication();
    diverge();
    thirdManaged.awaitCaughtUpWith(firstManaged);

    runWithSimulatedNode(MppCliFixture.appendArgs(reseedArgs(first), "--donor", second.name()))
        .assertExit(1)
        .assertOutContains(third + " also has these transactions");
    assertEquals(0, first.countRows("app.t WHERE v = 100"));
    await("the reseeded server keeps the GTIDs", () -> errantGtids().equals(expectedErrantGtids));

    rejoin(third, mpp.file("third.sql"), List.of(firstManaged, thirdManaged)).assertExit(0);
    assertReserved(expectedErrantGtids);
    assertEquals(0, third.countRows("app.t WHERE v = 100"));
    assertReplicatesWithSameRows("t", "locks");
  }

  private String[] reseedArgs(ServerProcess server) throws Exception {
    Path out = mpp.file(server.address().port() + "-" + System.nanoTime() + ".sql");
    return MppCliFixture.appendArgs(
        MppCliFixture.appendArgs(
            startFakeNode(new FakeNodeControl()), withRootAndYes(discardErrantArgs(server, out))),
        "--reseed");
  }

  /**
   * The former ACTIVE server has five errant transactions. Its replica has applied three and
   * received the rest, and a chained replica is still connected to that replica.
   */
  @Test
  void revertsErrantTransactionsOnReplicas() throws Exception {
    ServerProcess directReplica = startPrepared(3, serverOption());
    ServerProcess chained = startPrepared(4, serverOption());
    ManagedServerFixture thirdManaged = manage(directReplica);
    ManagedServerFixture fourthManaged = manage(chained);
    mpp =
        new MppCliFixture(
            dir,
            MppCliFixture.MANAGED_REPLICATION,
            first.address(),
            second.address(),
            directReplica.address(),
            chained.address());
    directReplica.configureSource(first);
    chained.configureSource(directReplica);
    thirdManaged.awaitReachable().startReplication();
    fourthManaged.awaitReachable().startReplication();
    first.execute("DELETE FROM app.locks WHERE id = 2");
    first.execute("UPDATE app.locks SET v = 7");
    first.execute("INSERT INTO app.t (v) VALUES (99)");
    fourthManaged.awaitCaughtUpWith(firstManaged);
    directReplica.executeInDialect("STOP SLAVE SQL_THREAD");
    diverge();
    thirdManaged.awaitReceived(firstManaged.executedGtids());

    List<ServerProcess> all = List.of(directReplica, first, chained);
    List<ManagedServerFixture> managed = List.of(thirdManaged, firstManaged, fourthManaged);
    for (ServerProcess server : all) {
      Path file = mpp.file(server.address().port() + ".sql");
      CliResult result =
          rejoin(server, file, managed)
              .assertNeverPrints("copy")
              .assertNeverPrints("must be reseeded")
              .assertNeverPrints("after the reseed");
      String output = result.out() + result.err();
      assertContains(output, "errant transactions reverted");
      assertTrue(Files.readString(file).contains("DELETE FROM `app`.`locks` (id=2, v=0)"));
      // On MySQL, no server resumes replication until all have reverted the transactions.
      boolean waits = !mariaDb && server != chained;
      assertEquals(waits ? 1 : 0, result.exitCode(), output);
      assertEquals(waits, output.contains(chained + " also has these transactions"), output);
      // Repeating the command needs no reseed, although the transactions are no longer in the
      // binary log.
      if (waits) {
        rejoin(server, file, managed)
            .assertExit(1)
            .assertOutContains(chained + " also has these transactions");
      }
      assertEquals(
          waits,
          !secondManaged
              .executedGtids()
              .contains(managed.get(all.indexOf(server)).executedGtids()));
    }
    second.execute("INSERT INTO app.t (id, v) VALUES (1001, 201)");
    for (ServerProcess server : all) {
      rejoin(server, mpp.file("none.sql"), managed).assertExit(0);
      managed.get(all.indexOf(server)).awaitCaughtUpWith(secondManaged);
      for (String sum : List.of("SUM(id * v) FROM app.t", "SUM(id * (v + 1)) FROM app.locks")) {
        assertEquals(second.queryValue("SELECT " + sum), server.queryValue("SELECT " + sum), sum);
      }
    }
    assertEquals(3, second.countRows("app.locks WHERE v = 0"));
  }

  private CliResult rejoin(ServerProcess server, Path out, List<ManagedServerFixture> managed)
      throws Exception {
    return runWithSimulatedNode(managed, withRootAndYes(discardErrantArgs(server, out)));
  }

  /**
   * On a former ACTIVE server, MPP kills the idle sessions of accounts with write privileges three
   * times.
   */
  @Test
  void retriesRevertStepWhenSessionIsKilled() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    String answer =
        FenceRetry.runWithRetry(
            () -> ServerSession.open(first.address(), MANAGER, DEFAULT_TIMEOUT),
            session -> {
              if (attempts.incrementAndGet() == 1) {
                first.execute(
                    "KILL " + Rows.queryValue(session.connection(), "SELECT CONNECTION_ID()"));
              }
              return session.query(c -> Rows.queryValue(c, "SELECT 7"));
            });
    assertEquals("7 2", answer + " " + attempts);
  }

  @Test
  void revertsNothingWhenRowDiffersFromBinlog() throws Exception {
    diverge("INSERT INTO app.t (v) VALUES (102)");
    first.executeLocally("DELETE FROM app.t WHERE v = 100");
    mpp.run(withRootAndYes(discardErrantArgs()))
        .assertExit(1)
        .assertOutContains("nothing was reverted")
        .assertErrContains("requires --reseed");
    assertEquals(1, first.countRows("app.t WHERE v = 102"));
    assertEquals("101", first.queryValue("SELECT v FROM app.locks WHERE id = 1"));
    assertEquals(expectedErrantGtids, errantGtids());

    // The first export is neither replaced nor an obstacle.
    Files.writeString(mpp.file("discarded.sql"), "reviewed");
    mpp.run(withRootAndYes(discardErrantArgs())).assertOutContains("discarded-2.sql");
    assertEquals("reviewed", Files.readString(mpp.file("discarded.sql")));
    assertContains(Files.readString(mpp.file("discarded-2.sql")), "VALUES (102)");
  }

  /** Runs the commands of the Action line, before and after an automatic rejoin was refused. */
  @ParameterizedTest
  @EnumSource(names = {"ERRANT_TRANSACTIONS", "AUTO_REJOIN_REFUSED"})
  void printedCommandRepairsServerWhoseRevertIsRolledBack(FaultCode code) throws Exception {
    diverge("INSERT INTO app.t (v) VALUES (102)");
    first.executeLocally("DELETE FROM app.t WHERE v = 100");
    Path earlier = Files.writeString(mpp.file("discarded.sql.binlog"), "earlier incident");
    String remedy = code.remedyFor(new SiteId("a"), first.address()).toString();
    String[] command =
        (remedy.substring(remedy.indexOf("rejoin ")) + " --admin-password-file " + mpp.file("root"))
            .replace("discarded.sql", mpp.file("discarded.sql").toString())
            .split(" ");
    String[] args = MppCliFixture.appendArgs(startFakeNode(new FakeNodeControl()), command);

    runWithSimulatedNode(
            List.of(firstManaged), () -> mpp.runWithInput((first.name() + "\n").repeat(2), args))
        .assertExit(0);

    assertReplicatesWithSameRows("t", "locks");
    assertEquals("earlier incident", Files.readString(earlier));
    assertContains(Files.readString(mpp.file("discarded-2.sql")), "VALUES (102)");
    assertFalse(Files.exists(mpp.file("discarded-3.sql")));
  }

  @Test
  void reseedsWhenTransactionsCannotBeReverted() throws Exception {
    first.execute(
        "CREATE DATABASE shop_schema; CREATE TABLE shop_schema.t (id INT PRIMARY KEY);"
            + " INSERT INTO shop_schema.t VALUES (1);"
            + " CREATE FUNCTION app.seven() RETURNS INT DETERMINISTIC RETURN 7;"
            + " CREATE VIEW app.sevens AS SELECT app.seven() AS v");
    catchUpSecondAndStopReplication();
    diverge(
        "ALTER TABLE app.t ADD COLUMN w INT",
        "CREATE TABLE app.packed (v TEXT /*M! COMPRESSED*/); INSERT INTO app.packed VALUES ('x')",
        "CREATE DATABASE elsewhere",
        "INSERT INTO shop_schema.t VALUES (2)",
        prepareXaSql("X'00275cff','b''c',7", "shop_schema.t VALUES (3)"));
    FakeNodeControl control = new FakeNodeControl();
    String[] nodeArgs = startFakeNode(control);
    ServerOverride zeroWeight = ServerOverride.parse("weight", "0");
    var held = SnapshotFixtures.reseedingServer(first.address());
    var spare =
        held.withOverride(
            held.override()
                .map(
                    o ->
                        new dev.mpp.core.model.SiteView.OverrideView(
                            o.settings().mergedWith(zeroWeight),
                            held.lastWallMillis() + 60_000,
                            o.requestedBy(),
                            o.reason(),
                            o.holdPurpose())));
    control.snapshot = SnapshotFixtures.snapshot(List.of(spare), false);
    // MariaDB's tools open their own sessions, whose packet limit may be lower than the server's.
    first.execute("SET GLOBAL max_allowed_packet = 67108864");
    second.execute("SET GLOBAL max_allowed_packet = 67108864");
    second.execute("CREATE TABLE app.big (v LONGBLOB)");
    second.execute("INSERT INTO app.big VALUES (REPEAT('x', 26000000))");
    mpp.runAsRoot(MppCliFixture.appendArgs(nodeArgs, discardErrantArgs()))
        .assertExit(1)
        .assertOutContains("binary logs are deleted", "NO FAILOVER")
        .assertErrContains("not confirmed");
    control.submittedEvents.clear();
    String[] rejoin = MppCliFixture.appendArgs(nodeArgs, withRootAndYes(discardErrantArgs()));
    if (mariaDb) {
      second.execute(HARD_TO_DUMP);
      Files.createDirectories(Path.of(second.queryValue("SELECT @@datadir"), "lost+found"));
      second.execute("SET GLOBAL sql_select_limit = 1000");
      mpp.run(rejoin)
          .assertExit(1)
          .assertErrContains("SET GLOBAL sql_select_limit = DEFAULT on it");
      second.execute("SET GLOBAL sql_select_limit = DEFAULT");
      second.execute(prepareXaSql("'open'", "shop_schema.t VALUES (4)"));
      mpp.run(rejoin).assertExit(1).assertErrContains("omits prepared XA transactions ('open')");
      second.execute("XA ROLLBACK 'open'");
      assertEquals(expectedErrantGtids, errantGtids(), "nothing was done");
      control.submittedEvents.clear();
      // Make the reseed fail after it has dropped much of the data, then repeat it.
      first.execute("SET GLOBAL max_session_mem_used = 40000000");
      mpp.run(rejoin)
          .assertExit(1)
          .assertOutContains(RESEED_REASON)
          .assertErrContains("run the command again with --reseed");
      first.execute("SET GLOBAL max_session_mem_used = DEFAULT");
      // These settings must not stop the reseed, although the donor has a larger row and tables
      // without a key.
      first.execute(
          "SET GLOBAL max_allowed_packet = 1048576, GLOBAL innodb_force_primary_key = ON");
      // A restart may leave the server writable, and MPP cannot fence it now.
      first.execute("SET GLOBAL read_only = 0");
      String[] retryArgs = MppCliFixture.appendArgs(rejoin, "--reseed");
      FutureTask<CliResult> concurrentRejoin = new FutureTask<>(() -> mpp.run(retryArgs));
      try (Connection reader = first.connectAsRoot()) {
        Rows.query(
            reader,
            "SET sql_log_bin = 0; CREATE DATABASE waits; CREATE TABLE waits.t (v SERIAL PRIMARY KEY)");
        Rows.query(reader, "LOCK TABLES waits.t READ");
        Thread.startVirtualThread(concurrentRejoin);
        await(
            "it drops the old data", () -> first.countSessions("state LIKE '%metadata lock'") == 1);
        mpp.run(retryArgs)
            .assertExit(1)
            .assertErrContains("another mpp rejoin or mpp server add is running");
        second.execute(prepareXaSql("'late'", "shop_schema.t VALUES (4)"));
      }
      concurrentRejoin
          .get()
          .assertExit(1)
          .assertOutContains("is read-only now")
          .assertErrContains("omits prepared XA transactions ('late')");
      second.execute("XA ROLLBACK 'late'");
      runWithSimulatedNode(retryArgs).assertExit(0);
    } else {
      runWithSimulatedNode(rejoin).assertExit(0).assertOutContains(RESEED_REASON);
    }
    assertEquals(1, first.countRows("app.big"));
    if (mariaDb) {
      assertEquals("1", first.queryValue("SELECT @@automatic_sp_privileges"));
      assertEquals("67108864", first.queryValue("SELECT @@max_allowed_packet"));
      assertEquals(2, first.countRows("`-d`.prices FOR SYSTEM_TIME ALL"));
      assertEquals(
          1, first.countRows("mysql.event WHERE db = '-d' AND status = 'SLAVESIDE_DISABLED'"));
    }
    assertInstanceOf(SiteEvent.DryRun.class, control.submittedEvents.getFirst());
    var override =
        assertInstanceOf(SiteEvent.OperatorOverride.class, control.submittedEvents.get(1));
    assertContains(override.reason(), "discards " + expectedErrantGtids);
    var restoredOverride = (SiteEvent.OperatorOverride) control.submittedEvents.getLast();
    assertEquals(zeroWeight, restoredOverride.override());
    assertEquals(60_000_000_000L, restoredOverride.durationNanos());
    var recover =
        assertInstanceOf(
            SiteEvent.OperatorRecover.class, control.submittedEvents.reversed().get(1));
    assertTrue(
        recover.declaration() == DataDeclaration.RESEEDED && !recover.force(), recover::toString);
    assertReplicatesWithSameRows("t", "locks");
    assertEquals("", first.queryValue("SHOW DATABASES LIKE 'elsewhere'"));
    assertEquals(1, first.countRows("shop_schema.t"));
    assertEquals("7", first.queryValue("SELECT v FROM app.sevens"));
    assertTrue(firstManaged.facts().isReadOnly());
    // The dead-man switch counts as present once it has been seen to run, which it does every
    // second.
    await("the dead-man came with the data", () -> firstManaged.facts().deadManWorking());
    assertReserved(expectedErrantGtids);

    assertActiveHasNoErrantRows();
  }

  @Test
  void revertsParentRowsUnlessForeignKeyActionMayHaveRun() throws Exception {
    first.execute(
        "CREATE TABLE app.parent (v INT, id VARCHAR(9) PRIMARY KEY);"
            + " CREATE TABLE app.child (id INT PRIMARY KEY, parent VARCHAR(9), FOREIGN KEY (parent)"
            + " REFERENCES app.parent (ID) ON DELETE CASCADE ON UPDATE CASCADE);"
            + " INSERT INTO app.parent VALUES (0, 'a'), (0, 'b'), (0, 'c'), (0, 'd');"
            + " INSERT INTO app.child VALUES (1, 'a'), (2, 'b'), (3, 'c'), (4, 'd')");
    for (String cascading :
        List.of(
            "UPDATE app.parent SET v = 1, id = IF(id = 'b', 'B', id)",
            "DELETE FROM app.parent WHERE id = 'c'",
            "REPLACE INTO app.parent VALUES (2, 'd')")) {
      catchUpSecondAndStopReplication();
      first.execute(cascading);
      assertContains(planRevert().revertBlocker().orElse(cascading), "foreign keys");
    }
    catchUpSecondAndStopReplication();
    diverge("UPDATE app.parent SET v = v + 1", "DELETE FROM app.child WHERE id = 1");
    rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED);
    for (String table : List.of("parent", "child")) {
      String rows = "SELECT * FROM app." + table + " ORDER BY id";
      assertEquals(second.queryRows(rows), first.queryRows(rows));
    }
  }

  @Test
  void refusesRevertThatWouldComputeValuesInAnotherTimeZone() throws Exception {
    List<String> unsafe =
        List.of(
            "g DATE AS (DATE(ts)) STORED",
            "g DATE AS (DATE(TS)) VIRTUAL, KEY (g)",
            "c TIMESTAMP AS (ts) VIRTUAL, g INT AS (HOUR(c)) STORED",
            "g TIMESTAMP AS (dt) STORED",
            "`é``t` TIMESTAMP NULL, g DATE AS (DATE(`é``t`)) STORED",
            byFlavor(
                "g INT AS (UNIX_TIMESTAMP(dt)) STORED", "g DATE AS (FROM_UNIXTIME(id)) STORED"),
            byFlavor("b BLOB, UNIQUE (ts, b)", "KEY ((DATE(ts)))"));
    String create = "CREATE TABLE app.%s (id INT, ts TIMESTAMP NULL, dt DATETIME, %s)";
    String insert =
        "SET time_zone = '+05:30'; INSERT INTO app.%s (id, ts, dt) VALUES (1, '2026-01-02 01:00', '2026-01-02 01:00')";
    for (int i = 0; i < unsafe.size(); i++) {
      first.execute(create.formatted("z" + i, unsafe.get(i)));
      catchUpSecondAndStopReplication();
      first.execute(insert.formatted("z" + i));
      assertContains(planRevert().revertBlocker().orElse(unsafe.get(i)), "time zone", "z" + i);
    }
    first.execute(
        create.formatted(
                "safe",
                "j JSON, g DATE AS (DATE(dt)) STORED, k TEXT AS (JSON_EXTRACT(j, '$.ts')), KEY (ts)")
            + " PARTITION BY RANGE (UNIX_TIMESTAMP(ts)) (PARTITION p VALUES LESS THAN MAXVALUE)");
    catchUpSecondAndStopReplication();
    first.execute(insert.formatted("safe"));
    assertEquals(Optional.empty(), planRevert().revertBlocker());

    diverge("DELETE FROM app.z0");
    assertRevertRefused("the generated column g of `app`.`z0` depends on the session time zone");
  }

  @Test
  void refusesRevertThatCouldRunTriggers() throws Exception {
    assumeTrue(mariaDb, "MySQL runs no triggers for row events");
    first.execute(
        "CREATE TABLE app.audit (v INT); CREATE TRIGGER app.g AFTER DELETE ON app.t"
            + " FOR EACH ROW INSERT INTO app.audit VALUES (OLD.v)");
    catchUpSecondAndStopReplication();
    diverge();
    ErrantTransactionReverter earlierPlan = planRevert();
    assertEquals(Optional.empty(), earlierPlan.revertBlocker());
    for (String mode : List.of("YES", "LOGGING", "ENFORCE")) {
      first.execute("SET GLOBAL slave_run_triggers_for_rbr = " + mode);
      assertContains(planRevert().revertBlocker().orElse(mode), "slave_run_triggers_for_rbr");
    }
    assertRevertRefused("a revert could run triggers of `app`.`t`");
    var replicas = new DivergedReplicaCheck(List.of(), MANAGER, DEFAULT_TIMEOUT, (_, _) -> {});
    ServerSession active = closeLater(openAsRoot(second));
    assertContains(
        assertThrows(IOException.class, () -> earlierPlan.revert(active, Map.of(), replicas, dir))
            .getMessage(),
        "nothing was reverted");
    assertEquals(0, first.countRows("app.audit"));
  }

  /** Asserts that both the automatic and the manual rejoin give the reason and change nothing. */
  private void assertRevertRefused(String reason) throws Exception {
    assertContains(
        assertThrows(
                IOException.class,
                () -> rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED))
            .getMessage(),
        reason);
    mpp.runAsRoot(
            MppCliFixture.appendArgs(startFakeNode(new FakeNodeControl()), discardErrantArgs()))
        .assertExit(1)
        .assertOutContains(reason);
    assertEquals(expectedErrantGtids, errantGtids());
    assertEquals(1, first.countRows("app.t WHERE v = 100"));
  }

  @Test
  void planningRevertOpensNoMemoryTableWithLogging() throws Exception {
    first.execute("CREATE TABLE app.cache (v INT) ENGINE = MEMORY");
    catchUpSecondAndStopReplication();
    diverge();
    first.restart();
    String before = first.binlogGtids();
    assertEquals(Optional.empty(), planRevert().revertBlocker());
    assertEquals(before, first.binlogGtids());
  }

  @Test
  void reseedCopiesEveryEngineOrIsRefusedWithWorkingRemedy() throws Exception {
    diverge();
    for (String engine : List.of("MyISAM", "CSV", "MEMORY")) {
      second.execute(
          "CREATE TABLE app.in_%s (v INT NOT NULL) ENGINE = %1$s; INSERT INTO app.in_%1$s VALUES (1)"
              .formatted(engine));
    }
    second.execute("CREATE TABLE app.unused (v INT) ENGINE = MyISAM");
    String[] args = reseedArgs(first);
    if (!mariaDb) {
      runWithSimulatedNode(args)
          .assertExit(1)
          .assertErrContains(
              "nothing was erased: app.in_CSV (CSV), app.in_MEMORY (MEMORY), app.in_MyISAM (MyISAM).",
              "ENGINE=InnoDB",
              "--allow-empty-memory-tables");
      assertEquals(1, first.countRows("app.t WHERE v = 100"));
      second.execute(
          "ALTER TABLE app.in_MyISAM ENGINE = InnoDB; ALTER TABLE app.in_CSV ENGINE = InnoDB");
      args = MppCliFixture.appendArgs(args, "--allow-empty-memory-tables");
    }
    runWithSimulatedNode(args).assertExit(0);
    assertReplicatesWithSameRows("t", "in_MyISAM", "in_CSV", "unused");
    assertEquals(mariaDb ? 1 : 0, first.countRows("app.in_MEMORY"));
  }

  @Test
  void incompleteStandbyIsReportedAndIsNoDonor() throws Exception {
    first.execute(
        "CREATE TABLE app.codes (v INT) ENGINE = MyISAM; INSERT INTO app.codes VALUES (1);"
            + " CREATE TABLE app.unused (v INT) ENGINE = MyISAM;"
            + " CREATE TABLE app.cache (v INT) ENGINE = MEMORY; INSERT INTO app.cache VALUES (1)");
    catchUpSecondAndStopReplication();
    second.restart();
    String position = second.binlogGtids();
    mpp.runAsRoot("mysql", "check").assertOutOmits("EMPTY_TABLE");

    second.executeLocally("TRUNCATE app.codes");
    mpp.runAsRoot("mysql", "check", second.name())
        .assertExit(1)
        .assertOutContains("EMPTY_TABLE", "not on " + first.name() + ": app.codes (MyISAM)\n");
    mpp.runAsRoot("mysql", "check", first.name()).assertOutOmits("EMPTY_TABLE");

    ServerProcess third = startPrepared(3, serverOption());
    mpp =
        new MppCliFixture(
            dir,
            MppCliFixture.MANAGED_REPLICATION,
            first.address(),
            second.address(),
            third.address());
    String[] args = MppCliFixture.appendArgs(reseedArgs(third), "--donor", second.name());
    mpp.run(args)
        .assertExit(1)
        .assertErrContains(
            byFlavor("app.cache (MEMORY)", "app.codes (MyISAM)"), "ACTIVE server as");
    assertEquals(position, second.binlogGtids(), "the MEMORY table was opened");

    first.execute("DROP TABLE app.cache; ALTER TABLE app.codes ENGINE = InnoDB");
    secondManaged.awaitReachable();
    catchUpSecondAndStopReplication();
    mpp.run(args).assertExit(1).assertErrContains("app.codes (InnoDB)");
  }

  /** The replica has all that the ACTIVE server had when the comparison began, and then lags. */
  @Test
  void doesNotMistakeReplicationLagForDifferentRows() throws Exception {
    diverge();
    rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED);
    var pending = RevertedRowComparison.load(() -> openAsRoot(first));
    runWithSimulatedNode("rejoin", first.name()).assertExit(0);
    firstManaged.awaitCaughtUpWith(secondManaged);
    firstManaged.stopReplication();
    try (ServerSession active = openAsRoot(second);
        ServerSession writer = openAsRoot(second)) {
      Rows.query(writer.connection(), "LOCK TABLES app.t WRITE, app.locks WRITE");
      var comparison = new FutureTask<>(() -> pending.run(active, Duration.ofSeconds(15)));
      Thread.ofVirtual().start(comparison);
      await(
          "the comparison waits for the first row",
          () ->
              second.countRows(
                      "information_schema.PROCESSLIST WHERE INFO LIKE 'SELECT * FROM `app`.`t`%'")
                  > 0);
      Rows.query(writer.connection(), "UPDATE app.locks SET v = v + 1");
      Rows.query(writer.connection(), "UNLOCK TABLES");
      await(
          "the comparison ends although the row keeps changing",
          () -> {
            Rows.query(writer.connection(), "UPDATE app.locks SET v = v + 1");
            return comparison.isDone();
          });
      assertEquals(1, comparison.get());
    }
  }

  private static ServerSession openAsRoot(ServerProcess server) throws IOException {
    return ServerSession.openProtected(
        server.address(), ServerProcess.ROOT, Duration.ofSeconds(30));
  }

  private ErrantTransactionReverter planRevert() throws IOException {
    try (ServerSession server = openAsRoot(first);
        ServerSession active = openAsRoot(second)) {
      return ErrantTransactionReverter.plan(
          () -> openAsRoot(first), ErrantTransactionCheck.of(server, active));
    }
  }

  @Test
  void keepsServerOutOfServiceWhenRowsDifferAfterRevert() throws Exception {
    second.executeLocally("UPDATE app.locks SET v = 55 WHERE id = 1");
    diverge();
    FakeNodeControl control = new FakeNodeControl();
    runWithSimulatedNode(
            MppCliFixture.appendArgs(
                MppCliFixture.appendArgs(
                    startFakeNode(control), withRootAndYes(discardErrantArgs())),
                "--wait",
                "6"))
        .assertExit(1)
        .assertErrContains("differs from ACTIVE");
    var held =
        assertInstanceOf(SiteEvent.OperatorOverride.class, control.submittedEvents.getLast());
    assertContains(held.reason(), "rows differ from the ACTIVE server");

    first.restart();
    awaitRisks(ConsistencyRisk.REVERT_MISMATCH);
    mpp.runAsRoot("rejoin", first.name(), "--yes")
        .assertExit(1)
        .assertOutContains("must be reseeded, because its rows differed");
    runWithSimulatedNode(reseedArgs(first)).assertExit(0);
    awaitRisks();
  }

  @Test
  void revertStaysUnverifiedUntilLaterRejoinComparesIt() throws Exception {
    diverge();
    rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED);
    awaitRisks(ConsistencyRisk.UNVERIFIED_REVERT);
    first.executeLocally(
        "INSERT INTO mpp.revert_samples (server_id, query)"
            + " VALUES (@@server_id, 'SELECT * FROM `app`.`t` WHERE `v` = 0; KILL CONNECTION_ID()')");
    second.execute("DROP TABLE app.locks");

    runWithSimulatedNode(withRootAndYes("rejoin", first.name()))
        .assertExit(0)
        .assertOutContains("checked rows match");
    awaitRisks();
  }

  private void awaitRisks(ConsistencyRisk... risks) throws Exception {
    firstManaged.awaitReachable();
    await(
        "polls report " + List.of(risks),
        () -> firstManaged.facts().integrity().risks().keySet().equals(Set.of(risks)));
  }

  /**
   * Starts a fake MPP node for the first server's site and returns the CLI options that address it.
   */
  private String[] startFakeNode(FakeNodeControl control) throws Exception {
    control.nextResults = FakeNodeControl.done("done");
    control.snapshot =
        SnapshotFixtures.snapshot(
            List.of(SnapshotFixtures.reseedingServer(first.address())), false);
    var anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var endpoint =
        GrpcTransport.plaintext()
            .serverBuilder(anyPort, "operator", PeerAuthorizer.anyOperator("test"));
    var operatorServer =
        closeLater(
            new OperatorServer(
                endpoint,
                control,
                () -> SnapshotFixtures.NOW_NANOS,
                () -> SnapshotFixtures.WALL_MILLIS));
    operatorServer.start();
    return new String[] {"--node", "127.0.0.1:" + operatorServer.port()};
  }

  static String prepareXaSql(String xid, String insert) {
    return "XA START %s; INSERT INTO %s; XA END %1$s; XA PREPARE %1$s".formatted(xid, insert);
  }

  String[] discardErrantArgs() {
    return discardErrantArgs(first, mpp.file("discarded.sql"));
  }

  private static String[] discardErrantArgs(ServerProcess server, Path out) {
    return new String[] {"rejoin", server.name(), "--discard-errant", "--out", out.toString()};
  }

  private String[] withRootAndYes(String... args) {
    return MppCliFixture.appendArgs(
        args, "--yes", "--admin", "root", "--admin-password-file", mpp.file("root").toString());
  }

  private CliResult runWithSimulatedNode(String... args) throws Exception {
    return runWithSimulatedNode(List.of(firstManaged), args);
  }

  private CliResult runWithSimulatedNode(List<ManagedServerFixture> servers, String... args)
      throws Exception {
    return runWithSimulatedNode(servers, () -> mpp.run(args));
  }

  /**
   * Runs a command while imitating the node, which fences writable servers and starts their
   * replication every 2 s.
   */
  private CliResult runWithSimulatedNode(
      List<ManagedServerFixture> servers, Callable<CliResult> cli) throws Exception {
    FutureTask<CliResult> command = new FutureTask<>(cli);
    Thread.startVirtualThread(command);
    while (!command.isDone()) {
      if (!first.isAlive()) {
        first.restart(); // There is no systemd to restart the server after CLONE.
      }
      for (ManagedServerFixture server : servers) {
        if (server.poll() instanceof PollResult.Answered a) {
          if (!a.facts().isReadOnly()) {
            server.perform(
                new ServerCommand.Fence("not ACTIVE and writable", false), DEFAULT_TIMEOUT);
          }
          var channel = a.facts().replication();
          GtidSet receivedGtids = channel.map(r -> r.received()).orElse(a.facts().executed());
          if (channel.filter(r -> r.source().equals(second.name())).isPresent()
              && secondManaged.executedGtids().contains(receivedGtids)) {
            if (a.facts().semiSync().sourceEnabled()
                && secondManaged.executedGtids().contains(a.facts().executed())) {
              server.setSemiSyncSource(false);
            }
            server.perform(new ServerCommand.StartReplication(), seconds(2));
          }
        }
      }
      LockSupport.parkNanos(300_000_000);
    }
    return command.get();
  }

  @Test
  void unattendedRejoinRevertsOnlyTransactionsProvenUnacknowledged() throws Exception {
    GtidSet earlier = firstManaged.executedGtids();
    diverge();
    GtidSet position = firstManaged.executedGtids();
    assertThrows(IOException.class, () -> rejoinUnattended(position, Verdict.UNKNOWN));
    assertThrows(IOException.class, () -> rejoinUnattended(position, Verdict.UNPROTECTED));
    assertThrows(IOException.class, () -> rejoinUnattended(earlier, Verdict.UNACKNOWLEDGED));
    assertEquals(1, first.countRows("app.t WHERE v = 100"));

    secondManaged.fence(); // in strict mode the ACTIVE server is read-only until the rejoin
    secondManaged.releaseDeadManLock();
    rejoinUnattended(position, Verdict.UNACKNOWLEDGED);
    assertTrue(second.isFenced());
    assertContains(Files.readString(mpp.file("saved.sql")), "VALUES (100)");
    secondManaged.promote(3);
    firstManaged.startReplication();
    assertReplicatesWithSameRows("t", "locks");
  }

  /** A rotation of the binary log would wait for the heartbeat, and block the server's polls. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rejoinsServerWhoseLastHeartbeatWaitsForAck(boolean unattended) throws Exception {
    diverge();
    String heartbeat =
        mariaDb
            ? first.queryValue("SELECT CONCAT(1700000000 + @@server_id, '-', @@server_id, '-99')")
            : first.queryValue("SELECT CONCAT(LEFT(@@server_uuid, 24), '6d707068626e:99')");
    FutureTask<?> commit = startWaitingCommit("CALL mpp.repeat_heartbeat('" + heartbeat + "')");

    if (!unattended) {
      rejoin(first, mpp.file("saved.sql"), List.of(firstManaged)).assertExit(0);
    } else {
      if (!mariaDb) { // MySQL shows the heartbeat's GTID only now, so the report must be renewed.
        GtidSet position = firstManaged.executedGtids();
        assertThrows(IOException.class, () -> rejoinUnattended(position, Verdict.UNACKNOWLEDGED));
      }
      rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED);
      firstManaged.setSemiSyncSource(false);
      firstManaged.startReplication();
    }

    await("the heartbeat completes", commit::isDone);
    assertReplicatesWithSameRows("t", "locks");
  }

  /** The client would see its commit succeed just before the rejoin discards it. */
  @Test
  void rejoinDoesNotCompleteWaitingCommitOfClient() throws Exception {
    assumeTrue(mariaDb, "super_read_only stops the administrator on MySQL");
    diverge();
    FutureTask<?> commit = startWaitingCommit("INSERT INTO app.t (v) VALUES (102)");

    assertContains(
        assertThrows(
                IOException.class,
                () -> rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED))
            .getMessage(),
        "waiting for a semi-sync ACK");
    mpp.run(withRootAndYes(discardErrantArgs())).assertExit(1).assertErrContains("KILL");

    assertFalse(commit.isDone());
    firstManaged.setSemiSyncSource(false);
  }

  /** A killed session stays in the process list until the heartbeat ahead of it has completed. */
  @ParameterizedTest
  @ValueSource(strings = {"KILL", "KILL QUERY"})
  void rejoinContinuesAfterClientBehindHeartbeatIsKilled(String kill) throws Exception {
    assumeTrue(mariaDb, "super_read_only stops the administrator on MySQL");
    diverge();
    String gtid =
        first.queryValue("SELECT CONCAT(1700000000 + @@server_id, '-', @@server_id, '-99')");
    FutureTask<?> heartbeat = startWaitingCommit("CALL mpp.repeat_heartbeat('" + gtid + "')");
    try (Connection client = first.connectAsRoot();
        ServerSession server = first.openAdminSession()) {
      String id = Rows.queryValue(client, "SELECT CONNECTION_ID()");
      var insert = new FutureTask<>(() -> Rows.query(client, "INSERT INTO app.t (v) VALUES (102)"));
      Thread.startVirtualThread(insert);
      await("the client waits", () -> first.countSessions("STATE = 'Commit' AND ID = " + id) == 1);
      assertContains(
          assertThrows(IOException.class, () -> WaitingHeartbeats.release(server)).getMessage(),
          id);

      first.execute(kill + " " + id);
      WaitingHeartbeats.release(server);

      await("both commits end", () -> heartbeat.isDone() && insert.isDone());
      assertThrows(ExecutionException.class, insert::get, "the client saw its commit succeed");
    }
  }

  /** Starts a commit on the first server, which has no replica to acknowledge it. */
  private FutureTask<?> startWaitingCommit(String sql) throws Exception {
    firstManaged.setSemiSyncSource(true);
    var commit =
        new FutureTask<>(
            () -> {
              first.execute(sql);
              return true;
            });
    Thread.startVirtualThread(commit);
    await("the commit waits", () -> firstManaged.semiSync().waitingSessions() == 1);
    return commit;
  }

  /**
   * A row of an outside source reaches only the former ACTIVE server, after that server's own
   * errant transactions. The channel is not named in mpp.yml.
   */
  @Test
  void revertsOnlyAfterActiveServerHasFetchedOutsideTransactions() throws Exception {
    ServerProcess outside = startPrepared(9, byFlavor("--gtid-domain-id=9", ""));
    outside.execute("SET GLOBAL read_only = 0; CREATE TABLE app.feed (id INT PRIMARY KEY)");
    first.defineChannel("feed", outside);
    second.defineChannel("feed", outside);
    first.controlChannel("START", "feed");
    await("the table arrives", () -> first.evaluatesTrue("COUNT(*) = 0 FROM app.feed"));
    catchUpSecondAndStopReplication();
    first.execute("INSERT INTO app.t (v) VALUES (99)");
    outside.execute("INSERT INTO app.feed VALUES (1)");
    await("the row arrives", () -> first.countRows("app.feed") == 1);
    diverge();

    GtidSet position = firstManaged.executedGtids();
    assertContains(
        assertThrows(IOException.class, () -> rejoinUnattended(position, Verdict.UNACKNOWLEDGED))
            .getMessage(),
        "outside source");
    mpp.run(withRootAndYes(discardErrantArgs()))
        .assertExit(1)
        .assertErrContains("channel 'feed' from " + outside + " is stopped")
        .assertErrContains("--reseed");
    assertEquals(expectedErrantGtids, errantGtids(), "nothing was done");

    second.controlChannel("START", "feed");
    await("the ACTIVE server fetches the row", () -> second.countRows("app.feed") == 1);
    rejoinUnattended(position, Verdict.UNACKNOWLEDGED);
    firstManaged.startReplication();
    outside.execute("INSERT INTO app.feed VALUES (2)");
    await("the next row arrives", () -> second.countRows("app.feed") == 2);
    assertReplicatesWithSameRows("t", "locks", "feed");
  }

  @Test
  void manualRejoinWaitsForAutomaticRejoin() throws Exception {
    diverge();
    GtidSet position = firstManaged.executedGtids();
    var automatic = new FutureTask<>(() -> rejoinUnattended(position, Verdict.UNACKNOWLEDGED));
    var manual = new FutureTask<>(() -> mpp.run(withRootAndYes(discardErrantArgs())));
    try (var _ = startBlockedRevert(automatic)) {
      Thread.startVirtualThread(manual);
      // Without the lock, the command would wait for the rows of the first revert.
      String waiting = "INFO LIKE 'BINLOG%' OR STATE = 'User lock' AND INFO LIKE '%mpp_rejoin%'";
      await("the command waits", () -> manual.isDone() || first.countSessions(waiting) == 2);
      sleep(seconds(4)); // A command that gives up does so after 2 s.
    }
    assertTrue(automatic.get() instanceof Rejoin.Outcome.Reverted);
    runWithSimulatedNode(List.of(firstManaged), manual::get)
        .assertExit(0)
        .assertOutContains("waiting for the automatic rejoin");
    assertFalse(Files.exists(mpp.file("discarded.sql")), "nothing was left to discard");
    assertReplicatesWithSameRows("t", "locks");
  }

  @Test
  void automaticRejoinLeavesServerToManualRejoin() throws Exception {
    diverge();
    GtidSet position = firstManaged.executedGtids();
    var manual = new FutureTask<>(() -> mpp.run(withRootAndYes(discardErrantArgs())));
    try (var _ = startBlockedRevert(manual)) {
      var refusal =
          assertThrows(
              RepairRefusedException.class,
              () -> rejoinUnattended(position, Verdict.UNACKNOWLEDGED));
      assertContains(refusal.getMessage(), "another mpp rejoin");
      assertFalse(refusal.isPermanent());
    }
    runWithSimulatedNode(List.of(firstManaged), manual::get).assertExit(0);
    assertReplicatesWithSameRows("t", "locks");
  }

  /** A node of MPP 0.2 takes no lock either. */
  @Test
  void revertThatLosesRaceWithoutLockDemandsNoReseed() throws Exception {
    assumeTrue(mariaDb, "MySQL's maintenance lock stops the second revert earlier");
    diverge();
    ErrantTransactionReverter plan = planRevert();
    var replicas = new DivergedReplicaCheck(List.of(), MANAGER, DEFAULT_TIMEOUT, (_, _) -> {});
    ServerSession active = closeLater(openAsRoot(second));
    var winner = new FutureTask<>(() -> plan.revert(active, Map.of(), replicas, dir));
    var loser = new FutureTask<>(() -> mpp.run(withRootAndYes(discardErrantArgs())));
    try (var _ = startBlockedRevert(winner)) {
      Thread.startVirtualThread(loser);
      await("both revert", () -> first.countSessions("INFO LIKE 'BINLOG%'") == 2);
    }
    assertEquals(Map.of(), winner.get());
    loser.get().assertExit(1).assertErrContains("another rejoin has reverted the transactions");
  }

  /** Returns the session whose row lock holds up the rejoin in the middle of its revert. */
  private Connection startBlockedRevert(FutureTask<?> rejoin) throws Exception {
    Connection blocker = first.connectAsRoot();
    Rows.query(blocker, "BEGIN; SELECT * FROM app.t LOCK IN SHARE MODE");
    Thread.startVirtualThread(rejoin);
    await("the revert waits", () -> first.countSessions("INFO LIKE 'BINLOG%' AND TIME >= 1") == 1);
    return blocker;
  }

  @Test
  void unattendedRejoinLeavesDdlToOperator() throws Exception {
    diverge("ALTER TABLE app.t ADD COLUMN extra INT");
    IOException refusal =
        assertThrows(
            IOException.class,
            () -> rejoinUnattended(firstManaged.executedGtids(), Verdict.UNACKNOWLEDGED));
    assertContains(refusal.toString(), "reseeded");
    assertEquals(expectedErrantGtids, errantGtids());
  }

  @Test
  void inspectionFindsShutdownAfterCommits() throws Exception {
    diverge();
    first.execute("FLUSH LOCAL BINARY LOGS");
    assertEquals(Finding.NO_EVIDENCE, inspect().finding());

    first.execute("SHUTDOWN");
    await("the server exits", () -> !first.isAlive());
    first.restart();
    assertEquals(Finding.SHUTDOWN, inspect().finding());
  }

  @Test
  void inspectionFindsEvidenceAfterCrashOnlyOnMariaDb() throws Exception {
    diverge();
    first.kill();
    first.restart();
    assertEquals(mariaDb ? Finding.SURVIVED_CRASH : Finding.NO_EVIDENCE, inspect().finding());

    assumeTrue(mariaDb, "super_read_only stops the administrator on MySQL");
    first.execute("INSERT INTO app.t (v) VALUES (101)");
    assertEquals(Finding.WROTE_AFTER_RESTART, inspect().finding());
  }

  private ErrantInspection inspect() throws Exception {
    try (ServerSession server = first.openAdminSession();
        ServerSession active = second.openAdminSession()) {
      GtidSet position = ErrantTransactionCheck.of(server, active).executed();
      return ErrantTransactionInspector.inspect(
          new LossReport(first.address(), position, Transactions.NONE, Verdict.UNCHECKED),
          () ->
              ServerSession.openProtected(
                  first.address(), ServerProcess.ROOT, Duration.ofSeconds(30)),
          active);
    }
  }

  private Rejoin.Outcome rejoinUnattended(GtidSet position, Verdict verdict) throws Exception {
    var report =
        new LossReport(
            first.address(),
            position,
            firstManaged.executedGtids().transactionsMissingFrom(secondManaged.executedGtids()),
            verdict);
    var servers =
        new RepairServers(
            first.address(),
            List.of(first.address(), second.address()),
            ServerProcess.ROOT,
            Optional.of(() -> ServerProcess.ROOT),
            ServerSession::openProtected,
            Duration.ofSeconds(30),
            new DivergedReplicaCheck(List.of(), MANAGER, DEFAULT_TIMEOUT, (_, _) -> {}));
    var options =
        new RejoinOptions(
            RejoinOptions.Repair.REVERT,
            Optional.of(mpp.file("saved.sql")),
            Optional.of(BinlogArchive.inDataDirectory(dir)));
    var supervisor =
        new LossReportSupervisor(Optional.of(report)) {
          @Override
          public void runArchiveHooks(BinaryLogs logs) throws IOException {
            assertFalse(logs.close().isEmpty());
          }

          @Override
          public void requireUnchanged(Divergence divergence) {}

          @Override
          public void journal(Discard discard) {
            assertEquals(discard.revertedRows().isPresent(), Files.exists(mpp.file("saved.sql")));
          }
        };
    try (ServerSession active = second.openAdminSession()) {
      return new Rejoin(servers, options, supervisor, Optional.empty()).run(active);
    }
  }
}
