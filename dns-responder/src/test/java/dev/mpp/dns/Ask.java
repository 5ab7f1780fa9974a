package dev.mpp.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.answer.AnswerEngine;
import dev.mpp.dns.answer.Rcode;
import dev.mpp.dns.answer.Response;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.record.Client;
import dev.mpp.dns.record.DnsName;
import dev.mpp.dns.record.Wire;
import dev.mpp.dns.zone.AnswerTable;
import dev.mpp.dns.zone.Zone;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.xbill.DNS.DClass;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.ExtendedFlags;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Puts questions to an engine; every answer goes through dnsjava, a decoder of another author. */
public final class Ask {
  private final AnswerTable table;
  private final AnswerEngine engine;
  private final Client client = new Client();
  private final Response response = new Response();
  private long now;
  private Transport transport = Transport.UDP;

  public Ask(AnswerTable table) {
    this(table, new AnswerEngine());
  }

  public Ask(Zone zone) {
    this(Example.tableOf(zone));
  }

  public Ask(AnswerTable table, AnswerEngine engine) {
    this.table = table;
    this.engine = engine;
  }

  public Ask at(long nanos) {
    now = nanos;
    return this;
  }

  public Ask from(String address) {
    client.from(InetAddress.ofLiteral(address));
    return this;
  }

  /** At that second since 1970, by which cookies age. */
  public Ask onDay(long unixSeconds) {
    client.at(unixSeconds);
    return this;
  }

  public Ask over(Transport by) {
    transport = by;
    return this;
  }

  public static Message query(String name, int type) {
    return Message.newQuery(Record.newRecord(DnsName.of(name).toName(), type, DClass.IN));
  }

  public static Message query(String name, int type, int id) {
    Message query = query(name, type);
    query.getHeader().setID(id);
    return query;
  }

  /** The query with one more OPT record. */
  public static Message with(Message query, OPTRecord opt) {
    query.addRecord(opt, Section.ADDITIONAL);
    return query;
  }

  /** The query with EDNS version 0, 1232 octets and these options. */
  public static Message with(Message query, EDNSOption... options) {
    return with(query, new OPTRecord(1232, 0, 0, 0, options));
  }

  public static EDNSOption option(int code, String hex) {
    return new GenericEDNSOption(code, HexFormat.of().parseHex(hex));
  }

  /** The OPT record, which must be there. */
  public static OPTRecord opt(Message response) {
    return Objects.requireNonNull(response.getOPT(), "no OPT in the response");
  }

  /** The data of an option, which must be there, as {@link #option} takes it. */
  public static String optionOf(Message response, int code) {
    byte[] option = opt(response).getOptions(code).getFirst().toWire();
    return HexFormat.of().formatHex(option, 4, option.length);
  }

  /** The packet with one more record in its additional section. */
  public static byte[] appended(byte[] packet, byte[] record) {
    byte[] longer =
        ByteBuffer.allocate(packet.length + record.length).put(packet).put(record).array();
    Wire.putU16(longer, 10, Wire.u16(longer, 10) + 1);
    return longer;
  }

  public static byte[] octets(Response response) {
    return Arrays.copyOf(response.bytes(), response.length());
  }

  public static Client client(String address) {
    return new Client().from(InetAddress.ofLiteral(address));
  }

  /** A query with EDNS version 0 that offers {@code payload} octets. */
  public static Message ednsQuery(String name, int type, int payload) {
    return with(query(name, type), new OPTRecord(payload, 0, 0));
  }

  public Message ask(String name, int type) {
    return ask(query(name, type));
  }

  public Message ask(Message query) {
    return ask(query.toWire());
  }

  public Message ask(byte[] query) {
    return decode(askRaw(query));
  }

  /** With the DO bit. */
  public Message signed(String name, int type) {
    return ask(with(query(name, type), new OPTRecord(1232, 0, 0, ExtendedFlags.DO)));
  }

  public List<String> answers(String name, int type) {
    return answers(ask(name, type));
  }

  public void assertRcode(Rcode expected, String name, int type) {
    assertRcode(expected, ask(name, type));
  }

  public byte[] askRaw(byte[] query) {
    assertTrue(answers(query, query.length), "expected a response");
    return octets(response);
  }

  public boolean answers(byte[] packet, int length) {
    return engine.answer(packet, length, client, table, now, transport, response);
  }

  public static Message decode(byte[] wire) {
    try {
      Message message = new Message(wire);
      assertEquals(wire.length, message.numBytes(), "octets after the message");
      return message;
    } catch (IOException e) {
      throw new UncheckedIOException("dnsjava cannot read the response", e);
    }
  }

  /** The section's records as "owner ttl type data". */
  public static List<String> texts(Message message, int section) {
    return texts(message.getSection(section));
  }

  public static List<String> texts(List<Record> records) {
    return records.stream()
        .map(
            r ->
                "%s %s %s %s"
                    .formatted(
                        r.getName(), r.getTTL(), Type.string(r.getType()), r.rdataToString()))
        .toList();
  }

  public static List<String> answers(Message message) {
    return texts(message, Section.ANSWER);
  }

  public static List<String> authority(Message message) {
    return texts(message, Section.AUTHORITY);
  }

  public static void assertRcode(Rcode expected, Message message) {
    assertEquals(
        org.xbill.DNS.Rcode.string(expected.code()),
        org.xbill.DNS.Rcode.string(message.getRcode()));
  }

  public static boolean authoritative(Message message) {
    return message.getHeader().getFlag(org.xbill.DNS.Flags.AA);
  }

  public static boolean truncated(Message message) {
    return message.getHeader().getFlag(org.xbill.DNS.Flags.TC);
  }
}
