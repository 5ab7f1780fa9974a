package dev.mpp.router;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/** A routing API whose answers a test sets, to produce them in an exact order. */
final class ScriptedNode implements AutoCloseable {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer http;
  private final Map<String, String> values = new LinkedHashMap<>();
  private final Set<String> drainedHolds = ConcurrentHashMap.newKeySet();
  private volatile boolean refusesWatchers;
  private int version;
  private int epoch;

  ScriptedNode() throws IOException {
    http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    http.setExecutor(threads);
    http.createContext("/routing/", this::handle);
    http.start();
    set("epoch=0", "sequence=0", "servers=", "endpoints=", "writable=false");
  }

  URI url() {
    return URI.create("http://127.0.0.1:" + http.getAddress().getPort());
  }

  /** Sets {@code key=value}, or removes a key that stands alone. */
  synchronized void set(String... entries) {
    for (String entry : entries) {
      String[] parts = entry.split("=", 2);
      if (parts.length == 1) {
        values.remove(entry);
      } else {
        values.put(parts[0], parts[1]);
      }
    }
    version++;
    values.put("state-sequence", Integer.toString(version));
    notifyAll();
  }

  /** Reports a writer in a new epoch. */
  synchronized void promote(String server) {
    set(
        "epoch=" + ++epoch,
        "servers=" + server,
        "endpoints=" + server,
        "writable=true",
        "state=serving",
        "hold");
  }

  void hold(String id, long drainMillis) {
    set("hold=" + id, "drain-millis=" + drainMillis, "hold-millis=60000");
  }

  boolean isDrained(String holdId) {
    return drainedHolds.contains(holdId);
  }

  void refuseWatchers() {
    refusesWatchers = true;
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      if (refusesWatchers && path.contains("/watchers/")) {
        exchange.sendResponseHeaders(429, -1);
        return;
      }
      if (path.contains("/drained/")) {
        drainedHolds.add(path.substring(path.lastIndexOf('/') + 1));
      }
      byte[] body =
          awaitChange(exchange.getRequestURI().getQuery()).getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized String awaitChange(String query) throws InterruptedException {
    if (("version=" + version).equals(query)) {
      wait(10_000);
    }
    return values.entrySet().stream()
        .map(Object::toString)
        .collect(Collectors.joining("\n", "version=" + version + "\n", "\n"));
  }

  @Override
  public void close() {
    http.stop(0);
    threads.shutdownNow();
  }
}
