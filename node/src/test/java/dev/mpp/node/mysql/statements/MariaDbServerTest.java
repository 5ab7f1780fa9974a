package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ServerContract;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** With MariaDB. */
class MariaDbServerTest extends ServerContract {
  @Override
  public ServerProcess start(int serverId) throws Exception {
    return MariaDbProcess.start(serverId);
  }

  @Override
  public String openParameters() {
    return "'orders', 99, 99, 'site1', SYSDATE(6), 5000000";
  }

  @Override
  public List<String> strangeSettings() {
    return List.of(
        "binlog_format = 'STATEMENT'",
        "innodb_force_primary_key = 1",
        "max_statement_time = 0.5",
        "tx_isolation = 'READ-COMMITTED'");
  }

  /** The scheduler holds that table for as long as the disk takes to flush what it wrote there. */
  @Test
  void aPollWaitsForNothingThatTheSchedulerWrites() throws Exception {
    Eventually.within(Duration.ofSeconds(8), "the dead-man runs", () -> facts().deadMan());
    try (Connection scheduler = db.root();
        Statement s = scheduler.createStatement()) {
      s.execute("LOCK TABLES mysql.event WRITE");
      long begin = System.nanoTime();
      while (System.nanoTime() - begin < Duration.ofSeconds(7).toNanos()) {
        assertTrue(facts().deadMan(), "a takeover ends that lock");
      }
      s.execute("UNLOCK TABLES");
    }
  }
}
