package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.mysql.sql.ServerContract;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** With MySQL. */
@WithMySql
class MySqlServerTest extends ServerContract {
  @Override
  public ServerProcess start(int serverId) throws Exception {
    return MySqlProcess.start(serverId);
  }

  @Override
  public String openParameters() {
    return "'orders', 99, SYSDATE(6), 5000000";
  }

  @Override
  public List<String> strangeSettings() {
    return List.of(
        "default_collation_for_utf8mb4 = utf8mb4_general_ci",
        "max_execution_time = 500",
        "max_user_connections = 3",
        "transaction_isolation = 'READ-UNCOMMITTED'");
  }

  /** Two replicas acknowledged here before MPP, which counts on one. */
  @Test
  void oneAcknowledgementIsEnough() throws Exception {
    Duration budget = Duration.ofSeconds(5);
    db.run("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    assertTrue(managed().perform(new ServerCommand.Acknowledged(true), budget).ok());
    String count = "SELECT @@global.rpl_semi_sync_source_wait_for_replica_count";
    assertEquals("1", db.ask(count));
    db.run("SET GLOBAL rpl_semi_sync_source_wait_for_replica_count = 2");
    assertEquals("rpl_semi_sync_source_wait_for_replica_count=2", facts().semiSync().loose());
    assertTrue(managed().perform(new ServerCommand.Acknowledged(true), budget).ok());
    assertEquals("", facts().semiSync().loose());
    assertTrue(managed().perform(new ServerCommand.Acknowledged(false), budget).ok());
  }

  @Test
  void thePluginsAreFoundUnderWhateverNameAndWhenever() throws Exception {
    assumeTrue(facts().version().startsWith("8."), "the old names are gone in 9");
    assertEquals(true, facts().semiSync().replicaEnabled());
    db.locally("UNINSTALL PLUGIN rpl_semi_sync_replica");
    assertEquals(false, facts().semiSync().replicaEnabled());
    db.locally(
        "INSTALL PLUGIN rpl_semi_sync_slave SONAME 'semisync_slave.so';"
            + " SET GLOBAL rpl_semi_sync_slave_enabled = ON");
    Eventually.within(
        Duration.ofSeconds(5), "it is found", () -> facts().semiSync().replicaEnabled());
    db.locally(
        "UNINSTALL PLUGIN rpl_semi_sync_slave;"
            + " INSTALL PLUGIN rpl_semi_sync_replica SONAME 'semisync_replica.so';"
            + " SET GLOBAL rpl_semi_sync_replica_enabled = ON");
  }
}
