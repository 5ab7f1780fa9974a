package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.ChannelOptions;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.check.FragmentState;
import dev.mpp.node.mysql.check.ReadOnlyAdminGrants;
import dev.mpp.node.mysql.check.ReadOnlyAdminGrants.Grantee;
import dev.mpp.node.mysql.check.ReadOnlyBypassCheck;
import dev.mpp.node.mysql.check.RequirementsBuilder;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerInspector;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The readiness checks of one real server, run with MPP's own account. */
abstract class ReadinessChecksContract extends RealServerTestBase {
  private static final ServerAddress REMOTE_REPLICA = new ServerAddress("10.2.0.1", 3306);
  private static final String MARK_ADOPTED =
      "INSERT INTO mpp.canary (service, epoch, site) VALUES ('orders', 7, 'a')";

  private ServerProcess db;
  private ServerInspector inspector;
  private Optional<ReplicationAccount> replication;
  private ChannelOptions channel;
  private List<String> adminAccounts;
  private Map<String, String> accounts;
  private FragmentState fragment;

  @BeforeAll
  void startServer() throws Exception {
    db = startPrepared(1, byFlavor("--ssl", ""));
  }

  @BeforeEach
  void resetExpectations() {
    inspector = new ServerInspector();
    adminAccounts = List.of();
    accounts = Map.of();
    fragment = FragmentState.INSTALLED;
    replicateAs("repl", "repl");
  }

  private void replicateAs(String user, String password) {
    replication = Optional.of(new ReplicationAccount(new Credentials(user, () -> password), false));
    channel = new ChannelOptions(user, false, "", false, false);
  }

  private List<Finding> inspect() throws Exception {
    return inspectProfile().findings();
  }

  private ServerCheck.Requirements requirements() {
    return RequirementsBuilder.builder()
        .managerUser("mpp")
        .semiSync(true)
        .rpoZero(true)
        .blocksAccounts(false)
        .kind(ServiceKind.FAILOVER)
        .servers(Set.of(new ServerAddress("10.1.0.1", 3306), REMOTE_REPLICA))
        .usage(ServerCheck.ServerUsage.CANDIDATE)
        .allowedUntestedSeries(List.of())
        .adminAccounts(adminAccounts)
        .outsideChannels(List.of())
        .build();
  }

  private ServerProfile inspectProfile() throws Exception {
    return inspectProfile(db);
  }

  private ServerProfile inspectProfile(ServerProcess server) throws Exception {
    var expected =
        new ServerInspector.Expectations(
            requirements(),
            MANAGER,
            replication,
            Map.of(REMOTE_REPLICA, channel),
            () -> Optional.of(new ServerInspector.LeaseSummary("orders", 7, false)),
            fragment);
    var profile =
        ServerProfileBuilder.builder()
            .service(new ServiceName("db.example.com"))
            .address(server.address())
            .version("")
            .sections(Map.of(ServerProfile.Kind.ACCOUNT, accounts))
            .build();
    try (ServerSession session = ServerSession.open(server.address(), MANAGER, DEFAULT_TIMEOUT)) {
      return inspector.inspect(session, profile, expected, System.nanoTime());
    }
  }

  private List<Finding> blockers() throws Exception {
    return inspect().stream().filter(Finding::isError).toList();
  }

  private void assertBlocked(String... parts) throws Exception {
    assertContains(blockers().toString(), parts);
  }

  private void assertBlockedUntilUndone(String change, String undo, String... parts)
      throws Exception {
    db.executeLocally(change);
    try {
      assertBlocked(parts);
    } finally {
      db.executeLocally(undo);
    }
    assertEquals(List.of(), blockers());
  }

  @Test
  void runsEveryCheckWithoutFindingsOnPreparedServer() throws Exception {
    assertEquals(List.of(), inspect());
  }

  @Test
  void reportsDamagedSchemaAlthoughItsVersionIsCurrent() throws Exception {
    List<String> damages =
        List.of(
            "DROP PROCEDURE mpp.arm",
            "ALTER PROCEDURE mpp.promote_server SQL SECURITY INVOKER",
            "DROP TABLE mpp.fence_exemption",
            "DROP EVENT mpp.dead_man",
            "REVOKE INSERT ON mpp.armed FROM mppfence@localhost",
            "REVOKE UPDATE ON mpp.canary FROM mpp@'%'");
    assertEquals(List.of(), blockers());
    try {
      db.executeLocally(String.join(";", damages));
      assertBlocked(
          "MPP_SCHEMA",
          "mpp mysql prepare",
          "mpp.arm, mpp.fence_exemption, mpp.promote_server",
          "no event mpp.dead_man",
          "mppfence lacks INSERT ON mpp.armed",
          "mpp lacks UPDATE ON mpp.canary");
      db.executeLocally("DROP PROCEDURE mpp.describe_schema");
      assertBlocked("MPP_SCHEMA", "describe_schema");
    } finally {
      db.prepareAgain();
    }
    assertEquals(List.of(), blockers());
  }

  @Test
  void reportsCanaryEpochAheadOfLease() throws Exception {
    db.executeLocally(MARK_ADOPTED);
    assertEquals(List.of(), blockers());
    String undo = "UPDATE mpp.canary SET epoch = 7 WHERE service = 'orders'";
    assertBlockedUntilUndone("UPDATE mpp.canary SET epoch = ~0", undo, "refuse a promotion", undo);

    db.executeLocally("UPDATE mpp.canary SET epoch = 8");
    assertEquals(List.of(), blockers(), "the lease may be about to arrive");
    assertBlockedUntilUndone("DO 0", "DELETE FROM mpp.canary", "has epoch 8");
  }

  @Test
  void reportsRowsThatSuspendDeadManSwitch() throws Exception {
    assertBlockedUntilUndone(
        """
        INSERT INTO mpp.failsafe VALUES (1, NOW(), 1e12, NOW(), '', '');
        INSERT INTO mpp.armed (id, grace_from, grace_until) VALUES (2, NOW(), '2037-01-01'), (3, NULL, NULL)\
        """,
        "DELETE FROM mpp.failsafe; DELETE FROM mpp.armed",
        "several rows",
        "grace period of more than",
        "permit of more than");
    db.executeLocally("INSERT INTO mpp.fence_exemption VALUES (1, '-', NOW(), NULL)");
    db.execute("SET GLOBAL read_only = 0");
    try {
      assertBlocked("several sites");
    } finally {
      db.executeLocally("DELETE FROM mpp.fence_exemption; " + db.setReadOnlySql());
    }
  }

  @Test
  void namesAccountsThatCanWriteToSchema() throws Exception {
    db.executeLocally(
        """
        CREATE USER dml@'%', wildcard@'%', one_column@'%', by_role@'%', reader@'%', ''@'192.0.2.1';
        CREATE USER locked@'%' ACCOUNT LOCK; CREATE ROLE editor;
        GRANT SELECT, UPDATE ON *.* TO dml@'%', locked@'%'; GRANT DELETE ON `m%`.* TO wildcard@'%';
        GRANT UPDATE (epoch) ON mpp.canary TO one_column@'%';
        GRANT INSERT ON mpp.* TO editor; GRANT editor TO by_role@'%';
        GRANT SELECT, PROCESS, EXECUTE ON *.* TO reader@'%'\
        """);
    try {
      List<Finding> findings = inspect();
      assertContains(
          findings.toString(),
          "dml@% can change or lock mpp.* with its privileges on *.*",
          "wildcard@%",
          "one_column@%",
          "by_role@%",
          "through the role editor",
          "DROP USER ''@'192.0.2.1'");
      assertEquals(5, findings.size(), findings::toString);
      adminAccounts = List.of("dml@%", "wildcard");
      assertEquals(3, inspect().size());
    } finally {
      db.executeLocally(
          """
          DROP USER dml@'%', wildcard@'%', one_column@'%', by_role@'%', reader@'%', ''@'192.0.2.1', locked@'%';
          DROP ROLE editor\
          """);
    }
  }

  @Test
  void deniesManagerDirectCallsOfInternalProcedures() throws Exception {
    Connection manager = closeLater(db.connectAs(MANAGER));
    for (String call :
        byFlavor(
            List.of("arm('')", "advance_gtid('orders', 1, 'a')", "reset_binlog('', '')"),
            List.of("arm('')", "abort_partial_transaction('')"))) {
      Rows.query(manager, "DO GET_LOCK('mpp_lease', 10)");
      SQLException refusal =
          assertThrows(SQLException.class, () -> Rows.query(manager, "CALL mpp." + call));
      assertTrue(ServerError.DENIED.matches(refusal), refusal::toString);
    }
  }

  @Test
  void reportsDurabilitySettingsChangedAtRunTime() throws Exception {
    assertBlockedUntilUndone(
        "SET GLOBAL sync_binlog = 0, GLOBAL innodb_flush_log_at_trx_commit = 2",
        "SET GLOBAL sync_binlog = 1, GLOBAL innodb_flush_log_at_trx_commit = 1",
        "SET GLOBAL sync_binlog = 1",
        "innodb_flush_log_at_trx_commit is 2");
  }

  @Test
  void reportsWritableStartAsErrorAndUnknownStartAsNotChecked() throws Exception {
    ServerProcess server = startPrepared(4);
    assertEquals(Severity.PASSED, checkStart(server, FragmentState.MISSING), "not adopted yet");
    server.executeLocally(MARK_ADOPTED);
    server.restart();
    assertEquals(Severity.PASSED, checkStart(server, FragmentState.UNKNOWN));
    assertEquals(Severity.ERROR, checkStart(server, FragmentState.MISSING));

    server.execute("SET GLOBAL read_only = 0");
    assertEquals(Severity.NOT_CHECKED, checkStart(server, FragmentState.UNKNOWN));
    assertEquals(Severity.PASSED, checkStart(server, FragmentState.INSTALLED));

    server.restartWith("--read-only=0", "--loose-super-read-only=0");
    server.executeUnlogged("UPDATE mpp.canary SET at = NOW() - INTERVAL 1 DAY");
    assertEquals(Severity.ERROR, checkStart(server, FragmentState.UNKNOWN));
    server.executeUnlogged("UPDATE mpp.canary SET at = NOW()");
    assertEquals(
        Severity.NOT_CHECKED, checkStart(server, FragmentState.UNKNOWN), "adopted while running");
  }

  private Severity checkStart(ServerProcess server, FragmentState state) throws Exception {
    fragment = state;
    return inspectProfile(server).findings().stream()
        .filter(finding -> finding.check().name().equals("READ_ONLY_AT_BOOT"))
        .map(Finding::severity)
        .findFirst()
        .orElse(Severity.PASSED);
  }

  @Test
  void reportsPersistedValuesThatWeakenNextStart() throws Exception {
    assumeTrue(!mariaDb, "MariaDB has no SET PERSIST");
    db.executeLocally(MARK_ADOPTED);
    closeLater(() -> db.executeLocally("DELETE FROM mpp.canary"));
    for (String name :
        List.of("read_only", "super_read_only", "event_scheduler", "skip_replica_start")) {
      String reset = "RESET PERSIST " + name;
      assertBlockedUntilUndone("SET PERSIST_ONLY " + name + " = 0", reset, reset);
    }
  }

  @Test
  void resetsOnlyPersistedValuesThatTurnReadOnlyOff() throws Exception {
    assumeTrue(!mariaDb, "MariaDB has no SET PERSIST");
    closeLater(() -> db.execute("RESET PERSIST"));
    Connection manager = closeLater(db.connectAs(MANAGER));
    db.execute("SET PERSIST_ONLY read_only = 'off', super_read_only = 0");
    assertEquals(
        List.of("read_only", "super_read_only"), StoredProcedures.resetPersistedReadOnly(manager));

    db.execute("SET PERSIST_ONLY read_only = FALSE, super_read_only = ON, max_error_count = 0");
    assertEquals(List.of("read_only"), StoredProcedures.resetPersistedReadOnly(manager));
    assertEquals(List.of(), StoredProcedures.resetPersistedReadOnly(manager));
    assertEquals(
        "max_error_count,super_read_only",
        db.queryValue(
            "SELECT GROUP_CONCAT(VARIABLE_NAME ORDER BY 1) FROM performance_schema.persisted_variables"));
    assertTrue(db.isFenced());
  }

  @Test
  void warnsAboutProcedureThatWritesOnReadOnlyServer() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    db.executeLocally(
        "CREATE DEFINER = root@localhost PROCEDURE app.count_call() UPDATE app.locks SET v = v + 1;"
            + " GRANT EXECUTE ON PROCEDURE app.count_call TO app@'%'");
    closeLater(() -> db.executeLocally("DROP PROCEDURE app.count_call"));
    Connection app = closeLater(db.connectAsApp());
    String call = "BEGIN; CALL app.count_call(); ROLLBACK";
    Rows.query(app, call);
    assertContains(inspect().toString(), "WARNING", "DEFINERS", "app.count_call");

    db.executeLocally("ALTER PROCEDURE app.count_call SQL SECURITY INVOKER");
    assertEquals(
        1290, assertThrows(SQLException.class, () -> Rows.query(app, call)).getErrorCode());
    assertEquals(List.of(), inspect());
  }

  @Test
  void checksAccountThatExistsOnlyForDatabaseHosts() throws Exception {
    String account = "remote@'10.2.0.1'";
    String password = "a password of more than thirty-two bytes";
    db.executeLocally(
        "CREATE USER %1$s IDENTIFIED BY '%2$s'; GRANT REPLICATION SLAVE ON *.* TO %1$s"
            .formatted(account, password));
    replicateAs("remote", password);
    assertEquals(List.of(), inspect());

    String alter = "ALTER USER " + account;
    assertBlockedUntilUndone(
        alter + " IDENTIFIED BY 'other'",
        alter + " IDENTIFIED BY '" + password + "'",
        "is not the configured one");
    assertBlockedUntilUndone(alter + " ACCOUNT LOCK", alter + " ACCOUNT UNLOCK", "is locked");
    assertBlockedUntilUndone(
        alter + " PASSWORD EXPIRE", alter + " IDENTIFIED BY '" + password + "'", "has expired");
    assertBlockedUntilUndone(alter + " REQUIRE SSL", alter + " REQUIRE NONE", "requires TLS");
    assertBlockedUntilUndone(
        "REVOKE REPLICATION SLAVE ON *.* FROM " + account,
        "GRANT REPLICATION SLAVE ON *.* TO " + account,
        "lacks REPLICATION SLAVE");
    assertBlockedUntilUndone(
        "RENAME USER " + account + " TO remote@'10.1.0.1'",
        "RENAME USER remote@'10.1.0.1' TO " + account,
        "has no account for 10.2.0.1");
    channel = new ChannelOptions("remote", true, "", false, false);
    assertBlockedUntilUndone(alter + " REQUIRE X509", alter + " REQUIRE SSL", "client certificate");
    db.executeLocally(alter + " REQUIRE CIPHER 'TLS_AES_256_GCM_SHA384'");
    assertContains(inspect().toString(), "NOT_CHECKED", "only a login can verify");
  }

  @Test
  void reportsMissingAuthenticationPluginRatherThanPassword() throws Exception {
    db.executeLocally(
        "CREATE USER absent@'%' IDENTIFIED BY 'pw'; GRANT REPLICATION SLAVE ON *.* TO absent@'%';"
            + byFlavor(
                "UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.plugin', 'ed25519')",
                "UPDATE mysql.user SET plugin = 'auth_socket', authentication_string = ''")
            + " WHERE User = 'absent'; FLUSH PRIVILEGES");
    replicateAs("absent", "pw");
    assertBlocked("which is not loaded", "load the plugin");
    assertFalse(blockers().toString().contains("password"));
  }

  @Test
  void doesNotCompareSaltedPasswordOfReplicationUser() throws Exception {
    accounts = Map.of("'repl'@'%'", "login=a;salted=123;TLS=", "'app'@'%'", "login=a;salted=456");
    assertEquals(
        Map.of("'repl'@'%'", "login=a;TLS=", "'app'@'%'", "login=a;salted=456"),
        inspectProfile().section(ServerProfile.Kind.ACCOUNT));
  }

  @Test
  void logsInWhenStoredHashCannotDecide() throws Exception {
    db.executeLocally(
        byFlavor(
                "CREATE USER two@'%' IDENTIFIED VIA mysql_native_password USING PASSWORD('new') OR mysql_native_password USING PASSWORD('old')",
                "CREATE USER two@'%' IDENTIFIED BY 'old'; ALTER USER two@'%' IDENTIFIED BY 'new' RETAIN CURRENT PASSWORD")
            + "; GRANT REPLICATION SLAVE ON *.* TO two@'%'");
    replicateAs("two", "old");
    assertEquals(List.of(), inspect());
    replicateAs("two", "neither");
    assertBlocked("Access denied");
  }

  @Test
  void reportsSecureTransportOnlyForUnencryptedChannel() throws Exception {
    Connection root = closeLater(db.connectAsRoot());
    Rows.query(root, "SET GLOBAL require_secure_transport = ON");
    try {
      assertBlocked("require_secure_transport is ON");
      channel = new ChannelOptions("repl", true, "", false, false);
      assertEquals(List.of(), blockers());
    } finally {
      Rows.query(root, "SET GLOBAL require_secure_transport = OFF");
    }
  }

  @Test
  void reportsServerCertificateFromAnotherCa(@TempDir Path dir) throws Exception {
    SelfSignedCertificate.write(dir.resolve("ca.crt"), dir.resolve("ca.key"));
    String caFile = dir.resolve("ca.crt").toString();
    replication =
        Optional.of(
            new ReplicationAccount(
                new Credentials("repl", () -> "repl"),
                true,
                new ChannelCertificates(caFile, true, "", "")));
    channel = new ChannelOptions("repl", true, caFile, true, false);
    assertBlocked("signed by " + caFile);
  }

  @Test
  void reportsPasswordChangeUnderOperatorManagedChannel() throws Exception {
    replication = Optional.empty();
    ServerProcess replica = startPrepared(2);
    replica.configureSource(db);
    replica.executeInDialect("START SLAVE");
    await(
        seconds(60),
        "the connection is older than the tolerance",
        () -> db.countSessions("COMMAND LIKE 'Binlog Dump%' AND TIME >= 5") == 1);
    assertEquals(List.of(), blockers());
    db.executeLocally("ALTER USER repl@'%' IDENTIFIED BY 'changed'");
    try {
      assertBlocked("was changed after the replica connected");
    } finally {
      db.executeLocally("ALTER USER repl@'%' IDENTIFIED BY 'repl'");
    }
  }

  @Test
  void reportsReadOnlyBypassUntilPrivilegedSessionsEnd() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    db.executeLocally("CREATE USER shop@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO shop@'%'");
    closeLater(() -> db.executeLocally("DROP USER shop@'%'"));
    assertEquals(List.of(), inspect(), "an unused account");
    String revoke = "REVOKE READ_ONLY ADMIN ON *.* FROM 'shop'@'%'";
    try (Connection session = db.connect("shop", "x")) {
      adminAccounts = List.of("shop"); // as for the rejoin account
      assertEquals(List.of(), blockers());
      adminAccounts = List.of("shop@%");
      assertEquals(List.of(), blockers());
      adminAccounts = List.of();
      assertBlocked(revoke);
      db.executeLocally(revoke);
      Rows.query(session, "SET sql_log_bin = 0; UPDATE app.locks SET v = v + 1");
      assertBlocked("KILL USER 'shop'");
    }
    closeLater(db.connect("shop", "x"));
    await("a new session is not reported", () -> blockers().isEmpty());
  }

  @Test
  void reportsReadOnlyBypassThroughRoleOrPublic() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    String revoke = "REVOKE READ_ONLY ADMIN ON *.* FROM ";
    closeLater(() -> db.executeLocally("DROP ROLE dba, team"));
    assertBlockedUntilUndone(
        "CREATE ROLE dba, team; GRANT ALL ON *.* TO dba; GRANT dba TO team; GRANT team TO app@'%'",
        revoke + "'dba'", "app@%", revoke + "'dba'");
    assertBlockedUntilUndone(
        "GRANT READ_ONLY ADMIN ON *.* TO PUBLIC", revoke + "PUBLIC", "app@%", revoke + "PUBLIC");
  }

  /**
   * The server converts the stored privileges of earlier versions when it loads them. Every user
   * below stands for one side of a boundary, and the server itself says who can write.
   */
  @Test
  void findsExactlyTheAccountsOfEarlierVersionsThatBypassReadOnly() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    List<String> users = createAccountsOfEarlierVersions();
    Set<String> writers = new TreeSet<>();
    for (String user : users) {
      if (canWrite(user)) {
        writers.add(user + "@%");
      }
    }
    assertTrue(writers.containsAll(List.of("old_101099_super@%", "old_101099_super_role@%")));
    assertFalse(writers.contains("old_101100_super@%"));

    assertEquals(writers, findOldAccounts(blockers().toString()));
    Connection root = closeLater(db.connectAsRoot());
    assertEquals(
        writers,
        findOldAccounts(ReadOnlyAdminGrants.read(root).findUnlistedAccounts(List.of()).toString()));
    try (ServerSession admin = db.openAdminSession()) {
      List<Finding> checked = ServerCheck.run(admin, requirements()).findings();
      assertEquals(
          writers,
          findOldAccounts(
              checked.stream().filter(f -> f.check().name().equals("BYPASS")).toList().toString()));
    }

    assertEquals(writers.size(), revokeReported().size());
    for (String user : users) {
      assertFalse(canWrite(user), user);
    }
  }

  /** Returns the users. Each has its global privileges either directly or through a role. */
  private List<String> createAccountsOfEarlierVersions() throws SQLException {
    Map<String, Long> masks =
        Map.of(
            "super",
            1L << 15,
            "admin",
            1L << 33,
            "monitor",
            1L << 15 | 1L << 38,
            "unknown",
            1L << 15 | 1L << 39,
            "other",
            1L << 8,
            "all",
            -1L);
    List<String> users = new ArrayList<>();
    StringBuilder sql = new StringBuilder();
    for (int version :
        List.of(0, 100399, 100400, 100501, 100502, 100507, 100508, 101099, 101100, 1000000)) {
      masks.forEach(
          (name, mask) -> {
            String user = "old_%d_%s".formatted(version, name);
            users.addAll(List.of(user, user + "_role"));
            sql.append(
                """
                CREATE ROLE %1$s_source;
                GRANT UPDATE, SELECT ON app.* TO %1$s@'%%' IDENTIFIED BY 'x', %1$s_role@'%%' IDENTIFIED BY 'x';
                GRANT %1$s_source TO %1$s_role@'%%'; SET DEFAULT ROLE %1$s_source FOR %1$s_role@'%%';
                UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.access', %2$s, '$.version_id', %3$d)
                WHERE User IN ('%1$s', '%1$s_source');
                """
                    .formatted(user, Long.toUnsignedString(mask), version));
          });
    }
    closeLater(
        () ->
            db.executeLocally(
                """
                DELETE FROM mysql.global_priv WHERE User LIKE 'old%'; DELETE FROM mysql.db WHERE User LIKE 'old%';
                DELETE FROM mysql.roles_mapping WHERE Role LIKE 'old%'; FLUSH PRIVILEGES\
                """));
    db.executeLocally(
        sql
            + """
            UPDATE mysql.global_priv SET Priv = JSON_REMOVE(Priv, '$.version_id') WHERE User LIKE 'old_0%';
            FLUSH PRIVILEGES\
            """);
    return users;
  }

  private boolean canWrite(String user) throws SQLException {
    try (Connection session = db.connect(user, "x")) {
      Rows.query(session, "BEGIN; UPDATE app.locks SET v = v + 1; ROLLBACK");
      return true;
    } catch (SQLException e) {
      assertEquals(1290, e.getErrorCode(), e::toString);
      return false;
    }
  }

  private static Set<String> findOldAccounts(String text) {
    return Pattern.compile("old_\\w+@%")
        .matcher(text.replace("'", ""))
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Revokes as a node does after an inspection, and returns the grantees. */
  private List<String> revokeReported() throws Exception {
    inspect();
    ReadOnlyBypassCheck check = inspector.bypassCheck();
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      List<Grantee> grantees =
          ReadOnlyAdminGrants.read(session.connection())
              .selectRevocable(check.reportedAccounts(), adminAccounts);
      for (Grantee grantee : grantees) {
        grantee.revoke(session.connection());
      }
      check.killSessionsIfReadOnly(session, check.reportedAccounts());
      return grantees.stream().map(Grantee::toString).toList();
    }
  }

  @Test
  void revokesOnlyReadOnlyAdminWithoutLoggingIt() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    String user = "o'`b\\r@\u00e9";
    String account = "`o'``b\\r@\u00e9`@'%'";
    String write = "UPDATE app.locks SET v = v + 1";
    db.executeLocally(
        "CREATE USER " + account + " IDENTIFIED BY 'x'; GRANT ALL ON *.* TO " + account);
    closeLater(() -> db.executeLocally("DROP USER " + account));
    Connection earlier = closeLater(db.connect(user, "x"));
    String position = db.queryValue("SELECT @@gtid_binlog_pos");

    assertEquals(List.of(user + "@%"), revokeReported());

    assertEquals(position, db.queryValue("SELECT @@gtid_binlog_pos"));
    assertThrows(SQLException.class, () -> Rows.query(earlier, "DO SLEEP(10)"));
    Connection later = closeLater(db.connect(user, "x"));
    assertEquals(
        1290, assertThrows(SQLException.class, () -> Rows.query(later, write)).getErrorCode());
    assertContains(Rows.queryValue(later, "SHOW GRANTS"), "INSERT", "SUPER", "BINLOG ADMIN");
  }

  @Test
  void revokesFromRoleOrPublicUnlessAdministratorDependsOnIt() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    closeLater(() -> db.executeLocally("DROP ROLE dba, team; DROP USER ann@'%'"));
    db.executeLocally(
        "CREATE ROLE dba, team; GRANT READ_ONLY ADMIN ON *.* TO dba; GRANT dba TO team;"
            + " GRANT team TO app@'%'; CREATE USER ann@'%'; GRANT dba TO ann@'%'");
    adminAccounts = List.of("ann@%");
    assertEquals(List.of(), revokeReported());
    assertBlocked("app@%");

    db.executeLocally(
        "GRANT READ_ONLY ADMIN ON *.* TO ann@'%'; GRANT READ_ONLY ADMIN ON *.* TO PUBLIC");
    assertTrue(revokeReported().containsAll(List.of("role PUBLIC", "role dba")));
    assertEquals(List.of(), blockers());
    assertContains(db.queryRows("SHOW GRANTS FOR ann@'%'").toString(), "READ_ONLY ADMIN");
  }

  @Test
  void keepsPrivilegeOfLastAccountThatCanGrantIt() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    db.executeLocally("CREATE USER dba@'%'; GRANT ALL ON *.* TO dba@'%' WITH GRANT OPTION");
    closeLater(() -> db.executeLocally("DROP USER dba@'%'"));
    Connection root = closeLater(db.connectAsRoot());
    Set<String> reported = Set.of("dba@%");
    assertEquals(
        List.of(new Grantee("dba", "%")),
        ReadOnlyAdminGrants.read(root).selectRevocable(reported, List.of()));

    String others =
        db.queryValue(
            "SELECT GROUP_CONCAT(QUOTE(User), '@', QUOTE(Host)) FROM mysql.user"
                + " WHERE Grant_priv = 'Y' AND User <> 'mppfence'"
                + " AND Host IN ('localhost', '127.0.0.1', '::1')");
    try {
      Rows.query(root, "SET sql_log_bin = 0; ALTER USER " + others + " ACCOUNT LOCK");
      assertEquals(List.of(), ReadOnlyAdminGrants.read(root).selectRevocable(reported, List.of()));
    } finally {
      Rows.query(root, "ALTER USER " + others + " ACCOUNT UNLOCK");
    }
  }

  @Test
  void ignoresCommandThatTakesItsLockLate() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    db.executeLocally("CREATE USER dba@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO dba@'%'");
    closeLater(() -> db.executeLocally("DROP USER dba@'%'"));
    Connection command = closeLater(db.connect("dba", "x"));
    String lateLock = "DO SLEEP(1), GET_LOCK(CONCAT('mpp_command_', CONNECTION_ID()), 0)";
    var login = new FutureTask<>(() -> Rows.query(command, lateLock));
    Thread.startVirtualThread(login);

    assertEquals(List.of(), revokeReported());
    login.get();
  }

  /** A command's short session can take its lock and end between two looks at the process list. */
  @Test
  void needsSeveralSessionsThatEndEarlyWithoutSchema() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    db.executeLocally("CREATE USER dba@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO dba@'%'");
    closeLater(() -> db.executeLocally("DROP USER dba@'%'"));
    assertEquals(List.of(), revokeDuringShortSession("DO 0"));
    assertEquals(List.of(), revokeDuringShortSession("DO 0"));
    assertEquals(List.of("dba@%"), revokeDuringShortSession("DO 0"));
  }

  @Test
  void revokesAfterOneShortSessionInSchema() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    db.executeLocally("CREATE USER dba@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO dba@'%'");
    closeLater(() -> db.executeLocally("DROP USER dba@'%'"));
    assertEquals(List.of("dba@%"), revokeDuringShortSession("USE app"));
  }

  /** The session ends as soon as the check has seen it and read the accounts. */
  private List<String> revokeDuringShortSession(String statement) throws Exception {
    Connection client = closeLater(db.connect("dba", "x"));
    Rows.query(client, statement);
    var revocation = new FutureTask<>(this::revokeReported);
    Thread inspection = Thread.ofPlatform().start(revocation);
    await(
        "the check waits for the session",
        () ->
            Stream.of(inspection.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("awaitNewSessions")));
    client.close();
    return revocation.get();
  }

  @Test
  void revokeProcedureRefusesOwnAccountsAndOtherCallers() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      for (String user : List.of("mppfence", "root")) {
        var own = new Grantee(user, "localhost");
        assertThrows(SQLException.class, () -> own.revoke(session.connection()));
        // Neither a padded name nor SQL text matches an account.
        new Grantee(user + " ", "localhost").revoke(session.connection());
        new Grantee(user + "`@`localhost", "").revoke(session.connection());
        assertEquals(
            "1",
            db.queryValue(
                "SELECT JSON_VALUE(Priv, '$.access') >> 33 & 1 FROM mysql.global_priv"
                    + " WHERE Host = 'localhost' AND User = '"
                    + user
                    + "'"));
      }
    }
    db.executeLocally("GRANT EXECUTE ON *.* TO app@'%'");
    closeLater(() -> db.executeLocally("REVOKE EXECUTE ON *.* FROM app@'%'"));
    Connection app = closeLater(db.connectAsApp());
    assertEquals(
        1370,
        assertThrows(SQLException.class, () -> new Grantee("app", "%").revoke(app)).getErrorCode());
  }

  @Test
  void refusesAdoptionWhileApplicationBypassesReadOnly() throws Exception {
    assumeTrue(mariaDb, "no account bypasses super_read_only");
    ServerProcess primary = startPrepared(3);
    primary.executeLocally("GRANT ALL ON *.* TO app@'%'; SET GLOBAL read_only = 0");
    ManagedServerFixture server = manage(primary).awaitReachable();
    server.holdDeadManLock();
    var adopt = new ServerCommand.Adopt("orders", 1, "paris");
    String revoke = "REVOKE READ_ONLY ADMIN ON *.* FROM 'app'@'%'";
    server.assertFails(adopt, revoke);
    assertFalse(primary.isReadOnly());
    assertEquals(0, primary.countRows("mpp.armed"));
    primary.executeLocally(revoke);
    server.assertSucceeds(adopt);
  }

  @Test
  void reportsStandbyAsReadOnlyOnlyWhilePrepareHoldsItsLocks() throws Exception {
    assumeTrue(!mariaDb, "prepare leaves MariaDB's read_only alone");
    ManagedServerFixture server = manage(db).awaitReachable();
    Connection admin = closeLater(db.connectAsRoot());
    Rows.executeVerbatim(admin, PrepareSql.maintenancePrologue(false));
    try {
      assertFalse(db.isReadOnly());
      assertTrue(server.facts().isReadOnly());
      Rows.query(admin, "DO RELEASE_LOCK('mpp_prepare')");
      assertFalse(server.facts().isReadOnly());
    } finally {
      Rows.executeVerbatim(admin, PrepareSql.maintenanceEpilogue(false));
    }
  }
}
