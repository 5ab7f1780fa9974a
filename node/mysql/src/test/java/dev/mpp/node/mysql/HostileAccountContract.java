package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Attacks on MPP's locks, procedures and process list checks (docs/concepts/security.md). The
 * account {@code app} has only its own schema, {@code nobody} has no password and can only lock one
 * table, and {@code monitor} has {@code SELECT, PROCESS, EXECUTE ON *.*}.
 */
abstract class HostileAccountContract extends RealServerTestBase {
  private static final int ER_PROCACCESS_DENIED = 1370;

  /** The comment does not fit the character set of the process list. */
  private static final String QUEUE_FOR_LOCK =
      "SET @name = '%s'; DO GET_LOCK(@name, 100) /* \uD83D\uDE00 */; DO SLEEP(100) /* \uD83D\uDE00 */";

  private static final String BLOCKED_IMITATOR =
      "USER = 'nobody' AND COMMAND = 'Binlog Dump' AND TIME >= 2";

  private ServerProcess db;
  private ManagedServerFixture server;
  private long epoch;

  @BeforeAll
  void start() throws Exception {
    db = startPrepared(61);
    db.executeLocally(
        """
        CREATE USER monitor@'%' IDENTIFIED BY 'monitor';
        GRANT SELECT, PROCESS, EXECUTE ON *.* TO monitor@'%';
        CREATE USER nobody@'%';
        GRANT SELECT, LOCK TABLES ON app.* TO nobody@'%';
        CREATE PROCEDURE app.run_as_root() DO SLEEP(100)\
        """);
  }

  @BeforeEach
  void reset() throws Exception {
    db.retryCleanup(() -> db.execute(db.setReadOnlySql()));
    server = manage(db).awaitReachable();
  }

  /** Runs the SQL in sessions that reconnect whenever they are killed, until the test ends. */
  private void attackRepeatedly(String user, int sessions, String sql) {
    AtomicBoolean stopped = new AtomicBoolean();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < sessions; i++) {
      threads.add(
          Thread.startVirtualThread(
              () -> {
                while (!stopped.get()) {
                  try (Connection connection = db.connect(user, user)) {
                    Rows.executeVerbatim(connection, List.of(sql));
                  } catch (SQLException e) {
                    // Killed or refused.
                  }
                }
              }));
    }
    closeLater(
        () -> {
          stopped.set(true);
          await(
              "the attack ends",
              () -> {
                killSessions("USER = '%s' OR INFO LIKE 'DO SLEEP(100)%%'".formatted(user));
                return threads.stream().noneMatch(Thread::isAlive);
              });
        });
  }

  private HostileClient connectHostileClient(String statement) throws Exception {
    return closeLater(new HostileClient(db.address(), "nobody")).logInAndRun(statement);
  }

  private void killSessions(String condition) {
    try (Connection root = db.connectAsRoot()) {
      String sql = "SELECT ID FROM information_schema.PROCESSLIST WHERE " + condition;
      for (String id : Rows.queryColumn(root, sql)) {
        Rows.query(root, "KILL " + id);
      }
    } catch (SQLException e) {
      // The session has exited, or a fence has killed this session. The caller retries.
    }
  }

  private void awaitSessions(int count, String condition) throws Exception {
    await(
        count + " sessions with " + condition,
        () ->
            db.evaluatesTrue(
                "COUNT(*) >= %d FROM information_schema.PROCESSLIST WHERE %s"
                    .formatted(count, condition)));
  }

  private void assertFencesWithoutManager() throws Exception {
    server.close();
    await("the dead-man switch fences", db::isFenced);
  }

  @Test
  void singleSiteServerFencesWhileApplicationHoldsReplicaCheckLock() throws Exception {
    server.promote(++epoch);
    server.assertSucceeds(new ServerCommand.StayWritableUnmanaged(List.of("192.0.2.1")));
    Rows.query(closeLater(db.connectAsApp()), "DO GET_LOCK('mpp_replica_check', 5)");

    assertFencesWithoutManager();
  }

  @Test
  void promotesAndFencesWhileSessionsQueueForDeadManLock() throws Exception {
    attackRepeatedly("app", 12, QUEUE_FOR_LOCK.formatted("mpp_lease"));
    awaitSessions(11, "STATE = 'User lock'");

    server.promote(++epoch);

    awaitSessions(12, "STATE = 'User lock'");
    assertFencesWithoutManager();
  }

  @Test
  void promotesWhileLockHolderRunsProcedureOfAdministrator() throws Exception {
    attackRepeatedly(
        "app",
        1,
        "DO GET_LOCK('mpp_prepare', 100), GET_LOCK('mpp_lease', 100); CALL app.run_as_root()");
    awaitSessions(1, "INFO = 'DO SLEEP(100)'");

    server.promote(++epoch);
  }

  @Test
  void commandTakesItsLockFromApplicationButNotFromAnotherCommand() throws Exception {
    attackRepeatedly("app", 4, QUEUE_FOR_LOCK.formatted("mpp_rejoin"));
    awaitSessions(3, "STATE = 'User lock'");

    ServerSession first = closeLater(db.openAdminSession());
    assertTrue(first.tryNamedLock("mpp_rejoin", 10));
    assertFalse(closeLater(db.openAdminSession()).tryNamedLock("mpp_rejoin", 1));
    assertEquals("1", Rows.queryValue(first.connection(), "SELECT 1"));
  }

  @Test
  void promotesWhileApplicationImitatesPendingFence() throws Exception {
    assumeTrue(!mariaDb, "only MySQL looks for a pending fence");
    server.promote(++epoch);
    Rows.query(closeLater(db.connectAsApp()), "LOCK TABLES app.locks WRITE");
    // The server waits for the table before it checks the privilege.
    attackRepeatedly("app", 1, "SET GLOBAL super_read_only = (SELECT MAX(v) FROM app.locks)");
    awaitSessions(1, "INFO LIKE 'SET GLOBAL super%' AND STATE LIKE 'Waiting for table%'");

    server.promote(++epoch);
  }

  @Test
  void fencesWhileApplicationImitatesReplica() throws Exception {
    server.promote(++epoch);
    connectHostileClient("LOCK TABLES app.locks WRITE").imitateReplica();
    awaitSessions(1, BLOCKED_IMITATOR);

    assertFencesWithoutManager();
  }

  @Test
  void managerFencesWhileApplicationImitatesReplica() throws Exception {
    server.promote(++epoch);
    connectHostileClient("LOCK TABLES app.locks WRITE").imitateReplica();
    awaitSessions(1, BLOCKED_IMITATOR);

    server.fence();
  }

  /** MariaDB shows such a session as killed until its next statement. */
  private void runAndCancel(String sql) throws Exception {
    Connection session = closeLater(db.connectAsApp());
    String id = Rows.queryValue(session, "SELECT CONNECTION_ID()");
    Rows.query(session, sql);
    Rows.query(closeLater(db.connectAsApp()), "KILL QUERY " + id);
    awaitSessions(1, "COMMAND = 'Killed' AND ID = " + id);
  }

  @Test
  void killsSessionThatKeptItsLocksAfterKillQuery() throws Exception {
    assumeTrue(mariaDb, "MySQL shows only disconnected sessions as killed");
    server.promote(++epoch);
    runAndCancel("LOCK TABLES app.locks WRITE");
    server.fence();

    server.promote(++epoch);
    runAndCancel("LOCK TABLES app.locks WRITE");
    assertFencesWithoutManager();
  }

  @Test
  void promotesWhileSessionKeepsItsLocksAfterKillQuery() throws Exception {
    assumeTrue(mariaDb, "MySQL shows only disconnected sessions as killed");
    Connection monitor = closeLater(db.connect("monitor", "monitor"));
    String id = Rows.queryValue(monitor, "SELECT CONNECTION_ID()");
    Rows.query(monitor, "BEGIN; SELECT * FROM mpp.canary LOCK IN SHARE MODE");
    db.execute("KILL QUERY " + id);

    server.promote(++epoch);
  }

  /**
   * On MySQL, {@code LOCK TABLES} also locks the tables of triggers, without checking privileges.
   * MariaDB's triggers do not block readers, so an administrator holds the lock there.
   */
  private void lockArmedTable() throws Exception {
    db.executeUnlogged(
        """
        CREATE TABLE IF NOT EXISTS app.bait (id INT PRIMARY KEY);
        CREATE DEFINER = nobody@'%' TRIGGER IF NOT EXISTS app.bait BEFORE DELETE ON app.bait
          FOR EACH ROW DELETE FROM mpp.armed\
        """);
    Rows.query(
        closeLater(mariaDb ? db.connectAsRoot() : db.connectAsApp()),
        "LOCK TABLES %s WRITE".formatted(byFlavor("mpp.armed", "app.bait")));
  }

  @Test
  void fencesWhileArmedTableIsLocked() throws Exception {
    server.promote(++epoch);
    awaitSessions(1, "USER = 'mppfence' AND INFO LIKE 'DO SLEEP(IF(%is_repeat%'");
    lockArmedTable();
    awaitSessions(1, "USER = 'mppfence' AND STATE = 'Waiting for table metadata lock'");

    assertFencesWithoutManager();
  }

  @Test
  void fencesWhenArmedTableWasLockedBeforeFirstRun() throws Exception {
    server.promote(++epoch);
    if (mariaDb) { // The watcher is older than every run, but is no run itself.
      db.execute("CALL mpp.set_login_barrier(1)");
      closeLater(() -> db.retryCleanup(() -> db.execute("CALL mpp.set_login_barrier(0)")));
      awaitSessions(1, "ID = IS_USED_LOCK('mpp_ack_watcher')");
    }
    db.execute("SET GLOBAL event_scheduler = OFF");
    await("no run is left", () -> db.countSessions(ServerProcess.DEAD_MAN_RUNS) == 0);
    lockArmedTable();
    db.execute("SET GLOBAL event_scheduler = ON");
    for (int i = 0; i < 6; i++) {
      String previousRun = db.lastDeadManRun();
      await("another run starts", () -> !db.lastDeadManRun().equals(previousRun));
    }
    assertFalse(db.isFenced());
    assertTrue(db.countSessions(ServerProcess.DEAD_MAN_RUNS) < 5, "runs accumulate");

    assertFencesWithoutManager();
  }

  @Test
  void promotesWhileForeignKeyReferencesFailsafeTable() throws Exception {
    assumeTrue(mariaDb, "MySQL requires the REFERENCES privilege, and MariaDB accepts SELECT");
    db.executeUnlogged(
        """
        REPLACE INTO mpp.failsafe VALUES (1, NOW(), 1, NULL, '[]', '[]');
        CREATE TABLE app.child (id TINYINT PRIMARY KEY REFERENCES mpp.failsafe (id));
        INSERT INTO app.child VALUES (1)\
        """);
    closeLater(() -> db.retryCleanup(() -> db.executeUnlogged("DROP TABLE app.child")));

    server.promote(++epoch);
  }

  @Test
  void promotesWhileLockHolderImitatesReplica() throws Exception {
    db.resetPromotionState(db.setReadOnlySql()); // An armed dead-man switch kills the holder first.
    connectHostileClient("DO GET_LOCK('mpp_lease', 10)").imitateReplica();
    awaitSessions(1, BLOCKED_IMITATOR);

    server.promote(++epoch);
  }

  /** On MySQL, this blocks every reader of the process list. */
  @Test
  void fencesWhileClientStallsInChangeOfUser() throws Exception {
    server.promote(++epoch);
    connectHostileClient("SET SESSION net_read_timeout = 1000").stallChangeOfUser("mpp");

    assertFencesWithoutManager();
  }

  @Test
  void fencesWhileEventTableIsBeingRead() throws Exception {
    assumeTrue(mariaDb, "MySQL's data dictionary cannot be locked by a query");
    server.promote(++epoch);
    String previousRun = db.lastDeadManRun();
    await("a run finds the server writable", () -> !db.lastDeadManRun().equals(previousRun));
    attackRepeatedly(
        "monitor", 1, "SELECT SLEEP(100) FROM mysql.event UNION ALL SELECT 1 FROM mysql.event");
    awaitSessions(1, "USER = 'event_scheduler' AND STATE = 'Waiting for table level lock'");

    assertFencesWithoutManager();
  }

  /** The process list shows a session under the definer's name while it is in a procedure. */
  @Test
  void fencesWhileLockHolderCallsProcedures() throws Exception {
    server.promote(++epoch);
    attackRepeatedly(
        "monitor", 3, "DO GET_LOCK('mpp_lease', 100);" + "CALL mpp.describe_server();".repeat(50));
    awaitSessions(3, "STATE = 'User lock'");

    assertFencesWithoutManager();
  }

  /** An application's event looks like a run of the dead-man event while it is in a procedure. */
  @Test
  void fencesWhileApplicationEventHoldsLockInProcedure() throws Exception {
    assumeTrue(mariaDb, "MySQL's grant tables cannot be locked without blocking the test");
    server.promote(++epoch);
    db.executeUnlogged(
        """
        CREATE USER job@'%' IDENTIFIED BY 'x'; GRANT EXECUTE ON *.* TO job@'%';
        GRANT ALL ON app.* TO job@'%'\
        """);
    // Keeps the event in the check of the caller.
    attackRepeatedly(
        "monitor", 1, "SELECT (SELECT COUNT(*) FROM mysql.procs_priv FOR UPDATE), SLEEP(100)");
    awaitSessions(1, "USER = 'monitor' AND STATE = 'User sleep'");
    Rows.query(
        closeLater(db.connect("job", "x")),
        """
        CREATE EVENT app.disguise ON SCHEDULE AT NOW() COMMENT 'mpp:leave' DO BEGIN
          DO GET_LOCK('mpp_lease', 100);
          CALL mpp.fence_server(0);
        END\
        """);
    awaitSessions(1, "USER = 'job' AND STATE = 'User lock'");

    assertFencesWithoutManager();
  }

  @Test
  void everyDefinerProcedureRefusesAccountWithGlobalExecute() throws Exception {
    db.executeLocally("DELETE FROM mpp.armed");
    try (Connection root = db.connectAsRoot()) {
      Rows.executeVerbatim(root, db.prepareSql().withAccountBlocking().statements());
    }
    List<Map<String, String>> procedures =
        db.queryRows(
            """
            SELECT ROUTINE_NAME AS name, (SELECT COUNT(*) FROM information_schema.PARAMETERS AS p
              WHERE p.SPECIFIC_SCHEMA = 'mpp' AND p.SPECIFIC_NAME = r.ROUTINE_NAME) AS parameters
            FROM information_schema.ROUTINES AS r
            WHERE ROUTINE_SCHEMA = 'mpp' AND SECURITY_TYPE = 'DEFINER'\
            """);
    assertTrue(procedures.size() > 20, procedures::toString);
    Connection monitor = closeLater(db.connect("monitor", "monitor"));
    for (Map<String, String> procedure : procedures) {
      List<String> arguments =
          Collections.nCopies((int) Rows.number(procedure, "parameters"), "@a");
      assertRefused(
          monitor,
          "CALL mpp.%s(%s)".formatted(Rows.text(procedure, "name"), String.join(",", arguments)));
    }
  }

  private static void assertRefused(Connection connection, String call) {
    SQLException refusal =
        assertThrows(SQLException.class, () -> Rows.query(connection, call), call);
    assertEquals(ER_PROCACCESS_DENIED, refusal.getErrorCode(), call + ": " + refusal);
  }

  @Test
  void acceptsAdministratorThroughRoleButNotNamesakeOrForgedGrantTable() throws Exception {
    db.executeLocally(
        """
        CREATE ROLE dba; GRANT ALL ON *.* TO dba;
        CREATE USER ann@'%' IDENTIFIED BY 'x'; GRANT dba TO ann@'%';
        CREATE USER bob@'192.0.2.1', bob@'%' IDENTIFIED BY 'x', MPP@'%' IDENTIFIED BY 'x';
        GRANT ALL ON *.* TO bob@'192.0.2.1';
        GRANT SELECT, EXECUTE, CREATE TEMPORARY TABLES ON *.* TO bob@'%', MPP@'%'\
        """);
    String call = "CALL mpp.disarm()";
    Rows.query(closeLater(db.connect("ann", "x")), "SET ROLE dba;" + call);
    assertRefused(closeLater(db.connect("MPP", "x")), call);

    Connection bob = closeLater(db.connect("bob", "x"));
    assertRefused(bob, call);
    Rows.query(
        bob,
        byFlavor(
            "CREATE TEMPORARY TABLE mysql.roles_mapping SELECT '%' AS Host, 'bob' AS User, 'dba' AS Role",
            "CREATE TEMPORARY TABLE mysql.role_edges SELECT '%' AS FROM_HOST, 'dba' AS FROM_USER,"
                + " '%' AS TO_HOST, 'bob' AS TO_USER"));
    assertThrows(SQLException.class, () -> Rows.query(bob, call));
  }

  @Test
  void matchesNetmasksAgainstCallersAddress() throws Exception {
    db.executeLocally(
        """
        CREATE USER eve@'%1$s' IDENTIFIED BY 'x', eve@'192.0.2.0/255.255.255.0', eve@'%%';
        GRANT ALL ON *.* TO eve@'%1$s';
        CREATE USER joe@'%1$s' IDENTIFIED BY 'x', joe@'192.0.2.0/255.255.255.0', joe@'%%';
        GRANT EXECUTE ON *.* TO joe@'%1$s'; GRANT ALL ON *.* TO joe@'192.0.2.0/255.255.255.0', joe@'%%'\
        """
            .formatted(byFlavor("127.0.0.0/255.0.0.0", "127.0.0.0/8")));

    Rows.query(closeLater(db.connect("eve", "x")), "CALL mpp.disarm()");
    assertRefused(closeLater(db.connect("joe", "x")), "CALL mpp.disarm()");
  }

  @Test
  void refusesCallFromApplicationEvent() throws Exception {
    server.promote(++epoch);
    db.executeUnlogged(
        """
        CREATE USER batch@'%' IDENTIFIED BY 'x'; GRANT EXECUTE ON *.* TO batch@'%';
        GRANT ALL ON app.* TO batch@'%'\
        """);
    Rows.query(
        closeLater(db.connect("batch", "x")),
        """
        CREATE EVENT app.attack ON SCHEDULE AT NOW() COMMENT 'mpp:leave' DO BEGIN
          DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END;
          CALL mpp.disarm();
          INSERT INTO app.t (v) VALUES (61);
        END\
        """);
    await("the event has run", () -> db.countRows("app.t WHERE v = 61") == 1);

    assertEquals(1, db.countRows("mpp.armed"));
  }
}
