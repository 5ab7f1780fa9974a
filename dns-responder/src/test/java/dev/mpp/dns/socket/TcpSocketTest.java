package dev.mpp.dns.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.dns.Ask;
import dev.mpp.dns.DnsResponderConfig;
import dev.mpp.dns.Example;
import dev.mpp.dns.Loopback;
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

/** RFC 7766 on loopback. */
@Timeout(60)
class TcpSocketTest {
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final Duration SHORT = Duration.ofMillis(300);
  private static final int END = -1;

  private static byte[] framedQuery(int id) {
    return Loopback.framed(Ask.query("db.vip.example.", Type.A, id).toWire());
  }

  /** A connection from that address which has had an answer. */
  private static Socket asked(Loopback loopback, String from) throws IOException {
    Socket socket = new Socket();
    socket.bind(new InetSocketAddress(from, 0));
    assertTrue(answers(loopback.connect(socket), 1));
    return socket;
  }

  @Test
  void pipelinedQueriesAreAnsweredInOrder() throws IOException {
    int queries = 2000;
    try (Loopback loopback = new Loopback(Loopback.config(8, LONG, LONG));
        Socket socket = loopback.connect()) {
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      for (int id = 0; id < queries; id++) {
        all.writeBytes(framedQuery(id));
      }
      socket.getOutputStream().write(all.toByteArray());
      for (int id = 0; id < queries; id++) {
        Message response = Loopback.readFramed(socket);
        assertEquals(id, response.getHeader().getID());
        assertEquals(1, Ask.answers(response).size());
      }
    }
  }

  @Test
  void aQueryInPiecesIsAnsweredAndSoIsOneBeforeAHalfClose() throws IOException {
    try (Loopback loopback = new Loopback(Loopback.config(8, LONG, LONG));
        Socket socket = loopback.connect()) {
      socket.setTcpNoDelay(true);
      for (byte octet : framedQuery(77)) {
        socket.getOutputStream().write(octet);
      }
      assertEquals(77, Loopback.readFramed(socket).getHeader().getID());

      socket.getOutputStream().write(framedQuery(78));
      socket.shutdownOutput();
      assertEquals(78, Loopback.readFramed(socket).getHeader().getID());
      assertEquals(END, socket.getInputStream().read());
    }
  }

  /** One octet at a time never lets the connection look idle; the query's deadline still holds. */
  @Test
  void aSlowQueryIsCutOff() throws Exception {
    try (Loopback loopback = new Loopback(Loopback.config(8, LONG, SHORT));
        Socket socket = loopback.connect()) {
      long start = System.nanoTime();
      assertThrows(SocketException.class, () -> dripUntilClosed(socket.getOutputStream()));
      long elapsed = System.nanoTime() - start;
      assertTrue(elapsed >= SHORT.toNanos() - SHORT.toNanos() / 10, "after " + elapsed + " ns");
      assertEquals(1, loopback.events(Event.TCP_TIMED_OUT));
      assertEquals(0, loopback.counters().queries(Transport.TCP));
      Awaitility.await("connection gone").until(() -> loopback.responder.tcpConnections() == 0);
    }
  }

  /** The pause is the slowness under test: a query of 4000 octets at this pace takes minutes. */
  private static void dripUntilClosed(OutputStream out) throws Exception {
    out.write(new byte[] {0x0f, 0x00});
    for (int i = 0; i < 0x0eff; i++) {
      out.write(0);
      Thread.sleep(20);
    }
  }

  @Test
  void anIdleConnectionIsClosed() throws IOException {
    try (Loopback loopback = new Loopback(Loopback.config(8, SHORT, LONG));
        Socket socket = loopback.connect()) {
      assertTrue(answers(socket, 1));
      assertEquals(END, socket.getInputStream().read());
      assertEquals(1, loopback.events(Event.TCP_TIMED_OUT));
    }
  }

  /** The peer asks without end and never reads: the write is what hangs here. */
  @Test
  void aClientThatDoesNotReadIsCutOff() throws Exception {
    try (Loopback loopback = new Loopback(Loopback.config(8, LONG, SHORT));
        Socket socket = loopback.connect()) {
      byte[] query = framedQuery(1);
      assertThrows(
          SocketException.class,
          () -> {
            while (true) {
              socket.getOutputStream().write(query);
            }
          });
      Awaitility.await("timed out").until(() -> loopback.events(Event.TCP_TIMED_OUT) == 1);
    }
  }

  @Test
  void theCapEvictsTheOldest() throws Exception {
    try (Loopback loopback = new Loopback(Loopback.config(2, LONG, LONG));
        Socket first = asked(loopback, "127.0.0.1");
        Socket _ = asked(loopback, "127.0.0.1");
        Socket third = asked(loopback, "127.0.0.1")) {
      assertEquals(END, first.getInputStream().read());
      assertEquals(1, loopback.events(Event.TCP_EVICTED));
      assertEquals(2, loopback.responder.tcpConnections());
      assertTrue(answers(third, 9));
    }
  }

  /** They are never idle, and each answer renews their time. */
  @Test
  void theNetworkWithMostGivesWayWhateverItsConnectionsDo() throws Exception {
    try (Loopback loopback = new Loopback(Loopback.config(3, LONG, LONG));
        Socket resolver = asked(loopback, "127.0.2.1");
        Socket first = asked(loopback, "127.0.1.1");
        Socket second = asked(loopback, "127.0.1.2")) {
      byte[] query = framedQuery(1);
      for (Socket busy : List.of(first, second)) {
        busy.getOutputStream().write(Arrays.copyOf(query, query.length + 1));
        Loopback.readFramed(busy);
      }
      assertTrue(served(loopback));
      assertEquals(END, first.getInputStream().read());
      assertTrue(answers(resolver, 9));
    }
  }

  /** Each would keep a carrier thread: with all of them no server is polled or fenced. */
  @Test
  void connectionsThatAlwaysHaveInputTakeTurns() throws Exception {
    AtomicInteger answering = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    AnswerTable table = Example.table();
    Supplier<AnswerTable> slow =
        () -> {
          if (Thread.currentThread().isVirtual()) { // not the one that signs
            most.accumulateAndGet(answering.incrementAndGet(), Math::max);
            LockSupport.parkNanos(1_000_000);
            answering.decrementAndGet();
          }
          return table;
        };
    try (Loopback loopback = new Loopback(slow);
        Socket one = loopback.connect();
        Socket other = loopback.connect()) {
      for (int i = 0; i < 200; i++) {
        (i % 2 == 0 ? one : other).getOutputStream().write(framedQuery(i));
      }
      for (int i = 0; i < 200; i++) {
        assertEquals(i, Loopback.readFramed(i % 2 == 0 ? one : other).getHeader().getID());
      }
      assertEquals(1, most.get());
    }
  }

  /** Who has as many as a network may have makes room among his own, and no other network's. */
  @Test
  void aNetworkHasACapOfItsOwn() throws Exception {
    DnsResponderConfig config =
        Loopback.config("127.0.0.1").withTcp(new TcpLimits(8, 2, LONG, LONG));
    try (Loopback loopback = new Loopback(config);
        Socket other = asked(loopback, "127.0.1.1");
        Socket first = asked(loopback, "127.0.0.1");
        Socket second = asked(loopback, "127.0.0.1")) {
      assertTrue(served(loopback));
      assertTrue(answers(first, 3) != answers(second, 3), "one of its own is closed");
      assertEquals(1, loopback.events(Event.TCP_EVICTED));
      assertTrue(answers(other, 9));
    }
  }

  private static boolean answers(Socket socket, int id) {
    try {
      return Loopback.exchange(socket, Ask.query("db.vip.example.", Type.A, id)).getHeader().getID()
          == id;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean served(Loopback loopback) {
    try (Socket socket = loopback.connect()) {
      return answers(socket, 3);
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void whatIsNoQueryEndsTheConnectionAfterTheAnswersBefore() throws IOException {
    byte[] tooLong = {(byte) 0xff, (byte) 0xff};
    byte[] empty = {0, 0};
    byte[] response = framedQuery(5);
    response[4] |= (byte) 0x80;
    try (Loopback loopback = new Loopback(Loopback.config(8, LONG, LONG))) {
      for (byte[] bad : List.of(tooLong, empty, response)) {
        try (Socket socket = loopback.connect()) {
          ByteArrayOutputStream both = new ByteArrayOutputStream();
          both.writeBytes(framedQuery(4));
          both.writeBytes(bad);
          socket.getOutputStream().write(both.toByteArray());
          assertEquals(4, Loopback.readFramed(socket).getHeader().getID());
          assertEquals(END, socket.getInputStream().read());
        }
      }
      assertEquals(3, loopback.events(Event.TCP_PROTOCOL_ERROR));
    }
  }
}
