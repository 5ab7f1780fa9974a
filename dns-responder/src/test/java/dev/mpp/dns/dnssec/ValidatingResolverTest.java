package dev.mpp.dns.dnssec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.Transport;
import java.io.ByteArrayInputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Resolver;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;
import org.xbill.DNS.dnssec.ValidatingResolver;

/** A whole validator of another author judges whole answers, proofs included. */
class ValidatingResolverTest {
  private final SignedExample example = new SignedExample(SignedExample.twoKeys());

  private Message validated(String name, int type, UnaryOperator<Message> onTheWay)
      throws Exception {
    Clock clock = Clock.fixed(example.instant(), ZoneOffset.UTC);
    Ask ask = new Ask(example.table).over(Transport.TCP);
    Resolver direct =
        new SimpleResolver(InetAddress.getLoopbackAddress()) {
          @Override
          public CompletionStage<Message> sendAsync(Message query, Executor executor) {
            Message asked =
                query.getOPT() != null
                    ? query
                    : Ask.with(query.clone(), new OPTRecord(1232, 0, 0, SignedExample.DO));
            return CompletableFuture.completedFuture(onTheWay.apply(ask.ask(asked)));
          }
        };
    ValidatingResolver validating = new ValidatingResolver(direct, clock);
    SigningKey key = example.signer.stage().keySigners().getFirst();
    String anchor = key.dsText(SigningKey.Digest.SHA256);
    validating.loadTrustAnchors(
        new ByteArrayInputStream(anchor.getBytes(StandardCharsets.US_ASCII)));
    Message query = Ask.query(name, type);
    query.getHeader().setFlag(Flags.AD);
    return validating.send(query);
  }

  @ParameterizedTest
  @CsvSource({
    "db.vip.example., A",
    "dB.vIp.eXample., TXT",
    "vip.example., SOA",
    "vip.example., DNSKEY",
    "vip.example., CDS",
    "ro.vip.example., A",
    "srv.vip.example., SRV",
    "mail.vip.example., MX",
    "alias.vip.example., A",
    "mixed.vip.example., TXT",
    "signed.vip.example., DS",
    // negative
    "db.vip.example., AAAA",
    "vip.example., A",
    "very.deep.vip.example., TXT",
    "nosuch.vip.example., A",
    "a.b.c.d.vip.example., MX",
    "*.vip.example., A",
    "alias.vip.example., AAAA",
    "nowhere-near.vip.example., A",
    "unsigned.vip.example., DS",
    "deep.sub.vip.example., DS",
    "sub.vip.example., A"
  })
  void isSecure(String name, String type) throws Exception {
    Message response = validated(name, Type.value(type), m -> m);
    Ask.assertRcode(Rcode.NOERROR, response);
    assertTrue(response.getHeader().getFlag(Flags.AD), response::toString);
  }

  @ParameterizedTest
  @CsvSource({"host.deep.sub.vip.example., A", "down.vip.example., A"})
  void whatNobodySignsIsInsecure(String name, String type) throws Exception {
    Message response = validated(name, Type.value(type), m -> m);
    Ask.assertRcode(Rcode.NOERROR, response);
    assertFalse(response.getHeader().getFlag(Flags.AD), response::toString);
    assertFalse(response.getSection(Section.ANSWER).isEmpty());
  }

  /** The judge is not one that takes everything. */
  @Test
  void aChangedAnswerIsBogus() throws Exception {
    Message response =
        validated(
            "db.vip.example.",
            Type.A,
            m -> {
              String hex = HexFormat.of().formatHex(m.toWire());
              return Ask.decode(
                  HexFormat.of().parseHex(hex.replace("c6336407", "c6336408"))); // 198.51.100.7
            });
    Ask.assertRcode(Rcode.SERVFAIL, response);
    Message stripped =
        validated(
            "nosuch.vip.example.",
            Type.A,
            m -> {
              m.getSection(Section.AUTHORITY).stream()
                  .filter(r -> r.getType() == Type.NSEC)
                  .toList()
                  .forEach((Record r) -> m.removeRecord(r, Section.AUTHORITY));
              return m;
            });
    Ask.assertRcode(Rcode.SERVFAIL, stripped);
  }

  @Test
  void aSignatureOutlivesTheClockOfItsMaker() throws Exception {
    Message now = validated("db.vip.example.", Type.A, m -> m);
    assertTrue(now.getHeader().getFlag(Flags.AD));
    long signedAt = example.clock.get();
    Ask fresh = new Ask(example.table);
    Message kept = fresh.signed("db.vip.example.", Type.A);
    example.clock.set(signedAt + 2 * SignedExample.DAY);
    example.validator().assertAnswerSigned(kept, example.instant());
    assertEquals(1, kept.getSectionRRsets(Section.ANSWER).size());
  }
}
