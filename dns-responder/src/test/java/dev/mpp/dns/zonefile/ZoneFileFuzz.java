package dev.mpp.dns.zonefile;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.FuzzTarget;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.dnssec.KeyRing;
import dev.mpp.dns.dnssec.SignedExample;
import dev.mpp.dns.dnssec.SigningKey;
import dev.mpp.dns.dnssec.SigningPolicy;
import dev.mpp.dns.dnssec.Validator;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.RecordSet;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.Zone;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/**
 * Any text as a master file: problems with their place, or a zone whose every name can be asked for
 * and every answer read by dnsjava.
 */
public final class ZoneFileFuzz implements FuzzTarget {
  private static final ZoneFileFuzz TARGET = new ZoneFileFuzz(64);
  private static final String FILE = "fuzz.zone";

  private final int share;
  private final List<SigningKey> keys = List.of(SignedExample.csk());

  /**
   * Signs one zone in so many, and verifies all of it.
   *
   * @param share 1 for all
   */
  public ZoneFileFuzz(int share) {
    this.share = share;
  }

  /** Where Jazzer comes in. */
  public static void fuzzerTestOneInput(byte[] input) {
    TARGET.run(input);
  }

  @Override
  public void run(byte[] input) {
    String text = new String(input, StandardCharsets.UTF_8);
    Zone zone;
    try {
      zone = ZoneFile.parse(FILE, text);
    } catch (ZoneFileException e) {
      assertFalse(e.problems().isEmpty(), "refused without a reason");
      for (String problem : e.problems()) {
        assertTrue(problem.startsWith(FILE + ":"), "no place: " + problem);
      }
      return;
    }
    AnswerTable table;
    try {
      table = Example.tableOf(zone);
    } catch (IllegalArgumentException e) {
      return; // CNAMEs that loop are found when the table is built
    }
    Ask ask = new Ask(table).over(Transport.TCP);
    for (DnsName name : zone.owners().keySet()) {
      byte[] response = ask.askRaw(Ask.query(name.toString(), Type.ANY).toWire());
      try {
        Ask.decode(response);
      } catch (UncheckedIOException e) {
        // Data of types that only dnsjava knows is served as it was written.
        assertTrue(text.contains("\\#"), "dnsjava cannot read: " + text);
      }
    }
    if (Math.floorMod(text.hashCode(), share) == 0 && !text.contains("\\#")) {
      sign(zone);
    }
  }

  /** What is signed is the canonical form of the records: ours must be that of dnsjava. */
  private void sign(Zone zone) {
    ZoneSigner signer =
        new ZoneSigner(
            new KeyRing(zone.apex(), keys), SigningPolicy.DEFAULT, () -> SignedExample.NOW);
    AnswerTable table;
    try {
      table = Example.tableOf(zone.signedBy(signer));
    } catch (IllegalArgumentException e) {
      return; // records that only the signer may make, or a TTL of more than a day
    }
    Instant now = Instant.ofEpochSecond(SignedExample.NOW);
    Ask ask = new Ask(table).over(Transport.TCP);
    Message apex = ask.signed(zone.apex().toString(), Type.DNSKEY);
    Validator validator = Validator.of(apex, now);
    for (RecordSet set : zone.sets()) {
      Message answer = ask.signed(set.owner().toString(), set.type());
      answer
          .getSectionRRsets(Section.ANSWER)
          .forEach(answered -> validator.assertSigned(answered, now));
    }
  }
}
