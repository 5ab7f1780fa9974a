package dev.mpp.node;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.PeerExchangeGrpc;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.junit.jupiter.api.Test;

/**
 * Floods the ACTIVE site's gRPC ports with maximum-size messages that are never completed, on more
 * calls and connections than allowed. The clients use the certificates of all other sites and of an
 * operator; the standby instance port is not covered. The node has a 192 MB heap and must survive
 * and keep its role. Use {@code -Dmpp.flood=60} to run for a minute.
 */
class LargestMessagesIT extends LoopbackSitesTestBase {
  /** Longer than a lease. */
  private static final Duration FLOOD_DURATION =
      Duration.ofSeconds(Integer.getInteger("mpp.flood", 15));

  private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
  private static final String NODE_ADDRESS = "127.0.1.1";

  private final Map<String, Integer> terminationCounts = new ConcurrentSkipListMap<>();
  private final LongAdder sentBytes = new LongAdder();
  private final List<Thread> clients = new ArrayList<>();

  /** Starts one client per connection. Each reconnects when it is disconnected. */
  private void startFloodClients(
      SiteTls credentials, int connections, int port, String method, int calls, int messageBytes) {
    for (int i = 0; i < connections; i++) {
      clients.add(
          Thread.startVirtualThread(
              () -> {
                while (!Thread.currentThread().isInterrupted()) {
                  try (SSLSocket socket =
                      (SSLSocket)
                          credentials
                              .sslContext((presented, host, peerPort) -> Optional.empty())
                              .getSocketFactory()
                              .createSocket(NODE_ADDRESS, port)) {
                    SSLParameters parameters = socket.getSSLParameters();
                    parameters.setApplicationProtocols(new String[] {"h2"});
                    socket.setSSLParameters(parameters);
                    new IncompleteMessageClient(socket, method, calls, messageBytes).run();
                  } catch (IOException e) {
                    terminationCounts.merge(method + " " + e.getMessage(), 1, Integer::sum);
                  }
                }
              }));
    }
  }

  /** An HTTP/2 client (RFC 9113) that sends all but the last byte of a message on each call. */
  private final class IncompleteMessageClient {
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int WINDOW_UPDATE = 8;
    private static final int MAX_FRAME_BYTES = 16_384;

    private final SSLSocket socket;
    private final DataInputStream in;
    private final OutputStream out;

    /** Flow-control windows in bytes: the connection's at index 0, followed by each call's. */
    private final long[] window;

    private final long[] remainingBytes;
    private final int messageBytes;

    IncompleteMessageClient(SSLSocket socket, String method, int calls, int messageBytes)
        throws IOException {
      this.socket = socket;
      this.messageBytes = messageBytes;
      this.window = new long[calls + 1];
      this.remainingBytes = new long[calls + 1];
      Arrays.fill(window, 65_535);
      Arrays.fill(remainingBytes, messageBytes - 1);
      out = socket.getOutputStream();
      in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
      send(SETTINGS, 0, 0, new byte[0]);
      byte[] headers = headers(method);
      for (int call = 1; call <= calls; call++) {
        send(HEADERS, 4, call, headers);
      }
    }

    private static byte[] headers(String method) {
      ByteArrayOutputStream h = new ByteArrayOutputStream();
      // POST, https, and a literal path
      h.writeBytes(new byte[] {(byte) 0x83, (byte) 0x87, 4});
      for (String text :
          List.of(
              "/" + method,
              ":authority",
              "x",
              "content-type",
              "application/grpc",
              "te",
              "trailers")) {
        if (text.startsWith(":") || text.equals("content-type") || text.equals("te")) {
          h.write(0); // literal header with a new name, not indexed
        }
        h.write(text.length());
        h.writeBytes(text.getBytes(US_ASCII));
      }
      return h.toByteArray();
    }

    private synchronized void send(int type, int flags, int call, byte[] payload)
        throws IOException {
      out.write(
          ByteBuffer.allocate(9 + payload.length)
              .putInt(payload.length << 8 | type)
              .put((byte) flags)
              .putInt(call == 0 ? 0 : 2 * call - 1)
              .put(payload)
              .array());
    }

    void run() throws IOException {
      while (!Thread.currentThread().isInterrupted()) {
        while (in.available() > 0 || !sendWithinWindows()) {
          readFrame();
        }
      }
    }

    /**
     * Sends one frame on each call whose window allows it, and returns whether anything was sent.
     */
    private boolean sendWithinWindows() throws IOException {
      boolean sentAny = false;
      for (int call = 1; call < remainingBytes.length; call++) {
        int n =
            (int)
                Math.min(
                    Math.min(MAX_FRAME_BYTES, remainingBytes[call] + 5),
                    Math.min(window[0], window[call]));
        if (n > 5 && remainingBytes[call] > 0) {
          ByteBuffer part = ByteBuffer.allocate(n);
          if (remainingBytes[call] == messageBytes - 1) {
            part.putInt(1, messageBytes); // gRPC prefix: uncompressed flag and message length
            remainingBytes[call] += 5;
          }
          send(DATA, 0, call, part.array());
          remainingBytes[call] -= n;
          window[0] -= n;
          window[call] -= n;
          sentBytes.add(n);
          sentAny = true;
        }
      }
      return sentAny;
    }

    private void readFrame() throws IOException {
      int head = in.readInt();
      boolean isAck = in.readByte() != 0;
      int call = (in.readInt() + 1) / 2;
      ByteBuffer payload = ByteBuffer.wrap(in.readNBytes(head >>> 8));
      switch (head & 0xff) {
        case SETTINGS -> {
          if (!isAck) {
            while (payload.hasRemaining()) {
              boolean initial = payload.getShort() == 4;
              int value = payload.getInt();
              for (int i = 1; initial && i < window.length; i++) {
                window[i] += value - 65_535;
              }
            }
            send(SETTINGS, 1, 0, new byte[0]);
          }
        }
        case PING -> {
          if (!isAck) {
            send(PING, 1, 0, payload.array());
          }
        }
        case WINDOW_UPDATE -> window[call] += payload.getInt();
        case RESET -> {
          terminationCounts.merge("reset " + payload.getInt(), 1, Integer::sum);
          window[call] = Long.MIN_VALUE / 2;
        }
        default -> {}
      }
    }
  }

  @Test
  void activeSiteKeepsRoleDuringFlood() throws Exception {
    TestCertificates ca = new TestCertificates(dir.resolve("ca"), "demo");
    for (String site : List.of("a", "b", "w")) {
      TlsFiles files = ca.issueSite(site);
      Files.copy(files.certificate(), dir.resolve(site + ".crt"));
      Files.copy(files.key(), dir.resolve(site + ".key"), StandardCopyOption.COPY_ATTRIBUTES);
    }
    Map<String, Integer> ports = freePorts();
    Path file =
        writeConfig(
            commonYaml("quorum")
                + "ports: "
                + yaml(ports)
                + "\ntls: {certificate: '{site}.crt', key: '{site}.key', ca: %s}"
                    .formatted(ca.issueSite("a").ca())
                + """

                sites:
                  - {name: a, address: 127.0.1.1}
                  - {name: b, address: 127.0.2.1, witness: true}
                  - {name: w, address: 127.0.3.1, witness: true}
                services:
                  - name: mysql.eraser.test
                    replication: circular
                    rpo: availability
                    semi-sync: false
                    mysql: {user: mpp, password-file: secret}
                    sites:
                      - {site: a, addresses: servers, pool: "name:pa;primary:127.0.1.1:1;secondary:127.0.1.1:2"}
                checkpoints:
                  - {site: a, probes: ["external:simple:127.0.0.1:quick"]}
                """);
    Process a = startNodeProcess(InMemoryServersNode.class, "a", file);
    resources.add(InMemoryServersNode.start(file, "w", violations::add, () -> {}));
    resources.add(InMemoryServersNode.start(file, "b", violations::add, () -> {}));
    awaitCondition(START_TIMEOUT, "a is ACTIVE", () -> countPromotions() == 1);

    String exchange = PeerExchangeGrpc.getExchangeMethod().getFullMethodName();
    String raft = RaftClientProtocolServiceGrpc.getUnorderedMethod().getFullMethodName();
    String operator = OperatorGrpc.getPreviewMethod().getFullMethodName();
    // Each site already uses two of the eight connections allowed per certificate.
    for (String site : List.of("b", "w")) {
      startFloodClients(ca.siteTls(site), 6, ports.get("exchange"), exchange, 2, 4 << 20);
      startFloodClients(ca.siteTls(site), 6, ports.get("lease-store"), raft, 80, 320 << 10);
    }
    startFloodClients(ca.operatorTls("ann"), 8, ports.get("operator"), operator, 16, 1 << 20);

    long deadlineNanos = System.nanoTime() + FLOOD_DURATION.toNanos();
    while (System.nanoTime() - deadlineNanos < 0) {
      assertTrue(a.isAlive(), () -> "it ended: " + terminationCounts);
      Thread.sleep(200); // the duration of the flood is part of the test
    }
    clients.forEach(Thread::interrupt);
    System.out.println(
        sentBytes.sum() / 1_000_000 + " MB sent; ended meanwhile: " + terminationCounts);
    String log = readLog("a");
    assertFalse(log.contains("OutOfMemory") || log.contains("Cannot reserve"), log);
    assertEquals(1, countPromotions(), () -> "it lost its role: " + log);
  }

  private int countPromotions() throws IOException {
    return readLog("a").split("^writable$|\nwritable\n", -1).length - 1;
  }
}
