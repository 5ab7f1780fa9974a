package dev.mpp.chaos.routing;

import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Waits;
import java.io.IOException;
import java.io.StringReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Watches every node's routing API and one server's {@code read_only}, and records both on one
 * monotonic clock. Thread-safe.
 */
final class WriterTimeline implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofSeconds(90);
  private static final Duration RETRY = Duration.ofMillis(100);
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(2);

  /** A change of the server's state according to one node. */
  private record Change(LabSite site, String state, long atNanos) {
    boolean isWarning() {
      return state.equals("doubt") || state.equals("fenced");
    }
  }

  private final HttpClient client = HttpClient.newHttpClient();
  private final String address;
  private final List<Change> changes = new CopyOnWriteArrayList<>();
  private final Map<LabSite, Properties> latest = new ConcurrentHashMap<>();

  /** When the last query that found the server writable was sent. */
  private volatile long lastWritableNanos = System.nanoTime();

  private volatile boolean readOnly;
  private volatile boolean closed;

  WriterTimeline(RoutingDeployment deployment, DatabaseServer server) {
    address = deployment.addressOf(server);
    List<LabSite> sites = deployment.lab().sites();
    for (int i = 0; i < sites.size(); i++) {
      LabSite site = sites.get(i);
      String url = deployment.nodeUrls()[i] + "/routing/" + LabTopology.SERVICE;
      Thread.ofPlatform().daemon().start(() -> watch(site, url + "/watchers/timeline?version="));
    }
    Thread.ofPlatform().daemon().start(() -> probe(server));
  }

  private void watch(LabSite site, String url) {
    String version = "";
    String state = "";
    while (!closed) {
      Properties routing = new Properties();
      try {
        var request =
            HttpRequest.newBuilder(URI.create(url + version))
                .PUT(HttpRequest.BodyPublishers.noBody())
                .build();
        var response = client.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
          throw new IOException(response.body());
        }
        routing.load(new StringReader(response.body()));
      } catch (IOException e) {
        latest.remove(site);
        LockSupport.parkNanos(RETRY.toNanos());
        continue;
      } catch (InterruptedException e) {
        return;
      }
      version = routing.getProperty("version");
      String next =
          routing.getProperty("servers").equals(address) ? routing.getProperty("state") : "moved";
      if (!next.equals(state)) {
        state = next;
        changes.add(new Change(site, state, System.nanoTime()));
      }
      latest.put(site, routing);
    }
  }

  private void probe(DatabaseServer server) {
    while (!closed && !readOnly) {
      try (Connection connection = server.connectAsRoot();
          Statement statement = connection.createStatement()) {
        while (!closed && !readOnly) {
          long sentNanos = System.nanoTime();
          try (ResultSet row = statement.executeQuery("SELECT @@read_only + 0")) {
            if (row.next() && row.getInt(1) == 0) {
              lastWritableNanos = sentNanos;
            } else {
              readOnly = true;
            }
          }
          LockSupport.parkNanos(PROBE_INTERVAL.toNanos());
        }
      } catch (SQLException e) {
        LockSupport.parkNanos(PROBE_INTERVAL.toNanos()); // A fence also kills this session.
      }
    }
  }

  /** Waits until the server is read-only, and returns an instant at which it was still writable. */
  long awaitFence() {
    Waits.require(LIMIT, () -> readOnly, "the server was not fenced");
    return lastWritableNanos;
  }

  /** Returns when the node's first warning about the server arrived. */
  long awaitWarning(LabSite site) {
    return Waits.awaitValue(LIMIT, RETRY, () -> findWarning(site))
        .orElseThrow(() -> new AssertionError(site + " did not warn\n" + this))
        .atNanos();
  }

  private Optional<Change> findWarning(LabSite site) {
    return changes.stream().filter(c -> c.site().equals(site) && c.isWarning()).findFirst();
  }

  void awaitState(LabSite site, String state) {
    awaitValue(site, "servers", address);
    awaitValue(site, "state", state);
  }

  /** Waits until the node's latest response has the value. */
  void awaitValue(LabSite site, String key, String value) {
    if (!Waits.await(
        LIMIT, () -> value.equals(latest.getOrDefault(site, new Properties()).getProperty(key)))) {
      throw new AssertionError("%s lacks %s=%s: %s".formatted(site, key, value, latest.get(site)));
    }
  }

  /** Returns the kinds of warning that any node has sent, in the order of their first arrival. */
  List<String> warnings() {
    return changes.stream().filter(Change::isWarning).map(Change::state).distinct().toList();
  }

  @Override
  public String toString() {
    long originNanos = lastWritableNanos;
    return changes.stream()
        .map(
            c ->
                "%s %s %+d".formatted(c.site(), c.state(), (c.atNanos() - originNanos) / 1_000_000))
        .collect(
            Collectors.joining(
                ", ", "ms from " + (readOnly ? "read_only" : "the last probe") + ": ", ""));
  }

  @Override
  public void close() {
    closed = true;
    client.shutdownNow();
  }
}
