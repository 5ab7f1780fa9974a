package dev.mpp.dns.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.FuzzTable;
import dev.mpp.dns.FuzzTarget;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.SecondDecoder;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.answer.WireQuery;
import dev.mpp.dns.dnssec.SignedExample;
import dev.mpp.dns.record.Client;
import dev.mpp.dns.record.Wire;
import dev.mpp.dns.socket.QueryHandler;
import dev.mpp.dns.zone.AnswerTable;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Message;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.TSIGRecord;
import org.xbill.DNS.Type;

/**
 * Signed queries and transfers. No fuzzer guesses a code: dnsjava signs what the second octet wants
 * signed, and verifies every message that comes back. The first octet chooses transport, time and
 * client, the third how many messages are read before the client goes away.
 */
public final class TransferFuzz implements FuzzTarget {
  private static final int CHOICES = 3;
  private static final int MOST_MESSAGES = 4;
  private static final Instant NOW = Instant.ofEpochSecond(SignedExample.NOW);
  private static final String KEY = "xfr.key.";

  private static final TransferFuzz TARGET = new TransferFuzz();

  /** Who signs a query, and what its answer says of that (RFC 8945 section 5.2). */
  private enum Signer {
    KNOWN(TsigAlgorithm.HMAC_SHA256, 0, org.xbill.DNS.Rcode.NOERROR),
    LATE(TsigAlgorithm.HMAC_SHA256, -900, org.xbill.DNS.Rcode.BADTIME),
    STRANGER(TsigAlgorithm.HMAC_SHA512, 0, org.xbill.DNS.Rcode.BADKEY);

    private final TSIG key;
    private final int error;

    Signer(TsigAlgorithm algorithm, int seconds, int error) {
      Clock clock = Clock.fixed(NOW.plusSeconds(seconds), ZoneOffset.UTC);
      this.key = TsigTest.client(KEY, algorithm, clock);
      this.error = error;
    }

    private static @Nullable Signer of(int choice) {
      return choice == 0 ? null : values()[choice - 1];
    }
  }

  private final AnswerTable table = FuzzTable.table();
  private final TransferZones zones =
      FuzzTable.transfers(TsigTest.key(KEY, TsigAlgorithm.HMAC_SHA256));
  private final DnsCounters counters = new DnsCounters();
  private final Client client = new Client();
  private final QueryHandler handler =
      new QueryHandler(
          QueryHandler.Shared.of(() -> table, this::now, NOW::getEpochSecond, counters)
              .withTransfers(zones));
  private final WireQuery query = new WireQuery();
  private long now;

  private long now() {
    return now;
  }

  /** Where Jazzer comes in. */
  public static void fuzzerTestOneInput(byte[] input) {
    TARGET.run(input);
  }

  @Override
  public void run(byte[] input) {
    if (input.length < CHOICES + Wire.HEADER) {
      return;
    }
    Transport transport = (input[0] & 1) == 0 ? Transport.UDP : Transport.TCP;
    now = (input[0] & 2) == 0 ? 0 : Example.LEASE_END;
    client.set(0, (input[0] & 4) == 0 ? 0xffff_0a010203L : 0xffff_c0000201L);
    boolean busy = (input[0] & 0x38) == 0x38 && zones.begin();
    Signer signer = Signer.of(input[1] & 3);
    byte[] packet = Arrays.copyOfRange(input, CHOICES, input.length);
    if (signer == null) {
      exchange(packet, transport, input[2] & 3, null, null);
    } else {
      Message id = new Message(Wire.u16(packet, 0));
      TSIGRecord signature = signer.key.generate(id, packet, 0, null);
      // Octets behind the last record would become the beginning of the signature's.
      boolean sound = query.read(packet, packet.length) == WireQuery.Verdict.READABLE;
      byte[] signed = Ask.appended(packet, signature.toWire(Section.ADDITIONAL));
      Signer judged = sound && query.tsigAt() == 0 && hasSignature(signed) ? signer : null;
      exchange(signed, transport, input[2] & 3, judged, signature);
    }
    handler.end();
    assertEquals(0, counters.events(DnsCounters.Event.INTERNAL_ERROR));
    if (busy) {
      zones.end();
    }
    assertTrue(zones.begin(), "the place of a transfer that ended is still taken");
    zones.end();
  }

  /** A message with a record that the library cannot read is malformed: its answer has none. */
  private static boolean hasSignature(byte[] signed) {
    try {
      return new Message(signed).getTSIG() != null;
    } catch (IOException e) {
      return false;
    }
  }

  private void exchange(
      byte[] packet,
      Transport transport,
      int patience,
      @Nullable Signer signer,
      @Nullable TSIGRecord signature) {
    if (!handler.handle(packet, packet.length, client, transport)) {
      return;
    }
    TSIG.@Nullable StreamVerifier verifier =
        signer == null ? null : new TSIG.StreamVerifier(signer.key, signature);
    List<Record> records = new ArrayList<>();
    int messages = 0;
    boolean more = true;
    while (more) {
      Message answer = SecondDecoder.read(packet, handler.response(), transport);
      records.addAll(answer.getSection(Section.ANSWER));
      if (signer != null && verifier != null) {
        check(answer, signer, verifier);
      }
      messages++;
      assertTrue(messages <= MOST_MESSAGES, "a transfer without an end");
      if (messages == patience) {
        return;
      }
      more = handler.more(client);
    }
    if (messages > 1 || (!records.isEmpty() && records.getFirst().getType() == Type.SOA)) {
      assertEquals(records.getFirst(), records.getLast(), "from SOA to SOA");
    }
  }

  private void check(Message answer, Signer signer, TSIG.StreamVerifier verifier) {
    TSIGRecord signature = answer.getTSIG();
    assertNotNull(signature, "an answer without a signature");
    assertEquals(signer.error, signature.getError());
    if (signer == Signer.STRANGER) {
      assertEquals(0, signature.getSignature().length);
    } else {
      assertEquals(0, verifier.verify(answer, handler.response().bytes()));
    }
    if (signer != Signer.KNOWN) {
      assertEquals(Rcode.NOTAUTH.code(), answer.getRcode());
    }
  }
}
