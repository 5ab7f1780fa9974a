package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the life cycle of the account for automatic rejoin. */
@Tag("nightly")
final class RejoinAccountIT {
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
        ServerSession.open(
                db.address(),
                new Credentials("mpp_rejoin", () -> password, ServerProcess.TLS),
                Duration.ofSeconds(30))
            .close();
      }
      mpp.prepare(db).assertExit(0).assertOutOmits("mpp_rejoin");

      try (ServerSession admin = db.openAdminSession()) {
        for (var account : db.queryRows("SELECT Host FROM mysql.user WHERE User = 'mpp_rejoin'")) {
          var _ =
              ServerPreparation.planAccountRemoval(admin, "mpp_rejoin", Rows.text(account, "Host"))
                  .apply();
        }
      }
      assertEquals(0, db.countRows("mysql.user WHERE User = 'mpp_rejoin'"));
    }
  }
}
