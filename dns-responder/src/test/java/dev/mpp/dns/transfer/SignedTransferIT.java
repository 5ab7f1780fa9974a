package dev.mpp.dns.transfer;

import static dev.mpp.dns.ErrorMessageAssertions.assertContains;
import static dev.mpp.dns.ErrorMessageAssertions.assertIllegalArgument;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.DnsQueryFixture;
import dev.mpp.dns.ExampleZones;
import dev.mpp.dns.ExternalDnsTools;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.dnssec.DnssecAlgorithm;
import dev.mpp.dns.dnssec.KeyRing;
import dev.mpp.dns.dnssec.KeyTimes;
import dev.mpp.dns.dnssec.SignedZoneFixture;
import dev.mpp.dns.dnssec.SigningKey;
import dev.mpp.dns.dnssec.SigningPolicy;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.record.AccessList;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.AnswerTtl;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSECRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.RRSIGRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;
import org.xbill.DNS.ZoneTransferIn;

/** Transfers signed zones with dnsjava and checks them with the zone verifiers of BIND and ldns. */
class SignedTransferIT extends ZoneTransferTestBase {
  private static final long DAY_SECONDS = SignedZoneFixture.DAY_SECONDS;
  private static final List<String> LABEL_CHARACTERS =
      List.of("a", "b", "Z", "[", "`", "~", "0", "-", "\\000", "\\255");

  @TempDir private Path dir;
  private final AtomicLong wallClockSeconds = new AtomicLong(System.currentTimeMillis() / 1000);

  private ZoneSigner signer(SigningKey... keys) {
    return new ZoneSigner(
        new KeyRing(SignedZoneFixture.ZONE, List.of(keys)),
        SigningPolicy.DEFAULT,
        wallClockSeconds::get);
  }

  private SigningKey csk(DnssecAlgorithm algorithm) {
    long createdSeconds = wallClockSeconds.get() - 100 * DAY_SECONDS;
    return SignedZoneFixture.generateKey(
        true, algorithm, KeyTimes.activeFrom(createdSeconds, createdSeconds));
  }

  /** Builds a zone with many kinds of names, including edge cases of canonical ordering. */
  private static ZoneBuilder zone(long serial) {
    return Zone.builder("ViP.example.", 300, ExampleZones.soa(serial))
        .ns(3600, "ns1.vip.example.", "ns.elsewhere.test.")
        .records("ns1.vip.example.", 3600, Rdata.address("192.0.2.53"))
        .records("db.vip.example.", 0, Rdata.address("198.51.100.7"))
        .records("db.vip.example.", 0, Rdata.txt("epoch=7", "active=none"))
        .records(
            "_mysql._tcp.db.vip.example.", 5, Rdata.srv(0, 10, 3306, DnsName.of("DB.vip.example.")))
        .records("alias.vip.example.", 120, ExampleZones.cname("db.vip.example."))
        .records("a.very.deep.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("Z.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("zABC.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("\\001.z.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("\\200.z.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("yljkjljk.a.vip.example.", 120, Rdata.address("2001:db8::1"))
        .records("unsigned.vip.example.", 600, ExampleZones.ns("ns.unsigned.vip.example."))
        .records("ns.unsigned.vip.example.", 600, Rdata.address("192.0.2.77"))
        .records("signed.vip.example.", 600, ExampleZones.ns("ns.elsewhere.test."))
        .records("signed.vip.example.", 600, ExampleZones.ds())
        .records("_25._tcp.vip.example.", 60, Rdata.opaque(Type.CAA, new byte[] {0, 1, 97}));
  }

  /**
   * Asserts that dnssec-verify and ldns-verify-zone accept the transferred records, allowing one
   * key to act as both KSK and ZSK.
   */
  private void assertVerified(List<Record> records) throws Exception {
    Path file = dir.resolve("zone");
    Files.write(
        file, records.subList(0, records.size() - 1).stream().map(Record::toString).toList());
    assertContains(
        "Zone fully signed", ExternalDnsTools.run("dnssec-verify", "-z -o " + APEX, file));
    assertContains(
        "Zone is verified and complete", ExternalDnsTools.run("ldns-verify-zone", "-V 3", file));
  }

  @Test
  void verifiersAcceptTransferredZone() throws Exception {
    publish(zone(7).build().signedBy(signer(csk(DnssecAlgorithm.ECDSAP256SHA256))));
    assertVerified(runAxfr(null));
    publish(zone(8).build().signedBy(signer(csk(DnssecAlgorithm.ED25519))));
    assertVerified(runAxfr(null));
  }

  @Test
  void buildsNsecChainForApexOnlyZone() throws Exception {
    publish(
        Zone.builder("vip.example.", 300, ExampleZones.soa(7))
            .ns(3600, "ns.elsewhere.test.")
            .build()
            .signedBy(signer(csk(DnssecAlgorithm.ECDSAP256SHA256))));
    assertVerified(runAxfr(null));
  }

  /** Checks every stage of a rollover, and that signatures are renewed well before they expire. */
  @Test
  void transfersCurrentKeysAndSignatures() throws Exception {
    long startSeconds = wallClockSeconds.get();
    ZoneSigner signer =
        signer(
            csk(DnssecAlgorithm.ECDSAP256SHA256),
            SignedZoneFixture.zsk(startSeconds - 90 * DAY_SECONDS, startSeconds - 80 * DAY_SECONDS),
            SignedZoneFixture.zsk(
                startSeconds - 90 * DAY_SECONDS, startSeconds + 10 * DAY_SECONDS));
    long serial = 7;
    for (long day = 0; day < 15; day++) {
      wallClockSeconds.set(startSeconds + day * DAY_SECONDS);
      publish(zone(serial++).build().signedBy(signer));
      List<Record> records = runAxfr(null);
      long keys = records.stream().filter(r -> r.getType() == Type.DNSKEY).count();
      assertEquals(day < 9 || day >= 12 ? 2 : 3, keys, "day " + day);
      long minRemainingSeconds =
          records.stream()
              .filter(r -> r instanceof RRSIGRecord)
              .mapToLong(
                  r -> ((RRSIGRecord) r).getExpire().getEpochSecond() - wallClockSeconds.get())
              .min()
              .orElseThrow();
      assertTrue(
          minRemainingSeconds > 2 * DAY_SECONDS,
          "day " + day + ": " + minRemainingSeconds + " s left");
    }
  }

  /** A secondary may have received the same serial from another site, with different signatures. */
  @Test
  void fallsBackToAxfrForSignedZones() throws Exception {
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ECDSAP256SHA256));
    assertTrue(publish(zone(7).build().signedBy(signer)));
    assertFalse(publish(zone(7).build().signedBy(signer)));
    assertTrue(publish(zone(8).build().signedBy(signer)));
    ZoneTransferIn transfer = runIxfr(7);
    assertTrue(transfer.isAXFR());
    assertVerified(transfer.getAXFR());
    assertTrue(runIxfr(8).isCurrent());
    publish(zone(9).build()); // Switch to an unsigned zone and back.
    assertTrue(runIxfr(8).isAXFR());
    publish(zone(10).build().signedBy(signer));
    assertTrue(runIxfr(9).isAXFR());
  }

  /**
   * Aggressive NSEC caching (RFC 8198) must not deny anything that the responder answers. Compares
   * the chain with the responder for random zones and names.
   */
  @Test
  void nsecChainAgreesWithLiveAnswers() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ED25519));
    for (int round = 0; round < 8; round++) {
      ZoneBuilder builder = zone(7 + round);
      for (int i = 0; i < 30; i++) {
        builder.records(randomName(random), 120, Rdata.address("192.0.2." + i));
      }
      Zone zone = builder.build().signedBy(signer);
      publish(zone);
      TreeMap<Name, NSECRecord> chain = new TreeMap<>();
      for (Record record : runAxfr(null)) {
        if (record instanceof NSECRecord nsec) {
          chain.putIfAbsent(nsec.getName(), nsec);
        }
      }
      DnsQueryFixture live = new DnsQueryFixture(zone);
      List<String> queryNames = new ArrayList<>();
      chain.keySet().forEach(n -> queryNames.add(n.toString()));
      for (int i = 0; i < 300; i++) {
        queryNames.add(randomName(random));
      }
      for (String name : queryNames) {
        for (int type : new int[] {Type.A, Type.TXT, Type.DNSKEY, Type.DS}) {
          Message answer = live.send(DnsQueryFixture.query(name, type));
          if (!DnsQueryFixture.answers(answer).isEmpty()) {
            assertFalse(
                chainProvesAbsence(chain, name, type), "seed " + seed + ": " + name + " " + type);
          }
          if (answer.getRcode() == Rcode.NXDOMAIN.code()) {
            assertTrue(
                chainProvesAbsence(chain, name, type), "seed " + seed + ": " + name + " " + type);
          }
        }
      }
    }
  }

  private static String randomName(Random random) {
    StringBuilder name = new StringBuilder();
    for (int labels = 1 + random.nextInt(3); labels > 0; labels--) {
      for (int i = 1 + random.nextInt(2); i > 0; i--) {
        name.append(LABEL_CHARACTERS.get(random.nextInt(LABEL_CHARACTERS.size())));
      }
      name.append('.');
    }
    return name + "vip.example.";
  }

  /**
   * Returns whether a resolver would conclude from the chain that the name or type does not exist,
   * using dnsjava's name ordering.
   */
  private static boolean chainProvesAbsence(TreeMap<Name, NSECRecord> chain, String text, int type)
      throws Exception {
    Name name = new Name(text);
    NSECRecord coveringNsec = chain.floorEntry(name).getValue();
    if (coveringNsec.getName().equals(name)) {
      boolean isZoneCut = coveringNsec.hasType(Type.NS) && !coveringNsec.hasType(Type.SOA);
      return !coveringNsec.hasType(type)
          && !coveringNsec.hasType(Type.CNAME)
          && (!isZoneCut || type == Type.DS);
    }
    boolean belowCut =
        name.subdomain(coveringNsec.getName())
            && coveringNsec.hasType(Type.NS)
            && !coveringNsec.hasType(Type.SOA);
    boolean emptyNonTerminal = coveringNsec.getNext().subdomain(name);
    return !belowCut && !emptyNonTerminal;
  }

  @Test
  void rejectsZoneWhoseNsecChainWouldDenyExistingRecords() {
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ECDSAP256SHA256));
    ZoneBuilder live =
        zone(7).live("live.vip.example.", 5, AnswerTtl.lease(1, 2), Rdata.address("192.0.2.1"));
    assertIllegalArgument("live.vip.example.", () -> publish(live.build().signedBy(signer)));
    ZoneBuilder restricted =
        zone(7).restrictReaders("db.vip.example.", Type.TXT, AccessList.loopback());
    assertIllegalArgument("db.vip.example.", () -> publish(restricted.build().signedBy(signer)));
    Zone parentZone = ExampleZones.withSubzone(zone(7).build().signedBy(signer)).zones().getFirst();
    assertIllegalArgument(
        "has no NS records for its child zone deep.sub.vip.example.", () -> publish(parentZone));
  }

  /** Nothing is signed while the clock is implausible, so secondaries keep their current copy. */
  @Test
  void refusesTransferWhenClockIsImplausible() throws Exception {
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ECDSAP256SHA256));
    long nowSeconds = wallClockSeconds.getAndSet(0);
    assertFalse(publish(zone(7).build().signedBy(signer)));
    DnsQueryFixture.assertRcode(
        dev.mpp.dns.answer.Rcode.SERVFAIL,
        server.queryTcp(DnsQueryFixture.query("vip.example.", Type.AXFR)));
    wallClockSeconds.set(nowSeconds);
    assertTrue(publish(zone(7).build().signedBy(signer)));
    assertVerified(runAxfr(null));
  }
}
