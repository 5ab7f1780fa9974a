package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.model.ServerFacts.Access;
import dev.mpp.node.mysql.admin.Removal;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With MySQL. */
@WithMySql
class MySqlServerIT extends ServerContract {

  @Test
  void readOnlyAloneLeavesItToAdministrators() throws Exception {
    assertEquals(Access.NOBODY, facts().access());
    db.run("SET GLOBAL super_read_only = 0");
    assertEquals(Access.ADMINISTRATORS, facts().access());
    db.run("SET GLOBAL read_only = 0");
    assertEquals(Access.ALL, facts().access());
  }

  /** It then boots with super_read_only alone, under which everybody writes. */
  @Test
  void whoBootsAfterSetPersistIsNamedAndClosed(@TempDir Path dir) throws Exception {
    ServerProcess own = start(12);
    try (Managed first = manage(own)) {
      first.open(1);
      own.run("SET PERSIST read_only = 0");
    }
    try {
      await("its dead-man, which would end the check's session, has come", own::isFenced);
      new Mpp(dir, own, db).check(own).exits(1).says("RESET PERSIST read_only");
      own.restartPersisting();
      await("the dead-man closes it", own::isFenced);
      own.restartWith("--event-scheduler=OFF");
      assertEquals("0 1", own.ask("SELECT CONCAT(@@read_only, ' ', @@super_read_only)"));
      manage(own).answering().fence();
      assertTrue(own.isFenced());
    } finally {
      own.run("RESET PERSIST");
    }
  }

  @Test
  void prepareTakesAwayWhatWouldOverrideTheConfiguration(@TempDir Path dir) throws Exception {
    ServerProcess own = start(12);
    String names =
        "SELECT GROUP_CONCAT(VARIABLE_NAME ORDER BY VARIABLE_NAME) FROM performance_schema.persisted_variables";
    Mpp mpp = new Mpp(dir, own, db);
    try (Managed first = manage(own)) {
      first.open(1);
      own.run(
          "SET PERSIST_ONLY sync_binlog = 0, read_only = 0, binlog_format = ROW, max_connections = 99, enforce_gtid_consistency = 1");
      mpp.check(own).says("by SET PERSIST", "RESET PERSIST sync_binlog");
      mpp.prepare(own).says("RESET PERSIST IF EXISTS read_only", "sync_binlog=1");
      assertEquals("binlog_format,enforce_gtid_consistency,max_connections", own.ask(names));
      own.run("SET PERSIST_ONLY super_read_only = 1");
      try (var session = ServerSession.staying(own.address(), ServerProcess.ROOT, BUDGET)) {
        assertContains(Removal.inFiles(session).toString(), "RESET PERSIST super_read_only");
      }
    } finally {
      own.run("RESET PERSIST");
    }
  }

  /** Two replicas acknowledged here before MPP, which counts on one. */
  @Test
  void oneAcknowledgementIsEnough() throws Exception {
    db.run("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    server.waitsForAcks(true);
    String count = "SELECT @@global.rpl_semi_sync_source_wait_for_replica_count";
    assertEquals("1", db.ask(count));
    db.run("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    assertEquals("rpl_semi_sync_source_wait_for_replica_count=2", facts().semiSync().loose());
    server.waitsForAcks(true);
    assertEquals("", facts().semiSync().loose());
    server.waitsForAcks(false);
  }

  @Test
  void thePluginsAreFoundUnderWhateverNameAndWhenever() throws Exception {
    assumeTrue(facts().version().startsWith("8."), "the old names are gone in 9");
    assertTrue(facts().semiSync().replicaEnabled());
    db.locally("UNINSTALL PLUGIN rpl_semi_sync_replica");
    assertFalse(facts().semiSync().replicaEnabled());
    db.locally(
        "INSTALL PLUGIN rpl_semi_sync_slave SONAME 'semisync_slave.so';"
            + " SET GLOBAL rpl_semi_sync_slave_enabled = ON");
    await(seconds(5), "it is found", () -> facts().semiSync().replicaEnabled());
    db.locally(
        "UNINSTALL PLUGIN rpl_semi_sync_slave;"
            + " INSTALL PLUGIN rpl_semi_sync_replica SONAME 'semisync_replica.so';"
            + " SET GLOBAL rpl_semi_sync_replica_enabled = ON");
  }
}
