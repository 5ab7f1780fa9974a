package dev.mpp.dns.transfer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.DnsQueryFixture;
import dev.mpp.dns.ExampleZones;
import dev.mpp.dns.LoopbackResponder;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.record.DnsWire;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.record.Rdata;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.dns.socket.QueryHandler;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Section;
import org.xbill.DNS.TSIG;
import org.xbill.DNS.TSIGRecord;
import org.xbill.DNS.Type;

/**
 * Tests TSIG-signed queries over sockets. SecondariesIT in the node module covers third-party name
 * servers.
 */
class TsigTest extends ZoneTransferTestBase {
  private static final byte[] SECRET = new byte[64];

  static {
    new Random(7).nextBytes(SECRET);
  }

  static TsigKey serverKey(String name, TsigAlgorithm algorithm) {
    return TsigKey.parse(name + " " + algorithm + " " + Base64.getEncoder().encodeToString(SECRET));
  }

  static TSIG clientKey(String name, TsigAlgorithm algorithm) {
    return clientKey(name, algorithm, Clock.systemUTC());
  }

  /** Returns a key that the responder knows, with a clock that is ahead by the given offset. */
  private static TSIG knownKey(int clockOffsetSeconds) {
    Clock clock = Clock.offset(Clock.systemUTC(), Duration.ofSeconds(clockOffsetSeconds));
    return clientKey("hmac-sha256.key.", TsigAlgorithm.HMAC_SHA256, clock);
  }

  static TSIG clientKey(String name, TsigAlgorithm algorithm, Clock clock) {
    return new TSIG(
        Name.fromConstantString(algorithm + "."),
        Name.fromConstantString(name),
        new javax.crypto.spec.SecretKeySpec(SECRET, algorithm.toString()),
        clock);
  }

  @Override
  @BeforeEach
  void start() throws DnsBindException {
    List<TsigKey> keys =
        Arrays.stream(TsigAlgorithm.values()).map(a -> serverKey(a + ".key.", a)).toList();
    restartResponder(new TransferZones(List.of(), keys, 1));
  }

  private static Message query() {
    return DnsQueryFixture.ednsQuery("ns1.vip.example.", Type.A, 1232);
  }

  /** Sends the query and decodes the response without verifying its TSIG record. */
  private Message sendUdp(byte[] wire) throws IOException {
    return DnsQueryFixture.decode(server.queryUdp(wire));
  }

  private static byte[] sign(Message query, TSIG key) {
    key.apply(query, null);
    return query.toWire();
  }

  @ParameterizedTest
  @EnumSource
  void answersToSignedQueriesAreSigned(TsigAlgorithm algorithm) throws IOException {
    for (Transport transport : Transport.values()) {
      Message query = query();
      TSIG key = clientKey(algorithm + ".key.", algorithm);
      byte[] wire = sign(query, key);
      byte[] answer;
      if (transport == Transport.UDP) {
        answer = server.queryUdp(wire);
      } else {
        try (var socket = server.connect()) {
          socket.getOutputStream().write(LoopbackResponder.withLengthPrefix(wire));
          var in = new java.io.DataInputStream(socket.getInputStream());
          answer = in.readNBytes(in.readUnsignedShort());
        }
      }
      Message message = DnsQueryFixture.decode(answer);
      DnsQueryFixture.assertRcode(Rcode.NOERROR, message);
      assertEquals(1, message.getSection(Section.ANSWER).size());
      assertEquals(
          org.xbill.DNS.Rcode.NOERROR, key.verify(message, answer, new Message(wire).getTSIG()));
      assertEquals(300, message.getTSIG().getFudge().toSeconds());
    }
  }

  @Test
  void aNegativeAnswerIsSignedToo() throws IOException {
    TSIG key = knownKey(0);
    byte[] wire = sign(DnsQueryFixture.query("nowhere.vip.example.", Type.A), key);
    byte[] answer = server.queryUdp(wire);
    DnsQueryFixture.assertRcode(Rcode.NXDOMAIN, DnsQueryFixture.decode(answer));
    assertEquals(
        0, key.verify(DnsQueryFixture.decode(answer), answer, new Message(wire).getTSIG()));
  }

  @Test
  void returnsUnsignedBadkeyForUnknownKey() throws IOException {
    for (TSIG key :
        List.of(
            clientKey("other.key.", TsigAlgorithm.HMAC_SHA256),
            clientKey("hmac-sha256.key.", TsigAlgorithm.HMAC_SHA512))) {
      assertTsigError(sendUdp(sign(query(), key)), org.xbill.DNS.Rcode.BADKEY, 0);
    }
  }

  @Test
  void returnsUnsignedBadsigForWrongSecret() throws IOException {
    TSIG key =
        new TSIG(TSIG.HMAC_SHA256, Name.fromConstantString("hmac-sha256.key."), new byte[32]);
    assertTsigError(sendUdp(sign(query(), key)), org.xbill.DNS.Rcode.BADSIG, 0);
  }

  @Test
  void returnsBadsigForTamperedQuery() throws IOException {
    byte[] wire = sign(query(), knownKey(0));
    wire[13] ^= 1;
    assertTsigError(sendUdp(wire), org.xbill.DNS.Rcode.BADSIG, 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {-900, 900})
  void returnsSignedBadtimeWithServerTime(int seconds) throws IOException {
    TSIG key = knownKey(seconds);
    byte[] wire = sign(query(), key);
    byte[] answer = server.queryUdp(wire);
    Message message = DnsQueryFixture.decode(answer);
    assertTsigError(message, org.xbill.DNS.Rcode.BADTIME, 32);
    TSIGRecord tsig = message.getTSIG();
    assertEquals(new Message(wire).getTSIG().getTimeSigned(), tsig.getTimeSigned());
    byte[] time = tsig.getOther();
    assertEquals(6, time.length);
    long serverTimeSeconds = (long) DnsWire.u16(time, 0) << 32 | DnsWire.u32(time, 2);
    assertTrue(
        Math.abs(Instant.now().getEpochSecond() - serverTimeSeconds) < 60,
        "server time " + serverTimeSeconds);
    // A BADTIME response carries a full MAC, so that the client can trust the error.
    byte[] unsigned = withDecrementedArcount(answer);
    assertEquals(32, tsig.getSignature().length);
    assertEquals(message.getHeader().getCount(Section.ADDITIONAL) - 1, unsigned[11]);
  }

  @ParameterizedTest
  @ValueSource(ints = {-240, 240})
  void toleratesClockSkewWithinFudge(int seconds) throws IOException {
    TSIG key = knownKey(seconds);
    DnsQueryFixture.assertRcode(Rcode.NOERROR, sendUdp(sign(query(), key)));
  }

  @Test
  void rejectsTruncatedMac() throws IOException {
    byte[] wire = sign(query(), knownKey(0));
    assertTsigError(sendUdp(truncateMac(wire, 16)), org.xbill.DNS.Rcode.BADTRUNC, 32);
    for (int removedBytes : new int[] {23, 32}) { // Leaves a MAC of 9 or 0 bytes.
      DnsQueryFixture.assertRcode(Rcode.FORMERR, sendUdp(truncateMac(wire, removedBytes)));
    }
  }

  @Test
  void rejectsRecordAfterTsig() throws IOException {
    byte[] record = {0, 0, 16, 0, 1, 0, 0, 0, 0, 0, 1, 0};
    Message answer =
        sendUdp(DnsQueryFixture.appendAdditionalRecord(sign(query(), knownKey(0)), record));
    DnsQueryFixture.assertRcode(Rcode.FORMERR, answer);
    assertNull(answer.getTSIG());
  }

  @Test
  void truncatesResponseToFitTsig() throws Exception {
    Rdata[] many =
        // 28 x 16 bytes plus the question fit in 512 bytes only without TSIG.
        ExampleZones.addresses(28);

    server.table.set(
        ExampleZones.tableOf(
            ExampleZones.emptyZone().records("many.vip.example.", 60, many).build()));
    Message plain = server.queryUdp(DnsQueryFixture.query("many.vip.example.", Type.A));
    assertEquals(many.length, plain.getSection(Section.ANSWER).size());
    TSIG key = knownKey(0);
    byte[] wire = sign(DnsQueryFixture.query("many.vip.example.", Type.A), key);
    byte[] answer = server.queryUdp(wire);
    assertTrue(answer.length <= 512, "octets " + answer.length);
    assertTrue(DnsQueryFixture.isTruncated(DnsQueryFixture.decode(answer)));
    assertEquals(
        0, key.verify(DnsQueryFixture.decode(answer), answer, new Message(wire).getTSIG()));
  }

  /**
   * Corrupted or truncated queries must cause neither an internal error nor a malformed response.
   */
  @Test
  void mutatedSignaturesDoNoHarm() {
    byte[] wire = sign(query(), knownKey(0));
    QueryHandler handler =
        new QueryHandler(
            new QueryHandler.SharedContext(
                server.table::get,
                () -> 0,
                () -> 0,
                DnsServerIdentity.NONE,
                Optional.empty(),
                null,
                zones,
                server.counters()));
    Random random = new Random(20_260_101);
    int tsigOffset = wire.length - 16 - 6 - 10 - 32 - 16 - 17;
    for (int i = 0; i < 20_000; i++) {
      byte[] packet = Arrays.copyOf(wire, wire.length - (i % 5 == 0 ? random.nextInt(60) : 0));
      for (int n = random.nextInt(4); n >= 0; n--) {
        int offset =
            random.nextBoolean() ? tsigOffset + random.nextInt(wire.length - tsigOffset) : 0;
        offset = Math.min(offset == 0 ? random.nextInt(packet.length) : offset, packet.length - 1);
        packet[offset] = (byte) random.nextInt(256);
      }
      if (handler.handle(packet, packet.length, new QuerySource(), Transport.UDP)) {
        var unused = DnsQueryFixture.decode(DnsQueryFixture.toBytes(handler.response()));
      }
    }
    assertTrue(server.eventCount(DnsCounters.Event.TSIG_REFUSED) > 1000);
  }

  private static void assertTsigError(Message answer, int error, int macOctets) {
    DnsQueryFixture.assertRcode(Rcode.NOTAUTH, answer);
    TSIGRecord tsig = answer.getTSIG();
    assertNotNull(tsig);
    assertEquals(
        org.xbill.DNS.Rcode.TSIGstring(error), org.xbill.DNS.Rcode.TSIGstring(tsig.getError()));
    byte[] mac = tsig.getSignature();
    assertEquals(macOctets, mac == null ? 0 : mac.length);
    assertArrayEquals(new Object[0], answer.getSection(Section.ANSWER).toArray());
  }

  private static byte[] withDecrementedArcount(byte[] message) {
    byte[] copy = message.clone();
    DnsWire.putU16(copy, 10, DnsWire.u16(copy, 10) - 1);
    return copy;
  }

  /**
   * Returns a copy of an HMAC-SHA256-signed query with the end of its MAC removed and the length
   * fields adjusted.
   */
  private static byte[] truncateMac(byte[] wire, int removedBytes) {
    int macEnd = wire.length - 6;
    byte[] out = new byte[wire.length - removedBytes];
    System.arraycopy(wire, 0, out, 0, macEnd - removedBytes);
    System.arraycopy(wire, macEnd, out, macEnd - removedBytes, 6);
    int macOffset = macEnd - 32;
    DnsWire.putU16(out, macOffset - 2, 32 - removedBytes);
    int rdata = macOffset - 10 - "hmac-sha256.".length() - 1;
    DnsWire.putU16(out, rdata - 2, DnsWire.u16(out, rdata - 2) - removedBytes);
    return out;
  }
}
