package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.GtidSet;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.Figures;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.MySqlServer.Done;
import dev.mpp.node.mysql.ReplicationContract;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.Writers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** With MySQL. */
@WithMySql
class MySqlReplicationTest extends ReplicationContract {
  @Override
  public ServerProcess start(int serverId) throws Exception {
    // Without a key a replica reads the table once for each event: small ones need fewer rows.
    return MySqlProcess.start(serverId, "--binlog-row-event-max-size=256");
  }

  /** The relay log is still there, and is applied. */
  @Override
  public void preparesAfterARestart(GtidSet goal) {
    Done prepared = one.perform(new ServerCommand.Prepare(), BUDGET);
    assertTrue(prepared.ok(), prepared.detail());
    assertTrue(prepared.executed().orElseThrow().contains(goal), prepared.detail());
  }

  @Override
  protected int keylessRows() {
    return 60_000;
  }

  /** Their clients were cut off before, or the flag would never have come. */
  @Override
  public void afterTheFence(Done fence) throws Exception {
    assertTrue(fence.detail().contains("unacknowledged commits"), fence.detail());
    assertFalse(facts(one).semiSync().sourceEnabled());
  }

  @Test
  void theDeadManLetsNothingBeAcknowledgedThatIsOnOneServerOnly() throws Exception {
    ok(two.perform(new ServerCommand.StartReplication(), BUDGET));
    promote(one, 1);
    ok(one.perform(new ServerCommand.Acknowledged(true), BUDGET));
    Eventually.within(
        BUDGET, "acknowledgements arrive", () -> facts(one).semiSync().clients() == 1);
    try (Writers writers = new Writers(first, 8)) {
      second.freeze();
      Eventually.within(BUDGET, "commits wait", () -> facts(one).semiSync().waitingSessions() > 0);
      int before = settled(writers);
      one.close();
      Eventually.within(
          Duration.ofSeconds(10),
          "the dead-man kills",
          () ->
              yes(
                  first,
                  "COUNT(*) > 0 FROM information_schema.PROCESSLIST WHERE COMMAND = 'Killed'"
                      + " AND STATE LIKE 'Waiting for semi-sync ACK%'"));
      assertEquals(before, writers.count(), "acknowledged without a replica");
      second.thaw();
      long took =
          Eventually.within(
              Duration.ofSeconds(20),
              "read-only once the acknowledgement came",
              () -> yes(first, first.readOnly()));
      Figures.note("dead-man, waiting commits: thawed replica -> read-only, ms", took / 1_000_000);
      writers.close();
      Done prepared = two.perform(new ServerCommand.Prepare(), BUDGET);
      assertTrue(prepared.ok(), prepared.detail());
      assertEquals(0, writers.missingOn(second).size(), "acknowledged and lost");
    }
  }

  /** How many were acknowledged once every client has read what was sent to it before. */
  private static int settled(Writers writers) throws Exception {
    int[] count = {writers.count()};
    long[] since = {System.nanoTime()};
    Eventually.within(
        BUDGET,
        "no more acknowledgements",
        () -> {
          if (writers.count() != count[0]) {
            count[0] = writers.count();
            since[0] = System.nanoTime();
          }
          return System.nanoTime() - since[0] > 300_000_000L;
        });
    return count[0];
  }

  private static boolean yes(ServerProcess server, String expression) {
    try {
      return server.ask("SELECT " + expression).equals("1");
    } catch (SQLException e) {
      return false; // The dead-man kills an administrator who asks as well.
    }
  }

  @Override
  public void importFrom(ServerProcess source) throws Exception {
    first.run(
        "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = "
            + source.address().port()
            + ", SOURCE_USER = 'repl', SOURCE_PASSWORD = 'repl', SOURCE_AUTO_POSITION = 1,"
            + " GET_SOURCE_PUBLIC_KEY = 1 FOR CHANNEL 'import'; START REPLICA FOR CHANNEL"
            + " 'import'");
  }
}
