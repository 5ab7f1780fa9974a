package dev.mpp.node.publish;

import static dev.mpp.TextAssertions.assertContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.CloseableStack;
import dev.mpp.node.FreePorts;
import dev.mpp.testsupport.RoutingPrograms;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests routing and holds on a real HAProxy. Each backend server greets a client with its own
 * address.
 */
final class HaproxyPublisherIT {
  private static final int MAXCONN = 37;

  @TempDir private Path directory;
  private final CloseableStack resources = new CloseableStack();

  private final int adminPort = FreePorts.next();
  private final int clientPort = FreePorts.next();
  private final String keys =
      "kind: haproxy, frontend: clients, backend: db-1.writes, address: '127.0.0.1:"
          + adminPort
          + "'";
  private String extraSection = "";
  private String first;
  private String second;
  private PublishingNode coordinator;
  private PublishingNode peer;

  @AfterEach
  void stop() throws Exception {
    resources.close();
  }

  @BeforeEach
  void createServersAndNodes() throws Exception {
    first = startBackendServer();
    second = startBackendServer();
    coordinator = new PublishingNode(directory, "site1", keys).route(7, 1, first);
    peer = new PublishingNode(directory, "site2", keys).route(7, 1, first);
  }

  private String startBackendServer() throws IOException {
    var listener = resources.add(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    String address = "127.0.0.1:" + listener.getLocalPort();
    Thread.startVirtualThread(() -> serve(listener, address));
    return address;
  }

  private static void serve(ServerSocket listener, String greeting) {
    try (Socket client = listener.accept()) {
      Thread.startVirtualThread(() -> serve(listener, greeting));
      client.getOutputStream().write((greeting + "\n").getBytes(UTF_8));
      client.getInputStream().readAllBytes();
    } catch (IOException e) {
      // The test or HAProxy has closed the socket.
    }
  }

  private TargetProcess start() throws IOException {
    return start(RoutingPrograms.haproxy3(), "level admin", "no-check");
  }

  private TargetProcess start(Path program, String socketOptions, String check) throws IOException {
    Files.writeString(
        directory.resolve("haproxy.cfg"),
        """
        global
          nbthread 2
          maxconn 100
          stats socket %s/admin.sock level admin
          stats socket 127.0.0.1:%d %s
        defaults
          timeout connect 30s
          timeout client 5m
          timeout server 5m
        frontend clients
          bind 127.0.0.1:%d
          maxconn %d
          default_backend db-1.writes
        backend db-1.writes
          default-server %s
          server first %s
          server second %s
        %s
        """
            .formatted(
                directory,
                adminPort,
                socketOptions,
                clientPort,
                MAXCONN,
                check,
                first,
                second,
                extraSection));
    var haproxy =
        resources.add(new TargetProcess(directory, adminPort, program, "-db -f haproxy.cfg"));
    runCommand("show info"); // Returns once all listeners are bound.
    return haproxy;
  }

  private String runCommand(String command) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", adminPort)) {
      socket.getOutputStream().write((command + "\n").getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private int readMaxconn() throws IOException {
    return Integer.parseInt(
        runCommand("show stat clients 1 -1").lines().toList().get(1).split(",", -1)[6]);
  }

  private BufferedReader connect() throws IOException {
    Socket socket = resources.add(new Socket("127.0.0.1", clientPort));
    socket.setSoTimeout(30_000);
    return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
  }

  private void assertRoutesTo(String server) throws IOException {
    for (int i = 0; i < 4; i++) {
      try (BufferedReader client = connect()) {
        assertEquals(server, client.readLine());
      }
    }
  }

  @Test
  void followsFailoverClosesOldSessionsAndIgnoresStaleNode() throws Exception {
    start();
    coordinator.confirm();
    BufferedReader session = connect();
    assertEquals(first, session.readLine());
    peer.route(8, 1, second).confirm();
    assertNull(session.readLine());
    coordinator.recheck();
    assertRoutesTo(second);
    coordinator.startDrain("stale").run();
    assertEquals(MAXCONN, readMaxconn());
  }

  @Test
  void doesNotStrandClientThatIsConnectingToCrashedServer() throws Exception {
    first = "127.0.0.1:" + FreePorts.next();
    start();
    coordinator.route(7, 1, first).confirm();
    BufferedReader client = connect();
    await().until(() -> runCommand("show sess").contains("srv=first"));

    peer.route(8, 1, second).confirm();

    assertNull(client.readLine(), "HAProxy closes the connection after its last retry");
  }

  @Test
  void repairsRoutingAfterRestartAndAfterDelayedUpdate() throws Exception {
    TargetProcess haproxy = start();
    var delayed = coordinator.prepareDelayedUpdate(7, first);
    peer.route(8, 1, second).confirm();
    delayed.call();
    peer.confirm();
    assertRoutesTo(second);
    haproxy.close();
    start();
    peer.confirm();
    assertRoutesTo(second);
  }

  @Test
  void balancesAcrossSeveralWriters() throws Exception {
    start();
    coordinator.confirm();
    coordinator.route(7, 2, first, second).confirm();
    Set<String> reached = new HashSet<>();
    for (int i = 0; i < 6; i++) {
      reached.add(connect().readLine());
    }
    assertEquals(Set.of(first, second), reached);
  }

  @Test
  void waitsForOpenSessionAndReleasesHeldClientToNewServer() throws Exception {
    start();
    coordinator.confirm();
    BufferedReader open = connect();
    assertEquals(first, open.readLine());
    coordinator.startDrain("h1").run();
    peer.startDrain("h1").run();
    BufferedReader held = connect();
    assertEquals(Set.of(), coordinator.acknowledged);
    open.close();
    await().until(() -> runCommand("show stat clients 1 -1").contains("FRONTEND,,,0,"));
    coordinator.run();
    assertEquals(Set.of("h1"), coordinator.acknowledged);

    peer.route(8, 1, second).confirm();
    assertEquals(second, held.readLine());
    assertEquals(MAXCONN, readMaxconn());
  }

  @Test
  void nodeUnawareOfDrainKeepsHoldUntilItExpires() throws Exception {
    start();
    coordinator.startDrain("h1").run();
    peer.run();
    peer.advance(PublishingNode.HOLD_DURATION.minusSeconds(1)).run();
    assertEquals(0, readMaxconn());
    peer.recheck();
    assertEquals(MAXCONN, readMaxconn());
  }

  @Test
  void failoverReleasesUnknownHoldAtOnce() throws Exception {
    start();
    coordinator.startDrain("h1").run();
    BufferedReader held = connect();
    peer.route(8, 1, second).run();
    assertEquals(second, held.readLine());
  }

  @Test
  void survivorRestoresRuntimeMaxconnAndSlowNodeDoesNotHoldAgain() throws Exception {
    start();
    runCommand("set maxconn frontend clients 21");
    coordinator.startDrain("h1").run();
    assertEquals(0, readMaxconn());
    peer.startDrain("h1").loseContact().run();
    assertEquals(21, readMaxconn());
    new PublishingNode(directory, "witness", keys).route(7, 1, first).startDrain("h1").run();
    assertEquals(21, readMaxconn());
  }

  @Test
  void racingNodesAlwaysRestoreMaxconn() throws Exception {
    start();
    var nodes =
        List.of(
            coordinator, peer, new PublishingNode(directory, "witness", keys).route(7, 1, first));
    for (int round = 0; round < 30; round++) {
      long epoch = 8 + round;
      String writer = round % 2 == 0 ? second : first;
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        for (PublishingNode node : nodes) {
          threads.execute(
              () -> {
                node.startDrain("h" + epoch).publisher.runOnce();
                node.route(epoch, 1, writer).run();
              });
        }
      }
      peer.confirm();
      assertEquals(MAXCONN, readMaxconn());
      assertRoutesTo(writer);
    }
  }

  @Test
  void stoppedPublisherReleasesItsHold() throws Exception {
    start();
    coordinator.startDrain("h1").run();
    assertEquals(0, readMaxconn());
    coordinator.publisher.close();
    coordinator.publisher.releaseRemainingHold();
    assertEquals(MAXCONN, readMaxconn());
  }

  @Test
  void keepsOperatorsMaintenanceAndZeroLimit() throws Exception {
    start();
    runCommand("set maxconn frontend clients 0; set server db-1.writes/second state maint");
    coordinator.startDrain("h1").run();
    assertContains(coordinator.route(8, 1, second).run(), "disabled in HAProxy");
    assertEquals(0, readMaxconn());
    assertContains(runCommand("show stat"), ",MAINT,");
  }

  @Test
  void reportsUnknownWriterAndStillReleasesHold() throws Exception {
    start();
    coordinator.startDrain("h1").run();
    assertContains(
        coordinator.route(8, 1, "[2001:db8::9]:3306").run(), "has no server [2001:db8::9]:3306");
    assertRoutesTo(first);
  }

  @Test
  void reportsHealthCheckThatPassesOnStandby() throws Exception {
    start(RoutingPrograms.haproxy3(), "level admin", "check");
    await().untilAsserted(() -> assertContains(coordinator.recheck(), "also passes on a standby"));
  }

  @Test
  void acceptsHttpCheckThatIsStillRunning() throws Exception {
    var node = resources.add(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    extraSection = "  option httpchk\n  timeout check 5m";
    start(
        RoutingPrograms.haproxy3(), "level admin", "check inter 200ms port " + node.getLocalPort());
    while (runCommand("show stat").split("L7OK", -1).length <= 2) {
      resources
          .add(node.accept())
          .getOutputStream()
          .write("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n".getBytes(UTF_8));
    }
    await().until(() -> runCommand("show stat").split("\\* L7OK", -1).length == 3);
    coordinator.confirm();
  }

  @Test
  void unreachableProxyDoesNotDelayDrain() {
    assertContains(coordinator.run(), "Connection refused");
    assertEquals(Set.of("h1"), coordinator.startDrain("h1").acknowledged);
  }

  @Test
  void routesButNeverHoldsOnHaproxy2() throws Exception {
    Optional<Path> program = RoutingPrograms.haproxy2();
    assumeTrue(program.isPresent(), "this system has no HAProxy 2");
    start(program.get(), "level admin", "no-check");
    coordinator.confirm();
    coordinator.startDrain("h1").run();
    assertEquals(MAXCONN, readMaxconn());
    assertEquals(Set.of("h1"), coordinator.acknowledged);
    assertContains(coordinator.publisher.drainWarning().orElseThrow().message(), "upgrade to 3.0");
    coordinator.route(8, 1, second).confirm();
    assertRoutesTo(second);
  }

  @Test
  void requiresAdminLevelAndSupportsUnixSocket() throws Exception {
    start(RoutingPrograms.haproxy3(), "level operator", "no-check");
    assertContains(coordinator.run(), "add level admin");
    new PublishingNode(directory, "site1", keys.replaceAll("address: .*", "socket: admin.sock"))
        .route(7, 1, first)
        .confirm();
    assertRoutesTo(first);
  }

  @Test
  void authenticatesWithClientCertificate() throws Exception {
    TargetCertificates.create(directory);
    int tlsPort = FreePorts.next();
    extraSection =
        """
        listen runtime-api
          bind 127.0.0.1:%d ssl crt host.pem ca-file ca.pem verify required
          server api 127.0.0.1:%d
        """
            .formatted(tlsPort, adminPort);
    start();
    String secured = keys.replace(":" + adminPort, ":" + tlsPort) + ", " + TargetCertificates.TLS;
    new PublishingNode(directory, "site1", secured).route(7, 1, first).confirm();
    assertRoutesTo(first);
    TargetCertificates.assertWrongSettingsFail(directory, secured);
  }
}
