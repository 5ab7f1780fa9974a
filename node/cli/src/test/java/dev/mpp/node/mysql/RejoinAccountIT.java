package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.PreparationExecutor;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the life cycle of the account for automatic rejoin. */
final class RejoinAccountIT {
  private static final List<String> USERS = List.of("mpp_rejoin", "mpp_rejoin_remote");

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void createsUpdatesAndDropsAccount(boolean mariaDb, @TempDir Path dir) throws Exception {
    try (ServerProcess db = mariaDb ? MariaDbProcess.start(65, "--ssl") : MySqlProcess.start(65)) {
      var mpp =
          new MppCliFixture(
              dir,
              "auto-rejoin: {user: mpp_rejoin, password-file: rejoin}",
              db.address(),
              new ServerAddress("127.0.0.1", 1));
      for (String password : List.of("first-secret", "second-secret")) {
        Files.writeString(mpp.file("rejoin"), password);
        mpp.prepare(db).assertExit(0).assertOutOmits(password);
        for (String user : USERS) {
          ServerSession.open(
                  db.address(),
                  new Credentials(user, () -> password, ServerProcess.TLS),
                  Duration.ofSeconds(30))
              .close();
        }
      }
      mpp.prepare(db).assertExit(0).assertOutOmits("mpp_rejoin");

      assertAccountOfFirstReleaseIsReplaced(mpp, db);
      assertOtherSiteCannotWrite(db);

      try (ServerSession admin = db.openAdminSession()) {
        for (var account :
            db.queryRows("SELECT User, Host FROM mysql.user WHERE User LIKE 'mpp_rejoin%'")) {
          var _ =
              new PreparationExecutor(
                      admin,
                      ServerPreparation.planAccountRemoval(
                          admin, Rows.text(account, "User"), Rows.text(account, "Host")))
                  .apply();
        }
      }
      assertEquals(0, db.countRows("mysql.user WHERE User LIKE 'mpp_rejoin%'"));
    }
  }

  /** MPP 0.1.0 gave the limited accounts the configured name. */
  private static void assertAccountOfFirstReleaseIsReplaced(MppCliFixture mpp, ServerProcess db)
      throws Exception {
    db.executeLocally("CREATE USER mpp_rejoin@'192.0.2.2' IDENTIFIED BY 'second-secret'");
    db.executeLocally("GRANT SELECT ON *.* TO mpp_rejoin@'192.0.2.2'");
    String atHost = " WHERE Host = '192.0.2.2'";
    mpp.prepare(db).assertExit(0);
    assertEquals(
        "mpp_rejoin_remote", db.queryValue("SELECT GROUP_CONCAT(User) FROM mysql.user" + atHost));
    assertEquals(1, db.countRows("mysql.procs_priv" + atHost));
    mpp.prepare(db, "--narrow").assertExit(0);
    assertEquals(0, db.countRows("mysql.user" + atHost));
  }

  /** A copy from another site's server has given that site all privileges. */
  private static void assertOtherSiteCannotWrite(ServerProcess db) throws Exception {
    var own = new Credentials("mpp_rejoin", () -> "second-secret", ServerProcess.TLS);
    var rejoin =
        new ServerCheck.RejoinLogin(
            own, "mpp", List.of("127.0.0.0/255.0.0.0"), List.of("192.0.2.1"), List.of());
    try (ServerSession admin = db.openAdminSession()) {
      admin.runMaintenance(
          List.of(
              "CREATE USER mpp_rejoin@'192.0.2.1' IDENTIFIED BY 'second-secret'",
              "GRANT ALL ON *.* TO mpp_rejoin@'192.0.2.1'"));
      var _ =
          new PreparationExecutor(admin, ServerPreparation.planRejoinAccount(admin, rejoin))
              .apply();
      assertEquals(List.of(), ServerPreparation.planRejoinAccount(admin, rejoin).steps());
      assertEquals(1, db.countRows("mysql.user WHERE User = 'mpp_rejoin'"));
      admin.runMaintenance(List.of("RENAME USER mpp_rejoin_remote@'192.0.2.1' TO remote@'%'"));
      Rows.query(admin.connection(), "SET GLOBAL read_only = 0");
    }
    var remote = new Credentials("remote", own.password(), ServerProcess.TLS);
    try (ServerSession session = ServerSession.open(db.address(), remote, Duration.ofSeconds(30))) {
      Connection connection = session.connection();
      for (String sql :
          List.of(
              "DELETE FROM app.t",
              "SET SESSION sql_log_bin = 0",
              "SET GLOBAL read_only = 0",
              "CALL mpp.new_relay_log()")) {
        var refusal = assertThrows(SQLException.class, () -> Rows.query(connection, sql), sql);
        assertTrue(refusal.getMessage().contains("denied"), refusal.getMessage());
      }
      Rows.query(connection, "SELECT * FROM app.t; SHOW BINARY LOGS");
      String uuid = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";
      Rows.query(
          connection,
          session
              .dialect()
              .choose("CALL mpp.skip_gtids(7, 5)", "CALL mpp.reserve_gtids('" + uuid + "', 3, 5)"));
      String gtids = Rows.text(session.readGtidsAndReadOnly(), "state");
      assertTrue(gtids.contains(session.dialect().choose("7-65-1000005", uuid + ":3-5")), gtids);
    }
  }
}
