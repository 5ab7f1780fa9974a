package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.cli.CliResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfile.Kind;
import dev.mpp.node.FreePorts;
import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.check.AdministratorRoles;
import dev.mpp.node.mysql.check.ReadOnlyAdminGrants;
import dev.mpp.node.mysql.check.ReadOnlyAdminGrants.Grantee;
import dev.mpp.node.mysql.check.ReadOnlyBypassCheck;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.ServerTraitsReader;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the roles of {@code mpp mysql prepare} on one read-only MariaDB server, without a node. */
final class AdministratorRolesIT extends RealServerTestBase {
  private static final String INSERT = "INSERT INTO app.t (v) VALUES (1)";
  private static final String CALL = "CALL app.add_row()";
  private static final String ROLES = "mysql.user WHERE User LIKE 'mpp_admin%'";
  private static final String CREATE_DBA =
      "CREATE USER dba@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO dba@'%' WITH GRANT OPTION";

  private ServerProcess db;
  private MppCliFixture cli;
  private Path dir;

  @BeforeEach
  void startServer(@TempDir Path testDir) throws Exception {
    dir = testDir;
    db = startPrepared(1);
    db.awaitDeadMan();
    cli =
        new MppCliFixture(dir, "", db.address(), new ServerAddress("127.0.0.1", FreePorts.next()));
  }

  @Test
  void prepareOnlyAddsRolesAndIsRepeatable() throws Exception {
    defineProcedure("root@localhost");
    String gtids = db.binlogGtids();
    prepare("--monitoring-only");
    prepare("--dry-run")
        .assertOutContains("CREATE ROLE mpp_admin_", "ADMIN 'root'@'localhost'", "mysql@localhost");
    assertEquals(0, db.countRows(ROLES));
    assertEquals("", revoke());
    check().assertOutContains("WARNING DEFINERS", "app.add_row");

    prepare().assertOutOmits("DEFINERS");
    prepare().assertOutContains("nothing to do");
    assertEquals(gtids, db.binlogGtids());
    executeAsApp(CALL);
    assertEquals(
        "",
        db.queryValue(
            "SELECT MAX(default_role) FROM mysql.user WHERE User IN ('mpp', 'mppfence', 'mysql')"));
  }

  @Test
  void noKindOfProgramWritesAfterRevocationOrRestart() throws Exception {
    defineProcedure("root@localhost");
    db.executeLocally(
        """
        CREATE DEFINER = root@localhost FUNCTION app.adds() RETURNS INT DETERMINISTIC BEGIN %1$s; RETURN 1; END;
        CREATE DEFINER = root@localhost TRIGGER app.adds AFTER DELETE ON app.locks FOR EACH ROW %1$s;
        CREATE DEFINER = root@localhost VIEW app.all_rows AS SELECT * FROM app.t;
        SET sql_mode = 'ORACLE';
        CREATE DEFINER = root@'::1' PACKAGE app.shop AS PROCEDURE add_row; END;
        CREATE DEFINER = root@'::1' PACKAGE BODY app.shop AS PROCEDURE add_row AS BEGIN %1$s; END; END\
        """
            .formatted(INSERT));
    // The server refuses these whatever their definer may do, so their definer keeps its grant.
    List.of("SELECT app.adds()", "DELETE FROM app.locks", "INSERT INTO app.all_rows (v) VALUES (1)")
        .forEach(this::assertRefused);
    executeAsApp("CALL app.shop.add_row()");
    prepare();
    String gtids = db.binlogGtids();

    assertEquals("root@::1, root@localhost", revoke());
    assertEquals("", revoke());
    assertEquals(gtids, db.binlogGtids());
    db.restart();
    List.of(CALL, "CALL app.shop.add_row()").forEach(this::assertRefused);
    check().assertOutOmits("DEFINERS");
  }

  /** A session reuses a procedure's parsed queries, which some constructs do not survive. */
  @Test
  void proceduresGiveSameResultsWhenSessionCallsThemAgain() throws Exception {
    db.executeLocally(CREATE_DBA);
    defineProcedure("dba@'192.0.2.1'");
    prepare();
    Connection manager = closeLater(db.connectAs(MANAGER));
    for (String procedure :
        List.of(
            "describe_administrators()",
            "describe_bypassing_procedures()",
            "describe_read_only_bypass()",
            "describe_server()",
            "revoke_read_only_admin('absent', '')")) {
      var first = Rows.query(manager, "CALL mpp." + procedure);
      assertEquals(first, Rows.query(manager, "CALL mpp." + procedure), procedure);
      assertEquals(first, Rows.query(manager, "CALL mpp." + procedure), procedure);
    }
    for (int round = 0; round < 3; round++) {
      assertEquals("dba@%", AdministratorRoles.revokeDefinerGrants(manager));
      db.executeLocally("GRANT ALL ON *.* TO dba@'%'");
    }
  }

  @Test
  void eventOfRootCannotWriteOnReadOnlyServer() throws Exception {
    db.executeLocally("CREATE EVENT app.tick ON SCHEDULE EVERY 1 SECOND DISABLE DO " + INSERT);
    prepare();
    assertEquals("root@127.0.0.1", revoke());
    db.executeLocally("ALTER EVENT app.tick ENABLE");
    await("the event has run", () -> db.log().contains("app.tick]") || db.countRows("app.t") > 0);
    assertEquals(0, db.countRows("app.t"));

    db.execute("SET GLOBAL read_only = 0");
    await("the event writes", () -> db.countRows("app.t") > 0);
  }

  @Test
  void rootStillWorksAndItsToolsKeepTheRevocation() throws Exception {
    defineProcedure("root@localhost");
    prepare();
    assertEquals("root@localhost", revoke());
    MariaDbClient client = new MariaDbClient(db, dir);
    Path dump = dir.resolve("dump.sql");

    client.runAsRoot("mariadb", "-e", INSERT + ";" + CREATE_DBA + "; SET GLOBAL read_only = 1");
    client.runAsRoot("mariadb-upgrade", "--force", "--skip-version-check");
    assertRefused(CALL);
    client.runAsRoot("mariadb-dump", "-A", "-RE", "--flush-privileges", "--result-file=" + dump);
    client.runAsRoot("mariadb", "-e", "source " + dump);
    assertRefused(CALL);
    client.runAsRoot("mariadb", "-e", INSERT);

    db.executeLocally("GRANT ALL ON *.* TO root@localhost");
    executeAsApp(CALL);
    assertEquals("root@localhost", revoke());
    assertRefused(CALL);
  }

  @Test
  void handlesOddNamesOldSuperGrantsAndInexactDefiners() throws Exception {
    String odd = "o'`b\\r@\u00e9 ${x}";
    String longest = "\u00e9".repeat(128);
    for (String user : List.of(odd, longest, "idle")) {
      db.executeLocally(
          "CREATE USER %s IDENTIFIED BY 'x'; GRANT ALL ON *.* TO %1$s"
              .formatted(SqlQuoting.account(user, "127.0.0.0/255.0.0.0")));
    }
    db.executeLocally(
        """
        CREATE USER inexact@'127.%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO inexact@'127.%';
        CREATE USER old@'%' IDENTIFIED BY 'x'; GRANT ALL ON app.* TO old@'%';
        UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.access', 1 << 15, '$.version_id', 100600)
        WHERE User = 'old';
        CREATE USER named@'%', named@'db.example.com'; GRANT ALL ON *.* TO named@'%', named@'db.example.com';
        FLUSH PRIVILEGES\
        """);
    List<String> definers =
        List.of(
            SqlQuoting.account(odd, "127.0.0.0/255.0.0.0"),
            SqlQuoting.account(longest, "127.0.0.0/255.0.0.0"),
            "inexact@'127.0.0.9'",
            "named@'db.example.com'",
            "old@'%'");
    prepare();
    Map<Kind, Map<String, String>> before = readAccounts();

    for (String definer : definers) {
      defineProcedure(definer);
      executeAsApp(CALL);
      assertFalse(revoke().isEmpty(), definer);
      assertRefused(CALL);
    }
    for (String user : List.of(odd, "inexact", "old")) {
      try (Connection session = db.connect(user, "x")) {
        Rows.query(session, INSERT);
      }
    }
    assertContains(readGrants("idle"), "ALL PRIVILEGES");
    assertEquals(before, readAccounts());
    prepare().assertOutContains("nothing to do");
  }

  @Test
  void keepsFormerDefaultRoleAndRestoresEverythingOnRemoval() throws Exception {
    // Root has no admin option for this role.
    db.executeLocally(
        """
        CREATE USER ann@'%' IDENTIFIED BY 'x'; GRANT READ_ONLY ADMIN ON *.* TO ann@'%';
        CREATE ROLE `o'dd` WITH ADMIN ann@'%'; GRANT INSERT ON app.* TO `o'dd`;
        GRANT SELECT, UPDATE (v) ON app.t TO `o'dd`;
        CREATE DEFINER = ann@'%' PROCEDURE app.idle() DO 1;
        GRANT EXECUTE ON PROCEDURE app.idle TO `o'dd`;
        SET DEFAULT ROLE `o'dd` FOR ann@'%'\
        """);
    defineProcedure("ann@'%'");
    Map<Kind, Map<String, String>> before = readAccounts();
    String grantsBefore = readGrants("ann") + readGrants("root");

    prepare();
    assertEquals("ann@%", revoke());
    try (Connection ann = db.connect("ann", "x")) {
      Rows.query(ann, INSERT);
    }
    assertEquals(before, readAccounts());

    try (ServerSession root = db.openAdminSession()) {
      ServerUninstaller.plan(root, List.of("mpp")).apply();
      assertEquals(List.of(), ServerUninstaller.plan(root, List.of("mpp")).statements());
    }
    assertEquals(grantsBefore, readGrants("ann") + readGrants("root"));
    assertEquals(0, db.countRows(ROLES + " OR User = 'mysql'"));
  }

  @Test
  void reportsAndRemovesRevokedFormerRole() throws Exception {
    db.executeLocally(
        """
        CREATE USER ann@'%' IDENTIFIED BY 'x'; GRANT READ_ONLY ADMIN ON *.* TO ann@'%';
        CREATE ROLE writer; GRANT INSERT ON app.* TO writer; GRANT writer TO ann@'%';
        SET DEFAULT ROLE writer FOR ann@'%'\
        """);
    prepare();
    db.executeLocally("REVOKE writer FROM ann@'%'");
    check().assertOutContains("WARNING ADMIN_ROLES", "ann@% still has the revoked role writer");

    prepare().assertOutOmits("ADMIN_ROLES");
    Connection ann = closeLater(db.connect("ann", "x"));
    assertEquals(
        1142, assertThrows(SQLException.class, () -> Rows.query(ann, INSERT)).getErrorCode());
  }

  @Test
  void followsAccountsThatAreAddedRenamedDemotedAndDropped() throws Exception {
    prepare();
    long rootRoles = db.countRows(ROLES);
    db.executeLocally(CREATE_DBA);
    defineProcedure("dba@'%'");
    assertEquals("", revoke());
    check().assertOutContains("WARNING DEFINERS");
    prepare();
    assertEquals("dba@%", revoke());

    db.executeLocally("RENAME USER dba@'%' TO ann@'%';" + CREATE_DBA);
    prepare();
    assertEquals("dba@%", revoke());
    for (String user : List.of("ann", "dba")) {
      Rows.query(closeLater(db.connect(user, "x")), INSERT);
    }

    db.executeLocally("DROP USER ann@'%'; REVOKE ALL PRIVILEGES, GRANT OPTION FROM dba@'%'");
    check().assertOutOmits("ADMIN_ROLES");
    prepare().assertOutOmits("ADMIN_ROLES");
    assertEquals(rootRoles, db.countRows(ROLES));
  }

  @Test
  void keepsWarningAboutDefinersThatRolesCannotHelp() throws Exception {
    prepare();
    db.executeLocally(
        "CREATE ROLE boss, team; GRANT ALL ON *.* TO boss; GRANT boss TO team; GRANT team TO app@'%'");
    for (String definer : List.of("team", "mysql@localhost")) {
      defineProcedure(definer);
      assertEquals("", revoke());
      executeAsApp(CALL);
      check().assertOutContains("WARNING DEFINERS", "use a definer that is an ordinary account");
    }

    defineProcedure("app@'%'");
    assertRefused(CALL);
    db.executeLocally("CREATE DEFINER = team EVENT app.tick ON SCHEDULE EVERY 1 DAY DO DO 1");
    check().assertOutContains("WARNING DEFINERS", "privileges: app.tick ");
    db.executeLocally("DROP EVENT app.tick");
    check().assertOutOmits("DEFINERS");
    db.executeLocally("GRANT READ_ONLY ADMIN ON *.* TO PUBLIC");
    check().assertOutContains("WARNING DEFINERS", "app.add_row");
  }

  @Test
  void revokesNothingWithoutAccountThatCouldRepairRole() throws Exception {
    defineProcedure("root@localhost");
    db.executeLocally("CREATE USER mysql@localhost IDENTIFIED BY 'x'");
    prepare().assertOutContains("mysql@localhost is not an administrator", "DEFINERS");
    assertEquals("", revoke());
    assertFalse(readGrants("mysql").contains("ALL PRIVILEGES"));

    db.executeLocally("DROP USER mysql@localhost");
    prepare();
    assertEquals("root@localhost", revoke());
    db.executeLocally("DROP USER mysql@localhost");
    check().assertOutContains("WARNING ADMIN_ROLES", "mysql@localhost is missing");
  }

  @Test
  void applicationLosesPrivilegeInItsRoleButLocalRootDoesNot() throws Exception {
    db.executeLocally("GRANT ALL ON *.* TO app@'%'");
    prepare();
    Connection manager = closeLater(db.connectAs(MANAGER));
    for (Grantee grantee :
        ReadOnlyAdminGrants.read(manager).selectRevocable(Set.of("app@%"), List.of())) {
      grantee.revoke(manager);
    }
    assertRefused(INSERT);
    prepare().assertOutContains("nothing to do").assertOutOmits("ADMIN_ROLES");

    String role = "SELECT default_role FROM mysql.user WHERE User = 'root' AND Host = 'localhost'";
    Grantee roleOfRoot = new Grantee(db.queryValue(role), "");
    assertContains(
        assertThrows(SQLException.class, () -> roleOfRoot.revoke(manager)).getMessage(),
        "local root");
  }

  @Test
  void remedyForApplicationAccountAlsoWorksOnReplicaWithoutRoles() throws Exception {
    ServerProcess replica = startPrepared(2);
    replica.configureSource(db);
    replica.execute("START SLAVE");
    db.execute("GRANT ALL ON *.* TO app@'%'");
    prepare();
    Connection manager = closeLater(db.connectAs(MANAGER));
    String remedy =
        ReadOnlyBypassCheck.forAdoption()
            .check(manager, List.of(), 0)
            .getFirst()
            .remedy()
            .toString();

    db.execute(remedy.substring(0, remedy.indexOf("; then")));
    assertRefused(INSERT);
    check().assertOutOmits("ADMIN_ROLES");
    await("the replica follows", () -> replica.binlogGtids().equals(db.binlogGtids()));
  }

  private CliResult prepare(String... options) {
    String[] command = {"mysql", "prepare", db.name()};
    return cli.runAsRoot(MppCliFixture.appendArgs(command, options)).assertExit(0).unwrapped();
  }

  private CliResult check() {
    return cli.check(db).unwrapped();
  }

  private void defineProcedure(String definer) throws SQLException {
    db.executeLocally(
        "SET NAMES utf8mb4; CREATE OR REPLACE DEFINER = %s PROCEDURE app.add_row() %s"
            .formatted(definer, INSERT));
  }

  private String revoke() throws SQLException {
    try (Connection manager = db.connectAs(MANAGER)) {
      return AdministratorRoles.revokeDefinerGrants(manager);
    }
  }

  private void executeAsApp(String sql) throws SQLException {
    try (Connection app = db.connectAsApp()) {
      Rows.query(app, sql);
    }
  }

  private void assertRefused(String sql) {
    assertEquals(
        1290, assertThrows(SQLException.class, () -> executeAsApp(sql), sql).getErrorCode());
  }

  private String readGrants(String user) throws SQLException {
    StringBuilder grants = new StringBuilder();
    for (Map<String, String> account :
        db.queryRows(
            "SELECT Host FROM mysql.user WHERE Host <> @@hostname AND User = '"
                + user
                + "' ORDER BY 1")) {
      String name = SqlQuoting.account(user, Rows.text(account, "Host"));
      grants.append(db.queryRows("SHOW GRANTS FOR " + name));
    }
    return grants.toString();
  }

  /** Returns what the readiness checks compare, except the repair account. */
  private Map<Kind, Map<String, String>> readAccounts() throws Exception {
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      ServerProfile profile =
          ServerTraitsReader.read(session, List.of("mpp", "mysql"), new ServiceName("db.test"));
      assertContains(profile.section(Kind.GRANT).toString(), "'root'@'localhost' on *.*");
      return Map.of(
          Kind.ACCOUNT, profile.section(Kind.ACCOUNT), Kind.GRANT, profile.section(Kind.GRANT));
    }
  }
}
