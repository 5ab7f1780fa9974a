package dev.mpp.node.mysql;

import dev.mpp.node.FreePorts;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.StopAccountPlanner;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link StopHookContract} against MySQL, where the hook can only disconnect the clients. */
@WithMySql
class MySqlStopHookIT extends StopHookContract {
  private Path xSocket;

  @TempDir private static Path directory;

  @Override
  ServerProcess startServer() throws Exception {
    int xPort = FreePorts.next();
    xSocket = directory.resolve(xPort + "x.sock");
    ServerProcess server =
        startPrepared(
            42,
            "--mysqlx=ON",
            "--mysqlx-socket=" + xSocket,
            "--mysqlx-bind-address=127.0.0.1",
            "--mysqlx-port=" + xPort);
    try (ServerSession admin = server.openAdminSession()) {
      server.executeLocally(String.join(";", admin.query(StopAccountPlanner::plan)));
    }
    server.executeLocally("CREATE USER x@localhost; GRANT INSERT ON app.t TO x@localhost");
    return server;
  }

  @Override
  void lockHookAccount() throws Exception {
    db.executeUnlogged("ALTER USER mpp_stop@localhost ACCOUNT LOCK");
  }

  /** Administrators stay connected in {@code offline_mode}. */
  @Test
  void stopAcknowledgesNoWaitingCommitOfApplicationOrAdministrator() throws Exception {
    startWaitingCommits("root", "");
    startWaitingCommits("app", "app");
    assertCleanShutdown(stopServer());
  }

  /** No statement disconnects such a client. */
  @Test
  void killsServerWhileXProtocolCommitWaits() throws Exception {
    closeLater(new XProtocolClient(xSocket, "x")).send("INSERT INTO app.t (v) VALUES (1)");
    await("it waits", () -> db.countSessions("USER = 'x' AND STATE REGEXP 'commit|ACK'") == 1);
    assertContains(stopServer(), "killing the server");
  }
}
