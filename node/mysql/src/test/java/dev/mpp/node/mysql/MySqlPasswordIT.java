package dev.mpp.node.mysql;

import static dev.mpp.Records.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.connection.ServerConnector;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.DetectedFlavor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link PasswordContract} against MySQL. */
@WithMySql
class MySqlPasswordIT extends PasswordContract {

  /** The next regular login probe would run only a minute later. */
  @Test
  void clearsLoginWarningPromptlyAfterFix(@TempDir Path dir) throws Exception {
    server.close();
    db.executeLocally("REPLACE INTO mpp.sources VALUES (1, '127.0.0.1 1')");
    var known = ServerProcess.pinnedTls(new KnownServersFile(dir.resolve("known-servers")));
    var options =
        ServerOptions.of(db.address(), "orders", MANAGER.withEncryption(known), seconds(5))
            .withReplication(new ReplicationAccount(MANAGER, false));
    Supplier<Set<ServerAddress>> members = () -> Set.of(db.address());
    server = manage(with(options, "members", members)).awaitReachable();
    await("it is unknown", () -> loginStatus().problem().contains("mpp mysql trust"));
    ServerProcess.trustServers(dir, List.of(db.address()));
    await("it is known", () -> loginStatus().problem().contains("mpp mysql prepare"));
    db.executeLocally("UPDATE mpp.sources SET servers = '*'");
    await("it is prepared", () -> loginStatus().problem().isEmpty());
  }

  /** The account must still be unlocked when the operator supplies the correct password. */
  @Test
  void retriesDoNotTriggerAccountLockout() throws Exception {
    db.executeLocally("ALTER USER mpp@'%' FAILED_LOGIN_ATTEMPTS 3 PASSWORD_LOCK_TIME UNBOUNDED");
    server.close();
    DetectedFlavor flavor = new DetectedFlavor();
    ServerConnector connector =
        new ServerConnector(ServerOptions.of(db.address(), "orders", MANAGER, seconds(20)), flavor);
    JdbcSession session = connector.testLogin().session();
    boolean limited =
        session.call(DEFAULT_TIMEOUT.toNanos(), c -> flavor.dialect().hasAccountLockout(c));
    assertTrue(limited);
    connector.passwords().setLockoutEnabled(limited);
    var logins = new ServerSession.Factory(db.address(), MANAGER, seconds(20));
    logins.open().close();
    session.abort();
    db.executeLocally("ALTER USER mpp@'%' IDENTIFIED BY 'another'");
    for (int i = 0; i < 20; i++) {
      ServerCallException refused = assertThrows(ServerCallException.class, connector::testLogin);
      assertEquals(1045, refused.errorCode(), refused.getMessage());
      assertThrows(IOException.class, logins::open);
    }
    try (var c = db.connect("mpp", "another")) {
      assertTrue(c.isValid(20));
    }
  }
}
