package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.sql.ServerProcess;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Runs {@link StopHookContract} against MariaDB, which the hook fences as the node would. */
class MariaDbStopHookIT extends StopHookContract {
  @Override
  ServerProcess startServer() throws Exception {
    return startPrepared(41);
  }

  /** The test's own sessions use TCP, and do not match this account. */
  @Override
  void lockHookAccount() throws Exception {
    db.executeUnlogged("CREATE OR REPLACE USER root@localhost ACCOUNT LOCK");
  }

  @Test
  void fencesServerWithWaitingCommitsBeforeSignal() throws Exception {
    startWaitingCommits("app", "app");
    String output = runHook();
    assertTrue(db.isReadOnly(), output);
    terminateServer();
    assertCleanShutdown(output);
  }

  @Test
  void fencesServerWhoseRootHasReadOnlyAdminOnlyThroughItsRole() throws Exception {
    db.executeUnlogged(
        """
        CREATE DEFINER = root@localhost PROCEDURE app.idle() DO 1;
        CREATE USER mysql@localhost IDENTIFIED VIA unix_socket;
        GRANT ALL ON *.* TO mysql@localhost WITH GRANT OPTION;
        CREATE ROLE mpp_admin_0123456789ab WITH ADMIN root@localhost;
        GRANT READ_ONLY ADMIN ON *.* TO mpp_admin_0123456789ab;
        SET DEFAULT ROLE mpp_admin_0123456789ab FOR root@localhost\
        """);
    assertEquals("root@localhost", db.queryValue("CALL mpp.revoke_definer_grants()"));
    fencesServerWithWaitingCommitsBeforeSignal();
  }

  /** The record proves after the restart that no client saw the errant transactions succeed. */
  @Test
  void savesEvidenceForLossReport() throws Exception {
    long before = managed.semiSync().releasedCommits();
    startWaitingCommits("app", "app");
    closeLater(new DeadManLockRenewer(managed));
    managed.holdDeadManLock();
    db.executeUnlogged("INSERT INTO mpp.armed (id) VALUES (1)");
    assertCleanShutdown(stopServer());
    db.restart();
    assertEquals(
        OptionalLong.of(before),
        manage(db).awaitReachable().facts().deadMan().releasedBeforeFence());
  }

  @Test
  void leavesServerAloneThatMppHasNotPrepared() throws Exception {
    db.executeUnlogged("DROP DATABASE mpp");
    lockHookAccount();
    assertCleanShutdown(stopServer());
  }
}
