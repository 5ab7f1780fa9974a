package dev.mpp.dns.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.Loopback;
import dev.mpp.dns.answer.DnsCounters.Event;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.AnswerTtl;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.Type;
import org.xbill.DNS.ZoneTransferException;
import org.xbill.DNS.ZoneTransferIn;

/** Zones pulled by dnsjava over real sockets. */
class TransferTest extends WithSecondaries {

  private static final int HUGE = 4_000;

  private static ZoneBuilder zone(long serial) {
    return Zone.builder("vip.example.", 300, Example.soa(serial))
        .ns(3600, "ns1.vip.example.", "ns.elsewhere.test.")
        .records("ns1.vip.example.", 3600, Rdata.address("192.0.2.53"))
        .records("child.vip.example.", 60, Example.ns("ns.child.vip.example."))
        .records("ns.child.vip.example.", 60, Rdata.address("2001:db8::53"))
        .records("db.vip.example.", 5, Rdata.address("198.51.100." + serial % 100));
  }

  private static Set<String> texts(List<Record> records) {
    return Set.copyOf(Ask.texts(records));
  }

  @Test
  void aWholeZoneArrives() throws Exception {
    publish(zone(7));
    List<Record> records = whole(null);
    assertEquals(Type.SOA, records.getFirst().getType());
    assertEquals(records.getFirst(), records.getLast());
    assertEquals(
        Set.of(
            "vip.example. 300 SOA ns1.vip.example. hostmaster.elsewhere.test. 7 3600 600 86400 60",
            "vip.example. 3600 NS ns1.vip.example.",
            "vip.example. 3600 NS ns.elsewhere.test.",
            "ns1.vip.example. 3600 A 192.0.2.53",
            "child.vip.example. 60 NS ns.child.vip.example.",
            "ns.child.vip.example. 60 AAAA 2001:db8:0:0:0:0:0:53",
            "db.vip.example. 5 A 198.51.100.7"),
        texts(records));
    assertEquals(1, server.events(Event.TRANSFER_WHOLE));
  }

  @Test
  void liveAndRestrictedRecordsStayHere() throws Exception {
    ZoneBuilder zone =
        zone(7)
            .live("live.vip.example.", 5, AnswerTtl.lease(1, 2), Rdata.address("192.0.2.1"))
            .records("secret.vip.example.", 5, Rdata.txt("state"))
            .readers("secret.vip.example.", Type.TXT, AccessList.loopback());
    publish(zone);
    assertTrue(
        whole(null).stream().noneMatch(r -> r.getName().toString().matches("(live|secret)\\..*")));
  }

  @ParameterizedTest
  @EnumSource
  void manyMessagesAreEachSigned(TsigAlgorithm algorithm) throws Exception {
    TsigKey key = TsigTest.key("xfr.key.", algorithm);
    serve(
        new TransferZones(
            List.of(new TransferRule(Optional.empty(), Optional.of(key))), List.of(), 4));
    publish(large(7, 4000));
    List<Record> records = whole(TsigTest.client("xfr.key.", algorithm));
    assertEquals(4000 + 8, records.size());
    assertEquals(4000 + 7, new HashSet<>(records).size());
    assertRefused(null);
    assertRefused(TsigTest.client("other.key.", algorithm));
  }

  private static ZoneBuilder large(long serial, int hosts) {
    ZoneBuilder zone = zone(serial);
    for (int i = 0; i < hosts; i++) {
      zone.records("h" + i + ".vip.example.", 60, Rdata.txt("of " + serial));
    }
    return zone;
  }

  /** More than the kernel takes for a client that does not read: 8 MB. */
  private static ZoneBuilder huge(long serial) {
    String[] strings = Collections.nCopies(8, ("of " + serial).repeat(50)).toArray(String[]::new);
    ZoneBuilder zone = zone(serial);
    for (int i = 0; i < HUGE; i++) {
      zone.records("h" + i + ".vip.example.", 60, Rdata.txt(strings));
    }
    return zone;
  }

  private void assertRefused(TSIG key) {
    assertThrows(ZoneTransferException.class, () -> whole(key));
  }

  @Test
  void nobodyElseMayTransfer() throws Exception {
    AccessList others = AccessList.of(List.of("192.0.2.0/24"));
    serve(
        new TransferZones(
            List.of(new TransferRule(Optional.of(others), Optional.empty())), List.of(), 4));
    publish(zone(7));
    for (String name : List.of("vip.example.", "elsewhere.test.")) {
      Ask.assertRcode(Rcode.REFUSED, server.tcp(Ask.query(name, Type.AXFR)));
      Ask.assertRcode(Rcode.REFUSED, server.tcp(ixfr(name, 3)));
      Ask.assertRcode(Rcode.REFUSED, server.udp(ixfr(name, 3)));
    }
    assertEquals(6, server.events(Event.TRANSFER_REFUSED));
  }

  private static Message ixfr(String name, long serial) {
    Message query = Ask.query(name, Type.IXFR);
    query.addRecord(
        new SOARecord(
            query.getQuestion().getName(), 1, 0, Name.root, Name.root, serial, 0, 0, 0, 0),
        Section.AUTHORITY);
    return query;
  }

  @Test
  void onlyDifferencesTravelToWhoHasTheZone() throws Exception {
    assertTrue(publish(large(7, 100)));
    assertFalse(publish(large(7, 100)));
    ZoneBuilder next = large(7, 100).records("new.vip.example.", 60, Rdata.address("192.0.2.9"));
    assertTrue(publish(next.serial(9)));
    ZoneTransferIn transfer = since(7);
    assertTrue(transfer.isIXFR());
    ZoneTransferIn.Delta delta = transfer.getIXFR().getFirst();
    assertEquals(7, delta.start);
    assertEquals(9, delta.end);
    assertEquals(
        Set.of("new.vip.example. 60 A 192.0.2.9"), texts(delta.adds.subList(1, delta.adds.size())));
    assertEquals(List.of(), delta.deletes.subList(1, delta.deletes.size()));
    assertEquals(1, server.events(Event.TRANSFER_INCREMENTAL));
    assertTrue(since(9).isCurrent());
    assertTrue(since(10).isCurrent());
  }

  @Test
  void deletionsAndChangedTtlsAreDifferences() throws Exception {
    publish(large(7, 100).records("gone.vip.example.", 60, Rdata.address("192.0.2.9")));
    publish(large(7, 100).records("came.vip.example.", 60, Rdata.address("192.0.2.9")).serial(8));
    publish(large(7, 100).records("came.vip.example.", 61, Rdata.address("192.0.2.9")).serial(9));
    ZoneTransferIn.Delta two = since(7).getIXFR().getFirst();
    assertEquals(Set.of("gone.vip.example. 60 A 192.0.2.9"), rest(two.deletes));
    assertEquals(Set.of("came.vip.example. 61 A 192.0.2.9"), rest(two.adds));
    ZoneTransferIn.Delta one = since(8).getIXFR().getFirst();
    assertEquals(Set.of("came.vip.example. 60 A 192.0.2.9"), rest(one.deletes));
    assertEquals(Set.of("came.vip.example. 61 A 192.0.2.9"), rest(one.adds));
  }

  private static Set<String> rest(List<Record> records) {
    return texts(records.subList(1, records.size()));
  }

  @Test
  void withoutAKnownBaseTheWholeZoneTravels() throws Exception {
    publish(zone(7));
    assertTrue(since(3).isAXFR(), "a serial never seen");
    publish(zone(9));
    // A zone that changed without a new serial: what a secondary has of 9 may be either.
    publish(zone(9).records("unannounced.vip.example.", 60, Rdata.address("192.0.2.9")));
    assertTrue(since(7).isAXFR(), "history given up");
  }

  @Test
  void serialsWrapAround() throws Exception {
    publish(large(0xffff_ffffL, 10).records("x.vip.example.", 1, Rdata.address("192.0.2.9")));
    publish(large(0xffff_ffffL, 10).serial(1));
    assertTrue(since(0xffff_ffffL).isIXFR());
    assertTrue(since(5).isCurrent());
  }

  @Test
  void overUdpTheSerialAlone() throws Exception {
    publish(zone(9));
    for (long serial : new long[] {3, 9}) {
      Message answer = server.udp(ixfr("vip.example.", serial));
      Ask.assertRcode(Rcode.NOERROR, answer);
      assertEquals(1, answer.getSection(Section.ANSWER).size());
      assertEquals(9, ((SOARecord) answer.getSection(Section.ANSWER).getFirst()).getSerial());
    }
    Ask.assertRcode(Rcode.REFUSED, server.udp(Ask.query("vip.example.", Type.AXFR)));
  }

  @Test
  void whatCannotBeHad() throws Exception {
    publish(zone(9));
    Ask.assertRcode(Rcode.NOTAUTH, server.tcp(Ask.query("db.vip.example.", Type.AXFR)));
    Ask.assertRcode(Rcode.NOTAUTH, server.tcp(Ask.query("elsewhere.test.", Type.AXFR)));
    Ask.assertRcode(Rcode.FORMERR, server.tcp(Ask.query("vip.example.", Type.IXFR)));
  }

  @Test
  void aStaleZoneIsNeitherHandedOutNorVouchedFor() throws Exception {
    zones.publish(zone(7).build(), OptionalLong.of(10));
    server.clock.set(9);
    assertEquals(8, whole(null).size());
    Ask.assertRcode(Rcode.NOERROR, server.udp(Ask.query("vip.example.", Type.SOA)));
    server.clock.set(10);
    Ask.assertRcode(Rcode.SERVFAIL, server.tcp(Ask.query("vip.example.", Type.AXFR)));
    Ask.assertRcode(Rcode.SERVFAIL, server.udp(ixfr("vip.example.", 7)));
    Ask.assertRcode(Rcode.SERVFAIL, server.udp(Ask.query("vip.example.", Type.SOA)));
    assertTrue(zones.confirm(DnsName.of("vip.example."), 7, 20));
    assertFalse(zones.confirm(DnsName.of("vip.example."), 8, 20));
    assertEquals(8, whole(null).size());
  }

  /** Restarted where it is cut off, a server knows a serial and not whether that is the last. */
  @Test
  void aZoneThatIsYetToComeIsNotVouchedForEither() throws Exception {
    Ask.assertRcode(Rcode.NOERROR, server.udp(Ask.query("vip.example.", Type.SOA)));
    zones.expect(DnsName.of("vip.example."));
    Ask.assertRcode(Rcode.SERVFAIL, server.udp(Ask.query("vip.example.", Type.SOA)));
    Ask.assertRcode(Rcode.SERVFAIL, server.tcp(Ask.query("vip.example.", Type.AXFR)));
    assertFalse(zones.confirm(DnsName.of("vip.example."), 7, 20));
    assertTrue(publish(zone(7)));
    zones.expect(DnsName.of("vip.example."));
    Ask.assertRcode(Rcode.NOERROR, server.udp(Ask.query("vip.example.", Type.SOA)));
    assertEquals(8, whole(null).size());
  }

  /** A transfer is the zone of the instant when it began, whatever is published meanwhile. */
  @Test
  void aTransferIsOfOneInstantAndTransfersAreLimited() throws Exception {
    serve(new TransferZones(List.of(LOOPBACK), List.of(), 1));
    publish(huge(7));
    try (Socket slow = small()) {

      List<Record> records = new ArrayList<>(answers(slow));
      publish(huge(8));
      Ask.assertRcode(Rcode.SERVFAIL, server.tcp(Ask.query("vip.example.", Type.AXFR)));
      assertEquals(1, server.events(Event.TRANSFER_BUSY));
      while (records.size() < HUGE + 8) {
        records.addAll(answers(slow));
      }
      assertEquals(records.getFirst(), records.getLast());
      assertEquals(7, ((SOARecord) records.getFirst()).getSerial());
      assertTrue(
          records.stream()
              .filter(r -> r.getType() == Type.TXT)
              .allMatch(r -> r.rdataToString().startsWith("\"of 7")));
    }
    assertEquals(HUGE + 8, whole(null).size(), "the place was given back");
  }

  @Test
  void whoHangsUpGivesThePlaceBack() throws Exception {
    serve(new TransferZones(List.of(LOOPBACK), List.of(), 1));
    publish(huge(7));
    try (Socket rude = small()) {

      assertFalse(answers(rude).isEmpty());
    }
    Awaitility.await("the place is free").until(() -> zones.begin());
    zones.end();
  }

  /** A transfer that has been asked for, of which the kernel takes little ahead of the reader. */
  private Socket small() throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(65_536);
    server
        .connect(socket)
        .getOutputStream()
        .write(Loopback.framed(Ask.query("vip.example.", Type.AXFR).toWire()));
    return socket;
  }

  private static List<Record> answers(Socket socket) throws IOException {
    return Loopback.readFramed(socket).getSection(Section.ANSWER);
  }

  @Test
  void theLettersOfTheZoneArriveNotThoseOfTheQuestion() throws Exception {
    publish(
        Zone.builder("VIP.Example.", 300, Example.soa(7))
            .ns(3600, "ns1.VIP.Example.")
            .records("ns1.VIP.Example.", 3600, Rdata.address("192.0.2.53")));
    Message answer = server.tcp(Ask.query("vip.example.", Type.AXFR));
    assertEquals("vip.example.", answer.getQuestion().getName().toString());
    assertTrue(
        answer.getSection(Section.ANSWER).stream()
            .allMatch(r -> r.getName().toString().endsWith("VIP.Example.")));
  }
}
