package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.cli.CliResult;
import dev.mpp.node.admin.server.ReplicaSetup;
import dev.mpp.node.mysql.check.ServerSession;
import java.nio.file.Files;
import org.junit.jupiter.api.Test;

/**
 * Runs {@link DivergenceContract} against MariaDB, where a source rejects a replica with errant
 * transactions.
 */
class MariaDbDivergenceIT extends DivergenceContract {

  /**
   * With semi-sync enabled, the source's rejection may hang while both replication threads keep
   * running.
   */
  @Test
  void detectsDivergenceWhileIoThreadRuns() throws Exception {
    diverge();
    second.execute("SET GLOBAL rpl_semi_sync_master_enabled = ON");
    firstManaged.perform(new ServerCommand.StartReplication(), seconds(2));
    assertEquals(expectedErrantGtids, errantGtids());
    firstManaged.stopReplication();
    assertFalse(firstManaged.replication().ioThreadStarted());
    second.execute("SET GLOBAL rpl_semi_sync_master_enabled = OFF");
    assertActiveHasNoErrantRows();
  }

  @Test
  void detectsDivergenceAfterRestart() throws Exception {
    diverge();
    firstManaged.perform(new ServerCommand.StartReplication(), seconds(2));
    await("it is refused", () -> firstManaged.replication().hasDiverged());
    first.restart();
    assertEquals(expectedErrantGtids, errantGtids());
    assertFalse(firstManaged.replication().ioThreadStarted());
    assertActiveHasNoErrantRows();
  }

  /** The channel requires TLS, as configured by earlier MPP versions and by many operators. */
  @Test
  void rejoinUsesPlaintextForSourceWithoutTls() throws Exception {
    fenceFirst();
    second.restartWith("--skip-ssl");
    Files.delete(mpp.file("known-servers"));
    secondManaged.awaitReachable().promote(2);
    first.execute("CHANGE MASTER TO MASTER_SSL = 1, MASTER_SSL_VERIFY_SERVER_CERT = 1");
    firstManaged.perform(new ServerCommand.StartReplication(), seconds(2));
    await("it is refused", this::sourceLacksTls);
    firstManaged.stopReplication();
    Thread replicationStarter = startReplicationInBackground();
    CliResult rejoined = mpp.run("rejoin", first.name());
    replicationStarter.interrupt();
    replicationStarter.join();
    rejoined.assertExit(0).assertOutContains("unencrypted because the source has no TLS");
    firstManaged.awaitCaughtUpWith(secondManaged);
  }

  private boolean sourceLacksTls() throws Exception {
    try (ServerSession session = ServerSession.open(first.address(), MANAGER, DEFAULT_TIMEOUT)) {
      return ReplicaSetup.readStatus(session).hasTlsError();
    }
  }

  private Thread startReplicationInBackground() {
    return Thread.startVirtualThread(
        () -> {
          while (!firstManaged.perform(new ServerCommand.StartReplication(), seconds(1)).isOk()
              && !Thread.currentThread().isInterrupted()) {
            sleep(millis(10));
          }
        });
  }
}
