package dev.mpp.dns.answer;

import static dev.mpp.dns.Example.ns;
import static dev.mpp.dns.Refusals.assertRefused;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.AnswerTtl;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Zone cuts: what lies below is another server's. */
class DelegationTest {
  private static final Rdata ADDRESS = Rdata.address("192.0.2.77");
  private static final List<String> SERVERS =
      List.of(
          "child.vip.example. 600 NS ns.child.vip.example.",
          "child.vip.example. 600 NS ns.elsewhere.test.");
  private static final List<String> GLUE =
      List.of(
          "ns.child.vip.example. 600 A 192.0.2.77",
          "ns.child.vip.example. 600 AAAA 2001:db8:0:0:0:0:0:77");

  private static ZoneBuilder zone() {
    return Example.emptyZone()
        .records("child.vip.example.", 600, ns("ns.child.vip.example."), ns("ns.elsewhere.test."))
        .records("ns.child.vip.example.", 600, ADDRESS, Rdata.address("2001:db8::77"))
        .records("child.vip.example.", 300, Rdata.opaque(Type.DS, new byte[] {0, 1, 13, 2}))
        .records("into.vip.example.", 60, Example.cname("www.child.vip.example."));
  }

  private final Ask ask = new Ask(zone().build());

  @ParameterizedTest
  @CsvSource({
    "child.vip.example., A",
    "child.vip.example., NS",
    "child.vip.example., ANY",
    "www.child.vip.example., A",
    "a.b.c.child.vip.example., TXT",
    "ns.child.vip.example., A", // glue is told in referrals only
    "www.child.vip.example., DS"
  })
  void whatLiesAtOrBelowTheCutIsReferred(String name, String type) {
    Message response = ask.ask(name, Type.value(type));
    Ask.assertRcode(Rcode.NOERROR, response);
    assertFalse(Ask.authoritative(response));
    assertEquals(List.of(), Ask.answers(response));
    assertEquals(SERVERS, Ask.authority(response));
    assertEquals(GLUE, Ask.texts(response, Section.ADDITIONAL));
  }

  @Test
  void dsAtTheCutIsOurs() {
    Message response = ask.ask("child.vip.example.", Type.DS);
    assertTrue(Ask.authoritative(response));
    assertEquals(1, Ask.answers(response).size());
    assertEquals(List.of(), Ask.authority(response));
  }

  @Test
  void anAliasIntoTheChildIsFollowedToTheCut() {
    Message response = ask.ask("into.vip.example.", Type.A);
    assertTrue(Ask.authoritative(response), "for the alias");
    assertEquals(
        List.of("into.vip.example. 60 CNAME www.child.vip.example."), Ask.answers(response));
    assertEquals(SERVERS, Ask.authority(response));
    assertEquals(GLUE, Ask.texts(response, Section.ADDITIONAL));
  }

  @Test
  void namesBesideTheCutAreOurs() {
    ask.assertRcode(Rcode.NXDOMAIN, "xchild.vip.example.", Type.A);
    ask.assertRcode(Rcode.NXDOMAIN, "hild.vip.example.", Type.A);
  }

  /** RFC 9471: all of the glue or TC. */
  @Test
  void aReferralWithoutRoomForItsGlueIsTruncated() {
    ZoneBuilder zone = Example.emptyZone();
    IntStream.range(0, 20)
        .mapToObj(i -> "ns" + i + ".child.vip.example.")
        .forEach(
            host -> zone.records("child.vip.example.", 60, ns(host)).records(host, 60, ADDRESS));
    Ask asked = new Ask(zone.build());
    Message udp = asked.ask("child.vip.example.", Type.A);
    assertTrue(Ask.truncated(udp));
    assertEquals(0, Ask.authority(udp).size());
    Message tcp = asked.over(Transport.TCP).ask("child.vip.example.", Type.A);
    assertEquals(20, Ask.authority(tcp).size());
    assertEquals(20, Ask.texts(tcp, Section.ADDITIONAL).size());
  }

  @Test
  void theChildMayBeServedHereToo() {
    Zone child =
        Zone.builder("child.vip.example.", 60, Example.soa(1))
            .ns(600, "ns.child.vip.example.")
            .records("ns.child.vip.example.", 600, ADDRESS)
            .build();
    Zone parent =
        Example.emptyZone().records("child.vip.example.", 600, ns("ns.elsewhere.test.")).build();
    Ask both = new Ask(AnswerTable.builder().zone(parent).zone(child).build());
    Message response = both.ask("ns.child.vip.example.", Type.A);
    assertTrue(Ask.authoritative(response));
    assertEquals(List.of("ns.child.vip.example. 600 A 192.0.2.77"), Ask.answers(response));
  }

  @Test
  void whatNobodyCouldEverGetIsRefused() {
    assertRefused(
        "delegate", zone().live("x.child.vip.example.", 60, AnswerTtl.lease(1, 2), ADDRESS)::build);
    assertRefused(
        "nobody could find it",
        Example.emptyZone().records("lost.vip.example.", 60, ns("ns.lost.vip.example."))::build);
  }

  /** As with other name servers: secondaries get what lies there, and nobody else. */
  @Test
  void whatTheChildAloneCanSayIsHidden() {
    Rdata txt = Rdata.txt("hidden");
    Zone zone =
        zone()
            .records("child.vip.example.", 60, txt)
            .records("x.child.vip.example.", 60, txt)
            .records("b.child.vip.example.", 60, ns("ns.elsewhere.test."))
            .build();
    Ask asked = new Ask(zone);
    for (String name : List.of("child", "x.child", "b.child", "y.b.child")) {
      Message response = asked.ask(name + ".vip.example.", Type.TXT);
      assertEquals(List.of(), Ask.answers(response));
      assertEquals(SERVERS, Ask.authority(response));
    }
    List<String> copied = zone.hidden().stream().map(set -> set.owner().toString()).toList();
    assertTrue(copied.contains("x.child.vip.example."), copied::toString);
    assertTrue(copied.contains("b.child.vip.example."), copied::toString);
  }

  /** Two children whose name servers lie in each other could not be found without it. */
  @Test
  void addressesInASiblingAreGlueToo() {
    Zone zone =
        Example.emptyZone()
            .records("a.vip.example.", 60, ns("ns.b.vip.example."))
            .records("b.vip.example.", 60, ns("ns.a.vip.example."))
            .records("ns.a.vip.example.", 60, ADDRESS)
            .records("ns.b.vip.example.", 60, ADDRESS)
            .build();
    Message response = new Ask(zone).ask("www.a.vip.example.", Type.A);
    assertEquals(
        List.of("ns.b.vip.example. 60 A 192.0.2.77"), Ask.texts(response, Section.ADDITIONAL));
  }
}
