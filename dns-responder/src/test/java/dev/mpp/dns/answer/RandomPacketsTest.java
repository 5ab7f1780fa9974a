package dev.mpp.dns.answer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.Example;
import dev.mpp.dns.FuzzTable;
import dev.mpp.dns.record.Client;
import dev.mpp.dns.record.Wire;
import dev.mpp.dns.zone.AnswerTable;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.xbill.DNS.ClientSubnetOption;
import org.xbill.DNS.DClass;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

/**
 * Packets that nobody would send, put together from likely pieces: header counts, names with every
 * kind of label, records, OPT with options of every shape. Whatever comes, the response is bounded,
 * reads without a rest, and answers the question that the other decoder sees.
 */
class RandomPacketsTest {
  private static final int MUTATED = 60_000;
  private static final int PACKETS = 25_000 * Integer.getInteger("mpp.seeds.times", 1);
  private static final int[] TYPES = {0, 1, 2, 5, 6, 16, 28, 33, 41, 43, 250, 251, 252, 255, 999};
  private static final int[] CLASSES = {1, 1, 1, 1, 3, 4, 254, 255, 0};
  private static final int[] OPTIONS = {3, 8, 10, 10, 11, 12, 65001};
  private static final String[] LABELS = {
    "vip", "example", "db", "ns1", "alias", "deep", "sub", "version", "bind", "*", ""
  };

  private final AnswerEngine engine =
      new AnswerEngine(
          new ServerIdentity(Optional.of("x".repeat(64)), Optional.of("v")),
          Optional.of(ServerCookies.of(List.of(new byte[16]))));
  private final Response response = new Response();
  private final Client client = new Client();

  /**
   * What the other decoder reads in the response, over either transport and at any phase of a
   * lease; null without one.
   */
  private @Nullable Message answer(byte[] packet, AnswerTable table, Random random) {
    Transport transport = random.nextBoolean() ? Transport.UDP : Transport.TCP;
    long now = random.nextLong(2 * Example.STALE_AFTER);
    byte[] given = packet.clone();
    try {
      boolean answered =
          engine.answer(given, given.length, client, table, now, transport, response);
      assertArrayEquals(packet, given, "the packet was changed");
      assertFalse(
          answered && (packet.length < Wire.HEADER || packet[2] < 0), "answered what is no query");
      assertFalse(answered && response.length() > 1232, "too long");
      return answered ? SecondDecoder.read(packet, response, transport) : null;
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          transport + " at " + now + ": " + HexFormat.of().formatHex(packet), e);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {21, 22, 23})
  void everyResponseIsBoundedAndReadable(long seed) {
    Random random = new Random(seed);
    AnswerTable table = Example.table();
    int agreed = 0;
    for (int i = 0; i < PACKETS; i++) {
      byte[] packet = packet(random);
      client.set(random.nextLong(), random.nextLong()).at(random.nextLong(1L << 33));
      Message answer = answer(packet, table, random);
      boolean understood =
          answer != null && answer.getQuestion() != null && response.rcode() != Rcode.FORMERR;
      agreed += understood && SecondDecoder.decoded(packet) != null ? 1 : 0;
    }
    assertTrue(agreed > PACKETS / 20, "hardly any packet was a query: " + agreed);
  }

  /** Good queries that were broken a little. */
  @ParameterizedTest
  @ValueSource(longs = {11, 12, 13})
  void noMutationBreaksTheEngine(long seed) {
    Random random = new Random(seed);
    AnswerTable table = FuzzTable.table();
    List<byte[]> queries = queries();
    // The engine alone turns nobody away for asking too much, and knows no keys.
    Set<Rcode> unseen = EnumSet.complementOf(EnumSet.of(Rcode.BADCOOKIE, Rcode.NOTAUTH));
    int silent = 0;
    for (int i = 0; i < MUTATED; i++) {
      byte[] packet = mutate(queries.get(random.nextInt(queries.size())), random, queries);
      if (answer(packet, table, random) == null) {
        silent++;
      } else {
        unseen.remove(response.rcode());
      }
    }
    assertTrue(silent > 0, "no packet without an answer");
    assertEquals(Set.of(), unseen, "mutations never led to these");
  }

  private static List<byte[]> queries() {
    List<Message> queries = new ArrayList<>();
    for (String name : List.of("db", "alias", "down", "ns1", "nope", "very.deep", "fresh")) {
      queries.add(Ask.query(name + ".vip.example.", Type.A));
      queries.add(Ask.ednsQuery(name + ".vip.example.", Type.AAAA, 1232));
    }
    queries.add(Ask.query("a".repeat(60) + ".d.vip.example.", Type.A));
    queries.add(Ask.query("x.y.w.vip.example.", Type.A));
    queries.add(Ask.query("vip.example.", Type.SOA));
    queries.add(Ask.query("vip.example.", Type.ANY));
    queries.add(Ask.query("elsewhere.test.", Type.A));
    queries.add(Ask.query("a.".repeat(120) + "vip.example.", Type.TXT));
    EDNSOption cookie = new GenericEDNSOption(10, new byte[8]);
    queries.add(
        Ask.with(
            Ask.query("db.vip.example.", Type.TXT),
            new OPTRecord(4096, 0, 0, 0x8000, cookie, cookie)));
    EDNSOption subnet = new ClientSubnetOption(24, InetAddress.ofLiteral("198.51.100.0"));
    queries.add(Ask.with(Ask.query("vip.example.", Type.NS), Ask.option(3, ""), subnet));
    Name version = Name.fromConstantString("version.bind.");
    queries.add(Message.newQuery(Record.newRecord(version, Type.TXT, DClass.CH)));
    return queries.stream().map(Message::toWire).toList();
  }

  private static byte[] mutate(byte[] query, Random random, List<byte[]> others) {
    byte[] packet = query.clone();
    for (int n = random.nextInt(4); n > 0; n--) {
      int at = packet.length == 0 ? 0 : random.nextInt(packet.length);
      packet =
          switch (random.nextInt(7)) {
            case 0 -> Arrays.copyOf(packet, at);
            case 1 -> Arrays.copyOf(packet, packet.length + 1 + random.nextInt(20));
            case 2 -> splice(packet, at, others.get(random.nextInt(others.size())), random);
            case 3 -> set(packet, random.nextInt(12), random.nextInt(3));
            case 4 -> set(packet, at, random.nextInt(256));
            case 5 -> set(packet, at, List.of(0, 0xc0, 0xff, 0x3f, 0x40).get(random.nextInt(5)));
            default -> flip(packet, at, random);
          };
    }
    return packet;
  }

  private static byte[] set(byte[] packet, int at, int value) {
    if (at < packet.length) {
      packet[at] = (byte) value;
    }
    return packet;
  }

  private static byte[] flip(byte[] packet, int at, Random random) {
    return at < packet.length ? set(packet, at, packet[at] ^ 1 << random.nextInt(8)) : packet;
  }

  private static byte[] splice(byte[] packet, int at, byte[] other, Random random) {
    int from = random.nextInt(other.length);
    byte[] joined = Arrays.copyOf(packet, at + other.length - from);
    System.arraycopy(other, from, joined, at, other.length - from);
    return joined;
  }

  private static int pick(int[] values, Random random) {
    return values[random.nextInt(values.length)];
  }

  /** Small, as counts are when they are right; large now and then. */
  private static int count(Random random) {
    return random.nextInt(12) == 0 ? random.nextInt(0x10000) : 0;
  }

  private static byte[] packet(Random random) {
    byte[] out = new byte[2048];
    out[0] = (byte) random.nextInt();
    out[1] = (byte) random.nextInt();
    out[2] = (byte) (random.nextInt(6) == 0 ? random.nextInt() : random.nextInt(2));
    out[3] = (byte) (random.nextInt(4) == 0 ? random.nextInt() : 0);
    boolean opt = random.nextInt(3) > 0;
    Wire.putU16(out, 4, random.nextInt(20) == 0 ? count(random) : 1);
    Wire.putU16(out, 6, count(random));
    Wire.putU16(out, 8, count(random));
    Wire.putU16(out, 10, opt ? 1 + count(random) : count(random));
    int at = name(out, 12, random);
    Wire.putU16(out, at, pick(TYPES, random));
    Wire.putU16(out, at + 2, pick(CLASSES, random));
    at += 4;
    at = opt ? opt(out, at, random) : at;
    for (int extra = random.nextInt(10) == 0 ? random.nextInt(30) : 0; extra > 0; extra--) {
      out[at++] = (byte) random.nextInt();
    }
    return Arrays.copyOf(out, random.nextInt(30) == 0 ? random.nextInt(at + 1) : at);
  }

  private static int name(byte[] out, int start, Random random) {
    int at = start;
    for (int labels = random.nextInt(5); labels > 0; labels--) {
      if (random.nextInt(40) == 0) {
        out[at++] = (byte) random.nextInt(); // a pointer, a reserved type, or any length
      } else if (random.nextInt(30) == 0) {
        int length = 1 + random.nextInt(63);
        out[at++] = (byte) length;
        for (int i = 0; i < length; i++) {
          out[at++] = (byte) random.nextInt();
        }
      } else {
        at = label(out, at, LABELS[random.nextInt(LABELS.length)]);
      }
    }
    if (random.nextBoolean()) {
      at = label(out, label(out, at, "vip"), "example");
    }
    out[at++] = 0;
    return at;
  }

  private static int label(byte[] out, int at, String text) {
    out[at] = (byte) text.length();
    for (int i = 0; i < text.length(); i++) {
      out[at + 1 + i] = (byte) text.charAt(i);
    }
    return at + 1 + text.length();
  }

  private static int opt(byte[] out, int start, Random random) {
    int at = start;
    out[at++] = 0;
    Wire.putU16(out, at, Type.OPT);
    Wire.putU16(out, at + 2, random.nextInt(5000));
    Wire.putU16(out, at + 4, random.nextInt(8) == 0 ? random.nextInt(0x10000) : 0);
    Wire.putU16(out, at + 6, random.nextInt(4) == 0 ? random.nextInt(0x10000) : 0);
    int lengthAt = at + 8;
    at += 10;
    for (int options = random.nextInt(4); options > 0; options--) {
      int length = random.nextInt(3) == 0 ? random.nextInt(45) : 8;
      Wire.putU16(out, at, pick(OPTIONS, random));
      Wire.putU16(out, at + 2, random.nextInt(40) == 0 ? random.nextInt(0x10000) : length);
      at += 4;
      for (int i = 0; i < length; i++) {
        out[at++] = (byte) (random.nextBoolean() ? random.nextInt() : 0);
      }
    }
    Wire.putU16(out, lengthAt, at - lengthAt - 2);
    return at;
  }
}
