package dev.mpp.chaos.process;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Serves the routing API of one service for a single watcher, so that a router can run in front of
 * servers that no node manages. The caller decides what the API reports. Thread-safe.
 */
public final class ScriptedNode implements AutoCloseable {
  private static final Duration WATCH_TIME = Duration.ofSeconds(10);
  private static final Duration DELIVERY_LIMIT = Duration.ofSeconds(60);

  private final HttpServer http;
  private final List<String> pool;
  private final Set<String> drainedHolds = new HashSet<>();
  private long version = 1;
  private long deliveredVersion;
  private long epoch = 1;
  private String writer;
  private String state = "serving";
  private String holdLines = "";

  /**
   * Listens on a free port in the calling thread's network.
   *
   * @param pool the servers as {@code HOST:PORT}; the first is the writer, and the last the reader
   */
  public ScriptedNode(String address, List<String> pool) {
    this.pool = List.copyOf(pool);
    writer = pool.getFirst();
    http = UncheckedIo.get(() -> HttpServer.create(new InetSocketAddress(address, 0), 0));
    http.setExecutor(UncheckedIo.THREADS);
    http.createContext("/routing/", this::answer);
    http.start();
  }

  /** Returns the {@code HOST:PORT} for the router's option {@code --nodes}. */
  public String address() {
    return http.getAddress().getHostString() + ":" + http.getAddress().getPort();
  }

  /** Reports a state of the current writer, and ends a hold. */
  public synchronized void reportState(String newState) {
    state = newState;
    holdLines = "";
    publish();
  }

  /** Reports another server of the pool as the serving writer of a new epoch. */
  public synchronized void changeWriter() {
    writer = pool.get((pool.indexOf(writer) + 1) % pool.size());
    epoch++;
    reportState("serving");
  }

  /** Starts a hold that expires after twice the drain time, and returns its ID. */
  public synchronized String startHold(Duration drainTime) {
    String id = "hold-" + version;
    holdLines =
        "hold=%s\ndrain-millis=%d\nhold-millis=%d\n"
            .formatted(id, drainTime.toMillis(), 2 * drainTime.toMillis());
    publish();
    return id;
  }

  /** Returns whether the watcher has acknowledged the hold. */
  public synchronized boolean isDrained(String hold) {
    return drainedHolds.contains(hold);
  }

  /** Waits until the watcher asks for the successor of the new report. */
  private void publish() {
    long published = ++version;
    notifyAll();
    long deadlineNanos = System.nanoTime() + DELIVERY_LIMIT.toNanos();
    while (deliveredVersion < published) {
      if (!awaitChange(deadlineNanos)) {
        throw new LabException("no router has fetched the report: " + formatReport());
      }
    }
  }

  private boolean awaitChange(long deadlineNanos) {
    try {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      return deadlineNanos - System.nanoTime() > 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getPath();
      if (path.contains("/drained/")) {
        recordDrained(path.substring(path.lastIndexOf('/') + 1));
        exchange.sendResponseHeaders(204, -1);
        return;
      }
      String query = Objects.requireNonNullElse(exchange.getRequestURI().getQuery(), "");
      byte[] body = awaitReport(query).getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private synchronized void recordDrained(String hold) {
    drainedHolds.add(hold);
  }

  private synchronized String awaitReport(String query) {
    if (query.equals("version=" + version)) {
      long known = version;
      deliveredVersion = known;
      notifyAll();
      long deadlineNanos = System.nanoTime() + WATCH_TIME.toNanos();
      boolean waiting = true;
      while (waiting && version == known) {
        waiting = awaitChange(deadlineNanos);
      }
    }
    return formatReport();
  }

  private String formatReport() {
    return """
        version=%1$d
        epoch=%2$d
        sequence=%2$d
        site=site1
        servers=%3$s
        endpoints=%3$s
        writable=%4$b
        state=%5$s
        state-sequence=%1$d
        readers=%6$s
        pool=%7$s
        observed=false
        galera=false
        """
            .formatted(
                version,
                epoch,
                writer,
                state.equals("serving") || state.equals("doubt"),
                state,
                pool.getLast(),
                String.join(",", pool))
        + holdLines;
  }

  @Override
  public void close() {
    http.stop(0);
  }
}
