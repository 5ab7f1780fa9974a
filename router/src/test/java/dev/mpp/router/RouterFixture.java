package dev.mpp.router;

import static dev.mpp.router.protocol.Packets.AUTOCOMMIT;
import static dev.mpp.router.protocol.Packets.ok;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.router.protocol.Packets;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A router between sockets at both of whose ends the test sends and expects exact bytes. */
@Timeout(120)
abstract class RouterFixture {
  static final String SERVICE = "db.example.com";

  /** How long a test looks for something that must not happen. */
  private static final int SILENCE_MILLIS = 300;

  private static final int PATIENCE_MILLIS = 30_000;

  /** Both ends of one session. */
  record Link(Socket client, Socket server) {
    void request(byte[] data) throws IOException {
      client.getOutputStream().write(data);
      expect(server, data);
    }

    void respond(byte[] data) throws IOException {
      server.getOutputStream().write(data);
      expect(client, data);
    }

    void exchange(int status) throws IOException {
      request(Packets.query("INSERT"));
      respond(ok(status));
    }

    void expectBothClosed() throws IOException {
      expectClosed(client);
      expectClosed(server);
    }
  }

  @TempDir Path stateDirectory;
  final List<AutoCloseable> resources = new ArrayList<>();
  ScriptedNode node;
  ServerSocket first;
  ServerSocket second;
  Router router;

  @BeforeEach
  void startNodeAndServers() throws IOException {
    node = closeLater(new ScriptedNode());
    first = listen();
    second = listen();
    node.promote(addressOf(first));
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  <T extends AutoCloseable> T closeLater(T resource) {
    resources.add(resource);
    return resource;
  }

  ServerSocket listen() throws IOException {
    return closeLater(new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress()));
  }

  static String addressOf(ServerSocket server) {
    return "127.0.0.1:" + server.getLocalPort();
  }

  RouterConfig.Service service(String name, int port, List<URI> nodes, String... allowed) {
    return new RouterConfig.Service(
        name, nodes, port, OptionalInt.of(0), List.of(allowed), Optional.empty(), Optional.empty());
  }

  RouterConfig config(RouterConfig.Service... services) {
    return new RouterConfig(
        List.of(services),
        InetAddress.getLoopbackAddress(),
        List.of(),
        OptionalInt.of(0),
        Optional.of(stateDirectory));
  }

  RouterConfig config(String... allowed) {
    return config(service(SERVICE, 0, List.of(node.url()), allowed));
  }

  void start() throws IOException {
    start(config("127.0.0.1"));
  }

  void start(RouterConfig config) throws IOException {
    router = closeLater(Router.start(config));
  }

  Socket connect(InetSocketAddress address) throws IOException {
    Socket client = closeLater(new Socket(address.getAddress(), address.getPort()));
    client.setTcpNoDelay(true);
    return client;
  }

  Socket connect() throws IOException {
    return connect(router.writeAddress(SERVICE));
  }

  Socket accept(ServerSocket server) throws IOException {
    server.setSoTimeout(PATIENCE_MILLIS);
    Socket accepted = closeLater(server.accept());
    accepted.setTcpNoDelay(true);
    return accepted;
  }

  Link logIn(Socket client, ServerSocket server, int capabilities) throws IOException {
    var link = new Link(client, accept(server));
    link.respond(Packets.greeting());
    link.request(Packets.login(capabilities));
    link.respond(ok(AUTOCOMMIT));
    return link;
  }

  Link logIn(ServerSocket server) throws IOException {
    return logIn(connect(), server, 0);
  }

  static void expect(Socket socket, byte[] data) throws IOException {
    socket.setSoTimeout(PATIENCE_MILLIS);
    assertArrayEquals(data, socket.getInputStream().readNBytes(data.length));
  }

  /** Expects the end of the connection, without another byte. */
  static void expectClosed(Socket socket) throws IOException {
    socket.setSoTimeout(PATIENCE_MILLIS);
    try {
      assertEquals(-1, socket.getInputStream().read());
    } catch (SocketException e) {
      assertEquals("Connection reset", e.getMessage());
    }
  }

  /** Expects that the connection stays open and receives nothing. */
  static void expectSilence(Socket socket) throws IOException {
    socket.setSoTimeout(SILENCE_MILLIS);
    assertThrows(SocketTimeoutException.class, () -> socket.getInputStream().read());
  }

  static void expectNoConnection(ServerSocket server) throws IOException {
    server.setSoTimeout(SILENCE_MILLIS);
    assertThrows(SocketTimeoutException.class, server::accept);
  }

  String metrics() throws IOException {
    URI url = URI.create("http://127.0.0.1:" + router.metricsAddress().getPort() + "/metrics");
    try (InputStream in = url.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Returns the first sample whose line starts with the name and contains the text, or 0. */
  double metric(String name, String text) throws IOException {
    return metrics()
        .lines()
        .filter(line -> line.startsWith("mpp_router_" + name) && line.contains(text))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .findFirst()
        .orElse(0);
  }

  void announce(String state) throws Exception {
    node.set("state=" + state, "writable=" + (state.equals("serving") || state.equals("doubt")));
    await(() -> metric("state", '"' + state + '"') == 1);
  }

  void startHold(long drainMillis) throws Exception {
    node.hold("h", drainMillis);
    await(() -> metric("hold", "") == 1);
  }

  /** The class's timeout ends the wait. */
  static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(10);
    }
  }
}
