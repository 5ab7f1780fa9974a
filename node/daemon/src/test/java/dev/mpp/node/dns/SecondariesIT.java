package dev.mpp.node.dns;

import static dev.mpp.node.dns.DnsSnapshotFixture.NOW_NANOS;
import static dev.mpp.node.dns.DnsSnapshotFixture.SECOND_NANOS;
import static dev.mpp.node.dns.DnsSnapshotFixture.SITE1;
import static dev.mpp.node.dns.DnsSnapshotFixture.SITE2;
import static dev.mpp.node.dns.DnsSnapshotFixture.active;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.CloseableStack;
import dev.mpp.checkpoints.dns.DnsClient;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.zonefile.ZoneFileException;
import dev.mpp.view.snapshot.NodeSnapshot.ActiveServerReport;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.opentest4j.TestAbortedException;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.Type;
import org.xbill.DNS.ZoneTransferException;
import org.xbill.DNS.ZoneTransferIn;

/**
 * Tests zone transfers to dnsjava and to real secondaries. Secondaries that are not installed are
 * skipped.
 */
class SecondariesIT extends DnsPrimaryTestBase {
  private static final TSIG KEY = new TSIG(TSIG.HMAC_SHA256, "test.key.", NameServerProcess.SECRET);

  private static final int HOSTS = 40;

  @BeforeEach
  void setUpZone() throws Exception {
    tables = tables(HOSTS);
  }

  /** Adds static host records, so that a failover changes only part of the zone. */
  private static DnsTables tables(int hosts) throws ZoneFileException {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < hosts; i++) {
      text.append("h").append(i).append(" 300 A 192.0.2.").append(i).append('\n');
    }
    return new DnsTables(settings(text.toString()), Optional.empty());
  }

  /** Runs an IXFR from the given serial, or an AXFR if the serial is negative. */
  private ZoneTransferIn transfer(long sinceSerial) throws Exception {
    Name apex = Name.fromConstantString(ZONE + ".");
    InetSocketAddress from = address();
    ZoneTransferIn in =
        sinceSerial < 0
            ? ZoneTransferIn.newAXFR(apex, from, KEY)
            : ZoneTransferIn.newIXFR(apex, sinceSerial, false, from, KEY);
    in.setTimeout(Duration.ofSeconds(20));
    in.run();
    return in;
  }

  private static List<String> formatRecords(List<Record> records) {
    return records.stream()
        .map(
            r ->
                r.getName().relativize(Name.fromConstantString(ZONE + "."))
                    + " "
                    + r.getTTL()
                    + " "
                    + Type.string(r.getType())
                    + " "
                    + r.rdataToString())
        .sorted()
        .toList();
  }

  @Test
  void everySiteTransfersSameZone() throws Exception {
    DnsOutbound outbound = outbound(List.of());
    publish(outbound, active(SITE2, 7));
    List<String> first = formatRecords(transfer(-1).getAXFR());
    String soa = "@ 60 SOA ns1.eraser.test. dba.eraser.test. 1023 1 1 6 2";
    assertEquals(
        List.of(
            "@ 300 NS ns1.eraser.test.",
            soa,
            soa,
            "_mysql._tcp.mysql 2 SRV 0 1 3306 site2.mysql.eraser.test.",
            "_mysql._tcp.ro.mysql 2 SRV 0 1 3306 site2.mysql.eraser.test.",
            "mysql 2 A 203.0.113.2",
            "mysql 2 AAAA 2001:db8:0:0:0:0:0:2",
            "mysql 2 TXT \"epoch=7 active=site2\"",
            "ns1 300 A 192.0.2.1",
            "ro.mysql 2 A 203.0.113.2",
            "ro.mysql 2 AAAA 2001:db8:0:0:0:0:0:2",
            "site1.mysql 300 A 198.51.100.1",
            "site2.mysql 300 A 203.0.113.2",
            "site2.mysql 300 AAAA 2001:db8:0:0:0:0:0:2"),
        first.stream().filter(t -> !t.matches("h[0-9].*")).toList());
    // Another site knows less about the lease and the pool, but must transfer the same zone.
    publish(outbound, active(SITE2, 7).seenBy(SITE1).leaseEnd(Long.MIN_VALUE));
    assertEquals(first, formatRecords(transfer(-1).getAXFR()));
    assertTrue(transfer(1023).isCurrent());
  }

  @Test
  void transfersZeroTtlDuringFailover() throws Exception {
    DnsOutbound outbound = outbound(List.of());
    publish(outbound, active(SITE2, 7));
    publish(outbound, active(SITE1, 8).promoting(SITE2));
    List<String> between = formatRecords(transfer(1023).getAXFR());
    assertTrue(between.contains("mysql 0 A 203.0.113.2"));
    assertTrue(between.contains("mysql 0 TXT \"epoch=8 active=none\""));
    publish(outbound, active(SITE1, 8));
    assertTrue(formatRecords(transfer(1025).getAXFR()).contains("mysql 2 A 198.51.100.1"));
  }

  @Test
  void transfersReloadedRecordsImmediately() throws Exception {
    DnsOutbound outbound = outbound(List.of());
    publish(outbound, active(SITE2, 7));
    tables = tables(HOSTS + 1);
    publish(outbound, active(SITE2, 7));
    assertTrue(formatRecords(transfer(-1).getAXFR()).contains("h40 300 A 192.0.2.40"));
  }

  @Test
  void isolatedSiteRefusesTransfers() throws Exception {
    DnsOutbound outbound = outbound(List.of());
    publish(outbound, active(SITE2, 7).freshAt(Long.MIN_VALUE));
    assertThrows(ZoneTransferException.class, () -> transfer(-1), "nothing was learnt yet");
    assertEquals(Rcode.SERVFAIL, querySoaRcode(), "who is told a serial goes on with his copy");
    publish(outbound, active(SITE2, 7));
    assertEquals(Rcode.NOERROR, querySoaRcode());
    clockNanos.set(NOW_NANOS + 6 * SECOND_NANOS);
    assertThrows(
        ZoneTransferException.class,
        () -> transfer(-1),
        "the lease state is older than the lease duration");
    publish(outbound, active(SITE2, 7).freshAt(NOW_NANOS + 1 * SECOND_NANOS));
    assertEquals(14 + HOSTS, transfer(-1).getAXFR().size());
  }

  @Test
  void unreachableHolderBlocksTransfersOnlyUntilLeaseExpires() throws Exception {
    DnsOutbound outbound = outbound(List.of());
    DnsSnapshotFixture unreachable =
        DnsTablesTest.withActiveServerReport(
            new ActiveServerReport(NOW_NANOS - 4 * SECOND_NANOS, true));
    publish(outbound, unreachable);
    assertEquals(Rcode.SERVFAIL, querySoaRcode());
    publish(outbound, unreachable.leaseEnd(NOW_NANOS - SECOND_NANOS));
    assertEquals(Rcode.NOERROR, querySoaRcode());
  }

  private int querySoaRcode() throws Exception {
    Name apex = Name.fromConstantString(ZONE + ".");
    Message query = Message.newQuery(Record.newRecord(apex, Type.SOA, DClass.IN));
    return new DnsClient(address(), Duration.ofSeconds(20), Optional.of(KEY))
        .exchange(query, false)
        .getRcode();
  }

  /** A failover reaches a real secondary through TSIG-signed NOTIFY and transfer requests. */
  @ParameterizedTest
  @EnumSource
  void failoverPropagatesToRealSecondaries(SecondarySoftware program) throws Exception {
    DnsOutbound first = outbound(List.of());
    publish(first, active(SITE1, 7));
    try (NameServerProcess secondary = program.start(dir, address());
        DnsOutbound outbound = outbound(List.of(secondary.address))) {
      outbound.start();
      secondary.awaitAnswer(NAME, Type.A, "2 198.51.100.1");
      publish(outbound, active(SITE2, 8).promoting(SITE1));
      secondary.awaitAnswer(NAME, Type.A, "0 198.51.100.1");
      publish(outbound, active(SITE2, 8));
      secondary.awaitAnswer(NAME, Type.A, "2 203.0.113.2");
      secondary.awaitAnswer("ro." + NAME, Type.AAAA, "2 2001:db8:0:0:0:0:0:2");
      secondary.awaitAnswer(NAME, Type.TXT, "2 \"epoch=8 active=site2\"");
      assertTrue(
          outbound.statusLines().getFirst().endsWith(": acknowledged serial 1026"),
          outbound.statusLines().toString());
      assertEquals(List.of(), outbound.warnings());
      DnsCounters counters = responder.counters();
      assertTrue(counters.events(DnsCounters.Event.TRANSFER_WHOLE) >= 3, secondary.log());
      assertEquals(0, counters.events(DnsCounters.Event.TSIG_REFUSED));
    }
  }

  /** Secondaries that cannot refresh from any site stop answering after the SOA expire time. */
  @Test
  void secondariesExpireZoneWithoutUsablePrimary() throws Exception {
    publish(outbound(List.of()), active(SITE1, 7));
    List<NameServerProcess> running = new ArrayList<>();
    try (CloseableStack resources = new CloseableStack()) {
      for (SecondarySoftware program : SecondarySoftware.values()) {
        Path serverDir = Files.createDirectory(dir.resolve(program.name()));
        try {
          running.add(resources.add(program.start(serverDir, address())));
        } catch (TestAbortedException e) {
          // Not installed; the remaining servers are sufficient.
        }
      }
      assumeTrue(!running.isEmpty(), "none of knotd, nsd and named is installed");
      for (NameServerProcess secondary : running) {
        secondary.awaitAnswer(NAME, Type.A, "2 198.51.100.1");
      }
      clockNanos.set(
          NOW_NANOS
              + 7 * SECOND_NANOS); // the site is isolated and answers SOA and IXFR with SERVFAIL
      for (NameServerProcess secondary : running) {
        secondary.awaitAnswer(NAME, Type.A, "SERVFAIL");
      }
    }
  }
}
