package dev.mpp.checkpoints;

import static dev.mpp.checkpoints.HostileServer.neverResponds;
import static dev.mpp.checkpoints.HostileServer.repeats;
import static dev.mpp.checkpoints.HostileServer.replies;
import static dev.mpp.checkpoints.HostileServer.sends;
import static dev.mpp.checkpoints.ProbeTestSupport.LONG_TIMEOUT;
import static dev.mpp.checkpoints.ProbeTestSupport.SHORT_TIMEOUT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.core.reachability.HttpStatusRange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the TCP and HTTP probes, including their time and size limits against misbehaving targets.
 */
@ExtendWith(ProbeLeakDetector.class)
class ProbeTest {
  private static CheckpointSpec spec(
      String method, String host, int port, String path, String expectedStatus) {
    return ProbeTestSupport.spec(
        LONG_TIMEOUT,
        method,
        host,
        port,
        p -> p.withHttp(new CheckpointProfile.Http(path, HttpStatusRange.parse(expectedStatus))));
  }

  private static CheckpointProbeResult runProbe(CheckpointSpec spec) throws InterruptedException {
    return runWithinTimeout(ProbeFactory.platform().create(spec));
  }

  private static CheckpointProbeResult runWithinTimeout(Probe probe) throws InterruptedException {
    return ProbeTestSupport.runProbe(LONG_TIMEOUT, probe);
  }

  private static CheckpointProbeResult runHttpProbe(
      HostileServer.Behaviour behaviour, String expectedStatus)
      throws IOException, InterruptedException {
    try (HostileServer server = new HostileServer(behaviour)) {
      return runProbe(spec("http", "127.0.0.1", server.port(), "/", expectedStatus));
    }
  }

  @Test
  void simpleProbeSucceedsOnListeningPort() throws Exception {
    assertTrue(ProbeTestSupport.runProbe(LONG_TIMEOUT, "simple", neverResponds()).ok());
  }

  @ParameterizedTest
  @ValueSource(strings = {"simple", "http", "https"})
  void reportsClosedPortAsRefused(String method) throws Exception {
    CheckpointProbeResult result =
        ProbeTestSupport.runProbe(LONG_TIMEOUT, method, ProbeTestSupport.closedTcpPort());
    assertFalse(result.ok());
    assertTrue(result.message().contains("refused"), result.message());
  }

  @Test
  void timesOutWhenBacklogIsFull() throws Exception {
    List<Socket> clients = new ArrayList<>();
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      fillBacklog(listener, clients);
      CheckpointProbeResult result =
          ProbeTestSupport.runProbe(SHORT_TIMEOUT, "simple", listener.getLocalPort());
      ProbeTestSupport.assertTimedOut(result.message());
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
  }

  /**
   * Connects to a listener that never accepts until its backlog is full, adding the sockets to
   * {@code clients}.
   */
  private static void fillBacklog(ServerSocket listener, List<Socket> clients) throws IOException {
    try {
      while (clients.size() < 16) {
        Socket client = new Socket();
        clients.add(client);
        client.connect(listener.getLocalSocketAddress(), 100);
      }
    } catch (SocketTimeoutException filled) {
      return;
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HTTP/1.1 200 OK\\r\\nContent-Length: 2\\r\\n\\r\\nok                      | 200     | HTTP 200
          HTTP/1.0 200 OK\\r\\n\\r\\nbody until the end                              | 2xx     | HTTP 200
          HTTP/1.1 204 No Content\\r\\n\\r\\n                                        | 204     | HTTP 204
          HTTP/1.1 100 Continue\\r\\n\\r\\nHTTP/1.1 200 OK\\r\\nContent-Length: 0\\r\\n\\r\\n | 200 | HTTP 200
          HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\n3\\r\\nabc\\r\\n0\\r\\n\\r\\n | 200 | HTTP 200
          HTTP/1.1 302 Found\\r\\nLocation: /\\r\\nContent-Length: 0\\r\\n\\r\\n     | 200-399 | HTTP 302
          """)
  void acceptsValidHttpResponses(String reply, String expectedStatus, String message)
      throws Exception {
    CheckpointProbeResult result = runHttpProbe(replies(unescapeLineBreaks(reply)), expectedStatus);
    assertTrue(result.ok(), result.message());
    assertEquals(message, result.message());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HTTP/1.1 503 Service Unavailable\\r\\nContent-Length: 0\\r\\n\\r\\n | HTTP 503, expected 200
          HTTP/1.1 200 OK\\r\\nContent-Length: 20\\r\\n\\r\\nshort          | the connection was closed 15 bytes early
          HTTP/1.1 200 OK\\r\\nContent-Length: many\\r\\n\\r\\n             | content-length "many" is not a number
          HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\nzz\\r\\n | chunk size "zz" is not a number
          HTTP/1.1 200 OK\\r\\nContent-Le                                  | the connection was closed in the middle of the response
          SSH-2.0-OpenSSH_9.9\\r\\n                                        | not an HTTP response: SSH-2.0-OpenSSH_9.9
          HTTP/1.1 302 Found\\r\\nLocation: /\\r\\nContent-Length: 0\\r\\n\\r\\n | HTTP 302, expected 200
          """)
  void rejectsMalformedOrUnexpectedHttpResponses(String reply, String message) throws Exception {
    CheckpointProbeResult result = runHttpProbe(replies(unescapeLineBreaks(reply)), "200");
    assertFalse(result.ok());
    assertEquals(message, result.message());
  }

  private static String unescapeLineBreaks(String text) {
    return text.strip().replace("\\r", "\r").replace("\\n", "\n");
  }

  @Test
  void doesNotFollowRedirects() throws Exception {
    try (HostileServer server =
        new HostileServer(
            replies("HTTP/1.1 302 Found\r\nLocation: /\r\nContent-Length: 0\r\n\r\n"))) {
      assertTrue(runProbe(spec("http", "127.0.0.1", server.port(), "/", "3xx")).ok());
      assertEquals(1, server.acceptedConnectionCount());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void timesOutWithoutResponse(String method) throws Exception {
    ProbeTestSupport.assertTimedOut(
        ProbeTestSupport.runProbe(SHORT_TIMEOUT, method, neverResponds()).message());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "HTTP/1.1 200 OK\\r\\nX-Slow: ",
        "HTTP/1.1 200 OK\\r\\nContent-Length: 1000\\r\\n\\r\\n",
        "HTTP/1.1 200 OK\\r\\n\\r\\n",
        "HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\n"
      })
  void timesOutOnSlowResponse(String head) throws Exception {
    ProbeTestSupport.assertTimedOut(
        ProbeTestSupport.runProbe(
                SHORT_TIMEOUT, "http", HostileServer.drips(unescapeLineBreaks(head), 50))
            .message());
    // The interval between bytes exceeds the timeout, so the read itself must time out.
    ProbeTestSupport.assertTimedOut(
        ProbeTestSupport.runProbe(
                SHORT_TIMEOUT, "http", HostileServer.drips(unescapeLineBreaks(head), 1000))
            .message());
  }

  @Test
  void timesOutOnSlowTlsHandshake() throws Exception {
    // Send the header of a 16 KiB handshake record, then single bytes, so that no individual read
    // times out.
    HostileServer.Behaviour drips =
        sends(new byte[] {0x16, 3, 3, 0x40, 0}).then(repeats(20, (byte) 0));
    CheckpointProbeResult result = ProbeTestSupport.runProbe(SHORT_TIMEOUT, "https", drips);
    assertFalse(result.ok());
    ProbeTestSupport.assertTimedOut(result.message());
  }

  @Test
  void stopsReadingLargeBody() throws Exception {
    AtomicInteger sent = new AtomicInteger();
    HostileServer.Behaviour flood =
        socket -> {
          replies("HTTP/1.1 200 OK\r\nContent-Length: 10485760\r\n\r\n").serve(socket);
          for (int i = 0; i < 160; i++) {
            socket.getOutputStream().write(new byte[65_536]);
            sent.incrementAndGet();
          }
        };
    assertTrue(runHttpProbe(flood, "200").ok());
    assertTrue(sent.get() < 160, "all of it was read");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/1.1 200 OK\\r\\n\\r\\n",
        "HTTP/1.1 200 OK\\r\\nContent-Length: 999999999999\\r\\n\\r\\n",
        "HTTP/1.1 200 OK\\r\\nTransfer-Encoding: chunked\\r\\n\\r\\n7fffffff\\r\\n"
      })
  void stopsReadingEndlessBody(String head) throws Exception {
    assertTrue(
        runHttpProbe(replies(unescapeLineBreaks(head)).then(repeats(0, new byte[65_536])), "200")
            .ok());
  }

  @Test
  void rejectsOverlongLine() throws Exception {
    byte[] chunk = "HTTP/1.1 200 OK".repeat(100).getBytes(US_ASCII);
    assertEquals(
        "a line is longer than 8192 bytes",
        runHttpProbe(replies("").then(repeats(0, chunk)), "200").message());
  }

  @Test
  void failsOnPlaintextWhenTlsIsRequired() throws Exception {
    assertFalse(
        ProbeTestSupport.runProbe(LONG_TIMEOUT, "https", sends("HTTP/1.1 400 Bad Request\r\n\r\n"))
            .ok());
  }

  @Test
  void rejectsTooManyHeaders() throws Exception {
    byte[] chunk = "X: y\r\n".repeat(100).getBytes(US_ASCII);
    HostileServer.Behaviour flood = replies("HTTP/1.1 200 OK\r\n").then(repeats(0, chunk));
    assertEquals("more than 200 header lines", runHttpProbe(flood, "200").message());
  }

  @Test
  void timesOutAndSharesLookupWhenDnsHangs() throws Exception {
    CountDownLatch stuck = new CountDownLatch(1);
    AtomicInteger lookups = new AtomicInteger();
    ProbeFactory probes =
        ProbeTestSupport.probeFactory(
            host -> {
              lookups.incrementAndGet();
              try {
                stuck.await();
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
              throw new UnknownHostException(host);
            });

    CheckpointSpec spec =
        ProbeTestSupport.spec(SHORT_TIMEOUT, "simple", "never.example", 80, p -> p);
    for (int i = 0; i < 2; i++) {
      ProbeTestSupport.assertTimedOut(
          "no answer from DNS for never\\.example",
          ProbeTestSupport.runProbe(SHORT_TIMEOUT, probes.create(spec)).message());
    }
    Awaitility.await("the lookup starts").until(() -> lookups.get() > 0);
    assertEquals(1, lookups.get());
    stuck.countDown();
  }

  @Test
  void reportsUnknownHost() throws Exception {
    ProbeFactory probes =
        ProbeTestSupport.probeFactory(
            host -> {
              throw new UnknownHostException(host + " is unknown");
            });

    assertEquals(
        "cannot resolve no.example: no.example is unknown",
        runWithinTimeout(probes.create(spec("http", "no.example", 80, "/", "200"))).message());
  }

  @ParameterizedTest
  @ValueSource(strings = {"simple", "http"})
  void fallsBackToSecondAddress(String method) throws Exception {
    try (HostileServer server =
        new HostileServer(replies("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"))) {
      ProbeFactory probes =
          ProbeTestSupport.probeFactory(
              host ->
                  new InetAddress[] {
                    InetAddress.ofLiteral("127.0.0.9"), InetAddress.ofLiteral("127.0.0.1")
                  });

      CheckpointProbeResult result =
          runWithinTimeout(probes.create(spec(method, "two.example", server.port(), "/", "200")));
      assertTrue(result.ok(), result.message());
    }
  }

  @Test
  void timesOutUninterruptibleExchange() throws Exception {
    CompletableFuture<String> late = new CompletableFuture<>();
    // Ignores interrupts.
    Probe uninterruptibleProbe =
        () -> ProbeAttempt.runWithWatchdog(SHORT_TIMEOUT, attempt -> late.join());
    assertEquals(
        ProbeTestSupport.WATCHDOG_MESSAGE,
        ProbeTestSupport.runProbe(SHORT_TIMEOUT, uninterruptibleProbe).message());
    late.complete("late");
  }

  /** Text sent by a target ends up in terminals and logs. */
  @Test
  void sanitizesMessagesToOnePrintableLine() throws Exception {

    CheckpointProbeResult failed =
        ProbeAttempt.runWithWatchdog(
            LONG_TIMEOUT,
            attempt -> {
              throw new IOException("red \u001b[31m\nline\u202e" + "x".repeat(1000));
            });
    assertTrue(failed.message().startsWith("red  [31m line xxx"), failed.message());
    assertTrue(failed.message().length() <= 300, failed.message());
    assertEquals("a b", ProbeAttempt.runWithWatchdog(LONG_TIMEOUT, attempt -> "a\r\nb").message());
    CheckpointProbeResult blank =
        ProbeAttempt.runWithWatchdog(
            LONG_TIMEOUT,
            attempt -> {
              throw new IOException("\u0007");
            });
    assertEquals("IOException", blank.message());
  }

  @Test
  void abortsWhenInterrupted() throws Exception {
    try (HostileServer server = new HostileServer(neverResponds())) {
      Probe probe =
          ProbeFactory.platform().create(spec("http", "127.0.0.1", server.port(), "/", "200"));
      Thread.currentThread().interrupt();
      assertThrows(InterruptedException.class, probe::run);
    }
  }

  @Test
  void sendsMinimalHttpRequest() throws Exception {
    StringBuilder request = new StringBuilder();
    HostileServer.Behaviour recordRequest =
        socket -> {
          int c;
          while (request.indexOf("\r\n\r\n") < 0 && (c = socket.getInputStream().read()) >= 0) {
            request.append((char) c);
          }
          socket.getOutputStream().write("HTTP/1.1 204 No\r\n\r\n".getBytes(US_ASCII));
        };
    try (HostileServer server = new HostileServer(recordRequest)) {
      assertTrue(runProbe(spec("http", "127.0.0.1", server.port(), "/health?x=1", "204")).ok());
      assertEquals(
          "GET /health?x=1 HTTP/1.1\r\nHost: 127.0.0.1:"
              + server.port()
              + "\r\nUser-Agent: mpp-checkpoint\r\nAccept: */*\r\nConnection: close\r\n\r\n",
          request.toString());
    }
  }
}
