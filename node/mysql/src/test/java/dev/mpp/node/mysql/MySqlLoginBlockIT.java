package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.account.FenceOptions;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs {@link LoginBlockContract} against MySQL and tests {@code offline_mode}. */
@WithMySql
class MySqlLoginBlockIT extends LoginBlockContract {
  private static final FenceOptions OFFLINE = new FenceOptions(List.of(), true);

  private static final String BINLOG_DUMP_SESSIONS =
      "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'";

  /** ER_SERVER_OFFLINE_MODE. */
  private static final int OFFLINE_MODE_ERROR = 3032;

  private String offlineMode() throws SQLException {
    return db.queryValue("SELECT @@global.offline_mode");
  }

  @Test
  void promotionClearsOfflineMode() throws Exception {
    manage(OFFLINE);
    promoteAndFenceUntilDetail("offline_mode set");
    SQLException e = assertThrows(SQLException.class, () -> db.connectAsApp().close());
    assertEquals(OFFLINE_MODE_ERROR, e.getErrorCode(), e.getMessage());
    awaitLoginBlock("offline_mode=1");
    assertFalse(server.vitals().offlineMode(), "a fence's block does not prevent logins");
    promote();
    awaitLoginBlock("");
    assertEquals("0", offlineMode());
    db.connectAsApp().close();
  }

  /** MPP itself can still log in and commit heartbeats. */
  @Test
  void manualOfflineModeCountsAsOutage() throws Exception {
    manage(FenceOptions.NONE);
    promote();
    db.execute("SET GLOBAL offline_mode = ON");
    try {
      assertTrue(server.vitals().commitProbe().isStalledOrFailed());
      fence();
      assertTrue(server.vitals().offlineMode());
      assertEquals("the server is in offline mode", server.vitals().unwritableReason());
      assertFalse(server.vitals().commitProbe().isStalledOrFailed());
    } finally {
      db.execute("SET GLOBAL offline_mode = OFF");
    }
    assertEquals("", server.vitals().unwritableReason());
  }

  @Test
  void defersOfflineModeUntilReplicasDisconnect() throws Exception {
    fenceWithConnectedReplica("DO 0");
    await("MPP asks again by itself", () -> db.evaluatesTrue("@@global.offline_mode"));
    promote();
    assertEquals("0", offlineMode());
  }

  /** The fence came from another site or from the site's other instance. */
  @Test
  void skipsDeferredOfflineModeAfterPromotionByOtherProcess() throws Exception {
    fenceWithConnectedReplica("SET GLOBAL read_only = 0");
    sleep(seconds(6));
    assertEquals("0", offlineMode());
  }

  private void fenceWithConnectedReplica(String sqlBeforeDisconnect) throws Exception {
    manage(OFFLINE);
    promote();
    try (ServerProcess replica = startPrepared(42);
        ManagedServerFixture other = manage(replica)) {
      replica.configureSource(db);
      await(
          seconds(30),
          "it replicates",
          () ->
              other.poll() instanceof PollResult.Answered
                  && other.perform(new ServerCommand.StartReplication(), seconds(2)).isOk()
                  && !db.queryValue(BINLOG_DUMP_SESSIONS).isEmpty());
      CommandResult fence = fence();
      assertContains(fence.detail(), "a replica is still connected");
      assertEquals("0", offlineMode());
      db.execute(sqlBeforeDisconnect);
    }
    // The source would notice the disconnect only at the next replication heartbeat.
    db.execute("KILL " + db.queryValue(BINLOG_DUMP_SESSIONS));
  }
}
