package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.WriteLoad;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Takes two real servers, two sites and a witness through adoption, a switchover and a crash, and
 * checks each outcome on the servers, in DNS and with the CLI.
 */
abstract class SmokeContract extends AdoptedServiceTestBase {
  /** Starts a prepared, read-only server that accepts TLS connections. */
  abstract ServerProcess startServer(int id) throws Exception;

  @Test
  void adoptsSwitchesOverAndFailsOverWithoutLosingCommits() throws Exception {
    Site a = addSite("a", startServer(81));
    Site b = addSite("b", startServer(82));
    a.server().execute("SET GLOBAL read_only = 0");
    b.server().configureSource(a.server());
    b.server().executeInDialect("START SLAVE");

    WriteLoad writesAtA = startWriting(a);
    startNodes("", MySqlServers::open);
    adopt(a);
    assertEquals(0, writesAtA.failureCount(), "writes that failed during the adoption");

    switchOver(a, b);
    writesAtA.close();
    assertEquals(Set.of(), writesAtA.missingOn(b.server()), "commits lost in the switchover");

    // Every load numbers its rows from 1, so earlier rows would hide a loss.
    b.server().execute("DELETE FROM app.t");
    WriteLoad writesAtB = startWriting(b);
    awaitSuccess("switchover " + SERVICE + " --to a --dry-run");
    b.server().kill();
    awaitActive(a);
    writesAtB.close();
    assertEquals(Set.of(), writesAtB.missingOn(a.server()), "commits lost in the failover");
    await(
        "status reports the missing standby",
        () -> mpp("status").exitCode() == 1 && mpp("status").out().contains("DEGRADED"));
  }
}
