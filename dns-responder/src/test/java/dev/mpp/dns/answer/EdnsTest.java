package dev.mpp.dns.answer;

import static dev.mpp.dns.Ask.opt;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.zone.Zone;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** RFC 6891, and truncation, which depends on it. */
class EdnsTest {
  private final Ask ask = new Ask(Example.table());

  private static Message withOpt(OPTRecord opt) {
    return Ask.with(Ask.query("ns1.vip.example.", Type.A), opt);
  }

  @Test
  void optIsAnsweredWithOurs() {
    OPTRecord opt = opt(ask.ask(withOpt(new OPTRecord(4096, 0, 0))));
    assertEquals(1232, opt.getPayloadSize());
    assertEquals(0, opt.getVersion());
    assertEquals(0, opt.getFlags());
    assertEquals(0, opt.getOptions().size());
    assertNull(ask.ask(Ask.query("ns1.vip.example.", Type.A)).getOPT());
  }

  @Test
  void theDoBitComesBackAndNoOtherFlag() {
    OPTRecord opt = opt(ask.ask(withOpt(new OPTRecord(1232, 0, 0, 0xffff))));
    assertEquals(0x8000, opt.getFlags());
  }

  @Test
  void unknownOptionsAreIgnored() {
    Message response = ask.ask(withOpt(new OPTRecord(1232, 0, 0, 0, Ask.option(65001, "010203"))));
    Ask.assertRcode(Rcode.NOERROR, response);
    assertEquals(0, opt(response).getOptions().size());
  }

  @Test
  void otherVersionsAreBad() {
    Message response = ask.ask(withOpt(new OPTRecord(1232, 0, 1)));
    Ask.assertRcode(Rcode.BADVERS, response);
    assertEquals(0, opt(response).getVersion());
    assertEquals(0, Ask.answers(response).size());
  }

  @Test
  void whatCannotBeAnsweredGetsOptAllTheSame() {
    Message notify = withOpt(new OPTRecord(1232, 0, 0));
    notify.getHeader().setOpcode(Opcode.NOTIFY);
    Message refused = ask.ask(notify);
    Ask.assertRcode(Rcode.NOTIMP, refused);
    assertEquals(1232, opt(refused).getPayloadSize());
    assertEquals(0, refused.getSection(Section.QUESTION).size());

    Message malformed = ask.ask(Ask.with(new Message(7)));
    Ask.assertRcode(Rcode.FORMERR, malformed);
    assertEquals(1232, opt(malformed).getPayloadSize());
  }

  @Test
  void refusalsAndNegativesCarryOptToo() {
    Message refused = ask.ask(Ask.ednsQuery("elsewhere.test.", Type.A, 1232));
    Ask.assertRcode(Rcode.REFUSED, refused);
    assertNotNull(refused.getOPT());
    Message negative = ask.ask(Ask.ednsQuery("nope.vip.example.", Type.A, 1232));
    Ask.assertRcode(Rcode.NXDOMAIN, negative);
    assertNotNull(negative.getOPT());
  }

  @Test
  void twoOptsAreMalformed() {
    Message query = withOpt(new OPTRecord(1232, 0, 0));
    query.addRecord(new OPTRecord(1232, 0, 0), Section.ADDITIONAL);
    Message response = ask.ask(query);
    Ask.assertRcode(Rcode.FORMERR, response);
    assertNotNull(response.getOPT());
  }

  /** The options of another version may look otherwise. */
  @ParameterizedTest
  @CsvSource({"0, FORMERR", "1, BADVERS"})
  void anOptionLongerThanItsRecordIsMalformedInOurVersion(int version, Rcode expected) {
    byte[] query =
        withOpt(new OPTRecord(1232, 0, version, 0, Ask.option(65001, "010203"))).toWire();
    query[query.length - 4]++;
    Ask.assertRcode(expected, ask.ask(query));
  }

  @Test
  void anOptWithAnOwnerIsMalformed() {
    byte[] plain = Ask.query("ns1.vip.example.", Type.A).toWire();
    byte[] opt = {1, 'x', 0, 0, 41, 4, (byte) 0xd0, 0, 0, 0, 0, 0, 0};
    Ask.assertRcode(Rcode.FORMERR, ask.ask(Ask.appended(plain, opt)));
  }

  /**
   * The response to {@code n.vip.example. A} takes 31 octets and 16 for each address, 11 more with
   * OPT: 30 addresses are the most for 512 octets, 74 for 1232 with OPT.
   */
  @ParameterizedTest
  @CsvSource({
    "30, -1, 511", "31, -1, 0", // no EDNS: 512
    "29, 512, 506", "30, 512, 0",
    "29, 100, 506", "30, 100, 0", // less than 512 means 512
    "74, 1232, 1226", "75, 1232, 0",
    "74, 65535, 1226", "75, 65535, 0" // never more than ours
  })
  void longAnswersAreTruncatedWhole(int addresses, int payload, int length) {

    Zone zone =
        Example.emptyZone().records("n.vip.example.", 60, Example.addresses(addresses)).build();
    Ask asked = new Ask(zone);
    Message query =
        payload < 0
            ? Ask.query("n.vip.example.", Type.A)
            : Ask.ednsQuery("n.vip.example.", Type.A, payload);

    Message udp = asked.ask(query);
    boolean fits = length > 0;
    assertEquals(!fits, Ask.truncated(udp));
    assertEquals(fits ? addresses : 0, Ask.answers(udp).size());
    assertEquals(payload >= 0, udp.getOPT() != null);
    assertTrue(Ask.authoritative(udp));
    if (fits) {
      assertEquals(length, udp.numBytes());
    }

    Message tcp = asked.over(Transport.TCP).ask(query);
    assertEquals(addresses, Ask.answers(tcp).size());
  }

  @Test
  void negativeAnswersAreTruncatedToo() {
    String label = "x".repeat(63) + ".";
    DnsName mailbox = DnsName.of(label.repeat(3) + "test.");
    Rdata soa = Rdata.soa(mailbox, mailbox, 1, 1, 1, 1, 1);
    Zone zone = Zone.builder("e.", 60, soa).ns(60, "ns.test.").build();
    Message response = new Ask(zone).ask(label.repeat(3) + "e.", Type.A);
    Ask.assertRcode(Rcode.NXDOMAIN, response);
    assertTrue(Ask.truncated(response));
    assertEquals(0, Ask.authority(response).size());
  }

  @Test
  void namesAreCompressed() {
    byte[] soa = ask.askRaw(Ask.query("nope.vip.example.", Type.A).toWire());
    int question = 12 + 18 + 4;
    int mname = 4 + 2;
    int rname = DnsName.of("hostmaster.elsewhere.test.").length();
    assertEquals(question + 2 + 10 + mname + rname + 20, soa.length);
  }
}
