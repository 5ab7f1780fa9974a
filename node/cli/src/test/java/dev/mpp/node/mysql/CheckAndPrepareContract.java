package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.FreePorts;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code mpp mysql prepare} and {@code mpp mysql check} against prepared and unprepared
 * servers.
 */
abstract class CheckAndPrepareContract extends RealServerTestBase {
  private static final ServerAddress UNREACHABLE_SERVER = new ServerAddress("192.0.2.1", 3306);
  private static final String DROP_PROCEDURES =
      "SELECT /*+ SET_VAR(group_concat_max_len = 65536) */"
          + " GROUP_CONCAT('DROP PROCEDURE mpp.', ROUTINE_NAME SEPARATOR ';')"
          + " FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'mpp'";
  private static final String REPLICATION_PASSWORD = "ch41n's \\ pass";

  @TempDir Path dir;
  ServerProcess prepared;
  ServerProcess unprepared;
  MppCliFixture mpp;

  /** Breaks the settings that exist only in this flavor or need flavor-specific syntax. */
  abstract void misconfigure(ServerProcess db) throws SQLException;

  /** Asserts that the check reports the changes made by {@link #misconfigure}. */
  abstract void assertMisconfigurationReported(CliResult checked);

  /** Asserts the findings expected when the prepared server is checked with the manager account. */
  abstract void assertOnlyUsualFindings(ServerProcess db, CliResult checked) throws SQLException;

  @BeforeAll
  void start(@TempDir Path shared) throws Exception {
    prepared = startPrepared(21);
    unprepared = startUnprepared(22, byFlavor("", "--sql-require-primary-key=ON"));
    mpp = new MppCliFixture(shared, prepared, unprepared);
  }

  /** Returns the level and check name of every finding in the output, sorted. */
  static List<String> findingSummaries(CliResult result) {
    return result
        .out()
        .lines()
        .filter(l -> l.startsWith("  ") && !l.startsWith("    "))
        .map(l -> l.strip().split("\\s+", 3))
        .map(w -> w[0] + " " + w[1])
        .sorted()
        .toList();
  }

  static void assertFindings(CliResult checked, String level, String... checks) {
    for (String check : checks) {
      assertTrue(
          findingSummaries(checked).contains(level + " " + check), check + " in\n" + checked.out());
    }
  }

  /** Asserts that the server is still read-only and its binary log has not advanced. */
  static void assertUntouched(ServerProcess db, String binlogPosition) throws SQLException {
    assertEquals(binlogPosition, db.binlogGtids(), "it was logged");
    assertTrue(db.isReadOnly());
  }

  @Test
  void checkPassesWithManagerAccountAndListsUnverifiableItems() throws Exception {
    // Another test runs prepare on the shared server, which changes its findings.
    ServerProcess db = startPrepared(20);
    var stopped = new ServerAddress("127.0.0.1", FreePorts.next());
    MppCliFixture cli = new MppCliFixture(dir, "", db.address(), stopped);
    db.awaitDeadMan();
    // MySQL's scheduler sleeps while the server is read-only.
    await("the event has run", () -> !mariaDb || !db.lastDeadManRun().isEmpty());
    String before = db.binlogGtids();
    CliResult result = cli.run("mysql", "check", db.name()).assertExit(0);
    assertTrue(result.out().startsWith(db + " (mysql.eraser.test, "), result.out());
    assertOnlyUsualFindings(db, result);
    assertUntouched(db, before);
  }

  @Test
  void reportsStartupOptionsAsErrorsOnlyAfterRestartUnderManagement() throws Exception {
    String[] options =
        mariaDb
            ? new String[] {"--read-only=0"}
            : new String[] {"--read-only=0", "--super-read-only=0", "--skip-replica-start=0"};
    String[] checks =
        mariaDb
            ? new String[] {"READ_ONLY_AT_BOOT"}
            : new String[] {"READ_ONLY_AT_BOOT", "SKIP_REPLICA_START"};
    ServerProcess db = startPrepared(19);
    db.restartWith(options);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    db.executeUnlogged("INSERT INTO mpp.canary (service, epoch, site) VALUES ('s', 1, 'paris')");
    assertFindings(cli.check(db).assertOutContains("no restart is needed"), "NOT_CHECKED", checks);

    db.executeUnlogged("UPDATE mpp.canary SET at = at - INTERVAL 1 DAY");
    assertFindings(cli.check(db).assertExit(1), "ERROR", checks);
  }

  @Test
  void reportsAndRepairsMisconfiguration() throws Exception {
    ServerProcess db = startPrepared(24);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    String before = db.binlogGtids();
    db.executeLocally(
        "ALTER USER mppfence@localhost ACCOUNT UNLOCK; CREATE USER batch@'%'; CREATE ROLE dba; GRANT dba TO batch@'%'");
    misconfigure(db);
    db.execute("SET GLOBAL event_scheduler = OFF, GLOBAL sync_binlog = 0");
    try (Connection intruder = db.connectAsApp()) {
      Rows.query(intruder, "SELECT GET_LOCK('mpp_lease', 10)");
      CliResult broken =
          cli.check(db).assertExit(1).assertOutContains("of app@127.0.0.1:", "'batch'@'%'");
      assertFindings(broken, "ERROR", "EVENT_SCHEDULER", "SYNC_BINLOG", "MANAGER", "DEAD_MAN");
      assertFindings(broken, "ERROR", "FENCE_ACCOUNT", "LOCK", "SOURCE");
      assertFindings(broken, "WARNING", "BYPASS");
      assertMisconfigurationReported(broken);
    }
    db.executeInDialect("RESET SLAVE ALL");
    db.executeLocally("ALTER USER mppfence@localhost ACCOUNT LOCK");

    CliResult prepared =
        cli.prepare(db)
            .assertExit(0)
            .assertOutContains("before and after", "for the remaining findings: ", "BYPASS");
    assertEquals(
        mariaDb, prepared.out().contains("once they connect over TCP: batch@%"), prepared.out());
    db.executeLocally("DROP USER batch@'%'; DROP ROLE dba");
    cli.prepare(db).assertOutContains("nothing to do");
    CliResult repaired = cli.check(db).assertExit(0);
    if (mariaDb) {
      repaired.assertOutContains("NOT_CHECKED  SYNC_BINLOG  was set to 1 at runtime");
    }
    assertUntouched(db, before);
  }

  /** Applies each change separately while the recorded schema version remains current. */
  @Test
  void recreatesAlteredSchemaObjectsAndKeepsRows() throws Exception {
    ServerProcess db = startPrepared(29);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    cli.prepare(db).assertExit(0);
    String before = db.binlogGtids();
    db.executeLocally("INSERT INTO mpp.armed (id, semi_sync) VALUES (1, 'as it was')");
    String[][] changes = {
      {"ALTER TABLE mpp.armed DROP grace_of", "mpp.armed lacks [grace_of bigint unsigned]"},
      {"ALTER TABLE mpp.sources ADD more INT", "mpp.sources has [more int]"},
      {
        "ALTER TABLE mpp.fence_exemption ENGINE = MyISAM", "mpp.fence_exemption has [engine=myisam]"
      },
      {"DROP TABLE mpp.canary", "mpp.canary is missing"},
      {db.queryValue(DROP_PROCEDURES), "mpp.fence_server, mpp."},
      {
        "ALTER DEFINER = mppfence@localhost EVENT mpp.dead_man ON SCHEDULE EVERY 1 HOUR",
        "mpp.dead_man is not currently scheduled to run every second"
      },
    };
    for (String[] change : changes) {
      db.executeLocally("SET time_zone = '+00:00'; " + change[0]);
      cli.check(db).assertExit(1).assertOutContains(change[1]);
      if (change[0].startsWith("DROP PROCEDURE")) {
        cli.run("mysql", "check", db.name())
            .assertExit(byFlavor(3, 1))
            .assertOutContains("mpp mysql prepare");
      }
      prepareAndVerify(cli, db);
    }
    db.executeLocally("ALTER TABLE mpp.armed ADD more INT");
    try (Connection dba = db.connectAsRoot()) {
      Rows.query(dba, "BEGIN;SELECT * FROM mpp.armed");
      cli.prepare(db).assertExit(1).assertErrContains("Lock wait timeout");
    }
    prepareAndVerify(cli, db);
    assertEquals("as it was", db.queryValue("SELECT semi_sync FROM mpp.armed WHERE id = 1"));
    assertUntouched(db, before);
  }

  @Test
  void doesNotReportInvisibleObjectsAsMissing() throws Exception {
    ServerProcess db = startPrepared(30);
    db.executeLocally("CREATE USER dba@'%'; GRANT SELECT ON mpp.* TO dba@'%'");
    db.executeLocally("GRANT SELECT ON mysql.%s TO dba@'%%'".formatted(byFlavor("event", "user")));
    db.executeLocally(
        "GRANT PROCESS, %s ON *.* TO dba@'%%'"
            .formatted(byFlavor("BINLOG MONITOR, SLAVE MONITOR", "REPLICATION CLIENT")));
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    String[] check = {"mysql", "check", db.name(), "--admin", "dba"};
    CliResult unprivilegedCheck =
        cli.runWithInput("\n", check).assertNeverPrints("there is no event");
    assertFindings(unprivilegedCheck, "NOT_CHECKED", "PROCEDURES");
    if (mariaDb) { // On MySQL, SELECT on mysql.user makes the manager's grants visible.
      assertFindings(unprivilegedCheck, "NOT_CHECKED", "MANAGER");
    }
    unprivilegedCheck.assertOutOmits("manager account lacks");
    // Findings visible to the account are still reported.
    assertFindings(unprivilegedCheck, "WARNING", "SOURCES");

    // The server hides these rows without an error, so empty results must not count as passed.
    db.executeLocally("REVOKE PROCESS ON *.* FROM dba@'%'");
    try (Connection intruder = db.connectAsApp()) {
      Rows.query(intruder, "SELECT GET_LOCK('mpp_lease', 10)");
      assertFindings(cli.runWithInput("\n", check), "NOT_CHECKED", "LOCK");
    }
    if (!mariaDb) {
      assertFindings(unprivilegedCheck, "NOT_CHECKED", "EVENTS");
    }

    db.executeLocally("GRANT SELECT ON *.* TO dba@'%'");
    if (!mariaDb) {
      cli.runWithInput("\n", check)
          // This grant makes the event visible.
          .assertOutContains("GRANT EXECUTE ON PROCEDURE mpp.show_status TO");
    }
    db.executeLocally(db.queryValue(DROP_PROCEDURES));
    assertFindings(cli.runWithInput("\n", check).assertExit(1), "ERROR", "PROCEDURES");
  }

  /**
   * The replica is outside the service, so a repair that bypassed the binary log would break its
   * replication.
   */
  @Test
  void reportsOutdatedCanaryTableWithReplicatingRemedy() throws Exception {
    ServerProcess db = startPrepared(30);
    ServerProcess replica = startPrepared(31);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    replica.configureSource(db);
    replica.executeInDialect("START SLAVE");
    db.execute("SET GLOBAL read_only = 0");
    db.execute(
        """
        DROP TABLE mpp.canary;
        CREATE TABLE mpp.canary (service VARCHAR(64) NOT NULL PRIMARY KEY, epoch BIGINT UNSIGNED NOT NULL);
        INSERT INTO mpp.canary VALUES ('orders', 5000)\
        """);
    String remedy = "DROP TABLE IF EXISTS mpp.canary";
    String[] expectedMessages = {"mpp.canary lacks [site varchar(64) not null", remedy};
    String before = db.binlogGtids();
    cli.prepare(db)
        .assertExit(1)
        .assertOutContains("is not ready for MPP")
        .assertOutContains(expectedMessages);
    cli.check(db).assertExit(1).assertOutContains(expectedMessages);
    assertEquals(before, db.binlogGtids());
    ManagedServerFixture server = wrap(db.manage(seconds(1), seconds(1))).awaitReachable();
    ServerCommand adopt = new ServerCommand.Adopt("orders", 1, "paris");
    server.holdDeadManLock();
    server.assertFails(adopt, "run mpp mysql prepare");
    assertContains(awaitWarning(server, remedy), expectedMessages);

    db.execute(remedy);
    cli.prepare(db).assertExit(0);
    server.assertSucceeds(adopt);
    await(
        "the replica has it",
        () -> replica.evaluatesTrue("(SELECT site = 'paris' FROM mpp.canary)"));

    db.execute("DELETE FROM mpp.canary");
    db.execute(
        awaitWarning(server, "the heartbeat row of this service is missing")
            .replaceFirst(".*(INSERT .*\\)).*", "$1"));
    server.awaitFacts("all is well", f -> f.vitals().login().problem().isEmpty());
    assertEquals("1", db.queryValue("SELECT epoch FROM mpp.canary WHERE service = 'orders'"));
    assertEquals(db.name(), replica.runningSource());
  }

  private static String awaitWarning(ManagedServerFixture server, String part) throws Exception {
    var facts = server.awaitFacts(part, f -> f.vitals().login().problem().contains(part));
    return facts.vitals().login().problem();
  }

  @Test
  void preparesNewServerIdempotentlyWithoutBinlogWrites() throws Exception {
    String before = unprepared.binlogGtids();
    CliResult dryRun =
        mpp.prepare(unprepared, "--dry-run").assertExit(0).assertNeverPrints("secret");
    dryRun.assertOutContains(
        byFlavor("CREATE OR REPLACE", "CREATE") + " DEFINER = 'mppfence'@'localhost' EVENT");
    dryRun.assertOutContains(
        byFlavor("IDENTIFIED", "IDENTIFIED WITH caching_sha2_password") + " BY '***'");
    // Line breaks must be kept because they terminate SQL comments.
    dryRun.assertOutContains("\nDO BEGIN\n");
    assertEquals(0, unprepared.countRows("mysql.user WHERE User = 'mpp'"));

    mpp.prepare(unprepared).assertExit(0).assertNeverPrints("secret");
    assertUntouched(unprepared, before);
    if (mariaDb) {
      assertEquals("3", unprepared.queryValue("SELECT @@global.innodb_flush_log_at_trx_commit"));
    } else {
      assertEquals(
          1,
          unprepared.countRows(
              "mysql.user WHERE User = 'mpp' AND plugin = 'caching_sha2_password'"));
    }
    mpp.check(unprepared).assertExit(0);
    mpp.runAsRoot("mysql", "prepare", "--all")
        .assertOutContains("nothing to do", "my.cnf, only after mpp service manage: ")
        .assertNeverPrints("before and after");

    // A server in use stays writable while its event is recreated, as after an MPP upgrade.
    try (ManagedServerFixture server = manage(unprepared)) {
      server.awaitDeadMan();
      assertEquals(before, unprepared.binlogGtids());
      server.promote(1);
      String positionWhenWritable = unprepared.binlogGtids();
      unprepared.executeUnlogged("ALTER EVENT mpp.dead_man DO SET @mpp = 1");
      mpp.prepare(unprepared).assertExit(0);
      assertEquals(positionWhenWritable, unprepared.binlogGtids(), "it was logged");
      assertFalse(unprepared.isReadOnly(), "a server in use was closed");
    }
    await("the new event closes it", unprepared::isFenced);
  }

  @Test
  void preparesServerWhoseOnlyChannelComesFromOutside() throws Exception {
    ServerProcess source = startPrepared(32, byFlavor("--gtid-domain-id=9", ""));
    ServerProcess db = startPrepared(33);
    String acksEnabled = byFlavor("rpl_semi_sync_slave_enabled", "rpl_semi_sync_replica_enabled");
    db.execute("SET GLOBAL " + acksEnabled + " = OFF");
    db.defineChannel("feed", source);
    db.controlChannel("START", "feed");
    String statusQuery = byFlavor("SHOW ALL SLAVES STATUS", "SHOW REPLICA STATUS");
    String ioThread = byFlavor("Slave_IO_Running", "Replica_IO_Running");
    await(
        "the channel has connected",
        () -> "Yes".equals(db.queryRows(statusQuery).getFirst().get(ioThread)));

    new MppCliFixture(dir, db, unprepared).prepare(db).assertExit(0);

    assertEquals("1", db.queryValue("SELECT @@global." + acksEnabled));
    assertEquals("Yes", db.queryRows(statusQuery).getFirst().get(ioThread));
  }

  @Test
  void detectsDuplicateServerIds() throws Exception {
    unprepared.execute("SET GLOBAL server_id = 21");
    try {
      String json =
          mpp.runAsRoot("mysql", "check", "--json")
              .assertExit(1)
              .assertOutContains("CHECK_RESULT_FAILED", "CHECK_RESULT_PASSED", "SEVERITY_ERROR")
              .assertNeverPrints("\"SERVER_UUID\"")
              .out();
      assertEquals(2, json.lines().filter(l -> l.contains("\"SERVER_ID\"")).count(), json);
    } finally {
      unprepared.execute("SET GLOBAL server_id = 22");
    }
  }

  @Test
  void reportsUsageAndLoginErrors() {
    mpp.run("mysql", "prepare").assertExit(2);
    mpp.run("mysql", "check", UNREACHABLE_SERVER.toString())
        .assertExit(2)
        .assertErrContains("configured servers: " + prepared);
    mpp.runWithInput("wrong\n", "mysql", "prepare", prepared.name(), "--admin", "nobody")
        .assertExit(3)
        .assertErrContains(prepared.name())
        .assertNeverPrints("wrong");
  }

  @Test
  void preparesAndChecksOptionalServiceFeatures() throws Exception {
    ServerProcess db = startPrepared(25);
    verifyManagerAccountNarrowing(db);
    verifyAccountBlockingSetup(db);
    verifyReplicationAccountSetup(db);
  }

  /**
   * Starts from a server prepared by another MPP version, whose manager account has excess
   * privileges.
   */
  private void verifyManagerAccountNarrowing(ServerProcess db) throws Exception {
    MppCliFixture mpp = new MppCliFixture(dir, "", db.address(), new ServerAddress("127.0.0.1", 1));
    db.executeLocally("DROP TABLE mpp.version; DROP PROCEDURE mpp.promote_server");
    db.executeLocally(
        byFlavor(
            "GRANT READ ONLY ADMIN, CONNECTION ADMIN, REPLICATION SLAVE ADMIN, BINLOG MONITOR ON *.* TO"
                + " mpp@'%'; GRANT EXECUTE ON PROCEDURE mpp.advance_gtid TO mpp@'%'",
            "GRANT SYSTEM_VARIABLES_ADMIN, CONNECTION_ADMIN, SYSTEM_USER, REPLICATION_SLAVE_ADMIN,"
                + " XA_RECOVER_ADMIN ON *.* TO mpp@'%'; GRANT EVENT ON *.* TO mpp@'%'"));
    try (ManagedServerFixture server = manage(db)) {
      server.holdDeadManLock();
      server.awaitReachable().assertFails(promoteCommand(1), "prepare");
    }
    assertTrue(db.isReadOnly());
    mpp.check(db).assertOutContains("the server was not prepared by this version of MPP");

    mpp.prepare(db).assertExit(0).assertOutContains("MPP's account has unnecessary privileges");
    assertCanPromoteAndFence(db, 2);

    Path config = mpp.file("mpp.yml"); // A witness needs no account.
    String remoteWitnessConfig = Files.readString(config).replace("127.0.3.1", "192.0.2.3");
    Files.writeString(config, remoteWitnessConfig + "insecure: true\n");
    mpp.prepare(db, "--narrow", "--manager-host", "127.0.0.1").assertExit(0);
    assertEquals("127.0.0.1", db.queryValue("SELECT Host FROM mysql.user WHERE User = 'mpp'"));
    String privileges = "information_schema.USER_PRIVILEGES WHERE GRANTEE LIKE '''mpp''@%'";
    assertEquals(
        0, db.countRows(privileges + " AND PRIVILEGE_TYPE LIKE 'REPLICATION_SLAVE_ADMIN'"));
    assertCanPromoteAndFence(db, 3);
    mpp.prepare(db, "--narrow").assertOutContains("nothing to do");

    // The command skips the remaining servers only if it could not finish preparing a server.
    mpp.prepare(db, "127.0.0.1:1", "--narrow").assertExit(3).assertOutContains("nothing to do");
    mpp.prepare(db, "127.0.0.1:1", "--narrow", "--manager-host", "192.0.2.1")
        .assertExit(1)
        .assertOutContains("Skipped 127.0.0.1:1 and all remaining servers");
  }

  /** Promotes and fences the server over new manager sessions. */
  private void assertCanPromoteAndFence(ServerProcess db, long epoch) throws Exception {
    try (ManagedServerFixture server = manage(db)) {
      server.awaitDeadMan();
      server.promote(epoch);
      assertFalse(db.isReadOnly());
      server.fence();
    }
  }

  private void verifyAccountBlockingSetup(ServerProcess db) throws Exception {
    MppCliFixture mpp =
        new MppCliFixture(
            dir, "fence: {block-accounts: [\"app@%\"]}", db.address(), UNREACHABLE_SERVER);
    String before = db.binlogGtids();

    mpp.check(db)
        .assertExit(1)
        .assertOutContains(
            "mpp.block_account, mpp.unblock_accounts missing", "lacks SELECT ON mpp.blocked");
    prepareAndVerify(mpp, db);

    db.executeLocally(
        "DROP PROCEDURE mpp.block_account; CREATE DEFINER = mppfence@localhost PROCEDURE"
            + " mpp.block_account(IN a INT) SELECT a");
    mpp.check(db)
        .assertExit(1)
        .assertOutContains("mpp.block_account missing, or from a different version");
    prepareAndVerify(mpp, db);

    assertUntouched(db, before);
  }

  @Test
  void preparesServerWithPasswordPolicyOnFirstAttempt() throws Exception {
    ServerProcess db =
        startUnprepared(31, byFlavor("", "--password-history=3"), "--performance-schema=OFF");
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    CliResult result = cli.prepare(db).assertExit(0);
    assertEquals(!mariaDb, result.out().contains("performance_schema=ON"), result.out());
    String host = db.queryValue("SELECT Host FROM mysql.user WHERE User = 'mpp'");
    assertContains(
        db.queryValue("SHOW CREATE USER mpp@'" + host + "'"),
        "MAX_USER_CONNECTIONS 1000",
        "PASSWORD EXPIRE NEVER");
    db.executeLocally("ALTER USER CURRENT_USER PASSWORD EXPIRE NEVER");
    db.execute("SET GLOBAL default_password_lifetime = 90");
    cli.check(db).assertNeverPrints("expires");
    db.executeLocally("ALTER USER mpp@'" + host + "' PASSWORD EXPIRE DEFAULT");
    cli.check(db).assertOutContains("expires after 90 days");
  }

  private static void prepareAndVerify(MppCliFixture mpp, ServerProcess db) {
    mpp.prepare(db).assertExit(0);
    mpp.check(db, "--verbose").assertExit(0);
    mpp.prepare(db).assertOutContains("nothing to do");
  }

  private void verifyReplicationAccountSetup(ServerProcess db) throws Exception {
    Files.writeString(dir.resolve("chain"), REPLICATION_PASSWORD + "\n");
    MppCliFixture mpp =
        new MppCliFixture(
            dir,
            "replication: managed\n    replication-account: {user: chain, password-file: chain}",
            db.address(),
            UNREACHABLE_SERVER);
    String before = db.binlogGtids();
    mpp.check(db).assertExit(1).assertOutContains("there is no account 'chain'@");

    db.execute("SET GLOBAL log_output = 'TABLE'; SET GLOBAL general_log = ON");
    mpp.prepare(db, "--dry-run")
        .assertExit(0)
        .assertOutContains("CREATE USER IF NOT EXISTS 'chain'@'127.0.0.0/255.0.0.0'", "BY '***'")
        .assertNeverPrints("ch41n");
    mpp.prepare(db).assertExit(0).assertNeverPrints("ch41n");
    mpp.prepare(db).assertOutContains("nothing to do").assertNeverPrints("ch41n");
    assertTrue(db.countRows("mysql.general_log") > 0);
    assertEquals(
        0,
        db.countRows(
            "mysql.general_log WHERE argument LIKE '%ch41n%pass%'"
                + " AND argument NOT LIKE '%general_log%'"),
        "the password is in the server's log");
    db.execute("SET GLOBAL general_log = OFF; SET GLOBAL log_output = 'FILE'");

    try (Connection replica = db.connect("chain", REPLICATION_PASSWORD)) {
      List<Map<String, String>> grants = Rows.queryRows(replica, "SHOW GRANTS");
      assertEquals(1, grants.size(), grants.toString());
      String grant = grants.getFirst().values().iterator().next();
      assertTrue(grant.startsWith("GRANT REPLICATION SLAVE ON *.* TO "), grant);
    }
    mpp.check(db, "--verbose")
        .assertExit(0)
        .assertOutContains("'chain'@'127.0.0.0/255.0.0.0' has the required privileges");

    db.executeInDialect(
        "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1, MASTER_CONNECT_RETRY = 60");
    CliResult slowRetry = mpp.check(db);
    assertFindings(slowRetry, "NOTICE", "CONNECT_RETRY");
    slowRetry.unwrapped().assertOutContains("MPP corrects this").assertOutOmits("CONNECT_RETRY=1");
    db.executeInDialect("RESET SLAVE ALL");

    Files.writeString(dir.resolve("chain"), "a stale one\n");
    mpp.prepare(db).assertExit(2).assertErrContains("Put the current password of chain into");
    db.connect("chain", REPLICATION_PASSWORD).close();
    assertUntouched(db, before);
  }

  /** The replica's account does not admit this host, so no login could test its password. */
  @Test
  void verifiesReplicationPasswordAndCorrectsOnlyItsOwnAccounts() throws Exception {
    ServerProcess db = startUnprepared(32);
    String settings =
        "replication: managed\n    replication-account: {user: chain, password-file: chain}";
    MppCliFixture cli = new MppCliFixture(dir, settings, db.address(), UNREACHABLE_SERVER);
    String replicaAccount = "chain@'" + UNREACHABLE_SERVER.host() + "'";
    db.executeLocally("CREATE USER " + replicaAccount);
    List<String> methods =
        mariaDb
            ? List.of(
                "BY 'right'",
                "VIA unix_socket OR mysql_native_password USING PASSWORD('right')",
                "VIA mysql_native_password USING PASSWORD('right') OR mysql_native_password USING PASSWORD('b')")
            : List.of("WITH sha256_password BY 'right'", "WITH caching_sha2_password BY 'right'");
    for (String method : methods) {
      db.executeLocally("ALTER USER " + replicaAccount + " IDENTIFIED " + method);
      Files.writeString(cli.file("chain"), "right \n");
      cli.prepare(db).assertExit(2).assertErrContains("has another password", "whitespace");
      Files.writeString(cli.file("chain"), "right\n");
      cli.prepare(db, "--dry-run").assertExit(0);
    }
    assertEquals(1, db.countRows("mysql.user WHERE User IN ('chain', 'mpp')"));

    cli.prepare(db).assertExit(0);
    db.executeLocally("ALTER USER " + replicaAccount + " IDENTIFIED BY 'changed'");
    cli.prepare(db, "--reset-passwords").assertExit(2).assertErrContains("never changes");
    Files.writeString(cli.file("chain"), "changed\n");
    cli.prepare(db).assertExit(0).assertOutContains("Changed 1 of 1").assertNeverPrints("'changed");
    db.connect("chain", "changed").close();
    cli.prepare(db).assertOutContains("Changed 0 of 1");
  }

  @Test
  void upgradesMonitoringAccountAndProtectsItsPassword() throws Exception {
    ServerProcess db = startUnprepared(33);
    db.execute("SET GLOBAL sync_binlog = 0");
    MppCliFixture cli = new MppCliFixture(dir, "", db.address(), UNREACHABLE_SERVER);
    String password = ServerProcess.MANAGER.password().get();
    String before = db.binlogGtids();
    cli.prepare(db, "--monitoring-only").assertExit(0);
    cli.prepare(db, "--monitoring-only").assertOutContains("Changed 0 of 1");
    assertEquals("0", db.queryValue("SELECT @@global.sync_binlog"));
    assertEquals(0, db.countRows("information_schema.SCHEMATA WHERE SCHEMA_NAME = 'mpp'"));
    assertEquals(1, db.countRows("mysql.user WHERE User LIKE 'mpp%'"));
    cli.runAsRoot("mysql", "prepare", db.name(), "--dry-run", "--no-next-steps")
        .assertOutContains("SET GLOBAL sync_binlog = 1", "Would change 1 of 1")
        .assertOutOmits("PROCEDURE")
        .assertOutOmits("my.cnf");

    try (ServerSession node =
        ServerSession.open(db.address(), ServerProcess.MANAGER, seconds(30))) {
      Rows.query(node.connection(), "SHOW REPLICA STATUS");
      Files.writeString(cli.file("password"), "mistyped\n");
      cli.prepare(db).assertExit(2).assertErrContains("--reset-passwords");
    }
    Files.writeString(cli.file("password"), password + "\n");
    cli.prepare(db).assertExit(0).assertOutOmits("unnecessary privileges");
    cli.prepare(db).assertOutContains("nothing to do").assertOutOmits("unnecessary privileges");
    assertUntouched(db, before);
  }

  @Test
  void checkOfOneServerFindsDuplicateIdAndWrongPasswordFile() throws Exception {
    MppCliFixture cli = new MppCliFixture(dir, prepared, unprepared);
    Files.writeString(cli.file("password"), "outdated");
    unprepared.execute("SET GLOBAL server_id = 21");
    try {
      assertFindings(cli.check(prepared).assertExit(1), "ERROR", "SERVER_ID", "MPP_LOGIN");
    } finally {
      unprepared.execute("SET GLOBAL server_id = 22");
    }
  }
}
