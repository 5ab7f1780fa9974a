package dev.mpp.dns.transfer;

import static dev.mpp.dns.Refusals.assertMentions;
import static dev.mpp.dns.Refusals.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.Programs;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.dnssec.DnssecAlgorithm;
import dev.mpp.dns.dnssec.KeyRing;
import dev.mpp.dns.dnssec.KeyTimes;
import dev.mpp.dns.dnssec.SignedExample;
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

/** Signed zones pulled by dnsjava, and judged by the verifiers of BIND and ldns. */
class SignedTransferIT extends WithSecondaries {
  private static final long DAY = SignedExample.DAY;
  private static final List<String> PIECES =
      List.of("a", "b", "Z", "[", "`", "~", "0", "-", "\\000", "\\255");

  @TempDir private Path dir;
  private final AtomicLong wall = new AtomicLong(System.currentTimeMillis() / 1000);

  private ZoneSigner signer(SigningKey... keys) {
    return new ZoneSigner(
        new KeyRing(SignedExample.ZONE, List.of(keys)), SigningPolicy.DEFAULT, wall::get);
  }

  private SigningKey csk(DnssecAlgorithm algorithm) {
    long then = wall.get() - 100 * DAY;
    return SignedExample.key(true, algorithm, KeyTimes.activeFrom(then, then));
  }

  /** Names of every kind, also such that order is easily got wrong. */
  private static ZoneBuilder zone(long serial) {
    return Zone.builder("ViP.example.", 300, Example.soa(serial))
        .ns(3600, "ns1.vip.example.", "ns.elsewhere.test.")
        .records("ns1.vip.example.", 3600, Rdata.address("192.0.2.53"))
        .records("db.vip.example.", 0, Rdata.address("198.51.100.7"))
        .records("db.vip.example.", 0, Rdata.txt("epoch=7", "active=none"))
        .records(
            "_mysql._tcp.db.vip.example.", 5, Rdata.srv(0, 10, 3306, DnsName.of("DB.vip.example.")))
        .records("alias.vip.example.", 120, Example.cname("db.vip.example."))
        .records("a.very.deep.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("Z.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("zABC.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("\\001.z.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("\\200.z.a.vip.example.", 120, Rdata.address("192.0.2.1"))
        .records("yljkjljk.a.vip.example.", 120, Rdata.address("2001:db8::1"))
        .records("unsigned.vip.example.", 600, Example.ns("ns.unsigned.vip.example."))
        .records("ns.unsigned.vip.example.", 600, Rdata.address("192.0.2.77"))
        .records("signed.vip.example.", 600, Example.ns("ns.elsewhere.test."))
        .records("signed.vip.example.", 600, Example.ds())
        .records("_25._tcp.vip.example.", 60, Rdata.opaque(Type.CAA, new byte[] {0, 1, 97}));
  }

  /** What independent programs say to the zone as it came over the wire, with one key for all. */
  private void assertVerified(List<Record> records) throws Exception {
    Path file = dir.resolve("zone");
    Files.write(
        file, records.subList(0, records.size() - 1).stream().map(Record::toString).toList());
    assertMentions("Zone fully signed", Programs.output("dnssec-verify", "-z -o " + APEX, file));
    assertMentions(
        "Zone is verified and complete", Programs.output("ldns-verify-zone", "-V 3", file));
  }

  @Test
  void verifiersAcceptTheCopy() throws Exception {
    publish(zone(7).build().signedBy(signer(csk(DnssecAlgorithm.ECDSAP256SHA256))));
    assertVerified(whole(null));
    publish(zone(8).build().signedBy(signer(csk(DnssecAlgorithm.ED25519))));
    assertVerified(whole(null));
  }

  @Test
  void aZoneOfNothingButItsApexHasAChainToo() throws Exception {
    publish(
        Zone.builder("vip.example.", 300, Example.soa(7))
            .ns(3600, "ns.elsewhere.test.")
            .build()
            .signedBy(signer(csk(DnssecAlgorithm.ECDSAP256SHA256))));
    assertVerified(whole(null));
  }

  /** At every stage of a roll, and the signatures are renewed long before they expire. */
  @Test
  void keysAndSignaturesAreThoseOfTheMoment() throws Exception {
    long began = wall.get();
    ZoneSigner signer =
        signer(
            csk(DnssecAlgorithm.ECDSAP256SHA256),
            SignedExample.zsk(began - 90 * DAY, began - 80 * DAY),
            SignedExample.zsk(began - 90 * DAY, began + 10 * DAY));
    long serial = 7;
    for (long day = 0; day < 15; day++) {
      wall.set(began + day * DAY);
      publish(zone(serial++).build().signedBy(signer));
      List<Record> records = whole(null);
      long keys = records.stream().filter(r -> r.getType() == Type.DNSKEY).count();
      assertEquals(day < 9 || day >= 12 ? 2 : 3, keys, "day " + day);
      long left =
          records.stream()
              .filter(r -> r instanceof RRSIGRecord)
              .mapToLong(r -> ((RRSIGRecord) r).getExpire().getEpochSecond() - wall.get())
              .min()
              .orElseThrow();
      assertTrue(left > 2 * DAY, "day " + day + ": " + left + " s left");
    }
  }

  /** Who has a serial may have it of another site, with other signatures. */
  @Test
  void noDifferencesTravel() throws Exception {
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ECDSAP256SHA256));
    assertTrue(publish(zone(7).build().signedBy(signer)));
    assertFalse(publish(zone(7).build().signedBy(signer)));
    assertTrue(publish(zone(8).build().signedBy(signer)));
    ZoneTransferIn in = since(7);
    assertTrue(in.isAXFR());
    assertVerified(in.getAXFR());
    assertTrue(since(8).isCurrent());
    publish(zone(9).build()); // the zone goes unsigned, and back
    assertTrue(since(8).isAXFR());
    publish(zone(10).build().signedBy(signer));
    assertTrue(since(9).isAXFR());
  }

  /**
   * Aggressive use of the chain (RFC 8198) denies nothing that our own servers answer: they agree
   * about every name and type, for random zones and names.
   */
  @Test
  void theChainDeniesWhatOurServersDeny() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ED25519));
    for (int round = 0; round < 8; round++) {
      ZoneBuilder builder = zone(7 + round);
      for (int i = 0; i < 30; i++) {
        builder.records(name(random), 120, Rdata.address("192.0.2." + i));
      }
      Zone zone = builder.build().signedBy(signer);
      publish(zone);
      TreeMap<Name, NSECRecord> chain = new TreeMap<>();
      for (Record record : whole(null)) {
        if (record instanceof NSECRecord nsec) {
          chain.putIfAbsent(nsec.getName(), nsec);
        }
      }
      Ask live = new Ask(zone);
      List<String> asked = new ArrayList<>();
      chain.keySet().forEach(n -> asked.add(n.toString()));
      for (int i = 0; i < 300; i++) {
        asked.add(name(random));
      }
      for (String name : asked) {
        for (int type : new int[] {Type.A, Type.TXT, Type.DNSKEY, Type.DS}) {
          Message answer = live.ask(Ask.query(name, type));
          if (!Ask.answers(answer).isEmpty()) {
            assertFalse(denies(chain, name, type), "seed " + seed + ": " + name + " " + type);
          }
          if (answer.getRcode() == Rcode.NXDOMAIN.code()) {
            assertTrue(denies(chain, name, type), "seed " + seed + ": " + name + " " + type);
          }
        }
      }
    }
  }

  private static String name(Random random) {
    StringBuilder name = new StringBuilder();
    for (int labels = 1 + random.nextInt(3); labels > 0; labels--) {
      for (int i = 1 + random.nextInt(2); i > 0; i--) {
        name.append(PIECES.get(random.nextInt(PIECES.size())));
      }
      name.append('.');
    }
    return name + "vip.example.";
  }

  /** As a resolver would conclude, with dnsjava's order of names. */
  private static boolean denies(TreeMap<Name, NSECRecord> chain, String text, int type)
      throws Exception {
    Name name = new Name(text);
    NSECRecord before = chain.floorEntry(name).getValue();
    if (before.getName().equals(name)) {
      boolean cut = before.hasType(Type.NS) && !before.hasType(Type.SOA);
      return !before.hasType(type) && !before.hasType(Type.CNAME) && (!cut || type == Type.DS);
    }
    boolean belowCut =
        name.subdomain(before.getName()) && before.hasType(Type.NS) && !before.hasType(Type.SOA);
    boolean emptyNonTerminal = before.getNext().subdomain(name);
    return !belowCut && !emptyNonTerminal;
  }

  @Test
  void whatACopyWouldDenyIsRefused() {
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ECDSAP256SHA256));
    ZoneBuilder live =
        zone(7).live("live.vip.example.", 5, AnswerTtl.lease(1, 2), Rdata.address("192.0.2.1"));
    assertRefused("live.vip.example.", () -> publish(live.build().signedBy(signer)));
    ZoneBuilder secret = zone(7).readers("db.vip.example.", Type.TXT, AccessList.loopback());
    assertRefused("db.vip.example.", () -> publish(secret.build().signedBy(signer)));
    Zone above = Example.withSubzone(zone(7).build().signedBy(signer)).zones().getFirst();
    assertRefused("has no NS records for deep.sub.vip.example.", () -> publish(above));
  }

  /** A clock that cannot be right signs nothing; secondaries keep what they have. */
  @Test
  void aWrongClockHandsNothingOut() throws Exception {
    ZoneSigner signer = signer(csk(DnssecAlgorithm.ECDSAP256SHA256));
    long now = wall.getAndSet(0);
    assertFalse(publish(zone(7).build().signedBy(signer)));
    Ask.assertRcode(
        dev.mpp.dns.answer.Rcode.SERVFAIL, server.tcp(Ask.query("vip.example.", Type.AXFR)));
    wall.set(now);
    assertTrue(publish(zone(7).build().signedBy(signer)));
    assertVerified(whole(null));
  }
}
