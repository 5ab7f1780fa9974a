package dev.mpp.cli.router;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;

/** Answers the routing API of every service whose name ends in example.com. Thread-safe. */
final class StubNode implements AutoCloseable {
  private final HttpServer http;
  private volatile String report = "";
  private int epoch;

  /** The first server of the pool is the writer. */
  StubNode(int port, String... pool) throws IOException {
    reportPool(pool);
    http = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    http.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    http.createContext("/routing/", this::answer);
    http.start();
  }

  String address() {
    return "127.0.0.1:" + http.getAddress().getPort();
  }

  void reportPool(String... pool) {
    report = formatOldReport(pool[0]) + "state=serving\npool=" + String.join(",", List.of(pool));
  }

  void reportAsRelease02(String writer) {
    report = formatOldReport(writer);
  }

  private synchronized String formatOldReport(String writer) {
    return "version=%d\nepoch=%1$d\nsequence=1\nservers=%s\nendpoints=%2$s\nwritable=true\n"
        .formatted(++epoch, writer);
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (exchange.getRequestURI().getQuery() != null) {
        LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
      }
      byte[] body = report.getBytes(UTF_8);
      boolean isKnown = exchange.getRequestURI().getPath().contains(".example.com");
      exchange.sendResponseHeaders(isKnown ? 200 : 404, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    http.stop(0);
  }
}
