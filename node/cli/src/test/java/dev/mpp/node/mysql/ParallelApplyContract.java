package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mpp.cli.CliResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.FreePorts;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@code mpp mysql prepare} configures parallel apply on both flavors. */
abstract class ParallelApplyContract extends RealServerTestBase {
  final String threadsVariable = byFlavor("slave_parallel_threads", "replica_parallel_workers");
  private final String expectedThreads = byFlavor("16", "8");

  @Test
  void restartsOnlyTheApplierOfAnUnmanagedReplica(@TempDir Path dir) throws Exception {
    ServerProcess source = startPrepared(61);
    ServerProcess replica = startPrepared(62);
    MppCliFixture cli = new MppCliFixture(dir, source, replica);
    cli.prepare(source).assertExit(0);
    assertEquals(expectedThreads, readThreads(source));
    source.execute("SET GLOBAL read_only = 0");
    replica.configureSource(source);
    replica.executeInDialect("START SLAVE");
    source.execute("INSERT INTO mpp.canary (service, epoch, site) VALUES ('orders', 1, 'site1')");
    await("the promotion has replicated", () -> replica.countRows("mpp.canary") == 1);

    cli.prepare(replica).assertExit(0).assertOutContains("cannot be restarted safely");
    assertNotEquals(expectedThreads, readThreads(replica));

    source.execute("DELETE FROM mpp.canary");
    await("the replica looks unmanaged", () -> replica.countRows("mpp.canary") == 0);
    String ioThread = readIoThreadId(replica);
    cli.prepare(replica).assertExit(0);
    assertEquals(expectedThreads, readThreads(replica));
    assertEquals(
        byFlavor("conservative", "1"),
        replica.queryValue(
            "SELECT @@global." + byFlavor("slave_parallel_mode", "replica_preserve_commit_order")));
    assertEquals(ioThread, readIoThreadId(replica), "the relay log must be kept");
    source.execute("CREATE DATABASE applied_in_parallel");
    await("the applier runs again", () -> replica.binlogGtids().equals(source.binlogGtids()));
    cli.prepare(replica)
        .assertOutContains("nothing to do", threadsVariable + "=" + expectedThreads);
  }

  @Test
  void keepsTheDefaultThreadCountIfTheOperatorChoseIt(@TempDir Path dir) throws Exception {
    String chosen = byFlavor("0", "4");
    ServerProcess db = startPrepared(63, "--" + threadsVariable + "=" + chosen);
    prepareAlone(dir, db).assertOutOmits(threadsVariable);
    assertEquals(chosen, readThreads(db));
  }

  static CliResult prepareAlone(Path dir, ServerProcess db) throws Exception {
    return new MppCliFixture(
            dir, "", db.address(), new ServerAddress("127.0.0.1", FreePorts.next()))
        .prepare(db)
        .assertExit(0);
  }

  final String readThreads(ServerProcess db) throws SQLException {
    return db.queryValue("SELECT @@global." + threadsVariable);
  }

  private String readIoThreadId(ServerProcess db) throws SQLException {
    return db.queryValue(
        "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'system user' AND "
            + byFlavor("COMMAND = 'Slave_IO'", "HOST = 'connecting host'"));
  }
}
