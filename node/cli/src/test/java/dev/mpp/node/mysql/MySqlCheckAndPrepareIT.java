package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Runs {@link CheckAndPrepareContract} against MySQL. */
@WithMySql
class MySqlCheckAndPrepareIT extends CheckAndPrepareContract {
  @Override
  void assertOnlyUsualFindings(ServerProcess db, CliResult checked) {
    assertEquals(
        List.of(
            "NOT_CHECKED APPLIER_ACCOUNT",
            "NOT_CHECKED BYPASS",
            "NOT_CHECKED FENCE_ACCOUNT",
            "NOT_CHECKED MPP_LOGIN",
            "NOT_CHECKED MPP_LOGIN",
            "NOT_CHECKED PROCEDURES",
            "NOT_CHECKED READ_ONLY_AT_BOOT",
            "NOT_CHECKED SERVER_ID",
            "NOT_CHECKED TABLES",
            "WARNING BINLOG_ROWS_QUERY_LOG_EVENTS",
            "WARNING SOURCE",
            "WARNING SOURCES"),
        findingSummaries(checked));
  }

  @Override
  void misconfigure(ServerProcess db) throws SQLException {
    db.executeLocally(
        """
        DROP EVENT mpp.dead_man;
        CREATE DEFINER = mppfence@localhost EVENT mpp.dead_man ON SCHEDULE EVERY 1 SECOND DO SET @mpp = 1;
        DROP PROCEDURE mpp.promote_server;
        REVOKE CONNECTION_ADMIN ON *.* FROM mpp@'%';
        GRANT SYSTEM_VARIABLES_ADMIN ON *.* TO dba;
        SET GLOBAL rpl_semi_sync_replica_enabled = OFF;
        CREATE USER applies@localhost;
        CHANGE REPLICATION SOURCE TO PRIVILEGE_CHECKS_USER = applies@localhost;
        CHANGE REPLICATION SOURCE TO SOURCE_HOST='192.0.2.7', SOURCE_AUTO_POSITION=0,
          SOURCE_CONNECT_RETRY=60, SOURCE_RETRY_COUNT=10\
        """);
  }

  @Override
  void assertMisconfigurationReported(CliResult checked) {
    assertFindings(
        checked, "ERROR", "RPL_SEMI_SYNC_REPLICA_ENABLED", "PROCEDURES", "APPLIER_ACCOUNT");
    assertFindings(checked, "WARNING", "CONNECT_RETRY", "RETRY_COUNT");
    checked.assertOutContains("lacks CONNECTION ADMIN ON *.*", "does not match this version");
    checked.unwrapped().assertOutContains("REVOKE SYSTEM_VARIABLES_ADMIN, SUPER ON *.* FROM");
    checked.assertNeverPrints("'root'@"); // Every server has this account.
  }

  @Test
  void preparesServerWithCloneDisabled() throws Exception {
    assertPreparesWithoutClone(startUnprepared(27, "--clone=OFF"));
  }

  @Test
  void preparesServerWithoutCloneLibrary() throws Exception {
    Path plugins = Files.createDirectory(dir.resolve("plugins"));
    try (var libraries =
        Files.newDirectoryStream(Path.of(unprepared.queryValue("SELECT @@plugin_dir")), "*.so")) {
      for (Path library : libraries) {
        Files.createSymbolicLink(plugins.resolve(library.getFileName()), library);
      }
    }
    Files.delete(plugins.resolve("mysql_clone.so"));
    assertPreparesWithoutClone(startUnprepared(28, "--plugin-dir=" + plugins));
  }

  /** Servers installed from Oracle's RPMs validate passwords. */
  @Test
  void preparesServerWithPasswordValidation() throws Exception {
    ServerProcess db =
        startUnprepared(
            30,
            "--plugin-load-add=validate_password.so",
            "--validate-password-policy=LOW",
            "--validate-password-check-user-name=OFF",
            "--validate-password-number-count=0",
            "--validate-password-mixed-case-count=0",
            "--validate-password-special-char-count=0",
            "--validate-password-length=1");
    new MppCliFixture(dir, db, unprepared)
        .prepare(db)
        .assertExit(0)
        .assertOutContains("is ready for MPP");
  }

  private void assertPreparesWithoutClone(ServerProcess db) throws Exception {
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    String before = db.binlogGtids();
    cli.prepare(db)
        .assertExit(0)
        .assertOutContains("mpp rejoin cannot reseed: ", "is ready for MPP");
    assertUntouched(db, before);
    assertFindings(cli.check(db).assertExit(0), "WARNING", "CLONE");
    cli.prepare(db).assertExit(0).assertOutContains("nothing to do", "mpp rejoin cannot reseed: ");
    assertUntouched(db, before);
  }

  /**
   * A switchover dry run reports what would happen to the events, and prepare enables them to keep
   * running.
   */
  @Test
  void applicationEventsMoveWithActiveRoleUnlessExcluded() throws Exception {
    ServerProcess db = startPrepared(25);
    ManagedServerFixture server = manage(db);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    db.executeLocally("CREATE EVENT app.nightly ON SCHEDULE EVERY 1 DAY DO DO 1");
    server.facts();
    cli.prepare(db, "--leave-events").assertExit(0);
    await(
        "it is told that they run nowhere",
        () -> pollEventReport(server).contains("nightly would run on no server"));
    String remedy =
        pollEventReport(server).replaceFirst(".* mpp (mysql prepare .*) for every server.*", "$1");
    cli.runAsRoot(MppCliFixture.appendArgs(remedy.split(" ", -1), db.name())).assertExit(0);
    await(
        "they go with the role",
        () -> pollEventReport(server).contains("would run only on the new ACTIVE server"));
    cli.prepare(db).assertOutContains("nothing to do");
  }

  @Test
  void eventsMoveWithActiveRoleByDefault() throws Exception {
    ServerProcess db = startPrepared(26);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    db.executeLocally("CREATE EVENT app.nightly ON SCHEDULE EVERY 1 DAY DO DO 1");
    cli.prepare(db)
        .assertOutContains(
            ScheduledEventStatements.definerPrivilege(closeLater(db.connectAsRoot())));
  }

  private static String pollEventReport(ManagedServerFixture server) {
    server.poll();
    return String.join("; ", server.delegate.describeEventsAfterFailover());
  }

  /** MPP holds the dead-man lock and promotes the server while prepare waits for that lock. */
  @Test
  void serverPromotedDuringPrepareStaysWritable() throws Exception {
    ServerProcess db = startPrepared(33);
    Connection manager = closeLater(db.connectAs(MANAGER));
    Rows.query(manager, "DO GET_LOCK('mpp_lease', 10)");
    var preparation = new FutureTask<>(() -> new MppCliFixture(dir, db, unprepared).prepare(db));
    db.executeLocally("DROP PROCEDURE mpp.reschedule_dead_man");
    Thread.startVirtualThread(preparation);
    await(
        "it waits", () -> db.countSessions("STATE = 'User lock' AND INFO LIKE '%mpp_lease%'") > 0);
    db.execute("SET GLOBAL read_only = 0");
    preparation.get().assertExit(0);
    assertFalse(db.isReadOnly());
  }

  @Test
  void ignoresTablespaceInTableDefinition() throws Exception {
    ServerProcess db = startPrepared(34);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    db.executeLocally("ALTER TABLE mpp.canary TABLESPACE innodb_system");
    cli.prepare(db).assertExit(0);
  }

  @Test
  void reportsAdministratorButKillsApplicationThatHoldsRequiredLock() throws Exception {
    ServerProcess db = startPrepared(32);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    String before = db.binlogGtids();
    Connection admin = closeLater(db.connectAsRoot());
    String id = Rows.queryValue(admin, "SELECT CONNECTION_ID()");
    Rows.query(admin, "DO GET_LOCK('mpp_prepare', 10)");
    cli.prepare(db)
        .assertExit(1)
        .assertErrContains(" of root@", "holds the lock mpp_prepare", "KILL " + id);
    assertUntouched(db, before);
    db.execute("KILL " + id);

    for (String lock : List.of("mpp_prepare", "mpp_lease")) {
      Rows.query(closeLater(db.connectAsApp()), "DO GET_LOCK(?, 10)", lock);
    }
    cli.prepare(db).assertExit(0);
  }

  /** A polling MPP node fences the server repeatedly during prepare. */
  @Test
  void preparesServerDespiteConcurrentFencing() throws Exception {
    ServerProcess db = startPrepared(23);
    ManagedServerFixture server = manage(db);
    MppCliFixture cli = new MppCliFixture(dir, db, unprepared);
    String before = db.binlogGtids();
    db.executeLocally("DROP EVENT mpp.dead_man; DROP PROCEDURE mpp.promote_server");
    AtomicBoolean done = new AtomicBoolean();
    Thread fencer =
        Thread.startVirtualThread(
            () -> {
              while (!done.get()) {
                if (server.poll() instanceof PollResult.Answered a && !a.facts().isReadOnly()) {
                  server.perform(ManagedServerFixture.FENCE, DEFAULT_TIMEOUT);
                }
              }
            });
    CliResult first = cli.prepare(db);
    await("MPP closed it", db::isFenced);
    done.set(true);
    fencer.join();
    CliResult last = first;
    if (first.exitCode() != 0) {
      // A fence may also kill the administrator's session, which the command reports.
      first.assertErrContains(db.name());
      last = cli.prepare(db);
    }
    last.assertExit(0);
    assertUntouched(db, before);
  }
}
