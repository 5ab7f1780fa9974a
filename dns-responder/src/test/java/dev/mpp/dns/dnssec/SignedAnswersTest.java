package dev.mpp.dns.dnssec;

import static dev.mpp.dns.dnssec.SignedExample.DAY;
import static dev.mpp.dns.dnssec.SignedExample.NOW;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.NSECRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.RRSIGRecord;
import org.xbill.DNS.RRset;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Every kind of answer, its signatures verified one by one. */
class SignedAnswersTest {
  private static final int DO = SignedExample.DO;
  private static final int CO = SignedExample.CO;

  private final SignedExample example = SignedExample.ofOneKey();
  private final Ask ask = new Ask(example.table);
  private final Validator validator = example.validator();

  @ParameterizedTest
  @CsvSource({
    "db.vip.example., A",
    "db.vip.example., TXT",
    "db.vip.example., HINFO",
    "DB.ViP.eXaMpLe., A",
    "ro.vip.example., A",
    "_mysql._tcp.db.vip.example., SRV",
    "srv.vip.example., SRV",
    "mail.vip.example., MX",
    "ns1.vip.example., AAAA",
    "a.very.deep.vip.example., A",
    "vip.example., SOA",
    "vip.example., NS",
    "vip.example., DNSKEY",
    "vip.example., CDS",
    "vip.example., CDNSKEY",
    "vip.example., ANY",
    "db.vip.example., ANY",
    "alias.vip.example., CNAME",
    "alias.vip.example., A",
    "MIXED.vip.example., TXT",
    "away.vip.example., A",
    "signed.vip.example., DS",
    "db.vip.example., NSEC",
    "very.deep.vip.example., NSEC",
    "no.such.vip.example., NSEC"
  })
  void whatThereIsIsSigned(String name, String type) {
    for (Transport by : Transport.values()) {
      Message response = ask.over(by).signed(name, Type.value(type));
      Ask.assertRcode(Rcode.NOERROR, response);
      assertFalse(Ask.truncated(response));
      validator.assertAnswerSigned(response, example.instant());
      assertTrue((response.getOPT().getFlags() & DO) != 0);
      assertFalse(response.getHeader().getFlag(Flags.AD));
    }
  }

  @ParameterizedTest
  @EnumSource(DnssecAlgorithm.class)
  void bothAlgorithms(DnssecAlgorithm algorithm) {
    SignedExample other = new SignedExample(List.of(SignedExample.csk(algorithm)));
    Message response = new Ask(other.table).signed("db.vip.example.", Type.A);
    other.validator().assertAnswerSigned(response, other.instant());
    RRSIGRecord sig = response.getSectionRRsets(Section.ANSWER).getFirst().sigs().getFirst();
    assertEquals(algorithm.number(), sig.getAlgorithm());
  }

  @ParameterizedTest
  @CsvSource({
    "db.vip.example., AAAA",
    "Db.vIp.example., AAAA",
    "empty.vip.example., A",
    "vip.example., A",
    "vip.example., DS",
    "very.deep.vip.example., TXT",
    "sub.vip.example., A",
    "deep.sub.vip.example., DS",
    "unsigned.vip.example., DS",
    "alias.vip.example., AAAA",
    "ns1.vip.example., TYPE65280"
  })
  void whatThereIsNotOfANameIsDenied(String name, String type) throws Exception {
    Message response = ask.signed(name, Type.value(type));
    Ask.assertRcode(Rcode.NOERROR, response);
    Name owner =
        name.startsWith("alias") ? Name.fromString("db.vip.example.") : Name.fromString(name);
    NSECRecord nsec = validator.assertDenied(response, owner, Type.value(type), example.instant());
    assertFalse(nsec.hasType(Type.NXNAME));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nosuch.vip.example.",
        "NoSuch.vip.example.",
        "a.b.c.d.vip.example.",
        "*.vip.example.",
        "x.db.vip.example.",
        "_tcp.alias.vip.example."
      })
  void noSuchName(String name) throws Exception {
    Message plain = ask.ask(name, Type.A);
    Ask.assertRcode(Rcode.NXDOMAIN, plain);
    assertEquals(1, Ask.authority(plain).size());
    Message response = ask.signed(name, Type.A);
    Ask.assertRcode(Rcode.NOERROR, response);
    Name owner = Name.fromString(name);
    NSECRecord nsec = validator.assertDenied(response, owner, Type.A, example.instant());
    assertTrue(nsec.hasType(Type.NXNAME));
    assertEquals("\\000." + name.toLowerCase(Locale.ROOT), nsec.getNext().toString());
    assertEquals(0, response.getOPT().getFlags() & CO);
  }

  /** RFC 9824 section 5.1. */
  @Test
  void whoSaysCompactOkGetsNxdomain() throws Exception {
    Message response = ask.ask(SignedExample.query("nosuch.vip.example.", Type.A, DO | CO));
    Ask.assertRcode(Rcode.NXDOMAIN, response);
    assertEquals(DO | CO, response.getOPT().getFlags());
    Name name = Name.fromString("nosuch.vip.example.");
    validator.assertDenied(response, name, Type.A, example.instant());
    Message exists = ask.ask(SignedExample.query("db.vip.example.", Type.AAAA, DO | CO));
    Ask.assertRcode(Rcode.NOERROR, exists);
    Message unwanted = ask.ask(SignedExample.query("nosuch.vip.example.", Type.A, CO));
    assertEquals(0, unwanted.getOPT().getFlags());
    Ask.assertRcode(Rcode.FORMERR, ask.signed("db.vip.example.", Type.NXNAME));
  }

  @Test
  void anAliasWithoutATarget() throws Exception {
    Message response = ask.signed("nowhere-near.vip.example.", Type.A);
    validator.assertAnswerSigned(response, example.instant());
    Name target = Name.fromString("a.b.c.vip.example.");
    NSECRecord nsec = validator.assertDenied(response, target, Type.A, example.instant());
    assertTrue(nsec.hasType(Type.NXNAME));
  }

  @Test
  void aReferralSaysWhetherTheChildIsSigned() {
    Message response = ask.signed("www.signed.vip.example.", Type.A);
    List<RRset> authority = response.getSectionRRsets(Section.AUTHORITY);
    assertEquals(List.of(Type.NS, Type.DS), authority.stream().map(RRset::getType).toList());
    validator.assertSigned(authority.get(1), example.instant());
    assertEquals(List.of(), authority.getFirst().sigs()); // the child's to sign

    Message unsigned = ask.signed("www.unsigned.vip.example.", Type.A);
    authority = unsigned.getSectionRRsets(Section.AUTHORITY);
    assertEquals(List.of(Type.NS, Type.NSEC), authority.stream().map(RRset::getType).toList());
    validator.assertSigned(authority.get(1), example.instant());
    NSECRecord nsec = (NSECRecord) authority.get(1).first();
    assertTrue(nsec.hasType(Type.NS) && !nsec.hasType(Type.DS) && !nsec.hasType(Type.SOA));
    assertEquals("unsigned\\000.vip.example.", nsec.getNext().toString());
    assertEquals(
        1,
        Ask.texts(unsigned, Section.ADDITIONAL).stream().filter(t -> t.startsWith("ns.")).count());
    assertTrue(
        Ask.texts(ask.ask("www.signed.vip.example.", Type.A), Section.AUTHORITY).size() == 1);
  }

  /** Whoever does not ask for signatures sees the zone as if nobody signed it. */
  @Test
  void nothingIsSignedUnasked() {
    Ask plain = new Ask(Example.withSubzone(SignedExample.zone().build()));
    for (String name : List.of("db", "nosuch", "alias", "ro", "www.unsigned", "empty", "fresh")) {
      for (int type : new int[] {Type.A, Type.AAAA, Type.TXT, Type.ANY, Type.DS}) {
        Message query = Ask.ednsQuery(name + ".vip.example.", type, 1232);
        assertEquals(
            HexFormat.of().formatHex(plain.askRaw(query.toWire())),
            HexFormat.of().formatHex(ask.askRaw(query.toWire())));
      }
    }
    Message keys = ask.ask("vip.example.", Type.DNSKEY);
    assertEquals(1, keys.getSection(Section.ANSWER).size());
    assertNull(keys.getOPT());
  }

  @Test
  void theOrderOfRecordsIsNotSigned() {
    for (int id = 0; id < 6; id++) {
      Message query = SignedExample.query("ro.vip.example.", Type.A, DO);
      query.getHeader().setID(id);
      validator.assertAnswerSigned(ask.ask(query), example.instant());
    }
  }

  /** The TTL counts down with the lease; the signature is over the longest it may have. */
  @Test
  void theTtlOfALiveNameMayShrink() {
    Message response =
        ask.at(Example.LEASE_END - 3 * Example.SECOND).signed("db.vip.example.", Type.A);
    validator.assertAnswerSigned(response, example.instant());
    RRset set = response.getSectionRRsets(Section.ANSWER).getFirst();
    assertEquals(2, set.getTTL());
    assertEquals(5, set.sigs().getFirst().getOrigTTL());
    Message unknown = ask.at(Example.STALE_AFTER).signed("db.vip.example.", Type.A);
    Ask.assertRcode(Rcode.SERVFAIL, unknown);
  }

  /** RFC 4035 section 3.1.6: CD is cleared. */
  @Test
  void checkingDisabledIsNotEchoed() {
    Message query = SignedExample.query("db.vip.example.", Type.A, DO);
    query.getHeader().setFlag(Flags.CD);
    query.getHeader().setFlag(Flags.AD);
    Message response = ask.ask(query);
    assertFalse(response.getHeader().getFlag(Flags.CD));
    assertFalse(response.getHeader().getFlag(Flags.AD));
  }

  @Test
  void rrsigAskedForIsThatOfOneSet() {
    Message response = ask.signed("db.vip.example.", Type.RRSIG);
    List<org.xbill.DNS.Record> answers = response.getSection(Section.ANSWER);
    assertEquals(1, answers.size());
    assertEquals(Type.A, ((RRSIGRecord) answers.getFirst()).getTypeCovered());
    Message none = ask.signed("very.deep.vip.example.", Type.RRSIG);
    RRSIGRecord ofDenial = (RRSIGRecord) none.getSection(Section.ANSWER).getFirst();
    assertEquals(Type.NSEC, ofDenial.getTypeCovered());
  }

  @Test
  void whatDoesNotFitIsTruncatedAndWholeOverTcp() {
    Message query =
        Ask.with(Ask.query("nosuch.vip.example.", Type.A), new OPTRecord(512, 0, 0, DO));
    SignedExample rolling =
        new SignedExample(
            List.of(
                SignedExample.csk(),
                SignedExample.csk(),
                SignedExample.zsk(NOW - 90 * DAY, NOW),
                SignedExample.zsk(NOW - 90 * DAY, NOW - 5 * DAY)));
    Message keys = Ask.with(Ask.query("vip.example.", Type.DNSKEY), new OPTRecord(512, 0, 0, DO));
    Ask asked = new Ask(rolling.table);
    Message cut = asked.ask(keys);
    assertTrue(Ask.truncated(cut));
    assertEquals(0, cut.getSection(Section.ANSWER).size());
    Message whole = asked.over(Transport.TCP).ask(keys);
    assertEquals(4 + 2, whole.getSection(Section.ANSWER).size());
    Message udp = asked.over(Transport.UDP).signed("vip.example.", Type.DNSKEY);
    assertFalse(Ask.truncated(udp));
    assertTrue(udp.numBytes() <= 1232, () -> udp.numBytes() + " octets");
    assertFalse(Ask.truncated(ask.ask(query)), "a denial of a usual name fits 512 octets");
  }

  @Test
  void aFloodOfNamesIsNotSignedBeyondItsBudget() {
    SignedExample small =
        new SignedExample(List.of(SignedExample.csk()), new SigningPolicy(Duration.ofDays(7), 10));
    Ask flood = new Ask(small.table).at(Example.SECOND);
    for (int i = 0; i < 10; i++) {
      Ask.assertRcode(Rcode.NOERROR, flood.signed("x" + i + ".vip.example.", Type.A));
    }
    Message over = flood.signed("x10.vip.example.", Type.A);
    Ask.assertRcode(Rcode.SERVFAIL, over);
    assertEquals(List.of(), Ask.authority(over));
    // What is known, what exists and what nobody wants signed is not affected.
    Ask.assertRcode(Rcode.NOERROR, flood.signed("x9.vip.example.", Type.TXT));
    Ask.assertRcode(Rcode.NOERROR, flood.signed("db.vip.example.", Type.AAAA));
    flood.assertRcode(Rcode.NXDOMAIN, "x10.vip.example.", Type.A);
    flood.at(Example.SECOND + Example.SECOND / 10);
    Ask.assertRcode(Rcode.NOERROR, flood.signed("x10.vip.example.", Type.A));
    Ask.assertRcode(Rcode.SERVFAIL, flood.signed("x11.vip.example.", Type.A));
  }

  @Test
  void aClockBeforeTheBuildSignsNothing() {
    example.clock.set(KeyTimes.BUILT - 1);
    Ask.assertRcode(Rcode.SERVFAIL, ask.signed("db.vip.example.", Type.A));
    Ask.assertRcode(Rcode.SERVFAIL, ask.signed("nosuch.vip.example.", Type.A));
    ask.assertRcode(Rcode.NOERROR, "db.vip.example.", Type.A);
    example.clock.set(NOW);
    Ask.assertRcode(Rcode.NOERROR, ask.signed("db.vip.example.", Type.A));
  }

  /** Any octets in names, any type: what is said is signed. */
  @Test
  void randomQueries() {
    Random random = new Random(9824);
    int denied = 0;
    for (int i = 0; i < 200; i++) {
      Name name = randomName(random);
      int type = 1 + random.nextInt(random.nextBoolean() ? 70 : 300);
      Message response =
          ask.at(1L + i * Example.SECOND / 400).over(Transport.TCP).signed(name.toString(), type);
      if (response.getRcode() != org.xbill.DNS.Rcode.NOERROR
          || type == Type.RRSIG
          || name.labels() < 3) {
        continue;
      }
      denied +=
          (int)
              validator.assertOursSigned(response, example.instant()).stream()
                  .filter(set -> set.getType() == Type.NSEC)
                  .count();
    }
    assertTrue(denied > 50, "only " + denied + " denials");
  }

  private static Name randomName(Random random) {
    List<String> known = List.of("db", "ro", "alias", "unsigned", "signed", "a", "x.deep.sub", "*");
    StringBuilder text = new StringBuilder();
    for (int labels = random.nextInt(3); labels > 0; labels--) {
      int octets = 1 + random.nextInt(random.nextInt(8) == 0 ? 63 : 4);
      for (int i = 0; i < octets; i++) {
        text.append(String.format("\\%03d", random.nextInt(256)));
      }
      text.append('.');
    }
    if (random.nextBoolean()) {
      text.append(known.get(random.nextInt(known.size()))).append('.');
    }
    return Name.fromConstantString(text + "vip.example.");
  }

  /** The longest names have no name below them. */
  @Test
  void theLongestNames() throws Exception {
    String labels = ("a".repeat(63) + ".").repeat(3) + "vip.example.";
    List<String> firsts =
        new ArrayList<>(List.of("\\255".repeat(49), "\\255".repeat(48), "@".repeat(49)));
    IntStream.of(1, 46, 47, 48, 49).mapToObj("b"::repeat).forEach(firsts::add);
    for (String first : firsts) {
      String name = first + "." + labels;
      validator.assertDenied(
          ask.signed(name, Type.A), Name.fromString(name), Type.A, example.instant());
    }
  }
}
