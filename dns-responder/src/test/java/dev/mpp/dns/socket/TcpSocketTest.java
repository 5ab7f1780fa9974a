package dev.mpp.dns.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.DnsQueryFixture;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.ExampleZones;
import dev.mpp.dns.LoopbackResponder;
import dev.mpp.dns.answer.DnsCounters.Event;
import dev.mpp.dns.answer.Transport;
import dev.mpp.dns.zone.AnswerTable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.xbill.DNS.Message;
import org.xbill.DNS.Type;

/** Tests DNS over TCP (RFC 7766) on loopback sockets. */
@Timeout(60)
class TcpSocketTest {
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);
  private static final int EOF = -1;

  private static byte[] framedQuery(int id) {
    return LoopbackResponder.withLengthPrefix(
        DnsQueryFixture.query("db.vip.example.", Type.A, id).toWire());
  }

  /** Connects from the given address, completes one query and returns the open socket. */
  private static Socket connectAndQuery(LoopbackResponder loopback, String sourceAddress)
      throws IOException {
    Socket socket = new Socket();
    socket.bind(new InetSocketAddress(sourceAddress, 0));
    assertTrue(isQueryAnswered(loopback.connect(socket), 1));
    return socket;
  }

  @Test
  void pipelinedQueriesAreAnsweredInOrder() throws IOException {
    int queries = 2000;
    try (LoopbackResponder loopback =
            new LoopbackResponder(LoopbackResponder.config(8, LONG_TIMEOUT, LONG_TIMEOUT));
        Socket socket = loopback.connect()) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      for (int id = 0; id < queries; id++) {
        all.writeBytes(framedQuery(id));
      }
      socket.getOutputStream().write(all.toByteArray());
      for (int id = 0; id < queries; id++) {
        Message response = LoopbackResponder.readFramed(socket);
        assertEquals(id, response.getHeader().getID());
        assertEquals(1, DnsQueryFixture.answers(response).size());
      }
    }
  }

  @Test
  void answersFragmentedQueryAndQueryBeforeHalfClose() throws IOException {
    try (LoopbackResponder loopback =
            new LoopbackResponder(LoopbackResponder.config(8, LONG_TIMEOUT, LONG_TIMEOUT));
        Socket socket = loopback.connect()) {
      socket.setTcpNoDelay(true);
      for (byte octet : framedQuery(77)) {
        socket.getOutputStream().write(octet);
      }
      assertEquals(77, LoopbackResponder.readFramed(socket).getHeader().getID());

      socket.getOutputStream().write(framedQuery(78));
      socket.shutdownOutput();
      assertEquals(78, LoopbackResponder.readFramed(socket).getHeader().getID());
      assertEquals(EOF, socket.getInputStream().read());
    }
  }

  /** Sending one byte at a time avoids the idle timeout, but the query deadline still applies. */
  @Test
  void timesOutSlowQuery() throws Exception {
    try (LoopbackResponder loopback =
            new LoopbackResponder(LoopbackResponder.config(8, LONG_TIMEOUT, SHORT_TIMEOUT));
        Socket socket = loopback.connect()) {
      long startNanos = System.nanoTime();
      assertThrows(SocketException.class, () -> dripUntilClosed(socket.getOutputStream()));
      long elapsedNanos = System.nanoTime() - startNanos;
      assertTrue(
          elapsedNanos >= SHORT_TIMEOUT.toNanos() - SHORT_TIMEOUT.toNanos() / 10,
          "after " + elapsedNanos + " ns");
      assertEquals(1, loopback.eventCount(Event.TCP_TIMED_OUT));
      assertEquals(0, loopback.counters().queries(Transport.TCP));
      Awaitility.await("connection gone").until(() -> loopback.responder.tcpConnections() == 0);
    }
  }

  /**
   * Writes one byte every 20 ms until the write fails. The sleep is the behaviour under test: at
   * this rate, the query of almost 4000 bytes takes over a minute.
   */
  private static void dripUntilClosed(OutputStream out) throws Exception {
    out.write(new byte[] {0x0f, 0x00});
    for (int i = 0; i < 0x0eff; i++) {
      out.write(0);
      Thread.sleep(20);
    }
  }

  @Test
  void anIdleConnectionIsClosed() throws IOException {
    try (LoopbackResponder loopback =
            new LoopbackResponder(
                LoopbackResponder.config(8, Duration.ofSeconds(3), LONG_TIMEOUT));
        Socket socket = loopback.connect()) {
      // The idle timeout leaves enough time to send the query on a busy machine.
      assertTrue(isQueryAnswered(socket, 1));
      assertEquals(EOF, socket.getInputStream().read());
      Awaitility.await().until(() -> loopback.eventCount(Event.TCP_TIMED_OUT) == 1);
    }
  }

  /** The client keeps sending queries without reading, so the responder blocks in a write. */
  @Test
  void disconnectsClientThatDoesNotRead() throws Exception {
    try (LoopbackResponder loopback =
            new LoopbackResponder(LoopbackResponder.config(8, LONG_TIMEOUT, SHORT_TIMEOUT));
        Socket socket = loopback.connect()) {
      byte[] query = framedQuery(1);
      assertThrows(
          SocketException.class,
          () -> {
            while (true) {
              socket.getOutputStream().write(query);
            }
          });
      Awaitility.await("timed out").until(() -> loopback.eventCount(Event.TCP_TIMED_OUT) == 1);
    }
  }

  @Test
  void evictsOldestConnectionAtLimit() throws Exception {
    try (LoopbackResponder loopback =
            new LoopbackResponder(LoopbackResponder.config(2, LONG_TIMEOUT, LONG_TIMEOUT));
        Socket first = connectAndQuery(loopback, "127.0.0.1");
        Socket _ = connectAndQuery(loopback, "127.0.0.1");
        Socket third = connectAndQuery(loopback, "127.0.0.1")) {
      assertEquals(EOF, first.getInputStream().read());
      assertEquals(1, loopback.eventCount(Event.TCP_EVICTED));
      assertEquals(2, loopback.responder.tcpConnections());
      assertTrue(isQueryAnswered(third, 9));
    }
  }

  /** Busy connections are never idle, and each answer renews their deadline. */
  @Test
  void evictsFromNetworkWithMostConnectionsEvenIfBusy() throws Exception {
    try (LoopbackResponder loopback =
            new LoopbackResponder(LoopbackResponder.config(3, LONG_TIMEOUT, LONG_TIMEOUT));
        Socket resolver = connectAndQuery(loopback, "127.0.2.1");
        Socket first = connectAndQuery(loopback, "127.0.1.1");
        Socket second = connectAndQuery(loopback, "127.0.1.2")) {
      byte[] query = framedQuery(1);
      for (Socket busy : List.of(first, second)) {
        busy.getOutputStream().write(Arrays.copyOf(query, query.length + 1));
        LoopbackResponder.readFramed(busy);
      }
      assertTrue(isNewConnectionServed(loopback));
      assertEquals(EOF, first.getInputStream().read());
      assertTrue(isQueryAnswered(resolver, 9));
    }
  }

  /**
   * Each busy connection would otherwise occupy a carrier thread. With all carriers occupied, no
   * server could be polled or fenced.
   */
  @Test
  void servesBusyConnectionsOneAtATime() throws Exception {
    AtomicInteger answering = new AtomicInteger();
    AtomicInteger maxConcurrent = new AtomicInteger();
    AnswerTable table = ExampleZones.table();
    Supplier<AnswerTable> slow =
        () -> {
          if (Thread.currentThread().isVirtual()) { // Excludes the signing thread.
            maxConcurrent.accumulateAndGet(answering.incrementAndGet(), Math::max);
            LockSupport.parkNanos(1_000_000);
            answering.decrementAndGet();
          }
          return table;
        };
    try (LoopbackResponder loopback = new LoopbackResponder(slow);
        Socket first = loopback.connect();
        Socket other = loopback.connect()) {
      for (int i = 0; i < 200; i++) {
        (i % 2 == 0 ? first : other).getOutputStream().write(framedQuery(i));
      }
      for (int i = 0; i < 200; i++) {
        assertEquals(
            i, LoopbackResponder.readFramed(i % 2 == 0 ? first : other).getHeader().getID());
      }
      assertEquals(1, maxConcurrent.get());
    }
  }

  /** A network at its limit loses one of its own connections; other networks are unaffected. */
  @Test
  void enforcesPerNetworkConnectionLimit() throws Exception {
    DnsResponderConfig config =
        LoopbackResponder.config("127.0.0.1")
            .withTcp(new TcpLimits(8, 2, LONG_TIMEOUT, LONG_TIMEOUT));
    try (LoopbackResponder loopback = new LoopbackResponder(config);
        Socket other = connectAndQuery(loopback, "127.0.1.1");
        Socket first = connectAndQuery(loopback, "127.0.0.1");
        Socket second = connectAndQuery(loopback, "127.0.0.1")) {
      assertTrue(isNewConnectionServed(loopback));
      assertTrue(
          isQueryAnswered(first, 3) != isQueryAnswered(second, 3), "one of its own is closed");
      assertEquals(1, loopback.eventCount(Event.TCP_EVICTED));
      assertTrue(isQueryAnswered(other, 9));
    }
  }

  private static boolean isQueryAnswered(Socket socket, int id) {
    try {
      return LoopbackResponder.exchange(
                  socket, DnsQueryFixture.query("db.vip.example.", Type.A, id))
              .getHeader()
              .getID()
          == id;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isNewConnectionServed(LoopbackResponder loopback) {
    try (Socket socket = loopback.connect()) {
      return isQueryAnswered(socket, 3);
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void closesOnInvalidMessageAfterAnsweringEarlierQueries() throws IOException {
    byte[] tooLong = {(byte) 0xff, (byte) 0xff};
    byte[] empty = {0, 0};
    byte[] response = framedQuery(5);
    response[4] |= (byte) 0x80;
    try (LoopbackResponder loopback =
        new LoopbackResponder(LoopbackResponder.config(8, LONG_TIMEOUT, LONG_TIMEOUT))) {
      for (byte[] bad : List.of(tooLong, empty, response)) {
        try (Socket socket = loopback.connect()) {
          ByteArrayOutputStream both = new ByteArrayOutputStream();
          both.writeBytes(framedQuery(4));
          both.writeBytes(bad);
          socket.getOutputStream().write(both.toByteArray());
          assertEquals(4, LoopbackResponder.readFramed(socket).getHeader().getID());
          assertEquals(EOF, socket.getInputStream().read());
        }
      }
      assertEquals(3, loopback.eventCount(Event.TCP_PROTOCOL_ERROR));
    }
  }
}
