package dev.mpp.node;

import static dev.mpp.TextAssertions.assertNotContains;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;

/**
 * Attacks all ports of a node with a 192 MB heap at once, using idle connections, garbage and
 * HTTP/2 abuse. The node requires no certificates, so attackers get as far as possible. The HTTPS
 * port is attacked both without and after a TLS handshake.
 */
class HostileClientsIT extends LoopbackSitesTestBase {
  private static final String NODE_ADDRESS = "127.0.1.1";
  private static final long ATTACK_TIMEOUT_NANOS = 15_000_000_000L;
  private static final int IDLE_CONNECTIONS_PER_PORT = 300;
  private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);
  private static final int HEADERS = 1;
  private static final int RESET = 3;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int CONTINUATION = 9;

  /** Produces the data that a client sends until the node disconnects or the attack times out. */
  private interface Attack {
    /**
     * Returns the next chunk, or an empty array to end the attack.
     *
     * @param round the zero-based chunk number
     */
    byte[] bytes(int round);
  }

  private static final Map<String, Attack> ATTACKS = new LinkedHashMap<>();

  static {
    byte[] garbage = new byte[8192];
    new Random(7).nextBytes(garbage);
    byte[] letters = "a".repeat(8192).getBytes(US_ASCII);
    ATTACKS.put("garbage", round -> garbage);
    ATTACKS.put("a line without an end", round -> letters);
    ATTACKS.put(
        "headers without an end",
        round ->
            (round == 0 ? "GET /health HTTP/1.1\r\n" : "x" + round + ": y\r\n").getBytes(US_ASCII));
    byte[] requests = "GET /metrics HTTP/1.1\r\n\r\n".repeat(2_600).getBytes(US_ASCII);
    ATTACKS.put("thousands of requests whose answers nobody reads", round -> requests);
    ATTACKS.put(
        "a frame of 16 MB", round -> round == 0 ? withPreface(frame(0xffffff, 0, 0, 1)) : letters);
    ATTACKS.put(
        "continuations without an end",
        round ->
            round == 0
                ? withPreface(frame(0, HEADERS, 0, 1))
                : frame(letters.length, CONTINUATION, 0, 1, letters));
    ATTACKS.put(
        "empty continuations",
        round -> round == 0 ? withPreface(frame(0, HEADERS, 0, 1)) : frame(0, CONTINUATION, 0, 1));
    ATTACKS.put(
        "rapid reset",
        round ->
            round == 0
                ? withPreface()
                : concat(
                    openCallFrame(2 * round + 1), frame(4, RESET, 0, 2 * round + 1, new byte[4])));
    // The node refuses these calls individually.
    ATTACKS.put(
        "ten thousand open calls",
        round ->
            round == 0
                ? withPreface()
                : round < 10_000 ? openCallFrame(2 * round + 1) : new byte[0]);
    ATTACKS.put(
        "pings whose answers nobody reads",
        round -> round == 0 ? withPreface() : frame(8, PING, 0, 0, new byte[8]));
  }

  private static byte[] concat(byte[]... parts) {
    ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      buffer.writeBytes(part);
    }
    return buffer.toByteArray();
  }

  private static byte[] withPreface(byte[]... next) {
    return concat(PREFACE, frame(0, SETTINGS, 0, 0), concat(next));
  }

  /** Encodes an HTTP/2 frame (RFC 9113 section 4.1). */
  private static byte[] frame(int length, int type, int flags, int stream, byte... payload) {
    return ByteBuffer.allocate(9 + payload.length)
        .putInt(length << 8 | type)
        .put((byte) flags)
        .putInt(stream)
        .put(payload)
        .array();
  }

  /** Encodes an operator API call that the client leaves open. The headers follow RFC 7541. */
  private static byte[] openCallFrame(int stream) {
    byte[] path = "/mpp.v1.Operator/Watch".getBytes(US_ASCII);
    byte[] type = "application/grpc".getBytes(US_ASCII);
    byte[] headers =
        concat(
            new byte[] {(byte) 0x83, (byte) 0x86, 0x04, (byte) path.length},
            path,
            new byte[] {0x0f, 0x10, (byte) type.length},
            type);
    return frame(headers.length, HEADERS, 4, stream, headers);
  }

  /** Sends the start of the HTTP/2 preface one byte at a time. */
  private static void sendSlowly(int port) {
    var unused =
        attack(
            port,
            round -> {
              pause(200);
              return round < 20 ? new byte[] {PREFACE[round]} : new byte[0];
            });
  }

  /** Sleeps deliberately, because slowness is part of the attack. */
  private static void pause(int millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static int attack(int port, Attack attack) {
    return attack(port, s -> s, attack);
  }

  /** Prepares a new connection before the attack, for example by layering TLS on it. */
  private interface ConnectionSetup {
    Socket prepare(Socket connected) throws IOException;
  }

  /**
   * Runs an attack and returns the number of rounds until it finished or the node disconnected. The
   * number is negated on timeout.
   */
  private static int attack(int port, ConnectionSetup setup, Attack attack) {
    long deadlineNanos = System.nanoTime() + ATTACK_TIMEOUT_NANOS;
    int round = 0;
    try (Socket s = new Socket()) {
      s.connect(new InetSocketAddress(NODE_ADDRESS, port), 5_000);
      // Close the socket on timeout, so that a blocked write cannot hang forever.
      Thread watchdog =
          Thread.startVirtualThread(
              () -> {
                pause((int) (ATTACK_TIMEOUT_NANOS / 1_000_000));
                try {
                  s.close();
                } catch (IOException e) {
                  // Already closed.
                }
              });
      OutputStream out = setup.prepare(s).getOutputStream();
      while (System.nanoTime() - deadlineNanos < 0) {
        byte[] next = attack.bytes(round++);
        if (next.length == 0) {
          return round;
        }
        out.write(next);
      }
      watchdog.interrupt();
      return -round;
    } catch (IOException hungUp) {
      return System.nanoTime() - deadlineNanos < 0 ? round : -round;
    }
  }

  @Test
  void nodeStaysResponsiveUnderAttack() throws Exception {
    Map<String, Integer> ports = freePorts();
    int https = FreePorts.next();
    TestCertificates authority = new TestCertificates(dir.resolve("ca"), "demo");
    TlsFiles web = authority.issueSite("a");
    Path file =
        writeConfig(
            commonYaml("quorum")
                + "ports: "
                + yaml(ports)
                + "\nhttps: {port: %d, certificate: %s, key: %s}"
                    .formatted(https, web.certificate(), web.key())
                + """

                sites:
                  - {name: a, address: 127.0.1.1}
                  - {name: b, address: 127.0.2.1}
                  - {name: c, address: 127.0.3.1, witness: true}
                services:
                  - name: mysql.eraser.test
                    mysql: {user: mpp, password-file: secret}
                    sites:
                      - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:127.0.0.1:9"}
                      - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:127.0.0.2:9"}
                checkpoints:
                  - {site: a, probes: ["external:simple:127.0.0.1:quick"]}
                  - {site: b, probes: ["external:simple:127.0.0.1:quick"]}
                dns:
                  zone: eraser.test
                  name-servers: [{name: ns1.eraser.test, address: 127.0.1.1}]
                """);
    Process node = startNodeProcess("a", file);
    awaitCondition(Duration.ofSeconds(60), "it answers", () -> isResponsive(ports));

    ports.put("https", https);
    Map<String, ConnectionSetup> targets = new LinkedHashMap<>();
    ports.keySet().forEach(name -> targets.put(name, s -> s));
    SSLSocketFactory browser = browser(authority);
    targets.put("https, inside", s -> browser.createSocket(s, NODE_ADDRESS, https, true));
    // The first connection loads the TLS classes. Under attack, that would take longer than the
    // timeout.
    awaitCondition(Duration.ofSeconds(60), "a handshake", () -> completesHandshake(browser, https));
    Map<String, Integer> rounds = new java.util.concurrent.ConcurrentSkipListMap<>();
    List<Thread> clients = new ArrayList<>();
    List<Socket> held = new ArrayList<>();
    try {
      for (Map.Entry<String, Integer> port : ports.entrySet()) {
        for (int i = 0; i < IDLE_CONNECTIONS_PER_PORT; i++) {
          Socket s = new Socket();
          held.add(s);
          s.connect(new InetSocketAddress(NODE_ADDRESS, port.getValue()), 5_000);
        }
        clients.add(Thread.startVirtualThread(() -> sendSlowly(port.getValue())));
      }
      targets.forEach(
          (target, setup) -> {
            int port = ports.getOrDefault(target, https);
            clients.add(
                Thread.startVirtualThread(
                    () ->
                        ATTACKS.forEach(
                            (name, attack) ->
                                rounds.put(target + ": " + name, attack(port, setup, attack)))));
          });
      awaitCondition(Duration.ofSeconds(10), "it answers meanwhile", () -> isResponsive(ports));
      for (Thread client : clients) {
        client.join();
      }
      assertTrue(node.isAlive());
      long sockets = OpenSockets.of(node.pid()).all().size();
      assertTrue(sockets < ports.size() * 300L, () -> sockets + " sockets are open");
    } finally {
      for (Socket s : held) {
        s.close();
      }
    }
    System.out.println("rounds until the node hung up: " + rounds);
    awaitCondition(Duration.ofSeconds(10), "it answers afterwards", () -> isResponsive(ports));
    String log = readLog("a");
    assertNotContains(log, "OutOfMemory");
    assertTrue(log.length() < 100_000, () -> "who knocks fills the disk: " + log.length());
    assertEquals(targets.size() * ATTACKS.size(), rounds.size());
    rounds.forEach((name, n) -> assertTrue(n > 0, () -> name + " goes on: " + rounds));
  }

  private static SSLSocketFactory browser(TestCertificates authority) throws Exception {
    return authority
        .operatorTls("ann")
        .sslContext((presented, host, port) -> Optional.empty())
        .getSocketFactory();
  }

  private static boolean completesHandshake(SSLSocketFactory browser, int port) throws IOException {
    try (SSLSocket socket = (SSLSocket) browser.createSocket(NODE_ADDRESS, port)) {
      socket.setSoTimeout(30_000);
      return socket.getSession().isValid();
    }
  }

  private static boolean isResponsive(Map<String, Integer> ports) {
    try {
      var health =
          (HttpURLConnection)
              URI.create("http://" + NODE_ADDRESS + ":" + ports.get("http") + "/health")
                  .toURL()
                  .openConnection();
      health.setConnectTimeout(2_000);
      health.setReadTimeout(2_000);
      boolean httpResponds = health.getResponseCode() > 0;
      health.disconnect();
      return httpResponds
          && isDnsResponsive(ports.get("dns"))
          && isOperatorApiResponsive(ports.get("operator"));
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isOperatorApiResponsive(int port) {
    CliResult members = CliRunner.forNodes(NODE_ADDRESS + ":" + port).run("--timeout 3 node list");
    return members.exitCode() == 0 || members.combinedOutput().contains("site");
  }

  /** Queries the zone's SOA record over UDP. */
  private static boolean isDnsResponsive(int port) throws IOException {
    byte[] head = {0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0};
    byte[] query = concat(head, "\6eraser\4test".getBytes(US_ASCII), new byte[] {0, 0, 6, 0, 1});
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(1_000);
      socket.send(
          new DatagramPacket(query, query.length, new InetSocketAddress(NODE_ADDRESS, port)));
      DatagramPacket reply = new DatagramPacket(new byte[1500], 1500);
      socket.receive(reply);
      return reply.getData()[1] == 7;
    }
  }
}
