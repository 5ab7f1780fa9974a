package dev.mpp.dns.socket;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.dns.FuzzTarget;
import dev.mpp.dns.FuzzZones;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.dns.answer.DnsServerIdentity;
import dev.mpp.dns.answer.ResponseBuffer;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.record.DnsWire;
import dev.mpp.dns.record.QuerySource;
import dev.mpp.dns.zone.AnswerTable;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Optional;

/**
 * Fuzzes TCP message framing. The first input bytes select the chunk sizes and the rest is the
 * stream. The output must match a reference that splits the fully buffered stream into messages.
 */
public final class TcpFuzz implements FuzzTarget {
  private static final TcpFuzz TARGET = new TcpFuzz();
  private static final int CHUNK_SELECTOR_BYTES = 4;
  private static final int MAX_QUERY_BYTES = 4096;

  private final AnswerTable table = FuzzZones.table();

  /** Entry point for Jazzer. */
  public static void fuzzerTestOneInput(byte[] input) {
    TARGET.run(input);
  }

  @Override
  public void run(byte[] input) {
    if (input.length < CHUNK_SELECTOR_BYTES) {
      return;
    }
    byte[] sizes = Arrays.copyOf(input, CHUNK_SELECTOR_BYTES);
    byte[] stream = Arrays.copyOfRange(input, CHUNK_SELECTOR_BYTES, input.length);
    DnsCounters counters = new DnsCounters();
    TcpConnections connections = new TcpConnections(TcpLimits.DEFAULT, counters);
    InMemorySocketChannel channel = new InMemorySocketChannel(stream, sizes);
    QueryHandler handler = handler(counters);
    TcpConnection connection =
        new TcpConnection(
            channel, new QuerySource(), handler, connections, counters, TcpLimits.DEFAULT);
    connections.admit(connection);
    connection.run();
    assertArrayEquals(expectedOutput(stream), channel.written());
    assertEquals(0, counters.events(DnsCounters.Event.INTERNAL_ERROR));
    assertEquals(0, connections.size(), "connections left");
    assertEquals(false, channel.isOpen());
  }

  private QueryHandler handler(DnsCounters counters) {
    return new QueryHandler(
        new QueryHandler.SharedContext(
            () -> table,
            () -> 0,
            () -> 0,
            DnsServerIdentity.NONE,
            Optional.empty(),
            null,
            null,
            counters));
  }

  /** Answers each message separately and returns the concatenated, length-prefixed responses. */
  private byte[] expectedOutput(byte[] stream) {
    QueryHandler referenceHandler = handler(new DnsCounters());
    QuerySource client = new QuerySource();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int offset = 0;
    while (offset + 2 <= stream.length) {
      int length = DnsWire.u16(stream, offset);
      if (length > MAX_QUERY_BYTES || offset + 2 + length > stream.length) {
        break;
      }
      byte[] query = Arrays.copyOfRange(stream, offset + 2, offset + 2 + length);
      if (!referenceHandler.handle(query, length, client, Transport.TCP)) {
        break;
      }
      ResponseBuffer response = referenceHandler.response();
      out.write(response.length() >>> 8);
      out.write(response.length());
      out.write(response.bytes(), 0, response.length());
      offset += 2 + length;
    }
    return out.toByteArray();
  }
}
