package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.FreePorts;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a fence may release the killed commits that wait for an ACK on MySQL (R27). */
@WithMySql
class MySqlWaitingCommitFenceIT extends RealServerTestBase {

  /** KILL does not disconnect an X Protocol client, which would see its commit succeed. */
  @Test
  void keepsSemiSyncWhileKilledXProtocolCommitWaits(@TempDir Path directory) throws Exception {
    Path socket = directory.resolve("x.sock");
    ServerProcess db =
        startPrepared(
            31,
            "--mysqlx=ON",
            "--mysqlx-socket=" + socket,
            "--mysqlx-bind-address=127.0.0.1",
            "--mysqlx-port=" + FreePorts.next());
    db.executeLocally("CREATE USER x@localhost; GRANT INSERT ON app.t TO x@localhost");
    ManagedServerFixture server = manage(db).awaitReachable();
    server.promote(1);
    closeLater(new DeadManLockRenewer(server));
    server.setSemiSyncSource(true);
    // The killed leader of the commit group is what makes a fence disable semi-sync.
    Connection classic = closeLater(db.connectAsApp());
    Thread.startVirtualThread(
        new FutureTask<>(() -> Rows.query(classic, "INSERT INTO app.t (v) VALUES (2)")));
    await("it waits", () -> db.countSessions("USER = 'app' AND STATE REGEXP 'commit|ACK'") == 1);
    closeLater(new XProtocolClient(socket, "x")).send("INSERT INTO app.t (v) VALUES (1)");
    await("it waits", () -> db.countSessions("USER = 'x' AND STATE REGEXP 'commit|ACK'") == 1);

    CommandResult fence = server.perform(ManagedServerFixture.FENCE, seconds(3));

    assertEquals(CommandResult.Outcome.FAILED, fence.outcome(), fence.detail());
    assertContains(fence.detail(), "1 X Protocol sessions");
    assertEquals("1", db.queryValue("SELECT @@global.rpl_semi_sync_source_enabled"));
  }
}
