package dev.mpp.dns.dnssec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.FuzzTable;
import dev.mpp.dns.FuzzTarget;
import dev.mpp.dns.answer.AnswerEngine;
import dev.mpp.dns.answer.EngineFuzz;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.Response;
import dev.mpp.dns.answer.SecondDecoder;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.answer.WireQuery;
import dev.mpp.dns.record.Client;
import dev.mpp.dns.record.Wire;
import dev.mpp.dns.zone.AnswerTable;
import java.util.Arrays;
import java.util.List;
import org.xbill.DNS.Message;
import org.xbill.DNS.Type;

/**
 * Packet in, packet out, of signed zones: as {@link EngineFuzz}, and beside a twin that nobody
 * signs. Who does not ask for signatures gets the twin's octets; who does gets its records, each
 * set of them with signatures that dnsjava verifies. That costs more than everything else, so only
 * a share of the answers is verified while fuzzing.
 */
public final class SignedFuzz implements FuzzTarget {
  private static final List<Long> TIMES = List.of(0L, Example.LEASE_END - 1, Example.STALE_AFTER);

  /** Names that do not exist and may be signed until {@link #RENEWED} inputs were run. */
  private static final SigningPolicy POLICY =
      new SigningPolicy(SigningPolicy.DEFAULT.validity(), 1000);

  private static final int RENEWED = 100_000;
  private static final SignedFuzz TARGET = new SignedFuzz(64);

  private final int share;
  private final List<SigningKey> keys = SignedExample.twoKeys();
  private final AnswerTable twin = Example.withSubzone(SignedExample.zone().build());
  private final AnswerEngine engine = FuzzTable.engine();
  private final AnswerEngine twinEngine = FuzzTable.engine();
  private final Response response = new Response();
  private final Response twinResponse = new Response();
  private final Client client = new Client();
  private SignedExample example = new SignedExample(keys, POLICY);
  private final Validator validator = example.validator();
  private int runs;

  /**
   * Verifies one answer in so many.
   *
   * @param share 1 for all
   */
  public SignedFuzz(int share) {
    this.share = share;
  }

  /** Where Jazzer comes in. */
  public static void fuzzerTestOneInput(byte[] input) {
    TARGET.run(input);
  }

  @Override
  public void run(byte[] input) {
    if (input.length == 0) {
      return;
    }
    if (++runs % RENEWED == 0) {
      example = new SignedExample(keys, POLICY); // with the whole budget again
    }
    byte[] packet = Arrays.copyOfRange(input, 1, input.length);
    Transport transport = (input[0] & 1) == 0 ? Transport.UDP : Transport.TCP;
    long now = TIMES.get((input[0] >> 1 & 3) % TIMES.size());
    boolean answered =
        engine.answer(packet, packet.length, client, example.table, now, transport, response);
    assertEquals(
        answered,
        twinEngine.answer(packet, packet.length, client, twin, now, transport, twinResponse));
    if (!answered) {
      return;
    }
    Message answer = SecondDecoder.read(packet, response, transport);
    WireQuery query = engine.query();
    if (!engine.readable() || !query.dnssecOk()) {
      if (!madeBySigner(query.type())) {
        assertArrayEquals(Ask.octets(twinResponse), Ask.octets(response), "signed unasked");
      }
    } else if (Math.floorMod(Arrays.hashCode(input), share) == 0) {
      compare(answer, query);
      // Not signatures without what they sign, nor texts about the server.
      if (query.type() != Type.RRSIG && query.klass() == Wire.CLASS_IN) {
        validator.assertOursSigned(answer, example.instant());
      }
    }
  }

  private static boolean madeBySigner(int type) {
    return switch (type) {
      case Type.DNSKEY, Type.CDS, Type.CDNSKEY, Type.NSEC, Type.RRSIG -> true;
      default -> false;
    };
  }

  /** Signatures come on top: what is answered is what the twin answers. */
  private void compare(Message answer, WireQuery query) {
    boolean limited = engine.trouble() != null;
    if (limited || madeBySigner(query.type()) || response.truncated()) {
      return;
    }
    Message plain = Ask.decode(Ask.octets(twinResponse));
    if (answer.getRcode() != plain.getRcode()) {
      assertEquals(Rcode.NXDOMAIN.code(), plain.getRcode());
      assertEquals(Rcode.NOERROR.code(), answer.getRcode());
      assertFalse(query.compactOk(), "who says CO is told NXDOMAIN");
    }
    assertEquals(records(plain), records(answer));
  }

  private static List<String> records(Message message) {
    return Ask.answers(message).stream().filter(text -> !text.contains(" RRSIG ")).toList();
  }
}
