package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.Findings;
import dev.mpp.chaos.check.History;
import dev.mpp.chaos.check.Judge;
import dev.mpp.chaos.check.Watched;
import dev.mpp.chaos.client.DnsWatch;
import dev.mpp.chaos.client.GlobalName;
import dev.mpp.chaos.client.Look;
import dev.mpp.chaos.client.Probe;
import dev.mpp.chaos.client.Responder;
import dev.mpp.chaos.client.StubDns;
import dev.mpp.chaos.client.Writer;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Family;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Two real servers, real clients and the real judge, with the role moved by hand: once properly,
 * once with the old server left writable, which the judge must see.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(180)
class HandMadeFailoverIT extends Rig {
  private static final String NAME = "mysql.eraser.test";
  private static final String OLD = Site.SITE1.address();
  private static final String NEW = Site.SITE2.address();
  private static final String KEEP_WRITABLE =
      "SET GLOBAL event_scheduler=OFF; SET GLOBAL rpl_semi_sync_master_enabled=%s;"
          + " SET GLOBAL read_only=0;";

  HandMadeFailoverIT() {
    super(5_100);
  }

  @Test
  void nothingIsLostWhenTheRoleMovesProperly() throws Exception {
    Findings found = failover(true);
    assertEquals(List.of(), found.violations());
    assertTrue(found.ackedRows() > 50, found::toString);
    assertEquals(1, found.roleChanges());
  }

  @Test
  void aServerLeftWritableIsSeen() throws Exception {
    Findings found = failover(false);
    assertTrue(found.dualWritableMs() > 0, found::toString);
  }

  private Findings failover(boolean fence) throws Exception {
    DatabaseServer one = database(Site.SITE1, Site.SITE2);
    DatabaseServer two = database(Site.SITE2, Site.SITE1);
    administer(two, "START SLAVE;");
    administer(one, KEEP_WRITABLE.formatted("ON"));
    StubDns dns = closedAtTheEnd(new StubDns("127.0.2.1", 0));
    dns.point(OLD);
    Probe probeOne = probe(Site.SITE1);
    Probe probeTwo = probe(Site.SITE2);
    Responder responder = new Responder("127.0.2.1", dns.port(), Duration.ofMillis(500));
    DnsWatch watch = closedAtTheEnd(new DnsWatch(responder, NAME));
    List<Writer> writers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      GlobalName name = new GlobalName(NAME, List.of(responder), 0);
      writers.add(closedAtTheEnd(new Writer(1, i, name::resolve, false, app(), new Random(i), 10)));
    }
    await("semi-sync is on", 30, new Look(OLD, app(), Family.MARIADB)::semiSyncOn);
    acked(writers, 20);

    long faultAt = System.nanoTime();
    if (fence) {
      killDatabase(Site.SITE1);
    }
    applyEverythingReceived(two);
    administer(two, "STOP SLAVE;" + KEEP_WRITABLE.formatted("OFF"));
    dns.point(NEW);
    if (!fence) {
      // The writers stay where they are; the old server goes on accepting without its replica.
      administer(one, "SET GLOBAL rpl_semi_sync_master_enabled=OFF;");
      await(
          "a hundred probes",
          20,
          () -> probeTwo.attempts().stream().filter(a -> a.sent() > faultAt).count() > 100);
    } else {
      acked(writers, 40);
    }
    writers.forEach(Writer::close);
    probeOne.close();
    probeTwo.close();
    watch.close();

    var acks = writers.stream().flatMap(writer -> writer.acks().stream()).toList();
    var servers =
        List.of(
            new Watched(OLD, probeOne.attempts(), List.of()),
            new Watched(NEW, probeTwo.attempts(), List.of()));
    var rows = new Look(NEW, app(), Family.MARIADB).rows(1);
    return Judge.judge(
        new History(faultAt, OLD, NEW, acks, List.of(), servers, watch.sightings(), rows),
        new Expectation(true, Optional.empty(), Optional.empty()));
  }

  private static void acked(List<Writer> writers, int each) {
    Awaitility.await("every writer has acknowledged commits")
        .untilAsserted(
            () ->
                writers.forEach(
                    writer ->
                        assertTrue(writer.acks().size() >= each, () -> "" + writer.trouble())));
  }

  /** What was acknowledged is received, not yet applied: promoting too early loses it. */
  private static void applyEverythingReceived(DatabaseServer server) {
    administer(server, "STOP SLAVE IO_THREAD;");
    String received = server.replication("Gtid_IO_Pos").orElseThrow();
    String waited = server.run("SELECT MASTER_GTID_WAIT('" + received + "', 20);");
    assertEquals("0", waited.lines().toList().getLast(), waited);
  }

  private static void administer(DatabaseServer server, String sql) {
    String unused = server.run(sql);
  }
}
