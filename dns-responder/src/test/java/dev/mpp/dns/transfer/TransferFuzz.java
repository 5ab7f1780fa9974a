package dev.mpp.dns.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.DnsQueryFixture;
import dev.mpp.dns.ExampleZones;
import dev.mpp.dns.FuzzTarget;
import dev.mpp.dns.FuzzZones;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.answer.DnsResponseVerifier;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.answer.WireQuery;
import dev.mpp.dns.dnssec.SignedZoneFixture;
import dev.mpp.dns.record.DnsWire;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.socket.QueryHandler;
import dev.mpp.dns.zone.AnswerTable;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Message;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.TSIGRecord;
import org.xbill.DNS.Type;

/**
 * Fuzzes TSIG-signed queries and zone transfers. A fuzzer cannot guess a MAC, so dnsjava signs the
 * queries and verifies every response.
 *
 * <p>The first input byte selects the transport, time and client, the second the signer, and the
 * third how many messages the client reads before disconnecting.
 */
public final class TransferFuzz implements FuzzTarget {
  private static final int SELECTOR_BYTES = 3;
  private static final int MAX_MESSAGES = 4;
  private static final Instant NOW = Instant.ofEpochSecond(SignedZoneFixture.NOW_SECONDS);
  private static final String KEY_NAME = "xfr.key.";

  private static final TransferFuzz TARGET = new TransferFuzz();

  /** The ways to sign a query, each with the expected TSIG error (RFC 8945 section 5.2). */
  private enum Signer {
    VALID(TsigAlgorithm.HMAC_SHA256, 0, org.xbill.DNS.Rcode.NOERROR),
    SKEWED_CLOCK(TsigAlgorithm.HMAC_SHA256, -900, org.xbill.DNS.Rcode.BADTIME),
    UNKNOWN_KEY(TsigAlgorithm.HMAC_SHA512, 0, org.xbill.DNS.Rcode.BADKEY);

    private final TSIG key;
    private final int expectedError;

    Signer(TsigAlgorithm algorithm, int clockOffsetSeconds, int expectedError) {
      Clock clock = Clock.fixed(NOW.plusSeconds(clockOffsetSeconds), ZoneOffset.UTC);
      this.key = TsigTest.clientKey(KEY_NAME, algorithm, clock);
      this.expectedError = expectedError;
    }

    private static @Nullable Signer of(int choice) {
      return choice == 0 ? null : values()[choice - 1];
    }
  }

  private final AnswerTable table = FuzzZones.table();
  private final TransferZones zones =
      FuzzZones.transferZones(TsigTest.serverKey(KEY_NAME, TsigAlgorithm.HMAC_SHA256));
  private final DnsCounters counters = new DnsCounters();
  private final QuerySource client = new QuerySource();
  private final QueryHandler handler =
      new QueryHandler(
          new QueryHandler.SharedContext(
              () -> table,
              this::nowNanos,
              NOW::getEpochSecond,
              DnsServerIdentity.NONE,
              Optional.empty(),
              null,
              zones,
              counters));
  private final WireQuery query = new WireQuery();
  private long nowNanos;

  private long nowNanos() {
    return nowNanos;
  }

  /** Entry point for Jazzer. */
  public static void fuzzerTestOneInput(byte[] input) {
    TARGET.run(input);
  }

  @Override
  public void run(byte[] input) {
    if (input.length < SELECTOR_BYTES + DnsWire.HEADER_BYTES) {
      return;
    }
    Transport transport = (input[0] & 1) == 0 ? Transport.UDP : Transport.TCP;
    nowNanos = (input[0] & 2) == 0 ? 0 : ExampleZones.LEASE_END_NANOS;
    client.setAddressBits(0, (input[0] & 4) == 0 ? 0xffff_0a010203L : 0xffff_c0000201L);
    boolean busy = (input[0] & 0x38) == 0x38 && zones.tryAcquirePermit();
    Signer signer = Signer.of(input[1] & 3);
    byte[] packet = Arrays.copyOfRange(input, SELECTOR_BYTES, input.length);
    if (signer == null) {
      sendAndVerify(packet, transport, input[2] & 3, null, null);
    } else {
      Message id = new Message(DnsWire.u16(packet, 0));
      TSIGRecord signature = signer.key.generate(id, packet, 0, null);
      // Trailing bytes after the last record would be parsed as the start of the TSIG record.
      boolean wellFormed = query.parse(packet, packet.length) == WireQuery.ParseResult.VALID;
      byte[] signed =
          DnsQueryFixture.appendAdditionalRecord(packet, signature.toWire(Section.ADDITIONAL));
      Signer signerToVerify =
          wellFormed && query.tsigOffset() == 0 && hasSignature(signed) ? signer : null;
      sendAndVerify(signed, transport, input[2] & 3, signerToVerify, signature);
    }
    handler.abortTransfer();
    assertEquals(0, counters.events(DnsCounters.Event.INTERNAL_ERROR));
    if (busy) {
      zones.releasePermit();
    }
    assertTrue(zones.tryAcquirePermit(), "the place of a transfer that ended is still taken");
    zones.releasePermit();
  }

  /**
   * Returns whether dnsjava finds a TSIG record. A message that dnsjava cannot parse is malformed
   * and gets an unsigned response.
   */
  private static boolean hasSignature(byte[] signed) {
    try {
      return new Message(signed).getTSIG() != null;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Sends the packet and verifies each response message.
   *
   * @param disconnectAfterMessages how many messages to read, or 0 for all
   * @param signer null to skip TSIG verification
   */
  private void sendAndVerify(
      byte[] packet,
      Transport transport,
      int disconnectAfterMessages,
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
      Message answer = DnsResponseVerifier.decodeAndVerify(packet, handler.response(), transport);
      records.addAll(answer.getSection(Section.ANSWER));
      if (signer != null && verifier != null) {
        verifyTsig(answer, signer, verifier);
      }
      messages++;
      assertTrue(messages <= MAX_MESSAGES, "a transfer without an end");
      if (messages == disconnectAfterMessages) {
        return;
      }
      more = handler.nextMessage(client);
    }
    if (messages > 1 || (!records.isEmpty() && records.getFirst().getType() == Type.SOA)) {
      assertEquals(records.getFirst(), records.getLast(), "from SOA to SOA");
    }
  }

  private void verifyTsig(Message answer, Signer signer, TSIG.StreamVerifier verifier) {
    TSIGRecord signature = answer.getTSIG();
    assertNotNull(signature, "an answer without a signature");
    assertEquals(signer.expectedError, signature.getError());
    if (signer == Signer.UNKNOWN_KEY) {
      assertEquals(0, signature.getSignature().length);
    } else {
      assertEquals(0, verifier.verify(answer, handler.response().bytes()));
    }
    if (signer != Signer.VALID) {
      assertEquals(Rcode.NOTAUTH.code(), answer.getRcode());
    }
  }
}
