package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.ClientHistory;
import dev.mpp.chaos.check.Expectation;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.RunFindings;
import dev.mpp.chaos.check.ServerProbeHistory;
import dev.mpp.chaos.client.DnsRecorder;
import dev.mpp.chaos.client.NameServerClient;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.client.ServerQueries;
import dev.mpp.chaos.client.StubDns;
import dev.mpp.chaos.client.StubResolver;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabFlavor;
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
 * Tests the history checker with two real servers, real clients and a manual failover. The checker
 * must accept a correct failover and detect one that leaves the old server writable.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(180)
class ManualFailoverCheckerIT extends LoopbackDeploymentTestBase {
  private static final String NAME = "db.example.com";
  private static final String OLD_ADDRESS = LabSite.SITE1.address();
  private static final String NEW_ADDRESS = LabSite.SITE2.address();
  private static final String KEEP_WRITABLE =
      "SET GLOBAL event_scheduler=OFF; SET GLOBAL rpl_semi_sync_master_enabled=%s;"
          + " SET GLOBAL read_only=0;";

  ManualFailoverCheckerIT() {
    super(5_100);
  }

  @Test
  void acceptsCorrectFailover() throws Exception {
    RunFindings findings = runManualFailover(true);
    assertEquals(List.of(), findings.violations());
    assertTrue(findings.ackedRows() > 50, findings::toString);
    assertEquals(1, findings.roleChanges());
  }

  @Test
  void detectsOldServerLeftWritable() throws Exception {
    RunFindings findings = runManualFailover(false);
    assertTrue(findings.dualWritableMs() > 0, findings::toString);
  }

  private RunFindings runManualFailover(boolean killOldServer) throws Exception {
    DatabaseServer oldServer = startDatabase(LabSite.SITE1, LabSite.SITE2);
    DatabaseServer newServer = startDatabase(LabSite.SITE2, LabSite.SITE1);
    execute(newServer, "START SLAVE;");
    execute(oldServer, KEEP_WRITABLE.formatted("ON"));
    StubDns dns = closeAfterTest(new StubDns("127.0.2.1", 0));
    dns.setAddress(OLD_ADDRESS);
    WritabilityProbe oldServerProbe = startWriteProbe(LabSite.SITE1);
    WritabilityProbe newServerProbe = startWriteProbe(LabSite.SITE2);
    NameServerClient responder =
        new NameServerClient("127.0.2.1", dns.port(), Duration.ofMillis(500));
    DnsRecorder dnsRecorder = closeAfterTest(new DnsRecorder(responder, NAME));
    List<RowWriter> writers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      StubResolver resolver = new StubResolver(NAME, List.of(responder), 0);
      writers.add(
          closeAfterTest(
              new RowWriter(
                  1, i, resolver::resolve, false, applicationLogin(), new Random(i), 10)));
    }
    await(
        "semi-sync is on",
        30,
        new ServerQueries(OLD_ADDRESS, applicationLogin(), LabFlavor.MARIADB)::isSemiSyncActive);
    awaitAcknowledgedWrites(writers, 20);

    long faultNanos = System.nanoTime();
    if (killOldServer) {
      killDatabase(LabSite.SITE1);
    }
    drainRelayLog(newServer);
    execute(newServer, "STOP SLAVE;" + KEEP_WRITABLE.formatted("OFF"));
    dns.setAddress(NEW_ADDRESS);
    if (!killOldServer) {
      // The writers stay connected to the old server, which keeps accepting writes without its
      // replica.
      execute(oldServer, "SET GLOBAL rpl_semi_sync_master_enabled=OFF;");
      await(
          "a hundred probes",
          20,
          () ->
              newServerProbe.attempts().stream().filter(a -> a.sentNanos() > faultNanos).count()
                  > 100);
    } else {
      awaitAcknowledgedWrites(writers, 40);
    }
    writers.forEach(RowWriter::close);
    oldServerProbe.close();
    newServerProbe.close();
    dnsRecorder.close();

    var acks = writers.stream().flatMap(writer -> writer.acks().stream()).toList();
    var servers =
        List.of(
            new ServerProbeHistory(OLD_ADDRESS, oldServerProbe.attempts(), List.of()),
            new ServerProbeHistory(NEW_ADDRESS, newServerProbe.attempts(), List.of()));
    var rows = new ServerQueries(NEW_ADDRESS, applicationLogin(), LabFlavor.MARIADB).rows(1);
    return HistoryChecker.check(
        new ClientHistory(
            faultNanos,
            OLD_ADDRESS,
            NEW_ADDRESS,
            acks,
            List.of(),
            servers,
            dnsRecorder.observations(),
            rows),
        new Expectation(true, Optional.empty()));
  }

  private static void awaitAcknowledgedWrites(List<RowWriter> writers, int minPerWriter) {
    Awaitility.await("every writer has acknowledged commits")
        .untilAsserted(
            () ->
                writers.forEach(
                    writer ->
                        assertTrue(
                            writer.acks().size() >= minPerWriter, () -> "" + writer.lastError())));
  }

  /**
   * Stops the I/O thread and waits for the relay log to be applied. Acknowledged commits may not
   * have been applied yet, so an earlier promotion would lose them.
   */
  private static void drainRelayLog(DatabaseServer server) {
    execute(server, "STOP SLAVE IO_THREAD;");
    String received = server.replicaStatus("Gtid_IO_Pos").orElseThrow();
    String waitResult = server.run("SELECT MASTER_GTID_WAIT('" + received + "', 20);");
    assertEquals("0", waitResult.lines().toList().getLast(), waitResult);
  }

  private static void execute(DatabaseServer server, String sql) {
    String unused = server.run(sql);
  }
}
