package dev.mpp.dns.answer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.dnssec.SignedExample;
import dev.mpp.dns.dnssec.SigningPolicy;
import dev.mpp.dns.dnssec.Validator;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.zone.Zone;
import dev.mpp.dns.zonefile.ZoneFile;
import dev.mpp.dns.zonefile.ZoneFileException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.RRSIGRecord;
import org.xbill.DNS.RRset;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Names that wildcards stand for (RFC 4592), and names below a DNAME record (RFC 6672). */
class WildcardTest {
  private static final String RECORDS =
      """
      $ORIGIN vip.example.
      $TTL 300
      @ SOA ns1 hostmaster 1 3600 600 86400 60
      @ NS ns1
      ns1 A 192.0.2.53
      www A 192.0.2.1
      *.wild A 192.0.2.20
      *.wild MX 10 www
      there.wild TXT "there"
      a.b.wild A 192.0.2.21
      cut.wild NS ns.elsewhere.test.
      *.alias CNAME www
      a.*.star A 192.0.2.22
      moved DNAME wild
      gone DNAME elsewhere.test.
      """;

  private final Zone zone = zone();
  private final Ask ask = new Ask(zone).over(Transport.TCP);

  private static Zone zone() {
    try {
      return ZoneFile.parse("wild", RECORDS);
    } catch (ZoneFileException e) {
      throw new AssertionError(e);
    }
  }

  /** What BIND, NSD and Knot say, too; the last column is the last record, or the whole section. */
  @ParameterizedTest
  @CsvSource({
    "x.wild, A, NOERROR, x.wild 300 A 192.0.2.20",
    "y.x.wild, A, NOERROR, y.x.wild 300 A 192.0.2.20",
    "x.wild, TXT, NOERROR,", // no such type
    "*.wild, A, NOERROR, *.wild 300 A 192.0.2.20",
    "x.*.wild, A, NXDOMAIN,", // the closest encloser is the wildcard itself
    "there.wild, A, NOERROR,", // a name that exists is no wildcard's
    "x.there.wild, A, NXDOMAIN,",
    "b.wild, A, NOERROR,", // nor is an empty non-terminal
    "x.b.wild, A, NXDOMAIN,",
    "wild, A, NOERROR,",
    "x.star, A, NOERROR,", // the wildcard exists, without data
    "a.x.star, A, NOERROR,",
    "x.alias, A, NOERROR, www 300 A 192.0.2.1",
    "x.alias, CNAME, NOERROR, x.alias 300 CNAME www.vip.example.",
    "x.moved, A, NOERROR, x.wild 300 A 192.0.2.20",
    "moved, DNAME, NOERROR, moved 300 DNAME wild.vip.example.",
    "moved, A, NOERROR,",
    "x.b.moved, A, NXDOMAIN, x.b.moved 300 CNAME x.b.wild.vip.example.",
    "x.gone, A, NOERROR, x.gone 300 CNAME x.elsewhere.test."
  })
  void answersAsOthersDo(String name, String type, Rcode rcode, String last) {
    Message response = ask.ask(name + ".vip.example.", Type.value(type));
    Ask.assertRcode(rcode, response);
    List<String> answers = Ask.answers(response);
    String expected = last == null ? "" : last.replaceFirst(" ", ".vip.example. ");
    assertEquals(expected, answers.isEmpty() ? "" : answers.getLast());
    assertEquals(last == null || rcode == Rcode.NXDOMAIN ? 1 : 0, Ask.authority(response).size());
  }

  @Test
  void aDelegationBelowAWildcardIsReferred() {
    Message response = ask.ask("x.cut.wild.vip.example.", Type.A);
    assertEquals(
        List.of("cut.wild.vip.example. 300 NS ns.elsewhere.test."), Ask.authority(response));
  }

  @Test
  void aDnameComesBeforeTheCnameThatItMakes() {
    assertEquals(
        List.of(
            "moved.vip.example. 300 DNAME wild.vip.example.",
            "x.moved.vip.example. 300 CNAME x.wild.vip.example.",
            "x.wild.vip.example. 300 A 192.0.2.20"),
        ask.answers("x.moved.vip.example.", Type.A));
  }

  /** A flood of names that one record answers is limited like one of the same name. */
  @Test
  void allNamesOfAWildcardAreOneSubject() {
    AnswerEngine engine = new AnswerEngine();
    Ask counted = new Ask(Example.tableOf(zone), engine);
    Set<Integer> subjects = new HashSet<>();
    for (int i = 0; i < 20; i++) {
      counted.ask("h" + i + ".wild.vip.example.", Type.A);
      subjects.add(engine.subject());
    }
    assertEquals(1, subjects.size());
  }

  private static Ask signed(Zone zone, int denials) {
    SigningPolicy policy = new SigningPolicy(SigningPolicy.DEFAULT.validity(), denials);
    ZoneSigner signer = new SignedExample(List.of(SignedExample.csk()), policy).signer;
    return new Ask(zone.signedBy(signer)).over(Transport.TCP);
  }

  private static Message secure(Ask ask, String name, int type) {
    return ask.signed(name + "vip.example.", type);
  }

  /** Signed for the very name, so that a validator needs no proof that it does not exist. */
  @ParameterizedTest
  @CsvSource({
    "x.wild, A",
    "y.x.wild, MX",
    "x.wild, TXT",
    "x.alias, A",
    "x.alias, CNAME",
    "x.moved, A",
    "x.b.moved, A",
    "moved, DNAME",
    "x.star, A",
    "x.wild, ANY",
    "x.gone, A"
  })
  void validatorsTakeWhatIsMade(String name, String type) {
    Ask signing = signed(zone, 500);
    Instant now = Instant.ofEpochSecond(SignedExample.NOW);
    Message apex = secure(signing, "", Type.DNSKEY);
    Validator validator = Validator.of(apex, now);
    Message response = secure(signing, name + ".", Type.value(type));
    int sets = 0;
    for (int section : List.of(Section.ANSWER, Section.AUTHORITY)) {
      for (RRset set : response.getSectionRRsets(section)) {
        boolean made = set.getType() == Type.CNAME && set.sigs().isEmpty();
        if (!made) {
          validator.assertSigned(set, now);
          RRSIGRecord signature = set.sigs().getFirst();
          Record first = set.first();
          assertEquals(first.getName().labels() - 1, signature.getLabels(), set::toString);
        }
        sets++;
      }
    }
    assertTrue(sets > 0, response::toString);
  }

  @Test
  void aFloodOfNamesIsNotSignedBeyondItsBudget() {
    Ask signing = signed(zone, 5);
    List<Integer> codes =
        IntStream.range(0, 20)
            .mapToObj(i -> secure(signing, "h" + i + ".wild.", Type.A).getRcode())
            .toList();
    assertEquals(0, codes.getFirst());
    assertEquals(Rcode.SERVFAIL.code(), codes.getLast());
    assertEquals(0, secure(signing, "h0.wild.", Type.A).getRcode(), "remembered");
  }
}
