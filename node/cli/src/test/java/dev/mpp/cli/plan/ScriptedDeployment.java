package dev.mpp.cli.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Stands in for the example deployment behind a load balancer. The first node is down, the second
 * always answers UNKNOWN, and the test scripts the third. A server greets clients with its address
 * and then echoes their input.
 */
final class ScriptedDeployment implements AutoCloseable {
  final String first = "127.0.0.1:" + FreePorts.next();
  final String second = "127.0.0.1:" + FreePorts.next();

  private final Map<String, ServerSocket> servers = new HashMap<>();
  private final List<HttpServer> nodes = new ArrayList<>();
  private volatile Map<String, String> answers = Map.of();

  ScriptedDeployment() throws IOException {
    startServer(first);
    startServer(second);
    for (boolean scripted : List.of(false, true)) {
      var node = HttpServer.create(new InetSocketAddress("127.0.0.1", FreePorts.next()), 50);
      node.createContext("/", exchange -> respond(exchange, scripted ? answers : Map.of()));
      node.start();
      nodes.add(node);
    }
  }

  /** Returns a file of {@code deploy/integrations} with this deployment's addresses. */
  String readTemplate(String name) throws IOException {
    return Files.readString(Path.of("../../deploy/integrations", name))
        .replace("10.1.0.10:7480", "127.0.0.1:" + FreePorts.next())
        .replace("10.2.0.10:7480", "127.0.0.1:" + nodes.getFirst().getAddress().getPort())
        .replace("10.3.0.10:7480", "127.0.0.1:" + nodes.getLast().getAddress().getPort())
        .replace("10.1.0.1:3306", first)
        .replace("10.2.0.1:3306", second)
        .replace("10.1.0.1 3306", first.replace(':', ' '))
        .replace("10.2.0.1 3306", second.replace(':', ' '));
  }

  /** Sets the answers. Any word but UP and UNKNOWN is sent with status 503. */
  void answer(String forFirst, String forSecond) {
    answers = Map.of(first, forFirst, second, forSecond);
  }

  private void respond(HttpExchange exchange, Map<String, String> script) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String server = path.substring(path.lastIndexOf('/') + 1);
    String answer = script.getOrDefault(server, path.equals("/health") ? "UP" : "UNKNOWN");
    if (path.startsWith("/check/rw/") && script.equals(Map.of(first, "UP", second, "UP"))) {
      exchange.getResponseHeaders().add("MPP-Writers", first + "," + second);
    }
    byte[] body = (answer + " " + server + "\n").getBytes(UTF_8);
    try (exchange) {
      exchange.sendResponseHeaders(
          Map.of("UP", 200, "UNKNOWN", 504).getOrDefault(answer, 503), body.length);
      exchange.getResponseBody().write(body);
    }
  }

  void stopNodes() {
    nodes.forEach(node -> node.stop(0));
  }

  void startServer(String address) throws IOException {
    int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
    var listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    servers.put(address, listener);
    Thread.startVirtualThread(() -> serve(listener, address));
  }

  void stopServer(String address) throws IOException {
    servers.remove(address).close();
  }

  private static void serve(ServerSocket listener, String greeting) {
    try (Socket client = listener.accept()) {
      Thread.startVirtualThread(() -> serve(listener, greeting));
      client.getOutputStream().write((greeting + "\n").getBytes(UTF_8));
      client.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException e) {
      // The test or the load balancer has closed the socket.
    }
  }

  @Override
  public void close() throws IOException {
    stopNodes();
    for (ServerSocket listener : servers.values()) {
      listener.close();
    }
  }
}
