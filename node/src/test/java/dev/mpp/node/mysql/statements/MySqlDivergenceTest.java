package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.DivergenceContract;
import dev.mpp.node.mysql.Eventually;
import dev.mpp.node.mysql.Mpp;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.WithMySql;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** With MySQL, which merges silently whatever it is told to replicate. */
@WithMySql
class MySqlDivergenceTest extends DivergenceContract {
  @Override
  protected ServerProcess start(int serverId) throws Exception {
    return MySqlProcess.start(serverId, "--binlog-rows-query-log-events=ON");
  }

  /** Somebody started it: the source serves it, and only the comparison shows anything. */
  @Test
  void isFoundWhileTheReceiverRuns() throws Exception {
    diverge();
    first.run("START REPLICA");
    follows(one, two);
    ServerFacts.Replication r = facts(one).replication().orElseThrow();
    assertTrue(r.receiverRunning() && r.applierRunning() && r.error().isEmpty(), r.toString());
    assertEquals(lost, errant());
    ok(one.perform(new ServerCommand.StopReplication(), BUDGET));
    assertFalse(facts(one).replication().orElseThrow().receiverStarted());
    nothingCameToTheActive();
  }

  @Test
  void isFoundAfterAReconnect() throws Exception {
    diverge();
    first.run("START REPLICA");
    follows(one, two);
    first.restart();
    assertFalse(facts(one).replication().orElseThrow().receiverStarted(), "skip-replica-start");
    assertEquals(lost, errant());
    assertEquals("1", first.ask("SELECT " + first.readOnly()), "it boots fenced");
    nothingCameToTheActive();
  }

  @Test
  void withoutThePluginItIsSaidWhatIsMissing() throws Exception {
    diverge();
    first.locally("UNINSTALL PLUGIN clone");
    Mpp.Result refused =
        mpp.asRoot(
            "rejoin",
            first.address().toString(),
            "--discard-errant",
            "--copy",
            "--yes",
            "--out",
            mpp.file("discarded.sql").toString());
    assertEquals(1, refused.exit(), refused.out());
    assertTrue(refused.err().contains("mpp mysql prepare --all loads it"), refused.err());
    Mpp.Result prepared = mpp.asRoot("mysql", "prepare", first.address().toString());
    assertEquals(
        "ACTIVE",
        first.ask(
            "SELECT PLUGIN_STATUS FROM information_schema.PLUGINS WHERE PLUGIN_NAME = 'clone'"),
        prepared::toString);
    assertEquals(lost, errant(), "nothing was done");
  }

  /** The server refuses all else while it is closed, to administrators, too. */
  @Test
  void aFlushOnAStandbyBarsNobodyAndADropDoes() throws Exception {
    GtidSet active = facts(one).executed();
    GtidSet before = facts(two).executed();
    Eventually.within(
        BUDGET, "what it wrote itself is known", () -> active.contains(facts(two).changes()));
    LockSupport.parkNanos(Duration.ofMillis(2_100).toNanos()); // until what is read seldom is read
    assertTrue(active.contains(facts(two).changes()));
    second.run("FLUSH TABLES");
    second.run("FLUSH PRIVILEGES");
    ServerFacts flushed = facts(two);
    assertFalse(before.contains(flushed.executed()), flushed.toString());
    assertTrue(active.contains(flushed.changes()), flushed.toString());
    second.run(
        "DO GET_LOCK('mpp_lease', 1); SET GLOBAL super_read_only = 0; DROP TABLE app.locks;"
            + " SET GLOBAL super_read_only = 1");
    second.run("FLUSH TABLES");
    ServerFacts dropped = facts(two);
    assertFalse(active.contains(dropped.changes()), dropped.toString());
  }
}
