package dev.mpp.dns.answer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zone.ZoneBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Message;
import org.xbill.DNS.Type;

/** CNAMEs are followed while they lead to zones of ours (RFC 1034 section 4.3.2). */
class AliasTest {
  private final Ask ask = new Ask(Example.table());

  @Test
  void followedWithinTheZone() {
    assertEquals(
        List.of("alias.vip.example. 120 CNAME db.vip.example.", "db.vip.example. 5 A 198.51.100.7"),
        ask.answers("alias.vip.example.", Type.A));
  }

  @Test
  void followedIntoAZoneBelowAndOneAbove() {
    assertEquals(
        List.of(
            "down.vip.example. 120 CNAME host.deep.sub.vip.example.",
            "host.deep.sub.vip.example. 30 A 192.0.2.9"),
        ask.answers("down.vip.example.", Type.A));
    assertEquals(
        List.of(
            "back.deep.sub.vip.example. 30 CNAME alias.vip.example.",
            "alias.vip.example. 120 CNAME db.vip.example.",
            "db.vip.example. 5 A 198.51.100.7"),
        ask.answers("back.deep.sub.vip.example.", Type.A));
  }

  @Test
  void theSoaBehindAnAliasIsThatOfTheLastZone() {
    Message down = ask.ask("down.vip.example.", Type.AAAA);
    Ask.assertRcode(Rcode.NOERROR, down);
    assertEquals(1, Ask.answers(down).size());
    assertTrue(Ask.authority(down).get(0).startsWith("deep.sub.vip.example. 60 SOA "));

    Message back = ask.ask("back.deep.sub.vip.example.", Type.AAAA);
    assertEquals(2, Ask.answers(back).size());
    assertTrue(Ask.authority(back).get(0).startsWith("vip.example. 5 SOA "));
  }

  @Test
  void endsWhereOurZonesEnd() {
    Message response = ask.ask("away.vip.example.", Type.A);
    Ask.assertRcode(Rcode.NOERROR, response);
    assertEquals(List.of("away.vip.example. 120 CNAME www.elsewhere.test."), Ask.answers(response));
    assertEquals(List.of(), Ask.authority(response));
  }

  @Test
  void theCodeIsThatOfTheTarget() {
    Message response = ask.ask("dangling.vip.example.", Type.A);
    Ask.assertRcode(Rcode.NXDOMAIN, response);
    assertEquals(1, Ask.answers(response).size());
    assertEquals(1, Ask.authority(response).size());
  }

  @Test
  void anAliasOfAStaleNameFailsLikeIt() {
    Message response = ask.at(Example.STALE_AFTER).ask("alias.vip.example.", Type.A);
    Ask.assertRcode(Rcode.SERVFAIL, response);
    assertEquals(List.of(), Ask.answers(response));
  }

  @Test
  void eightInARowAreFollowed() {
    ZoneBuilder zone = Example.emptyZone().records("h8.vip.example.", 60, Rdata.address("::1"));
    for (int i = 0; i < 8; i++) {
      String next = "h" + (i + 1) + ".vip.example.";
      zone.records("h" + i + ".vip.example.", 60, Example.cname(next));
    }
    Message response = new Ask(zone.build()).ask("h0.vip.example.", Type.AAAA);
    assertEquals(9, Ask.answers(response).size());
    assertEquals("h8.vip.example. 60 AAAA 0:0:0:0:0:0:0:1", Ask.answers(response).get(8));
  }

  /** Told once each, as by other name servers; what to make of it is the resolver's. */
  @Test
  void circlesEnd() {
    Zone zone =
        Example.emptyZone()
            .records("into.vip.example.", 60, Example.cname("a.vip.example."))
            .records("a.vip.example.", 60, Example.cname("b.vip.example."))
            .records("b.vip.example.", 60, Example.cname("a.vip.example."))
            .records("self.vip.example.", 60, Example.cname("self.vip.example."))
            .build();
    Ask circles = new Ask(zone);
    assertEquals(3, circles.answers("into.vip.example.", Type.A).size());
    assertEquals(1, circles.answers("self.vip.example.", Type.A).size());
  }
}
