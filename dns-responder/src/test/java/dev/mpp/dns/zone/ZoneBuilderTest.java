package dev.mpp.dns.zone;

import static dev.mpp.dns.Refusals.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.dns.zonefile.ZoneFileException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Type;

/** What cannot be answered correctly is refused when the table is built, with the reason. */
class ZoneBuilderTest {
  private static final Rdata ADDRESS = Rdata.address("192.0.2.1");

  @Test
  void aZoneNeedsNameServersWithAddresses() {
    ZoneBuilder none = Zone.builder("vip.example", 300, Example.SOA);
    assertRefused("has no NS", none::build);
    ZoneBuilder glueless = Zone.builder("vip.example", 300, Example.SOA).ns(60, "ns.vip.example");
    assertRefused("has no A or AAAA", glueless::build);
  }

  @Test
  void namesBelongToTheZone() {
    assertRefused("not in zone", () -> Example.emptyZone().records("db.example.", 60, ADDRESS));
    assertRefused(
        "wildcards cannot be live",
        () -> Example.emptyZone().live("*.vip.example.", 60, AnswerTtl.lease(1, 2), ADDRESS));
  }

  @Test
  void recordsThatMeanSomethingElseHereAreRefused() {
    assertRefused("SOA", () -> Example.emptyZone().records("vip.example.", 60, Example.SOA));
    assertRefused("opaque", () -> Rdata.opaque(Type.CNAME, new byte[2]));
    assertRefused("opaque", () -> Rdata.opaque(Type.OPT, new byte[2]));
    assertRefused("0..65535", () -> Rdata.opaque(70_000, new byte[2]));
  }

  @Test
  void aCnameIsAloneAndStatic() {
    Rdata cname = Example.cname("db.vip.example.");
    ZoneBuilder crowded =
        Example.emptyZone()
            .records("x.vip.example.", 60, cname)
            .records("x.vip.example.", 60, ADDRESS);
    assertRefused("alone", crowded::build);
    ZoneBuilder two =
        Example.emptyZone().records("x.vip.example.", 60, cname, Example.cname("y.vip.example."));
    assertRefused("alone", two::build);
    assertRefused(
        "cannot be live",
        () -> Example.emptyZone().live("x.vip.example.", 1, AnswerTtl.lease(1, 2), cname));
  }

  @Test
  void oneTtlAndOneLivenessForWhatBelongsTogether() {
    ZoneBuilder zone = Example.emptyZone().records("x.vip.example.", 60, ADDRESS);
    Rdata other = Rdata.address("192.0.2.2");
    assertRefused(
        "its A records have two TTLs, 60 and 61", () -> zone.records("x.vip.example.", 61, other));
    assertRefused(
        "its A records are live, and",
        () -> zone.live("x.vip.example.", 60, AnswerTtl.lease(1, 2), other));
    assertRefused(
        "two different livenesses",
        () -> zone.live("x.vip.example.", 60, AnswerTtl.lease(1, 3), other));
    assertRefused("TTL not in", () -> zone.records("y.vip.example.", -1, other));
  }

  @Test
  void theSameRecordTwiceIsOneRecord() {
    Zone zone =
        Example.emptyZone()
            .records("x.vip.example.", 60, ADDRESS, Rdata.address("192.0.2.1"))
            .build();
    assertEquals(
        List.of("x.vip.example. 60 A 192.0.2.1"),
        Ask.answers(new Ask(zone).ask("x.vip.example.", Type.A)));
  }

  @Test
  void namesInDataAreTheSameInLettersOfAnyCase() throws ZoneFileException {
    ZoneBuilder zone = Example.emptyZone();
    ZoneFile.extra("x", "x 60 MX 5 Mail\nx 60 MX 5 mail\n", "vip.example.").addTo(zone);
    assertEquals(
        List.of("x.vip.example. 60 MX 5 Mail.vip.example."),
        new Ask(zone.build()).answers("x.vip.example.", Type.MX));
  }

  @Test
  void setsThatFitNoMessageAreRefused() {

    ZoneBuilder zone = Example.emptyZone().records("x.vip.example.", 60, Example.addresses(1500));
    assertRefused("at most 16384", zone::build);
  }

  @Test
  void aTableRefusesDoubleZonesAndRecordsOfAZoneBelow() {
    AnswerTable.Builder twice = AnswerTable.builder().zone(Example.emptyZone().build());
    assertRefused("given twice", () -> twice.zone(Example.emptyZone().build()));

    Zone occluding =
        Example.emptyZone().records("other.deep.sub.vip.example.", 60, ADDRESS).build();
    AnswerTable.Builder occluded = AnswerTable.builder().zone(occluding).zone(Example.subzone());
    assertRefused("belongs to zone deep.sub.vip.example.", occluded::build);
  }
}
