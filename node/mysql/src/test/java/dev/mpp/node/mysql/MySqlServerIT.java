package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.model.ServerFacts.WriteAccess;
import org.junit.jupiter.api.Test;

/** Runs {@link ServerContract} against MySQL. */
@WithMySql
class MySqlServerIT extends ServerContract {

  @Test
  void readOnlyAloneAllowsAdministratorWrites() throws Exception {
    assertEquals(WriteAccess.NOBODY, facts().access());
    db.execute("SET GLOBAL super_read_only = 0");
    assertEquals(WriteAccess.ADMINISTRATORS, facts().access());
    db.execute("SET GLOBAL read_only = 0");
    assertEquals(WriteAccess.ALL, facts().access());
  }

  /**
   * The server required two ACKs before MPP was installed, but MPP assigns only one semi-sync
   * replica.
   */
  @Test
  void setsRequiredAckCountToOne() throws Exception {
    db.execute("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    server.setSemiSyncSource(true);
    String count = "SELECT @@global.rpl_semi_sync_source_wait_for_replica_count";
    assertEquals("1", db.queryValue(count));
    db.execute("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    assertEquals(
        "rpl_semi_sync_source_wait_for_replica_count=2", facts().semiSync().unsafeSettings());
    server.setSemiSyncSource(true);
    assertEquals("", facts().semiSync().unsafeSettings());
    server.setSemiSyncSource(false);
  }

  @Test
  void detectsSemiSyncPluginUnderEitherNameAtRunTime() throws Exception {
    assumeTrue(facts().version().startsWith("8."), "the old names are gone in 9");
    assertTrue(facts().semiSync().replicaEnabled());
    db.executeLocally("UNINSTALL PLUGIN rpl_semi_sync_replica");
    assertFalse(facts().semiSync().replicaEnabled());
    db.executeLocally(
        "INSTALL PLUGIN rpl_semi_sync_slave SONAME 'semisync_slave.so';"
            + " SET GLOBAL rpl_semi_sync_slave_enabled = ON");
    await("it is found", () -> facts().semiSync().replicaEnabled());
    db.executeLocally(
        "UNINSTALL PLUGIN rpl_semi_sync_slave;"
            + " INSTALL PLUGIN rpl_semi_sync_replica SONAME 'semisync_replica.so';"
            + " SET GLOBAL rpl_semi_sync_replica_enabled = ON");
  }
}
