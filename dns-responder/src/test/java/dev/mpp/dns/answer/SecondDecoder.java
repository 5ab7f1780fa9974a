package dev.mpp.dns.answer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.record.Wire;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.Message;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** What dnsjava must read in an answer to a packet that a fuzzer made. */
public final class SecondDecoder {
  private static final int PLAIN = 512;
  private static final int MOST_UDP = 1232;

  private SecondDecoder() {}

  /**
   * Reads an answer to its end: bounded, with the header that belongs to the packet, and about the
   * question that dnsjava sees in there.
   */
  public static Message read(byte[] packet, Response response, Transport transport) {
    byte[] wire = Ask.octets(response);
    Message answer = Ask.decode(wire);
    assertEquals(packet[0], wire[0]);
    assertEquals(packet[1], wire[1]);
    assertEquals(0x80 | packet[2] & 0x78, wire[2] & 0xf8, "QR and opcode");
    assertEquals(0, wire[3] & 0xf0, "RA, Z, AD, CD");
    assertEquals(response.rcode().code(), answer.getRcode());
    if (transport == Transport.UDP) {
      int most = answer.getOPT() == null ? PLAIN : MOST_UDP;
      assertTrue(wire.length <= most, wire.length + " octets over UDP");
    }
    assertTrue(!Ask.truncated(answer) || answer.getSection(Section.ANSWER).isEmpty(), "half a set");
    @Nullable Message query = decoded(packet);
    if (query != null && !answer.getSection(Section.QUESTION).isEmpty()) {
      agree(query, answer);
    }
    return answer;
  }

  private static void agree(Message query, Message answer) {
    Record asked = query.getSection(Section.QUESTION).getFirst();
    Record echoed = answer.getSection(Section.QUESTION).getFirst();
    assertEquals(asked.getName().toString(), echoed.getName().toString(), "letters as asked");
    assertEquals(asked.getType(), echoed.getType());
    assertEquals(asked.getDClass(), echoed.getDClass());
    if (answer.getRcode() != Rcode.FORMERR.code()) {
      assertEquals(query.getOPT() != null, answer.getOPT() != null, "OPT only for OPT");
    }
    for (Record r : answer.getSection(Section.ANSWER)) {
      assertEquals(asked.getDClass(), r.getDClass());
    }
    List<Record> answers = answer.getSection(Section.ANSWER);
    boolean transfer = asked.getType() == Type.AXFR || asked.getType() == Type.IXFR;
    if (!answers.isEmpty() && !transfer) {
      Record first = answers.getFirst();
      boolean above = first.getType() == Type.DNAME && asked.getName().subdomain(first.getName());
      assertTrue(
          above || asked.getName().equals(first.getName()), "the first answers the question");
    }
  }

  /** Null where the other decoder reads nothing, or, because of TC, not to the end. */
  static @Nullable Message decoded(byte[] packet) {
    if (packet.length < Wire.HEADER || (packet[2] & 0x02) != 0) {
      return null;
    }
    try {
      return new Message(packet);
    } catch (IOException | RuntimeException e) {
      return null;
    }
  }
}
