package dev.mpp.router.protocol;

import static dev.mpp.router.protocol.Packets.AUTOCOMMIT;
import static dev.mpp.router.protocol.Packets.CURSOR_EXISTS;
import static dev.mpp.router.protocol.Packets.DEPRECATE_EOF;
import static dev.mpp.router.protocol.Packets.IN_TRANSACTION;
import static dev.mpp.router.protocol.Packets.MORE_RESULTS;
import static dev.mpp.router.protocol.Packets.READ_ONLY_TEXT;
import static dev.mpp.router.protocol.Packets.bytes;
import static dev.mpp.router.protocol.Packets.eof;
import static dev.mpp.router.protocol.Packets.error;
import static dev.mpp.router.protocol.Packets.ok;
import static dev.mpp.router.protocol.Packets.packet;
import static dev.mpp.router.protocol.Packets.query;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConversationTest {
  private Random random = new Random(1);
  private boolean withholding = true;
  private boolean hasEof;
  private final Conversation conversation = new Conversation(hazard -> withholding);

  static IntStream seeds() {
    return IntStream.range(0, 100 * Integer.getInteger("mpp.seeds.times", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void isIdleExactlyBetweenExchangesHoweverTheyAreFragmented(int seed) {
    random = new Random(seed);
    logIn(random.nextBoolean() ? DEPRECATE_EOF : 0);
    for (int i = 0; i < 30; i++) {
      int status = random.nextBoolean() ? AUTOCOMMIT : IN_TRANSACTION;
      exchangeAtRandom(status);
      assertTrue(conversation.isAnswered());
      assertEquals(status == AUTOCOMMIT, conversation.isIdle());
      assertFalse(conversation.isOpaque());
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void passesRandomPacketsAndRandomBytesUnchanged(int seed) {
    random = new Random(seed);
    withholding = false;
    if (seed % 4 > 0) {
      logIn(random.nextBoolean() ? DEPRECATE_EOF : 0);
    }
    var sent = List.of(new ByteArrayOutputStream(), new ByteArrayOutputStream());
    var passed = List.of(new ByteArrayOutputStream(), new ByteArrayOutputStream());
    int[] types = {0, 1, 3, 4, 9, 0x0c, 0x11, 0x16, 0x17, 0x19, 0x1c, 0xfb, 0xfe, 0xff};
    for (int i = 0; i < 200; i++) {
      int side = random.nextInt(2);
      byte[] data =
          random.nextInt(50) == 0
              ? randomBytes(100)
              : packet(
                  side, types[random.nextInt(types.length)], randomBytes(1 << random.nextInt(11)));
      sent.get(side).writeBytes(data);
      passed
          .get(side)
          .writeBytes(
              scan(data, side == 0 ? conversation::scanRequest : conversation::scanResponse));
    }
    passed.get(0).writeBytes(ByteBufUtil.getBytes(conversation.finishRequests()));
    passed.get(1).writeBytes(ByteBufUtil.getBytes(conversation.finishResponses()));
    assertArrayEquals(sent.get(0).toByteArray(), passed.get(0).toByteArray());
    assertArrayEquals(sent.get(1).toByteArray(), passed.get(1).toByteArray());
  }

  @ParameterizedTest
  @CsvSource({
    "1290, " + READ_ONLY_TEXT + ", true",
    "1290, Der MariaDB-Server läuft mit der Option --read-only=ON und kann diese Anweisung nicht ausführen, true",
    "1836, Running in read-only mode, true",
    "1184, Aborted connection 7 (init_connect command failed), true",
    "1290, The MySQL server is running with the --secure-file-priv option, false",
    "1792, Cannot execute statement in a READ ONLY transaction, false",
    "1062, Duplicate entry '--read-only', false"
  })
  void withholdsOnlyRefusalsAndNoByteOfThem(int code, String message, boolean withheld) {
    logIn(0);
    request(bytes(query("DO 1"), query("INSERT")));
    byte[] response = bytes(ok(AUTOCOMMIT), error(code, message));
    assertArrayEquals(
        withheld ? ok(AUTOCOMMIT) : response, scan(response, conversation::scanResponse));
    assertEquals(withheld, conversation.hasWithheld());
  }

  @ParameterizedTest
  @CsvSource({
    "KILL QUERY 7, true",
    "'  kill 7', true",
    "/* mysql-connector-j */ KILL QUERY 7, true",
    "'-- cancel\n# now\nKILL CONNECTION 7', true",
    "/*!50000 KILL 7 */, true",
    "SELECT 'KILL 7', false",
    "/* KILL 7 */ SELECT 1, false",
    "KILLER, false"
  })
  void recognizesKillWithAndWithoutQueryAttributes(String sql, boolean kill) {
    for (byte[] attributes : List.of(bytes(), bytes(0, 1))) {
      var test = new ConversationTest();
      test.logIn(0);
      byte[] request = packet(0, 3, attributes, sql);
      assertArrayEquals(
          kill ? bytes() : request, test.scan(request, test.conversation::scanRequest));
    }
  }

  @Test
  void followsPacketsOverSixteenMegabytes() {
    logIn(DEPRECATE_EOF);
    // Each continuation looks like a packet that would be withheld.
    request(packet(0, 3, new byte[Packet.MAX_LENGTH - 1], 0x0c));
    respond(
        packet(1, 1),
        packet(2, 3, "def"),
        packet(3, 0xfe, new byte[Packet.MAX_LENGTH - 1], 0xff, 0x2c, 7),
        end(AUTOCOMMIT));
    assertTrue(conversation.isIdle());
  }

  @ParameterizedTest
  @ValueSource(ints = {Packets.SSL, 1 << 5, 1 << 26})
  void passesEverythingUnderTlsAndCompression(int capability) {
    scan(Packets.greeting(), conversation::scanResponse);
    request(bytes(Packets.login(capability), 0x16, 3));
    assertTrue(conversation.isOpaque());
    assertFalse(conversation.isIdle());
    byte[] response = bytes(error(1290, READ_ONLY_TEXT), 9);
    assertArrayEquals(response, scan(response, conversation::scanResponse));
    assertTrue(conversation.isIdle());
    conversation.scanRequest(Unpooled.wrappedBuffer(new byte[31]));
    assertTrue(conversation.isIdle(), "closing a prepared statement has no reply");
  }

  @Test
  void becomesOpaqueForReplication() {
    logIn(0);
    request(packet(0, 0x12, new byte[10]));
    assertTrue(conversation.isOpaque());
  }

  private void logIn(int capabilities) {
    hasEof = (capabilities & DEPRECATE_EOF) == 0;
    respond(Packets.greeting());
    request(Packets.login(capabilities));
    respond(packet(2, 0xfe, "caching_sha2_password\0"));
    request(packet(3, randomBytes(32)));
    respond(packet(4, 1, 3), ok(AUTOCOMMIT));
    assertTrue(conversation.isIdle());
  }

  private void exchangeAtRandom(int status) {
    switch (random.nextInt(7)) {
      case 0 -> {
        request(query("CALL p('" + "x".repeat(random.nextInt(2_000)) + "')"));
        respond(
            resultSet(AUTOCOMMIT | MORE_RESULTS), ok(AUTOCOMMIT | MORE_RESULTS), resultSet(status));
      }
      case 1 -> {
        request(bytes(packet(0, 0x16, "SELECT ?"), packet(0, 0x17, 0xff, 0xff)));
        int columns = random.nextInt(3);
        int parameters = random.nextInt(3);
        respond(
            packet(1, 0, 1, 0, 0, 0, columns, 0, parameters, 0, 0, 0, 0),
            definitions(parameters),
            definitions(columns),
            ok(status));
        request(packet(0, 0x19, 1, 0, 0, 0));
      }
      case 2 -> {
        request(packet(0, 0x17, 1, 0, 0, 0, 1));
        respond(packet(1, 1), packet(2, 3, "def"), end(AUTOCOMMIT | CURSOR_EXISTS));
        request(packet(0, 0x1c, 1, 0, 0, 0));
        respond(packet(1, 0, 0, 7), end(status));
      }
      case 3 -> {
        request(query("LOAD DATA LOCAL INFILE"));
        respond(packet(1, 0xfb, "file"));
        // The sequence number wraps, so that this line of the file looks like a command.
        request(bytes(packet(255, randomBytes(900)), query("KILL 7"), packet(1)));
        respond(packet(2, 0xff, 0xff, 0xff, 1, 1, 2), ok(status));
      }
      case 4 -> {
        request(bytes(packet(0, 0x0e), query("SELECT"), packet(0, 0x09)));
        respond(
            ok(status),
            packet(1, 1),
            definitions(1),
            packet(3, 1, "a"),
            error(1317, "interrupted"),
            packet(1, "Uptime: 1"));
      }
      case 5 -> {
        request(packet(0, 0x11, "other\0"));
        respond(packet(1, 0xfe, "mysql_native_password\0"));
        request(packet(2, randomBytes(20)));
        respond(ok(status));
      }
      default -> {
        request(bytes(packet(0, 0x18, randomBytes(1_000)), packet(0, 0x17, 1)));
        respond(resultSet(status));
      }
    }
  }

  private byte[] resultSet(int status) {
    int columns = 1 + random.nextInt(3);
    List<Object> packets = new ArrayList<>(List.of(packet(1, columns), definitions(columns)));
    for (int rows = random.nextInt(20); rows > 0; rows--) {
      // An empty string looks like an OK, and NULL like a request for a file.
      packets.add(
          packet(
              3, List.of(0, 0xfb, 5).get(random.nextInt(3)), randomBytes(1 << random.nextInt(11))));
    }
    packets.add(end(status));
    return bytes(packets.toArray());
  }

  private byte[] definitions(int count) {
    byte[] columns = bytes(IntStream.range(0, count).mapToObj(i -> packet(2, 3, "def")).toArray());
    return count > 0 && hasEof ? bytes(columns, eof(AUTOCOMMIT)) : columns;
  }

  private byte[] end(int status) {
    return hasEof ? eof(status) : packet(4, 0xfe, 0, 0, status, 0, 0, 0);
  }

  private byte[] randomBytes(int limit) {
    byte[] data = new byte[1 + random.nextInt(limit)];
    random.nextBytes(data);
    return data;
  }

  private void request(byte[] data) {
    assertArrayEquals(data, scan(data, conversation::scanRequest));
  }

  /** Also checks that the conversation is not answered before the last byte. */
  private void respond(Object... packets) {
    byte[] data = bytes(packets);
    UnaryOperator<ByteBuf> checked =
        fragment -> {
          assertFalse(conversation.isAnswered());
          return conversation.scanResponse(fragment);
        };
    assertArrayEquals(data, scan(data, checked));
  }

  private byte[] scan(byte[] data, UnaryOperator<ByteBuf> scanner) {
    var passed = new ByteArrayOutputStream();
    int start = 0;
    while (start < data.length) {
      int length =
          Math.min(
              data.length - start,
              1 + random.nextInt(1 << random.nextInt(data.length > 100_000 ? 17 : 10)));
      ByteBuf result = scanner.apply(Unpooled.copiedBuffer(data, start, length));
      passed.writeBytes(ByteBufUtil.getBytes(result));
      assertTrue(result.release());
      start += length;
    }
    return passed.toByteArray();
  }
}
